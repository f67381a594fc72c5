"""Remembers who is online while that may not be published. The servers tell each other instead."""

from collections import OrderedDict
from collections.abc import Iterable
from itertools import islice, takewhile
from typing import Final

from bulletin.core.clocks import Instant
from bulletin.core.operations.feed import ONLINE_MAX


class UnpublishedPresence:
    """The latest announcement of each user. It is lost at a restart, and clients repeat it."""

    def __init__(self) -> None:
        self._announced_at: Final[OrderedDict[str, float]] = OrderedDict()
        self._unshared: Final[dict[str, None]] = {}

    def announce(self, user: str, now: Instant) -> None:
        """Record a client's announcement, which the peers have yet to hear."""
        self._unshared[user] = None
        self.record([user], now)

    def record(self, users: Iterable[str], now: Instant) -> None:
        for user in users:
            self._announced_at[user] = now.monotonic
            self._announced_at.move_to_end(user)
            if len(self._announced_at) > ONLINE_MAX:
                self._announced_at.popitem(last=False)

    def take_unshared(self) -> list[str]:
        users = list(islice(self._unshared, ONLINE_MAX))
        self._unshared.clear()
        return users

    def within(self, seconds: float, now: Instant) -> tuple[str, ...]:
        """Return the users who were announced in the last ``seconds``."""
        times, oldest = self._announced_at, now.monotonic - seconds
        return tuple(takewhile(lambda user: times[user] > oldest, reversed(times)))
