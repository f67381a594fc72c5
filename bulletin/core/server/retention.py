"""Removes old posts from channels that limit the age or the number of their posts, and files that no post names.

The leader decides what to remove.  Its commands are in the log, so all servers remove the same.
"""

from typing import Final

from bulletin.core.board.commands import Change, Kind, Proof
from bulletin.core.board.history import Page, PageQuery
from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.settings import FILE, GONE, KEEP_DAYS, KEEP_POSTS
from bulletin.core.board.state_machine import Board
from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.server.login import DAY
from bulletin.core.server.requests import Requests
from bulletin.core.server.steps import Read, Request
from bulletin.core.wire.envelope import Dialect, Encoding, Heading
from bulletin.core.wire.replies import Noted, Result
from bulletin.core.wire.requests import History, Incoming, ReadLevel, Set

LOOK_SECONDS: Final = 5.0
"""Pause between two rounds through all channels."""

REMOVED_MAX: Final = 2000
"""Posts that are removed at once, so that other requests don't wait for long."""

STEP_SECONDS: Final = 3.0
"""How long one step may take."""

TRUSTED_AFTER: Final = 600.0
"""The clock must not have jumped for this many seconds before anything is removed by its age.  A machine may start with a clock that is a
month ahead, and NTP needs a moment to correct it."""


class Retention:
    """Goes through all channels, one round after the other.

    :param every: see :data:`LOOK_SECONDS`.
    """

    def __init__(self, requests: Requests, time: CorrectedClock, every: float) -> None:
        self._requests = requests
        self._time = time
        self._every = every
        self._round: Request | None = None
        self._ended_at = 0.0
        self._oldest: dict[str, float] = {}
        """By channel: when the oldest post that was young enough to stay was received."""

    def due(self, board: Board, now: Instant) -> Request | None:
        """The request that carries out the next round, if it is time.  Only the leader may call this."""
        if self._round is not None or now.monotonic - self._ended_at < self._every:
            return None
        asked = Set("", GONE, "", "", None)
        incoming = Incoming(Heading(Dialect.SERVICE, Encoding.MSGPACK, ""), None, None, None, asked)
        self._round = Request(b"", 1, 0.0, incoming, asked, Proof.ADMINISTRATOR)
        self._round.steps = self._go_round(self._round, board)
        return self._round

    async def _go_round(self, request: Request, board: Board) -> Result:
        try:
            now = self._start_step(request)
            if self._is_time_trusted(now):
                begun_before = self._time.read(now) - DAY
                waiting = board.settings.files.waiting
                for file in [file for file, begun in waiting.items() if begun < begun_before]:
                    await self._set(request, Change(FILE, file, "", None))
            for channel in sorted({*board.settings.places(KEEP_DAYS), *board.settings.places(KEEP_POSTS)}):
                while last := await self._surplus(request, board, channel):
                    await self._set(request, Change(GONE, channel, "", last))
        finally:
            self._round = None
            self._ended_at = self._requests.now().monotonic
        return Noted()

    def _start_step(self, request: Request) -> Instant:
        now = self._requests.now()
        request.deadline = now.monotonic + STEP_SECONDS
        return now

    async def _set(self, request: Request, change: Change) -> None:
        now = self._start_step(request)
        await self._requests.command(request, now, Kind.SET, detail=change, repeats=False)

    def _is_time_trusted(self, now: Instant) -> bool:
        return now.monotonic - self._time.jumped_at >= TRUSTED_AFTER

    async def _surplus(self, request: Request, board: Board, channel: str) -> int:
        """The last post of a channel that is to be removed now, or 0."""
        head = board.head(StreamKind.CHANNEL, channel)
        if head is None:
            return 0  # the channel was deleted since the round began
        gone = board.settings.gone(channel)
        most: int | None = board.settings.get(KEEP_POSTS, channel)
        days: int | None = board.settings.get(KEEP_DAYS, channel)
        if most is not None and head.seq - most > gone:
            return min(head.seq - most, gone + REMOVED_MAX)
        now = self._start_step(request)
        # Removed posts can't be restored, so the time must be synchronized: this machine's own clock may be wrong.
        bound = self._time.bound(now)
        if days is None or head.seq == gone or bound is None or not self._is_time_trusted(now):
            return 0
        limit = days * DAY
        time = self._time.read(now) - bound
        if self._oldest.get(channel, 0.0) > time - 1.01 * limit:
            return 0  # a little late, so that a busy channel loses many posts at once
        query = PageQuery(StreamKind.CHANNEL, channel, None, gone, None, PAGE_POSTS_MAX)
        page = await Read(History(ReadLevel.LINEARIZABLE, query), trusted=True)
        assert isinstance(page, Page)
        old = [post.seq for post in page.posts if post.received < time - limit]
        if len(old) < len(page.posts):
            self._oldest[channel] = page.posts[len(old)].received
        return old[-1] if old else 0
