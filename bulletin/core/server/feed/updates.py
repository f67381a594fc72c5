"""Answers the ``updates`` operation: merges the streams that a user may read by their posts' Lamport clocks.

It reads the tables, since the search index may be incomplete. The journal only narrows down the streams.
"""

from typing import Any

from bulletin.core.board.model import Post
from bulletin.core.board.reading.history import HistoryPage
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import ClockRange
from bulletin.core.board.settings import BOT_JOINED
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.bots import ListUpdates, Updates, make_cursor, split_cursor
from bulletin.core.operations.feed import NAME_PREFIX
from bulletin.core.operations.table import ReadLevel
from bulletin.core.server.feed.audience import Listeners
from bulletin.core.server.feed.journal import Journal
from bulletin.core.server.request_steps import CATCH_UP, IndexQuery, Read, Request


class _Reader:
    """The requesting user, with their permissions at one moment."""

    def __init__(self, board: StateMachine, request: Request, query: ListUpdates) -> None:
        credential = request.incoming.token or NAME_PREFIX + query.user
        self._board, self._listeners = board, Listeners(board.settings, [credential], request.time)
        if not self._listeners:
            raise Refusal(Code.NOT_AUTHORIZED)
        self.user = self._listeners.users[0] or ""

    def follows(self, stream: str) -> bool:
        if self._board.has_channel(stream):
            return self._listeners.of_channel(stream) != ()
        return stream == self.user and self._board.has_user(stream)

    def wants(self, post: Post) -> bool:
        is_old = post.imported or post.clock < (
            self._board.settings.get(BOT_JOINED, post.stream, self.user) or 0
        )
        return self.follows(post.stream) and not (is_old or post.deleted or post.user == self.user)


async def list_updates(
    request: Request, query: ListUpdates, board: StateMachine, journal: Journal
) -> Updates:
    await CATCH_UP  # Even for a local read: a server that lags would take the cursor for another board's.
    reader, end = _Reader(board, request, query), board.applied_state().clock
    at_end = make_cursor(journal.board_id, end)
    board_id, after = split_cursor(query.cursor or at_end)
    if board_id != journal.board_id or after > end:
        return Updates((), at_end, was_reset=True)
    names = journal.streams_posted_after(after)
    if names is None:
        names = [reader.user, *board.settings.channels.readable_by(reader.user)]
    streams = {board.streams.by_name[name].number for name in names if reader.follows(name)}
    if not streams:
        return Updates((), at_end)
    selection = ClockRange(frozenset(streams), after, end)
    table_query = SearchQuery.of(selection, query.limit)
    page = await Read(IndexQuery(ReadLevel.LOCAL, table_query), trusted=True, is_fresh=True)
    assert isinstance(page, HistoryPage)
    reader = _Reader(board, request, query)  # The user may have lost access during the read.
    posts: Any = tuple(filter(reader.wants, page.posts))  # A `Post` is encoded like a `Published`.
    return Updates(posts, make_cursor(board_id, page.posts[-1].clock) if page.more else at_end, page.more)
