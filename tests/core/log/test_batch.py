"""Bodies of entries: what goes in comes out."""

import msgpack
from hypothesis import given, settings, strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.interface import ENTRY_COMMANDS, decode_batch, encode_batch, split_batch

COMMANDS = st.lists(st.binary(max_size=300), min_size=1, max_size=100)


class BatchTests(SynchronousTestCase):
    @settings(deadline=None, max_examples=50, derandomize=True)
    @given(COMMANDS, st.integers(1, 1000))
    def test_round_trip(self, commands: list[bytes], bytes_max: int) -> None:
        """Divided among entries, all commands come out in order.  A part is within the bounds, or a single command."""
        parts = split_batch(commands, bytes_max)
        self.assertEqual(
            [command for part in parts for command in decode_batch(encode_batch(part))], commands
        )
        for part in parts:
            self.assertTrue(len(part) == 1 or sum(map(len, part)) <= bytes_max)
            self.assertLessEqual(len(part), ENTRY_COMMANDS)

    def test_earlier_versions_put_a_key_before_each_command(self) -> None:
        self.assertEqual(
            decode_batch(msgpack.packb([[b"k" * 16, b"one"], [b"l" * 16, b"two"]])), [b"one", b"two"]
        )
