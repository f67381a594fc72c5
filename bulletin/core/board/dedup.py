"""Which operations were applied, so that each takes effect once.

The last 131,072 are remembered.  Each has a *key*, which is a hash of its id, and a *record*: a hash of the request, and the first answer.
The tables have them in blocks of 32 with consecutive ordinals; only the last block may be shorter.  So a start reads 4,096 rows, since
131,072 took two seconds.

Older ones are recognised by their sessions.  Our clients' ids have the form ``SESSION:N``: hexadecimal digits, a colon, and a decimal
integer up to 2^53 without leading zeros.  When such an operation falls out of the window, its user's sessions keep the highest N.  A
request with this N or a lower one may have taken effect already, so it is refused.  Any other id is forgotten with the window.

Sessions are kept for registered users, and for the empty name of requests without a user.  Unregistered names can only have created channels,
which does no harm if it is repeated.  100,000 users with 16 sessions each take 130 MiB.
"""

import re
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from hashlib import blake2b
from itertools import accumulate, chain, groupby, islice
from struct import Struct, pack
from typing import Any, Final

import msgpack

from bulletin.core.board.commands import Command, Scope
from bulletin.core.board.outcome import Answer, OperationBlock, OperationRow, SessionsRow
from bulletin.core.limits import CLOCK_MAX, SESSIONS_PER_USER
from bulletin.core.value import value

KEY_BYTES: Final = 16
CONTENT_BYTES: Final = 8

BLOCK_OPERATIONS: Final = 32
"""Operations in a block: few, since the last block is rewritten with each transaction that adds to it."""

_END_BYTES: Final = 2
_KEYS: Final = Struct(f"{KEY_BYTES}s")
_ENDS: Final = Struct(">H")
_pack: Final = msgpack.Packer().pack


@value
class SessionId:
    """An id of the form ``SESSION:N``, taken apart."""

    user: str
    session: str
    number: int


def block_of(ordinal: int) -> int:
    """The number of the block that an operation stands in, from 1 on."""
    return (ordinal - 1) // BLOCK_OPERATIONS + 1


def blocks_forgotten(ordinal: int, window: int) -> int:
    """The last block that is completely forgotten after ``ordinal`` operations, or 0."""
    return max(0, ordinal - window) // BLOCK_OPERATIONS


def check_blocks(blocks: Sequence[OperationBlock], ordinal: int, forgotten: int) -> None:
    """Check that these blocks are all that is remembered after ``ordinal`` operations.

    :param blocks: in order.
    :param forgotten: the last block before them.
    :raises ValueError: a block is missing, or is not as full as it has to be.
    """
    if [block.number for block in blocks] != list(range(forgotten + 1, block_of(ordinal) + 1)):
        raise ValueError("a block of the remembered operations is missing")
    counts = [operations_in(block) for block in blocks]
    if (
        sum(counts) != ordinal - forgotten * BLOCK_OPERATIONS
        or min(counts[:-1], default=BLOCK_OPERATIONS) < BLOCK_OPERATIONS
    ):
        raise ValueError(f"the remembered operations do not end at {ordinal}")


def operations_in(block: OperationBlock) -> int:
    """How many operations a block holds.

    :raises ValueError: its parts contradict each other.
    """
    count, rest = divmod(len(block.keys), KEY_BYTES)
    end = int.from_bytes(block.ends[-_END_BYTES:], "big")
    if (
        rest
        or not 0 < count <= BLOCK_OPERATIONS
        or len(block.ends) != count * _END_BYTES
        or len(block.records) != end
    ):
        raise ValueError(f"block {block.number} of the remembered operations is none")
    return count


def pack_operations(last: OperationBlock | None, rows: Sequence[OperationRow]) -> list[OperationBlock]:
    """The blocks that change when operations are added.

    :param last: the last block so far.  If it is full or None, the first row begins a new one.
    :param rows: with consecutive ordinals that follow those of ``last``.
    """
    blocks: list[OperationBlock] = []
    for number, group in groupby(rows, lambda row: block_of(row.ordinal)):
        some = list(group)
        place = (some[0].ordinal - 1) % BLOCK_OPERATIONS
        keys = ends = records = b""
        if place:
            assert last is not None, "the operations before are not at hand"
            keys, ends, records = last.keys, last.ends, last.records
        assert len(keys) == place * KEY_BYTES, "an operation is missing, or is there twice"
        added = [row.record for row in some]
        _, *sizes = accumulate(map(len, added), initial=len(records))
        last = OperationBlock(
            number,
            keys + b"".join([row.key for row in some]),
            ends + pack(f">{len(sizes)}H", *sizes),
            records + b"".join(added),
        )
        blocks.append(last)
    return blocks


class Remembered:
    """The last operations, each with its content and its first answer.

    A record is a MessagePack array, which is longer if the id has a session.  So the first byte tells the two apart when
    the operation is evicted.
    """

    def __init__(self, window: int, ordinal: int, blocks: Iterable[OperationBlock]) -> None:
        """Restore the operations from the tables.

        :param blocks: in order; those that are older than the window are ignored.
        :raises ValueError: an operation that should be there is missing, or is there twice.
        """
        assert window > 0
        self._window: Final = window
        self.ordinal = ordinal
        """Ordinal of the last operation."""
        forgotten = blocks_forgotten(ordinal, window)
        kept = [block for block in blocks if block.number > forgotten]
        check_blocks(kept, ordinal, forgotten)
        first = max(0, ordinal - window) - forgotten * BLOCK_OPERATIONS
        operations = list(islice(chain.from_iterable(map(_operations_of, kept)), first, None))
        self._records: Final = dict(operations)
        self._order: Final = deque(self._records)
        """Their keys, the oldest first."""
        if len(self._records) != len(operations):
            raise ValueError("a remembered operation is there twice")

    def __len__(self) -> int:
        return len(self._records)

    def find(self, key: bytes, id_: str) -> tuple[bytes, Answer] | None:
        """The content and the first answer of the operation with this key, whose id is ``id_``; or None."""
        record = self._records.get(key)
        if record is None:
            return None
        content, code, field, *others = msgpack.unpackb(record)[:_PLAIN_FIELDS]
        return content, Answer(code, field, id_, *others)

    def add(self, key: bytes, record: bytes) -> tuple[OperationRow, SessionId | None]:
        """Remember the next operation.  Returns its row, and the session of the operation that was evicted for it, if that had one."""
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
_PLAIN: Final = 0x90 + _PLAIN_FIELDS
"""The first byte of a MessagePack array with this many fields."""


def operation_record(content: bytes, answer: Answer, session: SessionId | None) -> bytes:
    """The record of an operation.

    :param content: 8 bytes: a hash of what was asked, so that an id reused for something else is refused.
    :param session: the one in the operation's id; None for a plain id.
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
    return None if record[0] == _PLAIN else SessionId(*msgpack.unpackb(record)[_PLAIN_FIELDS:])


NUMBER_MAX: Final = CLOCK_MAX
"""The largest N of a ``SESSION:N``: the largest integer that every client's JSON keeps exactly."""

_USER: Final = int(Scope.USER)
_SESSION_ID: Final = re.compile(r"([0-9A-Fa-f]+):(0|[1-9][0-9]{0,15})")


def session_id(scope: int, user: str, id_: str) -> SessionId | None:
    """The session in an operation's id; None for a plain id, or a broker's."""
    match = _SESSION_ID.fullmatch(id_) if scope == _USER else None
    if match is None:
        return None
    session, digits = match.groups()
    number = int(digits)
    return SessionId(user, session, number) if number <= NUMBER_MAX else None


def operation_key(scope: int, user: str, id_: str) -> bytes:
    """The 16 bytes that an operation is found by; the arguments are those of :class:`~bulletin.core.board.commands.OperationId`."""
    return blake2b(_pack((scope, user, id_)), digest_size=KEY_BYTES).digest()


def content_hash(command: Command) -> bytes:
    """An 8-byte hash of what a request asks for.  A repeated request has the same one, on every server and at any time."""
    asked = command.kind, command.user, command.target, command.message
    content = (*asked, command.detail) if command.detail else asked
    return blake2b(_pack(content), digest_size=CONTENT_BYTES).digest()


def pack_sessions(sessions: Iterable[Sequence[Any]]) -> bytes:
    """Pack a user's sessions into one value.  If there are too many, the least recently touched are forgotten.

    :param sessions: ``[session, highest, used]`` of each, least recently touched first.
    """
    packed: bytes = _pack(list(sessions)[-SESSIONS_PER_USER:])
    return packed


class Sessions:
    """For each user, the sessions of which operations were evicted last, with the highest number evicted from each.

    A user's sessions are one packed array of ``[session, highest, used]``, least recently touched first.  ``used`` is the
    ordinal of the operation for which the session's last eviction made room.  The same array is the user's row.
    """

    def __init__(self, rows: Iterable[SessionsRow]) -> None:
        """Restore the sessions from the tables, in any order.

        :raises ValueError: a user is there twice.
        """
        self._packed: Final[dict[str, bytes]] = {}
        for row in rows:
            if row.user in self._packed:
                raise ValueError("a user's sessions are there twice")
            self._packed[row.user] = row.packed

    def expired(self, session: SessionId) -> bool:
        """Whether an operation that is not remembered may have been evicted.  Then it must not be run."""
        highest: int
        for name, highest, _ in self._of(session.user):
            if name == session.session:
                return session.number <= highest
        return False

    def evicted(self, session: SessionId, ordinal: int) -> SessionsRow:
        """Note that an operation was evicted to make room for the one with this ordinal.  Returns the user's new row."""
        sessions = self._of(session.user)
        highest = session.number
        for at, (name, number, _) in enumerate(sessions):
            if name == session.session:
                highest = max(highest, number)
                del sessions[at]
                break
        sessions.append([session.session, highest, ordinal])
        packed = self._packed[session.user] = pack_sessions(sessions)
        return SessionsRow(session.user, packed)

    def _of(self, user: str) -> list[list[Any]]:
        packed = self._packed.get(user)
        return [] if packed is None else msgpack.unpackb(packed)
