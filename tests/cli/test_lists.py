"""How class lists, ``space sync`` and ``user --names-from`` read tables, workbooks and exports."""

import errno
import os
from datetime import date
from itertools import product
from pathlib import Path
from zipfile import ZipFile

from hypothesis import strategies as st
from openpyxl import Workbook
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.lists import files, sheet_xml, workbook
from bulletin.cli.lists.enrolments import Cause, EnrolmentReader
from bulletin.cli.lists.exports import read_enrolments
from bulletin.cli.lists.groups import TableChoice
from bulletin.cli.lists.leavers import read_leavers
from bulletin.cli.lists.options import COLUMNS, HEADINGS, ONLY, WORDS, Words
from bulletin.core.board.settings import MEMBER, OWNER
from bulletin.core.board.text.names import NameIndex
from bulletin.core.class_lists.groups import Choice
from bulletin.core.class_lists.reader import read_class_list
from bulletin.core.class_lists.status import Status
from bulletin.i18n import Language, UserError
from tests.support.properties import given, settings

USERS = dict.fromkeys(("ana", "bia", "1", "20231001", "20231002"), "")


def options(columns="", words=""):
    return COLUMNS.parse(columns) if columns else {}, WORDS.parse(words) if words else Words()


def leavers(text, erases=True, ignored="", labels=(), lines=(), **given):
    ignored = HEADINGS.parse(ignored)
    return read_leavers(
        text, USERS, *options(**given), erases=erases, ignored=ignored, skipped_lines=lines, labels=labels
    ).names


def enrolled(text, **given):
    rows = EnrolmentReader(*options(**given)).read(text).rows
    return [row.user for row in rows if row.status is Status.ACTIVE]


def chosen(text, adding=True, **given):
    entries = read_class_list(text, NameIndex.of(USERS), adding=adding, **given).entries
    return [user for entry in entries for user in entry.users]


class TableTests(SynchronousTestCase):
    def test_same_people_in_all_three_places_however_the_table_is_saved(self):
        table = (
            'Espaço,Matrícula,Papel,Endereço\n7A,20231001,Docente,"a\n""b"""\n,,,\n\n7A,20231002,Discente,\n'
        )
        for title, separator in product(("", "Alunos\n", "Alunos,,,\n\n", "Usuários,2027\n"), ",;\t|"):
            text = (title + table).replace(",", separator)
            self.assertEqual(
                [chosen(text), enrolled(text), leavers(text, ignored="Endereço")],
                [["20231001", "20231002"]] * 3,
                text,
            )

    def test_statuses_of_suap_and_sigaa(self):
        for status, words in {
            Status.ACTIVE: "Aprovado,Reprovado por falta,Prova Final,Aprovado/Reprovado no Módulo,REP. FALTA,"
            "APR,REPMF,MATR,Em recuperação,ATIVO - FORMANDO,Matrícula Vínculo Institucional",
            Status.LEFT: "Trancado Voluntariamente,Dispensado,Evasão,Jubilado,Transferido Interno,INDEFERIDA,"
            "Transferido Externo,Cancelamento Compulsório,Cancelamento por Duplicidade,DESISTENCIA,TRANC",
            Status.UNKNOWN: "EM ESPERA,Pendente,Intercâmbio,Não matriculado",
        }.items():
            for word in words.split(","):
                (row,) = EnrolmentReader().read(f"space,user,role,Situação no Diário\n7A,ana,,{word}").rows
                self.assertEqual(row.status, status, word)

    def test_spanish_table_in_a_sync_and_an_erasure(self):
        text = "Espacio;Usuario;Rol;Estado\n7A;ana;Profesora;Activa\n7A;bia;Alumna;Baja\n7A;1;Madre;Activa"
        rows = [(row.role, row.status) for row in EnrolmentReader().read(text).rows]
        self.assertEqual(rows, [(OWNER, Status.ACTIVE), ("", Status.LEFT), ("", Status.UNKNOWN)])
        self.assertEqual(
            leavers("Usuario;Apellidos;Nombre;Grupo\nana;Luna;Ana;1A\nbia;Sol;Bia;1B"), ["ana", "bia"]
        )
        self.assertEqual(leavers("Usuario;Estado\nana;Egresada\nbia;Baja definitiva"), ["ana", "bia"])
        for heading, cell in (
            ("Estado", "Baja"),
            ("Estado", "Baja California"),
            ("Estado en el curso", "Retirada"),
            ("Fecha de baja", "2026-06-30"),
            ("Repite", "Sí"),
            ("Statut", "Sortie"),
        ):
            self.assertRaises(UserError, leavers, f"Usuario;{heading}\nana;{cell}")

    def test_which_columns_are_guessed_to_be_a_status(self):
        for heading, one, other, is_status in (
            ("Fase", "Cursando", "Trancado", True),
            ("Obs", "", "Transferida", True),
            ("Obs", "-", "Matrícula trancada", True),
            ("Sit.", "APR", "TRANC", True),
            ("Resultado", "Aprovado", "Exame", False),
            ("Homework status", "late", "completed", False),
            ("Group status", "member", "invited", False),
            ("Sobrenome", "Ativo", "Trancado", False),
            ("Course title", "Active", "Suspended", False),
            ("Matéria", "Active Learning", "Suspended Bridges", False),
            ("Bolsista", "Sim", "Não", False),
            ("Tarefa 1", "Concluído", "Não concluído", False),
        ):
            text = f"space,user,role,{heading}\n7A,ana,,{one}\n7A,bia,,{other}"
            columns = read_class_list(text, NameIndex.of(USERS)).columns
            self.assertEqual(columns.guessed, (heading,) * is_status, text)
            if is_status:
                self.assertEqual([chosen(text), enrolled(text)], [["ana"]] * 2, text)
                self.assertEqual(enrolled(text, columns="status=-"), ["ana", "bia"])

    def test_class_list_reports_its_columns_and_whom_it_leaves_out(self):
        read = read_class_list("Login,Fase,Nota\nana,Ativa,7\nbia,Trancada,8", NameIndex.of(USERS))
        self.assertEqual(read.columns, (("Login",), ("Fase",), ("Nota",)))
        self.assertEqual([(each.users, each.status) for each in read.left_out], [(["bia"], "Trancada")])

    def test_error_names_the_missing_column_and_a_repeated_option_supplies_it(self):
        text = "Alunos\nMatrícula,Turma,Papel\nana,7A,"
        for columns, missing in ("", "space"), ("space=Turma,status=Fsae", "status"):
            error = self.assertRaises(UserError, enrolled, text, columns=columns)
            self.assertIn(f"--columns {missing}=", str(error))
        self.assertEqual(enrolled(text, columns="space=Turma\0role=-"), ["ana"])

    def test_mapped_word_leaves_a_flag_alone(self):
        text = "space,user,role,status,ativo\n7A,ana,S,M,S\n7A,bia,S,S,S"
        self.assertIn("--map S=", str(self.assertRaises(UserError, enrolled, text, words="M=active")))
        self.assertEqual(enrolled(text, words="S=member,S=left,M=active"), ["ana"])

    def test_role_filters_additions_but_not_removals(self):
        for heading, role in ("Papel", "Responsável"), ("role", "ObserverEnrollment"):
            text = f"space,user,{heading}\n7A,ana,Aluno\n7A,bia,{role}"
            self.assertEqual(
                [chosen(text), enrolled(text), leavers(text)], [["ana"], ["ana"], ["ana", "bia"]]
            )
        self.assertEqual(chosen("user,role\nana,Aluno\nbia,Avó"), ["ana"])
        self.assertEqual(chosen("user,role\nana,Engineer\nbia,Owner", is_team=True), ["ana", "bia"])
        self.assertEqual(chosen("user,role1,role2\nana,guest,student\nbia,guest,"), ["ana"])

    def test_unknown_role_is_left_out_of_a_schools_table_but_not_of_a_teams(self):
        for roles, expected in (
            ("Professor Mãe", ["ana"]),
            ("Teacher Designer", ["ana"]),
            ("Responsável Avó", []),
            ("Manager Designer", ["ana", "bia"]),
            ("Member Admin", ["ana", "bia"]),
            ("Manager Guest", ["ana"]),
        ):
            text = "user,Role\nana,{}\nbia,{}".format(*roles.split())
            self.assertEqual(
                [chosen(text, is_team=True), chosen(text, adding=False)], [expected, ["ana", "bia"]], roles
            )
        self.assertEqual(chosen("space,user,role\n7A,ana,\n7A,bia,Madrinha", is_team=True), [])
        self.assertEqual(chosen("space,user,role\n7A,ana,\n7A,bia,Mãe", is_team=True), ["ana"])
        self.assertEqual(chosen("user,role\nana,Vendas\nbia,Responsável de TI", is_team=True), ["ana", "bia"])
        self.assertEqual(chosen("user,role\nana,Engineer\nbia,Owner"), ["bia"])

    def test_class_list_and_sync_agree_about_several_role_columns(self):
        for table in (
            "user,space,role,Course role\nana,7A,{},{}",
            "user,course1,role1,course2,role2\nana,7A,{},7B,{}",
            "user,course1,role1,course2,role2\nana,7A,{},,{}",
            "user,course1,role1,course2,role2,type2\nana,7A,{},7B,{},1",
        ):
            for roles in product(("student", "guest", "manager", ""), repeat=2):
                text = table.format(*roles)
                self.assertEqual(set(chosen(text)), set(enrolled(text)), text)
        self.assertEqual(chosen("user,role,papel\nana,student,Responsável"), [])

    def test_code_of_a_role_may_be_an_outsiders(self):
        text = "course_id,user,role,role_id\n7A,ana,student,3\n7A,bia,,7"
        self.assertEqual([chosen(text), enrolled(text), leavers(text)], [["ana"], ["ana"], ["ana", "bia"]])
        for heading, codes, expected in (
            ("role1", "56", []),
            ("role_id", "37", []),
            ("ROLE", "SU", []),
            ("role1", "55", []),
            ("type1", "12", ["ana", "bia"]),
            ("type1", "14", ["ana"]),
        ):
            self.assertEqual(chosen("user,{}\nana,{}\nbia,{}".format(heading, *codes)), expected, codes)

    def test_last_row_that_counts_the_others_is_a_footer(self):
        table = "space,user,role\n7A,ana,teacher\n7A,bia,student\n7B,bia,student\n7B,eva,student\n"
        for footer in "Total,4", "Total,3 alunos,", "Total,,4", ",4", "Total de linhas: 4", "Total,Total,4":
            read = EnrolmentReader().read(table + footer)
            self.assertEqual((len(read.rows), read.footers), (4, ["6"]), footer)
        for row in "8A,zeca", "Arte,20239999", "Arte,40", "Arte,4,student", "7B,4", "Sala 4,eva", "Arte,a4":
            self.assertEqual(len(enrolled(table + row)), 5, row)
        self.assertEqual(enrolled("space,user,role\nArte,1\nArte,3\nCoro,2"), ["1", "3", "2"])

    def test_subtotals_are_no_spaces(self):
        text = "space,user,role\n7A,ana\n7A,bia\nSubtotal,2\n7B,20231001\nSubtotal,1\nTotal,3"
        read = EnrolmentReader().read(text)
        self.assertEqual(({row.space for row in read.rows}, read.footers), ({"7A", "7B"}, ["4", "6", "7"]))

    def test_del_of_moodle_means_leaving_one_class(self):
        for heading in "operation", "Ação", "status", "User status":
            text = f"{heading},role,user,course\nadd,student,ana,7A\ndel,student,bia,7A"
            self.assertEqual([chosen(text), enrolled(text)], [["ana"]] * 2, text)
            self.assertRaises(UserError, leavers, text, erases=False)
            self.assertRaises(UserError, leavers, f"user,{heading}\nbia,del")
        (row,) = EnrolmentReader().read("operation,role,user,course\ndel,student,bia,7A").rows
        self.assertEqual(row.status, Status.LEFT)
        self.assertEqual(chosen("del,student,bia,7A\ndel,student,ana,7A"), [])


class GroupTests(SynchronousTestCase):
    def read(self, heading, cells):
        rows = (f"u{number},{cell}" for number, cell in enumerate(cells.split("/")))
        return read_class_list("\n".join([f"user,{heading}", *rows]), NameIndex.of(USERS), adding=True)

    def test_known_words_decide_which_groups_are_chosen_at_first(self):
        for heading, cells, expected in (
            ("Perfil", "Aluno/ALUNO/Responsável/Professor", "+Aluno:2 -Responsável:1 +Professor:1"),
            ("Tipo", "Aluna/Madrinha/", "+Aluna:1 ?Madrinha:1 ?:1"),
            ("Tipo", "Aluna/Mãe/", "+Aluna:1 -Mãe:1 ?:1"),
            ("Perfil", "Alunos/Responsável", "?Alunos:1 -Responsável:1"),
            ("Vínculo", "Titular/Titular/Dependente", "?Titular:2 ?Dependente:1"),
            ("Role", "Students/Students/Teacher/Guardian", "?Students:2 +Teacher:1 -Guardian:1"),
            ("Role", "Students/Parents/Parents/Teacher", "?Parents:2 ?Students:1 +Teacher:1"),
            ("Role", "Teacher/Teacher/Secretary", "+Teacher:2 ?Secretary:1"),
            ("Role", "Student/Nanny/Nanny", "?Nanny:2 +Student:1"),
            ("Role", "Student/Mother/Mother", "-Mother:2 +Student:1"),
            ("Role", "Mère/Mère", "?Mère:2"),
            ("Status", "active/abgemeldet/", "+active:1 ?abgemeldet:1 +:1"),
            ("Status", "/angemeldet", "?:1 ?angemeldet:1"),
            ("Access", "Member/Admin/Admin", "?Admin:2 ?Member:1"),
            ("Allergies", "none/none/nuts", "?none:2 ?nuts:1"),
            ("Contact", "Parent/Parent/Guardian", "+Parent:2 +Guardian:1"),
            ("Lien", "//Parent", "+:2 -Parent:1"),
            ("Perfil,Situação", "Aluno,Ativo/Aluno,Trancado", "+Aluno:1"),
            ("Turma", "7A/7A/7B/", "+7A:2 +7B:1 +:1"),
            ("Turma", "7A/7A/Sortie", "?7A:2 ?Sortie:1"),
            ("Turma", "X/X/", "?X:2 ?:1"),
            ("Aktiv", "1/0", "?1:1 ?0:1"),
            ("Austritt", "//1.2.2027/3.4.2027", "?:2 ?...:2"),
            ("Austritt", "1.1.1900/1.1.1900/1.1.1900/3.4.2027/4.4.2027/5.4.2027", "?1.1.1900:3 ?...:3"),
            ("Geboren", "1.2.2015/2.2.2015/3.4.2015", ""),
            ("Abgang", "31.7.2027/31.7.2027/3.4.2026", "?31.7.2027:2 ?...:1"),
            ("Vermerk", "neu seit 2026/weg seit 2026", "?neu seit 2026:1 ?weg seit 2026:1"),
            ("Mutter", "Eva Kern/Ute Lang", ""),
            ("Role,Kind", "Student,/Student,/Guardian,u0", "+Student:2 -Guardian:1 +:2 -u0:1"),
            ("Role,Statut", "Student,Sorti/Guardian,Actif", "+Student:1 -Guardian:1 ?Sorti:1 -Actif:1"),
            ("Nr.", "1/2/3/4/6/7", ""),
            ("Code", "1/2/1/2/3", "?1:2 ?2:2 ?3:1"),
            ("DNI", "//12345678Z/23456789D", ""),
            ("Nota", "7/8/9", ""),
            ("Escola", "A/A/A", ""),
        ):
            signs = {Choice.IN: "+", Choice.OUT: "-", Choice.ASK: "?"}
            shown = (
                f"{signs[each.choice]}{each.value}:{each.rows}" for each in self.read(heading, cells).groups
            )
            self.assertEqual(" ".join(shown), expected)

    def test_unknown_word_is_asked_about_among_any_number_of_columns_and_groups(self):
        headings = ",".join(f"Q{letter}" for letter in "abcdefgh")
        groups = self.read(headings, "p,p,p,p,p,p,p,p/q,q,q,q,q,q,q,q").groups
        self.assertEqual(len({each.heading for each in groups}), 8)
        for heading, count in product(("Role", "Status", "Lien"), (20, 200)):
            read = self.read(heading, "/".join(["Élève"] * count + [f"mère de u{i}" for i in range(count)]))
            self.assertEqual((read.entries, read.groups[0].choice), ([], Choice.ASK))
            self.assertEqual(sum(bool(each.groups) for each in read.left_out), 2 * count)
            self.assertIn(("Élève", count), [(each.value, each.rows) for each in read.groups])

    def test_other_columns_of_the_documented_exports_ask_nothing(self):
        for known, row, others in (
            (
                "course_id,user_id,role",
                "7A,{},student",
                (
                    "root_account,start_date,user_integration_id,section_id,associated_user_id,notify,"
                    "limit_section_privileges,canvas_course_id,canvas_user_id,created_by_sis"
                ),
            ),
            (
                "classSourcedId,userSourcedId,role",
                "7A,{},student",
                "sourcedId,dateLastModified,schoolSourcedId,primary,beginDate,metadata.source",
            ),
            (
                "EXTERNAL_COURSE_KEY,EXTERNAL_PERSON_KEY,ROLE",
                "7A,{},Student",
                "DATA_SOURCE_KEY,NEW_DATA_SOURCE_KEY,ROSTER_IND,RECEIVE_EMAIL_IND,ENROLLMENT_DATE",
            ),
            (
                "course1,username,role1",
                "7A,{},student",
                (
                    "password,firstname,lastname,email,idnumber,group1,cohort1,enrolperiod1,auth,lang,timezone,"
                    "maildisplay,profile_field_house,starttime,endtime"
                ),
            ),
            (
                "Diário,Matrícula,Papel",
                "7A,{},Discente",
                "Nome,Ano Letivo,Período Letivo,Ano/Período,Média Final,Nota 1,Faltas,Modalidade,Nível",
            ),
        ):
            rows = (
                row.format(user) + f",{cell}" * len(others.split(","))
                for user, cell in (("ana", "true"), ("bia", "false"), ("1", ""))
            )
            self.assertEqual(enrolled("\n".join([f"{known},{others}", *rows])), ["ana", "bia", "1"], known)

    def test_only_a_row_that_a_choice_may_admit_has_groups(self):
        read = self.read("Turma,Role,Status", "7A,Aluno,/7B,Mãe,/7B,Aluno,Trancado/7B,Aluno,")
        values = [[read.groups[i].value for i in each.groups] for each in (*read.entries, *read.left_out)]
        self.assertEqual(values, [["Aluno", "7A"], ["Aluno", "7B"], ["Mãe", "7B"], []])

    def test_sync_neither_enrols_nor_removes_a_group_that_is_left_out(self):
        text = "space,user,role,Perfil\n7A,ana,,Aluno\n7A,bia,,Responsável"
        for choice, statuses in (
            (TableChoice(), [Status.ACTIVE, Status.UNKNOWN]),
            (TableChoice(ONLY.kind.parse("Perfil=Responsável")), [Status.UNKNOWN, Status.ACTIVE]),
        ):
            self.assertEqual([row.status for row in EnrolmentReader(choice=choice).read(text).rows], statuses)


UNKNOWN_HEADINGS = st.sampled_from(
    ("Formado", "Apagar?", "Nome a excluir", "Rename", "end_date", "Data de saída", "✓", "-", "2026", "")
) | st.text("qwxzç ?", min_size=1, max_size=8)
MARKS = st.sampled_from(("", "X", "sim", "não apagar", "0", "TRUE", "✓", "12/12/2026", "Fica"))


class LeaverTests(SynchronousTestCase):
    @settings(max_examples=80)
    @given(
        st.lists(
            st.tuples(
                st.integers(1, 3), UNKNOWN_HEADINGS, st.lists(MARKS, min_size=2, max_size=2, unique=True)
            ),
            min_size=1,
            max_size=3,
        ),
        st.sampled_from(",;\t|"),
        st.booleans(),
    )
    def test_unknown_columns_are_refused_until_the_shown_option_ignores_them(
        self, columns, separator, erases
    ):
        rows = [
            ["Matrícula", "Nome", "Turma"],
            ["20231001", "Aluna Um", "7A"],
            ["20231002", "Aluno Dois", "7B"],
        ]
        for position, heading, marks in columns:
            for row, cell in zip(rows, (heading, *marks), strict=True):
                row.insert(position, cell)
        text, ignored = "\n".join(map(separator.join, rows)), ""
        self.assertRaises(UserError, leavers, text, erases)
        for _ in columns:
            try:
                leavers(text, erases, ignored)
            except UserError as error:
                ignored += "," + str(error).partition("--ignore-columns ")[2]
        self.assertEqual(leavers(text, erases, ignored), ["20231001", "20231002"])

    def test_marks_are_refused_with_or_without_a_header(self):
        for text in (
            "Matrícula;Nome;Formado\n20231001;Aluna Um;X\n20231002;Aluno Dois;",
            "user;Aluno\nana;X\nbia;",
            "No;user\n✓;ana\n;bia",
            "user;Student\nana;1\nbia;0",
            "user;Turma\nana;Sim\nbia;Não",
            "user;Formado\nana;\nbia;",
            "ana\tAluna Um\tNÃO APAGAR\nbia\tAluno Dois",
            "ana\tJá Saiu\nbia\tJá Saiu\n20231001",
            "user;Nome;\nana;Aluna Um;formou em 2026\nbia;Aluno Dois;",
            "user;Matrícula\nana;cancelada\nbia;ativa",
            "user;Curso\nana;concluído\nbia;cursando",
            "ana\tAluna Um\tX\nbia\tAluno Dois",
            "Conta\tApagar\nana\tnão\nbia\tnão",
        ):
            self.assertRaises(UserError, leavers, text)
            self.assertRaises(UserError, leavers, text, columns="status=-")

    def test_columns_that_describe_people_or_stand_beside_a_status_need_no_option(self):
        for text in (
            "Nº;Login;Nome social;CPF;E-mail;Nome do curso;Turma;\n1;ana;Ana;123;a@x.org;Arte;A;\n2;bia;;;;;;",
            "user;Situação;Obs\nana;Formada;X\nbia;Jubilada;",
            "ana\t7A\tAna Reis\ta@x.org\nbia",
            "ana\tArte\tAninha\nbia\t\tBia Reis",
        ):
            self.assertEqual(leavers(text, labels={"Arte", "Aninha", "Ana Reis"}), ["ana", "bia"])
        self.assertEqual(leavers("user;Situação\nana;M", columns="status=-"), ["ana"])

    def test_table_in_which_somebody_may_stay_is_refused(self):
        rows = "20231001\tAluna Um\t{}\n20231002\tAluno Dois\t{}"
        headers = "Matrícula\tNome\tSituação\n", "Lista\nMatrícula\tNome\tFase\n", "A\tB\tC\n", "Lista\n", ""
        for header, status in product(headers, ("Matriculado", "Trancado", "Férias", "")):
            self.assertRaises(UserError, leavers, header + rows.format("Formado", status))
        for header in headers[:2]:
            self.assertEqual(leavers(header + rows.format("Formada", "Jubilado")), ["20231001", "20231002"])

    def test_status_in_only_some_cells_of_another_column_is_refused(self):
        rows = "20231001\t{}\n20231002\t8A\n20231003\t8B"
        for header, cell in product(
            ("Matrícula\tTurma\n", "Matrícula\tNome\n", ""),
            ("Formado", "Concluído", "Cursando", "9A (transferida)", "Formado em 2026", "Leaver", "Formados"),
        ):
            text = header + rows.format(cell)
            self.assertIn("--ignore-columns", str(self.assertRaises(UserError, leavers, text)), text)
            self.assertEqual(len(leavers(text, ignored="2")), 3)
        for cell in "Maria del Carmen", "Ensino Regular", "Active Learning", "EJA":
            self.assertEqual(len(leavers("user\tTurma\n" + rows.format(cell), labels={"Active Learning"})), 3)
        self.assertEqual(len(leavers("user;Curso\nana;Regular\nbia;Técnico")), 2)

    def test_accounts_below_a_line_that_is_no_person_are_refused(self):
        for template, lines in (
            (
                "Matrícula;Nome\n20231001;Aluna Um\n{}\n20231002;Aluno Dois",
                ("REPROVADOS - NÃO APAGAR;", ";NÃO APAGAR", "Ficam;Ficam", "8º ano;ficam", "---;---"),
            ),
            ("user;Situação\nana;Formada\n{}\nbia;Formada", ("Ficam", "Ainda não;", ";Conferir")),
            ("Nome;Matrícula;Turma\nAna Reis;20231001;9A\n{}\nBia Reis;20231002;8A", ("REPROVADOS;;8A",)),
            ("Formandos\n20231001\n{}\n20231002", ("Ficam", "8B", "2027", "20231003 fica")),
            ("\nana\n{}\nbia", ("Estes ficam", "REPROVADOS", "ficam:", "-----", "# ficam", "ativo")),
            ("ana\n\n{}\nbia", ("Staying",)),
        ):
            for text, erases in product(map(template.format, lines), (True, False)):
                self.assertIn(
                    "--skip-lines 3", str(self.assertRaises(UserError, leavers, text, erases)), text
                )
                self.assertEqual(sum(name in USERS for name in leavers(text, erases, lines={3})), 2)

    def test_leaver_without_an_account_or_a_title_or_a_total_is_no_interruption(self):
        for text in (
            "20231001\n20239999\n2023999-X\n20231002",
            "ana\nzeca.reis2\nZeca\nd'avila\nbia",
            "Matrícula;Nome\n20231001;Aluna Um\n-;Zeca Reis\n20231002;Aluno Dois",
            "ana\n\nzeca\nbia",
            "Formandos de 2026:\nana\nbia\nTotal: 2",
            "Matrícula;Nome\n20231001;Aluna Um\n20239999;\n;Zeca dos Reis\n20231002;Aluno Dois\nTotal;3",
            "user;Nome;Turma\nzeca;Zeca Reis;7A\nana;Aluna Um;7A\n;RUI REIS;7A\nbia;Aluno Dois;7B",
        ):
            self.assertEqual(sum(name in USERS for name in leavers(text)), 2, text)

    def test_table_that_is_not_understood_is_refused(self):
        for text in (
            "Nº\tNome\n1\tZeca",
            "Nome,Sobrenome\nana,Reis",
            "user_id,Nome\n1,Zeca\n2,Rui\n3,Eva",
            "Nome,Matrícula\nana,20239999",
            "Responsável\tAluno\nana\tZeca Reis",
            "user,Formado\nana,Sim\nbia,Não",
            "user,Situação acadêmica\nana,M",
            "user,Situação no Curso,Situação\nana,Matriculado,Concluído",
            "user,Turma,Situação,Situação no Curso\nana,7A,Matriculado,Cancelado",
            'user,Obs\nana,"x\nbia,',
        ):
            self.assertRaises(UserError, leavers, text)
        self.assertRaises(UserError, leavers, "ana\nbia", columns="status=Fase")
        self.assertEqual(leavers("Aluno\tTurma\nana\t7A"), ["ana"])
        self.assertEqual(leavers("Nº;Conta\n1;ana", columns="user=Conta"), ["ana"])

    def test_leaving_a_class_is_not_leaving_the_school(self):
        for header, row in (
            ("Situação no Curso", "Trancado"),
            ("Situação", "Cancelado"),
            ("Situação no Diário", "Concluído"),
            ("Situação,Disciplina", "Concluído,Cálculo"),
            ("Situação no Curso,Situação", "Trancado,Concluído"),
            ("status,course_id", "deleted,7A"),
        ):
            text = f"user,{header}\nana,{row}"
            self.assertRaises(UserError, leavers, text)
            self.assertEqual(leavers(text, erases=False), ["ana"])
            self.assertEqual(leavers(text, words=f"{row.split(',')[0]}=left-school"), ["ana"])
        self.assertEqual(
            leavers("user,Situação no Curso,Situação no Diário\nana,Cancelado,Aprovado"), ["ana"]
        )


class ExportTests(SynchronousTestCase):
    def read(self, columns="", **tables):
        with ZipFile(path := self.mktemp(), "w") as archive:
            for name, text in tables.items():
                archive.writestr(f"export/{name}.csv", text.replace(" ", "\n"))
        return read_enrolments(path, EnrolmentReader(*options(columns)), Language("en"))

    def test_canvas(self):
        read = self.read(
            enrollments="course_id,section_id,user_id,role c,,1,teacher ,s,1,student c,,2,student "
            "c,,3,student c,,bia,student c,,,observer",
            users="user_id,login_id,status 1,old,deleted 1,ana,active 2,bia,deleted 3,eva, 3,rui,",
            courses="course_id,short_name,long_name c,ALG,Algebra",
            sections="section_id,course_id s,c",
        )
        self.assertEqual(
            [row[:3] for row in read.rows[:3]], [("c", "ana", OWNER), ("c", "ana", MEMBER), ("c", "bia", "")]
        )
        self.assertEqual(
            [row.doubt.cause for row in read.rows[3:]], [Cause.NO_USER_NAME] * 2 + [Cause.OUTSIDER]
        )
        self.assertEqual(read.titles, {"c": "Algebra"})

    def test_canvas_course_or_user_without_an_id_is_skipped(self):
        table = "course_id,section_id,user_id,role c,,ana,student ,,bia,Custom ,s,bia,student c,,,student"
        for others in {}, {"sections": "section_id,course_id s,", "courses": "course_id,long_name ,Sandbox"}:
            first, *skipped = self.read(enrollments=table, **others).rows
            self.assertEqual(first[:4], ("c", "ana", MEMBER, Status.ACTIVE))
            self.assertEqual(
                [(row.doubt.cause, row.place) for row in skipped],
                [(Cause.NO_SIS_ID, f"enrollments.csv:{line}") for line in (3, 4, 5)],
            )

    def test_students_and_teachers_of_sds_may_share_an_id(self):
        read = self.read(
            StudentEnrollment="Section_SIS_ID,SIS_ID c,1",
            TeacherRoster="Section_SIS_ID,SIS_ID c,1",
            Student="SIS_ID,Username 1,ana",
            Teacher="SIS_ID,Username 1,bia",
            Section="SIS_ID,Section_Name c,Algebra",
        )
        self.assertEqual([row[:3] for row in read.rows], [("c", "ana", MEMBER), ("c", "bia", OWNER)])
        self.assertEqual(read.titles, {"c": "Algebra"})

    def test_option_chooses_the_user_column_in_either_file(self):
        tables = {
            "enrollments": "classSourcedId,userSourcedId,role c,1,student",
            "users": "userId,sourcedId,username,identifier 2,1,ana,007 1,2,bia,008",
        }
        for columns, user in ("", "ana"), ("user=identifier", "007"), ("user=userSourcedId", "1"):
            self.assertEqual(self.read(columns, **tables).rows[0].user, user)

    def test_error_names_the_file_of_the_export(self):
        enrolments = "classSourcedId,userSourcedId,role c,1,student"
        for name, tables in (
            ("users.csv", {"enrollments": enrolments, "users": "a,b 1,2"}),
            ("enrollments.csv", {"enrollments": "a,b 1,2", "users": ""}),
        ):
            self.assertIn(f"export/{name}", str(self.assertRaises(UserError, self.read, **tables)))

    def test_two_exports_or_an_oversized_one_are_refused(self):
        table = "space,user,role 7A,ana,"
        self.assertRaises(UserError, self.read, **{"a/enrollments": table, "b/enrollments": table})
        self.patch(files, "FILE_BYTES_MAX", 20)
        self.assertRaises(UserError, self.read, enrollments=table)


class FileTests(SynchronousTestCase):
    def test_list_is_read_whole_up_to_the_limit_and_never_cut(self):
        """A list that lost its end would remove the people who stood there."""
        path, text = Path(self.mktemp()), "ana\nbia\nrui"
        self.patch(files, "FILE_BYTES_MAX", len(text))
        path.write_text(text)
        self.assertEqual(files.read_list_file(str(path)).text, text)
        path.write_text(text + "z")
        self.assertRaises(UserError, files.read_list_file, str(path))

    def test_list_from_any_western_spreadsheet_is_read_and_its_encoding_is_known(self):
        path = Path(self.mktemp())
        text = "nome;turma\nJoão Conceição;7º A\nInês Gonçalves;7º B\nHélène Weiß;¿7º C?\n"
        for encoding in "utf-8", "utf-16", "utf-16-le", "cp1252", "cp850", "mac_roman":
            path.write_bytes(text.encode(encoding))
            read = files.read_list_file(str(path))
            self.assertEqual((read.text, text.encode(read.encoding)), (text, path.read_bytes()))

    def test_folder_archive_or_other_document_is_no_list(self):
        path = Path(self.mktemp())
        self.assertIn("folder", str(self.assertRaises(UserError, files.read_list_file, str(path.parent))))
        for member, cause in ("a.csv", "archive"), ("mimetype", "CSV"), ("[Content_Types].xml", "CSV"):
            with ZipFile(path, "w") as archive:
                archive.writestr(member, "ana")
            self.assertIn(cause, str(self.assertRaises(UserError, files.read_list_file, str(path))))


class WorkbookTests(SynchronousTestCase):
    def setUp(self):
        self.book, self.path = Workbook(), self.mktemp()
        self.sheet = self.book.active
        self.sheet.append([731, 731, 731, "007", 20231001.0, 10**17, date(2027, 7, 12)])

    def read(self):
        self.book.save(self.path)
        return files.read_list_file(self.path).text

    def test_cells_read_as_the_sheet_shows_them(self):
        self.sheet["A1"].number_format, self.sheet["B1"].number_format = "00000", r'00"."00\-0'
        self.book.create_sheet("empty")
        shown = ["00731", "00.73-1", "731", "007", "20231001", "1.000000E+17", "2027-07-12 00:00:00"]
        self.assertEqual(self.read().split("\t"), shown)

    def read_merged(self, table, ranges):
        self.book = Workbook()
        for line in table.split():
            self.book.active.append([cell or None for cell in line.split(",")])
        for each in ranges.split():
            self.book.active.merge_cells(each)
        return self.read()

    def test_merged_cell_counts_wherever_it_is_shown(self):
        for table, ranges in (
            ("space,user,role,status 7A,ana ,1,,trancado ,bia", "A2:A4 D3:D4"),
            ("Alunos , space,user,role,status 7A,ana 7A,1,,trancado 7A,bia", "A1:D2 D5:D6"),
            ("space,user,role,Turma,status 7A,ana 7A,1,,trancado 7A,bia", "D3:E4"),
            ("space,user,,role,status 7A,ana 7A,bia,,,trancado", "B1:C1 B2:C2 B3:C3"),
            ("Dados,,,ativo space,user,role 7A,ana,,S 7A,bia,,N", "A1:C1 D1:D2"),
        ):
            text = self.read_merged(table, ranges)
            self.assertEqual([enrolled(text), chosen(text)], [["ana"]] * 2, text)
        text = self.read_merged("user,status,Notas ,,P1 ana,Formada bia Total", "A1:A2 B1:B2 B3:B4 A5:C5")
        self.assertEqual(leavers(text), ["ana", "bia", "Total"])

    def test_formula_needs_a_saved_result(self):
        self.sheet["B2"] = "=A1"
        self.assertIn("B2", str(self.assertRaises(UserError, self.read)))
        for cell in b'<c r="B2" t="str"><f>A1</f><v></v></c>', b'<c r="B2"><f t="shared"/><v>1</v></c>':
            self.assertIsNone(sheet_xml.formula_without_result(cell))

    def test_formatted_empty_rows_do_not_count_and_move_no_line(self):
        self.patch(workbook, "CELLS_MAX", 20)
        for number in range(2, 50):
            self.sheet.cell(number, 3).number_format = "00"
        self.sheet["A4"] = "bia"
        self.assertEqual(self.read().splitlines()[1:], ["", "", "bia\t\t"])

    def test_second_sheet_is_refused(self):
        self.book.create_sheet("others").append(["bia"])
        self.assertRaises(UserError, self.read)

    def test_hidden_row_is_refused_unless_it_is_empty(self):
        self.sheet.row_dimensions[2].hidden = True
        self.assertIn("731", self.read())
        self.sheet.row_dimensions[1].hidden = True
        self.assertRaises(UserError, self.read)

    def test_lack_of_memory_is_not_called_damage(self):
        def load_workbook(*_, **__):
            try:
                raise MemoryError
            finally:
                raise ValueError("Unable to read workbook")  # as openpyxl does

        self.patch(workbook, "load_workbook", load_workbook)
        self.assertEqual(self.assertRaises(UserError, self.read).values["why"], os.strerror(errno.ENOMEM))

    def test_oversized_or_damaged_workbook_is_refused(self):
        self.patch(workbook, "CELLS_MAX", 3)
        self.assertRaises(UserError, self.read)
        Path(self.path).write_bytes(Path(self.path).read_bytes().replace(b"Content_Types", b"Content_Typos"))
        self.assertRaises(UserError, files.read_list_file, self.path)
