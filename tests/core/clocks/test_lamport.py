"""Tests for the Lamport clock."""

from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import LamportClock
from bulletin.core.limits import CLOCK_JUMP_MAX, CLOCK_MAX
from tests.support.properties import given


class LamportClockTests(SynchronousTestCase):
    def test_clock_starts_at_zero_or_the_given_value(self):
        self.assertEqual(LamportClock().value, 0)
        self.assertEqual(LamportClock(41).tick(), 42)

    def test_each_tick_increments_the_clock(self):
        clock = LamportClock()
        self.assertEqual([clock.tick(), clock.tick(), clock.value], [1, 2, 2])

    def test_receive_takes_the_maximum(self):
        clock = LamportClock(10)
        clock.receive(7)
        self.assertEqual(clock.value, 10)
        clock.receive(10)
        self.assertEqual(clock.value, 10)
        clock.receive(25)
        self.assertEqual((clock.value, clock.tick()), (25, 26))

    def test_message_without_a_clock_is_ignored(self):
        clock = LamportClock(10)
        clock.receive(None)
        self.assertEqual(clock.value, 10)

    def test_received_clock_too_far_ahead_is_ignored(self):
        clock = LamportClock(10)
        clock.receive(10 + CLOCK_JUMP_MAX + 1)
        clock.receive(CLOCK_MAX)
        self.assertEqual(clock.value, 10)
        clock.receive(10 + CLOCK_JUMP_MAX)
        self.assertEqual(clock.value, 10 + CLOCK_JUMP_MAX)

    def test_received_clock_above_half_the_maximum_is_ignored(self):
        clock = LamportClock(CLOCK_MAX // 2 - 1)
        clock.receive(CLOCK_MAX // 2 + 1)
        self.assertEqual(clock.value, CLOCK_MAX // 2 - 1)
        clock.receive(CLOCK_MAX // 2)
        self.assertEqual(clock.value, CLOCK_MAX // 2)

    def test_restore_jumps_forward_by_any_amount_but_never_back(self):
        clock = LamportClock(3)
        clock.restore(2**40)
        clock.restore(5)
        self.assertEqual(clock.value, 2**40)

    def test_joining_a_cluster_adopts_its_clock_even_if_that_is_far_ahead(self):
        clock = LamportClock(3)
        clock.join(2**40)
        clock.join(5)
        clock.join(None)
        self.assertEqual(clock.value, 2**40)

    def test_joining_a_cluster_ignores_its_clock_if_that_exceeds_half_the_largest_legal_value(self):
        clock = LamportClock(3)
        clock.join(CLOCK_MAX)
        self.assertEqual(clock.value, 3)

    @given(st.lists(st.none() | st.integers(0, 200), max_size=30))
    def test_sent_clock_exceeds_all_clocks_seen_before(self, clocks):
        clock = LamportClock()
        seen = [0]
        for received in clocks:
            clock.receive(received)
            seen.append(received or 0)
            sent = clock.tick()
            self.assertGreater(sent, max(seen))
            seen.append(sent)
