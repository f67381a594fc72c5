"""Finds posts above a read position that are not unread: own, deleted, blocked, or read in threads."""

import json
from collections.abc import Iterable
from typing import Any, Final

import apsw

UNCOUNTED_MAX: Final = 5000
"""Bounds the work of one query. Beyond it, such posts count as unread in the ranges that come last."""


def own_or_deleted(connection: apsw.Connection, user: str, ranges: Iterable[tuple[int, int]]) -> list[int]:
    """Return the keys of those posts, within pairs of a first and a last key."""
    return by_authors(connection, (user, ""), ranges)


def by_authors(
    connection: apsw.Connection, authors: Iterable[str], ranges: Iterable[tuple[int, int]]
) -> list[int]:
    """Return the keys of some authors' posts, within pairs of a first and a last key."""
    # SQLite recompiles a statement on every run if its LIMIT is a bare parameter. "0 +" prevents that.
    statement = """SELECT json_group_array(key) FROM (
        SELECT clocks.key FROM json_each(?1) AS run CROSS JOIN clocks INDEXED BY by_author
        WHERE author IN (SELECT value FROM json_each(?2))
            AND clocks.key BETWEEN run.value ->> 0 AND run.value ->> 1 LIMIT 0 + ?3)"""
    bindings = json.dumps(list(ranges)), json.dumps(list(authors)), UNCOUNTED_MAX
    keys: Any = connection.execute(statement, bindings).get
    return list(json.loads(keys))


def replies_in(connection: apsw.Connection, threads: Iterable[tuple[int, int, int]]) -> list[int]:
    """Return the keys of undeleted replies. Each thread is given by its root, and a first and a last key."""
    statement = """SELECT json_group_array(key) FROM (
        SELECT replies.key FROM json_each(?1) AS thread CROSS JOIN replies INDEXED BY undeleted_replies
        WHERE replies.root = thread.value ->> 0 AND NOT deleted
            AND replies.key BETWEEN thread.value ->> 1 AND thread.value ->> 2 LIMIT 0 + ?2)"""
    keys: Any = connection.execute(statement, (json.dumps(list(threads)), UNCOUNTED_MAX)).get
    return list(json.loads(keys))


def replies_between(connection: apsw.Connection, ranges: Iterable[tuple[int, int]]) -> list[int]:
    """Return the keys of the undeleted replies within pairs of a first and a last key."""
    statement = """SELECT json_group_array(key) FROM (
        SELECT replies.key FROM json_each(?1) AS run CROSS JOIN replies
        WHERE replies.key BETWEEN run.value ->> 0 AND run.value ->> 1 AND NOT deleted LIMIT 0 + ?2)"""
    keys: Any = connection.execute(statement, (json.dumps(list(ranges)), UNCOUNTED_MAX)).get
    return list(json.loads(keys))
