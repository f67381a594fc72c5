"""Fake ZeroMQ sockets for a role. They record what the role sends, and the test delivers what it receives."""

from bulletin.transport.bounds import QueueFull, SocketCounters


class Socket:
    is_fully_connected, locked_out = True, False

    def __init__(
        self,
        transport,
        *,
        received=None,
        listen=(),
        connect=(),
        turn_ended=None,
        linked=None,
        bounds=None,
        max_backlog=None,
    ):
        self.listen, self.connect = tuple(listen), tuple(connect)
        self.bound = tuple(endpoint.replace(":0", ":40001") for endpoint in self.listen)
        self.counters = SocketCounters()
        self.received, self.turn_ended = received, turn_ended
        self.linked, self.bounds, self.max_backlog = linked, bounds, max_backlog
        self.sent = []
        self.full = False
        self.open = True
        transport.sockets.append(self)

    def deliver(self, *parts):
        self.received(list(parts))

    def send(self, *parts):
        assert self.open, "sent after the end"
        if self.full:
            self.counters.dropped += 1
            raise QueueFull("full")
        self.sent.append(parts)

    def close(self):
        self.open = False

    def take(self):
        taken, self.sent = self.sent, []
        return taken


class Router(Socket):
    """A fake ROUTER socket.

    :ivar gone: the identities of peers to which sending fails.
    """

    def __init__(self, transport, **arguments):
        super().__init__(transport, **arguments)
        self.gone = set()

    @property
    def endpoint(self):
        return self.bound[0]

    def deliver(self, *messages):
        """Deliver messages in one reactor turn. Each message is a pair of envelope and body frames."""
        for envelope, frames in messages:
            self.received(envelope, frames)
        if self.turn_ended is not None:
            self.turn_ended()

    def send_to(self, envelope, *parts):
        if envelope[0] in self.gone:
            return False
        self.sent.append((envelope, *parts))
        return True


class Publisher(Socket):
    def __init__(self, transport, *, subscribed, **arguments):
        super().__init__(transport, **arguments)
        subscribed(True)

    def publish(self, topic, body):
        self.send(topic, body)


class Transport:
    def __init__(self, reactor):
        self.reactor = reactor
        self.sockets = []
        self._soon = []

    def turn(self, begin):
        begin()

    def soon(self, function):
        call = self.reactor.callLater(0, function)
        self._soon = [each for each in (*self._soon, call) if each.active()]
        return lambda: call.cancel() if call.active() else None

    def run_pending_calls(self):
        """Run the functions passed to `soon`, but no other timer."""
        for call in self._soon:
            if call.active():
                function = call.func
                call.cancel()
                function()

    def shutdown(self):
        for socket in self.sockets:
            socket.open = False


class Sockets:
    """A fake of :class:`bulletin.transport.sockets.Sockets`."""

    Router = Router
    Dealer = Socket
    Publisher = Publisher

    def __init__(self):
        self.transport = None

    def Transport(self, reactor):
        self.transport = Transport(reactor)
        return self.transport

    def connected_to(self, endpoint):
        (socket,) = [socket for socket in self.transport.sockets if endpoint in socket.connect]
        return socket

    @property
    def routers(self):
        return [socket for socket in self.transport.sockets if isinstance(socket, Router)]
