"""Web servers with limits, and the three pages for an operator's tools."""

from collections.abc import Callable, Iterable
from tempfile import SpooledTemporaryFile
from typing import Any, Final

from twisted.internet.interfaces import IReactorTime
from twisted.protocols.policies import WrappingFactory
from twisted.web.http import HTTPChannel
from twisted.web.resource import Resource
from twisted.web.server import Request, Site

from bulletin.core.limits import REQUEST_BYTES_MAX
from bulletin.monitoring.health import LEADS, Health
from bulletin.monitoring.metrics import Sample, exposition

CONNECTIONS_MAX: Final = 64

IDLE_SECONDS: Final = 60
"""A connection without a request, or with an unfinished one, is closed after this."""


class BoundedRequest(Request):
    """A request with a body of limited size."""

    bytes_max = REQUEST_BYTES_MAX
    too_large = False

    def requestReceived(self, command: bytes, path: bytes, version: bytes) -> None:  # noqa: N802 - Twisted's name
        """Hide the body's type. Twisted would parse a form, and a large one blocks the process for a second."""
        self.requestHeaders.removeHeader(b"content-type")
        super().requestReceived(command, path, version)  # type: ignore[no-untyped-call]  # Twisted's

    def gotLength(self, _length: int | None) -> None:  # noqa: N802 - Twisted's name
        """Keep the body in memory, but for uploaded files."""
        self.content = SpooledTemporaryFile(REQUEST_BYTES_MAX)  # noqa: SIM115 - closed with the request

    def handleContentChunk(self, data: bytes) -> None:  # noqa: N802 - Twisted's name
        """Drop what is above the limit."""
        assert self.content is not None
        self.too_large = self.too_large or self.content.tell() + len(data) > self.bytes_max
        if not self.too_large:
            self.content.write(data)


class _Pages(Resource):
    def __init__(self, health: Callable[[], Health], samples: Callable[[], Iterable[Sample]]) -> None:
        super().__init__()  # type: ignore[no-untyped-call]  # Twisted's
        self.isLeaf = True
        self._health = health
        self._samples = samples

    def render(self, request: Any) -> bytes:
        request.setHeader(b"content-type", b"text/plain; version=0.0.4; charset=utf-8")
        request.setHeader(b"cache-control", b"no-store")
        status, text = 404, "Not found. See /healthz, /readyz and /metrics."
        if request.method not in {b"GET", b"HEAD"}:
            request.setHeader(b"allow", b"GET, HEAD")
            status, text = 405, "Use GET."
        elif request.path == b"/healthz":
            status, text = 200, "Alive."
        elif request.path == b"/readyz":
            health = self._health()
            status, text = 200 if health.ready else 503, health.reason
            if health.leads:
                request.setHeader(*LEADS.encode().split(b": "))
        elif request.path == b"/metrics":
            return exposition(self._samples())
        request.setResponseCode(status)
        return text.encode("utf-8", "replace") + b"\n"


class _QuietSite(Site):
    noisy = False

    def log(self, request: Any) -> None:
        """Write no line for each request."""


class _Bounded(WrappingFactory):
    """Closes connections above a limit."""

    noisy = False
    connections_max: int

    def buildProtocol(self, addr: Any) -> Any:  # noqa: N802 - Twisted's name
        return None if len(self.protocols) >= self.connections_max else super().buildProtocol(addr)


def make_site(
    health: Callable[[], Health], samples: Callable[[], Iterable[Sample]], reactor: IReactorTime
) -> WrappingFactory:
    """The factory of a role's three pages.

    :param samples: called at each scrape; it should be cheap.
    """
    return bounded(_Pages(health, samples), reactor)


def bounded(
    pages: Resource,
    reactor: IReactorTime,
    *,
    connections_max: int = CONNECTIONS_MAX,
    channel: type[HTTPChannel] = HTTPChannel,
    request: type[BoundedRequest] = BoundedRequest,
) -> WrappingFactory:
    """The factory of a site with limits.

    :param channel: reads the requests of a connection.
    """
    make: Any = _QuietSite
    site = make(pages, requestFactory=request, timeout=IDLE_SECONDS, reactor=reactor)
    site.protocol = channel
    factory = _Bounded(site)  # type: ignore[no-untyped-call]  # Twisted's
    factory.connections_max = connections_max
    return factory
