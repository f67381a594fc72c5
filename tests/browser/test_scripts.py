"""The page's modules that need no browser, tested with Node's own runner."""

import shutil
import subprocess
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

NODE = shutil.which("node")


class ScriptTests(SynchronousTestCase):
    skip = None if NODE else "Debian's package nodejs is not installed"

    def test_unit_tests_pass(self):
        files = sorted((Path(__file__).parent / "unit").glob("*.test.js"))
        self.assertNotEqual(files, [])
        done = subprocess.run(
            [NODE, "--test", *files], capture_output=True, text=True, timeout=120, check=False
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
