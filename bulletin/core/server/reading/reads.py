"""Schedules reads, so that each is answered only once this server has applied the entries that it must reflect.

A linearizable read reflects every write acknowledged before it began, whichever server answers (Raft
dissertation, section 6.4):

1. The log provides a *barrier*, the read index that this server must have applied. Reads that arrive while a
barrier is pending share the next one.
2. Lists and settings are answered from memory. So are pages whose posts all still wait to be written.
3. Other pages are read from the tables, once these contain every entry that was applied when the permissions
were checked.

A local read starts at step 2. Its page may lack new posts, but it waits until the tables contain all applied
edits and deletions, because the permissions in memory don't cover removed texts, such as those of a deleted
private channel. A local read that would be refused is retried as a linearizable one while there is a leader,
since this server may not know a new name yet. Reads have no effect, so their refusals are always definite.

The reactor and the threads for pages, searches and class lists each have a queue of their own, which refuses
what it can't serve soon (:mod:`bulletin.core.server.reading.read_queue`).
"""

from functools import partial
from typing import Any, Final

import attrs

from bulletin.core.board.access.permissions import may_read
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.post_completion import complete_post
from bulletin.core.board.reading.history import (
    HistoryPage,
    InterruptedSearch,
    PageQuery,
    PostCounts,
    ThreadPage,
    UnreadPage,
    as_quote,
    post_bytes,
    take_within_size,
)
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.settings import FILE
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import PAGE_BYTES_MAX
from bulletin.core.log.interface import Log
from bulletin.core.operations.basics import History, Search
from bulletin.core.operations.channel_replies import UnreadChannels
from bulletin.core.operations.channels import ListFiles, ListLeftPosts, ListMentions, ListPins, ShowThread
from bulletin.core.operations.directory import ReadClassList
from bulletin.core.operations.erasure import ListUserPosts
from bulletin.core.operations.feed import ListChanges
from bulletin.core.operations.files import Download
from bulletin.core.operations.people import ListPeople
from bulletin.core.operations.replies import (
    FileRead,
    PublishedPage,
    Result,
)
from bulletin.core.operations.table import Query, ReadLevel
from bulletin.core.operations.threads import ListThreads, ListUnanswered
from bulletin.core.server.reading import (
    bot_queries,  # noqa: F401 - they declare resolvers
    channel_queries,  # noqa: F401 - they declare resolvers
    consequence_queries,  # noqa: F401 - they declare resolvers
    contact_queries,  # noqa: F401 - they declare resolvers
    directory_queries,  # noqa: F401 - they declare resolvers
    grant_queries,  # noqa: F401 - they declare resolvers
    handle_queries,  # noqa: F401 - they declare resolvers
    home_queries,  # noqa: F401 - they declare resolvers
    import_queries,  # noqa: F401 - they declare resolvers
    people_queries,  # noqa: F401 - they declare resolvers
    period_queries,  # noqa: F401 - they declare resolvers
    public_channel_queries,  # noqa: F401 - they declare resolvers
    receipt_queries,  # noqa: F401 - they declare resolvers
    removal_queries,  # noqa: F401 - they declare resolvers
    report_queries,  # noqa: F401 - they declare resolvers
    space_queries,  # noqa: F401 - they declare resolvers
    teacher_queries,  # noqa: F401 - they declare resolvers
    trash_queries,  # noqa: F401
    webhook_queries,  # noqa: F401
)
from bulletin.core.server.reading.author_queries import authors_page
from bulletin.core.server.reading.erased_conversation import (
    mask_receiver,
)
from bulletin.core.server.reading.queries import resolve
from bulletin.core.server.reading.read_access import REPLY_BUILDERS, TableQuery
from bulletin.core.server.reading.read_queue import ReadQueue, WorkerSlots
from bulletin.core.server.reading.thread_queries import thread_list
from bulletin.core.server.reading.unread_queries import count_reply, unread_reply
from bulletin.core.server.reading.unwritten import UnwrittenOutcomes
from bulletin.core.server.request_steps import Read, Request

_QUERIES_WITH_SUMMARIES: Final = (
    History,
    ListFiles,
    ListMentions,
    ListPins,
    ListThreads,
    ListUnanswered,
    Search,
    ShowThread,
)


READS_MAX: Final = 4096
"""The maximum number of reads in progress. Further reads are refused with ``sobrecarregado``."""

PAGES_HUNG_SECONDS: Final = 0.5
SEARCHES_HUNG_SECONDS: Final = 2.0
"""A thread finishing no read for this long probably awaits a hung disk. A search may take 0.75 s of CPU."""

READ_BATCH_MAX: Final = 16
"""The maximum number of reads that one worker thread has, and of replies from memory per reactor turn.

The limit is low because one turn may have to encode all of these replies, of up to 2 MiB each.
"""

_SLOW_OPERATIONS: Final = ListChanges, ListPeople
"""Each of these ends a batch. A whole batch of them could delay the leader's heartbeats until an election."""


@attrs.define(eq=False)
class PendingRead:
    """A read in progress.

    :param trusted: whether the server itself issued the read, in which case no permissions are checked.
    :param is_fresh: whether the tables must contain every applied entry before they are read.
    :param applied: the log index that must be applied in memory before the read is answered. It is None while
        the read waits for its Raft read index.
    :param is_barrier_requested: whether the log has been asked for that read index.
    :param written: the log index that must be written to the database before the query runs.
    :param table_query: the database query, or None if none is needed or it is not known yet.
    :param resolved_at: the board's ``last_position`` when the permissions were checked.
    """

    request: Request
    query: Query
    trusted: bool
    is_fresh: bool
    applied: int | None = None
    is_barrier_requested: bool = False
    written: int = 0
    table_query: TableQuery | None = None
    resolved_at: int = 0


class Reads:
    """The reads in progress at one server.

    :param log: provides the barriers.
    :param finished: receives each request with its result.
    """

    def __init__(
        self, log: Log, board: StateMachine, unwritten: UnwrittenOutcomes, finished: list[tuple[Request, Any]]
    ) -> None:
        self._log = log
        self._board = board
        self._unwritten = unwritten
        self._finished = finished
        self._applied = 0
        self._written = 0
        self._waiting: list[PendingRead] = []
        """The reads that wait for a barrier, or for log entries to be applied or written."""
        self._unresolved = ReadQueue[PendingRead]()
        """The reads that wait only for their turn in the reactor."""
        self._pages = WorkerSlots[PendingRead](READ_BATCH_MAX, PAGES_HUNG_SECONDS)
        self._searches = WorkerSlots[PendingRead](READ_BATCH_MAX, SEARCHES_HUNG_SECONDS)
        self._class_lists = WorkerSlots[PendingRead](1, SEARCHES_HUNG_SECONDS)
        self._workers = self._pages, self._searches, self._class_lists
        self._queues = self._unresolved, *(worker.queue for worker in self._workers)
        self._has_queued = False
        """Whether the last turn left reads in these queues. It keeps turns without reads cheap."""
        self.waits_for_tables = False
        """Whether some read is waiting for log entries that are applied in memory to reach the database."""
        self.needs_turn = False
        """Whether some reads can make progress in the next reactor turn."""

    def __len__(self) -> int:
        return len(self._waiting) + len(self._unresolved) + sum(map(len, self._workers))

    def begin(self, request: Request, read: Read) -> None:
        if len(self) >= READS_MAX:
            self._finished.append((request, request.refusal(Code.OVERLOADED)))
            return
        applied = 0 if read.query.level is ReadLevel.LOCAL else None
        # Lagging tables may lack a stream that is known in memory, or the last pieces of a file.
        is_fresh = read.is_fresh or applied is None or isinstance(read.query, Download)
        self._waiting.append(PendingRead(request, read.query, read.trusted, is_fresh, applied))

    def request_barrier(self) -> None:
        """Ask the log for one read index, to be shared by all reads that are waiting for one.

        Do nothing while an earlier request for a read index is unanswered.
        """
        new = [reading for reading in self._waiting if reading.applied is None]
        if new and not any(reading.is_barrier_requested for reading in new):
            for reading in new:
                reading.is_barrier_requested = True
            self._log.barrier(partial(self._on_barrier, new))

    def _on_barrier(self, readings: list[PendingRead], index: int) -> None:
        for reading in readings:
            reading.applied = index

    def advance(self, applied: int, written: int) -> list[tuple[PendingRead, TableQuery]]:
        """Answer the waiting reads that can now be answered from memory, and refuse those that can't be served soon.

        :param applied: the index of the last log entry applied in memory.
        :param written: the index of the last log entry written to the database.
        :returns: the database queries to run now, each with its read. Pass their results to
            :meth:`page_read`.
        """
        self._applied, self._written = applied, written
        self.waits_for_tables = self.needs_turn = False
        if not (self._waiting or self._has_queued):
            return []
        waiting, self._waiting = self._waiting, []
        for reading in waiting:
            if reading.table_query is not None:
                self._queue_for_tables(reading)
            elif reading.applied is not None and reading.applied <= applied:
                self._unresolved.add(reading.request, reading)
            else:
                self._waiting.append(reading)
        budget = READ_BATCH_MAX
        while budget and self._unresolved:
            reading = self._unresolved.take()
            reading.table_query = self._resolve(reading)
            if reading.table_query is None or self._answer_from_buffer(reading):
                # It was answered, or now waits for a barrier.
                budget = 0 if isinstance(reading.request.operation, _SLOW_OPERATIONS) else budget - 1
            else:
                self._queue_for_tables(reading)
        self.needs_turn |= bool(self._unresolved)
        started = [reading for worker in self._workers for reading in worker.start()]
        for queue in self._queues:
            for reading in queue.shed():
                self._finish(reading, reading.request.refusal(Code.OVERLOADED))
        self._has_queued = any(self._queues)
        return [(reading, reading.table_query) for reading in started if reading.table_query is not None]

    def _answer_from_buffer(self, reading: PendingRead) -> bool:
        """Answer a read if none of its posts has been written to the tables yet. Return whether it was answered."""
        query = reading.table_query
        page = self._unwritten.page(query) if isinstance(query, PageQuery) else None
        if page is not None:
            self._finish(reading, self._reply(reading, page))
        return page is not None

    def _queue_for_tables(self, reading: PendingRead) -> None:
        if reading.written > self._written:
            self.waits_for_tables = True
            self._waiting.append(reading)
        else:
            self._worker_of(reading).queue.add(reading.request, reading)

    def _worker_of(self, reading: PendingRead) -> WorkerSlots[PendingRead]:
        if isinstance(reading.query, ReadClassList):
            return self._class_lists
        return self._searches if isinstance(reading.table_query, SearchQuery) else self._pages

    def page_read(self, reading: PendingRead, page: HistoryPage) -> None:
        """Answer a read with its page. Check the permissions again if a command was applied meanwhile."""
        worker = self._worker_of(reading)
        if reading not in worker.running:
            return
        worker.finish(reading)
        table_query = reading.table_query
        has_removed_posts = self._has_removed_posts(page)
        if has_removed_posts or reading.resolved_at != self._board.last_position:
            reading.table_query = self._resolve(reading)
        if reading.table_query is None:
            return
        if isinstance(page, InterruptedSearch):
            self._finish(reading, Refusal(Code.INVALID_FIELD, "texto", Reason.SLOW_SEARCH))
        elif reading.table_query != table_query or has_removed_posts:
            self._waiting.append(reading)
        else:
            reply = self._reply(reading, page)
            if page.is_incomplete and isinstance(reply, HistoryPage | PublishedPage | UnreadChannels):
                reply = attrs.evolve(reply, is_incomplete=True)
            self._finish(reading, reply)

    def _reply(self, reading: PendingRead, page: HistoryPage) -> Result | Refusal:
        if isinstance(reading.query, Download):
            stored = self._board.settings.get(FILE, reading.query.file)
            assert stored is not None
            pieces = tuple(post.message for post in page.posts)  # References, which the request resolves.
            return FileRead(
                stored.name, stored.type, stored.size, pieces, page.more, is_photo=stored.is_photo
            )
        if isinstance(reading.query, ListUserPosts | ListLeftPosts):
            return authors_page(self._board, reading.query, page)
        if build_reply := REPLY_BUILDERS.get(type(page)):
            return page if reading.trusted else build_reply(self._board, reading.request, page)
        if isinstance(page, PostCounts):
            return count_reply(self._board, reading.request, page)
        if isinstance(page, UnreadPage):
            if reading.trusted:
                return page
            return unread_reply(self._board, reading.request, self._readable(page, reading))
        if isinstance(page, ThreadPage):
            return thread_list(self._board, reading.query, page, self._decorate(page, reading))
        return self._decorate(self._readable(page, reading), reading)

    def _readable[Page: HistoryPage](self, page: Page, reading: PendingRead) -> Page:
        """Drop the posts that the user may not read, in case a resolver has selected them."""
        if reading.trusted or not isinstance(reading.table_query, SearchQuery):
            return page
        settings, user, auth = self._board.settings, reading.request.user, reading.request.auth_method

        def is_readable(post: Post) -> bool:
            is_own_message = post.kind is StreamKind.INBOX and post.user == user
            return is_own_message or may_read(settings, user, auth, post.kind, post.stream)

        posts, quoted = (tuple(filter(is_readable, each)) for each in (page.posts, page.quoted))
        return attrs.evolve(page, posts=posts, quoted=quoted)

    def _has_removed_posts(self, page: HistoryPage) -> bool:
        """Return whether any of a page's posts was removed while the page was being read.

        Such posts must not be shown, because they may belong to a deleted private channel.
        """
        return any(map(self._is_purged, page.posts))

    def _is_purged(self, post: Post) -> bool:
        return post.seq <= self._board.settings.posts.purged_seq(post.stream)

    def _decorate(self, page: HistoryPage, reading: PendingRead) -> HistoryPage:
        """Add attachments and reactions to a page's posts, and shorten the page if it becomes too large.

        Posts are dropped from the far end, in the direction of paging.
        """
        table_query = reading.table_query
        complete = partial(complete_post, self._board)
        if isinstance(query := reading.query, _QUERIES_WITH_SUMMARIES):
            complete = partial(complete, voter=query.voter, summary_for=query.summary_for)
        step = -1 if isinstance(table_query, PageQuery) and not table_query.forward else 1
        posts, ended = take_within_size(map(complete, page.posts[::step]), post_bytes, PAGE_BYTES_MAX)
        # A client that asks for a stream by its name expects that name in the posts.
        if not isinstance(table_query, PageQuery) or table_query.receivers:
            posts = posts if reading.trusted else [mask_receiver(self._board, post) for post in posts]
        return HistoryPage(
            tuple(posts[::step]),
            page.more or ended,
            table_query.gone if isinstance(table_query, PageQuery) else 0,
            table_query.filters.typed if isinstance(table_query, SearchQuery) else (),
            tuple(as_quote(complete(post)) for post in page.quoted if not self._is_purged(post)),
        )

    # Failed reads

    def expire(self, now: Instant, *, leaderless: bool, stuck: bool = False) -> None:
        """Refuse the reads that have timed out. Call this at every tick.

        :param leaderless: whether there has long been no leader. Reads that wait for a barrier are then
            refused too.
        :param stuck: whether the disk is unresponsive. Reads that depend on it are then refused too.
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
                self._finish(reading, Refusal(code, definite=True))
            else:
                self._waiting.append(reading)
        for queue in self._queues:
            for reading in queue.remove(lambda each: each.request.deadline <= now.monotonic):
                self._finish(reading, Refusal(Code.TIMED_OUT, definite=True))
            queue.tick()
        self._pages.tick()
        self._searches.tick()

    def blocked(self) -> set[bytes]:
        """Return the ids of requests that wait for the log or a hung disk. Another server may be quicker."""
        # Class lists need no disk, so another server would only repeat their work.
        return {each.request.id for each in (*self._waiting, *self._pages.stuck(), *self._searches.stuck())}

    def abandon(self) -> None:
        """Refuse all reads, so that the brokers retry them on another server."""
        queued = [reading for queue in self._queues for reading in queue.remove(lambda _: True)]
        for readings in (self._waiting, queued, *(worker.running for worker in self._workers)):
            for reading in readings:
                self._finish(reading, Refusal(Code.TIMED_OUT, definite=True))
            readings.clear()

    def _finish(self, reading: PendingRead, result: Result | Refusal) -> None:
        self._finished.append((reading.request, result))

    def _resolve(self, reading: PendingRead) -> TableQuery | None:
        """Answer a read from memory if possible, or else return the database query that it needs.

        Return None if the read was answered, or was queued again to wait for a Raft read index.
        """
        try:
            resolved = resolve(self._board, reading.request, reading.query, trusted=reading.trusted)
        except Refusal as refusal:
            if reading.is_barrier_requested or self._log.leader is None:
                self._finish(reading, refusal.as_value())
            else:
                reading.applied, self.needs_turn = None, True
                self._waiting.append(reading)
            return None
        if isinstance(resolved, PageQuery | SearchQuery):
            reading.written = self._applied if reading.is_fresh else self._board.erased_index
            reading.resolved_at = self._board.last_position
            return resolved
        self._finish(reading, resolved)
        return None
