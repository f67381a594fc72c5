"""What a server does with a request, from its bytes to its answer.

A plain write has one step: :meth:`Requests.begin` checks it and makes its command, whose result is the answer.
A request that needs several steps is a coroutine::

    async def _amend(self, request, asked):
        page = await Read(…)              who wrote the post?
        return await Propose(…)

The server carries out each step, and gives its result to :meth:`Requests.go_on`.  Nothing here blocks, or uses sockets, disks or the log.
"""

from collections.abc import Callable
from typing import Any, Final

import attrs

from bulletin.core.board.commands import (
    REVISION,
    SALT_BYTES as COMMAND_SALT_BYTES,
    Amendment,
    Change,
    Command,
    Detail,
    Extras,
    Kind,
    Piece,
    Proof,
    Reaction,
    Scope,
    WebhookChange,
    encode,
    invite_hash,
    secret_hash,
    token_id,
)
from bulletin.core.board.history import Page, PageQuery
from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.permissions import may_read, refusal
from bulletin.core.board.settings import INVITE, RULES, TITLE, Place
from bulletin.core.board.state_machine import Board
from bulletin.core.clocks import CorrectedClock, Instant, LamportClock
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.server.login import PasswordLogins
from bulletin.core.server.passwords import (
    SALT_BYTES,
    prepared,
)
from bulletin.core.server.publisher import Publisher
from bulletin.core.server.similar_names import misspelt
from bulletin.core.server.steps import CATCH_UP, Propose, Read, Request, Step
from bulletin.core.wire import broker as wire
from bulletin.core.wire.replies import Noted, Result, refuse, write
from bulletin.core.wire.requests import (
    Amend,
    CancelUpload,
    CreateChannel,
    CreateWebhook,
    Enter,
    History,
    Login,
    Present,
    Publish,
    PublishByWebhook,
    Query,
    React,
    ReadLevel,
    RevokeWebhook,
    Send,
    Set,
    Upload,
    Write,
    read,
)

REQUEST_SECONDS: Final = 3.0
"""How long a request may take at one server; less if the broker has less time left."""

MARGIN_SECONDS: Final = 0.1
"""The broker answers by itself at its deadline, so a server answers this much earlier."""

OWNED_SECONDS: Final = 600.0
"""For how long a post can be changed with its secret instead of a password."""

SALTS_AT_ONCE: Final = 64
"""Salts drawn from the generator in one call: the system's generator costs a system call each time."""

_LATER: Final = frozenset((Code.TIMED_OUT, Code.NO_LEADER, Code.NO_SERVERS))
"""Refusals that the client may be spared if another server gets the request."""

_BY_TOKEN: Final = (Proof.TOKEN, Proof.WEBHOOK)


@attrs.define
class Counts:
    """How requests ended since the start.

    :param refused: answers of error, by their code's word.
    :param later: handed back for another server, by the code's word.
    """

    succeeded: int = 0
    refused: dict[str, int] = attrs.Factory(dict)
    later: dict[str, int] = attrs.Factory(dict)


class Requests:
    """Decides what each request needs, and writes the replies.

    :param lamport: this server's logical clock.
    :param time: its physical one.
    :param now: tells the time at which a step begins.
    :param random_bytes: gives a number of random bytes: unpredictable ones, or those of a seed in a simulation.
    """

    def __init__(
        self,
        lamport: LamportClock,
        time: CorrectedClock,
        now: Callable[[], Instant],
        random_bytes: Callable[[int], bytes],
        publisher: Publisher,
    ) -> None:
        self._lamport = lamport
        self._time = time
        self.now = now
        self._random_bytes = random_bytes
        self._publisher = publisher
        self.board: Board | None = None
        """Set as soon as there is one."""
        self.counts = Counts()
        self._logins = PasswordLogins(time, now, random_bytes(SALT_BYTES), self.command)
        self._salts = b""
        self._salts_used = 0

    # The way of every request

    def open(self, sent: wire.Request, now: Instant) -> Request:
        """Decode a request.  This never fails: for bad bytes, the result has a refusal."""
        incoming = read(sent.body)
        left = min(REQUEST_SECONDS, sent.milliseconds_left / 1000.0 - MARGIN_SECONDS)
        return Request(sent.id, sent.attempt, now.monotonic + left, incoming, incoming.request)

    def begin(self, request: Request, now: Instant) -> Step[Any] | Result | Refusal:
        """The first step of a request; or its answer, if it needs none."""
        asked, incoming, board = request.asked, request.incoming, self.board
        if isinstance(asked, Refusal):
            return asked
        self._lamport.receive(incoming.clock)
        if board is None:
            return request.refusal(Code.NO_SERVERS)
        if incoming.token is None and isinstance(asked, PublishByWebhook):
            return Refusal(Code.NOT_AUTHORIZED)
        known = (
            incoming.token is None or isinstance(asked, Enter) or self._prove(request, incoming.token, now)
        )
        if known and type(asked) in _PLAIN:
            assert isinstance(asked, Write)
            return misspelt(board, asked) or self._plain(request, now)
        request.steps = self._run(request, board, known=known)
        return self.go_on(request, None)

    def go_on(self, request: Request, result: Any) -> Step[Any] | Result | Refusal:
        """The next step of a request, whose last one had this result; or its answer."""
        steps = request.steps
        if steps is None:
            return result  # type: ignore[no-any-return]
        try:
            return steps.throw(result) if isinstance(result, Refusal) else steps.send(result)
        except StopIteration as ended:
            return ended.value  # type: ignore[no-any-return]
        except Refusal as refused:
            return refused.as_value()

    def reply(self, request: Request, result: Result | Refusal, now: Instant) -> wire.Reply:
        """The reply for the broker.

        ``LATER`` asks it to try another server; if there is none, the client gets the refusal.  An operation takes effect once, however
        many servers propose it.
        """
        heading, counts = request.incoming.heading, self.counts
        clock, timestamp = self._lamport.tick(), self._time.read(now)
        if not isinstance(result, Refusal):
            counts.succeeded += 1
            ended, body = wire.SUCCESS, write(heading, result, clock, timestamp)
        else:
            is_later = result.code in _LATER
            ended, counted = (wire.LATER, counts.later) if is_later else (wire.REFUSAL, counts.refused)
            counted[result.word] = counted.get(result.word, 0) + 1
            body = refuse(heading, self._explained(request, result), clock, timestamp)
        return wire.Reply(request.id, request.attempt, ended, body)

    def _explained(self, request: Request, refused: Refusal) -> Refusal:
        """A refusal with as much about a channel as the caller may know."""
        if self.board is None:
            return refused
        settings = self.board.settings
        proof = Proof.OPEN if request.proof is Proof.ENDED else request.proof

        def is_readable(channel: str) -> bool:
            return may_read(settings, request.user, proof, StreamKind.CHANNEL, channel)

        similar = refused.similar
        if similar is not None and settings.get(TITLE, similar) is not None and not is_readable(similar):
            return attrs.evolve(
                refused, similar=None
            )  # it could tell which private channel has a guessed title
        match request.asked:
            case Publish(channel=channel) | Amend(stream=channel) | React(stream=channel):
                if refused.code is Code.FORBIDDEN and settings.archived(channel) and is_readable(channel):
                    return attrs.evolve(refused, reason=Reason.ARCHIVED)
        return refused

    def _prove(self, request: Request, token: str, now: Instant) -> bool:
        """Look up the owner of a token.  False: it has none, the request names another user, or the token is not for this operation."""
        assert self.board is not None
        settings, asked = self.board.settings, request.asked
        request.token = token_id(token)
        if isinstance(asked, PublishByWebhook):
            if settings.webhook_name(asked.channel, request.token) == asked.user:
                request.proof = Proof.WEBHOOK
                return True
        elif settings.legacy_webhook_user(request.token) is not None:
            # A token's device never changes, so this needs no second check when the command is applied.
            return False
        holder = settings.holder(request.token, self._time.read(now))
        if holder is None or getattr(asked, "user", "") not in ("", holder):
            return False
        request.user, request.proof = holder, Proof.TOKEN
        if isinstance(asked, CreateChannel | Set | CreateWebhook | RevokeWebhook) and not asked.user:
            request.asked = attrs.evolve(asked, user=holder)
        return True

    def _plain(self, request: Request, now: Instant) -> Propose:
        kind, target, message, detail = _PLAIN[type(request.asked)](request.asked)
        return self.command(request, now, kind, target, message, detail)

    def command(
        self,
        request: Request,
        now: Instant,
        kind: Kind,
        target: str = "",
        message: str = "",
        detail: Detail | None = None,
        *,
        repeats: bool = True,
    ) -> Propose:
        """The log's command for a write.

        :param repeats: whether the request may be a repetition.  The command then has the request's id, by which the board knows it again.
        """
        incoming, asked = request.incoming, request.asked
        assert isinstance(asked, Write)
        time = self._time.read(now)
        scope, id_ = Scope.USER, incoming.heading.id
        if id_ is None or not repeats:
            scope, id_ = Scope.BROKER, (request.id if repeats else self._random_bytes(16)).hex()
        if self._salts_used == len(self._salts):
            self._salts, self._salts_used = self._random_bytes(COMMAND_SALT_BYTES * SALTS_AT_ONCE), 0
        begin = self._salts_used
        self._salts_used = end = begin + COMMAND_SALT_BYTES
        return Propose(
            encode(
                Command(
                    kind,
                    scope,
                    id_,
                    asked.user,
                    bytes.fromhex(request.token) if request.proof in _BY_TOKEN else request.proof,
                    target,
                    message,
                    time if incoming.timestamp is None else incoming.timestamp,
                    incoming.sent,
                    self._lamport.tick(),
                    time,
                    self._time.bound(now),
                    self._salts[begin:end],
                    b"" if detail is None else detail.pack(),
                    0 if detail is None else REVISION,
                )
            )
        )

    # What needs several steps

    async def _run(self, request: Request, board: Board, *, known: bool) -> Result:
        if not known:
            # Another server may have issued the token a moment ago.
            await CATCH_UP
            self._prove_again(request)
        asked = request.asked
        if isinstance(asked, Present):
            return self._present(request, asked, board)
        if isinstance(asked, Query):
            return await Read(asked)
        assert isinstance(asked, Write)
        refused = misspelt(board, asked)
        if refused is not None:
            raise refused
        if isinstance(asked, Enter):
            return await self._logins.log_in(request, asked, board)
        if isinstance(asked, Amend | React):
            return await self._amend(request, asked, board)
        return await self._plain(request, self.now())

    def _prove_again(self, request: Request) -> None:
        token, asked = request.incoming.token, request.asked
        assert token is not None
        if self._prove(request, token, self.now()):
            return
        assert self.board is not None
        is_of_another = self.board.settings.holder(request.token, self._time.read(self.now())) is not None
        if is_of_another or not isinstance(asked, Write) or not asked.user:
            raise Refusal(Code.NOT_AUTHORIZED)
        # An earlier attempt may have taken effect while the token was valid.  The board then repeats its answer, and refuses all others.
        request.proof = Proof.ENDED

    def _present(self, request: Request, asked: Present, board: Board) -> Result:
        now = self.now()
        code = refusal(board.settings, Kind.LOGIN, asked.user, request.proof, "", now.wall)
        if code is not None:
            raise Refusal(code)
        self._publisher.present(asked.user, now)
        return Noted()

    async def _amend(self, request: Request, asked: Amend | React, board: Board) -> Result:
        """Edit or delete a post, or react to it.  Only the tables know its author, and whether it still exists."""
        kind = StreamKind.INBOX if asked.inbox else StreamKind.CHANNEL
        query = PageQuery(kind, asked.stream, None, asked.seq - 1, None, 1)
        id_ = request.incoming.heading.id
        try:
            page = await Read(History(ReadLevel.LINEARIZABLE, query), trusted=True)
        except Refusal as refused:
            if refused.retry_after is not None:
                # An earlier sending of the same change may have reached the log through another server.
                raise request.refusal(refused.code) from None
            if id_ is not None and board.remembers(
                asked.user, id_
            ):  # the channel was deleted after the change
                raise attrs.evolve(refused, definite=False) from None
            raise
        assert isinstance(page, Page)
        post = next((post for post in page.posts if post.seq == asked.seq), None)
        # A deleted post can be deleted again.  It can't be edited, but an earlier attempt of the same edit may have come before that.
        is_deletion = isinstance(asked, Amend) and not asked.message
        is_known = id_ is not None and board.remembers(asked.user, id_)
        if post is None or (post.deleted and not (is_deletion or is_known)):
            raise Refusal(Code.NO_SUCH_POST, "seq", definite=not is_known)
        now = self.now()
        if isinstance(asked, React):
            reaction = Reaction(asked.inbox, asked.seq, asked.emoji, asked.removes)
            return await self.command(request, now, Kind.REACT, asked.stream, "", reaction)
        has_secret = secret_hash(asked.secret.encode()) == post.secret
        is_owned = has_secret and self._time.read(now) - post.received <= OWNED_SECONDS
        # A user who registers the name of a revoked webhook is not the author of its posts.
        author = "" if post.proof == Proof.WEBHOOK and post.user == asked.user else post.user
        amendment = Amendment(asked.inbox, asked.seq, author, is_owned)
        return await self.command(request, now, Kind.AMEND, asked.stream, asked.message, amendment)


def _change_of(asked: Set) -> Change:
    value = asked.value
    if asked.what == INVITE and isinstance(value, str):
        value = invite_hash(prepared(value))
    match RULES[asked.what].place:
        case Place.OWN:
            return Change(asked.what, asked.user, asked.which, value)
        case Place.USER:
            return Change(asked.what, asked.which, "", value)
    return Change(asked.what, asked.channel, asked.which, value)


def _extras_of(asked: Publish | Send) -> Extras | None:
    if not (asked.secret or asked.reply or asked.files):
        return None
    secret = secret_hash(asked.secret.encode()) if asked.secret else b""
    files = tuple([file.id, file.name, file.type, file.width, file.height] for file in asked.files)
    return Extras(asked.reply, secret, files)


_PLAIN: Final[dict[type, Callable[[Any], tuple[Kind, str, str, Detail | None]]]] = {
    Publish: lambda asked: (Kind.PUBLISH, asked.channel, asked.message, _extras_of(asked)),
    Send: lambda asked: (Kind.SEND, asked.receiver, asked.message, _extras_of(asked)),
    Login: lambda _: (Kind.LOGIN, "", "", None),
    CreateChannel: lambda asked: (Kind.CREATE_CHANNEL, asked.channel, "", None),
    Set: lambda asked: (Kind.SET, "", "", _change_of(asked)),
    Upload: lambda asked: (
        Kind.UPLOAD,
        asked.file,
        asked.data,
        Piece(asked.number, asked.size),
    ),
    CancelUpload: lambda asked: (Kind.CANCEL_UPLOAD, asked.file, "", None),
    PublishByWebhook: lambda asked: (Kind.PUBLISH, asked.channel, asked.message, None),
    CreateWebhook: lambda asked: (
        Kind.WEBHOOK,
        asked.channel,
        "",
        WebhookChange(token_id(asked.key), asked.name),
    ),
    RevokeWebhook: lambda asked: (Kind.WEBHOOK, asked.channel, "", WebhookChange(asked.webhook)),
}
"""Writes that need one step: kind, target, text and detail of the command."""
