"""The table of paths: the page's files, the board's operations, and the stream of events."""

import hashlib
import mimetypes
from collections.abc import Awaitable, Callable
from functools import partial
from io import BytesIO
from pathlib import Path
from typing import Any, Final

import attrs
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IPushProducer
from twisted.logger import Logger
from twisted.web.resource import Resource
from twisted.web.server import NOT_DONE_YET
from zope.interface import implementer

from bulletin.client.cluster_status import Cluster
from bulletin.client.connection import Link
from bulletin.core.board import validation
from bulletin.core.codec import pack_json
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import REQUEST_BYTES_MAX
from bulletin.core.wire.requests import BY_NAME, PublishByWebhook
from bulletin.roles.web.api import operation, query
from bulletin.roles.web.body import Disconnected
from bulletin.roles.web.downloads import download
from bulletin.roles.web.errors import FAILED, NOT_FOUND, WRONG_METHOD, Reply, refuse, refused
from bulletin.roles.web.events import Listener, Live
from bulletin.roles.web.origins import Door, remember
from bulletin.roles.web.uploads import Uploads
from bulletin.roles.web.webhooks import hook

LISTENERS_MAX: Final = 2000
"""Limit of connections that get events."""

UNREAD_BYTES_MAX: Final = 256 * 1024
"""A reader that is further behind is disconnected.  It comes back, and reads the rest from the history."""

RETRY: Final = b"retry: 500\n\n"
"""Milliseconds after which a browser connects again."""

HEADERS: Final = {
    "Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; media-src 'self'; "
    "connect-src 'self'; manifest-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "no-referrer",
    "X-Content-Type-Options": "nosniff",
    "Cache-Control": "no-store",
}
"""Of every response: scripts and styles come from here alone, and no other site may show or read the page."""

_log = Logger()


@attrs.frozen
class Route:
    """What is at a path.

    :param answer: gives the response, or None if it has taken over the connection.  A `Refusal` that it raises is sent.
    :param shared: the response is the same for everybody, so that pages of other sites may have it.
    :param programs: only programs come here, by whatever name they know this machine.
    :param streams: ``answer`` reads ``request.body`` itself.  Other routes find the body in ``request.content``.
    """

    methods: tuple[str, ...]
    answer: Callable[[Any], Awaitable[Reply | None]]
    shared: bool = False
    programs: bool = False
    streams: bool = False


READ: Final = ("GET", "HEAD")
WRITE: Final = ("POST",)


def files(directory: Path) -> dict[str, Route]:
    """The page's files, including those in subfolders.  A page is reached without ``.html``, too."""
    routes = {}
    for path in directory.rglob("*"):
        if not path.is_file() or path.name.endswith(".d.ts"):
            continue
        address = "/" + path.relative_to(directory).as_posix()
        content = path.read_bytes()
        kind = mimetypes.guess_type(path.name)[0] or "application/octet-stream"
        if kind.startswith("text/") or path.suffix in {".js", ".svg"}:
            kind += "; charset=utf-8"
        tag = f'"{hashlib.sha256(content).hexdigest()[:32]}"'.encode()
        file = Reply(200, content, kind, {"Cache-Control": "no-cache"})
        routes[address] = Route(READ, partial(_file, file, tag), shared=True)
        if path.suffix == ".html":
            routes[address.removesuffix(".html")] = routes[address]
    if "/index" in routes:
        routes["/"] = routes.pop("/index")
    return routes


async def _file(file: Reply, tag: bytes, request: Any) -> Reply:
    return attrs.evolve(file, status=304, body=b"") if request.setETag(tag) else file


@implementer(IPushProducer)
class Outlet:
    """The connection of a listener.  It is cut when too much is unread, so that slow readers cost no memory."""

    def __init__(self, request: Any) -> None:
        self._request = request
        self._paused = False
        self._unread = 0
        request.registerProducer(self, True)

    def write(self, data: bytes) -> None:
        if self._paused:
            self._unread += len(data)
            if self._unread > UNREAD_BYTES_MAX:
                self.cut()
                return
        self._request.write(data)

    def cut(self) -> None:
        """End the connection."""
        if self._request.channel is not None:
            self._request.channel.transport.abortConnection()

    def pauseProducing(self) -> None:
        self._paused = True

    def resumeProducing(self) -> None:
        self._paused = False
        self._unread = 0

    def stopProducing(self) -> None:
        """Nothing: the request's end says so, too."""


class Pages(Resource):
    """All paths.

    :param page: the directory with the page's files.
    :param now: gives the time in seconds since the epoch.
    """

    isLeaf = True

    def __init__(
        self, door: Door, link: Link, live: Live, cluster: Cluster, page: Path, *, now: Callable[[], float]
    ) -> None:
        super().__init__()
        self._door = door
        self._link = link
        self._live = live
        self._cluster = cluster
        self._routes = {
            **files(page),
            # Not below /api/, because browsers give the cookie the path of the request.
            "/remember": Route(WRITE, self._remember),
            "/api/events": Route(("GET",), self._events),
            "/api/cluster": Route(READ + WRITE, self._state),
        }
        for name, row in BY_NAME.items():
            if row is PublishByWebhook.operation:
                continue  # a webhook's token works at /hooks/ only
            methods = READ + WRITE if row.safe else WRITE
            self._routes[f"/api/{name}"] = Route(methods, partial(operation, link, name))
        self._below = {
            "/api/file/": Route(READ, partial(download, link)),
            "/api/files/": Route(("PUT",), Uploads(link, now).put, streams=True),
            "/hooks/": Route(WRITE, partial(hook, link), programs=True),
        }
        """What is at all paths that begin like this."""

    def render(self, request: Any) -> int:
        Deferred.fromCoroutine(self._respond(request))
        return NOT_DONE_YET

    async def _respond(self, request: Any) -> None:
        for name, text in HEADERS.items():
            request.setHeader(name, text)
        try:
            reply = await self._answer(request)
        except Disconnected:
            return
        except Refusal as refusal:
            reply = refused(request, refusal)
        except Exception:  # noqa: BLE001 - the client gets an answer, whatever it is
            _log.failure("Internal error; please report it")
            reply = refuse(request, FAILED)
        if reply is None or request.channel is None:
            return  # it gets events, or the client has left
        request.setResponseCode(reply.status)
        if reply.status not in {204, 304}:
            request.setHeader("content-type", reply.type)
            request.setHeader("content-length", str(len(reply.body)))
        for name, text in reply.headers.items():
            request.setHeader(name, text)
        request.write(reply.body)
        request.finish()

    async def _answer(self, request: Any) -> Reply | None:
        path = request.path.decode("utf-8", "replace")
        route = self._routes.get(path) or next(
            (route for beginning, route in self._below.items() if path.startswith(beginning)), None
        )
        if route is None or not route.programs:
            refusal = self._door.admit(request, shared=route is None or route.shared)
            if refusal is not None:
                return refusal
        if route is None:
            return refuse(request, NOT_FOUND)
        if request.method.decode("latin-1") not in route.methods:
            return refuse(request, WRONG_METHOD, methods=", ".join(route.methods))
        if not route.streams:
            request.content = BytesIO(await request.body.read_all(REQUEST_BYTES_MAX))
        return await route.answer(request)

    async def _remember(self, request: Any) -> Reply:
        if remember(request, request.content.read()):
            return Reply(204)
        raise Refusal(Code.MALFORMED)

    async def _state(self, _request: Any) -> Reply:
        return Reply(200, pack_json(await self._cluster.state()) + b"\n")

    async def _events(self, request: Any) -> Reply | None:
        fields = query(request)
        user = dict(fields).get("user") or None
        if user is not None:
            validation.name(user, "user")
        if len(self._live) >= LISTENERS_MAX:
            raise Refusal(Code.OVERLOADED)
        if self._live.closed:
            # Only users with a password may know what happens on this board.
            reply = await operation(self._link, "channels", request, {"user": user or "", "leitura": "local"})
            if reply.status != 200:
                return reply
        if request.channel is None:
            return None
        request.setHeader("content-type", "text/event-stream; charset=utf-8")
        request.setHeader("x-accel-buffering", "no")  # nginx would collect events, and send them late
        outlet = Outlet(request)
        channels = frozenset(text for name, text in fields if name == "channel")
        listener = Listener(user, channels, outlet.write, outlet.cut)
        request.notifyFinish().addBoth(lambda _: self._live.remove(listener))
        request.write(RETRY)
        self._live.add(listener)
        return None
