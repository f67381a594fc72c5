"""Decides whether a request for ``changes`` needs a read barrier.

A barrier doubles the request's cost, and the request for a new post needs none. A publication tells the
post's clock, so the request can be a local read. If the reply has reached that clock, its server had applied
the post, and every removal and logout before it. Otherwise the reply is dropped, and the request is repeated
with a barrier.
"""

from bulletin.core.operations.feed import Changes
from bulletin.core.operations.table import ReadLevel


class BarrierRule:
    """Chooses the read level for one request at a time, and checks its reply."""

    def __init__(self) -> None:
        self.cursor_clock: int | None = None
        """The board's Lamport clock in the last accepted reply, if that had one."""
        self.announced_clock = 0
        """The highest clock of a post that was announced since the last request began, or 0."""
        self.needs_barrier = True
        """Whether the next request must have a barrier, whatever was announced."""
        self._required_clock = 0
        """The clock that the awaited reply must have reached, or 0 if its request has a barrier."""

    def note_post(self, clock: int) -> None:
        self.announced_clock = max(self.announced_clock, clock)

    def begin_request(self) -> ReadLevel:
        """Return the level of the request that is about to be sent. A local one should go to the leader."""
        # A local read needs a post that is newer than the cursor. A server that has reached that post can't
        # be behind the cursor.
        has_new_post = self.cursor_clock is not None and self.announced_clock > self.cursor_clock
        self._required_clock = self.announced_clock if has_new_post and not self.needs_barrier else 0
        self.announced_clock, self.needs_barrier = 0, False
        return ReadLevel.LOCAL if self._required_clock else ReadLevel.LINEARIZABLE

    def accept(self, changes: Changes) -> bool:
        """Note a reply and return True, or return False if its server may be behind.

        After False, the caller must drop the reply and ask again.
        """
        if (changes.cursor_clock or 0) < self._required_clock:
            self.needs_barrier = True
            return False
        self.cursor_clock = changes.cursor_clock
        return True
