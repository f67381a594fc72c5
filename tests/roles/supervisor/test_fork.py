import os
import subprocess
import sys
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

SCRIPT = """
import os
from pathlib import Path
from twisted.internet import reactor
from bulletin.roles.supervisor.fork import run_role
run_role(lambda: None, reactor, "broker", ["bulletin-broker", "--servers=given:x"], Path("log"))
"""


class RunTests(SynchronousTestCase):
    def test_forked_role_ignores_inherited_options_and_writes_its_own_log(self):
        """The test uses a subprocess, because `run_role` resets the global reactor."""
        folder = Path(self.mktemp()).absolute()
        folder.mkdir()
        line = [sys.executable, "-c", SCRIPT]
        environment = os.environ | {"BULLETIN_CLIENTS": "inherited:x"}
        done = subprocess.run(line, capture_output=True, check=False, cwd=folder, env=environment)
        self.assertEqual((done.returncode, done.stdout, done.stderr), (1, b"", b""))
        log = (folder / "log").read_text()
        self.assertIn("given:x", log)
        self.assertNotIn("inherited:x", log)
