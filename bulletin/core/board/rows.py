"""The rows that the state machine writes to the database, and the data from which it is restored."""

from collections.abc import Iterable, Iterator
from typing import Any, Final, Self

from bulletin.core.board.model import Post, StreamHead, StreamKind
from bulletin.core.levels import FIRST_LEVEL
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
    """For each recent session of one user, the highest operation number evicted from deduplication.

    :class:`bulletin.core.board.dedup.ClientSessions` describes the format of ``packed``.
    """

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


SettingGroup = tuple[str, str, dict[str, Any]]
"""A setting, a subject, and all its stored values by key."""


@value
class GroupedSettings:
    """Setting rows that can be read once. Reading them in groups spares a large board an object for each."""

    groups: Iterable[SettingGroup]

    def __iter__(self) -> Iterator[SettingRow]:
        for setting, subject, values in self.groups:
            for which, stored in values.items():
                yield SettingRow(setting, subject, which, stored)


@value
class EditRow:
    """An edit or deletion of a post. A deletion is final: later edits have no effect.

    :param number: the number of the post's stream.
    :param message: the new text, or empty for a deletion.
    :param mentions: like ``may_mention_all``, the new value of that field of the post.
    :param may_mention_all: None leaves it unchanged, as edits did before revision 3.
    """

    number: int
    seq: int
    message: str
    by: str
    time: float
    mentions: tuple[str, ...] | None = None
    may_mention_all: bool | None = None


@value
class PurgeRow:
    """Tells the database to remove the posts of stream ``number`` up to and including post ``seq``."""

    number: int
    seq: int


Row = StreamRow | PostRow | OperationRow | SessionsRow | SettingRow | EditRow | PurgeRow


@value
class AppliedState:
    """The state machine's counters and digest after it has applied a log entry.

    :param applied: the index of the last applied log entry.
    :param clock: the last Lamport clock assigned.
    :param ordinal: how many operations have ever been recorded for duplicate detection.
    :param digest: the running digest of everything applied, 32 bytes.
    :param membership: the last applied cluster membership (:mod:`bulletin.core.log.membership`), or empty if
        it has never changed. The state machine stores it without interpreting it.
    :param erased_index: the index of the last entry that deleted or replaced a text, or 0 if none has.
        Earlier entries may contain the old text, so they must be trimmed from the log soon.
    :param level: the board's level (:mod:`bulletin.core.levels`).
    """

    applied: int
    clock: int
    ordinal: int
    digest: bytes
    membership: bytes = b""
    erased_index: int = 0
    level: int = FIRST_LEVEL


@value
class WriteBatch:
    """The data for one database transaction: the rows produced by applying consecutive log entries.

    ``applied_state`` has the state machine's counters and digest after the last of those entries.
    """

    rows: tuple[Row, ...]
    applied_state: AppliedState


@value
class StoredState:
    """The stored data from which the state machine is rebuilt at startup.

    :param streams: every channel and inbox with its latest sequence number, sorted by stream number.
    :param operations: the recent operations that are remembered to detect duplicates, in blocks sorted by
        block number. The blocks may include operations that have already been evicted.
    :param sessions: the users' client sessions, in any order.
    :param settings: the values of all settings, in any order. There may be millions, so this may be an
        iterator that reads them from the database.
    """

    applied_state: AppliedState
    users_max: int
    channels_max: int
    streams: tuple[StreamHead, ...]
    operations: tuple[OperationBlock, ...]
    sessions: tuple[SessionsRow, ...]
    settings: Iterable[SettingRow] = ()

    @classmethod
    def empty(cls, users_max: int, channels_max: int) -> Self:
        return cls(AppliedState(0, 0, 0, INITIAL_DIGEST), users_max, channels_max, (), (), ())
