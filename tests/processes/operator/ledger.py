"""Records what each board has acknowledged, and checks the boards' histories against that. It does no I/O.

A *board* is one line of history. A rescue, a restore, or a copy of a board's only machine begins a new one.
"""

import math
from collections import defaultdict
from itertools import groupby

import attrs


class Violation(AssertionError):
    """The product broke a promise."""


def require(condition, problem):
    if not condition:
        raise Violation(problem)


@attrs.define(eq=False)
class Board:
    """One line of history.

    :param born: when its data was taken from another board. Later posts can't have been inherited.
    :param inherited: the posts that it must have begun with, as numbers by text.
    :param ended: when it lost its quorum for good.
    :param heir: the board that was made from a disk that had all of this one's posts.
    :param history: its posts when they were last read, as numbers by text.
    """

    name: str
    born: float
    inherited: dict[str, int]
    ended: float = math.inf
    heir: Board | None = None
    history: dict[str, int] = attrs.Factory(dict)

    def __str__(self):
        return f"board {self.name}"

    @property
    def is_alive(self):
        return self.ended == math.inf

    def may_have_acknowledged(self, post):
        last = self
        while last.heir is not None:
            last = last.heir
        was_alive = self.born <= post.answered and post.began <= self.ended
        return was_alive and last.history.get(post.text) == post.seq


@attrs.define
class Post:
    """An attempt to post. Its text is unique.

    :param seq: its number, or None if it was not acknowledged.
    :param board: the board of the machine whose page it was sent to. A library client may fail over to any
        machine, so its posts have none until `Ledger.check` finds them.
    :param was_found: whether that is how it got its board.
    """

    writer: str
    text: str
    began: float
    answered: float
    seq: int | None
    board: Board | None = None
    was_found: bool = False


def require_posts(expected, history, what):
    """Require that a history has each expected post under its number."""
    missing = [f"#{seq} {text!r}" for text, seq in expected.items() if history.get(text) != seq]
    require(not missing, f"{what} lacks {len(missing)} of {len(expected)} posts: {', '.join(missing[:5])}")


class Ledger:
    def __init__(self):
        self.boards = []
        """All boards, oldest first."""
        self.posts = []
        self._visits = defaultdict(list)
        """For each library client, the boards that have acknowledged its posts, in order."""

    def new_board(self, born, inherited):
        self.boards.append(Board(f"B{len(self.boards) + 1}", born, inherited))
        return self.boards[-1]

    def acknowledged(self, board):
        """Return the posts that a board is known to owe by now, as numbers by text."""
        own = {post.text: post.seq for post in self.posts[:] if post.board is board and post.seq}
        return board.inherited | own

    def check_history(self, board, posts, machine):
        """Check the history that one of a board's machines shows, and remember it. Nobody may be writing."""
        history, what = {text: seq for seq, text in posts}, f"{board}, as {machine} shows it,"
        require(len(history) == len(posts), f"{what} has a post twice")
        foreign = [
            f"{post.text!r} for {post.board}"
            for post in self.posts
            if post.board not in {None, board}
            and not post.was_found
            and post.began > board.born
            and post.text in history
        ]
        require(not foreign, f"{what} has {len(foreign)} posts of another board: {', '.join(foreign[:5])}")
        require_posts(self.acknowledged(board), history, what)
        require_posts(board.history, history, f"{what} has changed, and")
        board.history = history

    def check(self):
        """Check that every post is on its board, and that no client has alternated. The histories must be fresh."""
        for post in self.posts:
            if post.seq is None:
                continue
            # The oldest board comes first, since the others may have inherited the post.
            candidates = self.boards if post.board is None else [post.board]
            board = next((each for each in candidates if each.may_have_acknowledged(post)), None)
            require(
                board,
                f"#{post.seq} {post.text!r} was acknowledged, but {post.board or 'every board'} lacks it",
            )
            if post.board is None:
                post.board, post.was_found = board, True
                self._record_visits(post)
        for writer, visits in self._visits.items():
            names = [board.name for board, _ in groupby(visits)]
            require(
                len({*names}) == len(names), f"{writer} alternated between boards: {', '.join(names[:8])}"
            )

    def _record_visits(self, post):
        """A post that a client retries while it switches boards can take effect on both. That is one switch."""
        visits = self._visits[post.writer]
        others = [
            board
            for board in self.boards
            if board is not post.board and post.began > board.born and post.text in board.history
        ]
        visits += sorted((*others, post.board), key=lambda board: [board] != visits[-1:])
