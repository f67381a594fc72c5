"""Tests for log positions."""

from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.interface import OFFSET_BITS, index_of, position_of
from tests.support.properties import given


class PositionTests(SynchronousTestCase):
    @given(st.integers(1, 2**47 - 1), st.integers(1, 2**OFFSET_BITS - 1))
    def test_command_position_encodes_its_log_entry_index_and_sorts_before_the_next_entry(
        self, index, offset
    ) -> None:
        """A position also fits in 63 bits."""
        position = position_of(index, offset)
        self.assertEqual(index_of(position), index)
        self.assertLess(position, position_of(index + 1, 1))
        self.assertLess(position, 2**63)
