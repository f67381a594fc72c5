"""Options, their environment variables, and the one sentence of each mistake."""

import io
import os
import subprocess
import sys
from pathlib import Path
from subprocess import PIPE
from unittest import mock

from twisted.python import usage
from twisted.scripts.twistd import ServerOptions
from twisted.trial.unittest import SynchronousTestCase

from bulletin.runtime.options import (
    DIRECTORY,
    FILE,
    FLAG,
    HOST_PORT,
    HTTP,
    NAME,
    HostPort,
    Mistake,
    Option,
    RoleOptions,
    choice,
    endpoint,
    endpoints,
    integer,
    real,
)

ROOT = Path(__file__).parent.parent.parent


class Example(RoleOptions):
    table = (
        Option("clients", endpoints(listen=True), "for clients", "tcp://127.0.0.1:0"),
        Option("reference", endpoint(listen=False), "of the reference", "tcp://127.0.0.1:5560"),
        Option("base-port", integer(1, 65000), "first port", "5555"),
        Option("rate", real(0, 100), "posts a second", "1"),
        Option("name", NAME, "the name"),
        Option("data", DIRECTORY, "the data", "bulletin-data"),
        Option("publications", choice("full", "flat"), "their shape", "full"),
        Option("json", FLAG, "one object a line"),
        HTTP,
    )


def parse(*arguments, cls=Example, **environment):
    options = cls(environment)
    options.parseOptions(list(arguments))
    return options


class Written(RoleOptions):
    table = (Option("journal", FILE, "a file"),)


class Values(SynchronousTestCase):
    def test_files(self):
        """A file need not be there; its directory must."""
        folder = Path(self.mktemp())
        folder.mkdir()
        self.assertEqual(
            parse("--journal", str(folder / "a"), cls=Written)["journal"], folder.absolute() / "a"
        )
        for wrong in (folder, folder / "none" / "a", "", "a\0", "a" * 300, "~nobody.of.that.name/a"):
            with self.assertRaisesRegex(usage.UsageError, "^--journal: '.*\\.$"):
                parse("--journal", str(wrong), cls=Written)

    def test_defaults_are_parsed_like_what_a_user_gives(self):
        options = parse()
        self.assertEqual(options["clients"], ("tcp://127.0.0.1:0",))
        self.assertEqual(options["reference"], "tcp://127.0.0.1:5560")
        self.assertEqual(options["base-port"], 5555)
        self.assertEqual(options["rate"], 1.0)
        self.assertEqual(options["data"], Path("bulletin-data").absolute())
        self.assertEqual(options["publications"], "full")
        self.assertIsNone(options["name"])
        self.assertIsNone(options["http"])
        self.assertIs(options["json"], False)

    def test_a_variable_of_the_environment_is_read(self):
        options = parse(
            BULLETIN_CLIENTS="tcp://127.0.0.1:0, ipc://@example",
            BULLETIN_BASE_PORT="7000",
            BULLETIN_JSON="sim",
            BULLETIN_HTTP="[::1]:0",
        )
        self.assertEqual(options["clients"], ("tcp://127.0.0.1:0", "ipc://@example"))
        self.assertEqual(options["base-port"], 7000)
        self.assertIs(options["json"], True)
        self.assertEqual(options["http"], HostPort("[::1]", 0))
        self.assertEqual(options["http"].interface, "::1")

    def test_the_command_line_wins_over_the_environment(self):
        """Even over a variable that is invalid: it is not looked at."""
        options = parse("--base-port", "7001", "--json", BULLETIN_BASE_PORT="x", BULLETIN_JSON="no")
        self.assertEqual(options["base-port"], 7001)
        self.assertIs(options["json"], True)

    def test_an_empty_variable_counts_as_none(self):
        self.assertEqual(parse(BULLETIN_BASE_PORT="")["base-port"], 5555)

    def test_a_variable_with_quotes(self):
        """Some programs that read env files leave them; one pair is no part of the value."""
        for text, name in (
            ('"ana"', "ana"),
            ("'ana'", "ana"),
            ('"ana', '"ana'),
            ("''ana''", "'ana'"),
            ('"', '"'),
        ):
            self.assertEqual(parse(BULLETIN_NAME=text)["name"], name)
        self.assertIsNone(parse(BULLETIN_NAME='""')["name"])
        self.assertEqual(parse("--name", '"ana"')["name"], '"ana"')

    def test_an_endpoint_without_scheme_and_port(self):
        """They are added: the port is that of the default."""
        for text, whole in (
            ("10.0.0.1", "tcp://10.0.0.1:5560"),
            ("board.local:6555", "tcp://board.local:6555"),
            ("tcp://board.local", "tcp://board.local:5560"),
            ("::1", "tcp://[::1]:5560"),
            ("[::1]", "tcp://[::1]:5560"),
            ("[::1]:7000", "tcp://[::1]:7000"),
            ("ipc://reference", "ipc://reference"),
        ):
            self.assertEqual(parse("--reference", text)["reference"], whole)
        self.assertEqual(parse("--clients", "*, ipc://a")["clients"], ("tcp://*:0", "ipc://a"))

    def test_help_names_the_variable_and_the_default(self):
        text = " ".join(Example({}).help().split())
        self.assertRegex(text, r"first port \([^)]*5555[^)]*BULLETIN_BASE_PORT\)")
        self.assertRegex(text, r"the name \([^)]*BULLETIN_NAME\)")


class Mistakes(SynchronousTestCase):
    def refused(self, *arguments, **environment):
        error = self.assertRaises(usage.UsageError, parse, *arguments, **environment)
        self.assertNotIn("\n", str(error))
        return str(error)

    def test_the_option_is_named(self):
        for name, value, words in (
            ("clients", "tcp://127.0.0.1:99999", "is not a number from 0 to 65535"),
            ("clients", "http://127.0.0.1:5555", "tcp://"),
            ("clients", "127.0.0.1:", "is not a number from 0 to 65535"),
            ("clients", "", "an endpoint is empty"),
            ("reference", "tcp://*:5560", "tcp://*:5560"),
            ("reference", "tcp://a:1,tcp://b:1", "tcp://a:1,tcp://b:1"),
            ("base-port", "65001", "is not a whole number from 1 to 65000"),
            ("base-port", "x", "is not a whole number"),
            ("rate", "nan", "is not a number from 0 to 100"),
            ("rate", "1e3", "is not a number from 0 to 100"),
            ("name", " ana", "' ana'"),
            ("name", "", "1 to 64 bytes"),
            ("name", "a\nb", "a\\nb"),
            ("name", "\udcff", "\\udcff"),
            ("name", "é" * 33, "1 to 64 bytes"),
            ("data", "d" * 300, "directory"),  # longer than a name may be: looking at it fails
            ("data", "~nobody.of.that.name/d", "directory"),
            ("data", "", "directory"),
            ("data", "/tmp/\udcff", "directory"),  # a byte that is no UTF-8
            ("data", __file__, "directory"),
            ("publications", "round", "full, flat"),
            ("http", "8080", "HOST:PORT"),
            ("http", "a b:80", "'a b:80'"),
        ):
            with self.subTest(name=name, value=value):
                sentence = self.refused(f"--{name}", value)
                self.assertTrue(sentence.startswith(f"--{name}: "), sentence)
                self.assertIn(words, sentence)
                self.assertTrue(sentence.endswith("."), sentence)

    def test_a_directory_where_nobody_may_look(self):
        def exists(_path):
            raise PermissionError

        self.patch(Path, "exists", exists)
        self.assertIn("ermission denied", self.refused("--data", "/root/board"))

    def test_the_variable_is_named(self):
        self.assertEqual(
            self.refused(BULLETIN_RATE="fast"), "BULLETIN_RATE: 'fast' is not a number from 0 to 100."
        )
        self.assertEqual(self.refused(BULLETIN_JSON="maybe"), "BULLETIN_JSON: 'maybe' is neither yes nor no.")

    def test_further_arguments_are_refused(self):
        self.assertIn("'start'", self.refused("start"))
        self.assertIn("'a'", self.refused("a", "b"))

    def test_an_unknown_option(self):
        self.assertIn("--nonsense", self.refused("--nonsense"))

    def test_a_dash_that_is_no_hyphen(self):
        """Word processors make one of two hyphens: the sentence says what to type."""
        for word in ("–rate", "—rate", "−−rate", "-–rate", "—rate=5"):
            self.assertIn("Type --rate.", self.refused(word, "5"))
        self.assertNotIn("Type", self.refused("—oi"))

    def test_a_long_value_is_shortened(self):
        self.assertLess(len(self.refused("--rate", "9" * 10_000)), 200)

    def test_options_are_checked_together(self):
        class Checked(Example):
            table = Example.table

            def check(self):
                if self["rate"] > self["base-port"]:
                    raise Mistake("the rate is above the port")

        error = self.assertRaises(usage.UsageError, parse, "--rate=9", "--base-port=8", cls=Checked)
        self.assertEqual(str(error), "The rate is above the port.")


class UnderTwistd(SynchronousTestCase):
    def test_a_mistake_is_one_line_and_status_1(self):
        commands = (("bulletin-example", None, lambda: Example({}), "an example"),)
        twistd = type("Twistd", (usage.Options,), {"subCommands": commands})()
        with mock.patch.object(sys, "stderr", io.StringIO()) as errors:
            stop = self.assertRaises(SystemExit, twistd.parseOptions, ["bulletin-example", "--rate", "x"])
        self.assertEqual(stop.code, 1)
        self.assertEqual(errors.getvalue(), "bulletin-example: --rate: 'x' is not a number from 0 to 100.\n")

    def pid_file_after(self, number, **given):
        """Whether a pid file with this number stays, and which one twistd uses then."""
        file = Path(self.mktemp())
        file.write_text(str(number))
        options = Example({})
        options.parent = ServerOptions()
        options.parent.subCommand = "bulletin-example"
        options.parent.update({"pidfile": str(file)} | given)
        options.parseOptions([])
        return file.exists(), options.parent["pidfile"] == str(file)

    def test_a_pid_file_stays_only_while_a_twistd_has_its_number(self):
        """After a power cut, any other process may have it, and the file may be empty."""
        program = [sys.executable, "-c", "input(1)", "twistd"]
        running = subprocess.Popen(program, stdin=PIPE, stdout=PIPE, stderr=subprocess.DEVNULL)
        self.addCleanup(running.communicate)
        self.assertEqual(running.stdout.read(1), b"1")
        for number, stays in ((running.pid, True), (1, False), ("", False)):
            self.assertEqual(self.pid_file_after(number), (stays, True))

    def test_two_roles_in_the_foreground_do_not_take_the_pid_file_from_each_other(self):
        self.assertEqual(self.pid_file_after(1, nodaemon=1, pidfile="twistd.pid"), (True, False))

    def test_the_module_leaves_the_choice_of_the_reactor_to_twistd(self):
        program = "import sys, bulletin.runtime.options; print('twisted.internet.reactor' in sys.modules)"
        shown = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)
        self.assertEqual(shown.stdout, "False\n")


class HelpTests(SynchronousTestCase):
    def test_a_reader_that_has_seen_enough(self):
        """``--help | head`` ends like any other program: nothing on stderr."""
        reading, writing = os.pipe()
        os.close(reading)
        code = "from tests.runtime.test_options import Example; Example({}).parseOptions(['--help'])"
        done = subprocess.run(
            [sys.executable, "-c", code], stdout=writing, stderr=subprocess.PIPE, check=False, cwd=ROOT
        )
        os.close(writing)
        self.assertEqual((done.returncode, done.stderr), (0, b""))


class VersionTests(SynchronousTestCase):
    def test_whose(self):
        """It is the board's own, which whoever upgrades wants to know."""
        out = io.StringIO()
        self.patch(sys, "stdout", out)
        end = self.assertRaises(SystemExit, Example({}).parseOptions, ["--version"])
        self.assertEqual(end.code, 0)
        self.assertRegex(out.getvalue(), r"^BulletInBoard .+, Twisted [0-9.]+\n$")


class Pages(SynchronousTestCase):
    def test_all_addresses(self):
        self.assertEqual(str(HOST_PORT.parse("*:80")), "*:80")
