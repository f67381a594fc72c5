"""The laboratory's paths on the web role, which passes the page's requests on to the supervisor."""

import json
from typing import Any, Final

from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.error import ConnectError, ConnectionClosed

from bulletin.core.errors import N_, Code, Refusal
from bulletin.core.limits import MIB
from bulletin.monitoring.http_client import send_request
from bulletin.roles.laboratory.probe import Session
from bulletin.roles.web.api import query_fields
from bulletin.roles.web.errors import HttpError, HttpResponse, error_response
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.roles.web.routes import Route
from bulletin.roles.web.service import Web

TIMEOUT_SECONDS: Final = 4.0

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
        self.routes = {
            "/api/laboratory": Route(("GET",), self._watch),
            "/api/laboratory/faults": Route(("POST",), self._set_fault),
        }

    async def _watch(self, request: StreamingRequest) -> HttpResponse:
        query = dict(query_fields(request))
        has_secret = self._session.is_secret(request.getHeader("laboratory-secret"))
        refusal = None if has_secret else await self._web.readers.refuse_stranger(request)
        if refusal is not None:
            return refusal
        after = query.get("after", "0")
        if not (after.isdecimal() and len(after) < 17):
            raise Refusal(Code.INVALID_FIELD, "after")
        groups = query.get("groups", "").split(",")
        return await self._ask_supervisor({"after": int(after), "groups": groups, "controls": has_secret})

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
        except ConnectError, ConnectionClosed, DeferredTimeoutError:
            raise Refusal(Code.OVERLOADED) from None
        if response.status != 200:
            raise Refusal(Code.MALFORMED)
        return HttpResponse(200, response.body.encode())
