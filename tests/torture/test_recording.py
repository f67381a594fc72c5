"""Tests for the recorded history of a campaign."""

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.recording import CONTENT_VIOLATIONS_MAX, Recording


class RecordTests(SynchronousTestCase):
    def test_longest_pause_is_the_largest_gap_between_acknowledgements(self):
        record = Recording()
        self.assertEqual(record.longest_pause(), float("inf"))
        record.acknowledged += [5.0, 1.0, 2.0]
        self.assertEqual(record.longest_pause(), 3.0)

    def test_number_of_content_violations_kept_is_bounded(self):
        record = Recording()
        for number in range(2 * CONTENT_VIOLATIONS_MAX):
            record.report_wrong_content(str(number))
        self.assertEqual(record.wrong, [str(number) for number in range(CONTENT_VIOLATIONS_MAX)])
