"""Enforces the operator's periods (:mod:`bulletin.core.board.handlers.periods`).

A purge is expensive, because the servers then compact the log and rewrite the search index. So the leader
scans only once a day, after its election, and after a period has changed. A scan goes through the streams a
few at a time, and each such batch is a *slice*.
"""

from math import inf
from typing import Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.handlers.dates import DAY
from bulletin.core.board.handlers.periods import Period, PeriodKind, period_of
from bulletin.core.board.handlers.retention import retention_limits
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.model import StreamHead
from bulletin.core.board.reading.history import ExpiringRanges
from bulletin.core.board.settings import PURGED
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.core.errors import Refusal
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.operations.table import ReadLevel
from bulletin.core.server.dates import settled_time
from bulletin.core.server.reading.period_queries import expiring_slice
from bulletin.core.server.replica import Replica
from bulletin.core.server.request_steps import IndexQuery, Read, Request, internal_request
from bulletin.core.server.requests import Requests
from bulletin.core.server.retention import REMOVAL_BATCH_POSTS, STEP_TIMEOUT_SECONDS

READ_TIMEOUT_SECONDS: Final = 60.0
"""This is long, because the thread that reads a slice also removes the purged posts from the search index."""

RETRY_SECONDS: Final = 10.0
"""The pause before a slice that has failed is repeated."""


class PeriodScan:
    """The leader's job that purges the posts which one period covers. A tick begins one slice of streams."""

    def __init__(self, requests: Requests, time: CorrectedClock, kind: PeriodKind) -> None:
        self._requests, self._time, self._kind = requests, time, kind
        self._begun_for: tuple[int, Period] | None = None
        """The leader's Raft term and the period for which the latest scan began."""
        self._begun_at = -inf
        self._cursor: int | None = None
        """The number of the stream after which the scan continues, or None if it is complete."""
        self._next_slice_at = -inf
        """When the next slice may begin, in monotonic seconds. It is infinite while a slice runs."""

    def tick(self, replica: Replica, now: Instant) -> Request | None:
        """Return a request that handles the next slice, if one is due."""
        if not replica.log.is_leader or replica.is_draining or now.monotonic < self._next_slice_at:
            return None
        period = period_of(replica.board.settings, self._kind)
        time = None if period is None else self._time_under(period, replica.board.settings, now)
        if period is None or time is None:
            return None
        is_daily_scan_due = self._cursor is None and abs(time - self._begun_at) >= DAY
        if is_daily_scan_due or self._begun_for != (replica.log.term, period):
            self._begun_for, self._begun_at, self._cursor = (replica.log.term, period), time, 0
        if self._cursor is None:
            return None
        self._next_slice_at = inf
        request = internal_request(now.monotonic + READ_TIMEOUT_SECONDS)
        request.steps = self._scan_slice(request, replica.board, period, time, self._cursor)
        return request

    def _time_under(self, period: Period, settings: BoardSettings, now: Instant) -> float | None:
        """Return the board's time if this period is still set and may delete posts now, or else None."""
        time = settled_time(self._time, settings, now)
        is_in_effect = time is not None and period.start <= time and period == period_of(settings, self._kind)
        return time if is_in_effect else None

    async def _scan_slice(
        self, request: Request, board: StateMachine, period: Period, time: float, after: int
    ) -> Result:
        pause = RETRY_SECONDS
        try:
            query = expiring_slice(board, self._kind, time - period.days * DAY, after)
            # Linearizable, because a new leader may not have applied its predecessor's change of the period.
            found = await Read(IndexQuery(ReadLevel.LINEARIZABLE, query), trusted=True)
            assert isinstance(found, ExpiringRanges)
            for number, last in found.ends:
                if not await self._purge(request, board, period, board.streams.by_number(number), last):
                    return Noted()
            self._cursor, pause = found.cursor or None, 0.0
        finally:
            self._next_slice_at = self._requests.now().monotonic + pause
        return Noted()

    async def _purge(
        self, request: Request, board: StateMachine, period: Period, stream: StreamHead, last: int
    ) -> bool:
        """Purge a stream's posts up to the number ``last``, and return whether the scan may continue."""
        settings = board.settings
        while (purged := settings.posts.purged_seq(stream.name)) < last:
            now = self._requests.now()
            if (time := self._time_under(period, settings, now)) is None:
                return False
            limits, end = retention_limits(settings, stream, time), min(last, purged + REMOVAL_BATCH_POSTS)
            request.deadline = now.monotonic + STEP_TIMEOUT_SECONDS
            try:
                removal = draft_change(PURGED, stream.name, "", end, limits=limits)
                await self._requests.command(request, now, removal, deduplicate=False)
            except Refusal as refusal:
                if refusal.retry_after is not None:
                    raise  # An election or an overload would fail the other purges too.
                break  # The channel was just trashed or deleted. If it returns, the next scan finds it.
        return True
