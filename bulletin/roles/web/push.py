"""The HTTP side of Web Push: ``/api/push``, and the scope of the service worker."""

from typing import Final

from bulletin.client.connection import BoardConnection
from bulletin.roles.web.api import call_operation
from bulletin.roles.web.errors import HttpResponse
from bulletin.roles.web.http_channel import StreamingRequest

STATIC_HEADERS: Final = {"/push/worker.js": {"Service-Worker-Allowed": "../"}}
"""Extra headers by path. Without this one, the worker's scope could be its folder only, not the page."""


async def handle_push(link: BoardConnection, request: StreamingRequest) -> HttpResponse:
    """Store a subscription on POST, and return the board's public key otherwise."""
    return await call_operation(link, "subscribe_push" if request.method == b"POST" else "push_key", request)
