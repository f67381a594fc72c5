"""Buffers the outcomes of commands until their rows are written to the tables, and reads new posts from them.

Most reads ask for posts that have just arrived. A page from this buffer needs no early write, and no thread.
"""

from typing import Final

from bulletin.core.board.legacy_mentions import is_unresolved
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.outcome import Outcome
from bulletin.core.board.reading.history import HistoryPage, PageQuery, build_stream_page
from bulletin.core.board.rows import EditRow, PostRow, Row
from bulletin.core.board.state import BoardState


def _is_self_contained(post: Post) -> bool:
    """Return whether the store would add nothing to a post: no parent's author, no quote and no mentions."""
    return post.kind is not StreamKind.FILE and not post.reply and not is_unresolved(post)


class UnwrittenOutcomes:
    """The outcomes of the commands that were applied since the last write to the tables."""

    def __init__(self, board: BoardState) -> None:
        self._board: Final = board
        self.outcomes: list[Outcome] = []
        self._posts: Final[dict[int, dict[int, Post]]] = {}
        """The posts that can be read from here, by their stream's number and their ``seq``."""
        self._indexed = 0
        """How many outcomes `_posts` reflects. It is updated only for a read, so that writes cost no more."""

    def drain(self) -> list[Outcome]:
        """Return the outcomes, and forget them and their posts."""
        outcomes, self.outcomes, self._indexed = self.outcomes, [], 0
        self._posts.clear()
        return outcomes

    def page(self, query: PageQuery) -> HistoryPage | None:
        """Return the page that the tables will have for a query, or None if it needs a post that isn't here."""
        for outcome in self.outcomes[self._indexed :]:
            for row in outcome.rows:
                self._index(row)
        self._indexed = len(self.outcomes)
        stream = self._board.streams.by_name.get(query.stream)
        if query.partner is not None or stream is None or stream.number not in self._posts:
            return None
        posts, purged = self._posts[stream.number], self._board.settings.posts.purged_seq(query.stream)
        try:
            return build_stream_page(query, purged, stream.seq, lambda seqs: (posts[seq] for seq in seqs))
        except KeyError:
            return None

    def _index(self, row: Row) -> None:
        if type(row) is PostRow and _is_self_contained(row.post):
            self._posts.setdefault(row.number, {})[row.post.seq] = row.post
        elif type(row) is EditRow and row.number in self._posts:
            self._posts[row.number].pop(row.seq, None)  # Only the store applies edits.
