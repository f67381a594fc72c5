"""Attachment downloads: ``GET /api/file/ID/NAME``, with support for range requests.

Uploaded content must never run in another user's browser. The response headers therefore allow only images,
audio and video to be shown inline, and forbid content sniffing and scripts.
"""

import re
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Final
from urllib.parse import quote

import attrs
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IPushProducer
from zope.interface import implementer

from bulletin.client.attachments import FileReader, pieces_of
from bulletin.client.connection import BoardConnection, NoAnswer, Refused
from bulletin.core.errors import Code
from bulletin.core.limits import CLOCK_MAX, PIECE_BYTES
from bulletin.core.wire.file_requests import UNKNOWN_TYPE
from bulletin.core.wire.replies import FileRead
from bulletin.roles.web.api import query_fields
from bulletin.roles.web.cookies import bearer_token, cookie_token
from bulletin.roles.web.errors import HttpResponse, header, refusal_response
from bulletin.roles.web.file_cache import FILE_BYTES_MAX, FileCache
from bulletin.roles.web.http_channel import StreamingRequest

INLINE_TYPES: Final = frozenset(
    (
        *(f"image/{kind}" for kind in ("jpeg", "png", "gif", "webp", "avif")),
        *(f"audio/{kind}" for kind in ("mpeg", "mp4", "ogg", "webm", "wav", "x-wav", "aac", "x-m4a", "flac")),
        *(f"video/{kind}" for kind in ("mp4", "webm", "ogg", "quicktime")),
    )
)
"""Media types that browsers may show inline. SVG is excluded because it can contain scripts."""

READ_ATTEMPTS: Final = 5
"""Browsers neither retry nor resume a picture, so a download outlasts a few timeouts of a slow store."""

_POLICY: Final = "default-src 'none'; sandbox"
_PLAYER_POLICY: Final = "default-src 'none'; media-src 'self'; sandbox allow-same-origin"
"""For audio and video. In a tab of its own, the browser's player requests the file again, which needs our origin."""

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


def user_and_token(request: StreamingRequest) -> tuple[str, str | None]:
    """Return the user named in the query string, and that user's token if the request has one."""
    user = dict(query_fields(request)).get("user", "")
    return user, cookie_token(request, user) or bearer_token(request)


async def download(link: BoardConnection, cache: FileCache, request: StreamingRequest) -> HttpResponse | None:
    """Stream a file, or the requested range of it, a few pieces at a time to keep memory use constant."""
    user, token = user_and_token(request)
    id_ = request.path.decode("latin-1").split("/")[3]
    reader = FileReader(partial(link.ask, expected=FileRead, token=token), user, id_)

    async def fetch(index: int) -> list[bytes]:
        return pieces_of(await _read_with_retries(request, reader, index))

    def read(index: int) -> Awaitable[list[bytes]]:
        key = id_, file.name, file.size, index  # a restored board may give the id to another file
        return fetch(index) if file.size > FILE_BYTES_MAX else cache.get(key, partial(fetch, index))

    try:
        file = await _read_with_retries(request, reader, CLOCK_MAX)  # the permission, and no piece
        etag = f'"{id_}"'
        is_same_file = header(request, "if-range") in {None, etag}
        span = _parse_range(header(request, "range") if is_same_file else None, file.size)
        response = _response_head(file, span)
        if user:  # A browser's cache would outlast the logout.
            response = attrs.evolve(response, headers={**response.headers, "Cache-Control": "no-store"})
        request.setHeader("etag", etag)
        known = {
            tag.strip().removeprefix("W/") for tag in (header(request, "if-none-match") or "").split(",")
        }
        not_modified = not known.isdisjoint((etag, "*"))
        if span is None or not_modified:
            return attrs.evolve(response, status=304 if not_modified else 416)
        pieces = [] if request.method == b"HEAD" else await read(span[0] // PIECE_BYTES)
    except (Refused, NoAnswer) as error:
        return refusal_response(request, error)
    length = str(span[1] - span[0])
    for name, text in {**response.headers, "Content-Type": response.type, "Content-Length": length}.items():
        request.setHeader(name, text)
    request.setResponseCode(response.status)
    if request.method == b"HEAD" or await _send_range(request, pieces, span, read):
        request.finish()
    return None


async def _read_with_retries(request: StreamingRequest, reader: FileReader, since: int) -> FileRead:
    """Read pieces, and retry after a timeout while the client is still connected."""
    for _ in range(READ_ATTEMPTS - 1):
        try:
            return await reader.read(since)
        except (Refused, NoAnswer) as error:
            is_timeout = isinstance(error, NoAnswer) or error.refusal.code is Code.TIMED_OUT
            if not is_timeout or request.channel is None:
                raise
    return await reader.read(since)


async def _send_range(
    request: StreamingRequest,
    pieces: list[bytes],
    span: tuple[int, int],
    read: Callable[[int], Awaitable[list[bytes]]],
) -> bool:
    """Write a byte range of a file at the client's pace, and return whether all of it was sent.

    :param pieces: the pieces already fetched, starting with the one that contains the first byte. The list is consumed.
    :param read: fetches further pieces, starting at the given index.
    """
    first, end = span
    index = first // PIECE_BYTES
    flow = _FlowControl(request)
    while request.channel is not None:
        while pieces:
            offset = index * PIECE_BYTES
            request.write(pieces.pop(0)[max(0, first - offset) : max(0, end - offset)])
            index += 1
            await flow.wait_until_writable()
        if request.channel is not None and index * PIECE_BYTES >= end:
            request.unregisterProducer()
            return True
        try:
            pieces = await read(index)
        except (Refused, NoAnswer):  # abort, so that the client notices and can resume
            if request.channel is not None:
                request.channel.transport.abortConnection()
            break
    return False


def _response_head(file: FileRead, span: tuple[int, int] | None) -> HttpResponse:
    """Return the status and headers for a download, without the body."""
    is_inline = file.type in INLINE_TYPES
    is_playable = is_inline and not file.type.startswith("image/")
    ascii_name = re.sub(r'[^ -~]|["\\]', "_", file.name)
    headers = {
        "Accept-Ranges": "bytes",
        "Cache-Control": "private, no-cache",  # a deleted file is gone at once
        "Content-Disposition": f"{'inline' if is_inline else 'attachment'}; filename=\"{ascii_name}\"; filename*=UTF-8''{quote(file.name)}",
        "Content-Security-Policy": _PLAYER_POLICY if is_playable else _POLICY,
    }
    if span is None:
        headers["Content-Range"] = f"bytes */{file.size}"
    elif span != (0, file.size):
        headers["Content-Range"] = f"bytes {span[0]}-{span[1] - 1}/{file.size}"
    status = 206 if "Content-Range" in headers else 200
    return HttpResponse(status, type=file.type if is_inline else UNKNOWN_TYPE, headers=headers)
