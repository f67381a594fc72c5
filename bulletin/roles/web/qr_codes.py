"""Draws QR codes for the web UI. The text comes in the body of a POST, since links hold secrets and URLs are logged."""

from typing import Final

import segno

from bulletin.client.connection import BoardConnection
from bulletin.core.codec import pack_json, unpack_json
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import ITEMS_MAX, NESTING_MAX, REQUEST_BYTES_MAX
from bulletin.roles.web.api import call_operation
from bulletin.roles.web.errors import HttpResponse
from bulletin.roles.web.http_channel import StreamingRequest

TEXT_BYTES_MAX: Final = 512


async def draw_qr_code(link: BoardConnection, request: StreamingRequest) -> HttpResponse:
    """Answer ``{"user": …, "text": …}`` with ``{"image": …}``, an SVG image as a data URL.

    Only administrators may ask, because a code takes as much processor time as many posts.
    """
    fields = unpack_json(
        request.content.read(), bytes_max=REQUEST_BYTES_MAX, nesting_max=NESTING_MAX, items_max=ITEMS_MAX
    )
    if not isinstance(fields, dict):
        raise Refusal(Code.MALFORMED, reason=Reason.NOT_A_MAP)
    text = fields.get("text")
    if not isinstance(text, str) or not text.isprintable() or not 0 < len(text.encode()) <= TEXT_BYTES_MAX:
        raise Refusal(Code.INVALID_FIELD, "text")
    permission = await call_operation(link, "links", request, {"user": fields.get("user")})
    if permission.status != 200:
        return permission
    image = segno.make(text, error="m", micro=False).svg_data_uri(light="white", omitsize=True)
    return HttpResponse(200, pack_json({"image": image}) + b"\n")
