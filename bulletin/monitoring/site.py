"""Serves ``/healthz``, ``/readyz`` and ``/metrics``, and builds HTTP sites with resource limits."""

from collections.abc import Callable, Iterable
from http import HTTPStatus
from io import BytesIO
from typing import Any, Final

from twisted.internet.interfaces import IReactorTime
from twisted.protocols.policies import WrappingFactory
from twisted.web.http import HTTPChannel
from twisted.web.resource import Resource
from twisted.web.server import Request, Site

from bulletin.core.limits import REQUEST_BYTES_MAX
from bulletin.monitoring.health import LEADER_HEADER, Health
from bulletin.monitoring.metrics import Sample, render_metrics

CONNECTIONS_MAX: Final = 64

IDLE_TIMEOUT_SECONDS: Final = 60
"""A connection that is idle, or stalls in the middle of a request, is closed after this time."""

LaboratoryHandler = Callable[[bytes], bytes | None]
"""Returns the answer to the body of ``POST /laboratory``, or None to refuse it."""


class BoundedRequest(Request):
    """A request that is refused with status 413 if its body exceeds `REQUEST_BYTES_MAX`."""

    _is_too_large = False

    def requestReceived(self, command: bytes, path: bytes, version: bytes) -> None:  # noqa: N802 - Twisted's name
        """Drop ``Content-Type`` so that Twisted does not parse forms, which can block the reactor for a second."""
        self.requestHeaders.removeHeader(b"content-type")
        super().requestReceived(command, path, version)  # type: ignore[no-untyped-call]  # Twisted is untyped

    def gotLength(self, _length: int | None) -> None:  # noqa: N802 - Twisted's name
        """Buffer the body in memory, whereas Twisted would write a large body to a temporary file."""
        self.content = BytesIO()

    def handleContentChunk(self, data: bytes) -> None:  # noqa: N802 - Twisted's name
        """Append a chunk to the body, unless the body has exceeded the size limit."""
        assert self.content is not None
        self._is_too_large = self._is_too_large or self.content.tell() + len(data) > REQUEST_BYTES_MAX
        if not self._is_too_large:
            self.content.write(data)

    def render(self, resrc: Any) -> None:
        """Pass the request to its resource, unless a part of the body was dropped."""
        if self._is_too_large:
            resrc = _TooLargeResource()  # type: ignore[no-untyped-call]  # Twisted is untyped
        super().render(resrc)  # type: ignore[no-untyped-call]  # Twisted is untyped


class _TooLargeResource(Resource):
    def render(self, request: Any) -> bytes:
        request.setResponseCode(HTTPStatus.REQUEST_ENTITY_TOO_LARGE)
        request.setHeader(b"content-type", b"text/plain; charset=utf-8")
        return b"The request's body exceeds %d bytes. Send a smaller one.\n" % REQUEST_BYTES_MAX


class MonitoringResource(Resource):
    """Serves the three endpoints.

    :param metrics: answers a request for ``/metrics``, like a resource's ``render``.
    """

    def __init__(
        self,
        health: Callable[[], Health],
        metrics: Callable[[Any], bytes | int],
        laboratory: LaboratoryHandler | None = None,
    ) -> None:
        super().__init__()  # type: ignore[no-untyped-call]  # Twisted is untyped
        self.isLeaf = True
        self._health = health
        self._metrics = metrics
        self._laboratory = laboratory

    def render(self, request: Any) -> bytes | int:
        request.setHeader(b"content-type", b"text/plain; version=0.0.4; charset=utf-8")
        request.setHeader(b"cache-control", b"no-store")
        status, text = 404, "Not found. See /healthz, /readyz and /metrics."
        if self._laboratory is not None and (request.method, request.path) == (b"POST", b"/laboratory"):
            answer = self._laboratory(request.content.read())
            if answer is not None:
                return answer
            status, text = 403, "The secret is wrong, or the request is invalid."
        elif request.method not in {b"GET", b"HEAD"}:
            request.setHeader(b"allow", b"GET, HEAD")
            status, text = 405, "Use GET."
        elif request.path == b"/healthz":
            status, text = 200, "Alive."
        elif request.path == b"/readyz":
            health = self._health()
            status, text = 200 if health.ready else 503, health.reason
            if health.is_leader:
                request.setHeader(*LEADER_HEADER.encode().split(b": "))
        elif request.path == b"/metrics":
            return self._metrics(request)
        request.setResponseCode(status)
        return text.encode("utf-8", "replace") + b"\n"


class _QuietSite(Site):
    noisy = False

    def log(self, request: Any) -> None:
        """Suppress the access log."""

    def doStart(self) -> None:  # noqa: N802 - Twisted's name
        """Don't start the access log, whose timer would wake the process every second to format the date."""


class _ConnectionLimiter(WrappingFactory):
    """While ``connections_max`` are open, closes the oldest idle connection for each new one, or else rejects that.

    A browser keeps up to six connections open after its last request.
    """

    noisy = False
    connections_max: int
    closing_max: int

    def buildProtocol(self, addr: Any) -> Any:  # noqa: N802 - Twisted's name
        excess = len(self.protocols) - self.connections_max
        if excess >= 0:
            idle = (one for one in self.protocols if not (one.disconnecting or one.wrappedProtocol.requests))
            # A connection that is closing still counts until its client has read the last response.
            oldest = next(idle, None) if excess < self.closing_max else None
            if oldest is None:
                return None
            oldest.loseConnection()
        return super().buildProtocol(addr)


def make_monitoring_site(
    health: Callable[[], Health],
    samples: Callable[[], Iterable[Sample]],
    reactor: IReactorTime,
    laboratory: LaboratoryHandler | None = None,
) -> WrappingFactory:
    """Return a protocol factory that serves a role's ``/healthz``, ``/readyz`` and ``/metrics``.

    :param samples: called at each scrape, so it should be cheap.
    :param laboratory: given only with ``--laboratory``.
    """
    resource = MonitoringResource(health, lambda _: render_metrics(samples()), laboratory)
    return make_bounded_site(resource, reactor)


def make_bounded_site(
    resource: Resource,
    reactor: IReactorTime,
    *,
    connections_max: int = CONNECTIONS_MAX,
    closing_max: int = 0,
    channel: type[HTTPChannel] = HTTPChannel,
    request: type[BoundedRequest] = BoundedRequest,
) -> WrappingFactory:
    """Return a protocol factory that serves a resource with limits on connections, idle time and body size.

    :param closing_max: how many idle connections may be closing at a time to make room for new ones.
    :param channel: the protocol class that parses the requests of a connection.
    """
    untyped_site: Any = _QuietSite
    site = untyped_site(resource, requestFactory=request, timeout=IDLE_TIMEOUT_SECONDS, reactor=reactor)
    site.protocol = channel
    factory = _ConnectionLimiter(site)  # type: ignore[no-untyped-call]  # Twisted is untyped
    factory.connections_max, factory.closing_max = connections_max, closing_max
    return factory
