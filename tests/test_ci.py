"""Checks that the GitHub workflow runs every stage of ``.ci/run``."""

import re
import subprocess
from pathlib import Path

from ruamel.yaml import YAML
from twisted.trial.unittest import SynchronousTestCase

from tests.support.optional import BASH

ROOT = Path(__file__).parent.parent


class WorkflowTests(SynchronousTestCase):
    def test_workflow_runs_every_stage(self):
        usage = subprocess.check_output([BASH.path, ROOT / ".ci/run", "--help"], text=True)
        jobs = YAML(typ="safe").load(ROOT / ".github/workflows/ci.yml")["jobs"]
        in_matrix = jobs.pop("stages")["strategy"]["matrix"]["stage"]
        self.assertCountEqual([*in_matrix, *jobs], re.findall(r"^  (\w+)", usage, re.MULTILINE))
