"""Reads: which entries this server must have applied before it answers one, and what the answer is.

A linearizable read shows everything that was acknowledged before it began, whichever server answers (dissertation 6.4):

1. The log gives a *barrier*, the index up to which this server must have applied.  Reads that come while one is asked for share the next.
2. Lists and settings are answered from memory.
3. Pages are read from the tables, once these have all entries that the memory had when the right to read was checked.

A local read begins with step 2.  A local page may lack new posts, but it waits until the tables have all edits and deletions that the memory
has: the rights in memory say nothing about texts that are gone, such as those of a deleted private channel.  If this server would refuse one, the name may be newer than
what it has, so the read becomes a linearizable one while there is a leader.  A read has no effect, so every refusal of one is definite.
"""

from functools import partial
from typing import Any, Final

import attrs

from bulletin.core.board.history import Page, PageQuery, SearchQuery, post_bytes, take
from bulletin.core.board.state_machine import Board
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import PAGE_BYTES_MAX
from bulletin.core.log.interface import Log
from bulletin.core.server.queries import QueryResolver, Wanted
from bulletin.core.server.steps import Read, Request
from bulletin.core.wire.replies import (
    FileRead,
    Result,
)
from bulletin.core.wire.requests import (
    Download,
    Query,
    ReadLevel,
)

READS_MAX: Final = 4096
"""Reads under way at most; further ones are refused with ``sobrecarregado``."""

ANSWERED_MAX: Final = 16
"""Pages that are read from the tables at once, and lists that a turn answers.  One turn may have to write all of their replies, and the
longest have 2 MiB."""


@attrs.define(eq=False)
class Reading:
    """A read under way.

    :param trusted: see :class:`~bulletin.core.server.requests.Read`.
    :param applied: the entry that the board in memory must have applied; None: the log has not named it yet.
    :param is_asked: whether the log was asked for that entry.
    :param written: the entry that the tables must have.
    :param wanted: what is read from the tables; None: nothing, or it isn't known yet.
    """

    request: Request
    query: Query
    trusted: bool
    applied: int | None = None
    is_asked: bool = False
    written: int = 0
    wanted: Wanted | None = None


class Reads:
    """The reads under way at one server.

    :param log: gives the barriers.
    :param finished: gets the reads that ended.
    """

    def __init__(self, log: Log, board: Board, finished: list[tuple[Request, Any]]) -> None:
        self._log = log
        self._board = board
        self._resolver = QueryResolver(board)
        self._finished = finished
        self._applied = 0
        self._written = 0
        self._waiting: list[Reading] = []
        self._pages: list[Reading] = []
        """Reads whose page is being read from the tables."""
        self.waits_for_tables = False
        """Whether a page waits until the applied entries are in the tables."""
        self.more = False
        """Whether reads wait for the next turn."""

    def __len__(self) -> int:
        return len(self._waiting) + len(self._pages)

    def begin(self, request: Request, read: Read) -> None:
        if len(self) >= READS_MAX:
            self._finished.append((request, Refusal(Code.OVERLOADED)))
            return
        applied = 0 if read.query.level is ReadLevel.LOCAL else None
        self._waiting.append(Reading(request, read.query, read.trusted, applied))

    def ask(self) -> None:
        """Ask the log for one barrier for all reads that gathered."""
        new = [reading for reading in self._waiting if reading.applied is None]
        if new and not any(reading.is_asked for reading in new):
            for reading in new:
                reading.is_asked = True
            self._log.barrier(partial(self._passed, new))

    def _passed(self, readings: list[Reading], index: int) -> None:
        for reading in readings:
            reading.applied = index

    def advance(self, applied: int, written: int) -> list[tuple[Reading, Wanted]]:
        """Answer all reads that are possible with ``applied`` as the last entry in memory, and ``written`` as the last one in the tables.

        :returns: pages to read from the tables now, for :meth:`page_read`.
        """
        self._applied, self._written = applied, written
        self.waits_for_tables = self.more = False
        if not self._waiting:
            return []
        waiting, self._waiting = self._waiting, []
        pages: list[tuple[Reading, Wanted]] = []
        left = ANSWERED_MAX
        for reading in waiting:
            if reading.wanted is None and reading.applied is not None and reading.applied <= applied:
                if left:
                    reading.wanted = self._look_up(reading)
                    if reading.wanted is None:
                        left -= 1
                        continue  # it is answered, or waits for a barrier
                else:
                    self.more = True
            if reading.wanted is None or len(self._pages) >= ANSWERED_MAX:
                self._waiting.append(reading)
            elif reading.written > written:
                self.waits_for_tables = True
                self._waiting.append(reading)
            else:
                self._pages.append(reading)
                pages.append((reading, reading.wanted))
        return pages

    def page_read(self, reading: Reading, page: Page) -> None:
        """A page was read.  The right to read it may have ended meanwhile, so that is looked up once more."""
        if reading not in self._pages:
            return
        self._pages.remove(reading)
        wanted = reading.wanted
        reading.wanted = self._look_up(reading)
        if reading.wanted is None:
            return
        if reading.wanted != wanted or self._has_removed_posts(page):
            self._waiting.append(reading)
        elif isinstance(reading.query, Download):
            stored = self._board.settings.file(reading.query.file)
            assert stored is not None
            pieces = tuple(post.message for post in page.posts)
            self._end(reading, FileRead(stored.name, stored.type, stored.size, pieces, page.more))
        else:
            self._end(reading, self._shown(page, reading.wanted))

    def _has_removed_posts(self, page: Page) -> bool:
        """Whether posts were removed while the page was read.  Their channel may have been private, and be deleted by now."""
        return any(post.seq <= self._board.settings.gone(post.stream) for post in page.posts)

    def _shown(self, page: Page, wanted: Wanted) -> Page:
        """A page with the files and reactions of its posts.  The files' names may leave no room for the posts that were read last."""
        step = -1 if isinstance(wanted, PageQuery) and not wanted.forward else 1
        posts, ended = take(map(self._board.settings.shown, page.posts[::step]), post_bytes, PAGE_BYTES_MAX)
        return Page(
            tuple(posts[::step]), page.more or ended, wanted.gone if isinstance(wanted, PageQuery) else 0
        )

    # Reads that fail

    def expire(self, now: Instant, *, leaderless: bool, stuck: bool = False) -> None:
        """Refuse overdue reads.

        :param leaderless: there has been no leader for long, so refuse everything that waits for a barrier.
        :param stuck: the disk has been silent for long, so refuse everything that waits for it, too.
        """
        waiting, self._waiting = self._waiting, []
        for reading in waiting:
            waits_for_log = reading.applied is None
            is_behind = (
                reading.applied is None or reading.applied > self._applied or reading.written > self._written
            )
            is_hopeless = (waits_for_log and leaderless) or (is_behind and stuck)
            if is_hopeless or reading.request.deadline <= now.monotonic:
                code = Code.NO_LEADER if waits_for_log and leaderless else Code.TIMED_OUT
                self._end(reading, Refusal(code, definite=True))
            else:
                self._waiting.append(reading)

    def abandon(self) -> None:
        """Refuse all reads, so that another server answers them."""
        for reading in (*self._waiting, *self._pages):
            self._end(reading, Refusal(Code.TIMED_OUT, definite=True))
        self._waiting, self._pages = [], []

    def _end(self, reading: Reading, result: Result | Refusal) -> None:
        self._finished.append((reading.request, result))

    def _look_up(self, reading: Reading) -> Wanted | None:
        """What to read from the tables.  None: the read is answered, or has to wait for the log first."""
        try:
            found = self._resolver.resolve(reading.request, reading.query, trusted=reading.trusted)
        except Refusal as refused:
            if reading.is_asked or self._log.leader is None:
                self._end(reading, refused.as_value())
            else:
                reading.applied, self.more = None, True
                self._waiting.append(reading)
            return None
        if isinstance(found, PageQuery | SearchQuery):
            # Tables that are behind may lack the stream that the memory has, or the last pieces of a file.
            is_fresh = reading.query.level is ReadLevel.LINEARIZABLE or isinstance(reading.query, Download)
            reading.written = self._applied if is_fresh else self._board.erased
            return found
        self._end(reading, found)
        return None
