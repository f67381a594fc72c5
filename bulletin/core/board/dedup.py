"""Deduplication of operations, so that a retried request takes effect only once.

The deduplication window holds the last 131,072 operations. Each has a *key* (a hash of its id) and a *record*
(a hash of the request, and the original answer). The database stores them in blocks of 32 consecutive
ordinals; only the last block may be shorter. Startup thus reads 4,096 rows, whereas one row per operation
would take two seconds.

Older operations are detected by their client session. Our clients use ids of the form ``SESSION:N``:
hexadecimal digits, a colon, and a decimal integer up to 2^53 without leading zeros. When such an operation is
evicted from the window, the highest evicted N of its session is kept. A request with that N or a lower one
may already have taken effect, so it is refused. Ids of any other form are forgotten on eviction.

Sessions are kept for registered users, and for the empty name of requests without a user. Unregistered names
can only have created channels, which is safe to repeat. 100,000 users with 16 sessions each take 130 MiB.
"""

import re
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from hashlib import blake2b
from itertools import accumulate, chain, groupby, islice
from struct import Struct, pack
from typing import Any, Final

import msgpack

from bulletin.core.board.commands import Command, IdScope
from bulletin.core.board.outcome import Answer
from bulletin.core.board.rows import OperationBlock, OperationRow, SessionsRow
from bulletin.core.limits import CLOCK_MAX, SESSIONS_PER_USER
from bulletin.core.value_class import value

KEY_BYTES: Final = 16
CONTENT_BYTES: Final = 8

BLOCK_OPERATIONS: Final = 32
"""Number of operations per block. It is small because each transaction rewrites the last block."""

_END_BYTES: Final = 2
_KEYS: Final = Struct(f"{KEY_BYTES}s")
_ENDS: Final = Struct(">H")
_pack: Final = msgpack.Packer().pack


@value
class SessionId:
    """A parsed operation id of the form ``SESSION:N``."""

    user: str
    session: str
    number: int


def block_of(ordinal: int) -> int:
    """Return the number of the block that holds an operation. Blocks are numbered from 1."""
    return (ordinal - 1) // BLOCK_OPERATIONS + 1


def last_evicted_block(ordinal: int, window: int) -> int:
    """Return the number of the last block that is fully evicted after ``ordinal`` operations, or 0."""
    return max(0, ordinal - window) // BLOCK_OPERATIONS


def check_blocks(blocks: Sequence[OperationBlock], ordinal: int, last_evicted: int) -> None:
    """Check that the blocks hold the complete deduplication window after ``ordinal`` operations.

    :param blocks: the blocks in ascending order.
    :param last_evicted: the number of the block before the first of them.
    :raises ValueError: a block is missing, or has the wrong number of operations.
    """
    if [block.number for block in blocks] != list(range(last_evicted + 1, block_of(ordinal) + 1)):
        raise ValueError("a block of the deduplication window is missing")
    counts = [operation_count(block) for block in blocks]
    if (
        sum(counts) != ordinal - last_evicted * BLOCK_OPERATIONS
        or min(counts[:-1], default=BLOCK_OPERATIONS) < BLOCK_OPERATIONS
    ):
        raise ValueError(f"the deduplication window does not end at {ordinal}")


def operation_count(block: OperationBlock) -> int:
    """Return the number of operations in a block.

    :raises ValueError: the block is inconsistent.
    """
    count, rest = divmod(len(block.keys), KEY_BYTES)
    end = int.from_bytes(block.ends[-_END_BYTES:], "big")
    if (
        rest
        or not 0 < count <= BLOCK_OPERATIONS
        or len(block.ends) != count * _END_BYTES
        or len(block.records) != end
    ):
        raise ValueError(f"block {block.number} of the deduplication window is invalid")
    return count


def pack_operations(last: OperationBlock | None, rows: Sequence[OperationRow]) -> list[OperationBlock]:
    """Append operations to the blocks, and return the blocks that are new or changed.

    :param last: the current last block. If it is full or None, the first row starts a new block.
    :param rows: the operations, with consecutive ordinals that continue those of ``last``.
    """
    blocks: list[OperationBlock] = []
    for number, group in groupby(rows, lambda row: block_of(row.ordinal)):
        block_rows = list(group)
        offset = (block_rows[0].ordinal - 1) % BLOCK_OPERATIONS
        keys = ends = records = b""
        if offset:
            assert last is not None, "the previous block is missing"
            keys, ends, records = last.keys, last.ends, last.records
        assert len(keys) == offset * KEY_BYTES, "the ordinals are not consecutive"
        added = [row.record for row in block_rows]
        _, *sizes = accumulate(map(len, added), initial=len(records))
        last = OperationBlock(
            number,
            keys + b"".join([row.key for row in block_rows]),
            ends + pack(f">{len(sizes)}H", *sizes),
            records + b"".join(added),
        )
        blocks.append(last)
    return blocks


class DedupWindow:
    """The most recent operations, each with its content hash and its original answer.

    A record is a MessagePack array, which is longer if the id has a session. On eviction, the first byte is
    enough to tell whether it has one.
    """

    def __init__(self, window: int, ordinal: int, blocks: Iterable[OperationBlock]) -> None:
        """Restore the window from the database.

        :param blocks: the blocks in ascending order; those older than the window are ignored.
        :raises ValueError: an operation is missing or duplicated.
        """
        assert window > 0
        self._window: Final = window
        self.ordinal = ordinal
        """The ordinal of the latest operation."""
        last_evicted = last_evicted_block(ordinal, window)
        kept = [block for block in blocks if block.number > last_evicted]
        check_blocks(kept, ordinal, last_evicted)
        first = max(0, ordinal - window) - last_evicted * BLOCK_OPERATIONS
        operations = list(islice(chain.from_iterable(map(_operations_of, kept)), first, None))
        self._records: Final = dict(operations)
        self._order: Final = deque(self._records)
        """The keys of the records, oldest first."""
        if len(self._records) != len(operations):
            raise ValueError("duplicate operation in the deduplication window")

    def __len__(self) -> int:
        return len(self._records)

    def find(self, key: bytes, id_: str) -> tuple[bytes, Answer] | None:
        """Return the content hash and the original answer of an operation, or None if it is not in the window."""
        record = self._records.get(key)
        if record is None:
            return None
        content, code, field, *rest = msgpack.unpackb(record)[:_PLAIN_FIELDS]
        return content, Answer(code, field, id_, *rest)

    def add(self, key: bytes, record: bytes) -> tuple[OperationRow, SessionId | None]:
        """Add an operation. Return its row, and the session id of the operation that it evicted, if any."""
        evicted = None
        if len(self._records) == self._window:
            evicted = _session_of(self._records.pop(self._order.popleft()))
        self.ordinal += 1
        self._records[key] = record
        self._order.append(key)
        return OperationRow(self.ordinal, key, record), evicted


def _operations_of(block: OperationBlock) -> Iterator[tuple[bytes, bytes]]:
    begin = 0
    for (key,), (end,) in zip(_KEYS.iter_unpack(block.keys), _ENDS.iter_unpack(block.ends), strict=True):
        yield key, block.records[begin:end]
        begin = end


_PLAIN_FIELDS: Final = 9
_PLAIN_RECORD_HEADER: Final = 0x90 + _PLAIN_FIELDS
"""The first byte of a record without a session: the MessagePack array header for its field count."""


def operation_record(content: bytes, answer: Answer, session: SessionId | None) -> bytes:
    """Encode the record of an operation.

    :param content: the request's :func:`content_hash`, which detects an id that is reused for another
        request.
    :param session: the session in the operation's id, or None if the id has none.
    """
    plain = (
        content,
        answer.code,
        answer.field,
        answer.existing,
        answer.seq,
        answer.index,
        answer.term,
        answer.chain,
        answer.clock,
    )
    if session is None:
        packed: bytes = _pack(plain)
    else:
        packed = _pack((*plain, session.user, session.session, session.number))
    return packed


def _session_of(record: bytes) -> SessionId | None:
    return None if record[0] == _PLAIN_RECORD_HEADER else SessionId(*msgpack.unpackb(record)[_PLAIN_FIELDS:])


NUMBER_MAX: Final = CLOCK_MAX
"""The largest N in ``SESSION:N``: the largest integer that every JSON library represents exactly."""

_USER: Final = int(IdScope.USER)
_SESSION_ID: Final = re.compile(r"([0-9A-Fa-f]+):(0|[1-9][0-9]{0,15})")


def parse_session_id(scope: int, user: str, id_: str) -> SessionId | None:
    """Parse an id of the form ``SESSION:N``. Return None for any other form, and for a broker's id."""
    match = _SESSION_ID.fullmatch(id_) if scope == _USER else None
    if match is None:
        return None
    session, digits = match.groups()
    number = int(digits)
    return SessionId(user, session, number) if number <= NUMBER_MAX else None


def operation_key(scope: int, user: str, id_: str) -> bytes:
    """Return the 16-byte lookup key for the fields of an :class:`~bulletin.core.board.commands.OperationId`."""
    return blake2b(_pack((scope, user, id_)), digest_size=KEY_BYTES).digest()


def content_hash(command: Command) -> bytes:
    """Return an 8-byte hash of a request's content. A retry has the same hash, on every server and at any time."""
    request = command.kind, command.user, command.target, command.message
    content = (*request, command.payload) if command.payload else request
    return blake2b(_pack(content), digest_size=CONTENT_BYTES).digest()


def pack_sessions(sessions: Iterable[Sequence[Any]]) -> bytes:
    """Pack a user's sessions into one value. If there are too many, the least recently used are dropped.

    :param sessions: one item per session, least recently used first: the session, its highest evicted
        operation number, and the ordinal at which it last had an operation evicted.
    """
    packed: bytes = _pack(list(sessions)[-SESSIONS_PER_USER:])
    return packed


class ClientSessions:
    """The highest evicted operation number of each user's recent client sessions.

    A user's sessions are one packed array of ``[session, highest, used]``, least recently used first.
    ``highest`` is the session's highest evicted operation number, and ``used`` is the ordinal of the operation
    that caused the session's last eviction. The same array is stored as the user's row.
    """

    def __init__(self, rows: Iterable[SessionsRow]) -> None:
        """Restore the sessions from database rows in any order.

        :raises ValueError: a user has two rows.
        """
        self._packed: Final[dict[str, bytes]] = {}
        for row in rows:
            if row.user in self._packed:
                raise ValueError("duplicate session record for a user")
            self._packed[row.user] = row.packed

    def is_expired(self, session: SessionId) -> bool:
        """Return whether an operation missing from the window may have been evicted, so must not run again."""
        highest: int
        for name, highest, _ in self._sessions_of(session.user):
            if name == session.session:
                return session.number <= highest
        return False

    def record_eviction(self, session: SessionId, ordinal: int) -> SessionsRow:
        """Record that an operation of this session was evicted, and return the user's updated row.

        :param ordinal: the ordinal of the new operation that caused the eviction.
        """
        sessions = self._sessions_of(session.user)
        highest = session.number
        for index, (name, number, _) in enumerate(sessions):
            if name == session.session:
                highest = max(highest, number)
                del sessions[index]
                break
        sessions.append([session.session, highest, ordinal])
        packed = self._packed[session.user] = pack_sessions(sessions)
        return SessionsRow(session.user, packed)

    def _sessions_of(self, user: str) -> list[list[Any]]:
        packed = self._packed.get(user)
        return [] if packed is None else msgpack.unpackb(packed)
