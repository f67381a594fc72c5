"""A board that is started with ``bulletin start``, as its operator would."""

import os
import re
import signal
import sys
from pathlib import Path

from bulletin.cli.main import main
from bulletin.roles.supervisor.layout import WEB_PORT_OFFSET
from tests.browser.driver import WAIT_TIMEOUT_SECONDS
from tests.equipment.torture.cluster import free_base_port
from tests.equipment.torture.forked import Forked
from tests.equipment.torture.waiting import until

ROOT = Path(__file__).parents[2]
BULLETIN = [sys.executable, "-c", "from bulletin.cli.main import main; main()"]


class StartedBoard:
    """Runs ``bulletin start`` in a directory."""

    def __init__(self, folder, *options):
        base = free_base_port()
        self.address = f"http://127.0.0.1:{base + WEB_PORT_OFFSET}"
        self.folder = folder
        self._output = folder / "output.txt"
        self._output.write_text("")
        words = ["start", "--servers", "1", "--base-port", str(base), *options]
        environment = os.environ | {"PYTHONPATH": str(ROOT), "XDG_CONFIG_HOME": str(folder)}
        self._process = Forked(words, folder, (self._output, self._output), environment, main)

    def setup_link(self):
        """Wait for the setup link that the board prints."""
        found = until(
            lambda: re.search(r"http://\S+#setup=[\w-]+(?=\s)", self._output.read_text()),
            self._output.read_text,
            WAIT_TIMEOUT_SECONDS,
        )
        return found[0]

    def stop(self):
        self._process.send_signal(signal.SIGTERM)
        self._process.wait(WAIT_TIMEOUT_SECONDS)
