"""Tests for the reference counting of cut links."""

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.network import CutCounts

AB, BA, AC = ("a", "b"), ("b", "a"), ("a", "c")


class CutsTests(SynchronousTestCase):
    def test_link_cut_twice_is_restored_only_after_both_cuts_end(self):
        cuts = CutCounts()
        self.assertEqual(cuts.add([AB, BA]), [AB, BA])
        self.assertEqual(cuts.add([AB, AC]), [AC])
        self.assertEqual(cuts.remove([AB, BA]), [BA])
        self.assertEqual(cuts.remove([AB, AC]), [AB, AC])
        self.assertEqual(cuts.add([AB]), [AB])

    def test_link_listed_twice_in_one_cut_is_cut_and_restored_once(self):
        cuts = CutCounts()
        self.assertEqual(cuts.add([AB, AB]), [AB])
        self.assertEqual(cuts.remove([AB, AB]), [AB])
