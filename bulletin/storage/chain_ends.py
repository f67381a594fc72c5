"""Compares the histories in two sets of tables by their streams' hash chains."""

from typing import Any

import apsw

from bulletin.core.store.records import decode_head, post_key
from bulletin.storage.tables import read_posts, read_stream

ChainEnd = tuple[int, int, bytes]
"""A stream's number, and the ``seq`` and chain hash of its last post."""


def read_chain_ends(tables: apsw.Connection) -> set[ChainEnd]:
    """Return the end of each stream that has had posts."""
    rows: Any = tables.execute("SELECT number, body FROM heads").fetchall()
    return {(number, *decode_head(number, body)[:2]) for number, body in rows}


def continues(tables: apsw.Connection, ends: set[ChainEnd]) -> bool:
    """Return whether the tables can be a later state of those whose streams had these ends."""
    return all(has_had(tables, *end) for end in ends - read_chain_ends(tables))


def has_had(tables: apsw.Connection, number: int, seq: int, chain: bytes) -> bool:
    """Return whether a stream has this post, or has removed the one with its ``seq``. Edits don't change the chain."""
    stream = read_stream(tables, number)
    if stream is None or stream.seq < seq:
        return False
    return all(own.chain == chain for _, own in read_posts(tables, [post_key(number, seq)]))
