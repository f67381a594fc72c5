"""Finds recent posts by their authors, without the search index: in a flood, that lags or has no room to grow."""

from bisect import bisect_left
from collections.abc import Generator
from contextlib import closing
from typing import Any

import apsw
import msgpack

from bulletin.core.board.model import Post
from bulletin.core.board.selections import ReceivedSince
from bulletin.core.board.seq_ranges import RANGES_MAX, gaps
from bulletin.core.store.records import decode_posts, post_key
from bulletin.storage.tables import read_posts, read_stream


def recent_posts(tables: apsw.Connection, selection: ReceivedSince) -> Generator[Post, None, None]:
    """Yield the selected posts, stream by stream, newest first."""
    names = [msgpack.packb(author) for author in selection.authors]
    # Looking for the encoded names saves decoding most posts of other authors.
    statement = f"""
        SELECT key, body FROM posts WHERE key BETWEEN ? AND ?
        AND ({" OR ".join(["instr(body, ?)"] * len(names))}) ORDER BY key DESC"""
    for number, purged, skipped in selection.streams:
        if (stream := read_stream(tables, number)) is None:
            continue
        first = _first_since(tables, number, range(purged + 1, stream.seq + 1), selection.time)
        # A deleted post for whose range there is no room would be found again and again.
        with_deleted = selection.with_deleted and len(skipped) < RANGES_MAX
        for run in reversed(gaps(skipped, first, stream.seq)):
            keys = post_key(number, run[0]), post_key(number, run[-1])
            rows: Any = tables.execute(statement, (*keys, *names))
            with closing(rows):
                for post in decode_posts(stream.kind, stream.name, rows):
                    is_left = (with_deleted or not post.deleted) and post.time >= selection.time
                    if is_left and post.user in selection.authors and not post.imported:
                        yield post


def _first_since(tables: apsw.Connection, number: int, seqs: range, time: float) -> int:
    def is_recent(seq: int) -> bool:
        return any(post.received >= time for _, post in read_posts(tables, [post_key(number, seq)]))

    return seqs.start + bisect_left(seqs, True, key=is_recent)
