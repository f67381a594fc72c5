"""Checks that the GitHub workflow is valid, and that it and the installer know the stages of ``.ci/run``."""

import re
import subprocess
import sys
from pathlib import Path

from ruamel.yaml import YAML
from twisted.trial.unittest import SynchronousTestCase

from tests.support.optional import BASH

ROOT = Path(__file__).parent.parent


class WorkflowTests(SynchronousTestCase):
    def test_workflow_matches_the_schema(self):
        checker = [sys.executable, "-m", "check_jsonschema", "--builtin-schema", "vendor.github-workflows"]
        done = subprocess.run([*checker, ROOT / ".github/workflows/ci.yml"], capture_output=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_workflow_runs_every_stage(self):
        usage = subprocess.check_output([BASH.path, ROOT / ".ci/run", "--help"], text=True)
        jobs = YAML(typ="safe").load(ROOT / ".github/workflows/ci.yml")["jobs"]
        in_matrix = jobs.pop("stages")["strategy"]["matrix"]["stage"]
        self.assertCountEqual([*in_matrix, *jobs], re.findall(r"^  (\w+)", usage, re.MULTILINE))


class InstallProgramsTests(SynchronousTestCase):
    def test_unknown_argument_is_refused(self):
        for argument, status in ("slwo", 2), ("--dry-run", 2), ("bare", 0):  # 'bare' needs no programs
            command = [BASH.path, ROOT / ".ci/install-programs", argument]
            self.assertEqual(subprocess.run(command, capture_output=True, check=False).returncode, status)
