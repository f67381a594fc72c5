"""Keeps a copy of a board's data directories from deleting the original's blobs in a shared store.

A copy has the original's id and data, so only what happens after the copying can tell them apart. The store
therefore holds a *claim*: a random token, which the leader replaces every minute. It commits each token to the log
before it writes it to the store, so the board always knows its own claim, across crashes, elections and changes of
its servers. A leader removes blobs only while the claim is a token from its log.

A server that has just started leaves an existing claim alone for longer than a renewal takes. If it belongs to a
copy, the original replaces the token meanwhile, and the copy never learns the new one.

The board keeps its latest tokens, not just one, in case a deposed leader's write arrives late.
"""

from collections.abc import Callable, Sequence
from math import inf
from typing import Any, Final, cast

import attrs

from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.settings import STORE_CLAIM
from bulletin.core.clocks import Instant
from bulletin.core.errors import N_
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.server.context import ServerContext
from bulletin.core.server.replica import Replica
from bulletin.core.server.request_steps import CATCH_UP, Request, Step, internal_request
from bulletin.core.server.requests import Requests
from bulletin.core.store.blobs import Blobs, BlobsUnavailable, SharedBlobs

RENEWAL_SECONDS: Final = 60.0

START_DELAY_SECONDS: Final = 90.0
"""Longer than :data:`RENEWAL_SECONDS`, with time for an election and a few retries at the original."""

RETRY_SECONDS: Final = 10.0

TOKEN_BYTES: Final = 16

FOREIGN_CLAIM: Final = N_(
    "Another copy of this board has claimed its attachments in S3, so this one deletes none there. If this is the "
    "copy, stop it, or give it attachments of its own with a backup and a restore. If it is the only one, as after "
    "a rollback, delete this object from the bucket: {claim}"
)


@attrs.frozen
class UseBlobs(Step[Any]):
    """A step that runs an operation on the blob store. Its result may be a :class:`BlobsUnavailable`."""

    operation: Callable[[Blobs], object]


def _shared(blobs: Blobs) -> SharedBlobs:
    return cast("SharedBlobs", blobs)


class Claim:
    """The leader's claim to a shared store."""

    def __init__(self, context: ServerContext, requests: Requests) -> None:
        self._context: Final = context
        self._requests: Final = requests
        self._wait_until = context.clock().monotonic + START_DELAY_SECONDS
        self._due_at = -inf
        self._tokens: Sequence[str] = ()
        """The board's tokens as of this leader's last renewal. Empty while it doesn't hold the claim."""

    @property
    def allows_removal(self) -> bool:
        return bool(self._tokens) or not self._context.store.blobs.is_shared

    def verify(self, blobs: Blobs) -> None:
        """Check the claim in the store's thread, before a removal. The machine may have been suspended meanwhile.

        :raises BlobsUnavailable: it is not this board's. The next renewal reports that.
        """
        if blobs.is_shared and _shared(blobs).read_claim() not in self._tokens:
            raise BlobsUnavailable

    def tick(self, replica: Replica, now: Instant) -> Request | None:
        """Return a request that renews the claim, if this server leads and a renewal is due."""
        if not (self._context.store.blobs.is_shared and replica.log.is_leader):
            self._tokens, self._due_at, replica.membership_manager.census.foreign_claim = (), -inf, b""
            return None
        if now.monotonic < self._due_at:
            return None
        self._due_at = now.monotonic + RETRY_SECONDS
        request = internal_request(self._due_at)
        request.steps = self._renew(request, replica, now.monotonic)
        return request

    async def _renew(self, request: Request, replica: Replica, begun_at: float) -> Result:
        """Renew the claim if that is allowed. After a failure, the retry that is already scheduled takes place."""
        read = await UseBlobs(lambda blobs: (_shared(blobs).read_claim(), _shared(blobs).claim_url))
        if isinstance(read, BlobsUnavailable):
            return Noted()
        (found, url), census = read, replica.membership_manager.census
        await CATCH_UP  # The token may be from a previous leader, whose entries are not applied yet.
        is_foreign = found is not None and found not in (replica.board.settings.get(STORE_CLAIM) or ())
        if is_foreign and not census.foreign_claim:
            self._context.notices.add(FOREIGN_CLAIM.format(claim=url), urgent=True)
        census.foreign_claim = url.encode() if is_foreign else b""
        if is_foreign:
            self._tokens, self._due_at = (), begun_at + RENEWAL_SECONDS
        elif found is not None and begun_at < self._wait_until:
            self._due_at = self._wait_until
        elif await self._replace(request, replica, found):
            self._wait_until, self._due_at = -inf, begun_at + RENEWAL_SECONDS
        return Noted()

    async def _replace(self, request: Request, replica: Replica, current: str | None) -> bool:
        """Commit a new token, and then write it to the store. Return whether that has worked."""
        token, now = self._context.rng.randbytes(TOKEN_BYTES).hex(), self._context.clock()
        # Repeating the current token keeps it among the latest, however many writes to the store fail.
        change = draft_change(STORE_CLAIM, "", "", [token] if current is None else [token, current])
        await self._requests.command(request, now, change, deduplicate=False)
        tokens = replica.board.settings.get(STORE_CLAIM) or []
        if self._tokens:
            self._tokens = tokens  # Removals go on during the write.
        if await UseBlobs(lambda blobs: _shared(blobs).write_claim(token)) is not None:
            return False
        self._tokens = tokens
        return True
