"""Checks that `bulletin.client.run` interprets options, variables and saved settings as ``bulletin`` does."""

from itertools import product
from pathlib import Path

from twisted.python import usage
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.program import Options as CommandOptions
from bulletin.client.config import Config
from bulletin.client.options import LibraryOptions
from bulletin.i18n import UserError

KEY = "Kp4mOYJh0SYqOvSVEtYXRd5WaxAFyI8zE:RVgbwD"
NAMES = ("broker", "proxy", "board-key", "user", "token", "timeout", "exact")
COMMAND_LINES = (
    [],
    ["--user= ana "],
    ["--user="],
    ["--user=bia", "--token=bib_other", "--time=0.5", "--lang=pt"],
    ["--broker=b", "--proxy=c"],
    ["--broker=b:6555,c", f"--board-key={KEY}"],
    ["--broker=ipc://b"],
    ["--lang=pt", "--timeout=0"],
    ["--exact=yes"],
    ["--nope=1"],
)
VARIABLES = (
    {},
    {"BULLETIN_BROKER": "d:2", "BULLETIN_PROXY": "d:9"},
    {"BULLETIN_USER": " ana", "BULLETIN_EXACT": "yes"},
    {"BULLETIN_TOKEN": "bib_variable", "BULLETIN_TIMEOUT": "7", "BULLETIN_BOARD_KEY": KEY},
    {"LANG": "pt_BR"},
)


def parse(options, words):
    """Return the values of the connection options, or the error message."""
    try:
        options.parseOptions(words)
    except usage.UsageError as error:
        return str(error)
    return {name: options[name] for name in NAMES}


class LibraryOptionsTests(SynchronousTestCase):
    def setUp(self):
        folder = str(Path(self.mktemp()).absolute())
        self.environment = {"XDG_CONFIG_HOME": folder, "XDG_STATE_HOME": folder}

    def assert_same_as_the_command(self):
        for words, variables in product(COMMAND_LINES, VARIABLES):
            environment = self.environment | variables
            self.assertEqual(
                parse(LibraryOptions(environment), words),
                parse(CommandOptions(environment), [*words, "tail", "geral"]),
                (words, variables),
            )

    def test_library_and_command_line_use_the_same_defaults_if_no_board_is_saved(self):
        self.assert_same_as_the_command()

    def test_library_uses_the_board_user_and_token_that_the_command_saved(self):
        login = CommandOptions(self.environment)
        login.parseOptions(["login", "ana", "--broker", "a:1", "--board-key", KEY])
        login.save_login("ana", "bib_ana")
        values = parse(LibraryOptions(self.environment), [])
        self.assertEqual(
            (values["broker"], values["user"], values["token"]), (("tcp://a:1",), "ana", "bib_ana")
        )
        self.assert_same_as_the_command()

    def test_web_address_needs_no_proxy_and_takes_a_key_only_with_https(self):
        key = f"--board-key={KEY}"
        values = parse(
            LibraryOptions(self.environment), ["--broker=https://board.example.org", "--proxy=b", key]
        )
        self.assertEqual((values["proxy"], values["board-key"]), ((), None))
        self.assertIn(
            "--board-key", parse(LibraryOptions(self.environment), ["--broker=http://127.0.0.1", key])
        )

    def test_folder_that_cannot_be_written_is_named_and_yields_no_secret(self):
        folder, config = self.environment["XDG_CONFIG_HOME"], Config(self.environment)
        Path(folder).touch()
        for save, *arguments in (
            (config.update, {"user": "ana"}),
            (config.save_token, "ana", ["b"], "token"),
        ):
            self.assertIn(folder, str(self.assertRaises(UserError, save, *arguments)))
        self.assertEqual(config.secret("ana", ["b"]), "")
