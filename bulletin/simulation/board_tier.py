"""The board tier: servers, brokers, the reference and clients in one world.

Replies to clients are checked against the committed log, which a model of the board replays (:mod:`bulletin.linearizability.log_order`).
"""

import math
from collections.abc import Callable, Collection, Iterable, Sequence
from functools import partial
from random import Random
from typing import Any, Final
from unittest.mock import patch

import attrs

from bulletin.core.board.commands import OperationId, Scope, decode
from bulletin.core.board.history import Page, PageQuery, SearchQuery
from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.settings import POLICY, PRIVATE
from bulletin.core.broker import Dispatcher, Envelope
from bulletin.core.client.caller import Unreachable
from bulletin.core.client.streams import Stream
from bulletin.core.clocks import Instant, LamportClock
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import RETAIN_SECONDS
from bulletin.core.log.interface import Entry, EntryKind, decode_batch, position_of
from bulletin.core.log.membership import FoundingDocument, Roster
from bulletin.core.raft.journal import JournalDamaged
from bulletin.core.raft.node import TICK_SECONDS
from bulletin.core.reference.coordinator import Coordinator
from bulletin.core.reference.registration import Record
from bulletin.core.server import server as servers
from bulletin.core.server.requests import Request
from bulletin.core.server.server import Server as Core, ServerSettings
from bulletin.core.store.interface import Opened, StoreError
from bulletin.core.wire import broker as broker_wire, peers as peer_wire, reference as reference_wire
from bulletin.core.wire.publications import HEADS_TOPIC, Published, topic_of
from bulletin.core.wire.replies import LoggedIn, Result
from bulletin.core.wire.requests import ListChannels, Login, Query, ReadLevel, Set
from bulletin.linearizability.log_order import ReadCall, WriteCall, check_log_order
from bulletin.simulation.disk import SimulatedFiles
from bulletin.simulation.load import CHANNELS, Call, SimulatedClient
from bulletin.simulation.machine import ROUND_TRIPS_SECONDS, Machine, MachineFaults, ServerMachine
from bulletin.simulation.network import Network, Packet
from bulletin.simulation.quorum import minimal_quorum
from bulletin.simulation.run import Run
from bulletin.simulation.store import SimulatedDisk, SimulatedStore
from bulletin.simulation.tier import Tier

KINDS: Final = tuple(
    kind
    for kind in (*MachineFaults.KINDS, "restart", "full_disk", "outage")
    if kind not in {"duplication", "straggling"}
)
"""The fault kinds of this tier. Duplicates and stragglers are left out, since connections are ordered."""

START_WALL_TIME: Final = 1_700_000_000.0
"""The wall-clock time at the start of a run."""

SNAPSHOTS_SHARE: Final = 0.2
"""The share of runs that exercise snapshots: short logs, and few faults besides "outage".

Under many faults, logs grow too slowly to be trimmed.
"""

BROKER_TICK_SECONDS: Final = 0.05
REFERENCE_TICK_SECONDS: Final = 1.0

_OUTAGE_CODES: Final = frozenset(
    (Code.NO_LEADER, Code.NO_SERVERS, Code.TIMED_OUT, Code.OVERLOADED, Code.DISK_FULL)
)


@attrs.frozen
class BoardOptions:
    """The parameters of a board-tier run.

    :param servers: the number of initial members.
    :param faults: the fault kinds, each with the mean seconds between two injections.
    :param seconds: how long faults are injected.
    :param clients: the number of clients.
    :param loops: the maximum number of pending requests per client.
    :param pauses: upper bounds for a client's think time, in seconds; each request picks one.
    :param retained: the number of log entries that a server keeps.
    :param round_trip: the round-trip time between two servers, in seconds.
    :param skip: the sequence numbers of injections to leave out.
    """

    servers: int
    faults: tuple[tuple[str, float], ...]
    seconds: float
    clients: int
    brokers: int = 2
    loops: int = 3
    pauses: tuple[float, ...] = (0.0, 0.05)
    retained: int = 65_536
    round_trip: float = 0.0
    skip: frozenset[int] = attrs.field(default=frozenset(), repr=False)

    @classmethod
    def draw(cls, seed: int) -> "BoardOptions":
        """Derive random options from a seed."""
        rng = Random(seed)
        share = rng.choice((0.1, 0.3, 0.6))
        pause = rng.choice((0.5, 1.0, 3.0))
        options = cls(
            servers=rng.choice((1, 2, 3, 3, 3, 3, 5)),
            faults=tuple((kind, pause) for kind in KINDS if rng.random() < share),
            seconds=rng.uniform(3.0, 10.0),
            clients=rng.choice((1, 3)),
            brokers=rng.choice((1, 2)),
            retained=rng.choice((1, 50, 65_536)),
            round_trip=rng.choice(ROUND_TRIPS_SECONDS),
        )
        if rng.random() < SNAPSHOTS_SHARE:
            return attrs.evolve(options, faults=(("outage", 1.0), *options.faults[:1]), retained=1)
        return options

    def __str__(self) -> str:
        faults = " ".join(f"{kind}/{mean}s" for kind, mean in self.faults) or "none"
        return f"{self.servers} servers, {self.clients} clients, {self.seconds:.1f} s, faults: {faults}"


@attrs.frozen
class Sent(Packet[int]):
    """A message between two processes.

    :param life: the recipient's incarnation at the time of sending, since a connection ends with its process.
    """

    parts: tuple[bytes, ...]
    life: int


class OrderedNetwork(Network[int, Sent]):
    """A network that delivers the messages of each link in order, like TCP."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._last: dict[tuple[int, int], float] = {}

    def _delay(self, link: tuple[int, int]) -> float:
        now = self._time.now
        self._last[link] = max(now + super()._delay(link), self._last.get(link, 0.0))
        return self._last[link] - now


class RecordingStore(SimulatedStore):
    """A store that records the last log index that a page reflects."""

    read_at = 0

    def page(self, query: PageQuery, done: Callable[[Page], object]) -> None:
        super().page(query, partial(self._read, self.written, done))

    def search(self, query: SearchQuery, done: Callable[[Page], object]) -> None:
        super().search(query, partial(self._read, self.written, done))

    def _read(self, index: int, done: Callable[[Page], object], page: Page) -> None:
        self.read_at = index
        done(page)


class InstrumentedServer(Core):
    """The production server, instrumented to report applied entries and the log index of each read."""

    def __init__(self, world: "BoardCluster", store: RecordingStore, *arguments: Any, **options: Any) -> None:
        self._world = world
        self._read_at: dict[bytes, int] = {}
        """The last log index that each request's page reflects."""
        self._refused_at: dict[bytes, int] = {}
        """The log index at which a request was refused after its page was read.

        The next turn may apply more entries before it sends the reply.
        """
        self._recording_store = store
        super().__init__(arguments[0], store, *arguments[1:], **options)

    def _input(self, function: Callable[..., object], *arguments: Any) -> None:
        if self.is_empty or function != self.reads.page_read:
            super()._input(function, *arguments)
            return
        request = arguments[0].request
        self._read_at[request.id] = self._recording_store.read_at
        super()._input(function, *arguments)
        if any(one is request and isinstance(result, Refusal) for one, result in self._finished):
            self._refused_at[request.id] = self.applied

    def _apply_commands(self, entry: Entry) -> int:
        self._world.applied(entry)
        return super()._apply_commands(entry)

    def _installed(self, opened: Opened) -> None:
        self._world.count_event("copied")
        super()._installed(opened)

    def _answer(self, request: Request, result: Result | Refusal) -> None:
        if isinstance(request.asked, Query):
            page_at = self._read_at.pop(request.id, self.applied)
            refused_at = self._refused_at.pop(request.id, self.applied)
            self._world.read_at[request.id] = refused_at if isinstance(result, Refusal) else page_at
        super()._answer(request, result)


class SimulatedServer(ServerMachine):
    """A simulated machine that runs a server."""

    _world: "BoardCluster"

    def __init__(self, world: "BoardCluster", number: int, rng: Random) -> None:
        super().__init__(world, number, rng)
        self.name = f"s{number}"
        self.endpoint = f"tcp://127.0.0.1:{number + 1}"
        self.disk = SimulatedDisk(rng.randbytes(16))
        self.core: InstrumentedServer

    def _begin(self) -> None:
        world = self._world
        self._peer_endpoints: dict[bytes, str] = {}
        store = self._store = RecordingStore(self.disk, self.after_disk)
        try:
            opened = store.open()
        except (JournalDamaged, StoreError) as error:
            self._replace_disk(error)
            self._begin()
            return
        options = world.options
        settings = ServerSettings(
            self.name,
            self.endpoint,
            options.servers,
            options.brokers,
            retained=options.retained,
            retain_seconds=0.5 if options.retained < 65_536 else RETAIN_SECONDS,
            look_seconds=1.0,
        )
        self.core = InstrumentedServer(
            world,
            store,
            settings,
            opened,
            rng=self._rng,
            soon=self._soon,
            now=world.now,
            voice=self,
            links=self,
        )
        self._notify_peers(world.servers, is_up=True)
        self._tick()

    def _replace_disk(self, reason: object) -> None:
        """Restart as a new, empty server, as the real store does after corruption."""
        assert self.log_files.is_corrupt, f"S15: a torn write was mistaken for corruption: {reason}"
        self._world.count_event("damage_found")
        self.disk = SimulatedDisk(self._rng.randbytes(16))

    @property
    def log_files(self) -> SimulatedFiles:
        return self.disk.files

    def link_changed(self, peer: "SimulatedServer", is_up: bool) -> None:
        self.core.link_changed(peer.disk.member, is_up)

    def _tick(self) -> None:
        self.core.tick()
        self.later(TICK_SECONDS, self._tick)

    def _soon(self, turn: Callable[[], None]) -> Callable[[], object]:
        self.later(0.0003 * self._rng.random(), self._turn, turn)
        return lambda: None

    def _turn(self, turn: Callable[[], None]) -> None:
        turn()
        if self.runs:
            self._world.turned(self)

    def _ended(self) -> None:
        self._notify_peers(self._world.servers, is_up=False)

    def _lose_power(self) -> None:
        self.disk.lose_power(self._rng)

    @property
    def leads(self) -> bool:
        """Whether this server considers itself the leader."""
        return self.runs and not self.core.is_empty and self.core.log.leads

    def received(self, sender: Machine, *parts: bytes) -> None:
        match sender:
            case SimulatedServer():
                self.core.from_peer(list(parts))
            case SimulatedBroker():
                self.core.from_broker(self._world.brokers.index(sender), list(parts))
            case _:
                self.core.from_reference(list(parts))

    # Operator log

    def say(self, text: str, *, urgent: bool) -> None:  # noqa: ARG002 - only real logs use it
        self._world.step(self.name, text)

    def malformed(self, whose: str) -> None:
        assert self.log_files.is_corrupt, f"received a malformed message from {whose}"

    def broken(self) -> None:
        raise  # noqa: PLE0704 - called while the exception is being handled

    def stop(self, reason: str) -> None:
        assert self._store.distrusted is not None, f"fail-stop: {self.name} stopped: {reason}"
        self.crash(power=False)
        self._replace_disk(reason)

    # Transport

    def reach(self, peers: Iterable[Any]) -> None:
        for peer in peers:
            self._peer_endpoints[peer.member] = peer.endpoint

    def to_peers(self, frames: Iterable[Any]) -> None:
        for frame in frames:
            endpoint = self._peer_endpoints.get(frame.receiver)
            for server in self._world.servers:
                if server.endpoint == endpoint:
                    self._world.send(self, server, peer_wire.encode(frame))

    def to_brokers(self, messages: Iterable[Any]) -> None:
        for number, message in messages:
            if isinstance(message, broker_wire.Replies):
                for reply in message.replies:
                    index = self._world.read_at.pop(reply.id, None)
                    if index is not None and reply.result != broker_wire.LATER:
                        self._world.reply_indexes[reply.body] = index
            self._world.send(self, self._world.brokers[number], broker_wire.TO_BROKER.encode(message))

    def to_reference(self, requests: Iterable[Any]) -> None:
        for addressed in requests:
            self._world.send(self, self._world.reference, reference_wire.encode(addressed))

    def publish(self, publications: Iterable[tuple[bytes, bytes]]) -> None:
        for topic, body in publications:
            for client in self._world.clients:
                if topic == HEADS_TOPIC or topic in {topic_of(stream.name) for stream in client.cursors}:
                    self._world.send(self, client, topic, body)


class SimulatedBroker(Machine):
    """A simulated machine that runs a broker."""

    _world: "BoardCluster"

    def _begin(self) -> None:
        self.core = Dispatcher(self._rng.randbytes(8), self._world.now(), self._to_server, self._to_client)
        self._tick()

    def _tick(self) -> None:
        self.core.tick(self._world.now())
        self.core.turn_ended()
        self.later(BROKER_TICK_SECONDS, self._tick)

    def _ended(self) -> None:
        pass

    def _lose_power(self) -> None:
        pass

    def received(self, sender: Machine, *parts: bytes) -> None:
        identity = f"{sender.number} {sender.incarnation}".encode()
        if isinstance(sender, SimulatedServer):
            self.core.server(identity, parts[0], self._world.now())
        else:
            self.core.client((identity,), parts, self._world.now())
        self.core.turn_ended()

    def _connected_machine(self, identity: bytes) -> Machine | None:
        """Return the machine at the other end of a connection, or None if its process has ended."""
        number, incarnation = map(int, identity.split())
        machine = self._world.machines[number]
        return machine if machine.incarnation == incarnation and machine.runs else None

    def _to_server(self, identity: bytes, frame: bytes) -> bool:
        server = self._connected_machine(identity)
        if server is not None:
            self._world.send(self, server, frame)
        return server is not None

    def _to_client(self, envelope: Envelope, body: bytes) -> None:
        client = self._connected_machine(envelope[0])
        if client is not None:
            self._world.send(self, client, body)


class SimulatedReference(Machine):
    """A simulated machine that runs the reference."""

    _world: "BoardCluster"
    _record = Record((), None, None)

    def _begin(self) -> None:
        self.core = Coordinator(self._record, LamportClock(), self._rng, self._world.now())
        self._tick()

    def _tick(self) -> None:
        self.core.tick(self._world.now())
        self._turn()
        self.later(REFERENCE_TICK_SECONDS, self._tick)

    def _ended(self) -> None:
        pass

    def _lose_power(self) -> None:
        pass

    def received(self, sender: Machine, *parts: bytes) -> None:
        self.core.receive((str(sender.number).encode(),), list(parts), self._world.now())
        self._turn()

    def _turn(self) -> None:
        ready = self.core.ready(self._world.now())
        self._record = ready.record or self._record
        for (number,), frame in ready.replies:
            self._world.send(self, self._world.machines[int(number)], frame)


class BoardFaults(MachineFaults):
    """Injects the faults of the board tier."""

    slow_delays = (0.02, 0.2)
    _world: "BoardCluster"

    def __init__(self, board: "BoardCluster", rng: Random) -> None:
        super().__init__(board, rng, lambda _number: rng)

    def begin(self) -> None:
        for kind, mean in self._world.options.faults:
            self._schedule(kind, mean)

    def machines(self) -> Sequence[SimulatedServer]:
        return self._world.servers

    def leader(self) -> SimulatedServer | None:
        return self._world.leader()

    def _all_nodes(self) -> list[int]:
        return [machine.number for machine in self._world.machines]

    def _restart(self) -> None:
        """Kill a broker, the reference or a client."""
        self._fail(
            self._rng.choice([one for one in self._world.machines if not isinstance(one, SimulatedServer)])
        )

    def _outage(self) -> None:
        """Keep one server down long enough that it may need a snapshot."""
        if all(server.runs for server in self._world.servers):
            victim = self._victim()
            victim.crash(power=False)
            self._world.time.after(2.0, partial(self._undo_later, victim.start))

    def _full_disk(self) -> None:
        victim = self._rng.choice(self._world.servers)
        if victim.runs:
            victim.core.measured(0, 0)
            self._undo_later(lambda: victim.core.measured(2**40, 0))


class BoardCluster(Run):
    """One run of the board tier: servers, brokers, the reference and clients.

    :param seed: determines every random choice.
    :param options: overrides the options derived from the seed.
    """

    faults: BoardFaults

    def __init__(self, seed: int, options: BoardOptions | None = None, *, trace: bool = False) -> None:
        super().__init__(trace=trace)
        draw = Random(seed)
        self.options = options = options or BoardOptions.draw(seed)
        self.network = OrderedNetwork(self.time, Random(draw.random()), self._deliver)
        self.machines: list[Machine] = []

        def make(kind: Callable[..., Any], count: int, *arguments: Any) -> list[Any]:
            created = [
                kind(self, len(self.machines) + place, Random(draw.random()), *arguments)
                for place in range(count)
            ]
            self.machines += created
            return created

        self.servers: list[SimulatedServer] = make(SimulatedServer, options.servers)
        self.brokers: list[SimulatedBroker] = make(SimulatedBroker, options.brokers)
        (self.reference,) = make(SimulatedReference, 1)
        self.clients: list[SimulatedClient] = make(SimulatedClient, options.clients, options.loops)
        (self.auditor,) = make(SimulatedClient, 1, 0)
        """The client that the liveness checks use."""
        self.clients.append(self.auditor)
        self.is_load_running = True
        self.calls: list[Call] = []
        self.read_at: dict[bytes, int] = {}
        """The last log index that the reply to each broker request reflects."""
        self.reply_indexes: dict[bytes, int] = {}
        """The last log index that each reply reflects, keyed by the reply's bytes."""
        self._entries: dict[int, Entry] = {}
        self._digests: dict[int, bytes] = {}
        """The digest of the state machine after each log index."""
        self._delivered_ids: dict[tuple[Stream, int], str] = {}
        self.faults = BoardFaults(self, Random(draw.random()))
        self._rng = Random(draw.random())
        self.network.latency = lambda link: options.round_trip / 2 * (max(link) < options.servers)

    def now(self) -> Instant:
        """Return the time, which all machines share. :mod:`bulletin.simulation.clocks` simulates skew."""
        return Instant(1000.0 + self.time.now, START_WALL_TIME + self.time.now)

    def leader(self) -> SimulatedServer | None:
        """Return the leader with the highest term, if any."""
        return max(
            (one for one in self.servers if one.leads), key=lambda one: one.core.log.term, default=None
        )

    def send(self, sender: Machine, recipient: Machine, *parts: bytes) -> None:
        self.network.dispatch(Sent(sender.number, recipient.number, parts, recipient.incarnation))

    def _deliver(self, sent: Sent) -> None:
        if self._digest is not None:
            self._digest.update(repr((self.time.now, sent)).encode())
        sender, recipient = self.machines[sent.sender], self.machines[sent.recipient]
        if recipient.runs and recipient.incarnation == sent.life:
            recipient.later(0, recipient.received, sender, *sent.parts)  # type: ignore[attr-defined]

    def applied(self, entry: Entry) -> None:
        known = self._entries.setdefault(entry.index, entry)
        same = (known.term, known.kind, known.body) == (entry.term, entry.kind, entry.body)
        assert same, f"S4: servers applied different entries at index {entry.index}"

    def turned(self, server: SimulatedServer) -> None:
        core = server.core
        if not core.is_empty:
            digest = core.board.marks().digest
            assert self._digests.setdefault(core.applied, digest) == digest, (
                f"S5: servers have different states at index {core.applied}"
            )

    def shown(self, stream: Stream, post: Published) -> None:
        """Check that all readers get the same post for a sequence number."""
        assert self._delivered_ids.setdefault((stream, post.seq), post.id) == post.id, (
            "S14: readers got different posts for one sequence number"
        )
        self.count_event("delivered")

    def _run(self) -> None:
        for machine in self.machines:
            machine.start()
        self._wait(self._is_ready, 30.0, "L1: the cluster did not bootstrap")
        document = self.servers[0].core.document
        self.faults.begin()
        # Trim short logs often, so that a server that was down needs a snapshot.
        is_short = self.options.retained < 65_536
        with patch.object(servers, "TRIM_SECONDS", 0.5 if is_short else servers.TRIM_SECONDS):
            self.time.run_until(self.time.now + self.options.seconds)
        self.faults.stop()
        self.network.heal()
        has_quorum = self.check_quorum(Roster.of(document))
        for server in self.servers:
            if server.log_files.is_corrupt:  # a restart reads the whole log, and finds the corruption
                server.crash(power=False)
        self._repair(self.machines)
        if has_quorum:
            self.check_recovery()
        else:
            self.count_event("quorum_lost")
            self.time.run_until(self.time.now + 6.0)  # the cluster may be unavailable, but must lose nothing
        self.check_history(document)

    def _repair(self, machines: Iterable[Machine]) -> None:
        for machine in machines:
            machine.repair()
            if isinstance(machine, SimulatedServer):
                machine.core.measured(2**40, 0)

    def check_quorum(self, initial_members: Roster) -> bool:
        """Check that a minimal quorum of intact servers serves clients while the rest stay down.

        Return False if there is no such quorum.
        """
        intact = [server for server in self.servers if not server.log_files.is_corrupt]
        running = [server.disk.member for server in intact if server.runs]
        stopped = [server.disk.member for server in intact if not server.runs]
        members = minimal_quorum(running, stopped, [initial_members], self._rng)
        if members is None:
            return False
        quorum = [server for server in self.servers if server.disk.member in members]
        for server in self.servers:
            if server.runs and server not in quorum:
                server.crash(power=self._rng.random() < 0.5)
        self._repair([*quorum, *self.machines[len(self.servers) :]])
        self.time.run_until(max(self.time.now, *(server.disk_idle_at for server in quorum)))
        self._wait(partial(self._is_serving, quorum), 30.0, "L1: a quorum did not become ready")
        for request, message in (
            (Login("quorum"), "L2: a quorum accepted no write"),
            (ListChannels(ReadLevel.LINEARIZABLE), "L5: a quorum answered no read"),
        ):
            self._wait_for_answer(request, message)
        return True

    def _is_serving(self, servers: Collection[SimulatedServer]) -> bool:
        return any(server.leads for server in servers) and not any(one.core.impediment() for one in servers)

    def _wait_for_answer(self, request: Login | ListChannels, message: str) -> None:
        """Retry a request until it is answered. A refusal on grounds of policy counts as an answer."""
        until = self.time.now + 15.0
        while True:
            call = self.auditor.ask(request)
            self._wait(partial(getattr, call, "outcome"), 15.0, message)
            outcome = call.outcome
            if not (
                isinstance(outcome, Unreachable)
                or (isinstance(outcome, Refusal) and outcome.code in _OUTAGE_CODES)
            ):
                return
            assert self.time.now < until, message

    def _wait(self, condition: Callable[[], object], seconds: float, what: str) -> None:
        until = self.time.now + seconds
        while not condition():
            assert self.time.now < until, what
            self.time.run_until(self.time.now + 0.1)

    def _is_ready(self) -> bool:
        return all(server.core.unready() is None for server in self.servers)

    def check_recovery(self) -> None:
        # Wait for stalled disks first: one could still depose its leader after all servers are ready.
        self.time.run_until(max(self.time.now, *(server.disk_idle_at for server in self.servers)))
        self._wait(self._is_ready, 30.0, "L1: not all servers became ready")
        self.is_load_running = False
        self._wait(
            lambda: not any(client.pending for client in self.clients), 20.0, "L5: a call never completed"
        )
        # Lift all access restrictions, so that the probe and the readers are not refused.
        changes = [Set("", POLICY, "", "", None), *(Set("", PRIVATE, name, "", None) for name in CHANNELS)]
        opened = [self.auditor.administer(self.servers[0], change) for change in changes]
        self._wait(lambda: all(call.outcome for call in opened), 6.0, "L5: an admin request got no reply")
        probe = self.auditor.ask(Login("sonda"))
        self._wait(lambda: probe.outcome, 6.0, "L5: the probe got no reply")
        assert isinstance(probe.outcome, LoggedIn), f"L2: the probe failed: {probe.outcome}"
        self._wait(self._has_converged, 20.0, "L3: the servers did not converge")
        self._wait(self._have_readers_caught_up, 30.0, "S14: a reader did not catch up")

    def _has_converged(self) -> bool:
        return len({(server.core.applied, server.core.written) for server in self.servers}) == 1

    def _heads(self) -> dict[str, int]:
        board = self.servers[0].core.board
        return {
            head.name: head.seq
            for kind in (StreamKind.CHANNEL, StreamKind.INBOX)
            for head in board.heads(kind)
        }

    def _have_readers_caught_up(self) -> bool:
        heads = self._heads()
        return all(
            cursor >= heads.get(stream.name, 0) or client.reader.streams[stream].refused
            for client in self.clients
            for stream, cursor in client.cursors.items()
        )

    def check_history(self, document: FoundingDocument) -> None:
        """Check every reply that clients got against a replay of the committed log."""
        log = [
            (position_of(index, place), decode(command))
            for index, entry in sorted(self._entries.items())
            if entry.kind is EntryKind.OPERATIONS
            for place, command in enumerate(decode_batch(entry.body), 1)
        ]
        reads = [
            ReadCall(
                call.request,
                call.invoked,
                call.returned,
                call.outcome,
                position_of(call.index + 1, 0),
                call.reader,
                call.token,
            )
            for call in self.calls
            if isinstance(call.request, Query)
            and call.index is not None
            and not isinstance(call.outcome, Unreachable | None)
        ]
        self.count_event("reads", len(reads))
        self.count_event("resent", sum(client.caller.resent for client in self.clients))
        anomalies = check_log_order(
            log,
            _merge_writes(self.calls),
            reads,
            users_max=document.users_max,
            channels_max=document.channels_max,
        )
        assert not anomalies, f"S9: {'; '.join(map(str, anomalies[:3]))}"


def _merge_writes(calls: Iterable[Call]) -> list[WriteCall]:
    """Merge the calls of each operation, since clients share some operations and retry after a crash."""
    merged: dict[tuple[str, str, str], WriteCall] = {}
    for call in calls:
        request = call.request
        if isinstance(request, Query):
            continue
        key = request.user, call.id, repr(request)
        known = merged.get(key)
        outcome = None if isinstance(call.outcome, Unreachable) else call.outcome
        if isinstance(outcome, Refusal) and not outcome.definite:
            outcome = None
        new = WriteCall(
            OperationId(Scope.USER, request.user, call.id),
            request,
            call.invoked,
            call.returned if outcome is not None else math.inf,
            outcome,
            call.proofs,
        )
        merged[key] = new if known is None else _merge(known, new)
    return list(merged.values())


def _merge(one: WriteCall, other: WriteCall) -> WriteCall:
    """Merge two calls of one operation. A success wins; a refusal counts only if both were refused."""
    first, second = sorted((one, other), key=lambda call: (isinstance(call.answer, Refusal), call.returned))
    if first.answer is None and not isinstance(second.answer, Refusal):
        first = second
    return attrs.evolve(first, invoked=min(one.invoked, other.invoked), proofs=one.proofs | other.proofs)


BOARD_TIER: Final = Tier(
    "board",
    "all roles with clients",
    BoardOptions.draw,
    BoardCluster,
    KINDS,
    ("calls", "reads", "delivered", "copied", "resent", "damage_found"),
)
