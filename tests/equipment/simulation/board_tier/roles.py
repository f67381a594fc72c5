"""The servers, brokers and reference of the board tier, each on a simulated machine."""

from collections.abc import Callable, Iterable
from functools import partial
from random import Random
from typing import Any, Final, Protocol

from bulletin.core.board.reading.history import HistoryPage, PageQuery
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.broker import Dispatcher, Envelope
from bulletin.core.clocks import Instant, LamportClock
from bulletin.core.errors import Refusal
from bulletin.core.limits import LOG_RETENTION_SECONDS
from bulletin.core.log.interface import Entry
from bulletin.core.operations.replies import Result
from bulletin.core.operations.table import Query
from bulletin.core.raft.node import TICK_SECONDS
from bulletin.core.raft.write_ahead_log import LogDamaged
from bulletin.core.reference.coordinator import Coordinator
from bulletin.core.reference.registration import ReferenceRecord
from bulletin.core.server.config import ServerConfig
from bulletin.core.server.replica import Replica
from bulletin.core.server.request_steps import Request
from bulletin.core.server.server import ServerCore
from bulletin.core.store.errors import StoreError
from bulletin.core.store.interface import OpenedStore
from bulletin.core.wire import broker as broker_wire, peers as peer_wire, reference as reference_wire
from bulletin.core.wire.publications import HEADS_TOPIC, topic_of
from tests.equipment.simulation.board_tier.clients import SimulatedClient
from tests.equipment.simulation.board_tier.options import BoardOptions
from tests.equipment.simulation.board_tier.sso_client import fetch_simulated_keys
from tests.equipment.simulation.disk import SimulatedFiles
from tests.equipment.simulation.fault_scheduler import FaultTarget
from tests.equipment.simulation.machine import Machine, ServerMachine
from tests.equipment.simulation.store import SimulatedDisk, SimulatedStore

BROKER_TICK_SECONDS: Final = 0.05

REFERENCE_TICK_SECONDS: Final = 1.0


class RoleCluster(FaultTarget, Protocol):
    """The interface through which a simulated server, broker or reference uses the simulated cluster."""

    machines: list[Machine]
    servers: list[SimulatedServer]
    brokers: list[SimulatedBroker]
    reference: SimulatedReference
    clients: list[SimulatedClient]
    read_at: dict[bytes, int]
    reply_indexes: dict[bytes, int]

    @property
    def options(self) -> BoardOptions: ...

    def now(self) -> Instant: ...

    def send(self, sender: Machine, recipient: Machine, *parts: bytes) -> None: ...

    def on_applied(self, entry: Entry) -> None: ...

    def on_turn(self, server: SimulatedServer) -> None: ...

    def on_blobs_removed(self) -> None: ...


class RecordingStore(SimulatedStore):
    """A store that sets ``read_at`` to the last log index in its database at each page read or search."""

    read_at = 0

    def page(self, query: PageQuery, done: Callable[[HistoryPage], object]) -> None:
        super().page(query, partial(self._read, self.written, done))

    def search(self, query: SearchQuery, done: Callable[[HistoryPage], object]) -> None:
        super().search(query, partial(self._read, self.written, done))

    def _read(self, index: int, done: Callable[[HistoryPage], object], page: HistoryPage) -> None:
        self.read_at = index
        done(page)


class InstrumentedServer(ServerCore):
    """The production server, instrumented to report applied entries and the log index of each read."""

    def __init__(self, cluster: RoleCluster, store: RecordingStore, *arguments: Any, **options: Any) -> None:
        self._cluster = cluster
        self._read_at: dict[bytes, int] = {}
        """Maps a request id to the index of the last log entry in the database when that request read posts."""
        self._refused_at: dict[bytes, int] = {}
        """Maps a request id to the applied log index at which it was refused, if that was after it read posts.

        The index is saved because the server may apply more entries before it sends the reply.
        """
        self._recording_store = store
        super().__init__(arguments[0], store, *arguments[1:], **options)
        self._send_answer = self.router._answer
        self.router._answer = self._answer  # type: ignore[method-assign]

    @property
    def applied(self) -> int:
        """The index of the last applied log entry, or 0 until the server has created its state machine."""
        return 0 if self.replica is None else self.replica.applied

    def _dispatch(self, function: Callable[..., object], *arguments: Any) -> None:
        if self.replica is None or function != self.replica.reads.page_read:
            super()._dispatch(function, *arguments)
            return
        request = arguments[0].request
        self._read_at[request.id] = self._recording_store.read_at
        super()._dispatch(function, *arguments)
        if any(one is request and isinstance(result, Refusal) for one, result in self._finished):
            self._refused_at[request.id] = self.applied

    def _open_replica(self, opened: OpenedStore) -> Replica:
        replica = super()._open_replica(opened)
        apply_commands = replica._apply_commands

        def check_and_apply(entry: Entry, now: Instant) -> int:
            self._cluster.on_applied(entry)
            return apply_commands(entry, now)

        replica._apply_commands = check_and_apply  # type: ignore[method-assign]
        return replica

    def _on_snapshot_installed(self, opened: OpenedStore) -> None:
        self._cluster.count_event("copied")
        super()._on_snapshot_installed(opened)

    def _answer(self, request: Request, result: Result | Refusal, now: Instant) -> None:
        if isinstance(request.operation, Query):
            page_at = self._read_at.pop(request.id, self.applied)
            refused_at = self._refused_at.pop(request.id, self.applied)
            self._cluster.read_at[request.id] = refused_at if isinstance(result, Refusal) else page_at
        self._send_answer(request, result, now)


class SimulatedServer(ServerMachine):
    """A simulated machine that runs a server."""

    _cluster: RoleCluster

    def __init__(self, cluster: RoleCluster, number: int, rng: Random) -> None:
        super().__init__(cluster, number, rng)
        self.name = f"s{number}"
        self.endpoint = f"tcp://127.0.0.1:{number + 1}"
        self.insert_new_disk()
        self.has_lost_disk = False
        self.core: InstrumentedServer

    def insert_new_disk(self) -> None:
        """Give the server an empty disk, and with it a new member id."""
        self.disk = SimulatedDisk(self._rng.randbytes(16))
        self.disk.blobs.on_removed = self._cluster.on_blobs_removed
        self.has_lost_disk = True

    def _begin(self) -> None:
        cluster = self._cluster
        self._peer_endpoints: dict[bytes, str] = {}
        store = self._store = RecordingStore(self.disk, self.after_disk)
        try:
            opened = store.open()
        except (LogDamaged, StoreError) as error:
            self._replace_disk(error)
            self._begin()
            return
        options = cluster.options
        config = ServerConfig(
            self.name,
            self.endpoint,
            options.servers,
            options.brokers,
            retained=options.retained,
            retain_seconds=0.5 if options.retained < 65_536 else LOG_RETENTION_SECONDS,
            retention_scan_seconds=1.0,
            blob_reservation_seconds=1.5 + 12 * options.round_trip,
        )
        self.core = InstrumentedServer(
            cluster,
            store,
            config,
            opened,
            rng=self._rng,
            fetch_keys=fetch_simulated_keys,
            soon=self._soon,
            later=self._call_later,
            now=cluster.now,
            operator_log=self,
            transport=self,
        )
        store.failed = self.core.disk_failed
        self._notify_peers(cluster.servers, is_up=True)
        self._tick()

    def _replace_disk(self, reason: object) -> None:
        """Replace a corrupt disk with an empty one that has a new member id, as the real store does."""
        assert self.log_files.is_corrupt, f"S15: a torn write was mistaken for corruption: {reason}"
        self._cluster.count_event("damage_found")
        self.insert_new_disk()

    @property
    def log_files(self) -> SimulatedFiles:
        return self.disk.files

    def link_changed(self, peer: SimulatedServer, is_up: bool) -> None:
        self.core.link_changed(peer.disk.member, is_up)

    def _tick(self) -> None:
        self.core.tick()
        self.later(TICK_SECONDS, self._tick)

    def _soon(self, turn: Callable[[], None]) -> Callable[[], object]:
        self.later(0.0003 * self._rng.random(), self._turn, turn)
        return lambda: None

    def _call_later(self, seconds: float, function: Callable[[], None]) -> Callable[[], object]:
        pending = [function]
        self.later(seconds, lambda: function() if pending else None)
        return pending.clear

    def _turn(self, turn: Callable[[], None]) -> None:
        turn()
        if self.is_running:
            self._cluster.on_turn(self)

    def _ended(self) -> None:
        self._notify_peers(self._cluster.servers, is_up=False)

    def _lose_power(self) -> None:
        self.disk.lose_power(self._rng)

    @property
    def replica(self) -> Replica:
        assert self.core.replica is not None
        return self.core.replica

    @property
    def is_leader(self) -> bool:
        """Whether this server considers itself the leader."""
        return self.is_running and self.core.replica is not None and self.replica.log.is_leader

    def received(self, sender: Machine, *parts: bytes) -> None:
        match sender:
            case SimulatedServer():
                self.core.from_peer(list(parts))
            case SimulatedBroker():
                self.core.from_broker(self._cluster.brokers.index(sender), list(parts))
            case _:
                self.core.from_reference(list(parts))

    # Operator log

    def log_notice(self, text: str, *, urgent: bool) -> None:  # noqa: ARG002 - only real logs use it
        self._cluster.step(self.name, text)

    def log_malformed(self, sender: str) -> None:
        assert self.log_files.is_corrupt, f"received a malformed message from {sender}"

    def log_exception(self) -> None:
        raise  # noqa: PLE0704 - called while the exception is being handled

    def stop_with_error(self, reason: str) -> None:
        assert self._store.distrusted is not None, f"fail-stop: {self.name} stopped: {reason}"
        self.crash(power=False)
        self._replace_disk(reason)

    # Transport

    def connect_peers(self, peers: Iterable[Any]) -> None:
        for peer in peers:
            self._peer_endpoints[peer.member] = peer.endpoint

    def to_peers(self, frames: Iterable[Any]) -> None:
        for frame in frames:
            endpoint = self._peer_endpoints.get(frame.receiver)
            for server in self._cluster.servers:
                if server.endpoint == endpoint:
                    self._cluster.send(self, server, peer_wire.encode(frame))

    def to_brokers(self, messages: Iterable[Any]) -> None:
        for number, message in messages:
            if isinstance(message, broker_wire.Replies):
                for reply in message.replies:
                    index = self._cluster.read_at.pop(reply.id, None)
                    if index is not None and reply.result != broker_wire.RETRY_ELSEWHERE:
                        self._cluster.reply_indexes[reply.body] = index
            self._cluster.send(self, self._cluster.brokers[number], broker_wire.TO_BROKER.encode(message))

    def to_reference(self, requests: Iterable[Any]) -> None:
        for addressed in requests:
            self._cluster.send(self, self._cluster.reference, reference_wire.encode(addressed))

    def publish(self, publications: Iterable[tuple[bytes, bytes]]) -> None:
        for topic, body in publications:
            for client in self._cluster.clients:
                if topic == HEADS_TOPIC or topic in {topic_of(stream.name) for stream in client.cursors}:
                    self._cluster.send(self, client, topic, body)


class SimulatedBroker(Machine):
    """A simulated machine that runs a broker."""

    _cluster: RoleCluster

    def _begin(self) -> None:
        self.core = Dispatcher(self._rng.randbytes(8), self._cluster.now(), self._to_server, self._to_client)
        self._tick()

    def _tick(self) -> None:
        self.core.tick(self._cluster.now())
        self.core.turn_ended()
        self.later(BROKER_TICK_SECONDS, self._tick)

    def _ended(self) -> None:
        pass

    def _lose_power(self) -> None:
        pass

    def received(self, sender: Machine, *parts: bytes) -> None:
        identity = f"{sender.number} {sender.incarnation}".encode()
        if isinstance(sender, SimulatedServer):
            self.core.receive_from_server(identity, parts[0], self._cluster.now())
        else:
            self.core.receive_from_client((identity,), parts, self._cluster.now())
        self.core.turn_ended()

    def _connected_machine(self, identity: bytes) -> Machine | None:
        """Return the machine at the other end of a connection, or None if its process has ended."""
        number, incarnation = map(int, identity.split())
        machine = self._cluster.machines[number]
        return machine if machine.incarnation == incarnation and machine.is_running else None

    def _to_server(self, identity: bytes, frame: bytes) -> bool:
        server = self._connected_machine(identity)
        if server is not None:
            self._cluster.send(self, server, frame)
        return server is not None

    def _to_client(self, envelope: Envelope, body: bytes) -> None:
        client = self._connected_machine(envelope[0])
        if client is not None:
            self._cluster.send(self, client, body)


class SimulatedReference(Machine):
    """A simulated machine that runs the reference."""

    _cluster: RoleCluster
    _record = ReferenceRecord((), None, None)

    def _begin(self) -> None:
        self.core = Coordinator(self._record, LamportClock(), self._rng, self._cluster.now())
        self._tick()

    def _tick(self) -> None:
        self.core.tick(self._cluster.now())
        self._turn()
        self.later(REFERENCE_TICK_SECONDS, self._tick)

    def _ended(self) -> None:
        pass

    def _lose_power(self) -> None:
        pass

    def received(self, sender: Machine, *parts: bytes) -> None:
        self.core.receive((str(sender.number).encode(),), list(parts), self._cluster.now())
        self._turn()

    def _turn(self) -> None:
        ready = self.core.ready(self._cluster.now())
        self._record = ready.record or self._record
        for (number,), frame in ready.replies:
            self._cluster.send(self, self._cluster.machines[int(number)], frame)
