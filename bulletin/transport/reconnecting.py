"""Sockets that watch their connections, and reconnect by themselves.

Libzmq's own way to reconnect has gaps.  After a protocol error, such as another kind of socket at that port, it never reconnects.  And it
resolves a name to one kind of address only.  Here, a name's IPv4 and IPv6 addresses are tried in turn until one of them answers.  IPv4
comes first because ``localhost`` is both, and boards listen on 127.0.0.1.
"""

import contextlib
import errno
import itertools
import struct
from collections.abc import Callable, Iterable
from typing import Any, ClassVar, Final

import zmq

from bulletin.transport.bounds import Bounds
from bulletin.transport.connection import Connection, Transport
from bulletin.transport.endpoints import has_name

EVENTS_WAITING_MAX: Final = 100_000
"""Events that may wait to be read.  If the queue were full, ZeroMQ's I/O thread would block.  That never happens, since each
event is a connection that was made or lost, and all are read in every turn."""

_EVENT: Final = struct.Struct("=Hi")
_numbers = itertools.count(1)


class Monitor(Connection):
    """Reports events of the connections of another socket.  Make it before that socket has endpoints.

    The watched socket has to stop its monitor before it closes.  Otherwise, ZeroMQ's I/O thread would wait for ever until
    somebody reads the events, and the context would never end.

    :param watched: the other socket, not yet bound or connected.
    :param events: a sum of ``zmq.EVENT_…``.
    :param happened: called with the event, its value (the descriptor, for most) and the endpoint.
    """

    socketType = zmq.PAIR
    batch: ClassVar[int] = 1000
    auxiliary: ClassVar[bool] = True

    def __init__(
        self,
        transport: Transport,
        watched: Connection,
        events: int,
        happened: Callable[[int, int, bytes], object],
    ) -> None:
        address = f"inproc://bulletin-monitor-{next(_numbers)}"
        self._watched = watched.socket
        self._watched.monitor(address, events)
        super().__init__(
            transport,
            connect=(address,),
            received=happened,
            bounds=Bounds(receive_mark=EVENTS_WAITING_MAX),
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


SOONEST_SECONDS: Final = 0.1
"""Pause before the second attempt to connect.  Each further pause is twice as long."""

LATEST_SECONDS: Final = 1.0
"""The longest pause between two attempts."""

_MISMATCH: Final = int(zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL)
_HUNG_UP: Final = int(zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL)
_EVENTS: Final = (
    int(zmq.EVENT_HANDSHAKE_SUCCEEDED)
    | int(zmq.EVENT_DISCONNECTED)
    | int(zmq.EVENT_CONNECT_RETRIED)
    | _MISMATCH
    | _HUNG_UP
)


class Linked(Connection):
    """A socket that connects, always reconnects, and knows whether it is connected.

    :param linked: called with True when a peer has been reached (after the handshake), and with False as soon as the last is
        lost.  A peer that was killed is noticed at once; one that is stopped or cut off only by silence (see `Bounds`).
    """

    reconnectInterval = 24 * 3600 * 1000
    """Milliseconds after which libzmq would reconnect by itself."""
    reconnectIntervalMax = 0

    def __init__(
        self,
        transport: Transport,
        *,
        connect: Iterable[str] = (),
        linked: Callable[[bool], object] | None = None,
        **arguments: Any,
    ) -> None:
        self._linked = linked
        self._targets = tuple(connect)
        self._up: set[str] = set()
        self._pauses: dict[str, float] = {}
        """Seconds before the next attempt to connect, by endpoint."""
        self._due: dict[str, Any] = {}
        """The scheduled attempts, by endpoint."""
        self._is_explained = False
        """Whether the log says why the last handshake failed."""
        self.locked_out = False
        """Whether the last peer had another key than this socket, or only one of the two had a key."""
        super().__init__(transport, connect=self._targets, **arguments)

    def _before_endpoints(self) -> None:
        if self._targets:
            self._auxiliaries.append(Monitor(self.factory, self, _EVENTS, self._link_changed))

    def _link_changed(self, event: int, value: int, endpoint: bytes) -> None:
        target, before = endpoint.decode(), self.connected
        if event in {_MISMATCH, _HUNG_UP}:
            self._is_explained = True
            self._not_let_in(event, value, target)
        elif target not in self._targets:
            return  # libzmq's own next attempt, which never comes
        elif event == zmq.EVENT_HANDSHAKE_SUCCEEDED:
            self.locked_out = False
            self._up.add(target)
            self._pauses.pop(target, None)
        elif target not in self._due and (event == zmq.EVENT_DISCONNECTED or target not in self._up):
            if event == zmq.EVENT_DISCONNECTED:
                self._lose(target)
            elif has_name(target):
                self._by_ipv6 ^= {target}
            pause = self._pauses.get(target, SOONEST_SECONDS)
            self._pauses[target] = min(2 * pause, LATEST_SECONDS)
            self._due[target] = self.factory.reactor.callLater(pause, self._connect_again, target)
        if self._linked is not None and self.connected is not before:
            self._linked(not before)

    def _lose(self, target: str) -> None:
        if target not in self._up and not self._is_explained:
            self._log.warn(
                "wrong port",
                "{endpoint} is not the right kind of port, or it broke the protocol; connecting again ({socket}). If this repeats, correct"
                " the option that names this address",
                socket=type(self).__name__,
                endpoint=target,
            )
        self._is_explained = False
        self._up.discard(target)

    def _connect_again(self, target: str) -> None:
        del self._due[target]
        with contextlib.suppress(zmq.ZMQError):  # there is nothing left to disconnect
            self.socket.disconnect(target)
        self._connect(target)
        self.factory.use(self)

    def _not_let_in(self, event: int, value: int, endpoint: str) -> None:
        """Log a failed handshake if the keys are the reason.  A peer with another key just hangs up.

        A peer with keys often hangs up on a socket without keys, too, before it has said that it encrypts.  So does a tunnel whose far
        end is down.  A socket without keys therefore blames the keys only when a later attempt gets the whole greeting.
        """
        if (
            event == _MISMATCH
            and value == zmq.PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH
            and self.factory.keys is None
        ):
            sentence = (
                "{endpoint} accepts only encrypted connections. Start this role with --keys or --board-key"
            )
        elif self.factory.keys is not None and (
            event == _MISMATCH or value in {errno.EPIPE, errno.ECONNRESET}
        ):
            sentence = (
                "{endpoint} has another key than this role, or none. Start all roles of the board with the same --keys, and clients with"
                " the --board-key that belongs to it"
            )
        else:
            return
        self.locked_out = True
        self._log.warn("key", sentence, endpoint=endpoint)

    @property
    def connected(self) -> bool:
        return bool(self._up)

    @property
    def complete(self) -> bool:
        """Whether all endpoints are connected, as far as is known."""
        return len(self._up) >= len(self._targets)

    def shutdown(self) -> None:
        for attempt in self._due.values():
            attempt.cancel()
        self._due.clear()
        super().shutdown()


_FAILED: Final = int(zmq.EVENT_HANDSHAKE_FAILED_PROTOCOL)
_WRONG_KEY: Final = frozenset(
    map(int, (zmq.PROTOCOL_ERROR_ZMTP_CRYPTOGRAPHIC, zmq.PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH))
)
"""libzmq's errors for a peer that has another key, or none, or one where none is needed."""


class Listening(Connection):
    """A socket that listens, for clients also with encryption.  It logs attempts to connect with a wrong key."""

    events: ClassVar[int] = _FAILED
    """The events of its connections that the socket needs."""

    def listen_encrypted(self, endpoints: Iterable[str]) -> None:
        """Listen at further endpoints, for clients that know the board's public key.

        :raises EndpointError: when it cannot.
        """
        assert self.factory.keys is not None, "the role has keys"
        self._encrypt(self.factory.keys.to_serve_clients())
        for endpoint in endpoints:
            self._listen(endpoint)
        self.factory.use(self)

    def _before_endpoints(self) -> None:
        self._auxiliaries.append(Monitor(self.factory, self, self.events, self._connection_changed))

    def _connection_changed(self, event: int, value: int, endpoint: bytes) -> None:
        if event == _FAILED and value in _WRONG_KEY:
            self._log.warn(
                "wrong key",
                "A program with another key, or without one, tried to connect to {endpoint}. If it is a role of this board, give it"
                " the same --keys. If it is a client, correct its --board-key",
                endpoint=endpoint.decode(),
            )
