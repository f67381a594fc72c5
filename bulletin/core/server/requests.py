"""Turns a request's bytes into steps, and its result into a reply.

A plain write has one step: :meth:`Requests.begin` validates it and builds its command, whose result is the
answer. A request that needs several steps is a coroutine, which awaits each
:class:`~bulletin.core.server.request_steps.Step` in turn. Features declare those coroutines
(:mod:`bulletin.core.server.features`), so no operation is named here.

The router runs each step and passes its result to :meth:`Requests.resume`. Nothing here blocks or touches
sockets, the disk or the log.
"""

from collections.abc import Callable
from typing import Any, Final

import attrs

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.commands import (
    NO_FINDINGS,
    SALT_BYTES as COMMAND_SALT_BYTES,
    AuthMethod,
    Command,
    Findings,
    IdScope,
    encode,
)
from bulletin.core.board.gates import REVISION_OF_LEVEL
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.text.confusables import load_prototypes
from bulletin.core.clocks import CorrectedClock, Instant, LamportClock
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.levels import NEWEST_LEVEL, SERVED_LEVEL
from bulletin.core.operations.replies import Result, write
from bulletin.core.operations.request_codec import first_level_of, read
from bulletin.core.operations.table import SECRETS, Query, Write, check_new_names
from bulletin.core.server.auth.tokens import authenticate, authenticate_or_refuse
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.refusals import adjust_refusal
from bulletin.core.server.reporting.security_log import SecurityLog
from bulletin.core.server.reporting.trace import Trace
from bulletin.core.server.request_steps import CATCH_UP, Propose, Read, Request, Step
from bulletin.core.server.writing.findings import inspect_text, with_findings_of
from bulletin.core.server.writing.read_back import check_readable
from bulletin.core.wire import broker as wire
from bulletin.core.wire.refusals import refuse

REQUEST_TIMEOUT_SECONDS: Final = 3.0
"""The timeout for a request at one server. It is shorter if the broker has less time left."""

DEADLINE_MARGIN_SECONDS: Final = 0.1
"""A server answers this long before the broker's deadline, at which the broker would answer by itself."""

SALTS_PER_BATCH: Final = 64
"""The number of random salts generated at once, to save system calls."""

_RETRY_ELSEWHERE: Final = frozenset((Code.TIMED_OUT, Code.NO_LEADER, Code.NO_SERVERS))
"""The error codes that ask the broker to retry on another server before it tells the client."""

_TOKEN_AUTH_METHODS: Final = (AuthMethod.TOKEN, AuthMethod.WEBHOOK)


@attrs.define
class RequestCounts:
    """The outcomes of all requests since the server started.

    :param refused: the number of error replies, by error code.
    :param later: the number of requests handed back to the broker for a retry, by error code.
    """

    succeeded: int = 0
    refused: dict[str, int] = attrs.Factory(dict)
    later: dict[str, int] = attrs.Factory(dict)


class Requests:
    """Decodes and authenticates client requests, decides what I/O each one needs, and encodes the replies.

    :param lamport: this server's logical clock.
    :param time: this server's synchronized physical clock.
    :param now: returns the current time.
    :param random_bytes: returns the given number of random bytes. They must be unpredictable, except in a
        simulation.
    """

    def __init__(
        self,
        lamport: LamportClock,
        time: CorrectedClock,
        now: Callable[[], Instant],
        random_bytes: Callable[[int], bytes],
        security_log: SecurityLog,
        trace: Trace | None = None,
    ) -> None:
        self._lamport = lamport
        self._time = time
        self.now = now
        self._random_bytes = random_bytes
        self._security_log = security_log
        self._trace = trace
        self.board: StateMachine | None = None
        """The current state machine, or None until the server has data."""
        self.counts = RequestCounts()
        self.features: Final = Features()
        self._salts = b""
        self._salts_used = 0
        load_prototypes()  # Otherwise the first name with an accent would block the reactor.

    # The path of every request

    def board_time(self, now: Instant) -> float:
        """Return the time by which logins and mutes expire. The machine's own date may be wrong."""
        return self._time.read(now)

    def open(self, raw: wire.ForwardedRequest, now: Instant) -> Request:
        """Decode a request. This never raises: malformed bytes yield a request that carries a refusal."""
        incoming = read(raw.body)
        self._lamport.receive(incoming.clock)  # a refused request was received too
        left = min(REQUEST_TIMEOUT_SECONDS, raw.milliseconds_left / 1000.0 - DEADLINE_MARGIN_SECONDS)
        return Request(
            raw.id, raw.attempt, now.monotonic + left, incoming, incoming.request, size=len(raw.body)
        )

    def begin(self, request: Request, now: Instant) -> Step[Any] | Result | Refusal:
        """Start handling a request. Return the first I/O operation that it needs, or its result if it needs none."""
        operation, incoming, board = request.operation, request.incoming, self.board
        if isinstance(operation, Refusal):
            return operation
        if board is None or board.level < SERVED_LEVEL:
            return request.refusal(Code.NO_SERVERS)
        if board.level < NEWEST_LEVEL and board.level < first_level_of(operation):
            return Refusal(Code.UNKNOWN_OPERATION, reason=Reason.UPGRADE_PENDING)
        if incoming.token is None and operation.operation.by_webhook:
            return Refusal(Code.NOT_AUTHORIZED)
        handler = self.features.handler_of(operation)
        is_authenticated = (
            incoming.token is None
            or operation.credential in SECRETS
            or authenticate(request, board.settings, self._time.read(now))
        )
        if is_authenticated and handler is None and isinstance(request.operation, Write):
            draft = request.operation.draft()  # Authentication may have added the user to it.
            if draft is not None and self.features.inspector_of(draft) is None:
                request.finding = check_new_names(board, request.operation)
                try:
                    return self.command(request, now, draft)
                except Refusal as refusal:
                    return refusal.as_value()
        request.steps = self._run(request, board, is_authenticated=is_authenticated)
        return self.resume(request, None)

    def resume(self, request: Request, result: Any) -> Step[Any] | Result | Refusal:
        """Resume a request with the result of its last step, and return its next step or its final result."""
        steps = request.steps
        if steps is None:
            return result  # type: ignore[no-any-return]
        if self.board is None:  # The installation of a snapshot began during that step.
            result = request.refusal(Code.NO_SERVERS, had_no_effect=False)
        try:
            return steps.throw(result) if isinstance(result, Refusal) else steps.send(result)
        except StopIteration as stop:
            return stop.value  # type: ignore[no-any-return]
        except Refusal as refusal:
            return refusal.as_value()

    def reply(self, request: Request, result: Result | Refusal, now: Instant) -> wire.ForwardedReply:
        """Encode the result of a request as a reply to the broker.

        Some temporary refusals are marked ``RETRY_ELSEWHERE``: the broker then tries another server, and
        passes the refusal to the client only if no server is left. Such retries are safe, because an
        operation takes effect once, however many servers propose it.
        """
        header, counts = request.incoming.header, self.counts
        clock, timestamp = self._lamport.tick(), self._time.read(now)
        if not isinstance(result, Refusal):
            counts.succeeded += 1
            status, body = wire.SUCCESS, write(header, result, clock, timestamp)
        else:
            is_later = result.code in _RETRY_ELSEWHERE
            status, counted = (
                (wire.RETRY_ELSEWHERE, counts.later) if is_later else (wire.REFUSAL, counts.refused)
            )
            if (
                result.code is Code.OVERLOADED
                and result.reason is None
                and isinstance(request.operation, Query)
            ):
                status = wire.BUSY
            counted[result.word] = counted.get(result.word, 0) + 1
            if self.board is not None:
                result = adjust_refusal(self.board.settings, request, result, timestamp)
            body = refuse(header, result, clock, timestamp)
        # Only requests with steps present credentials, so a plain write skips the lookup.
        if request.steps is not None and status != wire.RETRY_ELSEWHERE and self.board is not None:
            operation = request.operation
            authenticates = not isinstance(operation, Refusal) and operation.credential in SECRETS
            self._security_log.record_result(self.board, request, result, authenticates=authenticates)
        if self._trace is not None:
            outcome = f"refused ({result.word})" if isinstance(result, Refusal) else "answered"
            self._trace.request(request.incoming, outcome)
        return wire.ForwardedReply(request.id, request.attempt, status, body)

    def command(
        self,
        request: Request,
        now: Instant,
        draft: Draft,
        *,
        deduplicate: bool = True,
        findings: Findings = NO_FINDINGS,
    ) -> Propose:
        """Encode a write request as a command, and return the instruction to append that command to the log.

        :param deduplicate: whether the command carries the request's id, so that the state machine recognizes
            retries.
        :raises Refusal: the command could not be read back.
        """
        incoming, operation, payload = request.incoming, request.operation, draft.payload
        assert isinstance(operation, Write)
        assert self.board is not None
        if request.finding is not None or request.token:
            findings = with_findings_of(request, findings)
        time = self._time.read(now)
        scope, id_ = IdScope.USER, incoming.header.id
        if id_ is None or not deduplicate:
            scope, id_ = IdScope.BROKER, (request.id if deduplicate else self._random_bytes(16)).hex()
        if self._salts_used == len(self._salts):
            self._salts, self._salts_used = self._random_bytes(COMMAND_SALT_BYTES * SALTS_PER_BATCH), 0
        start = self._salts_used
        self._salts_used = end = start + COMMAND_SALT_BYTES
        has_token = request.auth_method in _TOKEN_AUTH_METHODS
        command = Command(
            kind=draft.rule.kind,
            scope=scope,
            id=id_,
            user=operation.user,
            auth=bytes.fromhex(request.token) if has_token else request.auth_method,
            target=draft.target,
            message=draft.message,
            timestamp=time if incoming.timestamp is None else incoming.timestamp,
            sent=incoming.sent,
            clock=self._lamport.tick(),
            time=time,
            bound=self._time.error_bound(now),
            salt=self._salts[start:end],
            payload=b"" if payload is None else payload.pack(),
            revision=REVISION_OF_LEVEL[self.board.level],
            findings=b"" if findings is NO_FINDINGS else findings.pack(),
        )
        encoded = encode(inspect_text(self.board, request, draft, command, findings))
        check_readable(encoded)
        return Propose(encoded)

    # Requests with several steps

    async def _run(self, request: Request, board: StateMachine, *, is_authenticated: bool) -> Result:
        if not is_authenticated:
            await CATCH_UP  # Another server may have issued the token a moment ago.
            authenticate_or_refuse(request, board.settings, self._time.read(self.now()))
        operation = request.operation
        handler = self.features.handler_of(operation)
        if isinstance(operation, Query):
            request.time = self._time.read(self.now())
            is_closed = handler and type(operation) not in self.features.for_guests
            if is_closed and request.user in board.settings.guests.names:
                raise Refusal(Code.FORBIDDEN, reason=Reason.NOT_FOR_GUESTS)
            return await (handler(self._context(request, board), operation) if handler else Read(operation))
        assert isinstance(operation, Write)
        if operation.user or request.auth_method is not AuthMethod.INVALID_TOKEN:  # else nobody is named
            request.finding = check_new_names(board, operation)
        context = self._context(request, board)
        if handler is not None:
            return await handler(context, operation)
        draft = operation.draft()
        if draft is None:
            raise Refusal(Code.UNKNOWN_OPERATION)
        inspector = self.features.inspector_of(draft)
        return await context.propose(draft, await inspector(context, draft) if inspector else NO_FINDINGS)

    def _context(self, request: Request, board: StateMachine) -> RequestContext:
        return RequestContext(request, board, self.now, self._time, self.command)
