"""A server's listening socket, and its connections to brokers, peers, proxies and the reference.

Messages to a role that is down or not reading are dropped; each protocol retransmits what matters. Only
replies to a connected broker are queued, up to a limit.
"""

from collections.abc import Iterable, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any

from twisted.logger import Logger

from bulletin.core.wire import broker as broker_wire, peers as peer_wire, reference as reference_wire
from bulletin.core.wire.broker import Replies, ToBroker
from bulletin.core.wire.peers import Frame
from bulletin.core.wire.reference import ReferenceMessage
from bulletin.roles.machine.roster import Port, Roster
from bulletin.roles.machine.roster_file import watch_roster
from bulletin.transport.bounds import INTERNAL_BOUNDS, SERVER_TO_BROKERS_BOUNDS, QueueFull
from bulletin.transport.endpoints import EndpointError, parse_endpoint

if TYPE_CHECKING:
    from bulletin.core.server.interfaces import PeerAddress
    from bulletin.core.server.server import ServerCore
    from bulletin.runtime.service import Role
    from bulletin.transport.sockets import Dealer, Publisher, Router

_log = Logger()


class ServerSockets:
    """Owns a server's sockets and implements :class:`bulletin.core.server.interfaces.ServerTransport` with them."""

    def __init__(self, role: "Role", options: Mapping[str, Any], server: "ServerCore") -> None:
        self._role = role
        self._options = options
        self._server = server
        self._peers: dict[bytes, Dealer] = {}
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
        self._publishers: dict[tuple[str, ...], Publisher] = {}
        """One socket for the configured proxies and one for each other machine's proxy, by their endpoints."""
        self._subscribed_proxies: set[tuple[str, ...]] = set()
        self._connect_proxies("publications", options["proxy"])
        watch_roster(role, options["machines"], self._roster_changed)

    def _connect_broker(self, number: int, endpoint: str) -> None:
        dealer = self._role.sockets.Dealer(
            self._role.transport,
            connect=[endpoint],
            received=partial(self._server.from_broker, number),
            bounds=SERVER_TO_BROKERS_BOUNDS,
            max_backlog=256,
        )
        self._brokers[number] = endpoint, self._role.watch(f"broker{number}", dealer)

    def _connect_proxies(self, name: str, endpoints: tuple[str, ...]) -> None:
        subscribed = partial(self._subscribed, endpoints)
        subscribed(wanted=False)
        publisher = self._role.sockets.Publisher(
            self._role.transport, connect=endpoints, subscribed=subscribed
        )
        self._publishers[endpoints] = self._role.watch(name, publisher)

    def _roster_changed(self, roster: Roster) -> None:
        """Connect to the broker and the proxy of each new machine, and disconnect from those of removed ones."""
        brokers = {*self._options["broker"], *(machine.endpoint(Port.SERVERS) for machine in roster.peers)}
        for number, (endpoint, dealer) in [*self._brokers.items()]:
            if endpoint not in brokers:
                del self._brokers[number]
                dealer.close()
        for endpoint in brokers - {endpoint for endpoint, _ in self._brokers.values()}:
            self._connect_broker(self._server.brokers.add(), endpoint)
        proxies = {
            self._options["proxy"],
            *((machine.endpoint(Port.PUBLISHERS),) for machine in roster.peers),
        }
        for endpoints in self._publishers.keys() - proxies:
            self._publishers.pop(endpoints).close()
            self._subscribed(endpoints, wanted=False)
        for endpoints in proxies - self._publishers.keys():
            self._connect_proxies(f"publications {endpoints[0]}", endpoints)

    def connections(self) -> list[dict[str, Any]]:
        """Describe the connections to brokers, proxies and the reference, for the control socket's ``/state``."""
        rows: list[tuple[str, str, Dealer | Publisher]] = [
            *(("broker", *pair) for pair in self._brokers.values()),
            *(("proxy", ",".join(endpoints), socket) for endpoints, socket in self._publishers.items()),
            ("reference", self._options["reference"], self._reference),
        ]
        return [
            {
                "role": role,
                "address": address,
                "connected": socket.is_fully_connected,
                "wrong_key": socket.locked_out,
            }
            for role, address, socket in rows
        ]

    def connect_peers(self, peers: "Iterable[PeerAddress]") -> None:
        """Connect to peers, replacing any previous connection. A peer without an endpoint is disconnected.

        If a new endpoint is invalid, the old connection is kept. Messages still queued for a replaced
        connection are dropped.
        """
        for peer in peers:
            previous = self._peers.get(peer.member)
            if peer.endpoint:
                try:
                    endpoint = parse_endpoint(peer.endpoint, listen=False)
                    dealer = self._role.sockets.Dealer(
                        self._role.transport,
                        connect=[endpoint],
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
        for topic, body in publications:
            for publisher in self._publishers.values():
                publisher.publish(topic, body)

    def _subscribed(self, proxies: tuple[str, ...], wanted: bool) -> None:
        """Record whether any client is subscribed. The server publishes posts only while one is."""
        (self._subscribed_proxies.add if wanted else self._subscribed_proxies.discard)(proxies)
        self._server.publisher.has_subscribers = bool(self._subscribed_proxies)


def _send(dealer: "Dealer", frame: bytes) -> None:
    try:
        dealer.send(frame)
    except QueueFull:
        return  # the socket counts the dropped message
