"""Defines the socket types that the roles use, so that no role depends on ZeroMQ directly."""

import socket
import struct
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from typing import Any, ClassVar, Final

import attrs
import zmq

from bulletin.core.limits import KIB, MIB, PUBLICATION_BYTES_MAX
from bulletin.transport.bounds import (
    CLIENT_PORT_BOUNDS,
    PUBLISHER_PORT_BOUNDS,
    SUBSCRIBER_PORT_BOUNDS,
    TOPIC_BYTES_MAX,
    QueueFull,
    SocketBounds,
)
from bulletin.transport.connection import EVENTS, POLLIN, Transport
from bulletin.transport.reconnecting import ListeningConnection, ReconnectingConnection

TOPICS_PER_CONNECTION_MAX: Final = 1000
"""One subscriber may have at most this many topics. A client that needs more can subscribe to the empty topic.

Libzmq has no limit of its own, and uses about 45 bytes for each byte of a topic that no other subscriber
shares.
"""

TOPICS_MAX: Final = 50_000
"""Above this many topics in total, the subscriber with the most topics is disconnected.

With distinct 64-byte names, the topics take about 200 MiB. Clients that follow the same channels share that
memory.
"""

SLOW_SUBSCRIBER_BYTES: Final = 64 * 1024
"""A subscriber counts as slow if its kernel send queue holds more than this."""

_ACCEPTED: Final = int(zmq.EVENT_ACCEPTED)
_DISCONNECTED: Final = int(zmq.EVENT_DISCONNECTED)

SUBSCRIBE: Final = b"\x01"
"""A subscription message is this byte followed by the topic."""

UNSUBSCRIBE: Final = b"\0"
"""An unsubscription message is this byte followed by the topic."""


class FrontXSub(ListeningConnection):
    """The proxy's socket for receiving the servers' publications.

    It subscribes to everything or to nothing, so servers never learn the clients' topics. Well-formed
    publications are passed to ``received(topic, body)``; other messages are counted and dropped.

    :param wanted: whether to subscribe from the start; see :meth:`set_subscribed`.
    """

    socketType = zmq.XSUB

    def __init__(
        self,
        transport: Transport,
        *,
        bounds: SocketBounds = PUBLISHER_PORT_BOUNDS,
        wanted: bool = True,
        **arguments: Any,
    ) -> None:
        super().__init__(transport, bounds=bounds, **arguments)
        self._is_subscribed = False
        self.set_subscribed(wanted)

    def set_subscribed(self, wanted: bool) -> None:
        """Subscribe to, or unsubscribe from, all publications of all servers, including those that connect later."""
        if wanted != self._is_subscribed:
            self._is_subscribed = wanted
            self._send(SUBSCRIBE if wanted else UNSUBSCRIBE)

    def messageReceived(self, parts: list[bytes]) -> None:
        if (
            len(parts) != 2
            or not 0 < len(parts[0]) <= TOPIC_BYTES_MAX
            or len(parts[1]) > PUBLICATION_BYTES_MAX
        ):
            self.reject_malformed(parts)
            return
        assert self._received is not None
        self.counters.received += 1
        self._received(*parts)


class BackXPub(ListeningConnection):
    """Forwards publications from the proxy to its subscribers.

    A slow subscriber misses messages, and one with too many topics is disconnected. Neither affects the
    others.

    :param subscribed: called with True when the first client subscribes, and with False when the last one is
        gone.
    :param topics_max: overrides `TOPICS_MAX`.
    """

    socketType = zmq.XPUB
    settings: ClassVar[tuple[tuple[int, int], ...]] = (
        (zmq.XPUB_VERBOSER, 1),  # every subscription is reported, also to a topic that another connection has
    )
    events: ClassVar[int] = ListeningConnection.events | _ACCEPTED | _DISCONNECTED
    max_frames: ClassVar[int] = 1

    def __init__(
        self,
        transport: Transport,
        *,
        bounds: SocketBounds = SUBSCRIBER_PORT_BOUNDS,
        subscribed: Callable[[bool], object] | None = None,
        topics_max: int = TOPICS_MAX,
        **arguments: Any,
    ) -> None:
        self._topics_max = topics_max
        self._topics_by_descriptor: dict[int, frozenset[bytes]] = {}
        """Maps each connection's file descriptor to its topics."""
        self._closing: set[int] = set()
        self.topics = 0
        """The total number of topics over all connections."""
        super().__init__(transport, bounds=bounds, received=subscribed, **arguments)

    @property
    def subscribers(self) -> int:
        """Return the number of connections that have at least one subscription."""
        return sum(map(bool, self._topics_by_descriptor.values()))

    def slow_subscribers(self) -> int:
        """Return the number of subscribers with much unread data. ZeroMQ silently drops their messages."""
        return sum(
            _unacknowledged_bytes(descriptor) > SLOW_SUBSCRIBER_BYTES
            for descriptor in self._topics_by_descriptor
        )

    def forward(self, topic: bytes, body: bytes) -> None:
        """Send a publication to every subscriber of its topic whose queue is not full."""
        self._send(topic, body)
        self.counters.sent += 1

    def messageReceived(self, parts: list[bytes]) -> None:
        """Track a subscription or unsubscription, which libzmq has already applied."""
        kind, topic = parts[0][:1], parts[0][1:]
        if len(parts) > 1 or kind not in {SUBSCRIBE, UNSUBSCRIBE}:
            self.reject_malformed(parts)
            return
        self.counters.received += 1
        # Read the monitor events first: the connection may have closed, or may reuse the descriptor of a
        # closed one.
        self._auxiliaries[0].read()
        try:
            descriptor = int(self._frame.get(zmq.SRCFD))
        except zmq.ZMQError, ValueError:
            return  # libzmq generated this message for a connection that has closed
        # Libzmq identifies a sender only by its descriptor. So a subscription that is read after its
        # connection has closed counts for the descriptor's next connection, until that one closes. Guessing
        # could undercount, and servers stop publishing when the count is zero.
        topics = self._topics_by_descriptor.get(descriptor)
        # A connection that we have cut still delivers the subscriptions that it had queued. They are ignored,
        # since all its topics are removed as soon as it has closed.
        if topics is not None and descriptor not in self._closing:
            self._set_topics(descriptor, topics | {topic} if kind == SUBSCRIBE else topics - {topic})

    def _set_topics(self, descriptor: int, topics: frozenset[bytes]) -> None:
        """Store the topics of a connection, and enforce the limits."""
        before = self.topics
        self.topics += len(topics) - len(self._topics_by_descriptor.get(descriptor, ()))
        self._topics_by_descriptor[descriptor] = topics
        if len(topics) > TOPICS_PER_CONNECTION_MAX:
            self._disconnect(descriptor)
        elif self.topics > self._topics_max:
            self._disconnect(
                max(self._topics_by_descriptor, key=lambda each: len(self._topics_by_descriptor[each]))
            )
        if self._received is not None and bool(before) != bool(self.topics):
            self._received(self.topics > 0)

    def _disconnect(self, descriptor: int) -> None:
        """Close a connection. To libzmq, it looks as if the peer had closed it."""
        if descriptor in self._closing:
            return
        self._closing.add(descriptor)
        self.counters.cut += 1
        self._log.warn(
            "cut",
            "Disconnected a subscriber that had subscribed to {topics} topics. The board's clients "
            "reconnect automatically and fetch what they missed",
            topics=len(self._topics_by_descriptor[descriptor]),
        )
        with suppress(OSError):  # the connection has already closed
            peer = socket.socket(fileno=descriptor)
            try:
                peer.shutdown(socket.SHUT_RDWR)
            finally:
                peer.detach()

    def _connection_changed(self, event: int, value: int, endpoint: bytes) -> None:
        super()._connection_changed(event, value, endpoint)
        if event in {_ACCEPTED, _DISCONNECTED}:
            self._closing.discard(value)
            self._set_topics(value, frozenset())
        if event == _DISCONNECTED:
            del self._topics_by_descriptor[value]


def _unacknowledged_bytes(descriptor: int) -> int:
    """Return the number of unacknowledged bytes in a socket's kernel send queue."""
    import fcntl  # noqa: PLC0415 - clients import this module, and Windows has neither
    import termios  # noqa: PLC0415

    try:
        (waiting,) = struct.unpack("i", fcntl.ioctl(descriptor, termios.TIOCOUTQ, bytes(4)))
    except OSError:
        return 0
    return int(waiting)


POLLOUT: Final = int(zmq.POLLOUT)

ENVELOPE_FRAMES_MAX: Final = 8
"""An envelope has at most this many frames: the routing id, one per intermediary, and the delimiter."""


LARGE_MESSAGE_BYTES: Final = 16 * KIB
"""Messages above this size count against a limit on queued bytes until ZeroMQ has sent them.

Smaller ones need no tracking: the high-water mark limits them to 16 MiB per peer.
"""

UNREAD_BYTES_MAX: Final = 16 * MIB
"""At most this many bytes of large messages may be queued for one peer."""

UNREAD_TOTAL_BYTES_MAX: Final = 64 * MIB
"""At most this many bytes of large messages may be queued for all peers of a socket together."""


class Router(ListeningConnection):
    """Receives requests from many peers, and routes replies back to them.

    Each message is passed to ``received(envelope, body)``. The envelope consists of the frames up to and
    including the first empty one, or only the routing id if there is none. Pass it unchanged to `send_to`: a
    peer that sends ``[body]`` then gets ``[body]`` back, and one that sends ``[empty, body]``, like a REQ
    socket, gets ``[empty, body]``.

    The body may have any number of frames, because only the role knows how many are valid, and it may have to
    answer an invalid request. A message with too many frames is truncated.
    """

    socketType = zmq.ROUTER
    settings = (
        (zmq.ROUTER_MANDATORY, 1),
        # Libzmq permanently ignores a new connection whose routing id is already in use. With handover, two
        # clients with the same id would exhaust this process's descriptors, because libzmq 4.3.5 never closes
        # the old connection while data still arrives on it. Anyone who guessed an id would also get its
        # owner's replies. Clients do not need to set an id.
        (zmq.ROUTER_HANDOVER, 0),
    )
    max_frames: ClassVar[int] = ENVELOPE_FRAMES_MAX + 2

    def __init__(
        self, transport: Transport, *, bounds: SocketBounds = CLIENT_PORT_BOUNDS, **arguments: Any
    ) -> None:
        self._large_messages: list[tuple[zmq.MessageTracker, bytes, int]] = []
        """The ``(tracker, peer, size)`` of each large message that ZeroMQ had not sent yet when last checked."""
        super().__init__(transport, bounds=bounds, **arguments)
        self.socket.copy_threshold = LARGE_MESSAGE_BYTES

    def messageReceived(self, parts: list[bytes]) -> None:
        """Split a message into envelope and body."""
        assert self._received is not None
        if len(parts) > self.max_frames:
            self.reject_malformed(parts)
        self.counters.received += 1
        end = parts.index(b"", 1) + 1 if b"" in parts[1:ENVELOPE_FRAMES_MAX] else 1
        self._received(tuple(parts[:end]), parts[end:])

    def send_to(self, envelope: tuple[bytes, ...], *parts: bytes) -> bool:
        """Send a message to one peer. Return False if the peer is gone or is not reading.

        :param envelope: the envelope as it was received. Its first frame identifies the peer.
        :param parts: the frames of the body.
        """
        try:
            if len(parts[-1]) <= LARGE_MESSAGE_BYTES:
                self._send(*envelope, *parts)
            else:
                self._send_large(*envelope, *parts)
        except zmq.Again, QueueFull:
            pass
        except zmq.ZMQError as error:
            if error.errno != zmq.EHOSTUNREACH:
                raise
        else:
            self.counters.sent += 1
            return True
        self.counters.dropped += 1
        return False

    def _send_large(self, peer: bytes, *parts: bytes) -> None:
        size = len(parts[-1])
        self._large_messages = [item for item in self._large_messages if not item[0].done]
        unread = sum(size for _, other, size in self._large_messages if other == peer)
        if self._large_messages and (
            unread + size > UNREAD_BYTES_MAX
            or sum(item[2] for item in self._large_messages) + size > UNREAD_TOTAL_BYTES_MAX
        ):
            raise QueueFull("the peer does not read")
        # With a zero-copy send, the tracker reports when ZeroMQ has released the buffer.
        tracker = self._send(peer, *parts, track=True)
        self._large_messages.append((tracker, peer, size))


class Dealer(ReconnectingConnection):
    """Sends messages to one peer, or distributes them among several, but never to a disconnected peer.

    Messages in ZeroMQ's queue are lost with the connection, so the caller must retry requests that need a
    reply.

    :param max_backlog: the number of messages that may wait here, in order, while no peer accepts them.
        `SocketBounds` limits their total size.
    """

    socketType = zmq.DEALER
    settings = ((zmq.IMMEDIATE, 1),)

    def __init__(self, transport: Transport, *, max_backlog: int = 1000, **arguments: Any) -> None:
        self.max_backlog = max_backlog
        self._backlog: deque[tuple[bytes, ...]] = deque()
        self._backlog_bytes = 0
        super().__init__(transport, **arguments)

    def send(self, *parts: bytes) -> None:
        """Send one message, or add it to the backlog if no peer accepts it now.

        :raises QueueFull: the backlog is full or the socket is closed. The message is dropped and counted.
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
            raise QueueFull("the other side does not read, and the queue is full")
        self._backlog.append(parts)
        self._backlog_bytes += size
        self.counters.backlog = len(self._backlog)

    def read(self) -> None:
        """Read incoming messages, then send any queued outgoing ones.

        ZeroMQ uses the same notification for incoming messages and for free space in its send queue.
        """
        super().read()
        while self._backlog and self.open:
            events = self._get_option(EVENTS)
            if events & POLLIN:
                self.factory.use(self)
            if not events & POLLOUT:
                break
            parts = self._backlog.popleft()
            self._backlog_bytes -= sum(map(len, parts))
            self.counters.backlog = len(self._backlog)
            self.counters.sent += 1
            self._send(*parts)


class Publisher(ReconnectingConnection):
    """Publishes messages to all subscribers. A subscriber that stops reading misses messages once its queue is full.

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
        """Track which topics have subscribers.

        Libzmq reports only a topic's first subscription and last unsubscription.
        """
        kind, topic = parts[0][:1], parts[0][1:]
        if len(parts) > 1 or kind not in {SUBSCRIBE, UNSUBSCRIBE}:
            self.reject_malformed(parts)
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
        """Publish a message under a topic. A missing or slow subscriber is not an error."""
        if not self.open:
            self.counters.dropped += 1
            return
        self._send(topic, body)
        self.counters.sent += 1


class Subscriber(ReconnectingConnection):
    """Receives publications. Subscriptions match by prefix, so the handler must check the full topic.

    ``received(topic, body)`` is called for messages of exactly two frames; others are counted and dropped.
    """

    socketType = zmq.SUB

    def __init__(self, transport: Transport, **arguments: Any) -> None:
        self._topics: set[bytes] = set()
        super().__init__(transport, **arguments)

    def messageReceived(self, parts: list[bytes]) -> None:
        if len(parts) != 2:
            self.reject_malformed(parts)
            return
        assert self._received is not None
        self.counters.received += 1
        self._received(*parts)

    def subscribe(self, topic: bytes) -> None:
        """Subscribe to all topics that start with ``topic``. Unlike in ZeroMQ, this is idempotent."""
        if topic not in self._topics:
            self.socket.set(zmq.SUBSCRIBE, topic)
            self._topics.add(topic)
            self.factory.use(self)

    def unsubscribe(self, topic: bytes) -> None:
        """Cancel a subscription. Messages that are already in flight may still arrive."""
        if topic in self._topics:
            self.socket.set(zmq.UNSUBSCRIBE, topic)
            self._topics.remove(topic)
            self.factory.use(self)


@attrs.frozen
class Sockets:
    """Holds the socket classes that a role uses, so that tests can substitute in-memory fakes."""

    Transport: type[Transport] = Transport
    Router: type[Router] = Router
    Dealer: type[Dealer] = Dealer
    Publisher: type[Publisher] = Publisher
    Subscriber: type[Subscriber] = Subscriber
    FrontXSub: type[FrontXSub] = FrontXSub
    BackXPub: type[BackXPub] = BackXPub


ZEROMQ: Final = Sockets()
"""Roles use these real ZeroMQ sockets unless a test substitutes others."""
