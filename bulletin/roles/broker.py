"""``bulletin-broker``: connects a :class:`bulletin.core.broker.Dispatcher` to sockets and a timer."""

import os
from collections.abc import Iterable, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any, ClassVar, Final

import attrs
from twisted.internet.defer import Deferred
from twisted.internet.task import LoopingCall

from bulletin.core.broker import REFUSED_BY_SERVER, Dispatcher, QueueLimits
from bulletin.core.errors import N_, Code
from bulletin.core.limits import MIB
from bulletin.core.wire.machines import MACHINES_REQUEST, MachineList, write_machines
from bulletin.monitoring.health import Health
from bulletin.monitoring.metrics import Sample, counter, counters, gauge
from bulletin.roles.machine.options import MACHINES
from bulletin.roles.machine.topology import Port, Topology
from bulletin.roles.machine.topology_file import watch_topology
from bulletin.runtime.allocator import reuse_large_buffers
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.exposure import REACHED_AT
from bulletin.runtime.key_options import ENCRYPTED_ONLY, KEYS, ServingOptions
from bulletin.runtime.option_types import Option, integer
from bulletin.runtime.options import HTTP, listening
from bulletin.runtime.process import Process, make_process_service
from bulletin.runtime.service import Role, waiting_for
from bulletin.transport.bounds import BROKER_TO_SERVERS_BOUNDS, CLIENT_PORT_BOUNDS

if TYPE_CHECKING:
    from bulletin.core.clocks import Instant
    from bulletin.transport.sockets import Router

TICK_SECONDS: Final = 0.1

IDLE_TICK_SECONDS: Final = 0.5
"""Without requests, each tick sends the heartbeats. Servers wait twice as long for one."""

LEADERLESS_SECONDS: Final = 5.0
"""After this long without a leader, the broker tells clients that it doesn't serve its board."""

_REFUSALS: Final = dict.fromkeys((REFUSED_BY_SERVER, *(code.value.code for code in Code)), 0)
"""A count of 0 for every refusal code, so that each metric series exists from startup.

Prometheus would miss the first increase of a series that appears only later.
"""

_COUNTER_HELP: Final = {
    "taken": "Requests accepted.",
    "succeeded": "Requests that succeeded.",
    "handed_out": "Requests dispatched to servers, including retries.",
    "handed_on": "Requests retried on another server because the first one failed.",
    "later": "Requests that a server returned because it could not handle them.",
    "stray": "Replies that came too late.",
    "malformed": "Invalid messages received on the server port.",
    "unsent": "Messages that could not be sent to a server.",
    "answered": "Accepted requests that were answered.",
    "latency_seconds": "Total latency of answered requests, in seconds.",
}

_WARNINGS: Final = {
    "junk": "Invalid messages on the server port: {count} so far. Check which programs connect to it.",
    Code.MALFORMED.value.code: "Requests without a body frame, or with several: {count} so far. Find the program that sends them.",
    Code.TOO_LARGE.value.code: "Requests of more than 1 MiB, which were refused: {count} so far. Find the client that sends them.",
    Code.OVERLOADED.value.code: "Requests refused because the board was overloaded: {count} so far. Find the client that causes the load, and check the servers' processors and disks.",
    Code.NO_SERVERS.value.code: (
        "Requests refused because no server was ready: {count} so far. "
        "If the servers are running, their logs say what they are waiting for."
    ),
    Code.NO_LEADER.value.code: "Requests refused because there is no quorum: {count} so far. Start the missing servers, or check the network.",
    Code.DISK_FULL.value.code: "Requests refused because the disks of most servers, or etcd, are full: {count} so far. Free some space there.",
    Code.TIMED_OUT.value.code: "Requests that no server answered in time: {count} so far. Check the servers, their disks and the network.",
}
"""The warning to log for each refusal code. The key ``junk`` is for malformed messages on the server port."""

_ONLY_FOREIGN_SERVERS: Final = N_(
    "Only servers of another board are connected to this broker. Start its own board's servers. If that board was "
    "restored or rescued, restart the broker."
)


class Options(ServingOptions):
    """The options of ``bulletin-broker``."""

    client_endpoints_option = "clients"
    internal_endpoints_option = "servers"
    purpose = (
        "Passes each client's request to one of the servers, round-robin, and returns the reply. Clients "
        "and servers connect to it. On one machine, it needs no options."
    )
    example = "--clients 127.0.0.1:6555"
    table: ClassVar = (
        listening("clients", "clients", 5555),
        listening("servers", "servers", 5556),
        Option(
            "pending",
            integer(1, 1_000_000),
            "the maximum number of pending requests; one client may use a quarter",
            "8192",
        ),
        Option(
            "pending-mib",
            integer(2, 65_536),
            "the maximum size of pending requests, in MiB; one client may use a quarter",
            "64",
        ),
        MACHINES,
        REACHED_AT,
        KEYS,
        ENCRYPTED_ONLY,
        HTTP,
    )


class Broker(Role):
    """Routes client requests to the servers that are ready."""

    label = "broker"

    def __init__(self, options: Mapping[str, Any], **arguments: Any) -> None:
        super().__init__(http=options["http"], keys=options["keys"], **arguments)
        self._options = options
        self._drained: Deferred[None] | None = None
        self._turn_time: Instant | None = None
        """The arrival time shared by all messages of the current reactor turn."""
        self._undelivered = 0
        self._timer: LoopingCall | None = None
        self._machines: MachineList | None = None
        self._last_warned_counts: dict[str, int] = {}

    def open(self) -> None:
        options = self._options
        router = partial(self.sockets.Router, self.transport, turn_ended=self._turn_ended)
        bounds = QueueLimits(options["pending"], options["pending-mib"] * MIB)
        prefix = os.urandom(8)
        self._had_leader_at = self.now().monotonic
        self._dispatcher = Dispatcher(prefix, self.now(), self._to_server, self._to_client, bounds)
        servers = router(
            listen=options["servers"], received=self._from_server, bounds=BROKER_TO_SERVERS_BOUNDS
        )
        clients = router(listen=options["clients"], received=self._from_client, bounds=CLIENT_PORT_BOUNDS)
        self._servers: Router = self.watch("servers", servers)
        self._clients: Router = self.watch("clients", clients)
        if options["encrypted"]:
            clients.listen_encrypted(options["encrypted"])
        watch_topology(self, options["machines"], self._topology_changed)
        self._timer = self.every(TICK_SECONDS, self._tick)

    def drain(self) -> Deferred[None] | None:
        """Refuse new requests and wait until the pending ones are answered."""
        self._dispatcher.drain(self.now())
        if self._dispatcher.pending:
            self._drained = Deferred()
        return self._drained

    def health(self) -> Health:
        if not self.running:
            return Health(ready=False, reason="The broker is not running.")
        if self._dispatcher.is_draining:
            return Health(ready=False, reason="The broker is stopping.")
        ready = sum(server.accepts for server in self._dispatcher.servers.values())
        if not ready and self._dispatcher.fence.foreign_server(self.now().monotonic) is not None:
            return Health(ready=False, reason=_ONLY_FOREIGN_SERVERS)
        if not ready:
            return Health(
                ready=False,
                reason=N_(
                    "No server is ready for this broker. Start the servers. If they are running, check that "
                    "their --broker points to this broker's --servers address."
                ),
            )
        return Health(ready=True, reason=f"Ready. Servers ready: {ready}.")

    def missing_roles(self) -> Iterable[str]:
        if not self._dispatcher.servers:
            yield waiting_for("server", "the servers' --broker")

    def samples(self) -> Iterable[Sample]:
        dispatcher = self._dispatcher
        servers = dispatcher.servers.values()
        in_flight = sum(len(server.requests) for server in servers)
        ready = sum(server.accepts for server in servers)
        yield gauge("broker_pending", "Unanswered requests.", len(dispatcher.pending))
        yield gauge("broker_pending_bytes", "Bytes of unanswered requests.", dispatcher.size)
        yield gauge("broker_waiting", "Requests that wait for a server.", len(dispatcher.pending) - in_flight)
        yield gauge("broker_clients", "Clients with an unanswered request.", len(dispatcher.clients))
        yield gauge("broker_lamport_clock", "The Lamport clock.", dispatcher.clock.value)
        for standing, count in (("ready", ready), ("draining", len(servers) - ready), ("silent", 0)):
            yield gauge("broker_servers", "Servers by state.", count, standing=standing)
        for index, server in enumerate(servers):  # labelled by index, since the set of names is unbounded
            working_on = "Requests that a server is working on."
            yield gauge("broker_in_flight", working_on, len(server.requests), server=str(index))
        yield from counters("broker", dispatcher.counters, _COUNTER_HELP)
        for code, count in sorted((_REFUSALS | dispatcher.counters.refused).items()):
            refused = 'Refused requests by error code; "servidor" counts those refused by a server.'
            yield counter("broker_refused_total", refused, count, code=code)
        undelivered = "Replies dropped because the client had disconnected or was not reading."
        yield counter("broker_undelivered_total", undelivered, self._undelivered)

    def _topology_changed(self, topology: Topology) -> None:
        fence = self._dispatcher.fence
        fence.cluster = topology.cluster or fence.cluster
        own, *others = (machine.endpoint(Port.CLIENTS) for machine in (topology.own, *topology.peers))
        if len(topology.records) == 1:
            own = ""  # until a machine has joined, clients must not take this for the board's last one
        # A machine without peers may be a clone, or have moved, so its recorded address may lead elsewhere.
        self._machines = MachineList(topology.board, own, tuple(sorted((own, *others))) if others else ())

    def _from_client(self, envelope: tuple[bytes, ...], body: list[bytes]) -> None:
        if body == [MACHINES_REQUEST]:
            machines = self._machines or MachineList(self._dispatcher.fence.cluster.hex())
            is_leaderless = self.now().monotonic - self._had_leader_at > LEADERLESS_SECONDS
            self._to_client(envelope, write_machines(attrs.evolve(machines, is_leaderless=is_leaderless)))
            return
        if self._timer is not None and self._timer.interval == IDLE_TICK_SECONDS:
            self._dispatcher.tick(self.now())  # the request must not go to a server that has fallen silent
            self._timer.interval = TICK_SECONDS
            self._timer.reset()
        self._turn_time = self._turn_time or self.now()
        self._dispatcher.receive_from_client(envelope, body, self._turn_time)

    def _from_server(self, envelope: tuple[bytes, ...], body: list[bytes]) -> None:
        self._turn_time = self._turn_time or self.now()
        # A valid message from a server is an identity followed by exactly one frame.
        frame = body[0] if len(envelope) == 1 and len(body) == 1 else b""
        self._dispatcher.receive_from_server(envelope[0], frame, self._turn_time)

    def _to_server(self, identity: bytes, frame: bytes) -> bool:
        return self._servers.send_to((identity,), frame)

    def _to_client(self, envelope: tuple[bytes, ...], body: bytes) -> None:
        if not self._clients.send_to(envelope, body):
            self._undelivered += 1

    def _turn_ended(self) -> None:
        self._turn_time = None
        self._dispatcher.turn_ended()

    def _tick(self) -> None:
        self._dispatcher.tick(self.now())
        self._turn_ended()
        if self._timer is not None:
            self._timer.interval = TICK_SECONDS
            if self._dispatcher.is_idle:  # the period counts from the heartbeats that were just sent
                self._timer.interval, self._timer.starttime = IDLE_TICK_SECONDS, self.reactor.seconds()
        if any(server.term for server in self._dispatcher.servers.values()):
            self._had_leader_at = self.now().monotonic
        counts = self._dispatcher.counters
        for kind, count in (*counts.refused.items(), ("junk", counts.malformed)):
            if kind in _WARNINGS and count != self._last_warned_counts.get(kind, 0):
                self._last_warned_counts[kind] = count
                self.rate_limited_log.warn(kind, _WARNINGS[kind], count=count)
        if (foreign := self._dispatcher.fence.foreign_server(self.now().monotonic)) is not None:
            self.rate_limited_log.warn(
                "foreign",
                "Ignoring the server {name}, which belongs to another board ({cluster}). Stop it, or correct its "
                "--broker. If it is the restored or rescued board, restart this broker.",
                name=escape_controls(foreign.name),
                cluster=foreign.cluster.hex(),
            )
        if self._drained is not None and not self._dispatcher.pending:
            drained, self._drained = self._drained, None
            drained.callback(None)


def makeService(options: Options) -> Process:
    """Create the twistd service for ``bulletin-broker``."""
    options.announce_exposure()
    reuse_large_buffers()
    return make_process_service(Broker(options), options)
