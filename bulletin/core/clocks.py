"""Logical and physical clocks. None of them reads the system time: callers pass in an :class:`Instant`.

``docs/internals/clocks.md`` explains the arithmetic. Nothing is ordered by physical time, because the log defines the
order. Timeouts are measured on ``Instant.monotonic``.
"""

from collections.abc import Collection
from enum import StrEnum
from math import copysign, isfinite
from statistics import median
from typing import Final

from bulletin.core.limits import CLOCK_JUMP_MAX, CLOCK_MAX
from bulletin.core.value_class import value


@value
class Instant:
    """A point in time, as read from this machine's two clocks.

    :param monotonic: seconds on a clock that never goes back, for measuring timeouts. It starts at boot.
    :param wall: seconds since the Unix epoch on the wall clock, which may be wrong.
    """

    monotonic: float
    wall: float


class LamportClock:
    """A Lamport clock: each event gets a larger value than the events that caused it.

    :param value: the initial value. A server starts at the largest clock in its log.
    """

    __slots__ = ("value",)

    def __init__(self, value: int = 0) -> None:
        self.value = value

    def tick(self) -> int:
        """Advance the clock and return its value. Call this to stamp each outgoing message."""
        self.value += 1
        return self.value

    def receive(self, clock: int | None) -> None:
        """Merge the clock of a received message by keeping the larger value.

        Three kinds of values are ignored:

        - None, which means that the message had no valid clock.
        - A clock more than :data:`~bulletin.core.limits.CLOCK_JUMP_MAX` ahead. Otherwise one message with the
          largest legal clock would spread to every process, and all of them would refuse the next value.
        - A clock above half the maximum, so that there is always room to count, even if an attacker raises
          the clock in small steps.
        """
        if clock is not None and self.value < clock <= min(self.value + CLOCK_JUMP_MAX, CLOCK_MAX // 2):
            self.value = clock

    def restore(self, value: int) -> None:
        """Advance the clock to a value read from this process's own disk, unless it is already higher.

        Unlike :meth:`receive`, this accepts a jump of any size.
        """
        self.value = max(self.value, value)

    def join(self, clock: int | None) -> None:
        """Advance to the Lamport clock of a running cluster, however far ahead it is.

        :meth:`receive` ignores large jumps. After an hour, a cluster is so far ahead that a new process could
        never catch up that way. This method ignores only None and values above ``CLOCK_MAX // 2``.
        """
        if clock is not None and clock <= CLOCK_MAX // 2:
            self.restore(clock)


ROUND_SECONDS: Final = 2.0
"""Interval between rounds of clock synchronization, unless a server requests one sooner."""

AGREEMENT_SECONDS: Final = 0.1
"""Two clocks agree if they differ by at most this much."""


class RoundResult(StrEnum):
    """The result of a synchronization round for one clock."""

    COUNTED = "conta"
    """The clock agrees with the board's time."""
    OUTLIER = "fora"
    """The clock does not agree with the board's time."""
    SLOW = "lento"
    """The server did not answer the probe in time."""
    SILENT = "calado"
    """The server is not sending heartbeats."""


def largest_agreeing_group(clocks: Collection[float]) -> list[float]:
    """Return the largest group of clocks that agree. A tie goes to the group nearest to 0, the local clock."""
    groups = [[clock for clock in clocks if first <= clock <= first + AGREEMENT_SECONDS] for first in clocks]
    return max(groups, key=lambda group: (len(group), -abs(median(group))), default=[])


SLEW_RATE: Final = 0.9
"""How much a clock's speed changes during a gradual correction: 0.9 means 90% faster or slower."""

STEP_THRESHOLD_SECONDS: Final = 1.0
"""A clock that is behind by more than this is stepped forward instead of slewed."""

LARGE_JUMP_SECONDS: Final = 4 * 86_400.0
JUMP_DELAY_SECONDS: Final = 3600.0
"""The board's time follows a forward jump above `LARGE_JUMP_SECONDS` only once it has lasted this long.

Clocks never step back, and a wrong date ends logins at once. A virtual machine that was paused for a weekend
stays below the threshold.
"""

BOOT_SECONDS: Final = 600.0
BOOT_JUMP_SECONDS_MAX: Final = 100 * 86_400.0
"""A jump of up to this size is followed at once within `BOOT_SECONDS` of the machine's boot.

A machine without a hardware clock boots with the date of its shutdown, until NTP corrects it. Posts that got
that date would expire early. A board that had started a moment later would believe the new date too.
"""

FIRST_SLEW_SECONDS_MAX: Final = 7200.0
"""A clock that is further ahead at its first measurement is stepped back, even if it is in use.

Its machine has booted with a wrong date. Slewing could take months, and misdate every post meanwhile.
"""

STEER_RATE_MAX: Final = 200e-6
"""Maximum rate, in seconds per second, at which the reference service gradually adjusts the board's time.

This rate is enough to compensate for the clock drift of the machine on which the reference runs.
"""

DRIFT_RATE_MAX: Final = 400e-6 + STEER_RATE_MAX
"""Maximum rate, in seconds per second, at which a server's clock diverges from the board's time.

The server's machine and the reference's machine each drift by up to 200 ppm, and the reference's own
adjustments add ``STEER_RATE_MAX``.
"""

FREE_RUNNING_AFTER_SECONDS: Final = 5 * ROUND_SECONDS
"""A clock counts as free-running after this long without a measurement."""

SECONDS_MAX: Final = 1e11
"""Times further from the epoch than this are refused."""


class SyncState(StrEnum):
    """The synchronization state of a clock."""

    NEVER = "nunca"
    """The clock has never been compared with the board's time."""
    IN_STEP = "em_passo"
    """The clock is synchronized: it has recently taken part in a synchronization round."""
    FREE = "livre"
    """The clock is free-running: there has been no recent round."""


@value
class Measurement:
    """A measurement of the board's time, from one clock synchronization round.

    :param at: when it was measured, in this process's monotonic seconds.
    :param error: the maximum error of ``time``.
    :param source: an id that changes when the reference restarts or the board's time jumps. Only measurements
        with the same id can be compared.
    """

    at: float
    time: float
    error: float
    source: int = 0


class CorrectedClock:
    """A clock that follows the board's time. Once in use, it never goes back, except for :data:`FIRST_SLEW_SECONDS_MAX`.

    :param offset: an artificial error in seconds, for experiments with the synchronization.
    :param drift_ppm: an artificial drift in microseconds per second, for the same purpose.
    """

    def __init__(self, now: Instant, offset: float = 0.0, drift_ppm: float = 0.0) -> None:
        self._speed = max(1e-3, 1.0 + drift_ppm * 1e-6)
        self._anchor = now.monotonic
        self._time = now.wall + offset
        self._remaining = 0.0
        self._in_use = False
        self._measurement: Measurement | None = None
        self._heard_at: float | None = None
        self.steps = 0
        """The number of times that the clock was stepped."""
        self.stepped = 0.0
        """The total seconds by which the clock was corrected in jumps, as opposed to gradually."""
        self.jumped_at = now.monotonic
        """When the clock started or was last stepped, in monotonic seconds."""

    def read(self, now: Instant) -> float:
        """Return the time, in seconds since the epoch."""
        elapsed = (now.monotonic - self._anchor) * self._speed
        corrected = elapsed + self._remaining
        # Neither argument ever decreases, so the result doesn't either, not even through rounding.
        if self._remaining < 0.0:
            return self._time + max(elapsed * (1.0 - SLEW_RATE), corrected)
        return self._time + min(elapsed * (1.0 + SLEW_RATE), corrected)

    def remaining_correction(self, now: Instant) -> float:
        """Return the correction that has yet to be applied, in seconds."""
        remaining = abs(self._remaining) - SLEW_RATE * (now.monotonic - self._anchor) * self._speed
        return copysign(remaining, self._remaining) if remaining > 0.0 else 0.0

    def target(self, now: Instant) -> float:
        """Return the time that the clock would show if its pending gradual correction were already complete."""
        return self.read(now) + self.remaining_correction(now)

    def error_bound(self, now: Instant) -> float | None:
        """Return the maximum distance from the board's time, in seconds, or None before the first measurement."""
        previous = self._measurement
        if previous is None:
            return None
        return (
            previous.error
            + DRIFT_RATE_MAX * max(0.0, now.monotonic - previous.at)
            + abs(self.remaining_correction(now))
        )

    def state(self, now: Instant) -> SyncState:
        if self._heard_at is None:
            return SyncState.NEVER
        return (
            SyncState.FREE
            if now.monotonic - self._heard_at >= FREE_RUNNING_AFTER_SECONDS
            else SyncState.IN_STEP
        )

    def correction(self, now: Instant) -> float:
        """Return how far this clock is ahead of the machine's wall clock."""
        return self.read(now) - now.wall

    def disturb(self, now: Instant, ahead: float, drift_ppm: float) -> None:
        """Set the clock ahead and change its drift, for experiments. A pending correction continues."""
        self._time, self._remaining = self.read(now) + ahead, self.remaining_correction(now)
        self._anchor, self._speed = now.monotonic, max(1e-3, 1.0 + drift_ppm * 1e-6)

    def mark_in_use(self) -> None:
        """Mark the clock as in use, so that only a first correction by hours can still step it back."""
        self._in_use = True

    def adjust(self, measurement: Measurement, now: Instant) -> bool:
        """Correct the clock with a new measurement of the board's time, and return whether it was used.

        The new measurement is ignored if the previous one is more precise and the two agree within their
        error bounds.

        :raises ValueError: the measured time is out of range.
        """
        difference = measurement.time + (now.monotonic - measurement.at) * self._speed - self.read(now)
        if not (isfinite(difference) and abs(measurement.time) <= SECONDS_MAX and measurement.error >= 0.0):
            raise ValueError("the board's time is out of range")
        self._heard_at = now.monotonic
        previous = self._measurement
        if previous is not None and previous.source == measurement.source:
            old, new = (
                each.error + DRIFT_RATE_MAX * (now.monotonic - each.at) for each in (previous, measurement)
            )
            if old <= new and abs(difference - self.remaining_correction(now)) <= old + new:
                return False
        if previous is None and difference < -FIRST_SLEW_SECONDS_MAX:
            self._in_use = False
        self._measurement = measurement
        self._correct(difference, now)
        return True

    def steer(self, seconds: float, now: Instant) -> None:
        """Shift the clock by ``seconds``, in addition to any correction that is still pending.

        The total is applied either gradually, by changing the clock's speed, or in one jump.
        """
        self._heard_at = now.monotonic
        self._correct(self.remaining_correction(now) + seconds, now)

    def _correct(self, difference: float, now: Instant) -> None:
        time = self.read(now)
        if self._in_use and difference <= STEP_THRESHOLD_SECONDS:
            self._remaining = difference
        else:
            self._remaining = 0.0
            time += difference
            self.steps += 1
            self.stepped += difference
            self.jumped_at = now.monotonic
            self._in_use = True
        self._anchor, self._time = now.monotonic, time
