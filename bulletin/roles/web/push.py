"""The HTTP side of Web Push: ``/api/push``."""

from bulletin.client.connection import BoardConnection
from bulletin.roles.web.api import call_operation
from bulletin.roles.web.errors import HttpResponse
from bulletin.roles.web.http_channel import StreamingRequest


async def handle_push(link: BoardConnection, request: StreamingRequest) -> HttpResponse:
    """Store a subscription on POST, and return the board's public key otherwise."""
    return await call_operation(link, "subscribe_push" if request.method == b"POST" else "push_key", request)
