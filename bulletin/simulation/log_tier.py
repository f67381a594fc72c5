"""The log tier: the replicated log alone, with a hash in place of a board.  So it is many times as fast as the board tier.

The checks are called S1, S2, … as in docs/internals/testing.md.  They look at what servers send, and at what a disk would have after a power cut.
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
from bulletin.simulation.machine import ROUND_TRIPS, SYNC_SECONDS, MachineFaults, ServerMachine
from bulletin.simulation.network import Letter, Network
from bulletin.simulation.network_faults import both_ways
from bulletin.simulation.quorum import minimal_quorum
from bulletin.simulation.run import Run
from bulletin.simulation.tier import Tier
from bulletin.storage.tables import goes_on

KINDS: Final = (
    *MachineFaults.KINDS,
    *("short_reign", "rivals", "echo", "hand_over", "old_copy", "sender_dies", "join", "vote", "leave"),
)

SERVERS_MORE: Final = 4
"""Maximum number of servers that join during the faults."""

RIVALS_SHARE: Final = 0.2
"""The share of runs with only the faults "rivals" and "echo".  Raft's rarest cases need several elections that no other fault disturbs."""

SNAPSHOTS_SHARE: Final = 0.1
"""The share of runs with short logs and few faults besides "sender_dies".  Under many faults, logs grow too slowly to be trimmed."""

LOOKED_AT: Final = 0.05
"""The share of checks for which the disk is read."""


@attrs.frozen
class Options:
    """How a run is set up.

    :param servers: how many found the log.
    :param faults: kinds, with the mean seconds between two strikes of each.
    :param seconds: how long the faults last.
    :param clients: how many ask at the same time.
    :param retained: entries that a server keeps in its log.
    :param message_bytes: maximum size of the entries in a message.  With 1, each is sent alone.
    :param pace: how fast the servers' clocks run.  At a high pace, elections are as short as delays of the network.
    :param sync_seconds: how long the disks take during the faults.
    :param round_trip: between two servers, in seconds of their clocks.
    :param retain_seconds: how long the logs keep the entries that an absent server lacks.
    :param skip: strikes that are left out, by their numbers.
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
    def draw(cls, seed: int) -> "Options":
        """The options that a seed draws."""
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
            round_trip=rng.choice(ROUND_TRIPS),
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
class Sent(Letter[int]):
    """A message between two servers."""

    fields: tuple[Any, ...]


@attrs.frozen
class Tables:
    """The state of a server after the entries that it has applied."""

    index: int
    term: int
    roster: Roster
    digest: bytes = b""


class Server(ServerMachine):
    """A server of the log, with its disk."""

    _world: "Cluster"

    def __init__(self, world: "Cluster", number: int, rng: Random) -> None:
        super().__init__(world, number, rng)
        self.sync_seconds = world.options.sync_seconds
        self.seat = Seat(bytes([number + 1]) * 16, f"s{number}", f"tcp://127.0.0.1:{number + 1}", number + 1)
        self.files = SimulatedFiles(self._sync)
        self.tables = self.synced = Tables(FOUNDING_INDEX, FOUNDING_TERM, world.founders)
        """The server's state, and the one that is on its disk."""
        self.node: Node
        self.scrapped = False
        self.was_restored = self.is_quarantined = False
        self.acknowledged = (0, 0)
        """The term and the index of its latest acknowledgement."""
        self.may_need_snapshot = number >= world.options.servers
        """Whether it has ever been outside the roster, so that no log was held for it."""
        self.letters: dict[tuple[int, str], Sent] = {}
        """The last message that reached it, by sender and kind."""
        Journal(self.files).begin(FOUNDING_INDEX, FOUNDING_TERM)

    def start(self) -> None:
        if not self.scrapped:
            super().start()

    @property
    def log_files(self) -> SimulatedFiles:
        return self.files

    @property
    def is_lost(self) -> bool:
        """Whether it is known to have lost data, so that it has to be replaced."""
        return self.scrapped or self.node.has_lost

    def _begin(self) -> None:
        self._turn_due = self._copies = False
        self._guarded(self._open)

    def _open(self) -> None:
        world, tables = self._world, self.tables
        journal = Journal(self.files)
        if not goes_on(journal, tables.index, tables.term):
            assert self.files.is_corrupt, "S8: the log lacks what was applied"
            raise JournalDamaged
        tell, retain = partial(world.send, self), world.options.retain_seconds
        self.node = Node(
            self.seat.member, journal, tables.roster, tables.index, self._rng, self._clock, tell, retain
        )
        world.started(self)
        self._notify_peers(world.servers, is_up=True)
        self._tick_seconds = TICK_SECONDS / world.options.pace
        self.later(self._tick_seconds * self._rng.random(), self._tick)

    def _guarded(self, action: Callable[[], object]) -> None:
        """Call a function, and scrap this server if that finds its log damaged."""
        try:
            action()
        except JournalDamaged:
            assert self.files.is_corrupt, "S15: a torn write is taken for damage"
            self._world.note("damage_found")
            self.scrap()

    def scrap(self) -> None:
        """Stop this server permanently."""
        self.scrapped = True
        self.crash(power=False)

    def link_changed(self, peer: "Server", is_up: bool) -> None:
        self.turn(partial(self.node.link_changed, peer.seat.member, is_up))

    def _clock(self) -> float:
        return self._world.time.now * self._world.options.pace

    def _ended(self) -> None:
        self._world.ended(self)
        self._notify_peers(self._world.servers, is_up=False)

    def _lose_power(self) -> None:
        self.files.lose_power(self._rng)
        self.tables = self.synced

    def _sync(self, done: Callable[[], object]) -> None:
        self.from_disk(self.turn, done)

    def _tick(self) -> None:
        self.turn(self.node.tick)
        self.later(self._tick_seconds, self._tick)

    def turn(self, event: Callable[[], object]) -> None:
        """Handle an event.  Events that come together are answered together."""
        self._guarded(event)
        if self.runs and not self._turn_due:
            self._turn_due = True
            self.later(0.0005 * self._rng.random(), self._guarded, self._turn)

    def _turn(self) -> None:
        self._turn_due = False
        node = self.node
        node.turn_ended()
        for entry in node.take():
            self._apply(entry)
        self._world.turned(self)
        if self._rng.random() < 0.05:
            self.trim()
        if node.source is not None and not self._copies:
            self._copies = True
            self.later(0.2 * self._rng.random(), self._copy, node.source)
            self._world.faults.snapshot_begun(self._world.by_member[node.source])

    def trim(self) -> None:
        """Sync the tables, and trim the log."""
        self.synced = self.tables
        self.node.trim(min(self.synced.index, self.node.journal.last - self._world.options.retained))
        if self._world.options.retain_seconds == RETAIN_SECONDS and not self.may_need_snapshot:
            for peer in self._world.servers:
                is_held = self.node.journal.first - 1 <= peer.node.journal.last
                assert is_held or peer.may_need_snapshot or peer.is_lost, (
                    "L6: a peer can't catch up from the log"
                )

    def _apply(self, entry: Entry) -> None:
        tables = self.tables
        assert entry.index == tables.index + 1, "S4: an entry was skipped"
        digest = blake2b(tables.digest + entry.body, digest_size=16).digest()
        roster = Roster.decode(entry.body) if entry.kind is EntryKind.ROSTER else tables.roster
        before, after = ({seat.member for seat in one.voters} for one in (tables.roster, roster))
        assert len(before ^ after) <= 1, "S12: two votes changed at once"
        self.tables = Tables(entry.index, entry.term, roster, digest)
        self._world.applied(self, entry)

    def _copy(self, source: bytes) -> None:
        """Take over another server's tables."""
        self._copies = False
        other = self._world.by_member[source]
        if self.node.source == source and other.runs and other.tables.index >= self.node.snapshot_index:
            self._world.note("copied")
            tables = other.tables
            self.crash(power=False)
            self.tables = self.synced = tables
            self._guarded(lambda: Journal(self.files).begin(tables.index, tables.term))
            self.start()

    def roster_at(self, last: int) -> Roster:
        """The latest list of servers in its log, up to an entry."""
        for index in range(last, self.tables.index, -1):
            data = self.node.journal.data(index)
            if data[0] == EntryKind.ROSTER:
                return Roster.decode(data[1:])
        return self.tables.roster

    # What its disk would have after a power cut

    def has_vote(self, term: int, vote: bytes) -> bool:
        """Whether it would still know whom it voted for."""
        journal = Journal(self.files.after_power_cut(), read_only=True)
        return self.files.is_corrupt or journal.term > term or (journal.term, journal.vote) == (term, vote)

    def has_entry(self, index: int, term: int) -> bool:
        """Whether it would still have an entry."""
        journal = Journal(self.files.after_power_cut(), read_only=True)
        return self.files.is_corrupt or index < journal.first or goes_on(journal, index, term)


class Faults(MachineFaults):
    """The faults of this tier, and the changes of an operator."""

    slow_delays = (0.05, 0.3)
    _world: "Cluster"

    def __init__(self, cluster: "Cluster", rng: Random) -> None:
        super().__init__(cluster, rng, lambda _number: rng)
        self.calm_until = self._senders_die_until = 0.0
        self._reigns = self._rivalries = 0
        self._rift_until = self._echoes_until = 0.0
        self._rift: list[tuple[int, int]] = []
        """The links that are cut around the last of the rivals."""
        for kind, mean in cluster.options.faults:
            self._schedule(kind, mean)

    def _strike(self, kind: str) -> None:
        if self._world.time.now >= self.calm_until and self.machines():
            super()._strike(kind)

    def machines(self) -> list[Server]:
        return [server for server in self._world.servers if not server.scrapped]

    def leader(self) -> Server | None:
        return self._world.leader()

    def _server(self) -> Server:
        return self._rng.choice(self.machines())

    def _short_reign(self) -> None:
        """The next leaders fail soon after their election.  So some logs have an end that others lack."""
        self._reigns = self._rng.randint(1, 4)

    def elected(self, leader: Server) -> None:
        """Called for each new leader."""
        if self._reigns:
            self._reigns -= 1
            self._end_reign(leader)
        if self._rivalries and self._may_strike():
            self._outflank(leader)

    def _may_strike(self) -> bool:
        return self._world.time.now >= self.calm_until and not self._over

    def _rivals(self) -> None:
        """Cut off the leader, and then the next ones in its place.  So each has entries that the others lack."""
        if self._world.time.now >= self._rift_until:
            self._world.network.cut.difference_update(self._rift)
            self._rivalries = self._rng.randint(1, 3)
            leader = self.leader()
            if leader is not None:
                self._outflank(leader)

    def _outflank(self, leader: Server) -> None:
        """Cut off a leader with at most half of the voters.  If there are four or more, ask it to remove one of them."""
        world, rng = self._world, self._rng
        world.network.cut.difference_update(self._rift)
        self._rivalries -= 1
        self._rift_until = (
            world.time.now + 0.3 + 2.0 / world.options.pace
        )  # time for an election and a commit
        others = [world.by_member[voter] for voter in leader.node.voters if voter != leader.seat.member]
        rng.shuffle(others)
        allies = rng.randint(0, max(len(others) - 1, 0) // 2)
        side = [server.number for server in (leader, *others[:allies])]
        self._rift = both_ways(side, [each for each in self._everybody() if each not in side])
        world.network.cut.update(self._rift)
        if len(others) > 2:
            self._ask_for(
                "votes_changed", lambda roster: roster.with_server(others[-1].seat, votes=False), leader
            )

    def _echo(self) -> None:
        self._echoes_until = self._world.time.now + 1.0

    def confuse(self, server: Server) -> None:
        """Called when a server has started, has stepped down, or was overtaken.  During the fault "echo", old messages reach it again."""
        if self._world.time.now < self._echoes_until and self._may_strike():
            for letter in server.letters.values():
                self._world.time.after(0.002 * self._rng.random(), partial(self._world.deliver, letter))

    def _end_reign(self, leader: Server) -> None:
        self._world.time.after(
            self._rng.choice((0.0, 0.01, 0.2)) * self._rng.random(), partial(self._depose, leader)
        )

    def _depose(self, leader: Server) -> None:
        if self._may_strike():
            if self._rng.random() < 0.5:
                self._cut_off(leader)
            else:
                self._fail(leader)

    def _hand_over(self) -> None:
        for server in self.machines():
            if server.runs:
                server.turn(server.node.hand_over)

    def _sender_dies(self) -> None:
        """Keep a server down for so long that it may need a snapshot.  The next server that sends one crashes."""
        world, victim = self._world, self._server()
        seconds = min(world.options.retain_seconds, 3.0) / world.options.pace + 0.5
        if victim.runs and world.time.now >= self._senders_die_until:
            victim.crash(power=False)
            world.time.after(seconds, partial(self._ending, victim.start, 0.0))
            self._senders_die_until = world.time.now + seconds + 1.0

    def snapshot_begun(self, sender: Server) -> None:
        """Called when a snapshot transfer begins.  During the fault "sender_dies", the sender crashes."""
        if self._world.time.now < self._senders_die_until and self._may_strike():
            sender.crash(power=False)
            self._ending(sender.start)
            if self._rng.random() < 0.5:  # the liveness check begins in this state
                self.stop()

    # A machine is restored from an old copy.  Only a leader that knew the server can notice that (docs/reference/guarantees.md), so other faults
    # pause until it has.  The server then stays among them, and must keep out of elections.

    def _old_copy(self) -> None:
        world, victim = self._world, self._server()
        if not victim.files.is_corrupt and not victim.was_restored:
            copy = SimulatedFiles(victim.files.later)
            copy.be_like(victim.files.after_power_cut())
            world.calm()
            self.calm_until = world.time.now + 4.0
            world.time.after(3.0, partial(self._restore, victim, copy, victim.synced))

    def _restore(self, victim: Server, files: SimulatedFiles, tables: Tables) -> None:
        world, leader = self._world, self.leader()
        if leader in {None, victim} or self._over or victim.scrapped or leader.files.is_corrupt:
            return
        if any(each.member == victim.seat.member and each.has_data for each in leader.node.followers()):
            victim.crash(power=False)
            victim.files.be_like(files)
            victim.tables = victim.synced = tables
            world.restored(victim)
            victim.start()
            world.time.after(1.0, partial(self._end_restoration, victim))

    def _end_restoration(self, victim: Server) -> None:
        self._world.is_restoring = False
        victim.is_quarantined = victim.node.has_lost and not victim.node.journal.syncs
        self._world.note("kept_out", victim.is_quarantined)

    # The servers of the board change

    def _ask_for(self, what: str, change: Callable[[Roster], Roster], only: Server | None = None) -> None:
        """Ask a server that leads, or believes so, until one agrees."""
        world = self._world
        until = world.time.now + 0.5

        def ask() -> None:
            if self._over:
                return
            leading = [server for server in world.leading() if only in {None, server}]
            leader = self._rng.choice(leading) if leading else None
            if leader is not None and world.change(change, leader):
                world.note(what)
                if only is None and self._rng.random() < 0.5:
                    self._end_reign(leader)
            elif world.time.now < until:
                world.time.after(0.01, ask)

        ask()

    def _join(self) -> None:
        if len(self._world.servers) < self._world.options.servers + SERVERS_MORE:
            server = self._world.add()
            self._ask_for("joined", lambda roster: roster.with_server(server.seat))

    def _vote(self) -> None:
        """Give a server a vote, or take one."""
        server, votes = self._server(), self._rng.random() < 0.6
        self._ask_for("votes_changed", lambda roster: roster.with_server(server.seat, votes=votes))

    def _leave(self) -> None:
        server = self._server()
        server.may_need_snapshot = True
        self._ask_for("left", lambda roster: roster.without(server.seat.member))


class Cluster(Run):
    """One run.

    :param seed: decides all that happens.
    :param options: in place of what the seed draws.
    """

    faults: Faults

    def __init__(self, seed: int, options: Options | None = None, *, trace: bool = False) -> None:
        super().__init__(trace=trace)
        self._draw = Random(seed)
        self.options = options or Options.draw(seed)
        self.network: Network[int, Sent] = Network(self.time, Random(self._draw.random()), self.deliver)
        self.servers: list[Server] = []
        self.by_member: dict[bytes, Server] = {}
        self.founders = Roster(())
        self.network.latency = lambda _link: self.options.round_trip / 2 / self.options.pace
        self.is_restoring = False
        """Whether a server runs from an old copy, and may not have heard from the leader yet."""
        self._replaces = True
        """Whether the operator is replacing lost servers."""
        self._spares: dict[Server, Server] = {}
        """For each lost server, the one that takes its place."""
        self._rosters: list[tuple[int, Roster]] = []
        """The latest roster that was applied, and all that were proposed after it, each with its index."""
        self._leaders: dict[int, tuple[Leader, int]] = {}
        """For each term: the leader, and its last entry."""
        self._led: set[Server] = set()
        """The servers that led at the end of their last turn."""
        self._votes: dict[tuple[int, int], bytes] = {}
        """Whom a server voted for in a term."""
        self._entries: dict[tuple[int, int], tuple[int, bytes]] = {}
        """For each index and term: the term of the entry before, and the record."""
        self._truth: dict[int, tuple[int, EntryKind, bytes, bytes]] = {}
        """The committed entries, with the state after each."""
        self._committed = (FOUNDING_INDEX, FOUNDING_TERM)
        """The last entry that any server calls committed."""
        self._proposed: dict[tuple[int, Any], bytes] = {}
        """The operations that clients wait for, by server and ticket."""
        self._made = 0
        self.acknowledged: dict[bytes, int] = {}
        seats = [Server(self, number, Random(0)).seat for number in range(self.options.servers)]
        self.founders = Roster(tuple(seats))
        self._rosters.append((FOUNDING_INDEX, self.founders))
        for _ in seats:
            self.add()
        self._rng = Random(self._draw.random())
        self.faults = Faults(self, Random(self._draw.random()))

    def add(self) -> Server:
        """Add a server that has only the founding document."""
        server = Server(self, len(self.servers), Random(self._draw.random()))
        self.servers.append(server)
        self.by_member[server.seat.member] = server
        server.start()
        return server

    def leading(self) -> list[Server]:
        """The servers that lead, or believe so."""
        return [server for server in self.servers if server.runs and server.node.leads]

    def leader(self) -> Server | None:
        """The leader of the highest term."""
        return max(self.leading(), key=lambda server: server.node.term, default=None)

    def calm(self) -> None:
        """End all faults."""
        self.network.heal()
        for server in self.servers:
            if not server.scrapped:
                server.repair()

    def _run(self) -> None:
        with patch.object(leaders, "MESSAGE_BYTES", self.options.message_bytes):
            for _ in range(self.options.clients):
                self._ask()
            self._operate()
            self.time.run_until(self.options.seconds)
            self.faults.stop()
            self._wait(lambda: not self.is_restoring, 1.0, "a restoration does not end")
        has_quorum = self._check_quorum()
        for server in self.servers:
            if server.files.is_corrupt:  # a start reads the whole log
                server.crash(power=False)
        self.calm()
        if has_quorum:
            self._end()
        else:
            self.note("quorum_lost")
            self.time.run_until(self.time.now + 4.0 / self.options.pace)  # it may stop, but must lose nothing

    # Operators

    def change(self, change: Callable[[Roster], Roster], leader: Server | None = None) -> bool:
        """Ask the leader for another roster; False: it refuses, or there is none."""
        leader = leader or self.leader()
        if leader is None or leader.paused_until > self.time.now:
            return False
        node, done = leader.node, []
        leader.turn(lambda: done.append(node.seat(change(node.roster))))
        if not any(done):
            return False
        self._rosters.append((node.journal.last, node.roster))
        return True

    def _operate(self) -> None:
        """Take the next step in replacing a lost server, again and again."""
        self.time.after(0.1, self._operate)
        leader = self.leader()
        lost = self._lost_members()
        if leader is None or not lost or not self._replaces:
            return
        roster, victim = leader.node.roster, lost[0]
        if victim not in self._spares or self._spares[victim].is_lost:
            self._spares[victim] = self.add()
        spare = self._spares[victim].seat
        if roster.find(spare.member) is None:
            self.change(lambda roster: roster.with_server(spare))
        elif roster.votes(victim.seat.member) and not roster.votes(spare.member):
            self.change(lambda roster: roster.with_server(spare, votes=True))
        elif self.change(lambda roster: roster.without(victim.seat.member)):
            self.note("replaced")

    def _lost_members(self) -> list[Server]:
        leader = self.leader()
        members = [self.by_member[seat.member] for seat in leader.node.roster.members] if leader else []
        return [server for server in members if server.is_lost]

    # The end: everything works again

    def _wait(self, condition: Callable[[], object], seconds: float, what: str) -> None:
        """Wait for a condition: as long as servers may take by their clocks, and longer, since a disk may still hang."""
        until = self.time.now + 4.0 + seconds / self.options.pace
        while not condition():
            assert self.time.now < until, what
            self.time.run_until(self.time.now + 0.1)

    def _wait_for_progress(self, what: str) -> None:
        before = len(self.acknowledged)
        self._wait(lambda: len(self.acknowledged) > before, 6.0, what)

    def _check_quorum(self) -> bool:
        """Check that a bare quorum of undamaged servers makes progress while the rest stay down.  False: there is no such quorum."""
        self._replaces = False
        intact = [server for server in self.servers if not (server.is_lost or server.files.is_corrupt)]
        running = [server.seat.member for server in intact if server.runs]
        stopped = [server.seat.member for server in intact if not server.runs]
        quorum = minimal_quorum(running, stopped, [roster for _, roster in self._rosters], self._rng)
        if quorum is None:
            return False
        self.network.heal()
        for server in self.servers:
            if server.seat.member in quorum:
                server.repair()
            elif server.runs:
                server.crash(power=self._rng.random() < 0.5)
        self.time.run_until(self.network.latest_arrival)
        self._wait(self.leader, 10.0, "L1: a quorum elects no leader")
        self._wait_for_progress("L2: a quorum acknowledges nothing")
        self._check_reads(quorum)
        self._replaces = True
        return True

    def _check_reads(self, members: Collection[bytes]) -> None:
        """Check that each of these servers gets a read confirmed, if it is in the roster."""
        self._wait(self.leader, 6.0, "L1: no leader comes")
        leader = self.leader()
        assert leader is not None
        servers = [self.by_member[member] for member in members if leader.node.roster.find(member)]
        answers: list[int] = []
        for server in servers:
            server.turn(partial(server.node.barrier, answers.append))
        lives = [server.life for server in servers]
        self._wait(
            # Installing a snapshot drops a server's reads.
            lambda: len(answers) >= sum(one.life == life for one, life in zip(servers, lives, strict=True)),
            4.0,
            "L5: a read is not answered",
        )

    def _is_repaired(self) -> bool:
        leader = self.leader()
        return leader is not None and leader.node.settled and not self._lost_members()

    def _end(self) -> None:
        self.time.run_until(self.network.latest_arrival)  # else a dead server seems to answer
        self._wait(self.leader, 6.0, "L1: no leader comes")
        self._wait_for_progress("L2: nothing is acknowledged")
        self._wait(self._is_repaired, 30.0, "L4: a lost server is not replaced")
        self._add_voter()
        self.options = attrs.evolve(self.options, clients=0)
        self.time.run_until(self.time.now + 0.1)  # a client's last request may be due
        self._wait(self._agree, 6.0, "L3: the servers do not reach the same state")
        for key, index in self.acknowledged.items():
            assert key in decode_batch(self._truth[index][2]), "S6: an acknowledged operation is lost"
        self.counts["acknowledged"] += len(self.acknowledged)
        leader = self.leader()
        assert leader is not None
        members = [self.by_member[seat.member] for seat in leader.node.roster.members]
        self._check_reads([server.seat.member for server in members])
        if self.options.retain_seconds < RETAIN_SECONDS:
            self._check_trimming(members)

    def _check_trimming(self, members: list[Server]) -> None:
        # Holds for servers that have left expire, and the next heartbeat tells the followers.
        self.time.run_until(self.time.now + (self.options.retain_seconds + 1.0) / self.options.pace)
        for server in members:
            server.trim()
            journal = server.node.journal
            needless = journal.bytes_after(journal.first - 1) - journal.bytes_after(
                journal.last - self.options.retained
            )
            assert needless <= 2 * server.files.file_bytes, "S13: the log keeps what nobody needs"

    def _add_voter(self) -> None:
        """Check that only a running server gets a vote.  As many others are dead as may be: with one more, nothing could be committed."""
        server = self.add()
        server.sync_seconds = SYNC_SECONDS
        server.crash(power=False)
        self._wait(
            lambda: self.change(lambda roster: roster.with_server(server.seat)), 6.0, "L4: nobody can join"
        )
        leader = self.leader()
        assert leader is not None
        others = [seat for seat in leader.node.roster.voters if seat != leader.seat]
        dead = [self.by_member[seat.member] for seat in others[: len(others) // 2]]
        for each in dead:
            each.crash(power=True)
        self.time.run_until(self.time.now + 1.0 / self.options.pace)
        give_vote = partial(self.change, lambda roster: roster.with_server(server.seat, votes=True))
        give_vote()
        self._wait_for_progress("L4: a vote was given to a server that is not there")
        for each in (*dead, server):
            each.start()
        self._wait(give_vote, 6.0, "L4: a new server gets no vote")

    def _agree(self) -> bool:
        leader = self.leader()
        if leader is None or leader.tables.index < leader.node.journal.last:
            return False
        members = leader.node.roster.members
        is_known = not any(follower.behind for follower in leader.node.followers())
        return is_known and all(self.by_member[seat.member].tables == leader.tables for seat in members)

    # Clients

    def _ask(self) -> None:
        if self.options.clients:
            self.time.after(self._rng.choice((0.0, 0.005, 0.05)) * self._rng.random(), self._act)

    def _act(self) -> None:
        leading = self.leading()
        server = self._rng.choice(leading if leading and self._rng.random() < 0.8 else self.servers)
        if not server.runs or self.time.now < server.paused_until:
            self.time.after(0.02, self._ask)
        elif self._rng.random() < 0.4:
            self._read(server)
            self.time.after(0.02, self._ask)
        elif server.node.leads:
            server.turn(partial(self._propose, server))
        else:
            self._ask()

    def _propose(self, server: Server) -> None:
        self._made += 1
        key = self._made.to_bytes(8, "big")
        body = encode_batch([key, self._rng.randbytes(self._rng.choice((1, 10, 2000)))])
        ticket = server.node.propose(EntryKind.OPERATIONS, body)
        if ticket is None:
            self.time.after(0.05, self._ask)
        else:
            self._proposed[server.number, ticket] = key
            self.time.after(self._rng.choice((0.05, 3.0)), partial(self._give_up, (server.number, ticket)))

    def _give_up(self, place: tuple[int, Any]) -> None:
        if self._proposed.pop(place, None) is not None:
            self._ask()

    def _read(self, server: Server) -> None:
        server.turn(partial(server.node.barrier, partial(self._passed, self._committed[0])))

    def _passed(self, committed: int, index: int) -> None:
        assert index >= committed, "S9: a read misses what was committed before it"
        self.note("reads")

    # What servers do

    def restored(self, server: Server) -> None:
        """A server was restored from an old copy, and may have forgotten votes."""
        self.note("restored")
        self.is_restoring = server.was_restored = server.may_need_snapshot = True
        server.acknowledged = (0, 0)
        self._votes = {place: vote for place, vote in self._votes.items() if place[0] != server.number}

    def started(self, server: Server) -> None:
        """Check a server that has just started."""
        journal = server.node.journal
        vote = self._votes.get((server.number, journal.term), journal.vote)
        assert vote == journal.vote, f"S10: server {server.number} has forgotten its vote"
        term, index = server.acknowledged
        is_whole = journal.term > term or (journal.term == term and journal.last >= index)
        assert is_whole, f"S6: server {server.number} starts without entries that it has acknowledged"
        assert journal.has_lost or not server.is_quarantined, "S6: an old copy takes part after a restart"
        if server.letters:
            self.faults.confuse(server)

    def ended(self, server: Server) -> None:
        """A process has ended.  Clients that waited for it never get an answer."""
        for place in [place for place in self._proposed if place[0] == server.number]:
            self._give_up(place)

    def turned(self, server: Server) -> None:
        """Check a server after its turn."""
        node, journal = server.node, server.node.journal
        assert server.was_restored or not node.has_lost, "S11: a server lacks what it has acknowledged"
        if node.leading is not None:
            self._led.add(server)
            leader, last = self._leaders.get(node.term, (node.leading, 0))
            assert leader is node.leading, f"S1: term {node.term} is led twice"
            assert last <= journal.last, "S2: a leader has removed entries"
            if not last:
                self._elected(server)
                self.faults.elected(server)
            self._leaders[node.term] = leader, journal.last
        elif server in self._led:
            self._led.remove(server)
            self.faults.confuse(server)
        if node.commit > self._committed[0]:
            term_before = self._committed[1]
            self._committed = index, term = node.commit, journal.term_of(node.commit)
            if not self._looks_away():
                # The list of servers may have changed after the entry.
                rosters = node.roster, server.roster_at(index)
                is_safe = any(self._has_majority(roster, index, term) for roster in rosters)
                assert is_safe, f"S6: the committed entry {index} is on too few disks"
            if not self.is_restoring:
                self._look_ahead()
            if term > term_before:
                for overtaken in (each for each in self.leading() if each.node.term < term):
                    overtaken.later(0, self._read, overtaken)
                    self.faults.confuse(overtaken)
        if not self._looks_away() and not self.is_restoring:
            assert node.roster == server.roster_at(journal.last), (
                "S12: a server counts votes by a list that is not in its log"
            )
            self._look_ahead()

    def _has_majority(self, roster: Roster, index: int, term: int) -> bool:
        # A server that was restored may have acknowledged the entry before that.
        voters = [self.by_member[seat.member] for seat in roster.voters]
        have = sum(server.was_restored or server.has_entry(index, term) for server in voters)
        return have > len(roster.voters) // 2

    def _elected(self, server: Server) -> None:
        self.note("elected")
        index, term = self._committed
        is_late = server.node.term <= term  # its votes came when it had been overtaken
        assert is_late or not self._lacks(server), f"S4: the new leader lacks the committed entry {index}"

    def _lacks(self, server: Server) -> bool:
        """Whether a server lacks the last committed entry."""
        journal, (index, term) = server.node.journal, self._committed
        return index >= journal.first and (index > journal.last or journal.term_of(index) != term)

    def _look_ahead(self) -> None:
        """Check that no server without a committed entry could be elected now, not even a dead one, as if it had only been cut off."""
        for server in self.servers:
            if not server.is_lost and self._lacks(server):
                journal, voters = server.node.journal, server.node.roster.voters
                end = journal.last, journal.term_of(journal.last)
                others = [self.by_member[seat.member] for seat in voters]
                votes = sum(not other.is_lost and other.node._lacks_nothing(*end) for other in others)
                assert votes <= len(voters) // 2, "S4: a server could be elected that lacks a committed entry"

    def applied(self, server: Server, entry: Entry) -> None:
        """Check an entry that a server has applied."""
        state = entry.term, entry.kind, entry.body, server.tables.digest
        assert self._truth.setdefault(entry.index, state) == state, f"S5: two entries {entry.index}"
        if entry.kind is EntryKind.ROSTER and entry.index > self._rosters[0][0]:
            later = [each for each in self._rosters if each[0] > entry.index]
            self._rosters = [(entry.index, server.tables.roster), *later]
        key = self._proposed.pop((server.number, entry.ticket), None)
        if key is not None:
            self.acknowledged[key] = entry.index
            self._ask()

    def send(self, sender: Server, receiver: bytes, kind: str, term: int, *fields: Any) -> None:
        """Check a server's message, and send it."""
        self.counts[kind] += 1
        if kind == "appended":
            sender.acknowledged = max(sender.acknowledged, (term, fields[0]))
        match kind:
            case "vote" | "candidate":
                vote = receiver if kind == "vote" else sender.seat.member
                known = self._votes.setdefault((sender.number, term), vote)
                assert known == vote, f"S10: server {sender.number} votes twice in term {term}"
                assert self._looks_away() or sender.has_vote(term, vote), "S11: a vote is not on the disk"
            case "appended" if fields[0] and term == sender.node.term and not self._looks_away():
                index = fields[0]
                assert index < sender.node.journal.first or sender.has_entry(
                    index, sender.node.journal.term_of(index)
                ), "S11: an acknowledged entry is not on the disk"
            case "append":
                before, term_before, *_, records = fields
                for record in records:
                    entry = journals.check(record)
                    known_entry = self._entries.setdefault(entry, (term_before, record))
                    assert known_entry == (term_before, record), f"S3: the logs differ at entry {before}"
                    before, term_before = entry
        self.network.dispatch(Sent(sender.number, self.by_member[receiver].number, (kind, term, *fields)))

    def _looks_away(self) -> bool:
        return self._rng.random() >= LOOKED_AT

    def deliver(self, sent: Sent) -> None:
        """A message arrives."""
        server, sender = self.servers[sent.recipient], self.servers[sent.sender]
        self.step(f"{sent.sender} -> {sent.recipient}:", *sent.fields)
        if self._digest is not None:
            self._digest.update(repr((self.time.now, sent)).encode())
        if server.runs:
            server.letters[sent.sender, sent.fields[0]] = sent
            server.later(0, server.turn, partial(server.node.received, sender.seat.member, *sent.fields))


SOMETIMES: Final = (
    *("copied", "reads", "joined", "votes_changed", "left", "refused", "outdated", "far", "lead"),
    *("restored", "kept_out", "replaced", "damage_found", "quorum_lost"),
)
"""Events that must happen in a campaign of some hundred seeds."""

LOG_TIER: Final = Tier("log", "the replicated log and its disks", Options.draw, Cluster, KINDS, SOMETIMES)
