"""The supervisor: starts all roles of a board, restarts those that exit and reports changes to the user."""

import json
import math
import signal
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import partial
from multiprocessing import get_context
from secrets import token_hex
from typing import TYPE_CHECKING, Any, Final

from twisted.application.service import Service
from twisted.internet.defer import Deferred, TimeoutError as DeferredTimeoutError, gatherResults
from twisted.internet.error import ConnectError, ConnectionClosed
from twisted.internet.task import LoopingCall
from twisted.logger import Logger, LogLevel

from bulletin import invocation
from bulletin.core.errors import Refusal
from bulletin.core.limits import FRAME_BYTES_MAX
from bulletin.core.operations.replies import Result, read
from bulletin.core.operations.request_codec import write
from bulletin.core.operations.table import Query, Write
from bulletin.core.server.server import PUSH_GRACE_SECONDS
from bulletin.core.wire.envelope import Encoding
from bulletin.i18n import UserError
from bulletin.monitoring import http_client
from bulletin.monitoring.checks.verdicts import Finding
from bulletin.monitoring.health import Health
from bulletin.roles import journald
from bulletin.roles.machine.topology import Topology
from bulletin.roles.machine.topology_file import SHARED_OPTIONS_FILE, load_topology
from bulletin.roles.supervisor import banner, logs, machine_changes, setup_link
from bulletin.roles.supervisor.child import REQUEST_TIMEOUT_SECONDS, Child, format_role_table
from bulletin.roles.supervisor.fork import import_all, run_role
from bulletin.roles.supervisor.health_reports import REPORT_VALID_SECONDS, HealthReports
from bulletin.roles.supervisor.layout import (
    HEALTH_PORTS_FILE,
    HOST,
    KEYS_FILE,
    LAYOUT_FILE,
    free_port,
    plan_roles,
)
from bulletin.roles.supervisor.metrics import MachineMetrics
from bulletin.roles.supervisor.options import Options
from bulletin.roles.supervisor.page_url import PageUrlGuesser, own_addresses
from bulletin.roles.supervisor.readiness import ReadinessPrinter
from bulletin.roles.supervisor.warnings import WarningPrinter
from bulletin.runtime import shutdown
from bulletin.runtime.clock import monotonic_reactor
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.key_options import read_key_file
from bulletin.runtime.process import Process, make_process_service
from bulletin.runtime.reservations import is_port_free
from bulletin.runtime.version import version
from bulletin.storage.disk.directory_lock import lock_file
from bulletin.storage.disk.server_directory import QUARANTINE_DIRECTORY
from bulletin.system.paths import exists
from bulletin.transport.curve import for_clients

if TYPE_CHECKING:
    from bulletin.roles.laboratory.laboratory import Laboratory

RESTART_DELAY_MIN_SECONDS: Final = 0.25
"""The delay before an exited role is restarted. It doubles each time the role exits without being ready."""

RESTART_DELAY_MAX_SECONDS: Final = 30.0

STARTUP_CHECK_INTERVAL_SECONDS: Final = 0.125
"""The interval between health checks until the banner is shown."""

CHECK_INTERVAL_SECONDS: Final = 2.0

BANNER_TIMEOUT_SECONDS: Final = 7.0
"""The banner is shown after this time even if some roles are not ready."""

WATCH_INTERVAL_SECONDS: Final = 10.0
"""The interval between checks of the board's warnings and of this machine's address."""

LOADING_GRACE_SECONDS: Final = 300.0
"""How long a new process may stay silent. A server needs over a minute to load five years of a university."""

SHUTDOWN_TIMEOUT_SECONDS: Final = PUSH_GRACE_SECONDS + 3.0
"""Roles that are still running this long after SIGTERM are killed."""

_log = Logger()


class Supervisor(Service):
    """Runs all roles of a board as child processes, and restarts those that exit.

    :param options: the parsed options of ``bulletin-board``.
    :param make_process: creates a `multiprocessing.Process`, given the ``args`` for `run_role`.
    :param reactor: replaces the global reactor in tests.
    :param write: replaces the terminal in tests.
    :param reports: where the roles report their health. Without it, they are asked at each check.
    """

    def __init__(
        self,
        options: Mapping[str, Any],
        make_process: Callable[..., Any],
        reactor: Any = None,
        write: Callable[[str], object] | None = None,
        reports: HealthReports | None = None,
    ) -> None:
        self._reports = reports
        self._options = dict(options)
        self._make_process = make_process
        self._data = options["data"]
        self._reactor = reactor
        terminal = banner.Terminal(lambda *call: self._reactor.callLater(*call))  # noqa: PLW0108 - no reactor yet
        self._print = write or terminal.write
        self._prints_to_journal = journald.is_stdout()
        self._metrics: MachineMetrics | None = None
        self._laboratory: Laboratory | None = None
        if options.get("laboratory"):
            from bulletin.roles.laboratory import laboratory  # noqa: PLC0415 - other boards don't load it

            self._laboratory = laboratory.Laboratory(lambda: self._children)
            self._make_process = partial(make_process, kwargs={"instrument": self._laboratory.instrument})
        self._children: list[Child] = []
        self._topology: Topology | None = None
        self._readiness = ReadinessPrinter(self._warn, self.report)
        self._warnings = WarningPrinter(self._data, self._warn, self.report)
        self._guesser = PageUrlGuesser(self._options, self._request)
        self._printed_url = ""
        self._watch_at = math.inf
        self._ready_at_banner: bool | None = None
        """Whether all child processes were ready when the startup banner was last printed; None if it never was."""

    def startService(self) -> None:
        """Start all roles."""
        super().startService()
        self._reactor = self._reactor or monotonic_reactor()
        self._started_at = self._reactor.seconds()
        # Every role inherits this lock. If this process is killed, the next start waits until all roles have
        # released it.
        lock_file(self._data / LAYOUT_FILE)
        self.report(f"Starting BulletInBoard {version()}. Its data is in {self._data}.")
        if remembered := self._options.get("remembered"):
            names = ", ".join(f"--{name}" for name in remembered)
            self.report(f"These options are remembered in {SHARED_OPTIONS_FILE}: {names}")
        self._topology = load_topology(self._data)
        if self._laboratory is not None:
            self._laboratory.start(self._reactor)
        self._apply_plan()
        if address := self._options.get("metrics"):
            self._metrics = MachineMetrics(
                self._reactor, address, lambda: self._children, self.health, self._warn
            )
        if self._reports is not None:
            self._reports.received = self._health_reported
            self._reactor.addReader(self._reports)
        self._health_loop = LoopingCall(lambda: Deferred.fromCoroutine(self._check_health()))
        self._health_loop.clock = self._reactor
        self._health_loop.start(STARTUP_CHECK_INTERVAL_SECONDS, now=False).addErrback(
            partial(
                _log.failure,
                "Internal error: the services are no longer checked. Restart the board, and please report it",
            )
        )

    def stopService(self) -> Deferred[None]:
        """Terminate all roles, and return a Deferred that fires when all have exited."""
        super().stopService()
        self.report("Stopping the board …")
        if self._health_loop.running:
            self._health_loop.stop()
        if self._laboratory is not None:
            self._laboratory.stop()
        if self._metrics is not None:
            self._metrics.close()
        self._terminate(self._children)
        self._stopped: Deferred[None] = Deferred()
        self._finish_if_stopped()
        return self._stopped

    def _terminate(self, children: list[Child]) -> None:
        for child in children:
            if child.process is not None:
                child.process.terminate()
        self._reactor.callLater(SHUTDOWN_TIMEOUT_SECONDS, self._kill_remaining, children)

    def _kill_remaining(self, children: list[Child]) -> None:
        for child in children:
            if child.process is not None:
                self._warn(f"{child} did not stop in time and is being killed.")
                child.process.kill()

    def _finish_if_stopped(self) -> None:
        """Complete the shutdown if all roles have exited."""
        if all(child.process is None for child in self._children):
            self.report("The board has stopped.")
            self._stopped.callback(None)

    def health(self) -> Health:
        """Report ready if all roles are ready and there is a leader."""
        ready, roles = sum(child.health.ready for child in self._children), len(self._children)
        leader = next((child.role.name for child in self._children if child.health.is_leader), None)
        leads = "There is no leader yet." if leader is None else f"{leader} is the leader."
        if leader is None and self._topology is not None and self._ready_server() is not None:
            leader, leads = "", "The leader is on another machine."
        if leader is not None and ready == roles:
            return Health(True, f"{leads} All roles are ready now.")
        return Health(False, f"{ready} of {roles} services are ready. {leads}")

    def _ready_server(self) -> str | None:
        """Return the name of a server on this machine that is ready, preferably the leader."""
        ready = [
            child for child in self._children if child.role.name.startswith("server") and child.health.ready
        ]
        return max(ready, key=lambda child: child.health.is_leader).role.name if ready else None

    def report(self, text: str) -> None:
        """Print a message and log it."""
        _log.info("{text}", text=text)
        self._write(text)

    def _warn(self, text: str) -> None:
        _log.warn("{text}", text=text, is_printed=True)
        self._write(text, LogLevel.warn)

    def _write(self, text: str, level: Any = LogLevel.info) -> None:
        self._print(journald.with_priority(text, level).rstrip("\n") if self._prints_to_journal else text)

    def _follow_topology(self) -> None:
        """Report changes of the board's machines, and adapt this machine's roles to them."""
        try:
            topology = load_topology(self._data)
            if topology is None or topology == self._topology:
                return
            self._options["keys"] = for_clients(self._options["keys"]) or read_key_file(
                self._data / KEYS_FILE
            )
        except UserError as error:
            _log.error("{problem}", problem=str(error))
            return
        before, self._topology = self._topology, topology
        for line in machine_changes.describe(before, topology):
            self.report(line)
        if topology.own_id in topology.removed or machine_changes.has_moved_away(before, topology):
            shutdown.stop(self._reactor)
        else:
            self._apply_plan()

    def _apply_plan(self) -> None:
        """Stop the roles that are no longer planned as they run. Once they have exited, start the missing ones."""
        roles = plan_roles(self._options, None if self._topology is None else self._topology.own)
        if outdated := [
            child for child in self._children if child.role not in roles and not child.is_dismissed
        ]:
            for child in outdated:
                child.is_dismissed = True
            self._terminate(outdated)
        if any(child.is_dismissed and child.process is not None for child in self._children):
            return
        if self._topology is not None:
            for line in machine_changes.move_retired_servers_aside(self._data, self._topology):
                self.report(line)
        kept = {child.role.name: child for child in self._children if not child.is_dismissed}
        first = self._options["http-base-port"]
        self._children = [
            kept.get(role.name)
            or Child(role, free_port() if first is None else first + number, self._child_exited)
            for number, role in enumerate(roles)
        ]
        for child in self._children:
            if child.role.name not in kept:
                self._start(child)
        self._write_health_ports()

    def _start(self, child: Child) -> None:
        if not self.running or child.is_dismissed:
            return
        if self._options["http-base-port"] is None and not is_port_free(child.http_port):
            child.http_port = free_port()
        child.unready_seconds = child.health_valid_until = 0.0
        child.loading_deadline = self._reactor.seconds() + LOADING_GRACE_SECONDS
        argv = *child.role.argv(), f"--http={HOST}:{child.http_port}"
        log = logs.log_path(self._data, child.role.name)
        process = self._make_process(args=(self._reactor, child.role.name, argv, log))
        try:
            process.start()
        except OSError as error:  # such as too many processes
            self._restart(child, f"could not be started: {error.strerror}")
            return
        child.process = process
        self._reactor.addReader(child)
        _log.info("{name} runs as pid {pid}", name=child.role.name, pid=child.process.pid)
        self._write_health_ports()

    def _write_health_ports(self) -> None:
        health_ports = {child.role.name: child.http_port for child in self._children}
        with suppress(OSError):  # the board works without this file
            (self._data / HEALTH_PORTS_FILE).write_text(json.dumps(health_ports))

    def _child_exited(self, child: Child) -> None:
        child.process.join()
        status = child.process.exitcode
        reason = f"exited with status {status}"
        if status < 0:
            reason = f"was killed by signal {-status} ({signal.strsignal(-status)})"
        elif status > 0:
            with suppress(OSError, IndexError):  # the log may have been moved
                text = logs.log_path(self._data, child.role.name).read_text(errors="replace")
                reason += f": {escape_controls(text.splitlines()[-1].strip())}"
        self._restart(child, reason)

    def _restart(self, child: Child, reason: str) -> None:
        """Schedule the restart of an exited role with exponential backoff, unless the board is stopping."""
        name = str(child)
        child.restart_delay = (
            RESTART_DELAY_MIN_SECONDS
            if child.health.ready
            else min(max(2 * child.restart_delay, RESTART_DELAY_MIN_SECONDS), RESTART_DELAY_MAX_SECONDS)
        )
        child.process, child.health, child.reported_down = None, Health(ready=False), True
        if not self.running:
            self._finish_if_stopped()
            return
        if child.is_dismissed:
            self._apply_plan()
            return
        if self._laboratory and self._laboratory.keeps_down(child.role.name, partial(self._start, child)):
            self.report(f"{name} was killed in the laboratory. It stays down until its button starts it.")
            return
        if (
            child.restart_delay < RESTART_DELAY_MAX_SECONDS
        ):  # stop reporting once the backoff is at its maximum
            self._warn(f"{name} {reason.removesuffix('.')}. Restarting it in {child.restart_delay:g} s.")
        self._reactor.callLater(child.restart_delay, self._start, child)

    def _health_reported(self, pid: int, health: Health, age: float) -> None:
        child = next((each for each in self._children if each.process and each.process.pid == pid), None)
        # Until the banner is shown, the checks are more frequent than the reports.
        if child is None or not self.running or self._ready_at_banner is None:
            return
        now, has_changed = self._reactor.seconds(), health != child.health
        child.health, child.loading_deadline = health, 0.0
        child.health_valid_until = now - age + REPORT_VALID_SECONDS
        if has_changed:
            self._readiness.update(self._children, now, is_starting=False)

    async def _check_health(self) -> None:
        """Check the health of all roles and report changes to the user."""
        if self._reports is not None:
            self._reports.read_all()
        now = self._reactor.seconds()
        silent = [each for each in self._children if each.process and now >= each.health_valid_until]
        await gatherResults([Deferred.fromCoroutine(child.check_health(self._reactor)) for child in silent])
        now, health = self._reactor.seconds(), self.health()
        if not self.running:
            return
        if self._metrics is not None:
            self._metrics.listen()
        self._follow_topology()
        self._readiness.update(self._children, now, is_starting=self._ready_at_banner is None)
        if (health.ready and not self._ready_at_banner) or (
            self._ready_at_banner is None and now - self._started_at >= BANNER_TIMEOUT_SECONDS
        ):
            self._ready_at_banner = health.ready
            self._health_loop.interval = CHECK_INTERVAL_SECONDS
            await self._show_banner(health)
            self._watch_at = now
        if self.running and now >= self._watch_at:
            self._watch_at = now + WATCH_INTERVAL_SECONDS
            Deferred.fromCoroutine(self._watch()).addErrback(
                partial(_log.failure, "Internal error in the check of the board's warnings; please report it")
            )

    async def _watch(self) -> None:
        """Print the board's warnings, and keep the URL of the web UI up to date."""
        try:
            if not (state := await self._fetch_watched_state()):
                return
            own = {child.role.name for child in self._children}  # their absence has been reported already
            for check, found in state["checks"].items():
                findings = [
                    Finding(**each) for each in found if check != "servers" or each["about"] not in own
                ]
                self._warnings.update(check, findings, own)
            if self._ready_server() is None:
                return
            url = await self._guesser.update(state["page_url"], state["page_url_source"], self._topology)
        except (ConnectError, ConnectionClosed, DeferredTimeoutError, Refusal) as error:
            _log.info("The check of warnings and the web UI's URL will be retried: {error!r}", error=error)
            return
        if url and url != self._printed_url and self.running:
            self._printed_url = url
            self.report(f"Invitations and other links now begin with {escape_controls(url)}")

    async def _fetch_watched_state(self) -> Any:
        """Return a server's reply to ``GET /watch``. With a full disk, none is ready, but all can answer."""
        servers = (
            each.role.name for each in self._children if each.role.name.startswith("server") and each.process
        )
        if (server := self._ready_server() or next(servers, None)) is None:
            return {}
        response = await http_client.send_request(
            self._reactor,
            self._data / server,
            "GET /watch",
            REQUEST_TIMEOUT_SECONDS,
            bytes_max=FRAME_BYTES_MAX,
        )
        return json.loads(response.body) if response.status == 200 and self.running else {}

    async def _issue_setup_link(self) -> setup_link.Announcement:
        """Return the banner's lines with a new setup link, if one is needed."""
        # A new link voids the previous one, so only the oldest machine issues one.
        if self._ready_server() is None or not (self._topology is None or self._topology.is_oldest):
            return setup_link.Announcement()
        return await setup_link.announcement(self._request, self._page_url())

    def _page_url(self) -> str:
        return (
            self._options.get("address")
            or f"http://{(*own_addresses(self._options, self._topology), HOST)[0]}:{self._options['web-port']}"
        )

    async def _fetch_summary(self) -> str:
        """Return the banner's line that says what the board holds, or "" if no server can tell."""
        if (server := self._ready_server()) is None:
            return ""
        try:
            response = await http_client.send_request(
                self._reactor, self._data / server, "GET /summary", REQUEST_TIMEOUT_SECONDS
            )
            return f"{json.loads(response.body)}\n"
        except Exception:  # noqa: BLE001 - logged; the rest of the banner must still appear
            _log.failure("Cannot ask {server} what the board holds", server=server)
            return ""

    async def _show_banner(self, health: Health) -> None:
        setup, is_closed = await self._issue_setup_link() if health.ready else setup_link.Announcement()
        summary = await self._fetch_summary()
        if not self.running:
            return
        self._printed_url = self._page_url()
        addresses, link = own_addresses(self._options, self._topology), f"{self._printed_url}/"
        table = "\n".join(["", *format_role_table(self._children)])
        if setup and banner.is_terminal():  # a newcomer must see the link, but scripts read the table
            _log.info("{text}", text=table)
        else:
            self.report(table)
        self.report(f"{health.reason}\nData and logs: {self._data}\n{summary}")
        for child in self._children:
            damaged = self._data / child.role.name / QUARANTINE_DIRECTORY
            if exists(damaged):
                doctor = invocation.command(invocation.ADMIN, "doctor", data=self._data)
                self._warn(
                    f"The data of {child.role.name} was damaged and has been moved to {damaged}. To check "
                    f"whether the server must be made a voter again, run: {doctor}\n"
                )
        if self._options.get("hold-upgrade"):
            upgrade = invocation.command(invocation.ADMIN, "upgrade", data=self._data)
            self.report(f"To see whether an upgrade is held, and its next step, run: {upgrade}\n")
        # Print this command above the QR code. Below it, the screen's rows are needed for the setup link.
        if is_closed and addresses:
            connect = banner.connect_command(self._options, addresses)
            self.report(f"Once the board is set up, connect a terminal with:\n  {connect}\n")
        phones_can_connect = bool(addresses or self._options.get("address"))
        if phones_can_connect:
            self._write(banner.qr_code(link))
        caveat = "  (after the setup below)" if setup and banner.is_terminal() else ""
        self.report(banner.next_steps(self._options, link + caveat, addresses, is_closed=is_closed))
        if setup:  # not with `report`, which also writes to the log
            self._write(setup if phones_can_connect else f"\n{setup}\n")  # a QR code leaves no row to spare
        self.report(banner.LAST_LINE)
        if self._laboratory is not None:
            secret = self._laboratory.session.secret
            self._write(f"The laboratory, with its buttons:  {link}laboratory#secret={secret}")

    async def _request(self, request: Query | Write) -> Result:
        """Send a request to a server over its local control socket, where requests have full permissions.

        :raises Refusal: the board refuses the request.
        """
        body = write(request, clock=0, timestamp=time.time(), id=token_hex(16), encoding=Encoding.JSON)
        directory = self._data / str(self._ready_server())
        response = await http_client.send_request(
            self._reactor,
            directory,
            "POST /request",
            REQUEST_TIMEOUT_SECONDS,
            body=body,
            bytes_max=FRAME_BYTES_MAX,
        )
        result = read(response.body.encode()).result
        if isinstance(result, Refusal):
            raise result
        return result


def make_supervisor(options: Options) -> Process:
    """Create the supervisor service, which forks a child process for each server, broker and other role."""
    import_all(uses_etcd=options["log"] is not None, has_laboratory=bool(options["laboratory"]))
    reports = HealthReports()
    target = partial(run_role, options.release, report_health=reports.send)
    make_process = partial(get_context("fork").Process, target=target, daemon=True)
    return make_process_service(Supervisor(options, make_process, reports=reports), options)
