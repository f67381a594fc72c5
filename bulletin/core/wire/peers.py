"""The messages between servers. One frame carries all messages for one peer from one reactor turn.

On the wire, a message is an array of its kind (see :data:`KINDS`) and its fields in order of declaration.
"""

from collections.abc import Sequence
from typing import Any, Final, get_origin

import attrs
import msgpack

from bulletin.core.board.hash_chain import HASH_BYTES
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.log import messages
from bulletin.core.log.membership import ID_BYTES
from bulletin.core.log.messages import LogMessage
from bulletin.core.value_class import value

NUMBER_MAX: Final = 2**63 - 1


@value
class ForwardedRequests:
    """Clients' requests that a follower forwards to the leader.

    :param requests: each has the fields of :class:`bulletin.core.wire.broker.ForwardedRequest`.
    """

    requests: list[Sequence[Any]]


@value
class ForwardedReplies:
    """Replies that the leader sends back through a follower, when the leader cannot reach the clients' broker.

    :param replies: each has the fields of :class:`bulletin.core.wire.broker.ForwardedReply`.
    """

    replies: list[Sequence[Any]]


@value
class SnapshotRequest:
    """Asks for the chunk at ``offset`` of a snapshot that covers the log at least up to ``index``."""

    offset: int
    index: int


@value
class SnapshotData:
    """Carries an encoded :class:`bulletin.core.store.snapshots.SnapshotChunk`."""

    chunk: bytes


@value
class MembershipRequest:
    """An administrator's membership query or change, forwarded to the leader."""

    request_id: int
    body: bytes


@value
class AdminRequest:
    """A write from a follower's control socket, forwarded to the leader."""

    request_id: int
    body: bytes


@value
class LeaderReply:
    """Answers a :class:`MembershipRequest` or an :class:`AdminRequest`."""

    request_id: int
    body: bytes


PeerMessage = (
    LogMessage
    | ForwardedRequests
    | ForwardedReplies
    | SnapshotRequest
    | SnapshotData
    | MembershipRequest
    | AdminRequest
    | LeaderReply
)

KINDS: Final[dict[str, type]] = {
    "canvass": messages.PreVoteRequest,
    "support": messages.PreVoteGranted,
    "candidate": messages.VoteRequest,
    "vote": messages.VoteGranted,
    "append": messages.AppendEntries,
    "appended": messages.AppendAccepted,
    "refused": messages.AppendRejected,
    "far": messages.LogTrimmed,
    "lead": messages.TimeoutNow,
    "outdated": messages.StaleTerm,
    "question": messages.ReadIndexRequest,
    "confirm": messages.LeaderCheck,
    "confirmed": messages.LeaderConfirmed,
    "answer": messages.ReadIndexReply,
    "requests": ForwardedRequests,
    "replies": ForwardedReplies,
    "copy": SnapshotRequest,
    "piece": SnapshotData,
    "asked": MembershipRequest,
    "ordered": AdminRequest,
    "told": LeaderReply,
}
"""Maps each message type's name on the wire to its class.

The names must not change, because old and new servers exchange messages during an upgrade.
"""

KIND_OF: Final = {cls: kind for kind, cls in KINDS.items()}

FIELD_TYPES: Final = {
    kind: tuple(get_origin(field.type) or field.type for field in attrs.fields(cls))
    for kind, cls in KINDS.items()
}

_FORWARDED_TYPES: Final = [bytes, int, int, bytes]


@value
class Frame:
    """All messages that one server sends to another in one iteration of the event loop.

    :param should_step_down: whether the sender is unfit to lead: its disk is full, it is shutting down, or it
        is connected to no broker.
    :param entry: the log index at which servers compare hashes of their state to detect divergence, or 0 if
        there is nothing to compare.
    :param digest: the hash of the sender's state at that index.
    """

    cluster: bytes
    sender: bytes
    receiver: bytes
    clock: int
    should_step_down: bool
    entry: int
    digest: bytes
    messages: list[PeerMessage]


def encode(frame: Frame) -> bytes:
    packed: bytes = msgpack.packb(
        (
            frame.cluster,
            frame.sender,
            frame.receiver,
            frame.clock,
            frame.should_step_down,
            frame.entry,
            frame.digest,
            [_to_array(message) for message in frame.messages],
        )
    )
    return packed


def decode(data: bytes) -> Frame:
    """Decode a frame.

    :raises ValueError: the bytes are not a valid frame.
    """
    try:
        fields = msgpack.unpackb(data, max_map_len=0, max_ext_len=0)
        cluster, sender, receiver, clock, should_step_down, entry, digest, arrays = fields
        has_types = [*map(type, fields)] == [bytes, bytes, bytes, int, bool, int, bytes, list]
        has_sizes = [*map(len, (cluster, sender, receiver))] == [ID_BYTES] * 3
        is_valid = has_types and has_sizes and len(digest) in {0, HASH_BYTES}
        if not (is_valid and 0 <= clock <= CLOCK_MAX and 0 <= entry <= NUMBER_MAX):
            raise ValueError("invalid fields")
        decoded = [_from_array(*array) for array in arrays]
    except (TypeError, KeyError, msgpack.UnpackException) as error:
        raise ValueError(f"invalid frame: {error}") from error
    return Frame(cluster, sender, receiver, clock, should_step_down, entry, digest, decoded)


def _to_array(message: PeerMessage) -> list[Any]:
    return [KIND_OF[type(message)], *[getattr(message, name) for name in message.__match_args__]]


def _from_array(kind: str, *fields: Any) -> PeerMessage:
    types = FIELD_TYPES[kind]
    if tuple(map(type, fields)) != types:
        raise ValueError(f"invalid fields in {kind}")
    for field in fields:
        if type(field) is int and not 0 <= field <= NUMBER_MAX:
            raise ValueError(f"invalid number in {kind}")
    if types[-1] is list:
        for item in fields[-1]:
            if type(item) is not bytes if kind == "append" else [*map(type, item)] != _FORWARDED_TYPES:
                raise ValueError(f"invalid list in {kind}")
    message: PeerMessage = KINDS[kind](*fields)
    return message
