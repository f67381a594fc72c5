"""Bounds the memory that the large bodies of webhook requests take together."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from math import inf
from typing import Final

from twisted.internet.defer import CancelledError

from bulletin.client.request_window import RequestWindow
from bulletin.core.errors import Code, Refusal
from bulletin.roles.web.body import BUFFER_BYTES

PLACES: Final = 4
"""How many large bodies are read and converted at once. Decoded, a body may take ten times its size."""

WAITING_MAX: Final = 256
"""Each waiting request holds a full buffer."""


class LargeBodies:
    """Lets webhooks take turns. The rest of a waiting request's body stays with its sender."""

    def __init__(self) -> None:
        # Further webhooks get one place each, so that one slow sender doesn't hold up the others.
        self._window: Final = RequestWindow(
            lambda: 0.0, inf, PLACES, PLACES, PLACES, least_clients=2 * PLACES
        )
        self._waiting = 0

    @asynccontextmanager
    async def place(self, webhook: str, length: int | None) -> AsyncIterator[None]:
        """Wait until a body may be read. One that fits into the connection's buffer never waits.

        :param length: None if it is unknown.
        :raises Refusal: too many requests are waiting.
        """
        if length is not None and length <= BUFFER_BYTES:
            yield
            return
        turn = self._window.acquire(webhook)
        if not turn.called and self._waiting >= WAITING_MAX:
            turn.addErrback(lambda failure: failure.trap(CancelledError)).cancel()
            raise Refusal(Code.OVERLOADED)
        self._waiting += 1
        try:
            await turn
        finally:
            self._waiting -= 1
        try:
            yield
        finally:
            self._window.release(0.0, webhook)
