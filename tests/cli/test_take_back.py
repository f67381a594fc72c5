"""Listing and revoking a user's bots from the command line, against the real server logic."""

from bulletin.cli import login
from bulletin.cli.command_runner import CommandRunner
from bulletin.core.board.identity_provider import LinkedIdentity, Provider
from bulletin.core.board.settings import LINKED_IDENTITY, PROVIDER
from tests.support.command_test_case import CoreCommandTestCase
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_terminal import SessionTestCase


class TakeBackTests(CoreCommandTestCase):
    def setUp(self):
        super().setUp()
        self.log_in()
        token = self.board.account("ana")
        for name in ("meu", "intruso"):
            self.board.do("add_bot", token=token, name=name, key=f"bib_{name:x<32}")
        self.ids = {
            grant["name"]: grant["id"][:6] for grant in self.board.do("grants", token=token)["grants"]
        }

    def with_tokens(self):
        return [name for name in ("ana", "meu", "intruso") if self.board.settings.logins.tokens(name)]

    def log_out_everywhere(self, *lines):
        typed = iter(lines)

        async def read_line(_runner):
            return next(typed).encode()

        self.patch(login, "can_prompt", lambda: True)
        self.patch(CommandRunner, "read_line", read_line)
        self.run_command("logout", "--everywhere")

    def test_script_gets_the_list_and_revokes_only_with_the_option(self):
        for options, expected in ((), ["ana", "meu", "intruso"]), (["--revoke-all"], ["ana"]):
            self.set_stdin("a password\nanother one\n")
            [token] = self.run_command("login", "ana", "--new-password", *options)
            self.environment["BULLETIN_TOKEN"] = token
            self.assertIn("intruso", "".join(self.screen.stderr_lines))
            self.assertEqual(self.with_tokens(), expected)

    def test_scheduled_posts_are_shown_and_stopped(self):
        for text, arguments in (
            ("primeira", ("logout", "--everywhere")),
            ("segunda", ("login", "ana", "--new-password")),
        ):
            self.board.account("bia")
            self.board.do("schedule", **self.log_in(), dst="bia", message=text, at=self.board.now.wall + 600)
            self.set_stdin("a password\nanother one\n")
            self.run_command(*arguments)
            self.assertIn(text, "".join(self.screen.stderr_lines))
            self.assertEqual(self.board.settings.waiting.by_time, [])

    def test_enter_or_yes_revokes_all(self):
        for number, answer in enumerate(("", "y", "Yes", "s", "SIM")):
            self.board.do("add_bot", **self.log_in(), name=f"robo{number}", key=f"bib_{number:x<32}")
            self.log_out_everywhere(f"{answer}\n")
            self.assertEqual([*self.with_tokens(), *self.board.settings.logins.tokens(f"robo{number}")], [])

    def test_mistyped_id_is_asked_again(self):
        self.log_out_everywhere("meu\n", f"{self.ids['meu'].upper()}\r\n")
        self.assertEqual(self.with_tokens(), ["meu"])

    def test_no_or_the_end_of_input_only_logs_out(self):
        for line in ("", "n\n", "No\n", "nao\n", "NÃO\n"):
            self.log_in()
            self.log_out_everywhere(line)
            self.assertEqual(self.with_tokens(), ["meu", "intruso"])

    def test_terminal_token_logs_out_everywhere_although_that_revokes_it_first(self):
        for options, expected in ((), ["meu", "intruso"]), (["--revoke-all"], []):
            key = self.environment["BULLETIN_TOKEN"] = "bib_" + "t" * 32
            self.board.do("terminal_token", token=self.board.account("ana"), key=key)
            self.assertEqual(self.run_command("logout", "--everywhere", *options), ["Logged out."])
            self.assertEqual(self.with_tokens(), expected)

    def test_unlinking_is_advised_only_if_the_password_can_do_it(self):
        provider = Provider("https://sso.example.org", "board", "Escola", "openid", "", "", 7)
        self.board.settings.set(LINKED_IDENTITY, "ana", "", LinkedIdentity("a", provider.issuer, 1.0))
        for required_since, advice in ((0.0, "--unlink"), (1.0, "ask an administrator")):
            self.log_in()
            self.board.configure(PROVIDER, provider._replace(required_since=required_since))
            self.run_command("logout", "--everywhere")
            self.assertIn(advice, self.screen.stderr_lines[0])

    def test_option_without_its_action_is_refused(self):
        self.run_command("logout", "--revoke-all", status=2)
        self.run_command("login", "ana", "--unlink", status=2)
        self.assertEqual(len(self.board.settings.logins.tokens("ana")), 2)


class ChatTests(SessionTestCase):
    def test_new_password_puts_the_revoking_command_into_the_input_line(self):
        self.board = self.sockets.board = CoreBoard()
        self.begin()
        self.type("/password")
        self.answer("a password", "a password")
        self.board.do("add_bot", token=self.board.account("ana"), name="robo", key="bib_" + "r" * 32)
        self.type("/password")
        self.answer("a password", "another one", "another one")
        [line] = self.screen.prefilled
        self.type(line + "a post")
        self.assertTrue(self.board.settings.logins.tokens("robo"))
        self.type(line)
        self.assertFalse(self.board.settings.logins.tokens("robo"))
