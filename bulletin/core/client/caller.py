"""Sends a client's requests, and retries each one until it is answered or times out.

A retry has the same id and bytes as the first attempt, so a request takes effect at most once. The client
learns whether it took effect, unless no broker could be reached.
"""

from collections.abc import Callable
from random import Random
from typing import Final

import attrs

from bulletin.core.clocks import Instant, LamportClock
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.levels import SERVED_LEVEL
from bulletin.core.operations import replies, request_codec
from bulletin.core.operations.table import OPERATIONS_BY_NAME, Query, Write

TICK_SECONDS: Final = 0.05
"""The interval at which :meth:`Caller.tick` must be called."""

RESEND_TIMEOUT_SECONDS: Final = 1.2
"""Time without a reply after which a request is resent to the next broker. It is longer than an election."""

RESEND_BACKOFF_FACTOR: Final = 1.5
"""The factor by which the resend timeout grows each time all brokers have been tried.

The timeout grows up to 9 s, to reduce the load on an overloaded board.
"""

RETRY_DELAY_MIN_SECONDS: Final = 0.1
"""Minimum delay before a refused request is retried at the same broker."""

SLOW_REPLY_SECONDS: Final = RESEND_TIMEOUT_SECONDS / 2
"""A success that takes this long shows that its broker is alive and has a backlog, as does ``sobrecarregado``.

Its other requests are then not resent, until it falls silent or `BROKER_TIMEOUT_SECONDS` have passed.
"""

BROKER_TIMEOUT_SECONDS: Final = 5.0
"""A broker answers every request that it has received within this time."""

OVERLOAD_DOUBLINGS_MAX: Final = 3
"""How often the pause after ``sobrecarregado`` doubles. Each pause is also up to half longer, at random."""

CALLS_MAX: Final = 1024
"""Maximum number of reads in flight, and of writes. Further ones are refused locally, as a broker would refuse them."""


@attrs.frozen
class Unreachable:
    """No broker answered in time, and the outcome of the request is unknown."""


CallOutcome = replies.Result | Refusal | Unreachable


@attrs.frozen
class FinishedCall:
    """The final result of a request, after all retries.

    :param outcome: the result or refusal. A refusal has ``definite`` set only if it is certain that no
        attempt can still take effect.
    :param message: the server's error message for a refusal; otherwise empty.
    """

    outcome: CallOutcome
    message: str = ""


@attrs.define(eq=False)
class _Call:
    """A request in flight.

    :param deadline: when the request times out, in monotonic seconds.
    :param broker: the broker of the latest attempt.
    :param retries_overload: whether to retry after ``sobrecarregado``.
    :param sent_at: when the latest attempt was sent, in monotonic seconds.
    :param due: when the next attempt is due, in monotonic seconds.
    :param unanswered: the number of attempts without a reply.
    :param in_doubt: whether a reply or the transport said that the outcome is unknown.
    :param refused: the last transient refusal.
    :param refusals: the number of transient refusals since the last pause.
    :param overload_pauses: the number of pauses after ``sobrecarregado``.
    """

    id: str
    request: Write | Query
    body: bytes
    callback: Callable[[FinishedCall], object]
    deadline: float
    broker: int
    retries_overload: bool
    sent_at: float = 0.0
    due: float = 0.0
    attempts: int = 0
    unanswered: int = 0
    in_doubt: bool = False
    refused: FinishedCall | None = None
    refusals: int = 0
    overload_pauses: int = 0


class Caller:
    """Sends requests through several brokers, with retries and failover.

    :param session: 1 to 32 hexadecimal digits that are unique to this client; the prefix of each request's
        id.
    :param brokers: the initial number of brokers, which are numbered from 0.
    :param timeout: the seconds after which a request is given up.
    :param now: returns the current time.
    :param send: sends a body to the broker with the given index. It may drop the body, which is then resent.
    """

    def __init__(
        self,
        session: str,
        brokers: int,
        timeout: float,
        now: Callable[[], Instant],
        send: Callable[[int, bytes], object],
    ) -> None:
        self.clock = LamportClock()
        """The process's Lamport clock."""
        self.token: str | None = None
        """The user's authentication token, which is sent with each request."""
        self.resent = 0
        """The total number of retries."""
        self.closed = False
        self._session = session
        self._brokers = tuple(range(brokers))
        self._timeout = timeout
        self._now = now
        self._send = send
        self.broker = 0
        """The broker that gets new requests."""
        self._number = 0
        self._calls: dict[str, _Call] = {}
        self._reads = 0
        """How many of the calls are reads."""
        self._busy_until: dict[int, float] = {}
        """Until when each broker counts as alive with a backlog, in monotonic seconds."""
        self._jitter = Random(session)  # noqa: S311 - only spreads out retries

    def __len__(self) -> int:
        return len(self._calls)

    def is_pending(self, id_: str) -> bool:
        return id_ in self._calls

    def close(self) -> None:
        """Drop all pending requests without calling their callbacks, and send no more."""
        self.closed = True
        self._calls.clear()

    def use_brokers(self, brokers: tuple[int, ...]) -> None:
        """Change the brokers to use. Requests that wait for any other broker are resent at the next tick."""
        if brokers == self._brokers:
            return
        self._brokers = brokers
        self._busy_until = {broker: until for broker, until in self._busy_until.items() if broker in brokers}
        if self.broker not in brokers:
            self.broker = brokers[0]
        for call in self._calls.values():
            if call.broker not in brokers:
                call.due = 0.0

    def resend_to(self, broker: int) -> None:
        """Send the requests that wait for a broker's reply again, because they never left this process."""
        for call in [each for each in self._calls.values() if each.broker == broker and each.unanswered]:
            self._send(broker, call.body)

    def next_id(self) -> str:
        """Allocate a request id. A caller can save it, so that a later process can retry the request."""
        self._number += 1
        return f"{self._session}:{self._number}"

    def call(
        self,
        request: Write | Query,
        callback: Callable[[FinishedCall], object],
        *,
        id: str | None = None,  # noqa: A002 - the field's name on the wire
        token: str | None = None,
        retries_overload: bool = True,
        is_for_leader: bool = False,
    ) -> None:
        """Send a request.

        :param callback: called with the outcome; immediately if the request fails validation.
        :param id: an id chosen by the user, or that of an earlier request with an unknown outcome; None for a
            new id.
        :param token: a token to send instead of :attr:`token`, for a request on behalf of another user.
        :param retries_overload: False to finish at the first ``sobrecarregado``, on behalf of somebody who
            retries by themselves.
        :param is_for_leader: whether the broker should choose the leader. The leader doesn't delay such a
            write for a group commit.
        :raises ValueError: a text in the request contains lone surrogates.
        """
        if self.closed:
            return
        refusal = None if id is None else self._check_id(id)
        id_ = self.next_id() if id is None else id
        token = self.token if token is None else token
        now = self._now()
        body = request_codec.write(
            request,
            clock=self.clock.tick(),
            timestamp=now.wall,
            id=id_,
            token=token,
            is_for_leader=is_for_leader,
        )
        is_read = isinstance(request, Query)
        if refusal is None and (self._reads if is_read else len(self._calls) - self._reads) >= CALLS_MAX:
            refusal = Refusal(Code.OVERLOADED)
        validated = refusal or request_codec.read(body).request
        if isinstance(validated, Refusal):
            callback(FinishedCall(validated))
            return
        call = self._calls[id_] = _Call(
            id_, request, body, callback, now.monotonic + self._timeout, self.broker, retries_overload
        )
        self._reads += is_read
        self._attempt(call, now)

    def receive(self, broker: int, parts: list[bytes]) -> None:
        """Handle a message from a broker."""
        if len(parts) != 1:
            return
        try:
            reply = replies.read(parts[0])
        except Refusal:
            return
        call = self._calls.get(reply.header.id or "")
        if call is None:
            self.clock.receive(reply.clock)
            return
        self.clock.join(reply.clock)  # accept any jump: the board may have run for long without this process
        outcome = reply.result
        self._note_backlog(broker, call, outcome)
        if not isinstance(outcome, Refusal):
            if OPERATIONS_BY_NAME.get(reply.header.name) is not request_codec.operation_of(call.request):
                return
        elif outcome.retry_after is not None:
            call.in_doubt |= not outcome.definite
            if call.unanswered:  # duplicated replies must not multiply the attempts
                self._prefer(broker)
                call.unanswered -= 1
                call.refused = FinishedCall(outcome, reply.message)
                self._retry(call, outcome.retry_after, is_overload=outcome.code is Code.OVERLOADED)
            return
        self._prefer(broker)
        if _is_unknown_to_old_server(call.request, outcome):
            self._finish(call, FinishedCall(Refusal(Code.UNKNOWN_OPERATION, reason=Reason.UPGRADE_PENDING)))
        else:
            self._finish(call, FinishedCall(outcome, reply.message))

    def note_doubt(self, id_: str) -> None:
        """Record that an attempt may have reached the board, although its reply was lost."""
        if call := self._calls.get(id_):
            call.in_doubt = True

    def refuse(self, id_: str, refusal: Refusal) -> None:
        """End a request that the transport can never deliver."""
        if call := self._calls.get(id_):
            definite = refusal.definite and not call.in_doubt
            self._finish(call, FinishedCall(attrs.evolve(refusal, definite=definite)))

    def tick(self) -> None:
        """Resend the requests that are due, and give up those that have timed out."""
        now = self._now()
        for call in list(self._calls.values()):
            if call.deadline <= now.monotonic:
                self._give_up(call)
            elif call.due <= now.monotonic and not self._is_in_backlog(call, now.monotonic):
                if call.unanswered:
                    # The previous broker is silent, so new requests should avoid it too.
                    self.broker = self._broker_after(call.broker)
                self._attempt(call, now)

    def _note_backlog(self, broker: int, call: _Call, outcome: replies.Result | Refusal) -> None:
        now = self._now().monotonic
        if isinstance(outcome, Refusal):
            has_backlog = outcome.code is Code.OVERLOADED
        else:
            has_backlog = now - call.sent_at >= SLOW_REPLY_SECONDS
        if has_backlog and broker in self._brokers:
            self._busy_until[broker] = now + RESEND_TIMEOUT_SECONDS

    def _is_in_backlog(self, call: _Call, now: float) -> bool:
        """Return whether a request is probably still waiting at its broker, so that a copy would only add load."""
        until = min(self._busy_until.get(call.broker, now), call.sent_at + BROKER_TIMEOUT_SECONDS)
        return call.unanswered > 0 and now < until

    def _check_id(self, id_: str) -> Refusal | None:
        """Check the id chosen for a new request. Return None if it is usable, and otherwise a refusal.

        An id is unusable if a pending request has it, or if this client would later generate the same id.
        """
        if id_ in self._calls:
            return Refusal(Code.TIMED_OUT)  # a later retry with the same id returns the outcome
        session, _, number = id_.partition(":")
        if session == self._session and number.isdecimal() and int(number) > self._number:
            # The board would mistake a later request of this client for a retry of this one.
            return Refusal(Code.ID_REUSED)
        return None

    def _prefer(self, broker: int) -> None:
        if broker in self._brokers:
            self.broker = broker

    def _broker_after(self, broker: int) -> int:
        brokers = self._brokers
        return brokers[(brokers.index(broker) + 1) % len(brokers)] if broker in brokers else self.broker

    def _attempt(self, call: _Call, now: Instant) -> None:
        """Send a request to the next broker."""
        rounds = min(call.attempts // len(self._brokers), 5)
        call.due = now.monotonic + RESEND_TIMEOUT_SECONDS * RESEND_BACKOFF_FACTOR**rounds
        if call.attempts:
            self.resent += 1
            call.broker = self._broker_after(call.broker)
        call.sent_at = now.monotonic
        call.attempts += 1
        call.unanswered += 1
        self._send(call.broker, call.body)

    def _retry(self, call: _Call, pause: float, *, is_overload: bool) -> None:
        """Retry at the next broker immediately, or after a pause once all brokers have refused."""
        if is_overload and not call.retries_overload:
            self._give_up(call)
            return
        now = self._now()
        call.refusals += 1
        if call.refusals < len(self._brokers):
            self._attempt(call, now)
            return
        call.refusals = 0
        if is_overload:
            pause *= 2 ** min(call.overload_pauses, OVERLOAD_DOUBLINGS_MAX) * self._jitter.uniform(1.0, 1.5)
            call.overload_pauses += 1
        call.due = now.monotonic + max(RETRY_DELAY_MIN_SECONDS, pause)
        if call.due >= call.deadline and not call.unanswered:
            self._give_up(call)

    def _give_up(self, call: _Call) -> None:
        finished = call.refused or FinishedCall(Unreachable())
        if isinstance(finished.outcome, Refusal):
            definite = finished.outcome.definite and not call.in_doubt and not call.unanswered
            finished = attrs.evolve(finished, outcome=attrs.evolve(finished.outcome, definite=definite))
        self._finish(call, finished)

    def _finish(self, call: _Call, finished: FinishedCall) -> None:
        if self._calls.pop(call.id, None) is not None:  # None if the caller was closed in the meantime
            self._reads -= isinstance(call.request, Query)
            call.callback(finished)


def _is_unknown_to_old_server(request: Write | Query, outcome: replies.Result | Refusal) -> bool:
    """Return whether a server of the previous release refused a new operation or setting."""
    return (
        isinstance(outcome, Refusal)
        and (
            outcome.code is Code.UNKNOWN_OPERATION
            or (outcome.field == "ajuste" and outcome.reason is Reason.UNKNOWN_VALUE)
        )
        and request_codec.first_level_of(request) > SERVED_LEVEL
    )
