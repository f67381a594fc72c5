"""Tests that the commands and the chat advise a guest to do only what guests may."""

from bulletin.core.board.settings import GUEST, INVITE_ONLY, POLICY
from tests.cli.conversation_case import ConversationTestCase
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_terminal import SessionTestCase


def make_guest(board, user):
    board.configure(POLICY, INVITE_ONLY)
    board.settings.set(GUEST, user, "", True)


class CommandTests(ConversationTestCase):
    def test_only_a_member_is_told_to_create_an_unknown_channel(self):
        make_guest(self.board, "bia")
        for user, may_create in ("bia", False), ("ana", True):
            self.run_as(user, "publish nowhere hello", status=1)
            advice = "\n".join(self.screen.stderr_lines)
            self.assertIn("channels", advice)
            self.assertEqual("create" in advice, may_create, advice)


class SessionTests(SessionTestCase):
    def test_guest_is_not_told_to_create_a_channel(self):
        self.board = self.sockets.board = CoreBoard()
        self.begin()
        self.type("/password")
        self.answer("a password", "a password")
        make_guest(self.board, "ana")
        self.lines.clear()
        self.type("/channels")
        self.type("/join nowhere")
        shown = str([self.lines, self.errors])
        self.assertIn("nowhere", shown)
        self.assertNotIn("/create", shown)

    def test_list_of_channels_has_a_renamed_channels_title(self):
        self.board = self.sockets.board = CoreBoard()
        self.begin()
        self.type("/password")
        self.answer("a password", "a password")
        self.type("/create lab")
        self.type("/title Optics")
        self.lines.clear()
        self.type("/channels")
        self.assertRegex(str(self.lines), "lab.*Optics")
