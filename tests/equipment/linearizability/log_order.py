"""White-box checker: replays the committed log on the model, and compares every reply with it.

A write takes effect at the first log position at which it is accepted. A read takes effect after the last operation that
its server had applied when it replied: in memory for listings, and in the tables for pages. A write that
timed out counts if it is in the log. A page's polls and resolutions are added from memory, so they may reflect a later position.
"""

from collections.abc import Iterable, Sequence
from typing import Final

import attrs

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod, Command, Findings, OperationId, secret_hash, token_id
from bulletin.core.board.dedup import content_hash
from bulletin.core.board.handlers.accounts import NewToken
from bulletin.core.board.handlers.sso import IdentityLogin
from bulletin.core.board.reading.history import HistoryPage
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.errors import Code, Refusal
from bulletin.core.log.interface import index_of
from bulletin.core.operations.anonymous import AskerRevealed
from bulletin.core.operations.basics import EditPost, History, PasswordLogin, React
from bulletin.core.operations.channels import PinPost
from bulletin.core.operations.later_replies import Scheduled
from bulletin.core.operations.people import DeleteRecent, LinkLogin
from bulletin.core.operations.people_replies import GroupOpened, LinkCreated, PostsDeleted
from bulletin.core.operations.polls import ClosePoll
from bulletin.core.operations.replies import (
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
from bulletin.core.operations.reports import Reported, ReportPost
from bulletin.core.operations.space_replies import RolesChanged, SpaceChannelAdded, SpaceEntered
from bulletin.core.operations.sso import SsoLogin, SsoResult
from bulletin.core.operations.table import Query, ReadLevel, Write
from bulletin.core.operations.threads import FollowThread, ResolveThread
from bulletin.core.operations.webhooks import CreateWebhook, PublishByWebhook
from tests.equipment.linearizability import anomaly
from tests.equipment.linearizability.account_model import auth_method_of
from tests.equipment.linearizability.anomaly import Anomaly, worst_first
from tests.equipment.linearizability.board_model import BoardModel, WriteOutcome
from tests.equipment.linearizability.command_kinds import CommandKind
from tests.equipment.linearizability.real_time import NEVER, Effect, check_real_time
from tests.equipment.linearizability.request_content import (
    RequestContent,
    content_of_command,
    content_of_request,
)
from tests.equipment.linearizability.retry_model import findings_of
from tests.equipment.linearizability.thread_model import Marks, Place

BOARD: Final = "board"

type Attempt = tuple[int, WriteOutcome, AuthMethod]
"""The position of a command in the log, its outcome in the model, and how it was authenticated."""


@attrs.frozen
class WriteCall:
    """A write, with all attempts under one id combined.

    :param operation: the operation id.
    :param request: the request that was sent.
    :param invoked: the time of the first attempt, on one monotonic clock.
    :param returned: when the reply arrived, or infinity if none did.
    :param answer: the reply as the client decoded it, or None.
    :param auth_methods: the ways in which the attempts authenticated the user.
    """

    operation: OperationId
    request: Write
    invoked: float
    returned: float = NEVER
    answer: Result | Refusal | None = None
    auth_methods: frozenset[AuthMethod] = frozenset({AuthMethod.UNAUTHENTICATED})


@attrs.frozen
class ReadCall:
    """A read that got a reply. Unanswered reads have no effect, and are not recorded.

    :param query: the request that was sent.
    :param invoked: when the request was sent.
    :param returned: when the reply arrived.
    :param answer: the reply as the client decoded it.
    :param position: the position of the last operation that the reply reflects, or 0. An empty local page may
        reflect a position before its stream existed: the stream is looked up in memory, the page is read from
        tables that may lag, and a local read does not wait for them. The same holds for read permission.
    :param reader: the authenticated user, or an empty string.
    :param token: the token that was sent, or an empty string.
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
"""Error codes that only the state machine produces, so a write refused with one must be in the log."""

_ABOUT_A_POST: Final = (EditPost, React, PinPost, FollowThread, ResolveThread, ReportPost, ClosePoll)
"""The writes for which the server first reads a post, and which it refuses if that is missing."""

_PERMISSION_CODES: Final = {Code.NOT_AUTHORIZED, Code.FORBIDDEN}
_READ_CODES: Final = _STATE_CODES | _PERMISSION_CODES
"""The error codes of a read that follow from the replicated state, and so can be checked on the model."""


def check_log_order(
    log: Sequence[tuple[int, Command]],
    writes: Sequence[WriteCall],
    reads: Iterable[ReadCall],
    *,
    users_max: int,
    channels_max: int,
) -> list[Anomaly]:
    """Return all anomalies in a history, given the committed log.

    :param log: the position and command of every operation from the first on, including duplicates.
    :param writes: all writes that were sent.
    :param reads: the reads that got a reply. Local reads must match the state at their position, but may be
        stale.
    :param users_max: the maximum number of users, from the bootstrap document.
    :param channels_max: the maximum number of channels.
    """
    changes = (SettingChange.unpack(command.payload) for _, command in log if command.kind == CommandKind.SET)
    deleted = {change.subject for change in changes if change.setting == "removido"}
    deleted |= {command.target for _, command in log if command.kind == CommandKind.DELETE_BATCH}
    replay = _Replay(BoardModel(users_max, channels_max, deleted))
    reads_left = sorted(reads, key=lambda read_call: read_call.position)
    at = 0
    for position, command in log:
        while at < len(reads_left) and reads_left[at].position < position:
            replay.check_read(reads_left[at])
            at += 1
        replay.apply(position, with_text(command, writes))
    for read_call in reads_left[at:]:
        replay.check_read(read_call)
    for write in writes:
        replay.check_write(write, writes)
    return worst_first(replay.finish())


def with_text(command: Command, writes: Sequence[WriteCall]) -> Command:
    """Restore the text that a server has left out of a command, because it expected a refusal or a retry."""
    if not (content := findings_of(command).content):
        return command
    drafts = (write.request.draft() for write in writes if write.operation.id == command.id)
    candidates = (attrs.evolve(command, message=draft.message) for draft in drafts if draft is not None)
    return next((each for each in candidates if content_hash(each) == content), command)


@attrs.define(eq=False)
class _Replay:
    """The state of a log replay, and the anomalies found so far."""

    model: BoardModel
    _anomalies: list[Anomaly] = attrs.field(init=False, factory=list)
    _effects: list[Effect] = attrs.field(init=False, factory=list)
    _outcomes: dict[tuple[OperationId, RequestContent], list[Attempt]] = attrs.field(init=False, factory=dict)
    """The attempts of each write. Their outcomes differ if their tokens do, or if a refusal was not remembered."""
    _tokens: dict[str, tuple[int, WriteOutcome, str]] = attrs.field(init=False, factory=dict)
    """Maps a token id to the log position, outcome and user of the first successful login with that token.

    All attempts of one password login share a token.
    """
    _hidden_misses: set[tuple[OperationId, RequestContent]] = attrs.field(init=False, factory=set)
    """The writes with an attempt that found no post, and was refused as forbidden so as not to reveal that."""
    _was_invite_only: bool = attrs.field(init=False, default=False)
    _ever_guests: set[str] = attrs.field(init=False, factory=set)
    _logged_in: set[str] = attrs.field(init=False, factory=set)
    _called: set[tuple[OperationId, RequestContent]] = attrs.field(init=False, factory=set)
    _last: int = attrs.field(init=False, default=0)
    _time: float = attrs.field(init=False, default=0.0)
    _early: list[ReadCall] = attrs.field(init=False, factory=list)
    _unexplained: list[tuple[Place, Marks]] = attrs.field(init=False, factory=list)
    """The marks that pages have shown, and that their posts have not had since the page's position."""

    def apply(self, position: int, command: Command) -> None:
        if position <= self._last:
            self._report(anomaly.Kind.NONMONOTONIC, f"the log has position {position} after {self._last}")
        self._last, self._time = position, command.time
        outcome = self.model.apply(command, position)
        self._was_invite_only |= self.model.accounts.get("politica") == "convite"
        if self._was_invite_only:
            self._ever_guests.update(filter(self.model.accounts.is_guest, self.model.users))
        if command.kind in (CommandKind.LOGIN, CommandKind.SSO_LOGIN) and command.payload:
            payload = command.payload
            if command.kind == CommandKind.SSO_LOGIN:
                payload = IdentityLogin.unpack(payload).new_token
                self._logged_in.add(command.user)  # The server chose the user, and the model checks that.
            token = NewToken.unpack(payload).token
            if token not in self._tokens or self._tokens[token][1].refused is not None:
                self._tokens[token] = position, outcome, command.user
        else:
            key = command.operation, content_of_command(command)
            self._outcomes.setdefault(key, []).append((position, outcome, auth_method_of(command)))
            finding = command.findings and Findings.unpack(command.findings).refusal
            if outcome.refused is Code.FORBIDDEN and finding == Code.NO_SUCH_POST.value.code:
                self._hidden_misses.add(key)
        self._explain_marks()
        early, self._early = self._early, []
        for call in early:
            if self._read_refusal(call) is None:
                what = f"a {type(call.query).__name__} read at {call.position}"
                self._effects.append(Effect(what, call.invoked, call.returned, position))
            else:
                self._early.append(call)

    def _explain_marks(self) -> None:
        marks_of = self.model.threads.marks_of
        self._unexplained = [(post, marks) for post, marks in self._unexplained if marks_of(post) != marks]

    def check_read(self, call: ReadCall) -> None:
        """Compare a read's reply with the state that it reflects."""
        local = call.query.level is ReadLevel.LOCAL
        missing = self._read_refusal(call)
        allowed_later = missing in _PERMISSION_CODES and not isinstance(call.answer, Refusal)
        # The server checks a channel before and after reading its page. It may be deleted and recreated
        # in between, and the read then takes effect at the recreation.
        stream = call.query.query.stream if isinstance(call.query, History) else ""
        is_deleted = self.model.accounts.get("removido", stream)
        if allowed_later or ((local or is_deleted) and _is_empty_page(call.answer) and missing is not None):
            self._early.append(call)
        else:
            self._compare_read(call, self._last)

    def _read_refusal(self, call: ReadCall) -> Code | None:
        """Return the error code that a read must get in the current state, or None."""
        accounts, token = self.model.accounts, token_id(call.token)
        is_valid = accounts.get("ficha", call.reader, token) and not accounts.is_legacy_token(
            call.reader, token
        )
        return (
            Code.NOT_AUTHORIZED
            if call.token and (not is_valid or accounts.has_ended(call.reader, self._time))
            else self.model.read_refusal(call.query, call.reader)
        )

    def _compare_read(self, call: ReadCall, after: int) -> None:
        """Compare a read's reply with the model's current state.

        :param after: the log position of the last operation that the reply reflects. Reads whose positions
            differ only by entries without operations get the same value.
        """
        what = f"a {type(call.query).__name__} read at {call.position}"
        missing = self._read_refusal(call)
        if isinstance(call.answer, Refusal):
            if call.answer.code is not missing and call.answer.code in _READ_CODES:
                self._report(anomaly.Kind.WRONG_ANSWER, f"{what} was refused as {call.answer.word}")
            if call.answer.code not in _READ_CODES:
                return  # This refusal does not depend on the state, so the read observed nothing.
        elif missing is not None:
            self._report(anomaly.Kind.WRONG_ANSWER, f"{what} succeeded, expected {missing.value.code}")
        else:
            wrong = self.model.compare_read(call.query, call.answer, call.reader)
            if wrong is not None:
                where = call.query.query.stream if isinstance(call.query, History) else BOARD
                self._anomalies.append(Anomaly(anomaly.Kind.WRONG_ANSWER, where, f"{what}: {wrong}"))
            if isinstance(call.answer, PublishedPage):
                shown = (post for post in call.answer.posts if not post.deleted)
                self._unexplained += [
                    (
                        (post.stream, post.seq),
                        Marks(post.resolved, post.poll, post.accepted, post.accepted_by),
                    )
                    for post in shown
                ]
                self._explain_marks()
        # A local read may be stale, but it cannot see a write that was invoked after it returned.
        before = None if call.query.level is ReadLevel.LOCAL else after + 1
        self._effects.append(Effect(what, call.invoked, call.returned, after, before))

    def check_write(self, call: WriteCall, writes: Sequence[WriteCall]) -> None:
        """Compare a write's reply with the outcome of its operation in the model."""
        what = f"{type(call.request).__name__} {call.operation.id}"
        if isinstance(call.request, PasswordLogin | LinkLogin | SsoLogin):
            self._check_login(call, call.request, what)
            return
        key = call.operation, content_of_request(call.request)
        self._called.add(key)
        attempts, answer = self._outcomes.get(key), call.answer
        if attempts is None:
            if answer is None or (isinstance(answer, Refusal) and not _is_from_log(call.request, answer)):
                return
            word = f"refused as {answer.word}" if isinstance(answer, Refusal) else "acknowledged"
            self._report(anomaly.Kind.LOST_WRITE, f"{what} was {word}, but is not in the log")
            return
        code = answer.code if isinstance(answer, Refusal) else None
        # The attempt that took effect, or else the first with the reply's refusal.
        position, outcome, auth = min(
            attempts, key=lambda attempt: (attempt[1].refused is not None, attempt[1].refused is not code)
        )
        if auth not in call.auth_methods and not (
            auth is AuthMethod.INVALID_TOKEN and AuthMethod.TOKEN in call.auth_methods
        ):
            self._report(
                anomaly.Kind.INVENTED_WRITE,
                f"{what} at {position} has an authentication that its client did not send: {auth}",
            )
        returned = call.returned if answer is not None else NEVER
        if isinstance(answer, Refusal):
            is_from_log = _is_from_log(call.request, answer)
            # One attempt may have looked for the post before it or its stream existed, and another one later.
            missing = answer.code in {Code.NO_SUCH_POST, Code.NO_SUCH_CHANNEL, Code.NO_SUCH_USER}
            missing |= answer.code is Code.FORBIDDEN and key in self._hidden_misses
            early = isinstance(call.request, _ABOUT_A_POST) and missing
            # The same holds for the appointment of an administrator, without which the server looks for no posts.
            early |= isinstance(call.request, DeleteRecent) and answer.code is Code.FORBIDDEN
            # Refusals of unknown keys are not remembered, or strangers could fill the deduplication window.
            early |= self._raced_its_webhook(call, position, writes) and any(
                method is AuthMethod.INVALID_TOKEN and each.refused is code for _, each, method in attempts
            )
            # An invite-only board tells a stranger neither of these refusals. The policy at the reply counts.
            is_masked = (
                self._was_invite_only
                and answer.code is Code.NOT_AUTHORIZED
                and any(
                    each.refused in (Code.USER_REMOVED, Code.ID_REUSED)
                    and method in (AuthMethod.UNAUTHENTICATED, AuthMethod.INVALID_TOKEN)
                    for _, each, method in attempts
                )
            )
            # A guest gets one refusal for every channel that is not theirs. Again, the state at the reply counts.
            is_masked |= (
                call.request.user in self._ever_guests
                and answer.code is Code.FORBIDDEN
                and outcome.refused in (Code.NAME_IN_USE, Code.NO_SUCH_CHANNEL, Code.NO_SUCH_POST)
            )
            wrong = answer.code is not outcome.refused and not (early or is_masked)
            if answer.definite and wrong and (is_from_log or not outcome.refused):
                kind = anomaly.Kind.WRONG_ANSWER if outcome.refused else anomaly.Kind.REFUSED_WRITE
                self._report(kind, f"{what} was refused as {answer.word}, but is in the log at {position}")
            if answer.code is not outcome.refused or not is_from_log:
                returned = NEVER  # Another attempt may have been refused before this one reached the log.
        elif answer is not None:
            self._check_success(call.request, answer, (position, outcome, auth), call.operation.id)
        self._effects.append(Effect(f"{what} at {position}", call.invoked, returned, position, writes=True))

    def _raced_its_webhook(self, call: WriteCall, position: int, writes: Sequence[WriteCall]) -> bool:
        """Return whether a webhook's post was sent before the reply to the webhook's creation.

        :param position: where the post took effect. Only a creation that took effect earlier counts.
        """
        return isinstance(call.request, PublishByWebhook) and any(
            at < position and outcome.refused is None
            for other in writes
            if isinstance(other.request, CreateWebhook)
            and (other.request.channel, other.request.name) == (call.request.channel, call.request.user)
            and other.returned > call.invoked
            for at, outcome, _ in self._outcomes.get((other.operation, content_of_request(other.request)), ())
        )

    def _check_success(self, request: Write, answer: Result, applied: Attempt, id_: str) -> None:
        position, outcome, auth = applied
        wrong = _compare_success(answer, outcome, position, id_)
        secret = (
            request.secret if isinstance(request, EditPost) and auth is AuthMethod.UNAUTHENTICATED else None
        )
        if secret is not None and secret_hash(secret.encode()) != outcome.secret:
            wrong = "it succeeded without the post's secret"
        if wrong is not None:
            what = f"{type(request).__name__} {id_} at {position}"
            self._report(anomaly.Kind.WRONG_ANSWER, f"{what}: {wrong}")

    def _check_login(self, call: WriteCall, request: Write, what: str) -> None:
        """Check that the token returned by a successful password login was recorded in the log.

        The login is looked up by its token, because each attempt has a different operation id.
        """
        self._logged_in.add(request.user)
        if not isinstance(call.answer, LoggedIn):
            return
        expected = call.answer.user if isinstance(call.answer, SsoResult) else request.user
        position, outcome, user = self._tokens.get(token_id(call.answer.token), (0, WriteOutcome(), ""))
        if user != expected or outcome.refused is not None:
            self._report(
                anomaly.Kind.LOST_WRITE, f"{what} was acknowledged with a token that is not in the log"
            )
        else:
            at = f"{what} at {position}"
            self._effects.append(Effect(at, call.invoked, call.returned, position, writes=True))

    def finish(self) -> list[Anomaly]:
        for call in self._early:
            self._compare_read(call, call.position)
        for post, marks in self._unexplained:
            self._report(anomaly.Kind.WRONG_ANSWER, f"a page showed post {post} with {marks}")
        for position, _, user in self._tokens.values():
            if user not in self._logged_in:
                self._report(
                    anomaly.Kind.INVENTED_WRITE, f"no client requested the login of {user} at {position}"
                )
        for key, ((position, _, _), *_) in self._outcomes.items():
            if key not in self._called and not _is_server_issued(key[1]):
                what = f"id {key[0].id} is in the log at {position}, but no client sent it"
                self._report(anomaly.Kind.INVENTED_WRITE, what)
        return self._anomalies + check_real_time(BOARD, self._effects)

    def _report(self, kind: anomaly.Kind, what: str) -> None:
        self._anomalies.append(Anomaly(kind, BOARD, what))


def _is_server_issued(command: RequestContent) -> bool:
    """Return whether servers issue this command without a client, as they do to remove old posts."""
    if command[0] in (CommandKind.DELETE_BATCH, CommandKind.DELIVER, CommandKind.REPORT_UNSENT):
        return True
    return isinstance(command[-1], SettingChange) and command[-1].setting in ("apagado_ate", "data_confiavel")


def _is_empty_page(answer: Result | Refusal) -> bool:
    return isinstance(answer, HistoryPage | PublishedPage) and not answer.posts and not answer.more


def _is_from_log(request: Write, refusal: Refusal) -> bool:
    """Return whether this refusal proves that the write was committed to the log and rejected there.

    That is never certain for a write about a post: the server first reads the target post, and that read can
    fail with the same error codes.
    """
    return refusal.code in _STATE_CODES and not isinstance(request, _ABOUT_A_POST)


def _compare_success(answer: Result, outcome: WriteOutcome, position: int, id_: str) -> str | None:
    """Describe how a successful reply to a write differs from the model, or return None if it matches."""
    if outcome.refused is not None:
        return f"succeeded, expected {outcome.refused.value.code}"
    match answer:
        case LoggedIn(existing) | ChannelCreated(existing) if not outcome.seq:
            return None if existing is outcome.existing else f"got existing={existing}"
        case PieceStored(seq) | Amended(seq) if outcome.seq:
            return None if seq == outcome.seq else f"got seq {seq}, expected {outcome.seq}"
        case Reported(to_moderators):
            return None if to_moderators == bool(outcome.seq) else f"got to_moderators={to_moderators}"
        case GroupOpened() | PostsDeleted():
            is_group = bool(outcome.channel)
            reply = (
                GroupOpened(outcome.channel, outcome.existing)
                if is_group
                else PostsDeleted(outcome.seq, outcome.existing)
            )
            return None if answer == reply else f"got {answer}, expected {reply}"
        case SpaceEntered() | SpaceChannelAdded() | RolesChanged():
            # A space's channels and roster are read when the reply is built, so a retry may get others.
            channels, left_out = getattr(answer, "channels", ()), getattr(answer, "left_out", ())
            entered = SpaceEntered(outcome.channel, channels, outcome.existing, left_out)
            is_right = answer in (
                entered,
                SpaceChannelAdded(outcome.channel),
                RolesChanged(outcome.seq, left_out),
            )
            return None if is_right else f"got {answer}, expected {outcome}"
        case AskerRevealed(asker):
            # A retry finds the record gone if the thread has expired since.
            return None if asker in (outcome.asker, ERASED_NAME) else f"got {asker}, expected {outcome.asker}"
        case Noted() | WebhookCreated() | LinkCreated() | Scheduled() if not outcome.seq:
            number = answer.number if isinstance(answer, Scheduled) else outcome.clock
            return None if number == outcome.clock else f"got number {number}, expected {outcome.clock}"
        case Posted(reply_id, seq, receipt) if outcome.seq:
            actual = (reply_id, seq, receipt.index)
            expected = (id_, outcome.seq, index_of(position))
            return None if actual == expected else f"got id, seq and index {actual}, expected {expected}"
    return f"a {type(answer).__name__} is not a valid reply to it"
