"""Finds posts by author without the search index, which may lag, be rebuilt, or have no room to grow."""

from bisect import bisect_left
from collections.abc import Generator
from contextlib import closing
from itertools import groupby
from typing import Any, Final

import apsw
import msgpack

from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.reading.history import ScanPage, build_search_page
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import ByAuthors, ReceivedSince
from bulletin.core.board.reading.seq_ranges import RANGES_MAX, gaps
from bulletin.core.board.text.validation import ANONYMOUS_NAME
from bulletin.core.store.records import SEQ_BITS, decode_posts, post_key
from bulletin.storage.sql.tables import read_posts, read_stream

SCAN_ROWS: Final = 2000
"""One request examines this many posts for `ByAuthors`."""

_FILTERED_AUTHORS_MAX: Final = 50
"""For more authors, decoding every row is cheaper than searching it for each name."""

_KEY_MAX: Final = 2**63 - 1


def _is_by_authors(post: Post, selection: ByAuthors | ReceivedSince) -> bool:
    if post.anonymous:
        return (post.stream, post.seq) in selection.anonymous_posts
    return post.user in selection.authors


def _candidates(
    tables: apsw.Connection, selection: ByAuthors | ReceivedSince, first: int, last: int, order: str
) -> Any:
    """Return a cursor over rows that contain an author's encoded name. That saves decoding most others."""
    authors = selection.authors | {ANONYMOUS_NAME} if selection.anonymous_posts else selection.authors
    names = [*map(msgpack.packb, authors)] if len(authors) <= _FILTERED_AUTHORS_MAX else []
    statement = f"""
        SELECT key, body FROM posts WHERE key BETWEEN ? AND ?
        AND ({" OR ".join(["instr(body, ?)"] * len(names)) or "TRUE"}) ORDER BY key {order}"""
    return tables.execute(statement, (first, last, *names))


def scan_posts(tables: apsw.Connection, selection: ByAuthors, query: SearchQuery) -> ScanPage:
    statement = "SELECT key FROM posts WHERE key > ? ORDER BY key LIMIT 1 OFFSET ?"
    last: Any = tables.execute(statement, (selection.after, SCAN_ROWS - 1)).get
    first = min(selection.after + 1, _KEY_MAX)
    with closing(_candidates(tables, selection, first, last or _KEY_MAX, "ASC")) as rows:
        posts = (
            post
            for number, of_stream in groupby(rows, lambda row: row[0] >> SEQ_BITS)
            if (stream := read_stream(tables, number)) and stream.kind is not StreamKind.FILE
            for post in decode_posts(stream.kind, stream.name, of_stream)
            if _is_by_authors(post, selection) and not (post.deleted or post.by_webhook)
        )
        page = build_search_page(posts, query)
    return ScanPage(page.posts, page.more, scanned=last or 0)


def recent_posts(tables: apsw.Connection, selection: ReceivedSince) -> Generator[Post]:
    """Yield the selected posts, stream by stream, newest first."""
    for number, purged, skipped in selection.streams:
        if (stream := read_stream(tables, number)) is None:
            continue
        first = first_since(tables, number, range(purged + 1, stream.seq + 1), selection.time)
        # A deleted post for whose range there is no room would be found again and again.
        with_deleted = selection.with_deleted and len(skipped) < RANGES_MAX
        for run in reversed(gaps(skipped, first, stream.seq)):
            keys = post_key(number, run[0]), post_key(number, run[-1])
            rows: Any = _candidates(tables, selection, *keys, "DESC")
            with closing(rows):
                for post in decode_posts(stream.kind, stream.name, rows):
                    is_left = (with_deleted or not post.deleted) and post.time >= selection.time
                    if is_left and _is_by_authors(post, selection) and not post.imported:
                        yield post


def first_since(tables: apsw.Connection, number: int, seqs: range, time: float) -> int:
    """Return the first of a stream's ``seqs`` that was received at ``time`` or later, or else ``seqs.stop``."""

    def is_recent(seq: int) -> bool:
        return any(post.received >= time for _, post in read_posts(tables, [post_key(number, seq)]))

    return seqs.start + bisect_left(seqs, True, key=is_recent)
