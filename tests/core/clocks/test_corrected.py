from math import isfinite

from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import (
    DRIFT_RATE_MAX,
    FIRST_SLEW_SECONDS_MAX,
    FREE_RUNNING_AFTER_SECONDS,
    SECONDS_MAX,
    SLEW_RATE,
    STEP_THRESHOLD_SECONDS,
    CorrectedClock,
    Instant,
    Measurement,
    SyncState,
)
from tests.support.properties import given, settings

WALL = 1.7e9


def at(seconds, wall=None):
    return Instant(seconds, WALL + seconds if wall is None else wall)


def adjust(clock, seconds, difference, error=0.0001, source=0):
    """Adjust the clock with a measurement that puts the board's time ``difference`` seconds ahead of it."""
    now = at(seconds)
    return clock.adjust(Measurement(seconds, clock.read(now) + difference, error, source), now)


class ReadingTests(SynchronousTestCase):
    def test_wall_clock_jumps_do_not_move_the_corrected_clock(self):
        clock = CorrectedClock(Instant(10.0, 1000.0))
        self.assertEqual(clock.read(Instant(13.0, 900.0)), 1003.0)
        self.assertEqual(clock.read(Instant(14.0, 9000.0)), 1004.0)

    def test_artificial_offset_and_drift_are_applied(self):
        clock = CorrectedClock(Instant(10.0, 1000.0), offset=-2.5, drift_ppm=500.0)
        self.assertEqual(clock.read(Instant(10.0, 1000.0)), 997.5)
        self.assertAlmostEqual(clock.correction(Instant(1010.0, 2000.0)), -2.0)

    def test_clock_is_unsynchronized_until_adjusted_and_free_running_once_adjustments_stop(self):
        clock = CorrectedClock(at(0.0))
        self.assertIs(clock.state(at(1e6)), SyncState.NEVER)
        self.assertIsNone(clock.error_bound(at(1e6)))
        adjust(clock, 0.0, 0.0)
        self.assertIs(clock.state(at(FREE_RUNNING_AFTER_SECONDS - 0.1)), SyncState.IN_STEP)
        self.assertIs(clock.state(at(FREE_RUNNING_AFTER_SECONDS)), SyncState.FREE)


class AdjustmentTests(SynchronousTestCase):
    def setUp(self):
        self.clock = CorrectedClock(at(0.0))
        adjust(self.clock, 0.0, 0.0)

    def test_first_adjustment_steps_the_clock(self):
        clock = CorrectedClock(at(0.0), offset=5.0)
        self.assertTrue(adjust(clock, 1.0, -5.0))
        self.assertAlmostEqual(clock.correction(at(1.0)), 0.0)
        self.assertEqual((clock.steps, clock.remaining_correction(at(1.0)), clock.jumped_at), (1, 0.0, 1.0))
        self.assertAlmostEqual(clock.stepped, -5.0, 6)

    def test_clock_marked_as_in_use_is_corrected_gradually_instead_of_jumping_back(self):
        clock = CorrectedClock(at(0.0), offset=5.0)
        clock.mark_in_use()
        adjust(clock, 1.0, -5.0)
        self.assertEqual(clock.steps, 0)
        self.assertAlmostEqual(clock.read(at(1.0)), WALL + 6.0)
        self.assertAlmostEqual(clock.remaining_correction(at(1.0)), -5.0, 5)

    def test_small_adjustments_after_the_first_one_slew_the_clock(self):
        for difference in (0.5, -0.5):
            clock = CorrectedClock(at(0.0))
            adjust(clock, 0.0, 0.0)
            adjust(clock, 10.0, difference)
            moved = SLEW_RATE * difference
            self.assertAlmostEqual(clock.correction(at(10.0)), 0.0, 6)
            self.assertAlmostEqual(clock.correction(at(10.5)), moved, 6)
            self.assertAlmostEqual(clock.remaining_correction(at(10.5)), difference - moved, 6)
            self.assertAlmostEqual(clock.correction(at(11.0)), difference, 6)
            self.assertEqual(clock.remaining_correction(at(11.0)), 0.0)

    def test_clock_far_behind_is_stepped_forward(self):
        """This happens when a virtual machine was paused, or the board's time was set forward."""
        adjust(self.clock, 10.0, 3600.0)
        self.assertAlmostEqual(self.clock.correction(at(10.0)), 3600.0, 5)
        self.assertEqual(self.clock.steps, 2)

    def test_delay_in_applying_a_measurement_does_not_change_the_correction(self):
        now = at(10.0)
        self.clock.adjust(Measurement(10.0, self.clock.read(now) + 0.05, 0.0001), at(10.7))
        self.assertAlmostEqual(self.clock.remaining_correction(at(10.7)), 0.05, 5)

    def test_error_bound_sums_measurement_error_drift_and_remaining_correction(self):
        adjust(self.clock, 10.0, 0.5, error=0.003)
        self.assertAlmostEqual(self.clock.error_bound(at(10.0)), 0.003 + 0.5, 5)
        self.assertAlmostEqual(self.clock.error_bound(at(110.0)), 0.003 + 100 * DRIFT_RATE_MAX, 5)

    def test_imprecise_measurement_does_not_replace_a_precise_one(self):
        before = self.clock.error_bound(at(2.0))
        self.assertFalse(adjust(self.clock, 2.0, 0.015, error=0.02))
        self.assertEqual(self.clock.error_bound(at(2.0)), before)
        self.assertEqual(self.clock.remaining_correction(at(2.0)), 0.0)

    def test_imprecise_measurement_is_used_if_the_precise_one_disagrees_is_old_or_had_another_source(
        self,
    ):
        old = 0.0199 / DRIFT_RATE_MAX
        for seconds, difference, source in ((2.0, 0.025, 0), (old + 1.0, 0.015, 0), (2.0, 0.015, 1)):
            self.setUp()
            self.assertTrue(adjust(self.clock, seconds, difference, error=0.02, source=source))

    def test_measurement_with_a_non_finite_or_huge_time_or_a_nan_error_raises_value_error(self):
        for time in (float("nan"), float("inf"), 1e12):
            self.assertRaises(ValueError, self.clock.adjust, Measurement(1.0, time, 0.0), at(1.0))
        self.assertRaises(ValueError, self.clock.adjust, Measurement(1.0, WALL, float("nan")), at(1.0))
        self.assertEqual(self.clock.read(at(2.0)), WALL + 2.0)


class PropertyTests(SynchronousTestCase):
    @settings(max_examples=200)
    @given(
        st.floats(-200, 200),
        st.floats(-10, 10),
        st.lists(st.tuples(st.floats(0.5, 30), st.floats(1e-5, 0.1), st.floats(-1, 1)), max_size=40),
    )
    def test_actual_error_never_exceeds_the_error_bound(self, drift, offset, rounds):
        """The wall clock stands for the board's time, and each measurement is off by up to its stated error."""
        clock = CorrectedClock(at(0.0), offset, drift)
        seconds = 0.0
        for wait, error, share in rounds:
            seconds += wait
            now = at(seconds)
            bound = clock.error_bound(now)
            if bound is not None:
                self.assertLessEqual(abs(clock.correction(now)), bound + 1e-6)
            clock.adjust(Measurement(seconds, now.wall + share * error, error), now)
            self.assertLessEqual(abs(clock.correction(now)), clock.error_bound(now) + 1e-6)

    @settings(max_examples=300)
    @given(
        st.floats(-500, 500),
        st.lists(
            st.tuples(
                st.sampled_from([0.0, 1e-9, 1e-6, 0.02, 1.0, 40.0, 1e5]),
                st.one_of(
                    st.none(),
                    st.floats(-1, 1),
                    st.floats(-1e5, 1e5),
                    st.floats(-SECONDS_MAX, SECONDS_MAX),
                    st.floats(),
                ),
                st.floats(-100.0, 0.0),
                st.one_of(st.floats(0, 0.01), st.floats(0, SECONDS_MAX), st.floats()),
                st.integers(0, 2),
            ),
            max_size=30,
        ),
    )
    def test_clock_never_runs_backwards_whatever_the_measurements(self, drift, steps):
        """The measurements may be contradictory, old or absurd. Only the first may correct a wrong date."""
        clock = CorrectedClock(at(1000.0), offset=3.0, drift_ppm=drift)
        clock.mark_in_use()
        seconds, before = 1000.0, clock.read(at(1000.0))
        for wait, difference, age, error, source in steps:
            seconds += wait
            now = at(seconds)
            jumps, is_unset = clock.steps, clock.error_bound(now) is None
            time = clock.read(now)
            self.assertLessEqual(before, time)
            if difference is not None:
                try:
                    clock.adjust(Measurement(seconds + age, time + difference, error, source), now)
                except ValueError:
                    self.assertFalse(abs(time + difference) <= SECONDS_MAX and error >= 0.0)
            before, bound = clock.read(now), clock.error_bound(now)
            self.assertTrue(
                before == time
                or (clock.steps > jumps and before > time + STEP_THRESHOLD_SECONDS / 2)
                or (is_unset and before < time - FIRST_SLEW_SECONDS_MAX)
            )
            self.assertTrue(bound is None or bound >= 0.0)
            self.assertTrue(isfinite(before) and isfinite(clock.remaining_correction(now)))
