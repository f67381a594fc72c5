"""The base class of all roles: sockets, timers, a health page, and a stop within 5 seconds."""

import time
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import TYPE_CHECKING, Any, ClassVar, Final, TypeVar

from twisted.application.service import Service
from twisted.internet.defer import CancelledError, Deferred, TimeoutError as LateError, maybeDeferred, succeed
from twisted.internet.error import CannotListenError
from twisted.internet.task import LoopingCall
from twisted.logger import Logger

from bulletin.core.clocks import Instant
from bulletin.monitoring.health import Health
from bulletin.monitoring.metrics import Sample, counters, gauge
from bulletin.runtime import shutdown
from bulletin.runtime.options import HostPort, version
from bulletin.transport.endpoints import EndpointError
from bulletin.transport.rate_limit import RateLimitedLog

if TYPE_CHECKING:
    from bulletin.transport.connection import Connection, Transport
    from bulletin.transport.curve import Keys
    from bulletin.transport.sockets import Sockets

    AnyConnection = TypeVar("AnyConnection", bound=Connection)

DRAIN_SECONDS: Final = 2.5
"""Time limit for finishing requests at a stop."""

CLOSE_SECONDS: Final = 1.5
"""Time limit for closing everything else.  Together with `DRAIN_SECONDS`, a stop stays under 5 s."""

_COUNTED: Final = {
    "sent": "Messages sent.",
    "received": "Messages received.",
    "dropped": "Messages dropped because the peer was gone or did not read.",
    "malformed": "Messages with the wrong number or size of frames.",
    "failed": "Messages that caused an internal error.",
    "cut": "Clients disconnected because they subscribed to too much.",
}

_log = Logger()


class StartError(Exception):
    """The role cannot start; the message is one sentence."""


class SteadyClock:
    """``CLOCK_MONOTONIC_RAW``, plus the time that the machine has slept.

    An NTP client that corrects the wall clock also changes the speed of ``CLOCK_MONOTONIC`` and ``CLOCK_BOOTTIME``: by more than
    1 % while systemd-timesyncd corrects 100 ms.  The error bounds of posts allow 0.02 %.
    """

    def __init__(self, read: Callable[[int], float] = time.clock_gettime) -> None:
        self._read = read
        self._slept = 0.0

    def __call__(self) -> float:
        """Seconds since some moment; never less than before."""
        # If the process is interrupted between these two calls, the difference is too small, never too large.
        slept = self._read(time.CLOCK_BOOTTIME) - self._read(time.CLOCK_MONOTONIC)
        self._slept = max(self._slept, slept)
        return self._read(time.CLOCK_MONOTONIC_RAW) + self._slept


_steady: Final = SteadyClock()
"""Shared by all roles of this process, whose times are compared with each other."""


def system_instant() -> Instant:
    """The current time by this machine's clocks."""
    return Instant(_steady(), time.time())


def take_reactor() -> Any:
    """The global reactor, with timers that use the monotonic clock.

    Twisted's timers use the wall clock: if it is set back by an hour, nothing happens for an hour.
    """
    from twisted.internet import reactor  # noqa: PLC0415 - importing it chooses it

    chosen: Any = reactor
    chosen.seconds = partial(time.clock_gettime, time.CLOCK_BOOTTIME)
    return chosen


class Role(Service):
    """A role of the board.  Subclasses create their sockets in `open`.

    Nothing is opened before `startService`, because twistd may fork before it, and ZeroMQ's I/O thread would be lost.

    :param http: where to serve ``/healthz``, ``/readyz`` and ``/metrics``.
    :param keys: the board's, for all sockets.
    :param sockets: replaces ZeroMQ's sockets in tests; so do ``reactor`` and ``instant`` for the global reactor and the clocks.
    """

    label: ClassVar[str] = "role"

    def __init__(
        self,
        *,
        http: HostPort | None = None,
        keys: "Keys | None" = None,
        sockets: "Sockets | None" = None,
        reactor: Any = None,
        instant: Callable[[], Instant] = system_instant,
    ) -> None:
        self.http = http
        self.keys = keys
        self.now = instant
        self.page: Any = None
        self.quiet = RateLimitedLog(_log, lambda: self.now().monotonic)
        self.reactor: Any = reactor
        self._sockets = sockets
        self._timers: list[LoopingCall] = []
        self._watched: dict[str, Connection] = {}

    # For subclasses to override

    def open(self) -> None:
        """Create sockets and start timers.  They are closed again if this raises, such as a `StartError`."""

    def drain(self) -> Deferred[Any] | None:
        """Refuse new requests, and finish the others.  Sockets and timers still work."""

    def close(self) -> Deferred[Any] | None:
        """Release resources other than sockets and timers."""

    def health(self) -> Health:
        return Health(self.running != 0)

    def samples(self) -> Iterable[Sample]:
        """The role's own metrics; those of its sockets are added."""
        return ()

    # For subclasses to call

    def watch(self, name: str, connection: "AnyConnection") -> "AnyConnection":
        """Add a socket's counters to the metrics."""
        self._watched[name] = connection
        return connection

    def every(self, seconds: float, function: Callable[[], object]) -> LoopingCall:
        """Call a function now and then periodically until the stop.  Exceptions are logged."""

        def call() -> None:
            try:
                self.transport.turn(function)
            except Exception:  # noqa: BLE001 - logged; a LoopingCall would end here
                sentence = "Internal error in a timer of the {label}, which goes on; please report it"
                self.quiet.failure("timer", sentence, label=self.label)

        timer = LoopingCall(call)
        timer.clock = self.reactor
        self._timers.append(timer)
        timer.start(seconds)
        return timer

    def startService(self) -> None:
        """Open everything.  After a `StartError`, nothing is left open, and the sentence was printed to stderr."""
        from twisted.internet import reactor  # noqa: PLC0415 - importing it chooses it

        from bulletin.transport.sockets import ZEROMQ  # noqa: PLC0415 - so does this

        self.sockets: Sockets = self._sockets or ZEROMQ
        self.reactor = self.reactor or reactor
        self.transport: Transport = self.sockets.Transport(self.reactor)
        self.transport.keys = self.keys
        try:
            self.open()
            if self.http is not None:
                from bulletin.monitoring.site import make_site  # noqa: PLC0415 - only those with a page pay for twisted.web

                site = make_site(self.health, self._samples, self.reactor)
                self.page = self.reactor.listenTCP(self.http.port, site, interface=self.http.interface)
        except (EndpointError, CannotListenError, StartError) as error:
            self._let_go()
            why = str(error).rstrip(".")
            if isinstance(error, CannotListenError):
                why = (
                    f"cannot listen on port {error.port}: {error.socketError}. Choose another port or address"
                )
            sentence = f"{self.label}: {why}."
            shutdown.say(sentence)
            raise StartError(sentence) from None
        except BaseException:
            self._let_go()
            raise
        super().startService()
        ports = ", ".join(f"{name} {end}" for name, end in self.endpoints()) or "it has no port"
        _log.info("The {label} is up: {endpoints}", label=self.label, endpoints=ports)

    def endpoints(self) -> Iterator[tuple[str, str]]:
        """Names and endpoints at which the role listens."""
        for name, connection in self._watched.items():
            for endpoint in connection.bound:
                yield name, endpoint
        if self.page is not None and self.http is not None:
            yield "http", f"http://{self.http.host}:{self.page.getHost().port}"

    def stopService(self) -> Deferred[None]:
        """Finish requests for a limited time, then close everything."""
        if not self.running:
            return succeed(None)
        super().stopService()
        return Deferred.fromCoroutine(self._stop())

    async def _stop(self) -> None:
        for step, seconds in ((self.drain, DRAIN_SECONDS), (self.close, CLOSE_SECONDS)):
            try:
                await maybeDeferred(step).addTimeout(seconds, self.reactor)
            except (LateError, CancelledError):
                sentence = "The {label} stops with unfinished requests. Nothing acknowledged is lost."
                _log.warn(sentence, label=self.label)
            except Exception:  # noqa: BLE001 - logged; the rest must be closed all the same
                _log.failure("Internal error in a {label} that stops; please report it", label=self.label)
        page, self.page = self.page, None
        if page is not None:
            await maybeDeferred(page.stopListening)
        self._let_go()

    def _samples(self) -> Iterator[Sample]:
        waiting = "Messages that wait because a queue is full."
        for name, connection in self._watched.items():
            yield from counters("socket", connection.counters, _COUNTED, socket=name)
            yield gauge("socket_backlog", waiting, connection.counters.backlog, socket=name)
        yield gauge("ready", "Whether the role is ready.", float(self.health().ready))
        yield gauge("build_info", "1, with the version of the program.", 1, version=version())
        yield from self.samples()

    def _let_go(self) -> None:
        for timer in self._timers:
            if timer.running:
                timer.stop()
        self._timers.clear()
        self._watched.clear()
        self.transport.shutdown()
