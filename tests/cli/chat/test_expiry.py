"""Tests of the terminal chat under the operator's periods."""

import re
from unittest.mock import patch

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

    def test_period_is_announced_in_a_running_session(self):
        self.begin()
        self.board.take_publications()
        self.board.administer("set_period", kind="channels", days=365)
        for frames in self.board.take_publications():
            self.sockets.publish(frames)
        self.pass_time(1)
        self.assertEqual(len([notice for notice in self.notices if "365" in notice]), 1)

    def test_channel_states_the_period_once_it_applies_and_is_shorter_than_its_own(self):
        self.board.write("geral", "oi")
        self.begin()
        self.type("/join geral")
        self.board.administer("set", setting="guardar_dias", channel="geral", value=3650)
        self.board.administer("set_period", kind="channels", days=365)
        self.type("/topic")
        with patch("bulletin.core.board.handlers.periods.WAIT_SECONDS", -86_400):
            for days in 90, 4000:
                self.board.administer("set_period", kind="channels", days=days)
                self.type("/topic")
        self.assertEqual(re.findall(r"after (\d+) days", "\n".join(self.lines)), ["3650", "90", "3650"])

    def test_period_is_announced_once_in_a_session(self):
        self.board.administer("set_period", kind="private", days=365)
        self.begin()
        self.set_password()
        self.assertEqual(len([notice for notice in self.notices if "365" in notice]), 1)
