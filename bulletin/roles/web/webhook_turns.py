"""Makes webhooks take turns, so that one's burst holds up neither the others nor the people on the page."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from math import inf
from typing import Final

import attrs

from bulletin.client.request_window import RequestWindow
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import KIB, MIB

BACKLOG_BYTES_MAX: Final = 64 * MIB
"""The memory that the requests in one `Turns` may hold, including those that wait.

Once it is used up, only the webhooks that hold at least an equal share of it are refused.
"""

REQUEST_OVERHEAD_BYTES: Final = 32 * KIB
"""The memory that is charged for each request in addition to its body.

It also bounds the number of waiting requests, so that most connections stay free for the page.
"""


def _semaphore(places: int) -> RequestWindow:
    # Twisted's own semaphore overflows the stack if many waiting requests fail at once.
    return RequestWindow(lambda: 0.0, inf, places, places, places)


@attrs.define
class _Backlog:
    """The requests of one webhook that have their turn or wait for it."""

    places: RequestWindow
    held_bytes: int = 0


class Turns:
    """Limits how many requests are in one step of their processing. The others wait in their order.

    :param places_each: the limit for one webhook.
    :param places_total: the limit for all together, if there is one.
    """

    def __init__(self, places_each: int, places_total: int | None = None) -> None:
        self._places_each: Final = places_each
        self._shared: Final = [] if places_total is None else [_semaphore(places_total)]
        self._backlogs: Final[dict[str, _Backlog]] = {}
        self._held_bytes = 0

    @asynccontextmanager
    async def take(self, webhook: str, size: int) -> AsyncIterator[None]:
        """Wait for a request's turn.

        :param size: the bytes that the request holds while it waits.
        :raises Refusal: the webhook has too many requests waiting.
        """
        size += REQUEST_OVERHEAD_BYTES
        backlog = self._backlogs.setdefault(webhook, _Backlog(_semaphore(self._places_each)))
        share = BACKLOG_BYTES_MAX / len(self._backlogs)
        if self._held_bytes >= BACKLOG_BYTES_MAX and backlog.held_bytes >= share:
            raise Refusal(Code.OVERLOADED)
        backlog.held_bytes += size
        self._held_bytes += size
        taken: list[RequestWindow] = []
        try:
            for places in backlog.places, *self._shared:
                await places.acquire()
                taken.append(places)
            yield
        finally:
            backlog.held_bytes -= size
            self._held_bytes -= size
            if not backlog.held_bytes:
                del self._backlogs[webhook]
            for places in reversed(taken):
                places.release(0.0)
