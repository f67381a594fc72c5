"""The laboratory's paths on the web role, which passes the page's requests on to the supervisor."""

import json
from typing import Any, Final

from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.error import ConnectError, ConnectionClosed

from bulletin.core.errors import N_, Code, Refusal
from bulletin.core.limits import MIB
from bulletin.monitoring.http_client import send_request
from bulletin.roles.laboratory.probe import CONNECTIONS_MAX, Session, remember
from bulletin.roles.web.api import call_operation, query_fields
from bulletin.roles.web.cookies import bearer_token, cookie_token
from bulletin.roles.web.errors import HttpError, HttpResponse, error_response
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.roles.web.routes import Route
from bulletin.roles.web.service import Web

TIMEOUT_SECONDS: Final = 4.0

PERMISSION_SECONDS: Final = 60.0
"""How long a login is trusted before the board is asked again. Asking at every poll would fill the diagram."""

WRONG_SECRET: Final = HttpError(
    403,
    Code.FORBIDDEN,
    N_(
        "The buttons need the laboratory's secret. Open the link that the terminal printed at the last start."
    ),
)


class LaboratoryRoutes:
    """Handles the requests of the page ``/laboratory``.

    :param supervisor: the address at which the supervisor answers them.
    """

    def __init__(self, web: Web, session: Session, supervisor: tuple[str, int]) -> None:
        self._web, self._session, self._supervisor = web, session, supervisor
        self._permitted_until: dict[tuple[str, str | None], float] = {}
        self.routes = {
            "/api/laboratory": Route(("GET",), self._watch),
            "/api/laboratory/faults": Route(("POST",), self._set_fault),
        }

    async def _watch(self, request: StreamingRequest) -> HttpResponse:
        query = dict(query_fields(request))
        has_secret = self._session.is_secret(request.getHeader("laboratory-secret"))
        refusal = None if has_secret else await self._refuse_reader(request, query.get("user", ""))
        if refusal is not None:
            return refusal
        after = query.get("after", "0")
        if not (after.isdecimal() and len(after) < 17):
            raise Refusal(Code.INVALID_FIELD, "after")
        groups = query.get("groups", "").split(",")
        return await self._ask_supervisor({"after": int(after), "groups": groups, "controls": has_secret})

    async def _refuse_reader(self, request: StreamingRequest, user: str) -> HttpResponse | None:
        """Return the error response for a visitor who may not read the board, or None."""
        if not self._web.events.requires_login:
            return None
        login, now = (user, cookie_token(request, user) or bearer_token(request)), self._session.now()
        if now >= self._permitted_until.get(login, 0.0):
            fields = {"user": user, "leitura": "local"}
            response = await call_operation(self._web.link, "channels", request, fields)
            # A member may go on watching while all servers are down.
            if response.status != 200 and not (response.status >= 500 and login in self._permitted_until):
                self._permitted_until.pop(login, None)
                return response
            if login[
                1
            ]:  # a server that lags behind may still answer strangers, just after the policy changed
                remember(self._permitted_until, login, now + PERMISSION_SECONDS, CONNECTIONS_MAX)
        return None

    async def _set_fault(self, request: StreamingRequest) -> HttpResponse:
        if not self._session.is_secret(request.getHeader("laboratory-secret")):
            return error_response(request, WRONG_SECRET)
        query = dict(query_fields(request))
        change = {name: query.get(name) for name in ("server", "fault", "on")}
        return await self._ask_supervisor({"change": change})

    async def _ask_supervisor(self, fields: dict[str, Any]) -> HttpResponse:
        body = json.dumps(fields | {"secret": self._session.secret}).encode()
        try:
            response = await send_request(
                self._web.reactor,
                self._supervisor,
                "POST /laboratory",
                TIMEOUT_SECONDS,
                body=body,
                bytes_max=16 * MIB,
            )
        except (ConnectError, ConnectionClosed, DeferredTimeoutError):
            raise Refusal(Code.OVERLOADED) from None
        if response.status != 200:
            raise Refusal(Code.MALFORMED)
        return HttpResponse(200, response.body.encode())
