"""A harness for the broker's dispatcher, with a manual clock and scripted servers and clients."""

from bulletin.core import codec
from bulletin.core.broker import Dispatcher
from bulletin.core.clocks import Instant
from bulletin.core.wire import broker as wire

PREFIX = b"\xaa" * 8
WALL = 1_700_000_000.0


def request_body(operation="login", **fields):
    """Return a client's request body, in MessagePack and the native dialect."""
    return codec.pack({"opcao": operation, "dados": {"user": "ana", "clock": 5, **fields}})


def outer_map_of(reply):
    """Decode a reply in either encoding, and return its outer map."""
    bounds = {"bytes_max": 10**7, "nesting_max": 12, "items_max": 10**5}
    return codec.unpack_json(reply, **bounds) if reply[:1] == b"{" else codec.unpack(reply, **bounds)


def data_of(reply):
    """Return the inner map of a reply in either dialect."""
    outer = outer_map_of(reply)
    return outer.get("dados") or outer["data"]


def refusal_of(reply):
    """Return a refusal's error code, and whether the request definitely had no effect."""
    inner = data_of(reply)
    assert inner["status"] == "erro", inner
    return inner["erro"], inner["definitivo"]


class DispatcherHarness:
    """Drives one dispatcher.

    :ivar dispatched: for each server, the requests sent to it that ``pop_requests`` has not returned yet.
    :ivar answers: the replies to clients, in order, as ``(envelope, body)``.
    :ivar in_progress: the ids that each server reports with its heartbeats; None if it reports nothing.
    :ivar disconnected: the servers whose connections accept no messages.
    """

    def __init__(self, **options):
        self.now = Instant(100.0, WALL)
        self.dispatched = {}
        self.sessions = {}
        self.in_progress = {}
        self.answers = []
        self.messages = []
        self.disconnected = set()
        self.dispatcher = Dispatcher(
            PREFIX,
            self.now,
            self._to_server,
            lambda envelope, reply: self.answers.append((envelope, reply)),
            **options,
        )

    def _to_server(self, identity, frame):
        if identity in self.disconnected:
            return False
        message = wire.TO_SERVER.decode(frame)
        self.messages.append((identity, message))
        if isinstance(message, wire.Requests):
            assert message.session == self.sessions[identity]
            self.dispatched.setdefault(identity, []).extend(message.requests)
        return True

    def advance(self, seconds, *, alive=(), step=0.05):
        """Advance the clock in ticks, with a heartbeat at each tick from the servers in ``alive``."""
        end = self.now.monotonic + seconds
        while self.now.monotonic < end - 1e-9:
            moment = min(step, end - self.now.monotonic)
            self.now = Instant(self.now.monotonic + moment, self.now.wall + moment)
            for identity in alive:
                self.heartbeat(identity)
            self.dispatcher.tick(self.now)
            self.dispatcher.turn_ended()

    def send_request(self, client=b"c1", content=None, *, turn=True):
        """Send a request from a client."""
        self.dispatcher.receive_from_client(
            (client, b""), [content or request_body("listar canais")], self.now
        )
        if turn:
            self.dispatcher.turn_ended()

    def send_from_server(self, identity, message):
        """Send a message from a server."""
        self.dispatcher.receive_from_server(identity, wire.TO_BROKER.encode(message), self.now)
        self.dispatcher.turn_ended()

    def heartbeat(self, identity, session=None, *, accepts=True, term=0):
        self.sessions[identity] = session or self.sessions.get(identity, 1)
        beat = wire.ServerHeartbeat(
            identity.decode(), self.sessions[identity], accepts, term, 1, self.now.wall
        )
        self.send_from_server(identity, beat)
        if (ids := self.in_progress.get(identity, ())) is not None:
            self.send_from_server(
                identity, wire.InProgress(ids, self.dispatcher.clock.value, 1, self.now.wall)
            )

    def pop_requests(self, identity):
        """Return the requests dispatched to a server since the last call."""
        return self.dispatched.pop(identity, [])

    def reply(self, identity, request, result=wire.SUCCESS, content=b"done", *, attempt=None):
        """Send a server's reply to one attempt of a request."""
        row = wire.ForwardedReply(request.id, attempt or request.attempt, result, content)
        self.send_from_server(identity, wire.Replies((row,), 1, self.now.wall))

    @property
    def counters(self):
        return self.dispatcher.counters
