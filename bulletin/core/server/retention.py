"""Enforces retention: removes expired posts and trashed items, ended kept reports, and unattached uploads.

The leader decides what to remove. Its commands go through the log, so all servers remove the same posts.
"""

from typing import Final

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.handlers.dates import DAY
from bulletin.core.board.handlers.retention import retention_limits
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.handlers.trash import EXPIRE_TRASHED, TrashExpiry, is_due
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import HistoryPage, PageQuery
from bulletin.core.board.settings import FILE, KEEP_DAYS, KEEP_POSTS, KEPT_REPORT, PURGED, TRASHED
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.core.errors import Refusal
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.operations.basics import History
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.operations.table import ReadLevel
from bulletin.core.server.dates import settled_time, trusted_time
from bulletin.core.server.replica import Replica
from bulletin.core.server.request_steps import CATCH_UP, Read, Request, internal_request
from bulletin.core.server.requests import Requests

REMOVAL_BATCH_POSTS: Final = 2000
"""The maximum number of posts removed by one command, so that other requests are not delayed."""

STEP_TIMEOUT_SECONDS: Final = 3.0
"""The timeout for each read or write that is made while scanning the channels for expired posts."""


class Retention:
    """Periodically scans all channels for posts to remove.

    :param interval: the pause between two scans, in seconds.
    """

    def __init__(self, requests: Requests, time: CorrectedClock, interval: float) -> None:
        self._requests = requests
        self._time = time
        self._interval = interval
        self._current_scan: Request | None = None
        self._ended_at = 0.0
        self._oldest: dict[str, tuple[int, float]] = {}
        """For each channel, the ``seq`` and receive time of the oldest post that a scan found unexpired."""

    def tick(self, replica: Replica, now: Instant) -> Request | None:
        """Return a request that runs the next scan, if one is due."""
        if not replica.log.is_leader:
            return None
        if self._current_scan is not None or now.monotonic - self._ended_at < self._interval:
            return None
        self._current_scan = internal_request()
        self._current_scan.steps = self._scan(self._current_scan, replica.board)
        return self._current_scan

    async def _scan(self, request: Request, board: StateMachine) -> Result:
        try:
            if (time := trusted_time(self._time, board.settings, self._start_step(request))) is not None:
                begun_before = time - DAY
                files, scheduled = board.settings.files.unattached, board.settings.waiting.by_file
                for file in [id_ for id_ in files if files[id_] < begun_before and id_ not in scheduled]:
                    await self._propose(request, draft_change(FILE, file, "", None))
            if (time := settled_time(self._time, board.settings, self._start_step(request))) is not None:
                kept = board.settings.get_all(KEPT_REPORT)
                for key in [key for key, report in kept.items() if report.kept_until < time]:
                    await self._propose(request, draft_change(KEPT_REPORT, "", key, None))
            await self._expire_trash(request, board)
            channels = {*board.settings.by_subject(KEEP_DAYS), *board.settings.by_subject(KEEP_POSTS)}
            if channels:
                self._start_step(request)
                await CATCH_UP  # A new leader may not have applied a limit that its predecessor raised.
            for channel in sorted(channels):
                while removal := await self._next_removal(request, board, channel):
                    if not await self._propose(request, removal):
                        break
        finally:
            self._current_scan = None
            self._ended_at = self._requests.now().monotonic
        return Noted()

    async def _expire_trash(self, request: Request, board: StateMachine) -> None:
        for name in list(board.settings.by_subject(TRASHED)):
            time = settled_time(self._time, board.settings, self._start_step(request))
            if time is not None and is_due(board.settings, name, time):
                await self._propose(request, EXPIRE_TRASHED.draft(name, TrashExpiry(time)))

    def _start_step(self, request: Request) -> Instant:
        now = self._requests.now()
        request.deadline = now.monotonic + STEP_TIMEOUT_SECONDS
        return now

    async def _propose(self, request: Request, change: Draft) -> bool:
        """Propose a removal, and return whether it was accepted. The next scan retries a refused one."""
        try:
            await self._requests.command(request, self._start_step(request), change, deduplicate=False)
        except Refusal as refusal:
            if refusal.retry_after is not None:
                raise  # An election or an overload would fail the other removals too.
            return False  # The channel was just trashed, or the operator has switched this command off.
        return True

    async def _next_removal(self, request: Request, board: StateMachine, channel: str) -> Draft | None:
        """Return the command that removes a channel's next batch of expired posts, if it has any."""
        # Read before the await, during which the limits can change.
        stream, time = board.streams.by_name[channel], self._time.read(self._requests.now())
        limits = retention_limits(board.settings, stream, time)
        last = await self._last_expired_seq(request, board, channel)
        return draft_change(PURGED, channel, "", last, limits=limits) if last else None

    async def _last_expired_seq(self, request: Request, board: StateMachine, channel: str) -> int:
        """Return the ``seq`` of the last post to remove from a channel now, or 0 if there is none."""
        head = board.head(StreamKind.CHANNEL, channel)
        if head is None or channel in board.settings.trash.hidden:
            return 0  # It was deleted after the scan began, or is in the trash, where retention pauses.
        gone = board.settings.posts.purged_seq(channel)
        # This uses only the channel's own limits, not `retention_limits`. `PeriodScan` enforces the
        # operator's period, because that must pause after a gap in the record of the date.
        days, posts_max = board.settings.get(KEEP_DAYS, channel), board.settings.get(KEEP_POSTS, channel)
        if posts_max is not None and head.seq - posts_max > gone:
            return min(head.seq - posts_max, gone + REMOVAL_BATCH_POSTS)
        time = trusted_time(self._time, board.settings, self._start_step(request))
        if days is None or head.seq == gone or time is None:
            return 0
        limit = days * DAY
        seq, received = self._oldest.get(channel, (0, 0.0))
        # Earlier posts remain if they had too many reactions for one batch.
        if seq <= gone + 1 and received > time - 1.01 * limit:
            return 0  # Wait a little longer, so that a busy channel's posts are removed in batches.
        query = PageQuery(StreamKind.CHANNEL, channel, None, gone, None, PAGE_POSTS_MAX)
        page = await Read(History(ReadLevel.LINEARIZABLE, query), trusted=True)
        assert isinstance(page, HistoryPage)
        # Not `post.time`: a clock that was set back must never make a post expire early.
        old = [post.seq for post in page.posts if post.received < time - limit]
        if len(old) < len(page.posts):
            self._oldest[channel] = page.posts[len(old)].seq, page.posts[len(old)].received
        return old[-1] if old else 0
