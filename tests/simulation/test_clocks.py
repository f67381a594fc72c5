"""Runs a few seeds of the clock simulation, and checks that it detects planted bugs."""

from statistics import fmean

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core import clocks
from bulletin.core.reference import clock_sync
from tests.equipment.simulation.clocks import ClockCluster, campaign

SECONDS = 60.0


class ClockTests(SynchronousTestCase):
    def test_simulated_clocks_agree_and_timestamps_stay_within_their_error_bounds(self):
        """Reproduce a failing seed with ``python -m tests.equipment.simulation.clocks --seeds N:N+1``."""
        clusters = list(campaign(range(4), 2 * SECONDS))
        self.assertTrue(any(cluster.options.lies for cluster in clusters))
        self.assertTrue(any(cluster.counts["outages"] for cluster in clusters))

    def test_same_seed_gives_the_same_run(self):
        first, second = ClockCluster(5, 40.0), ClockCluster(5, 40.0)
        first.run()
        second.run()
        self.assertEqual(
            (first.counts, first.disagreement, first.time.events),
            (second.counts, second.disagreement, second.time.events),
        )


class PlantedBugTests(SynchronousTestCase):
    """Each planted bug is detected by a seed that passes without it."""

    def fails(self, seed):
        try:
            ClockCluster(seed, SECONDS).run()
        except AssertionError:
            return True
        return False

    def test_simulation_passes_when_no_bug_is_planted(self):
        self.assertEqual([self.fails(seed) for seed in (*range(8), 30)], 9 * [False])

    def assertDetected(self):
        self.assertTrue(any(self.fails(seed) for seed in range(8)))

    def test_ignoring_clock_drift_is_detected(self):
        self.patch(clocks, "DRIFT_RATE_MAX", 0.0)
        self.assertDetected()

    def test_simulation_catches_error_bounds_that_omit_the_network_round_trip(self):
        self.patch(clock_sync._RoundTrip, "error", 0.0)
        self.assertDetected()

    def test_simulation_catches_error_bounds_that_omit_the_clock_correction_not_yet_applied(self):
        self.patch(clocks.CorrectedClock, "remaining_correction", lambda clock, now: 0.0)
        self.assertTrue(self.fails(30))

    def test_simulation_catches_clock_synchronization_that_includes_outliers_in_its_average(self):
        self.patch(clock_sync, "largest_agreeing_group", list)
        self.patch(clock_sync, "median", fmean)
        self.assertDetected()

    def test_simulation_catches_a_reference_service_that_adjusts_the_shared_time_too_fast(self):
        self.patch(clock_sync, "STEER_RATE_MAX", 0.01)
        self.assertDetected()

    def test_stepping_the_clock_instead_of_slewing_is_detected(self):
        correct = clocks.CorrectedClock._correct

        def jump(clock, difference, now):
            clock._in_use = False
            return correct(clock, difference, now)

        self.patch(clocks.CorrectedClock, "_correct", jump)
        self.assertDetected()
