"""Limits the reads that event streams make on their own. One post may wake thousands of streams."""

from time import monotonic
from typing import Final

from bulletin.client.connection import AnyResult, BoardConnection, NoAnswer
from bulletin.client.request_window import RequestWindow
from bulletin.core.operations.table import Query
from bulletin.roles.web.streams import EventStream

READS_MAX: Final = 3
"""So few reads in flight hardly delay visitors' requests. A stream that waits gets more posts in one read."""


class StreamReads:
    """Lets accounts take turns. Each stream has at most one read waiting, so the queue is bounded."""

    def __init__(self, link: BoardConnection) -> None:
        self._link: Final = link
        self._window: Final = RequestWindow(monotonic, float("inf"), READS_MAX, READS_MAX, READS_MAX)

    async def ask(
        self, stream: EventStream, query: Query, expected: type[AnyResult], token: str | None
    ) -> AnyResult:
        await self._window.acquire(stream.account)
        try:
            if not stream.is_open:
                raise NoAnswer(write=False)
            return await self._link.ask(query, expected, token=token, retries_overload=False)
        finally:
            self._window.release(0.0, stream.account)
