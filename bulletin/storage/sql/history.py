"""Reads pages of post history from a server's SQLite database."""

from collections.abc import Iterator, Mapping
from contextlib import ExitStack, closing
from functools import partial
from typing import Any, Final

import apsw
import attrs

from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.reading.history import (
    QUOTES_MAX,
    ConversationSide,
    HistoryPage,
    PageQuery,
    build_stream_page,
    conversation_sides,
    merge_conversation,
)
from bulletin.core.board.reading.seq_ranges import range_of
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.store.records import SEQ_BITS, RowDamaged, decode_post, decode_posts, post_key
from bulletin.storage.sql.people import inboxes_written_by
from bulletin.storage.sql.tables import read_posts, read_removed, read_stream, transaction

_SELECT_POSTS: Final = "SELECT key, body FROM posts WHERE key BETWEEN ? AND ? ORDER BY key"
_SELECT_SIDE: Final = f"""
    SELECT clock, inbox << {SEQ_BITS} | seq, body FROM conversations LEFT JOIN posts ON key = inbox << {SEQ_BITS} | seq
    WHERE inbox = ? AND sender = ? AND clock BETWEEN ? AND ? ORDER BY clock"""
_BACKWARD: Final = " DESC"

_NEXT_SENDER: Final = "SELECT min(sender) FROM conversations WHERE inbox = ? AND sender > ?"
_LAST_OF_SENDER: Final = f"""
    SELECT seq, inbox << {SEQ_BITS} | seq IN changed FROM conversations
    WHERE inbox = ? AND sender = ? ORDER BY clock DESC LIMIT 20"""


def unread_by_sender(
    connection: apsw.Connection, inbox: int, positions: Mapping[str, int]
) -> Iterator[tuple[str, list[int]]]:
    """Yield each sender who has unread messages among their last ones, with those numbers. A flood costs nothing extra."""
    sender: Any = ""
    while sender := connection.execute(_NEXT_SENDER, (inbox, sender)).get:
        rows: Any = connection.execute(_LAST_OF_SENDER, (inbox, sender)).fetchall()
        unread = {seq: is_changed for seq, is_changed in rows if seq > positions.get(sender, 0)}
        changed = read_posts(connection, [post_key(inbox, seq) for seq in unread if unread[seq]])
        if seqs := sorted(unread.keys() - {post.seq for _, post in changed if post.deleted}):
            yield sender, seqs


def read_page(connection: apsw.Connection, query: PageQuery, numbers: Mapping[str, int]) -> HistoryPage:
    """Read one page of a stream's or a conversation's history.

    :param numbers: maps the names of the streams to read to their numbers.
    :raises RowDamaged: a row is missing or damaged.
    """
    with transaction(connection), ExitStack() as cursors:
        if query.receivers:
            return merge_conversation(_read_sent_sides(connection, cursors, query), query)
        if query.partner is not None:
            sides = [
                _read_side(connection, cursors, side, numbers[side.inbox], query)
                for side in conversation_sides(query)
                if side.inbox in numbers
            ]
            return merge_conversation(sides, query)
        number = numbers.get(query.stream)
        stream = None if number is None else read_stream(connection, number)
        if stream is None:
            return HistoryPage((), more=False)
        removed, _ = read_removed(connection, stream.number)
        read_run = partial(_read_run, connection, cursors, stream.number, query)
        page = build_stream_page(query, removed, stream.seq, read_run)
        return add_quoted(connection, stream.number, page) if query.with_quotes else page


def _read_run(
    connection: apsw.Connection, cursors: ExitStack, number: int, query: PageQuery, seqs: range
) -> Iterator[Post]:
    keys = sorted((post_key(number, seqs[0]), post_key(number, seqs[-1])))
    rows: Any = connection.execute(_SELECT_POSTS + ("" if query.forward else _BACKWARD), keys)
    cursors.enter_context(closing(rows))
    return _check_sequence(decode_posts(query.kind, query.stream, rows), seqs)


def add_quoted(connection: apsw.Connection, channel: int, page: HistoryPage) -> HistoryPage:
    """Add the posts that a page of one channel replies to but doesn't contain."""
    seqs = {post.reply for post in page.posts if post.reply} - {post.seq for post in page.posts}
    found = read_posts(connection, [post_key(channel, seq) for seq in sorted(seqs)[-QUOTES_MAX:]])
    return attrs.evolve(page, quoted=tuple(post for _, post in found))


def _check_sequence(posts: Iterator[Post], expected: range) -> Iterator[Post]:
    """Yield the posts, checking that their sequence numbers are exactly the expected ones.

    :raises RowDamaged: a post is missing.
    """
    for seq in expected:
        post = next(posts, None)
        if post is None or post.seq != seq:
            raise RowDamaged(f"post {seq} in table posts")
        yield post


def _read_sent_sides(
    connection: apsw.Connection, cursors: ExitStack, query: PageQuery
) -> Iterator[Iterator[Post]]:
    """Yield the user's side of the conversation with each of the query's ``receivers``."""
    for number in inboxes_written_by(connection, query.stream):
        inbox = read_stream(connection, number)
        if inbox is not None and inbox.name in query.receivers:
            sent = conversation_sides(attrs.evolve(query, partner=inbox.name))[-1]
            yield _read_side(connection, cursors, sent, number, query)


def _read_side(
    connection: apsw.Connection, cursors: ExitStack, side: ConversationSide, number: int, query: PageQuery
) -> Iterator[Post]:
    """Read the messages that one user sent in a conversation, in the query's order."""
    first, last = side.first, CLOCK_MAX if side.last is None else min(side.last, CLOCK_MAX)
    statement, skipped = (
        _SELECT_SIDE + ("" if query.forward else _BACKWARD),
        (query.skipped or {}).get(side.inbox, ()),
    )
    while True:
        rows: Any = connection.execute(statement, (number, side.sender, first, last))
        cursors.enter_context(closing(rows))
        for post in _decode_private_messages(rows, side):
            if deleted := range_of(skipped, post.seq):
                break
            yield post
        else:
            return
        # A local read's tables may not have the range's far end yet.
        ends = read_posts(connection, [post_key(number, deleted[-1 if query.forward else 0])])
        clock = ends[0][1].clock if ends else post.clock
        first, last = (clock + 1, last) if query.forward else (first, clock - 1)


def _decode_private_messages(rows: Any, side: ConversationSide) -> Iterator[Post]:
    for clock, key, body in rows:
        post = decode_post(StreamKind.INBOX, side.inbox, key, body)
        if (post.user, post.clock) != (side.sender, clock):
            raise RowDamaged(f"row {key} of table posts contradicts table conversations")
        yield post
