"""Serves ``/api/people``. Pages that load a long list at the same time, as below level 20, share one read."""

from typing import Final

from twisted.internet.defer import Deferred

from bulletin.client.connection import BoardConnection
from bulletin.core.limits import KIB
from bulletin.roles.web.api import call_operation, query_fields
from bulletin.roles.web.compression import compressed
from bulletin.roles.web.errors import HttpResponse
from bulletin.roles.web.http_channel import StreamingRequest

LONG_LIST_BYTES: Final = 32 * KIB
"""About 75 people. A list of 1,000 costs as much as a hundred ordinary requests."""

BATCH_SECONDS: Final = 0.25
"""How long a read of a long list waits for further requests to share it."""


class PeopleList:
    """Reads the list of people, which is the same for everybody who may read it.

    A shared read starts after all its requests have arrived, so it is as fresh as separate reads would be.
    """

    def __init__(self, link: BoardConnection) -> None:
        self._link = link
        self._is_long = False
        self._batches: dict[str, list[Deferred[HttpResponse | None]]] = {}
        """The requests that wait for another one's read, by their ``since``."""

    async def serve(self, request: StreamingRequest) -> HttpResponse:
        fields = dict(query_fields(request)) if request.method == b"GET" else {}
        if "user" not in fields or not fields.keys() <= {"user", "since"}:
            response = await self._read(request)
        elif self._is_long:
            response = await self._read_shared(request, fields["user"], fields.get("since", ""))
        else:
            response = await self._read(request)
            self._is_long |= len(response.body) > LONG_LIST_BYTES
        return compressed(request, response)

    async def _read(self, request: StreamingRequest) -> HttpResponse:
        return await call_operation(self._link, "people", request)

    async def _read_shared(self, request: StreamingRequest, user: str, since: str) -> HttpResponse:
        # The servers decide who may read the list: asking for one entry of it needs the same permission.
        response: HttpResponse | None
        response = await call_operation(self._link, "people", request, {"user": user, "which": user})
        if response.status == 200:
            if since not in self._batches:
                return await self._lead_batch(request, since)
            shared: Deferred[HttpResponse | None] = Deferred()
            self._batches[since].append(shared)
            response = await shared
        if response is not None and (response.status == 200 or response.status >= 500):
            return response
        return await self._read(request)  # a refusal may be about another user, or about ``which``

    async def _lead_batch(self, request: StreamingRequest, since: str) -> HttpResponse:
        self._batches[since] = []
        await self._link.sleep(BATCH_SECONDS)
        waiting, response = self._batches.pop(since), None
        try:
            response = await self._read(request)
        finally:
            for shared in waiting:
                shared.callback(response)
        return response
