"""Finds the posts that never count as unread: a user's own, and deleted ones.

Every page asks for them when it loads, so they come from the search index alone, and only the recent ones.
"""

from collections.abc import Mapping
from itertools import chain, islice
from typing import Any, Final

import apsw

from bulletin.core.board.search import Filters, SearchQuery, fts_expression
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.store.records import SEQ_BITS, SEQ_MAX, post_key
from bulletin.storage.search_index import SearchIndex

_OWN_MAX: Final = 500
_DELETED_MAX: Final = 2000
_UNDELETED_PER_CHANNEL: Final = 100
"""The search for deleted posts goes back until it has passed this many others."""


def uncounted_posts(index: SearchIndex, user: str, after: Mapping[int, int]) -> list[int]:
    """Return the keys of those posts.

    :param after: maps the numbers of the channels to search to the ``seq`` above which they are searched.
    """
    if not after:
        return []
    by_user = SearchQuery("", None, frozenset(), "", None, _OWN_MAX, Filters(authors=frozenset({user})))
    written = index.find(fts_expression(by_user, ()), CLOCK_MAX + 1, frozenset(), _OWN_MAX)
    own = [key for _, key in written if key & SEQ_MAX > after.get(key >> SEQ_BITS, SEQ_MAX)]
    deleted = chain.from_iterable(index.query(_deleted, stream, seq) for stream, seq in after.items())
    return [*own, *islice(deleted, _DELETED_MAX)]


def _deleted(connection: apsw.Connection, stream: int, after: int) -> list[int]:
    statement = """SELECT key FROM clocks WHERE deleted AND key <= ?2 AND key > coalesce(
        (SELECT key FROM clocks WHERE key > ?1 AND key <= ?2 AND NOT deleted ORDER BY key DESC LIMIT 1 OFFSET ?3), ?1)"""
    rows: Any = connection.execute(
        statement, (post_key(stream, after), post_key(stream, SEQ_MAX), _UNDELETED_PER_CHANNEL)
    )
    return [key for (key,) in rows]
