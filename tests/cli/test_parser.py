"""Tests the parsing of the client's command line, its error messages and its help."""

import io
import os
import shlex
import signal
import sys
from pathlib import Path

from twisted.python import usage
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin.command_runner import Options as AdminOptions
from bulletin.cli.client_options import Options
from bulletin.cli.command_runner import command_with_id
from bulletin.cli.output import unknown_outcome_advice
from bulletin.cli.parser import stay_in_foreground
from bulletin.i18n import Language
from tools import translations


class ParserTests(SynchronousTestCase):
    def parse(self, *arguments, **environment):
        options = Options(environment)
        options.parseOptions(arguments)
        return options

    def usage_error(self, *arguments, **environment):
        """Parse an invalid command line, and return its one-line error message."""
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
        raise AssertionError(f"{arguments} was accepted")

    def test_defaults_point_to_a_board_on_localhost(self):
        options = self.parse("tail", "geral")
        self.assertEqual(options["broker"], ("tcp://127.0.0.1:5555",))
        self.assertEqual(options["proxy"], ("tcp://127.0.0.1:5558",))
        self.assertEqual(
            (options["timeout"], options["lang"], options["json"], options["user"]), (5.0, "en", False, None)
        )

    def test_default_proxies_are_derived_from_the_brokers(self):
        """A fixed default could be the proxy of another board, whose posts would be mistaken for this one's."""
        brokers = "tcp://10.0.0.1:6555,tcp://[::1]:7000"
        self.assertEqual(
            self.parse("--broker", brokers, "tail", "a")["proxy"], ("tcp://10.0.0.1:6558", "tcp://[::1]:7003")
        )
        self.assertEqual(self.parse("tail", "a", "--broker", "tcp://a:1")["proxy"], ("tcp://a:4",))
        options = self.parse("--broker", "ipc://b", "tail", "a", BULLETIN_PROXY="ipc://p")
        self.assertEqual(options["proxy"], ("ipc://p",))
        for broker in ("ipc://b", "tcp://a:65533"):
            self.assertIn("--proxy", self.usage_error("--broker", broker, "tail", "a"))
            self.assertEqual(self.parse("--broker", broker, "users")["broker"], (broker,))

    def test_help_option_in_place_of_the_post_text_is_a_usage_error(self):
        self.assertIn("--help", self.usage_error("--user", "ana", "publish", "geral", "--help"))

    def test_every_command_parses_with_its_required_arguments(self):
        for command in Options.load_commands():
            needed = [each for each in command.arguments if not each.optional]
            words = ["👍" if each.key == "emoji" else str(number) for number, each in enumerate(needed, 1)]
            options = self.parse("--user", "ana", command.name, *words)
            self.assertIs(options.command, command)

    def test_repeated_global_option_takes_its_last_value_and_overrides_the_environment(self):
        options = self.parse(
            "--user", "ana", "--timeout", "2", "users", "--user", "bia", "--json", BULLETIN_USER="caio"
        )
        self.assertEqual((options["user"], options["timeout"], options["json"]), ("bia", 2.0, True))
        self.assertEqual(self.parse("--user", "ana", "users", BULLETIN_USER="caio")["user"], "ana")
        self.assertEqual(self.parse("users", BULLETIN_USER="caio")["user"], "caio")

    def test_options_may_follow_the_arguments(self):
        options = self.parse("tail", "geral", "--limit", "3", "avisos", "--count=1", "--json")
        self.assertEqual(options.parameters["channels"], ("geral", "avisos"))
        self.assertEqual((options["limit"], options["count"]), (3, 1))
        self.assertTrue(options["json"])

    def test_unambiguous_option_prefixes_are_accepted(self):
        for words in (["geral", "--loc"], ["--loc", "geral"], ["geral", "--loc", "--lim", "3"]):
            options = self.parse("history", *words)
            self.assertEqual((options.parameters["channel"], options["local"]), ("geral", True))

    def test_mistyped_option_after_an_argument_is_a_usage_error(self):
        self.assertIn("--sicne", self.usage_error("tail", "geral", "--sicne", "3"))

    def test_command_options_are_read_from_environment_variables(self):
        self.assertEqual(self.parse("history", "geral", BULLETIN_LIMIT="7")["limit"], 7)

    def test_broker_option_accepts_several_endpoints(self):
        options = self.parse("--broker", "tcp://a:1,tcp://b:2", "users")
        self.assertEqual(options["broker"], ("tcp://a:1", "tcp://b:2"))

    def test_post_text_may_look_like_an_option(self):
        options = self.parse("publish", "--user", "ana", "geral", "--json")
        self.assertEqual((options.parameters["channel"], options.parameters["text"]), ("geral", "--json"))
        self.assertFalse(options["json"])

    def test_options_may_follow_the_text(self):
        for words in ("publish", "geral"), ("send", "bia"), ("edit", "geral", "3"):
            for text in "Oi", "- item":
                options = self.parse(*words, text, "--user", "ana", "--json")
                self.assertEqual((options.parameters["text"], options["user"]), (text, "ana"))

    def test_files_before_and_after_the_text_are_all_attached(self):
        first, second = ("--user=ana", "publish", "--file", __file__), ("--file", io.__file__)
        self.assertEqual(
            self.parse(*first, "geral", "Oi", *second)["file"],
            self.parse(*first, *second, "geral", "Oi")["file"],
        )

    def test_command_line_whose_text_is_unclear_is_refused(self):
        for words in "geral Oi --json gente", "geral --json --receipt", "-- geral Oi --json":
            self.assertIn("TEXT", self.usage_error("--user=ana", "publish", *words.split()))
        self.assertIn("--id", self.usage_error("--user=ana", "publish", "geral", "Oi", "--id"))

    def test_command_for_a_retry_keeps_the_options_that_followed_the_text(self):
        words = ["publish", "geral", "Oi", "--reply", "3", "--user", "ana"]
        self.patch(sys, "argv", ["bulletin", *words])
        retry = command_with_id(self.parse(*words), "abc")
        self.assertIn("publish --id abc --reply 3 --user ana geral Oi", retry)

    def test_history_receives_its_paging_options(self):
        values = self.parse("history", "--since", "0", "--limit", "3", "--local", "geral").parameters
        self.assertEqual(values, {"channel": "geral", "since": 0, "before": None, "limit": 3, "local": True})

    def test_tail_accepts_several_channels_and_a_zero_limit(self):
        values = self.parse("tail", "--limit", "0", "geral", "outro").parameters
        self.assertEqual(values, {"channels": ("geral", "outro"), "since": None, "limit": 0, "count": None})

    def test_text_from_stdin_is_decoded_and_size_limited(self):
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
            self.assertEqual(options.parameters["text"], expected)
        for data in (b"\xff\xd8\xff\xe0\0\x10JFIF", b"\xff\xfea", b"x" * 65_538, b"x" * 300_000):
            self.patch(sys, "stdin", io.TextIOWrapper(io.BytesIO(data)))
            self.assertIn("tandard input", self.usage_error("--user", "ana", "send", "bia", "-"))

    def test_retry_command_includes_the_text_that_came_from_stdin(self):
        """The board would refuse the same id with a different text."""
        typed = ["--user=ana", "publish", "geral", "-"]
        self.patch(sys, "stdin", io.TextIOWrapper(io.BytesIO(b"if a:\n\tb = 'c'\n\n")))
        options = self.parse(*typed)
        self.patch(sys, "argv", ["twistd", "bulletin-client", *typed])
        advice = unknown_outcome_advice(Language("en"), command_with_id(options, "x:1"))
        retry = self.parse(*shlex.split(advice.partition("twistd ")[2])[1:])
        self.assertEqual(retry.parameters, {**options.parameters, "id": "x:1"})

    def test_usage_errors_say_what_is_wrong(self):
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
            (["--lang", "qq", "users"], "--lang"),
            (["--broker", "tcp://*:1", "users"], "--broker"),
            (["--nope", "users"], "'--nope'. --help"),
            (["users", "--nope"], "'--nope'. users --help"),
            (["--limit", "3", "history", "geral"], "--limit after"),
            (["—user", "ana", "users"], "type --user."),
            (["history", "–limit", "3", "geral"], "type --limit."),
            (["create", "\udcff"], "UTF-8"),
            (["login", "ana", "--password", "secret"], "at the prompt"),
            (["--user", "ana", "delete", "geral", "last"], "'last'"),
            (["channel"], "CHANNEL is missing"),
        ):
            self.assertIn(words.lower(), self.usage_error(*arguments).lower())

    def test_language_comes_from_the_option_then_the_variable_then_the_locale(self):
        for arguments, environment, expected in (
            (["users"], {}, "en"),
            (["users"], {"LANG": "pt_BR"}, "pt"),
            (["--lang", "en", "users"], {"LANG": "pt_BR"}, "en"),
            (["users", "--lang=pt"], {}, "pt"),
            (["users"], {"BULLETIN_LANG": "pt", "LANG": "en_US"}, "pt"),
        ):
            options = self.parse(*arguments, **environment)
            self.assertEqual((options["lang"], options.language), (expected, Language(expected)))

    def test_usage_errors_are_translated_to_portuguese(self):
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
            (["--broker", "tcp://*:1", "users"], "é um endereço curinga"),
            (["inbox"], "--user NOME"),
        ):
            with self.subTest(arguments=arguments):
                self.assertIn(words.lower(), self.usage_error(*arguments, LANG="pt_BR.UTF-8").lower())
                self.assertIn(words.lower(), self.usage_error("--lang", "pt", *arguments).lower())

    def test_single_letter_options_are_rejected(self):
        self.assertIn("'-l'", self.usage_error("-l", "users"))

    def test_arguments_are_stripped_of_byte_order_marks_and_crlf(self):
        """Text that a shell substitutes from a file may have a byte order mark and CRLF line endings."""
        options = self.parse("--user", "ana", "publish", "geral", "\ufeffolá\r\n2\r")
        self.assertEqual(options.parameters["text"], "olá\n2\n")

    def test_invalid_bytes_are_refused_in_arguments_options_and_variables(self):
        word = os.fsdecode("ação".encode("latin-1"))
        self.assertIn("UTF-8", self.usage_error("--user", "ana", "publish", "geral", word))
        self.assertRegex(self.usage_error("--user", word, "publish", "geral", "x"), "--user.*UTF-8")
        self.assertRegex(
            self.usage_error("publish", "geral", "x", BULLETIN_USER=word), "BULLETIN_USER.*UTF-8"
        )

    def test_path_keeps_any_bytes(self):
        path = self.mktemp() + os.fsdecode("ação".encode("latin-1"))
        self.assertEqual(self.parse("export", "--to", path)["to"], Path(path).absolute())
        (options := AdminOptions({})).parseOptions(["rescue", path])
        self.assertEqual(options.parameters["others"], (path,))
        Path(path).touch()
        self.assertEqual(self.parse("--user", "ana", "space", "sync", path).parameters["file"], path)
        options = self.parse("--user", "ana", "publish", "--file", path, "geral", "x")
        self.assertEqual(options["file"], (Path(path),))

    def test_bare_host_gets_the_default_scheme_and_port(self):
        options = self.parse("--broker", "10.0.0.1", "--proxy", "board.local", "tail", "geral")
        self.assertEqual(
            (options["broker"], options["proxy"]), (("tcp://10.0.0.1:5555",), ("tcp://board.local:5558",))
        )
        options = self.parse("clocks", "--reference", "::1", "--broker", "a:6555")
        self.assertEqual((options["reference"], options["broker"]), ("tcp://[::1]:5560", ("tcp://a:6555",)))

    def test_help_lists_the_client_commands_but_no_twistd_plugins(self):
        shown = Options({}).help()
        for command in Options.load_commands():
            self.assertIn(command.name, shown)
        self.assertNotIn("mktap", shown)

    def test_help_of_each_command_includes_its_description(self):
        for command in Options.load_commands():
            self.assertIn(command.description[:40], self.help(command.name, "--help"))

    def test_portuguese_help_has_no_english_left(self):
        translated = translations.read_catalogue(translations.catalogue_path("pt_BR"))
        english = {message.id for message in translated if message.id and message.id != message.string}
        shown = self.help("--lang", "pt", "--help")
        for command in Options.load_commands():
            self.assertNotIn(command.summary, shown)
            command_help = " ".join(self.help(command.name, "--help", LANG="pt_BR").split())
            for message in english & {command.description, *(option.doc for option in command.options)}:
                self.assertNotIn(message, command_help)
        for words in ("Uso:", "Opções:", "Leitura:", "mostra esta ajuda"):
            self.assertIn(words, shown)

    def test_help_works_on_narrow_and_ascii_terminals(self):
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

    def test_unquoted_text_gets_a_hint_about_quotes(self):
        self.assertIn("quote", self.usage_error("--user", "ana", "publish", "geral", "bom", "dia"))
        self.assertIn("quote", self.usage_error("create", "a", "b"))
        self.assertIn("CHANNEL is missing", self.usage_error("create"))
        self.assertIn("TEXT is missing", self.usage_error("--user", "ana", "publish", "geral"))

    def test_command_that_needs_stdin_gives_a_usage_error_if_stdin_is_closed(self):
        self.patch(sys, "stdin", None)
        self.assertIn("closed", self.usage_error("--user", "ana", "publish", "geral", "-"))
        self.assertIn("closed", self.usage_error("--user", "ana", "interactive"))


class FakeTwistdOptions(dict):
    subCommand = "bulletin-client"  # noqa: N815 - Twisted's name


class TwistdTests(SynchronousTestCase):
    def test_ctrl_c_before_the_reactor_runs_exits_without_a_traceback(self):
        """This includes the time spent waiting for the text on standard input."""
        self.addCleanup(signal.signal, signal.SIGINT, signal.getsignal(signal.SIGINT))
        options = Options({})
        options.parent = FakeTwistdOptions(logfile=None, logger=None, syslog=0)
        options.parseOptions(["users"])
        self.assertEqual(signal.getsignal(signal.SIGINT), signal.SIG_DFL)

    def test_twistd_stays_in_the_foreground_and_logs_only_on_request(self):
        twistd = {
            "nodaemon": 0,
            "no_save": False,
            "pidfile": "/x/twistd.pid",
            "logfile": None,
            "logger": None,
            "syslog": 0,
        }
        with_logfile = {**twistd, "logfile": "client.log"}
        stay_in_foreground(twistd)
        self.assertTrue(twistd["nodaemon"] and twistd["no_save"])
        self.assertEqual((twistd["pidfile"], twistd["logger"]), ("", "twisted.logger.LogPublisher"))
        stay_in_foreground(with_logfile)
        self.assertIsNone(with_logfile["logger"])
