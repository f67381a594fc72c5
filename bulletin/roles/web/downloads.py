"""Downloads over HTTP: ``GET /api/file/ID/NAME``, with ranges.

Nothing that somebody uploads may run in another person's browser.  So the browser is told to show only pictures, sounds and videos, to believe
the type that it is told, and to run no scripts.
"""

import re
from base64 import b64decode
from collections.abc import Awaitable, Callable
from typing import Any, Final
from urllib.parse import quote

import attrs
from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IPushProducer
from zope.interface import implementer

from bulletin.client.connection import Link, NoAnswer, Refused
from bulletin.core.limits import PIECE_BYTES
from bulletin.core.wire.replies import FileRead
from bulletin.core.wire.requests import UNKNOWN_TYPE, Download, ReadLevel
from bulletin.roles.web.api import query
from bulletin.roles.web.errors import Reply, header, refused
from bulletin.roles.web.origins import given_token, kept_token

SHOWN: Final = frozenset(
    (
        *(f"image/{kind}" for kind in ("jpeg", "png", "gif", "webp", "avif")),
        *(f"audio/{kind}" for kind in ("mpeg", "mp4", "ogg", "webm", "wav", "x-wav", "aac", "x-m4a", "flac")),
        *(f"video/{kind}" for kind in ("mp4", "webm", "ogg", "quicktime")),
    )
)
"""Types that browsers show.  An SVG could run scripts, so it is saved like any other file."""

_RANGE: Final = re.compile(r"bytes=(\d*)-(\d*)")


@implementer(IPushProducer)
class _Flow:
    """Has a coroutine write no faster than the browser reads."""

    def __init__(self, request: Any) -> None:
        self._full: Deferred[None] | None = None
        request.registerProducer(self, True)

    def pauseProducing(self) -> None:
        self._full = self._full or Deferred()

    def resumeProducing(self) -> None:
        full, self._full = self._full, None
        if full is not None:
            full.callback(None)

    def stopProducing(self) -> None:
        self.resumeProducing()

    async def room(self) -> None:
        """Wait until the connection takes more."""
        if self._full is not None:
            await self._full


def _span(asked: str | None, size: int) -> tuple[int, int] | None:
    """The first byte and the end of what ``Range`` asks for; None: it is not there."""
    match = _RANGE.fullmatch(asked or "")
    if match is None or match[0] == "bytes=-":
        return 0, size
    if not match[1]:
        return max(0, size - int(match[2])), size
    first, end = int(match[1]), min(int(match[2]) + 1, size) if match[2] else size
    return (first, end) if first < end else None


def caller_of(request: Any) -> tuple[str, str | None]:
    """Who asks, with the token for that."""
    user = dict(query(request)).get("user", "")
    return user, kept_token(request, user) or given_token(request)


async def download(link: Link, request: Any) -> Reply | None:
    """A file, or the part of it that was asked for; piece by piece, so that its size costs no memory."""
    user, token = caller_of(request)
    id_ = request.path.decode("latin-1").split("/")[3]

    async def read(since: int) -> FileRead:
        return await link.ask(Download(ReadLevel.LINEARIZABLE, user, id_, since), FileRead, token=token)

    try:
        file = await read(0)
        span = _span(header(request, "range"), file.size)
        reply = _described(file, span)
        known = span is not None and request.setETag(f'"{id_}"'.encode())
        if span is None or known:
            return attrs.evolve(reply, status=304 if known else 416)
        place = span[0] // PIECE_BYTES
        if place:
            file = await read(place)
    except (Refused, NoAnswer) as error:
        return refused(request, error)
    length = str(span[1] - span[0])
    for name, text in {**reply.headers, "Content-Type": reply.type, "Content-Length": length}.items():
        request.setHeader(name, text)
    request.setResponseCode(reply.status)
    if request.method == b"HEAD" or await _send(request, file.pieces, span, read):
        request.finish()
    return None


async def _send(
    request: Any, pieces: tuple[str, ...], span: tuple[int, int], read: Callable[[int], Awaitable[FileRead]]
) -> bool:
    """Send some bytes of a file, as fast as they are read; whether the client has stayed.

    :param pieces: from the one on that has the first byte.
    :param read: gets the pieces after a number.
    """
    first, end = span
    place = first // PIECE_BYTES
    flow = _Flow(request)
    while request.channel is not None:
        for piece in pieces:
            at = place * PIECE_BYTES
            request.write(b64decode(piece)[max(0, first - at) : max(0, end - at)])
            place += 1
            await flow.room()
        if request.channel is not None and place * PIECE_BYTES >= end:
            request.unregisterProducer()
            return True
        try:
            pieces = (await read(place)).pieces
        except (Refused, NoAnswer):  # the client sees that it is not whole, and can ask for the rest
            if request.channel is not None:
                request.channel.transport.abortConnection()
    return False


def _described(file: FileRead, span: tuple[int, int] | None) -> Reply:
    """A response without its body."""
    shown = file.type in SHOWN
    plain = re.sub(r'[^ -~]|["\\]', "_", file.name)
    headers = {
        "Accept-Ranges": "bytes",
        "Cache-Control": "private, no-cache",  # a deleted file is gone at once
        "Content-Disposition": f"{'inline' if shown else 'attachment'}; filename=\"{plain}\"; filename*=UTF-8''{quote(file.name)}",
        "Content-Security-Policy": "default-src 'none'; sandbox",
    }
    if span is None:
        headers["Content-Range"] = f"bytes */{file.size}"
    elif span != (0, file.size):
        headers["Content-Range"] = f"bytes {span[0]}-{span[1] - 1}/{file.size}"
    status = 206 if "Content-Range" in headers else 200
    return Reply(status, type=file.type if shown else UNKNOWN_TYPE, headers=headers)
