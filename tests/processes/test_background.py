"""``twistd bulletin-board`` in the background, as a user or a start script has it."""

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

from bulletin.roles.supervisor.layout import REMEMBERED, WEB_PORT_ON
from bulletin.storage.directory import lock_file
from bulletin.torture.calls import Caller
from bulletin.torture.cluster import free_base_port
from bulletin.torture.waiting import until

TWISTD = [sys.executable, "-c", "from twisted.scripts.twistd import run; run()"]
ROOT = Path(__file__).parents[2]
PATIENCE = 60.0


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
        self.caller = Caller(context, f"tcp://127.0.0.1:{self.base}", 2.0)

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
        os.close(lock_file(self.data / REMEMBERED, wait=True))

    def ask(self, operation, **fields):
        reply = self.caller.call(operation, fields, PATIENCE)
        self.assertEqual(reply["status"], "sucesso", reply)
        return reply

    def opens(self):
        """Whether a browser gets the page."""
        try:
            with urlopen(f"http://127.0.0.1:{self.base + WEB_PORT_ON}/", timeout=PATIENCE) as answer:
                return b"<html" in answer.read()
        except OSError:
            return False

    def test_the_page_comes_back_after_its_process_was_killed(self):
        self.start()
        until(self.opens, "the page is there", PATIENCE)
        log = self.data / "logs" / "board.log"
        (pid,) = re.findall(r"web runs as pid (\d+)", log.read_text())
        os.kill(int(pid), signal.SIGKILL)
        until(lambda: log.read_text().count("web runs as pid") == 2, "it is started again", PATIENCE)
        until(self.opens, "the page is back", PATIENCE)

    def test_it_starts_again_after_a_power_cut_and_right_after_it_was_killed(self):
        # After a power cut another process may have the board's number.
        other = subprocess.Popen(
            [sys.executable, "-c", "input()"], stdin=subprocess.PIPE, stderr=subprocess.DEVNULL
        )
        self.addCleanup(other.communicate)
        self.pidfile.write_text(str(other.pid))
        self.start()
        self.ask("cadastrar canal", canal="geral")
        os.kill(int(self.pidfile.read_text()), signal.SIGKILL)
        self.start()  # while the roles still have the ports
        self.ask("publicar mensagem", canal="geral", user="ana", message="x")
        log = self.data / "logs" / "board.log"
        log.unlink()
        os.kill(int(self.pidfile.read_text()), signal.SIGTERM)
        until(lambda: not self.pidfile.exists(), "the board has stopped", PATIENCE)
        self.assertTrue(log.read_text())
