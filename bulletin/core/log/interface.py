"""The interface of a server's log, for :class:`bulletin.core.raft.node.Node` and :class:`bulletin.core.etcd.node.EtcdNode`.

It promises little, so that any ordered log can implement it: the same command may be committed twice, and a proposal may get lost
silently.  The board drops repeated commands by their ids, and brokers repeat requests.
"""

from collections.abc import Callable, Hashable, Iterable, Sequence
from enum import IntEnum
from typing import Any, Final, Protocol

import msgpack

from bulletin.core.limits import LOG_BUDGET_BYTES
from bulletin.core.log.holds import Holds
from bulletin.core.log.membership import Roster
from bulletin.core.value import value


class EntryKind(IntEnum):
    """What an entry's body is."""

    NOOP = 0
    """Nothing: a new leader begins with it."""
    OPERATIONS = 1
    """Commands: see :func:`encode_batch`."""
    FOUNDING = 2
    """Only entry 1 of the logs of earlier versions."""
    ROSTER = 3
    """See :mod:`bulletin.core.log.membership`."""


@value
class Entry:
    """A committed entry.

    :param index: 1, 2, 3, … without gaps.
    :param term: of the leader that appended it.
    :param ticket: on the server that proposed the entry, what :meth:`Log.propose` returned; on the others, any value.
    """

    index: int
    term: int
    kind: EntryKind
    body: bytes
    ticket: Hashable = None


OFFSET_BITS: Final = 16


def position_of(index: int, offset: int) -> int:
    """The position of the ``offset``-th command, from 1, of an entry."""
    return (index << OFFSET_BITS) | offset


def index_of(position: int) -> int:
    """The entry of a position: a receipt's ``indice``."""
    return position >> OFFSET_BITS


class LogLost(Exception):
    """The log is not the one that this server's data is from, so the server has to stop.  The message tells the operator why."""


@value
class Follower:
    """Another server, as the leader sees it.

    :param heard: when it answered last, in monotonic seconds.
    :param has_data: whether it has acknowledged anything to this leader.
    """

    member: bytes
    behind: int
    heard: float
    has_data: bool


@value
class Status:
    """The state of the log, for metrics.

    :param first: the first entry that is still there.
    :param synced: the last entry on this server's disk.
    :param size: bytes of the log.
    :param stalled: whether the disk does not answer.
    :param syncs: how often the log was synced since the start, and
    :param sync_seconds: how long that took.
    """

    first: int
    last: int
    synced: int
    commit: int
    size: int
    stalled: bool = False
    syncs: int = 0
    sync_seconds: float = 0.0


class Log(Protocol):
    """A server's part in the log.  Handlers of events only note the work to do; :meth:`turn_ended` does it."""

    commit: int
    """The last entry that is known to be committed, and on this server's disk."""
    source: bytes | None
    """The server to copy the tables from, if the log no longer has the entries that this server needs next."""
    snapshot_index: int
    """While there is a :attr:`source`: the entry that a snapshot must contain, so that the log can continue from it."""

    @property
    def holds(self) -> Holds:
        """The entries that peers still need."""

    @property
    def has_lost(self) -> bool:
        """Whether this server's disk lacks entries that this server had acknowledged."""

    @property
    def term(self) -> int:
        """The present term."""

    @property
    def leader(self) -> bytes | None:
        """The server that takes writes, as far as is known."""

    @property
    def leads(self) -> bool:
        """Whether this server is the leader."""

    @property
    def proven(self) -> bool:
        """Whether the leader has committed something in its term."""

    @property
    def roster(self) -> Roster:
        """The servers of the board."""

    @property
    def settled(self) -> bool:
        """Whether the roster is committed."""

    def tick(self) -> None:
        """Handle a timer tick."""

    def received(self, sender: bytes, kind: str, *fields: Any) -> None:
        """Handle a server's message about the log."""

    def link_changed(self, peer: bytes, is_up: bool) -> None:
        """Handle the opening or closing of the connection to a peer."""

    def turn_ended(self) -> None:
        """Do the work that the events of this turn have left, such as sending messages."""

    def propose(self, kind: EntryKind, body: bytes) -> Hashable | None:
        """Append an entry.

        :returns: what the entry's :attr:`~bulletin.core.log.interface.Entry.ticket` will be; None: not now.
        """

    def take(self) -> Iterable[Entry]:
        """Committed entries, each once."""

    def barrier(self, done: Callable[[int], object]) -> None:
        """Call ``done`` with an index: a server that has applied that entry has everything that was acknowledged before this call."""

    def seat(self, roster: Roster) -> bool:
        """Replace the roster.  False: that change is not allowed, or not possible now."""

    def hand_over(self, unfit: frozenset[bytes] = frozenset()) -> bool:
        """Give the lead to a server that is not among ``unfit``.  False: no server can take it."""

    def trim(self, index: int, erased: int = 0, budget: int = LOG_BUDGET_BYTES) -> None:
        """Forget entries up to this one that no other server needs.  The synced tables have them.

        :param erased: the last entry that removed a text.  It is to go soon, with those before it.
        :param budget: the most bytes of entries to keep for other servers.
        """

    def followers(self) -> Iterable[Follower]:
        """All other servers, if this one leads."""

    def status(self) -> Status:
        """The state of the log, for metrics."""


ENTRY_COMMANDS: Final = 64
"""Commands in one entry at most.  The log in etcd relies on this number: see :data:`bulletin.core.etcd.keys.LATE`."""

_FULL: Final = msgpack.Packer().pack_array_header(ENTRY_COMMANDS)


def encode_batch(commands: Iterable[bytes]) -> bytes:
    body: bytes = msgpack.packb(tuple(commands))
    return body


def decode_batch(body: bytes) -> list[bytes]:
    """The commands of an entry.  Earlier versions put a key before each."""
    return [item if type(item) is bytes else item[1] for item in msgpack.unpackb(body)]


def is_full(body: bytes) -> bool:
    """Whether an entry has as many commands as it may."""
    return body.startswith(_FULL)


def split_batch(commands: Sequence[bytes], bytes_max: int) -> list[Sequence[bytes]]:
    """Divide commands among entries of at most this many bytes.  A larger command has an entry of its own."""
    parts: list[Sequence[bytes]] = []
    begin = size = 0
    for place, command in enumerate(commands):
        if place > begin and (size + len(command) > bytes_max or place - begin == ENTRY_COMMANDS):
            parts.append(commands[begin:place])
            begin, size = place, 0
        size += len(command)
    parts.append(commands[begin:])
    return parts
