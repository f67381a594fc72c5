"""Draws QR codes for the web UI. The text comes in the body of a POST, since links hold secrets and URLs are logged."""

from collections.abc import Callable
from typing import Final

from bulletin.client.connection import BoardConnection
from bulletin.core.codec import pack_json, unpack_json
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import ITEMS_MAX, NESTING_MAX, REQUEST_BYTES_MAX
from bulletin.roles.web.api import call_operation
from bulletin.roles.web.errors import HttpResponse
from bulletin.roles.web.http_channel import StreamingRequest

TEXT_BYTES_MAX: Final = 512
_OVERHEAD_BYTES: Final = 20
"""The fixed cost of a code, as a length of text."""


class DrawingBudget:
    """Limits QR codes to `TEXT_BYTES_MAX` bytes of text a second: about six links, or a tenth of a core."""

    def __init__(self, now: Callable[[], float]) -> None:
        self._now: Final = now
        self._paid_until = 0.0

    def spend(self, size: int) -> None:
        now = self._now()
        if self._paid_until > now + 1:
            raise Refusal(Code.OVERLOADED)
        self._paid_until = max(self._paid_until, now) + (size + _OVERHEAD_BYTES) / TEXT_BYTES_MAX


async def draw_qr_code(
    link: BoardConnection, budget: DrawingBudget, request: StreamingRequest
) -> HttpResponse:
    """Answer ``{"user": …, "text": …}`` with ``{"image": …}``, an SVG image as a data URL.

    A code takes as much processor time as many posts. So only administrators may ask, and the moderators of
    the given ``space``. Anybody can create a space, so those share a budget.
    """
    fields = unpack_json(
        request.content.read(), bytes_max=REQUEST_BYTES_MAX, nesting_max=NESTING_MAX, items_max=ITEMS_MAX
    )
    if not isinstance(fields, dict):
        raise Refusal(Code.MALFORMED, reason=Reason.NOT_A_MAP)
    text = fields.get("text")
    if not isinstance(text, str) or not text.isprintable() or not 0 < len(text.encode()) <= TEXT_BYTES_MAX:
        raise Refusal(Code.INVALID_FIELD, "text")
    scope = {"space": fields["space"]} if fields.get("space") else {}
    permission = await call_operation(link, "links", request, {"user": fields.get("user"), **scope})
    if permission.status != 200:
        return permission
    if scope:
        budget.spend(len(text.encode()))
    import segno  # noqa: PLC0415 - it takes half a MiB, and is seldom needed

    image = segno.make(text, error="m", micro=False).svg_data_uri(light="white", omitsize=True)
    return HttpResponse(200, pack_json({"image": image}) + b"\n")
