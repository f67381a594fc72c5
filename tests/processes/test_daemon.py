"""Run ``twistd bulletin-board`` as a daemon."""

import contextlib
import os
import pwd
import re
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from urllib.request import urlopen

import zmq
from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.supervisor.layout import LAYOUT_FILE, WEB_PORT_OFFSET
from bulletin.runtime.daemon import is_running
from bulletin.storage.disk.directory_lock import lock_file
from tests.equipment.torture.cluster import free_base_port
from tests.equipment.torture.raw_client import RawClient
from tests.equipment.torture.waiting import until
from tests.support.optional import OTHER_USER, require

TWISTD = [sys.executable, "-c", "from twisted.scripts.twistd import run; run()"]
ROOT = Path(__file__).parents[2]
TIMEOUT_SECONDS = 60.0

SIGNALLED_TWISTD = """
import signal
from twisted.application import app
from twisted.scripts import twistd

run_reactor = app.runReactorWithLogging
app.runReactorWithLogging = lambda *arguments: (signal.raise_signal(signal.SIGTERM), run_reactor(*arguments))
twistd.run()
"""
"""A twistd that gets a signal after it has reported its start, but before its reactor runs."""


class BackgroundTests(SynchronousTestCase):
    timeout = 300

    def setUp(self):
        self.folder = Path(self.mktemp()).absolute()
        self.folder.mkdir()
        self.pidfile = self.folder / "twistd.pid"
        self.data = self.folder / "bulletin-data"
        self.data.mkdir()
        self.addCleanup(self.end)
        self.base = free_base_port()
        context = zmq.Context()
        self.addCleanup(context.destroy, 0)
        self.caller = RawClient(context, f"tcp://127.0.0.1:{self.base}", 2.0)

    def start(self):
        options = ("--servers", "1", "--base-port", str(self.base))
        started = subprocess.run(
            [*TWISTD, "bulletin-board", *options],
            cwd=self.folder,
            env=os.environ | {"PYTHONPATH": str(ROOT)},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertEqual(started.returncode, 0, started.stderr)

    def end(self):
        """Kill the board if it still runs, and wait until its roles have ended."""
        if self.pidfile.exists():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(self.pidfile.read_text()), signal.SIGKILL)
        os.close(lock_file(self.data / LAYOUT_FILE, wait=True))

    def call(self, operation, **fields):
        reply = self.caller.call(operation, fields, TIMEOUT_SECONDS)
        self.assertEqual(reply["status"], "sucesso", reply)
        return reply

    def page_loads(self):
        """Return whether the web page loads."""
        try:
            with urlopen(
                f"http://127.0.0.1:{self.base + WEB_PORT_OFFSET}/", timeout=TIMEOUT_SECONDS
            ) as response:
                return b"<html" in response.read()
        except OSError:
            return False

    def test_web_role_is_restarted_after_it_is_killed(self):
        self.start()
        until(self.page_loads, "the page is there", TIMEOUT_SECONDS)
        log = self.data / "logs" / "board.log"
        (pid,) = re.findall(r"web runs as pid (\d+)", log.read_text())
        os.kill(int(pid), signal.SIGKILL)
        until(lambda: log.read_text().count("web runs as pid") == 2, "it is started again", TIMEOUT_SECONDS)
        until(self.page_loads, "the page is back", TIMEOUT_SECONDS)

    def test_board_starts_despite_a_stale_pidfile_and_right_after_sigkill(self):
        # After a power cut, the pid in the pidfile may belong to an unrelated process.
        other = subprocess.Popen(
            [sys.executable, "-c", "input()"], stdin=subprocess.PIPE, stderr=subprocess.DEVNULL
        )
        self.addCleanup(other.communicate)
        self.pidfile.write_text(str(other.pid))
        self.start()
        self.call("cadastrar canal", canal="geral")
        os.kill(int(self.pidfile.read_text()), signal.SIGKILL)
        self.start()  # the old roles still hold the ports
        self.call("publicar mensagem", canal="geral", user="ana", message="x")
        log = self.data / "logs" / "board.log"
        log.unlink()
        os.kill(int(self.pidfile.read_text()), signal.SIGTERM)
        until(lambda: not self.pidfile.exists(), "the board has stopped", TIMEOUT_SECONDS)
        self.assertTrue(log.read_text())


class OperatorTests(SynchronousTestCase):
    """twistd's ``--uid``, ``--logfile`` and signals. The other options are in ``test_twistd_options``."""

    timeout = 300

    def setUp(self):
        # Another user may have no access to the directory of the tests.
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.folder.chmod(0o755)
        self.base = free_base_port()
        self.broker = (
            "bulletin-broker",
            f"--clients=127.0.0.1:{self.base}",
            f"--servers=127.0.0.1:{self.base + 1}",
        )
        self.board = "bulletin-board", "--servers=1", f"--base-port={self.base}"
        self.addCleanup(self.stop, signal.SIGTERM)

    def twistd(self, *arguments, program=TWISTD):
        return subprocess.run(
            [*program, *arguments],
            cwd=self.folder,
            env=os.environ | {"PYTHONPATH": str(ROOT)},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )

    def start(self, *arguments):
        """Start a daemon, and return what it has printed."""
        started = self.twistd(*arguments)
        self.assertEqual(started.returncode, 0, started.stderr)
        return started.stderr

    def send(self, number):
        os.kill(int((self.folder / "twistd.pid").read_text()), number)

    def stop(self, number):
        if (file := self.folder / "twistd.pid").exists() and is_running(file):
            self.send(number)
            until(lambda: not is_running(file), "the daemon has stopped", TIMEOUT_SECONDS)

    def wait_for(self, log, text):
        path = self.folder / log
        until(lambda: path.exists() and text in path.read_text(), f"{log} has {text!r}", TIMEOUT_SECONDS)

    def test_board_of_another_user_has_none_of_roots_files_in_its_data(self):
        require(OTHER_USER)
        home, user = self.folder / "home", pwd.getpwnam("nobody")
        home.mkdir()
        os.chown(home, user.pw_uid, user.pw_gid)
        self.start("--uid=nobody", "--rundir=home", "--logfile=own.log", *self.board)
        self.wait_for("own.log", "All roles are ready")
        self.send(signal.SIGUSR1)
        self.wait_for("own.log", "Cannot rotate")
        self.stop(signal.SIGTERM)
        self.start("--uid=nobody", "--rundir=home", *self.board)
        self.wait_for("home/bulletin-data/logs/board.log", "All roles are ready")
        self.stop(signal.SIGTERM)
        self.assertEqual({path.lstat().st_uid for path in home.rglob("*")}, {user.pw_uid})

    def test_another_users_role_starts_from_a_private_directory_and_owns_its_log(self):
        require(OTHER_USER)
        self.folder.chmod(0o700)
        self.start("--uid=nobody", *self.broker)
        self.stop(signal.SIGTERM)
        self.assertEqual((self.folder / "twistd.log").owner(), "nobody")  # logrotate copies the owner
        home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.chown(home, pwd.getpwnam("nobody").pw_uid, -1)
        self.start("--uid=nobody", f"--rundir={home}", *self.board)
        self.wait_for(home / "bulletin-data/logs/board.log", "All roles are ready")
        self.stop(signal.SIGTERM)

    def test_sigusr1_rotates_the_log_of_a_board_and_of_each_of_its_roles(self):
        logs = "bulletin-data/logs"
        self.assertIn(f"{logs}/board.log", self.start(*self.board))
        self.wait_for(f"{logs}/board.log", "All roles are ready")
        pids = re.findall(r"(\w+) runs as pid (\d+)", (self.folder / logs / "board.log").read_text())
        self.send(signal.SIGUSR1)
        for name, pid in pids:
            os.kill(int(pid), signal.SIGUSR1)
            self.wait_for(f"{logs}/{name}.log.1", "is up")
        self.wait_for(f"{logs}/board.log.1", "All roles are ready")
        self.stop(signal.SIGHUP)
        self.wait_for(f"{logs}/board.log", "The board has stopped")
        self.assertNotIn("Restarting", (self.folder / logs / "board.log").read_text())

    def test_other_users_cannot_read_the_logs_in_a_data_directory_that_the_operator_has_made(self):
        self.addCleanup(os.umask, os.umask(0o022))
        data = self.folder / "bulletin-data"
        data.mkdir()
        self.start("--umask=022", *self.board)
        self.wait_for("bulletin-data/logs/board.log", "All roles are ready")
        modes = {log.name: log.stat().st_mode & 0o777 for log in data.glob("logs/*")}
        self.assertIn("server1.log", modes)
        self.assertEqual(modes, dict.fromkeys(modes, 0o600))

    def test_logfile_follows_an_external_rotation(self):
        self.assertIn("own.log", self.start("--logfile=own.log", *self.broker))
        (self.folder / "own.log").rename(self.folder / "own.log.1")
        self.stop(signal.SIGINT)
        self.wait_for("own.log", "Shut Down")

    def test_signal_right_after_the_start_shuts_down_cleanly(self):
        self.twistd(*self.broker, program=(sys.executable, "-c", SIGNALLED_TWISTD)).check_returncode()
        self.wait_for("twistd.log", "Shut Down")
        until(lambda: not (self.folder / "twistd.pid").exists(), "the pid file is removed", TIMEOUT_SECONDS)

    def test_second_broker_names_the_port_and_its_log(self):
        self.assertIn("twistd.log", self.start(*self.broker))
        second = self.twistd(*self.broker)
        reason, log = second.stderr.splitlines()
        self.assertEqual(second.returncode, 1)
        self.assertRegex(reason, f"{self.base}|{self.base + 1}")
        self.assertIn("twistd-broker.log", log)
        self.assertIn(reason, (self.folder / "twistd-broker.log").read_text().splitlines()[-1])
        self.assertEqual(self.twistd("-n", "--pidfile=second.pid", *self.broker).returncode, 1)
        self.assertEqual([path.name for path in self.folder.glob("*.pid")], ["twistd.pid"])
