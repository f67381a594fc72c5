"""Tests for the torture command: usage errors, exit statuses and short seeded campaigns."""

import json
import os
import subprocess
import sys
import tempfile
from contextlib import redirect_stderr
from io import StringIO
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.simulation.cli_support import INTERRUPTED
from tests.equipment.torture.command import SECONDS, main, parser
from tests.support.optional import ETCD, require

ROOT = Path(__file__).parent.parent.parent
CAMPAIGN_TIMEOUT_SECONDS = 240.0


def torture(*arguments, **environment):
    return subprocess.run(
        [sys.executable, "-m", "tests.equipment.torture", *arguments],
        capture_output=True,
        text=True,
        cwd=ROOT,
        env=os.environ | environment,
        check=False,
        timeout=CAMPAIGN_TIMEOUT_SECONDS,
    )


class OptionsTests(SynchronousTestCase):
    def test_usage_error_names_the_bad_argument_in_one_line(self):
        for arguments, words in (
            (["--faults", "kill,quake"], "quake"),
            (["--faults", ","], "kill, pause,"),
            (["--seconds", "soon"], "'soon'"),
            (["--minutes", "-1"], "'-1'"),
            (["--seconds", "nan"], "'nan'"),
            (["--servers", "9"], "1 to 7"),
            (["--seed", "x"], "'x'"),
            (["--loud"], "--loud"),
            (["--keep", str(ROOT)], str(ROOT)),
        ):
            with redirect_stderr(StringIO()) as errors:
                try:
                    status = main(arguments)
                except SystemExit as error:
                    status = error.code
            self.assertEqual(status, 2, arguments)
            self.assertIn(words, errors.getvalue())
            self.assertEqual(len(errors.getvalue().splitlines()), 1, errors.getvalue())

    def test_duration_is_given_in_minutes_or_seconds(self):
        for words, seconds in (([], SECONDS), (["--minutes", "3"], 180.0), (["--seconds", "9"], 9.0)):
            self.assertEqual(parser().parse_args(words).seconds, seconds)

    def test_torture_exits_with_status_2_if_a_chosen_fault_needs_more_servers(self):
        done = torture("--servers", "1", "--faults", "majority")
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("majority", done.stderr)


class CampaignTests(SynchronousTestCase):
    timeout = 300

    def test_short_campaign_passes_and_removes_its_files(self):
        """Faults that this machine cannot inject are skipped, and listed on standard error."""
        with tempfile.TemporaryDirectory(prefix="bulletin-torture-") as folder:
            done = torture("--seconds", "8", "--seed", "7", TMPDIR=folder)
            left = list(Path(folder).glob("bulletin-torture-*"))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(left, [])
        statistics = json.loads(done.stdout)
        self.assertEqual(statistics["broken"], 0)
        self.assertGreater(statistics["faults"], 0)
        self.assertGreater(statistics["posts"], 0)
        self.assertGreaterEqual(statistics["stored"], statistics["posts"])
        self.assertEqual(statistics["followed"], 2 * statistics["stored"])

    def test_short_campaign_passes_with_the_log_in_etcd(self):
        require(ETCD)
        faults = "kill,etcd-kill,etcd-pause,etcd-cut"
        done = torture("--log", "etcd", "--seconds", "8", "--seed", "7", "--faults", faults)
        self.assertEqual(done.returncode, 0, done.stderr)
        statistics = json.loads(done.stdout)
        self.assertGreater(statistics["faults"], 0)
        self.assertGreaterEqual(statistics["stored"], statistics["posts"])

    def test_sigterm_ends_the_campaign_and_removes_its_files(self):
        with tempfile.TemporaryDirectory(prefix="bulletin-torture-") as folder:
            process = subprocess.Popen(
                [sys.executable, "-m", "tests.equipment.torture", "--seed", "7"],
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                text=True,
                cwd=ROOT,
                env=os.environ | {"TMPDIR": folder},
                start_new_session=True,
            )
            self.addCleanup(process.kill)
            while "servers is up" not in (line := process.stderr.readline()):
                self.assertTrue(line, "it ended before the board was up")
            process.terminate()
            printed, errors = process.communicate(timeout=CAMPAIGN_TIMEOUT_SECONDS)
            left = list(Path(folder).glob("bulletin-torture-*"))
        self.assertEqual((process.returncode, printed, left), (INTERRUPTED, "", []), errors)
        self.assertNotIn("Traceback", errors)
