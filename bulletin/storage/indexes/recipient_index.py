"""The table of the search index that says which channel posts are meant for which user.

It has a row for each user whom a post mentions or replies to, and one for a mention of everyone. So a query's cost
depends on the user's rows and channels, not on the size of the board, and it needs no work limit behind which posts could hide. A thread can
have a thousand followers, so its replies get no row for those, and are looked up in `thread_index`.
"""

import heapq
import json
from collections import defaultdict, deque
from collections.abc import Iterable, Iterator, Mapping, Set as AbstractSet
from contextlib import closing
from itertools import groupby, islice, repeat
from typing import Any, Final, NamedTuple

import apsw

from bulletin.core.board.handlers.threads import UNFOLLOWED
from bulletin.core.board.model import Post
from bulletin.core.board.reading.selections import ForUser
from bulletin.core.board.text.mentions import addressees
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.store.records import SEQ_BITS, SEQ_MAX, post_key
from bulletin.storage.indexes.thread_index import replies_of_others

TABLES: Final = (
    """CREATE TABLE recipients (
        user TEXT, key INTEGER, clock INTEGER, author TEXT, position INTEGER, parent INTEGER, PRIMARY KEY (user, key)
    ) WITHOUT ROWID""",
    "CREATE INDEX recipients_by_clock ON recipients (user, clock)",
    "CREATE INDEX recipients_by_key ON recipients (key)",
    "CREATE INDEX recipients_by_parent ON recipients (parent) WHERE parent IS NOT NULL",
)

_EVERYONE: Final = ""
_KEYS_PER_READ: Final = 100

_ROOT: Final = "(SELECT root FROM replies WHERE replies.key = recipients.key)"
_FOR_USER: Final = f"""user = :user
    AND (parent IS NULL OR {_ROOT} NOT IN (SELECT value FROM json_each(:unfollowed)))"""
_FOR_EVERYONE: Final = "user = '' AND author != :user AND position > :joined"
_NEWEST_FOR_USER: Final = f"""
    SELECT clock, key FROM recipients WHERE {_FOR_USER} AND clock < :before ORDER BY clock DESC"""
# Within a channel, keys and clocks have the same order. The plus keeps SQLite off the index by clock, which
# has all channels' rows.
_NEWEST_FOR_EVERYONE: Final = f"""
    SELECT clock, recipients.key FROM json_each(:channels) CROSS JOIN recipients
    WHERE user = '' AND recipients.key IN (
        SELECT key FROM recipients WHERE {_FOR_EVERYONE} AND +clock < :before
            AND key > value << {SEQ_BITS} AND key < (value + 1) << {SEQ_BITS} ORDER BY key DESC LIMIT :limit)
    ORDER BY +clock DESC LIMIT :limit"""
_IN_CHANNEL: Final = f"""
    SELECT key, {_ROOT} FROM recipients WHERE {_FOR_USER} AND key > :after AND key < :before UNION
    SELECT key, {_ROOT} FROM recipients WHERE {_FOR_EVERYONE} AND key > :after AND key < :before
    ORDER BY 1 DESC LIMIT :limit"""
_CHANNELS_WITH_ROWS: Final = f"""
    SELECT json_group_array(value) FROM json_each(?) WHERE EXISTS (
        SELECT 1 FROM recipients WHERE user = ?
            AND recipients.key > value << {SEQ_BITS} AND recipients.key < (value + 1) << {SEQ_BITS})"""


class Recipient(NamedTuple):
    """A row of the table.

    :param user: a user's name, or empty for everyone.
    :param parent: the key of the user's post that this one replies to, if it doesn't also mention the user; or None.
    """

    user: str
    key: int
    clock: int
    author: str
    position: int
    parent: int | None


def recipients_of(key: int, post: Post, parent: int | None, replied_to: str) -> list[Recipient]:
    """Return the rows for a post.

    :param parent: the key of the post that it replies to, whose author is ``replied_to``.
    """
    if not (post.mentions or replied_to or post.may_mention_all):
        return []
    mentioned = [*(post.mentions or ()), _EVERYONE]
    users = addressees(post, replied_to)
    if post.may_mention_all and not post.deleted:
        users.add(_EVERYONE)
    return [
        Recipient(user, key, post.clock, post.user, post.position, None if user in mentioned else parent)
        for user in users
    ]


def put(connection: apsw.Connection, recipients: Mapping[int, list[Recipient]]) -> None:
    """Replace the rows of the posts with these keys."""
    statement = "DELETE FROM recipients WHERE key IN (SELECT value FROM json_each(?))"
    connection.execute(statement, (json.dumps(list(recipients)),))
    connection.executemany(
        "INSERT INTO recipients VALUES (?, ?, ?, ?, ?, ?)",
        [row for rows in recipients.values() for row in rows],
    )


def remove(connection: apsw.Connection, first: int, last: int) -> None:
    """Remove the rows of the purged posts in a range of keys.

    Their replies are no longer meant for their authors, whom a rebuilt index could not know.
    """
    connection.execute("DELETE FROM recipients WHERE key BETWEEN ? AND ?", (first, last))
    connection.execute("DELETE FROM recipients WHERE parent BETWEEN ? AND ?", (first, last))


def newest(
    connection: apsw.Connection, selection: ForUser, channels: AbstractSet[int], before: int, limit: int
) -> list[tuple[int, int]]:
    """Return the clocks and keys of the posts for a user that have a clock below ``before``, newest first."""
    bindings = _bindings(selection) | {
        "before": before,
        "channels": json.dumps(list(channels)),
        "limit": limit,
    }
    to_everyone: Any = connection.execute(_NEWEST_FOR_EVERYONE, bindings).fetchall()
    rows: Any = connection.execute(_NEWEST_FOR_USER, bindings)
    followed = [
        replies_of_others(connection, post_key(number, root), selection.user, post_key(number, after), before)
        for number, root, after in selection.following
        if after != UNFOLLOWED and number in channels
    ]
    with closing(rows):
        addressed = ((clock, key) for clock, key in rows if key >> SEQ_BITS in channels)
        return list(islice(_union([addressed, to_everyone, *followed]), limit))


def _bindings(selection: ForUser) -> dict[str, Any]:
    unfollowed = [
        post_key(number, root) for number, root, after in selection.following if after == UNFOLLOWED
    ]
    return {"user": selection.user, "joined": selection.joined, "unfollowed": json.dumps(unfollowed)}


def _union(descending: Iterable[Iterator[tuple[int, int]]]) -> Iterator[tuple[int, int]]:
    return (item for item, _ in groupby(heapq.merge(*descending, reverse=True)))


def unread(
    connection: apsw.Connection, selection: ForUser, channels: AbstractSet[int], limit: int
) -> dict[int, int]:
    """Map the keys of up to ``limit`` posts for a user above their read positions to their threads' roots.

    The channels take turns, each with its newest post, so a flood in one of them displaces nothing in the others.
    """
    positions, bindings = dict(selection.positions or ()), _bindings(selection)
    read = {post_key(number, root): post_key(number, seq) for number, root, seq in selection.thread_positions}
    sources: defaultdict[int, list[Iterator[tuple[int, int]]]] = defaultdict(list)
    for number in _channels(connection, selection.user, channels) | _channels(
        connection, _EVERYONE, channels
    ):
        sources[number].append(_above(connection, bindings, number, positions.get(number, 0), read))
    for number, root, after in selection.following:
        if after != UNFOLLOWED:
            first = post_key(number, root)
            last_read = max(
                post_key(number, min(max(after, positions.get(number, 0)), SEQ_MAX)), read.get(first, 0)
            )
            replies = replies_of_others(connection, first, selection.user, last_read, CLOCK_MAX + 1)
            sources[number].append(zip((key for _, key in replies), repeat(first)))
    # A position that is named after a reply means that the user has seen that one.
    turns = deque(
        (post for post in _union(sources[number]) if post[0] > read.get(post[0], 0))
        for number in sorted(sources.keys() & channels)
    )
    found: list[tuple[int, int]] = []
    while turns and len(found) < limit:
        channel = turns.popleft()
        if (post := next(channel, None)) is not None:
            found.append(post)
            turns.append(channel)
    return dict(found)


def _channels(connection: apsw.Connection, user: str, among: AbstractSet[int]) -> set[int]:
    """Return those of some channels that have rows for a user, with one lookup for each."""
    numbers: Any = connection.execute(_CHANNELS_WITH_ROWS, (json.dumps(list(among)), user)).get
    return set(json.loads(numbers))


def _above(
    connection: apsw.Connection, bindings: dict[str, Any], number: int, seq: int, read: Mapping[int, int]
) -> Iterator[tuple[int, int]]:
    """Yield the keys and roots of a channel's posts for a user above ``seq``, newest first.

    :param read: maps the root of a thread to the key of the last post that was read in it.
    """
    before = post_key(number, SEQ_MAX)
    bindings = bindings | {"after": post_key(number, min(seq, SEQ_MAX)), "limit": _KEYS_PER_READ}
    while True:
        rows: Any = connection.execute(_IN_CHANNEL, bindings | {"before": before}).fetchall()
        yield from ((key, root or key) for key, root in rows if key > read.get(root or key, 0))
        if len(rows) < _KEYS_PER_READ:
            return
        before, _ = rows[-1]
