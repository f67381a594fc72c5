import io
import os
import sys
from pathlib import Path

from twisted.scripts.twistd import ServerOptions
from twisted.trial.unittest import SynchronousTestCase

from bulletin.runtime.daemon import ALREADY_REPORTED, prepare_files


class FileChoiceTests(SynchronousTestCase):
    def setUp(self):
        folder = Path(self.mktemp())
        folder.mkdir()
        self.addCleanup(os.chdir, Path.cwd())
        os.chdir(folder)

    def files_of(self, name, *options):
        twistd = ServerOptions()
        twistd.update(option.split("=") for option in options)
        daemon, log = prepare_files(twistd, name)
        self.addCleanup(daemon.end_startup)
        return twistd["pidfile"], log.path.name

    def test_daemons_that_start_at_once_get_different_files(self):
        self.assertEqual(self.files_of("broker"), ("twistd.pid", "twistd.log"))
        self.assertEqual(self.files_of("web"), ("twistd-web.pid", "twistd-web.log"))
        self.assertEqual(self.files_of("web"), ("twistd-web-2.pid", "twistd-web-2.log"))
        self.assertEqual(self.files_of("a/b c"), ("twistd-a-b-c.pid", "twistd-a-b-c.log"))

    def test_explicit_files_are_kept(self):
        self.files_of("broker")
        self.assertEqual(self.files_of("web", "pidfile=twistd.pid"), ("twistd.pid", "twistd.log"))
        self.assertEqual(self.files_of("web", "logfile=own.log"), ("twistd-web.pid", "own.log"))

    def test_stale_pid_files_of_other_roles_are_removed(self):
        Path("twistd-proxy.pid").write_text("1\n")
        self.assertEqual(self.files_of("broker"), ("twistd.pid", "twistd.log"))
        self.assertFalse(Path("twistd-proxy.pid").exists())

    def start(self, error=None, **options):
        """Go through a daemon's start, and return what it tells the terminal."""
        twistd, (reader, writer), stderr = ServerOptions(), os.pipe(), io.StringIO()
        twistd.update(options)
        self.patch(sys, "__stderr__", stderr)
        self.patch(os, "register_at_fork", lambda **_: None)
        daemon, _ = prepare_files(twistd, "the broker")
        dup = self.patch(os, "dup", {2: writer}.get)
        daemon.keep_terminal()
        dup.restore()
        for text in f"An error has occurred: {ALREADY_REPORTED}", "Another error":
            sys.__stderr__.write(text)
        daemon.finish_pid_file()
        self.assertEqual((sys.__stderr__, stderr.getvalue()), (stderr, "Another error"))
        daemon.end_startup(error)
        os.set_blocking(reader, False)
        with os.fdopen(reader, "rb", buffering=0) as terminal:
            message = terminal.read(1000).decode()
            self.assertEqual(terminal.read(1), b"", "a caller that reads a pipe waits for its end")
        return message

    def test_daemon_tells_the_terminal_where_its_pid_and_its_log_are_or_why_it_failed(self):
        self.assertRegex(self.start(), r"^the broker .* twistd\.pid.* twistd\.log")
        self.assertEqual(Path("twistd.pid").read_text(), "\n")
        self.assertRegex(self.start(pidfile="", syslog=True), rf" {os.getpid()}\b.* syslog")
        self.assertRegex(self.start("The cause \udcff", logger="a.b"), r"^The cause \\udcff\n.* a\.b")
