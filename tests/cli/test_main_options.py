"""Tests the saved configuration of ``bulletin``, what overrides it, and the help."""

import json
import sys
from pathlib import Path

from twisted.python import usage
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin import Options as AdminOptions
from bulletin.cli.program import Options, broker_address
from bulletin.client.web.address import parse_board_addresses
from bulletin.core.errors import Code, Refusal
from bulletin.i18n import UserError
from tests.support import command_test_case
from tests.support.command_test_case import CoreCommandTestCase


class SavedConfigTests(SynchronousTestCase):
    def setUp(self):
        folder = Path(self.mktemp()).absolute()
        self.environment = {"XDG_CONFIG_HOME": str(folder), "XDG_STATE_HOME": str(folder)}
        self.path = Options(self.environment).config.path
        self.path.parent.mkdir(parents=True)

    def parse(self, *arguments, **environment):
        options = Options(self.environment | environment)
        options.parseOptions(arguments)
        return options

    def test_options_and_variables_override_the_saved_config(self):
        def broker_and_user(*arguments, **environment):
            options = self.parse(*arguments, **environment)
            return options["broker"][0], options["user"]

        self.assertEqual(broker_and_user("users"), ("tcp://127.0.0.1:5555", None))
        self.parse("users", "--broker", "a:1").save_board(user="ana")
        self.assertEqual(broker_and_user("users"), ("tcp://a:1", "ana"))
        self.assertEqual(
            broker_and_user("users", BULLETIN_BROKER="b:2", BULLETIN_USER=""), ("tcp://b:2", "ana")
        )
        self.assertEqual(
            broker_and_user("users", "--broker", "c:3", "--user", "bia", BULLETIN_BROKER="b:2"),
            ("tcp://c:3", "bia"),
        )

    def test_missing_user_error_suggests_bulletin_login(self):
        self.patch(sys, "argv", ["/usr/bin/bulletin"])
        with self.assertRaisesRegex(usage.UsageError, "bulletin login"):
            self.parse("inbox")

    def test_saved_encryption_key_is_not_used_when_another_broker_address_is_given(self):
        key = "Kp4mOYJh0SYqOvSVEtYXRd5WaxAFyI8zE:RVgbwD"
        self.parse("users", "--broker", "a:1", "--board-key", key).save_board()
        for words, environment, has_key in (
            (["users"], {}, True),
            (["users", "--user", "ana"], {}, True),
            (["users", "--broker", "b"], {}, False),
            (["--broker", "b", "users"], {}, False),
            (["connect", "b"], {}, False),
            (["users"], {"BULLETIN_BROKER": "b"}, False),
            (["users", "--broker", "b", "--board-key", key], {}, True),
        ):
            options = self.parse(*words, **environment)
            self.assertEqual(options["board-key"] is not None, has_key, words)
        self.parse("connect", "b:2").save_board()
        self.assertEqual(json.loads(self.path.read_text()), {"broker": "tcp://b:2"})

    def test_unknown_fields_in_the_config_are_preserved(self):
        self.path.write_text('{"broker": "tcp://a:1", "colours": {"tcp://a:1": "blue"}}')
        self.parse("connect", "b:2").save_board()
        self.assertEqual(
            json.loads(self.path.read_text()), {"broker": "tcp://b:2", "colours": {"tcp://a:1": "blue"}}
        )
        self.assertEqual(self.path.stat().st_mode & 0o777, 0o600)

    def test_saved_token_applies_to_one_user_on_one_board(self):
        for user in ("bia", "ana"):
            self.parse("login", user, "--broker", "a:1").save_login(user, f"bib_{user}")
        for arguments, token in (
            (["users"], "bib_ana"),
            (["users", "--user", "bia"], "bib_bia"),
            (["login", "bia"], "bib_bia"),
            (["send", "bia", "oi"], "bib_ana"),
            (["users", "--user", "caio"], None),
            (["users", "--broker", "b:1"], None),
            (["users", "--token", "bib_other"], "bib_other"),
        ):
            self.assertEqual(self.parse(*arguments)["token"], token, arguments)
        self.parse("logout").forget_login("ana")
        self.assertIsNone(self.parse("users")["token"])

    def test_corrupt_config_is_reported_and_left_unchanged(self):
        options = self.parse("users")
        for damaged in ("", "[]", '{"user": 1}', "\0", "[" * 100_000):
            self.path.write_text(damaged)
            self.assertIn(str(self.path), str(self.assertRaises(usage.UsageError, self.parse, "users")))
            self.assertRaises(UserError, options.save_board)
            self.assertEqual(self.path.read_text(), damaged)


class ConnectTests(CoreCommandTestCase):
    def setUp(self):
        super().setUp()
        self.patch(command_test_case, "Options", Options)
        folder = str(Path(self.mktemp()).absolute())
        self.environment = {"XDG_CONFIG_HOME": folder, "XDG_STATE_HOME": folder, "BULLETIN_USER": ""}
        self.config = Options(self.environment).config

    def connect(self, *words):
        (saved,) = map(json.loads, self.run_command("--json", "connect", *words))
        self.assertEqual(saved["file"], str(self.config.path))
        return saved["broker"], saved["user"]

    def test_board_and_then_the_user_are_saved(self):
        self.assertEqual((self.connect(), self.board.seen), ((None, None), []))
        self.assertIn("tcp://127.0.0.1:1", self.run_command("connect")[0])
        self.assertEqual(self.connect("127.0.0.1:2"), ("tcp://127.0.0.1:2", None))
        self.assertEqual(self.connect("--user", "Bia"), ("tcp://127.0.0.1:1", "Bia"))
        self.assertRegex(" ".join(self.run_command("connect")), f"127.0.0.1:1.*Bia.*{self.config.path}")

    def test_only_a_board_that_answers_is_saved_even_if_it_admits_only_members(self):
        for code, status in (Code.FORBIDDEN, 1), (Code.NOT_AUTHORIZED, 0):
            self.board.refuses = lambda _request, code=code: Refusal(code)
            self.run_command("connect", "127.0.0.1:2", status=status)
            self.assertEqual("broker" in self.config.load(), status == 0)

    def test_link_of_a_space_joins_it_and_the_token_is_saved(self):
        self.board.with_page()
        ana = ("--user", "ana", "--token", self.board.account("ana"))
        self.run_command(*ana, "space", "create", "7A")
        link = self.run_command(*ana, "space", "link", "7A")[0]
        token = self.board.account("bia")
        self.run_command(
            "connect", "--user", "bia", "--token", token, f"tcp://127.0.0.1:1/#{link.partition('#')[2]}"
        )
        self.assertEqual(self.config.token("bia", ("tcp://127.0.0.1:1",)), token)
        self.assertIn("7A", self.run_command("space", "list")[0])

    def test_token_in_the_environment_acts_as_its_owner_and_keeps_the_saved_name(self):
        self.board.write("geral")
        self.run_command("--token", "bib_" + "x" * 32, "publish", "geral", "oi", status=1)
        self.connect("--user", "Bia")
        self.log_in()
        self.run_command("publish", "geral", "oi")
        self.run_command("connect", "127.0.0.1:1")
        self.assertEqual(([each["user"] for each in self.board.posts()], self.connect()[1]), (["ana"], "Bia"))


class AddressTests(SynchronousTestCase):
    def test_pasted_addresses_are_converted_to_broker_addresses(self):
        for pasted, address in (
            ("10.0.0.1", "10.0.0.1"),
            (" TCP://10.0.0.1:6555/ ", "10.0.0.1:6555"),
            ("tcp://[::1]:5555", "[::1]:5555"),
            ("http://10.0.0.1:5559/", "10.0.0.1:5555"),
            ("http://board.local/#geral", "board.local"),
            ("tcp://a:1,tcp://b:2", "tcp://a:1,tcp://b:2"),
            ("ipc://A", "ipc://A"),
        ):
            self.assertEqual(broker_address(pasted, has_board_key=True), address)

    def test_https_address_is_not_downgraded_to_plaintext(self):
        for pasted in (" HTTPS://Board.example.org/#invite=key", "https://board.example.org:443/api/"):
            self.assertEqual(parse_board_addresses(broker_address(pasted)), ("https://board.example.org",))
        for text in (
            "https://a,http://b",
            "https://a,tcp://b:1",
            "https://ana:x@a",
            "https://",
            "https://a:0",
        ):
            self.assertRaises(ValueError, parse_board_addresses, text)


class HelpTests(SynchronousTestCase):
    def test_help_describes_every_command_within_80_columns(self):
        self.patch(sys, "argv", ["/usr/bin/bulletin"])
        for language in ("en", "pt_BR"):
            options = Options({"LANG": language})
            lines = options.help().splitlines()
            self.assertLessEqual(max(map(len, lines)), 80)
            for command in (*options.load_commands(), *AdminOptions.load_commands()):
                summary = options.language.translate(command.summary)
                self.assertIn(f" {command.short} {summary}", " ".join(options.help().split()))
