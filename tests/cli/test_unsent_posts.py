"""Leaving, archiving and trashing mention the user's scheduled posts that would then fail."""

import re

from tests.cli.conversation_case import ConversationTestCase
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_terminal import SessionTestCase


def counted(lines):
    """Return the number in each warning about scheduled posts."""
    return [int(number) for number in re.findall(r"(\d+) scheduled post", "\n".join(lines))]


class CommandTests(ConversationTestCase):
    """ana and bia own the space turma. Two posts of ana's wait for it, and one for geral."""

    def setUp(self):
        super().setUp()
        self.ana = {"user": "ana", "token": self.tokens["ana"]}
        self.board.do("create_space", **self.ana, space="turma", owners=["bia"], members=["caio"])
        self.channel = self.board.do("spaces", **self.ana)["spaces"][0]["channels"][-1]
        for channel in "turma", self.channel, "geral":
            self.schedule(channel)

    def schedule(self, channel):
        at = self.board.do("later", **self.ana)["timestamp"] + 3600
        self.board.do("schedule", **self.ana, channel=channel, message="oi", at=at)

    def warned(self, line, user="ana"):
        self.run_as(user, line)
        return counted(self.screen.stderr_lines)

    def test_closing_counts_only_the_posts_for_that_place(self):
        for line, expected in (
            ("channel GERAL archive", [1]),
            ("channel geral unarchive", []),
            ("space archive turma", [2]),
            ("space unarchive turma", []),
            ("space trash --dry-run turma", [2]),
            (f"channel {self.channel} trash --yes", [1]),
        ):
            self.assertEqual(self.warned(line), expected, line)

    def test_posts_of_others_are_not_counted(self):
        self.assertEqual(self.warned("space archive turma", "bia"), [])

    def test_only_leaving_a_space_oneself_warns(self):
        self.assertEqual(self.warned("space remove turma caio"), [])
        self.assertEqual(self.warned("space remove turma ana"), [2])

    def test_leaving_a_channel_warns_only_if_posting_needs_a_role(self):
        self.assertEqual(self.warned("channel geral remove ana"), [])
        self.assertEqual(self.warned("channel turma remove ana"), [2])

    def test_leaving_a_group(self):
        self.schedule(self.run_as("ana", "group bia caio")[0])
        self.assertEqual(self.warned("group --leave bia caio"), [1])


class ChatTests(SessionTestCase):
    def test_archiving_and_trashing(self):
        self.board = self.sockets.board = CoreBoard()
        self.begin()
        self.type("/password")
        self.answer("a password", "a password")
        self.type("/create geral", "/later 2h bom dia")
        self.type("/archive", "/unarchive", "/trash geral")
        self.assertEqual(counted([*self.lines, *self.errors]), [1, 1])
