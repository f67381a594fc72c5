"""Parses twistd's own options with every role. ``tests.processes.test_daemon`` starts real ones."""

import io
import os
import signal
import sys
from contextlib import chdir, redirect_stderr, redirect_stdout
from pathlib import Path

from twisted.application.twist._options import TwistOptions
from twisted.scripts.twistd import ServerOptions
from twisted.trial.unittest import SynchronousTestCase

from bulletin.runtime import shutdown
from tests.equipment.torture.cluster import free_base_port

REFUSED = (
    "--chroot=.",
    "--python=board.tac",
    "--file=board.tap",
    "--source=board.tas",
    "--encrypted",
    "--profiler=none",
    "--profile=missing/profile",
    "--uid=4000000000",
    "--gid=-5",
    "--logger=no.such.observer",
    "--logfile=-",
    "--logfile=missing/log",
    "--logfile=.",
    "--pidfile=missing/pid",
    "--rundir=missing",
)

DEFAULT = "the role's default log"

ACCEPTED = {
    # twistd's options: whether the role is a daemon, its pid file, and its log file
    "": (True, "twistd.pid", DEFAULT),
    "--no_save --originalname --savestats --profile=profile": (True, "twistd.pid", DEFAULT),
    "--pidfile= --logfile=own.log": (True, "", "own.log"),
    "--syslog --prefix=board --pidfile=own.pid": (True, "own.pid", None),
    "--logger=bulletin.roles.journald.observer --logfile=own.log": (True, "twistd.pid", None),
    "-n --logfile=-": (False, "", None),
    "-n --logfile=own.log --pidfile=twistd.pid": (False, "twistd.pid", "own.log"),
}


class TwistdOptionsTests(SynchronousTestCase):
    def setUp(self):
        self.folder = Path(self.mktemp()).absolute()
        self.folder.mkdir()
        base = free_base_port()
        self.roles = {role: [] for role in ("broker", "proxy", "reference", "web", "push", "bot")} | {
            "board": ["--servers=1", f"--base-port={base}"],
            "server": [f"--reference=127.0.0.1:{base}", f"--listen=127.0.0.1:{base}"],
        }
        self.plugins = [each for each in ServerOptions().subCommands if each[0].startswith("bulletin-")]
        self.enterContext(chdir(self.folder))
        self.errors = self.enterContext(redirect_stderr(io.StringIO()))
        self.patch(sys, "__stderr__", self.errors)
        self.patch(shutdown, "print_error", self.errors.write)
        self.addCleanup(signal.signal, signal.SIGINT, signal.getsignal(signal.SIGINT))
        self.addCleanup(lambda: sys.modules.get("OpenSSL") or sys.modules.pop("OpenSSL", None))

    def parse(self, words, role, *arguments, program=ServerOptions, **values):
        """Return the launcher's options and the role's.

        :param values: options whose parsing would change this process.
        """
        launcher = type("Launcher", (program,), {"subCommands": self.plugins})()
        launcher.update(values)
        launcher.parseOptions([*words.split(), f"bulletin-{role}", *self.roles.get(role, ()), *arguments])
        options = launcher.subOptions
        options.release()
        if options.daemon is not None:
            options.daemon.end_startup()
        return launcher, options

    def refusal(self, *arguments, **values):
        """Return the one line with which a start is refused."""
        start = self.errors.tell()
        self.assertEqual(self.assertRaises(SystemExit, self.parse, *arguments, **values).code, 1)
        (line,) = self.errors.getvalue()[start:].splitlines()
        return line

    def test_options_that_cannot_work_are_refused_before_anything_is_written(self):
        for role in self.roles:
            for option in REFUSED:
                self.assertIn(option.partition("=")[0], self.refusal(option, role))
                self.assertEqual(list(self.folder.iterdir()), [], (role, option))

    def test_options_choose_the_pid_file_and_the_log(self):
        for role in self.roles:
            default = "bulletin-data/logs/board.log" if role == "board" else "twistd.log"
            for words, (is_daemon, pid_file, log) in ACCEPTED.items():
                twistd, options = self.parse(words, role)
                expected = (
                    is_daemon,
                    pid_file and str(self.folder / pid_file),
                    log and self.folder / (default if log is DEFAULT else log),
                )
                found = bool(options.daemon), twistd["pidfile"], options.log_file and options.log_file.path
                self.assertEqual(found, expected, (role, words))

    def test_debugger_keeps_a_role_in_the_foreground(self):
        twistd, options = self.parse("", "broker", debug=True)
        self.assertEqual((options.daemon, twistd["pidfile"]), (None, ""))

    def test_only_root_can_change_the_user(self):
        self.patch(os, "geteuid", lambda: 1000)
        self.assertIn("root", self.refusal("--uid=0", "board"))
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_board_refuses_a_reactor_that_cannot_fork(self):
        self.assertIn("--reactor", self.refusal("", "board", reactor="asyncio"))
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_new_data_is_in_the_rundir_and_earlier_data_is_used_where_it_is(self):
        Path("first").mkdir()
        for role in ("board", "server", "reference"):
            _, options = self.parse("-n --rundir=first", role)
            name = options["data"].relative_to(self.folder / "first").parts[0]
            Path("first", name).mkdir(exist_ok=True)
            Path("first", name, "notes").touch()
            Path("first", name).rename(name)
            Path("first", name).mkdir()  # an empty directory is no data
            _, options = self.parse("-n --rundir=first", role)
            self.assertTrue(options["data"].is_relative_to(self.folder / name), role)
            Path("first", name, "notes").touch()
            self.assertIn(str(self.folder / name), self.refusal("-n --rundir=first", role))
            self.parse(f"-n --rundir={self.folder}", role)

    def test_rundir_keeps_the_files_of_the_start_directory_within_reach(self):
        Path("run").mkdir()
        Path("earlier").touch()
        _, options = self.parse("-n --rundir=run", "bot", "--journal=earlier")
        self.assertEqual(options["journal"], self.folder / "earlier")

    def test_umask_applies_to_the_first_files(self):
        self.addCleanup(os.umask, os.umask(0o022))
        self.parse("-n --umask=077", "board")
        self.assertEqual({path.stat().st_mode & 0o077 for path in self.folder.rglob("*")}, {0})

    def test_help_needs_no_usable_files(self):
        with redirect_stdout(io.StringIO()):
            end = self.assertRaises(SystemExit, self.parse, "--pidfile=missing/pid", "broker", "--help")
        self.assertEqual(end.code, 0)

    def test_twist_keeps_its_own_log_and_the_foreground(self):
        for role, *arguments in (
            *([role] for role in self.roles),
            ["client", "channels"],
            ["admin", "servers"],
        ):
            _, options = self.parse("", role, *arguments, program=TwistOptions)
            self.assertEqual((options.daemon, options.log_file), (None, None), role)
