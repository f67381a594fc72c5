"""Reads the posts of several streams in the order of their Lamport clocks."""

import heapq
from bisect import bisect_right
from collections.abc import Iterator
from itertools import takewhile
from operator import attrgetter

import apsw

from bulletin.core.board.model import Post
from bulletin.core.board.reading.selections import ClockRange
from bulletin.core.store.records import decode_post, post_key
from bulletin.storage.sql.tables import read_removed, read_stream


def posts_in_range(tables: apsw.Connection, selection: ClockRange) -> Iterator[Post]:
    """Yield the selected posts lazily, oldest first. Consume them within one transaction.

    :raises RowDamaged: a row is missing or damaged.
    """
    streams = (_posts_after(tables, number, selection.after) for number in selection.streams)
    return takewhile(
        lambda post: post.clock <= selection.last, heapq.merge(*streams, key=attrgetter("clock"))
    )


def _posts_after(tables: apsw.Connection, number: int, clock: int) -> Iterator[Post]:
    stream = read_stream(tables, number)
    if stream is None:
        return

    def read(seq: int) -> Post:
        key = post_key(number, seq)
        body = tables.execute("SELECT body FROM posts WHERE key = ?", (key,)).get
        return decode_post(stream.kind, stream.name, key, body)

    seqs = range(read_removed(tables, number)[0] + 1, stream.seq + 1)
    if seqs and read(seqs[-1]).clock > clock:
        yield from map(read, seqs[bisect_right(seqs, clock, key=lambda seq: read(seq).clock) :])
