"""A server's listening socket, and its connections to brokers, peers, proxies and the reference.

Messages to a role that is down or not reading are dropped; each protocol retransmits what matters. Only
replies to a connected broker are queued, up to a limit.
"""

from collections.abc import Iterable, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any

from twisted.logger import Logger

from bulletin.core.cluster_fence import SIGHTING_SECONDS
from bulletin.core.wire import broker as broker_wire, peers as peer_wire, reference as reference_wire
from bulletin.core.wire.broker import Replies, ToBroker
from bulletin.core.wire.peers import Frame
from bulletin.core.wire.reference import ReferenceMessage
from bulletin.roles.machine.topology import Port, Topology
from bulletin.roles.machine.topology_file import watch_topology
from bulletin.transport.bounds import INTERNAL_BOUNDS, SERVER_TO_BROKERS_BOUNDS, QueueFull
from bulletin.transport.endpoints import TCP, EndpointError, is_port_above, parse_endpoint

if TYPE_CHECKING:
    from bulletin.core.server.interfaces import PeerAddress
    from bulletin.core.server.server import ServerCore
    from bulletin.runtime.service import Role
    from bulletin.transport.sockets import Dealer, Publisher, Router

_log = Logger()


class ServerSockets:
    """Owns a server's sockets and implements :class:`bulletin.core.server.interfaces.ServerTransport` with them."""

    def __init__(self, role: Role, options: Mapping[str, Any], server: ServerCore) -> None:
        self._role = role
        self._options = options
        self._server = server
        self._peers: dict[bytes, Dealer] = {}
        self._topology: Topology | None = None
        sockets, transport, watch = role.sockets, role.transport, role.watch
        router = sockets.Router(
            transport,
            listen=options["listen"],
            received=lambda _envelope, body: server.from_peer(body),
            bounds=INTERNAL_BOUNDS,
        )
        self.router: Router = watch("peers", router)
        self._brokers: dict[int, tuple[str, Dealer]] = {}
        """The endpoint and the socket of each broker, by its number in the server's core."""
        for number, endpoint in enumerate(options["broker"]):
            self._connect_broker(number, endpoint)
        reference = sockets.Dealer(
            transport, connect=[options["reference"]], received=server.from_reference, max_backlog=0
        )
        self._reference: Dealer = watch("reference", reference)
        self._publishers: dict[str, Publisher] = {}
        self._subscribed_proxies: set[str] = set()
        self._broker_next_to: dict[str, int] = {}
        """The number of the broker on each proxy's machine, if there is one, by the proxy's endpoint."""
        self._connect_proxies({*options["proxy"]})
        watch_topology(role, options["machines"], self._topology_changed)

    def _connect_broker(self, number: int, endpoint: str) -> None:
        dealer = self._role.sockets.Dealer(
            self._role.transport,
            connect=[endpoint],
            received=partial(self._server.from_broker, number),
            bounds=SERVER_TO_BROKERS_BOUNDS,
            max_backlog=256,
        )
        self._brokers[number] = endpoint, self._role.watch(f"broker{number}", dealer)

    def _connect_proxies(self, wanted: set[str]) -> None:
        for endpoint in self._publishers.keys() - wanted:
            self._publishers.pop(endpoint).close()
            self._subscribed(endpoint, wanted=False)
        for endpoint in sorted(wanted - self._publishers.keys()):
            self._subscribed(endpoint, wanted=False)
            publisher = self._role.sockets.Publisher(
                self._role.transport, connect=[endpoint], subscribed=partial(self._subscribed, endpoint)
            )
            name = "publications" if endpoint == self._options["proxy"][0] else f"publications {endpoint}"
            self._publishers[endpoint] = self._role.watch(name, publisher)
        self._broker_next_to = {
            proxy: number
            for proxy in wanted
            for number, (broker, _) in self._brokers.items()
            if is_port_above(proxy, broker, Port.PUBLISHERS - Port.SERVERS)
        }

    def _topology_changed(self, topology: Topology) -> None:
        """Connect to the broker and the proxy of each new machine, and disconnect from those of removed ones."""
        self._topology, self._server.layout = topology, topology.layout
        brokers = {*self._options["broker"], *(machine.endpoint(Port.SERVERS) for machine in topology.peers)}
        for number, (endpoint, dealer) in [*self._brokers.items()]:
            if endpoint not in brokers:
                del self._brokers[number]
                dealer.close()
        for endpoint in brokers - {endpoint for endpoint, _ in self._brokers.values()}:
            self._connect_broker(self._server.brokers.add(), endpoint)
        self._connect_proxies(
            {*self._options["proxy"], *(machine.endpoint(Port.PUBLISHERS) for machine in topology.peers)}
        )

    def connections(self) -> list[dict[str, Any]]:
        """Describe the connections to brokers, proxies and the reference, for the control socket's ``/state``."""
        brokers, now = self._server.brokers, self._role.now()
        rows: list[tuple[str, str, Dealer | Publisher, bool]] = [
            *(("broker", *pair, brokers.is_connected(number, now)) for number, pair in self._brokers.items()),
            *(("proxy", *pair, self._may_publish_to(pair[0])) for pair in self._publishers.items()),
            ("reference", self._options["reference"], self._reference, True),
        ]
        return [
            {
                "role": role,
                "address": address,
                "connected": socket.is_fully_connected and is_usable,
                "wrong_key": socket.locked_out,
            }
            for role, address, socket, is_usable in rows
        ]

    def other_boards(self) -> list[dict[str, str]]:
        """Describe the other boards that this server or its brokers have just met, for ``/state``."""
        brokers, now, boards = self._server.brokers, self._role.now().monotonic, []
        for number, (heard_at, heartbeat) in brokers.latest.items():
            if number in self._brokers and now - heard_at < SIGHTING_SECONDS:
                address = self._brokers[number][0]
                if brokers.is_foreign(number):
                    boards.append({"board": heartbeat.cluster.hex(), "address": address, "server": ""})
                elif heartbeat.foreign_cluster:
                    board, server = heartbeat.foreign_cluster.hex(), heartbeat.foreign_server
                    boards.append({"board": board, "address": address, "server": server})
        return boards

    def _route(self, peer: PeerAddress) -> str:
        """Return the endpoint at which to connect to a peer.

        A board with one machine uses the loopback interface. Its recorded address may be outdated, or if this
        machine is a clone, lead to the original.
        """
        endpoint, topology = parse_endpoint(peer.endpoint, listen=False), self._topology
        if topology is not None and len(topology.machines) == 1 and peer.name in topology.own.server_names:
            return f"{TCP}127.0.0.1:{endpoint.rpartition(':')[2]}"
        return endpoint

    def connect_peers(self, peers: Iterable[PeerAddress]) -> None:
        """Connect to peers, replacing any previous connection. A peer without an endpoint is disconnected.

        If a new endpoint is invalid, the old connection is kept. Messages still queued for a replaced
        connection are dropped.
        """
        for peer in peers:
            previous = self._peers.get(peer.member)
            if peer.endpoint:
                try:
                    dealer = self._role.sockets.Dealer(
                        self._role.transport,
                        connect=[self._route(peer)],
                        received=self._server.report_unexpected_message,
                        linked=partial(self._server.link_changed, peer.member),
                        max_backlog=0,
                    )
                except EndpointError as error:
                    message = "Cannot connect to server {name}: {why}. Correct its --advertise."
                    _log.error(message, name=peer.name, why=str(error))
                    continue
                self._peers[peer.member] = self._role.watch(f"to-{peer.name}", dealer)
            elif previous is not None:
                del self._peers[peer.member]
            if previous is not None:
                previous.close()

    def to_peers(self, frames: Iterable[Frame]) -> None:
        for frame in frames:
            dealer = self._peers.get(frame.receiver)
            if dealer is not None:
                _send(dealer, peer_wire.encode(frame))

    def to_brokers(self, messages: Iterable[tuple[int, ToBroker]]) -> None:
        """Send messages to brokers. Heartbeats are dropped rather than queued behind a backlog."""
        for number, message in messages:
            if number not in self._brokers:  # its machine was removed
                continue
            _, dealer = self._brokers[number]
            if isinstance(message, Replies) or not dealer.counters.backlog:
                _send(dealer, broker_wire.TO_BROKER.encode(message))

    def to_reference(self, requests: Iterable[ReferenceMessage]) -> None:
        for request in requests:
            _send(self._reference, reference_wire.encode(request))

    def publish(self, publications: Iterable[tuple[bytes, bytes]]) -> None:
        publishers = [each for proxy, each in self._publishers.items() if self._may_publish_to(proxy)]
        for topic, body in publications:
            for publisher in publishers:
                publisher.publish(topic, body)

    def _may_publish_to(self, proxy: str) -> bool:
        """Return whether a proxy is of this board. Proxies don't know their board, but the broker next to one does.

        A configured proxy also works while its broker is down. Clients drop a learned one then.
        """
        brokers, number = self._server.brokers, self._broker_next_to.get(proxy)
        if number is None:
            return True
        if proxy in self._options["proxy"]:
            return not brokers.is_foreign(number)
        return brokers.is_connected(number, self._server.now)

    def _subscribed(self, proxy: str, wanted: bool) -> None:
        """Record whether any client is subscribed. The server publishes posts only while one is."""
        (self._subscribed_proxies.add if wanted else self._subscribed_proxies.discard)(proxy)
        self._server.publisher.has_subscribers = bool(self._subscribed_proxies)


def _send(dealer: Dealer, frame: bytes) -> None:
    try:
        dealer.send(frame)
    except QueueFull:
        return  # the socket counts the dropped message
