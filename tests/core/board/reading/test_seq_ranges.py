from itertools import product

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.reading.seq_ranges import union, without


class RangeTests(SynchronousTestCase):
    def test_removing_numbers_from_runs_equals_the_difference_of_sets(self):
        runs = range(1, 5), range(6, 7)
        for numbers in product(range(8), repeat=3):
            self.assertEqual(without(runs, numbers), union((), {1, 2, 3, 4, 6} - set(numbers)), numbers)
