"""Asks the reference for the clocks and the servers: for ``/api/cluster``, ``bulletin-admin`` and the command ``clocks``."""

from collections.abc import Callable, Iterable
from typing import Any, Final

from twisted.internet.defer import Deferred

from bulletin.core.clocks import LamportClock, Standing, State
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
from bulletin.transport.bounds import Full

PATIENCE: Final = 1.0
"""Seconds to wait for the reference's answer."""

Answer = tuple[ClocksReply | None, MembersReply | None]

_STATES: Final = {State.NEVER: "unset", State.IN_STEP: "synchronized", State.FREE: "free"}
_STANDINGS: Final = {
    Standing.COUNTED: "used",
    Standing.OUTLIER: "outlier",
    Standing.SLOW: "slow",
    Standing.SILENT: "silent",
}


class Reference:
    """A connection to the reference.

    :param heard: gets the body of each reply.
    :param waiting: requests that may wait for the connection.
    """

    def __init__(
        self, role: Role, endpoint: str, clock: LamportClock, heard: Callable[[object], object], waiting: int
    ) -> None:
        self._role = role
        self._clock = clock
        self._heard = heard
        dealer = role.sockets.Dealer(
            role.transport, connect=(endpoint,), received=self._received, max_backlog=waiting
        )
        self._dealer = role.watch("reference", dealer)

    @property
    def locked_out(self) -> bool:
        """Whether the reference has other keys than this process."""
        return self._dealer.locked_out

    def ask(self, *requests: ReferenceRequest) -> bool:
        """Send requests.  False means that there is no connection, and that enough requests wait for it."""
        try:
            for body in requests:
                stamps = self._clock.tick(), self._role.now().wall
                self._dealer.send(wire.encode(wire.Addressed(body, Dialect.SERVICE, *stamps)))
        except Full:
            return False
        return True

    def _received(self, parts: list[bytes]) -> None:
        try:
            (frame,) = parts
            reply = wire.decode_reply(frame)
        except (Refusal, ValueError):
            return  # not from a reference
        self._clock.receive(reply.clock)
        self._heard(reply.body)


class Cluster:
    """Asks the reference for the clocks and the servers.  Questions at the same time share one answer.

    :param waits: whether to wait for the connection.  Without that, a missing reference is reported at once.
    """

    def __init__(self, role: Role, endpoint: str, clock: LamportClock, *, waits: bool = False) -> None:
        self._reactor = role.reactor
        self._waiting: list[Deferred[Answer]] = []
        self._clocks: ClocksReply | None = None
        self._members: MembersReply | None = None
        self._timer: Any = None
        self._reference = Reference(role, endpoint, clock, self._heard, 2 if waits else 0)

    async def state(self) -> dict[str, Any]:
        """The answer to ``/api/cluster``; see ``docs/reference/http.md``."""
        clocks, members = await self.ask()
        rows = () if members is None else members.members
        term, leader = leader_of(rows)
        return {
            "reference": clocks is not None and members is not None,
            "time": None if clocks is None else clocks.time,
            "leader": leader,
            "term": term,
            "servers": [_server(row) for row in rows],
            "rounds": None if clocks is None else clocks.rounds,
            "clocks": [] if clocks is None else [_clock(row) for row in clocks.clocks],
        }

    async def ask(self) -> Answer:
        """The reference's answers, or None for each that did not come in time."""
        answer: Deferred[Answer] = Deferred()
        self._waiting.append(answer)
        if len(self._waiting) == 1:
            self._clocks = self._members = None
            self._timer = self._reactor.callLater(PATIENCE, self._answer)
            if not self._reference.ask(ClocksRequest(), MembersRequest()):
                self._timer.reset(0)
        return await answer

    def _heard(self, body: object) -> None:
        match body:
            case ClocksReply():
                self._clocks = body
            case MembersReply():
                self._members = body
        if self._waiting and self._clocks is not None and self._members is not None:
            self._timer.cancel()
            self._answer()

    def _answer(self) -> None:
        waiting, self._waiting = self._waiting, []
        for answer in waiting:
            answer.callback((self._clocks, self._members))


def leader_of(rows: Iterable[MemberRow]) -> tuple[int, str] | tuple[None, None]:
    """The term and the name of the server that leads."""
    leading = [
        (row.log.term, row.name) for row in rows if row.alive and row.log and row.log.leader == row.name
    ]
    return max(leading, default=(None, None))  # one that has just been replaced may not know it yet


def _server(row: MemberRow) -> dict[str, Any]:
    log = row.log
    return {
        "name": row.name,
        "rank": row.rank,
        "alive": row.alive,
        "heard": row.age,
        "heartbeats": row.beats,
        "leader": None if log is None else log.leader,
        "term": None if log is None else log.term,
        "last": None if log is None else log.last,
        "committed": None if log is None else log.commit,
    }


def _clock(row: ClockRow) -> dict[str, Any]:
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
