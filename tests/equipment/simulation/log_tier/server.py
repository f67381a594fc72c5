"""A simulated server of the log tier: a Raft node, its disk, and a hash as its state."""

from collections.abc import Callable
from functools import partial
from hashlib import blake2b
from random import Random
from typing import Protocol

import attrs

from bulletin.core.limits import LOG_RETENTION_SECONDS
from bulletin.core.log.interface import Entry, EntryKind
from bulletin.core.log.membership import BOOTSTRAP_INDEX, BOOTSTRAP_TERM, Member, Membership
from bulletin.core.log.messages import LogMessage
from bulletin.core.raft.node import TICK_SECONDS, Node
from bulletin.core.raft.write_ahead_log import LogDamaged, WriteAheadLog
from bulletin.storage.sql.tables import log_continues_from
from tests.equipment.simulation.disk import SimulatedFiles
from tests.equipment.simulation.fault_scheduler import FaultTarget
from tests.equipment.simulation.log_tier.options import LogOptions
from tests.equipment.simulation.machine import ServerMachine
from tests.equipment.simulation.network import Packet


@attrs.frozen
class Sent(Packet[int]):
    """A message between two servers."""

    message: LogMessage


@attrs.frozen
class AppliedDigest:
    """A stand-in for the state machine: a hash chain over the applied entries."""

    index: int
    term: int
    membership: Membership
    digest: bytes = b""


class ServerCluster(FaultTarget, Protocol):
    """The interface that a simulated Raft server needs from its simulated cluster."""

    initial_members: Membership
    servers: list[RaftServer]
    by_member: dict[bytes, RaftServer]

    @property
    def options(self) -> LogOptions: ...

    def send(self, sender: RaftServer, receiver: bytes, message: LogMessage) -> None: ...

    def on_started(self, server: RaftServer) -> None: ...

    def on_ended(self, server: RaftServer) -> None: ...

    def on_turn(self, server: RaftServer) -> None: ...

    def on_applied(self, server: RaftServer, entry: Entry) -> None: ...

    def on_snapshot_started(self, sender: RaftServer) -> None: ...


class RaftServer(ServerMachine):
    """A simulated machine that runs a Raft node."""

    _cluster: ServerCluster

    def __init__(self, cluster: ServerCluster, number: int, rng: Random) -> None:
        super().__init__(cluster, number, rng)
        self.sync_seconds = cluster.options.sync_seconds
        self.member = Member(
            bytes([number + 1]) * 16, f"s{number}", f"tcp://127.0.0.1:{number + 1}", number + 1
        )
        self.files = SimulatedFiles(self._sync)
        self.state = self.synced = AppliedDigest(BOOTSTRAP_INDEX, BOOTSTRAP_TERM, cluster.initial_members)
        """The applied state in memory, and the last one that was synced to disk."""
        self.node: Node
        self.is_retired = False
        self.was_restored = self.is_quarantined = False
        self.acknowledged = (0, 0)
        """The term and index of the last entry that this server acknowledged."""
        self.may_need_snapshot = number >= cluster.options.servers
        """Whether this server may legitimately need a snapshot, because its peers discarded log entries it lacks.

        It becomes true once the server has been outside the cluster membership or restored from a backup.
        """
        self.last_received: dict[tuple[int, type], Sent] = {}
        """The last message of each type from each sender, kept so that a fault can deliver them again."""
        WriteAheadLog(self.files).reset(BOOTSTRAP_INDEX, BOOTSTRAP_TERM)

    def start(self) -> None:
        if not self.is_retired:
            super().start()

    @property
    def log_files(self) -> SimulatedFiles:
        return self.files

    @property
    def is_lost(self) -> bool:
        """Whether the server is known to have lost data and must be replaced."""
        return self.is_retired or self.node.has_lost_entries

    def _begin(self) -> None:
        self._turn_due = self._awaits_snapshot = False
        self._run_or_retire(self._open)

    def _open(self) -> None:
        cluster, state = self._cluster, self.state
        raft_log = WriteAheadLog(self.files)
        if not log_continues_from(raft_log, state.index, state.term):
            assert self.files.is_corrupt, "S8: the log lacks entries that were applied"
            raise LogDamaged
        send_message, retain = partial(cluster.send, self), cluster.options.retain_seconds
        self.node = Node(
            self.member.id,
            raft_log,
            state.membership,
            state.index,
            self._rng,
            self._clock,
            send_message,
            retain,
        )
        cluster.on_started(self)
        self._notify_peers(cluster.servers, is_up=True)
        self._tick_seconds = TICK_SECONDS / cluster.options.pace
        self.later(self._tick_seconds * self._rng.random(), self._tick)

    def _run_or_retire(self, action: Callable[[], object]) -> None:
        """Call ``action``, and stop this server permanently if the call finds that the Raft log is corrupt."""
        try:
            action()
        except LogDamaged:
            assert self.files.is_corrupt, "S15: a torn write was mistaken for corruption"
            self._cluster.count_event("damage_found")
            self.retire()

    def retire(self) -> None:
        """Stop this server permanently."""
        self.is_retired = True
        self.crash(power=False)

    def link_changed(self, peer: RaftServer, is_up: bool) -> None:
        self.turn(partial(self.node.link_changed, peer.member.id, is_up))

    def _clock(self) -> float:
        return self._cluster.time.now * self._cluster.options.pace

    def _ended(self) -> None:
        self._cluster.on_ended(self)
        self._notify_peers(self._cluster.servers, is_up=False)

    def _lose_power(self) -> None:
        self.files.lose_power(self._rng)
        self.state = self.synced

    def _sync(self, done: Callable[[], object]) -> None:
        self.after_disk(self.turn, done)

    def _tick(self) -> None:
        self.turn(self.node.tick)
        self.later(self._tick_seconds, self._tick)

    def turn(self, event: Callable[[], object]) -> None:
        """Handle an event, and schedule the node's next reactor turn unless one is already scheduled."""
        self._run_or_retire(event)
        if self.is_running and not self._turn_due:
            self._turn_due = True
            self.later(0.0005 * self._rng.random(), self._run_or_retire, self._turn)

    def _turn(self) -> None:
        self._turn_due = False
        node = self.node
        node.turn_ended()
        for entry in node.drain_committed():
            self._apply(entry)
        self._cluster.on_turn(self)
        if self._rng.random() < 0.05:
            self.trim()
        if node.snapshot_source is not None and not self._awaits_snapshot:
            self._awaits_snapshot = True
            self.later(0.2 * self._rng.random(), self._install_snapshot, node.snapshot_source)
            self._cluster.on_snapshot_started(self._cluster.by_member[node.snapshot_source])

    def trim(self) -> None:
        """Sync the applied state and trim the log."""
        self.synced = self.state
        self.node.trim(min(self.synced.index, self.node.raft_log.last - self._cluster.options.retained))
        if self._cluster.options.retain_seconds == LOG_RETENTION_SECONDS and not self.may_need_snapshot:
            for peer in self._cluster.servers:
                is_held = self.node.raft_log.first - 1 <= peer.node.raft_log.last
                assert is_held or peer.may_need_snapshot or peer.is_lost, (
                    "L6: a peer can't catch up from the log"
                )

    def _apply(self, entry: Entry) -> None:
        state = self.state
        assert entry.index == state.index + 1, "S4: an entry was skipped"
        digest = blake2b(state.digest + entry.body, digest_size=16).digest()
        membership = Membership.decode(entry.body) if entry.kind is EntryKind.MEMBERSHIP else state.membership
        before, after = ({member.id for member in one.voters} for one in (state.membership, membership))
        assert len(before ^ after) <= 1, "S12: more than one voter changed at once"
        self.state = AppliedDigest(entry.index, entry.term, membership, digest)
        self._cluster.on_applied(self, entry)

    def _install_snapshot(self, source: bytes) -> None:
        """Install a snapshot of another server's applied state."""
        self._awaits_snapshot = False
        other = self._cluster.by_member[source]
        if (
            self.node.snapshot_source == source
            and other.is_running
            and other.state.index >= self.node.snapshot_index
        ):
            self._cluster.count_event("copied")
            state = other.state
            self.crash(power=False)
            self.state = self.synced = state
            self._run_or_retire(lambda: WriteAheadLog(self.files).reset(state.index, state.term))
            self.start()

    def membership_at(self, last: int) -> Membership:
        """Return the latest membership in the log up to an index."""
        for index in range(last, self.state.index, -1):
            data = self.node.raft_log.data(index)
            if data[0] == EntryKind.MEMBERSHIP:
                return Membership.decode(data[1:])
        return self.state.membership

    def has_vote(self, term: int, vote: bytes) -> bool:
        """Return whether this server's vote in ``term`` is on disk and would survive a power loss.

        The result is also True if a later term is on disk, or if the simulation has corrupted the disk.
        """
        raft_log = WriteAheadLog(self.files.after_power_loss(), read_only=True)
        return self.files.is_corrupt or raft_log.term > term or (raft_log.term, raft_log.vote) == (term, vote)

    def has_entry(self, index: int, term: int) -> bool:
        """Return whether a log entry would survive a power loss."""
        raft_log = WriteAheadLog(self.files.after_power_loss(), read_only=True)
        return self.files.is_corrupt or index < raft_log.first or log_continues_from(raft_log, index, term)
