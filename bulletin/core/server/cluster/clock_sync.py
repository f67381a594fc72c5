"""Implements the server's side of clock synchronization with the reference."""

from typing import Final

import attrs

from bulletin.core.clocks import (
    SLEW_RATE,
    STEP_THRESHOLD_SECONDS,
    CorrectedClock,
    Instant,
    Measurement,
    SyncState,
)
from bulletin.core.durations import format_duration
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.server.reporting.trace import Trace
from bulletin.core.wire.reference import (
    Adjustment,
    Probe,
    ProbeAnswer,
    RoundRequest,
)

MESSAGES_PER_ROUND: Final = 10
"""A server requests a synchronization round after it has exchanged this many messages with clients."""

ROUND_REQUEST_INTERVAL_SECONDS: Final = 1.0
"""The minimum interval between this server's requests for a round of clock synchronization."""

NO_REFERENCE_TIMEOUT_SECONDS: Final = 2.0
"""A starting server uses its machine's time if the reference service does not answer for this long."""

FIRST_ROUND_TIMEOUT_SECONDS: Final = 8.0
"""How long a starting server waits for its first synchronization round if the reference is up.

The reference may be delaying the round until other servers appear.
"""


@attrs.define
class ClockSyncCounters:
    """Counts of synchronization events. The field names are labels of a metric.

    :param answered: probes answered.
    :param adjusted: adjustments applied.
    :param kept: adjustments ignored because they were less precise than the previous one.
    :param dropped: adjustments that matched no probe answer, or were out of range.
    :param asked: rounds that this server requested.
    """

    answered: int = 0
    adjusted: int = 0
    kept: int = 0
    dropped: int = 0
    asked: int = 0


class ClockSync:
    """Synchronizes a server's clock with the reference."""

    def __init__(
        self, name: str, clock: CorrectedClock, notices: Notices, now: Instant, trace: Trace | None = None
    ) -> None:
        self.counters = ClockSyncCounters()
        self.is_settled = False
        """Whether the clock has been synchronized, or the wait for that has timed out."""
        self.days_behind = 0
        """By how many days the machines' date has jumped ahead, while the board does not follow it yet."""
        self._name = name
        self._clock = clock
        self._notices = notices
        self._trace = trace
        self._waiting_since = now.monotonic
        self._last_answer: tuple[float, float] | None = None
        """The clock reading last sent to the reference, and the monotonic time at which it was taken.

        A clock adjustment is accepted only if it quotes this reading. The attribute is then cleared, so a
        duplicate of the adjustment is dropped.
        """
        self._message_count = 0
        self._requested_at = float("-inf")
        self._state = SyncState.NEVER

    def answer_probe(self, probe: Probe, now: Instant) -> ProbeAnswer:
        """Answer the reference service's request for this server's clock reading.

        The caller must send the answer immediately, because the reference measures the round-trip time.
        """
        clock = self._clock
        self._last_answer = clock.read(now), now.monotonic
        self.counters.answered += 1
        return ProbeAnswer(
            self._name,
            probe.round,
            probe.number,
            self._last_answer[0],
            clock.error_bound(now),
            clock.remaining_correction(now),
            ppm=0.0,  # The reference requires this field, but nobody measures the drift.
            state=clock.state(now),
            machine=now.wall,
        )

    def apply_adjustment(self, adjustment: Adjustment, now: Instant) -> None:
        if self._last_answer is None or self._last_answer[0] != adjustment.reading:
            self.counters.dropped += 1
            return
        difference, at, steps = adjustment.difference, self._last_answer[1], self._clock.steps
        self._last_answer = None
        try:
            measurement = Measurement(
                at, adjustment.reading + difference, adjustment.error, adjustment.source
            )
            used = self._clock.adjust(measurement, now)
        except ValueError:
            self.counters.dropped += 1
            return
        self.is_settled = True
        self.days_behind = round(adjustment.delayed_jump / 86_400)
        if self._trace is not None:
            self._trace.round_finished(adjustment)
        self.counters.adjusted += used
        self.counters.kept += not used
        self._report_correction(difference, now, was_used=used, has_stepped=self._clock.steps != steps)

    def _report_correction(
        self, difference: float, now: Instant, *, was_used: bool, has_stepped: bool
    ) -> None:
        """Tell the operator about a large correction."""
        if has_stepped and abs(difference) > STEP_THRESHOLD_SECONDS / 2:
            direction = "forward" if difference > 0 else "back"
            self._notices.add(
                f"The clock was set {direction} by {format_duration(abs(difference), 3)}, to the board's time."
            )
        elif was_used and difference < -STEP_THRESHOLD_SECONDS / 2:
            ahead, duration = format_duration(-difference, 3), format_duration(-difference / SLEW_RATE)
            self._notices.add_rate_limited(
                "clock wrong",
                f"The clock is {ahead} ahead of the board's time. It will run slower for "
                f"{duration}, until it is correct. To correct it immediately, restart this server.",
                now,
            )

    def count_messages(self, messages: int) -> None:
        """Count messages that were received from clients or sent to them."""
        self._message_count += messages

    def restart_timeout(self, now: Instant) -> None:
        """Restart the timeout for the first clock synchronization, because the server has just joined a board."""
        self._waiting_since = now.monotonic

    def tick(self, now: Instant, *, heard_at: float, is_recognized: bool) -> RoundRequest | None:
        """Return a message that asks the reference to synchronize the clocks, or None if none is due.

        :param heard_at: when the reference last answered, in monotonic seconds.
        :param is_recognized: whether the reference recognized this server's last heartbeat.
        """
        self._settle_after_timeout(now, heard_at)
        self._report_state_change(now)
        needs_round = self._message_count >= MESSAGES_PER_ROUND or self._state is SyncState.NEVER
        if (
            not (needs_round and is_recognized)
            or now.monotonic - self._requested_at < ROUND_REQUEST_INTERVAL_SECONDS
        ):
            return None
        if self._trace is not None:
            self._trace.round_requested(self._message_count)
        self._message_count = 0
        self._requested_at = now.monotonic
        self.counters.asked += 1
        return RoundRequest(self._name)

    def _settle_after_timeout(self, now: Instant, heard_at: float) -> None:
        """Stop waiting for the first round if it takes too long, or if the reference is silent."""
        if not self.is_settled:
            since = now.monotonic - self._waiting_since
            self.is_settled = (
                since >= FIRST_ROUND_TIMEOUT_SECONDS
                or min(since, now.monotonic - heard_at) >= NO_REFERENCE_TIMEOUT_SECONDS
            )

    def _report_state_change(self, now: Instant) -> None:
        before, self._state = self._state, self._clock.state(now)
        if before is not SyncState.FREE and self._state is SyncState.FREE:
            self._notices.add_rate_limited(
                "clock free",
                "The reference service has not synchronized this server's clock for 10 s, so the clock may "
                "drift. Check that bulletin-reference is running.",
                now,
            )
        elif before is SyncState.FREE and self._state is not SyncState.FREE:
            self._notices.add_rate_limited(
                "clock in step", "Clock synchronization with the reference service has resumed.", now
            )
