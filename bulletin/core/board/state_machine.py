"""The board: a state machine that turns the log's operations, in their order, into answers, rows and posts.

What one operation does::

    seen before, same content    the first answer again            nothing changes
    seen before, other content   id_reutilizado                    nothing changes
    may have been evicted        id_expirado                       nothing changes
    new, but refused             remembered; takes a clock         no stream changes
    new                          remembered; takes a clock         a stream is created, or gets a post

(*Nothing changes* in the state that later operations see; the digest covers every outcome.)  A repetition takes no
clock, since it is no new event, and no ordinal, so it uses up no place in the window of remembered operations.  A
refusal takes both: it is an event with a place in the order, and its answer is repeated like that of a success.

A login registers its user, and an accepted post or private message its sender.  Creating a channel registers nobody,
even if the request names a user: in the protocol, only logins and posts register.  A webhook's name is not registered.
"""

from collections.abc import Iterable, Iterator
from hashlib import sha256
from typing import Final, Self

import attrs
import msgpack

from bulletin.core.board.changes import Actor, Changes
from bulletin.core.board.commands import (
    Amendment,
    Change,
    Command,
    Detail,
    Entrance,
    Extras,
    Kind,
    Piece,
    Proof,
    Reaction,
    Scope,
    WebhookChange,
    decode,
    detail_of,
)
from bulletin.core.board.dedup import (
    Remembered,
    Sessions,
    content_hash,
    operation_key,
    operation_record,
    session_id,
)
from bulletin.core.board.outcome import (
    Amended,
    AmendmentRow,
    Answer,
    Applied,
    GoneRow,
    Marks,
    Outcome,
    Post,
    PostRow,
    RestoredBoard,
    Row,
    StreamKind,
    StreamState,
    chain_post,
    chain_start,
    text_hash,
)
from bulletin.core.board.permissions import may_amend, refusal
from bulletin.core.board.settings import DELETED, EDITED, OWNER, REMOVED, ROLE, TOKEN
from bulletin.core.board.state import Settings, State
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import OPERATIONS_REMEMBERED
from bulletin.core.log.interface import index_of

_pack: Final = msgpack.Packer().pack


class CannotApply(Exception):
    """This version cannot read an operation of the log: the server has to stop.

    If it skipped the operation, its tables would differ from those of servers that can read it.

    :param position: of the operation.
    """

    def __init__(self, position: int, why: str) -> None:
        super().__init__(
            f"This version cannot read entry {index_of(position)} of the log ({why}). Start the version that the other servers"
            " run."
        )
        self.position = position


_USER: Final = Scope.USER
_LOGIN: Final = Kind.LOGIN
_CREATE: Final = Kind.CREATE_CHANNEL
_PUBLISH: Final = Kind.PUBLISH
_SEND: Final = Kind.SEND
_UPLOAD: Final = Kind.UPLOAD
_WEBHOOK: Final = Proof.WEBHOOK
_CHANNEL: Final = StreamKind.CHANNEL
_INBOX: Final = StreamKind.INBOX
# In Python 3.11, a global name is looked up ten times as fast as a member of an enumeration.


class Board:
    """The replicated state and the rules by which it changes.  Not thread-safe; it never waits."""

    def __init__(self, restored: RestoredBoard, window: int = OPERATIONS_REMEMBERED) -> None:
        """Restore a board from its rows and marks.

        :param window: number of operations to remember, the same on every server.  Tests use smaller ones.
        :raises ValueError: the rows contradict each other.
        """
        marks = restored.marks
        self._rows: Final[list[Row]] = []
        """Rows of the operation that is being applied."""
        self._state: Final = State(restored.users_max, restored.channels_max, restored.streams)
        self._remembered: Final = Remembered(window, marks.ordinal, restored.operations)
        self._sessions: Final = Sessions(restored.sessions)
        self.settings: Final = Settings(restored.settings, self._rows)
        """Changed by operations only."""
        self._changes: Final = Changes(self._state, self.settings, self._rows)
        self._clock = marks.clock
        self._digest = marks.digest
        self._applied = marks.applied
        self._roster = marks.roster
        self._erased = marks.erased
        self._position = 0
        """Position of the last operation since the start, or 0."""

    @classmethod
    def empty(cls, users_max: int, channels_max: int, window: int = OPERATIONS_REMEMBERED) -> Self:
        return cls(RestoredBoard.empty(users_max, channels_max), window)

    # What changes it

    def apply(self, position: int, term: int, payload: bytes) -> Outcome:
        """Apply the operation at ``position``, which must be higher than all before.

        :param term: of the operation's entry.
        :param payload: a command, encoded by :func:`bulletin.core.board.commands.encode`.
        :raises CannotApply: this version does not know the command.  The board changed nothing, and must not be used any more.
        """
        index = index_of(position)
        assert position > self._position, "operations go back"
        assert index > self._applied, "the entry was applied before"
        try:
            command = decode(payload)
            detail = detail_of(command) if command.detail or command.kind > _SEND else None
        except ValueError as error:
            raise CannotApply(position, str(error)) from error
        self._position = position
        scope, user, id_ = command.scope, command.user, command.id
        key = operation_key(scope, user if scope is _USER else "", id_)
        content = content_hash(command)
        session = session_id(scope, user, id_) if ":" in id_ else None
        first = self._remembered.find(key, id_)
        duplicate, post, amended = False, None, None
        rows: tuple[Row, ...] = ()
        if first is not None and first[0] == content:
            duplicate, answer = True, first[1]
        elif first is not None or (session is not None and self._sessions.expired(session)):
            code = Code.ID_EXPIRED if first is None else Code.ID_REUSED
            answer = Answer(code.value.code, "id", id_, False, 0, index, term, b"", self._clock)
        else:
            self._clock = clock = max(command.clock, self._clock + 1)
            code_, field, existing, seq, chain = "", "", False, 0, b""
            try:
                post, amended, existing, seq = self._run(command, detail, position)
            except Refusal as refused:
                code_, field = refused.word, refused.field or ""
            if post is not None:
                seq, chain = post.seq, post.chain
            elif any(isinstance(row, AmendmentRow | GoneRow) for row in self._rows):
                self._erased = index
            answer = Answer(code_, field, id_, existing, seq, index, term, chain, clock)
            row, evicted = self._remembered.add(key, operation_record(content, answer, session))
            self._rows.append(row)
            if evicted is not None and (not evicted.user or self.has_user(evicted.user)):
                self._rows.append(self._sessions.evicted(evicted, row.ordinal))
            rows = tuple(self._rows)
            self._rows.clear()
        # The digest covers the rest indirectly: the post by its chain hash, a new stream by the number of streams.
        covered = _pack(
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
                self._remembered.ordinal,
                len(self._state.streams),
            )
        )
        self._digest = sha256(self._digest + covered).digest()
        if command.kind is _UPLOAD:
            post = None  # pieces are not published, only the post that names the file
        return Outcome(position, answer, duplicate, rows, post, amended)

    def keep(self, roster: bytes) -> None:
        """Keep a roster from the log with the tables, since its entry will be trimmed."""
        self._roster = roster

    def applied_entry(self, index: int) -> None:
        """Note that the whole entry at ``index`` was applied; its operations, if any, went through :meth:`apply`."""
        assert index >= self._applied, "entries go back"
        assert index >= index_of(self._position), "an operation of a later entry was applied before"
        self._applied = index

    def marks(self) -> Marks:
        """The marks after the last entry.  Do not call this in the middle of an entry."""
        assert index_of(self._position) <= self._applied, "an entry is applied in part"
        return Marks(
            self._applied, self._clock, self._remembered.ordinal, self._digest, self._roster, self._erased
        )

    def applied(self, outcomes: Iterable[Outcome]) -> Applied:
        """The rows and marks to store, given the outcomes of all entries since the last call."""
        return Applied(tuple(row for outcome in outcomes for row in outcome.rows), self.marks())

    # What is read of it

    def remembers(self, user: str, id_: str) -> bool:
        """Whether an operation with this id of a user was applied, and would be answered again."""
        return self._remembered.find(operation_key(_USER, user, id_), id_) is not None

    @property
    def erased(self) -> int:
        """The last entry that removed or replaced a text, or 0."""
        return self._erased

    def has_user(self, name: str) -> bool:
        return self.head(StreamKind.INBOX, name) is not None

    def has_channel(self, name: str) -> bool:
        return self.head(StreamKind.CHANNEL, name) is not None

    def similar(self, kind: StreamKind, name: str) -> str | None:
        """Another name that a person may confuse with this one: it looks the same, or differs in capitals only.  Or None."""
        titled = self.settings.titled(name) if kind is StreamKind.CHANNEL else None
        found = titled or self._state.similar(kind, name)
        return None if found is None or self.settings.removed(found) else found

    def last(self, stream: str) -> int:
        """The number of a stream's last post; 0: it has none."""
        return self._state.streams[stream].seq

    def heads(self, kind: StreamKind = StreamKind.CHANNEL) -> Iterator[StreamState]:
        """All heads of a kind, in the order of the streams' creation; those without posts have seq 0.

        Use up the iterator before the next :meth:`apply`.
        """
        return self._state.heads(kind)

    def users(self, after: str | None, bytes_max: int) -> tuple[tuple[str, ...], bool]:
        """Users' names in the order of their registration, and whether more follow.

        :param after: list the names after this one; None: from the first.  After an unknown name, the list is empty.
        :param bytes_max: maximum size of the names, with 3 bytes more for each; the list has at least one name.
        """
        return self._state.names(StreamKind.INBOX, after, bytes_max)

    def channels(self, after: str | None, bytes_max: int) -> tuple[tuple[str, ...], bool]:
        """Channels' names in the order of their creation; otherwise like :meth:`users`."""
        names, more = self._state.names(StreamKind.CHANNEL, after, bytes_max)
        removed = self.settings.places(REMOVED)
        return tuple(name for name in names if name not in removed) if removed else names, more

    def channels_since(self, user: str, most: int) -> list[str]:
        """The newest channels that were created after a user had registered, at most ``most``."""
        return [name for name in self._state.channels_since(user, most) if not self.settings.removed(name)]

    def head(self, kind: StreamKind, name: str) -> StreamState | None:
        """A channel's or an inbox's head, or None."""
        stream = self._state.streams.get(name)
        if stream is None or stream.kind is not kind or (kind is _CHANNEL and self.settings.removed(name)):
            return None
        return stream

    # How a new operation is run

    def _run(
        self, command: Command, detail: Detail | None, position: int
    ) -> tuple[Post | None, Amended | None, bool, int]:
        """Do what a command asks for.  A refusal is raised before anything is changed.

        :returns: the new post; the changed post; whether the user or the channel existed; the answer's number if there is no new post.
        """
        kind, proof = command.kind, command.proof
        if isinstance(proof, bytes):
            proof = self._proof_by(command, proof.hex())
        if kind is _PUBLISH or kind is _SEND:
            return self._post(command, proof, detail, position), None, False, 0
        if kind is _LOGIN or kind is _CREATE:
            return None, None, self._enrol(command, proof, detail, position), 0
        self._check_right(command, proof)
        actor = Actor(command.user, proof, command.time, self._clock, command.revision)
        if isinstance(detail, Piece):
            stream = self._changes.begin_piece(actor, command.target, detail, position)
            if detail.number <= stream.seq:  # it was sent again
                return None, None, False, stream.seq
            return self._append(command, proof, stream, position), None, False, 0
        if isinstance(detail, Change):
            self._changes.set(actor, detail)
        elif isinstance(detail, WebhookChange):
            self._changes.change_webhook(actor, command.target, detail)
        elif kind is Kind.CANCEL_UPLOAD:
            self._changes.cancel_upload(actor, command.target)
        else:
            assert isinstance(detail, Amendment | Reaction)
            amended = self._change_post(actor, command, detail)
            return None, amended, False, amended.seq
        return None, None, False, 0

    def _proof_by(self, command: Command, token: str) -> Proof:
        """Authenticate a command again when it is applied: its token may have been revoked since it was proposed."""
        if self.settings.get(TOKEN, command.user, token) is not None:
            return Proof.TOKEN
        if command.kind is _PUBLISH and self.settings.webhook_name(command.target, token) == command.user:
            return _WEBHOOK
        return Proof.ENDED

    def _change_post(self, actor: Actor, command: Command, detail: Amendment | Reaction) -> Amended:
        of_kind, seq = _INBOX if detail.inbox else _CHANNEL, detail.seq
        found = self.head(of_kind, command.target)
        if found is None or not self.settings.gone(found.name) < seq <= found.seq:
            raise Refusal(Code.NO_SUCH_POST, "seq")
        if isinstance(detail, Reaction):
            self._changes.react(actor, found, detail)
        else:
            self._amend(actor, found, detail, command.message)
        return Amended(of_kind, found.name, seq)

    def _check_right(self, command: Command, proof: Proof) -> None:
        code = refusal(self.settings, command.kind, command.user, proof, command.target, command.time)
        if code is not None:
            raise Refusal(code, "user")

    def _check_name(self, kind: StreamKind, name: str, field: str) -> None:
        """Refuse a name that a stream of another kind has, and a new name if the board is full."""
        stream = self._state.streams.get(name)
        if stream is None:
            if self._state.full(kind):
                raise Refusal(Code.FULL, field)
        elif stream.kind is not kind:
            raise Refusal(Code.NAME_IN_USE, field)

    def _enrol(self, command: Command, proof: Proof, detail: Detail | None, position: int) -> bool:
        """Log in, or create a channel.  Returns whether the user or the channel was there before."""
        creates = command.kind is _CREATE
        kind, name, field = (_CHANNEL, command.target, "canal") if creates else (_INBOX, command.user, "user")
        if creates and self.settings.titled(name) not in (None, name):
            raise Refusal(Code.NAME_IN_USE, field)
        self._check_name(kind, name, field)
        if isinstance(detail, Entrance):
            self._changes.enter(Actor(name, proof, command.time, self._clock), detail)
        else:
            self._check_right(command, proof)
        if name not in self._state.streams:
            self._rows.append(self._state.create(kind, name, position))
        elif creates and self.settings.removed(name):
            # Its numbers go on, since readers would take lower ones for another board.
            self.settings.set(REMOVED, name, "", None)
        else:
            return True
        if creates and proof is Proof.TOKEN:
            self.settings.set(ROLE, name, command.user, OWNER)
        return False

    def _post(self, command: Command, proof: Proof, extras: Detail | None, position: int) -> Post:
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
        if proof is _WEBHOOK:
            self._check_right(command, proof)
            return self._append(command, proof, stream, position)
        self._check_name(_INBOX, user, "user")
        if proof or self.settings.restricts:  # without restrictions, everybody may do everything
            self._check_right(command, proof)
        if isinstance(extras, Extras):
            self._changes.check_extras(Actor(user, proof, command.time, self._clock), stream, extras)
        if user not in self._state.streams:
            self._rows.append(self._state.create(_INBOX, user, position))
        return self._append(command, proof, stream, position, extras if isinstance(extras, Extras) else None)

    def _append(
        self, command: Command, proof: Proof, stream: StreamState, position: int, extras: Extras | None = None
    ) -> Post:
        """Add a post, or a piece of a file, to its stream."""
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
            (seq, id_, user, proof, timestamp, sent, clock, received, uncertainty),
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
            proof,
        )
        if extras is not None:
            post = attrs.evolve(post, reply=extras.reply, secret=extras.secret)
        self._rows.append(PostRow(stream.number, post))
        if extras is None or not extras.files:
            return post
        self._changes.attach(stream.name, seq, extras)
        return self.settings.shown(post)

    def _amend(self, actor: Actor, stream: StreamState, amendment: Amendment, message: str) -> None:
        """Edit a post; or delete it, if the new text is empty."""
        channel = "" if amendment.inbox else stream.name
        author, seq, deletes = amendment.author, amendment.seq, not message
        if not may_amend(
            self.settings, actor.user, actor.proof, channel, author, deletes=deletes, owned=amendment.owned
        ):
            raise Refusal(Code.FORBIDDEN, "seq")
        self._rows.append(AmendmentRow(stream.number, seq, message, actor.user, actor.time))
        if deletes:
            self._changes.clear(stream.name, seq - 1, seq)
        if actor.user != author or actor.proof is Proof.ADMINISTRATOR:
            self._changes.note(actor, DELETED if deletes else EDITED, channel, author, seq)
