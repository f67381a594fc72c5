"""The ``bulletin`` command sends no password over a network in clear text unasked."""

from pathlib import Path

from bulletin.cli import login, program
from bulletin.cli.client_options import Options as TwistdOptions
from bulletin.client.config import Config
from bulletin.core.operations.basics import PasswordLogin
from tests.cli.answers import answer_with
from tests.support import command_test_case, fake_terminal
from tests.support.command_test_case import CoreCommandTestCase
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_terminal import SessionTestCase

REMOTE, PASSWORD = "tcp://10.0.0.1:5555", "uma senha boa"
KEY = "Kp4mOYJh0SYqOvSVEtYXRd5WaxAFyI8zE:RVgbwD"


def passwords_sent(board):
    return [each.request.password for each in board.seen if isinstance(each.request, PasswordLogin)]


class CommandTests(CoreCommandTestCase):
    def setUp(self):
        super().setUp()
        folder = str(Path(self.mktemp()).absolute())
        self.environment = {
            "XDG_CONFIG_HOME": folder,
            "XDG_STATE_HOME": folder,
            "BULLETIN_PASSWORD": PASSWORD,
        }
        self.patch(command_test_case, "Options", program.Options)
        answer_with(self)

    def test_script_is_stopped_on_every_way_to_a_password(self):
        for words in (
            ("login", "ana", "--password"),
            ("login", "ana", "--new-password"),
            ("login", "ana", "--invite", "a code"),
            ("api", "login", "user=ana", f"password={PASSWORD}"),
            ("api", "reset_password", "user=ana", "key=k", f"senha={PASSWORD}"),
        ):
            self.run_command(*words, brokers=REMOTE, status=1)
            self.assertIn("--board-key", self.screen.stderr_lines[-2])
            self.assertIn("--plaintext", self.screen.stderr_lines[-1])
        self.assertEqual(passwords_sent(self.board), [])

    def test_board_that_requires_a_password_makes_connect_and_login_ask(self):
        self.board.configure("politica", "contas")
        del self.environment["BULLETIN_PASSWORD"]
        self.patch(login, "can_prompt", lambda: True)
        for words in ("connect", REMOTE, "--user", "ana"), ("login", "ana"):
            unread = answer_with(self, b"n\n")
            self.run_command(*words, brokers=REMOTE, status=1)
            self.assertEqual((unread, passwords_sent(self.board)), ([], []))

    def test_any_unencrypted_address_of_another_machine_needs_consent(self):
        for brokers in "board.example", f"tcp://127.0.0.1:1,{REMOTE}", "tcp://[2001:db8::1]:5555":
            self.run_command("login", "ana", "--password", brokers=brokers, status=1)
        self.assertEqual(passwords_sent(self.board), [])

    def test_terminal_is_asked_and_the_default_is_no(self):
        for answer, status, sent in (b"\n", 1, []), (b"y\n", 0, [PASSWORD]):
            unread = answer_with(self, answer)
            self.run_command("login", "ana", "--password", brokers=REMOTE, status=status)
            self.assertEqual((unread, passwords_sent(self.board)), ([], sent))

    def test_loopback_a_board_key_and_the_option_need_no_question(self):
        for brokers, *options in (
            ("localhost",),
            ("tcp://[::1]:5555",),
            ("ipc://board",),
            (REMOTE, "--board-key", KEY),
            (REMOTE, "--plaintext"),
        ):
            self.run_command("login", "ana", "--password", *options, brokers=brokers)
        self.assertEqual(passwords_sent(self.board), [PASSWORD] * 5)

    def test_login_without_a_password_needs_no_question(self):
        self.run_command("connect", "10.0.0.1", "--user", "ana")

    def test_twistd_form_is_never_asked(self):
        self.patch(command_test_case, "Options", TwistdOptions)
        self.run_command("login", "ana", "--password", brokers=REMOTE)
        self.assertEqual(passwords_sent(self.board), [PASSWORD])


class ChatTests(SessionTestCase):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = CoreBoard()
        self.environment = {"XDG_CONFIG_HOME": str(self.folder), "XDG_STATE_HOME": str(self.folder)}
        self.patch(fake_terminal, "Options", lambda _: program.Options(self.environment))
        self.patch(fake_terminal, "BROKER", REMOTE)

    def test_password_command_asks_until_the_user_agrees(self):
        self.begin()
        self.type("/password")
        self.answer("")
        self.assertEqual((len(self.errors), passwords_sent(self.board)), (1, []))
        self.type("/password")
        self.answer("y", PASSWORD, PASSWORD)
        self.type("/password")
        self.answer(PASSWORD, "outra senha", "outra senha")
        self.assertTrue(self.board.has_password("ana", "outra senha"))

    def test_session_that_needs_a_password_ends_after_a_no(self):
        self.board.account("ana")
        self.board.seen.clear()
        self.begin()
        self.answer("n")
        self.assertEqual((self.successResultOf(self.client.done), passwords_sent(self.board)), (1, []))
        self.assertIn("--plaintext", self.output.stderr_lines[-1])

    def test_chat_with_a_board_key_saves_the_login_where_commands_find_it(self):
        self.environment["BULLETIN_BOARD_KEY"] = KEY
        self.begin()
        self.type("/password")
        self.answer(PASSWORD, PASSWORD)
        self.assertTrue(Config(self.environment).token("ana", [REMOTE]))
