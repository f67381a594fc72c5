"""The state machine, which turns the log's commands into answers, database rows and posts.

The effect of an operation depends on its id::

    known id, same content       the original answer               nothing changes
    known id, other content      id_reutilizado                    nothing changes
    id may have been evicted     id_expirado                       nothing changes
    new id, refused              recorded; takes a clock           no stream changes
    new id, accepted             recorded; takes a clock           a stream is created, or gets a post

*Nothing changes* refers to the state that later operations see; the digest covers every outcome. A duplicate is not a new
event, so it takes neither a clock nor a slot in the deduplication window. A refusal takes both: it is an ordered event, and a
retry gets the same refusal. The exceptions are a refusal of the command's token, and one that the proposing server asks for:
they are not recorded. Which ids a command knows depends on how it is authenticated; see :mod:`bulletin.core.board.retries`.

A login registers its user, and an accepted post or private message registers its sender. Creating a channel registers nobody,
even if the request names a user, as the protocol specifies. A webhook's name is never registered.
"""

from collections.abc import Iterable
from hashlib import sha256
from typing import Any, Final, Self

import msgpack

from bulletin.core.board.access.permissions import check_permission, may_read
from bulletin.core.board.access.shares import count_items
from bulletin.core.board.actor import Actor
from bulletin.core.board.command_rules import (
    COMMAND_RULES,
    POST,
    Effect,
    anybody,
    decode_payload,
    stream_kind_of,
)
from bulletin.core.board.commands import NO_FINDINGS, AuthMethod, Command, Findings, decode
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers import (  # noqa: F401 - importing a module declares its commands
    accounts,
    arrivals,
    bot_membership,
    bots,
    bulk_deletion,
    erasure,
    group_conversations,
    imports,
    level_changes,
    logins,
    marks,
    posts,
    read_receipts,
    reports,
    setting_changes,
    sso,
    threads,
    uploads,
    webhooks,
)
from bulletin.core.board.legacy_mentions import freeze_names
from bulletin.core.board.legacy_reasons import with_inferred_reason
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.outcome import Answer, Outcome
from bulletin.core.board.retries import Retries
from bulletin.core.board.rows import AppliedState, EditRow, PurgeRow, Row, SettingRow, StoredState, WriteBatch
from bulletin.core.board.settings import FROZEN_STREAMS, INVITE_ONLY, TOKEN
from bulletin.core.board.state import BoardState
from bulletin.core.errors import CODE_BY_WIRE_NAME, Code, Refusal
from bulletin.core.limits import DEDUP_WINDOW_OPERATIONS
from bulletin.core.log.interface import index_of

_pack: Final = msgpack.Packer().pack


class UnknownCommandError(Exception):
    """This version cannot decode a command in the log, so the server has to stop.

    Skipping the command would make its database diverge from those of servers that can decode it.

    :param position: the command's position in the log.
    """

    def __init__(self, position: int, reason: str) -> None:
        super().__init__(
            f"This version cannot read entry {index_of(position)} of the replicated log ({reason}). "
            "Start the version that the other servers run."
        )
        self.position = position


_INVALID_TOKEN: Final = AuthMethod.INVALID_TOKEN
_TOKEN: Final = AuthMethod.TOKEN
_WEBHOOK: Final = AuthMethod.WEBHOOK
_FILE: Final = StreamKind.FILE
# In Python 3.11, a global is ten times as fast to look up as an enum member.

_LOGINS: Final = (accounts.NewToken, sso.IdentityLogin)


def _pack_settings(rows: tuple[Row, ...]) -> bytes:
    """Encode the final values of the settings that one command has changed, for the digest."""
    if SettingRow not in map(type, rows):
        return b""
    values = {(row.setting, row.subject, row.which): row.value for row in rows if type(row) is SettingRow}
    # The order of the rows follows that of dictionaries, which a restart changes.
    packed: bytes = _pack(sorted(values.items()))
    return packed


class StateMachine(BoardState):
    """The replicated state and the rules that change it. It never blocks, and is not thread-safe."""

    def __init__(self, restored: StoredState, window: int = DEDUP_WINDOW_OPERATIONS) -> None:
        """Restore the state machine from stored data.

        :param window: how many recent operations are remembered in order to detect retries. It must be the
            same on every server. Tests use small values.
        :raises ValueError: the stored data is inconsistent.
        """
        super().__init__(restored)
        state = restored.applied_state
        self._retries: Final = Retries(self, restored, window)
        self._dedup_window: Final = self._retries.window
        self._clock = state.clock
        self._digest = state.digest
        self._applied = state.applied
        self._membership = state.membership
        self._erased = state.erased_index
        self._has_frozen_names = self.settings.get(FROZEN_STREAMS) is not None
        self._position = 0
        """The log position of the last command applied since startup, or 0 if none has been applied yet."""

    @classmethod
    def empty(cls, users_max: int, channels_max: int, window: int = DEDUP_WINDOW_OPERATIONS) -> Self:
        return cls(StoredState.empty(users_max, channels_max), window)

    # Applying the log

    def apply(self, position: int, term: int, encoded: bytes) -> Outcome:
        """Apply the command at ``position``, which must be higher than all earlier positions.

        :param term: the term of the command's log entry.
        :param encoded: the command, encoded by :func:`bulletin.core.board.commands.encode`.
        :raises UnknownCommandError: this version does not know the command. Nothing has changed, but the state
            machine must not be used again.
        """
        index = index_of(position)
        assert position > self._position, "positions must increase"
        assert index > self._applied, "the entry is already applied"
        try:
            command = decode(encoded)
            payload = decode_payload(command)
            findings = Findings.unpack(command.findings) if command.findings else NO_FINDINGS
        except ValueError as error:
            raise UnknownCommandError(position, str(error)) from error
        self._position = position
        if not self._has_frozen_names and command.revision >= Gate.MENTIONS_STORED:
            freeze_names(self)
            self._has_frozen_names = True
        auth = (
            self._authenticate(command, command.auth.hex())
            if isinstance(command.auth, bytes)
            else command.auth
        )
        attempt, post = self._retries.look_up(command, auth, findings), None
        if attempt.original is not None:
            answer = attempt.original
        elif attempt.conflict is not None:
            answer = Answer(
                attempt.conflict.value.code, "id", command.id, False, 0, index, term, b"", self._clock
            )
        else:
            is_recorded = not findings.refusal and (
                auth is not _INVALID_TOKEN or command.revision < Gate.AUTHENTICATED_RETRIES
            )
            if is_recorded:
                self._clock = command.clock if command.clock > self._clock else self._clock + 1
            actor = Actor(command.user, auth, command.time, self._clock, command.revision, position, findings)
            answer, post = self._answer(command, payload, actor, index, term)
            needs_retry = (
                findings.lacks_blobs or findings.content
            ) and answer.code == Code.TIMED_OUT.value.code
            if is_recorded and not needs_retry:
                self._retries.record(attempt, findings, answer)
            elif findings.rejected_token:
                self._drop_if_expired(actor, findings.rejected_token.hex())
            if self.settings.added_or_removed:
                read_receipts.follow_kind_changes(self, actor)
                bot_membership.enforce_after_command(self, actor)
                arrivals.drop_departed(self.settings)
                count_items(self.settings, actor)
        answer = with_inferred_reason(answer, payload) if answer.code and not answer.reason else answer
        duplicate, rows = attempt.original is not None, tuple(self.rows)
        self.rows.clear()
        # The digest covers the rest indirectly: the post by its chain hash, a new stream by the number of streams.
        digest_input = _pack(
            (
                position,
                attempt.key,
                attempt.content,
                duplicate,
                answer.code,
                answer.field,
                answer.existing,
                answer.seq,
                answer.index,
                answer.term,
                answer.chain,
                answer.clock,
                self._dedup_window.ordinal,
                len(self.streams.by_name),
            )
        )
        digest_input += _pack_settings(rows) if command.revision >= Gate.DIGEST_COVERS_SETTINGS else b""
        self._digest = sha256(self._digest + digest_input).digest()
        if post is not None and post.kind is _FILE:
            post = None  # only the post that a file is attached to is published, not its pieces
        return Outcome(position, answer, duplicate, rows, post)

    def store_membership(self, membership: bytes) -> None:
        """Save a cluster membership in the applied state, so that it survives the trimming of its log entry."""
        self._membership = membership

    def finish_entry(self, index: int) -> None:
        """Mark the log entry at ``index`` as fully applied. First call :meth:`apply` for each of its commands."""
        assert index >= self._applied, "indexes must not decrease"
        assert index >= index_of(self._position), "a later entry is already partly applied"
        self._applied = index

    def applied_state(self) -> AppliedState:
        """Return the last applied log index, together with the clock, digest and other metadata at that index.

        Do not call this while only some of a log entry's commands have been applied.
        """
        assert index_of(self._position) <= self._applied, "an entry is only partly applied"
        return AppliedState(
            self._applied,
            self._clock,
            self._dedup_window.ordinal,
            self._digest,
            self._membership,
            self._erased,
            self.level,
        )

    def write_batch(self, outcomes: Iterable[Outcome]) -> WriteBatch:
        """Collect the pending database changes into one batch: the new rows and the current :meth:`applied_state`.

        :param outcomes: the outcomes of all commands applied since the previous batch.
        """
        return WriteBatch(tuple(row for outcome in outcomes for row in outcome.rows), self.applied_state())

    # Queries

    @property
    def erased_index(self) -> int:
        """The index of the last log entry that removed a post's text or personal data, or 0."""
        return self._erased

    def would_execute(self, command: Command, payload: Any, auth: AuthMethod, findings: Findings) -> bool:
        """Return whether a command would now reach its handler, and be neither refused nor a retry."""
        attempt = self._retries.look_up(command, auth, findings)
        actor = Actor(
            command.user, auth, command.time, self._clock, command.revision, self._position, findings
        )
        try:
            self._check(command, payload, actor)
        except Refusal:
            return False
        return attempt.original is None and attempt.conflict is None

    # Executing a new operation

    def _answer(
        self, command: Command, payload: Any, actor: Actor, index: int, term: int
    ) -> tuple[Answer, Post | None]:
        """Execute a command, and return its answer and its post, if it added one."""
        try:
            effect = self._execute(command, payload, actor)
        except Refusal as error:
            field = error.field or ""
            reason = error.reason.word if error.reason and command.revision >= Gate.REASONS_RECORDED else ""
            return Answer(
                error.word, field, command.id, False, 0, index, term, b"", actor.clock, reason
            ), None
        if isinstance(effect, Post):
            return Answer(
                "", "", command.id, False, effect.seq, index, term, effect.chain, actor.clock
            ), effect
        if effect.erases or any(isinstance(row, EditRow | PurgeRow) for row in self.rows):
            self._erased = index
        flag = effect.existing or effect.more
        return Answer("", "", command.id, flag, effect.seq, index, term, b"", actor.clock), None

    def _execute(self, command: Command, payload: Any, actor: Actor) -> Post | Effect:
        """Check a command and call its handler, or raise `Refusal` without changing anything."""
        self._check(command, payload, actor)
        if actor.findings.content:
            raise Refusal(Code.TIMED_OUT)  # It is permitted after all. Its retry will have the text.
        rule = COMMAND_RULES[command.kind]
        effect = rule.handler(self, actor, command, payload)
        return effect or Effect(seq=payload.seq if rule.applies_to is POST else 0)

    def _check(self, command: Command, payload: Any, actor: Actor) -> None:
        """Refuse a command that its declaration doesn't allow."""
        rule, settings, auth = COMMAND_RULES[command.kind], self.settings, actor.auth
        target, code = rule.applies_to, None
        # Without restrictions, everybody may do everything. A login is how a user gets authenticated.
        if (auth or settings.has_restrictions) and type(payload) not in _LOGINS:
            code = self._user_refusal(command, actor)
        if code is not None and (not target.before_user or self._is_stranger(actor)):
            raise Refusal(code, "user")
        if target is POST and self._is_others_private_message(command, payload, actor):
            raise Refusal(Code.FORBIDDEN, target.field)  # whether or not it exists
        findings = actor.findings
        if findings.refusal and (target is POST or target.before_user):
            raise Refusal(CODE_BY_WIRE_NAME[findings.refusal], findings.field or None)
        target.check(self, actor, command, payload)
        if code is not None:
            raise Refusal(code, "user")
        if rule.who is not anybody and not rule.who(settings, actor, command, payload):
            raise Refusal(Code.FORBIDDEN, target.field)
        if (
            findings.refusal
        ):  # it may depend on the target's settings, which only now are known to be the user's business
            raise Refusal(CODE_BY_WIRE_NAME[findings.refusal], findings.field or None)
        if rule.precheck is not None:
            rule.precheck(self, actor, command, payload)

    def _user_refusal(self, command: Command, actor: Actor) -> Code | None:
        rule = COMMAND_RULES[command.kind]
        code = check_permission(self.settings, rule, actor.user, actor.auth, command.target, command.time)
        if code is None:
            return Code.MUTED if actor.auth is _WEBHOOK and self._is_creator_muted(command) else None
        return (
            None if code in (Code.MUTED, Code.FORBIDDEN) and posts.deletes_own_post(actor, command) else code
        )

    def _is_stranger(self, actor: Actor) -> bool:
        """Return whether a refusal must not tell the sender of a command which names exist."""
        is_outside = actor.auth is AuthMethod.UNAUTHENTICATED or actor.auth is _INVALID_TOKEN
        return is_outside and actor.revision >= Gate.DISCREET_REFUSALS and self.settings.policy == INVITE_ONLY

    def _is_creator_muted(self, command: Command) -> bool:
        """Return whether the creator of the webhook that sent a command is muted."""
        if not isinstance(command.auth, bytes):
            return False  # the command does not say which webhook sent it
        creator = self.settings.webhook_creator(command.target, command.auth.hex())
        return command.revision >= Gate.WIDER_SANCTIONS and self.settings.is_muted(
            creator, command.target, command.time
        )

    def _is_others_private_message(self, command: Command, payload: Any, actor: Actor) -> bool:
        """Return whether a command applies to a post in an inbox that its user may not read, and did not write."""
        return (
            actor.revision >= Gate.DISCREET_REFUSALS
            and stream_kind_of(payload) is StreamKind.INBOX
            and actor.auth is not AuthMethod.ADMINISTRATOR
            and not (actor.user and actor.findings.author == actor.user)
            and not may_read(self.settings, actor.user, actor.auth, StreamKind.INBOX, command.target)
        )

    def _drop_if_expired(self, actor: Actor, token: str) -> None:
        """Remove an expired token, so that a delayed attempt from before its expiry can't overturn the refusal."""
        stored = self.settings.tokens(actor.user).get(token)
        if stored is not None and stored.expires_at <= actor.time:
            self.settings.set(TOKEN, actor.user, token, None)

    def _authenticate(self, command: Command, token: str) -> AuthMethod:
        """Authenticate a command again, because its token may have been revoked since it was proposed."""
        if self.settings.get(TOKEN, command.user, token) is not None:
            return _TOKEN
        is_post = command.kind == posts.PUBLISH.kind
        if is_post and self.settings.webhook_name(command.target, token) == command.user:
            return AuthMethod.WEBHOOK
        return AuthMethod.INVALID_TOKEN
