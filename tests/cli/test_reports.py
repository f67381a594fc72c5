"""Reports and reviews posts from the command line and the chat."""

import json
from contextlib import chdir
from pathlib import Path
from tempfile import TemporaryDirectory

from bulletin.cli.chat import conversation_commands  # noqa: F401 - registers the commands
from tests.support.command_test_case import CommandTestCase
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_terminal import SessionTestCase

FILE = "f" * 32


def board_with_message():
    """Return a board on which bia has written to ana, and its administrator's token."""
    board = CoreBoard()
    token = board.account("head")
    board.configure("administrador", True, "head")
    board.do("login", user="ana")
    board.do("upload", user="bia", file=FILE, size=3, part=1, data="YWJj")
    board.do("message", user="bia", dst="ana", message="uma\nofensa", files=[{"id": FILE, "name": "a.txt"}])
    return board, token


def post_in_moderated_channel(board):
    board.do("channel", channel="sala", user="caio", token=board.account("caio"))
    board.do("publish", user="bia", channel="sala", message="ofensa")


class CommandTests(CommandTestCase):
    def test_option_bypasses_the_moderators(self):
        self.sockets.board, token = board_with_message()
        post_in_moderated_channel(self.sockets.board)
        for options in ([], ["--to-admins"]):
            self.run_command("report", *options, "sala", "1")
            self.assertEqual(len(self.sockets.board.do("reports", token=token)["reports"]), len(options))

    def test_administrator_lists_downloads_mutes_and_deletes(self):
        board, token = board_with_message()
        self.sockets.board = board
        self.run_command("report", "ana", "1", "me", "magoou")
        self.environment = {"BULLETIN_USER": "head", "BULLETIN_TOKEN": token}
        self.assertEqual(self.run_command("reports")[1:3], ["  > uma", "  > ofensa"])
        (report,) = map(json.loads, self.run_command("--json", "reports"))
        self.assertEqual((report["reporter"], report["reason"]), ("ana", "me magoou"))
        id_ = str(report["id"])
        with TemporaryDirectory() as folder, chdir(folder):
            self.run_command("reports", "download", id_)
            self.assertEqual(Path("a.txt").read_text(), "abc")
        self.run_command("reports", "mute", id_, "2h")
        mutes = board.do("settings", token=token)["settings"]["silenciado"]
        self.run_command("reports", "mute", id_, "1m")
        self.assertEqual(board.do("settings", token=token)["settings"]["silenciado"], mutes)
        self.assertEqual(board.ask("message", user="bia", dst="ana", message="oi")["erro"], "silenciado")
        self.run_command("reports", "delete", id_)
        self.assertTrue(board.do("history", user="ana")["messages"][0]["deleted"])
        self.run_command("reports", "dismiss", id_, status=1)

    def test_download_fails_for_a_post_without_attachments(self):
        self.sockets.board, token = board_with_message()
        post_in_moderated_channel(self.sockets.board)
        self.run_command("report", "--to-admins", "sala", "1")
        self.environment = {"BULLETIN_USER": "head", "BULLETIN_TOKEN": token}
        (report,) = map(json.loads, self.run_command("--json", "reports"))
        self.run_command("reports", "download", str(report["id"]), status=1)
        self.assertIn("attachments", self.screen.stderr_lines[0])

    def test_channel_of_a_space_is_shown_as_a_path_and_a_mute_names_the_space(self):
        board = self.sockets.board = CoreBoard()
        ana, caio, dora = ({"user": user, "token": board.account(user)} for user in ("ana", "caio", "dora"))
        chat = board.do("create_space", **caio, space="7A", members=["ana", "dora"])["channels"][2]
        board.do("publish", **dora, channel=chat, message="ofensa")
        self.environment = {"BULLETIN_TOKEN": ana["token"]}
        self.run_command("report", chat, "1")
        self.environment = {"BULLETIN_USER": "caio", "BULLETIN_TOKEN": caio["token"]}
        self.assertIn("7A/Conversa #1", self.run_command("reports")[0])
        id_ = str(board.do("reports", **caio)["reports"][0]["id"])
        self.assertIn("all channels of 7A.", self.run_command("reports", "mute", id_, "2h")[0])

    def test_mute_applies_to_the_owner_of_a_reported_bot(self):
        board, token = board_with_message()
        self.sockets.board = board
        caio, key = {"user": "caio", "token": board.account("caio")}, "bib_" + "k" * 32
        board.do("add_bot", name="robo", key=key, **caio)
        board.do("message", user="robo", token=key, dst="ana", message="ofensa")
        self.run_command("report", "ana", "2")
        self.environment = {"BULLETIN_USER": "head", "BULLETIN_TOKEN": token}
        self.assertIn("caio", self.run_command("reports")[1])
        self.run_command("reports", "mute", str(board.do("reports", token=token)["reports"][0]["id"]), "2h")
        self.assertEqual(board.ask("message", dst="ana", message="oi", **caio)["erro"], "silenciado")


class ChatTests(SessionTestCase):
    def test_escalation_bypasses_the_moderators(self):
        self.board, token = board_with_message()
        self.sockets.board = self.board
        post_in_moderated_channel(self.board)
        self.begin()
        self.type("/join sala", "/report #1 um", "/escalate #1 dois")
        self.assertEqual(
            [each["reason"] for each in self.board.do("reports", token=token)["reports"]], ["dois"]
        )

    def test_only_a_message_of_the_named_partner_is_reported(self):
        self.board, token = board_with_message()
        self.sockets.board = self.board
        self.board.do("message", user="caio", dst="ana", message="segredo")
        self.begin()
        self.type("/with bia /report #2", "/with bia /report #1 me magoou")
        (report,) = self.board.do("reports", token=token)["reports"]
        self.assertEqual((report["author"], report["reason"], len(self.errors)), ("bia", "me magoou", 1))
