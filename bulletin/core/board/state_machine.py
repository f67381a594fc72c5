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

from collections import defaultdict
from collections.abc import Callable, Iterable
from hashlib import sha256
from itertools import chain
from typing import Any, Final, Self

import msgpack

from bulletin.core.board.access.shares import count_items
from bulletin.core.board.actor import Actor
from bulletin.core.board.command_checks import authenticate, check_command
from bulletin.core.board.command_rules import COMMAND_RULES, POST, decode_payload
from bulletin.core.board.commands import NO_FINDINGS, AuthMethod, Command, Findings, Payload, decode
from bulletin.core.board.failures import CommandFailed, UnknownCommandError, describe_cause
from bulletin.core.board.gates import REVISION_OF_LEVEL, Gate
from bulletin.core.board.handlers import (  # noqa: F401 - importing a module declares its commands
    accounts,
    anonymous_posts,
    arrivals,
    bot_membership,
    bots,
    bulk_deletion,
    email_addresses,
    erasure,
    group_conversations,
    handles,
    imports,
    level_changes,
    logins,
    mail_rounds,
    marks,
    periods,
    posts,
    profiles,
    read_receipts,
    reports,
    saved_posts,
    scheduling,
    setting_changes,
    sso,
    teachers,
    threads,
    trash,
    uploads,
    webhooks,
)
from bulletin.core.board.legacy_mentions import freeze_names
from bulletin.core.board.legacy_reasons import with_inferred_reason
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.outcome import Answer, Outcome
from bulletin.core.board.results import AtPost, HandlerResult, pack_answer
from bulletin.core.board.retries import Attempt, Retries
from bulletin.core.board.rows import AppliedState, EditRow, PurgeRow, Row, SettingRow, StoredState, WriteBatch
from bulletin.core.board.settings import FROZEN_STREAMS, TOKEN
from bulletin.core.board.state import BoardState, CheckedState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.import_mode import are_imports_lazy
from bulletin.core.limits import DEDUP_WINDOW_OPERATIONS
from bulletin.core.log.interface import index_of

if are_imports_lazy():
    # With lazy imports, the handlers' modules would not be loaded, so this process would apply the log
    # differently from the others.
    raise ImportError("the state machine needs eager imports. Unset PYTHON_LAZY_IMPORTS if it is set")

_packer: Final = msgpack.Packer()
_pack: Final = _packer.pack


def _pack_settings(rows: tuple[Row, ...]) -> bytes:
    """Encode the final values of the settings that one command has changed, for the digest."""
    if SettingRow not in map(type, rows):
        return b""
    groups: defaultdict[tuple[str, str], dict[str, Any]] = defaultdict(dict)
    for row in rows:
        if type(row) is SettingRow:
            groups[row.setting, row.subject][row.which] = row.value
    # The order of the rows follows that of dictionaries, which a restart changes. Sorting each group's keys
    # is several times as fast as sorting thousands of whole addresses.
    items = [
        _pack(((setting, subject, which), values[which]))
        for (setting, subject), values in sorted(groups.items())
        for which in sorted(values)
    ]
    return b"".join((_packer.pack_array_header(len(items)), *items))


class StateMachine(CheckedState):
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
        :raises CommandFailed: this version does not know the command, or has a bug. The state machine must not
            be used again.
        """
        assert position > self._position, "positions must increase"
        assert index_of(position) > self._applied, "the entry is already applied"
        try:
            command, payload, findings = self._decode(position, encoded)
            self._freeze_names_once(command)
            auth = authenticate(self.settings, command)
            attempt = self._retries.look_up(command, auth, findings)
            if attempt.original is None:
                answer, post = self._answer(command, payload, auth, findings, attempt, term)
            else:
                answer, post = attempt.original, None
            if answer.code and not answer.reason:
                answer = with_inferred_reason(answer, payload)
            outcome = Outcome(position, answer, attempt.original is not None, tuple(self.rows), post)
            self.rows.clear()
            self._update_digest(outcome, attempt, command.revision)
        except UnknownCommandError, MemoryError:
            raise
        except Exception as error:
            raise CommandFailed(position, encoded, describe_cause(error)) from error
        return outcome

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
            self.erased_index,
            self.level,
        )

    def write_batch(self, outcomes: Iterable[Outcome]) -> WriteBatch:
        """Collect the pending database changes into one batch: the new rows and the current :meth:`applied_state`.

        :param outcomes: the outcomes of all commands applied since the previous batch.
        """
        rows = chain.from_iterable(outcome.rows for outcome in outcomes)
        return WriteBatch(tuple(rows), self.applied_state())

    # Repairs. They bypass the log, so they are only for the one copy from which a new board is made.

    def cut(
        self,
        position: int,
        term: int,
        encoded: bytes,
        stand_in: Callable[[BoardState, Actor, Command], None] | None = None,
    ) -> Outcome | None:
        """Record a refusal under a command's id instead of applying it, so that a retry is refused too.

        Return None if there is nothing to record: the id is unreadable, or already has an answer.

        :param stand_in: runs in place of the handler. Give one if later commands are going to be applied.
        """
        try:
            command = decode(encoded)
            findings = Findings.unpack(command.findings) if command.findings else NO_FINDINGS
        except ValueError:
            return None
        if stand_in and (findings.refusal or findings.content):
            return None  # It had no effect, and its retry may have succeeded later in the log.
        auth = authenticate(self.settings, command)
        attempt = self._retries.look_up(command, auth, findings)
        if not attempt.key or attempt.original is not None or attempt.conflict is not None:
            return None
        self._position, self._clock = position, max(command.clock, self._clock + 1)
        actor = self._actor(command, auth, findings)
        if stand_in:
            try:
                self._freeze_names_once(command)
                stand_in(self, actor, command)
                self._follow_changed_settings(actor)
            except Exception as error:
                raise CommandFailed(position, encoded, describe_cause(error)) from error
        answer = pack_answer(Refusal(Code.FORBIDDEN, reason=Reason.COMMAND_CUT), command.id, actor, term)
        self._retries.record(attempt, findings, answer)
        outcome = Outcome(position, answer, False, tuple(self.rows), None)
        self.rows.clear()
        return outcome

    def begin_repair(self, time: float) -> Actor:
        """Advance the clock, and return the operator as the actor of a change that has no command."""
        self._clock += 1
        return Actor("", AuthMethod.ADMINISTRATOR, time, self._clock, REVISION_OF_LEVEL[self.level])

    def finish_repair(self, actor: Actor) -> None:
        """Enforce the rules that follow every command, for the settings that a repair has changed so far."""
        self._follow_changed_settings(actor)

    # Queries

    @property
    def last_position(self) -> int:
        """The log position of the last command since startup, or 0. Only a command changes a live board."""
        return self._position

    def check(self, command: Command, payload: Payload | None, actor: Actor) -> None:
        check_command(self, command, payload, actor)

    def would_execute(self, command: Command, payload: Any, auth: AuthMethod, findings: Findings) -> bool:
        """Return whether a command would now reach its handler, and be neither refused nor a retry."""
        attempt = self._retries.look_up(command, auth, findings)
        try:
            check_command(self, command, payload, self._actor(command, auth, findings))
        except Refusal:
            return False
        return attempt.original is None and attempt.conflict is None

    # The steps of `apply`

    def _decode(self, position: int, encoded: bytes) -> tuple[Command, Any, Findings]:
        """Return the next command with its payload and findings, and advance to its position."""
        try:
            command = decode(encoded)
            payload = decode_payload(command)
            findings = Findings.unpack(command.findings) if command.findings else NO_FINDINGS
        except ValueError as error:
            raise UnknownCommandError(position, encoded, str(error)) from error
        self._position = position
        return command, payload, findings

    def _freeze_names_once(self, command: Command) -> None:
        if not self._has_frozen_names and command.revision >= Gate.MENTIONS_STORED:
            freeze_names(self)
            self._has_frozen_names = True

    def _answer(
        self,
        command: Command,
        payload: Any,
        auth: AuthMethod,
        findings: Findings,
        attempt: Attempt,
        term: int,
    ) -> tuple[Answer, Post | None]:
        """Execute and record a command that is no retry. Return its answer, and the post to publish."""
        if attempt.conflict is not None:
            actor = self._actor(command, auth, findings)
            return pack_answer(Refusal(attempt.conflict, "id"), command.id, actor, term), None
        is_recorded = not findings.refusal and (
            auth is not AuthMethod.INVALID_TOKEN or command.revision < Gate.AUTHENTICATED_RETRIES
        )
        if is_recorded:
            self._clock = command.clock if command.clock > self._clock else self._clock + 1
        actor = self._actor(command, auth, findings)
        result = self._execute(command, payload, actor)
        answer = pack_answer(result, command.id, actor, term)
        needs_retry = (findings.lacks_blobs or findings.content) and answer.code == Code.TIMED_OUT.value.code
        if is_recorded and not needs_retry:
            self._retries.record(attempt, findings, answer)
        elif findings.rejected_token:
            self._drop_if_expired(actor, findings.rejected_token.hex())
        if self.settings.added_or_removed:
            self._follow_changed_settings(actor)
        # Only the post that a file is attached to is published, not its pieces.
        return answer, result if isinstance(result, Post) and result.kind is not StreamKind.FILE else None

    def _actor(self, command: Command, auth: AuthMethod, findings: Findings) -> Actor:
        return Actor(
            command.user, auth, command.time, self._clock, command.revision, self._position, findings
        )

    def _execute(self, command: Command, payload: Any, actor: Actor) -> HandlerResult | Refusal:
        """Check a command and call its handler. A refusal has changed nothing."""
        rule = COMMAND_RULES[command.kind]
        try:
            check_command(self, command, payload, actor)
            if actor.findings.content:
                return Refusal(Code.TIMED_OUT)  # It is permitted after all. Its retry will have the text.
            result = rule.handler(self, actor, command, payload)
        except Refusal as refusal:
            return refusal.as_value()
        if not isinstance(result, Post) and not {EditRow, PurgeRow}.isdisjoint(map(type, self.rows)):
            self.note_erasure(actor)
        return AtPost(payload.seq) if result is None and rule.applies_to is POST else result

    def _follow_changed_settings(self, actor: Actor) -> None:
        """Enforce the rules that hold whichever command has added or removed values."""
        read_receipts.follow_kind_changes(self, actor)
        bot_membership.enforce_after_command(self, actor)
        arrivals.drop_departed(self.settings)
        count_items(self.settings, actor)

    def _update_digest(self, outcome: Outcome, attempt: Attempt, revision: int) -> None:
        answer = outcome.answer
        # The rest is covered indirectly: a post by its chain hash, and a new stream by the number of streams.
        covered = _pack((
            outcome.position, attempt.key, attempt.content, outcome.duplicate,
            answer.code, answer.field, answer.flag, answer.number,
            answer.index, answer.term, answer.chain, answer.clock,
            self._dedup_window.ordinal, len(self.streams.by_name),
        ))  # fmt: skip
        if revision >= Gate.DIGEST_COVERS_SETTINGS:
            covered += _pack_settings(outcome.rows)
        self._digest = sha256(self._digest + covered).digest()

    def _drop_if_expired(self, actor: Actor, token: str) -> None:
        """Remove an expired token, so that a delayed attempt from before its expiry can't overturn the refusal."""
        stored = self.settings.logins.tokens(actor.user).get(token)
        if stored is not None and stored.expires_at <= actor.time:
            self.settings.set(TOKEN, actor.user, token, None)
