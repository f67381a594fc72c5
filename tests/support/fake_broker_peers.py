"""A dispatcher with a clock that a test turns, and servers and clients that say what the test lets them."""

from bulletin.core import codec
from bulletin.core.broker import Dispatcher
from bulletin.core.clocks import Instant
from bulletin.core.wire import broker as wire

PREFIX = b"\xaa" * 8
WALL = 1_700_000_000.0


def body(operation="login", **fields):
    """A client's body: MessagePack, native envelope."""
    return codec.pack({"opcao": operation, "dados": {"user": "ana", "clock": 5, **fields}})


def opened(reply):
    """A reply's outer map, whichever encoding."""
    bounds = {"bytes_max": 10**7, "nesting_max": 12, "items_max": 10**5}
    return codec.unpack_json(reply, **bounds) if reply[:1] == b"{" else codec.unpack(reply, **bounds)


def data_of(reply):
    """A reply's inner map, whichever envelope."""
    outer = opened(reply)
    return outer.get("dados") or outer["data"]


def refused(reply):
    """The code and the definiteness of a refusal's body."""
    inner = data_of(reply)
    assert inner["status"] == "erro", inner
    return inner["erro"], inner["definitivo"]


class Bench:
    """Drives one dispatcher.

    :ivar handed: per server, the requests that it was given and that ``take`` has not taken.
    :ivar answers: ``(envelope, body)`` in the order in which they were given.
    :ivar gone: servers whose connections take nothing.
    """

    def __init__(self, **options):
        self.now = Instant(100.0, WALL)
        self.handed = {}
        self.sessions = {}
        self.answers = []
        self.messages = []
        self.gone = set()
        self.dispatcher = Dispatcher(
            PREFIX,
            self.now,
            self.sent,
            lambda envelope, reply: self.answers.append((envelope, reply)),
            **options,
        )

    def sent(self, identity, frame):
        if identity in self.gone:
            return False
        message = wire.TO_SERVER.decode(frame)
        self.messages.append((identity, message))
        if isinstance(message, wire.Requests):
            assert message.session == self.sessions[identity]
            self.handed.setdefault(identity, []).extend(message.requests)
        return True

    def pass_time(self, seconds, *, alive=(), step=0.05):
        """Let time pass in ticks; the servers named are heard all the while."""
        end = self.now.monotonic + seconds
        while self.now.monotonic < end - 1e-9:
            moment = min(step, end - self.now.monotonic)
            self.now = Instant(self.now.monotonic + moment, self.now.wall + moment)
            for identity in alive:
                self.heartbeat(identity)
            self.dispatcher.tick(self.now)
            self.dispatcher.turn_ended()

    def ask(self, client=b"c1", content=None, *, turn=True):
        """A client's request."""
        self.dispatcher.client((client, b""), [content or body("listar canais")], self.now)
        if turn:
            self.dispatcher.turn_ended()

    def server(self, identity, message):
        """A message from a server."""
        self.dispatcher.server(identity, wire.TO_BROKER.encode(message), self.now)
        self.dispatcher.turn_ended()

    def heartbeat(self, identity, session=None, *, accepts=True, term=0):
        self.sessions[identity] = session or self.sessions.get(identity, 1)
        beat = wire.ServerHeartbeat(
            identity.decode(), self.sessions[identity], accepts, term, 1, self.now.wall
        )
        self.server(identity, beat)

    def take(self, identity):
        """What a server was given since it was last asked."""
        return self.handed.pop(identity, [])

    def reply(self, identity, request, result=wire.SUCCESS, content=b"done", *, attempt=None):
        """A server's reply to one attempt."""
        row = wire.Reply(request.id, attempt or request.attempt, result, content)
        self.server(identity, wire.Replies((row,), 1, self.now.wall))

    @property
    def counters(self):
        return self.dispatcher.counters
