"""The interface of the replicated log, and the encoding of its entries.

:class:`bulletin.core.raft.node.Node` and :class:`bulletin.core.etcd.node.EtcdNode` implement the interface.
It guarantees little, so that any ordered log can implement it: a command may be committed twice, and a
proposal may be lost silently. The state machine deduplicates commands by id, and brokers retry requests.
"""

from collections.abc import Callable, Hashable, Iterable, Sequence
from enum import IntEnum
from typing import Final, Protocol

import msgpack

from bulletin.core.errors import Reason
from bulletin.core.limits import LOG_BUDGET_BYTES
from bulletin.core.log.compaction_holds import Holds
from bulletin.core.log.membership import Membership
from bulletin.core.log.messages import LogMessage
from bulletin.core.value_class import value


class EntryKind(IntEnum):
    """The type of a log entry's body."""

    NOOP = 0
    """An empty entry, which a new leader appends first."""
    OPERATIONS = 1
    """A batch of commands; see :func:`encode_batch`."""
    BOOTSTRAP = 2
    """The cluster's id, initial members and limits. Only earlier versions logged them, as entry 1."""
    MEMBERSHIP = 3
    """A new membership; see :mod:`bulletin.core.log.membership`."""


@value
class Entry:
    """A committed log entry.

    :param index: counts from 1, without gaps.
    :param term: the term of the leader that appended the entry.
    :param ticket: lets the proposing server recognize its own entry: there it equals the value that
        :meth:`Log.propose` returned. On other servers it has no meaning.
    """

    index: int
    term: int
    kind: EntryKind
    body: bytes
    ticket: Hashable = None


OFFSET_BITS: Final = 16


def position_of(index: int, offset: int) -> int:
    """Return the log position of a command, given its entry's index and its offset (from 1) in that entry."""
    return (index << OFFSET_BITS) | offset


def index_of(position: int) -> int:
    """Return the index of the log entry that contains the command at ``position``.

    The reply to a write gives this index in its ``indice`` field.
    """
    return position >> OFFSET_BITS


class LogMismatch(Exception):
    """The log does not match this server's data, so the server must stop. The message tells the operator why."""


@value
class FollowerStatus:
    """The status of a peer, as the leader sees it.

    :param behind: the number of entries that the peer has not acknowledged.
    :param heard_at: when it last replied, in monotonic seconds.
    :param has_data: whether it has acknowledged anything to this leader.
    """

    member: bytes
    behind: int
    heard_at: float
    has_data: bool


@value
class LogStatus:
    """The status of the log, for metrics.

    :param first: the index of the first entry that is not trimmed.
    :param synced: the index of the last entry on this server's disk.
    :param size: the size of the log, in bytes.
    :param stalled: whether the disk has stopped responding.
    :param syncs: the number of fsyncs since the server started.
    :param sync_seconds: the total duration of these fsyncs.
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
    """The replicated log as one server uses it. Event handlers only record work; :meth:`turn_ended` does it."""

    commit: int
    """Index of the last entry that is known to be committed and is on this server's disk."""
    snapshot_source: bytes | None
    """The peer to fetch a snapshot from, or None if this server needs no snapshot.

    It needs one when the entries that it lacks have been trimmed from the log.
    """
    snapshot_index: int
    """The lowest log index that the fetched snapshot must include for replication to resume after it.

    It is valid only while :attr:`snapshot_source` is set.
    """

    @property
    def is_stored_locally(self) -> bool:
        """Whether the entries are on this server's disk, where a restart or a rescue finds them."""

    @property
    def discovers_members(self) -> bool:
        """Whether the log lists the running servers itself. Otherwise the leader adds those that the reference lists."""

    @property
    def is_out_of_space(self) -> bool:
        """Whether storage that all servers share is full, so that none of them can lead."""

    @property
    def leaderless_reason(self) -> Reason | None:
        """The reason to report while there is no leader, or None if elections depend only on the servers."""

    @property
    def needs_snapshot(self) -> bool:
        """Whether entries that this server lacks have been trimmed, even if nobody can send a snapshot."""

    @property
    def holds(self) -> Holds:
        """The record of which entries must not be trimmed yet, because a peer still needs them."""

    @property
    def has_lost_entries(self) -> bool:
        """Whether this server's disk lacks entries that it has acknowledged."""

    @property
    def term(self) -> int:
        """The current term."""

    @property
    def leader(self) -> bytes | None:
        """The id of the leader, or None if no leader is known."""

    @property
    def is_leader(self) -> bool:
        """Whether this server is the leader."""

    @property
    def committed_in_term(self) -> bool:
        """Whether the leader has committed an entry in the current term."""

    @property
    def membership(self) -> Membership:
        """The latest membership of the cluster."""

    @property
    def is_membership_committed(self) -> bool:
        """Whether the latest membership is committed."""

    def tick(self) -> None:
        """Handle a timer tick."""

    def received(self, sender: bytes, message: LogMessage) -> None:
        """Handle a replication message from a peer."""

    def link_changed(self, peer: bytes, is_up: bool) -> None:
        """Handle the opening or closing of the connection to a peer."""

    def turn_ended(self) -> None:
        """Do the work that this reactor turn's events have left pending, such as sending messages."""

    def propose(self, kind: EntryKind, body: bytes) -> Hashable | None:
        """Propose a new entry.

        :returns: the entry's future :attr:`~bulletin.core.log.interface.Entry.ticket`, or None if the log
            accepts no proposals at the moment.
        """

    def drain_committed(self) -> Iterable[Entry]:
        """Return the committed entries that no earlier call has returned."""

    def barrier(self, done: Callable[[int], object]) -> None:
        """Call ``done`` with a read index, for a linearizable read.

        A server that has applied the log up to that index has every write that was acknowledged before this
        call.
        """

    def cancel_barriers(self) -> None:
        """Drop the callbacks of all pending barriers."""

    def change_membership(self, membership: Membership) -> bool:
        """Propose a new membership. Return False if the change is unsafe, or not possible at the moment."""

    def transfer_leadership(self, excluded: frozenset[bytes] = frozenset()) -> bool:
        """Transfer leadership to a server that is not in ``excluded``. Return False if there is no such server."""

    def trim(self, index: int, erased: int = 0, budget: int = LOG_BUDGET_BYTES) -> None:
        """Drop the entries up to ``index``, except those that a peer still needs.

        The caller must already have applied these entries to the database and synced it.

        :param erased: the index of the last entry that removed a post's text. That entry and all earlier ones
            must be deleted from the disk soon.
        :param budget: the maximum bytes of entries to keep for peers.
        """

    def followers(self) -> Iterable[FollowerStatus]:
        """Return the status of every peer if this server is the leader, and nothing otherwise."""

    def status(self) -> LogStatus:
        """Return the status of the log, for metrics."""


ENTRY_COMMANDS_MAX: Final = 64
"""The maximum number of commands in one log entry.

Changing it also changes :data:`bulletin.core.etcd.keys.LATE_AFTER_ENTRIES`.
"""

_FULL_BATCH_HEADER: Final = msgpack.Packer().pack_array_header(ENTRY_COMMANDS_MAX)


def encode_batch(commands: Iterable[bytes]) -> bytes:
    body: bytes = msgpack.packb(tuple(commands))
    return body


def decode_batch(body: bytes) -> list[bytes]:
    """Return the commands in an entry's body. Earlier versions stored a key before each command."""
    return [item if type(item) is bytes else item[1] for item in msgpack.unpackb(body)]


def is_full(body: bytes) -> bool:
    """Return whether an entry's body has the maximum number of commands."""
    return body.startswith(_FULL_BATCH_HEADER)


def split_batch(commands: Sequence[bytes], bytes_max: int) -> list[Sequence[bytes]]:
    """Split commands into batches of at most ``bytes_max`` bytes. A larger command gets a batch of its own."""
    parts: list[Sequence[bytes]] = []
    start = size = 0
    for index, command in enumerate(commands):
        if index > start and (size + len(command) > bytes_max or index - start == ENTRY_COMMANDS_MAX):
            parts.append(commands[start:index])
            start, size = index, 0
        size += len(command)
    parts.append(commands[start:])
    return parts
