"""Finds out who has sent a request, and counts each sender's recent traffic."""

from collections.abc import Callable
from heapq import nlargest
from math import inf
from typing import Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import token_id
from bulletin.core.limits import KIB
from bulletin.core.operations.table import Write
from bulletin.core.operations.traffic import AccountTraffic, BusiestAccounts, ListBusiest
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.reading.read_access import check_administrator
from bulletin.core.server.request_steps import Request
from bulletin.core.wire.fields import MessageCodec

PERIOD_SECONDS: Final = 300.0
"""The counts cover the current period and the previous one."""

NAMES_MAX: Final = 5000
"""Further names without a login are counted together, since anybody can invent them."""

LISTED_MAX: Final = 10

WRITE_COST: Final = 4
WRITTEN_BYTES_PER_UNIT: Final = 2 * KIB
"""The cost of a write, in units of one read."""

_NO_TRAFFIC: Final = (0, 0, 0, 0)

_HANDOVERS: Final = MessageCodec({"busiest": BusiestAccounts})


def sender_of(request: Request, settings: BoardSettings, time: float) -> tuple[str, bool]:
    """Return the name that a request counts for, which may be empty, and whether a token proves it."""
    operation, token = request.operation, request.incoming.token
    if token is not None:
        name = settings.logins.token_owner(id_ := token_id(token), time)
        if name is None and isinstance(operation, Write) and operation.operation.by_webhook:
            draft = operation.draft()
            name = None if draft is None else settings.webhooks.name_of(draft.target, id_)
        if name:
            return name, True
    named = getattr(operation, "user", "")
    return "" if settings.users.has_password(named) else named, False


class Traffic:
    """The requests that this server has got, whether or not it has refused them.

    :param count_servers: returns the number of servers that share the reads.
    """

    def __init__(self, count_servers: Callable[[], int] = lambda: 1) -> None:
        self._count_servers: Final = count_servers
        self._current: dict[str, list[int]] = {}
        """The numbers of `AccountTraffic`, in its order."""
        self._previous: dict[str, list[int]] = {}
        self._started_at = -inf

    def count(self, name: str, is_proven: bool, written_bytes: int, is_limited: bool) -> None:
        """Count a request. It is a read if ``written_bytes`` is 0."""
        counts = self._current.get(name)
        if counts is None:
            key = name if is_proven or len(self._current) < NAMES_MAX else ""
            counts = self._current.setdefault(key, list(_NO_TRAFFIC))
        counts[0 if written_bytes else 1] += 1
        counts[2] += written_bytes
        counts[3] += is_limited

    def tick(self, now: float) -> None:
        if now - self._started_at >= PERIOD_SECONDS:
            self._previous, self._current, self._started_at = self._current, {}, now

    def hand_over(self) -> bytes:
        """Remove the counts of writes, which only a leader sees, and return the highest for `take_over`."""
        writers = tuple(each for each in self.busiest(servers=0).accounts if each.writes)
        for counts in (*self._previous.values(), *self._current.values()):
            counts[0] = counts[2] = counts[3] = 0
        return _HANDOVERS.encode(BusiestAccounts(writers))

    def take_over(self, body: bytes) -> None:
        """Add a former leader's counts.

        :raises Refusal: the body is invalid.
        """
        for each in _HANDOVERS.decode(body).accounts[:LISTED_MAX]:
            counts = self._current.setdefault(each.name, list(_NO_TRAFFIC))
            counts[0] += each.writes
            counts[2] += each.size
            counts[3] += each.limited

    async def list_busiest(self, context: RequestContext, _operation: ListBusiest) -> BusiestAccounts:
        check_administrator(context.board, context.request)
        accounts, settings = self.busiest(self._count_servers()).accounts, context.board.settings
        return BusiestAccounts(tuple(one for one in accounts if not settings.users.is_erased(one.name)))

    def busiest(self, servers: int) -> BusiestAccounts:
        """Return the busiest accounts, given the number of servers that share the reads."""
        accounts = []
        for name in self._previous | self._current:
            periods = self._previous.get(name, _NO_TRAFFIC), self._current.get(name, _NO_TRAFFIC)
            writes, reads, size, limited = map(sum, zip(*periods, strict=True))
            accounts.append(AccountTraffic(name, writes, reads * servers, size, limited))
        return BusiestAccounts(tuple(nlargest(LISTED_MAX, accounts, key=_cost)))

    def register(self, features: Features) -> None:
        features.handle(ListBusiest, self.list_busiest)


def _cost(account: AccountTraffic) -> float:
    return account.reads + WRITE_COST * account.writes + account.size / WRITTEN_BYTES_PER_UNIT
