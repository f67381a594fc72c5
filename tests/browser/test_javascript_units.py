"""Runs the page's JavaScript unit tests, which need no browser, with Node."""

import subprocess
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.support.optional import NODE


class ScriptTests(SynchronousTestCase):
    def test_javascript_unit_tests_pass(self):
        files = sorted((Path(__file__).parent / "unit").glob("*.test.js"))
        self.assertNotEqual(files, [])
        # One timeout per file: it names the file that hangs, and does not tighten as files are added.
        results = [
            subprocess.run([NODE.path, file], capture_output=True, text=True, timeout=120, check=False)
            for file in files
        ]
        failures = [f"{each.args[1]}\n{each.stdout}{each.stderr}" for each in results if each.returncode]
        if failures:
            self.fail("\n".join(failures))
