"""Decides whether the board's time is reliable enough to delete anything by age, and records the date."""

from math import inf
from typing import Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.handlers.dates import (
    DAY,
    GAP_SECONDS,
    GRACE_SECONDS,
    RECORD_INTERVAL_SECONDS,
    is_date_doubtful,
    remaining_grace,
)
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.settings import (
    CHANNEL_DAYS,
    KEEP_DAYS,
    KEPT_REPORT,
    PRIVATE_DAYS,
    TRASHED,
    TRUSTED_DATE,
    AnySetting,
)
from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.server.replica import Replica
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.server.request_steps import Request, internal_request
from bulletin.core.server.requests import Requests

CLOCK_STABLE_SECONDS: Final = 600.0
"""Nothing is removed by age until the clock has run this long without a jump.

A machine may boot with its clock a month ahead, and NTP takes a moment to correct it.
"""

_RETRY_SECONDS: Final = 5.0

_EXPIRING: Final[tuple[AnySetting, ...]] = (KEEP_DAYS, PRIVATE_DAYS, CHANNEL_DAYS, TRASHED, KEPT_REPORT)
"""With any of these, a new board records its first date at once. It may stop before its clock is stable."""


def stable_time(clock: CorrectedClock, now: Instant) -> float | None:
    """Return a lower bound of the board's time, or None if the clock is unsynchronized or has just jumped."""
    bound = clock.error_bound(now)
    if bound is None or now.monotonic - clock.jumped_at < CLOCK_STABLE_SECONDS:
        return None
    return clock.read(now) - bound


def trusted_time(clock: CorrectedClock, settings: BoardSettings, now: Instant) -> float | None:
    """Like `stable_time`, but also None while the date awaits the operator's confirmation."""
    time = stable_time(clock, now)
    return None if time is None or is_date_doubtful(settings, time) else time


def settled_time(clock: CorrectedClock, settings: BoardSettings, now: Instant) -> float | None:
    """Like `trusted_time`, but also None during the grace that follows a gap in the record of the date.

    Emptying the trash, removing kept reports and enforcing the operator's expiry periods all use this time.
    """
    time = trusted_time(clock, settings, now)
    return None if time is None or remaining_grace(settings, time) else time


class DateRecorder:
    """The leader's job that renews `TRUSTED_DATE`, and logs gaps."""

    def __init__(self, requests: Requests, time: CorrectedClock, notices: Notices) -> None:
        self._requests, self._time, self._notices = requests, time, notices
        self._proposed_at = self._warned_at = -inf

    def tick(self, replica: Replica, now: Instant) -> Request | None:
        """Return a request that records the date, if that is due."""
        if not replica.log.is_leader:
            return None
        bound = self._time.error_bound(now)
        # The bound is large while a clock slews back from a wrong date.
        if bound is None or bound > DAY or now.monotonic - self._proposed_at < _RETRY_SECONDS:
            return None
        settings, time = replica.board.settings, self._time.read(now)
        stored, is_trusted = settings.get(TRUSTED_DATE), trusted_time(self._time, settings, now) is not None
        if stored is None:
            is_due = is_trusted or any(settings.by_subject(each) for each in _EXPIRING)
        else:
            self._warn_of_gap(time - stored.time, now, is_doubtful=is_date_doubtful(settings, time))
            is_due = is_trusted and abs(time - stored.time) >= RECORD_INTERVAL_SECONDS
        if not is_due:
            return None
        self._proposed_at = now.monotonic
        request = internal_request(now.monotonic + _RETRY_SECONDS)
        request.steps = self._record(request, now)
        return request

    async def _record(self, request: Request, now: Instant) -> Result:
        await self._requests.command(
            request, now, draft_change(TRUSTED_DATE, "", "", True), deduplicate=False
        )
        return Noted()

    def _warn_of_gap(self, gap: float, now: Instant, *, is_doubtful: bool) -> None:
        if gap <= GAP_SECONDS or now.monotonic - self._warned_at < RECORD_INTERVAL_SECONDS:
            return
        self._warned_at = now.monotonic
        advice = (
            "Nothing expires until you confirm the date with the 'confirm-date' command."
            if is_doubtful
            else f"The trash, kept reports and the periods of the 'expire' command get another "
            f"{GRACE_SECONDS / DAY:.0f} days of running time."
        )
        self._notices.add(
            f"The board last recorded the date {gap / DAY:.0f} days ago. If that is wrong, stop the board and "
            f"set the machines' clocks. {advice}",
            urgent=is_doubtful,
        )
