"""Tests that an interruption of the outer command reaches the campaign exactly once."""

import os
import signal
import subprocess
import sys
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

ROOT = Path(__file__).parent.parent.parent
EXIT_TIMEOUT_SECONDS = 120.0

CAMPAIGN = """
import os, signal, sys, time
from tests.equipment.torture import signal_forwarding
try:
    signal_forwarding.watch_parent()
    print("up", flush=True)
    while True:  # as a campaign does, until it is told to end
        time.sleep(0.1)
except KeyboardInterrupt:
    os.kill(os.getpid(), signal.SIGTERM)
    print("cleared up", flush=True)
    sys.exit(7)
"""

COMMAND = f"""
import os, sys
from tests.equipment.torture import signal_forwarding
sys.exit(signal_forwarding.run([sys.executable, "-c", {CAMPAIGN!r}], os.environ))
"""


class SignalForwardingTests(SynchronousTestCase):
    def assert_cleans_up(self, interrupt, status):
        with subprocess.Popen(
            [sys.executable, "-c", COMMAND],
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            cwd=ROOT,
            start_new_session=True,
        ) as process:
            self.addCleanup(process.kill)
            self.assertEqual(process.stdout.readline(), "up\n")
            interrupt(process.pid)
            self.assertEqual(process.communicate(timeout=EXIT_TIMEOUT_SECONDS), ("cleared up\n", ""))
        self.assertEqual(process.returncode, status)

    def test_signal_lets_the_campaign_clean_up_and_set_the_exit_status(self):
        """The signal goes either to the command alone or to its whole process group."""
        for number in (signal.SIGINT, signal.SIGTERM):
            for send in (os.kill, os.killpg):
                self.assert_cleans_up(lambda process, send=send, number=number: send(process, number), 7)

    def test_campaign_cleans_up_when_the_command_is_killed(self):
        self.assert_cleans_up(lambda process: os.kill(process, signal.SIGKILL), -signal.SIGKILL)
