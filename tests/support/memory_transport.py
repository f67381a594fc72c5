"""Provides in-memory fakes of the roles' sockets, on a network that the test controls.

Nothing is delivered by itself: a test calls `MemoryNetwork.deliver`, or gives the network a `task.Clock` and
advances it. Messages arrive in the order of sending, in turns of at most 64 per socket, each followed by the
socket's ``turn_ended``, so every run is deterministic. Pass ``sockets=network.sockets`` to a role.
"""

from collections import Counter, deque

import attrs

from bulletin.core.limits import PUBLICATION_BYTES_MAX
from bulletin.transport.bounds import (
    CLIENT_PORT_BOUNDS,
    INTERNAL_BOUNDS,
    TOPIC_BYTES_MAX,
    QueueFull,
    SocketCounters,
)
from bulletin.transport.endpoints import EndpointError

MESSAGES_PER_TURN = 64
TURNS_MAX = 100_000


class MemoryNetwork:
    """Connects the in-memory sockets of one test.

    :param clock: if given, messages are delivered when the clock advances; otherwise only by `deliver`.
    """

    def __init__(self, clock=None):
        self.clock = clock
        self.listening = {}
        self.in_flight = deque()
        self.loses = lambda _sender, _receiver, _parts: False
        """This hook takes the sender, the receiver and the frames, and returns whether the message is lost."""
        self._scheduled = False
        self._ports = 0
        self._identities = 0
        self.sockets = MemorySockets(self)

    def deliver(self):
        """Deliver all messages in flight, and those sent in response, until none are left."""
        turns = 0
        while self.in_flight:
            turns += 1
            assert turns < TURNS_MAX, "the sockets never stop answering each other"
            self._turn()

    def _turn(self):
        """Deliver at most one batch of messages to each socket."""
        received_counts, waiting = Counter(), deque()
        turn, self.in_flight = self.in_flight, deque()
        for message in turn:
            receiver = message.receiver
            if not receiver.open:
                continue
            if received_counts[receiver] == MESSAGES_PER_TURN:
                waiting.append(message)
                continue
            received_counts[receiver] += 1
            message.link.queued[receiver] -= 1
            receiver.receive(message.parts, message.link)
        self.in_flight = waiting + self.in_flight
        for receiver in received_counts:
            if receiver.open and receiver.turn_ended is not None:
                receiver.turn_ended()
        for link in {message.link for message in turn}:
            for end in link.ends:
                end.on_writable()

    def enqueue(self, link, sender, parts):
        """Queue a message for delivery, and return whether the queue had space."""
        receiver = link.other(sender)
        if link.queued[receiver] >= sender.bounds.send_high_water_mark:
            return False
        if not self.loses(sender, receiver, parts):
            link.queued[receiver] += 1
            self.in_flight.append(Message(link, receiver, parts))
            self.schedule_delivery()
        return True

    def schedule_delivery(self):
        """Schedule a delivery on the clock, if there is one."""
        if self.clock is not None and not self._scheduled:
            self._scheduled = True
            self.clock.callLater(0, self._deliver_scheduled)

    def _deliver_scheduled(self):
        self._scheduled = False
        self.deliver()

    def endpoint(self, text):
        """Return the endpoint to bind, assigning a free port if the text asks for any port."""
        if text.endswith((":0", ":*")):
            self._ports += 1
            text = f"{text[:-2]}:{50_000 + self._ports}"
        if text in self.listening:
            raise EndpointError(f"cannot listen on {text}: the address is already in use")
        return text

    def identity(self):
        """Return a new routing id in the format that ZeroMQ generates."""
        self._identities += 1
        return b"\0" + self._identities.to_bytes(4, "big")


@attrs.frozen(eq=False)
class Message:
    """Represents a message in flight."""

    link: object
    receiver: object
    parts: tuple


class Link:
    """Represents a connection between two sockets."""

    def __init__(self, ends, identity):
        self.ends = ends
        self.identity = identity
        self.queued = Counter()

    def other(self, end):
        """Return the socket at the other end."""
        return self.ends[1] if end is self.ends[0] else self.ends[0]


class MemoryTransport:
    """Fakes `bulletin.transport.connection.Transport`."""

    def __init__(self, network, reactor):
        self.network = network
        self.reactor = reactor
        self.connections = []

    def turn(self, begin):
        begin()

    def soon(self, function):
        """Schedule a function on the reactor, and return a function that cancels the call."""
        call = self.reactor.callLater(0, function)
        return lambda: call.cancel() if call.active() else None

    def shutdown(self):
        for connection in self.connections:
            connection.close()


class MemoryConnection:
    """Implements the behaviour that all in-memory sockets share."""

    bounds = INTERNAL_BOUNDS

    def __init__(
        self,
        transport,
        *,
        listen=(),
        connect=(),
        received=None,
        turn_ended=None,
        bounds=None,
        identity=None,
        keys=None,
    ):
        self.network = transport.network
        self.counters = SocketCounters()
        self.bounds = bounds or self.bounds
        self.received, self.turn_ended = received, turn_ended
        self.identity = identity
        self.open = True
        self.links = []
        self.bound = ()
        self.targets = list(connect)
        transport.connections.append(self)
        for text in listen:
            endpoint = self.network.endpoint(text)
            self.network.listening[endpoint] = self
            self.bound += (endpoint,)
        self._connect_peers()

    @property
    def endpoint(self):
        return self.bound[0]

    def _connect_peers(self):
        """Connect to the sockets that already listen, and accept those that were waiting for this one."""
        for endpoint in self.targets:
            if endpoint in self.network.listening:
                self.network.listening[endpoint].accept(self)
        if self.bound:
            for other in {each for each in self.network.sockets.all if each.open and each is not self}:
                for endpoint in other.targets:
                    if endpoint in self.bound:
                        self.accept(other)

    def accept(self, other):
        """Accept a connection."""
        identity = other.identity or self.network.identity()
        if any(link.identity == identity for link in self.links):
            return
        link = Link((self, other), identity)
        self.links.append(link)
        other.links.append(link)
        for end in link.ends:
            end.on_connected()

    def on_connected(self):
        """Handle a new connection. Subclasses may override this."""

    def on_disconnected(self):
        """Handle a lost connection. Subclasses may override this."""

    def on_writable(self):
        """Handle newly available queue space. Subclasses may override this."""

    def receive(self, parts, link):
        """Receive one message."""
        raise NotImplementedError

    def dispatch(self, *arguments):
        """Count a message and pass it to the role's handler. Exceptions propagate to the test."""
        self.counters.received += 1
        self.received(*arguments)

    def close(self):
        if not self.open:
            return
        self.open = False
        for endpoint in self.bound:
            del self.network.listening[endpoint]
        for link in self.links:
            other = link.other(self)
            other.links.remove(link)
            if other.open:
                other.on_disconnected()
        self.links = []


class MemoryRouter(MemoryConnection):
    """Fakes `bulletin.transport.sockets.Router`."""

    bounds = CLIENT_PORT_BOUNDS

    def receive(self, parts, link):
        frames = [link.identity, *parts]
        end = frames.index(b"", 1) + 1 if b"" in frames[1:] else 1
        self.dispatch(tuple(frames[:end]), frames[end:])

    def send_to(self, envelope, *parts):
        frames = validate_frames((*envelope, *parts))
        link = next((link for link in self.links if link.identity == frames[0]), None)
        if link is not None and self.open and self.network.enqueue(link, self, frames[1:]):
            self.counters.sent += 1
            return True
        self.counters.dropped += 1
        return False


class MemoryReconnectingConnection(MemoryConnection):
    """Fakes `bulletin.transport.reconnecting.ReconnectingConnection`."""

    locked_out = False

    def __init__(self, transport, *, linked=None, **arguments):
        self.linked = linked
        super().__init__(transport, **arguments)

    @property
    def connected(self):
        return self.linked is not None and bool(self.links)

    def on_connected(self):
        if self.linked is not None and len(self.links) == 1:
            self.linked(True)

    def on_disconnected(self):
        if self.linked is not None and not self.links:
            self.linked(False)


class MemoryDealer(MemoryReconnectingConnection):
    """Fakes `bulletin.transport.sockets.Dealer`."""

    def __init__(self, transport, *, max_backlog=1000, **arguments):
        self.max_backlog = max_backlog
        self.backlog = deque()
        self.next_peer = 0
        super().__init__(transport, **arguments)

    def on_connected(self):
        super().on_connected()
        self.on_writable()

    def receive(self, parts, _link):
        self.dispatch(list(parts))

    def send(self, *parts):
        validate_frames(parts)
        if self.open and not self.backlog and self._try_send(parts):
            return
        if not self.open or len(self.backlog) >= self.max_backlog:
            self.counters.dropped += 1
            raise QueueFull
        self.backlog.append(parts)
        self.counters.backlog = len(self.backlog)

    def on_writable(self):
        while self.backlog and self._try_send(self.backlog[0]):
            self.backlog.popleft()
        self.counters.backlog = len(self.backlog)

    def _try_send(self, parts):
        """Send to the next peer with queue space, round-robin, and return whether there was one."""
        for _ in self.links:
            self.next_peer += 1
            if self.network.enqueue(self.links[self.next_peer % len(self.links)], self, parts):
                self.counters.sent += 1
                return True
        return False


class MemoryPublisher(MemoryConnection):
    """Fakes `bulletin.transport.sockets.Publisher`, and always reports that there are subscribers."""

    def __init__(self, transport, *, subscribed=None, **arguments):
        super().__init__(transport, **arguments)
        if subscribed is not None:
            subscribed(True)

    def publish(self, topic, body):
        validate_frames((topic, body))
        if not self.open:
            self.counters.dropped += 1
            return
        self.counters.sent += 1
        for link in self.links:
            if link.other(self).is_subscribed_to(topic):
                self.network.enqueue(link, self, (topic, body))


class MemorySubscriber(MemoryReconnectingConnection):
    """Fakes `bulletin.transport.sockets.Subscriber`."""

    def __init__(self, transport, **arguments):
        self.topics = set()
        super().__init__(transport, **arguments)

    def is_subscribed_to(self, topic):
        return any(map(topic.startswith, self.topics))

    def receive(self, parts, _link):
        self.dispatch(*parts)

    def subscribe(self, topic):
        self.topics.add(topic)

    def unsubscribe(self, topic):
        self.topics.discard(topic)


class MemoryFrontXSub(MemoryConnection):
    """Fakes `bulletin.transport.sockets.FrontXSub`, and is always subscribed to everything."""

    def __init__(self, transport, *, wanted=True, **arguments):
        super().__init__(transport, **arguments)

    def set_subscribed(self, wanted):
        pass

    def is_subscribed_to(self, _topic):
        return True

    def receive(self, parts, _link):
        topic, body = parts
        if 0 < len(topic) <= TOPIC_BYTES_MAX and len(body) <= PUBLICATION_BYTES_MAX:
            self.dispatch(topic, body)
        else:
            self.counters.malformed += 1


class MemoryBackXPub(MemoryPublisher):
    """Fakes `bulletin.transport.sockets.BackXPub`, without its limits on subscriptions."""

    forward = MemoryPublisher.publish

    def __init__(self, transport, *, subscribed=None, **arguments):
        super().__init__(transport, **arguments)

    @property
    def subscribers(self):
        return sum(bool(link.other(self).topics) for link in self.links)

    @property
    def topics(self):
        return sum(len(link.other(self).topics) for link in self.links)

    def slow_subscribers(self):
        return sum(link.queued[link.other(self)] >= self.bounds.send_high_water_mark for link in self.links)


class MemorySockets:
    """Fakes `bulletin.transport.sockets.Sockets`, from which a role creates its sockets."""

    def __init__(self, network):
        self.network = network
        self.all = []

    def Transport(self, reactor=None):
        return MemoryTransport(self.network, reactor)

    def __getattr__(self, name):
        cls = {
            "Router": MemoryRouter,
            "Dealer": MemoryDealer,
            "Publisher": MemoryPublisher,
            "Subscriber": MemorySubscriber,
            "FrontXSub": MemoryFrontXSub,
            "BackXPub": MemoryBackXPub,
        }[name]

        def make(transport, **arguments):
            self.all.append(cls(transport, **arguments))
            return self.all[-1]

        return make


def validate_frames(parts):
    """Validate a message's frames, and return them as a tuple."""
    if not parts:
        raise ValueError("a message has at least one frame")
    for part in parts:
        if type(part) is not bytes:
            raise TypeError(f"a frame must be bytes, not {type(part).__name__}")
    return tuple(parts)
