"""The clock that processes wait by, on a simulated machine whose clocks an NTP client corrects."""

import time
from functools import partial

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import CorrectedClock, Instant, Measured
from bulletin.runtime.service import SteadyClock

WALL = 1.7e9
ROUND_TRIP_ERROR = 0.0002
CORRECTION = 0.1
"""Seconds that the NTP client corrects, as systemd-timesyncd does: the kernel takes an eighth of the rest in each second."""


class Machine:
    """Linux' clocks.  Reading one takes a moment, and sometimes the process is interrupted right after."""

    def __init__(self):
        self.awake = 1000.0
        self.slept = 50.0
        self.interrupted = 0.0

    def corrected(self):
        return CORRECTION * (1.0 - (7 / 8) ** max(0.0, self.awake - 1010.0))

    def read(self, clock):
        shown = {
            time.CLOCK_MONOTONIC_RAW: self.awake,
            time.CLOCK_MONOTONIC: self.awake + self.corrected(),
            time.CLOCK_BOOTTIME: self.awake + self.corrected() + self.slept,
            time.CLOCK_REALTIME: WALL + self.awake + self.corrected() + self.slept,
        }[clock]
        self.awake += 1e-7 + self.interrupted
        return shown


class SteadyClockTests(SynchronousTestCase):
    def setUp(self):
        self.machine = Machine()
        self.steady = SteadyClock(self.machine.read)

    def outside(self, monotonic):
        """How many of the times of a server's clock were outside of their bounds.  The reference's own clock is right."""

        def now():
            return Instant(monotonic(), machine.read(time.CLOCK_REALTIME))

        machine, outside = self.machine, 0
        clock = CorrectedClock(now())
        for step in range(1200):
            board, at = WALL + machine.awake, now()
            if step % 20 == 0:
                clock.adjust(Measured(at.monotonic, board, ROUND_TRIP_ERROR), at)
            outside += abs(clock.read(at) - board) > clock.bound(at)
            machine.awake += 0.1
        return outside

    def test_times_stay_within_their_bounds_while_ntp_corrects_the_machine(self):
        self.assertEqual(self.outside(self.steady), 0)

    def test_which_they_do_not_by_the_clock_that_ntp_corrects(self):
        self.assertGreater(self.outside(partial(self.machine.read, time.CLOCK_BOOTTIME)), 100)

    def test_it_goes_on_while_the_machine_sleeps(self):
        before = self.steady()
        self.machine.slept += 3600.0
        self.assertAlmostEqual(self.steady() - before, 3600.0, 3)

    def test_it_never_goes_back_when_the_process_is_interrupted(self):
        before = self.steady()
        for interrupted in (0.0, 0.05, 0.0, 3.0, 0.0, 0.0):
            self.machine.interrupted = interrupted
            shown = self.steady()
            self.assertGreaterEqual(shown, before)
            self.assertLessEqual(shown, self.machine.awake + self.machine.slept)
            before = shown

    def test_the_system_has_such_clocks(self):
        steady = SteadyClock()
        first = steady()
        self.assertLessEqual(first, steady())
        since_boot = time.clock_gettime(time.CLOCK_BOOTTIME)
        self.assertLess(abs(first - since_boot), 1.0 + 0.001 * since_boot)
