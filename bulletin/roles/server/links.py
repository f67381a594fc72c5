"""The sockets of a server: one to each broker, the proxies, the reference and each other server, and one on which it listens.

Messages to a role that is away or does not read are dropped, and each protocol repeats what matters.  Only replies to a connected
broker wait a little.
"""

from collections.abc import Iterable, Mapping
from functools import partial
from typing import TYPE_CHECKING, Any

from twisted.logger import Logger

from bulletin.core.wire import broker as broker_wire, peers as peer_wire, reference as reference_wire
from bulletin.core.wire.broker import Replies, ToBroker
from bulletin.core.wire.peers import Frame
from bulletin.core.wire.reference import Addressed
from bulletin.transport.bounds import BETWEEN_ROLES, SERVER_TO_BROKERS, Full
from bulletin.transport.endpoints import EndpointError, parse_endpoint

if TYPE_CHECKING:
    from bulletin.core.server.outlets import Reach
    from bulletin.core.server.server import Server
    from bulletin.runtime.service import Role
    from bulletin.transport.sockets import Dealer, Publisher, Router

_log = Logger()


class Links:
    """All sockets of one server, for :class:`bulletin.core.server.outlets.Outlets`."""

    def __init__(self, role: "Role", options: Mapping[str, Any], server: "Server") -> None:
        self._role = role
        self._options = options
        self._server = server
        self._fellows: dict[bytes, Dealer] = {}
        sockets, transport, watch = role.sockets, role.transport, role.watch
        router = sockets.Router(
            transport,
            listen=options["listen"],
            received=lambda _envelope, body: server.from_peer(body),
            bounds=BETWEEN_ROLES,
        )
        self.router: Router = watch("peers", router)
        self._brokers: list[Dealer] = []
        for number, endpoint in enumerate(options["broker"]):
            dealer = sockets.Dealer(
                transport,
                connect=[endpoint],
                received=partial(server.from_broker, number),
                bounds=SERVER_TO_BROKERS,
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
        """The connections to other roles than servers, for :mod:`bulletin.roles.server.control`."""
        options = self._options
        rows: list[tuple[str, str, Dealer | Publisher]] = [
            *(("broker", *pair) for pair in zip(options["broker"], self._brokers, strict=True)),
            ("proxy", ",".join(options["proxy"]), self._publisher),
            ("reference", options["reference"], self._reference),
        ]
        return [
            {"role": role, "address": address, "connected": socket.complete, "wrong_key": socket.locked_out}
            for role, address, socket in rows
        ]

    def reach(self, fellows: "Iterable[Reach]") -> None:
        """Connect to other servers, also to those that moved.

        If a new endpoint can't be used, the old connection stays.  Messages that wait for the old endpoint are dropped.
        """
        for fellow in fellows:
            before = self._fellows.get(fellow.member)
            if fellow.endpoint:
                try:
                    endpoint = parse_endpoint(fellow.endpoint, listen=False)
                    dealer = self._role.sockets.Dealer(
                        self._role.transport,
                        connect=[endpoint],
                        received=self._server.unexpected,
                        linked=partial(self._server.link_changed, fellow.member),
                        max_backlog=0,
                    )
                except EndpointError as error:
                    sentence = "Cannot connect to server {name}: {why}. Correct its --advertise."
                    _log.error(sentence, name=fellow.name, why=str(error))
                    continue
                self._fellows[fellow.member] = self._role.watch(f"to-{fellow.name}", dealer)
            elif before is not None:
                del self._fellows[fellow.member]
            if before is not None:
                before.close()

    def to_peers(self, frames: Iterable[Frame]) -> None:
        for frame in frames:
            dealer = self._fellows.get(frame.receiver)
            if dealer is not None:
                _send(dealer, peer_wire.encode(frame))

    def to_brokers(self, messages: Iterable[tuple[int, ToBroker]]) -> None:
        """Send messages to brokers.  Heartbeats are not queued."""
        for number, message in messages:
            dealer = self._brokers[number]
            if isinstance(message, Replies) or not dealer.counters.backlog:
                _send(dealer, broker_wire.TO_BROKER.encode(message))

    def to_reference(self, requests: Iterable[Addressed]) -> None:
        for request in requests:
            _send(self._reference, reference_wire.encode(request))

    def publish(self, publications: Iterable[tuple[bytes, bytes]]) -> None:
        for topic, body in publications:
            self._publisher.publish(topic, body)

    def _subscribed(self, wanted: bool) -> None:
        """Publish posts only while some client is subscribed."""
        self._server.publisher.wanted = wanted


def _send(dealer: "Dealer", frame: bytes) -> None:
    try:
        dealer.send(frame)
    except Full:
        return  # the socket counts it
