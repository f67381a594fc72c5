"""Limits how many chunks of files one connection has in flight, across all its uploads.

The web role uploads for many users at once. If their chunks queue up on a slow link for more than a second, the
broker sends them again, and the duplicates keep all of them from arriving in time.
"""

from collections import deque
from typing import Final

from twisted.internet.defer import Deferred

from bulletin.core.wire.pacing import CLIENT_CHUNK_SECONDS_MAX

CHUNKS_MIN: Final = 3
CHUNKS_MAX: Final = 12


class UploadWindow:
    """A semaphore that widens while chunks are answered quickly, and narrows when they are not."""

    def __init__(self) -> None:
        self._size = float(CHUNKS_MIN)
        self._in_flight = 0
        self._waiting: Final[deque[Deferred[None]]] = deque()

    def acquire(self) -> Deferred[None]:
        """Wait for a place, in order of arrival. The wait can be cancelled."""
        turn: Deferred[None] = Deferred(self._waiting.remove)
        self._waiting.append(turn)
        self._admit()
        return turn

    def release(self, seconds: float) -> None:
        """Free the place of a chunk that took this long."""
        self._in_flight -= 1
        if seconds > CLIENT_CHUNK_SECONDS_MAX:
            self._size = max(CHUNKS_MIN, self._size / 2)
        elif self._waiting:
            self._size = min(CHUNKS_MAX, self._size + 1 / self._size)
        self._admit()

    def _admit(self) -> None:
        while self._waiting and self._in_flight < int(self._size):
            self._in_flight += 1
            self._waiting.popleft().callback(None)
