"""``/api/health``, by which a load balancer chooses among the machines of a board."""

from typing import Final

from bulletin.client.connection import BoardConnection
from bulletin.core.errors import N_, Code, Refusal
from bulletin.roles.web.errors import HttpError, HttpResponse, error_response
from bulletin.roles.web.http_channel import StreamingRequest

_TOO_FEW_MACHINES: Final = HttpError(
    503,
    Code.NO_SERVERS,
    N_("This machine serves no board that has enough machines. Run 'doctor' on another one."),
)


async def serve_health(link: BoardConnection, request: StreamingRequest) -> HttpResponse:
    """Succeed if the board has at least ``min_machines`` machines, running or not.

    A machine that was reinstalled or rolled back runs a working board of its own, and can't know that it
    shouldn't. No leader is required: all machines would fail at once, and take the page that explains the
    outage with them.
    """
    text = (request.args or {}).get(b"min_machines", [b"1"])[0]
    if not (text.isdigit() and len(text) <= 2 and int(text)):
        raise Refusal(Code.INVALID_FIELD, "min_machines")
    if link.machine_count < int(text):
        return error_response(request, _TOO_FEW_MACHINES)
    return HttpResponse(204)
