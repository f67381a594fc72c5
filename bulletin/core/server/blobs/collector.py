"""Removes the blobs that no file has.

An upload stores its blobs before its command is in the log, so the tables alone can't tell what is garbage.
A blob is removed only after these steps, in this order:

1. Its reservation has expired. Every acknowledged upload that counted this copy was therefore committed already.
2. The tables have reached a read barrier, so they contain all those uploads.
3. The tables don't name the blob.
4. It has not been reserved again since step 1.

This needs no synchronized clocks, only that none runs three times as fast as another. A command that commits after
its reservations have expired may name blobs that are gone. Such a piece is never acknowledged, and the client's
retry stores it again.

Reservations are not stored, so a server waits for their duration after it starts. In a shared store, it also needs the
board's claim (:mod:`bulletin.core.server.blobs.claim`).
"""

from collections.abc import Iterable
from functools import partial
from itertools import islice
from typing import Final

import attrs

from bulletin.core.server.blobs.claim import Claim
from bulletin.core.server.blobs.local import LocalBlobs
from bulletin.core.server.context import ServerContext
from bulletin.core.server.replica import Replica
from bulletin.core.store.blobs import Blobs, BlobsUnavailable, BlobUsers

BATCH_BLOBS: Final = 1024

SHARED_BATCH_BLOBS: Final = 32
"""Removal from a shared store must be brief: it delays uploads, and a new leader may store the same blobs again."""

BARRIER_TIMEOUT_SECONDS: Final = 10.0


@attrs.define(eq=False)
class _Batch:
    """The blobs that are between steps 1 and 4.

    :param barrier: the index that the tables must reach, once it is known.
    """

    hashes: set[bytes]
    begun_at: float
    barrier: int | None = None
    is_waiting: bool = True


class Collector:
    """Checks blobs that may be garbage, one batch at a time, and removes those that are."""

    def __init__(self, context: ServerContext, local: LocalBlobs, claim: Claim) -> None:
        self._context: Final = context
        self._local: Final = local
        self._claim: Final = claim
        self._candidates: Final[dict[bytes, None]] = {}
        self._batch: _Batch | None = None
        self._paused_until = 0.0
        self.pause()

    def pause(self) -> None:
        """Remove nothing until all reservations that this process doesn't know have expired."""
        self._paused_until = self._context.clock().monotonic + self._context.config.blob_reservation_seconds
        self.abandon_batch()

    def consider(self, hashes: Iterable[bytes]) -> None:
        """Check these blobs soon. A reserved one is considered when its reservation expires."""
        self._candidates.update((hash_, None) for hash_ in hashes if not self._local.is_reserved(hash_))

    def spare(self, hashes: Iterable[bytes]) -> None:
        """Leave these blobs alone, because they have just been reserved."""
        for hash_ in hashes:
            self._candidates.pop(hash_, None)
            if self._batch is not None:
                self._batch.hashes.discard(hash_)

    def abandon_batch(self) -> None:
        """Put the blobs that are being checked back into the queue."""
        batch, self._batch = self._batch, None
        if batch is not None:
            self.consider(sorted(batch.hashes))

    def tick(self, replica: Replica, now: float) -> None:
        self.consider(self._local.expire_reservations(now))
        if self._local.is_shared and not replica.log.is_leader:
            self.pause()  # Only the leader knows the reservations of a shared store.
            self._candidates.clear()
        batch = self._batch
        if batch is None:
            may_remove = now >= self._paused_until and self._claim.allows_removal
            if self._candidates and may_remove and replica.log.leader is not None:
                self._begin_batch(replica, now)
        elif batch.is_waiting and batch.barrier is not None and replica.written >= batch.barrier:
            batch.is_waiting = False
            done = partial(self._context.dispatch, self._remove_unused, batch)
            self._context.store.blob_users(sorted(batch.hashes), done)
        elif batch.barrier is None and now - batch.begun_at >= BARRIER_TIMEOUT_SECONDS:
            self.abandon_batch()

    def _begin_batch(self, replica: Replica, now: float) -> None:
        size = SHARED_BATCH_BLOBS if self._local.is_shared else BATCH_BLOBS
        batch = self._batch = _Batch(set(islice(self._candidates, size)), now)
        for hash_ in batch.hashes:
            del self._candidates[hash_]
        replica.log.barrier(partial(setattr, batch, "barrier"))

    def _remove_unused(self, batch: _Batch, users: BlobUsers) -> None:
        if batch is not self._batch:
            return
        batch.hashes -= users.keys()
        garbage = sorted(batch.hashes)

        def remove(blobs: Blobs) -> None:
            if garbage:
                self._claim.verify(blobs)
            # The batch may be abandoned while it waits for the store, because another server has become leader.
            blobs.remove(garbage if batch is self._batch else [])

        self._local.run(remove, partial(self._on_removed, batch))

    def _on_removed(self, batch: _Batch, error: BlobsUnavailable | None) -> None:
        if error is not None:
            self.pause()
        elif batch is self._batch:
            self._batch = None
