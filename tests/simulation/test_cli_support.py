"""Tests for the argument types, usage errors and Ctrl-C handling of the test commands."""

import os
import signal
import subprocess
import sys
from argparse import ArgumentTypeError
from contextlib import redirect_stderr, redirect_stdout
from io import StringIO
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.simulation import clocks
from tests.equipment.simulation.cli_support import (
    INTERRUPTED,
    Parser,
    integer,
    new_directory,
    positive_number,
    run_main,
    seed_range,
)

ROOT = Path(__file__).parent.parent.parent


class NumberTests(SynchronousTestCase):
    def test_valid_numbers_and_ranges_are_parsed(self):
        self.assertEqual(integer(0)("0"), 0)
        self.assertEqual(integer(1, 7)("7"), 7)
        self.assertEqual(positive_number()("0.5"), 0.5)
        self.assertEqual(seed_range("3:5"), range(3, 5))

    def test_invalid_numbers_and_ranges_are_rejected(self):
        for parse, texts in (
            (integer(1, 7), ("0", "8", "", "x", "1.0", "-1", "1_0", "٣", "²", "9" * 5000)),
            (integer(0), ("-1", " 1")),
            (positive_number(10), ("0", "-1", "nan", "inf", "1e999", "10.1", "", "soon")),
            (seed_range, ("", "5", "5:", ":5", "5:5", "5:4", "-1:2", "a:b", "1:2:3")),
        ):
            for text in texts:
                self.assertRaises(ArgumentTypeError, parse, text)


class ParserTests(SynchronousTestCase):
    def test_usage_error_is_reported_in_one_line(self):
        parser = Parser("python -m x", None)
        parser.add_argument("--servers", type=integer(1, 7))
        for argv in (["--servers", "9"], ["--serv", "1"], ["--servers"]):
            with redirect_stderr(StringIO()) as captured:
                error = self.assertRaises(SystemExit, parser.parse_args, argv)
            self.assertEqual(error.code, 2)
            self.assertRegex(captured.getvalue(), r"\Apython -m x: .*\.\n\Z")


class InterruptTests(SynchronousTestCase):
    def setUp(self):
        for number in (signal.SIGINT, signal.SIGTERM):
            self.addCleanup(signal.signal, number, signal.getsignal(number))

    def test_sigint_and_sigterm_end_a_command_without_a_traceback(self):
        """This also holds if the shell started the command with SIGINT ignored."""
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        for number in (signal.SIGINT, signal.SIGTERM):
            with redirect_stderr(StringIO()) as captured:
                self.assertEqual(run_main(lambda number=number: signal.raise_signal(number)), INTERRUPTED)
            self.assertEqual(captured.getvalue(), "interrupted\n")

    def test_uninterrupted_command_keeps_its_exit_status(self):
        self.assertEqual(run_main(lambda: 1), 1)

    def test_closed_stdout_ends_the_command_silently(self):
        """With ``| head -1``, only the exit status shows that the command did not finish."""
        command = (
            "-m",
            "tests.equipment.simulation",
            "--tier",
            "log",
            "--seed",
            "1",
            "--trace",
            "--no-shrinking",
        )
        with subprocess.Popen(
            (sys.executable, "-u", *command, "--seeds", "100"),
            cwd=ROOT,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
        ) as process:
            process.stdout.readline()
            process.stdout.close()
            self.assertEqual(process.stderr.read(), b"")
            self.assertEqual(process.wait(), INTERRUPTED)

    def test_ctrl_c_ends_a_parallel_campaign_and_removes_its_temporary_files(self):
        """The signal goes to the whole process group, as it does from a terminal."""
        for command in (
            ["tests.equipment.simulation.mutants", "--jobs", "2"],
            ["tests.equipment.simulation", "--minutes", "5", "--jobs", "2", "--tier", "log"],
        ):
            folder = Path(self.mktemp()).absolute()
            folder.mkdir()
            process = subprocess.Popen(
                [sys.executable, "-m", *command],
                cwd=ROOT,
                env=os.environ | {"TMPDIR": str(folder)},
                start_new_session=True,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                text=True,
            )
            self.addCleanup(process.kill)
            process.stdout.readline()
            os.killpg(process.pid, signal.SIGINT)
            _printed, captured = process.communicate(timeout=120)
            self.assertEqual((process.returncode, captured), (INTERRUPTED, "interrupted\n"), command)
            self.assertEqual(list(folder.iterdir()), [], "nothing is left behind")


class FolderTests(SynchronousTestCase):
    def test_new_directory_argument_is_rejected_if_the_path_exists(self):
        folder = Path(self.mktemp())
        self.assertEqual(new_directory(str(folder)), folder)
        folder.mkdir()
        self.assertRaises(ArgumentTypeError, new_directory, str(folder))


class ClockCommandTests(SynchronousTestCase):
    def test_invalid_arguments_to_the_clock_simulation_print_one_line_and_exit_with_2(self):
        for argv in (["--minutes", "0.5"], ["--seeds", "20"]):
            with redirect_stderr(StringIO()) as captured:
                error = self.assertRaises(SystemExit, clocks.main, argv)
            self.assertEqual((error.code, captured.getvalue().count("\n")), (2, 1))

    def test_failed_clock_simulation_prints_its_seed_and_exits_with_1(self):
        self.patch(clocks, "SHARE_INSIDE", 2.0)
        with redirect_stdout(StringIO()) as captured:
            self.assertEqual(clocks.main(["--seeds", "7:8", "--minutes", "1"]), 1)
        self.assertRegex(captured.getvalue(), r"\Aseed 7: ")
