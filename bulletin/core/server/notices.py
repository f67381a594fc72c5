"""Rate-limited log messages for the operator."""

from typing import Final

import attrs

from bulletin.core.clocks import Instant

REMIND_SECONDS: Final = 60.0
"""Seconds between two notices of the same kind."""


@attrs.frozen
class Event:
    """Something that an operator may want to read in the log: one sentence, already rate-limited.

    :param urgent: whether somebody has to do something.
    """

    text: str
    urgent: bool = False


class Notices:
    """Gathers events.  Their kinds are constants in the code and never come from messages, so there are few."""

    def __init__(self) -> None:
        self._said_at: dict[str, float] = {}
        self._waiting: list[Event] = []

    def say(self, text: str, *, urgent: bool = False) -> None:
        """Say something that does not repeat itself."""
        self._waiting.append(Event(text, urgent))

    def remind(self, kind: str, text: str, now: Instant, *, urgent: bool = False) -> None:
        """Say something that lasts, or comes again and again: at once, then each minute."""
        if now.monotonic - self._said_at.get(kind, float("-inf")) >= REMIND_SECONDS:
            self._said_at[kind] = now.monotonic
            self.say(text, urgent=urgent)

    def take(self) -> tuple[Event, ...]:
        """The events since the last call."""
        taken, self._waiting = self._waiting, []
        return tuple(taken)
