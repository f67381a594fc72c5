"""The base class of all roles. It manages sockets, timers, health endpoints and graceful shutdown."""

from collections.abc import Callable, Iterable, Iterator
from math import inf
from typing import TYPE_CHECKING, Any, ClassVar, Final, Protocol

from twisted.application.service import Service
from twisted.internet.defer import (
    CancelledError,
    Deferred,
    TimeoutError as DeferredTimeoutError,
    maybeDeferred,
    succeed,
)
from twisted.internet.error import CannotListenError
from twisted.internet.task import LoopingCall
from twisted.logger import Logger

from bulletin import invocation
from bulletin.core.clocks import Instant
from bulletin.monitoring.health import Health
from bulletin.monitoring.metrics import Sample, counters, gauge
from bulletin.runtime import shutdown
from bulletin.runtime.clock import system_instant
from bulletin.runtime.option_types import HostPort
from bulletin.runtime.version import version
from bulletin.transport.endpoints import EndpointError
from bulletin.transport.rate_limited_log import RateLimitedLog

if TYPE_CHECKING:
    from bulletin.transport.connection import Connection, Transport
    from bulletin.transport.curve import CurveKeys
    from bulletin.transport.sockets import Sockets


DRAIN_TIMEOUT_SECONDS: Final = 2.5
"""The grace period for open requests during shutdown."""

CLOSE_TIMEOUT_SECONDS: Final = 1.5
"""The timeout for closing a role once it has finished its open requests.

Together with ``DRAIN_TIMEOUT_SECONDS``, it keeps a shutdown under 5 s, unless a server still sends pushes.
"""

_SOCKET_COUNTER_HELP: Final = {
    "sent": "Messages sent.",
    "received": "Messages received.",
    "dropped": "Messages dropped because the peer had disconnected or was not reading.",
    "malformed": "Messages with the wrong number or size of frames.",
    "failed": "Messages that caused an internal error.",
    "cut": "Clients disconnected for having too many subscriptions.",
}

_log = Logger()


class StartError(Exception):
    """The role cannot start. The message says why, in one line."""


def waiting_for(role: str, option: str, *, is_new_board: bool = False) -> str:
    """Return the log message about a missing role.

    :param option: the option that may have a wrong address instead, as worded in the message.
    """
    count = " A new board needs three, or a single one with --expect 1." if is_new_board else ""
    command = invocation.role_command(role)
    return f"Waiting for a {role}.{count} If it is running, check {option}. Otherwise start it: {command}"


class Probe(Protocol):
    """Records a role's messages for the laboratory."""

    def attach(self, name: str, connection: Connection) -> None:
        """Start to record one of the role's sockets."""

    def answer(self, body: bytes) -> bytes | None:
        """Answer ``POST /laboratory`` on the role's HTTP port, or return None to refuse it."""


class Role(Service):
    """The base class of the board's services. Subclasses create their sockets in `open`.

    Nothing is opened before `startService`, because twistd may fork until then, and ZeroMQ's I/O thread does
    not survive a fork.

    :param http: where to serve ``/healthz``, ``/readyz`` and ``/metrics``.
    :param keys: the board's CURVE keys, used for all sockets.
    :param sockets: replaces the ZeroMQ sockets in tests.
    :param reactor: replaces the global reactor in tests.
    :param instant: replaces the system clocks in tests.
    """

    label: ClassVar[str] = "role"
    drain_timeout_seconds: ClassVar[float] = DRAIN_TIMEOUT_SECONDS

    probe: Probe | None = None
    """Set before the role starts, and only with ``--laboratory``."""

    def __init__(
        self,
        *,
        http: HostPort | None = None,
        keys: CurveKeys | None = None,
        sockets: Sockets | None = None,
        reactor: Any = None,
        instant: Callable[[], Instant] = system_instant,
    ) -> None:
        self.http = http
        self.keys = keys
        self.now = instant
        self._http_listener: Any = None
        self.rate_limited_log = RateLimitedLog(_log, lambda: self.now().monotonic)
        self.reactor: Any = reactor
        self._sockets = sockets
        self._timers: list[LoopingCall] = []
        self._timers_origin = inf
        self._watched: dict[str, Connection] = {}

    # Hooks for subclasses

    def open(self) -> None:
        """Create sockets and start timers. If this raises, the base class closes whatever was already opened."""

    def drain(self) -> Deferred[Any] | None:
        """Refuse new requests and finish those in progress. Sockets and timers are still running."""

    def close(self) -> Deferred[Any] | None:
        """Release resources other than sockets and timers."""

    def health(self) -> Health:
        return Health(self.running != 0)

    def probed_health(self) -> Health:
        """Return the health for a request to ``/readyz`` or ``/metrics``, which is likely to be repeated."""
        return self.health()

    def missing_roles(self) -> Iterable[str]:
        """Return a log message for each role that this one is waiting for; see `waiting_for`."""
        return ()

    def samples(self) -> Iterable[Sample]:
        """Return the role's own metrics. The base class adds those of the sockets."""
        return ()

    # Helpers for subclasses

    def watch[AnyConnection: Connection](self, name: str, connection: AnyConnection) -> AnyConnection:
        """Register a socket, so that its counters appear in the metrics, and return it."""
        self._watched[name] = connection
        if self.probe is not None:
            self.probe.attach(name, connection)
        return connection

    def every(self, seconds: float, function: Callable[[], object]) -> LoopingCall:
        """Call a function immediately and then periodically until shutdown. Exceptions are logged.

        After its first period, a timer counts from the start of the role's first timer, so that they share
        wake-ups. Roles must not share that origin: servers that tick together would split their votes.
        """

        def call() -> None:
            try:
                self.transport.turn(function)
            except Exception:  # noqa: BLE001 - logged; an exception would stop the LoopingCall
                message = "Internal error in a timer of the {label}, which keeps running; please report it"
                self.rate_limited_log.failure("timer", message, label=self.label)

        timer = LoopingCall(call)
        timer.clock = self.reactor
        self._timers.append(timer)
        self._timers_origin = min(self._timers_origin, self.reactor.seconds())
        timer.start(seconds)
        timer.starttime = self._timers_origin
        return timer

    def startService(self) -> None:
        """Open the role and its health endpoints.

        :raises StartError: startup failed. The reason was printed to stderr, and nothing is left open.
        """
        from twisted.internet import reactor  # noqa: PLC0415 - importing it installs the default reactor

        from bulletin.transport.sockets import ZEROMQ  # noqa: PLC0415 - also installs the reactor

        self.sockets: Sockets = self._sockets or ZEROMQ
        self.reactor = self.reactor or reactor
        self.transport: Transport = self.sockets.Transport(self.reactor)
        self.transport.keys = self.keys
        try:
            self.open()
            if self.http is not None:
                from bulletin.monitoring.site import make_monitoring_site  # noqa: PLC0415 - load twisted.web only with --http

                laboratory = None if self.probe is None else self.probe.answer
                site = make_monitoring_site(self.probed_health, self._samples, self.reactor, laboratory)
                self._http_listener = self.reactor.listenTCP(
                    self.http.port, site, interface=self.http.interface
                )
        except (EndpointError, CannotListenError, StartError) as error:
            self._close_timers_and_sockets()
            reason = str(error).rstrip(".")
            if isinstance(error, CannotListenError):
                reason = (
                    f"cannot listen on port {error.port}: {error.socketError}. Choose another port or address"
                )
            message = f"{self.label}: {reason}."
            shutdown.print_error(message)
            raise StartError(message) from None
        except BaseException:
            self._close_timers_and_sockets()
            raise
        super().startService()
        ports = ", ".join(f"{name} {end}" for name, end in self.endpoints()) or "it has no port"
        _log.info("The {label} is up: {endpoints}", label=self.label, endpoints=ports)

    def endpoints(self) -> Iterator[tuple[str, str]]:
        """Yield the name and address of each endpoint on which the role listens."""
        for name, connection in self._watched.items():
            for endpoint in connection.bound:
                yield name, endpoint
        if self._http_listener is not None and self.http is not None:
            yield "http", f"http://{self.http.host}:{self._http_listener.getHost().port}"

    def stopService(self) -> Deferred[None]:
        """Give open requests a grace period, then close everything."""
        if not self.running:
            return succeed(None)
        super().stopService()
        return Deferred.fromCoroutine(self._stop())

    async def _stop(self) -> None:
        for step, seconds in ((self.drain, self.drain_timeout_seconds), (self.close, CLOSE_TIMEOUT_SECONDS)):
            try:
                await maybeDeferred(step).addTimeout(seconds, self.reactor)
            except DeferredTimeoutError, CancelledError:
                message = "The {label} is stopping with unfinished requests. No acknowledged writes are lost."
                _log.warn(message, label=self.label)
            except Exception:  # noqa: BLE001 - logged; the rest must still be closed
                _log.failure("Internal error while stopping the {label}; please report it", label=self.label)
        listener, self._http_listener = self._http_listener, None
        if listener is not None:
            await maybeDeferred(listener.stopListening)
        self._close_timers_and_sockets()

    def _samples(self) -> Iterator[Sample]:
        waiting = "Messages waiting because a send queue is full."
        for name, connection in self._watched.items():
            yield from counters("socket", connection.counters, _SOCKET_COUNTER_HELP, socket=name)
            yield gauge("socket_backlog", waiting, connection.counters.backlog, socket=name)
        yield gauge("ready", "Whether the service is ready.", float(self.probed_health().ready))
        yield gauge("build_info", "Always 1; the label holds the program's version.", 1, version=version())
        yield from self.samples()

    def _close_timers_and_sockets(self) -> None:
        for timer in self._timers:
            if timer.running:
                timer.stop()
        self._timers.clear()
        self._watched.clear()
        self.transport.shutdown()
