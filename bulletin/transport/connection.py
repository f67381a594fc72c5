"""Provides the ZeroMQ context, the base class of all sockets, and the loop that reads them.

A *turn* is one run of that loop: it reads the sockets and runs the scheduled callbacks, then returns to the
reactor.

ZeroMQ's notification is edge-triggered, and any call on a socket may consume it. So every socket that a turn
uses is read again at the end of that turn.
"""

import time
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from itertools import cycle
from threading import Thread
from typing import Any, ClassVar, Final

import zmq
from twisted.logger import Logger
from txzmq import ZmqConnection, ZmqFactory
from zmq.utils import z85

from bulletin.system import SYSTEM
from bulletin.transport.binding import bind
from bulletin.transport.bounds import INTERNAL_BOUNDS, QueueFull, SocketBounds, SocketCounters
from bulletin.transport.curve import ENCRYPTION_OVERHEAD_BYTES, CurveKeys, SocketOptions
from bulletin.transport.endpoints import EndpointError, has_host_name
from bulletin.transport.rate_limited_log import RateLimitedLog

NOBLOCK: Final = int(zmq.NOBLOCK)
MORE: Final = int(zmq.NOBLOCK) | int(zmq.SNDMORE)
POLLIN: Final = int(zmq.POLLIN)
EVENTS: Final = int(zmq.EVENTS)
"""ZeroMQ's constants as plain integers, because arithmetic on pyzmq's enums is as slow as sending a frame."""

POLLED_MESSAGES: Final = 4
"""When a socket is drained, it is polled for input before each of this many initial messages.

Further messages are received without polling, until ``zmq.Again`` is raised. Raising that exception costs
about as much as this many polls.
"""

ROUNDS_PER_TURN: Final = 8
"""The maximum number of passes over the sockets before the read loop yields to the reactor's timers."""

TURN_SECONDS: Final = 0.1
"""The read loop yields to the reactor after this long, even if messages are still waiting.

A limit on their number is not enough, because a client can keep sending requests that take 10 ms each.
"""

CONNECT_TIMEOUT_MILLISECONDS: Final = 2000
"""A connection attempt is restarted after this long, in case an unreachable host has come back."""

KEEPALIVE_PROBES: Final = 3
"""The connection is closed after this many unanswered TCP keepalive probes."""

DEFAULT_IO_THREAD: Final = 1
"""The ``ZMQ_AFFINITY`` bit of the first I/O thread, which serves all sockets that need no DNS lookup."""

RESOLVER_THREADS: Final = 7
"""Connections to host names use this many extra I/O threads, because a slow DNS lookup blocks its thread."""

_log = Logger()


class Transport(ZmqFactory):
    """Owns a role's ZeroMQ context and schedules the reading of its sockets.

    Create it in ``startService`` and not earlier, because I/O threads do not survive a fork.

    :param reactor: the reactor to use instead of the global one.
    """

    ioThreads = 1 + RESOLVER_THREADS
    lingerPeriod = 250
    """Closing waits this many milliseconds for unsent messages. Roles normally drain their queues first."""
    lookup_timeout_seconds = 0.75
    """How long shutdown waits for ZeroMQ if an endpoint has a host name, whose DNS lookup could stall.

    This still leaves time for the linger period, in which unsent messages are delivered.
    """

    seconds: Callable[[], float] = staticmethod(time.monotonic)

    keys: CurveKeys | None = None
    """The board's keys, or None for no encryption. Set them before creating any socket.

    Sockets then accept only the board's own roles, except on client ports (`SocketBounds.allows_anonymous`).
    """

    def __init__(self, reactor: Any = None) -> None:
        if reactor is not None:
            self.reactor = reactor
        super().__init__()
        self.log = RateLimitedLog(_log, self.seconds)
        self.closed = False
        self._resolver_threads = cycle(DEFAULT_IO_THREAD << number for number in range(1, self.ioThreads))
        self._thread_by_endpoint: dict[str, int] = {}
        self._shutdown_timeout_seconds: float | None = None
        self._pending_reads: dict[Connection, None] = {}
        self._pending_calls: dict[Callable[[], object], None] = {}
        self._is_in_turn = False
        self._turn_deadline = 0.0
        """The monotonic time at which the read loop must yield to the reactor."""
        self._scheduled_turn: Any = None
        self._authenticator: ZapAuthenticator | None = None

    # Turns

    def use(self, connection: Connection) -> None:
        """Schedule a read of a socket that was just used.

        ZeroMQ signals new messages only once (edge-triggered), and any call on the socket may consume that
        signal.
        """
        self._pending_reads[connection] = None
        self._schedule_turn()

    def soon(self, function: Callable[[], object]) -> Callable[[], object]:
        """Schedule a function to run after the read loop's current or next pass over the sockets.

        :returns: a function that cancels the call.
        """
        self._pending_calls[function] = None
        self._schedule_turn()
        return partial(self._pending_calls.pop, function, None)

    def turn(self, begin: Callable[[], object] | None = None) -> None:
        """Run the read loop once: call ``begin``, read the sockets and run the scheduled calls.

        Doing all this before returning to the reactor allows replies to be batched.
        """
        if self._is_in_turn:
            if begin is not None:
                begin()
            return
        self._is_in_turn = True
        self._turn_deadline = self.seconds() + TURN_SECONDS
        try:
            if begin is not None:
                begin()
            for _ in range(ROUNDS_PER_TURN):
                used, self._pending_reads = self._pending_reads, {}
                for connection in used:
                    self.call_guarded(connection.read)
                due, self._pending_calls = self._pending_calls, {}
                for function in due:
                    self.call_guarded(function)
                if not (self._pending_reads or self._pending_calls) or self.is_turn_expired:
                    break
        finally:
            self._is_in_turn = False
            if self._pending_reads or self._pending_calls:
                self._schedule_turn()

    @property
    def is_turn_expired(self) -> bool:
        """Return whether the current run of the socket read loop has lasted ``TURN_SECONDS`` and must yield."""
        return self.seconds() >= self._turn_deadline

    def _schedule_turn(self) -> None:
        if not self._is_in_turn and self._scheduled_turn is None and not self.closed:
            self._scheduled_turn = self.reactor.callLater(0, self._run_scheduled_turn)

    def _run_scheduled_turn(self) -> None:
        self._scheduled_turn = None
        self.turn()

    def call_guarded(self, function: Callable[..., object], *arguments: object) -> bool:
        """Call a function and return whether it succeeded.

        Exceptions are logged, so that one bad message cannot stop the role.
        """
        try:
            function(*arguments)
        except Exception:  # noqa: BLE001 - logged
            message = (
                "Internal error while handling a message. Please report it with the traceback that follows"
            )
            self.log.failure("handler", message)
            return False
        return True

    # Connections

    def start_authenticator(self) -> None:
        """Start the ZAP authenticator, which admits only the board's own roles to the internal ports."""
        if self._authenticator is None:
            self._authenticator = ZapAuthenticator(self)

    def thread_for(self, endpoint: str) -> int:
        """Return the affinity bit of the I/O thread to use for a connection to a validated endpoint."""
        if not has_host_name(endpoint):
            return DEFAULT_IO_THREAD
        self._shutdown_timeout_seconds = self.lookup_timeout_seconds
        if (
            endpoint not in self._thread_by_endpoint
        ):  # retries reuse the thread, so that one slow name cannot block all threads
            self._thread_by_endpoint[endpoint] = next(self._resolver_threads)
        return self._thread_by_endpoint[endpoint]

    def shutdown(self) -> None:
        """Close all sockets and terminate the context without waiting for DNS lookups. This is idempotent."""
        if self.closed:
            return
        self.closed = True
        for connection in sorted(
            self.connections, key=lambda connection: getattr(connection, "auxiliary", False)
        ):
            self.call_guarded(connection.shutdown)
        if self._scheduled_turn is not None:
            self._scheduled_turn.cancel()
            self._scheduled_turn = None
        if self.trigger is not None:
            self.reactor.removeSystemEventTrigger(self.trigger)
            self.trigger = None
        # ``destroy`` also closes sockets that were created directly on the context, which would otherwise
        # block termination.
        terminator = Thread(
            target=self.context.destroy, args=(0,), daemon=True
        )  # a daemon, so that it cannot delay exit
        terminator.start()
        terminator.join(self._shutdown_timeout_seconds)

    def registerForShutdown(self) -> None:
        """Shut down when the reactor stops, in case a service has not done so."""

        def stop() -> None:
            self.trigger = None
            self.shutdown()

        self.trigger = self.reactor.addSystemEventTrigger("during", "shutdown", stop)


class Connection(ZmqConnection):
    """Wraps one ZeroMQ socket. The constructor never calls the message handler.

    :param received: called with each message; its parameters depend on the subclass.
    :param turn_ended: called once after each turn in which messages were received.
    :param bounds: the socket's limits.
    :param identity: the socket's routing id, for tests and peers that need one.
    :param keys: the keys with which to connect, instead of the transport's.
    :raises EndpointError: the socket cannot bind or connect. Nothing is left open.
    """

    batch: ClassVar[int] = 256
    """One call of `read` handles at most this many messages."""
    max_frames: ClassVar[int] = 16
    """A message with more frames than this is truncated and rejected."""
    settings: ClassVar[tuple[tuple[int, int], ...]] = ()
    """Subclasses list additional socket options here, which are set before the first bind or connect."""
    auxiliary: ClassVar[bool] = False
    """Whether the socket is a helper of other sockets, such as a monitor. Helpers are closed last."""

    highWaterMark = 1000
    reconnectIntervalMax = 1000

    def __init__(
        self,
        transport: Transport,
        *,
        listen: Iterable[str] = (),
        connect: Iterable[str] = (),
        received: Callable[..., object] | None = None,
        turn_ended: Callable[[], object] | None = None,
        bounds: SocketBounds = INTERNAL_BOUNDS,
        identity: bytes | None = None,
        keys: CurveKeys | None = None,
    ) -> None:
        self.keys = keys or transport.keys
        self.counters = SocketCounters()
        self.bounds = bounds
        self.bound: tuple[str, ...] = ()
        self._received = received
        self._turn_ended = turn_ended
        self._ipv6_endpoints: set[str] = set()
        """The endpoints whose host names are resolved to IPv6 addresses. All others are resolved to IPv4."""
        self._auxiliaries: list[Connection] = []
        self._log = transport.log
        self._frame: Any = None
        """The last received frame, kept because it identifies the connection that it arrived on."""
        self.open = False
        """True from the end of the constructor until the socket is closed."""
        super().__init__(transport, None, identity)
        self._recv = self.socket.recv
        self._get_option = super(zmq.Socket, self.socket).get  # type: ignore[misc]  # the compiled class's is twice as fast
        self._send_frame = super(zmq.Socket, self.socket).send  # type: ignore[misc]
        try:
            self._set_options()
            if self.keys is not None and not (bounds.allows_anonymous or self.auxiliary):
                self._encrypt(self.keys.internal_port_options() if listen else self.keys.connect_options())
                if listen:
                    transport.start_authenticator()
            self._before_endpoints()
            for endpoint in listen:
                self._listen(endpoint)
            for endpoint in connect:
                self._connect(endpoint)
        except BaseException:
            self.shutdown()  # otherwise the context would wait for this socket forever
            raise
        self.open = True
        transport.use(self)

    def _set_options(self) -> None:
        """Set the options before the first endpoint, since most have no effect on existing ones."""
        bounds = self.bounds
        for option, value in (
            (zmq.SNDHWM, bounds.send_high_water_mark),
            (zmq.RCVHWM, bounds.receive_high_water_mark),
            (zmq.MAXMSGSIZE, bounds.frame_bytes),
            (zmq.TCP_KEEPALIVE, 1),  # the kernel rejects this without the next three options
            (zmq.TCP_KEEPALIVE_IDLE, bounds.keepalive_seconds),
            (zmq.TCP_KEEPALIVE_INTVL, bounds.keepalive_seconds),
            (zmq.TCP_KEEPALIVE_CNT, KEEPALIVE_PROBES),
            (zmq.TCP_MAXRT, bounds.peer_timeout_milliseconds if SYSTEM.has_tcp_user_timeout else 0),
            (zmq.HANDSHAKE_IVL, bounds.handshake_timeout_milliseconds),
            (zmq.BACKLOG, bounds.accept_queue),
            (zmq.CONNECT_TIMEOUT, CONNECT_TIMEOUT_MILLISECONDS),
            (zmq.AFFINITY, DEFAULT_IO_THREAD),
            *self.settings,
        ):
            self.socket.set(option, value)

    def _encrypt(self, settings: SocketOptions) -> None:
        """Encrypt the connections of endpoints that are added from now on."""
        for option, value in settings:
            self.socket.set(option, value)
        self.socket.set(zmq.MAXMSGSIZE, self.bounds.frame_bytes + ENCRYPTION_OVERHEAD_BYTES)

    def _before_endpoints(self) -> None:
        """Let subclasses prepare the socket before it binds or connects."""

    def _listen(self, endpoint: str) -> None:
        self.bound += (bind(self.socket, endpoint),)

    def _connect(self, endpoint: str) -> None:
        self.socket.set(zmq.AFFINITY, self.factory.thread_for(endpoint))
        self.socket.set(zmq.IPV6, int("[" in endpoint or endpoint in self._ipv6_endpoints))
        try:
            self.socket.connect(endpoint)
        except zmq.ZMQError as error:
            raise EndpointError(f"cannot connect to {endpoint}: {error.strerror.lower()}") from None

    @property
    def endpoint(self) -> str:
        """Return the first endpoint that the socket is bound to, with its actual port.

        :raises LookupError: the socket is not bound.
        """
        return self.bound[0]

    # Messages

    def doRead(self) -> None:
        """Handle the reactor's notification that ZeroMQ may have new messages."""
        if self.open:
            self.factory.turn(partial(self.factory.use, self))

    def read(self) -> None:
        """Read the waiting messages and pass them to the handler."""
        factory, before = self.factory, self.counters.received
        for number in range(self.batch):
            if not self.open or (number < POLLED_MESSAGES and not self._get_option(EVENTS) & POLLIN):
                break
            parts = self._receive_message()
            if parts is None:
                break
            if not factory.call_guarded(self.messageReceived, parts):
                self.counters.failed += 1
            if (
                factory.is_turn_expired and not self.auxiliary
            ):  # monitor events must not wait for the next turn
                factory.use(self)
                break
        else:
            factory.use(self)
        if self.open and self._turn_ended is not None and self.counters.received != before:
            factory.soon(self._turn_ended)

    def _receive_message(self) -> list[bytes] | None:
        receive, max_frames = self._recv, self.max_frames
        parts: list[bytes] = []
        try:
            while True:
                frame = receive(NOBLOCK, False)
                if len(parts) <= max_frames:  # keep one extra frame to detect that there were too many
                    parts.append(frame.bytes)
                if not frame.more:
                    break
        except zmq.Again:
            return None
        self._frame = frame
        return parts

    def messageReceived(self, parts: list[bytes]) -> None:
        if len(parts) > self.max_frames:
            self.reject_malformed(parts)
            return
        self.counters.received += 1
        assert self._received is not None
        self._received(parts)

    def reject_malformed(self, parts: Sequence[bytes]) -> None:
        """Count a malformed message, and log it subject to the rate limit."""
        self.counters.malformed += 1
        self._log.warn(
            "malformed",
            "Dropped a malformed message of at least {frames} frames and {size} bytes ({socket}). If this repeats, find the program"
            " that connects to this port and is not part of the board",
            socket=type(self).__name__,
            frames=len(parts),
            size=sum(map(len, parts)),
        )

    def _send(self, *parts: bytes, track: bool = False) -> Any:
        """Hand one message to ZeroMQ.

        :param track: whether to send the last frame without copying, and return pyzmq's tracker for it.
        :raises QueueFull: the socket is closed.
        :raises zmq.ZMQError: sending failed. ``zmq.Again`` means that all queues are full.
        """
        if not self.open:
            raise QueueFull("the socket is closed")
        self.factory.use(self)
        for part in parts[:-1]:
            self._send_frame(part, MORE)
        return self._send_frame(parts[-1], NOBLOCK, not track, track)

    # Closing

    def close(self) -> None:
        """Close the socket. Queued messages are still sent during the linger period. This is idempotent."""
        self.shutdown()

    def shutdown(self) -> None:
        """Close the socket. This is txZMQ's name for `close`."""
        if self.factory is None:
            return
        self.open = False
        for auxiliary in self._auxiliaries:
            auxiliary.shutdown()
        super().shutdown()


class ZapAuthenticator(Connection):
    """Admits only peers that have the board's secret key to the internal ports.

    Libzmq sends it one ZAP request (https://rfc.zeromq.org/spec/27/) for each handshake.
    """

    socketType = zmq.REP

    auxiliary: ClassVar[bool] = True

    def __init__(self, transport: Transport) -> None:
        assert transport.keys is not None, "authentication requires the board's keys"
        self._key = z85.decode(transport.keys.public)
        super().__init__(transport, listen=("inproc://zeromq.zap.01",))

    def messageReceived(self, parts: list[bytes]) -> None:
        version, request, _domain, address, _identity, _mechanism, *credentials = parts
        self.counters.received += 1
        if credentials == [self._key]:
            self._send(version, request, b"200", b"", b"", b"")
            return
        self._send(version, request, b"400", b"", b"", b"")
        self._log.warn(
            "not a role",
            "A client at {address} tried to connect to a port that is only for the board's own "
            "services. Set that client's --broker to the port for clients (5555 by default)",
            address=address.decode(),
        )
