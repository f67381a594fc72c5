"""The base class of all sockets, and the turns in which they are read.

ZeroMQ signals new messages only once, and any call on a socket may consume the signal.  So a socket that was used is read in the same turn,
after everything else that the turn does.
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

from bulletin.transport.binding import bind
from bulletin.transport.bounds import BETWEEN_ROLES, Bounds, Counters, Full
from bulletin.transport.curve import EXTRA_BYTES, Keys, Settings
from bulletin.transport.endpoints import EndpointError, has_name
from bulletin.transport.rate_limit import RateLimitedLog

NOBLOCK: Final = int(zmq.NOBLOCK)
MORE: Final = int(zmq.NOBLOCK) | int(zmq.SNDMORE)
POLLIN: Final = int(zmq.POLLIN)
EVENTS: Final = int(zmq.EVENTS)
"""Plain integers: arithmetic on pyzmq's flags costs as much as sending a frame."""

ASKED: Final = 4
"""Before each of the first so many messages of a turn, ZeroMQ is asked whether there is one.  Later, an exception tells that there is none,
which costs as much as so many questions."""

ROUNDS_PER_TURN: Final = 8
"""Rounds of a turn, at most.  Then the reactor's timers run."""

TURN_SECONDS: Final = 0.1
"""A turn ends after this, too, since a client can send requests that take a hundredth of a second each, as fast as they are read."""

CONNECT_MILLISECONDS: Final = 2000
"""An attempt to connect is given up after this, and the next one begins, since a host that dropped packets may be back."""

KEEPALIVES: Final = 3
"""Unanswered TCP keepalive probes after which the connection is closed."""

PLAIN_THREAD: Final = 1
"""ZeroMQ's first I/O thread, as a bit of its affinity: for sockets that listen, or connect to an address."""

NAME_THREADS: Final = 7
"""I/O threads for connections to names.  ZeroMQ looks a name up on the thread of the connection, which stands still while a name server
does not answer."""

_log = Logger()


class Transport(ZmqFactory):
    """The context of a role's sockets; made in ``startService``, never before (no I/O thread survives a fork).

    :param reactor: in place of the global one.
    """

    ioThreads = 1 + NAME_THREADS
    lingerPeriod = 250
    """Closing blocks for at most this long until all is sent.  This is a last resort: roles empty their queues before."""
    lookup_seconds = 0.75
    """Longest wait for the end of a context that connects to names: enough to linger, not for a name server that does not answer."""

    seconds: Callable[[], float] = staticmethod(time.monotonic)

    keys: Keys | None = None
    """The board's keys; set them before making sockets.  Then sockets encrypt, and admit only roles of the board, except at ports
    for clients (`Bounds.strangers`)."""

    def __init__(self, reactor: Any = None) -> None:
        if reactor is not None:
            self.reactor = reactor
        super().__init__()
        self.log = RateLimitedLog(_log, self.seconds)
        self.closed = False
        self._name_threads = cycle(PLAIN_THREAD << number for number in range(1, self.ioThreads))
        self._thread_of: dict[str, int] = {}
        self._end_seconds: float | None = None
        self._used: dict[Connection, None] = {}
        self._due: dict[Callable[[], object], None] = {}
        self._turning = False
        self._ends_at = 0.0
        """When the present turn is to end."""
        self._later: Any = None
        self._doorkeeper: Doorkeeper | None = None

    # Turns

    def use(self, connection: "Connection") -> None:
        """Note that a socket was used, so that it is read again, in this turn or the next one."""
        self._used[connection] = None
        self._go_on()

    def soon(self, function: Callable[[], object]) -> Callable[[], object]:
        """Call a function after all messages of this turn, or of the next one.

        :returns: a function that cancels the call.
        """
        self._due[function] = None
        self._go_on()
        return partial(self._due.pop, function, None)

    def turn(self, begin: Callable[[], object] | None = None) -> None:
        """Call ``begin``, then handle everything that follows from it, so that messages can be sent together."""
        if self._turning:
            if begin is not None:
                begin()
            return
        self._turning = True
        self._ends_at = self.seconds() + TURN_SECONDS
        try:
            if begin is not None:
                begin()
            for _ in range(ROUNDS_PER_TURN):
                used, self._used = self._used, {}
                for connection in used:
                    self.guard(connection.read)
                due, self._due = self._due, {}
                for function in due:
                    self.guard(function)
                if self.is_over or not (self._used or self._due):
                    break
        finally:
            self._turning = False
            if self._used or self._due:
                self._go_on()

    @property
    def is_over(self) -> bool:
        """Whether the present turn has taken long enough."""
        return self.seconds() >= self._ends_at

    def _go_on(self) -> None:
        if not self._turning and self._later is None and not self.closed:
            self._later = self.reactor.callLater(0, self._turn_later)

    def _turn_later(self) -> None:
        self._later = None
        self.turn()

    def guard(self, function: Callable[..., object], *arguments: object) -> bool:
        """Call a function; False if it raised an exception, which is logged: one bad message must not stop the role."""
        try:
            function(*arguments)
        except Exception:  # noqa: BLE001 - logged
            sentence = "A message could not be handled. Please report this with the lines that follow"
            self.log.failure("handler", sentence)
            return False
        return True

    # Connections

    def admit_roles(self) -> None:
        """Let only the roles of the board connect to the ports for roles."""
        if self._doorkeeper is None:
            self._doorkeeper = Doorkeeper(self)

    def thread_for(self, endpoint: str) -> int:
        """The I/O thread of a new connection to a checked endpoint, as a bit of ZeroMQ's affinity."""
        if not has_name(endpoint):
            return PLAIN_THREAD
        self._end_seconds = self.lookup_seconds
        if endpoint not in self._thread_of:  # later attempts keep the thread, so as not to block all
            self._thread_of[endpoint] = next(self._name_threads)
        return self._thread_of[endpoint]

    def shutdown(self) -> None:
        """Close all sockets and end the context, without waiting for name lookups.  May be called again."""
        if self.closed:
            return
        self.closed = True
        for connection in sorted(self.connections, key=lambda each: getattr(each, "auxiliary", False)):
            self.guard(connection.shutdown)
        if self._later is not None:
            self._later.cancel()
            self._later = None
        if self.trigger is not None:
            self.reactor.removeSystemEventTrigger(self.trigger)
            self.trigger = None
        # Sockets that were made without this class are closed, too, or the context would never end.
        end = Thread(target=self.context.destroy, args=(0,), daemon=True)  # the process may end before it
        end.start()
        end.join(self._end_seconds)

    def registerForShutdown(self) -> None:
        """Shut down when the reactor stops, in case a service has not done so."""

        def stop() -> None:
            self.trigger = None
            self.shutdown()

        self.trigger = self.reactor.addSystemEventTrigger("during", "shutdown", stop)


class Connection(ZmqConnection):
    """One socket.  Its handler is never called from within the constructor.

    :param received: called with each message; its parameters depend on the subclass.
    :param turn_ended: called once after the messages of one turn, if there were any.
    :param bounds: the limits for its peers.
    :param identity: the socket's routing id, for tests and peers that need one.
    :raises EndpointError: when it cannot listen or connect; nothing is left open then.
    """

    batch: ClassVar[int] = 256
    """Messages that a turn reads at most."""
    max_frames: ClassVar[int] = 16
    """Frames of a message; a longer one is cut, and refused."""
    settings: ClassVar[tuple[tuple[int, int], ...]] = ()
    """Further options of a subclass, set before the first endpoint."""
    auxiliary: ClassVar[bool] = False
    """Whether it only serves other connections of this process, and is closed after them."""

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
        bounds: Bounds = BETWEEN_ROLES,
        identity: bytes | None = None,
    ) -> None:
        self.counters = Counters()
        self.bounds = bounds
        self.bound: tuple[str, ...] = ()
        self._received = received
        self._turn_ended = turn_ended
        self._by_ipv6: set[str] = set()
        """Endpoints whose names are looked up for an IPv6 address; all others are for an IPv4 address."""
        self._auxiliaries: list[Connection] = []
        self._log = transport.log
        self._frame: Any = None
        """The last frame of the last message.  It knows the connection that it came through."""
        self.open = False
        """Whether it is neither being made nor closed."""
        super().__init__(transport, None, identity)
        self._take = self.socket.recv
        self._ask = super(zmq.Socket, self.socket).get  # type: ignore[misc]  # the compiled class's is twice as fast
        self._put = super(zmq.Socket, self.socket).send  # type: ignore[misc]
        try:
            self._set_options()
            if transport.keys is not None and not (bounds.strangers or self.auxiliary):
                self._encrypt(transport.keys.to_serve_roles() if listen else transport.keys.to_connect())
                if listen:
                    transport.admit_roles()
            self._before_endpoints()
            for endpoint in listen:
                self._listen(endpoint)
            for endpoint in connect:
                self._connect(endpoint)
        except BaseException:
            self.shutdown()  # or the context would wait for this socket for ever
            raise
        self.open = True
        transport.use(self)

    def _set_options(self) -> None:
        """Set the options before the first endpoint, since most have no effect on existing ones."""
        bounds = self.bounds
        for option, value in (
            (zmq.SNDHWM, bounds.send_mark),
            (zmq.RCVHWM, bounds.receive_mark),
            (zmq.MAXMSGSIZE, bounds.frame_bytes),
            (zmq.TCP_KEEPALIVE, 1),  # and the three that go with it: without them the kernel refuses it
            (zmq.TCP_KEEPALIVE_IDLE, bounds.keepalive),
            (zmq.TCP_KEEPALIVE_INTVL, bounds.keepalive),
            (zmq.TCP_KEEPALIVE_CNT, KEEPALIVES),
            (zmq.TCP_MAXRT, bounds.patience),
            (zmq.HANDSHAKE_IVL, bounds.handshake),
            (zmq.BACKLOG, bounds.accept_queue),
            (zmq.CONNECT_TIMEOUT, CONNECT_MILLISECONDS),
            (zmq.AFFINITY, PLAIN_THREAD),
            *self.settings,
        ):
            self.socket.set(option, value)

    def _encrypt(self, settings: Settings) -> None:
        """Encrypt the connections of endpoints that are added from now on."""
        for option, value in settings:
            self.socket.set(option, value)
        self.socket.set(zmq.MAXMSGSIZE, self.bounds.frame_bytes + EXTRA_BYTES)

    def _before_endpoints(self) -> None:
        """For subclasses: called before the first endpoint, while there can be no connection."""

    def _listen(self, endpoint: str) -> None:
        self.bound += (bind(self.socket, endpoint),)

    def _connect(self, endpoint: str) -> None:
        self.socket.set(zmq.AFFINITY, self.factory.thread_for(endpoint))
        self.socket.set(zmq.IPV6, int("[" in endpoint or endpoint in self._by_ipv6))
        try:
            self.socket.connect(endpoint)
        except zmq.ZMQError as error:
            raise EndpointError(f"cannot connect to {endpoint}: {error.strerror.lower()}") from None

    @property
    def endpoint(self) -> str:
        """Where it listens (the first, if several), with the port that it got.

        :raises LookupError: if it only connects.
        """
        return self.bound[0]

    # Messages

    def doRead(self) -> None:
        """Called by the reactor when ZeroMQ signals new messages."""
        if self.open:
            self.factory.turn(partial(self.factory.use, self))

    def read(self) -> None:
        """Read the waiting messages, and pass them on."""
        factory, before = self.factory, self.counters.received
        for number in range(self.batch):
            if not self.open or (number < ASKED and not self._ask(EVENTS) & POLLIN):
                break
            parts = self._next()
            if parts is None:
                break
            if not factory.guard(self.messageReceived, parts):
                self.counters.failed += 1
            if factory.is_over and not self.auxiliary:  # events of connections are read at once
                factory.use(self)
                break
        else:
            factory.use(self)
        if self.open and self._turn_ended is not None and self.counters.received != before:
            factory.soon(self._turn_ended)

    def _next(self) -> list[bytes] | None:
        receive, most = self._take, self.max_frames
        parts: list[bytes] = []
        try:
            while True:
                frame = receive(NOBLOCK, False)
                if len(parts) <= most:  # one more than allowed shows that there were too many
                    parts.append(frame.bytes)
                if not frame.more:
                    break
        except zmq.Again:
            return None
        self._frame = frame
        return parts

    def messageReceived(self, parts: list[bytes]) -> None:
        if len(parts) > self.max_frames:
            self.malformed(parts)
            return
        self.counters.received += 1
        assert self._received is not None
        self._received(parts)

    def malformed(self, parts: Sequence[bytes]) -> None:
        """Count a malformed message, and log some of them."""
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
        """Give one message to ZeroMQ.

        :param track: do not copy the last frame, and return pyzmq's tracker of it.

        :raises Full: if the socket is closed.
        :raises zmq.ZMQError: ``zmq.Again`` if no queue has room.
        """
        if not self.open:
            raise Full("the socket is closed")
        self.factory.use(self)
        for part in parts[:-1]:
            self._put(part, MORE)
        return self._put(parts[-1], NOBLOCK, not track, track)

    # Ending

    def close(self) -> None:
        """Close the socket; what was sent goes out for as long as the transport lingers.  May be called again."""
        self.shutdown()

    def shutdown(self) -> None:
        """Close the socket, by txZMQ's name."""
        if self.factory is None:
            return
        self.open = False
        for auxiliary in self._auxiliaries:
            auxiliary.shutdown()
        super().shutdown()


class Doorkeeper(Connection):
    """Decides who may connect to the ports for roles: only programs with the board's secret key.

    Libzmq asks by its protocol ZAP (https://rfc.zeromq.org/spec/27/), at this address, once for each handshake.
    """

    socketType = zmq.REP

    auxiliary: ClassVar[bool] = True

    def __init__(self, transport: Transport) -> None:
        assert transport.keys is not None, "it has a board to guard"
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
            "A client at {address} tried to connect to a port that is only for roles of this board. Correct its --broker",
            address=address.decode(),
        )
