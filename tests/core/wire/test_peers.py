"""Tests for the encoding and validation of frames between servers."""

import msgpack
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.messages import (
    AppendAccepted,
    AppendEntries,
    AppendRejected,
    LeaderCheck,
    LeaderConfirmed,
    LogTrimmed,
    PreVoteGranted,
    PreVoteRequest,
    ReadIndexReply,
    ReadIndexRequest,
    StaleTerm,
    TimeoutNow,
    VoteGranted,
    VoteRequest,
)
from bulletin.core.wire.peers import (
    FIELD_TYPES,
    KINDS,
    AdminRequest,
    ForwardedReplies,
    ForwardedRequests,
    Frame,
    LeaderReply,
    MembershipRequest,
    PeerMessage,
    SnapshotData,
    SnapshotRequest,
    TrafficHandover,
    decode,
    encode,
)

EXAMPLES = {int: 7, bytes: b"bytes", bool: True, list: [b"h" * 32]}


def frame(*messages: PeerMessage) -> Frame:
    return Frame(b"c" * 16, b"s" * 16, b"r" * 16, 5, False, 9, b"d" * 32, [*messages])


def encoded_with(array: tuple) -> bytes:
    """Return an encoded frame whose only message is this array."""
    return msgpack.packb([*msgpack.unpackb(encode(frame()))[:-1], [array]])


class FrameTests(SynchronousTestCase):
    def test_every_message_kind_survives_a_round_trip(self) -> None:
        for kind, types in FIELD_TYPES.items():
            fields = [EXAMPLES[field] for field in types]
            if kind in {"requests", "replies"}:
                fields = [[[b"id", 1, 4000, b"body"]]]
            elif kind == "report":
                fields[-1] = [3, 4]
            elif kind == "online":
                fields = [["ana"]]
            sent = frame(KINDS[kind](*fields))
            self.assertEqual(decode(encode(sent)), sent, kind)

    def test_messages_are_encoded_exactly_as_in_earlier_versions(self) -> None:
        for array, message in (
            (("canvass", 1, 2, 3), PreVoteRequest(term=1, last_index=2, last_term=3)),
            (("support", 1), PreVoteGranted(term=1)),
            (("candidate", 1, 2, 3), VoteRequest(term=1, last_index=2, last_term=3)),
            (("vote", 1), VoteGranted(term=1)),
            (("appended", 1, 2), AppendAccepted(term=1, match=2)),
            (("refused", 1, 2), AppendRejected(term=1, match_hint=2)),
            (("far", 1, 2, 3), LogTrimmed(term=1, prev_index=2, prev_term=3)),
            (("lead", 1), TimeoutNow(term=1)),
            (("outdated", 1), StaleTerm(term=1)),
            (("question", 1, 2), ReadIndexRequest(term=1, request_id=2)),
            (("confirm", 1, 2), LeaderCheck(term=1, round=2)),
            (("confirmed", 1, 2), LeaderConfirmed(term=1, round=2)),
            (("answer", 1, 2, 3), ReadIndexReply(term=1, request_id=2, commit=3)),
            (("copy", 1, 2), SnapshotRequest(offset=1, index=2)),
            (
                ("append", 1, 2, 3, 4, 5, 6, [b"r"]),
                AppendEntries(
                    term=1, prev_index=2, prev_term=3, commit=4, acknowledged=5, trimmable=6, records=[b"r"]
                ),
            ),
            (("requests", [[b"i", 1, 2, b"b"]]), ForwardedRequests([[b"i", 1, 2, b"b"]])),
            (("replies", [[b"i", 1, 2, b"b"]]), ForwardedReplies([[b"i", 1, 2, b"b"]])),
            (("piece", b"c"), SnapshotData(chunk=b"c")),
            (("asked", 1, b"b"), MembershipRequest(request_id=1, body=b"b")),
            (("ordered", 1, b"b"), AdminRequest(request_id=1, body=b"b")),
            (("traffic", b"b"), TrafficHandover(body=b"b")),
            (("told", 1, b"b"), LeaderReply(request_id=1, body=b"b")),
        ):
            self.assertEqual(encode(frame(message)), encoded_with(array), array)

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
                self.assertRaises(ValueError, decode, encoded_with(message))

    def test_malformed_frame_is_rejected(self) -> None:
        good = msgpack.unpackb(encode(frame()))
        for index, other in ((0, b"short"), (3, -1), (4, 1), (6, b"no digest"), (7, 1), (8, {})):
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
