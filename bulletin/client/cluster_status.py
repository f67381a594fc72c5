"""Queries the reference for the state of the servers and their clocks.

This serves ``/api/cluster``, ``bulletin-admin`` and the ``clocks`` command.
"""

from collections.abc import Callable, Iterable
from typing import Any, Final

from twisted.internet.defer import Deferred

from bulletin.core.clocks import LamportClock, RoundResult, SyncState
from bulletin.core.errors import Refusal
from bulletin.core.wire import reference as wire
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.reference import (
    ClockRow,
    ClocksReply,
    ClocksRequest,
    MemberRow,
    MembersReply,
    MembersRequest,
    ReferenceRequest,
)
from bulletin.runtime.service import Role
from bulletin.transport.bounds import QueueFull
from bulletin.transport.curve import CurveKeys

REFERENCE_TIMEOUT_SECONDS: Final = 1.0
"""How long to wait for the reference's replies."""

StatusReplies = tuple[ClocksReply | None, MembersReply | None]

_STATES: Final = {SyncState.NEVER: "unset", SyncState.IN_STEP: "synchronized", SyncState.FREE: "free"}
_STANDINGS: Final = {
    RoundResult.COUNTED: "used",
    RoundResult.OUTLIER: "outlier",
    RoundResult.SLOW: "slow",
    RoundResult.SILENT: "silent",
}


class ReferenceConnection:
    """A connection to the reference.

    :param on_reply: called with the body of each reply.
    :param max_backlog: the maximum number of requests to queue while disconnected.
    :param keys: the reference's keys, if they are not the role's.
    """

    def __init__(
        self,
        role: Role,
        endpoint: str,
        clock: LamportClock,
        on_reply: Callable[[object], object],
        max_backlog: int,
        keys: CurveKeys | None = None,
    ) -> None:
        self._role = role
        self._clock = clock
        self._on_reply = on_reply
        dealer = role.sockets.Dealer(
            role.transport, connect=(endpoint,), received=self._received, max_backlog=max_backlog, keys=keys
        )
        self._dealer = role.watch("reference", dealer)

    @property
    def has_wrong_key(self) -> bool:
        """Whether the handshake failed because the reference has different keys."""
        return self._dealer.locked_out

    def send(self, *requests: ReferenceRequest) -> bool:
        """Send requests to the reference service, or queue them while it is disconnected.

        Return False if a request did not fit in the queue.
        """
        try:
            for body in requests:
                stamps = self._clock.tick(), self._role.now().wall
                self._dealer.send(wire.encode(wire.ReferenceMessage(body, Dialect.SERVICE, *stamps)))
        except QueueFull:
            return False
        return True

    def _received(self, parts: list[bytes]) -> None:
        try:
            (frame,) = parts
            reply = wire.decode_reply(frame)
        except Refusal, ValueError:
            return  # not a reply of a reference
        self._clock.receive(reply.clock)
        self._on_reply(reply.body)


class ClusterStatus:
    """Fetches the state of the servers and their clocks. Concurrent callers share one query.

    :param wait_for_connection: whether to wait for the connection. If false, an unreachable reference is reported at once.
    :param keys: the reference's keys, if they are not the role's.
    """

    def __init__(
        self,
        role: Role,
        endpoint: str,
        clock: LamportClock,
        *,
        wait_for_connection: bool = False,
        keys: CurveKeys | None = None,
    ) -> None:
        self._reactor = role.reactor
        self._waiters: list[Deferred[StatusReplies]] = []
        self._clocks: ClocksReply | None = None
        self._members: MembersReply | None = None
        self._timer: Any = None
        self._reference = ReferenceConnection(
            role, endpoint, clock, self._on_reply, 2 if wait_for_connection else 0, keys
        )

    async def state(self) -> dict[str, Any]:
        """Return the JSON response of ``/api/cluster``, which the HTTP reference describes."""
        clocks, members = await self.fetch()
        rows = () if members is None else members.members
        term, leader = find_leader(rows)
        return {
            "reference": clocks is not None and members is not None,
            "time": None if clocks is None else clocks.time,
            "leader": leader,
            "term": term,
            "servers": [_server_json(row) for row in rows],
            "rounds": None if clocks is None else clocks.rounds,
            "clocks": [] if clocks is None else [_clock_json(row) for row in clocks.clocks],
        }

    async def fetch(self) -> StatusReplies:
        """Return the reference's replies about clocks and members. A reply that timed out is None."""
        answer: Deferred[StatusReplies] = Deferred()
        self._waiters.append(answer)
        if len(self._waiters) == 1:
            self._clocks = self._members = None
            self._timer = self._reactor.callLater(REFERENCE_TIMEOUT_SECONDS, self._resolve_waiters)
            if not self._reference.send(ClocksRequest(), MembersRequest()):
                self._timer.reset(0)
        return await answer

    def _on_reply(self, body: object) -> None:
        match body:
            case ClocksReply():
                self._clocks = body
            case MembersReply():
                self._members = body
        if self._waiters and self._clocks is not None and self._members is not None:
            self._timer.cancel()
            self._resolve_waiters()

    def _resolve_waiters(self) -> None:
        waiters, self._waiters = self._waiters, []
        for answer in waiters:
            answer.callback((self._clocks, self._members))


def find_leader(rows: Iterable[MemberRow]) -> tuple[int, str] | tuple[None, None]:
    """Return the term and the name of the leader, or two Nones if there is no leader."""
    leaders = [
        (row.log.term, row.name) for row in rows if row.alive and row.log and row.log.leader == row.name
    ]
    return max(leaders, default=(None, None))  # a deposed leader may still claim to lead, in an older term


def _server_json(row: MemberRow) -> dict[str, Any]:
    log = row.log
    return {
        "name": row.name,
        "rank": row.rank,
        "votes": row.votes,
        "alive": row.alive,
        "heard": row.age,
        "heartbeats": row.beats,
        "leader": None if log is None else log.leader,
        "term": None if log is None else log.term,
        "last": None if log is None else log.last,
        "committed": None if log is None else log.commit,
    }


def _clock_json(row: ClockRow) -> dict[str, Any]:
    return {
        "name": row.name,
        "rank": row.rank,
        "state": _STATES[row.state],
        "round": None if row.standing is None else _STANDINGS[row.standing],
        "offset": row.offset,
        "error": row.error,
        "bound": row.bound,
        "remaining": row.left,
        "rate": row.ppm,
        "round_trip": row.trip,
        "measured": row.age,
    }
