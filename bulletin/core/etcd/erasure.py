"""Deletes the batches that hold erased text from etcd, without waiting for new posts.

Ordinary trimming keeps the last :data:`~bulletin.core.etcd.keys.LATE_AFTER_ENTRIES` batches: keys are sorted
by the index that their proposer had seen, not by their own, and a key's presence makes a retry idempotent.

So after an erasure the leader picks an *anchor*: an entry whose proposer had seen the erasure. On an idle
board it appends an empty one. Once the log is trimmed up to the anchor, it deletes all lower keys, and leaves
a fence that keeps delayed writes from recreating them.
"""

from collections.abc import Callable
from math import inf
from typing import Final

from bulletin.core.etcd.keys import TXN_PATH, Batch
from bulletin.core.etcd.leases import POLL_SECONDS, ServerRegistry
from bulletin.core.etcd.requests import RequestScheduler

RETRY_SECONDS: Final = 3 * POLL_SECONDS
"""A request may be lost, and its effect shows only at the next poll."""


class Eraser:
    """Moves the fence in etcd past the latest erasure."""

    def __init__(
        self, scheduler: RequestScheduler, registry: ServerRegistry, propose_noop: Callable[[], object]
    ) -> None:
        self._scheduler, self._registry, self._propose_noop = scheduler, registry, propose_noop
        self.erased = 0
        """The index of the last entry that removed a text."""
        self.last_entry: tuple[int, Batch] | None = None
        """The index and the batch of the last entry read, unless it has been an anchor already."""
        self._anchor: tuple[int, Batch] | None = None
        self._retry_at = -inf

    @property
    def is_pending(self) -> bool:
        """Whether etcd may still hold erased text."""
        return self._registry.fence < self.erased

    def tick(self) -> None:
        """Take the next step. Only a leader that has read the whole log may call this."""
        scheduler, log_start = self._scheduler, self._registry.log_start
        if not self.is_pending or log_start is None or scheduler.now < self._retry_at:
            return
        if self._anchor is not None:
            index, batch = self._anchor
            if index <= log_start.index:
                scheduler.request(TXN_PATH, scheduler.keys.delete_before(batch))
                self._anchor, self._retry_at = None, scheduler.now + RETRY_SECONDS
        elif self.last_entry is not None and self.last_entry[1].seen >= self.erased:
            self._anchor, self.last_entry = self.last_entry, None
        else:
            self._propose_noop()
            self._retry_at = scheduler.now + RETRY_SECONDS
