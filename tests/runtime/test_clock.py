"""Tests for the steady clock, on a simulated machine whose clocks an NTP client slews."""

import time
from functools import partial

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import CorrectedClock, Instant, Measurement
from bulletin.runtime.clock import SteadyClock

WALL = 1.7e9
ROUND_TRIP_ERROR = 0.0002
CORRECTION = 0.1
"""The offset in seconds that NTP corrects. As with systemd-timesyncd, an eighth of the rest goes each second."""


class FakeSystemClocks:
    """Simulates Linux's clocks. Each read takes a moment, and the process may be preempted right after it."""

    def __init__(self):
        self.awake = 1000.0
        self.slept = 50.0
        self.interrupted = 0.0

    def corrected(self):
        return CORRECTION * (1.0 - (7 / 8) ** max(0.0, self.awake - 1010.0))

    def read(self, clock):
        reading = {
            time.CLOCK_MONOTONIC_RAW: self.awake,
            time.CLOCK_MONOTONIC: self.awake + self.corrected(),
            time.CLOCK_BOOTTIME: self.awake + self.corrected() + self.slept,
            time.CLOCK_REALTIME: WALL + self.awake + self.corrected() + self.slept,
        }[clock]
        self.awake += 1e-7 + self.interrupted
        return reading


class SteadyClockTests(SynchronousTestCase):
    def setUp(self):
        self.machine = FakeSystemClocks()
        self.steady = SteadyClock(self.machine.read)

    def count_bound_violations(self, monotonic):
        """Count the readings of a server's clock that exceed their error bound, given an exact reference."""

        def now():
            return Instant(monotonic(), machine.read(time.CLOCK_REALTIME))

        machine, violations = self.machine, 0
        clock = CorrectedClock(now())
        for step in range(1200):
            board, at = WALL + machine.awake, now()
            if step % 20 == 0:
                clock.adjust(Measurement(at.monotonic, board, ROUND_TRIP_ERROR), at)
            violations += abs(clock.read(at) - board) > clock.error_bound(at)
            machine.awake += 0.1
        return violations

    def test_timestamp_error_bounds_hold_while_ntp_slews_the_system_clock(self):
        self.assertEqual(self.count_bound_violations(self.steady), 0)

    def test_timestamps_based_on_clock_boottime_would_exceed_their_error_bounds_while_ntp_slews(self):
        self.assertGreater(self.count_bound_violations(partial(self.machine.read, time.CLOCK_BOOTTIME)), 100)

    def test_steady_clock_advances_during_suspend(self):
        before = self.steady()
        self.machine.slept += 3600.0
        self.assertAlmostEqual(self.steady() - before, 3600.0, 3)

    def test_steady_clock_never_goes_back_when_the_process_is_preempted(self):
        before = self.steady()
        for interrupted in (0.0, 0.05, 0.0, 3.0, 0.0, 0.0):
            self.machine.interrupted = interrupted
            reading = self.steady()
            self.assertGreaterEqual(reading, before)
            self.assertLessEqual(reading, self.machine.awake + self.machine.slept)
            before = reading

    def test_steady_clock_tracks_the_real_time_since_boot(self):
        steady = SteadyClock()
        first = steady()
        self.assertLessEqual(first, steady())
        since_boot = time.clock_gettime(time.CLOCK_BOOTTIME)
        self.assertLess(abs(first - since_boot), 1.0 + 0.001 * since_boot)
