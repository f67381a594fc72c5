"""Limits the reads that event streams make on their own. One post may wake thousands of streams."""

from time import monotonic
from typing import Any, Final

from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from bulletin.client.connection import BoardConnection, NoAnswer
from bulletin.client.request_window import RequestWindow
from bulletin.core.operations.replies import Reply
from bulletin.core.operations.table import Query
from bulletin.roles.web.streams import EventStream

READS_MAX: Final = 3
"""So few reads in flight hardly delay visitors' requests. A stream that waits gets more posts in one read."""

_Waiting = list[tuple[EventStream, Deferred[Any]]]


class StreamReads:
    """Lets accounts take turns. Each stream has at most one read waiting, so the queue is bounded.

    Equal reads that wait for their turn share it. So a crowd without tokens costs no more than a few streams.
    """

    def __init__(self, link: BoardConnection) -> None:
        self._link: Final = link
        self._window: Final = RequestWindow(monotonic, float("inf"), READS_MAX, READS_MAX, READS_MAX)
        self._waiting: Final[dict[tuple[Query, str | None], _Waiting]] = {}

    async def ask[R: Reply](self, stream: EventStream, query: Query[R], token: str | None) -> R:
        answer: Deferred[R] = Deferred()
        waiting = self._waiting.setdefault((query, token), [])
        waiting.append((stream, answer))
        if len(waiting) == 1:
            Deferred.fromCoroutine(self._read(stream.account, query, token))
        return await answer

    async def _read[R: Reply](self, account: str, query: Query[R], token: str | None) -> None:
        await self._window.acquire(account)
        # A read that has been sent may be older than what a later stream has heard of.
        waiting = self._waiting.pop((query, token))
        outcome: R | Failure
        try:
            if not any(stream.is_open for stream, _ in waiting):
                raise NoAnswer(write=False)
            outcome = await self._link.ask(query, token=token, retries_overload=False)
        except Exception:  # noqa: BLE001 - raised in each stream
            outcome = Failure()
        self._window.release(0.0, account)
        for _, answer in waiting:
            answer.callback(outcome)
