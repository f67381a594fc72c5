"""The commands that find people, which look names up instead of listing everybody."""

import io
import sys
from pathlib import Path

from bulletin.cli.export import exporter
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.basics import ListUsers
from bulletin.core.operations.people import ListPeople
from tests.cli.conversation_case import ConversationTestCase


class FindingPeopleTests(ConversationTestCase):
    def setUp(self):
        super().setUp()
        self.run_as("caio", "name Łukasz Alves")
        self.board.refuses = lambda each: isinstance(each, ListPeople | ListUsers) and Refusal(Code.MALFORMED)

    def members(self):
        return sorted(self.values("papel", "ana", "channel geral")[0])

    def test_surname_and_first_name_are_not_two_users(self):
        self.run_as("ana", "channel geral member", "Ana, Bia\nLukasz Alves", status=1)
        self.assertEqual(self.members(), ["ana"])
        self.run_as("ana", "channel geral member bia,caio")
        self.assertEqual(self.members(), ["ana", "bia", "caio"])

    def test_every_wrong_entry_is_named(self):
        for text in ("bia,zeca", "ana,bia,zeca"):
            self.assertEqual(self.culprit("ana", "channel geral member", text), "zeca")
        self.run_as("ana", "channel geral member", "Rui Reis\nbia\nZeca Dias", status=1)
        self.assertIn("Rui Reis; Zeca Dias", self.screen.stderr_lines[0])

    def test_name_of_several_people_adds_nobody_and_lists_them(self):
        self.run_as("bia", "name Alves Łukasz")
        self.run_as("ana", "channel geral member", "Alves, Lukasz", status=1)
        self.assertRegex(self.screen.stderr_lines[0], "Alves, Lukasz .*bia, caio")
        self.assertEqual(self.members(), ["ana"])

    def test_list_on_standard_input_may_be_utf_16(self):
        data = '"Last Name"\t"First Name"\t"Username"\r\n"Alves"\t"Łukasz"\t"s1"\r\n'.encode("utf-16")
        self.patch(sys, "stdin", io.TextIOWrapper(io.BytesIO(data)))
        self.run_as("ana", "channel geral member -")
        self.assertEqual(self.members(), ["ana", "caio"])

    def test_guessed_encoding_of_a_list_on_standard_input_is_named(self):
        data = "Username;Observação\ncaio;Hélène Weiß\n".encode("cp1252")
        self.patch(sys, "stdin", io.TextIOWrapper(io.BytesIO(data)))
        self.run_as("ana", "channel geral member -")
        self.assertIn("Windows-1252", "".join(self.screen.stderr_lines))
        self.assertEqual(self.members(), ["ana", "caio"])

    def test_search_and_suggestion(self):
        self.assertEqual(self.values("user", "ana", "people lukasz"), ["caio"])
        self.run_as("ana", "channel geral member kaio", status=1)
        self.assertIn("caio", "".join(self.screen.stderr_lines))

    def test_export_finds_partners_and_the_names_of_strangers(self):
        self.patch(exporter, "FOUND_MAX", 1)
        self.run_as("ana", "poll geral Quando? hoje nunca")
        self.run_as("caio", "vote geral 1 1")
        self.board.do("message", user="ana", token=self.tokens["ana"], dst="bia", message="oi")
        channel, private = self.records("ana", "export --to", self.mktemp())
        self.assertIn("Łukasz Alves", Path(channel["html"]).read_text(encoding="utf-8"))
        self.assertEqual(private["user"], "bia")
