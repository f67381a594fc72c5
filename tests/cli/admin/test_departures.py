"""Whom ``bulletin user --names-from`` asks about a second time, and what its preview shows of the file."""

import os

from bulletin.runtime.errors import CommandLineError
from tests.cli.admin.importer.case import ImportCase
from tests.cli.answers import answer_with
from tests.core.server.set_up_case import SetUpBoardTestCase

SHEET = "Formandos\nuser;Nome;Turma\nvera;Vera Dias;Fora\nzeca;Zeca Reis;Fora\n\nrui;Rui Alves;8º ano\n"


class DepartureTests(ImportCase, SetUpBoardTestCase):
    """vera has graduated, and posted recently. rui is enrolled."""

    def setUp(self):
        super().setUp()
        self.vera, self.rui = ({"user": name, "token": self.token(name)} for name in ("vera", "rui"))
        self.say(self.vera, "adeus")
        self.done("create_space", space="8A", members=["rui"], **self.ana)

    def run_with(self, line, *answers, text=SHEET, status=0, **options):
        """Run the command on a file, and check that it asks as many questions as there are answers."""
        pending = answer_with(self, *answers)
        words = "users", "--names-from", self.write("left.csv", text), *line.split()
        self.assertEqual((self.run_command(*words, **options), pending), (status, []), self.err)

    def erased(self):
        users = self.cluster.leader.replica.board.settings.users
        return list(filter(users.is_erased, ("ana", "vera", "rui")))

    def spared(self):
        return [
            user for each in self.shown("skipped") if each["reason"] == "in_use" for user in each["users"]
        ]

    def test_default_of_the_second_question_leaves_the_enrolled(self):
        for action, result in ("remove", "removed"), ("erase", "erased"):
            self.run_with(action, b"y\n", b"\n")
            self.assertEqual((self.shown(result)[0]["users"], self.spared()), (["vera"], ["rui"]))
            self.done("login", **self.rui)
        self.assertEqual(self.erased(), ["vera"])

    def test_second_yes_includes_them(self):
        self.run_with("erase", b"y\n", "Sí\n".encode())
        self.assertEqual(self.erased(), ["vera", "rui"])

    def test_first_answer_never_erases_somebody_in_use(self):
        self.run_with("erase", b"n\n", status=1)
        self.run_with("erase", b"y\n", b"", text="rui\nana")
        self.assertEqual((self.erased(), self.spared()), ([], ["ana", "rui"]))

    def test_consequences_are_stated_only_for_accounts_that_an_answer_erases(self):
        self.run_with("erase", b"y\n", b"\n", text="rui\nana")
        self.assertNotIn("(0)", self.err)
        self.assertIn("deletes these accounts (2)", self.err)

    def test_nothing_is_asked_if_the_option_skips_everybody(self):
        self.run_with("erase --unless-in-use", text="rui")
        self.assertEqual((self.erased(), self.spared()), ([], ["rui"]))

    def test_option_skips_the_second_question(self):
        self.run_with("erase --unless-in-use", b"y\n")
        self.assertEqual((self.erased(), self.spared()), (["vera"], ["rui"]))

    def test_recent_post_needs_no_second_answer(self):
        self.run_with("erase", b"y\n", text="vera")
        self.assertEqual(self.erased(), ["vera"])

    def test_nothing_is_erased_without_a_terminal_or_yes(self):
        self.run_with("erase", status=1)
        self.assertEqual((self.erased(), self.spared()), ([], ["rui"]))

    def test_yes_leaves_the_enrolled_and_their_teacher(self):
        for action in "remove", "erase", "erase --unless-in-use":
            self.run_with(f"{action} --yes", text="vera\nrui\nana")
            self.assertCountEqual(self.spared(), ["ana", "rui"])
            self.done("login", **self.rui)
        self.assertEqual(self.erased(), ["vera"])

    def test_yes_asks_nothing_at_a_terminal(self):
        unread = answer_with(self, b"y\n")
        self.assertEqual(
            self.run_command("users", "--names-from", self.write("l", SHEET), "erase", "--yes"), 0
        )
        self.assertEqual(
            (unread, self.shown("plan")[0]["users"], self.erased()), ([b"y\n"], ["vera"], ["vera"])
        )

    def test_name_of_the_file_may_have_any_bytes(self):
        path = self.write(os.fsdecode("saídas".encode("latin-1")), "vera")
        self.assertEqual(self.run_command("users", "--names-from", path, "erase", "--dry-run"), 0)

    def test_preview_names_a_guessed_encoding(self):
        for encoding in "utf-16", "cp1252":
            path = self.write("a.csv", "usuário\nvera\n".encode(encoding))
            self.assertEqual(self.run_command("users", "--names-from", path, "erase", "--dry-run"), 0)
            self.assertEqual("Windows-1252" in self.err, encoding == "cp1252")

    def test_lost_roles_are_named_at_the_question_that_decides_them(self):
        warning = "ana is the last administrator"
        self.run_with("erase --lang en", b"n\n", text="vera\nana", status=1)
        self.assertNotIn(warning, self.err)
        self.run_with("erase --lang en", b"y\n", b"\n", text="vera\nana")
        self.assertEqual(self.err.count(warning), 1)
        answer_with(self, b"")
        words = "users", "--names-from", self.write("l", "ana"), "erase", "--dry-run", "--lang", "en"
        for options, warnings in ([], 1), (["--yes"], 0):
            self.run_command(*words, *options)
            self.assertEqual(self.err.count(warning), warnings)

    def test_option_is_refused_for_a_single_name(self):
        self.assertRaises(
            CommandLineError, self.run_command, "users", "rui", "erase", "--yes", "--unless-in-use"
        )

    def test_begun_erasure_finishes(self):
        self.say(self.rui, "oi")
        self.administer("erase_user", which="rui")
        self.run_with("erase --yes")
        self.assertEqual((self.spared(), self.shown("erased")[0]["deleted"]), ([], 2))

    def test_bot_shares_its_owners_fate(self):
        for letter, owner in ("a", self.vera), ("b", self.rui):
            self.done("add_bot", **owner, name=f"{owner['user']}-bot", key="bib_" + letter * 32)
        self.run_with("erase --yes", text="vera\nvera-bot\nrui\nrui-bot")
        self.assertCountEqual(self.spared(), ["rui", "rui-bot"])

    def test_preview_has_every_line_of_the_file(self):
        text = SHEET + ";Alunos Retidos\nrui;Rui Alves;\x1b[2J\nbia;Bia Lima;Fora\n"
        self.run_with("erase --dry-run --skip-lines 7,9", text=text)
        (plan,) = self.shown("plan")
        lines = {each["user"]: [line["line"] for line in each["lines"]] for each in plan["people"]}
        self.assertEqual(lines, {"rui": [6, 8], "vera": [3]})
        self.assertEqual([each["line"] for each in plan["other_lines"]], [1, 2, 4, 7, 9])
        self.run_with("erase --dry-run --skip-lines 7,9", text=text, json_output=False)
        for number, line in enumerate(text.replace("\x1b", r"\x1b").splitlines(), 1):
            self.assertEqual(f"{number}: {line}\n" in self.out, bool(line), self.out)
