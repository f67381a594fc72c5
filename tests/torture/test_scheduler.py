"""Tests the check of what has become of scheduled posts."""

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.scheduler import Fates, check_fates

STOPPED = {"message": "a", "stopped": True}


class FateTests(SynchronousTestCase):
    def test_post_is_sent_once_or_stopped_with_a_note(self):
        for is_accepted, fates, violations in (
            (True, Fates(["a"], [], 0), 0),
            (True, Fates([], [STOPPED], 1), 0),
            (None, Fates([], [], 0), 0),
            (True, Fates([], [], 0), 1),
            (None, Fates(["a", "a"], [], 0), 1),
            (True, Fates(["a"], [STOPPED], 1), 1),
            (True, Fates([], [STOPPED], 0), 1),
            (False, Fates(["a"], [], 0), 1),
        ):
            self.assertEqual(len(check_fates({"a": is_accepted}, fates)), violations, fates)
