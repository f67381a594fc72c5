"""Group commit: delays small writes briefly, so that they share a log entry and its fsyncs.

Writes wait only after those of different accounts have overlapped, so a sequential script never waits,
however many accounts it uses. Replies follow the commit, as always.

A write waits at most once. In a web role, the group also shares the wake-ups of the broker and the servers.
The leader groups the writes of all other clients.
"""

from collections import deque
from collections.abc import Callable, Container
from math import inf
from typing import Final

CONTENTION_SECONDS: Final = 1.0
"""Small writes wait for this long after the last overlap."""

LOOP_SECONDS: Final = 0.1
"""A sender who is back this soon is in a loop, such as "mark all as read". Its waits would add up."""

PENDING_MAX: Final = 32
"""This many unanswered writes share commits well enough. More waiting would only cap the throughput."""

CallLater = Callable[[float, Callable[[], None]], Callable[[], object]]
"""Schedules a function after some seconds, and returns a function that cancels the call."""


class GroupCommit[W]:
    """The writes that wait for each other.

    :param unanswered: a live view of the ids of the requests in progress.
    :param on_due: is called when the waiting writes must be taken with `release`.
    """

    def __init__(self, unanswered: Container[object], later: CallLater, on_due: Callable[[], None]) -> None:
        self._unanswered, self._later, self._on_due = unanswered, later, on_due
        self._waiting: list[W] = []
        self._recent_ids: Final[deque[object]] = deque(maxlen=PENDING_MAX)
        self._waiting_senders: Final[set[str]] = set()
        self._released_at: dict[str, float] = {}
        """When the recent senders' last small writes were started."""
        self._last_sender = ""
        self._contended_until, self._due_at = -inf, inf
        self._cancel_timer: Callable[[], object] | None = None

    def submit(self, request: W, id_: object, sender: str, delay: float, now: float) -> list[W]:
        """Return the writes to start now, in order of arrival. One that can't wait takes the others along."""
        if not (delay or self._waiting):
            return [request]
        self._waiting.append(request)
        if not delay or not self._observe(id_, sender, now):
            return self.release(now)
        if now + delay < self._due_at:
            self.stop_timer()
            self._due_at, self._cancel_timer = now + delay, self._later(delay, self._on_due)
        return []

    def release(self, now: float) -> list[W]:
        """Remove and return all waiting writes."""
        self.stop_timer()
        if self._waiting_senders:
            recent = {sender: at for sender, at in self._released_at.items() if now - at < LOOP_SECONDS}
            self._released_at = recent | dict.fromkeys(self._waiting_senders, now)
            self._waiting_senders.clear()
        waiting, self._waiting = self._waiting, []
        return waiting

    def _observe(self, id_: object, sender: str, now: float) -> bool:
        """Record a small write, and return whether waiting is likely to pay."""
        recent = self._recent_ids
        if recent and sender != self._last_sender and recent[-1] in self._unanswered:
            self._contended_until = now + CONTENTION_SECONDS
        self._last_sender = sender
        recent.append(id_)
        is_saturated = len(recent) == PENDING_MAX and recent[0] in self._unanswered
        is_looping = now - self._released_at.get(sender, -inf) < LOOP_SECONDS
        if not is_saturated:
            self._waiting_senders.add(sender)
        return now < self._contended_until and not (is_saturated or is_looping)

    def stop_timer(self) -> None:
        if self._cancel_timer is not None:
            self._cancel_timer()
            self._due_at, self._cancel_timer = inf, None
