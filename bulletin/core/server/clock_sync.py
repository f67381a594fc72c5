"""The server's side of clock synchronization with the reference."""

from typing import Final

import attrs

from bulletin.core.clocks import FAR_OFF, SLEW, CorrectedClock, Instant, Measured, State
from bulletin.core.server.notices import Notices
from bulletin.core.wire.reference import (
    Adjustment,
    Probe,
    ProbeAnswer,
    RoundRequest,
)

EXCHANGED_MAX: Final = 10
"""Messages from and to clients after which a server asks for a round."""

ASK_EVERY: Final = 1.0
"""Seconds between two such requests at least."""

ALONE: Final = 2.0
"""A server without a reference starts with its machine's time after this many seconds."""

PATIENCE: Final = 8.0
"""If the reference answers, but holds no round, the server waits for this long: the reference may still wait for other servers."""


@attrs.define
class Counters:
    """Results of the rounds.

    :param answered: probes.
    :param adjusted: adjustments that were used.
    :param kept: adjustments that were less exact than the one before.
    :param dropped: adjustments that belong to no answer, or are out of range.
    :param asked: rounds that this server asked for.
    """

    answered: int = 0
    adjusted: int = 0
    kept: int = 0
    dropped: int = 0
    asked: int = 0


class Timekeeping:
    """Synchronizes a server's clock with the reference."""

    def __init__(self, name: str, clock: CorrectedClock, notices: Notices, now: Instant) -> None:
        self.counters = Counters()
        self.settled = False
        """Whether the clock was set, or this server has waited long enough for that."""
        self._name = name
        self._clock = clock
        self._notices = notices
        self._since = now.monotonic
        self._shown: tuple[float, float] | None = None
        """The time in the latest answer, and when it was given.  An adjustment is relative to it, and uses it up."""
        self._exchanged = 0
        self._asked_at = float("-inf")
        self._state = State.NEVER

    def probed(self, probe: Probe, now: Instant) -> ProbeAnswer:
        """The answer to a probe.  Send it at once: the reference measures how long it takes."""
        clock = self._clock
        self._shown = clock.read(now), now.monotonic
        self.counters.answered += 1
        return ProbeAnswer(
            self._name,
            probe.round,
            probe.number,
            self._shown[0],
            clock.bound(now),
            clock.left(now),
            ppm=0.0,  # earlier versions measured the drift
            state=clock.state(now),
            machine=now.wall,
        )

    def adjusted(self, adjustment: Adjustment, now: Instant) -> None:
        if self._shown is None or self._shown[0] != adjustment.shown:
            self.counters.dropped += 1
            return
        difference, at, steps = adjustment.difference, self._shown[1], self._clock.steps
        self._shown = None
        try:
            found = Measured(at, adjustment.shown + difference, adjustment.error, adjustment.source)
            used = self._clock.adjust(found, now)
        except ValueError:
            self.counters.dropped += 1
            return
        self.settled = True
        self.counters.adjusted += used
        self.counters.kept += not used
        if self._clock.steps != steps and abs(difference) > FAR_OFF / 2:
            way = "forward" if difference > 0 else "back"
            self._notices.say(f"The clock was set {way} by {abs(difference):.3f} s, to the board's time.")
        elif used and difference < -FAR_OFF / 2:
            seconds = -difference / SLEW
            duration = f"{seconds:.0f} s" if seconds < 100.0 else f"{seconds / 60:.0f} min"
            self._notices.remind(
                "clock wrong",
                f"The clock is {-difference:.3f} s ahead of the board's time. It runs slower until it is right, in {duration}."
                " To correct it at once, restart this server.",
                now,
            )

    def exchanged(self, messages: int) -> None:
        """This many messages were received from clients, or sent to them."""
        self._exchanged += messages

    def joined(self, now: Instant) -> None:
        """The server has become a member.  Only now does it begin to wait for a round."""
        self._since = now.monotonic

    def tick(self, now: Instant, *, heard_at: float, beats: bool) -> RoundRequest | None:
        """What to ask the reference.

        :param heard_at: when the reference last answered, in monotonic seconds.
        :param beats: whether the reference knows this connection by a heartbeat.
        """
        if not self.settled:
            since = now.monotonic - self._since
            self.settled = since >= PATIENCE or min(since, now.monotonic - heard_at) >= ALONE
        self._notice_state(now)
        wanted = self._exchanged >= EXCHANGED_MAX or self._state is State.NEVER
        if not (wanted and beats) or now.monotonic - self._asked_at < ASK_EVERY:
            return None
        self._exchanged = 0
        self._asked_at = now.monotonic
        self.counters.asked += 1
        return RoundRequest(self._name)

    def _notice_state(self, now: Instant) -> None:
        before, self._state = self._state, self._clock.state(now)
        if before is not State.FREE and self._state is State.FREE:
            self._notices.remind(
                "clock free",
                "The reference has not checked this server's clock for 10 s. The clock runs on, and its error grows slowly."
                " Check that the reference runs.",
                now,
            )
        elif before is State.FREE and self._state is not State.FREE:
            self._notices.remind("clock in step", "The reference checks the clock again.", now)
