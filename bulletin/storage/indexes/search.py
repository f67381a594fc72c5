"""Implements full-text search with a thread that maintains and queries an index.

If the index file is missing, damaged or of another version, the server rebuilds it.

Posting never waits for the index. The thread collects new posts for a few seconds and pauses after each
batch, so that a server that rebuilds its index still has CPU time for posts.
"""

import contextlib
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from itertools import islice
from typing import Any, Final

import apsw
import attrs

from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import HistoryPage, InterruptedSearch
from bulletin.core.board.reading.search import (
    SearchQuery,
)
from bulletin.core.board.rows import EditRow, PostRow, PurgeRow, WriteBatch
from bulletin.core.limits import MIB
from bulletin.core.store.records import SEQ_MAX, post_key
from bulletin.storage.disk.environment import CallFromThread, StoreEnvironment
from bulletin.storage.disk.server_directory import SEARCH_INDEX_FILE, ServerDirectory
from bulletin.storage.disk.worker import Worker
from bulletin.storage.indexes.search_index import (
    BATCH_POSTS_MAX,
    IndexUnusable,
    QueryInterrupted,
    SearchIndex,
    remove_index,
)
from bulletin.storage.indexes.search_queries import index_entries, needs_index, run_query, run_without_index
from bulletin.storage.sql.legacy_mentions import LegacyMentions
from bulletin.storage.sql.parent_authors import with_parent_authors
from bulletin.storage.sql.tables import read_removed, read_stream

INDEX_INTERVAL_SECONDS: Final = 5.0
"""New posts are indexed at this interval, and before each search except during a rebuild."""

BATCH_BYTES_MAX: Final = MIB
"""A batch ends once its new posts are this large, so that it fits into the free space that was checked."""

BATCH_STREAMS_MAX: Final = 100
"""One batch checks up to this many streams for new posts."""

PAUSE_FACTOR: Final = 3
"""Between batches, the thread pauses this many times as long as the last batch took."""

CATCH_UP_TIMEOUT_SECONDS: Final = 0.1
"""A search first spends at most this long on indexing new posts."""

SEARCH_CPU_SECONDS_MAX: Final = 0.75
"""A search is interrupted after this much of the thread's CPU time, which a cold cache or a busy machine doesn't use up.

Unless the machine is busy, the refusal then reaches the broker before that resends the search to another server.
"""

PURGE_DELAY_SECONDS: Final = 30.0
PURGE_DELAY_SECONDS_MAX: Final = 1800.0
PURGE_DELAY_FACTOR: Final = 100
"""Purging deleted words rewrites the index, so it waits this multiple of its last duration, within bounds."""

REBUILD_DELAY_SECONDS: Final = 600.0
"""If a rebuilt index fails too, the next rebuild is delayed by this long."""

FREE_BYTES_MIN: Final = 40 * MIB
"""Indexing pauses unless this many bytes are free on the disk, on top of the space that the server reserves.

That is just below the limit at which writes are refused, so the index leaves room for cleaning up.
"""

REBUILD_THRESHOLD_POSTS: Final = 10_000
"""Indexing this many posts without catching up counts as a rebuild. The operator is notified, and queries stop waiting."""


class Searcher:
    """Keeps the index up to date and runs searches, in a worker thread.

    :param tables: a read-only connection to the tables.
    :param failed: called in the worker thread if the tables are damaged.
    :param notify: called in the reactor thread with notices for the operator.
    """

    def __init__(
        self,
        tables: apsw.Connection,
        directory: ServerDirectory,
        environment: StoreEnvironment,
        call_from_thread: CallFromThread,
        failed: Callable[[Exception], object],
        notify: Callable[[str], object],
    ) -> None:
        self._tables: Final = tables
        self._legacy_mentions: Final = LegacyMentions(tables)
        self._directory: Final = directory
        self._path: Final = directory.path / SEARCH_INDEX_FILE
        self._monotonic: Final = environment.monotonic
        self._call_from_thread: Final = call_from_thread
        self._notify: Final = notify
        self._active_notice = ""
        """The last notice to the operator if it still applies, or an empty string."""
        self._board = b""
        """The id of the cluster whose posts are indexed, or empty until it is bootstrapped."""
        self._index: SearchIndex | None = None
        self._source = b""
        """What the open index was built from: the board's id, and the digest of the names that legacy posts mention."""
        self._next_run_at = 0.0
        """When the thread next checks for new posts."""
        self._retry_at = 0.0
        """The earliest time at which to try opening the index again."""
        self._scan_stream: int | None = None
        """The number of the next stream to check for unindexed posts, or None if all have been checked.

        Every stream is checked once after the index is opened.
        """
        self._scan_changed_key: int | None = None
        """The key of the last edited or deleted post that a scan has queued for reindexing.

        The scan continues after this key. None means that the scan is complete.
        """
        self._dirty_streams: Final[set[int]] = set()
        """These streams may have posts to index or remove."""
        self._changed_keys: Final[set[int]] = set()
        """The keys of the edited or deleted posts that need reindexing."""
        self._written: Final[deque[tuple[set[int], list[int]]]] = deque()
        """The reactor's additions to the dirty streams and the changed keys."""
        self._indexed = 0
        """The number of posts indexed since the index was last up to date."""
        self._purge: Iterator[None] | None = None
        """The remaining steps of the purge of deleted words that is scheduled or running."""
        self._purge_at = 0.0
        self._purge_seconds = 0.0
        """The time that the steps of the latest purge took."""
        self.worker: Final = Worker("bulletin-search", environment, call_from_thread, failed, self._idle)

    # Called in the reactor thread

    def begin(self, board: bytes) -> None:
        """Start indexing a board's tables. An outdated index of the same board is brought up to date."""
        self.worker.submit(partial(self._begin, board))

    def on_rows_written(self, applied: WriteBatch) -> None:
        """Queue newly written rows for indexing."""
        # Keeping the rows themselves for seconds would make the garbage collector scan them.
        streams, keys, file = set(), [], StreamKind.FILE
        for row in applied.rows:
            if (type(row) is PostRow and row.post.kind is not file) or type(row) is PurgeRow:
                streams.add(row.number)
            elif type(row) is EditRow:
                keys.append(post_key(row.number, row.seq))
        self._written.append((streams, keys))

    def search(
        self,
        query: SearchQuery,
        readable: Iterable[int],
        numbers: Mapping[str, int],
        done: Callable[[HistoryPage], object],
    ) -> None:
        """Find posts, newest first.

        :param readable: the numbers of the query's readable channels.
        :param numbers: maps the names of all streams to their numbers.
        """
        self.worker.submit(partial(self._search, query, frozenset(readable), numbers), done)

    # Called in the worker thread

    def _begin(self, board: bytes) -> None:
        self._board = board
        self._start_full_scan()
        self._next_run_at = 0.0

    def _start_full_scan(self) -> None:
        self._scan_stream = 1
        self._scan_changed_key = 0  # a power loss may have undone the index's last changes

    def _idle(self) -> float | None:
        if not self._board:
            return None
        started_at = self._monotonic()
        if started_at >= self._next_run_at:
            more = self._index_batch() | self._purge_step()
            now = self._monotonic()
            self._next_run_at = now + (PAUSE_FACTOR * (now - started_at) if more else INDEX_INTERVAL_SECONDS)
        return max(0.0, self._next_run_at - started_at)

    def _purge_step(self) -> bool:
        """Schedule or continue the purge of deleted words, and return whether its next step is due."""
        now = self._monotonic()
        if self._purge is None and self._index is not None and self._index.has_deleted_words:
            delay = max(PURGE_DELAY_SECONDS, PURGE_DELAY_FACTOR * self._purge_seconds)
            self._purge, self._purge_seconds = self._index.purge(), 0.0
            self._purge_at = now + min(delay, PURGE_DELAY_SECONDS_MAX)
        if self._purge is None or now < self._purge_at or not self._has_free_space():
            return False
        try:
            next(self._purge)
        except StopIteration:
            self._purge = None
        except IndexUnusable as error:
            self._discard_index(error)
        self._purge_seconds += self._monotonic() - now
        return self._purge is not None

    def _index_batch(self) -> bool:
        """Index one batch of posts if possible, and return whether more remain."""
        self._drain_written()
        try:
            index = self._open_index()
            if index is None or not self._is_behind() or not self._has_free_space():
                return False
            keys, last_indexed = self._next_posts(index)
            if keys:
                index.put(index_entries(self._tables, keys, self._legacy_mentions), last_indexed)
        except IndexUnusable as error:
            self._discard_index(error)
            return False
        self._indexed += len(keys)
        if not self._is_behind():
            self._indexed = 0
            self._active_notice = ""
            return False
        if self._indexed > REBUILD_THRESHOLD_POSTS:
            self._notify_once(
                f"Building a new search index in {self._directory.path}. Search results are incomplete "
                "until it is finished."
            )
        return True

    def _drain_written(self) -> None:
        while self._written:
            streams, keys = self._written.popleft()
            self._dirty_streams.update(streams)
            self._changed_keys.update(keys)

    def _open_index(self) -> SearchIndex | None:
        """Return the open index, or None if it is too early to retry opening it.

        :raises IndexUnusable: the index cannot be opened.
        """
        self._legacy_mentions.refresh()
        source = self._board + self._legacy_mentions.digest
        if source != self._source:  # names change only until the first command of revision 3 freezes them
            self._close_index()
            self._source = source
        if self._index is None and self._monotonic() >= self._retry_at:
            self._index = SearchIndex.open(self._path, source, self._directory.files)
            self._start_full_scan()
        return self._index

    def _is_behind(self) -> bool:
        """Return whether there may be posts left to index."""
        return (
            self._scan_stream is not None
            or self._scan_changed_key is not None
            or bool(self._dirty_streams or self._changed_keys)
        )

    def _has_free_space(self) -> bool:
        """Return whether the disk has space for the index to grow, and notify the operator if not."""
        if self._directory.has_free_space(FREE_BYTES_MIN):
            return True
        self._notify_once(
            f"There is not enough disk space in {self._directory.path} for the search index, so searches "
            f"miss the latest posts. Free {FREE_BYTES_MIN // MIB} MiB there."
        )
        return False

    def _advance_scans(self) -> None:
        if not self._dirty_streams and self._scan_stream is not None:
            self._dirty_streams.update(range(self._scan_stream, self._scan_stream + BATCH_STREAMS_MAX))
            self._scan_stream += BATCH_STREAMS_MAX
        if not self._changed_keys and self._scan_changed_key is not None:
            statement = "SELECT key FROM changed WHERE key > ? ORDER BY key LIMIT ?"
            rows: Any = self._tables.execute(statement, (self._scan_changed_key, BATCH_POSTS_MAX))
            self._changed_keys.update(key for (key,) in rows)
            self._scan_changed_key = max(self._changed_keys, default=None)

    def _next_posts(self, index: SearchIndex) -> tuple[list[int], dict[int, int]]:
        """Choose the next batch of posts to index.

        :returns: the keys of the posts, and a map from each stream's number to the sequence number of its
            last new post in the batch.
        """
        self._advance_scans()
        keys = [self._changed_keys.pop() for _ in range(min(len(self._changed_keys), BATCH_POSTS_MAX))]
        last_indexed: dict[int, int] = {}
        size = 0
        for number in list(islice(self._dirty_streams, BATCH_STREAMS_MAX)):
            stream = read_stream(self._tables, number)
            if stream is None:
                self._scan_stream = None
            if stream is None or stream.kind is StreamKind.FILE:
                self._dirty_streams.discard(number)
                continue
            removed, _ = read_removed(self._tables, number)
            if removed:
                index.remove_posts(number, removed)
            first = max(index.last_indexed(number), removed) + 1
            last = min(stream.seq, first + BATCH_POSTS_MAX - len(keys) - 1)
            statement = "SELECT key, length(body) FROM posts WHERE key BETWEEN ? AND ? ORDER BY key"
            rows: Any = self._tables.execute(
                statement, (post_key(number, first), post_key(number, last))
            ).fetchall()
            for key, length in rows:
                keys.append(key)
                size += length
                if size >= BATCH_BYTES_MAX:
                    return keys, last_indexed | {number: key & SEQ_MAX}
            if first <= last:
                last_indexed[number] = last
            if last >= stream.seq:
                self._dirty_streams.discard(number)
        return keys, last_indexed

    def _discard_index(self, error: IndexUnusable) -> None:
        """Delete the index. It is rebuilt at once, or after a delay if it has failed before."""
        self._retry_at = self._monotonic() + (REBUILD_DELAY_SECONDS if self._active_notice else 0.0)
        self._notify_once(
            f"The search index in {self._directory.path} cannot be used ({error}). Rebuilding it."
        )
        self._close_index()
        with contextlib.suppress(OSError):  # reopening will fail too, and retry the removal
            remove_index(self._path, self._directory.files)

    def _close_index(self) -> None:
        if self._index is not None:
            self._index.close()
            self._index = self._purge = None

    def _notify_once(self, notice: str) -> None:
        """Send a notice to the operator, unless an earlier one still applies."""
        if not self._active_notice:
            self._active_notice = notice
            self._call_from_thread(self._notify, notice)

    def _search(
        self, query: SearchQuery, readable: frozenset[int], numbers: Mapping[str, int]
    ) -> HistoryPage:
        try:
            page = self._legacy_mentions.resolve_page(self._run(query, readable))
            page = with_parent_authors(self._tables, page, numbers)
        except QueryInterrupted:
            return InterruptedSearch((), more=False)
        if needs_index(query) and (self._index is None or self._index.is_behind):
            return attrs.evolve(page, is_incomplete=True)
        return page

    def _catch_up(self) -> None:
        """Index new posts before a query."""
        if self._indexed > REBUILD_THRESHOLD_POSTS:
            self._idle()  # A rebuild keeps its own pace, or every query would take the whole timeout.
            return
        deadline = self._monotonic() + CATCH_UP_TIMEOUT_SECONDS
        while self._index_batch() and self._monotonic() < deadline:
            pass

    def _run(self, query: SearchQuery, readable: frozenset[int]) -> HistoryPage:
        if self._board and needs_index(query):
            self._catch_up()
            try:
                if self._index is not None:
                    self._index.is_behind = self._is_behind()
                    with _cpu_limit(self._index, query):
                        return run_query(self._index, self._tables, query, readable, self._legacy_mentions)
            except IndexUnusable as error:
                self._discard_index(error)
        return run_without_index(self._tables, query)

    def close(self) -> None:
        """Close the index and the tables. This runs in the worker thread after all jobs."""
        self._close_index()
        self._tables.close()


def _cpu_limit(index: SearchIndex, query: SearchQuery) -> contextlib.AbstractContextManager[None]:
    """Limit the searches that users type. They can't simplify other queries, so a limit would lock them out of those."""
    if query.selection is not None:
        return contextlib.nullcontext()
    deadline = time.thread_time() + SEARCH_CPU_SECONDS_MAX
    return index.interrupt_when(lambda: time.thread_time() >= deadline)
