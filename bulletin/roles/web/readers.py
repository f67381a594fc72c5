"""Checks who may see the pages about the servers, whose data the web role has without asking the board."""

from collections.abc import Callable
from typing import Final

from bulletin.client.connection import BoardConnection
from bulletin.roles.web.api import call_operation
from bulletin.roles.web.board_watch import BoardWatch
from bulletin.roles.web.downloads import user_and_token
from bulletin.roles.web.errors import HttpResponse
from bulletin.roles.web.http_channel import StreamingRequest

PERMISSION_SECONDS: Final = 60.0
"""How long a login is trusted before the board is asked again. Those pages poll every second."""

REMEMBERED_LOGINS_MAX: Final = 2000


async def check_read_permission(link: BoardConnection, request: StreamingRequest, user: str) -> HttpResponse:
    """Return the response to a cheap read, which has status 200 if the user may read the board."""
    return await call_operation(link, "channels", request, {"user": user, "leitura": "local", "mine": True})


class Readers:
    """Admits everybody who may read the board.

    :param seconds: returns the monotonic time.
    """

    def __init__(self, link: BoardConnection, watch: BoardWatch, seconds: Callable[[], float]) -> None:
        self._link, self._watch, self._seconds = link, watch, seconds
        self._permitted_until: dict[str | None, float] = {}
        """By token, the least recently checked first."""

    async def refuse_stranger(self, request: StreamingRequest) -> HttpResponse | None:
        """Return the error response for a visitor who may not read the board, or None."""
        user, token = user_and_token(request)
        permitted, now = self._permitted_until, self._seconds()
        if now < permitted.get(token, now) or not await self._watch.is_closed_to_strangers():
            return None
        response = await check_read_permission(self._link, request, user)
        was_permitted = permitted.pop(token, None) is not None
        # A member may go on watching while all servers are down.
        if response.status != 200 and not (response.status >= 500 and was_permitted):
            return response
        if token:  # a server that lags behind may still answer strangers, just after the policy changed
            permitted[token] = now + PERMISSION_SECONDS
            if len(permitted) > REMEMBERED_LOGINS_MAX:
                del permitted[next(iter(permitted))]
        return None
