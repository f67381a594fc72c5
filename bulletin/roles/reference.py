"""``bulletin-reference``: connects the core's ``Coordinator`` to a socket, a state file and a timer."""

from collections.abc import Iterable, Mapping
from random import SystemRandom
from typing import TYPE_CHECKING, Any, ClassVar, Final

from twisted.logger import Logger

from bulletin.core.clocks import LamportClock, SyncState
from bulletin.core.reference.clock_sync import Round
from bulletin.core.reference.coordinator import Coordinator
from bulletin.core.store.errors import StoreError
from bulletin.monitoring.health import Health
from bulletin.monitoring.metrics import Sample, counters, gauge
from bulletin.roles.machine.options import MACHINES
from bulletin.roles.machine.topology_file import watch_topology
from bulletin.roles.reference_relay import ReferenceRelay
from bulletin.runtime import shutdown
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.exposure import announce, uses_keys
from bulletin.runtime.key_options import KEYS, protect_internal_port
from bulletin.runtime.option_types import DIRECTORY, Option
from bulletin.runtime.options import HTTP, ProgramOptions, listening
from bulletin.runtime.process import Process, make_process_service
from bulletin.runtime.service import Role, StartError, waiting_for
from bulletin.storage.reference_state import DEFAULT_REFERENCE_DIRECTORY, ReferenceStore
from bulletin.transport.bounds import INTERNAL_BOUNDS
from bulletin.transport.rate_limited_log import RateLimitedLog

if TYPE_CHECKING:
    from bulletin.transport.sockets import Router

TICK_SECONDS: Final = 1.0

LOG_LINES_PER_MINUTE: Final = 60
"""Limits logging, so that a program that keeps registering new names cannot flood the log."""

_COUNTER_HELP: Final = {
    "answered": "Replies sent.",
    "malformed": "Malformed requests.",
    "refused": "Valid requests that were refused.",
}
_CLOCK_COUNTER_HELP: Final = {
    "rounds": "Clock synchronization rounds.",
    "early": "Clock synchronization rounds requested by a server.",
    "refused": "Clock probe replies that were late or unsolicited.",
}

_log = Logger()


class Options(ProgramOptions):
    """The options of ``bulletin-reference``."""

    purpose = (
        "Keeps the list of servers, through which they find each other, and synchronizes their clocks. The "
        "servers connect to it. On one machine, it needs no options."
    )
    example = "--data reference-data"
    table: ClassVar = (
        listening("listen", "servers", 5560),
        Option("data", DIRECTORY, "the data directory", DEFAULT_REFERENCE_DIRECTORY),
        MACHINES,
        KEYS,
        HTTP,
    )

    def check(self) -> None:
        protect_internal_port(self, "listen")


class Reference(Role):
    """Keeps the list of servers, bootstraps the cluster and synchronizes the servers' clocks."""

    label = "reference service"

    def __init__(self, options: Mapping[str, Any], **arguments: Any) -> None:
        super().__init__(http=options["http"], keys=options["keys"], **arguments)
        self._listen = options["listen"]
        self._topology_file = options["machines"]
        self._store = ReferenceStore(options["data"])
        self._event_log = RateLimitedLog(
            _log, lambda: self.now().monotonic, burst=LOG_LINES_PER_MINUTE, period=60.0
        )
        self._router: Router | None = None
        self._problem: str | None = None
        """Why the latest record is not on disk, or None if it is."""

    def open(self) -> None:
        try:
            self._record = self._store.open()
        except StoreError as error:
            raise StartError(str(error)) from None
        self._reset_coordinator()
        try:
            router = self.sockets.Router(
                self.transport,
                listen=self._listen,
                received=self._received,
                turn_ended=self._flush,
                bounds=INTERNAL_BOUNDS,
            )
        except BaseException:
            self._store.close()
            raise
        self._router = self.watch("requests", router)
        # A reference on standby forgets the servers and its clock, which would be stale when it takes over.
        self._relay = ReferenceRelay(self, router.send_to, stand_by=self._reset_coordinator)
        watch_topology(self, self._topology_file, self._relay.topology_changed)
        self.every(TICK_SECONDS, self._tick)

    def _reset_coordinator(self) -> None:
        self._coordinator = Coordinator(self._record, LamportClock(), SystemRandom(), self.now())

    @property
    def latest_round(self) -> Round | None:
        """The latest round of clock synchronization, or None before the first."""
        return None if self._router is None else self._coordinator.rounds.latest

    def close(self) -> None:
        self._router = None
        self._store.close()

    def health(self) -> Health:
        if self._router is None:
            return Health(ready=False, reason="The reference service is not running.")
        if self._problem is not None:
            return Health(ready=False, reason=self._problem)
        if self._relay.active is not None:
            return Health(ready=True, reason=f"Ready. On standby for {self._relay.active}.")
        status = self._coordinator.status()
        if status.cluster is None or status.waiting is not None:
            return Health(ready=True, reason=f"Ready. {status.waiting or 'There is no cluster yet.'}")
        return Health(ready=True, reason=f"Ready. Servers running: {status.alive}.")

    def missing_roles(self) -> Iterable[str]:
        status = self._coordinator.status()
        if self._relay.active is None and (status.cluster is None or not status.alive):
            yield waiting_for("server", "the servers' --reference", is_new_board=status.cluster is None)

    def samples(self) -> Iterable[Sample]:
        status = self._coordinator.status()
        clocks = self._coordinator.rounds.status(self.now())
        known = "1 if a cluster is registered with the reference service."
        result = "Servers by their result in the latest clock synchronization round."
        ahead = "Offset of the board's time from this machine's clock, in seconds."
        yield gauge("reference_names", "Servers that have ever registered.", status.names)
        yield gauge("reference_alive", "Servers that sent a heartbeat in the last 3 seconds.", status.alive)
        yield gauge("reference_cluster_known", known, float(status.cluster is not None))
        yield from counters("reference", status, _COUNTER_HELP)
        yield from counters("reference_clock", clocks, _CLOCK_COUNTER_HELP)
        for standing, number in clocks.standings.items():
            yield gauge("reference_clock_servers", result, number, standing=standing.name.lower())
        yield gauge(
            "reference_clock_spread_seconds",
            "Spread of the clocks included in the average, in seconds.",
            clocks.spread,
        )
        yield gauge("clock_correction_seconds", ahead, clocks.correction)
        yield gauge(
            "clock_left_seconds",
            "Correction still to be applied to the board's time, in seconds.",
            clocks.left,
        )
        if self._relay.active is not None:
            return  # On standby the clock is never set, which must not fire an alert.
        for state in SyncState:
            current = float(clocks.state is state)
            yield gauge(
                "clock_state",
                "1 for the current clock synchronization state.",
                current,
                state=state.name.lower(),
            )

    def _received(self, envelope: tuple[bytes, ...], body: list[bytes]) -> None:
        if not self._relay.forward(envelope, body):
            self._coordinator.receive(envelope, body, self.now())

    def _tick(self) -> None:
        if self._problem is not None:
            self._save()
        self._relay.tick()
        self._coordinator.tick(self.now())
        self._flush()

    def _flush(self) -> None:
        """Write the coordinator's log messages, save its state if it has changed, then send its replies.

        Saving blocks the reactor, but happens only a few times in a board's life.
        """
        if self._router is None:
            return
        ready = self._coordinator.ready(self.now())
        for message in ready.log_messages:
            self._event_log.info("told", "{what}", what=escape_controls(message))
        if ready.record is not None:
            self._record = ready.record
            if not self._save():
                return
        for route, frame in ready.replies:
            self._router.send_to(route, frame)

    def _save(self) -> bool:
        """Store the record, and return whether the reference may go on.

        With a topology it creates no cluster, and the servers supply its record again, as after a failover. So it
        goes on from memory: if it exited, it would be restarted too soon for another machine to take over.
        """
        try:
            self._store.write(self._record)
        except StoreError as error:
            if self._topology_file is None:
                shutdown.fail(self.reactor, f"reference service: {error}")
                return False
            self._problem = f"Cannot save the state ({error.__cause__}). Check the disk and its free space."
            self.rate_limited_log.warn("record", "{problem}", problem=self._problem)
        else:
            self._problem = None
        return True


def makeService(options: Options) -> Process:
    """Create the twistd service for ``bulletin-reference``."""
    if options["keys"] is not None:
        announce(uses_keys(options["keys"]), options["listen"])
    return make_process_service(Reference(options), options)
