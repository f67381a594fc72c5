"""The clients of the board tier: the shipped caller and reader, with random posts, reads, repetitions and followed streams."""

import math
from base64 import b64encode
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from random import Random
from typing import Any, Final, Protocol

import attrs

from bulletin.core.board.commands import Proof, token_id
from bulletin.core.board.history import PageQuery
from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.settings import (
    ACCOUNTS,
    ADMINISTRATOR,
    ARCHIVED,
    INVITED,
    KEEP_POSTS,
    LEGACY_WEBHOOK_DEVICE,
    MEMBER,
    MODERATOR,
    MUTED,
    OPEN_SPACE,
    OWNER,
    POLICY,
    PRIVATE,
    READ,
    REMOVED,
    ROLE,
    TITLE,
    TOKEN,
    TOPIC,
)
from bulletin.core.board.state import pieces_in
from bulletin.core.client.caller import TICK_SECONDS, Caller, Finished, Outcome
from bulletin.core.client.reader import Delivered, Event, Reader, WasReset
from bulletin.core.client.streams import Stream
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import PIECE_BYTES
from bulletin.core.wire import replies, requests
from bulletin.core.wire.publications import Published
from bulletin.core.wire.replies import LoggedIn, PieceStored, Posted
from bulletin.core.wire.requests import (
    Amend,
    Attached,
    CancelUpload,
    CreateChannel,
    CreateWebhook,
    Download,
    Enter,
    History,
    ListChannels,
    ListUsers,
    ListWebhooks,
    Login,
    Publish,
    PublishByWebhook,
    Query,
    React,
    ReadLevel,
    RevokeWebhook,
    Search,
    Send,
    Set,
    ShowSettings,
    Upload,
    Write,
)
from bulletin.simulation.faults import Struck
from bulletin.simulation.machine import Machine

USERS: Final = ("ana", "bia", "caio", "duda")
PROTECTED: Final = ("eva", "rui")
"""Users with passwords, which all clients know.  The first one becomes an administrator."""

CHANNELS: Final = ("geral", "geral2", "noite")
OWNED: Final = "sala"
"""A channel that belongs to a user with a password."""

BRIEF: Final = "breve"
"""A channel whose old posts are removed, and that is deleted now and then."""

EVERYBODY: Final = (*USERS, *PROTECTED)
EITHER: Final = "tanto"
"""A name that some clients use for a user, and some for a channel."""

HOOK: Final = "robo"
"""The name under which webhooks post.  Some clients try to use it for a user."""

SHARED_SESSION: Final = "5a4ed"
SHARED: Final = 12
"""Number of operation ids that all clients use."""

SECRETS: Final = ("", "do navegador", "outro")
"""Secrets that posts may have in place of a password."""

SIZES: Final = (0, 10, 10, 10, PIECE_BYTES + 10, 2 * PIECE_BYTES + 10)
"""Of files, in bytes."""


def _webhook_key(channel: str) -> str:
    """The key of a channel's webhook, which all clients know."""
    return f"bib_{channel:_<32}"


@attrs.define(eq=False)
class Call:
    """One call of a client.

    :param invoked: in simulated seconds.
    :param returned: in simulated seconds; infinity while there is no outcome.
    :param index: for a read, the last entry that the answer reflects, as its server knew.
    :param reader: the user whose ``token`` was sent.
    :param proofs: how the user's name was proven.
    """

    id: str
    request: Write | Query
    invoked: float
    token: str = ""
    reader: str = ""
    proofs: frozenset[Proof] = frozenset({Proof.OPEN})
    returned: float = math.inf
    outcome: Outcome | None = None
    index: int | None = None


@attrs.define
class Uploading:
    """A file of a client.

    :param stored: how many pieces the board has, as far as the client was told.
    """

    id: str
    user: str
    size: int
    stored: int = 0
    posted: bool = False

    def next(self) -> Upload:
        """The piece after those that are stored."""
        begin = self.stored * PIECE_BYTES
        data = f"{self.stored}{self.id:.31}".encode() * (PIECE_BYTES // 32)
        piece = b64encode(data[: self.size - begin]).decode()
        return Upload(self.user, self.id, self.size, self.stored + 1, piece)

    def attached(self) -> Attached:
        """The file as a post names it."""
        return Attached(self.id, "foto.jpg", "image/jpeg")


class World(Struck, Protocol):
    """What a client needs of the board tier."""

    servers: Sequence[Any]
    brokers: Sequence[Machine]
    clients: "Sequence[Client]"
    has_load: bool
    """Whether clients still make new requests."""
    calls: list[Call]
    places: Mapping[bytes, int]
    """The last entry that the answer to a read reflects."""

    @property
    def options(self) -> Any:
        """How the run is set up."""

    def now(self) -> Instant:
        """The time."""

    def send(self, sender: Machine, recipient: Machine, *parts: bytes) -> None:
        """Send a message."""

    def shown(self, stream: Stream, post: Published) -> None:
        """A reader was shown a post."""


class Client(Machine):
    """A client that makes requests, and follows streams.

    :param loops: maximum number of pending requests.
    """

    _world: World

    def __init__(self, world: World, number: int, rng: Random, loops: int) -> None:
        super().__init__(world, number, rng)
        self.load: Final = rng
        self.loops = loops
        self.caller: Caller
        self.reader: Reader
        self.unsettled: dict[str, Call] = {}
        """Calls without an outcome, by id."""
        self.settled: list[Call] = []
        self.cursors: dict[Stream, int] = {}
        self._asked: dict[str, Write | Query] = {}
        """This client's requests with shared ids, by id."""
        self._tokens: dict[str, str] = {}
        """By user."""
        self._files: dict[str, Uploading] = {}
        self._file: Uploading | None = None
        """The file that the client works on.  Its steps follow each other soon, so that a file is read right after its post."""

    def _begin(self) -> None:
        world = self._world
        session = self.load.randbytes(8).hex()
        self.caller = Caller(session, len(world.brokers), 5.0, world.now, self._send)
        self.reader = Reader(self.caller, world.now, self._heard)
        again, self.unsettled = self.unsettled, {}
        for call in again.values():  # after a crash, a client repeats its requests
            if isinstance(call.request, Write):
                self.ask(call.request, call.id, reader=call.reader, token=call.token)
        if not self.cursors and self.loops:
            every = [Stream(StreamKind.CHANNEL, name) for name in CHANNELS]
            every += [Stream(StreamKind.INBOX, name) for name in USERS]
            self.cursors = dict.fromkeys(self.load.sample(every, self.load.randint(0, 2)), 0)
        for stream, cursor in self.cursors.items():
            self.reader.follow(stream, since=cursor)
        for _ in range(self.loops):
            self._next()
        self._tick()

    def _ended(self) -> None:
        pass

    def _lose_power(self) -> None:
        pass

    def _tick(self) -> None:
        self.caller.tick()
        self.reader.tick()
        self.later(TICK_SECONDS, self._tick)

    def _send(self, broker: int, body: bytes) -> None:
        self._world.send(self, self._world.brokers[broker], body)

    def received(self, sender: Machine, *parts: bytes) -> None:
        """Handle a broker's reply, or a publication."""
        if len(parts) == 2:
            self.reader.publication(*parts)
            return
        (body,) = parts
        index = self._world.places.get(body)
        call = None if index is None else self.unsettled.get(replies.read(body).heading.id or "")
        if call is not None and call.index is None:
            call.index = index  # the first answer counts
        self.caller.receive(self._world.brokers.index(sender), [body])

    # Calls

    def ask(
        self,
        request: Write | Query,
        id_: str | None = None,
        then: Callable[[], object] = lambda: None,
        reader: str = "",
        token: str = "",
    ) -> Call:
        """Make a call, and note it.

        :param then: called when it has an outcome.
        :param reader: the user whose token is sent.
        """
        id_ = self.caller.next_id() if id_ is None else id_
        proofs = frozenset({Proof.TOKEN if token else Proof.OPEN})
        call = Call(id_, request, self._world.time.now, token, reader, proofs)
        self._world.calls.append(call)
        self.unsettled[id_] = call
        self.caller.call(request, partial(self._finished, call, then), id=id_, token=token)
        return call

    def administer(self, server: Any, request: Write) -> Call:
        """Make a request as an administrator, who can open a server's directory.  If the server dies, there is no answer."""
        id_ = self.caller.next_id()
        call = Call(id_, request, self._world.time.now, proofs=frozenset({Proof.ADMINISTRATOR}))
        self._world.calls.append(call)

        def answered(body: bytes) -> None:
            call.returned, call.outcome = self._world.time.now, replies.read(body).result

        body = requests.write(request, clock=0, timestamp=self._world.now().wall, id=id_)
        if server.runs:
            server.later(0, lambda: server.core.ask(body, answered))
        return call

    def _finished(self, call: Call, then: Callable[[], object], finished: Finished) -> None:
        call.returned, call.outcome = self._world.time.now, finished.outcome
        request, outcome = call.request, call.outcome
        assert not isinstance(outcome, Refusal) or outcome.code is not Code.MALFORMED, (
            f"S9: {request} is malformed"
        )
        match outcome:
            case LoggedIn(token=token) if token and isinstance(request, Enter):
                if request.user == PROTECTED[0] and not self._tokens:
                    administrator = Set("", ADMINISTRATOR, "", request.user, value=True)
                    self.administer(self.load.choice(self._world.servers), administrator)
                self._tokens[request.user] = token
            case Refusal(code=Code.NOT_AUTHORIZED) if call.token:
                self._tokens.pop(call.reader, None)
            case PieceStored(pieces) if isinstance(request, Upload):
                self._files[request.file].stored = pieces
            case Posted() if isinstance(request, Publish | Send):
                for file in request.files:
                    self._files[file.id].posted = True
        del self.unsettled[call.id]
        self.settled.append(call)
        self._world.note("calls")
        then()

    def _heard(self, event: Event) -> None:
        """Handle an event of a stream, and check that no post is missing."""
        match event:
            case Delivered(stream, post):
                cursor = self.cursors[stream]
                assert post.seq == cursor + 1, (
                    f"S14: a reader was shown {post.seq} after {cursor} of {stream.name}"
                )
                self.cursors[stream] = post.seq
                self._world.shown(stream, post)
            case WasReset(stream, cursor, head):
                raise AssertionError(f"S14: {stream.name} went back from {cursor} to {head}")

    # The load

    def _next(self) -> None:
        pause = self.load.choice(self._world.options.pauses) * self.load.random()
        self.later(pause, self._act)

    def _act(self) -> None:
        if not self._world.has_load:
            return
        if self.load.random() < 0.03:
            self.administer(self.load.choice(self._world.servers), self._rule())
        if self._file is not None and self.load.random() < 0.6:
            request, id_ = self._of_file(self._file), None
        else:
            request, id_ = self._draw()
        if id_ in self.unsettled or (id_ is not None and self._asked.setdefault(id_, request) != request):
            id_ = None  # a late answer to the other request would be taken for this one's
        reader = request.user if isinstance(request, Write) else self.load.choice(("", *PROTECTED))
        if isinstance(request, ShowSettings | Search | Download | ListWebhooks):
            reader = request.user
        token = self._tokens.get(reader, "") if self.load.random() < 0.95 else ""
        if isinstance(request, Enter) or not token:
            reader = token = ""
        if isinstance(request, PublishByWebhook) and request.user == HOOK:
            token = _webhook_key(request.channel if self.load.random() < 0.9 else OWNED)
        self.ask(request, id_, self._next, reader, token)

    def _draw(self) -> tuple[Write | Query, str | None]:
        """Draw a request, and its id; None: a new id."""
        load = self.load
        dice = load.random()
        if dice < 0.08 and self.settled:
            call = load.choice(self.settled[-30:])
            if isinstance(call.request, Write):
                return call.request, call.id
        if dice < 0.16:
            return self._shared()
        if dice < 0.22:
            return Login(load.choice((*USERS, EITHER, HOOK))), None
        if dice < 0.28:
            return CreateChannel(load.choice((*USERS, "")), load.choice((*CHANNELS, BRIEF, EITHER))), None
        if dice < 0.33:
            return load.choice((ListUsers, ListChannels))(
                self._level(), load.choice((None, None, "geral", "ana"))
            ), None
        if dice < 0.48:
            return History(self._level(), self._query()), None
        if dice < 0.60:
            return self._of_accounts(), None
        if dice < 0.72:
            return load.choice((self._of_files, self._of_posts, self._of_webhooks))(), None
        return self._post(load.choice(EVERYBODY)), None

    def _of_webhooks(self) -> Write | Query:
        load = self.load
        user, channel = load.choice(EVERYBODY), load.choice((OWNED, BRIEF, CHANNELS[0]))
        key = _webhook_key(channel)
        match load.randrange(10):
            case 0 | 1 | 2:
                return CreateWebhook(user, channel, load.choice((HOOK, HOOK, HOOK, *self._tokens)), key)
            case 3:
                return RevokeWebhook(user, channel, token_id(key))
            case 4:
                return ListWebhooks(self._level(), user, channel)
            case 5 if user in self._tokens:
                return Enter(user, f"senha de {user}", device=LEGACY_WEBHOOK_DEVICE)
            case _:
                return PublishByWebhook(load.choice((HOOK, HOOK, user)), channel, self._text())

    def _post(self, user: str, *files: Attached) -> Publish | Send:
        load = self.load
        extras = load.choice((0, 0, 3)), files, load.choice(SECRETS)
        if load.random() < 0.35:
            return Send(user, load.choice(EVERYBODY), self._text(), False, *extras)
        return Publish(user, load.choice((*CHANNELS, OWNED, BRIEF)), self._text(), False, *extras)

    def _of_files(self) -> Write | Query:
        """The next step of a file, perhaps of a new one."""
        load = self.load
        if not self._files or load.random() < 0.5:
            id_ = f"{load.getrandbits(128):032x}"
            self._files[id_] = Uploading(id_, load.choice(EVERYBODY), load.choice(SIZES))
        self._file = load.choice(list(self._files.values())[-5:])
        return self._of_file(self._file)

    def _of_file(self, file: Uploading) -> Write | Query:
        """A piece, a cancellation, the post that names the file, or a download.  Now and then, one of them comes too early."""
        load = self.load
        if load.random() < 0.05:
            self._file = None
            return CancelUpload(load.choice((file.user, *EVERYBODY)), file.id)
        if file.stored < pieces_in(file.size) and load.random() < 0.9:
            return file.next()
        if file.posted is (load.random() < 0.1):
            return self._post(file.user, file.attached())
        self._file = None
        level = load.choice((ReadLevel.LOCAL, ReadLevel.LINEARIZABLE))
        return Download(level, load.choice(EVERYBODY), file.id, load.choice((None, None, 1)))

    def _of_posts(self) -> Write:
        """A reaction, or a change by the secret of a post."""
        load = self.load
        posts = [call for call in self.settled[-50:] if isinstance(call.outcome, Posted)]
        if not posts or load.random() < 0.3:
            inbox = load.random() < 0.3
            stream = load.choice(USERS if inbox else (*CHANNELS, BRIEF))
            removes = load.random() < 0.3
            return React(
                load.choice(EVERYBODY), inbox, stream, load.randrange(1, 10), load.choice("👍🎉"), removes
            )
        call = load.choice(posts)
        request, outcome = call.request, call.outcome
        assert isinstance(request, Publish | Send | PublishByWebhook)
        assert isinstance(outcome, Posted)
        inbox = isinstance(request, Send)
        stream = request.receiver if isinstance(request, Send) else request.channel
        text = load.choice(("", self._text()))
        own = "" if isinstance(request, PublishByWebhook) else request.secret
        secret = load.choice((own, own, *SECRETS))
        return Amend(request.user, inbox, stream, outcome.seq, text, secret)

    def _text(self) -> str:
        load = self.load
        return f"client{self.number} {load.getrandbits(32):08x} {'x' * load.choice((0, 0, 10, 300, 5000))}"

    def _of_accounts(self) -> Write | Query:
        """A request about passwords, rights or settings, or a change of a post.  Half of these are refused."""
        load = self.load
        user, other = load.choice(PROTECTED), load.choice(EVERYBODY)
        if user not in self._tokens:
            return Enter(user, f"senha de {user}")
        channel = load.choice((OWNED, OWNED, *CHANNELS))
        text = self._text()
        match load.randrange(14):
            case 0:
                return Enter(user, f"senha de {user}", load.choice((None, f"senha de {user}")))
            case 1:
                return CreateChannel(user, OWNED)
            case 2 | 3 | 4 | 5:
                seq = load.randrange(1, load.choice((3, 30)))
                return Amend(user, False, channel, seq, load.choice(("", text)))
            case 6:
                return Amend(user, True, other, load.randrange(1, 10), load.choice(("", text)))
            case 7:
                # Only in one channel: a search of all may have newer rights than posts, and the model has one state for both.
                return Search(
                    self._level(), user, f"client{load.choice(self._world.clients).number}", channel, None, 50
                )
            case 8 | 9:
                return ShowSettings(self._level(), user, load.choice(("", channel)))
            case _:
                return self._setting(user, other, channel)

    def _setting(self, user: str, other: str, channel: str) -> Set:
        load = self.load
        none = None, None
        return load.choice(
            (
                Set(user, TOPIC, channel, "", load.choice((self._text(), None))),
                Set(user, ROLE, channel, other, load.choice((OWNER, MODERATOR, MEMBER, None))),
                Set(user, PRIVATE, channel, "", load.choice((True, *none))),
                Set(user, MUTED, load.choice((channel, "")), other, load.choice((0.5, None))),
                Set(user, READ, "", channel, load.randrange(100)),
                Set(user, TOKEN, "", token_id(self._tokens[user]), None),
                self._rule(user),
            )
        )

    def _rule(self, user: str = "") -> Set:
        """A change that only administrators may make if a channel has no owner."""
        load = self.load
        if load.random() < 0.6:
            what, value = load.choice(
                (
                    (KEEP_POSTS, load.choice((2, 10, None))),
                    (REMOVED, True),
                    (ARCHIVED, load.choice((True, None, None))),
                    (TITLE, load.choice(("Título", EITHER, None))),
                )
            )
            return Set(user, what, load.choice((BRIEF, OWNED)) if what == TITLE else BRIEF, "", value)
        if load.random() < 0.3:
            return Set(user, OPEN_SPACE, "", "", load.choice((3 * PIECE_BYTES, None)))
        return Set(user, POLICY, "", "", load.choice((None, None, ACCOUNTS, INVITED)))

    def _shared(self) -> tuple[Write, str]:
        """An operation that other clients request under the same id, too.  Now and then, the id is used for something else."""
        load = self.load
        number, user = load.randrange(SHARED), load.choice(USERS)
        text = f"shared {number}" if load.random() < 0.9 else f"other {number}"
        return Publish(user, CHANNELS[number % len(CHANNELS)], text), f"{SHARED_SESSION}:{number}"

    def _level(self) -> ReadLevel:
        return ReadLevel.LOCAL if self.load.random() < 0.2 else ReadLevel.LINEARIZABLE

    def _query(self) -> PageQuery:
        load = self.load
        since = load.choice((None, None, 0, load.randrange(100)))
        before = load.choice((None, None, None, load.randrange(1, 100)))
        limit = load.choice((1, 10, 50, 500))
        if load.random() < 0.6:
            return PageQuery(StreamKind.CHANNEL, load.choice((*CHANNELS, BRIEF)), None, since, before, limit)
        partner = load.choice((None, None, *USERS))
        return PageQuery(StreamKind.INBOX, load.choice(USERS), partner, since, before, limit)
