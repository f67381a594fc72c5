"""Tests for the exhaustive search, on histories of a single read-write register."""

from typing import NamedTuple

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.linearizability.search import is_linearizable


class Call(NamedTuple):
    invoked: float
    returned: float
    writes: bool
    value: int


def register(state, call):
    if call.writes:
        return call.value
    return state if call.value == state else None


class SearchTests(SynchronousTestCase):
    def verdict(self, *calls):
        return is_linearizable([Call(*call) for call in calls], 0, register)

    def test_empty_history_is_linearizable(self):
        self.assertTrue(self.verdict())

    def test_read_after_a_completed_write_must_see_it(self):
        self.assertTrue(self.verdict((0, 1, True, 5), (2, 3, False, 5)))
        self.assertFalse(self.verdict((0, 1, True, 5), (2, 3, False, 0)))

    def test_overlapping_calls_may_take_effect_in_either_order(self):
        self.assertTrue(self.verdict((0, 3, True, 5), (1, 2, False, 0)))
        self.assertTrue(self.verdict((0, 3, True, 5), (1, 2, False, 5)))
        self.assertFalse(self.verdict((0, 9, True, 5), (1, 2, False, 5), (3, 4, False, 0)))

    def test_write_that_never_returned_is_optional_but_cannot_take_effect_before_its_invocation(self):
        never = float("inf")
        self.assertTrue(self.verdict((0, never, True, 5), (1, 2, False, 0), (3, 4, False, 5)))
        self.assertTrue(self.verdict((0, never, True, 5), (1, 2, False, 0)))
        self.assertFalse(self.verdict((5, never, True, 5), (1, 2, False, 5)))

    def test_read_of_a_value_that_none_of_eleven_concurrent_writes_wrote_is_not_linearizable(self):
        calls = [(0, 9, True, number) for number in range(1, 12)] + [(0, 9, False, 12)]
        self.assertFalse(self.verdict(*calls))
