"""Turns a request's bytes into steps, and its result into a reply.

A plain write has one step: :meth:`Requests.begin` validates it and builds its command, whose result is the
answer. A request that needs several steps is a coroutine, which awaits each
:class:`~bulletin.core.server.request_steps.Step` in turn.

The router runs each step and passes its result to :meth:`Requests.resume`. Nothing here blocks or touches
sockets, the disk or the log.
"""

from collections.abc import Awaitable, Callable
from functools import partial
from typing import Any, Final

import attrs

from bulletin.core.board.access.permissions import check_permission, closures_of, may_read
from bulletin.core.board.command_rules import POST, Draft, stream_kind_of
from bulletin.core.board.commands import (
    NO_FINDINGS,
    SALT_BYTES as COMMAND_SALT_BYTES,
    AuthMethod,
    Command,
    Findings,
    IdScope,
    encode,
    token_id,
)
from bulletin.core.board.dedup import content_hash, hash_request
from bulletin.core.board.gates import REVISION_OF_LEVEL, Gate
from bulletin.core.board.handlers.accounts import LOGIN
from bulletin.core.board.handlers.bulk_deletion import DELETE_RECENT
from bulletin.core.board.handlers.posts import EDIT, PUBLISH
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.handlers.uploads import UPLOAD
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import ANNOUNCEMENTS, BOT, BOTS_RESERVED, OPEN, PRIVATE, PUSH, TITLE
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.text.confusables import load_prototypes
from bulletin.core.board.text.mentions import find_mentions
from bulletin.core.clocks import CorrectedClock, Instant, LamportClock
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.server.auth.login import PasswordLogins
from bulletin.core.server.auth.passwords import SALT_BYTES
from bulletin.core.server.feed.journal import Journal
from bulletin.core.server.feed.query import list_changes
from bulletin.core.server.feed.updates import list_updates
from bulletin.core.server.file_requests import download, upload
from bulletin.core.server.reading.read_access import check_administrator
from bulletin.core.server.reporting.trace import Trace
from bulletin.core.server.request_steps import CATCH_UP, Propose, Read, Request, Step
from bulletin.core.server.similar_names import check_new_names, check_shown_name
from bulletin.core.server.writing.post_inspection import PostInspector, find_recent_posts, inspect_reply
from bulletin.core.server.writing.publisher import Publisher
from bulletin.core.wire import broker as wire
from bulletin.core.wire.bot_requests import ListUpdates
from bulletin.core.wire.channel_requests import PinPost
from bulletin.core.wire.feed import ListChanges
from bulletin.core.wire.file_requests import Download, Upload
from bulletin.core.wire.operations import Query, Write
from bulletin.core.wire.people_requests import DeleteRecent, LinkLogin
from bulletin.core.wire.push_requests import SubscribePush
from bulletin.core.wire.replies import Noted, Result, refuse, write
from bulletin.core.wire.request_codec import first_level_of, read
from bulletin.core.wire.requests import PasswordLogin, Present
from bulletin.core.wire.traffic_requests import BusiestAccounts, ListBusiest
from bulletin.core.wire.webhook_requests import PublishByWebhook

REQUEST_TIMEOUT_SECONDS: Final = 3.0
"""The timeout for a request at one server. It is shorter if the broker has less time left."""

DEADLINE_MARGIN_SECONDS: Final = 0.1
"""A server answers this long before the broker's deadline, at which the broker would answer by itself."""

SALTS_PER_BATCH: Final = 64
"""The number of random salts generated at once, to save system calls."""

UNCHECKED_TEXT_MAX: Final = 200
"""A longer text is left out of the log if its command will be refused. Shorter ones aren't worth a check."""

_OMITTED_TEXT: Final = "-"
"""It is not empty, because an edit without a text is a deletion."""

_RETRY_ELSEWHERE: Final = frozenset((Code.TIMED_OUT, Code.NO_LEADER, Code.NO_SERVERS))
"""The error codes that ask the broker to retry on another server before it tells the client."""

_REASONS: Final[dict[tuple[Code, str | None], Reason]] = {
    (Code.FORBIDDEN, PRIVATE): Reason.NO_PUBLIC_CHANNELS,
    (Code.FORBIDDEN, ANNOUNCEMENTS): Reason.NO_ANNOUNCEMENT_CHANNELS,
    (Code.FORBIDDEN, BOT): Reason.NOT_FOR_BOTS,
    (Code.FORBIDDEN, BOTS_RESERVED): Reason.BOTS_RESERVED,
    (Code.NAME_IN_USE, BOT): Reason.BOT_EXISTS,
    (Code.FULL, BOT): Reason.TOO_MANY_BOTS,
    (Code.NO_SUCH_USER, BOT): Reason.NO_SUCH_BOT,
    (Code.FORBIDDEN, "enquete"): Reason.POLL_NOT_EDITABLE,
    (Code.NO_SUCH_POST, "enquete"): Reason.NOT_A_POLL,
    (Code.INVALID_FIELD, "opcoes"): Reason.NO_SUCH_OPTION,
    (Code.INVALID_FIELD, "varias"): Reason.SINGLE_CHOICE,
    (Code.INVALID_FIELD, "membros"): Reason.GROUP_SIZE,
}
"""Explains the state machine's refusals, of which it keeps only the code and the field."""

_PASSWORD_LOGINS: Final = (PasswordLogin, LinkLogin)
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
        publisher: Publisher,
        trace: Trace | None = None,
    ) -> None:
        self._lamport = lamport
        self._time = time
        self.now = now
        self._random_bytes = random_bytes
        self._publisher = publisher
        self._trace = trace
        self.board: StateMachine | None = None
        """The current state machine, or None until the server has data."""
        self.journal: Journal | None = None
        """The recent changes of ``board``."""
        self.counts = RequestCounts()
        self.push: Callable[[Request], Awaitable[Result | None]] | None = None
        """Executes or checks the requests for Web Push. It is None in a simulation, which sends no pushes."""
        self.busiest: Callable[[], BusiestAccounts] = lambda: BusiestAccounts(())
        """Answers `ListBusiest`. The router, which counts the requests, sets this."""
        self._logins = PasswordLogins(time, now, random_bytes(SALT_BYTES), self.command)
        self._posts = PostInspector(time, now)
        self._salts = b""
        self._salts_used = 0
        load_prototypes()  # Otherwise the first name with an accent would block the reactor.

    # The path of every request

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
        if board is None:
            return request.refusal(Code.NO_SERVERS)
        if board.level < NEWEST_LEVEL and board.level < first_level_of(operation):
            return Refusal(Code.UNKNOWN_OPERATION, reason=Reason.UPGRADE_PENDING)
        if incoming.token is None and isinstance(operation, PublishByWebhook):
            return Refusal(Code.NOT_AUTHORIZED)
        is_authenticated = (
            incoming.token is None
            or isinstance(operation, _PASSWORD_LOGINS)
            or self._authenticate(request, incoming.token, now)
        )
        if is_authenticated and isinstance(operation, Write):
            assert isinstance(request.operation, Write)
            draft = request.operation.draft()  # Authentication may have added the user to it.
            if draft is not None and not _needs_reads(draft):
                request.finding = check_new_names(board, request.operation)
                return self.command(request, now, draft)
        request.steps = self._run(request, board, is_authenticated=is_authenticated)
        return self.resume(request, None)

    def resume(self, request: Request, result: Any) -> Step[Any] | Result | Refusal:
        """Resume a request with the result of its last step, and return its next step or its final result."""
        steps = request.steps
        if steps is None:
            return result  # type: ignore[no-any-return]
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
            body = refuse(header, self._adjust_refusal(request, result), clock, timestamp)
        if self._trace is not None:
            outcome = f"refused ({result.word})" if isinstance(result, Refusal) else "answered"
            self._trace.request(request.incoming, outcome)
        return wire.ForwardedReply(request.id, request.attempt, status, body)

    def _adjust_refusal(self, request: Request, refusal: Refusal) -> Refusal:
        """Adjust the details of a refusal to the user's read permissions.

        A suggested similar name is removed if it would reveal a private channel. If a write is forbidden in
        a channel that the user may read, and the channel is closed for a reason, the refusal gives it.
        """
        if self.board is None:
            return refusal
        settings = self.board.settings
        auth = (
            AuthMethod.UNAUTHENTICATED
            if request.auth_method is AuthMethod.INVALID_TOKEN
            else request.auth_method
        )

        def is_readable(channel: str) -> bool:
            return may_read(settings, request.user, auth, StreamKind.CHANNEL, channel)

        similar = refusal.similar
        if similar is not None and (
            settings.is_erased(similar)
            or (settings.get(TITLE, similar) is not None and not is_readable(similar))
        ):
            # The suggestion would reveal an erased name, or which private channel has a guessed title.
            return attrs.evolve(refusal, similar=None)
        operation = request.operation
        if refusal.code is Code.NOT_AUTHORIZED and request.token:
            return attrs.evolve(refusal, reason=Reason.INVALID_TOKEN)
        if isinstance(operation, PinPost) and refusal.code is Code.FULL:
            return attrs.evolve(refusal, reason=Reason.TOO_MANY_PINS)
        if refusal.reason is None and (reason := _REASONS.get((refusal.code, refusal.field))):
            return attrs.evolve(refusal, reason=reason)
        draft = operation.draft() if refusal.code is Code.FORBIDDEN and isinstance(operation, Write) else None
        if draft is None or isinstance(operation, PublishByWebhook) or not is_readable(draft.target):
            return refusal
        reasons = [
            closure.reason
            for closure in closures_of(settings, draft.target, draft.rule.needs)
            if closure.reason
        ]
        return attrs.evolve(refusal, reason=reasons[0]) if reasons else refusal

    def _authenticate(self, request: Request, token: str, now: Instant) -> bool:
        """Authenticate a request by its token. Return False if the token is unknown, another user's, or not valid for this operation."""
        assert self.board is not None
        settings, operation = self.board.settings, request.operation
        request.token = token_id(token)
        if isinstance(operation, PublishByWebhook):
            if settings.webhook_name(operation.channel, request.token) == operation.user:
                request.auth_method = AuthMethod.WEBHOOK
                return True
        elif settings.legacy_webhook_user(request.token) is not None:
            # A token's device never changes, so this needs no second check when the command is applied.
            return False
        holder = settings.token_owner(request.token, self._time.read(now))
        if holder is None or getattr(operation, "user", "") not in ("", holder):
            return False
        request.user, request.auth_method = holder, AuthMethod.TOKEN
        if isinstance(operation, Write | Present) and not operation.user:
            request.operation = attrs.evolve(operation, user=holder)
        return True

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
        """
        incoming, operation, message, payload = (
            request.incoming,
            request.operation,
            draft.message,
            draft.payload,
        )
        assert isinstance(operation, Write)
        assert self.board is not None
        if request.finding is not None or request.token:
            findings = _with_findings_of(request, findings)
        time = self._time.read(now)
        scope, id_ = IdScope.USER, incoming.header.id
        if id_ is None or not deduplicate:
            scope, id_ = IdScope.BROKER, (request.id if deduplicate else self._random_bytes(16)).hex()
        if self._salts_used == len(self._salts):
            self._salts, self._salts_used = self._random_bytes(COMMAND_SALT_BYTES * SALTS_PER_BATCH), 0
        start = self._salts_used
        self._salts_used = end = start + COMMAND_SALT_BYTES
        command = Command(
            draft.rule.kind,
            scope,
            id_,
            operation.user,
            bytes.fromhex(request.token)
            if request.auth_method in _TOKEN_AUTH_METHODS
            else request.auth_method,
            draft.target,
            message,
            time if incoming.timestamp is None else incoming.timestamp,
            incoming.sent,
            self._lamport.tick(),
            time,
            self._time.error_bound(now),
            self._salts[start:end],
            b"" if payload is None else payload.pack(),
            REVISION_OF_LEVEL[self.board.level],
            b"" if findings is NO_FINDINGS else findings.pack(),
        )
        if (
            len(message) > UNCHECKED_TEXT_MAX
            and draft.rule is not UPLOAD  # its text is only a list of hashes
            and command.revision >= Gate.REFUSED_TEXT_OMITTED
            and not self.board.would_execute(command, payload, request.auth_method, findings)
        ):
            # The command must still be replicated: it may be a retry, and a retry must get the same refusal.
            findings = attrs.evolve(findings, content=content_hash(command))
            command = attrs.evolve(command, message=_OMITTED_TEXT, findings=findings.pack())
        elif "@" in message:
            findings = _with_mentions(self.board, request, draft, findings)
            command = attrs.evolve(command, findings=b"" if findings is NO_FINDINGS else findings.pack())
        return Propose(encode(command))

    # Requests with several steps

    async def _run(self, request: Request, board: StateMachine, *, is_authenticated: bool) -> Result:
        if not is_authenticated:
            # Another server may have issued the token a moment ago.
            await CATCH_UP
            self._reauthenticate(request)
        operation = request.operation
        if isinstance(operation, Present):
            return self._announce_presence(request, operation, board)
        if isinstance(operation, ListBusiest):
            check_administrator(board, request)
            accounts = self.busiest().accounts
            return BusiestAccounts(tuple(one for one in accounts if not board.settings.is_erased(one.name)))
        if isinstance(operation, Download):
            return await download(request, operation)
        if isinstance(operation, Upload):
            user, auth, time = operation.user, request.auth_method, self._time.read(self.now())
            code = check_permission(board.settings, UPLOAD, user, auth, operation.file, time)
            return await upload(request, operation, self.command, self.now, seems_permitted=code is None)
        if isinstance(operation, Query):
            return await self._run_query(request, operation, board)
        assert isinstance(operation, Write)
        return await self._run_write(request, operation, board)

    async def _run_query(self, request: Request, query: Query, board: StateMachine) -> Result:
        request.time = self._time.read(self.now())
        if not isinstance(query, ListUpdates | ListChanges):
            return await Read(query)
        assert self.journal is not None
        if isinstance(query, ListUpdates):
            return await list_updates(request, query, board, self.journal)
        announce = partial(self._publisher.publish_presence, now=self.now())
        return await list_changes(request, query, board, self.journal, announce, lambda: self.now().monotonic)

    async def _run_write(self, request: Request, operation: Write, board: StateMachine) -> Result:
        if operation.user or request.auth_method is not AuthMethod.INVALID_TOKEN:  # else nobody is named
            request.finding = check_new_names(board, operation)
        if isinstance(operation, PasswordLogin):
            return await self._logins.log_in(request, operation, board)
        if isinstance(operation, LinkLogin):
            return await self._logins.use_link(request, operation, board)
        draft = operation.draft()
        if draft is None:
            return await self._run_push(request)
        findings = NO_FINDINGS
        if isinstance(operation, DeleteRecent):
            findings = await find_recent_posts(request, board, operation, self._time.read(self.now()))
        elif draft.rule.applies_to is POST:
            findings = await self._posts.inspect(request, draft)
        elif parent := _replied_seq(draft):
            findings = await inspect_reply(request, board, draft.target, parent)
        return await self.command(request, self.now(), draft, findings=findings)

    def _reauthenticate(self, request: Request) -> None:
        token, operation = request.incoming.token, request.operation
        assert token is not None
        if self._authenticate(request, token, self.now()):
            return
        assert self.board is not None
        belongs_to_another_user = (
            self.board.settings.token_owner(request.token, self._time.read(self.now())) is not None
        )
        if belongs_to_another_user or not isinstance(operation, Write):
            raise Refusal(Code.NOT_AUTHORIZED)
        # An earlier attempt may have taken effect while the token was valid. The state machine then repeats
        # its result, and refuses anything else.
        request.auth_method = AuthMethod.INVALID_TOKEN

    def _announce_presence(self, request: Request, operation: Present, board: StateMachine) -> Result:
        now = self.now()
        code = check_permission(board.settings, LOGIN, operation.user, request.auth_method, "", now.wall)
        if code is not None:
            raise Refusal(code)
        if refusal := check_shown_name(board, operation.user):
            raise refusal
        self._publisher.publish_presence(operation.user, now)
        return Noted()

    async def _run_push(self, request: Request) -> Result:
        if isinstance(request.operation, SubscribePush):
            return await self._subscribe(request, request.operation)
        result = None if self.push is None else await self.push(request)
        if result is None:
            raise Refusal(Code.UNKNOWN_OPERATION)
        return result

    async def _subscribe(self, request: Request, operation: SubscribePush) -> Result:
        if request.auth_method not in (AuthMethod.TOKEN, AuthMethod.INVALID_TOKEN) or not operation.user:
            raise Refusal(Code.NOT_AUTHORIZED)
        if self.push is not None:
            await self.push(request)
        subscription, stored = operation.subscription, None
        if subscription is not None:
            stored = [*attrs.astuple(subscription), operation.page, operation.language]
        return await self.command(
            request, self.now(), draft_change(PUSH, operation.user, request.token, stored)
        )


def _replied_seq(draft: Draft) -> int:
    """Return the channel's post that a command replies to, or 0."""
    return getattr(draft.payload, "reply", 0) if draft.rule is PUBLISH else 0


def _needs_reads(draft: Draft) -> bool:
    """Return whether the server must read posts before it proposes a command."""
    if draft.payload is None:
        return False
    return draft.rule.applies_to is POST or draft.rule is DELETE_RECENT or _replied_seq(draft) > 0


def _with_mentions(board: StateMachine, request: Request, draft: Draft, findings: Findings) -> Findings:
    """Add whom a command's text mentions, if it is for a channel.

    A stranger's command will be refused, so its text gets no processor time.
    """
    auth = request.auth_method
    is_stranger = auth is AuthMethod.INVALID_TOKEN or (
        auth is AuthMethod.UNAUTHENTICATED and board.settings.policy != OPEN
    )
    if is_stranger or draft.rule not in (PUBLISH, EDIT) or stream_kind_of(draft.payload) is StreamKind.INBOX:
        return findings
    found = find_mentions(draft.message, board.names)
    return attrs.evolve(findings, mentions=found.stored, mentions_all=found.everyone)


def _with_findings_of(request: Request, findings: Findings) -> Findings:
    """Add what the checks of a request's token and names have found."""
    if request.finding is not None:
        findings = attrs.evolve(findings, refusal=request.finding.word, field=request.finding.field or "")
    if request.auth_method is AuthMethod.INVALID_TOKEN:
        return attrs.evolve(findings, rejected_token=bytes.fromhex(request.token))
    if request.auth_method is AuthMethod.TOKEN and isinstance(request.operation, PublishByWebhook):
        return attrs.evolve(findings, is_hook=True)
    sent = request.incoming.request
    if sent is not request.operation and isinstance(sent, Write) and (draft := sent.draft()) is not None:
        payload = b"" if draft.payload is None else draft.payload.pack()
        content = hash_request(draft.rule.kind, "", draft.target, draft.message, payload)
        return attrs.evolve(findings, anonymous_content=content)
    return findings
