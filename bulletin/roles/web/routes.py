"""Maps URL paths to handlers: static files, the board's operations and the event stream."""

from collections.abc import Awaitable, Callable
from functools import partial
from io import BytesIO
from typing import Final

import attrs
from twisted.internet.defer import Deferred
from twisted.logger import Logger
from twisted.web.resource import Resource
from twisted.web.server import NOT_DONE_YET

from bulletin.client.cluster_status import ClusterStatus
from bulletin.client.connection import BoardConnection, NoAnswer, Refused
from bulletin.core.clocks import Instant
from bulletin.core.codec import pack_json
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import REQUEST_BYTES_MAX
from bulletin.core.operations.files import Upload
from bulletin.core.operations.people import ListPeople
from bulletin.core.operations.table import OPERATIONS_BY_NAME
from bulletin.core.operations.warnings import ListWarnings
from bulletin.core.operations.webhooks import PublishByWebhook
from bulletin.i18n import LANGUAGES, Language
from bulletin.roles.rendering.renderer import Renderer
from bulletin.roles.web.batch import serve_batch
from bulletin.roles.web.board_check import call_on_expected_board
from bulletin.roles.web.body import Disconnected
from bulletin.roles.web.certificate_expiry import CertificateExpiry
from bulletin.roles.web.compression import with_compression
from bulletin.roles.web.cookies import set_language_cookie, set_read_positions_cookie
from bulletin.roles.web.downloads import Downloads
from bulletin.roles.web.errors import (
    INTERNAL_ERROR,
    NOT_FOUND,
    WRONG_METHOD,
    HttpResponse,
    error_response,
    refusal_response,
)
from bulletin.roles.web.health import serve_health
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.roles.web.metrics import ResponseMetrics, RouteKind
from bulletin.roles.web.openapi import serve_openapi
from bulletin.roles.web.origins import OriginCheck
from bulletin.roles.web.page_builds import ReloadAdvice
from bulletin.roles.web.page_origin import PageOrigin
from bulletin.roles.web.push import handle_push
from bulletin.roles.web.qr_codes import DrawingBudget, draw_qr_code
from bulletin.roles.web.readers import Readers
from bulletin.roles.web.renderings import serve_renderings
from bulletin.roles.web.sso import SingleSignOn
from bulletin.roles.web.static_files import Page, without_version
from bulletin.roles.web.stream_routes import StreamRoutes
from bulletin.roles.web.unsubscribe import UNSUBSCRIBE_PATH, handle_unsubscribe
from bulletin.roles.web.uploads import Uploads, with_server_timing
from bulletin.roles.web.webhooks import Webhooks

SECURITY_HEADERS: Final = {
    "Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; "
    "img-src 'self' data: blob:; media-src 'self' blob:; font-src 'self'; "
    "connect-src 'self'; manifest-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "no-referrer",
    "X-Content-Type-Options": "nosniff",
    "Cache-Control": "no-store",
}
"""Headers for every response: only our own scripts and styles load, and no other site may embed the page."""

_TEXT_OPERATIONS: Final = tuple(OPERATIONS_BY_NAME[name] for name in ("publish", "message", "edit"))

_log = Logger()


@attrs.frozen
class Route:
    """The handler of a path, and the rules for calling it.

    :param handler: returns the response, or None if it has taken over the connection. A `Refusal` that it
        raises becomes an error response.
    :param public: whether the response is the same for all users, so that any origin may load it.
    :param skip_origin_check: whether ``Host`` and ``Origin`` are ignored, for paths that use no cookie.
    :param streams_body: whether the handler reads ``request.body`` itself. Other handlers find the whole body
        in ``request.content``.
    :param text_field: the field with a post's text, which is what makes such a body too large.
    :param kind: the route's label in the metrics.
    """

    methods: tuple[str, ...]
    handler: Callable[[StreamingRequest], Awaitable[HttpResponse | None]]
    public: bool = False
    skip_origin_check: bool = False
    streams_body: bool = False
    text_field: str | None = None
    kind: RouteKind = "api"


READ_METHODS: Final = ("GET", "HEAD")
WRITE_METHODS: Final = ("POST",)


def static_routes(page: Page) -> dict[str, Route]:
    """Return a route for each file of the page. HTML files are also served without ``.html``."""
    routes = {}
    for url_path, file in page.files.items():
        route = Route(READ_METHODS, file.serve, public=True, kind="page")
        routes[url_path] = routes[url_path.removesuffix(".html")] = route
    if "/index" in routes:
        routes["/"] = routes.pop("/index")
    return routes


class RootResource(Resource):
    """Dispatches every request to the route for its path.

    :param now: returns the current time.
    """

    isLeaf = True

    def __init__(
        self,
        origin_check: OriginCheck,
        link: BoardConnection,
        streams: StreamRoutes,
        readers: Readers,
        cluster: ClusterStatus,
        page: Page,
        *,
        sso: SingleSignOn,
        renderer: Renderer,
        downloads: Downloads,
        certificate: CertificateExpiry | None,
        now: Callable[[], Instant],
    ) -> None:
        super().__init__()
        self._origin_check = origin_check
        self._page_origin = PageOrigin(link, lambda: now().monotonic)
        self._readers = readers
        self._cluster = cluster
        self.metrics = ResponseMetrics(lambda: now().monotonic)
        reload_advice = ReloadAdvice(page.build, cluster, lambda: now().monotonic)
        self._routes = {
            **static_routes(page),
            # These two are not under /api/, because browsers scope a cookie to the request's path.
            "/language": Route(WRITE_METHODS, self._store_language),
            "/remember": Route(WRITE_METHODS, self._store_read_positions),
            "/api/events": Route(("GET",), streams.open_events, kind="events"),
            "/api/feed": Route(("GET",), streams.open_feed, kind="events"),
            "/api/batch": Route(WRITE_METHODS, partial(serve_batch, link)),
            "/api/online": Route(("GET",), streams.serve_online),
            "/api/health": Route(READ_METHODS, partial(serve_health, link), skip_origin_check=True),
            "/api/reload": Route(READ_METHODS, reload_advice.serve),
            "/api/openapi.json": Route(READ_METHODS, serve_openapi),
            "/api/qr": Route(
                WRITE_METHODS, partial(draw_qr_code, link, DrawingBudget(lambda: now().monotonic))
            ),
            "/api/render": Route(
                WRITE_METHODS, partial(serve_renderings, renderer, streams.identify_reader), kind="render"
            ),
            "/api/push": Route(READ_METHODS + WRITE_METHODS, partial(handle_push, link)),
            "/api/sso_start": Route(WRITE_METHODS, sso.start),
            "/api/sso_exchange": Route(WRITE_METHODS, sso.exchange),
            "/api/sso_finish": Route(WRITE_METHODS, sso.finish),
            "/api/cluster": Route(READ_METHODS + WRITE_METHODS, self._cluster_state),
        }
        for name, row in OPERATIONS_BY_NAME.items():
            if row is PublishByWebhook.operation:
                continue  # a webhook's token works at /hooks/ only
            methods = READ_METHODS + WRITE_METHODS if row.safe else WRITE_METHODS
            text_field = "message" if row in _TEXT_OPERATIONS else None
            handler = partial(call_on_expected_board, link, streams.feed, name)
            if row is Upload.operation:
                handler = partial(with_server_timing, handler, lambda: now().monotonic)
            if row is ListPeople.operation:
                handler = partial(with_compression, handler)
            if row is ListWarnings.operation and certificate is not None:
                handler = partial(certificate.add_warning, handler)
            self._routes[f"/api/{name}"] = Route(methods, handler, text_field=text_field)
        self._routes["/api/updates"] = Route(READ_METHODS + WRITE_METHODS, streams.serve_updates)
        self._prefix_routes = {
            "/api/file/": Route(READ_METHODS, downloads.serve, kind="download"),
            "/api/files/": Route(
                ("PUT",), Uploads(link, lambda: now().wall).put, streams_body=True, kind="upload"
            ),
            UNSUBSCRIBE_PATH: Route(
                READ_METHODS + WRITE_METHODS, partial(handle_unsubscribe, link), skip_origin_check=True
            ),
            "/hooks/": Route(
                WRITE_METHODS,
                Webhooks(link).handle,
                skip_origin_check=True,
                streams_body=True,
                kind="webhook",
            ),
        }
        """Routes that match every path with the given prefix."""

    def set_laboratory(self, routes: dict[str, Route] | None) -> None:
        """Add the laboratory's routes, or remove its page if the board has no laboratory."""
        if routes is None:
            self._routes = {
                path: to for path, to in self._routes.items() if not path.startswith("/laboratory")
            }
        else:
            self._routes |= routes

    def render(self, request: StreamingRequest) -> int:
        Deferred.fromCoroutine(self._respond(request))
        return NOT_DONE_YET

    async def _respond(self, request: StreamingRequest) -> None:
        for name, text in SECURITY_HEADERS.items():
            request.setHeader(name, text)
        try:
            response = await self._dispatch(request)
        except Disconnected:
            return
        except (Refusal, Refused, NoAnswer) as refusal:
            response = refusal_response(request, refusal)
        except Exception:  # noqa: BLE001 - logged; the client must still get a response
            _log.failure("Internal error; please report it")
            response = error_response(request, INTERNAL_ERROR)
        if response is None or request.channel is None:
            return  # the handler took over the connection, or the client disconnected
        request.setResponseCode(response.status)
        if response.status not in {204, 304}:
            request.setHeader("content-type", response.type)
            request.setHeader("content-length", str(len(response.body)))
        for name, text in response.headers.items():
            request.setHeader(name, text)
        request.write(response.body)
        request.finish()

    async def _dispatch(self, request: StreamingRequest) -> HttpResponse | None:
        if request.path.startswith(b"//api/"):  # a generated client may keep the final slash of its base URL
            request.path = request.path[1:]
        path = request.path.decode("utf-8", "replace")
        route = self._routes.get(without_version(path)) or next(
            (route for prefix, route in self._prefix_routes.items() if path.startswith(prefix)), None
        )
        request.on_response = self.metrics.begin("unknown" if route is None else route.kind)
        if route is None or not route.skip_origin_check:
            rejection = await self._origin_check.check(
                request, self._page_origin, public=route is None or route.public
            )
            if rejection is not None:
                return rejection
        if route is None:
            return error_response(request, NOT_FOUND)
        if request.method.decode("latin-1") not in route.methods:
            return error_response(request, WRONG_METHOD, methods=", ".join(route.methods))
        if not route.streams_body:
            request.content = BytesIO(await request.body.read_all(REQUEST_BYTES_MAX, route.text_field))
        return await route.handler(request)

    async def _store_language(self, request: StreamingRequest) -> HttpResponse:
        code = request.content.read().decode("latin-1")
        if code not in LANGUAGES:
            raise Refusal(Code.MALFORMED)
        set_language_cookie(request, Language(code))
        return HttpResponse(204)

    async def _store_read_positions(self, request: StreamingRequest) -> HttpResponse:
        if set_read_positions_cookie(request, request.content.read()):
            return HttpResponse(204)
        raise Refusal(Code.MALFORMED)

    async def _cluster_state(self, request: StreamingRequest) -> HttpResponse:
        refusal = await self._readers.refuse_stranger(request)
        return refusal or HttpResponse(200, pack_json(await self._cluster.state()) + b"\n")
