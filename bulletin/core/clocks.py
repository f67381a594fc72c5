"""Clocks.  None of them asks the operating system for the time: the shells pass it in, as an :class:`Instant`.

``docs/internals/clocks.md`` explains the arithmetic.  Nothing is ordered by physical time: the log gives the order.  Waiting is
measured on ``Instant.monotonic``.
"""

from collections.abc import Collection
from enum import StrEnum
from math import copysign, isfinite
from statistics import median
from typing import Final

from bulletin.core.limits import CLOCK_JUMP_MAX, CLOCK_MAX
from bulletin.core.value import value


@value
class Instant:
    """One moment, as the process that runs the core saw it.

    :param monotonic: seconds on a clock that never goes back; all waiting is measured on it.
    :param wall: seconds since the Unix epoch by this machine's clock, which may be wrong.
    """

    monotonic: float
    wall: float


class LamportClock:
    """A Lamport clock: each event gets a larger value than the events that caused it.

    :param value: where to begin; a server begins at the largest clock in its log.
    """

    __slots__ = ("value",)

    def __init__(self, value: int = 0) -> None:
        self.value = value

    def tick(self) -> int:
        """The value for a new event.  Call this before sending a message, which carries the value."""
        self.value += 1
        return self.value

    def receive(self, clock: int | None) -> None:
        """Merge the clock of a received message: keep the larger one.

        None (the message had no valid clock) is ignored.  So is a clock more than
        :data:`~bulletin.core.limits.CLOCK_JUMP_MAX` above this one: a single message with the largest legal clock would
        spread to every process for ever, and all would refuse the next value.  A clock above half the largest one is
        ignored, too, so that there is always room to count on, even if somebody raises the clock in small steps.
        """
        if clock is not None and self.value < clock <= min(self.value + CLOCK_JUMP_MAX, CLOCK_MAX // 2):
            self.value = clock

    def restore(self, value: int) -> None:
        """Continue from a clock that this process had before (in the log or the tables).  Never goes back; jumps as far as needed."""
        self.value = max(self.value, value)

    def join(self, clock: int | None) -> None:
        """Take over the clock of a running board, however far it is ahead.

        After an hour, a board is further ahead of a new process than :meth:`receive` accepts, so the process would
        never catch up.  Only a clock above half the largest one is ignored.
        """
        if clock is not None and clock <= CLOCK_MAX // 2:
            self.restore(clock)


ROUND_SECONDS: Final = 2.0
"""Seconds from one round to the next, unless a server asks for one sooner."""

GAMMA: Final = 0.1
"""Clocks that differ by at most this many seconds agree."""


class Standing(StrEnum):
    """The result of a round for one clock."""

    COUNTED = "conta"
    """It agrees with the board's time."""
    OUTLIER = "fora"
    """It does not agree with the board's time."""
    SLOW = "lento"
    """There was no answer in time."""
    SILENT = "calado"
    """The server is not there."""


def agreeing(clocks: Collection[float]) -> list[float]:
    """The largest group of clocks that agree.  Of several, the one that is nearest to 0, the clock of the process that asks."""
    groups = [[clock for clock in clocks if first <= clock <= first + GAMMA] for first in clocks]
    return max(groups, key=lambda group: (len(group), -abs(median(group))), default=[])


SLEW: Final = 0.9
"""How much faster or slower a clock runs while it is being corrected."""

FAR_OFF: Final = 1.0
"""A clock that is behind by more seconds is set forward at once."""

STEER: Final = 200e-6
"""How fast the reference may change the board's time: enough for the largest drift of its own machine."""

DRIFT_BOUND: Final = 400e-6 + STEER
"""How fast a clock can depart from the board's time: both machines drift by up to 200 ppm."""

FREE_AFTER: Final = 5 * ROUND_SECONDS
"""Seconds without a measurement after which a clock runs free."""

SECONDS_MAX: Final = 1e11
"""Times further from the epoch than this are refused."""


class State(StrEnum):
    """How far a clock can be trusted."""

    NEVER = "nunca"
    """It was never compared with the board's time."""
    IN_STEP = "em_passo"
    """It takes part in the rounds."""
    FREE = "livre"
    """There was no round lately."""


@value
class Measured:
    """The board's time, as a round measured it.

    :param at: when, in this process's monotonic seconds.
    :param error: the largest error of that.
    :param source: measurements from different sources can't be compared.
    """

    at: float
    time: float
    error: float
    source: int = 0


class CorrectedClock:
    """A clock that follows the board's time.  Once it is in use, it never goes back.

    :param offset: makes the clock wrong by this many seconds, to try the synchronization.
    :param drift_ppm: makes it gain this many microseconds a second, to try the same.
    """

    def __init__(self, now: Instant, offset: float = 0.0, drift_ppm: float = 0.0) -> None:
        self._speed = max(1e-3, 1.0 + drift_ppm * 1e-6)
        self._anchor = now.monotonic
        self._time = now.wall + offset
        self._left = 0.0
        self._in_use = False
        self._known: Measured | None = None
        self._heard_at: float | None = None
        self.steps = 0
        """How often it jumped."""
        self.stepped = 0.0
        """The sum of the jumps, in seconds."""
        self.jumped_at = now.monotonic
        """When it started or last jumped, in monotonic seconds."""

    def read(self, now: Instant) -> float:
        """The time, in seconds since the epoch."""
        elapsed = (now.monotonic - self._anchor) * self._speed
        corrected = elapsed + self._left
        # Neither of the two ever falls, so the result doesn't either, not even by rounding.
        if self._left < 0.0:
            return self._time + max(elapsed * (1.0 - SLEW), corrected)
        return self._time + min(elapsed * (1.0 + SLEW), corrected)

    def left(self, now: Instant) -> float:
        """Seconds that are still to be corrected."""
        left = abs(self._left) - SLEW * (now.monotonic - self._anchor) * self._speed
        return copysign(left, self._left) if left > 0.0 else 0.0

    def goal(self, now: Instant) -> float:
        """The time with the whole correction applied at once."""
        return self.read(now) + self.left(now)

    def bound(self, now: Instant) -> float | None:
        """How far the clock can be from the board's time, in seconds; None if it was never compared."""
        known = self._known
        if known is None:
            return None
        return known.error + DRIFT_BOUND * max(0.0, now.monotonic - known.at) + abs(self.left(now))

    def state(self, now: Instant) -> State:
        """How far the clock can be trusted."""
        if self._heard_at is None:
            return State.NEVER
        return State.FREE if now.monotonic - self._heard_at >= FREE_AFTER else State.IN_STEP

    def correction(self, now: Instant) -> float:
        """How far the clock is ahead of the machine's own."""
        return self.read(now) - now.wall

    def fix(self) -> None:
        """Note that the clock is in use: from now on, it must not jump back."""
        self._in_use = True

    def adjust(self, found: Measured, now: Instant) -> bool:
        """Correct the clock by a measurement.

        :returns: False if the measurement was ignored: the last one is more exact, and does not contradict it.
        :raises ValueError: the time is out of range.
        """
        difference = found.time + (now.monotonic - found.at) * self._speed - self.read(now)
        if not (isfinite(difference) and abs(found.time) <= SECONDS_MAX and found.error >= 0.0):
            raise ValueError("the board's time is out of range")
        self._heard_at = now.monotonic
        known = self._known
        if known is not None and known.source == found.source:
            old, new = (each.error + DRIFT_BOUND * (now.monotonic - each.at) for each in (known, found))
            if old <= new and abs(difference - self.left(now)) <= old + new:
                return False
        self._known = found
        self._correct(difference, now)
        return True

    def steer(self, seconds: float, now: Instant) -> None:
        """Move :meth:`goal` by this many seconds."""
        self._heard_at = now.monotonic
        self._correct(self.left(now) + seconds, now)

    def _correct(self, difference: float, now: Instant) -> None:
        time = self.read(now)
        if self._in_use and difference <= FAR_OFF:
            self._left = difference
        else:
            self._left = 0.0
            time += difference
            self.steps += 1
            self.stepped += difference
            self.jumped_at = now.monotonic
            self._in_use = True
        self._anchor, self._time = now.monotonic, time
