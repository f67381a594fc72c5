"""Defines the limits and counters of sockets, without importing ZeroMQ."""

from typing import Final

import attrs

from bulletin.core.limits import FRAME_BYTES_MAX, MIB, PUBLICATION_BYTES_MAX, REQUEST_BYTES_DISCONNECT

TOPIC_BYTES_MAX: Final = 65
"""The maximum length of a publication topic: a one-byte prefix (0x00) plus the longest allowed name."""


@attrs.frozen
class SocketBounds:
    """Holds the limits of one socket, whose memory use is at most peers × high-water mark × frames × ``frame_bytes``.

    Unresponsive peers (partitioned or long suspended) are detected by TCP rather than by ZMTP heartbeats:
    libzmq 4.3.5 aborts the process when a heartbeat is due for a peer that reset its connection while its
    messages wait to be read.

    :param send_high_water_mark: the number of messages queued for one peer before sending to it fails.
    :param receive_high_water_mark: the number of messages that ZeroMQ reads ahead from one peer before the TCP window
        closes.
    :param frame_bytes: the maximum frame size. A longer frame closes the connection.
    :param keepalive_seconds: the idle time before the first TCP keepalive probe, and the interval between the three
        probes.
    :param peer_timeout_milliseconds: how long sent data may remain unacknowledged (the peer is partitioned) or unread (its
        window is closed) before the connection is dropped.
    :param handshake_timeout_milliseconds: how long a new connection may take to complete its handshake.
    :param accept_queue: the number of connections that may wait to be accepted.
    :param allows_anonymous: whether clients may connect without a key.
    :param backlog_bytes: the total size of the messages that may wait in this process for queue space. A
        single message may exceed it.
    """

    send_high_water_mark: int = 1000
    receive_high_water_mark: int = 1000
    frame_bytes: int = FRAME_BYTES_MAX
    keepalive_seconds: int = 1
    peer_timeout_milliseconds: int = 3000
    handshake_timeout_milliseconds: int = 5000
    accept_queue: int = 512
    backlog_bytes: int = 16 * MIB
    allows_anonymous: bool = False


INTERNAL_BOUNDS: Final = SocketBounds()
"""The default limits, for connections between the board's own roles, where failures must be detected fast."""

BROKER_TO_SERVERS_BOUNDS: Final = SocketBounds(receive_high_water_mark=8)
"""The limits of the broker's port for servers, which reads only a few messages ahead to save memory.

A server batches its replies into messages of up to 4 MiB. Requests for long pages produce many such messages,
even after the broker has abandoned the requests. Messages that the broker cannot read yet should queue at the
server.
"""

SERVER_TO_BROKERS_BOUNDS: Final = SocketBounds(send_high_water_mark=8)
"""The limits of a server's connections to brokers.

ZeroMQ queues only a few messages. The rest wait in the server's backlog, which is limited in bytes.
"""

CLIENT_PORT_BOUNDS: Final = SocketBounds(
    receive_high_water_mark=100,
    frame_bytes=REQUEST_BYTES_DISCONNECT,
    keepalive_seconds=10,
    peer_timeout_milliseconds=30_000,
    allows_anonymous=True,
)
"""The limits of the broker's port for client requests."""

PUBLISHER_PORT_BOUNDS: Final = SocketBounds(frame_bytes=4 * PUBLICATION_BYTES_MAX)
"""The limits of the proxy's port for the servers' publications."""

SUBSCRIBER_PORT_BOUNDS: Final = SocketBounds(
    receive_high_water_mark=1,
    frame_bytes=128,
    keepalive_seconds=10,
    peer_timeout_milliseconds=30_000,
    allows_anonymous=True,
)
"""The limits of the proxy's port for subscribers.

Subscribers send only subscriptions (a 10-byte command and the topic) and a handshake, which takes 80 bytes
with some libraries' metadata. ``receive_high_water_mark`` is 1 because XPUB periodically moves all of its peers' waiting
messages into memory, even if nobody reads them, and only the high-water mark limits their number.
"""


class QueueFull(Exception):
    """The message was not sent, because the queue and the backlog are full or the socket is closed."""


@attrs.define
class SocketCounters:
    """Counts the traffic of one socket since it was created.

    :param sent: messages handed to ZeroMQ.
    :param dropped: messages discarded because the peer was gone or not reading, or because every queue was
        full.
    :param malformed: received messages with the wrong number or size of frames.
    :param failed: messages whose handler raised an exception.
    :param cut: subscribers that were disconnected for subscribing to too many topics.
    :param backlog: messages that are currently waiting in this process for queue space.
    """

    sent: int = 0
    received: int = 0
    dropped: int = 0
    malformed: int = 0
    failed: int = 0
    cut: int = 0
    backlog: int = 0
