"""Reads the `History` of a server, a snapshot or a backup, for :func:`bulletin.core.log.lineage.compare`."""

from collections.abc import Iterable, Sequence
from functools import partial
from typing import Any

import apsw
import attrs

from bulletin.core.board.model import StreamKind
from bulletin.core.board.rows import PostRow, Row
from bulletin.core.board.state import BoardState
from bulletin.core.log.interface import Entry, index_of
from bulletin.core.log.lineage import ChainEnd, History
from bulletin.core.store.records import SEQ_MAX, decode_head, decode_posts, post_key
from bulletin.storage.sql.log_replay import apply_entry, load_state_machine
from bulletin.storage.sql.migrations import last_entry
from bulletin.storage.sql.tables import read_bootstrap_document, read_posts


def read_history(tables: apsw.Connection, committed: int | None) -> History:
    """Return the history in a set of tables. It reads posts on demand, so the connection must stay open."""
    document, (index, term) = read_bootstrap_document(tables), last_entry(tables)
    rows: Any = tables.execute("SELECT number, body FROM heads").fetchall()
    return History(
        term,
        index,
        committed,
        b"" if document is None else document.cluster,
        {number: decode_head(number, body)[:2] for number, body in rows},
        partial(_head_as_of, tables, committed or 0),
        partial(_chain_at, tables),
    )


def read_server_history(tables: apsw.Connection, unapplied: Sequence[Entry] = ()) -> History:
    """Return the history of a server's tables, which hold only committed entries, and the log after them."""
    if not unapplied:
        return read_history(tables, last_entry(tables)[0])
    board = load_state_machine(tables)
    rows = [row for entry in unapplied for outcome in apply_entry(board, entry) for row in outcome.rows]
    return history_after(tables, unapplied, board, rows)


def history_after(
    tables: apsw.Connection, unapplied: Sequence[Entry], board: BoardState, rows: Iterable[Row]
) -> History:
    """Like `read_server_history`, for a caller that has already applied the entries that the tables lack.

    ``board`` is the state after those entries, and ``rows`` are the rows that they produced.
    """
    applied = read_history(tables, last_entry(tables)[0])
    if not unapplied:
        return applied
    chains = {(row.number, row.post.seq): row.post.chain for row in rows if isinstance(row, PostRow)}
    return attrs.evolve(
        applied,
        term=unapplied[-1].term,
        index=unapplied[-1].index,
        heads={each.number: (each.seq, each.chain) for each in board.streams.by_name.values() if each.seq},
        committed_head=applied.heads.get,
        chain_at=lambda number, seq: chains.get((number, seq)) or applied.chain_at(number, seq),
    )


def _chain_at(tables: apsw.Connection, number: int, seq: int) -> bytes | None:
    return next((post.chain for _, post in read_posts(tables, [post_key(number, seq)])), None)


def _head_as_of(tables: apsw.Connection, index: int, number: int) -> ChainEnd | None:
    rows: Any = tables.execute(
        "SELECT key, body FROM posts WHERE key BETWEEN ? AND ? ORDER BY key DESC",
        (post_key(number, 0), post_key(number, SEQ_MAX)),
    )
    posts = decode_posts(StreamKind.CHANNEL, "", rows)
    return next(((post.seq, post.chain) for post in posts if index_of(post.position) <= index), None)
