"""Compares the histories in two backups.

A board that was set back to a plain copy keeps its id and reuses terms and indexes, so only the posts' hash chains
show that it has diverged. A backup of a stopped server may end with entries that were never committed, and a later
backup rightly lacks those.
"""

from typing import Any

import apsw

from bulletin.core.board.model import Post, StreamKind
from bulletin.core.log.interface import index_of
from bulletin.core.store.records import SEQ_MAX, decode_posts, post_key
from bulletin.storage.backup_file import may_be_incomplete, read_committed
from bulletin.storage.chain_ends import has_had
from bulletin.storage.migrations import last_entry
from bulletin.storage.tables import read_bootstrap_document


def is_behind(own: apsw.Connection, other: apsw.Connection) -> bool:
    """Return whether ``other`` is of the same board, and has changes that ``own`` should have too."""
    if _cluster_id(own) != _cluster_id(other):
        return False
    if lacks_committed(own, other):
        return True
    (index, term), (other_index, other_term) = last_entry(own), last_entry(other)
    # A longer log of an earlier term may end with entries that were never committed.
    return index < other_index and term <= other_term and not lacks_committed(other, own)


def lacks_committed(own: apsw.Connection, other: apsw.Connection) -> bool:
    """Return whether ``own`` lacks entries or posts that were committed in ``other``, a backup of the same board."""
    committed = read_committed(other)
    if committed is None or may_be_incomplete(other):  # an incomplete one may be what has diverged
        return False
    if last_entry(own)[0] < committed:
        return True
    for number, _ in _heads(other) - _heads(own):
        post = _last_post(other, number, committed)
        if post is not None and not has_had(own, number, post.seq, post.chain):
            return True
    return False


def check_comparable(tables: apsw.Connection) -> None:
    """Read the posts that a comparison needs. A damage error during the comparison wouldn't say whose it is."""
    committed = read_committed(tables)
    if committed is not None:
        for number, _ in _heads(tables):
            _last_post(tables, number, committed)


def _cluster_id(tables: apsw.Connection) -> bytes:
    document = read_bootstrap_document(tables)
    assert document is not None
    return document.cluster


def _heads(tables: apsw.Connection) -> set[Any]:
    return set(tables.execute("SELECT number, body FROM heads"))


def _last_post(tables: apsw.Connection, number: int, index: int) -> Post | None:
    """Return a stream's last post as of a log index."""
    rows: Any = tables.execute(
        "SELECT key, body FROM posts WHERE key BETWEEN ? AND ? ORDER BY key DESC",
        (post_key(number, 0), post_key(number, SEQ_MAX)),
    )
    posts = decode_posts(StreamKind.CHANNEL, "", rows)
    return next((post for post in posts if index_of(post.position) <= index), None)
