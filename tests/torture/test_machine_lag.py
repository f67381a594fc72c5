"""Tests for detecting stalls of the machine."""

from pathlib import Path

from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.machine_lag import AFTERMATH_SECONDS, BEAT_SECONDS, StallDetector


class StallDetectorTests(SynchronousTestCase):
    def test_late_heartbeats_are_recorded_as_stalls(self):
        clock = Clock()
        stall_detector = StallDetector(Path(self.mktemp()), clock.seconds)
        began = 0.0
        for took in (0.25, 0.3, 1.2, 3.25, 0.25):
            clock.advance(took)
            began = stall_detector.beat(began)
            self.assertEqual(began, clock.seconds())
        self.assertEqual(stall_detector.late, [(1.75, 5.0 + AFTERMATH_SECONDS)])
        self.assertAlmostEqual(stall_detector.slowest, 3.25 - BEAT_SECONDS)
        for begin, end, lost in (
            (0.0, 0.2, 0.0),
            (0.0, 0.5, 0.05),
            (0.5, 2.0, 0.05 + 0.95 + 3.0),
            (4.9, 9.0, 3.0),
            (5.0, 9.0, 0.0),
        ):
            self.assertAlmostEqual(stall_detector.lost(begin, end), lost, msg=str((begin, end)))

    def test_scratch_file_is_removed_on_stop(self):
        path = Path(self.mktemp())
        stall_detector = StallDetector(path)
        stall_detector.start()
        stall_detector.stop.set()
        stall_detector.join(30)
        self.assertFalse(stall_detector.is_alive() or path.exists())
