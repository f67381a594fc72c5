"""The log tier: the replicated log alone, with a hash in place of a board.  So it is many times as fast as the board tier.

The checks are called S1, S2, … as in docs/simulation.md.  They look at what servers send, and at what a disk would have after a power cut.
"""

from collections.abc import Callable, Collection
from functools import partial
from hashlib import blake2b
from random import Random
from typing import Any, Final
from unittest.mock import patch

import attrs

from bulletin.core.limits import RETAIN_SECONDS
from bulletin.core.log.interface import Entry, EntryKind, decode_batch, encode_batch
from bulletin.core.log.membership import FOUNDING_INDEX, FOUNDING_TERM, Roster, Seat
from bulletin.core.raft import journal as journals, leader as leaders
from bulletin.core.raft.journal import Journal, JournalDamaged
from bulletin.core.raft.leader import MESSAGE_BYTES, Leader
from bulletin.core.raft.node import TICK_SECONDS, Node
from bulletin.simulation.disk import SimulatedFiles
from bulletin.simulation.machine import ROUND_TRIPS_SECONDS, SYNC_SECONDS, MachineFaults, ServerMachine
from bulletin.simulation.network import Network, Packet
from bulletin.simulation.network_faults import both_ways
from bulletin.simulation.quorum import minimal_quorum
from bulletin.simulation.run import Run
from bulletin.simulation.tier import Tier
from bulletin.storage.tables import goes_on

KINDS: Final = (
    *MachineFaults.KINDS,
    *("short_reign", "rivals", "echo", "hand_over", "old_copy", "sender_dies", "join", "vote", "leave"),
)

EXTRA_SERVERS_MAX: Final = 4
"""The maximum number of servers that join while faults are injected."""

RIVALS_SHARE: Final = 0.2
"""The share of runs with only the faults "rivals" and "echo".

Raft's rarest cases need several elections in a row that no other fault disturbs.
"""

SNAPSHOTS_SHARE: Final = 0.1
"""The share of runs that exercise snapshots: short logs, and few faults besides "sender_dies".

Under many faults, logs grow too slowly to be trimmed.
"""

SAMPLED_SHARE: Final = 0.05
"""The share of opportunities at which the expensive checks run, such as those that read a disk."""


@attrs.frozen
class LogOptions:
    """The parameters of a log-tier run.

    :param servers: the number of initial members.
    :param faults: the fault kinds, each with the mean seconds between two injections.
    :param seconds: how long faults are injected.
    :param clients: the number of concurrent clients.
    :param retained: the number of log entries that a server keeps.
    :param message_bytes: the maximum size of the entries in one message. With 1, each entry is sent alone.
    :param pace: the speed of the servers' clocks. At a high pace, elections are as short as network delays.
    :param sync_seconds: the fsync latency while faults are injected.
    :param round_trip: the round-trip time between two servers, in seconds of their clocks.
    :param retain_seconds: how long logs keep the entries that an absent server lacks.
    :param skip: the sequence numbers of injections to leave out.
    """

    servers: int
    faults: tuple[tuple[str, float], ...]
    seconds: float
    clients: int
    retained: int
    message_bytes: int = MESSAGE_BYTES
    pace: float = 1.0
    sync_seconds: float = SYNC_SECONDS
    round_trip: float = 0.0
    retain_seconds: float = RETAIN_SECONDS
    skip: frozenset[int] = attrs.field(default=frozenset(), repr=False)

    @classmethod
    def draw(cls, seed: int) -> "LogOptions":
        """Derive random options from a seed."""
        rng = Random(seed)
        share = rng.choice((0.1, 0.3, 0.6))
        pause = rng.choice((0.1, 0.3, 1.0))
        options = cls(
            servers=rng.choice((1, 2, 3, 3, 3, 3, 4, 5, 5, 7)),
            faults=tuple((kind, pause) for kind in KINDS if rng.random() < share),
            seconds=rng.uniform(1.0, 5.0),
            clients=rng.choice((1, 3)),
            retained=rng.choice((1, 8, 65_536)),
            message_bytes=rng.choice((1, MESSAGE_BYTES)),
            pace=rng.choice((1.0, 10.0, 10.0, 10.0)),
            sync_seconds=rng.choice((SYNC_SECONDS, 0.03, 0.1, 0.1)),
            round_trip=rng.choice(ROUND_TRIPS_SECONDS),
            retain_seconds=rng.choice((0.5, 3.0, RETAIN_SECONDS)),
        )
        if rng.random() < SNAPSHOTS_SHARE:
            faults = (("sender_dies", 0.3), *options.faults[:1])
            return attrs.evolve(options, faults=faults, retained=1, retain_seconds=0.5)
        if rng.random() < RIVALS_SHARE:
            faults = ("rivals", 0.1), ("echo", 1.0)
            servers, sync = rng.choice((3, 4, 4)), rng.choice((SYNC_SECONDS, SYNC_SECONDS, 0.1))
            return attrs.evolve(
                options,
                servers=servers,
                faults=faults,
                seconds=5.0,
                pace=10.0,
                sync_seconds=sync,
                round_trip=0.0,
            )
        if options.pace == 1.0 and rng.random() < 0.5:  # long enough for several elections and long pauses
            slower = tuple((kind, 5 * mean) for kind, mean in options.faults)
            return attrs.evolve(options, seconds=5 * options.seconds, faults=slower)
        return options

    def __str__(self) -> str:
        faults = " ".join(f"{kind}/{mean}s" for kind, mean in self.faults) or "none"
        return f"{self.servers} servers, {self.clients} clients, {self.seconds:.1f} s, faults: {faults}"


@attrs.frozen
class Sent(Packet[int]):
    """A message between two servers."""

    fields: tuple[Any, ...]


@attrs.frozen
class AppliedDigest:
    """A stand-in for the state machine: a hash chain over the applied entries."""

    index: int
    term: int
    membership: Roster
    digest: bytes = b""


class RaftServer(ServerMachine):
    """A simulated machine that runs a Raft node."""

    _world: "LogCluster"

    def __init__(self, world: "LogCluster", number: int, rng: Random) -> None:
        super().__init__(world, number, rng)
        self.sync_seconds = world.options.sync_seconds
        self.seat = Seat(bytes([number + 1]) * 16, f"s{number}", f"tcp://127.0.0.1:{number + 1}", number + 1)
        self.files = SimulatedFiles(self._sync)
        self.state = self.synced = AppliedDigest(FOUNDING_INDEX, FOUNDING_TERM, world.initial_members)
        """The applied state in memory, and the last one that was synced to disk."""
        self.node: Node
        self.is_retired = False
        self.was_restored = self.is_quarantined = False
        self.acknowledged = (0, 0)
        """The term and index of the last entry that this server acknowledged."""
        self.may_need_snapshot = number >= world.options.servers
        """Whether this server was ever outside the membership, so that no log was retained for it."""
        self.last_received: dict[tuple[int, str], Sent] = {}
        """The last message received, by sender and kind."""
        Journal(self.files).begin(FOUNDING_INDEX, FOUNDING_TERM)

    def start(self) -> None:
        if not self.is_retired:
            super().start()

    @property
    def log_files(self) -> SimulatedFiles:
        return self.files

    @property
    def is_lost(self) -> bool:
        """Whether the server is known to have lost data and must be replaced."""
        return self.is_retired or self.node.has_lost

    def _begin(self) -> None:
        self._turn_due = self._awaits_snapshot = False
        self._run_or_retire(self._open)

    def _open(self) -> None:
        world, state = self._world, self.state
        journal = Journal(self.files)
        if not goes_on(journal, state.index, state.term):
            assert self.files.is_corrupt, "S8: the log lacks entries that were applied"
            raise JournalDamaged
        send_message, retain = partial(world.send, self), world.options.retain_seconds
        self.node = Node(
            self.seat.member,
            journal,
            state.membership,
            state.index,
            self._rng,
            self._clock,
            send_message,
            retain,
        )
        world.started(self)
        self._notify_peers(world.servers, is_up=True)
        self._tick_seconds = TICK_SECONDS / world.options.pace
        self.later(self._tick_seconds * self._rng.random(), self._tick)

    def _run_or_retire(self, action: Callable[[], object]) -> None:
        """Run an action, and retire this server if the action finds its log corrupt."""
        try:
            action()
        except JournalDamaged:
            assert self.files.is_corrupt, "S15: a torn write was mistaken for corruption"
            self._world.count_event("damage_found")
            self.retire()

    def retire(self) -> None:
        """Stop this server permanently."""
        self.is_retired = True
        self.crash(power=False)

    def link_changed(self, peer: "RaftServer", is_up: bool) -> None:
        self.turn(partial(self.node.link_changed, peer.seat.member, is_up))

    def _clock(self) -> float:
        return self._world.time.now * self._world.options.pace

    def _ended(self) -> None:
        self._world.ended(self)
        self._notify_peers(self._world.servers, is_up=False)

    def _lose_power(self) -> None:
        self.files.lose_power(self._rng)
        self.state = self.synced

    def _sync(self, done: Callable[[], object]) -> None:
        self.after_disk(self.turn, done)

    def _tick(self) -> None:
        self.turn(self.node.tick)
        self.later(self._tick_seconds, self._tick)

    def turn(self, event: Callable[[], object]) -> None:
        """Handle an event, and schedule one turn for all events that arrive together."""
        self._run_or_retire(event)
        if self.runs and not self._turn_due:
            self._turn_due = True
            self.later(0.0005 * self._rng.random(), self._run_or_retire, self._turn)

    def _turn(self) -> None:
        self._turn_due = False
        node = self.node
        node.turn_ended()
        for entry in node.take():
            self._apply(entry)
        self._world.turned(self)
        if self._rng.random() < 0.05:
            self.trim()
        if node.source is not None and not self._awaits_snapshot:
            self._awaits_snapshot = True
            self.later(0.2 * self._rng.random(), self._install_snapshot, node.source)
            self._world.faults.on_snapshot_started(self._world.by_member[node.source])

    def trim(self) -> None:
        """Sync the applied state and trim the log."""
        self.synced = self.state
        self.node.trim(min(self.synced.index, self.node.journal.last - self._world.options.retained))
        if self._world.options.retain_seconds == RETAIN_SECONDS and not self.may_need_snapshot:
            for peer in self._world.servers:
                is_held = self.node.journal.first - 1 <= peer.node.journal.last
                assert is_held or peer.may_need_snapshot or peer.is_lost, (
                    "L6: a peer can't catch up from the log"
                )

    def _apply(self, entry: Entry) -> None:
        state = self.state
        assert entry.index == state.index + 1, "S4: an entry was skipped"
        digest = blake2b(state.digest + entry.body, digest_size=16).digest()
        membership = Roster.decode(entry.body) if entry.kind is EntryKind.ROSTER else state.membership
        before, after = ({seat.member for seat in one.voters} for one in (state.membership, membership))
        assert len(before ^ after) <= 1, "S12: more than one voter changed at once"
        self.state = AppliedDigest(entry.index, entry.term, membership, digest)
        self._world.applied(self, entry)

    def _install_snapshot(self, source: bytes) -> None:
        """Install a snapshot of another server's applied state."""
        self._awaits_snapshot = False
        other = self._world.by_member[source]
        if self.node.source == source and other.runs and other.state.index >= self.node.snapshot_index:
            self._world.count_event("copied")
            state = other.state
            self.crash(power=False)
            self.state = self.synced = state
            self._run_or_retire(lambda: Journal(self.files).begin(state.index, state.term))
            self.start()

    def membership_at(self, last: int) -> Roster:
        """Return the latest membership in the log up to an index."""
        for index in range(last, self.state.index, -1):
            data = self.node.journal.data(index)
            if data[0] == EntryKind.ROSTER:
                return Roster.decode(data[1:])
        return self.state.membership

    def has_vote(self, term: int, vote: bytes) -> bool:
        """Return whether a vote would survive a power loss."""
        journal = Journal(self.files.after_power_cut(), read_only=True)
        return self.files.is_corrupt or journal.term > term or (journal.term, journal.vote) == (term, vote)

    def has_entry(self, index: int, term: int) -> bool:
        """Return whether a log entry would survive a power loss."""
        journal = Journal(self.files.after_power_cut(), read_only=True)
        return self.files.is_corrupt or index < journal.first or goes_on(journal, index, term)


class LogFaults(MachineFaults):
    """Injects the faults and membership changes of the log tier."""

    slow_delays = (0.05, 0.3)
    _world: "LogCluster"

    def __init__(self, cluster: "LogCluster", rng: Random) -> None:
        super().__init__(cluster, rng, lambda _number: rng)
        self.suspended_until = self._senders_die_until = 0.0
        self._short_reigns_left = self._rivals_left = 0
        self._partition_until = self._echoes_until = 0.0
        self._partition: list[tuple[int, int]] = []
        """The links that were cut to partition the latest rival leader."""
        for kind, mean in cluster.options.faults:
            self._schedule(kind, mean)

    def _inject(self, kind: str) -> None:
        if self._world.time.now >= self.suspended_until and self.machines():
            super()._inject(kind)

    def machines(self) -> list[RaftServer]:
        return [server for server in self._world.servers if not server.is_retired]

    def leader(self) -> RaftServer | None:
        return self._world.leader()

    def _server(self) -> RaftServer:
        return self._rng.choice(self.machines())

    def _short_reign(self) -> None:
        """Make the next leaders fail soon after their election, so that logs get divergent tails."""
        self._short_reigns_left = self._rng.randint(1, 4)

    def on_elected(self, leader: RaftServer) -> None:
        """Apply any pending "short_reign" or "rivals" fault to a newly elected leader."""
        if self._short_reigns_left:
            self._short_reigns_left -= 1
            self._end_reign(leader)
        if self._rivals_left and self._may_inject():
            self._partition_leader(leader)

    def _may_inject(self) -> bool:
        return self._world.time.now >= self.suspended_until and not self._is_stopped

    def _rivals(self) -> None:
        """Partition the leader and then its successors, so that each has entries that the others lack."""
        if self._world.time.now >= self._partition_until:
            self._world.network.cut.difference_update(self._partition)
            self._rivals_left = self._rng.randint(1, 3)
            leader = self.leader()
            if leader is not None:
                self._partition_leader(leader)

    def _partition_leader(self, leader: RaftServer) -> None:
        """Partition a leader with at most half of the voters.

        If there are four or more voters, also ask it to demote one of them.
        """
        world, rng = self._world, self._rng
        world.network.cut.difference_update(self._partition)
        self._rivals_left -= 1
        self._partition_until = (
            world.time.now + 0.3 + 2.0 / world.options.pace
        )  # time for an election and a commit
        others = [world.by_member[voter] for voter in leader.node.voters if voter != leader.seat.member]
        rng.shuffle(others)
        allies = rng.randint(0, max(len(others) - 1, 0) // 2)
        side = [server.number for server in (leader, *others[:allies])]
        self._partition = both_ways(side, [each for each in self._all_nodes() if each not in side])
        world.network.cut.update(self._partition)
        if len(others) > 2:
            self._request_change(
                "votes_changed",
                lambda membership: membership.with_server(others[-1].seat, votes=False),
                leader,
            )

    def _echo(self) -> None:
        self._echoes_until = self._world.time.now + 1.0

    def replay_old_messages(self, server: RaftServer) -> None:
        """Redeliver old messages to a server while the fault "echo" is active.

        This is called when the server has started, stepped down or been superseded.
        """
        if self._world.time.now < self._echoes_until and self._may_inject():
            for packet in server.last_received.values():
                self._world.time.after(0.002 * self._rng.random(), partial(self._world.deliver, packet))

    def _end_reign(self, leader: RaftServer) -> None:
        self._world.time.after(
            self._rng.choice((0.0, 0.01, 0.2)) * self._rng.random(), partial(self._depose, leader)
        )

    def _depose(self, leader: RaftServer) -> None:
        if self._may_inject():
            if self._rng.random() < 0.5:
                self._cut_off(leader)
            else:
                self._fail(leader)

    def _hand_over(self) -> None:
        for server in self.machines():
            if server.runs:
                server.turn(server.node.hand_over)

    def _sender_dies(self) -> None:
        """Keep a server down long enough to need a snapshot, and crash the next server that sends one."""
        world, victim = self._world, self._server()
        seconds = min(world.options.retain_seconds, 3.0) / world.options.pace + 0.5
        if victim.runs and world.time.now >= self._senders_die_until:
            victim.crash(power=False)
            world.time.after(seconds, partial(self._undo_later, victim.start, 0.0))
            self._senders_die_until = world.time.now + seconds + 1.0

    def on_snapshot_started(self, sender: RaftServer) -> None:
        """Crash the sender of a snapshot while the fault "sender_dies" is active."""
        if self._world.time.now < self._senders_die_until and self._may_inject():
            sender.crash(power=False)
            self._undo_later(sender.start)
            if self._rng.random() < 0.5:  # start the liveness check from this state
                self.stop()

    # A machine is restored from a stale backup. Only a leader that knew the server can detect this
    # (docs/guarantees.md), so other faults pause until it has. The server then keeps running, and must stay
    # out of elections.

    def _old_copy(self) -> None:
        world, victim = self._world, self._server()
        if not victim.files.is_corrupt and not victim.was_restored:
            copy = SimulatedFiles(victim.files.later)
            copy.be_like(victim.files.after_power_cut())
            world.repair_all()
            self.suspended_until = world.time.now + 4.0
            world.time.after(3.0, partial(self._restore, victim, copy, victim.synced))

    def _restore(self, victim: RaftServer, files: SimulatedFiles, state: AppliedDigest) -> None:
        world, leader = self._world, self.leader()
        if leader in {None, victim} or self._is_stopped or victim.is_retired or leader.files.is_corrupt:
            return
        if any(each.member == victim.seat.member and each.has_data for each in leader.node.followers()):
            victim.crash(power=False)
            victim.files.be_like(files)
            victim.state = victim.synced = state
            world.restored(victim)
            victim.start()
            world.time.after(1.0, partial(self._end_restoration, victim))

    def _end_restoration(self, victim: RaftServer) -> None:
        self._world.is_restoring = False
        victim.is_quarantined = victim.node.has_lost and not victim.node.journal.syncs
        self._world.count_event("kept_out", victim.is_quarantined)

    # Membership changes

    def _request_change(
        self, what: str, change: Callable[[Roster], Roster], only: RaftServer | None = None
    ) -> None:
        """Propose a membership change to servers that consider themselves leader, until one accepts it."""
        world = self._world
        until = world.time.now + 0.5

        def ask() -> None:
            if self._is_stopped:
                return
            leading = [server for server in world.leading() if only in {None, server}]
            leader = self._rng.choice(leading) if leading else None
            if leader is not None and world.change(change, leader):
                world.count_event(what)
                if only is None and self._rng.random() < 0.5:
                    self._end_reign(leader)
            elif world.time.now < until:
                world.time.after(0.01, ask)

        ask()

    def _join(self) -> None:
        if len(self._world.servers) < self._world.options.servers + EXTRA_SERVERS_MAX:
            server = self._world.add()
            self._request_change("joined", lambda membership: membership.with_server(server.seat))

    def _vote(self) -> None:
        """Promote a server to voter, or demote it to learner."""
        server, votes = self._server(), self._rng.random() < 0.6
        self._request_change(
            "votes_changed", lambda membership: membership.with_server(server.seat, votes=votes)
        )

    def _leave(self) -> None:
        server = self._server()
        server.may_need_snapshot = True
        self._request_change("left", lambda membership: membership.without(server.seat.member))


class LogCluster(Run):
    """One run of the log tier: Raft nodes, clients and a simulated operator.

    :param seed: determines every random choice.
    :param options: overrides the options derived from the seed.
    """

    faults: LogFaults

    def __init__(self, seed: int, options: LogOptions | None = None, *, trace: bool = False) -> None:
        super().__init__(trace=trace)
        self._seeds = Random(seed)
        self.options = options or LogOptions.draw(seed)
        self.network: Network[int, Sent] = Network(self.time, Random(self._seeds.random()), self.deliver)
        self.servers: list[RaftServer] = []
        self.by_member: dict[bytes, RaftServer] = {}
        self.initial_members = Roster(())
        self.network.latency = lambda _link: self.options.round_trip / 2 / self.options.pace
        self.is_restoring = False
        """Whether a server runs from a stale backup and may not have heard from the leader yet."""
        self.is_replacing = True
        """Whether the operator is replacing lost servers."""
        self._replacements: dict[RaftServer, RaftServer] = {}
        """The replacement for each lost server."""
        self.memberships: list[tuple[int, Roster]] = []
        """The last applied membership and all those proposed since, each with its log index."""
        self._leaders: dict[int, tuple[Leader, int]] = {}
        """The leader of each term, and its last log index."""
        self._was_leader: set[RaftServer] = set()
        """The servers that were leader at the end of their last turn."""
        self._votes: dict[tuple[int, int], bytes] = {}
        """The vote of each server in each term."""
        self._entries: dict[tuple[int, int], tuple[int, bytes]] = {}
        """The previous entry's term and the record, for each index and term."""
        self.committed_entries: dict[int, tuple[int, EntryKind, bytes, bytes]] = {}
        """The committed entries, each with the digest of the state after it."""
        self.committed = (FOUNDING_INDEX, FOUNDING_TERM)
        """The index and term of the last entry that any server considers committed."""
        self._proposed: dict[tuple[int, Any], bytes] = {}
        """The operations that clients are waiting for, by server and ticket."""
        self._proposal_count = 0
        self.acknowledged: dict[bytes, int] = {}
        initial_members = [RaftServer(self, number, Random(0)).seat for number in range(self.options.servers)]
        self.initial_members = Roster(tuple(initial_members))
        self.memberships.append((FOUNDING_INDEX, self.initial_members))
        for _ in initial_members:
            self.add()
        self._rng = Random(self._seeds.random())
        self.faults = LogFaults(self, Random(self._seeds.random()))

    def add(self) -> RaftServer:
        """Add and start a server that has only the bootstrap membership."""
        server = RaftServer(self, len(self.servers), Random(self._seeds.random()))
        self.servers.append(server)
        self.by_member[server.seat.member] = server
        server.start()
        return server

    def leading(self) -> list[RaftServer]:
        """Return the servers that consider themselves leader."""
        return [server for server in self.servers if server.runs and server.node.leads]

    def leader(self) -> RaftServer | None:
        """Return the leader with the highest term, if any."""
        return max(self.leading(), key=lambda server: server.node.term, default=None)

    def repair_all(self) -> None:
        """Heal the network and repair all machines."""
        self.network.heal()
        for server in self.servers:
            if not server.is_retired:
                server.repair()

    def _run(self) -> None:
        with patch.object(leaders, "MESSAGE_BYTES", self.options.message_bytes):
            for _ in range(self.options.clients):
                self.schedule_request()
            self._replace_lost_servers()
            self.time.run_until(self.options.seconds)
            self.faults.stop()
            self.wait_until(lambda: not self.is_restoring, 1.0, "a restore from backup did not finish")
        has_quorum = self.check_quorum()
        for server in self.servers:
            if server.files.is_corrupt:  # a restart reads the whole log, and finds the corruption
                server.crash(power=False)
        self.repair_all()
        if has_quorum:
            self.check_recovery()
        else:
            self.count_event("quorum_lost")
            # The cluster may be unavailable, but must lose nothing.
            self.time.run_until(self.time.now + 4.0 / self.options.pace)

    def change(self, change: Callable[[Roster], Roster], leader: RaftServer | None = None) -> bool:
        """Propose a membership change. Return False if there is no leader, or if it refuses."""
        leader = leader or self.leader()
        if leader is None or leader.paused_until > self.time.now:
            return False
        node, done = leader.node, []
        leader.turn(lambda: done.append(node.seat(change(node.roster))))
        if not any(done):
            return False
        self.memberships.append((node.journal.last, node.roster))
        return True

    def _replace_lost_servers(self) -> None:
        """Take the next step in replacing a lost server, as an operator would, and reschedule."""
        self.time.after(0.1, self._replace_lost_servers)
        leader = self.leader()
        lost = self.lost_members()
        if leader is None or not lost or not self.is_replacing:
            return
        membership, victim = leader.node.roster, lost[0]
        if victim not in self._replacements or self._replacements[victim].is_lost:
            self._replacements[victim] = self.add()
        spare = self._replacements[victim].seat
        if membership.find(spare.member) is None:
            self.change(lambda membership: membership.with_server(spare))
        elif membership.votes(victim.seat.member) and not membership.votes(spare.member):
            self.change(lambda membership: membership.with_server(spare, votes=True))
        elif self.change(lambda membership: membership.without(victim.seat.member)):
            self.count_event("replaced")

    def lost_members(self) -> list[RaftServer]:
        leader = self.leader()
        members = [self.by_member[seat.member] for seat in leader.node.roster.members] if leader else []
        return [server for server in members if server.is_lost]

    def wait_until(self, condition: Callable[[], object], seconds: float, what: str) -> None:
        """Wait for a condition for ``seconds`` of server time, plus a margin for stalled disks."""
        until = self.time.now + 4.0 + seconds / self.options.pace
        while not condition():
            assert self.time.now < until, what
            self.time.run_until(self.time.now + 0.1)

    def _wait_for_progress(self, what: str) -> None:
        before = len(self.acknowledged)
        self.wait_until(lambda: len(self.acknowledged) > before, 6.0, what)

    def check_quorum(self) -> bool:
        """Check that a minimal quorum of intact servers makes progress while the rest stay down.

        Return False if there is no such quorum.
        """
        self.is_replacing = False
        intact = [server for server in self.servers if not (server.is_lost or server.files.is_corrupt)]
        running = [server.seat.member for server in intact if server.runs]
        stopped = [server.seat.member for server in intact if not server.runs]
        quorum = minimal_quorum(
            running, stopped, [membership for _, membership in self.memberships], self._rng
        )
        if quorum is None:
            return False
        self.network.heal()
        for server in self.servers:
            if server.seat.member in quorum:
                server.repair()
            elif server.runs:
                server.crash(power=self._rng.random() < 0.5)
        self.time.run_until(self.network.latest_arrival)
        self.wait_until(self.leader, 10.0, "L1: a quorum elected no leader")
        self._wait_for_progress("L2: a quorum acknowledged no write")
        self._check_reads(quorum)
        self.is_replacing = True
        return True

    def _check_reads(self, members: Collection[bytes]) -> None:
        """Check that each of these servers can complete a linearizable read, if it is a member."""
        self.wait_until(self.leader, 6.0, "L1: no leader was elected")
        leader = self.leader()
        assert leader is not None
        servers = [self.by_member[member] for member in members if leader.node.roster.find(member)]
        answers: list[int] = []
        for server in servers:
            server.turn(partial(server.node.barrier, answers.append))
        incarnations = [server.incarnation for server in servers]
        self.wait_until(
            # Installing a snapshot drops a server's reads.
            lambda: (
                len(answers)
                >= sum(
                    one.incarnation == incarnation
                    for one, incarnation in zip(servers, incarnations, strict=True)
                )
            ),
            4.0,
            "L5: a read was not answered",
        )

    def _is_repaired(self) -> bool:
        leader = self.leader()
        return leader is not None and leader.node.settled and not self.lost_members()

    def check_recovery(self) -> None:
        self.time.run_until(self.network.latest_arrival)  # otherwise, a dead server still seems to reply
        self.wait_until(self.leader, 6.0, "L1: no leader was elected")
        self._wait_for_progress("L2: no write was acknowledged")
        self.wait_until(self._is_repaired, 30.0, "L4: a lost server was not replaced")
        self._check_promotion()
        self.options = attrs.evolve(self.options, clients=0)
        self.time.run_until(self.time.now + 0.1)  # a client's last request may be due
        self.wait_until(self._has_converged, 6.0, "L3: the servers did not converge")
        for key, index in self.acknowledged.items():
            assert key in decode_batch(self.committed_entries[index][2]), (
                "S6: an acknowledged operation was lost"
            )
        self.counts["acknowledged"] += len(self.acknowledged)
        leader = self.leader()
        assert leader is not None
        members = [self.by_member[seat.member] for seat in leader.node.roster.members]
        self._check_reads([server.seat.member for server in members])
        if self.options.retain_seconds < RETAIN_SECONDS:
            self._check_trimming(members)

    def _check_trimming(self, members: list[RaftServer]) -> None:
        # Wait until the holds for removed servers expire, and the next heartbeat tells the followers.
        self.time.run_until(self.time.now + (self.options.retain_seconds + 1.0) / self.options.pace)
        for server in members:
            server.trim()
            journal = server.node.journal
            needless = journal.bytes_after(journal.first - 1) - journal.bytes_after(
                journal.last - self.options.retained
            )
            assert needless <= 2 * server.files.file_bytes, "S13: the log keeps entries that no server needs"

    def _check_promotion(self) -> None:
        """Check that only a running learner is promoted to voter.

        As many voters as possible are crashed first, so that one more dead voter would cost the quorum.
        """
        server = self.add()
        server.sync_seconds = SYNC_SECONDS
        server.crash(power=False)
        self.wait_until(
            lambda: self.change(lambda membership: membership.with_server(server.seat)),
            6.0,
            "L4: a new server could not join",
        )
        leader = self.leader()
        assert leader is not None
        others = [seat for seat in leader.node.roster.voters if seat != leader.seat]
        dead = [self.by_member[seat.member] for seat in others[: len(others) // 2]]
        for each in dead:
            each.crash(power=True)
        self.time.run_until(self.time.now + 1.0 / self.options.pace)
        promote = partial(self.change, lambda membership: membership.with_server(server.seat, votes=True))
        promote()
        self._wait_for_progress("L4: a server that is down was promoted to voter")
        for each in (*dead, server):
            each.start()
        self.wait_until(promote, 6.0, "L4: a new server was not promoted to voter")

    def _has_converged(self) -> bool:
        leader = self.leader()
        if leader is None or leader.state.index < leader.node.journal.last:
            return False
        members = leader.node.roster.members
        is_known = not any(follower.behind for follower in leader.node.followers())
        return is_known and all(self.by_member[seat.member].state == leader.state for seat in members)

    def schedule_request(self) -> None:
        if self.options.clients:
            self.time.after(
                self._rng.choice((0.0, 0.005, 0.05)) * self._rng.random(), self._send_random_request
            )

    def _send_random_request(self) -> None:
        leading = self.leading()
        server = self._rng.choice(leading if leading and self._rng.random() < 0.8 else self.servers)
        if not server.runs or self.time.now < server.paused_until:
            self.time.after(0.02, self.schedule_request)
        elif self._rng.random() < 0.4:
            self.read(server)
            self.time.after(0.02, self.schedule_request)
        elif server.node.leads:
            server.turn(partial(self._propose, server))
        else:
            self.schedule_request()

    def _propose(self, server: RaftServer) -> None:
        self._proposal_count += 1
        key = self._proposal_count.to_bytes(8, "big")
        body = encode_batch([key, self._rng.randbytes(self._rng.choice((1, 10, 2000)))])
        ticket = server.node.propose(EntryKind.OPERATIONS, body)
        if ticket is None:
            self.time.after(0.05, self.schedule_request)
        else:
            self._proposed[server.number, ticket] = key
            self.time.after(self._rng.choice((0.05, 3.0)), partial(self._give_up, (server.number, ticket)))

    def _give_up(self, slot: tuple[int, Any]) -> None:
        if self._proposed.pop(slot, None) is not None:
            self.schedule_request()

    def read(self, server: RaftServer) -> None:
        server.turn(partial(server.node.barrier, partial(self.check_read, self.committed[0])))

    def check_read(self, committed: int, index: int) -> None:
        assert index >= committed, "S9: a read missed an entry that was committed before it began"
        self.count_event("reads")

    def restored(self, server: RaftServer) -> None:
        """Forget the votes and acknowledgements of a server that was restored from a stale backup."""
        self.count_event("restored")
        self.is_restoring = server.was_restored = server.may_need_snapshot = True
        server.acknowledged = (0, 0)
        self._votes = {slot: vote for slot, vote in self._votes.items() if slot[0] != server.number}

    def started(self, server: RaftServer) -> None:
        """Check that a restarted server still has its vote and the entries that it acknowledged."""
        journal = server.node.journal
        vote = self._votes.get((server.number, journal.term), journal.vote)
        assert vote == journal.vote, f"S10: server {server.number} forgot its vote"
        term, index = server.acknowledged
        is_intact = journal.term > term or (journal.term == term and journal.last >= index)
        assert is_intact, f"S6: server {server.number} restarted without entries that it had acknowledged"
        assert journal.has_lost or not server.is_quarantined, "S6: a stale server rejoined after a restart"
        if server.last_received:
            self.faults.replay_old_messages(server)

    def ended(self, server: RaftServer) -> None:
        """Abandon the proposals that were pending on a server whose process has ended."""
        for slot in [slot for slot in self._proposed if slot[0] == server.number]:
            self._give_up(slot)

    def turned(self, server: RaftServer) -> None:
        """Check election safety and commit safety after a server's turn."""
        node, journal = server.node, server.node.journal
        assert server.was_restored or not node.has_lost, "S11: a server lacks entries that it acknowledged"
        if node.leading is not None:
            self._was_leader.add(server)
            leader, last = self._leaders.get(node.term, (node.leading, 0))
            assert leader is node.leading, f"S1: term {node.term} has two leaders"
            assert last <= journal.last, "S2: a leader removed entries from its log"
            if not last:
                self._check_new_leader(server)
                self.faults.on_elected(server)
            self._leaders[node.term] = leader, journal.last
        elif server in self._was_leader:
            self._was_leader.remove(server)
            self.faults.replay_old_messages(server)
        if node.commit > self.committed[0]:
            term_before = self.committed[1]
            self.committed = index, term = node.commit, journal.term_of(node.commit)
            if not self._skips_sample():
                # The membership may have changed after the entry.
                memberships = node.roster, server.membership_at(index)
                is_safe = any(
                    self._is_durable_on_quorum(membership, index, term) for membership in memberships
                )
                assert is_safe, f"S6: committed entry {index} is not durable on a quorum"
            if not self.is_restoring:
                self._check_electability()
            if term > term_before:
                for superseded in (each for each in self.leading() if each.node.term < term):
                    superseded.later(0, self.read, superseded)
                    self.faults.replay_old_messages(superseded)
        if not self._skips_sample() and not self.is_restoring:
            assert node.roster == server.membership_at(journal.last), (
                "S12: a server uses a membership that is not the latest in its log"
            )
            self._check_electability()

    def _is_durable_on_quorum(self, membership: Roster, index: int, term: int) -> bool:
        # A server that was restored may have acknowledged the entry before that.
        voters = [self.by_member[seat.member] for seat in membership.voters]
        have = sum(server.was_restored or server.has_entry(index, term) for server in voters)
        return have > len(membership.voters) // 2

    def _check_new_leader(self, server: RaftServer) -> None:
        self.count_event("elected")
        index, term = self.committed
        is_late = server.node.term <= term  # its votes arrived after it had been superseded
        assert is_late or not self._lacks_committed_entry(server), (
            f"S4: the new leader lacks the committed entry {index}"
        )

    def _lacks_committed_entry(self, server: RaftServer) -> bool:
        """Return whether a server lacks the last committed entry."""
        journal, (index, term) = server.node.journal, self.committed
        return index >= journal.first and (index > journal.last or journal.term_of(index) != term)

    def _check_electability(self) -> None:
        """Check that no server lacking a committed entry could win an election now.

        Crashed servers count too, as if they had only been partitioned.
        """
        for server in self.servers:
            if not server.is_lost and self._lacks_committed_entry(server):
                journal, voters = server.node.journal, server.node.roster.voters
                end = journal.last, journal.term_of(journal.last)
                others = [self.by_member[seat.member] for seat in voters]
                votes = sum(not other.is_lost and other.node._lacks_nothing(*end) for other in others)
                assert votes <= len(voters) // 2, "S4: a server that lacks a committed entry could be elected"

    def applied(self, server: RaftServer, entry: Entry) -> None:
        """Check that all servers apply the same entry, with the same result, at each index."""
        state = entry.term, entry.kind, entry.body, server.state.digest
        assert self.committed_entries.setdefault(entry.index, state) == state, (
            f"S5: servers diverge at index {entry.index}"
        )
        if entry.kind is EntryKind.ROSTER and entry.index > self.memberships[0][0]:
            later = [each for each in self.memberships if each[0] > entry.index]
            self.memberships = [(entry.index, server.state.membership), *later]
        key = self._proposed.pop((server.number, entry.ticket), None)
        if key is not None:
            self.acknowledged[key] = entry.index
            self.schedule_request()

    def send(self, sender: RaftServer, receiver: bytes, kind: str, term: int, *fields: Any) -> None:
        """Check the vote, acknowledgement or entries in an outgoing message."""
        self.counts[kind] += 1
        if kind == "appended":
            sender.acknowledged = max(sender.acknowledged, (term, fields[0]))
        match kind:
            case "vote" | "candidate":
                vote = receiver if kind == "vote" else sender.seat.member
                known = self._votes.setdefault((sender.number, term), vote)
                assert known == vote, f"S10: server {sender.number} voted twice in term {term}"
                assert self._skips_sample() or sender.has_vote(term, vote), (
                    "S11: a vote was sent before its fsync"
                )
            case "appended" if fields[0] and term == sender.node.term and not self._skips_sample():
                index = fields[0]
                assert index < sender.node.journal.first or sender.has_entry(
                    index, sender.node.journal.term_of(index)
                ), "S11: an entry was acknowledged before its fsync"
            case "append":
                before, term_before, *_, records = fields
                for record in records:
                    entry = journals.check(record)
                    known_entry = self._entries.setdefault(entry, (term_before, record))
                    assert known_entry == (term_before, record), f"S3: the logs differ at entry {before}"
                    before, term_before = entry
        self.network.dispatch(Sent(sender.number, self.by_member[receiver].number, (kind, term, *fields)))

    def _skips_sample(self) -> bool:
        return self._rng.random() >= SAMPLED_SHARE

    def deliver(self, sent: Sent) -> None:
        server, sender = self.servers[sent.recipient], self.servers[sent.sender]
        self.step(f"{sent.sender} -> {sent.recipient}:", *sent.fields)
        if self._digest is not None:
            self._digest.update(repr((self.time.now, sent)).encode())
        if server.runs:
            server.last_received[sent.sender, sent.fields[0]] = sent
            server.later(0, server.turn, partial(server.node.received, sender.seat.member, *sent.fields))


REQUIRED_EVENTS: Final = (
    *("copied", "reads", "joined", "votes_changed", "left", "refused", "outdated", "far", "lead"),
    *("restored", "kept_out", "replaced", "damage_found", "quorum_lost"),
)
"""Events that must occur in a campaign of a few hundred seeds."""

LOG_TIER: Final = Tier(
    "log", "the replicated log and its disks", LogOptions.draw, LogCluster, KINDS, REQUIRED_EVENTS
)
