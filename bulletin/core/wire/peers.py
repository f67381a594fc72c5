"""The messages between servers. One frame carries all messages for one peer from one reactor turn.

On the wire, a message is an array of its kind (see :data:`KINDS`) and its fields in order of declaration.
"""

from collections.abc import Callable, Sequence
from typing import Any, Final, get_origin

import attrs
import msgpack

from bulletin.core.board.content.hash_chain import HASH_BYTES
from bulletin.core.codec import pack
from bulletin.core.limits import CLOCK_MAX, PIECE_BYTES
from bulletin.core.log import messages
from bulletin.core.log.membership import ID_BYTES
from bulletin.core.log.messages import LogMessage
from bulletin.core.value_class import value
from bulletin.core.wire.pacing import CHUNK_PIECES_MAX

NUMBER_MAX: Final = 2**63 - 1

REPORTED_FILES_MAX: Final = 500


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


@value
class TrafficHandover:
    """A former leader's counts of the busiest accounts' writes, for the new leader."""

    body: bytes


@value
class UsersOnline:
    """Tells the other servers which users have just said that they are online.

    It is for a board that doesn't publish who is online.
    """

    users: list[str]


@value
class BlobOffer:
    """The leader asks a server to fetch, reserve and sync the blobs of an upload."""

    number: int
    hashes: list[bytes]


@value
class BlobOfferReply:
    """Answers a :class:`BlobOffer`.

    :param is_stored: False if the server's disk has no room for the blobs.
    """

    number: int
    is_stored: bool


@value
class BlobRequest:
    """Asks a server for blobs."""

    number: int
    hashes: list[bytes]


@value
class BlobData:
    """Answers a :class:`BlobRequest` with the contents of those blobs that the server has."""

    number: int
    blobs: list[bytes]


@value
class BlobReport:
    """Tells the leader which blobs a server lacks.

    :param settled: up to this log index, the server has every blob except those that no peer has supplied.
    :param lost: a hash over those exceptions; empty if there are none.
    :param incomplete: the number of files of which the server lacks a blob.
    :param location: names the shared store that the server uses; empty if there is none.
    :param files: the lowest stream numbers of the incomplete files, up to :data:`REPORTED_FILES_MAX`.
    """

    settled: int
    lost: bytes
    incomplete: int
    location: bytes
    files: list[int]


BlobMessage = BlobOffer | BlobOfferReply | BlobRequest | BlobData | BlobReport

PeerMessage = (
    LogMessage
    | BlobMessage
    | ForwardedRequests
    | ForwardedReplies
    | SnapshotRequest
    | SnapshotData
    | MembershipRequest
    | AdminRequest
    | LeaderReply
    | TrafficHandover
    | UsersOnline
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
    "offer": BlobOffer,
    "kept": BlobOfferReply,
    "fetch": BlobRequest,
    "blobs": BlobData,
    "report": BlobReport,
    "traffic": TrafficHandover,
    "online": UsersOnline,
}
"""Maps each message type's name on the wire to its class.

The names must not change, because old and new servers exchange messages during an upgrade.
"""

KIND_OF: Final = {cls: kind for kind, cls in KINDS.items()}

FIELD_TYPES: Final = {
    kind: tuple(get_origin(field.type) or field.type for field in attrs.fields(cls))
    for kind, cls in KINDS.items()
}


def _are_forwarded(items: list[Any]) -> bool:
    return all([*map(type, item)] == [bytes, int, int, bytes] for item in items)


def _are_hashes(items: list[Any]) -> bool:
    return len(items) <= CHUNK_PIECES_MAX and all(type(it) is bytes and len(it) == HASH_BYTES for it in items)


_LIST_CHECKS: Final[dict[str, Callable[[list[Any]], bool]]] = {
    "append": lambda items: all(type(item) is bytes for item in items),
    "requests": _are_forwarded,
    "replies": _are_forwarded,
    "offer": _are_hashes,
    "fetch": _are_hashes,
    "blobs": lambda items: all(type(item) is bytes and len(item) <= PIECE_BYTES for item in items),
    "report": lambda items: all(type(item) is int for item in items),
    "online": lambda items: all(type(item) is str for item in items),
}
"""Validates the list with which some kinds of messages end."""


@value
class Frame:
    """All messages that one server sends to another in one iteration of the event loop.

    :param should_step_down: whether the sender is unfit to lead: for example, its disk is full, it is shutting down, or it
        is connected to no broker.
    :param entry: the log index at which servers compare hashes of their state to detect divergence, or 0 if
        there is nothing to compare.
    :param digest: the hash of the sender's state at that index.
    :param has_room: whether the sender can take over from a leader that has no disk space for uploads.
    """

    cluster: bytes
    sender: bytes
    receiver: bytes
    clock: int
    should_step_down: bool
    entry: int
    digest: bytes
    messages: list[PeerMessage]
    has_room: bool = False


def encode(frame: Frame) -> bytes:
    packed: bytes = pack(
        (
            frame.cluster,
            frame.sender,
            frame.receiver,
            frame.clock,
            frame.should_step_down,
            frame.entry,
            frame.digest,
            frame.has_room,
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
        cluster, sender, receiver, clock, should_step_down, entry, digest, has_room, arrays = fields
        has_types = [*map(type, fields)] == [bytes, bytes, bytes, int, bool, int, bytes, bool, list]
        has_sizes = [*map(len, (cluster, sender, receiver))] == [ID_BYTES] * 3
        is_valid = has_types and has_sizes and len(digest) in {0, HASH_BYTES}
        if not (is_valid and 0 <= clock <= CLOCK_MAX and 0 <= entry <= NUMBER_MAX):
            raise ValueError("invalid fields")
        decoded = [_from_array(*array) for array in arrays]
    except (TypeError, KeyError, msgpack.UnpackException) as error:
        raise ValueError(f"invalid frame: {error}") from error
    return Frame(cluster, sender, receiver, clock, should_step_down, entry, digest, decoded, has_room)


def _to_array(message: PeerMessage) -> list[Any]:
    return [KIND_OF[type(message)], *[getattr(message, name) for name in message.__match_args__]]


def _from_array(kind: str, *fields: Any) -> PeerMessage:
    types = FIELD_TYPES[kind]
    if tuple(map(type, fields)) != types:
        raise ValueError(f"invalid fields in {kind}")
    for field in fields:
        if type(field) is int and not 0 <= field <= NUMBER_MAX:
            raise ValueError(f"invalid number in {kind}")
    if types[-1] is list and not _LIST_CHECKS[kind](fields[-1]):
        raise ValueError(f"invalid list in {kind}")
    message: PeerMessage = KINDS[kind](*fields)
    return message
