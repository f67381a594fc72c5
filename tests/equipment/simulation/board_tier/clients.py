"""The board tier's clients, which drive the production caller and reader with a random workload."""

import math
from base64 import b64encode
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from random import Random
from typing import Any, Final, Protocol

import attrs

from bulletin.core.board.commands import AuthMethod, token_id
from bulletin.core.board.content.attachments import piece_count
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.settings import (
    ACCOUNTS,
    ADMINISTRATOR,
    ANONYMOUS_QUESTIONS,
    ARCHIVED,
    CHANNEL_LIMIT,
    FILE_LIMIT,
    GROUP_LIMIT,
    INVITE_ONLY,
    KEEP_POSTS,
    LEGACY_WEBHOOK_DEVICE,
    MEMBER,
    MODERATOR,
    MUTED,
    OWNER,
    POLICY,
    PRIVATE,
    READ_POSITION,
    REMOVED,
    ROLE,
    SHARED_QUOTA,
    THREADED,
    TITLE,
    TOKEN,
    TOPIC,
)
from bulletin.core.client.caller import TICK_SECONDS, Caller, CallOutcome, FinishedCall
from bulletin.core.client.reader import Delivered, Event, Reader, WasReset
from bulletin.core.client.streams import Stream
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import PIECE_BYTES
from bulletin.core.operations import replies, request_codec
from bulletin.core.operations.anonymous import AskAnonymously
from bulletin.core.operations.basics import (
    CreateChannel,
    EditPost,
    History,
    ListChannels,
    ListUsers,
    Login,
    PasswordLogin,
    Publish,
    React,
    Search,
    Send,
)
from bulletin.core.operations.files import Attachment, CancelUpload, Download, Upload
from bulletin.core.operations.people import LinkLogin
from bulletin.core.operations.people_replies import GroupOpened
from bulletin.core.operations.polls import CastVote, CreatePoll
from bulletin.core.operations.replies import Amended, LoggedIn, Noted, PieceStored, Posted
from bulletin.core.operations.reports import CloseReport, ListReports, Reported
from bulletin.core.operations.settings import SetSetting, ShowSettings
from bulletin.core.operations.table import Query, ReadLevel, Write
from bulletin.core.operations.webhooks import CreateWebhook, ListWebhooks, PublishByWebhook, RevokeWebhook
from bulletin.core.wire.publications import Published
from tests.equipment.simulation.board_tier.conversation_workload import KnownPost, Scene, conversation_request
from tests.equipment.simulation.board_tier.people_workload import community_administration, community_request
from tests.equipment.simulation.board_tier.report_workload import report_request
from tests.equipment.simulation.fault_scheduler import FaultTarget
from tests.equipment.simulation.machine import Machine

USERS: Final = ("Ana", "Ana Lúcia", "caio", "duda 2")
"""The users without a password. As with the channels, a name that is cut at a blank may be another's."""

PASSWORD_USERS: Final = ("Eva", "Eva de Sá")
"""The users that have passwords. Every client knows these passwords. The first user is made an admin."""

GROUP_USERS: Final = (*PASSWORD_USERS, "ivo", "Gil Araújo")
"""The users that have passwords in a run with conversations, since a group conversation needs three."""

CHANNELS: Final = ("geral", "geral 2", "À noite")
OWNED_CHANNEL: Final = "Sala 7º B"
"""A channel owned by a user with a password."""

EPHEMERAL_CHANNEL: Final = "Sala"
"""A channel with short retention that is also deleted occasionally."""

ALL_USERS: Final = (*USERS, *PASSWORD_USERS)
CONTESTED_NAME: Final = "tanto"
"""A name that some clients use for a user, and some for a channel."""

WEBHOOK_NAME: Final = "Robô do CPD"
"""The name under which webhooks post. Some clients try to register it as a user."""

SHARED_SESSION: Final = "5a4ed"
SHARED_IDS: Final = 12
"""The size of a pool of operation ids that all clients draw from, so that their ids collide."""

SECRETS: Final = ("", "do navegador", "outro")
"""Secrets that clients send with a post. A post's secret lets a user without a password edit it later."""

FILE_SIZES_BYTES: Final = (0, 10, 10, 10, PIECE_BYTES + 10, 2 * PIECE_BYTES + 10)


def _webhook_key(channel: str) -> str:
    """Return the key of a channel's webhook, which all clients know."""
    return f"bib_{channel.encode().hex():_<32}"


@attrs.define(eq=False)
class Call:
    """The record of one client call.

    :param invoked: the simulated time at which the request was sent.
    :param returned: the simulated time at which the call completed, or infinity while it is pending.
    :param index: for a read, the last log index that the reply reflects, as reported by its server.
    :param reader: the user whose ``token`` was sent.
    :param auth_methods: how the user was authenticated.
    """

    id: str
    request: Write | Query
    invoked: float
    token: str = ""
    reader: str = ""
    auth_methods: frozenset[AuthMethod] = frozenset({AuthMethod.UNAUTHENTICATED})
    returned: float = math.inf
    outcome: CallOutcome | None = None
    index: int | None = None


@attrs.define
class UploadProgress:
    """The progress of one file upload.

    :param stored: the number of pieces that the board has acknowledged.
    """

    id: str
    user: str
    size: int
    stored: int = 0
    posted: bool = False

    def next(self) -> Upload:
        """Return the request that uploads the next piece in base64, or the next two as bytes.

        The id decides which. Many files have equal contents, so that uploads race with the deletion of their blobs.
        """
        seed = self.id[0] if self.id[0] < "8" else self.id
        is_binary = self.id[1] < "8"
        numbers = range(self.stored, self.stored + 1 + is_binary)
        data = b"".join(f"{number}{seed:.<31.31}".encode() * (PIECE_BYTES // 32) for number in numbers)
        data = data[: self.size - self.stored * PIECE_BYTES]
        return Upload(
            self.user, self.id, self.size, self.stored + 1, data if is_binary else b64encode(data).decode()
        )

    def attached(self) -> Attachment:
        """Return the attachment that refers to this file in a post."""
        return Attachment(self.id, "foto.jpg", "image/jpeg")


class ClientCluster(FaultTarget, Protocol):
    """The board-tier cluster, as a client sees it."""

    servers: Sequence[Any]
    brokers: Sequence[Machine]
    clients: Sequence[SimulatedClient]
    is_load_running: bool
    """Whether clients keep making new requests."""
    calls: list[Call]
    groups: list[str]
    """The names of all group conversations so far. Everybody can learn them from the proxy."""
    reply_indexes: Mapping[bytes, int]
    """The last log index that each read reply reflects."""

    @property
    def options(self) -> Any: ...

    def now(self) -> Instant: ...

    def send(self, sender: Machine, recipient: Machine, *parts: bytes) -> None: ...

    def on_uploaded(self, upload: Upload) -> None: ...

    def on_delivered(self, stream: Stream, post: Published) -> None:
        """Report that a client received a post of a stream that it follows."""


class SimulatedClient(Machine):
    """A simulated client that makes random requests and follows streams.

    :param loops: the maximum number of pending requests.
    """

    _cluster: ClientCluster

    def __init__(self, cluster: ClientCluster, number: int, rng: Random, loops: int) -> None:
        super().__init__(cluster, number, rng)
        self.rng: Final = rng
        self.loops = loops
        self.caller: Caller
        self.reader: Reader
        self.pending: dict[str, Call] = {}
        """The pending calls, by id."""
        self.completed: list[Call] = []
        self.cursors: dict[Stream, int] = {}
        self._shared_requests: dict[str, Write | Query] = {}
        """This client's first request under each of the operation ids that all clients share."""
        self._tokens: dict[str, str] = {}
        """The login tokens, by user."""
        self._files: dict[str, UploadProgress] = {}
        self._posts = [KnownPost(CHANNELS[2], 1, USERS[0], is_poll=False)]
        """This client's latest posts in channels, after one that is likely to exist."""
        self._file: UploadProgress | None = None
        """The upload in progress, if any.

        Its requests are sent in quick succession, so that the file is downloaded right after it is posted.
        """

    def _begin(self) -> None:
        cluster = self._cluster
        session = self.rng.randbytes(8).hex()
        self.caller = Caller(session, len(cluster.brokers), 5.0, cluster.now, self._send)
        self.reader = Reader(self.caller, cluster.now, self._on_stream_event)
        retries, self.pending = self.pending, {}
        for call in retries.values():  # a client retries its pending writes after a crash
            if isinstance(call.request, Write):
                self.ask(call.request, call.id, reader=call.reader, token=call.token)
        if not self.cursors and self.loops:
            every = [Stream(StreamKind.CHANNEL, name) for name in CHANNELS]
            every += [Stream(StreamKind.INBOX, name) for name in USERS]
            self.cursors = dict.fromkeys(self.rng.sample(every, self.rng.randint(0, 2)), 0)
        for stream, cursor in self.cursors.items():
            self.reader.follow(stream, since=cursor)
        for _ in range(self.loops):
            self._schedule_request()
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
        self._cluster.send(self, self._cluster.brokers[broker], body)

    def received(self, sender: Machine, *parts: bytes) -> None:
        if len(parts) == 2:
            self.reader.receive(*parts)
            return
        (body,) = parts
        index = self._cluster.reply_indexes.get(body)
        call = None if index is None else self.pending.get(replies.read(body).header.id or "")
        if call is not None:
            call.index = index  # the last reply counts: after a temporary refusal, the call is still pending
        self.caller.receive(self._cluster.brokers.index(sender), [body])

    # Calls

    def ask(
        self,
        request: Write | Query,
        id_: str | None = None,
        on_done: Callable[[], object] = lambda: None,
        reader: str = "",
        token: str = "",
    ) -> Call:
        """Send a request and record the call.

        :param on_done: called when the call completes.
        :param reader: the user whose token is sent.
        """
        id_ = self.caller.next_id() if id_ is None else id_
        auth_methods = frozenset({AuthMethod.TOKEN if token else AuthMethod.UNAUTHENTICATED})
        call = Call(id_, request, self._cluster.time.now, token, reader, auth_methods)
        self._cluster.calls.append(call)
        self.pending[id_] = call
        self.caller.call(request, partial(self._on_finished, call, on_done), id=id_, token=token)
        return call

    def administer(self, server: Any, request: Write) -> Call:
        """Send a request to a server as its local administrator. If the server crashes, no reply comes."""
        id_ = self.caller.next_id()
        call = Call(id_, request, self._cluster.time.now, auth_methods=frozenset({AuthMethod.ADMINISTRATOR}))
        self._cluster.calls.append(call)

        def on_reply(body: bytes) -> None:
            call.returned, call.outcome = self._cluster.time.now, replies.read(body).result

        body = request_codec.write(request, clock=0, timestamp=self._cluster.now().wall, id=id_)
        if server.is_running:
            server.later(0, lambda: server.core.admin_request(body, on_reply))
        return call

    def _on_finished(self, call: Call, on_done: Callable[[], object], finished: FinishedCall) -> None:
        call.returned, call.outcome = self._cluster.time.now, finished.outcome
        request, outcome = call.request, call.outcome
        assert not isinstance(outcome, Refusal) or outcome.code is not Code.MALFORMED, (
            f"S9: {request} was refused as malformed"
        )
        if isinstance(outcome, Refusal) and any(
            (earlier.id, earlier.outcome) == (call.id, outcome) and earlier.token != call.token
            for earlier in self.completed
        ):
            # Replies carry only the id, so this may be a duplicate of the refusal of the other token.
            call.outcome = attrs.evolve(outcome, definite=False)
        match outcome:
            case LoggedIn(token=token) if token and isinstance(request, PasswordLogin):
                if request.user == PASSWORD_USERS[0] and not self._tokens:
                    administrator = SetSetting(user="", what=ADMINISTRATOR, which=request.user, value=True)
                    self.administer(self.rng.choice(self._cluster.servers), administrator)
                self._tokens[request.user] = token
            case Refusal(code=Code.NOT_AUTHORIZED) if call.token:
                self._tokens.pop(call.reader, None)
            case PieceStored(pieces) if isinstance(request, Upload):
                self._files[request.file].stored = pieces
                self._cluster.on_uploaded(request)
            case Posted() if isinstance(request, Publish | Send):
                for file in request.files:
                    if file.id in self._files:  # An intruder replays posts with others' files.
                        self._files[file.id].posted = True
        self._note_conversation(call)
        del self.pending[call.id]
        self.completed.append(call)
        self._cluster.count_event("calls")
        on_done()

    def _note_conversation(self, call: Call) -> None:
        match call.request, call.outcome:
            case (
                (Publish(user, channel) | CreatePoll(user, channel) | AskAnonymously(user, channel)),
                Posted(seq=seq),
            ):
                post = KnownPost(channel, seq, user, isinstance(call.request, CreatePoll))
                self._posts = [*self._posts[-9:], post]
                if isinstance(call.request, AskAnonymously):
                    self._cluster.count_event("asked_anonymously")
            case AskAnonymously(channel=channel), Refusal(reason=Reason.ANONYMITY_OFF):
                for setting in THREADED, ANONYMOUS_QUESTIONS:  # Chance would rarely set both.
                    self.administer(
                        self.rng.choice(self._cluster.servers),
                        SetSetting(user="", what=setting, channel=channel, value=True),
                    )
            case _, GroupOpened(channel) if channel not in self._cluster.groups:
                self._cluster.groups.append(channel)
                self._cluster.count_event("group_opened")
            case _, Reported():
                self._cluster.count_event("reported")
            case CloseReport(), Noted():
                self._cluster.count_event("report_closed")
            case CastVote(), Amended():
                self._cluster.count_event("voted")

    def _on_stream_event(self, event: Event) -> None:
        """Handle a stream event, and check that no post was skipped."""
        match event:
            case Delivered(stream, post):
                cursor = self.cursors[stream]
                assert post.seq == cursor + 1, (
                    f"S14: a reader got post {post.seq} of {stream.name} after post {cursor}"
                )
                self.cursors[stream] = post.seq
                self._cluster.on_delivered(stream, post)
            case WasReset(stream, cursor, head):
                raise AssertionError(f"S14: {stream.name} went back from {cursor} to {head}")

    # Workload

    def _schedule_request(self) -> None:
        pause = self.rng.choice(self._cluster.options.pauses) * self.rng.random()
        self.later(pause, self._send_random_request)

    def _send_random_request(self) -> None:
        if not self._cluster.is_load_running:
            return
        if self.rng.random() < 0.03:
            self.administer(self.rng.choice(self._cluster.servers), self._admin_setting())
        if self.rng.random() < 0.02:
            self.administer(
                self.rng.choice(self._cluster.servers),
                community_administration(self.rng, PASSWORD_USERS, USERS),
            )
        request, id_ = self._next_request()
        if id_ in self.pending or (
            id_ is not None and self._shared_requests.setdefault(id_, request) != request
        ):
            id_ = None  # a late reply to the other request would be mistaken for this one's
        accounts = GROUP_USERS if self._cluster.options.favours_conversations else PASSWORD_USERS
        reader = request.user if isinstance(request, Write) else self.rng.choice(("", *accounts))
        if isinstance(request, ShowSettings | Search | Download | ListWebhooks | ListReports):
            reader = request.user
        token = self._tokens.get(reader, "") if self.rng.random() < 0.95 else ""
        if isinstance(request, PasswordLogin | LinkLogin) or not token:
            reader = token = ""
        if isinstance(request, PublishByWebhook) and request.user == WEBHOOK_NAME:
            token = _webhook_key(request.channel if self.rng.random() < 0.9 else OWNED_CHANNEL)
        self.ask(request, id_, self._schedule_request, reader, token)

    def _next_request(self) -> tuple[Write | Query, str | None]:
        """Like :meth:`_random_request`, but prefer the upload in progress, and the requests that this run favours."""
        if self._file is not None and self.rng.random() < 0.6:
            return self._next_file_request(self._file), None
        if self._cluster.options.favours_files and self.rng.random() < 0.5:
            return self._file_request(), None
        if self._cluster.options.favours_conversations and self.rng.random() < 0.5:
            return self._conversation_request(), None
        return self._random_request()

    def _random_request(self) -> tuple[Write | Query, str | None]:
        """Return a random request and the id to send it with. An id of None means a new one."""
        rng = self.rng
        roll = rng.random()
        if roll < 0.08 and self.completed:
            call = rng.choice(self.completed[-30:])
            if isinstance(call.request, Write):
                return call.request, call.id
        if roll < 0.16:
            return self._shared_write()
        if roll < 0.22:
            return Login(rng.choice((*USERS, CONTESTED_NAME, WEBHOOK_NAME))), None
        if roll < 0.28:
            return CreateChannel(
                rng.choice((*USERS, "")), rng.choice((*CHANNELS, EPHEMERAL_CHANNEL, CONTESTED_NAME))
            ), None
        if roll < 0.33:
            return rng.choice((ListUsers, ListChannels))(
                self._level(), rng.choice((None, None, CHANNELS[0], USERS[0]))
            ), None
        if roll < 0.48:
            return History(self._level(), self._query()), None
        if roll < 0.60:
            return self._account_request(), None
        if roll < 0.76:
            kinds = self._file_request, self._reaction_or_edit, self._webhook_request, self._group_request
            return rng.choice(kinds)(), None
        return self._post(rng.choice(ALL_USERS)), None

    def _group_request(self) -> Write | Query:
        channel = self.rng.choice((OWNED_CHANNEL, CHANNELS[2]))
        return community_request(self.rng, self._level(), PASSWORD_USERS, USERS, channel)

    def _conversation_request(self) -> Write | Query:
        user = self.rng.choice(GROUP_USERS)
        if user not in self._tokens:
            return PasswordLogin(user, f"senha de {user}")
        if self.rng.random() < 0.25:
            recent = [(call.request, call.outcome) for call in self._cluster.calls[-200:]]
            return report_request(self.rng, GROUP_USERS, recent)
        channels = CHANNELS[2], OWNED_CHANNEL, EPHEMERAL_CHANNEL
        scene = Scene(GROUP_USERS, USERS, channels, self._cluster.groups[-3:], self._posts)
        return conversation_request(self.rng, self._level(), scene, self._text())

    def _webhook_request(self) -> Write | Query:
        rng = self.rng
        user, channel = rng.choice(ALL_USERS), rng.choice((OWNED_CHANNEL, EPHEMERAL_CHANNEL, CHANNELS[0]))
        key = _webhook_key(channel)
        match rng.randrange(10):
            case 0 | 1 | 2:
                return CreateWebhook(
                    user, channel, rng.choice((WEBHOOK_NAME, WEBHOOK_NAME, WEBHOOK_NAME, *self._tokens)), key
                )
            case 3:
                return RevokeWebhook(user, channel, token_id(key))
            case 4:
                return ListWebhooks(self._level(), user, channel)
            case 5 if user in self._tokens:
                return PasswordLogin(user, f"senha de {user}", device=LEGACY_WEBHOOK_DEVICE)
            case _:
                return PublishByWebhook(rng.choice((WEBHOOK_NAME, WEBHOOK_NAME, user)), channel, self._text())

    def _post(self, user: str, *files: Attachment) -> Publish | Send:
        rng = self.rng
        extras = rng.choice((0, 0, 3)), files, rng.choice(SECRETS)
        if rng.random() < 0.35:
            return Send(user, rng.choice(ALL_USERS), self._text(), False, *extras)
        return Publish(
            user, rng.choice((*CHANNELS, OWNED_CHANNEL, EPHEMERAL_CHANNEL)), self._text(), False, *extras
        )

    def _file_request(self) -> Write | Query:
        """Pick a recent upload at random, sometimes after adding a new one, and return its next request."""
        rng = self.rng
        if not self._files or rng.random() < 0.5:
            id_ = f"{rng.getrandbits(128):032x}"
            self._files[id_] = UploadProgress(id_, rng.choice(ALL_USERS), rng.choice(FILE_SIZES_BYTES))
        self._file = rng.choice(list(self._files.values())[-5:])
        return self._next_file_request(self._file)

    def _next_file_request(self, file: UploadProgress) -> Write | Query:
        """Return the next request for a file: upload a piece, cancel, attach it to a post, or download it.

        Occasionally a request is deliberately sent too early.
        """
        rng = self.rng
        if rng.random() < (0.3 if self._cluster.options.favours_files else 0.05):
            self._file = None
            return CancelUpload(rng.choice((file.user, *ALL_USERS)), file.id)
        if file.stored < piece_count(file.size) and rng.random() < 0.9:
            return file.next()
        if file.posted is (rng.random() < 0.1):
            return self._post(file.user, file.attached())
        self._file = None
        level = rng.choice((ReadLevel.LOCAL, ReadLevel.LINEARIZABLE))
        return Download(
            level, rng.choice(ALL_USERS), file.id, rng.choice((None, None, 1)), rng.random() < 0.5
        )

    def _reaction_or_edit(self) -> Write:
        """Return a random request to react to a post, or to edit or delete one.

        An edit or deletion carries a secret, which is sometimes not the one that the post was sent with.
        """
        rng = self.rng
        posts = [call for call in self.completed[-50:] if isinstance(call.outcome, Posted)]
        if not posts or rng.random() < 0.3:
            inbox = rng.random() < 0.3
            stream = rng.choice(USERS if inbox else (*CHANNELS, EPHEMERAL_CHANNEL))
            removes = rng.random() < 0.3
            return React(
                rng.choice(ALL_USERS), inbox, stream, rng.randrange(1, 10), rng.choice("👍🎉"), removes
            )
        call = rng.choice(posts)
        request, outcome = call.request, call.outcome
        assert isinstance(request, Publish | Send | PublishByWebhook | CreatePoll | AskAnonymously)
        assert isinstance(outcome, Posted)
        inbox = isinstance(request, Send)
        stream = request.receiver if isinstance(request, Send) else request.channel
        text = rng.choice(("", self._text()))
        own = "" if isinstance(request, PublishByWebhook | AskAnonymously) else request.secret
        secret = rng.choice((own, own, *SECRETS))
        return EditPost(request.user, inbox, stream, outcome.seq, text, secret)

    def _text(self) -> str:
        rng = self.rng
        return f"client{self.number} {rng.getrandbits(32):08x} {'x' * rng.choice((0, 0, 10, 300, 5000))}"

    def _account_request(self) -> Write | Query:
        """Return a request about passwords, permissions, settings or edits. About half are refused."""
        rng = self.rng
        user, other = rng.choice(PASSWORD_USERS), rng.choice(ALL_USERS)
        if user not in self._tokens:
            return PasswordLogin(user, f"senha de {user}")
        channel = rng.choice((OWNED_CHANNEL, OWNED_CHANNEL, *CHANNELS))
        text = self._text()
        match rng.randrange(14):
            case 0:
                return PasswordLogin(user, f"senha de {user}", rng.choice((None, f"senha de {user}")))
            case 1:
                return CreateChannel(user, OWNED_CHANNEL)
            case 2 | 3 | 4 | 5:
                seq = rng.randrange(1, rng.choice((3, 30)))
                return EditPost(user, False, channel, seq, rng.choice(("", text)))
            case 6:
                return EditPost(user, True, other, rng.randrange(1, 10), rng.choice(("", text)))
            case 7:
                # Search one channel only: a global search may see permissions that are newer than its posts,
                # whereas the model has a single state for both.
                return Search(
                    self._level(),
                    user,
                    f"client{rng.choice(self._cluster.clients).number}",
                    channel,
                    None,
                    50,
                )
            case 8 | 9:
                return ShowSettings(self._level(), user, rng.choice(("", channel)))
            case _:
                return self._setting(user, other, channel)

    def _setting(self, user: str, other: str, channel: str) -> SetSetting:
        rng = self.rng
        none = None, None
        return rng.choice(
            (
                SetSetting(user, TOPIC, channel, value=rng.choice((self._text(), None))),
                SetSetting(user, ROLE, channel, other, rng.choice((OWNER, MODERATOR, MEMBER, None))),
                SetSetting(user, PRIVATE, channel, value=rng.choice((True, *none))),
                SetSetting(user, MUTED, rng.choice((channel, "")), other, rng.choice((0.5, None))),
                SetSetting(user, READ_POSITION, which=channel, value=rng.randrange(100)),
                SetSetting(user, TOKEN, which=token_id(self._tokens[user]), value=None),
                self._admin_setting(user),
            )
        )

    def _admin_setting(self, user: str = "") -> SetSetting:
        """Return a random setting change that only an administrator or the channel's owner may make."""
        rng = self.rng
        if rng.random() < 0.6:
            what, value = rng.choice(
                (
                    (KEEP_POSTS, rng.choice((2, 10, None))),
                    (REMOVED, True),
                    (ARCHIVED, rng.choice((True, None, None))),
                    (TITLE, rng.choice(("Título", CONTESTED_NAME, None))),
                )
            )
            return SetSetting(
                user,
                what,
                rng.choice((EPHEMERAL_CHANNEL, OWNED_CHANNEL)) if what == TITLE else EPHEMERAL_CHANNEL,
                value=value,
            )
        if rng.random() < 0.3:
            return SetSetting(user, SHARED_QUOTA, value=rng.choice((3 * PIECE_BYTES, None)))
        if self._cluster.options.favours_conversations and rng.random() < 0.3:
            limit = rng.choice((CHANNEL_LIMIT, GROUP_LIMIT, FILE_LIMIT))
            return SetSetting(user, limit, value=rng.choice((rng.randint(1, 6), None)))
        return SetSetting(user, POLICY, value=rng.choice((None, None, ACCOUNTS, INVITE_ONLY)))

    def _shared_write(self) -> tuple[Write, str]:
        """Return a request to post, and an operation id for it from the pool that all clients share.

        The user is random and the text occasionally differs, so one id is also used for different requests.
        """
        rng = self.rng
        number, user = rng.randrange(SHARED_IDS), rng.choice(USERS)
        text = f"shared {number}" if rng.random() < 0.9 else f"other {number}"
        return Publish(user, CHANNELS[number % len(CHANNELS)], text), f"{SHARED_SESSION}:{number}"

    def _level(self) -> ReadLevel:
        return ReadLevel.LOCAL if self.rng.random() < 0.2 else ReadLevel.LINEARIZABLE

    def _query(self) -> PageQuery:
        rng = self.rng
        since = rng.choice((None, None, 0, rng.randrange(100)))
        before = rng.choice((None, None, None, rng.randrange(1, 100)))
        limit = rng.choice((1, 10, 50, 500))
        if rng.random() < 0.6:
            return PageQuery(
                StreamKind.CHANNEL, rng.choice((*CHANNELS, EPHEMERAL_CHANNEL)), None, since, before, limit
            )
        partner = rng.choice((None, None, *USERS))
        return PageQuery(StreamKind.INBOX, rng.choice(USERS), partner, since, before, limit)
