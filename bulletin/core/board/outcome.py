"""The result of a command: the answer, the rows to write, the post to publish.

Each post's hash covers its whole stream up to that post::

    h(0) = SHA-256( [format, "bulletin", kind, name] )
    h(n) = SHA-256( h(n-1)  ‖  heading(n)  ‖  SHA-256( salt ‖ text ) )
    heading = [format, seq, id, user, proof, timestamp, sent, clock, received, uncertainty]

Square brackets are MessagePack arrays, with the shortest form of each integer, 64-bit floats, and times in seconds. The text is included by its
*salted* hash, so text and salt can be deleted later: the chain still verifies, and its hashes do not reveal short texts.

The chain cannot show that later posts were cut off. Detecting that takes a receipt or another server.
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
"""The digest before any command has been applied."""


class StreamKind(IntEnum):
    """The type of a stream: a channel, a user's inbox, or a file."""

    CHANNEL = 1
    INBOX = 2
    FILE = 3
    """The pieces of a file, in order (see :mod:`bulletin.core.board.attachments`)."""


@value
class Answer:
    """The answer to an operation. A retry with the same id gets the same answer.

    :param code: the refusal's code (``canal_inexistente``, …), or empty on success.
    :param id: the operation's id, as it appears in replies and publications.
    :param existing: whether the user that logs in, or the channel to create, already existed.
    :param seq: the post's number in its channel or inbox, or 0 if there is no post.
    :param chain: the stream's chain hash after the post (32 bytes), or empty.
    :param clock: the Lamport clock assigned to the command.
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
    """A file attached to a post.

    :param type: the media type, as declared by the sender.
    :param size: the size in bytes.
    :param width: the width of an image in pixels, or 0 for other files.
    """

    id: str
    name: str
    type: str
    size: int
    width: int = 0
    height: int = 0


Reactions = tuple[tuple[str, tuple[str, ...]], ...]
"""The reactions to a post: each emoji with the users who chose it."""


@value
class Post:
    """A post in a channel or an inbox.

    :param stream: the name of the channel or the recipient.
    :param seq: the post's number in its stream, starting at 1.
    :param position: the log position of the command that created it.
    :param user: the name that the sender claimed.
    :param salt: 16 bytes that are hashed with the text.
    :param timestamp: the sender's time, in seconds since the epoch.
    :param sent: the sender's time in its original form, if that was not a float of seconds; otherwise None.
    :param clock: the post's Lamport clock, which is unique and increasing across the whole board.
    :param received: the board's time, in seconds since the epoch. It never decreases within a stream.
    :param uncertainty: the error bound of ``received`` in seconds, or None if the clock was never
        synchronised.
    :param chain: the stream's chain hash after this post, 32 bytes (see
        :mod:`bulletin.core.board.hash_chain`).
    :param proof: how the sender was authenticated.
    :param reply: the post that this one replies to: its ``seq`` in a channel, its ``clock`` in a private
        conversation; or 0.
    :param secret: the hash of the secret that lets the sender edit the post for a while, or empty.
    :param edited: the time of the last edit, or None. Like ``deleted``, it comes from the post's
        :class:`AmendmentRow`.
    :param deleted: whether the post was deleted, in which case it has no text.
    :param files: the attachments. Like the reactions, they are stored as settings, not in the post's row.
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
    """A newly created stream.

    :param number: the primary key. Streams of all kinds are numbered from 1 in log order.
    """

    number: int
    kind: StreamKind
    name: str
    position: int


@value
class PostRow:
    """A new post, with the number of its stream."""

    number: int
    post: Post


@value
class OperationRow:
    """An operation in the deduplication window (see :mod:`bulletin.core.board.dedup`).

    :param ordinal: counts all operations from 1 without gaps, except duplicates, which write no row.
        Operations up to the newest ``ordinal - OPERATIONS_REMEMBERED`` are evicted.
    :param key: a 16-byte hash of scope, user and id.
    :param record: a hash of the request, and the original answer.
    """

    ordinal: int
    key: bytes
    record: bytes


@value
class OperationBlock:
    """Consecutive operations of the deduplication window, packed into one database row.

    :param number: the block's number, starting at 1.
    :param keys: the concatenated keys.
    :param ends: the end offset of each record, as two big-endian bytes.
    :param records: the concatenated records.
    """

    number: int
    keys: bytes
    ends: bytes
    records: bytes


@value
class SessionsRow:
    """The packed client sessions of one user (see :class:`bulletin.core.board.dedup.Sessions`)."""

    user: str
    packed: bytes


@value
class SettingRow:
    """One value of a setting (see :mod:`bulletin.core.board.settings`).

    :param value: the new value, or None if the setting was removed.
    """

    what: str
    whose: str
    which: str
    value: Any


@value
class AmendmentRow:
    """An edit or deletion of a post. A deletion is final: later edits have no effect.

    :param number: the number of the post's stream.
    :param message: the new text, or empty for a deletion.
    """

    number: int
    seq: int
    message: str
    by: str
    time: float


@value
class GoneRow:
    """A purge of a stream's oldest posts, up to and including ``seq``."""

    number: int
    seq: int


Row = StreamRow | PostRow | OperationRow | SessionsRow | SettingRow | AmendmentRow | GoneRow


@value
class Amended:
    """A reference to a post that was edited or deleted, or whose reactions changed."""

    kind: StreamKind
    stream: str
    seq: int


@value
class Outcome:
    """The result of applying one command.

    :param position: the command's position in the log.
    :param answer: the answer for the client.
    :param duplicate: whether the command was a retry. If so, ``answer`` is the original answer and nothing
        changed.
    :param rows: the rows to write, in order.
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
    """The head of a stream: its identity, and what the next post needs from the last one.

    :param seq: the number of the last post, or 0 if there is none.
    :param chain: the chain hash after that post. It is unused before the first post, when the hash follows
        from kind and name.
    :param received: the board's time of the last post.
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
    """The state machine's counters and digest after a log entry.

    :param applied: the index of the last applied log entry.
    :param clock: the last Lamport clock assigned.
    :param ordinal: the number of operations ever added to the deduplication window.
    :param digest: the running digest of everything applied, 32 bytes.
    :param roster: the last applied membership (:mod:`bulletin.core.log.membership`), which the state machine
        only stores; empty for the initial one.
    :param erased: the index of the last entry that deleted or replaced a text, or 0. Earlier entries must be
        trimmed from the log soon.
    """

    applied: int
    clock: int
    ordinal: int
    digest: bytes
    roster: bytes = b""
    erased: int = 0


@value
class Applied:
    """The rows of consecutive log entries and the resulting applied state, to be written in one transaction."""

    rows: tuple[Row, ...]
    marks: Marks


@value
class RestoredBoard:
    """The stored data from which the state machine is rebuilt at startup.

    :param streams: the stream heads, sorted by number.
    :param operations: the blocks of the deduplication window, sorted by number; may include evicted ones.
    :param sessions: the users' client sessions, in any order.
    :param settings: the values of all settings, in any order.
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


CHAIN_FORMAT: Final = 1
HASH_BYTES: Final = 32

_pack: Final = msgpack.Packer().pack


def chain_start(kind: StreamKind, name: str) -> bytes:
    """Return the 32-byte hash before a stream's first post. It is different for every stream of a board."""
    return sha256(_pack((CHAIN_FORMAT, "bulletin", kind, name))).digest()


def text_hash(salt: bytes, text: str) -> bytes:
    """Return the 32-byte salted hash of a text. Salts have a fixed length, so the concatenation is unambiguous."""
    return sha256(salt + text.encode()).digest()


def original_text_hash(post: Post) -> bytes:
    """Return the hash of a post's original text. After an edit or deletion, it is stored in place of the salt."""
    return post.salt if len(post.salt) == HASH_BYTES else text_hash(post.salt, post.message)


def chain_post(previous: bytes, heading: tuple[Any, ...], text: bytes) -> bytes:
    """Return a stream's 32-byte chain hash after one more post.

    :param previous: the chain hash before the post.
    :param heading: the post's fields as listed in the module docstring, without the format.
    :param text: the :func:`text_hash` of the post's text.
    """
    return sha256(previous + _pack((CHAIN_FORMAT, *heading)) + text).digest()


_heading_of: Final = attrgetter(
    "seq", "id", "user", "proof", "timestamp", "sent", "clock", "received", "uncertainty"
)


def chain_after(previous: bytes, post: Post) -> bytes:
    """Return the chain hash that a post must have if it follows the hash ``previous``."""
    return chain_post(previous, _heading_of(post), original_text_hash(post))
