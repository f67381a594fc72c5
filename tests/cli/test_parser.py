"""The client's command line."""

import io
import os
import shlex
import signal
import sys

from twisted.python import usage
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.commands import COMMANDS, Options
from bulletin.cli.foreground import with_id
from bulletin.cli.output import in_doubt
from bulletin.cli.parser import stay_in_foreground
from bulletin.language import Language
from bulletin.runtime import text_input
from tools import translations


class Parsed(SynchronousTestCase):
    def parse(self, *arguments, **environment):
        options = Options(environment)
        options.parseOptions(arguments)
        return options

    def refused(self, *arguments, **environment):
        """The one line of a mistake in the outer options, or the status and the line of one in the command's."""
        err = io.StringIO()
        self.patch(sys, "stderr", err)
        try:
            self.parse(*arguments, **environment)
        except usage.UsageError as error:
            return str(error)
        except SystemExit as end:
            self.assertEqual(end.code, 2)
            self.assertEqual(len(err.getvalue().splitlines()), 1)
            return err.getvalue().strip()
        raise AssertionError(f"{arguments} was taken")

    def test_defaults(self):
        options = self.parse("tail", "geral")
        self.assertEqual(options["broker"], ("tcp://127.0.0.1:5555",))
        self.assertEqual(options["proxy"], ("tcp://127.0.0.1:5558",))
        self.assertEqual(
            (options["timeout"], options["lang"], options["json"], options["user"]), (5.0, "en", False, None)
        )

    def test_the_proxies_are_the_brokers(self):
        """Those of another board would be heard as if their posts were this one's."""
        brokers = "tcp://10.0.0.1:6555,tcp://[::1]:7000"
        self.assertEqual(
            self.parse("--broker", brokers, "tail", "a")["proxy"], ("tcp://10.0.0.1:6558", "tcp://[::1]:7003")
        )
        self.assertEqual(self.parse("tail", "a", "--broker", "tcp://a:1")["proxy"], ("tcp://a:4",))
        options = self.parse("--broker", "ipc://b", "tail", "a", BULLETIN_PROXY="ipc://p")
        self.assertEqual(options["proxy"], ("ipc://p",))
        for broker in ("ipc://b", "tcp://a:65533"):
            self.assertIn("--proxy", self.refused("--broker", broker, "tail", "a"))
            self.assertEqual(self.parse("--broker", broker, "users")["broker"], (broker,))

    def test_a_call_for_help_is_no_post(self):
        self.assertIn("--help", self.refused("--user", "ana", "publish", "geral", "--help"))

    def test_every_command(self):
        """Each command that is listed can be parsed with what it says that it needs."""
        for command in COMMANDS:
            needed = [each for each in command.arguments if not each.optional]
            given = ["👍" if each.key == "emoji" else str(number) for number, each in enumerate(needed, 1)]
            options = self.parse("--user", "ana", command.name, *given)
            self.assertIs(options.command, command)

    def test_before_and_after(self):
        """Options for all commands may stand on either side; nearer to the end wins, and over the environment."""
        options = self.parse(
            "--user", "ana", "--timeout", "2", "users", "--user", "bia", "--json", BULLETIN_USER="caio"
        )
        self.assertEqual((options["user"], options["timeout"], options["json"]), ("bia", 2.0, True))
        self.assertEqual(self.parse("--user", "ana", "users", BULLETIN_USER="caio")["user"], "ana")
        self.assertEqual(self.parse("users", BULLETIN_USER="caio")["user"], "caio")

    def test_options_behind_arguments(self):
        options = self.parse("tail", "geral", "--limit", "3", "avisos", "--count=1", "--json")
        self.assertEqual(options.given["channels"], ("geral", "avisos"))
        self.assertEqual((options["limit"], options["count"]), (3, 1))
        self.assertTrue(options["json"])

    def test_shortened_options(self):
        """As long as it is clear which one is meant."""
        for words in (["geral", "--loc"], ["--loc", "geral"], ["geral", "--loc", "--lim", "3"]):
            options = self.parse("history", *words)
            self.assertEqual((options.given["channel"], options["local"]), ("geral", True))

    def test_a_mistyped_option_behind_an_argument(self):
        self.assertIn("--sicne", self.refused("tail", "geral", "--sicne", "3"))

    def test_own_environment(self):
        self.assertEqual(self.parse("history", "geral", BULLETIN_LIMIT="7")["limit"], 7)

    def test_several_endpoints(self):
        options = self.parse("--broker", "tcp://a:1,tcp://b:2", "users")
        self.assertEqual(options["broker"], ("tcp://a:1", "tcp://b:2"))

    def test_text_that_looks_like_an_option(self):
        """After the first argument everything is an argument."""
        options = self.parse("publish", "--user", "ana", "geral", "--json")
        self.assertEqual((options.given["channel"], options.given["text"]), ("geral", "--json"))
        self.assertFalse(options["json"])

    def test_page(self):
        given = self.parse("history", "--since", "0", "--limit", "3", "--local", "geral").given
        self.assertEqual(given, {"channel": "geral", "since": 0, "before": None, "limit": 3, "local": True})

    def test_tail(self):
        given = self.parse("tail", "--limit", "0", "geral", "outro").given
        self.assertEqual(given, {"channels": ("geral", "outro"), "since": None, "limit": 0, "count": None})

    def test_standard_input(self):
        for data, expected in (
            (b"oi\n", "oi"),
            (b"ol\xc3\xa1\r\n", "olá"),
            (b"a\n\nb\n\n", "a\n\nb\n"),
            (b"a\r\rb\r", "a\n\nb"),
            ("olá\r\n".encode("utf-16"), "olá"),
            (("a\r\n" * 20_000).encode("utf-16"), "a\n" * 19_999 + "a"),
            (b"x" * 65_536 + b"\n", "x" * 65_536),
            (b"", ""),
        ):
            self.patch(sys, "stdin", io.TextIOWrapper(io.BytesIO(data)))
            options = self.parse("--user", "ana", "publish", "geral", "-")
            self.assertEqual(options.given["text"], expected)
        for data in (b"\xff", b"\xff\xfea", b"x" * 65_538, b"x" * 300_000):
            self.patch(sys, "stdin", io.TextIOWrapper(io.BytesIO(data)))
            self.assertIn("tandard input", self.refused("--user", "ana", "send", "bia", "-"))

    def test_the_command_that_settles_a_post_has_the_same_text(self):
        """Also where that came from standard input: with another one the board would refuse the id."""
        typed = ["--user=ana", "publish", "geral", "-"]
        self.patch(sys, "stdin", io.TextIOWrapper(io.BytesIO(b"if a:\n\tb = 'c'\n\n")))
        options = self.parse(*typed)
        self.patch(sys, "argv", ["twistd", "bulletin-client", *typed])
        said = in_doubt(Language("en"), with_id(options, "x:1"))
        again = self.parse(*shlex.split(said.partition("twistd ")[2])[1:])
        self.assertEqual(again.given, {**options.given, "id": "x:1"})

    def test_mistakes(self):
        for arguments, words in (
            ([], "a command is missing"),
            (["nope"], "'nope'. --help"),
            (["publih", "geral", "oi"], "'publih'. Did you mean publish?"),
            (["interactive"], "--user"),
            (["--user", "ana", "interactive", "--json"], "--json"),
            (["login"], "USER"),
            (["channels", "extra"], "no arguments"),
            (["publish", "geral"], "CHANNEL TEXT"),
            (["publish", "geral", "oi"], "--user"),
            (["inbox"], "--user"),
            (["tail"], "CHANNEL"),
            (["history", "--limit", "501", "geral"], "--limit"),
            (["--timeout", "0", "users"], "--timeout"),
            (["--lang", "fr", "users"], "--lang"),
            (["--broker", "tcp://*:1", "users"], "--broker"),
            (["--nope", "users"], "'--nope'. --help"),
            (["users", "--nope"], "'--nope'. users --help"),
            (["--limit", "3", "history", "geral"], "--limit after"),
            (["—user", "ana", "users"], "type --user."),
            (["history", "–limit", "3", "geral"], "type --limit."),
            (["create", "\udcff"], "UTF-8"),
            (["login", "ana", "--password", "secret"], "when you are asked"),
            (["--user", "ana", "delete", "geral", "last"], "'last'"),
            (["channel"], "CHANNEL is missing"),
        ):
            self.assertIn(words.lower(), self.refused(*arguments).lower())

    def test_language(self):
        """By the option wherever it stands, by its variable, else by the locale."""
        for arguments, environment, expected in (
            (["users"], {}, "en"),
            (["users"], {"LANG": "pt_BR"}, "pt"),
            (["--lang", "en", "users"], {"LANG": "pt_BR"}, "en"),
            (["users", "--lang=pt"], {}, "pt"),
            (["users"], {"BULLETIN_LANG": "pt", "LANG": "en_US"}, "pt"),
        ):
            options = self.parse(*arguments, **environment)
            self.assertEqual((options["lang"], options.language), (expected, Language(expected)))

    def test_mistakes_in_portuguese(self):
        for arguments, words in (
            ([], "Falta o comando"),
            (["nope"], "comando 'nope'"),
            (["login"], "USUÁRIO"),
            (["publish", "geral", "bom", "dia"], "aspas"),
            (["users", "--nope"], "opção '--nope'"),
            (["users", "--timeout"], "--timeout precisa de um valor."),
            (["users", "--json=1"], "--json não aceita valor."),
            (["history", "--l", "geral"], "--lang, --limit, --local"),
            (["--timeout", "0", "users"], "--timeout: '0' não é um número de 0.1 a 3600."),
            (["--broker", "tcp://*:1", "users"], "quer dizer todos os endereços"),
            (["inbox"], "--user NOME"),
        ):
            with self.subTest(arguments=arguments):
                self.assertIn(words.lower(), self.refused(*arguments, LANG="pt_BR.UTF-8").lower())
                self.assertIn(words.lower(), self.refused("--lang", "pt", *arguments).lower())

    def test_short_options(self):
        """There is none, whatever longer ones begin with."""
        self.assertIn("'-l'", self.refused("-l", "users"))

    def test_arguments_are_text_like_any_other(self):
        """A file's text that a shell put there has its mark and its line ends."""
        self.patch(text_input, "locale_encoding", lambda: "iso8859-1")
        for word in ("\ufeffolá\r\n2\r", os.fsdecode("olá\n2\n".encode("latin-1"))):
            options = self.parse("--user", "ana", "publish", "geral", word)
            self.assertEqual(options.given["text"], "olá\n2\n")

    def test_an_address_is_enough(self):
        options = self.parse("--broker", "10.0.0.1", "--proxy", "board.local", "tail", "geral")
        self.assertEqual(
            (options["broker"], options["proxy"]), (("tcp://10.0.0.1:5555",), ("tcp://board.local:5558",))
        )
        options = self.parse("clocks", "--reference", "::1", "--broker", "a:6555")
        self.assertEqual((options["reference"], options["broker"]), ("tcp://[::1]:5560", ("tcp://a:6555",)))

    def test_help(self):
        """It says what there is, and nothing that there is not."""
        shown = Options({}).help()
        for command in COMMANDS:
            self.assertIn(command.name, shown)
        self.assertNotIn("mktap", shown)

    def test_help_of_each_command(self):
        for command in COMMANDS:
            self.assertIn(command.about[:40], self.help(command.name, "--help"))

    def test_help_in_portuguese(self):
        """No sentence of it is left in English."""
        (translated,) = (translations.read(path) for path in translations.files())
        english = {message.id for message in translated if message.id and message.id != message.string}
        shown = self.help("--lang", "pt", "--help")
        for command in COMMANDS:
            self.assertNotIn(command.phrase, shown)
            whole = " ".join(self.help(command.name, "--help", LANG="pt_BR").split())
            for sentence in english & {command.about, *(option.doc for option in command.options)}:
                self.assertNotIn(sentence, whole)
        for words in ("Uso:", "Opções:", "Comandos:", "mostra esta ajuda"):
            self.assertIn(words, shown)

    def test_help_on_narrow_and_poor_terminals(self):
        for columns in ("1", "no number"):
            self.patch(os, "environ", {**os.environ, "COLUMNS": columns})
            self.assertIn("--help", self.help("--help"))
        self.assertIn("Op\\xe7\\xf5es", self.help("--help", LANG="pt_BR", encoding="ascii"))

    def help(self, *arguments, encoding="utf-8", **environment):
        out = io.TextIOWrapper(io.BytesIO(), encoding=encoding)
        self.patch(sys, "stdout", out)
        end = self.assertRaises(SystemExit, self.parse, *arguments, **environment)
        self.assertEqual(end.code, 0)
        out.flush()
        return out.buffer.getvalue().decode(encoding)

    def test_words_without_quotes(self):
        """The commonest mistake is told from the others."""
        self.assertIn("quote", self.refused("--user", "ana", "publish", "geral", "bom", "dia"))
        self.assertIn("quote", self.refused("create", "a", "b"))
        self.assertIn("CHANNEL is missing", self.refused("create"))
        self.assertIn("TEXT is missing", self.refused("--user", "ana", "publish", "geral"))

    def test_no_standard_input(self):
        self.patch(sys, "stdin", None)
        self.assertIn("closed", self.refused("--user", "ana", "publish", "geral", "-"))
        self.assertIn("closed", self.refused("--user", "ana", "interactive"))


class Twistd(dict):
    """Its options."""

    subCommand = "bulletin-client"  # noqa: N815 - Twisted's name


class Foreground(SynchronousTestCase):
    def test_an_interruption_before_the_reactor_runs(self):
        """It ends the process without a traceback, also while the text is awaited from standard input."""
        self.addCleanup(signal.signal, signal.SIGINT, signal.getsignal(signal.SIGINT))
        options = Options({})
        options.parent = Twistd(logfile=None, logger=None, syslog=0)
        options.parseOptions(["users"])
        self.assertEqual(signal.getsignal(signal.SIGINT), signal.SIG_DFL)

    def test_twistd(self):
        """It is told to stay, and to leave no file; a log that was asked for is written."""
        twistd = {
            "nodaemon": 0,
            "no_save": False,
            "pidfile": "/x/twistd.pid",
            "logfile": None,
            "logger": None,
            "syslog": 0,
        }
        asked = {**twistd, "logfile": "client.log"}
        stay_in_foreground(twistd)
        self.assertTrue(twistd["nodaemon"] and twistd["no_save"])
        self.assertEqual((twistd["pidfile"], twistd["logger"]), ("", "twisted.logger.LogPublisher"))
        stay_in_foreground(asked)
        self.assertIsNone(asked["logger"])
