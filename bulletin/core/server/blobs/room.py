"""Moves the leadership away from a server that has no room for uploads, if another one has.

A server that is unfit to lead gives way to any other (:mod:`bulletin.core.server.cluster.peers`). One that
merely lacks room gives way only to a server that is fit and has room, so the leadership stays put when all
servers are low.
"""

from math import inf
from typing import Final

from bulletin.core.clocks import Instant
from bulletin.core.errors import Code
from bulletin.core.limits import SUCCESSOR_FREE_BYTES_MIN, UPLOAD_FREE_BYTES_MIN
from bulletin.core.server.context import ServerContext
from bulletin.core.server.replica import Replica

SUCCESSOR_LAG_ENTRIES_MAX: Final = 1000

TRANSFER_RETRY_SECONDS: Final = 5.0
"""Posts wait during a leadership transfer, so one that fails is not repeated at once."""

FAILURE_MEMORY_SECONDS: Final = 60.0
"""For how long a disk that has refused a blob counts as lacking room. It may be out of inodes or quota."""


class UploadRoom:
    """Decides whether this server has room for uploads, and hands the leadership over if not."""

    def __init__(self, context: ServerContext) -> None:
        self._context: Final = context
        self._failed_at = self._transfer_tried_at = -inf

    def note_failure(self) -> None:
        """Record that the disk had no room for a blob."""
        self._failed_at = self._context.clock().monotonic

    def _has_failed(self, now: Instant) -> bool:
        return now.monotonic - self._failed_at < FAILURE_MEMORY_SECONDS

    def _has_free(self, size: int) -> bool:
        return self._context.disk.free is None or self._context.disk.free >= size

    @property
    def is_low(self) -> bool:
        """Whether the remaining space is reserved for posts. Uploads to a shared store don't take any."""
        return not (self._context.store.blobs.is_shared or self._has_free(UPLOAD_FREE_BYTES_MIN))

    def is_ample(self, now: Instant) -> bool:
        """Return whether this server has enough room to take over from a leader that has none."""
        return self._has_free(SUCCESSOR_FREE_BYTES_MIN) and not self._has_failed(now)

    def refusal_code(self, replica: Replica | None) -> Code:
        """Return the error for an upload that doesn't fit. It is a temporary one if a peer is about to take over."""
        if replica is None or self._successors(replica, self._context.clock()):
            return Code.NO_LEADER
        return Code.DISK_FULL

    def tick(self, replica: Replica, now: Instant) -> None:
        log = replica.log
        is_due = now.monotonic - self._transfer_tried_at >= TRANSFER_RETRY_SECONDS
        if not (log.is_leader and is_due and (self.is_low or self._has_failed(now))):
            return
        ready = self._successors(replica, now).intersection(
            each.member for each in log.followers() if each.behind <= SUCCESSOR_LAG_ENTRIES_MAX
        )
        others = frozenset(member.id for member in log.membership.members) - ready
        if ready and log.transfer_leadership(others):
            self._transfer_tried_at = now.monotonic
            notice = "This server has too little disk space for uploads, so another one takes over as leader."
            self._context.notices.add_rate_limited("no room for uploads", notice, now, urgent=True)

    @staticmethod
    def _successors(replica: Replica, now: Instant) -> set[bytes]:
        membership = replica.log.membership
        return replica.peers.with_room(now) & {each.id for each in membership.voters or membership.members}
