"""Tests that the command and the chat ask before they publish or delete posts, or drop guests."""

from unittest.mock import AsyncMock

from bulletin.cli import command_job, foreground_job
from bulletin.cli.command_runner import CommandRunner
from bulletin.core.board.settings import (
    GUEST,
    INVITE_ONLY,
    JOINING_USED,
    KEEP_DAYS,
    KEEP_POSTS,
    POLICY,
    PRIVATE,
    ROLE,
)
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.consequences import PreviewChange
from tests.cli.conversation_case import ConversationTestCase
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_terminal import SessionTestCase


def add_guests(board, *guests):
    board.configure(POLICY, INVITE_ONLY)
    for guest in guests:
        board.settings.set(GUEST, guest, "", True)
        board.settings.set(ROLE, "geral", guest, "membro")


class CommandTests(ConversationTestCase):
    def setUp(self):
        super().setUp()
        self.set_terminal(answer=None)

    def set_terminal(self, answer):
        """Let somebody give this answer at a terminal. None means that there is no terminal."""
        for module in foreground_job, command_job:
            self.patch(module, "can_prompt", lambda: answer is not None)
        self.patch(CommandRunner, "ask_yes_or_no", AsyncMock(return_value=answer))

    def change(self, words, status=0):
        """Run a subcommand, and return its warnings."""
        self.run_as("ana", f"channel geral {words}", status=status)
        return "\n".join(self.screen.stderr_lines)

    def stored(self, setting):
        return self.board.settings.get(setting, "geral")

    def roster(self):
        return set(self.board.settings.roles.roles_in("geral"))

    def post(self, number):
        for _ in range(number):
            self.run_as("ana", "publish geral oi")

    def test_change_that_concerns_no_post_asks_nothing(self):
        for words in "private", "public", "keep-days 30", "keep-posts 9":
            self.assertEqual(self.change(words), "")
        self.post(3)
        for words in "public", "keep-days 1", "keep-posts 3", "keep-posts 0":
            self.assertEqual(self.change(words), "")

    def test_script_needs_yes_to_publish_or_delete_and_is_told_how_many_posts(self):
        self.post(3)
        self.change("private")
        for words, count, setting, before, after in (
            ("public", "3", PRIVATE, True, None),
            ("keep-posts 1", "2", KEEP_POSTS, None, 1),
        ):
            self.assertIn(count, self.change(words, status=1))
            self.assertEqual(self.stored(setting), before)
            self.change(f"{words} --yes")
            self.assertEqual(self.stored(setting), after)

    def test_terminal_decides(self):
        self.post(2)
        for answer, status, limit in (False, 1, None), (True, 0, 1):
            self.set_terminal(answer)
            self.change("keep-posts 1", status=status)
            self.assertEqual(self.stored(KEEP_POSTS), limit)

    def test_board_that_cannot_count_asks_all_the_same(self):
        unknown = Refusal(Code.UNKNOWN_OPERATION)
        self.board.refuses = lambda request: unknown if isinstance(request, PreviewChange) else None
        self.change("private")
        for words in "public", "keep-days 30":
            self.change(words, status=1)
        self.assertEqual((self.stored(PRIVATE), self.stored(KEEP_DAYS)), (True, None))

    def test_script_drops_the_guests_that_it_does_not_name_and_is_told_so(self):
        add_guests(self.board, "bia", "caio")
        self.change("private --keep-guest nobody", status=1)
        warnings = self.change("private --keep-guest Bia")
        self.assertEqual(("caio" in warnings, "bia" in warnings), (True, False))
        self.assertEqual(self.roster(), {"ana", "bia"})
        self.assertIn("bia", self.change("public", status=1))

    def test_terminal_is_told_who_has_joined_and_will_stay(self):
        self.board.configure(POLICY, INVITE_ONLY)
        self.board.configure(JOINING_USED, True)
        self.board.settings.set(ROLE, "geral", "bia", "membro")
        self.set_terminal(answer=False)
        self.assertIn("bia", self.change("private", status=1))
        self.assertIsNone(self.stored(PRIVATE))

    def test_terminal_is_asked_before_guests_are_dropped(self):
        add_guests(self.board, "bia")
        for answer, status, roster in (False, 1, {"ana", "bia"}), (True, 0, {"ana"}):
            self.set_terminal(answer)
            self.change("private", status=status)
            self.assertEqual(self.roster(), roster)


class ChatTests(SessionTestCase):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = CoreBoard()
        self.begin()
        self.type("/password")
        self.answer("a password", "a password")
        self.type("/create geral", "one", "two", "three", seconds=1)

    def go_ahead(self):
        """Type the line that the last error has offered."""
        self.type(self.errors[-1][self.errors[-1].index("/") :], seconds=1)

    def test_offered_line_confirms_publishing_and_deleting(self):
        self.type("/private", seconds=1)
        for line, setting, before, after in (
            ("/public", PRIVATE, True, None),
            ("/keep-posts 1", KEEP_POSTS, None, 1),
        ):
            self.type(line, seconds=1)
            self.assertEqual(self.board.settings.get(setting, "geral"), before)
            self.go_ahead()
            self.assertEqual(self.board.settings.get(setting, "geral"), after)

    def test_named_guests_stay_once_the_others_removal_is_confirmed(self):
        for guest in "bia", "caio":
            self.board.account(guest)
        add_guests(self.board, "bia", "caio")
        self.type("/private bia", seconds=1)
        self.assertIsNone(self.board.settings.get(PRIVATE, "geral"))
        self.go_ahead()
        self.assertEqual(set(self.board.settings.roles.roles_in("geral")), {"ana", "bia"})
