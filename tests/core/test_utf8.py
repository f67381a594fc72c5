"""Tests of cutting text to a limit in bytes."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.utf8 import decode_prefix


class PrefixTests(SynchronousTestCase):
    def test_a_limit_inside_a_character_leaves_that_character_out(self):
        prefixes = [decode_prefix("aé€🙂".encode(), limit) for limit in range(12)]
        self.assertEqual(prefixes, ["", *["a"] * 2, *["aé"] * 3, *["aé€"] * 4, *["aé€🙂"] * 2])
