"""Tests for the cluster of real processes that other tests use."""

import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

ROOT = Path(__file__).parent.parent.parent
EXIT_TIMEOUT_SECONDS = 30.0

# Starts one role, prints its pid, and waits to be killed.
HOLDER = """
import sys
from pathlib import Path
from tests.equipment.torture.cluster import ProcessCluster
board = ProcessCluster(Path(sys.argv[1]))
board.proxy.start()
board.proxy.wait_ready()
print(board.proxy.process.pid, flush=True)
sys.stdin.read()
"""


def is_alive(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except FileNotFoundError:
        return False


class OrphanTests(SynchronousTestCase):
    def test_role_exits_when_the_test_process_is_killed(self):
        folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, folder)
        holder = subprocess.Popen(
            [sys.executable, "-c", HOLDER, folder],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            cwd=ROOT,
        )
        with holder:
            pid = int(holder.stdout.readline())
            self.assertTrue(is_alive(pid))
            holder.kill()
        deadline = time.monotonic() + EXIT_TIMEOUT_SECONDS
        while is_alive(pid) and time.monotonic() < deadline:
            time.sleep(0.05)
        left = is_alive(pid)
        if left:
            os.kill(pid, signal.SIGKILL)
        self.assertFalse(left)
