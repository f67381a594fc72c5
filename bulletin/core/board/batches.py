"""Divides the removal of many values into batches, so that no command blocks the reactor for long.

Every server must stop at the same value. So work is counted, not timed, and keys are taken in sorted order.

A batch can stop within a post, which may have thousands of votes. A follower that catches up applies one batch
per turn. The change journal skips a deletion's positions and reactions, which would overflow it.
"""

from collections.abc import Iterable
from typing import Final

from bulletin.core.board.settings import AnySetting
from bulletin.core.board.state import BoardState

ROW_COST: Final = 5
"""The cost of writing a row. Examining a post or a member costs 1."""

BATCH_COST: Final = 3000
"""The budget of one command. Like `ROW_COST` it is a rule of the log, so changing it needs a gate."""


class Budget:
    """The work that the current command may still do. The rows that it writes are counted automatically."""

    def __init__(self, board: BoardState, cost: int = BATCH_COST) -> None:
        self._board: Final = board
        self._limit = cost + ROW_COST * len(board.rows)

    @property
    def is_spent(self) -> bool:
        return ROW_COST * len(self._board.rows) >= self._limit

    def charge(self, cost: int) -> None:
        self._limit -= cost

    def remove(self, addresses: Iterable[tuple[AnySetting, str, str]]) -> bool:
        """Remove values until the budget is spent, and return whether all are gone."""
        for setting, subject, which in addresses:
            if self.is_spent:
                return False
            self._board.settings.set(setting, subject, which, None)
        return True
