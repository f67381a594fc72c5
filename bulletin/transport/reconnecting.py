"""Provides sockets that monitor their connections and reconnect by themselves.

Libzmq's own reconnection has two gaps: it gives up after a protocol error, such as the wrong socket type at a
port, and it resolves a host name in only one address family. Here, a name's IPv4 and IPv6 addresses are tried
alternately until one answers. IPv4 comes first because ``localhost`` has both, and boards listen on
127.0.0.1.
"""

import contextlib
import errno
import itertools
import struct
from collections.abc import Callable, Iterable
from typing import Any, ClassVar, Final

import zmq

from bulletin.transport.bounds import SocketBounds
from bulletin.transport.connection import Connection, Transport
from bulletin.transport.endpoints import has_host_name

QUEUED_EVENTS_MAX: Final = 100_000
"""ZeroMQ's I/O thread would block if this many monitor events were queued.

That does not happen in practice: each event is a connection made or lost, and every reactor turn reads all of them.
"""

_EVENT: Final = struct.Struct("=Hi")
_monitor_ids = itertools.count(1)


class Monitor(Connection):
    """Reports the connection events of another socket.

    The watched socket must stop its monitor before it closes. Otherwise ZeroMQ's I/O thread would wait
    forever for the events to be read, and the context would never terminate.

    :param watched: the socket to monitor, which must not be bound or connected yet.
    :param events: a bit mask of ``zmq.EVENT_…`` values.
    :param on_event: called with the event, its value (usually a file descriptor) and the endpoint.
    """

    socketType = zmq.PAIR
    batch: ClassVar[int] = 1000
    auxiliary: ClassVar[bool] = True

    def __init__(
        self,
        transport: Transport,
        watched: Connection,
        events: int,
        on_event: Callable[[int, int, bytes], object],
    ) -> None:
        address = f"inproc://bulletin-monitor-{next(_monitor_ids)}"
        self._watched = watched.socket
        self._watched.monitor(address, events)
        super().__init__(
            transport,
            connect=(address,),
            received=on_event,
            bounds=SocketBounds(receive_high_water_mark=QUEUED_EVENTS_MAX),
        )

    def messageReceived(self, parts: list[bytes]) -> None:
        assert self._received is not None
        event, value = _EVENT.unpack(parts[0])
        self.counters.received += 1
        self._received(event, value, parts[1])

    def shutdown(self) -> None:
        if self.factory is not None:
            self._watched.disable_monitor()
        super().shutdown()


RECONNECT_DELAY_MIN_SECONDS: Final = 0.1
"""The first reconnection attempt is delayed by this long. The delay doubles with each further attempt."""

RECONNECT_DELAY_MAX_SECONDS: Final = 1.0

_PROTOCOL_MISMATCH: Final = int(zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL)
_CLOSED_IN_HANDSHAKE: Final = int(zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL)
_CLOSED_BY_PEER: Final = frozenset({errno.EPIPE, int(zmq.ECONNRESET)})
"""Libzmq's error numbers for a closed connection. On Windows, Python's ``ECONNRESET`` is another number."""
_EVENTS: Final = (
    int(zmq.EVENT_HANDSHAKE_SUCCEEDED)
    | int(zmq.EVENT_DISCONNECTED)
    | int(zmq.EVENT_CONNECT_RETRIED)
    | _PROTOCOL_MISMATCH
    | _CLOSED_IN_HANDSHAKE
)


class ReconnectingConnection(Connection):
    """Connects to its endpoints, reconnects after any failure, and tracks whether it is connected.

    :param linked: called with True when the first handshake completes, and with False when the last peer is
        lost. A killed peer is detected at once, a suspended or partitioned one only after the timeouts in
        `SocketBounds`.
    """

    reconnectInterval = 24 * 3600 * 1000
    """An interval of one day effectively disables libzmq's own reconnection."""
    reconnectIntervalMax = 0

    def __init__(
        self,
        transport: Transport,
        *,
        connect: Iterable[str] = (),
        linked: Callable[[bool], object] | None = None,
        **arguments: Any,
    ) -> None:
        self._on_connected_changed = linked
        self._targets = tuple(connect)
        self._connected_endpoints: set[str] = set()
        self._retry_delays: dict[str, float] = {}
        """Maps each endpoint to the delay before its next connection attempt, in seconds."""
        self._scheduled_retries: dict[str, Any] = {}
        """Maps each endpoint to its scheduled connection attempt."""
        self._has_handshake_failed = False
        """Whether the last handshake failed.

        If it did, the disconnect that follows is expected, so no warning about a possibly wrong port is
        logged.
        """
        self.locked_out = False
        """Whether the last handshake failed because the keys differ, or because only one side has a key."""
        super().__init__(transport, connect=self._targets, **arguments)

    def _before_endpoints(self) -> None:
        if self._targets:
            self._auxiliaries.append(Monitor(self.factory, self, _EVENTS, self._link_changed))

    def _link_changed(self, event: int, value: int, endpoint: bytes) -> None:
        target, was_connected = endpoint.decode(), self.connected
        if event in {_PROTOCOL_MISMATCH, _CLOSED_IN_HANDSHAKE}:
            self._has_handshake_failed = True
            self._on_handshake_failed(event, value, target)
        elif target not in self._targets:
            return  # an event from libzmq's own reconnection, which is disabled
        elif event == zmq.EVENT_HANDSHAKE_SUCCEEDED:
            self.locked_out = False
            self._connected_endpoints.add(target)
            self._retry_delays.pop(target, None)
        elif target not in self._scheduled_retries and (
            event == zmq.EVENT_DISCONNECTED or target not in self._connected_endpoints
        ):
            if event == zmq.EVENT_DISCONNECTED:
                self._on_disconnected(target)
            elif has_host_name(target):
                self._ipv6_endpoints ^= {target}
            delay = self._retry_delays.get(target, RECONNECT_DELAY_MIN_SECONDS)
            self._retry_delays[target] = min(2 * delay, RECONNECT_DELAY_MAX_SECONDS)
            self._scheduled_retries[target] = self.factory.reactor.callLater(delay, self._reconnect, target)
        if self._on_connected_changed is not None and self.connected is not was_connected:
            self._on_connected_changed(not was_connected)

    def _on_disconnected(self, target: str) -> None:
        if target not in self._connected_endpoints and not self._has_handshake_failed:
            self._log.warn(
                "wrong port",
                "The program at {endpoint} did not answer like the expected service; reconnecting "
                "({socket}). If this repeats, the port is probably wrong: correct it in --broker, --proxy"
                " or --reference, or in the other server's --advertise, whichever has this address",
                socket=type(self).__name__,
                endpoint=target,
            )
        self._has_handshake_failed = False
        self._connected_endpoints.discard(target)

    def _reconnect(self, target: str) -> None:
        del self._scheduled_retries[target]
        with contextlib.suppress(zmq.ZMQError):  # there is nothing left to disconnect
            self.socket.disconnect(target)
        self._connect(target)
        self.factory.use(self)

    def _on_handshake_failed(self, event: int, value: int, endpoint: str) -> None:
        """Log a failed handshake if a key mismatch caused it.

        If this socket has keys, a connection closed during the handshake counts as a mismatch: that is how a
        peer with a different key reacts. If it has none, a closed connection is ambiguous: the peer may
        require keys, or be a tunnel whose far end is down. A mismatch is then logged only once the peer's
        greeting announces encryption.
        """
        if (
            event == _PROTOCOL_MISMATCH
            and value == zmq.PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH
            and self.keys is None
        ):
            message = (
                "{endpoint} accepts only encrypted connections. Start this program with --keys (a service) "
                "or --board-key (a client)"
            )
        elif self.keys is not None and (event == _PROTOCOL_MISMATCH or value in _CLOSED_BY_PEER):
            message = (
                "{endpoint} uses a different key than this program, or none. Start all services as the "
                "same Unix user or with the same --keys, and clients with the matching --board-key"
            )
        else:
            return
        self.locked_out = True
        self._log.warn("key", message, endpoint=endpoint)

    @property
    def connected(self) -> bool:
        return bool(self._connected_endpoints)

    @property
    def is_fully_connected(self) -> bool:
        """Return whether all endpoints are believed to be connected."""
        return len(self._connected_endpoints) >= len(self._targets)

    def shutdown(self) -> None:
        for attempt in self._scheduled_retries.values():
            attempt.cancel()
        self._scheduled_retries.clear()
        super().shutdown()


_WRONG_KEY_ERRORS: Final = frozenset(
    map(int, (zmq.PROTOCOL_ERROR_ZMTP_CRYPTOGRAPHIC, zmq.PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH))
)
"""Libzmq reports these errors when the two sides have different keys, or only one has a key."""


class ListeningConnection(Connection):
    """Accepts connections, optionally also on encrypted client ports, and logs attempts with a wrong key."""

    events: ClassVar[int] = _PROTOCOL_MISMATCH
    """The bit mask of the ZeroMQ connection events that are monitored on this socket."""

    def listen_encrypted(self, endpoints: Iterable[str]) -> None:
        """Bind additional, encrypted endpoints for clients that know the board's public key.

        :raises EndpointError: an endpoint cannot be bound.
        """
        assert self.keys is not None, "encryption requires the board's keys"
        self._encrypt(self.keys.client_port_options())
        for endpoint in endpoints:
            self._listen(endpoint)
        self.factory.use(self)

    def _before_endpoints(self) -> None:
        self._auxiliaries.append(Monitor(self.factory, self, self.events, self._connection_changed))

    def _connection_changed(self, event: int, value: int, endpoint: bytes) -> None:
        if event == _PROTOCOL_MISMATCH and value in _WRONG_KEY_ERRORS:
            self._log.warn(
                "wrong key",
                "A program with a wrong or missing key tried to connect to {endpoint}. If it is a service "
                "of this board, give it the same --keys. If it is a client, correct its --board-key",
                endpoint=endpoint.decode(),
            )
