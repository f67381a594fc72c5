"""Looks up whom the replies in a page answer, for :mod:`bulletin.core.board.text.reply_mention`."""

from collections.abc import Mapping

import apsw
import attrs

from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import HistoryPage
from bulletin.core.store.records import post_key
from bulletin.storage.sql.tables import read_posts


def with_parent_authors(
    tables: apsw.Connection, page: HistoryPage, numbers: Mapping[str, int]
) -> HistoryPage:
    """Fill in ``parent_author`` for the replies in channels that begin with ``@``.

    :param numbers: maps the names of streams to their numbers. Another thread may add to it.
    :raises RowDamaged: a row is damaged.
    """
    keys = {
        index: post_key(number, post.reply)
        for index, post in enumerate(page.posts)
        if post.reply
        and post.message.startswith("@")
        and post.kind is StreamKind.CHANNEL
        and (number := numbers.get(post.stream)) is not None
    }
    if not keys:
        return page
    posts, parents = list(page.posts), dict(read_posts(tables, sorted(set(keys.values()))))
    for index, key in keys.items():
        if key in parents and not parents[key].by_webhook:
            posts[index] = attrs.evolve(posts[index], parent_author=parents[key].user)
    return attrs.evolve(page, posts=tuple(posts))
