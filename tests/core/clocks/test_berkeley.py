from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.clocks import largest_agreeing_group


class AgreeingGroupTests(SynchronousTestCase):
    def test_largest_group_of_agreeing_clocks_is_chosen(self):
        for clocks, group in (
            ([], []),
            ([5.0], [5.0]),
            ([0.0, 3600.0, 0.05], [0.0, 0.05]),
            ([9.0, 0.0, 9.05, 9.09], [9.0, 9.05, 9.09]),
            ([0.0, 0.08, 0.16, 0.17], [0.08, 0.16, 0.17]),
        ):
            self.assertEqual(sorted(largest_agreeing_group(clocks)), group)

    def test_tie_goes_to_the_group_nearest_the_local_clock(self):
        self.assertEqual(largest_agreeing_group([5.0, 0.3, -2.0]), [0.3])
