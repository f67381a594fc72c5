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
from bulletin.core.server import replica as replicas
from bulletin.core.server.replica import Replica
from bulletin.core.server.server import Server as Core
from bulletin.core.server.settings import ServerSettings
from bulletin.core.server.steps import Request
from bulletin.core.store.interface import Opened, StoreError
from bulletin.core.wire import broker as broker_wire, peers as peer_wire, reference as reference_wire
from bulletin.core.wire.publications import HEADS_TOPIC, Published, topic_of
from bulletin.core.wire.replies import LoggedIn, Result
from bulletin.core.wire.requests import ListChannels, Login, Query, ReadLevel, Set
from bulletin.linearizability.log_order import ReadCall, WriteCall, check_log_order
from bulletin.simulation.disk import SimulatedFiles
from bulletin.simulation.load import CHANNELS, Call, Client
from bulletin.simulation.machine import ROUND_TRIPS, Machine, MachineFaults, ServerMachine
from bulletin.simulation.network import Letter, Network
from bulletin.simulation.quorum import minimal_quorum
from bulletin.simulation.run import Run
from bulletin.simulation.store import SimulatedDisk, SimulatedStore
from bulletin.simulation.tier import Tier

KINDS: Final = tuple(
    kind
    for kind in (*MachineFaults.KINDS, "restart", "full_disk", "outage")
    if kind not in {"duplication", "straggling"}
)
"""The other two can't happen: messages of a connection arrive once, and in order."""

WALL: Final = 1_700_000_000.0
"""The time of day at the beginning."""

SNAPSHOTS_SHARE: Final = 0.2
"""The share of runs with short logs and few faults besides "outage".  Under many faults, logs grow too slowly to be trimmed."""

BROKER_TICK: Final = 0.05
REFERENCE_TICK: Final = 1.0

_OUTAGES: Final = frozenset(
    (Code.NO_LEADER, Code.NO_SERVERS, Code.TIMED_OUT, Code.OVERLOADED, Code.DISK_FULL)
)


@attrs.frozen
class Options:
    """How a run is set up.

    :param servers: how many found the board.
    :param faults: kinds, with the mean seconds between two strikes of each.
    :param seconds: how long the faults last.
    :param clients: how many there are.
    :param loops: maximum number of pending requests of each client.
    :param pauses: maximum seconds between two of its requests; one of these is drawn.
    :param retained: entries that a server keeps in its log.
    :param round_trip: between two servers, in seconds.
    :param skip: strikes that are left out, by their numbers.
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
    def draw(cls, seed: int) -> "Options":
        """The options that a seed draws."""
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
            round_trip=rng.choice(ROUND_TRIPS),
        )
        if rng.random() < SNAPSHOTS_SHARE:
            return attrs.evolve(options, faults=(("outage", 1.0), *options.faults[:1]), retained=1)
        return options

    def __str__(self) -> str:
        faults = " ".join(f"{kind}/{mean}s" for kind, mean in self.faults) or "none"
        return f"{self.servers} servers, {self.clients} clients, {self.seconds:.1f} s, faults: {faults}"


@attrs.frozen
class Sent(Letter[int]):
    """A message between two processes.

    :param life: of the recipient when the message was sent, since a connection ends with the process.
    """

    parts: tuple[bytes, ...]
    life: int


class Connections(Network[int, Sent]):
    """A network in which the messages of a link arrive in order."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._last: dict[tuple[int, int], float] = {}

    def _delay(self, link: tuple[int, int]) -> float:
        now = self._time.now
        self._last[link] = max(now + super()._delay(link), self._last.get(link, 0.0))
        return self._last[link] - now


class Store(SimulatedStore):
    """Notes the last entry that a page reflects."""

    read_at = 0

    def page(self, query: PageQuery, done: Callable[[Page], object]) -> None:
        """See :class:`bulletin.core.store.interface.Store`, also for the following."""
        super().page(query, partial(self._read, self.written, done))

    def search(self, query: SearchQuery, done: Callable[[Page], object]) -> None:
        super().search(query, partial(self._read, self.written, done))

    def _read(self, index: int, done: Callable[[Page], object], page: Page) -> None:
        self.read_at = index
        done(page)


class WatchedCore(Core):
    """The shipped server.  It also reports what it applies, and which entries its answers reflect."""

    def __init__(self, world: "Board", store: Store, *arguments: Any, **options: Any) -> None:
        self._world = world
        self._read_at: dict[bytes, int] = {}
        """For each request, the last entry that its page reflects."""
        self._refused_at: dict[bytes, int] = {}
        """The same for a refusal after a page was read.  The next turn may apply more before it sends the answer."""
        self._watched = store
        super().__init__(arguments[0], store, *arguments[1:], **options)
        self._send_answer = self.router._answer
        self.router._answer = self._answer  # type: ignore[method-assign]

    @property
    def applied(self) -> int:
        """The index of the last applied entry, or 0 while the server has no replica."""
        return 0 if self.replica is None else self.replica.applied

    def _dispatch(self, function: Callable[..., object], *arguments: Any) -> None:
        if self.replica is None or function != self.replica.reads.page_read:
            super()._dispatch(function, *arguments)
            return
        request = arguments[0].request
        self._read_at[request.id] = self._watched.read_at
        super()._dispatch(function, *arguments)
        if any(one is request and isinstance(result, Refusal) for one, result in self._finished):
            self._refused_at[request.id] = self.applied

    def _open_replica(self, opened: Opened) -> Replica:
        replica = super()._open_replica(opened)
        apply_commands = replica._apply_commands

        def check_and_apply(entry: Entry, now: Instant) -> int:
            self._world.applied(entry)
            return apply_commands(entry, now)

        replica._apply_commands = check_and_apply  # type: ignore[method-assign]
        return replica

    def _on_snapshot_installed(self, opened: Opened) -> None:
        self._world.note("copied")
        super()._on_snapshot_installed(opened)

    def _answer(self, request: Request, result: Result | Refusal, now: Instant) -> None:
        if isinstance(request.asked, Query):
            page_at = self._read_at.pop(request.id, self.applied)
            refused_at = self._refused_at.pop(request.id, self.applied)
            self._world.read_at[request.id] = refused_at if isinstance(result, Refusal) else page_at
        self._send_answer(request, result, now)


class Server(ServerMachine):
    """A server with its disk."""

    _world: "Board"

    def __init__(self, world: "Board", number: int, rng: Random) -> None:
        super().__init__(world, number, rng)
        self.name = f"s{number}"
        self.endpoint = f"tcp://127.0.0.1:{number + 1}"
        self.disk = SimulatedDisk(rng.randbytes(16))
        self.core: WatchedCore

    def _begin(self) -> None:
        world = self._world
        self._reached: dict[bytes, str] = {}
        store = self._store = Store(self.disk, self.from_disk)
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
        self.core = WatchedCore(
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
        """Continue as a new server without data, as the real store does after damage."""
        assert self.log_files.is_corrupt, f"S15: a torn write is taken for damage: {reason}"
        self._world.note("damage_found")
        self.disk = SimulatedDisk(self._rng.randbytes(16))

    @property
    def replica(self) -> Replica:
        assert self.core.replica is not None
        return self.core.replica

    @property
    def log_files(self) -> SimulatedFiles:
        return self.disk.files

    def link_changed(self, peer: "Server", is_up: bool) -> None:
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
        """Whether it is the leader, as far as it knows."""
        return self.runs and self.core.replica is not None and self.replica.log.leads

    def received(self, sender: Machine, *parts: bytes) -> None:
        """Handle a message."""
        match sender:
            case Server():
                self.core.from_peer(list(parts))
            case Broker():
                self.core.from_broker(self._world.brokers.index(sender), list(parts))
            case _:
                self.core.from_reference(list(parts))

    # What its operator hears

    def say(self, text: str, *, urgent: bool) -> None:  # noqa: ARG002 - a log shows it
        self._world.step(self.name, text)

    def malformed(self, whose: str) -> None:
        assert self.log_files.is_corrupt, f"a message of {whose} can't be read"

    def broken(self) -> None:
        raise  # noqa: PLE0704 - called while the exception is being handled

    def stop(self, sentence: str) -> None:
        assert self._store.distrusted is not None, f"fail-stop: {self.name} stops: {sentence}"
        self.crash(power=False)
        self._replace_disk(sentence)

    # What it sends

    def reach(self, fellows: Iterable[Any]) -> None:
        for fellow in fellows:
            self._reached[fellow.member] = fellow.endpoint

    def to_peers(self, frames: Iterable[Any]) -> None:
        for frame in frames:
            endpoint = self._reached.get(frame.receiver)
            for server in self._world.servers:
                if server.endpoint == endpoint:
                    self._world.send(self, server, peer_wire.encode(frame))

    def to_brokers(self, messages: Iterable[Any]) -> None:
        for number, message in messages:
            if isinstance(message, broker_wire.Replies):
                for reply in message.replies:
                    index = self._world.read_at.pop(reply.id, None)
                    if index is not None and reply.result != broker_wire.LATER:
                        self._world.places[reply.body] = index
            self._world.send(self, self._world.brokers[number], broker_wire.TO_BROKER.encode(message))

    def to_reference(self, requests: Iterable[Any]) -> None:
        for addressed in requests:
            self._world.send(self, self._world.reference, reference_wire.encode(addressed))

    def publish(self, publications: Iterable[tuple[bytes, bytes]]) -> None:
        for topic, body in publications:
            for client in self._world.clients:
                if topic == HEADS_TOPIC or topic in {topic_of(stream.name) for stream in client.cursors}:
                    self._world.send(self, client, topic, body)


class Broker(Machine):
    """A broker."""

    _world: "Board"

    def _begin(self) -> None:
        self.core = Dispatcher(self._rng.randbytes(8), self._world.now(), self._to_server, self._to_client)
        self._tick()

    def _tick(self) -> None:
        self.core.tick(self._world.now())
        self.core.turn_ended()
        self.later(BROKER_TICK, self._tick)

    def _ended(self) -> None:
        pass

    def _lose_power(self) -> None:
        pass

    def received(self, sender: Machine, *parts: bytes) -> None:
        """Handle a message."""
        identity = f"{sender.number} {sender.life}".encode()
        if isinstance(sender, Server):
            self.core.server(identity, parts[0], self._world.now())
        else:
            self.core.client((identity,), parts, self._world.now())
        self.core.turn_ended()

    def _dialler(self, identity: bytes) -> Machine | None:
        """The machine at the other end of a connection, if its process still runs."""
        number, life = map(int, identity.split())
        machine = self._world.machines[number]
        return machine if machine.life == life and machine.runs else None

    def _to_server(self, identity: bytes, frame: bytes) -> bool:
        server = self._dialler(identity)
        if server is not None:
            self._world.send(self, server, frame)
        return server is not None

    def _to_client(self, envelope: Envelope, body: bytes) -> None:
        client = self._dialler(envelope[0])
        if client is not None:
            self._world.send(self, client, body)


class Reference(Machine):
    """The reference, with its disk."""

    _world: "Board"
    _record = Record((), None, None)

    def _begin(self) -> None:
        self.core = Coordinator(self._record, LamportClock(), self._rng, self._world.now())
        self._tick()

    def _tick(self) -> None:
        self.core.tick(self._world.now())
        self._turn()
        self.later(REFERENCE_TICK, self._tick)

    def _ended(self) -> None:
        pass

    def _lose_power(self) -> None:
        pass

    def received(self, sender: Machine, *parts: bytes) -> None:
        """Handle a server's request."""
        self.core.receive((str(sender.number).encode(),), list(parts), self._world.now())
        self._turn()

    def _turn(self) -> None:
        ready = self.core.ready(self._world.now())
        self._record = ready.record or self._record
        for (number,), frame in ready.replies:
            self._world.send(self, self._world.machines[int(number)], frame)


class Faults(MachineFaults):
    """The faults of this tier."""

    slow_delays = (0.02, 0.2)
    _world: "Board"

    def __init__(self, board: "Board", rng: Random) -> None:
        super().__init__(board, rng, lambda _number: rng)

    def begin(self) -> None:
        """Start the faults."""
        for kind, mean in self._world.options.faults:
            self._schedule(kind, mean)

    def machines(self) -> Sequence[Server]:
        return self._world.servers

    def leader(self) -> Server | None:
        return self._world.leader()

    def _everybody(self) -> list[int]:
        return [machine.number for machine in self._world.machines]

    def _restart(self) -> None:
        """Kill a broker, the reference or a client."""
        self._fail(self._rng.choice([one for one in self._world.machines if not isinstance(one, Server)]))

    def _outage(self) -> None:
        """Keep one server down for so long that it may need a snapshot."""
        if all(server.runs for server in self._world.servers):
            victim = self._victim()
            victim.crash(power=False)
            self._world.time.after(2.0, partial(self._ending, victim.start))

    def _full_disk(self) -> None:
        victim = self._rng.choice(self._world.servers)
        if victim.runs:
            victim.core.measured(0, 0)
            self._ending(lambda: victim.core.measured(2**40, 0))


class Board(Run):
    """One run.

    :param seed: decides all that happens.
    :param options: in place of what the seed draws.
    """

    faults: Faults

    def __init__(self, seed: int, options: Options | None = None, *, trace: bool = False) -> None:
        super().__init__(trace=trace)
        draw = Random(seed)
        self.options = options = options or Options.draw(seed)
        self.network = Connections(self.time, Random(draw.random()), self._deliver)
        self.machines: list[Machine] = []

        def make(kind: Callable[..., Any], count: int, *arguments: Any) -> list[Any]:
            made = [
                kind(self, len(self.machines) + place, Random(draw.random()), *arguments)
                for place in range(count)
            ]
            self.machines += made
            return made

        self.servers: list[Server] = make(Server, options.servers)
        self.brokers: list[Broker] = make(Broker, options.brokers)
        (self.reference,) = make(Reference, 1)
        self.clients: list[Client] = make(Client, options.clients, options.loops)
        (self.auditor,) = make(Client, 1, 0)
        """A client for the checks at the end."""
        self.clients.append(self.auditor)
        self.has_load = True
        self.calls: list[Call] = []
        self.read_at: dict[bytes, int] = {}
        """For each broker's request, the last entry that the answer reflects."""
        self.places: dict[bytes, int] = {}
        """The same for each answer's bytes."""
        self._entries: dict[int, Entry] = {}
        self._states: dict[int, bytes] = {}
        """The digest of the board after each entry."""
        self._shown: dict[tuple[Stream, int], str] = {}
        self.faults = Faults(self, Random(draw.random()))
        self._rng = Random(draw.random())
        self.network.latency = lambda link: options.round_trip / 2 * (max(link) < options.servers)

    def now(self) -> Instant:
        """The time on all machines; :mod:`bulletin.simulation.clocks` has clocks that are wrong."""
        return Instant(1000.0 + self.time.now, WALL + self.time.now)

    def leader(self) -> Server | None:
        """The leader of the highest term."""
        return max(
            (one for one in self.servers if one.leads), key=lambda one: one.replica.log.term, default=None
        )

    # Messages

    def send(self, sender: Machine, recipient: Machine, *parts: bytes) -> None:
        """Send a message."""
        self.network.dispatch(Sent(sender.number, recipient.number, parts, recipient.life))

    def _deliver(self, sent: Sent) -> None:
        if self._digest is not None:
            self._digest.update(repr((self.time.now, sent)).encode())
        sender, recipient = self.machines[sent.sender], self.machines[sent.recipient]
        if recipient.runs and recipient.life == sent.life:
            recipient.later(0, recipient.received, sender, *sent.parts)  # type: ignore[attr-defined]

    # What servers do

    def applied(self, entry: Entry) -> None:
        """Check an entry that a server applies."""
        known = self._entries.setdefault(entry.index, entry)
        same = (known.term, known.kind, known.body) == (entry.term, entry.kind, entry.body)
        assert same, f"S4: two entries {entry.index}"

    def turned(self, server: Server) -> None:
        """Check a server after its turn."""
        core = server.core
        if core.replica is not None:
            digest = core.replica.board.marks().digest
            assert self._states.setdefault(core.applied, digest) == digest, (
                f"S5: two states after {core.applied}"
            )

    def shown(self, stream: Stream, post: Published) -> None:
        """Check a post that a reader was shown."""
        assert self._shown.setdefault((stream, post.seq), post.id) == post.id, (
            "S14: readers were shown two posts"
        )
        self.note("delivered")

    # Phases

    def _run(self) -> None:
        for machine in self.machines:
            machine.start()
        self._wait(self._is_ready, 30.0, "L1: the board does not form")
        document = self.servers[0].core.formation.document
        assert document is not None
        self.faults.begin()
        # If logs are short, a server that was away copies the tables.
        is_short = self.options.retained < 65_536
        with patch.object(replicas, "TRIM_SECONDS", 0.5 if is_short else replicas.TRIM_SECONDS):
            self.time.run_until(self.time.now + self.options.seconds)
        self.faults.stop()
        self.network.heal()
        has_quorum = self._check_quorum(Roster.of(document))
        for server in self.servers:
            if server.log_files.is_corrupt:  # a start reads the whole log
                server.crash(power=False)
        self._repair(self.machines)
        if has_quorum:
            self._end()
        else:
            self.note("quorum_lost")
            self.time.run_until(self.time.now + 6.0)  # it may stop, but must lose nothing
        self._judge(document)

    def _repair(self, machines: Iterable[Machine]) -> None:
        for machine in machines:
            machine.repair()
            if isinstance(machine, Server):
                machine.core.measured(2**40, 0)

    def _check_quorum(self, founders: Roster) -> bool:
        """Check that a bare quorum of undamaged servers serves clients while the rest stay down.  False: there is no such quorum."""
        intact = [server for server in self.servers if not server.log_files.is_corrupt]
        running = [server.disk.member for server in intact if server.runs]
        stopped = [server.disk.member for server in intact if not server.runs]
        members = minimal_quorum(running, stopped, [founders], self._rng)
        if members is None:
            return False
        quorum = [server for server in self.servers if server.disk.member in members]
        for server in self.servers:
            if server.runs and server not in quorum:
                server.crash(power=self._rng.random() < 0.5)
        self._repair([*quorum, *self.machines[len(self.servers) :]])
        self.time.run_until(max(self.time.now, *(server.disk_answers for server in quorum)))
        self._wait(partial(self._is_serving, quorum), 30.0, "L1: a quorum does not become ready")
        for request, promise in (
            (Login("quorum"), "L2: a quorum takes no write"),
            (ListChannels(ReadLevel.LINEARIZABLE), "L5: a quorum answers no read"),
        ):
            self._wait_for_answer(request, promise)
        return True

    def _is_serving(self, servers: Collection[Server]) -> bool:
        return any(server.leads for server in servers) and not any(one.core.impediment() for one in servers)

    def _wait_for_answer(self, request: Login | ListChannels, promise: str) -> None:
        """Repeat a request until the board answers it.  A refusal by the board's policy is an answer, too."""
        until = self.time.now + 15.0
        while True:
            call = self.auditor.ask(request)
            self._wait(partial(getattr, call, "outcome"), 15.0, promise)
            outcome = call.outcome
            if not (
                isinstance(outcome, Unreachable)
                or (isinstance(outcome, Refusal) and outcome.code in _OUTAGES)
            ):
                return
            assert self.time.now < until, promise

    def _wait(self, condition: Callable[[], object], seconds: float, what: str) -> None:
        until = self.time.now + seconds
        while not condition():
            assert self.time.now < until, what
            self.time.run_until(self.time.now + 0.1)

    def _is_ready(self) -> bool:
        return all(server.core.unready() is None for server in self.servers)

    def _end(self) -> None:
        # A disk that began to hang a moment ago would still depose its leader, after all servers were ready.
        self.time.run_until(max(self.time.now, *(server.disk_answers for server in self.servers)))
        self._wait(self._is_ready, 30.0, "L1: not all servers are ready")
        self.has_load = False
        self._wait(
            lambda: not any(client.unsettled for client in self.clients), 20.0, "L5: a call has no outcome"
        )
        # Everybody may do everything again.
        changes = [Set("", POLICY, "", "", None), *(Set("", PRIVATE, name, "", None) for name in CHANNELS)]
        opened = [self.auditor.administer(self.servers[0], change) for change in changes]
        self._wait(lambda: all(call.outcome for call in opened), 6.0, "L5: an administrator gets no answer")
        probe = self.auditor.ask(Login("sonda"))
        self._wait(lambda: probe.outcome, 6.0, "L5: a probe gets no answer")
        assert isinstance(probe.outcome, LoggedIn), f"L2: a probe came to {probe.outcome}"
        self._wait(self._agree, 20.0, "L3: the servers do not reach the same state")
        self._wait(self._have_read, 30.0, "S14: a reader has not read to the end")

    def _agree(self) -> bool:
        if any(server.core.replica is None for server in self.servers):
            return False
        return len({(server.replica.applied, server.replica.written) for server in self.servers}) == 1

    def _heads(self) -> dict[str, int]:
        board = self.servers[0].replica.board
        return {
            head.name: head.seq
            for kind in (StreamKind.CHANNEL, StreamKind.INBOX)
            for head in board.heads(kind)
        }

    def _have_read(self) -> bool:
        heads = self._heads()
        return all(
            cursor >= heads.get(stream.name, 0) or client.reader.streams[stream].refused
            for client in self.clients
            for stream, cursor in client.cursors.items()
        )

    # The verdict

    def _judge(self, document: FoundingDocument) -> None:
        """Check the replies to clients against the log."""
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
        self.note("reads", len(reads))
        self.note("resent", sum(client.caller.resent for client in self.clients))
        anomalies = check_log_order(
            log, _writes(self.calls), reads, users_max=document.users_max, channels_max=document.channels_max
        )
        assert not anomalies, f"S9: {'; '.join(map(str, anomalies[:3]))}"


def _writes(calls: Iterable[Call]) -> list[WriteCall]:
    """Merge the calls of each operation: clients share some operations, and repeat requests after a crash."""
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
    """Merge two calls of an operation.  A success counts; a refusal counts only if both calls were refused."""
    first, second = sorted((one, other), key=lambda call: (isinstance(call.answer, Refusal), call.returned))
    if first.answer is None and not isinstance(second.answer, Refusal):
        first = second
    return attrs.evolve(first, invoked=min(one.invoked, other.invoked), proofs=one.proofs | other.proofs)


BOARD_TIER: Final = Tier(
    "board",
    "all roles with clients",
    Options.draw,
    Board,
    KINDS,
    ("calls", "reads", "delivered", "copied", "resent", "damage_found"),
)
