"""The board as its users are told that it is: the sequential model that a log is replayed on.

Every operation is remembered for ever here, so a log in which an id comes back after more operations than servers
remember (:data:`~bulletin.core.limits.OPERATIONS_REMEMBERED`) is not for it.
"""

import math
from collections.abc import Iterable
from typing import Any, Final, TypeAlias

import attrs

from bulletin.core.board.commands import (
    Amendment,
    Change,
    Command,
    Entrance,
    Extras,
    Kind,
    OperationId,
    Piece,
    Proof,
    Reaction,
    WebhookChange,
    secret_hash,
    token_id,
)
from bulletin.core.board.history import Page, PageQuery
from bulletin.core.board.outcome import Post, StreamKind
from bulletin.core.board.state import pieces_in
from bulletin.core.errors import Code
from bulletin.core.limits import OPEN_FILES_BYTES, OWN_FILES_BYTES
from bulletin.core.wire.publications import Published
from bulletin.core.wire.replies import (
    ChannelNames,
    FileRead,
    PublishedPage,
    Result,
    SettingsShown,
    UserNames,
    WebhookList,
)
from bulletin.core.wire.requests import (
    Amend,
    CancelUpload,
    CreateChannel,
    CreateWebhook,
    Download,
    History,
    ListChannels,
    ListUsers,
    ListWebhooks,
    Login,
    Publish,
    PublishByWebhook,
    Query,
    React,
    RevokeWebhook,
    Search,
    Send,
    Set,
    ShowSettings,
    Upload,
    Write,
)
from bulletin.linearizability.accounts import Accounts, Asker, proof_of


@attrs.frozen
class Made:
    """What a write comes to.

    :param refused: why not, or None.
    :param existing: of a login or a channel: whether it was there before.
    :param seq: of a post, new or changed; of a file, how many pieces there are; else 0.
    :param clock: the board's, after it.
    :param secret: of a post that is changed: hash of what takes the place of a password, or empty.
    """

    refused: Code | None = None
    existing: bool = False
    seq: int = 0
    clock: int = 0
    secret: bytes = b""


@attrs.frozen
class Kept:
    """A post as the model keeps it.

    :param message: None: it was deleted.
    """

    seq: int
    id: str
    user: str
    message: str | None
    clock: int
    received: float
    edited: float | None = None
    reply: int = 0


@attrs.define
class Stored:
    """A file.

    :param owner: empty for all names that are not proven.
    :param stream: the channel or inbox of the post that names it; empty before there is such a post.
    :param touched: when it got its last piece.
    """

    owner: str
    size: int
    pieces: list[str] = attrs.Factory(list)
    stream: str = ""
    seq: int = 0
    gone: bool = False
    touched: float = 0.0

    @property
    def whole(self) -> bool:
        return len(self.pieces) >= pieces_in(self.size)


Asked: TypeAlias = tuple[Kind, str, str, str, Any]
"""What of a command is the client's: kind, user, target, text, and of a change what it is about."""


def asked(command: Command) -> Asked:
    """What makes two commands with one id the same request."""
    about: Any = None
    if command.kind is Kind.SET:
        about = Change.unpack(command.detail)
    elif command.kind is Kind.AMEND:
        amendment = Amendment.unpack(command.detail)
        about = amendment.inbox, amendment.seq
    elif command.kind is not Kind.LOGIN and command.detail:
        about = command.detail
    return command.kind, command.user, command.target, command.message, about


def asked_by(request: Write) -> Asked:  # noqa: C901 - one case for each operation
    """The same, of what a client has sent."""
    match request:
        case Login(user):
            return Kind.LOGIN, user, "", "", None
        case CreateChannel(user, channel):
            return Kind.CREATE_CHANNEL, user, channel, "", None
        case Publish(user, channel, message):
            return Kind.PUBLISH, user, channel, message, _extras(request)
        case Send(user, receiver, message):
            return Kind.SEND, user, receiver, message, _extras(request)
        case Upload(user, file, size, number, data):
            return Kind.UPLOAD, user, file, data, Piece(number, size).pack()
        case CancelUpload(user, file):
            return Kind.CANCEL_UPLOAD, user, file, "", None
        case PublishByWebhook(user, channel, message):
            return Kind.PUBLISH, user, channel, message, None
        case CreateWebhook(user, channel, name, key):
            return Kind.WEBHOOK, user, channel, "", WebhookChange(token_id(key), name).pack()
        case RevokeWebhook(user, channel, webhook):
            return Kind.WEBHOOK, user, channel, "", WebhookChange(webhook).pack()
        case React(user, inbox, stream, seq, emoji, removes):
            return Kind.REACT, user, stream, "", Reaction(inbox, seq, emoji, removes).pack()
        case Amend(user, inbox, stream, seq, message):
            return Kind.AMEND, user, stream, message, (inbox, seq)
        case Set(user, what, channel, which, value):
            whose = {"lido": user, "ficha": user, "senha": which}.get(what, channel)
            return (
                Kind.SET,
                user,
                "",
                "",
                Change(what, whose, "" if what == "senha" else which, value),
            )
    raise AssertionError(f"the model has no {type(request).__name__}")


def _extras(request: Publish | Send) -> bytes | None:
    if not (request.reply or request.files or request.secret):
        return None
    secret = secret_hash(request.secret.encode()) if request.secret else b""
    files = tuple([file.id, file.name, file.type, file.width, file.height] for file in request.files)
    return Extras(request.reply, secret, files).pack()


@attrs.define(eq=False)
class BoardModel:
    """One board, one operation after the other.

    :param users_max: users at most; :param channels_max: channels at most.
    """

    users_max: int
    channels_max: int
    users: list[str] = attrs.field(init=False, factory=list)
    channels: list[str] = attrs.field(init=False, factory=list)
    clock: int = attrs.field(init=False, default=0)
    accounts: Accounts = attrs.field(init=False, factory=Accounts)
    _posts: dict[str, list[Kept]] = attrs.field(init=False, factory=dict)
    _secrets: dict[tuple[str, int], bytes] = attrs.field(init=False, factory=dict)
    _of_webhooks: set[tuple[str, int]] = attrs.field(init=False, factory=set)
    """Posts that no user has written, by channel and number."""
    _files: dict[str, Stored] = attrs.field(init=False, factory=dict)
    _kinds: dict[str, StreamKind] = attrs.field(init=False, factory=dict)
    brief: set[str] = attrs.field(factory=set)
    """Channels that do not keep all posts, did not for a while, or will be deleted: their posts may go while a page is read."""
    _done: dict[OperationId, tuple[Asked, Made]] = attrs.field(init=False, factory=dict)

    def apply(self, command: Command) -> Made:
        """The next operation of the log; what its client is to be told."""
        first = self._done.get(command.operation)
        if first is not None:
            content, made = first
            return made if content == asked(command) else Made(Code.ID_REUSED, clock=self.clock)
        self.clock = max(self.clock + 1, command.clock)
        made = attrs.evolve(self._run(command), clock=self.clock)
        self._done[command.operation] = asked(command), made
        return made

    def _run(self, command: Command) -> Made:
        asker = self.accounts.asker(command)
        refused = self.accounts.writes(asker, command)
        changes = {
            Kind.SET: self._set,
            Kind.AMEND: self._amend,
            Kind.REACT: self._react,
            Kind.UPLOAD: self._upload,
            Kind.CANCEL_UPLOAD: self._cancel_upload,
            Kind.WEBHOOK: self._webhook,
        }
        if command.kind in changes:
            return Made(refused) if refused else changes[command.kind](asker, command)
        if command.kind in _POSTS:
            due, missing = _POSTS[command.kind]
            if self._there(command.target) is not due:
                return Made(missing)
        if asker.proof is Proof.WEBHOOK:  # its name is not registered
            return Made(refused) if refused else self._post_by_webhook(command)
        creates = command.kind is Kind.CREATE_CHANNEL
        name, kind = (command.target, StreamKind.CHANNEL) if creates else (command.user, StreamKind.INBOX)
        unfit = self._unfit(name, kind)
        if unfit is not None:
            return Made(unfit)
        if command.kind is Kind.LOGIN and command.detail and self.accounts.is_webhook_name(command.user):
            refused = Code.NAME_IN_USE
        elif command.kind is Kind.LOGIN and command.detail:
            entrance = Entrance.unpack(command.detail)
            enters = self.accounts.enter(command.user, entrance, command.time)
            refused = None if enters else Code.NOT_AUTHORIZED
        extras = Extras.unpack(command.detail) if command.kind in _POSTS and command.detail else Extras()
        refused = refused or self._refuse_extras(asker, command, extras)
        if refused is not None:
            return Made(refused)
        existing = self._enter(name, kind)
        if creates and not existing and proof_of(command) is Proof.TOKEN:
            self.accounts.values["papel", name, command.user] = "dono"
        return self._post(command, extras) if command.kind in _POSTS else Made(existing=existing)

    def _refuse_extras(self, asker: Asker, command: Command, extras: Extras) -> Code | None:
        """A post answers an earlier one, and has files of its sender that are whole, and that no other post has."""
        if command.kind is Kind.PUBLISH and extras.reply > len(self._posts[command.target]):
            return Code.NO_SUCH_POST
        for file in (self._files.get(named[0]) for named in extras.files):
            if file is None or file.stream or file.gone or file.owner != _owner(asker):
                return Code.NO_SUCH_FILE
            if not file.whole:
                return Code.NO_SUCH_FILE
        return None

    def _post(self, command: Command, extras: Extras) -> Made:
        posts = self._posts[command.target]
        received = max(command.time, posts[-1].received) if posts else max(command.time, 0.0)
        sent = command.id, command.user, command.message
        kept = Kept(len(posts) + 1, *sent, self.clock, received, None, extras.reply)
        posts.append(kept)
        self._secrets[command.target, kept.seq] = extras.secret
        for named in extras.files:
            file = self._files[named[0]]
            file.stream, file.seq = command.target, kept.seq
        return Made(seq=kept.seq)

    def _post_by_webhook(self, command: Command) -> Made:
        made = self._post(command, Extras())
        self._of_webhooks.add((command.target, len(self._posts[command.target])))
        return made

    def _upload(self, asker: Asker, command: Command) -> Made:
        """A piece: the next one, or one that is there already."""
        piece, owner = Piece.unpack(command.detail), _owner(asker)
        file = self._files.get(command.target, Stored(owner, piece.size))
        known = len(file.pieces)
        if file.gone or (file.owner, file.size) != (owner, piece.size) or piece.number > known + 1:
            return Made(Code.NO_SUCH_FILE)
        if not known and not self._make_room(owner, piece, command):
            return Made(Code.NO_SPACE)
        if piece.number > known:
            file.pieces.append(command.message)
            file.touched = max(file.touched, command.time)
        self._files[command.target] = file
        return Made(seq=len(file.pieces))

    def _make_room(self, owner: str, piece: Piece, command: Command) -> bool:
        """Whether a new file fits, if necessary without idle uploads.  These go only if that is enough."""
        setting, default = ("espaco_conta", OWN_FILES_BYTES) if owner else ("espaco_aberto", OPEN_FILES_BYTES)
        own = [file for _, file in sorted(self._files.items()) if file.owner == owner and not file.gone]
        free: int = (self.accounts.get(setting) or default) - sum(file.size for file in own)
        idle = [
            file
            for file in own
            if command.revision
            and file.size
            and not file.stream
            and file.touched + (600 if file.whole else 30) <= command.time
        ]
        if free + sum(file.size for file in idle) < piece.size:
            return False
        for file in sorted(idle, key=lambda file: (file.whole, file.touched)):
            if free < piece.size:
                file.gone = True
                free += file.size
        return True

    def _cancel_upload(self, asker: Asker, command: Command) -> Made:
        file = self._files.get(command.target)
        if file is not None and not file.gone:
            if file.stream or file.owner != _owner(asker):
                return Made(Code.NO_SUCH_FILE)
            file.gone = True
        return Made()

    def _webhook(self, asker: Asker, command: Command) -> Made:
        if command.target and self._there(command.target) is not StreamKind.CHANNEL:
            return Made(Code.NO_SUCH_CHANNEL)
        return Made(self.accounts.change_webhook(asker, command))

    def _drop_files(self, stream: str, seqs: range) -> None:
        """Posts are gone, and so are their files."""
        for file in self._files.values():
            if file.stream == stream and file.seq in seqs:
                file.gone = True

    def _there(self, name: str) -> StreamKind | None:
        """What a name is now: a channel that was deleted is none, and yet keeps its name from users."""
        return None if self.accounts.get("removido", name) else self._kinds.get(name)

    def _unfit(self, name: str, kind: StreamKind) -> Code | None:
        """Why a name can't be that of a user, or of a channel."""
        if kind is StreamKind.CHANNEL and self._titled(name, besides=name):
            return Code.NAME_IN_USE
        there = self._kinds.get(name)
        if there is not None:
            return None if there is kind else Code.NAME_IN_USE
        names, most = (
            (self.users, self.users_max) if kind is StreamKind.INBOX else (self.channels, self.channels_max)
        )
        return Code.FULL if len(names) >= most else None

    def _enter(self, name: str, kind: StreamKind) -> bool:
        """A name is there from now on; whether it was before."""
        if name in self._kinds:
            return not self.accounts.values.pop(("removido", name, ""), False)
        (self.users if kind is StreamKind.INBOX else self.channels).append(name)
        self._kinds[name] = kind
        self._posts[name] = []
        return False

    def _amend(self, asker: Asker, command: Command) -> Made:
        """What was deleted stays so.  Who wrote a post is what the board has, whatever the command says."""
        amendment = Amendment.unpack(command.detail)
        kind = StreamKind.INBOX if amendment.inbox else StreamKind.CHANNEL
        posts = self._posts[command.target] if self._there(command.target) is kind else []
        if not self._gone(command.target) < amendment.seq <= len(posts):
            return Made(Code.NO_SUCH_POST)
        post = posts[amendment.seq - 1]
        channel = "" if amendment.inbox else command.target
        is_heir = (command.target, post.seq) in self._of_webhooks and post.user == asker.user
        author = "" if is_heir else post.user
        if not self.accounts.amends(asker, author, channel, command.message, owned=amendment.owned):
            return Made(Code.FORBIDDEN)
        if not command.message:
            self._drop_files(command.target, range(post.seq, post.seq + 1))
        if post.message is not None:
            message, edited = (command.message, command.time) if command.message else (None, None)
            posts[amendment.seq - 1] = attrs.evolve(post, message=message, edited=edited)
        return Made(seq=amendment.seq, secret=self._secrets[command.target, post.seq])

    def _react(self, asker: Asker, command: Command) -> Made:
        reaction = Reaction.unpack(command.detail)
        kind = StreamKind.INBOX if reaction.inbox else StreamKind.CHANNEL
        posts = self._posts[command.target] if self._there(command.target) is kind else []
        if not self._gone(command.target) < reaction.seq <= len(posts):
            return Made(Code.NO_SUCH_POST)
        if reaction.inbox and asker.user != command.target:
            return Made(Code.FORBIDDEN)
        return Made(seq=reaction.seq)

    def _set(self, asker: Asker, command: Command) -> Made:
        change = Change.unpack(command.detail)
        refused = self._refuse(asker, change, command)
        if refused is not None:
            return Made(refused)
        self.accounts.set(change, command.time)
        if change.what == "guardar_posts":
            self.brief.add(change.whose)
        if change.what == "removido" and change.value:
            self.accounts.remove(change.whose)
            self.accounts.values["apagado_ate", change.whose, ""] = len(self._posts[change.whose])
        if change.what in ("apagado_ate", "removido"):
            self._drop_files(change.whose, range(self._gone(change.whose) + 1))
        return Made()

    def _refuse(self, asker: Asker, change: Change, command: Command) -> Code | None:
        """Why a setting can't be changed so."""
        of_user = change.what in ("lido", "ficha", "senha")
        if change.whose and not of_user and self._there(change.whose) is not StreamKind.CHANNEL:
            return Code.NO_SUCH_CHANNEL
        named = [change.which] if change.what in ("papel", "silenciado", "administrador") else []
        is_muted = change.which in self.accounts.of("silenciado", change.whose)
        if change.what == "silenciado" and (is_muted or self.accounts.is_webhook_name(change.which)):
            named = []
        for user in [change.whose] * of_user + named:
            if self._kinds.get(user) is not StreamKind.INBOX:
                return Code.NO_SUCH_USER
        if not self.accounts.sets(asker, change):
            return Code.FORBIDDEN
        is_text = command.revision and change.what in ("topico", "titulo")
        refused = self.accounts.writes_text(asker, change.whose, command.time) if is_text else None
        return refused or self._refuse_value(change)

    def _refuse_value(self, change: Change) -> Code | None:
        value: Any = change.value
        if change.what == "apagado_ate":
            last = len(self._posts[change.whose])
            return None if self._gone(change.whose) < value <= last else Code.NO_SUCH_POST
        if change.what == "titulo" and value != change.whose:
            return Code.NAME_IN_USE if value in self._kinds or self._titled(value, change.whose) else None
        right = change.value and change.what in ("administrador", "papel")
        return Code.NO_PASSWORD if right and not self.accounts.get("senha", change.which) else None

    def _titled(self, title: str | None, besides: str) -> bool:
        """Whether another channel has a title."""
        titles = (self.accounts.get("titulo", channel) for channel in self.channels if channel != besides)
        return title is not None and title in titles

    def _gone(self, stream: str) -> int:
        """The last post that is not kept any more, or 0."""
        return self.accounts.get("apagado_ate", stream) or 0

    # Reads

    def missing(self, query: Query, reader: str = "") -> Code | None:
        """The refusal that a read gets here, or None.

        :param reader: who asks, if that is proven.
        """
        forbidden = Code.FORBIDDEN if reader else Code.NOT_AUTHORIZED
        channel = query.channel if isinstance(query, ShowSettings | Search) else None
        invited = bool(reader) or self.accounts.get("politica") != "convite"
        if isinstance(query, ShowSettings | ListWebhooks) and not invited:
            return Code.NOT_AUTHORIZED
        if isinstance(query, ListWebhooks):
            return self._unlistable(query.channel, reader, forbidden)
        if isinstance(query, Download):
            return self._unreadable(query.file, reader, forbidden)
        if isinstance(query, History):
            page = query.query
            if page.kind is StreamKind.INBOX:
                users = [page.stream] if page.partner is None else [page.stream, page.partner]
                if not all(self._kinds.get(user) is StreamKind.INBOX for user in users):
                    return Code.NO_SUCH_USER
                return None if self._sides(page, reader) else forbidden
            channel = page.stream
        if channel:
            if self._there(channel) is not StreamKind.CHANNEL:
                return Code.NO_SUCH_CHANNEL
            return None if self.accounts.reads_channel(reader, channel) else forbidden
        return None if invited else Code.NOT_AUTHORIZED

    def _unlistable(self, channel: str, reader: str, forbidden: Code) -> Code | None:
        """Why webhooks can't be listed, or None."""
        if channel and self._there(channel) is not StreamKind.CHANNEL:
            return Code.NO_SUCH_CHANNEL
        asker = Asker(reader, Proof.TOKEN if reader else Proof.OPEN)
        return None if self.accounts.manages_webhooks(asker, channel) else forbidden

    def _unreadable(self, id_: str, reader: str, forbidden: Code) -> Code | None:
        """Why a file can't be read, or None.  Readers of the post may read it, and so may the sender of a private message."""
        file = self._files.get(id_)
        if file is None or not file.stream or file.gone:
            return Code.NO_SUCH_FILE
        inbox = self._kinds[file.stream] is StreamKind.INBOX
        reads = self.accounts.reads_inbox if inbox else self.accounts.reads_channel
        sent = inbox and reader != "" and reader == file.owner
        return None if sent or reads(reader, file.stream) else forbidden

    def _sides(self, page: PageQuery, reader: str) -> list[tuple[str, str | None]]:
        """What somebody may read of an inbox or a conversation: inboxes, and whose messages there; None: everybody's."""
        if page.partner is None:
            return [(page.stream, None)] if self.accounts.reads_inbox(reader, page.stream) else []
        both = dict.fromkeys([(page.stream, page.partner), (page.partner, page.stream)])
        return [
            (inbox, sender)
            for inbox, sender in both
            if self.accounts.reads_inbox(reader, inbox) or (reader != "" and reader == sender)
        ]

    def disagrees(self, query: Query, result: Result, reader: str = "") -> str | None:
        """What is wrong with the answer to a read, in words, or None: the board as it is now answers so.

        Lists and pages may be cut short for their size, if they have something and say that they go on.
        """
        match query, result:
            case ListUsers(_, after), UserNames(names, more):
                return self._listing(self.users, StreamKind.INBOX, after, names, more=more)
            case ListChannels(_, after), ChannelNames(names, more, _, titles, archived):
                if not all(self.accounts.reads_channel(reader, name) for name in (*titles, *archived)):
                    return "it has the title or state of a channel that the reader may not read"
                return self._listing(self.channels, StreamKind.CHANNEL, after, names, more=more)
            case ListWebhooks(_, _, channel), WebhookList(webhooks):
                listed = {webhook.id: webhook.name for webhook in webhooks}
                expected = self.accounts.of("gancho", channel)
                return None if listed == expected else f"it has {listed}, where {expected} is due"
            case Download(_, _, id_, since), FileRead(_, _, size, pieces, more):
                file = self._files[id_]
                left = file.pieces[since or 0 :]
                if size != file.size:
                    return f"it has a file of {size} bytes, where {file.size} are due"
                return _cut(left, list(pieces), more=more, limit=len(left))
            case History(_, page), (Page(posts, more) | PublishedPage(posts, more)):
                return self._page(page, posts, reader, more=more)
            case Search(), (Page(posts, more) | PublishedPage(posts, more)):
                return _cut(self._found(query, reader), list(map(_kept, posts)), more=more, limit=query.limit)
            case ShowSettings(), SettingsShown(settings):
                due = self._settings(query, reader)
                wrong = {what for what, value in due.items() if settings.get(what) != value}
                return f"it has {settings}, where {due} is due" if wrong else None
        return f"a {type(result).__name__} is no answer to a {type(query).__name__}"

    def _listing(
        self, names: list[str], kind: StreamKind, after: str | None, listed: tuple[str, ...], *, more: bool
    ) -> str | None:
        if after is not None and self._kinds.get(after) is not kind:
            due: list[str] = []
        else:
            due = names if after is None else names[names.index(after) + 1 :]
            due = [name for name in due if self._there(name)]
        return _cut(due, list(listed), more=more, limit=len(due))

    def _settings(self, query: ShowSettings, reader: str) -> dict[str, Any]:
        get, of, channel = self.accounts.get, self.accounts.of, query.channel
        if channel:
            return {
                "topico": get("topico", channel) or "",
                "privado": get("privado", channel) is True,
                "papel": of("papel", channel),
                "silenciado": of("silenciado", channel),
            }
        user = query.user or reader
        due = {
            "politica": get("politica") or "aberto",
            "silenciado": of("silenciado"),
            "senha": get("senha", user) is not None,
        }
        if reader == user:
            due["lido"] = of("lido", user)
        elif due["senha"]:
            due["lido"] = due["ficha"] = None
        return due

    def _found(self, query: Search, reader: str) -> list[Kept]:
        """Posts with a word that begins with the text, which has to be one word, newest first."""
        found: list[Kept] = []
        for stream, posts in self._posts.items():
            private = self._kinds[stream] is StreamKind.INBOX
            if query.channel not in (None, stream) or not (
                private or self.accounts.reads_channel(reader, stream)
            ):
                continue
            found += [
                post
                for post in posts[self._gone(stream) :]
                if (not private or (reader != "" and reader in (stream, post.user)))
                and (query.before is None or post.clock < query.before)
                and any(word.startswith(query.text) for word in (post.message or "").split())
            ]
        return sorted(found, key=lambda post: -post.clock)

    def _page(
        self, query: PageQuery, shown: Iterable[Post | Published], reader: str, *, more: bool
    ) -> str | None:
        if query.partner is None:
            due = self._posts.get(query.stream, [])
            first = max(self._gone(query.stream), query.since or 0)
            end = len(due) if query.before is None else max(0, query.before - 1)
            due = due[first:end]
        else:
            due = self._conversation(query, reader)
            if query.since is not None:
                since = query.since
                due = [post for post in due if post.clock > since]
            if query.before is not None:
                before = query.before
                due = [post for post in due if post.clock < before]
        found = [_kept(post) for post in shown]
        if query.stream in self.brief and (query.since is not None or not more):
            oldest = min((post.seq for post in found), default=math.inf)
            due = [post for post in due if post.seq >= oldest]  # others may go while the page is read
        if query.since is None:
            due, found = due[::-1], found[::-1]
        return _cut(due, found, more=more, limit=query.limit)

    def _conversation(self, query: PageQuery, reader: str) -> list[Kept]:
        """What two users wrote to each other (or one to themselves), by clock; as far as somebody may read it."""
        posts = [
            post
            for inbox, sender in self._sides(query, reader)
            for post in self._posts.get(inbox, [])
            if post.user == sender
        ]
        return sorted(posts, key=lambda post: post.clock)


_POSTS: Final = {
    Kind.PUBLISH: (StreamKind.CHANNEL, Code.NO_SUCH_CHANNEL),
    Kind.SEND: (StreamKind.INBOX, Code.NO_SUCH_USER),
}
"""Where posts go, and what is said if that is not there."""


def _owner(asker: Asker) -> str:
    """Whose files somebody's are."""
    return "" if asker.proof is Proof.OPEN else asker.user


def _kept(post: Post | Published) -> Kept:
    message = None if post.deleted else post.message or ""
    return Kept(post.seq, post.id, post.user, message, post.clock, post.received, post.edited, post.reply)


_SHOWN: Final = 200


def _cut(due: list[Kept] | list[str], found: list[Kept] | list[str], *, more: bool, limit: int) -> str | None:
    """Whether ``found`` is ``due`` in its order, up to ``limit``, or cut short and saying so."""
    if found != due[: len(found)]:
        wrong = next((pair for pair in zip(found, due, strict=False) if pair[0] != pair[1]), None)
        if wrong is None:
            return f"it has {len(found)}, of which there are {len(due)}"
        return f"it has {wrong[0]!s:.{_SHOWN}} where {wrong[1]!s:.{_SHOWN}} belongs"
    if len(found) > limit:
        return f"it has {len(found)}, where {limit} were asked for"
    if more is not (len(found) < len(due)):
        return f"it has {len(found)} of {len(due)}, and says that it does{'' if more else ' not'} go on"
    return "it is empty, and says that it goes on" if more and not found and limit else None
