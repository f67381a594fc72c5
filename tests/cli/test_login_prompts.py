"""Tests of the prompts of ``login`` at a terminal."""

from contextlib import nullcontext

from bulletin.cli import login
from bulletin.cli.command_runner import CommandRunner
from bulletin.core.board.commands import token_id
from bulletin.core.board.setting_values import StoredLink
from tests.support.command_test_case import CoreCommandTestCase

GOOD, OTHER, KEY = "uma senha boa", "outra senha boa", "k" * 22


class PromptTests(CoreCommandTestCase):
    def setUp(self):
        super().setUp()
        self.patch(login, "can_prompt", lambda: True)
        self.patch(type(login.SYSTEM), "hidden_input", lambda _: nullcontext())

    def type(self, *lines, options=(), status=0):
        """Log in as ana, which must read exactly these lines. None stands for Ctrl-D."""
        unread = [b"" if line is None else f"{line}\n".encode() for line in lines]

        async def read_line(_):
            return unread.pop(0)

        self.patch(CommandRunner, "read_line", read_line)
        self.run_command("login", "ana", *options, status=status)
        self.assertEqual(unread, [])
        self.assertNotIn("senha boa", str(self.screen.lines + self.screen.stderr_lines))

    def test_new_password_is_asked_until_it_is_long_enough_and_typed_twice(self):
        self.board.configure("politica", "contas")
        self.type("", None, status=1)
        self.type(
            "x" * (login.PASSWORD_CHARACTERS_MIN - 1), GOOD, OTHER, "ação boa!", "ac\u0327a\u0303o boa!"
        )
        self.assertTrue(self.board.has_password("ana", "ação boa!"))
        shortest = "x" * login.PASSWORD_CHARACTERS_MIN
        self.type("errada", "ação boa!", shortest, shortest, options=["--new-password"])
        self.assertTrue(self.board.has_password("ana", shortest))

    def test_stranger_is_asked_for_an_invitation_and_keeps_the_chosen_password(self):
        self.board.configure("politica", "convite")
        self.board.configure("link", StoredLink("invite", "", "", 1e12), token_id(KEY))
        self.type(
            GOOD, GOOD, "still wrong", f" https://board.invalid/#invite={KEY} ", options=["--invite", "wrong"]
        )
        self.assertTrue(self.board.has_password("ana", GOOD))
        self.type(OTHER, "", GOOD)

    def test_invitation_does_not_claim_to_set_an_existing_accounts_password(self):
        self.board.configure("politica", "convite")
        self.board.configure("link", StoredLink("invite", "", "", 1e12), token_id(KEY))
        notices = []
        for _account in "new", "existing":
            self.type(GOOD, GOOD, options=["--invite", KEY])
            notices.append(
                [line for line in self.screen.stderr_lines if "password" in line and "ana" in line]
            )
        (of_new,), (of_existing,) = notices
        self.assertNotEqual(of_new, of_existing)
