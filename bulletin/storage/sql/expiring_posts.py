"""Finds and counts the posts that retention limits would remove."""

import json
from collections.abc import Iterable
from typing import Any, Final

import apsw

from bulletin.core.board.reading.history import ExpiringRanges, ExpiryCounts
from bulletin.core.board.reading.selections import ExpiringPosts, ExpiringStreams
from bulletin.core.board.reading.seq_ranges import gaps
from bulletin.core.store.records import post_key
from bulletin.storage.sql.author_scans import first_since
from bulletin.storage.sql.tables import read_posts, read_stream

CHANGED_POSTS_MAX: Final = 2000
"""Bounds how many edited or deleted posts are read. Beyond that, deleted posts count as undeleted."""

_SELECT_CHANGED: Final = """
    SELECT changed.key FROM json_each(?) AS run CROSS JOIN changed
    WHERE changed.key BETWEEN run.value ->> 0 AND run.value ->> 1 LIMIT 0 + ?"""


def count_expiring(tables: apsw.Connection, selection: ExpiringPosts) -> ExpiryCounts:
    number, first = selection.stream, selection.purged + 1
    stream = read_stream(tables, number)
    if stream is None:
        return ExpiryCounts((), more=False)
    first_kept = first_since(tables, number, range(first, stream.seq + 1), selection.kept_since)
    if selection.kept_posts:
        first_kept = max(first_kept, stream.seq - selection.kept_posts + 1)
    deleted = _deleted_among(tables, number, gaps(selection.skipped, first, stream.seq))

    def count_before(end: int) -> int:
        return sum(map(len, gaps(selection.skipped, first, end - 1))) - sum(seq < end for seq in deleted)

    return ExpiryCounts((), more=False, total=count_before(stream.seq + 1), expiring=count_before(first_kept))


def find_expiring(tables: apsw.Connection, selection: ExpiringStreams) -> ExpiringRanges:
    ends, count = [], 0
    for number, purged, skipped in selection.streams:
        stream, oldest = read_stream(tables, number), read_posts(tables, [post_key(number, purged + 1)])
        # In most streams nothing has expired since the last scan, which saves the binary search.
        if stream is None or any(post.received >= selection.kept_since for _, post in oldest):
            continue
        last = first_since(tables, number, range(purged + 1, stream.seq + 1), selection.kept_since) - 1
        if last > purged:
            runs = gaps(skipped, purged + 1, last)
            ends.append((number, last))
            count += sum(map(len, runs)) - len(_deleted_among(tables, number, runs))
    return ExpiringRanges((), more=False, ends=tuple(ends), count=count, cursor=selection.cursor)


def _deleted_among(tables: apsw.Connection, number: int, runs: Iterable[range]) -> list[int]:
    bounds = json.dumps([(post_key(number, run[0]), post_key(number, run[-1])) for run in runs])
    changed: Any = tables.execute(_SELECT_CHANGED, (bounds, CHANGED_POSTS_MAX)).fetchall()
    return [post.seq for _, post in read_posts(tables, (key for (key,) in changed)) if post.deleted]
