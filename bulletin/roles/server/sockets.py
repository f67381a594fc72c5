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
        self._brokers: list[Dealer] = []
        for number, endpoint in enumerate(options["broker"]):
            dealer = sockets.Dealer(
                transport,
                connect=[endpoint],
                received=partial(server.from_broker, number),
                bounds=SERVER_TO_BROKERS_BOUNDS,
                max_backlog=256,
            )
            self._brokers.append(watch(f"broker{number}", dealer))
        reference = sockets.Dealer(
            transport, connect=[options["reference"]], received=server.from_reference, max_backlog=0
        )
        self._reference: Dealer = watch("reference", reference)
        self._subscribed(False)
        publisher = sockets.Publisher(transport, connect=options["proxy"], subscribed=self._subscribed)
        self._publisher: Publisher = watch("publications", publisher)

    def connections(self) -> list[dict[str, Any]]:
        """Describe the connections to brokers, proxies and the reference, for the control socket's ``/state``."""
        options = self._options
        rows: list[tuple[str, str, Dealer | Publisher]] = [
            *(("broker", *pair) for pair in zip(options["broker"], self._brokers, strict=True)),
            ("proxy", ",".join(options["proxy"]), self._publisher),
            ("reference", options["reference"], self._reference),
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
            dealer = self._brokers[number]
            if isinstance(message, Replies) or not dealer.counters.backlog:
                _send(dealer, broker_wire.TO_BROKER.encode(message))

    def to_reference(self, requests: Iterable[ReferenceMessage]) -> None:
        for request in requests:
            _send(self._reference, reference_wire.encode(request))

    def publish(self, publications: Iterable[tuple[bytes, bytes]]) -> None:
        for topic, body in publications:
            self._publisher.publish(topic, body)

    def _subscribed(self, wanted: bool) -> None:
        """Record whether any client is subscribed. The server publishes posts only while one is."""
        self._server.publisher.has_subscribers = wanted


def _send(dealer: "Dealer", frame: bytes) -> None:
    try:
        dealer.send(frame)
    except QueueFull:
        return  # the socket counts the dropped message
