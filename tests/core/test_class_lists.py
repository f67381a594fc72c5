"""Whom the rows of a class list choose."""

import re

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.text.names import NameIndex
from bulletin.core.class_lists.groups import Choice
from bulletin.core.class_lists.people import ListTooLong
from bulletin.core.class_lists.reader import ENTRIES_MAX, Entry, read_class_list

CLASS = {
    "pa": "Pedro Alves", "beatriz": "Beatriz Lima", "mv": "Marcos Vieira", "am": "Ana Maria",
    "jd": "🌸Júlia D\u2019Ávila🌸", "2": "", "nunes": "", "lk": "Łukasz Søren", "rui.reis": "",
    "1001": "", "2024001": "Tito Lopes",
}  # fmt: skip

PEDRO_AND_A_STRANGER = (
    "Alves, Pedro\nVieira, Beatriz",
    "Alves, Pedro\nSilva, Ana Maria",
    "Pedro Alves\nSilva, Ana Maria",
    "Pedro Alves\nMarcos Vieira, Ana Maria",
    "Alves, Pedro; Vieira, Beatriz",
    "Pedro\tAlves\r\nBeatriz\tVieira\r\n",
    "Nome\tÚltimo nome\tTurno\nPedro\tAlves\tmanhã\nAna Maria\tSilva\ttarde",
    "Nome\tApelido\nPedro\tAlves\nBeatriz\tVieira",
    "Nome\nAlves, Pedro\nAna Maria, Silva",
    "Nome do responsável\tNome do aluno\nMarcos Vieira\tPedro Alves\nAna Maria\t",
    "1 Pedro Alves\n2 Beatriz Vieira",
    "1\tAlves, Pedro\t3B\n2\tVieira, Beatriz\t3B",
    (
        "\ufeffNº;Nome;E-mail;Situação\r\n1;PEDRO ALVES;p@example.org;ativo\r\n"
        ";;;\r\n2;Beatriz Vieira;b@example.org;ativa"
    ),
    'id,name,class\n1,"Alves, Pedro",A\n2,"Vieira, Beatriz",A',
    "Sobrenome\tNome\nAlves\tPedro\nVieira\tBeatriz",
    "Responsável\tAluno\nMarcos Vieira\tPedro Alves\nAna Maria\tZeca Reis",
    "Usuário\tTurno\npa\tmanhã\nzeca\ttarde",
    "First name,Last name,Username\nPedro,Alves,pa\nBeatriz,Lima,mv",
    "1.Pedro Alves\n2.Beatriz Vieira",
    "01 \u2013 Pedro Alves\n02 \u2013 Beatriz Vieira",
    'Nome\tResponsáveis\nPedro Alves\t"Rui ""Ruca"" Alves\r\nMarcos Vieira\nAna Maria"\nZeca Reis\t',
    'Nome,Obs\nPedro Alves,"mãe; Ana Maria"\nZeca Reis,',
    "pa\nNunes;Beatriz",
    "First name,Last name,Groups\nPedro,Alves,A;mv\nZeca,Reis,Tutor;Student",
    "Turmas\tNome\nA;mv\tPedro Alves\nB\tZeca Reis",
)
NOBODY = (
    "Vieira",
    "Vieira, Beatriz",
    "Beatriz\tVieira",
    "Beatriz\tVieira\tmanhã",
    "Maria Ana",
    "Nome\tSobrenome\nAna Maria\tSilva",
    "Pedro Alves\tMarcos Vieira\nZeca Reis\tAna Maria",
    "Pedro Alves\tMarcos Vieira",
    "Pedro Alves,Marcos Vieira\nBeatriz Lima,Ana Maria",
    "Joana Reis\tMarcos Vieira\nCaio Reis\tRita Reis\n\tAna Maria",
    "Nome\tAluno\nMarcos Vieira\tPedro Alves",
    "Nome do responsável\tCriança\nMarcos Vieira\tZeca Reis",
    "Nome\tResto\nBeatriz\tVieira",
    "Ana Maria\tSouza\nCaio\tReis",
    "Vieira, Beatriz, Turma B",
    "beatriz,vieira,manhã",
    "Silva, Ana Maria, Turma B",
    "Silva Santos, Ana Maria",
    "Professor:\tMarcos Vieira\nNº\tNome\n1\tZeca Reis",
    '"Silva\nAna Maria"\nZeca Reis',
    "Nunes, Beatriz",
    "Nome,Email\nPedro Alves,mv@example.org",
    "Pedro Alves\tmv@example.org",
    "Name,Username\nBeatriz Vieira,beatriz",
    "Name,Email\nRita Nunes,nunes@example.org",
    "Email\nbeatriz@example.org",
    "Nunes,Beatriz\n",
    "NUNES;BEATRIZ",
    "Nunes, Ana Maria",
    "Nunes, Beatriz, Pedro Alves",
    "1001,Pedro,Alves",
    "Surname,Email\nAlves,mv@example.org",
    "First name,Last name,Email address\nZeca,Lopes,nunes@example.org",
    "First name,Last name,Email address\nZeca,Reis,rui.reis@example.org",
    "First name,Last name,Student ID\nPedro,Alves,2024001",
    "Nome,Apelido,Número de identificação (ID)\nPedro,Alves,2024001",
    "Endereço de e-mail,Apelido\nmv@example.org,Pedro Alves",
)
EXPORTS = {
    "Moodle's participants": (
        '\ufeff"First name","Last name","Email address",Groups',
        '{0},{1},{2}@example.org,"A, B"',
    ),
    "Moodle's grades": (
        'Nome,Sobrenome,"Número de identificação",Instituição,"Endereço de email"',
        "{0},{1},17,,{2}@example.org",
    ),
    "Moodle's users": ("id,username,email,firstname,lastname,city", "7,{2},x@example.org,{0},{1},Recife"),
    "Blackboard": (
        '"Last Name"\t"First Name"\t"Username"\t"Student ID"\t"Availability"',
        '"{1}"\t"{0}"\t"{2}"\t""\t"Yes"',
    ),
    "Google's users": (
        "First Name [Required],Last Name [Required],Email Address [Required],Manager Email",
        "{0},{1},{2}@example.org,mv@example.org",
    ),
    "Google's members": (
        "Group Email [Required],Member Email,Member Name,Member Role",
        "am@example.org,{2}@example.org,{0} {1},MEMBER",
    ),
    "Moodle's grading worksheet": (
        'Identifier,"Full name","Email address"',
        "Participant 7,{0} {1},{2}@x.org",
    ),
    "Google Groups in Portuguese": ("Endereço de e-mail,Apelido,Status do grupo", "{2}@x.org,{0} {1},membro"),
    "Google Groups": (
        "Members for group notas\nEmail address,Nickname,Group status",
        "{2}@example.org,{0} {1},member",
    ),
}


def read(text, people=CLASS):
    return read_class_list(text, NameIndex.of(people)).entries


def chosen(text, people=CLASS):
    return [users[0] if len(users) == 1 else None for _, users, *_ in read(text, people)]


class ClassListTests(SynchronousTestCase):
    def test_row_is_one_person_whatever_its_columns(self):
        self.assertEqual([text for text in PEDRO_AND_A_STRANGER if chosen(text) != ["pa", None]], [])
        self.assertEqual(chosen("Nunes, Beatriz\nPedro Alves"), [None, "pa"])

    def test_part_of_a_name_or_a_row_with_two_people_chooses_nobody(self):
        self.assertEqual([text for text in NOBODY if any(chosen(text))], [])
        self.assertEqual([entry.is_partial for entry in read("Vieira\nZeca")], [True, False])

    def test_row_that_begins_with_an_account_is_no_header(self):
        for text in (
            "pa\tAluno\nmv\tAluno",
            "Pedro Alves;Aluno;Ativo\nMarcos Vieira;Aluno;Ativo",
            "Pedro,Alves,Student\nMarcos,Vieira,Student",
            "1\tpa\tAluno\n3\tmv\tAluno",
            "zeca\tAluno\nmv\tAluno",
            "pa\tProfessor\nmv\tAluno\nam\tAluno",
            "pa@example.org\tAluno\nmv@example.org\tAluno",
        ):
            reading = read_class_list(text, NameIndex.of(CLASS))
            self.assertEqual((reading.columns.used, len(reading.entries)), ((), text.count("\n") + 1), text)
            self.assertEqual([entry.users for entry in reading.entries if entry.users], [], text)

    def test_known_heading_begins_a_header_even_if_it_names_an_account(self):
        for text in "nome\tTurno\nPedro Alves\tmanhã", "turma\tAluno\n7A\tPedro Alves":
            self.assertEqual(chosen(text, CLASS | {"nome": "", "turma": ""}), ["pa"], text)

    def test_exports(self):
        students = ("Pedro", "Alves", "s17"), ("Rui", "Reis", "rui.reis"), ("Zeca", "Dias", "zd")
        for source, (header, row) in EXPORTS.items():
            text = "\r\n".join([header, *(row.format(*student) for student in students)])
            self.assertEqual(chosen(text), ["pa", "rui.reis", None], source)

    def test_lists_from_mails_and_documents(self):
        for text in (
            "pa,jd",
            "pa, jd",
            "Pa, jd",
            "PA\nJD",
            "@PA,@JD",
            "1,pa\n2,jd",
            "pa\tjd",
            '\ufeff"Pedro Alves";"JULIA\u00a0 D\'AVILA"\r\n',
            "@pa\t\njd\t\n\n",
            "1. pa\n- Ju\u0301lia d'Avila",
        ):
            self.assertEqual(chosen(text), ["pa", "jd"], text)
        self.assertEqual(chosen("nunes,beatriz"), ["nunes", "beatriz"])
        self.assertEqual(chosen("pa, Beatriz Lima,\nLukasz Soren"), ["pa", "beatriz", "lk"])
        self.assertEqual(chosen("Pedro Alves, Zeca Reis, Ana Maria"), ["pa", None, "am"])
        self.assertEqual(chosen("zeca, pa, mv, am"), [None, None, "mv", "am"])

    def test_namesake_makes_a_name_uncertain_unless_the_row_tells_them_apart(self):
        for other in ("Ana Silva (Física)", "Ana Silva 2", "Ana Silva Costa", "[Física] Ana Silva"):
            people = {"a1": "Ana Silva", "a2": other}
            for text in ("Ana Silva", "Silva, Ana", "Nome,Sobrenome\nAna,Silva"):
                self.assertEqual(read(text, people)[0].users, ["a1", "a2"], (other, text))
            self.assertEqual(chosen(other, people), ["a2"])
            self.assertEqual(chosen("Name,Email\nAna Silva,a2@example.org", people), ["a2"])

    def test_name_that_imitates_a_list_does_not_replace_its_people(self):
        people = {"bia": "Bia Souza", "cl": "Caio Lima", "eva": "bia, caio", "Bia Souza;Caio Lima": ""}
        for text in ("Bia, Caio", "Bia Souza;Caio Lima"):
            self.assertIn("cl", read(text, people)[0].users)
        for name in ("1. Vitória Ramos", "- Vitória Ramos", "VITORIA RAMOS"):
            self.assertCountEqual(read(name, {"vr": "Vitória Ramos", name: ""})[0].users, [name, "vr"])

    def test_name_with_other_marks_is_only_suggested(self):
        for name, other in (("Văn Hùng", "Văn Hưng"), ("कमल", "कोमल"), ("ハン", "パン")):
            self.assertEqual(
                read(f"{name}\n{other}", {"x": name}), [Entry(name, ["x"], False), Entry(other, [], True)]
            )

    def test_any_of_a_names_accents_may_be_missing(self):
        for name in "IBAÑEZ ROLDAN, LUCIA", "IBANEZ ROLDAN, LUCIA", "Lucia Ibánez Roldán":
            self.assertEqual(chosen(name, {"li": "Lucía Ibáñez Roldán"}), ["li"])
        self.assertEqual(chosen("Thuý Hương\nThủy Hường", {"th": "Thủy Hương"}), [None, None])

    def test_suggestion_is_for_the_student(self):
        self.assertEqual(
            read("Pedro\tAlves\tmanhã\nBeatriz\tVieira\ttarde"),
            [Entry("Pedro, Alves", [], True), Entry("Beatriz, Vieira, tarde", [], False)],
        )
        self.assertEqual(read("Responsável\tNome\nMarcos Vieira\tZeca Reis"), [Entry("Zeca Reis", [], False)])

    def test_list_of_user_names_loses_nobody(self):
        for text in ("pa,1001", "2,pa", "pa,mv,1001", "pa,mv\njd,lk", "1001,pa\nmv"):
            self.assertEqual(chosen(text), text.replace(",", " ").split())
        self.assertEqual([entry.text for entry in read("zeca\nstudent\npa")], ["zeca", "pa"])

    def test_address_or_id_chooses_a_user_whom_the_row_fits(self):
        self.assertEqual(chosen("Member Email\nmv@x.org\nrui.reis@x.org"), ["mv", "rui.reis"])
        text = "Name,Email,ID number\nRui Sá Reis,rui.reis@x.org\nMarcos Sá Vieira,mv@x.org\nTito Sá Lopes,,2024001"
        self.assertEqual(chosen(text), ["rui.reis", "mv", "2024001"])

    def test_row_of_a_removed_user_does_not_choose_a_namesake(self):
        names = NameIndex.of({"rm": "Rui Melo", "r2": "Rui Melo (2)"})
        names.removed.add("r2")
        entries = read_class_list("Name,Username\nRui Melo,\nRui Melo,r2\nRui Melo,rm", names).entries
        self.assertEqual([entry.users for entry in entries], [["rm", "r2"], [], ["rm"]])

    def test_limit(self):
        self.assertEqual(chosen("pa\n" * ENTRIES_MAX), ["pa"] * ENTRIES_MAX)
        for separator in "\n,":
            self.assertRaises(ListTooLong, read, f"pa{separator}" * (ENTRIES_MAX + 1))


SCHOOL = {
    "marie": "Marie Dupont", "luc": "Luc Martin", "luc2": "Luc Martin (5B)", "claire": "Claire Dupont",
    "jp": "Jean Pierre", "as": "Anne Sophie", "jp.roux": "Jean Pierre Roux", "lea": "Léa Petit",
}  # fmt: skip


class UnknownLanguageTests(SynchronousTestCase):
    def read(self, text, *name_columns):
        return read_class_list(text, NameIndex.of(SCHOOL), adding=True, name_columns=name_columns)

    def added(self, text, *name_columns, ticked=()):
        """Return who is added once the user has also ticked some groups."""
        read = self.read(text, *name_columns)
        self.assertEqual(read.name_columns, [], text)
        on = {i for i, each in enumerate(read.groups) if each.is_chosen or each.value in ticked}
        rows = [*read.entries, *(each for each in read.left_out if each.groups)]
        return [each.users[0] for each in rows if len(each.users) == 1 and on >= set(each.groups)]

    def test_two_answers_add_the_right_people_and_fewer_add_nobody(self):
        rows = "Dupont;Marie;{0}\nDupont;Claire;{1}\nRoux;Jean Pierre;{0}\nPetit;Léa;{1}\nNoir;Zoé;{0}"
        for header, names in (
            ("Nom;Prénom;Statut\n", ("Nom", "Prénom")),
            ("Liste des élèves;;\n\nNom;Prénom;Rôle\n", ("Nom", "Prénom")),
            ("Nachname;Name;Status\n", ("Nachname", "Name")),
            ("Name;Vorname;\n", ("Name", "Vorname")),
            ("", ("#1", "#2")),
        ):
            for cells in ("Élève", "Mère"), ("", "12/03/2027"), ("X", ""), ("aktiv", "abgemeldet"):
                text = header + rows.format(*cells)
                first = self.read(text)
                self.assertEqual([each for each in first.entries if each.users], [], text)
                likely = tuple(each.heading for each in first.name_columns if each.is_likely)
                self.assertEqual(likely, names, text)
                self.assertEqual(self.added(text, *names), [], text)
                self.assertEqual(self.added(text, *names, ticked=cells[:1]), ["marie", "jp.roux"], text)

    def test_first_names_choose_no_stranger_beside_an_unknown_column(self):
        for text in "Famille;Name\nRoux;Jean Pierre", "Famille;Name\nBlanc;Anne Sophie":
            read = self.read(text)
            self.assertEqual((read.entries[0].users, len(read.name_columns)), ([], 2))
        self.assertEqual(self.added("Famille;Name\nBlanc;Anne Sophie", "Famille", "Name"), [])
        self.assertEqual(self.added("Ville;Name\nLyon;Anne Sophie", "name"), ["as"])

    def test_guardians_name_or_address_is_not_taken_for_the_pupils(self):
        text = "Élève;Responsable;Email\nDUPONT Marie;DUPONT Claire;claire@example.org\nPETIT Léa;PETIT Al;a@x.org"
        self.assertEqual([each.users for each in self.read(text).entries], [[], []])
        self.assertEqual(self.added(text, "Élève"), ["lea"])

    def test_user_name_or_address_tells_namesakes_apart(self):
        text = (
            "Nom;Prénom;Identifiant;Courriel\nMartin;Luc;luc2;luc2@example.org\nPetit;Léa;lea;lea@example.org"
        )
        self.assertEqual(self.added(text, "Nom", "Prénom"), ["lea"])
        for columns in ("Nom", "Prénom", "Identifiant"), ("Nom", "Prénom", "Courriel"), ("Identifiant",):
            self.assertEqual(self.added(text, *columns), ["luc2", "lea"], columns)

    def test_nothing_is_asked_if_the_rows_leave_no_doubt(self):
        for text in (
            "Nom;Prénom\nDupont;Marie\nPetit;Léa",
            "Élève\nMarie Dupont\nLéa Petit",
            "Nom;Prénom;Login\nDupont;Marie;marie\nPetit;Léa;lea\nNoir;Zoé;zoe",
        ):
            self.assertEqual(self.added(text), ["marie", "lea"], text)

    def test_short_table_suggests_only_the_columns_of_the_name(self):
        for text in (
            "Nom, Prénom, Statut\nDupont, Marie, Inscrite\nPetit, Léa, Radiée",
            "Nom, Prénom, Sortie\nDupont, Marie, 1/1/1900\nPetit, Léa, 2/3/2026",
            "Nom;Prénom;Sexe;Profil\nNoir;Zoé;F;Student\nDupont;Marie;F;Mère\nRoux;Jean;M;Père",
        ):
            likely = [each.heading for each in self.read(text).name_columns if each.is_likely]
            self.assertEqual(likely, ["Nom", "Prénom"], text)

    def test_people_below_an_unknown_subtitle_wait_for_the_user(self):
        for top, row, gap, names in (
            ("", "{1} {0}", "", ()),
            ("Classe de 5A\n\nÉlèves :\n", "{1} {0}", "", ()),
            ("Name,Class\n", "{1} {0},5A", ",", ()),
            ("Nr.;Name;Vorname\n", "{2};{0};{1}", ";;", ("Name", "Vorname")),
            ("Nom\tPrénom\n", "{0}\t{1}", "\t", ("Nom", "Prénom")),
        ):
            people = "Dupont Marie 1", "Noir Zoé 2", "Blanc Eva 3", "Gris Tom 4", "Petit Léa 5"
            *above, below = (row.format(*each.split()) for each in people)
            for subtitle in (
                "Abgemeldet:",
                "PARTIS",
                "Élèves partis",
                "\nEhemalige Schüler",
                "Ehemalige Schüler:",
            ):
                text = top + "\n".join([*above, subtitle + gap, below])
                stay = ["Classe de 5A Élèves :"]
                self.assertEqual(self.added(text, *names, ticked=stay), ["marie"], text)
                ticked = [*stay, subtitle.strip()]
                self.assertEqual(self.added(text, *names, ticked=ticked), ["marie", "lea"], text)
                self.assertEqual(
                    {each.heading for each in self.read(text, *names).groups}, {"subtitle"}, text
                )

    def test_person_without_an_account_is_no_subtitle(self):
        for text in (
            "Marie Dupont\nZoé Noir\nLéa Petit",
            "Marie Dupont\nzoé noir\nLéa Petit",
            "Marie Dupont\n\nZoé Noir\n\nLéa Petit",
            "Marie Dupont\nRoux\nLéa Petit",
            "marie\nzoe\nlea",
            "Name,Email\nMarie Dupont,marie@example.org\nZoé Noir,\nLéa Petit,lea@example.org",
            "Name\nMarie Dupont\nLéa Petit\n\nZoé",
        ):
            read = self.read(text)
            self.assertEqual((len(read.entries), read.groups), (3, []), text)
            self.assertEqual(self.added(text), ["marie", "lea"], text)

    def test_surname_in_capitals_may_come_first_in_a_plain_list(self):
        text = "DUPONT Marie\nROUX JEAN PIERRE\nSophie Anne\nLéa PETIT"
        self.assertEqual(self.added(text), ["marie", "jp.roux", "lea"])

    def test_misspelled_heading_is_asked_for_again(self):
        read = self.read("Nom;Prénom;Classe\nRoux;Jean Pierre;5A", "Nmo", "Prénom")
        self.assertEqual((read.entries[0].users, len(read.name_columns)), ([], 3))


PUPILS = {
    "ana": "Ana María Luna Ortega", "extra": "Ana María", "lucia": "Lucía Ibáñez Roldán", "juan": "Juan Pérez",
    "rosa": "Rosa Ortega Gil", "a24001": "Hugo Sanz Mora", "a24002": "Hugo Sanz Mora (2B)",
}  # fmt: skip


class TypedListCase(SynchronousTestCase):
    def added(self, text):
        read = read_class_list(text, NameIndex.of(PUPILS), adding=True, today="2027-01-05")
        self.assertEqual(
            (read.name_columns, [g for g in read.groups if g.choice is Choice.ASK]), ([], []), text
        )
        return [user for each in read.entries for user in each.users]


class SpanishTests(TypedListCase):
    def test_name_in_any_of_the_usual_columns(self):
        for text in (
            "Primer apellido;Segundo apellido;Nombre\nLuna;Ortega;Ana María",
            "Apellido Materno;Apellido Paterno;Nombre(s)\nOrtega;Luna;Ana María",
            "APELLIDO1;APELLIDO2;NOMBRE1;NOMBRE2\nLUNA;ORTEGA;ANA;MARIA",
            "Nombre;Apellido(s);Dirección de correo\nAna María;Luna Ortega;amlo@example.org",
            "N°;Apellidos y nombres;Sección\n1;LUNA ORTEGA ANA MARIA;B",
            "Alumno;Curso\nLuna Ortega, Ana María;1º ESO",
            "No.;Nombre del alumno;CURP\n1;LUNA ORTEGA ANA MARIA;X1",
            "Nombre y apellidos;Madre/Padre/Tutor\nAna María Luna Ortega;Rosa Ortega Gil",
            (
                "Alumno/a;Nº Id. Escolar;Primer apellido;Segundo apellido;Nombre;Primer apellido Primer tutor\n"
                "Luna Ortega, Ana María;1234567;Luna;Ortega;Ana María;Ortega"
            ),
        ):
            self.assertEqual(self.added(text), ["ana"], text)
            self.assertEqual(self.added(re.sub("(?i)luna", "Sol", text)), [], text)
        self.assertEqual(
            self.added("Apellido y Nombre;Legajo\nPérez Juan;7\nSanz Mora Hugo;a24002"), ["juan", "a24002"]
        )

    def test_leavers_and_guardians_are_left_out_without_a_question(self):
        for heading, stays, others in (
            ("Estado", "Alta", "Baja/Retirada/Trasladado/Dado de baja/Baja temporal/Preinscrita/Egresado"),
            ("Estado Matrícula", "", "Anulada/Trasladada"),
            ("Situación", "Matriculado/a", "Baja por traslado/Lista de espera"),
            ("Estatus", "INSCRITO", "BAJA DEFINITIVA"),
            ("Matrícula", "Activa", "Anulada"),
            ("Observaciones", "", "Baja"),
            ("Activo", "Sí", "No"),
            ("Baja", "", "Sí"),
            ("Fecha Retiro", "1900-01-01", "2026-11-30"),
            ("Fecha de baja", "-", "15.11.2026"),
            ("Rol", "Alumna", "Madre/Padre/Tutora legal/Apoderado/Acudiente/Abuela/Madre de Ana/Tutor"),
            ("Tipo", "Estudiante", "Padre de familia/Familiar/Representante legal"),
            ("Parentesco", "", "Madre/Tío"),
        ):
            for other in others.split("/"):
                text = f"Nombre;{heading}\nJuan Pérez;{stays}\nRosa Ortega Gil;{other}"
                self.assertEqual(self.added(text), ["juan"], text)

    def test_known_subtitle_decides_without_a_question(self):
        for subtitle, added in (
            *((each, ["juan"]) for each in ("BAJAS", "Alumnos dados de baja:", "Retirados", "Padres")),
            *((each, ["juan", "rosa"]) for each in ("Altas", "Profesores:")),
        ):
            for text in (
                f"Juan Pérez\n{subtitle}\nRosa Ortega Gil",
                f"Nº;Alumno\n1;Pérez, Juan\n{subtitle};\n2;Ortega Gil, Rosa",
            ):
                self.assertEqual(self.added(text), added, text)

    def test_state_beside_a_status_is_none(self):
        self.assertEqual(self.added("Alumno;Estado;Estatus\nJuan Pérez;Baja California;Activo"), ["juan"])


class EverydayWordsTests(TypedListCase):
    """English and Portuguese lists that a teacher has typed, rather than exported."""

    def test_name_under_any_usual_heading(self):
        for text in (
            "Pupil;Form\nJuan Pérez;7B",
            "Pupil's name;Mother\nJuan Pérez;Rosa Ortega Gil",
            "Forename;Surname;Parent/Carer\nJuan;Pérez;Rosa Ortega Gil",
            "No.;Name of learner;Father's name\n1;Juan Pérez;Hugo Sanz Mora",
            "Participant;Class\nJuan Pérez;7B",
            "Nome do educando;Encarregado de educação\nJuan Pérez;Rosa Ortega Gil",
            "Participante;Mãe/Pai\nJuan Pérez;Rosa Ortega Gil",
        ):
            self.assertEqual(self.added(text), ["juan"], text)

    def test_leavers_and_guardians_are_left_out_without_a_question(self):
        for heading, stays, others in (
            ("Status", "Active", "Left/Transferred/Transferred out/Left school/Moved away/Expelled/On leave"),
            ("Status", "On roll", "Off roll/Leaver/Dropped out/Waiting list/Alumni/Cancelled"),
            ("Status", "Transferred in", "Former pupil"),
            ("Notes", "", "Transferred/Left the school"),
            ("Leaving date", "", "2026-11-30"),
            ("Date left", "-", "15.11.2026"),
            ("Role", "Pupil", "Mother/Father/Mum/Stepfather/Grandmother/Carer/Legal guardian/Mother of Ana"),
            ("Type", "Learner", "Dad/Aunt/Sibling"),
            ("Relationship", "", "Mother/Uncle"),
            ("Situação", "Frequente", "Saiu/Desistiu/Mudou de escola/Remanejada/Expulso/Lista de espera/Ex-aluno"),
            ("Situação", "Novato", "Transferência/Abandonou/Pré-matriculada"),
            ("Data de saída", "", "2026-11-30"),
            ("Papel", "Educanda", "Mãe/Pai/Avó/Tia/Madrasta/Responsável legal/Mãe de Ana/Encarregado de educação"),
            ("Parentesco", "", "Mãe/Irmão"),
        ):  # fmt: skip
            for other in others.split("/"):
                text = f"Name;{heading}\nJuan Pérez;{stays}\nRosa Ortega Gil;{other}"
                self.assertEqual(self.added(text), ["juan"], text)

    def test_known_subtitle_decides_without_a_question(self):
        for subtitles, added in (
            ("Transferred/Parents:/Former pupils/Transferidos/Pais/Responsáveis:", ["juan"]),
            ("Pupils:/Teachers/Professores:/Alunas", ["juan", "rosa"]),
        ):
            for subtitle in subtitles.split("/"):
                text = f"Juan Pérez\n{subtitle}\nRosa Ortega Gil"
                self.assertEqual(self.added(text), added, text)

    def test_left_under_an_unknown_heading_is_no_status(self):
        text = "Name;Hand\nJuan Pérez;Right\nRosa Ortega Gil;Left"
        read = read_class_list(text, NameIndex.of(PUPILS), adding=True)
        self.assertEqual([each.text for each in read.left_out if not each.groups], [])
