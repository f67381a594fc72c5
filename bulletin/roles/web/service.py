"""The process of one web role: an ordinary client of the board, with a web server."""

import socket
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any, ClassVar, Final

from twisted.internet import tcp
from twisted.internet.defer import Deferred, maybeDeferred

from bulletin.client.cluster_status import Cluster
from bulletin.client.connection import NO_BOARD, Link, Reach
from bulletin.monitoring.health import Health
from bulletin.monitoring.metrics import Sample, gauge
from bulletin.monitoring.site import bounded
from bulletin.roles.web.events import Live, event
from bulletin.roles.web.http_channel import Channel, StreamingRequest
from bulletin.roles.web.origins import Door
from bulletin.roles.web.routes import Pages
from bulletin.runtime.options import HostPort
from bulletin.runtime.service import Role

PAGE: Final = Path(__file__).parent / "page"
"""The files that browsers load."""

CALL_SECONDS: Final = 4.5
"""Limit for a request, so that the answer is in the browser within 5 s.  The page sends it again with the same id."""

CONNECTIONS_MAX: Final = 4096

COMPARE_SECONDS: Final = 2.0
"""How often to look for new channels and lost publications."""

PRESENCE_SECONDS: Final = 1.0
ALIVE_SECONDS: Final = 10.0

SILENCE_SECONDS: Final = 30.0
"""A browser that acknowledges nothing for so long is gone.  Linux alone waits a quarter of an hour for a phone that fell asleep, while
the phone comes back again and again as a further listener."""


class Web(Role):
    """Serves the page, and the HTTP interface that it uses.

    :param reach: the board.
    :param at: where to listen.
    :param tls: encrypts connections; None: they are not encrypted.
    :param reference: the reference's endpoint.
    """

    label: ClassVar[str] = "web"

    def __init__(
        self,
        reach: Reach,
        at: HostPort,
        door: Door,
        *,
        tls: Any = None,
        reference: str = "tcp://127.0.0.1:5560",
        **arguments: Any,
    ) -> None:
        super().__init__(**arguments)
        self._at, self._door, self._tls, self._reference = at, door, tls, reference
        self._port: Any = None
        self.link = Link(self, reach)
        self.live = Live(self.link, lambda: self.now().monotonic)

    def open(self) -> None:
        """Connect to the board, and listen."""
        self.link.open(heard=self.live.heard)
        subscriber = self.sockets.Subscriber(
            self.transport,
            connect=self.link.reach.proxies,
            received=self.live.published,
            linked=self.live.linked,
        )
        self.live.subscriber = self.watch("publications", subscriber)
        cluster = Cluster(self, self._reference, self.link.clock)
        pages = Pages(self._door, self.link, self.live, cluster, PAGE, now=lambda: self.now().wall)
        factory = bounded(
            pages, self.reactor, connections_max=CONNECTIONS_MAX, channel=Channel, request=StreamingRequest
        )
        options = {"interface": self._at.interface, "backlog": 1024}
        if self._tls is None:
            self._port = self.reactor.listenTCP(self._at.port, factory, **options)
        else:
            self._port = self.reactor.listenSSL(self._at.port, factory, self._tls, **options)
        if isinstance(self._port, tcp.Port) and sys.platform == "linux":  # its connections inherit this
            milliseconds = round(1000 * SILENCE_SECONDS)
            self._port.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, milliseconds)
        self.every(COMPARE_SECONDS, self.live.compare)
        self.every(PRESENCE_SECONDS, self.live.tell_presence)
        self.every(ALIVE_SECONDS, lambda: self.live.tell(event("alive", {})))

    def endpoints(self) -> Iterator[tuple[str, str]]:
        yield from super().endpoints()
        if self._port is not None:
            scheme = "http" if self._tls is None else "https"
            yield "page", f"{scheme}://{self._at.host}:{self._port.getHost().port}/"

    def close(self) -> Deferred[Any] | None:
        """End all connections. Browsers connect again, to this role's next process or to another one."""
        port, self._port = self._port, None
        self.link.close()
        self.live.close()
        return None if port is None else maybeDeferred(port.stopListening)

    def health(self) -> Health:
        if not self.running:
            return Health(False, "The web role is stopping.")
        if not self.live.answered:
            return Health(False, NO_BOARD)
        return Health(True, "Ready.")

    def samples(self) -> Iterable[Sample]:
        yield gauge("web_listeners", "Connections that get new posts.", len(self.live))
