"""Attachment downloads: ``GET /api/file/ID/NAME``, with support for range requests and previews.

Uploaded content must never run with the board's origin. The response headers therefore allow only images,
audio, video and PDFs to be shown inline, and forbid content sniffing and the scripts of a web page.

A PDF's own scripts do run, in the browser's viewer. In Chromium they can read the document and its address, and
show alerts and prompts. They have no DOM, cookies, storage or ``fetch``, and its viewer submits no form. But a
click in the document can follow a link to another site.
"""

import re
from collections import deque
from collections.abc import Callable
from functools import partial
from typing import Final
from urllib.parse import quote

import attrs
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IPushProducer
from zope.interface import implementer

from bulletin.client.attachments import FileReader
from bulletin.client.connection import BoardConnection, NoAnswer, Refused
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import PIECE_BYTES
from bulletin.core.operations.files import UNKNOWN_TYPE
from bulletin.core.operations.replies import FileRead
from bulletin.roles.web.api import query_fields
from bulletin.roles.web.cookies import bearer_token, cookie_token, cookie_user
from bulletin.roles.web.errors import HttpResponse, header, refusal_response
from bulletin.roles.web.file_access import FileAccess
from bulletin.roles.web.file_cache import FileCache
from bulletin.roles.web.file_links import is_navigation, redirect_without_user, refusal_page
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.roles.web.previews import BOXES, Previews
from bulletin.runtime.allocator import release_freed_memory

INLINE_TYPES: Final = frozenset(
    (
        *(f"image/{kind}" for kind in ("jpeg", "png", "gif", "webp", "avif")),
        *(f"audio/{kind}" for kind in ("mpeg", "mp4", "ogg", "webm", "wav", "x-wav", "aac", "x-m4a", "flac")),
        *(f"video/{kind}" for kind in ("mp4", "webm", "ogg", "quicktime")),
    )
)
"""Media types that browsers may show inline. SVG is excluded because it can contain scripts."""

_POLICY: Final = "default-src 'none'; sandbox"
_PLAYER_POLICY: Final = "default-src 'none'; media-src 'self'; sandbox allow-same-origin"
"""For audio and video. In a tab of its own, the browser's player requests the file again, which needs our origin."""

_PDF_POLICY: Final = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'"
"""``sandbox`` can blank Safari's viewer. With ``nosniff``, HTML that claims to be a PDF still never runs."""

_PHOTO_CACHING: Final = {"Cache-Control": "private, max-age=900", "Vary": "Cookie, Authorization"}
"""Lets a browser cache profile photos, which would otherwise more than double a visit's cost over plain HTTP.

A new photo has a new id, so no page shows a stale one. ``Vary`` keeps the browser from using its copy after a
logout.
"""

_JPEG_SIGNATURE: Final = b"\xff\xd8\xff"
"""The first bytes of a JPEG, which is the only format that is served as a profile photo.

Browsers go by these bytes, not by the declared type. Another format could be animated, and would flash
wherever the photo is shown.
"""

_RANGE: Final = re.compile(r"bytes=(\d*)-(\d*)", re.IGNORECASE)


@implementer(IPushProducer)
class _FlowControl:
    """Applies backpressure, so that a coroutine writes no faster than the client reads."""

    def __init__(self, request: StreamingRequest) -> None:
        self._resumed: Deferred[None] | None = None
        request.registerProducer(self, True)

    def pauseProducing(self) -> None:
        self._resumed = self._resumed or Deferred()

    def resumeProducing(self) -> None:
        resumed, self._resumed = self._resumed, None
        if resumed is not None:
            resumed.callback(None)

    def stopProducing(self) -> None:
        self.resumeProducing()

    async def wait_until_writable(self) -> None:
        """Wait until the connection accepts more data."""
        if self._resumed is not None:
            await self._resumed


def _parse_range(range_header: str | None, size: int) -> tuple[int, int] | None:
    """Return the half-open byte range that a ``Range`` header selects, or None if it is unsatisfiable.

    A missing or unsupported header selects the whole file.
    """
    match = _RANGE.fullmatch(range_header or "")
    if match is None or not any(match.groups()):
        return 0, size
    # Unlike `int`, `float` takes any number of digits.
    left, right = (int(min(float(digits or "inf"), size + 1)) for digits in match.groups())
    if match[1]:
        first, end = left, min(right + 1, size)
    elif right and not size:
        return 0, 0  # a suffix of an empty file is satisfiable, but no Content-Range can describe it
    else:
        first, end = max(0, size - right), size
    return (first, end) if first < end else None


def user_and_token(request: StreamingRequest, default_user: str = "") -> tuple[str, str | None]:
    """Return the user named in the query string, and that user's token if the request has one."""
    user = dict(query_fields(request)).get("user", default_user)
    return user, cookie_token(request, user) or bearer_token(request)


class Downloads:
    """Serves files and their previews. The board checks the permission of every request.

    :param seconds: returns the monotonic time.
    """

    def __init__(
        self, link: BoardConnection, previews: Previews, cache_bytes: int, seconds: Callable[[], float]
    ) -> None:
        self._link, self._previews, self._seconds = link, previews, seconds
        self._pieces: Final = FileCache(cache_bytes, seconds)
        self.caches: Final = {"files": self._pieces, "previews": previews.cache}

    def expire(self) -> None:
        if sum(cache.expire() for cache in self.caches.values()):
            release_freed_memory()

    async def serve(self, request: StreamingRequest) -> HttpResponse | None:
        id_ = request.path.decode("latin-1").split("/")[3]
        try:
            return redirect_without_user(request) or await self._serve_current_user(request, id_)
        except (Refusal, Refused, NoAnswer) as error:
            if isinstance(error, Refused) and error.refusal.code is Code.NO_SUCH_FILE:
                for cache in self.caches.values():
                    cache.forget(id_)
            if not request.startedWriting:
                response = refusal_response(request, error)
                return refusal_page(request, response) if is_navigation(request) else response
            if request.channel is not None:  # abort, so that the client notices and can resume
                request.channel.transport.abortConnection()
            return None

    async def _serve_current_user(self, request: StreamingRequest, id_: str) -> HttpResponse | None:
        user, token = user_and_token(request, "" if bearer_token(request) else cookie_user(request) or "")
        try:
            return await self._serve(request, id_, user, token)
        except Refused as error:
            is_stale = error.refusal.code is Code.NOT_AUTHORIZED and cookie_token(request, user) is not None
            if not is_stale or request.startedWriting:
                raise
        # Retry without the stale token: the file may be public.
        return await self._serve(request, id_, user, None)

    async def _serve(
        self, request: StreamingRequest, id_: str, user: str, token: str | None
    ) -> HttpResponse | None:
        is_personal = bool(user or token)
        reader = FileReader(
            partial(self._link.ask, token=token), user, id_, is_local=self._link.has_one_machine
        )
        access = FileAccess(reader, self._pieces, self._seconds, lambda: request.channel is not None)
        file = await access.open(id_)
        if file.is_photo and not b"".join(await access.read(0)).startswith(_JPEG_SIGNATURE):
            raise Refusal(Code.NO_SUCH_FILE, "arquivo")
        size = dict(query_fields(request)).get("size", "")
        if size in BOXES and file.type.startswith("image/"):
            preview = await self._previews.get(access, BOXES[size], token)
            await access.renew_permission()  # the job may have waited
            if preview:
                file = attrs.evolve(file, name=f"{file.name}.webp", type="image/webp", size=len(preview))
                response, span = _negotiate(request, file, f'"{id_}-{size}"', is_personal=is_personal)
                return response if span is None else attrs.evolve(response, body=preview[slice(*span)])
        response, span = _negotiate(request, file, f'"{id_}"', is_personal=is_personal)
        if span is None:
            return response
        await _stream(request, response, access, span)
        return None


def _negotiate(
    request: StreamingRequest, file: FileRead, etag: str, *, is_personal: bool
) -> tuple[HttpResponse, tuple[int, int] | None]:
    """Apply a request's conditions. Return the response's head, and the byte range of its body, if any."""
    is_same_file = header(request, "if-range") in {None, etag}
    span = _parse_range(header(request, "range") if is_same_file else None, file.size)
    response = _response_head(file, span, wants_viewer=("view", "1") in query_fields(request))
    headers = {**response.headers, "ETag": etag}
    if file.is_photo and ("store", "no") not in query_fields(request):
        headers |= _PHOTO_CACHING
    elif is_personal:  # A browser's cache would outlast the logout.
        headers["Cache-Control"] = "no-store"
    known = {tag.strip().removeprefix("W/") for tag in (header(request, "if-none-match") or "").split(",")}
    if not known.isdisjoint((etag, "*")):
        return attrs.evolve(response, status=304, headers=headers), None
    return attrs.evolve(response, status=416 if span is None else response.status, headers=headers), span


async def _stream(
    request: StreamingRequest, head: HttpResponse, file: FileAccess, span: tuple[int, int]
) -> None:
    """Send a byte range of a file at the client's pace, a piece at a time to keep memory use constant."""
    first, end = span
    index = first // PIECE_BYTES
    # The first read precedes the headers, so that its failure can still become an error response.
    pieces = deque(() if request.method == b"HEAD" else await file.read(index))
    if request.channel is None:
        return
    for name, text in {**head.headers, "Content-Type": head.type, "Content-Length": str(end - first)}.items():
        request.setHeader(name, text)
    request.setResponseCode(head.status)
    flow = _FlowControl(request)
    while pieces and request.channel is not None:
        offset = index * PIECE_BYTES
        request.write(pieces.popleft()[max(0, first - offset) : end - offset])
        index += 1
        await flow.wait_until_writable()
        if index * PIECE_BYTES >= end or request.channel is None:
            break
        await file.renew_permission()
        pieces = pieces or deque(await file.read(index))
    if request.channel is not None:
        request.unregisterProducer()
        request.finish()


def _response_head(file: FileRead, span: tuple[int, int] | None, *, wants_viewer: bool) -> HttpResponse:
    """Return the status and headers for a download, without the body."""
    if wants_viewer and file.type == "application/pdf":
        is_inline, policy = True, _PDF_POLICY
    else:
        is_inline = file.type in INLINE_TYPES
        policy = _PLAYER_POLICY if is_inline and not file.type.startswith("image/") else _POLICY
    ascii_name = re.sub(r'[^ -~]|["\\]', "_", file.name)
    headers = {
        "Accept-Ranges": "bytes",
        "Cache-Control": "private, no-cache",  # a deleted file is gone at once
        "Content-Disposition": f"{'inline' if is_inline else 'attachment'}; filename=\"{ascii_name}\"; filename*=UTF-8''{quote(file.name)}",
        "Content-Security-Policy": policy,
    }
    if span is None:
        headers["Content-Range"] = f"bytes */{file.size}"
    elif span != (0, file.size):
        headers["Content-Range"] = f"bytes {span[0]}-{span[1] - 1}/{file.size}"
    status = 206 if "Content-Range" in headers else 200
    return HttpResponse(status, type=file.type if is_inline else UNKNOWN_TYPE, headers=headers)
