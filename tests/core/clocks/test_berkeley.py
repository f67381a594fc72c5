from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import agreeing


class AgreeingGroupTests(SynchronousTestCase):
    def test_largest_group_of_agreeing_clocks_is_chosen(self):
        for clocks, group in (
            ([], []),
            ([5.0], [5.0]),
            ([0.0, 3600.0, 0.05], [0.0, 0.05]),
            ([9.0, 0.0, 9.05, 9.09], [9.0, 9.05, 9.09]),
            ([0.0, 0.08, 0.16, 0.17], [0.08, 0.16, 0.17]),
        ):
            self.assertEqual(sorted(agreeing(clocks)), group)

    def test_tie_goes_to_the_group_nearest_the_local_clock(self):
        self.assertEqual(agreeing([5.0, 0.3, -2.0]), [0.3])
