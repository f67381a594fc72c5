"""The full-text search: a thread that keeps an index up to date, and searches in it.

The index, ``search.sqlite``, is an FTS5 table of the words in the posts and in their files' names, without their texts.  It only says where to look: a search reads each post
from the tables, and compares it with the query once more.  So the old text of an edited or deleted post is never found.

A post's row number is its Lamport clock, so that SQLite finds the newest posts first, without sorting.  If the file is missing, damaged or
of another version, the server makes a new one.

Posting never waits for the index.  The thread collects new posts for some seconds, and pauses after each slice, so that a server that has
to index everything still has processor time for posts.
"""

import contextlib
import os
import unicodedata
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from itertools import islice
from pathlib import Path
from typing import Any, Final

import apsw

from bulletin.core.board.history import (
    Page,
    Phrase,
    SearchQuery,
    expression,
    finds,
    may_read,
    page_of,
    phrases_of,
    places_of,
    words_of,
)
from bulletin.core.board.outcome import AmendmentRow, Applied, GoneRow, Post, PostRow, StreamKind
from bulletin.core.limits import CLOCK_MAX, MIB
from bulletin.core.store.records import SEQ_BITS, post_key
from bulletin.storage.database import closed_on_failure
from bulletin.storage.filesystem import Files
from bulletin.storage.machine import CallFromThread, Machine
from bulletin.storage.server_directory import JOURNALS, SEARCH, ServerDirectory
from bulletin.storage.tables import read_posts, read_removed, read_searchable_text, read_stream, transaction
from bulletin.storage.worker import Worker

GATHER_SECONDS: Final = 5.0
"""New posts are indexed every so many seconds, and before each search."""

SLICE_POSTS: Final = 1000
"""Posts that are indexed in one transaction.  Each costs half as much as in a transaction of 50."""

SLICE_STREAMS: Final = 100
"""Streams that are checked for new posts in one slice."""

REST: Final = 3
"""After a slice, if there is more to do, the thread pauses this many times as long as the slice took."""

FRESH_SECONDS: Final = 0.1
"""Before a search, index new posts for at most this many seconds."""

RETRY_SECONDS: Final = 600.0
"""If a new index fails, too, the next one is begun after this many seconds."""

ROOM_BYTES: Final = 16 * MIB
"""Nothing is indexed if the disk has less room than this besides the reserve."""

MANY: Final = 10_000
"""If more posts have to be indexed, the operator is told."""

VERSION: Final = f"3, Unicode {unicodedata.unidata_version}"
"""Version of the index, and of Unicode, which decides what a word is."""

_CACHE_KIB: Final = 4096
_TABLES: Final = (
    "CREATE TABLE about (version TEXT, board BLOB)",
    "CREATE TABLE reached (number INTEGER PRIMARY KEY, seq INTEGER)",
    "CREATE TABLE clocks (key INTEGER PRIMARY KEY, clock INTEGER)",
    # The words are normalised already.  `prefix` speeds up searches for two-letter beginnings, which very many words have.
    """CREATE VIRTUAL TABLE posts USING fts5(
        key UNINDEXED, places, words,
        content='', contentless_delete=1, contentless_unindexed=1, tokenize='ascii', prefix='2'
    )""",
)


class Unusable(Exception):
    """The index cannot be used; the message says why."""


@contextlib.contextmanager
def _usable() -> Iterator[None]:
    try:
        yield
    except (apsw.Error, OSError, UnicodeDecodeError) as error:
        raise Unusable(str(error)) from error


class SearchIndex:
    """The index, open.

    :param board: the id of the cluster whose posts are in it.
    :raises Unusable: it can neither be opened nor made.
    """

    def __init__(self, path: Path, board: bytes, files: Files) -> None:
        with _usable():
            self._connection = _open(path, files)
            if not self._is_of(board):
                self._connection.close()
                remove(path, files)
                self._connection = _open(path, files)
                with transaction(self._connection):
                    for table in _TABLES:
                        self._connection.execute(table)
                    self._connection.execute("INSERT INTO about VALUES (?, ?)", (VERSION, board))

    def _is_of(self, board: bytes) -> bool:
        try:
            about = self._connection.execute("SELECT version, board FROM about").fetchall()
        except apsw.SQLError:  # it is new
            return False
        return about == [(VERSION, board)]

    def reached(self, number: int) -> int:
        """The last post of a stream that is in the index, or 0.

        :raises Unusable: the index is damaged.
        """
        with _usable():
            return int(
                self._connection.execute("SELECT seq FROM reached WHERE number = ?", (number,)).get or 0
            )

    def put(self, posts: Iterable[tuple[int, Post, str]], reached: Mapping[int, int]) -> None:
        """Add posts, or replace them.

        :param posts: with their keys and their searchable texts.
        :param reached: the last post of each stream that is in the index now.
        :raises Unusable: the index is damaged, or the disk is full.
        """
        rows = [(post.clock, key, places_of(post), " ".join(words_of(text))) for key, post, text in posts]
        rows.sort()  # FTS5 writes a separate segment for each row that is out of order
        with _usable(), transaction(self._connection):
            self._connection.executemany(
                "INSERT OR REPLACE INTO posts (rowid, key, places, words) VALUES (?, ?, ?, ?)", rows
            )
            self._connection.executemany(
                "INSERT OR REPLACE INTO clocks VALUES (?, ?)", [(key, clock) for clock, key, _, _ in rows]
            )
            self._connection.executemany("INSERT OR REPLACE INTO reached VALUES (?, ?)", reached.items())

    def forget(self, number: int, seq: int) -> None:
        """Remove the posts of a stream up to one.

        :raises Unusable: the index is damaged, or the disk is full.
        """
        keys = post_key(number, 0), post_key(number, seq)
        with _usable(), transaction(self._connection):
            clocks: Any = self._connection.execute(
                "SELECT clock FROM clocks WHERE key BETWEEN ? AND ?", keys
            ).fetchall()
            if clocks:
                self._connection.executemany("DELETE FROM posts WHERE rowid = ?", clocks)
                self._connection.execute("DELETE FROM clocks WHERE key BETWEEN ? AND ?", keys)

    def find(self, wanted: str, before: int, hidden: frozenset[int], limit: int) -> list[tuple[int, int]]:
        """Clocks and keys of posts, newest first.

        :param wanted: see :func:`bulletin.core.board.history.expression`.
        :param before: only posts with a clock below this one.
        :param hidden: numbers of streams that are left out.
        :raises Unusable: the index is damaged.
        """
        statement = "SELECT rowid, key FROM posts WHERE posts MATCH ? AND rowid < ? ORDER BY rowid DESC"
        with _usable():
            rows: Any = self._connection.execute(statement, (wanted, before))
            with contextlib.closing(rows):
                readable = ((clock, key) for clock, key in rows if (key or 0) >> SEQ_BITS not in hidden)
                return list(islice(readable, limit))

    def close(self) -> None:
        """Close the file."""
        with contextlib.suppress(apsw.Error):  # the next start looks at it anyway
            self._connection.close()


def remove(path: Path, files: Files) -> None:
    """Remove an index that is not open.

    :raises OSError: it cannot be removed.
    """
    for suffix in ("", *JOURNALS):
        with contextlib.suppress(FileNotFoundError):
            files.remove(path.with_name(path.name + suffix))


def _open(path: Path, files: Files) -> apsw.Connection:
    files.open(path, os.O_RDWR | os.O_CREAT).close()  # SQLite would make it readable for others
    connection = apsw.Connection(str(path), vfs=files.vfs)
    with closed_on_failure(connection):
        connection.pragma("locking_mode", "exclusive")  # so that there is no file of shared memory
        connection.pragma("journal_mode", "wal")
        connection.pragma("synchronous", "normal")  # syncs only at checkpoints
        connection.pragma("cache_size", -_CACHE_KIB)
    return connection


class Searcher:
    """Keeps the index up to date, and searches in it.

    :param tables: a connection that only reads the tables.
    :param failed: called in the thread if the tables are damaged.
    :param tell: called in the reactor's thread with notes for the operator.
    """

    def __init__(
        self,
        tables: apsw.Connection,
        directory: ServerDirectory,
        machine: Machine,
        call_from_thread: CallFromThread,
        failed: Callable[[Exception], object],
        tell: Callable[[str], object],
    ) -> None:
        self._tables: Final = tables
        self._directory: Final = directory
        self._path: Final = directory.path / SEARCH
        self._monotonic: Final = machine.monotonic
        self._call_from_thread: Final = call_from_thread
        self._tell: Final = tell
        self._told = ""
        """The note that the operator got, as long as it is true."""
        self._board = b""
        """The cluster's id; empty while there is no board."""
        self._index: SearchIndex | None = None
        self._due = 0.0
        """When to look for new posts."""
        self._retry_at = 0.0
        """The index is not opened before this time."""
        self._unseen: int | None = None
        """The first stream that was not checked since the index was opened; None: all were."""
        self._unseen_changed: int | None = None
        """The same for the keys of edited and deleted posts."""
        self._streams: Final[set[int]] = set()
        """Streams with posts that may have to be indexed or removed."""
        self._changed: Final[set[int]] = set()
        """Keys of posts that were edited or deleted."""
        self._news: Final[deque[Applied]] = deque()
        """New rows of the tables that are to be indexed."""
        self._indexed = 0
        """Posts indexed since the index was last complete."""
        self.worker: Final = Worker("bulletin-search", machine, call_from_thread, failed, self._idle)

    # In the reactor's thread

    def begin(self, board: bytes) -> None:
        """Begin to index a board's tables.  An index of an earlier state of the same board is brought up to date."""
        self.worker.do(partial(self._begin, board))

    def stored(self, applied: Applied) -> None:
        """Note rows that were written to the tables."""
        self._news.append(applied)

    def search(self, query: SearchQuery, hidden: Iterable[int], done: Callable[[Page], object]) -> None:
        """Find posts, newest first.

        :param hidden: the numbers of the query's hidden channels.
        """
        self.worker.do(partial(self._search, query, frozenset(hidden)), done)

    # In the thread

    def _begin(self, board: bytes) -> None:
        self._board = board
        self._look_at_all()
        self._due = 0.0

    def _look_at_all(self) -> None:
        self._unseen = 1
        self._unseen_changed = 0  # a power cut may have taken the index's last changes

    def _idle(self) -> float | None:
        if not self._board:
            return None
        begun = self._monotonic()
        if begun >= self._due:
            more = self._follow()
            now = self._monotonic()
            self._due = now + (REST * (now - begun) if more else GATHER_SECONDS)
        return max(0.0, self._due - begun)

    def _follow(self) -> bool:
        """Index a slice of posts, as far as that is possible; returns whether there are more."""
        self._take_news()
        try:
            index = self._opened()
            if index is None or not self._is_behind() or not self._has_room():
                return False
            keys, reached = self._next_posts(index)
            if keys:
                index.put(list(self._read(keys)), reached)
        except Unusable as error:
            self._give_up(error)
            return False
        self._indexed += len(keys)
        if not self._is_behind():
            self._indexed = 0
            self._told = ""
            return False
        if self._indexed > MANY:
            self._say(
                f"The server makes a new search index in {self._directory.path}. Until it is complete, searches miss posts."
            )
        return True

    def _read(self, keys: list[int]) -> Iterator[tuple[int, Post, str]]:
        """Posts with their keys and their searchable texts."""
        for key, post in read_posts(self._tables, keys):
            yield key, post, read_searchable_text(self._tables, post)

    def _take_news(self) -> None:
        while self._news:
            for row in self._news.popleft().rows:
                if isinstance(row, GoneRow) or (
                    isinstance(row, PostRow) and row.post.kind is not StreamKind.FILE
                ):
                    self._streams.add(row.number)
                elif isinstance(row, AmendmentRow):
                    self._changed.add(post_key(row.number, row.seq))

    def _opened(self) -> SearchIndex | None:
        """The index; None if it is too early to try to open it again.

        :raises Unusable: the index cannot be opened.
        """
        if self._index is None and self._monotonic() >= self._retry_at:
            self._index = SearchIndex(self._path, self._board, self._directory.files)
            self._look_at_all()
        return self._index

    def _is_behind(self) -> bool:
        """Whether there may be something to index."""
        return (
            self._unseen is not None
            or self._unseen_changed is not None
            or bool(self._streams or self._changed)
        )

    def _has_room(self) -> bool:
        """Whether the index may grow."""
        if self._directory.can_spare(ROOM_BYTES):
            return True
        self._say(
            f"There is too little room in {self._directory.path} for the search index, so searches miss the latest posts. Free"
            f" {ROOM_BYTES // MIB} MiB there."
        )
        return False

    def _next_posts(self, index: SearchIndex) -> tuple[list[int], dict[int, int]]:
        """Keys of the posts to index now, and the last post of each stream that is in the index then."""
        if not self._streams and self._unseen is not None:
            self._streams.update(range(self._unseen, self._unseen + SLICE_STREAMS))
            self._unseen += SLICE_STREAMS
        if not self._changed and self._unseen_changed is not None:
            statement = "SELECT key FROM changed WHERE key > ? ORDER BY key LIMIT ?"
            rows: Any = self._tables.execute(statement, (self._unseen_changed, SLICE_POSTS))
            self._changed.update(key for (key,) in rows)
            self._unseen_changed = max(self._changed, default=None)
        keys = [self._changed.pop() for _ in range(min(len(self._changed), SLICE_POSTS))]
        reached = {}
        for number in list(islice(self._streams, SLICE_STREAMS)):
            stream = read_stream(self._tables, number)
            if stream is None:
                self._unseen = None
            if stream is None or stream.kind is StreamKind.FILE:
                self._streams.discard(number)
                continue
            removed, _ = read_removed(self._tables, number)
            if removed:
                index.forget(number, removed)
            first = max(index.reached(number), removed) + 1
            last = min(stream.seq, first + SLICE_POSTS - len(keys) - 1)
            if first <= last:
                keys += [post_key(number, seq) for seq in range(first, last + 1)]
                reached[number] = last
            if last >= stream.seq:
                self._streams.discard(number)
        return keys, reached

    def _give_up(self, error: Unusable) -> None:
        """Remove the index.  A new one is made at once, or after a pause if that fails, too."""
        self._retry_at = self._monotonic() + (RETRY_SECONDS if self._told else 0.0)
        self._say(
            f"The search index in {self._directory.path} cannot be used ({error}). The server makes a new one."
        )
        self._close_index()
        with contextlib.suppress(OSError):  # then it cannot be opened either
            remove(self._path, self._directory.files)

    def _close_index(self) -> None:
        if self._index is not None:
            self._index.close()
            self._index = None

    def _say(self, what: str) -> None:
        """Tell the operator, once."""
        if not self._told:
            self._told = what
            self._call_from_thread(self._tell, what)

    def _search(self, query: SearchQuery, hidden: frozenset[int]) -> Page:
        phrases = phrases_of(query.text)
        if not phrases or not self._board:
            return Page((), more=False)
        until = self._monotonic() + FRESH_SECONDS
        while self._follow() and self._monotonic() < until:
            pass
        if self._index is None:
            return Page((), more=False)
        try:
            return page_of(self._found(self._index, query, phrases, hidden), query)
        except Unusable as error:
            self._give_up(error)
            return Page((), more=False)

    def _found(
        self, index: SearchIndex, query: SearchQuery, phrases: tuple[Phrase, ...], hidden: frozenset[int]
    ) -> Iterator[Post]:
        """All posts that match, newest first."""
        wanted = expression(query, phrases)
        before = CLOCK_MAX + 1 if query.before is None else min(query.before, CLOCK_MAX + 1)
        while True:
            places = index.find(wanted, before, hidden, query.limit + 1)
            for start in range(0, len(places), SLICE_POSTS):
                keys = [key for _, key in places[start : start + SLICE_POSTS]]
                for _, post, text in self._read(keys):
                    if may_read(query, post) and finds(phrases, text):
                        yield post
            if len(places) <= query.limit:
                return
            before = places[-1][0]

    def close(self) -> None:
        """Close the files; called in the thread, after all jobs."""
        self._close_index()
        self._tables.close()
