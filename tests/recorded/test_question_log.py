"""A log of version 1.1.0 has the same effect on questions in this version."""

from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.recorded.question_log import replay


class ReplayTests(SynchronousTestCase):
    def test_every_command_leaves_the_recorded_digest(self):
        rows = [
            line.split() for line in Path(__file__).with_name("question_log.txt").read_text().splitlines()
        ]
        self.assertTrue(rows)
        self.assertEqual(list(replay(row[:3] for row in rows)), [row[3] for row in rows])
