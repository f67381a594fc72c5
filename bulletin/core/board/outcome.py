"""The result of a command: the answer, the rows to write, the post to publish.

Posts of a stream are in a hash chain.  Each post's hash covers the whole stream up to it::

    h(0) = SHA-256( [format, "bulletin", kind, name] )
    h(n) = SHA-256( h(n-1)  ‖  heading(n)  ‖  SHA-256( salt ‖ text ) )
    heading = [format, seq, id, user, proof, timestamp, sent, clock, received, uncertainty]

Square brackets are MessagePack arrays with the shortest form of each integer, 64-bit floats, and times in seconds.  The text goes in by its
*salted* hash.  Text and salt can be deleted later.  The chain still verifies, and its hashes do not reveal short texts.

A post's hash does not show whether later posts were cut off; that takes a receipt, or another server.
"""

from enum import IntEnum
from hashlib import sha256
from operator import attrgetter
from typing import Any, Final, Self

import attrs
import msgpack

from bulletin.core.board.commands import Proof
from bulletin.core.value import value

NO_DIGEST: Final = b"\0" * 32
"""The digest of a board to which nothing was applied."""


class StreamKind(IntEnum):
    """What a stream is: a channel, a user's inbox, or a file."""

    CHANNEL = 1
    INBOX = 2
    FILE = 3
    """The pieces of a file, in order: see :mod:`bulletin.core.board.state`."""


@value
class Answer:
    """The first answer to an operation, which every repetition of its id gets again.

    :param code: empty on success, else the code of the refusal (``canal_inexistente``, …).
    :param id: the operation's id as replies and publications have it.
    :param existing: whether the user that logs in, or the channel to create, existed before.
    :param seq: the post's number in its channel or inbox; 0 if there is no post.
    :param chain: the chain hash of the channel or inbox after the post (32 bytes), or empty.
    :param clock: the clock that the command took.
    """

    code: str
    field: str
    id: str
    existing: bool
    seq: int
    index: int
    term: int
    chain: bytes
    clock: int


@value
class File:
    """A file of a post.

    :param size: in bytes.
    :param type: its media type, as the sender says.
    :param width: of a picture, in pixels; 0 if it is none.
    """

    id: str
    name: str
    type: str
    size: int
    width: int = 0
    height: int = 0


Reactions = tuple[tuple[str, tuple[str, ...]], ...]
"""Each emoji with the users who reacted with it."""


@value
class Post:
    """One post of a channel or an inbox, as the history and the publications have it.

    :param stream: the channel's name, or the receiver's.
    :param seq: 1, 2, 3, … within the stream.
    :param position: where in the log it was made.
    :param user: who sent it (as claimed).
    :param salt: 16 bytes, hashed with the text.
    :param timestamp: the sender's time, seconds since the epoch.
    :param sent: the sender's time as it came, if that was not a float of seconds; else None.
    :param clock: the board's Lamport clock of this post: unique and rising over the whole board.
    :param received: the board's time, seconds since the epoch; never lower than that of the stream's previous post.
    :param uncertainty: error bound of ``received`` in seconds, or None while the clock was never synchronised.
    :param chain: the stream's chain hash after this post, 32 bytes; see :mod:`bulletin.core.board.outcome`.
    :param proof: how the sender's name was proven.
    :param reply: the post that it answers: its ``seq`` in a channel, its ``clock`` in a private conversation; 0: none.
    :param secret: hash of the secret by which its sender can change it for a while; or empty.
    :param edited: when it was edited last, or None.  This field and the next one come from its :class:`AmendmentRow`.
    :param deleted: whether it was deleted; then there is no text.
    :param files: like the reactions, they are stored as settings, not in the post's row.
    """

    kind: StreamKind
    stream: str
    seq: int
    position: int
    id: str
    user: str
    message: str
    salt: bytes
    timestamp: float
    sent: int | float | str | None
    clock: int
    received: float
    uncertainty: float | None
    chain: bytes
    proof: Proof = Proof.OPEN
    reply: int = 0
    secret: bytes = b""
    edited: float | None = None
    deleted: bool = False
    files: tuple[File, ...] = ()
    reactions: Reactions = ()


@value
class StreamRow:
    """A new stream.

    :param number: 1, 2, 3, … over all kinds, in the order of the log: the row's key.
    """

    number: int
    kind: StreamKind
    name: str
    position: int


@value
class PostRow:
    """A post to be written, with the number of its stream."""

    number: int
    post: Post


@value
class OperationRow:
    """A remembered operation, packed: see :mod:`bulletin.core.board.dedup`.

    :param ordinal: 1, 2, 3, … without gaps over all operations of the log that were not repetitions of an id (those
        write no row).  Operations up to the newest ``ordinal - OPERATIONS_REMEMBERED`` are forgotten.
    :param key: 16 bytes of scope, user and id.
    :param record: a hash of the request, and the first answer.
    """

    ordinal: int
    key: bytes
    record: bytes


@value
class OperationBlock:
    """Remembered operations with consecutive ordinals, as they stand in a row of the tables.

    :param number: 1, 2, 3, …; the first one holds the ordinals from 1 on.
    :param keys: one after the other.
    :param ends: where each record ends: two bytes each, big-endian.
    :param records: one after the other.
    """

    number: int
    keys: bytes
    ends: bytes
    records: bytes


@value
class SessionsRow:
    """What is remembered of a user's sessions, packed: see :class:`bulletin.core.board.dedup.Sessions`."""

    user: str
    packed: bytes


@value
class SettingRow:
    """A setting: see :mod:`bulletin.core.board.settings`.

    :param value: None if the setting was removed.
    """

    what: str
    whose: str
    which: str
    value: Any


@value
class AmendmentRow:
    """An edited or deleted post.  A deleted one stays deleted, whatever comes later.

    :param number: of its stream.
    :param message: the new text; empty: the post is deleted.
    """

    number: int
    seq: int
    message: str
    by: str
    time: float


@value
class GoneRow:
    """The oldest posts of a stream are removed, up to ``seq``."""

    number: int
    seq: int


Row = StreamRow | PostRow | OperationRow | SessionsRow | SettingRow | AmendmentRow | GoneRow


@value
class Amended:
    """An existing post that was edited or deleted, or whose reactions changed."""

    kind: StreamKind
    stream: str
    seq: int


@value
class Outcome:
    """The result of one command.

    :param position: of the command.
    :param answer: for the sender of the request.
    :param duplicate: the id was seen before: the answer is the first one, and nothing else happened.
    :param rows: to be written, in order.
    :param amended: the existing post that the command changed, or None.
    """

    position: int
    answer: Answer
    duplicate: bool
    rows: tuple[Row, ...]
    post: Post | None
    amended: Amended | None = None


@attrs.define
class StreamState:
    """A stream's head.

    :param seq: of the last post; 0 while there is none.
    :param chain: the chain hash after that post.  It is not used before the first post, since it follows from kind and name then.
    :param received: ``recebido`` of the last post.
    """

    number: int
    kind: StreamKind
    name: str
    position: int
    seq: int = 0
    chain: bytes = b""
    received: float = 0.0


@value
class Marks:
    """The values of the state that belong to no stream, operation or setting.

    :param applied: the last log index applied.
    :param clock: the last Lamport clock given.
    :param ordinal: operations remembered so far, evicted ones included.
    :param digest: running digest of everything applied, 32 bytes.
    :param roster: the latest applied roster (:mod:`bulletin.core.log.membership`), which the board only stores; empty: the first one.
    :param erased: the last entry that removed or replaced a text, or 0.  The log must not keep earlier entries for long.
    """

    applied: int
    clock: int
    ordinal: int
    digest: bytes
    roster: bytes = b""
    erased: int = 0


@value
class Applied:
    """The rows of consecutive entries, to be written in one transaction together with the marks after them."""

    rows: tuple[Row, ...]
    marks: Marks


@value
class RestoredBoard:
    """Everything that the board's state is rebuilt from at a start.

    :param streams: in the order of their numbers.
    :param operations: in the order of their numbers; may include older ones than the board remembers.
    :param sessions: in any order.
    :param settings: in any order.
    """

    marks: Marks
    users_max: int
    channels_max: int
    streams: tuple[StreamState, ...]
    operations: tuple[OperationBlock, ...]
    sessions: tuple[SessionsRow, ...]
    settings: tuple[SettingRow, ...] = ()

    @classmethod
    def empty(cls, users_max: int, channels_max: int) -> Self:
        return cls(Marks(0, 0, 0, NO_DIGEST), users_max, channels_max, (), (), ())


FORMAT: Final = 1
HASH_BYTES: Final = 32

_pack: Final = msgpack.Packer().pack


def chain_start(kind: StreamKind, name: str) -> bytes:
    """The hash before a stream's first post, 32 bytes: no two streams of a board share it."""
    return sha256(_pack((FORMAT, "bulletin", kind, name))).digest()


def text_hash(salt: bytes, text: str) -> bytes:
    """The hash of a text in the chain, 32 bytes.  Salts have a fixed length, so salt and text cannot be confused."""
    return sha256(salt + text.encode()).digest()


def hash_of(post: Post) -> bytes:
    """The hash of a post's first text, as in the chain.  If the text was changed or deleted, this hash is in place of the salt."""
    return post.salt if len(post.salt) == HASH_BYTES else text_hash(post.salt, post.message)


def chain_post(previous: bytes, heading: tuple[Any, ...], text: bytes) -> bytes:
    """The hash of a stream after one more post, 32 bytes.

    :param previous: the hash before it.
    :param heading: see above, without the format.
    :param text: :func:`text_hash` of its text.
    """
    return sha256(previous + _pack((FORMAT, *heading)) + text).digest()


_heading_of: Final = attrgetter(
    "seq", "id", "user", "proof", "timestamp", "sent", "clock", "received", "uncertainty"
)


def chain_after(previous: bytes, post: Post) -> bytes:
    """The value that ``post.chain`` must have after the hash ``previous``."""
    return chain_post(previous, _heading_of(post), hash_of(post))
