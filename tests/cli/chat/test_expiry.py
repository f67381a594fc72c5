"""Tests of the terminal chat under the operator's periods."""

from bulletin.cli.output import BOARD_RESET_NOTICE
from tests.cli.chat.unread_case import UnreadTestCase


class ExpiryTests(UnreadTestCase):
    def send(self, text):
        self.board.do("message", **self.bia, dst="ana", message=text)
        self.pass_time(30)

    def test_emptied_inbox_is_not_taken_for_a_restored_board(self):
        self.begin()
        self.send("old")
        self.board.expire_private_messages()
        self.notices.clear()
        self.pass_time(30)
        self.assertEqual((self.board.texts(None, user="ana"), self.notices), ([], []))
        self.begin()
        self.send("new")
        self.assertIn("new", self.texts())
        self.assertNotIn(BOARD_RESET_NOTICE, self.notices)

    def test_period_is_announced_once_in_a_session(self):
        self.board.administer("set_period", kind="private", days=365)
        self.begin()
        self.set_password()
        self.assertEqual(len([notice for notice in self.notices if "365" in notice]), 1)
