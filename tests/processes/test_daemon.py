"""Run ``twistd bulletin-board`` as a daemon."""

import contextlib
import os
import re
import signal
import subprocess
import sys
from pathlib import Path
from urllib.request import urlopen

import zmq
from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.supervisor.layout import LAYOUT_FILE, WEB_PORT_OFFSET
from bulletin.storage.disk.directory_lock import lock_file
from bulletin.torture.cluster import free_base_port
from bulletin.torture.raw_client import RawClient
from bulletin.torture.waiting import until

TWISTD = [sys.executable, "-c", "from twisted.scripts.twistd import run; run()"]
ROOT = Path(__file__).parents[2]
TIMEOUT_SECONDS = 60.0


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
