"""Log order: every call has its place in the log; the log is replayed, and every answer compared.

For whoever can look inside.  A write's place is the first one of its id in the log; a read's is the last operation
that the server had applied when it answered, to memory for listings, to the tables for pages.  A write that timed out
counts if it is in the log.
"""

from collections.abc import Iterable, Sequence
from typing import Final

import attrs

from bulletin.core.board.commands import (
    Change,
    Command,
    Entrance,
    Kind,
    OperationId,
    Proof,
    secret_hash,
    token_id,
)
from bulletin.core.board.history import Page
from bulletin.core.errors import Code, Refusal
from bulletin.core.log.interface import index_of
from bulletin.core.wire.replies import (
    Amended,
    ChannelCreated,
    LoggedIn,
    Noted,
    PieceStored,
    Posted,
    PublishedPage,
    Result,
    WebhookCreated,
)
from bulletin.core.wire.requests import (
    Amend,
    Enter,
    History,
    Query,
    React,
    ReadLevel,
    Write,
)
from bulletin.linearizability import anomaly
from bulletin.linearizability.accounts import proof_of
from bulletin.linearizability.anomaly import Anomaly, worst_first
from bulletin.linearizability.board_model import Asked, BoardModel, Made, asked, asked_by
from bulletin.linearizability.real_time import NEVER, Effect, out_of_time

BOARD: Final = "board"


@attrs.frozen
class WriteCall:
    """A write, all sendings of one id together.

    :param operation: its id.
    :param request: what was asked.
    :param invoked: when it was sent first, in seconds of one monotonic clock.
    :param returned: when its answer came; infinity where none did.
    :param answer: as the client took it, or None.
    :param proofs: how the sendings proved the user's name.
    """

    operation: OperationId
    request: Write
    invoked: float
    returned: float = NEVER
    answer: Result | Refusal | None = None
    proofs: frozenset[Proof] = frozenset({Proof.OPEN})


@attrs.frozen
class ReadCall:
    """A read that was answered; what was not has no effect, and needs no place here.

    :param query: what was asked.
    :param invoked: when it was sent; when its answer came: ``returned``.
    :param answer: as the client took it.
    :param position: of the last operation that the answer reflects; 0: none.  An empty local page may be of a place
        where its stream is still to begin: whether there is such a stream is looked up in memory, before the page is read
        from tables that may not have come as far, and a local read waits for nothing.  The same goes for the right to read.
    :param reader: who asked, if that is proven.
    :param token: by what, or empty.
    """

    query: Query
    invoked: float
    returned: float
    answer: Result | Refusal
    position: int
    reader: str = ""
    token: str = ""


_STATE_CODES: Final = {
    Code.NO_SUCH_CHANNEL,
    Code.NO_SUCH_USER,
    Code.NO_SUCH_FILE,
    Code.NO_SUCH_WEBHOOK,
    Code.NO_SPACE,
    Code.NAME_IN_USE,
    Code.FULL,
    Code.ID_REUSED,
}
"""Refusals of writes that only the replicated state can give: they are answers from a place in the log."""

_RIGHTS_CODES: Final = {Code.NOT_AUTHORIZED, Code.FORBIDDEN}
_READ_CODES: Final = _STATE_CODES | _RIGHTS_CODES
"""The same for reads."""


def check_log_order(
    log: Sequence[tuple[int, Command]],
    writes: Iterable[WriteCall],
    reads: Iterable[ReadCall],
    *,
    users_max: int,
    channels_max: int,
) -> list[Anomaly]:
    """Every broken promise of a board, given its log.

    :param log: position and command of each operation, in order, repetitions included; from the very first.
    :param writes: all that were sent.
    :param reads: those that were answered.  Local ones are compared with the state at their position, but may be late.
    :param users_max: users at most, as the founding document has it.
    :param channels_max: channels at most.
    """
    changes = (Change.unpack(command.detail) for _, command in log if command.kind is Kind.SET)
    deleted = {change.whose for change in changes if change.what == "removido"}
    replay = _Replay(BoardModel(users_max, channels_max, deleted))
    reads_left = sorted(reads, key=lambda read: read.position)
    at = 0
    for position, command in log:
        while at < len(reads_left) and reads_left[at].position < position:
            replay.read(reads_left[at])
            at += 1
        replay.apply(position, command)
    for read in reads_left[at:]:
        replay.read(read)
    for write in writes:
        replay.judge(write)
    return worst_first(replay.end())


@attrs.define(eq=False)
class _Replay:
    """The walk along the log, and what it found."""

    model: BoardModel
    _found: list[Anomaly] = attrs.field(init=False, factory=list)
    _effects: list[Effect] = attrs.field(init=False, factory=list)
    _made: dict[tuple[OperationId, Asked], tuple[int, Made, Proof]] = attrs.field(init=False, factory=dict)
    _tokens: dict[str, tuple[int, Made, str]] = attrs.field(init=False, factory=dict)
    """Logins with a password, by the ids of the tokens.  All tries of one give the same token: the first that succeeds counts."""
    _entered: set[str] = attrs.field(init=False, factory=set)
    _called: set[tuple[OperationId, Asked]] = attrs.field(init=False, factory=set)
    _last: int = attrs.field(init=False, default=0)
    _early: list[ReadCall] = attrs.field(init=False, factory=list)

    def apply(self, position: int, command: Command) -> None:
        if position <= self._last:
            self._note(anomaly.Kind.NONMONOTONIC, f"the log has position {position} after {self._last}")
        self._last = position
        made = self.model.apply(command)
        if command.kind is Kind.LOGIN and command.detail:
            token = Entrance.unpack(command.detail).token
            if token not in self._tokens or self._tokens[token][1].refused is not None:
                self._tokens[token] = position, made, command.user
        else:
            self._made.setdefault((command.operation, asked(command)), (position, made, proof_of(command)))
        early, self._early = self._early, []
        for call in early:
            if self._missing(call) is None:
                what = f"a {type(call.query).__name__} read at {call.position}"
                self._effects.append(Effect(what, call.invoked, call.returned, position))
            else:
                self._early.append(call)

    def read(self, call: ReadCall) -> None:
        """Compare a read's answer with the state that it reflects."""
        local = call.query.level is ReadLevel.LOCAL
        missing = self._missing(call)
        allowed_later = missing in _RIGHTS_CODES and not isinstance(call.answer, Refusal)
        if allowed_later or (local and _shows_nothing(call.answer) and missing is not None):
            self._early.append(call)
        else:
            self._judge_read(call, self._last)

    def _missing(self, call: ReadCall) -> Code | None:
        """The refusal that a read gets here, or None."""
        accounts, token = self.model.accounts, token_id(call.token)
        is_valid = accounts.get("ficha", call.reader, token) and not accounts.is_legacy_token(
            call.reader, token
        )
        return (
            Code.NOT_AUTHORIZED
            if call.token and not is_valid
            else self.model.missing(call.query, call.reader)
        )

    def _judge_read(self, call: ReadCall, after: int) -> None:
        """Hold it against the state of the moment.

        :param after: the last operation that it reflects: entries without any make no difference between two places.
        """
        what = f"a {type(call.query).__name__} read at {call.position}"
        missing = self._missing(call)
        if isinstance(call.answer, Refusal):
            if call.answer.code is not missing and call.answer.code in _READ_CODES:
                self._note(anomaly.Kind.WRONG_ANSWER, f"{what} was refused as {call.answer.word}")
            if call.answer.code not in _READ_CODES:
                return  # Refused for itself: it saw nothing.
        elif missing is not None:
            self._note(anomaly.Kind.WRONG_ANSWER, f"{what} was answered, where {missing.value.code} is due")
        else:
            wrong = self.model.disagrees(call.query, call.answer, call.reader)
            if wrong is not None:
                where = call.query.query.stream if isinstance(call.query, History) else BOARD
                self._found.append(Anomaly(anomaly.Kind.WRONG_ANSWER, where, f"{what}: {wrong}"))
        # A local read may be late, yet nothing can be seen before it was asked for.
        before = None if call.query.level is ReadLevel.LOCAL else after + 1
        self._effects.append(Effect(what, call.invoked, call.returned, after, before))

    def judge(self, call: WriteCall) -> None:
        """Compare a write's answer with what its operation came to."""
        what = f"{type(call.request).__name__} {call.operation.id}"
        if isinstance(call.request, Enter):
            self._judge_login(call, call.request, what)
            return
        key = call.operation, asked_by(call.request)
        self._called.add(key)
        done = self._made.get(key)
        answer = call.answer
        if done is None:
            if answer is None or (isinstance(answer, Refusal) and not _from_the_log(call.request, answer)):
                return
            word = f"refused as {answer.word}" if isinstance(answer, Refusal) else "acknowledged"
            self._note(anomaly.Kind.LOST_WRITE, f"{what} was {word}, and is not in the log")
            return
        position, made, proof = done
        if proof not in call.proofs and not (proof is Proof.ENDED and Proof.TOKEN in call.proofs):
            self._note(
                anomaly.Kind.INVENTED_WRITE,
                f"{what} at {position} has a proof that its client did not send: {proof}",
            )
        returned = call.returned if answer is not None else NEVER
        if isinstance(answer, Refusal):
            of_log = _from_the_log(call.request, answer)
            # One sending may have looked for the post before it or its stream was there, and another one later.
            missing = answer.code in {Code.NO_SUCH_POST, Code.NO_SUCH_CHANNEL, Code.NO_SUCH_USER}
            early = isinstance(call.request, Amend | React) and missing
            wrong = answer.code is not made.refused and not early
            if answer.definite and wrong and (of_log or not made.refused):
                kind = anomaly.Kind.WRONG_ANSWER if made.refused else anomaly.Kind.REFUSED_WRITE
                self._note(kind, f"{what} was refused as {answer.word}, and is in the log at {position}")
            if answer.code is not made.refused or not of_log:
                returned = NEVER  # Another sending may have been refused so before this one came to the log.
        elif answer is not None:
            self._judge_success(call.request, answer, (position, made, proof), call.operation.id)
        self._effects.append(Effect(f"{what} at {position}", call.invoked, returned, position, writes=True))

    def _judge_success(self, request: Write, answer: Result, done: tuple[int, Made, Proof], id_: str) -> None:
        position, made, proof = done
        wrong = _wrong(answer, made, position, id_)
        secret = request.secret if isinstance(request, Amend) and proof is Proof.OPEN else None
        if secret is not None and secret_hash(secret.encode()) != made.secret:
            wrong = "it came without the post's secret"
        if wrong is not None:
            what = f"{type(request).__name__} {id_} at {position}"
            self._note(anomaly.Kind.WRONG_ANSWER, f"{what}: {wrong}")

    def _judge_login(self, call: WriteCall, request: Enter, what: str) -> None:
        """A login with a password is found by its token: each of its tries has an id of its own."""
        self._entered.add(request.user)
        if not isinstance(call.answer, LoggedIn):
            return
        position, made, user = self._tokens.get(token_id(call.answer.token), (0, Made(), ""))
        if user != request.user or made.refused is not None:
            self._note(
                anomaly.Kind.LOST_WRITE, f"{what} was acknowledged with a token that the log does not give"
            )
        else:
            at = f"{what} at {position}"
            self._effects.append(Effect(at, call.invoked, call.returned, position, writes=True))

    def end(self) -> list[Anomaly]:
        for call in self._early:
            self._judge_read(call, call.position)
        for position, _, user in self._tokens.values():
            if user not in self._entered:
                self._note(anomaly.Kind.INVENTED_WRITE, f"nobody asked for the login of {user} at {position}")
        for key, (position, _, _) in self._made.items():
            if key not in self._called and not _by_a_server(key[1]):
                what = f"id {key[0].id} is in the log at {position}, and nobody sent it"
                self._note(anomaly.Kind.INVENTED_WRITE, what)
        return self._found + out_of_time(BOARD, self._effects)

    def _note(self, kind: anomaly.Kind, what: str) -> None:
        self._found.append(Anomaly(kind, BOARD, what))


def _by_a_server(command: Asked) -> bool:
    """Whether servers ask for it themselves."""
    return isinstance(command[-1], Change) and command[-1].what == "apagado_ate"


def _shows_nothing(answer: Result | Refusal) -> bool:
    return isinstance(answer, Page | PublishedPage) and not answer.posts and not answer.more


def _from_the_log(request: Write, refusal: Refusal) -> bool:
    """Before a post is changed, it is read; that may be refused, too."""
    return refusal.code in _STATE_CODES and not isinstance(request, Amend | React)


def _wrong(answer: Result, made: Made, position: int, id_: str) -> str | None:
    """What is wrong with the answer of success to a write, or None."""
    if made.refused is not None:
        return f"it was acknowledged, where {made.refused.value.code} is due"
    match answer:
        case LoggedIn(existing) | ChannelCreated(existing) if not made.seq:
            return None if existing is made.existing else f"it was told existing={existing}"
        case PieceStored(seq) | Amended(seq) if made.seq:
            return None if seq == made.seq else f"it was told seq {seq}, where {made.seq} is due"
        case Noted() | WebhookCreated() if not made.seq:
            return None
        case Posted(given, seq, receipt) if made.seq:
            told = (given, seq, receipt.index)
            due = (id_, made.seq, index_of(position))
            return None if told == due else f"it was told id, seq and index {told}, where {due} are due"
    return f"a {type(answer).__name__} is no answer to it"
