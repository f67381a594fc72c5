"""Limits each account's requests and bytes at one server, with a token bucket.

A request that finds its bucket empty waits for a moment before it is refused. That slows a loop down instead
of letting it spin on refusals, and lets those who share a bucket take turns: the bots of one owner, or
everybody without a login.
"""

from math import inf
from typing import Final

import attrs

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import token_id
from bulletin.core.board.settings import RATE_EXEMPT
from bulletin.core.clocks import Instant
from bulletin.core.errors import Refusal
from bulletin.core.fair_queue import FairQueue
from bulletin.core.limits import KIB
from bulletin.core.operations.table import SECRETS, Query, Tariff, Write
from bulletin.core.server.admission.traffic import WRITE_COST, WRITTEN_BYTES_PER_UNIT
from bulletin.core.server.request_steps import Request

UNITS_PER_SECOND: Final = 40
BURST_SECONDS: Final = 10
"""An account can make 10 short posts a second, after 100 at once. A unit is the cost of one read."""

FORGE_BURST_POSTS: Final = 1000
"""How many posts a webhook accepts at once from a code forge, such as GitHub.

One action there can cause hundreds of events, and the forge doesn't send a refused event again.
"""
_FORGE_POST_COST: Final = WRITE_COST + 1
"""The cost of one post from a forge. Such posts are short."""

ANONYMOUS_FACTOR: Final = 10
"""All callers without a login have as much together as this many accounts."""

READ_BYTES_PER_UNIT: Final = 16 * KIB
FILE_BYTES_PER_UNIT: Final = 1024 * KIB
"""Attachments are cheap for their size, and have quotas of their own."""

WAIT_SECONDS: Final = 0.9
"""Clients resend a request after 1.2 s."""

WAITING_MAX: Final = 96
"""Waiting requests occupy the broker's slots, so they must leave most of those free."""

_FORGE: Final = "\nforge"
"""The suffix of the key of the bucket for a webhook's posts from a forge."""


@attrs.define
class _Bucket:
    """An account's credit, which may be negative, and its waiting requests with their deadlines."""

    rate: float
    burst: float
    credit: float
    refilled_at: float
    waiting: FairQueue[tuple[Request, float]] = attrs.Factory(FairQueue)
    paid_list: str = ""
    """The id of the class list in progress. A long one is resent meanwhile, but pays for its size once."""

    def refill(self, now: float) -> None:
        self.credit = min(self.burst, self.credit + (now - self.refilled_at) * self.rate)
        self.refilled_at = now

    def charge(self, request: Request) -> None:
        self.credit -= _cost(request)
        if _tariff(request) is Tariff.RESENT and request.retry_id != self.paid_list:
            self.paid_list = request.retry_id
            self.credit -= request.size / WRITTEN_BYTES_PER_UNIT


def _tariff(request: Request) -> Tariff:
    return Tariff.ORDINARY if isinstance(request.operation, Refusal) else request.operation.tariff


def _cost(request: Request) -> float:
    if isinstance(request.operation, Query):
        return 1
    if _tariff(request) is Tariff.FILE:
        return 1 + request.size / FILE_BYTES_PER_UNIT
    return WRITE_COST + request.size / WRITTEN_BYTES_PER_UNIT


def _is_exempt(request: Request, name: str, is_proven: bool, settings: BoardSettings) -> bool:
    if is_proven and (settings.users.is_administrator(name) or name in settings.get_all(RATE_EXEMPT)):
        return True
    operation = request.operation
    if isinstance(operation, Refusal):
        return False
    if operation.credential in SECRETS or operation.tariff is Tariff.FREE:
        return True
    return not is_proven and operation.is_free_without_login()


def _bucket_key(request: Request, name: str, settings: BoardSettings, time: float) -> str:
    """Return the key of the bucket for a request whose token proves its name."""
    operation, token = request.operation, request.incoming.token
    if isinstance(operation, Write) and operation.operation.by_webhook and token:
        draft, webhook = operation.draft(), token_id(token)
        if draft and settings.webhooks.name_of(draft.target, webhook):  # else it is a login's token
            return f"{draft.target}\n{webhook}{_FORGE if operation.is_from_forge() else ''}"
    account = settings.bots.account_of(name)
    if account == name:
        return account
    # A looping bot must leave its owner able to stop it, and a muted one must not slow the others.
    return account + ("\nmuted" if settings.roles.is_muted(name, "", time) else "\nbots")


class RateLimit:
    """The buckets of the accounts that were active recently. The key of the shared one is empty."""

    def __init__(self) -> None:
        self._buckets: Final[dict[str, _Bucket]] = {}
        self._throttled: Final[dict[str, _Bucket]] = {}
        """The buckets at which requests wait."""

    def admit(
        self, request: Request, name: str, is_proven: bool, settings: BoardSettings, instant: Instant
    ) -> bool:
        """Return whether a request may start now. If not, `tick` returns it later."""
        if _is_exempt(request, name, is_proven, settings):
            return True
        now = instant.monotonic
        key = _bucket_key(request, name, settings, instant.wall) if is_proven else ""
        request.bucket = key
        if (bucket := self._buckets.get(key)) is None:
            rate = UNITS_PER_SECOND * (1 if key else ANONYMOUS_FACTOR)
            burst = FORGE_BURST_POSTS * _FORGE_POST_COST if key.endswith(_FORGE) else rate * BURST_SECONDS
            bucket = self._buckets[key] = _Bucket(rate, burst, burst, now)
        bucket.refill(now)
        if bucket.credit > 0 and not bucket.waiting:
            bucket.charge(request)
            return True
        # Operations take turns first, so that no flood of invented names holds up other operations.
        turn = type(request.operation), name or (request.incoming.header.id or "").rpartition(":")[0]
        bucket.waiting.append((request, now + WAIT_SECONDS), *turn)
        self._throttled[key] = bucket
        return False

    def charge_reply(self, request: Request, size: int) -> None:
        if request.bucket in self._buckets:
            unit = FILE_BYTES_PER_UNIT if _tariff(request) is Tariff.FILE else READ_BYTES_PER_UNIT
            bucket = self._buckets[request.bucket]
            if _tariff(request) is Tariff.RESENT:
                bucket.paid_list = ""
            # A debt that outlasts the wait would get the next request of a sequential reader refused.
            floor = -inf if bucket.waiting else min(bucket.credit, -bucket.rate * WAIT_SECONDS / 2)
            bucket.credit = max(bucket.credit - size / unit, floor)

    def tick(self, now: float) -> tuple[list[Request], list[Request]]:
        """Return the waiting requests that may start now, and those to refuse."""
        admitted, refused = [], []
        for key, bucket in tuple(self._throttled.items()):
            bucket.refill(now)
            waiting = bucket.waiting
            while waiting and bucket.credit > 0:
                admitted.append(waiting.popleft()[0])
                bucket.charge(admitted[-1])
            refused += waiting.remove(lambda entry: entry[1] <= now)
            share = max(1, WAITING_MAX // len(self._throttled))
            refused += [waiting.pop() for _ in range(len(waiting) - share)]
            if not waiting:
                del self._throttled[key]
        self._forget_one_if_idle(now)
        return admitted, [request for request, _ in refused]

    def _forget_one_if_idle(self, now: float) -> None:
        if self._buckets:
            key = next(iter(self._buckets))
            bucket = self._buckets.pop(key)
            bucket.refill(now)
            if bucket.waiting or bucket.credit < bucket.burst:
                self._buckets[key] = bucket
