"""A deterministic in-memory board: servers, a broker and a reference on a simulated network, disks and clock.

The components exchange encoded bytes, as on the wire. This module makes no decisions for them: it only
delivers, delays and drops messages, and kills and pauses processes.
"""

import heapq
from collections.abc import Callable, Iterable
from functools import partial
from random import Random
from typing import Any

import msgpack

from bulletin.core.broker import Dispatcher, Envelope
from bulletin.core.clocks import Instant, LamportClock
from bulletin.core.limits import LOG_RETENTION_SECONDS
from bulletin.core.raft.node import TICK_SECONDS
from bulletin.core.reference.coordinator import Coordinator
from bulletin.core.reference.registration import ReferenceRecord
from bulletin.core.server.auth.passwords import DeriveKey, derive_at_once
from bulletin.core.server.auth.provider_keys import without_network
from bulletin.core.server.config import ServerConfig
from bulletin.core.server.replica import Replica
from bulletin.core.server.server import ServerCore as Core
from bulletin.core.store.errors import StoreError
from bulletin.core.wire import broker as broker_wire, peers as peer_wire, reference as reference_wire
from tests.equipment.simulation.store import SimulatedDisk, SimulatedStore
from tests.support.declared_replies import check_reply

TICK = 0.05
"""The interval between ticks of the broker and the reference, in seconds."""
WALL = 1_700_000_000.0


class MemoryServer:
    """A simulated server process with its disk. It is also the transport and the operator log of its core."""

    def __init__(self, cluster: MemoryCluster, number: int) -> None:
        self.cluster = cluster
        self.name = f"s{number}"
        self.endpoint = f"tcp://127.0.0.1:{5560 + number}"
        self.disk = SimulatedDisk(cluster.rng.randbytes(16))
        self.settings: dict[str, Any] = {}
        """Further `ServerConfig` for its next start."""
        self.life = 0
        self.running = False
        self.paused = False
        self.core: Core
        self.store: SimulatedStore
        self.waiting: list[tuple[Callable[..., None], tuple[Any, ...]]] = []
        self.warnings: list[str] = []
        self.events: list[str] = []
        self.published: list[tuple[bytes, bytes]] = []
        self.peer_endpoints: dict[bytes, str] = {}
        """The endpoint at which this server connects to each peer, by member id."""
        self.fatal: str | None = None
        self.refused: list[str] = []
        """The disk errors that prevented it from starting."""

    def start(self, expect: int = 3) -> None:
        assert not self.running
        self.life += 1
        self.running = True
        self.paused = False
        self.hung = None
        self.waiting = []
        self.store = SimulatedStore(
            self.disk, partial(self._from_disk, self.life), has_raft_log=self.etcd() is None
        )
        try:
            opened = self.store.open()
        except StoreError as error:
            self._on_start_failed(error)
            return
        self.events.extend(opened.notes)
        self.peer_endpoints = {}
        self.core = Core(
            ServerConfig(
                self.name,
                self.endpoint,
                expect,
                retained=self.cluster.retained,
                retain_seconds=self.cluster.retain_seconds,
                requires_policy=self.cluster.requires_policy,
                trace=self.cluster.trace,
                **self.settings,
            ),
            self.store,
            opened,
            rng=Random(self.cluster.rng.getrandbits(64)),
            soon=partial(self._later, self.life, 0.0),
            later=partial(self._later, self.life),
            now=lambda: self.cluster.now,
            operator_log=self,
            transport=self,
            derive=self._derive,
            etcd=self.etcd(),
            push=self.cluster.push_gateway,
            mail=self.cluster.mail_gateway,
            fetch_keys=self.fetch_keys,
        )
        self._tick(self.life)

    def _derive(self, password: bytes, salt: bytes, done: Callable[[bytes | None], object]) -> None:
        self.cluster.derive(password, salt, done)

    def etcd(self) -> Any:
        """Return the etcd backend that holds the log, or None if the servers use Raft."""
        return None

    def fetch_keys(self, issuer, done) -> None:
        self.cluster.fetch_keys(issuer, done)

    def kill(self) -> None:
        """Kill the process and cut the power, so that unsynced data may be lost."""
        self.life += 1
        self.running = False
        self.disk.lose_power(self.cluster.rng)

    def _on_start_failed(self, error: StoreError) -> None:
        self.running = False
        self.refused.append(str(error))

    def pause(self) -> None:
        self.paused = True

    def resume(self) -> None:
        self.paused = False
        waiting, self.waiting = self.waiting, []
        for function, arguments in waiting:
            self.input(function, *arguments)

    def hang_disk(self) -> None:
        """Make the disk unresponsive: no operation completes until :meth:`free_disk` is called."""
        self.hung = []

    def free_disk(self) -> None:
        """Let the disk complete its pending operations, in order."""
        hung, self.hung = self.hung or [], None
        for function, arguments in hung:
            self._from_disk(self.life, function, *arguments)

    @property
    def replica(self) -> Replica:
        assert self.core.replica is not None, f"{self.name} has no data"
        return self.core.replica

    @property
    def installs(self) -> int:
        """The number of snapshots that this server has installed."""
        return sum("installed a snapshot" in text for text in self.events)

    @property
    def is_leader(self) -> bool:
        return self.running and self.core.replica is not None and self.replica.log.is_leader

    def input(self, function: Callable[..., None], *arguments: Any) -> None:
        """Deliver an input now, or when the process resumes if it is paused."""
        if not self.running:
            return
        if self.paused:
            self.waiting.append((function, arguments))
            return
        function(*arguments)

    def _tick(self, life: int) -> None:
        if life != self.life:
            return
        if not self.paused:
            self.input(self.core.tick)
        self.cluster.after(TICK_SECONDS, self._tick, life)

    def _later(self, life: int, seconds: float, function: Callable[[], None]) -> Callable[[], object]:
        """Schedule a call. Without a delay, it follows all inputs that arrive at this instant."""
        pending = [function]

        def due() -> None:
            if pending and life == self.life:
                self.input(function)

        self.cluster.after(seconds, due)
        return pending.clear

    # The operator log

    def log_notice(self, text: str, *, urgent: bool) -> None:
        self.events.append(text)
        if urgent:
            self.warnings.append(text)

    def log_malformed(self, sender: str) -> None:
        raise AssertionError(f"a message of {sender} could not be read")

    def log_exception(self) -> None:
        raise  # noqa: PLE0704 - called while the exception is being handled

    def stop_with_error(self, message: str) -> None:
        self.fatal = message
        self.kill()

    # The transport

    def connect_peers(self, peers: Iterable[Any]) -> None:
        for peer in peers:
            self.peer_endpoints[peer.member] = peer.endpoint

    def to_peers(self, frames: Iterable[Any]) -> None:
        for frame in frames:
            self.cluster.to_peer(self, self.peer_endpoints.get(frame.receiver, ""), peer_wire.encode(frame))

    def to_brokers(self, messages: Iterable[Any]) -> None:
        for _, message in messages:
            self.cluster.to_broker(self, broker_wire.TO_BROKER.encode(message))

    def to_reference(self, requests: Iterable[Any]) -> None:
        for addressed in requests:
            self.cluster.to_reference(self, reference_wire.encode(addressed))

    def publish(self, publications: Iterable[tuple[bytes, bytes]]) -> None:
        self.published.extend(publications)

    def _from_disk(self, life: int, function: Callable[..., object], *arguments: object) -> None:
        """Deliver the result of a disk operation after a random delay, preserving order."""

        def arrive() -> None:
            if life != self.life:
                return
            if self.hung is not None:
                self.hung.append((function, arguments))
            else:
                self.input(function, *arguments)

        self.cluster.in_order(("disk", self.name, life), 0.0005, 0.004, arrive)


class ClientCall:
    """A client's request, and its reply once that has arrived."""

    def __init__(self, at: float) -> None:
        self.at = at
        self.answered_at: float | None = None
        self.reply: dict[str, Any] = {}

    @property
    def data(self) -> dict[str, Any]:
        data: dict[str, Any] = self.reply["data"]
        return data

    @property
    def ok(self) -> bool:
        return self.answered_at is not None and self.data["status"] in {"OK", "sucesso"}


class MemoryCluster:
    """A whole board in memory.

    :param seed: determines everything that happens.
    :param size: the number of servers.
    :param loss: the probability that a frame between servers is lost.
    """

    make_server: type[MemoryServer] = MemoryServer
    retain_seconds: float = LOG_RETENTION_SECONDS
    requires_policy = False
    trace = False
    fetch_keys: Any = staticmethod(without_network)
    push_gateway: Any = None
    mail_gateway: Any = None

    def __init__(
        self,
        seed: int,
        size: int = 3,
        loss: float = 0.0,
        retained: int = 65_536,
    ) -> None:
        self.rng = Random(seed)
        self.peer_delay = 0.0
        self.loss = loss
        self.retained = retained
        self.time = 1000.0
        self.ahead = 0.0
        """The error of the wall clock in seconds. All processes share one clock."""
        self.size = size
        self.derive: DeriveKey = derive_at_once
        """The key derivation function that all servers use."""
        self._queue: list[tuple[float, int, Callable[..., None], tuple[Any, ...]]] = []
        self._sequence = 0
        self._last: dict[Any, float] = {}
        self.cut: set[frozenset[str]] = set()
        self.blocked: set[str] = set()
        """The servers that peers can't connect to, although they can connect to their peers."""
        self.reference = Coordinator(ReferenceRecord((), None, None), LamportClock(), Random(seed), self.now)
        self.reference.rounds.jump_delay = 0.0  # Tests skip weeks by changing `ahead`.
        self.reference_up = True
        self.prefix = self.rng.randbytes(8)
        """The prefix of the request ids that the broker assigns."""
        self.dispatcher = Dispatcher(self.prefix, self.now, self._from_broker, self._answered)
        self.servers = [self.make_server(self, number) for number in range(1, size + 1)]
        self.names = {server.name: server for server in self.servers}
        self._clients: dict[bytes, ClientCall] = {}
        self._tick_broker_and_reference()

    # Time

    @property
    def now(self) -> Instant:
        return Instant(self.time, WALL + self.time + self.ahead)

    def after(self, seconds: float, function: Callable[..., None], *arguments: Any) -> None:
        self._sequence += 1
        heapq.heappush(self._queue, (self.time + seconds, self._sequence, function, arguments))

    def in_order(self, line: Any, delay_min: float, delay_max: float, function: Callable[[], None]) -> None:
        """Call a function after a random delay, but not before those scheduled earlier on the same line."""
        at = max(self._last.get(line, 0.0), self.time + self.rng.uniform(delay_min, delay_max))
        self._last[line] = at
        self.after(at - self.time, function)

    def run(self, seconds: float) -> None:
        self.until(lambda: False, seconds, fail=False)

    def until(self, condition: Callable[[], bool], seconds: float = 20.0, *, fail: bool = True) -> None:
        end = self.time + seconds
        while not condition():
            if not self._queue or self._queue[0][0] > end:
                self.time = end
                assert not fail, f"not within {seconds} s"
                return
            self.time, _, function, arguments = heapq.heappop(self._queue)
            function(*arguments)

    # Servers

    def start(self, *servers: MemoryServer) -> None:
        for server in servers or self.servers:
            server.start(self.size)

    def add(self, name: str = "") -> MemoryServer:
        """Start an additional server with an empty disk.

        :param name: the name of an existing server that it replaces, if any.
        """
        server = self.make_server(self, len(self.servers) + 1)
        self.servers.append(server)
        if name:
            server.name = name
        self.names[server.name] = server
        server.start(self.size)
        return server

    @property
    def alive(self) -> list[MemoryServer]:
        return [server for server in self.servers if server.running and not server.paused]

    @property
    def leader(self) -> MemoryServer | None:
        return next((server for server in self.alive if server.is_leader), None)

    def unready(self) -> list[str]:
        return [reason for server in self.alive if (reason := server.core.not_ready_reason()) is not None]

    def form(self) -> None:
        """Start all servers, and wait until they are ready and the broker knows it."""
        self.start()
        self.until(lambda: not self.unready())
        self.until(lambda: all(server.accepts for server in self.dispatcher.servers.values()))

    def settle(self) -> None:
        """Wait until all running servers are ready and have applied the same entries."""
        self.until(lambda: not self.unready() and len({server.replica.applied for server in self.alive}) == 1)

    def digests(self) -> set[str]:
        return {server.replica.board.applied_state().digest for server in self.alive}

    # The network

    def to_peer(self, sender: MemoryServer, endpoint: str, frame: bytes) -> None:
        target = next((server for server in self.servers if server.endpoint == endpoint), None)
        if target is None:
            return
        if target.name in self.blocked or frozenset((sender.name, target.name)) in self.cut:
            return
        if self.rng.random() < self.loss:
            return
        self.in_order(
            ("peer", sender.name, target.name),
            self.peer_delay + 0.0002,
            self.peer_delay + 0.002,
            lambda: target.input(lambda: target.core.from_peer([frame])),
        )

    def to_broker(self, sender: MemoryServer, frame: bytes) -> None:
        if frozenset((sender.name, "broker")) in self.cut:
            return

        def arrive() -> None:
            self.dispatcher.receive_from_server(connection, frame, self.now)
            self.dispatcher.turn_ended()

        connection = f"{sender.name}#{sender.life}".encode()
        self.in_order(("broker", sender.name), 0.0002, 0.001, arrive)

    def to_reference(self, sender: MemoryServer, frame: bytes) -> None:
        def arrive() -> None:
            if self.reference_up:
                self.reference.receive((sender.name.encode(),), [frame], self.now)
                self._reference_turn()

        self.in_order(("reference", sender.name), 0.0002, 0.001, arrive)

    def _from_broker(self, connection: bytes, frame: bytes) -> bool:
        name, _, life = connection.decode().partition("#")
        server = self.names[name]
        if server.life != int(life):
            return False
        if frozenset((name, "broker")) not in self.cut:

            def arrive() -> None:
                server.input(lambda: server.core.from_broker(0, [frame]))

            self.in_order(("server", name), 0.0002, 0.001, arrive)
        return True

    def _answered(self, envelope: Envelope, body: bytes) -> None:
        call = self._clients.pop(envelope[0])
        call.reply = msgpack.unpackb(body)
        call.answered_at = self.time
        check_reply(call.reply.get("data") or call.reply.get("dados") or {})

    def _reference_turn(self) -> None:
        for route, frame in self.reference.ready(self.now).replies:
            server = self.names[route[0].decode()]
            self.after(
                0.001,
                lambda server=server, frame=frame: server.input(lambda: server.core.from_reference([frame])),
            )

    def _tick_broker_and_reference(self) -> None:
        """Tick the broker and the reference, and schedule the next tick."""
        self.dispatcher.tick(self.now)
        self.dispatcher.turn_ended()
        self.reference.tick(self.now)
        self._reference_turn()
        self.after(TICK, self._tick_broker_and_reference)

    # Clients

    def send(self, service: str, **data: Any) -> ClientCall:
        """Send a request without waiting for the reply."""
        return self.send_body(msgpack.packb({"service": service, "data": data}))

    def send_body(self, body: bytes) -> ClientCall:
        call = ClientCall(self.time)
        self._sequence += 1
        route = self._sequence.to_bytes(8, "big")
        self._clients[route] = call
        self.dispatcher.receive_from_client((route,), [body], self.now)
        self.dispatcher.turn_ended()
        return call

    def ask(self, service: str, **data: Any) -> dict[str, Any]:
        """Send a request, wait for the reply, and return its ``data``."""
        call = self.send(service, **data)
        self.until(lambda: call.answered_at is not None, 6.0)
        return call.data

    def through(self, server: MemoryServer, service: str, **data: Any) -> dict[str, Any]:
        """Send a request through one particular server, by disconnecting the others from the broker meanwhile."""
        others = {frozenset((other.name, "broker")) for other in self.servers if other is not server}
        self.cut |= others
        self.run(0.8)
        answer = self.ask(service, **data)
        self.cut -= others
        self.run(0.3)
        return answer
