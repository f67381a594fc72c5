"""Tests of how the file of names is read."""

from bulletin.cli.admin.importer import names_file
from bulletin.cli.admin.importer.names_file import read_names_file
from bulletin.i18n import UserError
from tests.cli.admin.importer.case import ImportCase
from tests.support.board_size import on_three_servers


@on_three_servers
class NamesFileTests(ImportCase):
    def test_titles_headers_and_further_columns_are_skipped(self):
        for text in (
            "Turma A, 2026;;\r\n;;\r\nNome no WhatsApp;Usuário;Obs\r\nLima, Dora;dora;x = 1\r\n#a;b;\r\n",
            'Turma A\n"Lima, Dora",dora,"duas;\nlinhas"\n#a,b,https://a.org/?q=1',
            "Matrícula\tNome\tE-mail\tUsuário\n1\tLima, Dora\td@a.org\tdora\n\t#a\t\tb".encode("utf-16"),
            "Turma A;;2026\nNew name;Old name\ndora;Lima, Dora\nb;#a",
            ";Lima, Dora;;dora\n;#a;;b",
            "# um, dois; três\nTurma A\nLima, Dora\t\t= dora\n#a = #b",
        ):
            pairs = read_names_file(self.write("names.csv", text)).pairs
            self.assertEqual(pairs, [("Lima, Dora", "dora"), ("#a", "b")], text)

    def test_file_is_read_whole_up_to_the_limit_and_never_cut(self):
        self.patch(names_file, "_FILE_BYTES_MAX", len("Dora = dora"))
        self.assertEqual(read_names_file(self.write("names.txt", "Dora = dora")).pairs, [("Dora", "dora")])
        self.assertRaises(UserError, read_names_file, self.write("names.txt", "Dora = dora2"))

    def test_contact_details_become_names_only_under_an_explicit_heading(self):
        for contact in ("+55 11 99999-0000", "ana@a.example"):
            row = f"\nAna Souza;{contact};ana"
            for header in ("", "Contato;Telefone;Nome", "Nome;Telefone;Apelido"):
                self.assertRaises(UserError, read_names_file, self.write("names.csv", header + row))
            for header, new in (("Old;Telefone;New", "ana"), ("Antigo;Novo;Obs", contact)):
                pairs = read_names_file(self.write("names.csv", header + row)).pairs
                self.assertEqual(pairs, [("Ana Souza", new)])

    def test_spanish_headings(self):
        for text in (
            "Nombre anterior;Nombre nuevo\nAna Luna;ana",
            "Nombre en WhatsApp;Teléfono;Usuario\nAna Luna;600123456;ana",
            "Nuevo;Antiguo\nana;Ana Luna",
        ):
            self.assertEqual(read_names_file(self.write("names.csv", text)).pairs, [("Ana Luna", "ana")])

    def test_pair_that_resembles_a_header_is_kept(self):
        for pair in (("Aluno", "aluno"), ("Dora", "aluna"), ("Aluno 1", "aluno1")):
            self.assertEqual(read_names_file(self.write("names.csv", ";".join(pair))).pairs, [pair])

    def test_author_without_a_new_name_passes_for_no_title(self):
        chat = self.write("turma.txt", "25/12/2023 19:02 - Dora: oi\n")
        for line, text in (
            (1, "Dora;\nEdu;edu"),
            (4, 'Edu;edu;"a\nb"\n\nDora;;monitora'),
            (1, "Rui =\na = b"),
        ):
            self.assert_refused(f"Line {line}", chat, "--names", self.write("names.csv", text))
        self.imports(chat, "--names", self.write("names.csv", "Turma\nNome;Usuário;Obs\nDora;dl;monitora"))
        self.assertEqual((self.lines(), self.err), (["dl: oi"], ""))
