"""Tests for the encoding and validation of frames between servers."""

import msgpack
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.wire.peers import KINDS, Frame, decode, encode

EXAMPLES = {int: 7, bytes: b"bytes", list: [b"an entry"]}


def frame(*messages: tuple) -> Frame:
    return Frame(b"c" * 16, b"s" * 16, b"r" * 16, 5, False, 9, b"d" * 32, [*messages])


class FrameTests(SynchronousTestCase):
    def test_every_message_kind_survives_a_round_trip(self) -> None:
        for kind, types in KINDS.items():
            fields = [EXAMPLES[field] for field in types]
            if kind in {"requests", "replies"}:
                fields = [[[b"id", 1, 4000, b"body"]]]
            sent = frame((kind, *fields))
            self.assertEqual([*map(tuple, decode(encode(sent)).messages)], sent.messages, kind)

    def test_frame_with_an_invalid_message_is_rejected(self) -> None:
        wrong = [
            ("unknown", 1),
            ("vote",),
            ("vote", -1),
            ("vote", 2**63),
            ("vote", True),
            ("vote", b"1"),
            ("requests", [b"an entry"]),
            ("requests", [[b"id", 1, b"body"]]),
            ("append", 1, 1, 1, 1, 1, 1, [5]),
            (),
        ]
        for message in wrong:
            with self.subTest(message):
                self.assertRaises(ValueError, decode, encode(frame(message)))

    def test_malformed_frame_is_rejected(self) -> None:
        good = msgpack.unpackb(encode(frame()))
        for index, other in ((0, b"short"), (3, -1), (4, 1), (6, b"no digest"), (7, {})):
            with self.subTest(index):
                self.assertRaises(
                    ValueError, decode, msgpack.packb([*good[:index], other, *good[index + 1 :]])
                )
        for data in (
            b"",
            b"\xc1",
            msgpack.packb([]),
            msgpack.packb(5),
            encode(frame())[:-1],
            encode(frame()) + b"x",
        ):
            with self.subTest(data):
                self.assertRaises(ValueError, decode, data)
