"""Tests for the encoding of commands in log entries."""

import msgpack
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.interface import ENTRY_COMMANDS_MAX, decode_batch, encode_batch, split_batch
from tests.support.properties import given, settings

COMMANDS = st.lists(st.binary(max_size=300), min_size=1, max_size=100)


class BatchTests(SynchronousTestCase):
    @settings(max_examples=50)
    @given(COMMANDS, st.integers(1, 1000))
    def test_split_batches_keep_the_command_order_and_respect_the_limits(
        self, commands: list[bytes], bytes_max: int
    ) -> None:
        """Only a batch with a single command may exceed the size limit."""
        parts = split_batch(commands, bytes_max)
        self.assertEqual(
            [command for part in parts for command in decode_batch(encode_batch(part))], commands
        )
        for part in parts:
            self.assertTrue(len(part) == 1 or sum(map(len, part)) <= bytes_max)
            self.assertLessEqual(len(part), ENTRY_COMMANDS_MAX)

    def test_legacy_batch_with_a_key_before_each_command_is_decoded(self) -> None:
        self.assertEqual(
            decode_batch(msgpack.packb([[b"k" * 16, b"one"], [b"l" * 16, b"two"]])), [b"one", b"two"]
        )
