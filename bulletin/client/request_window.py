"""Limits how many requests of one kind a connection has in flight.

The web role asks for many users at once. If their chunks queue up on a slow link, or their large replies in the web role
itself, they are resent and time out, and all the work goes into requests that nobody waits for any more.
"""

from collections import Counter
from collections.abc import Callable
from functools import partial
from math import inf
from typing import Final

from twisted.internet.defer import Deferred

from bulletin.core.fair_queue import FairQueue
from bulletin.core.wire.pacing import CLIENT_CHUNK_SECONDS_MAX

CHUNKS_MIN: Final = 3
CHUNKS_MAX: Final = 12

CPU_SECONDS_MAX: Final = 0.5
"""A read is slow if this process has used this much CPU time during it."""

CHUNK_WAIT_SECONDS: Final = 30.0
"""How long a chunk may wait for a place. A refusal would fail the whole file of a ``PUT``."""

DISTANT_CHUNK_SECONDS_MAX: Final = 2.0
"""A slower chunk is close to timing out, however distant the store is."""

HOGGED_PLACES: Final = 8
"""If clients hold this many places each, as when the rate limit delays them, another gets an extra one."""

SLOWDOWN_MAX: Final = 1.25
"""A full link exceeds this factor with one more chunk than `CHUNKS_MIN`."""


class RequestWindow:
    """A semaphore that widens while requests are answered quickly, and narrows when they are not.

    :param clock: measures how long a request takes, in seconds.
    :param wait_seconds: how long a request may wait for a place.
    :param least_clients: this many clients get a place at once, however narrow the window is.
    """

    def __init__(
        self,
        clock: Callable[[], float],
        wait_seconds: float,
        least: int = CHUNKS_MIN,
        first: int = CHUNKS_MIN,
        most: int = CHUNKS_MAX,
        least_clients: int = 0,
    ) -> None:
        self.clock: Final = clock
        self.wait_seconds: Final = wait_seconds
        self._least: Final = least
        self._most: Final = most
        self._least_clients: Final = least_clients
        self._size = float(first)
        self._in_flight = 0
        self._holders: Counter[str | None] = Counter()
        self._is_admitting = False
        self._waiting: Final = FairQueue[Deferred[None]]()

    def acquire(self, client: str | None = None) -> Deferred[None]:
        """Wait for a place. Clients take turns. The wait can be cancelled."""
        turn: Deferred[None] = Deferred(partial(self._dequeue, client))
        turn.addCallback(lambda _: self._holders.update([client]))
        clients = max(self._least_clients, self._size // HOGGED_PLACES)
        if client not in self._holders and len(self._holders) < clients:
            self._in_flight += 1
            turn.callback(None)
            return turn
        self._waiting.append(turn, client)
        self._admit()
        return turn

    def release(self, seconds: float, client: str | None = None) -> None:
        """Free the place of a request that took this long."""
        self._holders -= Counter([client])
        self._in_flight -= 1
        if self._is_slow(seconds):
            self._size = max(self._least, self._size / 2)
        elif self._waiting:
            self._size = min(self._most, self._size + 1 / self._size)
        self._admit()

    def _is_slow(self, seconds: float) -> bool:
        return seconds > CPU_SECONDS_MAX

    def _dequeue(self, client: str | None, turn: Deferred[None]) -> None:
        self._waiting.remove(lambda each: each is turn, client)

    def _admit(self) -> None:
        if self._is_admitting:  # A request that is refused locally releases its place within its callback.
            return
        self._is_admitting = True
        while self._waiting and self._in_flight < int(self._size):
            self._in_flight += 1
            self._waiting.popleft().callback(None)
        self._is_admitting = False


class UploadWindow(RequestWindow):
    """Also widens for slow chunks, as long as that doesn't make them slower.

    That tells a distant store, which needs many chunks in flight, from a full link, where they would delay posts.
    """

    def __init__(self, clock: Callable[[], float]) -> None:
        super().__init__(clock, CHUNK_WAIT_SECONDS)
        self._baseline = 0.0
        """The moving average of a chunk's seconds while the window is at its narrowest.

        Faster chunks always count, so that an outage is soon forgotten.
        """
        self._wide_at = -inf

    def release(self, seconds: float, client: str | None = None) -> None:
        now = self.clock()
        if self._in_flight > CHUNKS_MIN:
            self._wide_at = now
        if now - seconds >= self._wide_at or seconds < self._baseline:
            self._baseline += (seconds - self._baseline) / 4
        super().release(seconds, client)

    def _is_slow(self, seconds: float) -> bool:
        tolerated = min(DISTANT_CHUNK_SECONDS_MAX, SLOWDOWN_MAX * self._baseline)
        return seconds > max(CLIENT_CHUNK_SECONDS_MAX, tolerated)
