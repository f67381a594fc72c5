"""The search index, ``search.sqlite``: a contentless FTS5 table of posts, and tables of the replies and mentions in channels.

A post's row id is its Lamport clock, which lets SQLite return the newest posts first without sorting. Everything
here is derived from the tables.
"""

import contextlib
import json
import os
import unicodedata
from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from itertools import islice
from operator import attrgetter
from pathlib import Path
from typing import Any, Concatenate, Final, Self

import apsw

from bulletin.core.store.records import SEQ_BITS, post_key
from bulletin.core.value_class import value
from bulletin.storage.disk.filesystem import Files
from bulletin.storage.disk.server_directory import JOURNAL_SUFFIXES
from bulletin.storage.indexes import recipient_index, thread_index
from bulletin.storage.indexes.queue_cache import QueueCache
from bulletin.storage.indexes.root_cache import RootCache
from bulletin.storage.sql.bulk_insert import insert_rows
from bulletin.storage.sql.database import close_on_failure
from bulletin.storage.sql.tables import transaction

VERSION: Final = f"10, Unicode {unicodedata.unidata_version}"
"""The index's version includes the Unicode version, because Unicode defines what a word is."""

BATCH_POSTS_MAX: Final = 1000
"""Maximum number of posts indexed in one transaction.

With batches of this size, indexing a post costs half as much as with batches of 50.
"""


_CACHE_KIB: Final = 4096
_POSTS_PER_STATEMENT: Final = 8000  # SQLite allows 32,766 parameters.
_MERGE_PAGES: Final = 200
_STEPS_PER_CHECK: Final = 1000
"""How often SQLite asks whether to interrupt a query. Each check has to wait for the GIL."""
_TABLES: Final = (
    "CREATE TABLE about (version TEXT, board BLOB)",
    "CREATE TABLE reached (number INTEGER PRIMARY KEY, seq INTEGER)",
    """CREATE TABLE clocks (
        key INTEGER PRIMARY KEY, clock INTEGER, deleted INTEGER, author TEXT, time INTEGER, is_reply INTEGER
    )""",
    "CREATE INDEX by_author ON clocks (author)",  # A deleted post has an empty one.
    *thread_index.TABLES,
    *recipient_index.TABLES,
    # The words are already normalised. `prefix` speeds up searches for two-letter prefixes, which match very
    # many words.
    """CREATE VIRTUAL TABLE posts USING fts5(
        key UNINDEXED, places, words,
        content='', contentless_delete=1, contentless_unindexed=1, tokenize='ascii', prefix='2'
    )""",
)
# The other kinds of vocabulary table count all occurrences of a word before they return it.
_VOCABULARY: Final = (
    "CREATE VIRTUAL TABLE IF NOT EXISTS temp.vocabulary USING fts5vocab(main, posts, instance)"
)


@value
class IndexEntry:
    """What the index stores about a post.

    :param places: the result of :func:`bulletin.core.board.reading.search.index_terms`.
    :param words: the result of :func:`bulletin.core.board.reading.search.index_words`.
    :param reply: None unless the post is a reply in a channel.
    """

    key: int
    clock: int
    places: str
    words: str
    deleted: bool
    reply: thread_index.Reply | None
    recipients: list[recipient_index.Recipient]
    author: str
    time: int


class IndexUnusable(Exception):
    """The index cannot be used; the message says why."""


class QueryInterrupted(Exception):
    """A query was stopped before its end. The index is intact."""


@contextlib.contextmanager
def _translate_errors() -> Iterator[None]:
    try:
        yield
    except (apsw.Error, OSError, UnicodeDecodeError) as error:
        raise IndexUnusable(str(error)) from error


class SearchIndex:
    """Wraps the open SQLite database of the index."""

    def __init__(self, connection: apsw.Connection) -> None:
        self._connection = connection
        self._roots: Final = RootCache()
        self.queues: Final = QueueCache()
        self.is_behind = False
        """Whether the current query could not wait for all posts to be indexed, as during a rebuild."""
        self.has_deleted_words = True
        """Whether a post was replaced or removed since the last purge began. Unknown after a restart."""

    @classmethod
    def open(cls, path: Path, board: bytes, files: Files) -> Self:
        """Open the index file, or recreate it if it is missing, of another version or of another board.

        :param board: identifies the cluster whose posts are indexed, and whatever else the entries depend on.
        :raises IndexUnusable: the index can be neither opened nor created.
        """
        with _translate_errors():
            index = cls(_open(path, files))
            if index._belongs_to(board):
                return index
            index.close()
            remove_index(path, files)
            return cls.create(_open(path, files), board)

    @classmethod
    def create(cls, connection: apsw.Connection, board: bytes) -> Self:
        """Create an index in an empty database."""
        with transaction(connection):
            for table in _TABLES:
                connection.execute(table)
            connection.execute("INSERT INTO about VALUES (?, ?)", (VERSION, board))
        index = cls(connection)
        index.has_deleted_words = False
        return index

    def _belongs_to(self, board: bytes) -> bool:
        try:
            about = self._connection.execute("SELECT version, board FROM about").fetchall()
        except apsw.SQLError:  # a new file has no tables yet
            return False
        return about == [(VERSION, board)]

    def last_indexed(self, number: int) -> int:
        """Return the sequence number of a stream's last indexed post, or 0.

        :raises IndexUnusable: the index is damaged.
        """
        with _translate_errors():
            return int(
                self._connection.execute("SELECT seq FROM reached WHERE number = ?", (number,)).get or 0
            )

    def put(self, entries: Iterable[IndexEntry], last_indexed: Mapping[int, int]) -> None:
        """Add posts to the index, replacing their earlier versions.

        :param last_indexed: maps stream numbers to the sequence number that is now indexed last.
        :raises IndexUnusable: the index is damaged, or the disk is full.
        """
        # FTS5 writes a separate segment for each row that is out of order, and a reply needs its parent's root.
        ordered = sorted({entry.key: entry for entry in entries}.values(), key=attrgetter("clock"))
        connection = self._connection
        self._roots.invalidate(entry.key for entry in ordered)
        self.queues.invalidate(entry.key for entry in ordered)
        with _translate_errors(), transaction(connection):
            replaces = _put_clocks(connection, ordered)
            self.has_deleted_words |= replaces
            _put_words(connection, ordered, replaces=replaces)
            thread_index.put(connection, [entry.reply for entry in ordered if entry.reply is not None])
            recipient_index.put(
                connection, {one.key: one.recipients for one in ordered if replaces or one.recipients}
            )
            connection.executemany("INSERT OR REPLACE INTO reached VALUES (?, ?)", last_indexed.items())

    def purge(self) -> Iterator[None]:
        """Remove the words of deleted posts from the files, in short steps. The index can be used in between.

        A contentless table only marks rows as deleted, so all its segments must be merged into a new one.

        :raises IndexUnusable: the index is damaged, or the disk is full.
        """
        connection, command = self._connection, "INSERT INTO posts (posts, rank) VALUES (?, ?)"
        self.has_deleted_words = False
        with _translate_errors():
            # FTS5 may leave a merge of one segment unfinished, or continue one from before the deletion.
            # These options and one more segment rule both out. No query matches the row.
            connection.executemany(command, (("usermerge", 2), ("deletemerge", 0)))
            connection.execute("INSERT OR REPLACE INTO posts (rowid, places) VALUES (0, 'unused')")
            connection.execute(command, ("merge", -_MERGE_PAGES))  # The sign makes it include all segments.
            has_merged = True
            while has_merged:
                yield
                before = connection.total_changes()
                connection.execute(command, ("merge", _MERGE_PAGES))
                has_merged = connection.total_changes() - before > 1
            connection.wal_checkpoint(mode=apsw.SQLITE_CHECKPOINT_TRUNCATE)

    def remove_posts(self, number: int, seq: int) -> None:
        """Remove a stream's posts from the index, up to and including ``seq``.

        :raises IndexUnusable: the index is damaged, or the disk is full.
        """
        keys = post_key(number, 0), post_key(number, seq)
        with _translate_errors(), transaction(self._connection):
            clocks: Any = self._connection.execute(
                "SELECT clock FROM clocks WHERE key BETWEEN ? AND ?", keys
            ).fetchall()
            if clocks:
                self.has_deleted_words = True
                self._connection.executemany("DELETE FROM posts WHERE rowid = ?", clocks)
                self._connection.execute("DELETE FROM clocks WHERE key BETWEEN ? AND ?", keys)
                thread_index.remove(self._connection, *keys)
                recipient_index.remove(self._connection, *keys)

    @contextlib.contextmanager
    def interrupt_when(self, is_due: Callable[[], bool]) -> Iterator[None]:
        """Stop the queries in this block once ``is_due`` returns true. The block must not write.

        That works within a phrase match too, because FTS5 runs a statement for each page that it reads.

        :raises QueryInterrupted: a query was stopped.
        """
        is_interrupted = False

        def check() -> bool:
            nonlocal is_interrupted
            is_interrupted = is_interrupted or is_due()
            return is_interrupted

        self._connection.set_progress_handler(check, _STEPS_PER_CHECK)
        try:
            yield
        except IndexUnusable:
            # The flag decides, so it doesn't matter which error FTS5 makes of an interrupted inner statement.
            if not is_interrupted:
                raise
        finally:
            self._connection.set_progress_handler(None)
        if is_interrupted:
            raise QueryInterrupted

    def find(
        self,
        fts_query: str,
        before: int,
        is_searched: Callable[[int], bool] | None,
        limit: int,
        period: tuple[float, float] | None = None,
    ) -> list[tuple[int, int]]:
        """Return the clocks and keys of matching posts, newest first.

        :param fts_query: an expression from :func:`bulletin.core.board.reading.search.fts_queries`.
        :param before: an exclusive upper bound on the posts' clocks.
        :param is_searched: filters the matches by their stream's number; or None.
        :param period: the half-open range of the posts' times, or None for any time.
        :raises IndexUnusable: the index is damaged.
        """
        statement = "SELECT rowid, key FROM posts WHERE posts MATCH ? AND rowid < ?"
        if period:
            statement += " AND (SELECT time >= ? AND time < ? FROM clocks WHERE clocks.key = posts.key)"
        statement += " ORDER BY rowid DESC"
        with _translate_errors():
            rows: Any = self._connection.execute(statement, (fts_query, before, *(period or ())))
            with contextlib.closing(rows):
                found = (row for row in rows if is_searched is None or is_searched((row[1] or 0) >> SEQ_BITS))
                return list(islice(found, limit))

    def find_among(
        self, keys: Iterable[int], fts_query: str, before: int, period: tuple[float, float] | None
    ) -> Iterator[int]:
        """Like `find`, but search only the posts with these ``keys``, and yield only their keys.

        The cost doesn't grow with the board.

        :param fts_query: a cheap expression, since it runs once for each key. An empty one matches all posts.
        :raises IndexUnusable: the index is damaged.
        """
        statement = "SELECT key FROM clocks WHERE key IN (SELECT value FROM json_each(?)) AND clock < ?"
        values: list[str | float] = [json.dumps(list(keys)), before]
        if period:
            statement += " AND time >= ? AND time < ?"
            values += period
        if fts_query:
            statement += " AND (SELECT 1 FROM posts WHERE posts MATCH ? AND posts.rowid = clocks.clock)"
            values.append(fts_query)
        with _translate_errors():
            rows: Any = self._connection.execute(f"{statement} ORDER BY clock DESC", values)
            with contextlib.closing(rows):
                yield from (key for (key,) in rows)

    def words_beginning(self, prefix: str) -> Iterator[str]:
        """Yield the indexed words that begin with a prefix, with one seek for each.

        :raises IndexUnusable: the index is damaged.
        """
        statement = "SELECT term FROM temp.vocabulary WHERE term >= ? ORDER BY term LIMIT 1"
        with _translate_errors():
            self._connection.execute(_VOCABULARY)
            word = self._connection.execute(statement, (prefix,)).get
            while word is not None and word.startswith(prefix):
                yield word
                # A space sorts before every character of a word.
                word = self._connection.execute(statement, (f"{word} ",)).get

    def open_roots(
        self, after: int, before: int, resolved: Container[str], last_reopening: object
    ) -> Iterator[int]:
        """Yield the keys in a range of the open threads' first posts, newest first.

        :raises IndexUnusable: the index is damaged.
        """
        self._roots.clear_after(last_reopening)
        with _translate_errors():
            yield from self._roots.open_roots(self._connection, after, before, resolved)

    def query[**P, T](
        self, run: Callable[Concatenate[apsw.Connection, P], T], /, *args: P.args, **kwargs: P.kwargs
    ) -> T:
        """Run a query of `recipient_index` or `thread_index`.

        :raises IndexUnusable: the index is damaged.
        """
        with _translate_errors():
            return run(self._connection, *args, **kwargs)

    def close(self) -> None:
        """Close the file."""
        with contextlib.suppress(apsw.Error):  # the next start checks the index anyway
            self._connection.close()


def _put_clocks(connection: apsw.Connection, entries: Sequence[IndexEntry]) -> bool:
    """Store the posts' rows in ``clocks``, and return whether any of them was there already."""
    rows = [(one.key, one.clock, one.deleted, one.author, one.time, one.reply is not None) for one in entries]
    changes = connection.total_changes()
    insert_rows(connection, "INSERT OR IGNORE INTO clocks", rows)
    replaces = connection.total_changes() - changes < len(rows)
    if replaces:
        insert_rows(connection, "INSERT OR REPLACE INTO clocks", rows)
    return replaces


def _put_words(connection: apsw.Connection, entries: Sequence[IndexEntry], *, replaces: bool) -> None:
    """Add posts to the FTS5 table in large statements, because FTS5 writes a segment for each statement.

    :param replaces: whether the table may have some of them already. Looking for those is expensive.
    """
    insert = f"INSERT {'OR REPLACE' if replaces else ''} INTO posts (rowid, key, places, words) VALUES"
    for first in range(0, len(entries), _POSTS_PER_STATEMENT):
        batch = entries[first : first + _POSTS_PER_STATEMENT]
        connection.execute(
            insert + ",".join(["(?,?,?,?)"] * len(batch)),
            [value for entry in batch for value in (entry.clock, entry.key, entry.places, entry.words)],
            can_cache=len(batch) == BATCH_POSTS_MAX,  # Other sizes would only fill the cache.
        )


def remove_index(path: Path, files: Files) -> None:
    """Delete the files of a closed index.

    :raises OSError: a file cannot be removed.
    """
    for suffix in ("", *JOURNAL_SUFFIXES):
        with contextlib.suppress(FileNotFoundError):
            files.remove(path.with_name(path.name + suffix))


def _open(path: Path, files: Files) -> apsw.Connection:
    files.open(path, os.O_RDWR | os.O_CREAT).close()  # SQLite would create it world-readable
    connection = apsw.Connection(str(path), vfs=files.vfs)
    with close_on_failure(connection):
        connection.pragma("locking_mode", "exclusive")  # avoids the shared-memory file
        connection.pragma("journal_mode", "wal")
        connection.pragma("synchronous", "normal")  # syncs only at checkpoints
        connection.pragma("secure_delete", True)
        connection.pragma("temp_store", "memory")  # a statement's journal has users' words
        connection.pragma("cache_size", -_CACHE_KIB)
    return connection
