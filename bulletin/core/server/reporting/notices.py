"""Queues and rate-limits log messages for the operator."""

from typing import Final

import attrs

from bulletin.core.clocks import Instant

NOTICE_INTERVAL_SECONDS: Final = 60.0
"""The minimum interval between two notices of the same kind."""


@attrs.frozen
class Notice:
    """A message for the operator's log.

    :param urgent: whether the operator must take action.
    """

    text: str
    urgent: bool = False


class Notices:
    """Collects notices until the end of the reactor turn. Their kinds are constants and never come from input, so memory use is bounded."""

    def __init__(self) -> None:
        self._queued_at: dict[str, float] = {}
        self._queue: list[Notice] = []

    def add(self, text: str, *, urgent: bool = False) -> None:
        """Queue a notice about a one-time event."""
        self._queue.append(Notice(text, urgent))

    def add_rate_limited(self, kind: str, text: str, now: Instant, *, urgent: bool = False) -> None:
        """Queue a notice about a lasting or recurring condition, at most once a minute for each kind."""
        if now.monotonic - self._queued_at.get(kind, float("-inf")) >= NOTICE_INTERVAL_SECONDS:
            self._queued_at[kind] = now.monotonic
            self.add(text, urgent=urgent)

    def drain(self) -> tuple[Notice, ...]:
        """Return and clear the queued notices."""
        notices, self._queue = self._queue, []
        return tuple(notices)
