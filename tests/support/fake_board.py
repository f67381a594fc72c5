"""An in-memory fake of a board and of the client's sockets, with switches that inject failures."""

import io
import os
from base64 import b64encode
from pathlib import Path

from bulletin.cli.output import Console
from bulletin.core.board.content.attachments import split_pieces
from bulletin.core.board.model import StreamKind
from bulletin.core.board.text.name_words import words_of
from bulletin.core.board.text.names import NameIndex
from bulletin.core.board.text.validation import visible_form
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from bulletin.core.formatting.mentions import find_mentions
from bulletin.core.operations import basics as requests, files, replies, request_codec
from bulletin.core.operations.channel_replies import UnreadChannels
from bulletin.core.operations.channels import CountUnread
from bulletin.core.operations.directory import FindPeople, PeopleFound, Profile
from bulletin.core.operations.replies import (
    ChannelCreated,
    ChannelNames,
    FileRead,
    LoggedIn,
    PieceStored,
    Posted,
    PublishedPage,
    Receipt,
    UserNames,
)
from bulletin.core.wire import refusals
from bulletin.core.wire.machines import MACHINES_REQUEST
from bulletin.core.wire.publications import Published, write_post
from bulletin.transport.bounds import SocketCounters
from tests.support.memory_sockets import Transport

WALL_TIME = 1_700_000_000.0
NAMES_PER_PAGE = 3


class FakeBoard:
    """Answers encoded requests from a few lists in memory.

    It has no accounts, permissions or settings: use `CoreBoard` for those. It is for tests that need many
    posts, or states that a correct board never reaches.

    :ivar canned: fixed results, by type of request.
    :ivar refusal: while it is set, every request is refused with it.
    :ivar gone: the number of oldest posts that have been removed, by stream.
    :ivar seen: all requests received, in order, including retries.
    """

    def __init__(self):
        self.users = []
        self.channels = []
        self.posts = {}
        self.gone = {}
        self.files = {}
        self.canned = {}
        self.refusal = None
        self.seen = []
        self.results_by_id = {}

    def answer(self, body):
        incoming = request_codec.read(body)
        if body != MACHINES_REQUEST:  # A client sends it before or after its first request.
            self.seen.append(incoming)
        heading = incoming.header
        if self.refusal is not None:
            return refusals.refuse(heading, self.refusal, 9, WALL_TIME)
        if heading.id not in self.results_by_id:
            self.results_by_id[heading.id] = self.apply(incoming.request, heading.id)
        result = self.results_by_id[heading.id]
        write = refusals.refuse if isinstance(result, Refusal) else replies.write
        return write(heading, result, 9, WALL_TIME)

    def apply(self, request, id_):
        match request:
            case _ if type(request) in self.canned:
                return self.canned[type(request)]
            case requests.Login(user, careful):
                return self.refuse_if_similar(self.users, user, careful) or LoggedIn(
                    self.register(self.users, user)
                )
            case requests.CreateChannel(_, channel, careful):
                similar = self.refuse_if_similar(self.channels, channel, careful)
                return similar or ChannelCreated(self.register(self.channels, channel))
            case requests.ListUsers(_, after):
                return UserNames(*self.names(self.users, after))
            case FindPeople():
                return self.find_people(request)
            case requests.ListChannels(_, after):
                names, more = self.names(self.channels, after, len(self.channels))
                return ChannelNames(names, more, tuple(map(self.last, names)))
            case requests.Publish(user, channel, message, reply=reply):
                if channel not in self.channels:
                    return Refusal(Code.NO_SUCH_CHANNEL, "canal")
                return self.post(Stream(StreamKind.CHANNEL, channel), user, message, id_, reply=reply)
            case requests.Send(user, receiver, message):
                return self.post(Stream(StreamKind.INBOX, receiver), user, message, id_)
            case requests.History(_, query):
                return self.page(query)
            case files.Upload(_, file, size, number):
                pieces = self.files.setdefault(file, (size, []))[1]
                pieces[number - 1 :] = [
                    b64encode(piece).decode() for piece in split_pieces(request.content())
                ]
                return PieceStored(len(pieces))
            case files.Download(_, _, file, since):
                if file not in self.files:
                    return Refusal(Code.NO_SUCH_FILE, "arquivo")
                size, pieces = self.files[file]
                return FileRead("olá.png", "image/png", size, tuple(pieces[since : since + 2]), more=False)
            case CountUnread():
                return UnreadChannels((), ())
            case Refusal():
                return request
            case _:
                return Refusal(Code.UNKNOWN_OPERATION)

    def refuse_if_similar(self, names, name, careful):
        """Return a refusal if a new name looks like an existing one or, with ``careful``, differs only in case."""
        if name not in names:
            for other in names:
                if visible_form(other) == visible_form(name) or (
                    careful and visible_form(other).casefold() == visible_form(name).casefold()
                ):
                    field = "user" if names is self.users else "canal"
                    return Refusal(Code.SIMILAR_NAME, field, similar=other)
        return None

    def register(self, names, name):
        existing = name in names
        if not existing:
            names.append(name)
        return existing

    def names(self, names, after, most=NAMES_PER_PAGE):
        if after and after not in names:
            return (), False
        start = names.index(after) + 1 if after else 0
        return tuple(names[start : start + most]), len(names) > start + most

    def name_index(self):
        return NameIndex.of(dict.fromkeys(self.users, ""))

    def find_people(self, query):
        if query.names is not None:
            found = query.names
        elif query.called:
            found = self.name_index().meant_by(query.called)
        elif query.matching:
            found = set(self.name_index().words.with_prefixes(words_of(query.matching)))
        else:
            found = self.users
        people = tuple(Profile(name, "", False, False, False, 0.0) for name in self.users if name in found)
        return PeopleFound(people[: query.limit], len(people) > query.limit)

    def last(self, channel):
        return len(self.posts.get(Stream(StreamKind.CHANNEL, channel), ()))

    def post(self, stream, user, message, id_, **fields):
        posts = self.posts.setdefault(stream, [])
        seq = len(posts) + 1
        if stream.kind is StreamKind.CHANNEL and "@" in (message or ""):
            fields.setdefault("mentions", find_mentions(message, self.name_index()).stored)
        posts.append(
            Published(
                stream.kind,
                stream.name,
                seq,
                id_,
                user,
                message,
                WALL_TIME,
                None,
                100 + seq,
                WALL_TIME + seq,
                None,
                **fields,
            )
        )
        return Posted(id_, seq, Receipt(7, 2, bytes(range(32))))

    def write(self, channel, *messages, user="bob"):
        """Store posts by another user, and return their publications."""
        stream = Stream(StreamKind.CHANNEL, channel)
        self.register(self.channels, channel)
        for message in messages:
            self.post(stream, user, message, f"b:{len(self.posts.get(stream, ()))}")
        return [write_post(post) for post in self.posts[stream][-len(messages) :]]

    def page(self, query):
        if query.kind is StreamKind.CHANNEL and query.stream not in self.channels:
            return Refusal(Code.NO_SUCH_CHANNEL, "canal")
        stream = Stream(query.kind, query.stream)
        gone = self.gone.get(stream, 0)
        posts = self.posts.get(stream, [])[gone:]
        if query.partner is not None:
            sides = ((query.stream, query.partner), (query.partner, query.stream))
            posts = [
                post
                for reader, author in sides
                for post in self.posts.get(Stream(query.kind, reader), [])
                if post.user == author
            ]
            posts.sort(key=lambda post: post.clock)
        if query.since is not None:
            selected = [post for post in posts if post.seq > query.since]
            return PublishedPage(tuple(selected[: query.limit]), len(selected) > query.limit, gone)
        selected = [post for post in posts if query.before is None or post.seq < query.before]
        return PublishedPage(tuple(selected[-query.limit :]), len(selected) > query.limit, gone)


class Output(io.BytesIO):
    """An output buffer with a real file descriptor that never hangs up."""

    def __init__(self):
        super().__init__()
        self.file = Path(os.devnull).open("wb")  # noqa: SIM115 - stays open for the lifetime of the object

    def fileno(self):
        return self.file.fileno()


class CapturedConsole:
    """A console that captures its output for assertions."""

    def __init__(self):
        self.out, self.err = Output(), io.BytesIO()
        self.console = Console(self.out, self.err)

    @property
    def lines(self):
        return self.out.getvalue().decode().splitlines()

    @property
    def stderr_lines(self):
        return self.err.getvalue().decode().splitlines()


class MemorySockets:
    """Replaces the client's ZeroMQ sockets, and connects them to a `FakeBoard`.

    :ivar unreachable: the endpoints at which nothing listens.
    :ivar silent: the endpoints that accept requests but never reply.
    """

    def __init__(self, board):
        self.board = board
        self.unreachable = set()
        self.silent = set()
        self.dealers = []
        self.subscribers = []
        self.transports = []

    def Transport(self, reactor):
        self.transports.append(Transport(reactor))
        return self.transports[-1]

    def Dealer(self, transport, **arguments):
        self.dealers.append(MemoryDealer(self, **arguments))
        return self.dealers[-1]

    def Subscriber(self, transport, **arguments):
        self.subscribers.append(MemorySubscriber(**arguments))
        return self.subscribers[-1]

    def turn(self):
        """Answer all pending requests, including those that the replies trigger."""
        answered = True
        while answered:
            for transport in self.transports:
                transport.run_pending_calls()
            answered = sum(dealer.turn() for dealer in self.dealers)

    def publish(self, *publications):
        for subscriber in self.subscribers:
            subscriber.deliver(publications)
        self.turn()


class MemoryDealer:
    locked_out = False

    def __init__(
        self, sockets, *, connect, received, turn_ended=lambda: None, max_backlog, linked=None, keys=None
    ):
        (self.endpoint,) = connect
        self.linked, self.keys = linked, keys
        self.bound = ()
        self.counters = SocketCounters()
        self._sockets, self._received, self._turn_ended = sockets, received, turn_ended
        self.sent = []
        self._unanswered = []

    def send(self, *parts):
        self.sent.append(parts)
        self._unanswered.append(parts)
        self.counters.sent += self.endpoint not in self._sockets.unreachable

    def turn(self):
        if self.endpoint in self._sockets.unreachable | self._sockets.silent or not self._unanswered:
            return False
        unanswered, self._unanswered = self._unanswered, []
        for (body,) in unanswered:
            self.counters.received += 1
            self._received([self._sockets.board.answer(body)])
        self._turn_ended()
        return True


class MemorySubscriber:
    def __init__(self, *, connect, received, turn_ended=lambda: None, linked=None):
        self.connected = connect
        self.linked = linked
        self.bound = ()
        self.counters = SocketCounters()
        self.topics = []
        self._received, self._turn_ended = received, turn_ended

    def subscribe(self, topic):
        if topic not in self.topics:
            self.topics.append(topic)

    def unsubscribe(self, topic):
        if topic in self.topics:
            self.topics.remove(topic)

    def deliver(self, publications):
        for topic, body in publications:
            if any(topic.startswith(subscribed) for subscribed in self.topics):
                self._received(topic, body)
        self._turn_ended()
