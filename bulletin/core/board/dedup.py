"""Deduplication of operations, so that a retried request takes effect only once.

The deduplication window holds the last 131,072 operations. Each has a *key* (a hash of its id) and a *record*
(a hash of the request, and the original answer). The database stores them in blocks of 32 consecutive
ordinals; only the last block may be shorter. Startup thus reads 4,096 rows, whereas one row per operation
would take two seconds.

:mod:`bulletin.core.board.retries` decides which key a command has.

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
"""The number of operations stored together in one database row, called a block.

It is small because each transaction rewrites the newest block.
"""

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
    """Return the number of the newest block whose operations are all too old to be kept, or 0 if none is.

    :param ordinal: how many operations have been recorded in total.
    :param window: how many of the most recent operations are kept for deduplication.
    """
    return max(0, ordinal - window) // BLOCK_OPERATIONS


def check_blocks(blocks: Iterable[OperationBlock], ordinal: int, last_evicted: int) -> None:
    """Check that the stored blocks of operations contain every operation that is kept for deduplication.

    :param blocks: the blocks in ascending order.
    :param ordinal: how many operations have been recorded in total.
    :param last_evicted: the number of the newest block that is no longer kept.
    :raises ValueError: a block is missing, or has the wrong number of operations.
    """
    sizes = [(block.number, operation_count(block)) for block in blocks]
    if [number for number, _ in sizes] != list(range(last_evicted + 1, block_of(ordinal) + 1)):
        raise ValueError("a block of the deduplication window is missing")
    counts = [count for _, count in sizes]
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
    """Group new operations into blocks for storage, and return the blocks that are new or changed.

    :param last: the newest existing block. If it is full or None, the first operation starts a new block.
    :param rows: the new operations, numbered consecutively after the last operation in ``last``.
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
    """Remembers the most recent operations, to recognize a retry and give it the original answer.

    Each operation is kept as a MessagePack array with a hash of the request and the answer. The array has
    extra fields if the operation's id names a client session. The array's first byte encodes its length, so
    eviction can detect those fields without decoding it.
    """

    def __init__(self, window: int, ordinal: int, blocks: Iterable[OperationBlock]) -> None:
        """Restore the most recent operations from the database.

        :param window: how many operations to keep.
        :param ordinal: how many operations have been recorded in total.
        :param blocks: the stored groups of operations, oldest first. Operations too old to keep are ignored.
        :raises ValueError: an operation is missing or duplicated.
        """
        assert window > 0
        self._window: Final = window
        self.ordinal = ordinal
        """The number of operations recorded so far, including those that have since been evicted."""
        last_evicted = last_evicted_block(ordinal, window)
        kept = [block for block in blocks if block.number > last_evicted]
        check_blocks(kept, ordinal, last_evicted)
        first = max(0, ordinal - window) - last_evicted * BLOCK_OPERATIONS
        self._records: Final = dict(islice(chain.from_iterable(map(_operations_of, kept)), first, None))
        self._order: Final = deque(self._records)
        """The keys of the records, oldest first."""
        if len(self._records) != min(ordinal, window):
            raise ValueError("duplicate operation in the deduplication window")

    def __len__(self) -> int:
        return len(self._records)

    def find(self, key: bytes, id_: str) -> tuple[bytes, Answer] | None:
        """Return an operation's request hash and original answer, or None if the operation is unknown or evicted."""
        record = self._records.get(key)
        if record is None:
            return None
        content, code, field, *rest = msgpack.unpackb(record)[:_PLAIN_FIELDS]
        code, _, reason = code.partition(" ")
        flag, number, index, term, chain, clock = rest
        return content, Answer(code, field, id_, flag, number, index, term, chain, clock, reason)

    def add(self, key: bytes, record: bytes) -> tuple[OperationRow, SessionId | None]:
        """Remember an operation, and evict the oldest one if the capacity is reached.

        :returns: the database row of the new operation, and the parsed id of the evicted one. The id is None
            if nothing was evicted, or if the evicted id does not have the form ``SESSION:N``.
        """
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
"""The first byte of a stored operation whose id names no client session.

It is the MessagePack header of an array with `_PLAIN_FIELDS` elements.
"""


def operation_record(content: bytes, answer: Answer, session: SessionId | None) -> bytes:
    """Encode what is remembered about an operation for deduplication: its request hash, answer and session.

    :param content: the request's :func:`content_hash`, which detects an id that is reused for another
        request.
    :param session: the session in the operation's id, or None if the id has none.
    """
    plain = (
        content,
        f"{answer.code} {answer.reason}" if answer.reason else answer.code,
        answer.field,
        answer.flag,
        answer.number,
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
    """Parse a client's operation id of the form ``SESSION:N``.

    Return None if the id has another form, or if a broker assigned it because the client sent no id.
    """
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
    return hash_request(command.kind, command.user, command.target, command.message, command.payload)


def hash_request(kind: int, user: str, target: str, message: str, payload: bytes) -> bytes:
    content = (kind, user, target, message, payload) if payload else (kind, user, target, message)
    return blake2b(_pack(content), digest_size=CONTENT_BYTES).digest()


def pack_sessions(sessions: Iterable[Sequence[Any]]) -> bytes:
    """Encode a user's client sessions as one MessagePack array, keeping only the last `SESSIONS_PER_USER`.

    :param sessions: ``[session, highest, used]`` items, least recently used first. ``highest`` is the largest
        N among the session's ``SESSION:N`` ids that were evicted from the deduplication cache. ``used`` is
        the board's total operation count at the session's latest eviction.
    """
    packed: bytes = _pack(list(sessions)[-SESSIONS_PER_USER:])
    return packed


class ClientSessions:
    """Recognizes retries of operations that are so old that they were evicted from the deduplication cache.

    Operation ids have the form ``SESSION:N``. Each user has an array of ``[session, highest, used]`` for
    their recent sessions, least recently used first. ``highest`` is the session's largest evicted N, and
    ``used`` is the board's total operation count at the session's latest eviction. The array is kept encoded,
    exactly as in the user's database row.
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
        """Return whether N in the id ``SESSION:N`` is at most the highest N evicted for that session.

        If so, and the operation is not in the deduplication cache, it may have run already and must be
        refused.
        """
        highest: int
        for name, highest, _ in self._sessions_of(session.user):
            if name == session.session:
                return session.number <= highest
        return False

    def record_eviction(self, session: SessionId, ordinal: int) -> SessionsRow:
        """Record that an operation left the deduplication cache, and return its user's updated database row.

        :param session: the parsed id of the evicted operation.
        :param ordinal: the board's total operation count, including the new operation that caused the
            eviction.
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
