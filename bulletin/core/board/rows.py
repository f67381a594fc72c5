"""The rows that the state machine writes to the database, and the data from which it is restored."""

from typing import Any, Final, Self

from bulletin.core.board.model import Post, StreamHead, StreamKind
from bulletin.core.value_class import value

INITIAL_DIGEST: Final = b"\0" * 32
"""The digest before any command has been applied."""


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

    :param ordinal: the operation's number, counted from 1 without gaps. Duplicates get no number and no row.
        Only the newest ``DEDUP_WINDOW_OPERATIONS`` operations are kept.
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
    """The packed client sessions of one user (see :class:`bulletin.core.board.dedup.ClientSessions`)."""

    user: str
    packed: bytes


@value
class SettingRow:
    """One value of a setting (see :mod:`bulletin.core.board.settings`).

    :param value: the new value, or None if the setting was removed.
    """

    setting: str
    subject: str
    which: str
    value: Any


@value
class EditRow:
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
class PurgeRow:
    """A purge of a stream's oldest posts, up to and including ``seq``."""

    number: int
    seq: int


Row = StreamRow | PostRow | OperationRow | SessionsRow | SettingRow | EditRow | PurgeRow


@value
class AppliedState:
    """The state machine's counters and digest after a log entry.

    :param applied: the index of the last applied log entry.
    :param clock: the last Lamport clock assigned.
    :param ordinal: the number of operations ever added to the deduplication window.
    :param digest: the running digest of everything applied, 32 bytes.
    :param membership: the last applied membership (:mod:`bulletin.core.log.membership`), which the state machine
        only stores; empty for the initial one.
    :param erased_index: the index of the last entry that deleted or replaced a text, or 0. Earlier entries must be
        trimmed from the log soon.
    """

    applied: int
    clock: int
    ordinal: int
    digest: bytes
    membership: bytes = b""
    erased_index: int = 0


@value
class WriteBatch:
    """The rows of consecutive log entries and the resulting applied state, to be written in one transaction."""

    rows: tuple[Row, ...]
    applied_state: AppliedState


@value
class StoredState:
    """The stored data from which the state machine is rebuilt at startup.

    :param streams: the stream heads, sorted by number.
    :param operations: the blocks of the deduplication window, sorted by number; may include evicted ones.
    :param sessions: the users' client sessions, in any order.
    :param settings: the values of all settings, in any order.
    """

    applied_state: AppliedState
    users_max: int
    channels_max: int
    streams: tuple[StreamHead, ...]
    operations: tuple[OperationBlock, ...]
    sessions: tuple[SessionsRow, ...]
    settings: tuple[SettingRow, ...] = ()

    @classmethod
    def empty(cls, users_max: int, channels_max: int) -> Self:
        return cls(AppliedState(0, 0, 0, INITIAL_DIGEST), users_max, channels_max, (), (), ())
