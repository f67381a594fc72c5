"""Keeps the posts of an import in a temporary SQLite database, which sorts them and finds the posts that they reply to."""

import json
from collections.abc import Iterator
from typing import Final, NamedTuple

import apsw


class SpooledPost(NamedTuple):
    """A post with its names resolved, within the board's limits.

    :param files: the path in the archive, the name and the description of each attachment.
    :param reactions: the users who chose each emoji.
    """

    author: str
    time: float
    text: str
    files: list[tuple[str, str, str]]
    reactions: dict[str, list[str]]


class Spool:
    """The posts of all channels. SQLite unlinks the file at once, so it needs no cleanup, not even after a crash."""

    def __init__(self) -> None:
        self._database: Final = apsw.Connection("")
        self._database.pragma("journal_mode", "OFF")
        self._database.execute(
            "BEGIN; CREATE TABLE posts(channel, key, part, parent, post, number, PRIMARY KEY(channel, key, part))"
        )

    def has(self, channel: str, key: int) -> bool:
        query = "SELECT 1 FROM posts WHERE channel=? AND key=? AND part=0"
        return self._database.execute(query, (channel, key)).fetchall() != []

    def add(self, channel: str, key: int, part: int, parent: int | None, post: SpooledPost) -> None:
        """Add a post. A message that exceeds the board's limits has several parts, numbered from 0."""
        row = channel, key, part, parent, json.dumps(post, ensure_ascii=False)
        self._database.execute("INSERT INTO posts VALUES(?,?,?,?,?,0)", row)

    def join_orphans(self, channel: str) -> int:
        """Make the oldest reply begin each thread that lacks its first post. Count the replies to those."""
        self._database.execute(
            "UPDATE posts SET parent=oldest.key FROM (SELECT parent, min(key) AS key FROM posts WHERE "
            "channel=?1 AND parent NOT IN (SELECT key FROM posts WHERE channel=?1) GROUP BY parent) AS oldest"
            " WHERE channel=?1 AND posts.parent=oldest.parent AND posts.key>oldest.key",
            (channel,),
        )
        return self._database.changes()

    def number(self, channel: str) -> None:
        """Number the posts of a channel from 1, in the order of their keys."""
        self._database.execute(
            "UPDATE posts SET number=ranked.number FROM (SELECT rowid AS id, row_number() OVER (ORDER BY key, part)"
            " AS number FROM posts WHERE channel=?) AS ranked WHERE posts.rowid=ranked.id",
            (channel,),
        )

    def number_of(self, channel: str, key: int) -> int | None:
        """Return the number of a message's first post, or None if it is missing."""
        query = "SELECT number FROM posts WHERE channel=? AND key=? AND part=0"
        return next((int(number) for (number,) in self._database.execute(query, (channel, key))), None)

    def rows(self, channel: str, after: int = 0) -> Iterator[tuple[int, int | None, str]]:
        """Yield each post's number, the number that it replies to, and its encoded form, in order.

        The second is 0 if it is no reply, and None if the post that it replies to is missing.
        """
        yield from self._database.execute(
            "SELECT number, iif(parent IS NULL, 0, (SELECT number FROM posts AS earlier WHERE channel=?1 AND"
            " earlier.key=posts.parent AND earlier.key<posts.key AND part=0)), post"
            " FROM posts WHERE channel=?1 AND number>?2 ORDER BY key, part",
            (channel, after),
        )

    def posts(self, channel: str, after: int) -> Iterator[tuple[int, int, SpooledPost]]:
        """Yield the number, the number replied to or 0, and the content of the posts above the number ``after``."""
        for number, reply, encoded in self.rows(channel, after):
            yield number, reply or 0, SpooledPost(*json.loads(encoded))
