"""Compresses responses with gzip, for clients that accept it.

Only what all its readers may know is compressed: the page's files, and the list of people. The compressed size of a
response that mixes private texts with an attacker's own would reveal them, even over HTTPS (BREACH).
"""

import gzip
import re
from collections.abc import Awaitable, Callable
from typing import Final

import attrs
from twisted.web.server import Request

from bulletin.roles.web.errors import HttpResponse, header
from bulletin.roles.web.http_channel import StreamingRequest

_GZIP_ACCEPTED: Final = re.compile(r"(?:^|,) *gzip *(?:; *q=(?![0.]+ *(?:,|$))|,|$)", re.IGNORECASE)
"""Matches an ``Accept-Encoding`` header that lists gzip, unless its weight is 0."""


def accepts_gzip(request: Request) -> bool:
    return _GZIP_ACCEPTED.search(header(request, "accept-encoding") or "") is not None


def _compress_fast(body: bytes) -> bytes:
    return gzip.compress(body, 1, mtime=0)


def compressed(
    request: Request, response: HttpResponse, compress: Callable[[bytes], bytes] = _compress_fast
) -> HttpResponse:
    """Return the response with a compressed body, if it is a successful one and the client accepts that."""
    vary = ", ".join(filter(None, ("Accept-Encoding", response.headers.get("Vary"))))
    headers = response.headers | {"Vary": vary}
    if response.status != 200 or not accepts_gzip(request):
        return attrs.evolve(response, headers=headers)
    return attrs.evolve(
        response, body=compress(response.body), headers=headers | {"Content-Encoding": "gzip"}
    )


async def with_compression(
    handler: Callable[[StreamingRequest], Awaitable[HttpResponse]], request: StreamingRequest
) -> HttpResponse:
    return compressed(request, await handler(request))
