"""Runs the page's JavaScript unit tests, which need no browser, with Node. Each file is one test."""

import subprocess
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.support.optional import NODE

FILES = sorted((Path(__file__).parent / "unit").glob("*.test.js"))
assert FILES


class ScriptTests(SynchronousTestCase):
    def check(self, file):
        ended = subprocess.run([NODE.path, file], capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(ended.returncode, 0, ended.stdout + ended.stderr)


for _file in FILES:
    _name = _file.name.removesuffix(".test.js").replace("-", "_")
    setattr(ScriptTests, f"test_{_name}", lambda self, file=_file: self.check(file))
