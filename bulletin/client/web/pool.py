"""Carries a `Caller`'s requests over HTTP. Retries, failover and timeouts remain the caller's."""

from collections.abc import Callable, Sequence
from queue import SimpleQueue
from threading import Thread
from typing import TYPE_CHECKING, Any, Final
from urllib.parse import urlencode

import attrs
import msgpack

from bulletin.client.web.answers import NO_ANSWER, Answer, BoardReply, NoReply, ProxyRefusal, not_a_board
from bulletin.client.web.session import CONNECTIONS_MAX, WebSession
from bulletin.core.client.caller import CALLS_MAX, Caller
from bulletin.core.codec import pack, pack_json
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.levels import SERVED_LEVEL
from bulletin.core.operations.people import ShowAbout
from bulletin.core.operations.table import OPERATIONS_BY_NAME, ReadLevel
from bulletin.core.wire.envelope import Dialect
from bulletin.i18n import UserError

if TYPE_CHECKING:
    from bulletin.runtime.service import Role

STALL_SECONDS: Final = 2.0
"""A request without a response for this long is repeated on a new connection, if its own may be an old one.

After a change of network, pooled connections swallow requests without any error.
"""

UPLOAD_STALL_SECONDS: Final = 6.0

STALLED_MAX: Final = 2 * CONNECTIONS_MAX
"""The most stalled requests at one address. Each holds a thread until its response or its read timeout."""

BLOCKED_AFTER_FAILURES: Final = 3  # as many attempts as fit in the default timeout
"""A request counts as blocked after failing this often in a row, while the probes in between succeeded."""


@attrs.define(eq=False)
class _Attempt:
    """One transmission of a request.

    :param may_stall: whether it awaits a response on a connection that may be old. The worker sets this.
    :param stalls_at: in monotonic seconds.
    """

    operation: str
    fields: dict[str, Any]
    may_stall: bool = False
    stalls_at: float | None = None

    @property
    def id(self) -> str:
        return str(self.fields["id"])

    @property
    def is_upload(self) -> bool:
        return isinstance(self.fields.get("dados"), bytes)


@attrs.define(eq=False)
class _Route:
    """The requests to one address.

    :param queue: None ends a worker.
    :param workers: the number of threads, without those that stalled attempts hold.
    :param paused_until: the end of a proxy's ``Retry-After``, in monotonic seconds.
    """

    number: int
    session: WebSession
    queue: SimpleQueue[_Attempt | None] = attrs.Factory(SimpleQueue)
    in_flight: dict[str, _Attempt] = attrs.Factory(dict)
    stalled: set[_Attempt] = attrs.Factory(set)
    workers: int = 0
    paused_until: float | None = None


class WebPool:
    """Stands in for a `BrokerPool`, with one URL for each broker.

    :param linked: called with an address's number when it starts or stops to answer.
    """

    has_wrong_key: Final = False

    def __init__(
        self, role: Role, caller: Caller, addresses: Sequence[str], linked: Callable[[int, bool], object]
    ) -> None:
        self._role, self._caller, self._linked = role, caller, linked
        self._routes: Final = [_Route(number, WebSession(url)) for number, url in enumerate(addresses)]
        self._is_reachable: Final[dict[int, bool]] = {}
        self._failures: Final[dict[str, int]] = {}
        """The count for `BLOCKED_AFTER_FAILURES`, by request id. A bot retries an id after a timeout."""
        self._has_sent = False
        self.problem = self._silence = UserError(NO_ANSWER, address=", ".join(addresses))
        """The likely reason for a timeout."""
        self.chunk_seconds: float | None = None
        """The board's time for the latest uploaded chunk, if the web role has reported it."""

    @property
    def is_connected(self) -> bool:
        return any(self._is_reachable.values())

    @property
    def has_sent(self) -> bool:
        """Whether any request may have reached the board."""
        return self._has_sent or any(route.in_flight for route in self._routes)

    def tick(self) -> None:
        now = self._role.now().monotonic
        for route in self._routes:
            self._replace_stalled(route, now)
            if route.paused_until is not None and route.paused_until <= now:
                route.paused_until = None
                self._caller.resend_to(route.number)
        # During an outage, keep one request going, because there is no connection to report its end.
        if self._is_reachable and not self.is_connected and not self._caller:
            self._caller.call(ShowAbout(ReadLevel.LOCAL), lambda _: None)

    def send(self, number: int, body: bytes) -> None:
        envelope = msgpack.unpackb(body)
        self._enqueue(self._routes[number], _Attempt(envelope["opcao"], envelope["dados"]))

    def close(self) -> None:
        for route in self._routes:
            for _ in range(route.workers + len(route.stalled)):
                route.queue.put(None)
            route.session.drop_connections()

    def _enqueue(self, route: _Route, attempt: _Attempt) -> None:
        if attempt.id in route.in_flight:
            return  # TCP retransmits, and the web role retries
        route.in_flight[attempt.id] = attempt
        route.queue.put(attempt)
        if route.workers < min(len(route.in_flight), CONNECTIONS_MAX):
            route.workers += 1
            Thread(target=self._work, args=(route,), name="bulletin-http", daemon=True).start()

    def _replace_stalled(self, route: _Route, now: float) -> None:
        for attempt in [each for each in route.in_flight.values() if each.may_stall]:
            if attempt.stalls_at is None:
                attempt.stalls_at = now + (UPLOAD_STALL_SECONDS if attempt.is_upload else STALL_SECONDS)
            elif attempt.stalls_at <= now and len(route.stalled) < STALLED_MAX:
                route.session.drop_connections()
                route.stalled.add(route.in_flight.pop(attempt.id))
                route.workers -= 1
                self._note_doubt(attempt)
                self._enqueue(route, _Attempt(attempt.operation, attempt.fields))

    def _note_doubt(self, attempt: _Attempt) -> None:
        self._has_sent = True
        self._caller.note_doubt(attempt.id)

    def _work(self, route: _Route) -> None:
        for attempt in iter(route.queue.get, None):
            # It may have timed out in the queue.
            is_due = self._caller.is_pending(attempt.id) and route.paused_until is None
            answer = _exchange(route.session, attempt) if is_due else None
            self._role.reactor.callFromThread(self._finish, route, attempt, answer)

    def _finish(self, route: _Route, attempt: _Attempt, answer: Answer | None) -> None:
        if attempt in route.stalled:
            route.stalled.remove(attempt)
            route.queue.put(None)  # its worker was replaced
            if not isinstance(answer, BoardReply):
                return
        else:
            del route.in_flight[attempt.id]
        if self._caller.closed:
            return
        failures = self._failures.pop(attempt.id, 0) + 1
        match answer:
            case BoardReply():
                self._deliver(route, attempt, answer)
            case ProxyRefusal():
                self._caller.refuse(attempt.id, self._refusal(attempt, answer))
            case NoReply(may_be_blocked=True):
                self._count_failure(attempt, answer, failures)
            case NoReply():
                if answer.may_have_arrived:
                    self._note_doubt(attempt)
                if answer.retry_after:
                    route.paused_until = self._role.now().monotonic + answer.retry_after
                self._set_problem(route, answer.problem)

    def _count_failure(self, attempt: _Attempt, answer: NoReply, failures: int) -> None:
        self._note_doubt(attempt)
        self.problem = answer.problem
        if failures >= BLOCKED_AFTER_FAILURES:
            reason = Reason.PROXY_NOT_FOUND if answer.status == 404 else Reason.PROXY_BLOCKED
            self._caller.refuse(attempt.id, Refusal(Code.FORBIDDEN, reason=reason, definite=False))
        self._failures[attempt.id] = failures
        if len(self._failures) > CALLS_MAX:
            del self._failures[next(iter(self._failures))]

    def _deliver(self, route: _Route, attempt: _Attempt, reply: BoardReply) -> None:
        self._has_sent = True
        if attempt.is_upload:
            self.chunk_seconds = reply.board_seconds
        is_duplicate = any(each.id == attempt.id for each in route.stalled)
        if is_duplicate and reply.fields.get("erro") == Code.TIMED_OUT.value.code:
            return  # the web role is still working on the stalled attempt, whose reply will say more
        name = OPERATIONS_BY_NAME[attempt.operation].name_in(Dialect.SERVICE)
        try:
            body = pack({"service": name, "data": reply.fields | {"id": attempt.id}})
        except ValueError, OverflowError, RecursionError:
            self._set_problem(route, not_a_board(route.session.address, reply.status))
        else:
            self._set_problem(route, None)
            self._caller.receive(route.number, [body])

    def _refusal(self, attempt: _Attempt, answer: ProxyRefusal) -> Refusal:
        definite = not any(attempt.id in route.in_flight for route in self._routes)
        if answer.is_too_large:
            return Refusal(Code.TOO_LARGE, None, Reason.PROXY_LIMIT, definite)
        if answer.rejects_token:
            return Refusal(Code.NOT_AUTHORIZED, definite=definite)
        return Refusal(Code.FORBIDDEN, None, Reason.PROXY_BLOCKED, definite)

    def _set_problem(self, route: _Route, problem: UserError | None) -> None:
        self.problem, is_reachable = problem or self._silence, problem is None
        if self._is_reachable.get(route.number) != is_reachable:
            self._is_reachable[route.number] = is_reachable
            self._linked(route.number, is_reachable)


def _exchange(session: WebSession, attempt: _Attempt) -> Answer:
    """Translate a request to HTTP, and send it."""
    operation, fields = OPERATIONS_BY_NAME[attempt.operation], dict(attempt.fields)
    path = operation.name_in(Dialect.SERVICE)
    token = fields.pop("ficha", None)
    fields.pop("binario", None)  # JSON has no bytes
    if attempt.is_upload:
        body, media_type = fields.pop("dados"), "application/octet-stream"
        path += "?" + urlencode({key: fields[key] for key in fields.keys() - {"clock", "timestamp"}})
    else:
        body, media_type = pack_json(fields), "application/json"

    def on_headers() -> None:
        attempt.may_stall = False

    attempt.may_stall = session.may_reuse_connection
    is_new = operation.first_level > SERVED_LEVEL
    return session.exchange(path, token, media_type, body, may_be_unknown=is_new, on_headers=on_headers)
