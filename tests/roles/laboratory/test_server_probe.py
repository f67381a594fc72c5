"""A server's clock faults, and the events that are derived from its log."""

import itertools

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.roles.laboratory.server_probe import Skew, transitions


def state(term, leader, vote, terms, commit):
    last = len(terms)
    return {
        "term": term,
        "leader": leader,
        "vote": vote,
        "terms": terms,
        "last": last,
        "synced": last,
        "commit": commit,
    }


class TransitionTests(SynchronousTestCase):
    def kinds(self, *states):
        pairs = itertools.pairwise(states)
        return [event["kind"] for old, new in pairs for event in transitions("a", old, new, old["last"] + 1)]

    def test_a_follower_becomes_the_leader(self):
        kinds = self.kinds(
            state(2, "b", "b", [2], 1),
            state(2, None, "b", [2], 1),
            state(3, None, "a", [2], 1),
            state(3, "a", "a", [2, 3], 2),
        )
        self.assertEqual(kinds, ["timeout", "candidate", "elected", "written", "synced", "committed"])

    def test_a_deposed_leader_discards_what_only_it_has(self):
        old, new = state(2, "a", "a", [2, 2, 2], 1), state(3, "b", None, [2, 3], 1)
        events = [(event["kind"], event.get("entry")) for event in transitions("a", old, new, 2)]
        self.assertEqual(events, [("deposed", None), ("follows", None), ("discarded", 2)])


class ClockTests(SynchronousTestCase):
    def test_a_clock_stays_ahead_until_it_is_repaired_and_then_slews_back(self):
        skew = Skew(0.0)
        self.assertEqual(skew.change(1.0, ahead=True, fast=False), 5.0)
        self.assertEqual(skew.read(60.0), 5.0)
        self.assertEqual(skew.change(60.0, ahead=False, fast=False), 0.0)
        self.assertEqual([round(skew.read(time), 6) for time in (61.0, 65.0, 70.0)], [4.1, 0.5, 0.0])

    def test_a_fast_clock_gains_on_top_of_the_options(self):
        skew = Skew(0.0, offset=-3.0, drift=0.001)
        skew.change(0.0, ahead=False, fast=True)
        self.assertAlmostEqual(skew.read(100.0), -3.0 + 0.1 + 2.0)

    def test_disturbing_a_clock_keeps_its_pending_correction(self):
        clock = CorrectedClock(Instant(0.0, 1000.0))
        clock.mark_in_use()
        clock.steer(-2.0, Instant(0.0, 1000.0))
        clock.disturb(Instant(1.0, 1001.0), 5.0, 0.0)
        self.assertAlmostEqual(clock.correction(Instant(10.0, 1010.0)), 3.0)
