"""Checks that scripts reach every operation, and that the chat manages channels as the command line does."""

import json
from pathlib import Path

from bulletin.cli.channels import SUBCOMMANDS
from bulletin.cli.chat import conversation_commands, slash_commands  # noqa: F401 - registers the commands
from bulletin.client.operation_descriptions import public_operations
from bulletin.core.operations.request_codec import operation_of
from bulletin.core.wire.fields import fields_of
from tests.support.command_test_case import CommandTestCase
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_terminal import SessionTestCase
from tests.support.operation_cases import AgreeableBoard, valid_fields


class OperationTests(CommandTestCase):
    def test_every_operation_is_within_reach_of_a_script(self):
        self.board = self.sockets.board = AgreeableBoard()
        for operation in public_operations():
            words = (f"{name}:={json.dumps(value)}" for name, value in valid_fields(operation).items())
            (reply,) = self.run_command("--json", "api", operation.names[1], *words)
            self.assertIs(operation_of(self.board.seen[-1].request), operation)
            sent = {field.english for _, field in fields_of(operation.result) if field.always}
            self.assertEqual(sent - json.loads(reply).keys(), set(), operation.names[1])

    def test_chat_has_every_subcommand_of_channel(self):
        session = {name for command in slash_commands.COMMANDS for name in (command.name, *command.aliases)}
        self.assertEqual(
            {"delete-channel", "threaded", *(each.name for each in SUBCOMMANDS[1:])} - session, set()
        )


class SessionTests(SessionTestCase):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = CoreBoard()
        self.board.do("login", user="bia")

    def test_private_conversation_supports_replies_files_reactions_and_edits(self):
        file = self.folder / "plan.txt"
        file.write_text("the plan")
        self.begin()
        self.board.do("message", user="bia", dst="ana", message="question")
        self.type("/with bia /reply #1 answer", f"/with bia /file {file} see", "/msg bia oops")
        self.type("/with bia react #1 ❤️", "/with bia /edit #2 read", "/with bia /delete #3")
        question, answer, attached, deleted = self.board.do("history", user="ana", com="bia")["messages"]
        self.assertEqual((answer["responde"], question["reacoes"]), (question["clock"], {"❤️": ["ana"]}))
        self.assertEqual((attached["message"], deleted["deleted"]), ("read\nplan.txt", True))
        self.type("/with bia /react #1 ❤", "/with bia /download #2")
        self.addCleanup(Path("plan.txt").unlink)
        self.assertEqual(Path("plan.txt").read_text(), "the plan")
        self.assertNotIn("reacoes", self.board.do("history", user="ana")["messages"][0])
        self.assertEqual(self.errors, [])
        self.type("/with bia /quit", "/with bia /delete", "/with bia /reply #9 x")
        self.assertEqual(len(self.errors), 3)

    def test_owner_can_configure_and_delete_a_channel_from_a_session(self):
        self.begin()
        self.type("/password")
        self.answer("a password", "a password")
        self.type("/create geral", "/title Turma A", "/keep-days 30", "/archive")
        settings = self.board.do("settings", channel="geral")
        settings = settings.get("ajustes", settings)
        self.assertEqual(
            (settings["titulo"], settings["guardar_dias"], settings["arquivado"]), ("Turma A", 30, True)
        )
        self.type("/create velho", "/trash velho", "/join geral", "/trash other", "/delete-channel other")
        self.assertEqual(self.board.do("channels")["channels"], ["geral"])
        self.type("/delete-channel geral")
        self.assertEqual(self.board.do("channels")["channels"], [])
