"""The web role's service: an ordinary client of the board, combined with an HTTP server."""

import socket
import sys
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import Any, ClassVar, Final

from twisted.internet import tcp
from twisted.internet.defer import Deferred, maybeDeferred

from bulletin.client.cluster_status import ClusterStatus
from bulletin.client.connection import NO_ANSWER_MESSAGE, BoardConnection, ConnectionSettings
from bulletin.core.limits import MIB
from bulletin.monitoring.health import Health
from bulletin.monitoring.metrics import Sample, counter, gauge
from bulletin.monitoring.site import make_bounded_site
from bulletin.roles.oidc.workers import Workers
from bulletin.roles.rendering.process import WorkerProcess
from bulletin.roles.rendering.renderer import Renderer
from bulletin.roles.web.board_watch import REFRESH_INTERVAL_SECONDS
from bulletin.roles.web.certificate_expiry import REMINDER_INTERVAL_SECONDS, CertificateExpiry
from bulletin.roles.web.downloads import Downloads
from bulletin.roles.web.eager_writes import EagerConnection
from bulletin.roles.web.http_channel import StreamingChannel, StreamingRequest
from bulletin.roles.web.options import FILE_CACHE_MIB
from bulletin.roles.web.origins import OriginCheck
from bulletin.roles.web.previews import Previews
from bulletin.roles.web.readers import Readers
from bulletin.roles.web.routes import RootResource, Route
from bulletin.roles.web.sso import THREADS_MAX, SingleSignOn
from bulletin.roles.web.static_files import load_page
from bulletin.roles.web.stream_routes import StreamRoutes
from bulletin.roles.web.streams import encode_event
from bulletin.roles.web.twisted_check import check_twisted
from bulletin.roles.web.visitor_connection import VisitorConnection
from bulletin.runtime.option_types import HostPort
from bulletin.runtime.service import Role, waiting_for
from bulletin.transport.curve import CurveKeys

PAGE_DIRECTORY: Final = Path(__file__).parent / "page"
"""The directory with the web page's static files."""

REQUEST_TIMEOUT_SECONDS: Final = 4.5
"""The timeout for a request to the board, other than for an upload, so that the browser has a response within 5 s.

After a timeout, the page retries with the same request id.
"""

CONNECTIONS_MAX: Final = 4096
CLOSING_CONNECTIONS_MAX: Final = 1024

PRESENCE_EVENT_INTERVAL_SECONDS: Final = 1.0
KEEPALIVE_INTERVAL_SECONDS: Final = 10.0
CACHE_EXPIRY_INTERVAL_SECONDS: Final = 60.0

TCP_USER_TIMEOUT_SECONDS: Final = 30.0
"""A connection is dropped when the client has acknowledged nothing for this long.

By default, Linux keeps a sleeping phone's connection for 15 minutes, so stale event streams would pile up as
the phone reconnects.
"""


class Web(Role):
    """Serves the web page and the HTTP API.

    :param reach: the endpoints of the board's brokers and proxies.
    :param listen: the address to listen on.
    :param tls: the TLS context factory, or None to serve plain HTTP.
    :param reference: the reference's endpoint.
    :param reference_keys: the keys of the reference's port, which is internal.
    :param sso_secret: the board's client secret at the single sign-on provider.
    """

    label: ClassVar[str] = "web service"

    laboratory_routes: dict[str, Route] | None = None
    """Set before the role starts, and only with ``--laboratory``."""

    def __init__(
        self,
        reach: ConnectionSettings,
        listen: HostPort,
        origin_check: OriginCheck,
        *,
        tls: Any = None,
        reference: str = "tcp://127.0.0.1:5560",
        reference_keys: CurveKeys | None = None,
        sso_secret: str = "",
        file_cache_mib: int = FILE_CACHE_MIB,
        makes_previews: bool = True,
        **arguments: Any,
    ) -> None:
        super().__init__(**arguments)
        self._listen, self._origin_check, self._tls, self._reference = listen, origin_check, tls, reference
        self._reference_keys = reference_keys
        self._scheme = "http" if tls is None else "https"
        self._port: Any = None
        self._certificate: CertificateExpiry | None = None
        self.link = VisitorConnection(self, reach)
        self._poll_link = BoardConnection(self, reach)
        self._worker = WorkerProcess(lambda: self.reactor)
        self._renderer = Renderer(self._worker, lambda: self.now().monotonic, self._call_later)
        self.streams = StreamRoutes(
            self.link, self._poll_link, lambda: self.now().monotonic, self._call_later, self._renderer
        )
        self._previews = Previews(
            lambda: self.reactor, lambda: self.now().monotonic, is_enabled=makes_previews
        )
        self.downloads = Downloads(
            self.link, self._previews, file_cache_mib * MIB, lambda: self.now().monotonic
        )
        self._sso_secret = sso_secret
        self._board_watch = self.streams.board_watch
        self.readers = Readers(self.link, self._board_watch, lambda: self.now().monotonic)

    def open(self) -> None:
        """Connect to the board and start listening for HTTP requests."""
        check_twisted()
        self.link.open()
        self._poll_link.open_beside(self.link, "broker for the feed")
        self._connect_subscriber()
        self.link.on_proxies_change = self._replace_subscriber
        cluster = ClusterStatus(self, self._reference, self.link.clock, keys=self._reference_keys)
        page = load_page(PAGE_DIRECTORY, laboratory=self.laboratory_routes is not None)
        self.streams.build_event = encode_event("build", str(page.build))
        workers = Workers(self.reactor, THREADS_MAX)
        self._sso = SingleSignOn(self.link, self._sso_secret, workers.run, lambda: self.now().monotonic)
        self._certificate = self._watch_certificate()
        root = RootResource(
            self._origin_check,
            self.link,
            self.streams,
            self.readers,
            cluster,
            page,
            sso=self._sso,
            renderer=self._renderer,
            downloads=self.downloads,
            certificate=self._certificate,
            now=self.now,
        )
        self._responses = root.metrics
        root.set_laboratory(self.laboratory_routes)
        factory = make_bounded_site(
            root,
            self.reactor,
            connections_max=CONNECTIONS_MAX,
            closing_max=CLOSING_CONNECTIONS_MAX,
            channel=StreamingChannel,
            request=StreamingRequest,
        )
        options = {"interface": self._listen.interface, "backlog": 1024}
        if self._tls is None:
            self._port = self.reactor.listenTCP(self._listen.port, factory, **options)
        else:
            self._port = self.reactor.listenSSL(self._listen.port, factory, self._tls, **options)
        self._port.transport = partial(EagerConnection, self.transport)
        if isinstance(self._port, tcp.Port) and sys.platform == "linux":  # accepted sockets inherit this
            milliseconds = round(1000 * TCP_USER_TIMEOUT_SECONDS)
            self._port.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, milliseconds)
        self.every(REFRESH_INTERVAL_SECONDS, self._board_watch.tick)
        self.every(PRESENCE_EVENT_INTERVAL_SECONDS, self.streams.broadcast_presence)
        self.every(CACHE_EXPIRY_INTERVAL_SECONDS, self.downloads.expire)
        self.every(KEEPALIVE_INTERVAL_SECONDS, self.streams.keep_alive)

    def _watch_certificate(self) -> CertificateExpiry | None:
        if self._tls is None:
            return None
        expires_at = self._tls.certificate.to_cryptography().not_valid_after_utc
        certificate = CertificateExpiry(expires_at, lambda: self.now().wall)
        self.every(REMINDER_INTERVAL_SECONDS, certificate.remind)
        return certificate

    def _call_later(self, seconds: float, function: Callable[[], object]) -> Any:
        return self.reactor.callLater(seconds, self.transport.turn, function)

    def _connect_subscriber(self) -> None:
        subscriber = self.sockets.Subscriber(
            self.transport,
            connect=self.link.proxies,
            received=self.streams.publication_received,
        )
        self.streams.subscriber = self.watch("publications", subscriber)

    def _replace_subscriber(self) -> None:
        self.streams.close_all()  # browsers reconnect, which renews the subscription
        self.streams.subscriber.close()
        self._connect_subscriber()

    def endpoints(self) -> Iterator[tuple[str, str]]:
        yield from super().endpoints()
        if self._port is not None:
            yield "page", f"{self._scheme}://{self._listen.host}:{self._port.getHost().port}/"

    def close(self) -> Deferred[Any] | None:
        """Close all event streams. Browsers reconnect, either after a restart or to another instance."""
        port, self._port = self._port, None
        self.streams.feed.stop()
        self._renderer.stop()
        self._previews.stop()
        self.link.close()
        self._poll_link.close()
        self.streams.close_all()
        return None if port is None else maybeDeferred(port.stopListening)

    def health(self) -> Health:
        if not self.running:
            return Health(False, "The web service is stopping.")
        if not self._board_watch.board_reachable:
            return Health(False, NO_ANSWER_MESSAGE)
        return Health(True, "Ready.")

    def probed_health(self) -> Health:
        self._board_watch.note_use()
        return self.health()

    def missing_roles(self) -> Iterable[str]:
        if not self.link.is_connected:
            yield waiting_for("broker", "--broker")

    def samples(self) -> Iterable[Sample]:
        yield gauge("web_listeners", "Open event streams.", len(self.streams.streams))
        if self._port is not None:
            yield gauge("web_port", "The port of the web UI.", self._port.getHost().port, scheme=self._scheme)
        if self._certificate is not None:
            is_near = int(self._certificate.is_near)
            yield gauge("web_certificate_expiring", "Whether the certificate ends within two weeks.", is_near)
        yield from self._responses.samples()
        for outcome, count in self._renderer.outcomes.items():
            yield counter("web_renderings_total", "Jobs of the rendering worker.", count, outcome=outcome)
        for outcome, count in self._previews.outcomes.items():
            yield counter("web_previews_total", "Jobs of the picture worker.", count, outcome=outcome)
        for name, worker in (("renderings", self._worker), ("previews", self._previews.worker)):
            yield gauge(
                "web_worker_failing", "Whether a worker keeps failing.", int(worker.is_failing), worker=name
            )
        for name, cache in self.downloads.caches.items():
            yield gauge("web_cache_bytes", "Memory of cached attachments.", cache.bytes_used, cache=name)
        for (step, reason), count in self._sso.failures.items():
            cause = reason.name.lower().removeprefix("sso_")
            yield counter(
                "web_sso_failures_total", "Failed calls to the login provider.", count, step=step, cause=cause
            )
