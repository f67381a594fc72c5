"""The sockets that the roles use.  No role sees ZeroMQ itself."""

import fcntl
import socket
import struct
import termios
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from typing import Any, ClassVar, Final

import attrs
import zmq

from bulletin.core.limits import KIB, MIB, PUBLICATION_BYTES_MAX
from bulletin.transport.bounds import (
    FACING_CLIENTS,
    FACING_PUBLISHERS,
    FACING_SUBSCRIBERS,
    TOPIC_BYTES_MAX,
    Bounds,
    Full,
)
from bulletin.transport.connection import EVENTS, POLLIN, Transport
from bulletin.transport.reconnecting import Linked, Listening

TOPICS_PER_CONNECTION_MAX: Final = 1000
"""Topics of one subscriber, at most.  Libzmq has no limit, and needs some 45 bytes for each byte of a topic that nobody else has.  To get
more, subscribe to the empty topic, which matches all."""

TOPICS_MAX: Final = 50_000
"""Topics of all subscribers together, at most.  Beyond that, the subscriber with the most is disconnected.  With names of 64 bytes
that are all different, this is some 200 MiB; clients that follow the same channels share the memory."""

SLOW_BYTES: Final = 64 * 1024
"""A subscriber with more than this in the kernel's queue is called slow."""

_ACCEPTED: Final = int(zmq.EVENT_ACCEPTED)
_DISCONNECTED: Final = int(zmq.EVENT_DISCONNECTED)

SUBSCRIBE: Final = b"\x01"
"""Prefix of a topic that somebody subscribes to."""

UNSUBSCRIBE: Final = b"\0"
"""Prefix of a topic that somebody unsubscribes from."""


class FrontXSub(Listening):
    """The proxy's socket for servers that publish.  It subscribes to everything or to nothing: servers never learn the topics of clients.

    ``received(topic, body)`` is called for messages with the form of a publication; others are counted and dropped.

    :param wanted: see :meth:`want`.
    """

    socketType = zmq.XSUB

    def __init__(
        self,
        transport: Transport,
        *,
        bounds: Bounds = FACING_PUBLISHERS,
        wanted: bool = True,
        **arguments: Any,
    ) -> None:
        super().__init__(transport, bounds=bounds, **arguments)
        self._wanted = False
        self.want(wanted)

    def want(self, wanted: bool) -> None:
        """Subscribe to everything from all servers, including those that connect later, or to nothing."""
        if wanted != self._wanted:
            self._wanted = wanted
            self._send(SUBSCRIBE if wanted else UNSUBSCRIBE)

    def messageReceived(self, parts: list[bytes]) -> None:
        if (
            len(parts) != 2
            or not 0 < len(parts[0]) <= TOPIC_BYTES_MAX
            or len(parts[1]) > PUBLICATION_BYTES_MAX
        ):
            self.malformed(parts)
            return
        assert self._received is not None
        self.counters.received += 1
        self._received(*parts)


class BackXPub(Listening):
    """The proxy's socket for clients.  A slow one misses messages, and one with too many topics is disconnected.  Others are not affected.

    :param subscribed: called with True when the first client subscribes, and with False when the last one is gone.
    :param topics_max: in place of `TOPICS_MAX`.
    """

    socketType = zmq.XPUB
    settings: ClassVar[tuple[tuple[int, int], ...]] = (
        (zmq.XPUB_VERBOSER, 1),  # every subscription is reported, also to a topic that another connection has
    )
    events: ClassVar[int] = Listening.events | _ACCEPTED | _DISCONNECTED
    max_frames: ClassVar[int] = 1

    def __init__(
        self,
        transport: Transport,
        *,
        bounds: Bounds = FACING_SUBSCRIBERS,
        subscribed: Callable[[bool], object] | None = None,
        topics_max: int = TOPICS_MAX,
        **arguments: Any,
    ) -> None:
        self._topics_max = topics_max
        self._topics_of: dict[int, frozenset[bytes]] = {}
        """The topics of each connection, by its descriptor."""
        self._closing: set[int] = set()
        self.topics = 0
        """Topics of all connections together."""
        super().__init__(transport, bounds=bounds, received=subscribed, **arguments)

    @property
    def subscribers(self) -> int:
        """Connections that have subscribed to something."""
        return sum(map(bool, self._topics_of.values()))

    def slow_subscribers(self) -> int:
        """Number of connections that have much unread data at this moment.  ZeroMQ drops further messages for them without counting."""
        return sum(_waiting_bytes(descriptor) > SLOW_BYTES for descriptor in self._topics_of)

    def forward(self, topic: bytes, body: bytes) -> None:
        """Send to all subscribers of the topic whose queue has room."""
        self._send(topic, body)
        self.counters.sent += 1

    def messageReceived(self, parts: list[bytes]) -> None:
        """Count a subscription; libzmq itself has acted on it already."""
        kind, topic = parts[0][:1], parts[0][1:]
        if len(parts) > 1 or kind not in {SUBSCRIBE, UNSUBSCRIBE}:
            self.malformed(parts)
            return
        self.counters.received += 1
        # The connection may be closed, or have the descriptor of a closed one.  So read the events first.
        self._auxiliaries[0].read()
        try:
            descriptor = int(self._frame.get(zmq.SRCFD))
        except (zmq.ZMQError, ValueError):
            return  # libzmq's own, for a connection that is gone
        topics = self._topics_of.get(descriptor)
        if topics is not None:
            self._note(descriptor, topics | {topic} if kind == SUBSCRIBE else topics - {topic})

    def _note(self, descriptor: int, topics: frozenset[bytes]) -> None:
        """Store the topics of a connection, and enforce the limits."""
        before = self.topics
        self.topics += len(topics) - len(self._topics_of.get(descriptor, ()))
        self._topics_of[descriptor] = topics
        if len(topics) > TOPICS_PER_CONNECTION_MAX:
            self._cut(descriptor)
        elif self.topics > self._topics_max:
            self._cut(max(self._topics_of, key=lambda each: len(self._topics_of[each])))
        if self._received is not None and bool(before) != bool(self.topics):
            self._received(self.topics > 0)

    def _cut(self, descriptor: int) -> None:
        """Close a connection.  To libzmq, it looks as if the peer had closed it."""
        if descriptor in self._closing:
            return
        self._closing.add(descriptor)
        self.counters.cut += 1
        self._log.warn(
            "cut",
            "Closed the connection of a subscriber, which had subscribed to {topics} topics. Clients of the board reconnect and read"
            " what they missed",
            topics=len(self._topics_of[descriptor]),
        )
        with suppress(OSError):  # it has gone by itself
            peer = socket.socket(fileno=descriptor)
            try:
                peer.shutdown(socket.SHUT_RDWR)
            finally:
                peer.detach()

    def _connection_changed(self, event: int, value: int, endpoint: bytes) -> None:
        super()._connection_changed(event, value, endpoint)
        if event in {_ACCEPTED, _DISCONNECTED}:
            self._closing.discard(value)
            self._note(value, frozenset())
        if event == _DISCONNECTED:
            del self._topics_of[value]


def _waiting_bytes(descriptor: int) -> int:
    """Bytes in the kernel that the peer has not acknowledged."""
    try:
        (waiting,) = struct.unpack("i", fcntl.ioctl(descriptor, termios.TIOCOUTQ, bytes(4)))
    except OSError:
        return 0
    return int(waiting)


POLLOUT: Final = int(zmq.POLLOUT)

ENVELOPE_FRAMES_MAX: Final = 8
"""Frames of an envelope, the empty one included: the peer's routing id, and one of each device on the way to it."""


LONG_BYTES: Final = 16 * KIB
"""Longer messages are counted until their peer has taken them.  ZeroMQ's mark limits the others to 16 MiB for each peer."""

UNREAD_BYTES_MAX: Final = 16 * MIB
"""Bytes of long messages that wait for one peer to take them."""

UNREAD_TOTAL_MAX: Final = 64 * MIB
"""Bytes of long messages that wait for all peers of a socket."""


class Router(Listening):
    """Answers many peers.

    ``received(envelope, body)``: the envelope is all frames up to and with the first empty one, or else the first frame
    alone; it goes back unchanged in `send_to`.  So a peer that sends ``[body]`` is answered with ``[body]``, and one that sends
    ``[empty, body]``, as a REQ does, with that.  The body has no frame, one or several: only the role knows how many are
    right, and may have to answer even a wrong one.  Of a message with very many frames, only the first few are passed on.
    """

    socketType = zmq.ROUTER
    settings = (
        (zmq.ROUTER_MANDATORY, 1),
        # A new connection does not take over a routing id that another one has; libzmq ignores it for good.  With handover, two
        # clients that chose the same id would use up this process's descriptors: libzmq 4.3.5 never closes the old connection if
        # something still comes from it.  And anyone who guesses an id would get its owner's answers.  Clients need no id of their own.
        (zmq.ROUTER_HANDOVER, 0),
    )
    max_frames: ClassVar[int] = ENVELOPE_FRAMES_MAX + 2

    def __init__(self, transport: Transport, *, bounds: Bounds = FACING_CLIENTS, **arguments: Any) -> None:
        self._long: list[tuple[zmq.MessageTracker, bytes, int]] = []
        """Long messages that peers had not taken at the last check, with their peers and sizes."""
        super().__init__(transport, bounds=bounds, **arguments)
        self.socket.copy_threshold = LONG_BYTES

    def messageReceived(self, parts: list[bytes]) -> None:
        """Split a message into envelope and body."""
        assert self._received is not None
        if len(parts) > self.max_frames:
            self.malformed(parts)
        self.counters.received += 1
        end = parts.index(b"", 1) + 1 if b"" in parts[1:ENVELOPE_FRAMES_MAX] else 1
        self._received(tuple(parts[:end]), parts[end:])

    def send_to(self, envelope: tuple[bytes, ...], *parts: bytes) -> bool:
        """Send to one peer; False if it is gone or does not read.

        :param envelope: as it was received; its first frame names the peer.
        :param parts: the frames behind it.
        """
        try:
            if len(parts[-1]) <= LONG_BYTES:
                self._send(*envelope, *parts)
            else:
                self._send_long(*envelope, *parts)
        except (zmq.Again, Full):
            pass
        except zmq.ZMQError as error:
            if error.errno != zmq.EHOSTUNREACH:
                raise
        else:
            self.counters.sent += 1
            return True
        self.counters.dropped += 1
        return False

    def _send_long(self, peer: bytes, *parts: bytes) -> None:
        size = len(parts[-1])
        self._long = [each for each in self._long if not each[0].done]
        unread = sum(size for _, other, size in self._long if other == peer)
        if self._long and (
            unread + size > UNREAD_BYTES_MAX or sum(each[2] for each in self._long) + size > UNREAD_TOTAL_MAX
        ):
            raise Full("the peer does not read")
        # If ZeroMQ does not copy the bytes, it reports when it no longer needs them.
        tracker = self._send(peer, *parts, track=True)
        self._long.append((tracker, peer, size))


class Dealer(Linked):
    """Sends messages to one peer, or distributes them among several; never to one that is not connected.

    Messages in ZeroMQ's queue are lost with the connection, so a request that needs an answer must be sent again.

    :param max_backlog: messages that wait here, in order, while no peer takes them; `Bounds` limits their bytes.
    """

    socketType = zmq.DEALER
    settings = ((zmq.IMMEDIATE, 1),)

    def __init__(self, transport: Transport, *, max_backlog: int = 1000, **arguments: Any) -> None:
        self.max_backlog = max_backlog
        self._backlog: deque[tuple[bytes, ...]] = deque()
        self._backlog_bytes = 0
        super().__init__(transport, **arguments)

    def send(self, *parts: bytes) -> None:
        """Send one message.

        :raises bulletin.transport.bounds.Full: if no peer takes it and the backlog is full; it was dropped and counted.
        """
        if self.open and not self._backlog:
            try:
                self._send(*parts)
            except zmq.Again:
                pass
            else:
                self.counters.sent += 1
                return
        size = sum(map(len, parts))
        if (
            not self.open
            or len(self._backlog) >= self.max_backlog
            or (self._backlog and self._backlog_bytes + size > self.bounds.backlog_bytes)
        ):
            self.counters.dropped += 1
            raise Full("the other side does not read, and the queue is full")
        self._backlog.append(parts)
        self._backlog_bytes += size
        self.counters.backlog = len(self._backlog)

    def read(self) -> None:
        """Read messages, and send waiting ones: the same signal tells that a queue has room."""
        super().read()
        while self._backlog and self.open:
            events = self._ask(EVENTS)
            if events & POLLIN:
                self.factory.use(self)
            if not events & POLLOUT:
                break
            parts = self._backlog.popleft()
            self._backlog_bytes -= sum(map(len, parts))
            self.counters.backlog = len(self._backlog)
            self.counters.sent += 1
            self._send(*parts)


class Publisher(Linked):
    """Publishes to all subscribers.  One that does not read misses messages once its queue is full.

    :param subscribed: called with True at the first subscription, and with False when the last one ends.
    """

    socketType = zmq.XPUB
    max_frames: ClassVar[int] = 1

    def __init__(
        self, transport: Transport, *, subscribed: Callable[[bool], object] | None = None, **arguments: Any
    ) -> None:
        self._topics: set[bytes] = set()
        super().__init__(transport, received=subscribed, **arguments)

    def messageReceived(self, parts: list[bytes]) -> None:
        """Note the start or the end of subscriptions.  For each topic, libzmq reports only the first start and the last end."""
        kind, topic = parts[0][:1], parts[0][1:]
        if len(parts) > 1 or kind not in {SUBSCRIBE, UNSUBSCRIBE}:
            self.malformed(parts)
            return
        self.counters.received += 1
        before = bool(self._topics)
        if kind == SUBSCRIBE:
            self._topics.add(topic)
        else:
            self._topics.discard(topic)
        if self._received is not None and before != bool(self._topics):
            self._received(not before)

    def publish(self, topic: bytes, body: bytes) -> None:
        """Publish one body under a topic.  A missing or slow subscriber is no error."""
        if not self.open:
            self.counters.dropped += 1
            return
        self._send(topic, body)
        self.counters.sent += 1


class Subscriber(Linked):
    """Receives publications under its topics, and under longer ones that begin like them, so compare the topic.

    ``received(topic, body)`` is called for messages of exactly two frames; others are counted and dropped.
    """

    socketType = zmq.SUB

    def __init__(self, transport: Transport, **arguments: Any) -> None:
        self._topics: set[bytes] = set()
        super().__init__(transport, **arguments)

    def messageReceived(self, parts: list[bytes]) -> None:
        if len(parts) != 2:
            self.malformed(parts)
            return
        assert self._received is not None
        self.counters.received += 1
        self._received(*parts)

    def subscribe(self, topic: bytes) -> None:
        """Subscribe to topics that begin with ``topic``.  Repeating this has no effect, though ZeroMQ would count it."""
        if topic not in self._topics:
            self.socket.set(zmq.SUBSCRIBE, topic)
            self._topics.add(topic)
            self.factory.use(self)

    def unsubscribe(self, topic: bytes) -> None:
        """End a subscription.  Messages that are under way may still come."""
        if topic in self._topics:
            self.socket.set(zmq.UNSUBSCRIBE, topic)
            self._topics.remove(topic)
            self.factory.use(self)


@attrs.frozen
class Sockets:
    """The classes that a role makes its sockets from: these, or their twins in memory in tests."""

    Transport: type[Transport] = Transport
    Router: type[Router] = Router
    Dealer: type[Dealer] = Dealer
    Publisher: type[Publisher] = Publisher
    Subscriber: type[Subscriber] = Subscriber
    FrontXSub: type[FrontXSub] = FrontXSub
    BackXPub: type[BackXPub] = BackXPub


ZEROMQ: Final = Sockets()
"""The real ones."""
