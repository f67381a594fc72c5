"""The state machine, which turns the log's commands into answers, database rows and posts.

The effect of an operation depends on its id::

    known id, same content       the original answer               nothing changes
    known id, other content      id_reutilizado                    nothing changes
    id may have been evicted     id_expirado                       nothing changes
    new id, refused              recorded; takes a clock           no stream changes
    new id, accepted             recorded; takes a clock           a stream is created, or gets a post

*Nothing changes* refers to the state that later operations see; the digest covers every outcome. A duplicate is not a new
event, so it takes neither a clock nor a slot in the deduplication window. A refusal takes both: it is an ordered event, and a
retry gets the same refusal.

A login registers its user, and an accepted post or private message registers its sender. Creating a channel registers nobody,
even if the request names a user, as the protocol specifies. A webhook's name is never registered.
"""

from collections.abc import Iterable, Iterator
from hashlib import sha256
from typing import Final, Self

import attrs
import msgpack

from bulletin.core.board import accounts
from bulletin.core.board.actor import Actor
from bulletin.core.board.attachments import split_references
from bulletin.core.board.audit_log import audit
from bulletin.core.board.commands import (
    AuthMethod,
    Command,
    CommandKind,
    IdScope,
    LinkChange,
    NewToken,
    Payload,
    Pin,
    PostEdit,
    PostExtras,
    Reaction,
    SettingChange,
    UploadPiece,
    WebhookChange,
    decode,
    decode_payload,
)
from bulletin.core.board.dedup import (
    ClientSessions,
    DedupWindow,
    content_hash,
    operation_key,
    operation_record,
    parse_session_id,
)
from bulletin.core.board.handlers import CommandHandlers
from bulletin.core.board.hash_chain import chain_post, chain_start, text_hash
from bulletin.core.board.mentions import has_everyone_word
from bulletin.core.board.model import Post, StreamHead, StreamKind
from bulletin.core.board.names import NameIndex
from bulletin.core.board.outcome import Answer, Outcome
from bulletin.core.board.permissions import check_permission, may_edit, may_mention_all
from bulletin.core.board.rows import AppliedState, EditRow, PostRow, PurgeRow, Row, StoredState, WriteBatch
from bulletin.core.board.settings import DELETED, EDITED, OWNER, REMOVED, ROLE, TOKEN
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.streams import StreamIndex
from bulletin.core.errors import Code, Refusal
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


_USER: Final = IdScope.USER
_LOGIN: Final = CommandKind.LOGIN
_CREATE: Final = CommandKind.CREATE_CHANNEL
_PUBLISH: Final = CommandKind.PUBLISH
_SEND: Final = CommandKind.SEND
_UPLOAD: Final = CommandKind.UPLOAD
_WEBHOOK: Final = AuthMethod.WEBHOOK
_CHANNEL: Final = StreamKind.CHANNEL
_INBOX: Final = StreamKind.INBOX
# In Python 3.11, a global is ten times as fast to look up as an enum member.


class StateMachine:
    """The replicated state and the rules that change it. It never blocks, and is not thread-safe."""

    def __init__(self, restored: StoredState, window: int = DEDUP_WINDOW_OPERATIONS) -> None:
        """Restore the state machine from stored data.

        :param window: how many recent operations are remembered in order to detect retries. It must be the
            same on every server. Tests use small values.
        :raises ValueError: the stored data is inconsistent.
        """
        state = restored.applied_state
        self._rows: Final[list[Row]] = []
        """The rows produced so far by the command that is being applied."""
        self.names: Final = NameIndex()
        """The users by name and display name. Applying a command must not depend on it."""
        self._streams: Final = StreamIndex(
            restored.users_max, restored.channels_max, restored.streams, self.names
        )
        self._dedup_window: Final = DedupWindow(window, state.ordinal, restored.operations)
        self._sessions: Final = ClientSessions(restored.sessions)
        self.settings: Final = SettingsStore(restored.settings, self._rows, self.names)
        """The current settings. Only commands may change them."""
        self._handlers: Final = CommandHandlers(self._streams, self.settings, self._rows)
        self._clock = state.clock
        self._digest = state.digest
        self._applied = state.applied
        self._membership = state.membership
        self._erased = state.erased_index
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
            payload = decode_payload(command) if command.payload or command.kind > _SEND else None
        except ValueError as error:
            raise UnknownCommandError(position, str(error)) from error
        self._position = position
        scope, user, id_ = command.scope, command.user, command.id
        key = operation_key(scope, user if scope is _USER else "", id_)
        content = content_hash(command)
        session = parse_session_id(scope, user, id_) if ":" in id_ else None
        original = self._dedup_window.find(key, id_)
        duplicate, post = False, None
        rows: tuple[Row, ...] = ()
        if original is not None and original[0] == content:
            duplicate, answer = True, original[1]
        elif original is not None or (session is not None and self._sessions.is_expired(session)):
            code = Code.ID_EXPIRED if original is None else Code.ID_REUSED
            answer = Answer(code.value.code, "id", id_, False, 0, index, term, b"", self._clock)
        else:
            self._clock = clock = max(command.clock, self._clock + 1)
            code_, field, existing, seq, chain = "", "", False, 0, b""
            try:
                post, existing, seq = self._execute(command, payload, position)
            except Refusal as error:
                code_, field = error.word, error.field or ""
            if post is not None:
                seq, chain = post.seq, post.chain
            elif any(isinstance(row, EditRow | PurgeRow) for row in self._rows):
                self._erased = index
            answer = Answer(code_, field, id_, existing, seq, index, term, chain, clock)
            row, evicted = self._dedup_window.add(key, operation_record(content, answer, session))
            self._rows.append(row)
            if evicted is not None and (not evicted.user or self.has_user(evicted.user)):
                self._rows.append(self._sessions.record_eviction(evicted, row.ordinal))
            rows = tuple(self._rows)
            self._rows.clear()
        # The digest covers the rest indirectly: the post by its chain hash, a new stream by the number of streams.
        digest_input = _pack(
            (
                position,
                key,
                content,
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
                len(self._streams.by_name),
            )
        )
        self._digest = sha256(self._digest + digest_input).digest()
        if command.kind is _UPLOAD:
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
        )

    def write_batch(self, outcomes: Iterable[Outcome]) -> WriteBatch:
        """Collect the pending database changes into one batch: the new rows and the current :meth:`applied_state`.

        :param outcomes: the outcomes of all commands applied since the previous batch.
        """
        return WriteBatch(tuple(row for outcome in outcomes for row in outcome.rows), self.applied_state())

    # Queries

    def has_operation(self, user: str, id_: str) -> bool:
        """Return whether the user's operation with this id is among the recent ones kept to detect retries."""
        return self._dedup_window.find(operation_key(_USER, user, id_), id_) is not None

    @property
    def erased_index(self) -> int:
        """The index of the last log entry that deleted or replaced a post's text, or 0 if no entry has."""
        return self._erased

    def has_user(self, name: str) -> bool:
        return self.head(StreamKind.INBOX, name) is not None

    def has_channel(self, name: str) -> bool:
        return self.head(StreamKind.CHANNEL, name) is not None

    def similar_name(self, kind: StreamKind, name: str) -> str | None:
        """Return an existing name that looks like ``name`` or differs from it only in case, or None."""
        titled = self.settings.channel_by_title(name) if kind is StreamKind.CHANNEL else None
        found = titled or self._streams.similar_name(kind, name)
        return None if found is None or self.settings.is_deleted(found) else found

    def last_seq(self, stream: str) -> int:
        """Return the number of a stream's last post, or 0 if it has none."""
        return self._streams.by_name[stream].seq

    def heads(self, kind: StreamKind = StreamKind.CHANNEL) -> Iterator[StreamHead]:
        """Iterate over the heads (last ``seq``) of the streams of one kind, in order of creation.

        Exhaust the iterator before the next call of :meth:`apply`.
        """
        return self._streams.heads(kind)

    def users(self, after: str | None, bytes_max: int) -> tuple[tuple[str, ...], bool]:
        """Return one page of user names in order of registration, and whether more follow.

        :param after: the name after which the page starts, or None for the first page. An unknown name gives
            an empty page.
        :param bytes_max: the maximum total size, counting 3 extra bytes per name. The page has at least one
            name if any is left.
        """
        return self._streams.names(StreamKind.INBOX, after, bytes_max)

    def channels(self, after: str | None, bytes_max: int) -> tuple[tuple[str, ...], bool]:
        """Return one page of channel names in order of creation, and whether more follow (see :meth:`users`)."""
        names, more = self._streams.names(StreamKind.CHANNEL, after, bytes_max)
        removed = self.settings.by_subject(REMOVED)
        return tuple(name for name in names if name not in removed) if removed else names, more

    def channels_since(self, user: str, limit: int) -> list[str]:
        """Return the newest channels that were created after a user registered, up to ``limit``."""
        return [
            name for name in self._streams.channels_since(user, limit) if not self.settings.is_deleted(name)
        ]

    def head(self, kind: StreamKind, name: str) -> StreamHead | None:
        """Return the head (last ``seq``) of a channel or an inbox, or None if it doesn't exist."""
        stream = self._streams.by_name.get(name)
        if stream is None or stream.kind is not kind or (kind is _CHANNEL and self.settings.is_deleted(name)):
            return None
        return stream

    # Executing a new operation

    def _execute(
        self, command: Command, payload: Payload | None, position: int
    ) -> tuple[Post | None, bool, int]:
        """Execute a command, or raise `Refusal` without changing anything.

        :returns: the post that was added, if any; whether the user or channel to register already existed;
            and the sequence number to reply with when no post was added.
        """
        kind, auth = command.kind, command.auth
        if isinstance(auth, bytes):
            auth = self._authenticate(command, auth.hex())
        if kind is _PUBLISH or kind is _SEND:
            return self._post(command, auth, payload, position), False, 0
        if kind is _LOGIN or kind is _CREATE:
            return None, self._register(command, auth, payload, position), 0
        self._check_permission(command, auth)
        actor = Actor(command.user, auth, command.time, self._clock, command.revision)
        if isinstance(payload, UploadPiece):
            stream = self._handlers.uploads.accept_piece(actor, command.target, payload, position)
            last, already_stored = None, stream.seq + 1 - payload.number
            for text in split_references(command.message)[already_stored:]:
                last = self._append(attrs.evolve(command, message=text), auth, stream, position)
            return last, False, stream.seq
        if isinstance(payload, PostEdit | Reaction):
            self._change_post(actor, command, payload)
            return None, False, payload.seq
        self._change_settings(actor, command, payload)
        return None, False, payload.seq if isinstance(payload, Pin) else 0

    def _change_settings(self, actor: Actor, command: Command, payload: Payload | None) -> None:
        """Execute a command that neither adds nor changes a post."""
        if isinstance(payload, SettingChange):
            self._handlers.change_setting(actor, payload)
        elif isinstance(payload, WebhookChange):
            self._handlers.change_webhook(actor, command.target, payload)
        elif isinstance(payload, LinkChange):
            accounts.change_link(self.settings, actor, payload, user_exists=self.has_user(payload.user))
        elif isinstance(payload, Pin):
            channel = self._stream_of_post(_CHANNEL, command.target, payload.seq)
            self._handlers.pin(actor, channel.name, payload)
        else:
            assert command.kind is CommandKind.CANCEL_UPLOAD
            self._handlers.uploads.cancel_upload(actor, command.target)

    def _authenticate(self, command: Command, token: str) -> AuthMethod:
        """Authenticate a command again, because its token may have been revoked since it was proposed."""
        if self.settings.get(TOKEN, command.user, token) is not None:
            return AuthMethod.TOKEN
        if command.kind is _PUBLISH and self.settings.webhook_name(command.target, token) == command.user:
            return _WEBHOOK
        return AuthMethod.INVALID_TOKEN

    def _stream_of_post(self, kind: StreamKind, name: str, seq: int) -> StreamHead:
        stream = self.head(kind, name)
        if stream is None or not self.settings.purged_seq(name) < seq <= stream.seq:
            raise Refusal(Code.NO_SUCH_POST, "seq")
        return stream

    def _change_post(self, actor: Actor, command: Command, payload: PostEdit | Reaction) -> None:
        stream = self._stream_of_post(_INBOX if payload.inbox else _CHANNEL, command.target, payload.seq)
        if isinstance(payload, Reaction):
            self._handlers.react(actor, stream, payload)
        else:
            self._edit(actor, stream, payload, command.message)

    def _check_permission(self, command: Command, auth: AuthMethod) -> None:
        code = check_permission(self.settings, command.kind, command.user, auth, command.target, command.time)
        if code is not None:
            raise Refusal(code, "user")

    def _check_name(self, kind: StreamKind, name: str, field: str) -> None:
        """Check the name of a user or a channel, which share one namespace.

        :raises Refusal: the name is taken by a stream of the other kind, a title or a display name; or it is
            new and the board already has the maximum number of users or channels.
        """
        if kind is _CHANNEL and self.settings.channel_by_title(name) not in (None, name):
            raise Refusal(Code.NAME_IN_USE, field)
        stream = self._streams.by_name.get(name)
        if stream is None:
            if kind is _INBOX and self.settings.user_by_display_name(name) is not None:
                raise Refusal(Code.NAME_IN_USE, field)
            if self._streams.is_full(kind):
                raise Refusal(Code.FULL, field)
        elif stream.kind is not kind:
            raise Refusal(Code.NAME_IN_USE, field)

    def _register(self, command: Command, auth: AuthMethod, payload: Payload | None, position: int) -> bool:
        """Execute a login or "create channel" command, and return whether the user or channel already existed."""
        creates = command.kind is _CREATE
        kind, name, field = (_CHANNEL, command.target, "canal") if creates else (_INBOX, command.user, "user")
        self._check_name(kind, name, field)
        if isinstance(payload, NewToken):
            return self._log_in(Actor(name, auth, command.time, self._clock), payload, position)
        self._check_permission(command, auth)
        existed = self._create_stream(kind, name, position)
        if creates and not existed and auth is AuthMethod.TOKEN:
            self.settings.set(ROLE, name, command.user, OWNER)
        return existed

    def _log_in(self, actor: Actor, new_token: NewToken, position: int) -> bool:
        """Execute a password login, which may also set up the board. Return whether the user already existed."""
        if not new_token.setup or accounts.link_of_login(self.settings, actor, new_token) is None:
            accounts.log_in(self.settings, actor, new_token)
            return self._create_stream(_INBOX, actor.user, position)
        board_name, policy, channel = new_token.setup
        if channel == actor.user:
            raise Refusal(Code.NAME_IN_USE, "canal")
        self._check_name(_CHANNEL, channel, "canal")
        accounts.log_in(self.settings, actor, new_token)
        existed = self._create_stream(_INBOX, actor.user, position)
        self._create_stream(_CHANNEL, channel, position)
        accounts.set_up(self.settings, actor, board_name, policy, channel)
        return existed

    def _create_stream(self, kind: StreamKind, name: str, position: int) -> bool:
        """Create a user or a channel unless it exists, and return whether it did exist."""
        if name not in self._streams.by_name:
            self._rows.append(self._streams.create(kind, name, position))
        elif kind is _CHANNEL and self.settings.is_deleted(name):
            # Continue the old numbering: readers would take lower numbers for a reset of the board.
            self.settings.set(REMOVED, name, "", None)
        else:
            return True
        return False

    def _post(self, command: Command, auth: AuthMethod, extras: Payload | None, position: int) -> Post:
        """Add a post to a channel or an inbox."""
        user = command.user
        if command.kind is _PUBLISH:
            stream = self.head(_CHANNEL, command.target)
            if stream is None:
                raise Refusal(Code.NO_SUCH_CHANNEL, "canal")
        else:
            stream = self.head(_INBOX, command.target)
            if stream is None:
                raise Refusal(Code.NO_SUCH_USER, "receptor")
        if auth is _WEBHOOK:
            self._check_permission(command, auth)
            return self._append(command, auth, stream, position)
        self._check_name(_INBOX, user, "user")
        if auth or self.settings.has_restrictions:  # without restrictions, everybody may do everything
            self._check_permission(command, auth)
            if stream.kind is _INBOX and self.settings.is_banned(stream.name):
                raise Refusal(Code.USER_REMOVED, "receptor")
        if isinstance(extras, PostExtras):
            self._handlers.uploads.check_extras(Actor(user, auth, command.time, self._clock), stream, extras)
        if user not in self._streams.by_name:
            self._rows.append(self._streams.create(_INBOX, user, position))
        return self._append(
            command, auth, stream, position, extras if isinstance(extras, PostExtras) else None
        )

    def _append(
        self,
        command: Command,
        auth: AuthMethod,
        stream: StreamHead,
        position: int,
        extras: PostExtras | None = None,
    ) -> Post:
        """Append a post to a channel or an inbox, or append a chunk of an uploaded file to that upload."""
        id_, user, sent, salt, timestamp = (
            command.id,
            command.user,
            command.sent,
            command.salt,
            command.timestamp,
        )
        clock, seq, bound = self._clock, stream.seq + 1, command.bound
        received = max(stream.received, command.time)
        uncertainty = None if bound is None else bound + (received - command.time)
        text = text_hash(salt, command.message)
        chain = chain_post(
            stream.chain or chain_start(stream.kind, stream.name),
            (seq, id_, user, auth, timestamp, sent, clock, received, uncertainty),
            text,
        )
        stream.seq, stream.chain, stream.received = seq, chain, received
        post = Post(
            stream.kind,
            stream.name,
            seq,
            position,
            id_,
            user,
            command.message,
            salt,
            timestamp,
            sent,
            clock,
            received,
            uncertainty,
            chain,
            auth,
        )
        if extras is not None:
            post = attrs.evolve(post, reply=extras.reply, secret=extras.secret)
        if (
            command.revision >= 2
            and stream.kind is _CHANNEL
            and has_everyone_word(command.message)
            and may_mention_all(self.settings, user, auth, stream.name)
        ):
            post = attrs.evolve(post, may_mention_all=True)
        self._rows.append(PostRow(stream.number, post))
        if extras is None or not extras.files:
            return post
        self._handlers.uploads.attach(stream.name, seq, extras)
        return self.settings.with_files_and_reactions(post)

    def _edit(self, actor: Actor, stream: StreamHead, edit: PostEdit, message: str) -> None:
        """Edit a post, or delete it if the new text is empty."""
        channel = "" if edit.inbox else stream.name
        author, seq, deletes = edit.author, edit.seq, not message
        if not may_edit(
            self.settings,
            actor.user,
            actor.auth,
            channel,
            author,
            deletes=deletes,
            has_secret=edit.has_secret,
        ):
            raise Refusal(Code.FORBIDDEN, "seq")
        self._rows.append(EditRow(stream.number, seq, message, actor.user, actor.time))
        if deletes:
            self._handlers.remove_files_and_reactions(stream.name, seq - 1, seq)
        if actor.user != author or actor.auth is AuthMethod.ADMINISTRATOR:
            audit(self.settings, actor, DELETED if deletes else EDITED, channel, author, seq)
