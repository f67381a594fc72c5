"""The supervisor: starts all roles of a board, restarts those that exit and reports changes to the user."""

import json
import math
import signal
import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from functools import partial
from multiprocessing import get_context
from secrets import token_hex
from typing import Any, Final
from urllib.parse import urlsplit

from twisted.application.service import Service
from twisted.internet.defer import Deferred, TimeoutError as DeferredTimeoutError, gatherResults
from twisted.internet.error import ConnectError, ConnectionClosed, ConnectionDone
from twisted.internet.task import LoopingCall
from twisted.logger import Logger

from bulletin import invocation
from bulletin.core.board.settings import PAGE_URL
from bulletin.core.errors import Refusal
from bulletin.core.limits import FRAME_BYTES_MAX
from bulletin.core.wire.envelope import Encoding
from bulletin.core.wire.replies import Result, SettingsShown, read
from bulletin.core.wire.requests import Query, ReadLevel, SetSetting, ShowSettings, Write, write
from bulletin.monitoring import http_client
from bulletin.monitoring.health import LEADER_HEADER, Health
from bulletin.roles.supervisor import banner, logs
from bulletin.roles.supervisor.fork import import_all, run_role
from bulletin.roles.supervisor.layout import (
    HEALTH_PORTS_FILE,
    HOST,
    LAYOUT_FILE,
    RoleSpec,
    free_port,
    is_port_free,
    plan_roles,
)
from bulletin.roles.supervisor.options import Options
from bulletin.runtime.clock import monotonic_reactor
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.process import Process, make_process_service
from bulletin.runtime.version import version
from bulletin.storage.directory_lock import lock_file
from bulletin.storage.server_directory import QUARANTINE_DIRECTORY

RESTART_DELAY_MIN_SECONDS: Final = 0.25
"""The delay before an exited role is restarted. It doubles each time the role exits without being ready."""

RESTART_DELAY_MAX_SECONDS: Final = 30.0

STARTUP_CHECK_INTERVAL_SECONDS: Final = 0.125
"""The interval between health checks until the banner is shown."""

CHECK_INTERVAL_SECONDS: Final = 2.0

BANNER_TIMEOUT_SECONDS: Final = 7.0
"""The banner is shown after this time even if some roles are not ready."""

UNREADY_WARNING_SECONDS: Final = 15.0
"""The user is warned when a role has been unready for this long, which is longer than an election takes."""

SHUTDOWN_TIMEOUT_SECONDS: Final = 4.5
"""Roles that are still running this long after SIGTERM are killed."""

REQUEST_TIMEOUT_SECONDS: Final = 2.0

_log = Logger()


class Child:
    """A supervised role and its process. It is registered with the reactor to detect when the process exits.

    :param http_port: the port of the role's health endpoints.
    :param on_exit: called with this object when the process has exited.
    """

    process: Any = None
    """The role's `multiprocessing.Process`, or None while it is not running."""
    health = Health(ready=False)
    last_ready = 0.0
    """The time when the role was last ready, or was started.

    It is set to infinity after the "not ready" warning, so that the warning is not repeated.
    """
    reported_down = False
    """Whether the user was told that the role exited or is not ready."""
    restart_delay = 0.0
    """The delay in seconds before the most recent restart."""

    def __init__(self, role: RoleSpec, http_port: int, on_exit: Callable[["Child"], object]) -> None:
        self.role = role
        self.http_port = http_port
        self.connectionLost = lambda _: on_exit(self)

    def __str__(self) -> str:
        return self.role.name if self.process is None else f"{self.role.name} (pid {self.process.pid})"

    def fileno(self) -> int:
        return int(self.process.sentinel)

    def logPrefix(self) -> str:
        return self.role.name

    def doRead(self) -> ConnectionDone:
        return ConnectionDone()

    async def check_health(self, reactor: Any) -> None:
        """Query the child process's ``/readyz`` endpoint, and store the result in `health`.

        The result is discarded if the process exited or was restarted during the query.
        """
        process = self.process
        try:
            response = await http_client.send_request(
                reactor, (HOST, self.http_port), "GET /readyz", REQUEST_TIMEOUT_SECONDS
            )
            health = Health(
                response.status == 200,
                escape_controls(response.body.strip()),
                LEADER_HEADER in response.headers,
            )
        except (ConnectError, ConnectionClosed, DeferredTimeoutError):
            health = Health(ready=False, reason="It does not answer.")
        if self.process is process:
            self.health = health


def format_role_table(children: Iterable[Child]) -> list[str]:
    """Return the lines of a table with each role's pid, health port and endpoints."""
    rows = [("role", "pid", "http", "endpoint", "")]
    for child in children:
        first = (child.role.name, str(child.process.pid if child.process else "-"), str(child.http_port))
        state = "leader" if child.health.is_leader else "" if child.health.ready else "not ready yet"
        for purpose, endpoint in child.role.endpoints():
            rows.append((*first, endpoint, ", ".join(filter(None, (purpose, state)))))
            first, state = ("", "", ""), ""
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return ["  " + "  ".join(map(str.ljust, row, widths)).rstrip() for row in rows]


class Supervisor(Service):
    """Runs all roles of a board as child processes, and restarts those that exit.

    :param options: the parsed options of ``bulletin-board``.
    :param make_process: creates a `multiprocessing.Process`, given the ``args`` for `run_role`.
    :param reactor: replaces the global reactor in tests.
    :param write: replaces the terminal in tests.
    """

    def __init__(
        self,
        options: Mapping[str, Any],
        make_process: Callable[..., Any],
        reactor: Any = None,
        write: Callable[[str], object] = banner.write,
    ) -> None:
        self._options = options
        self._make_process = make_process
        self._data = options["data"]
        self._reactor = reactor
        self._write = write
        self._leader: str | None = None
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
        roles, first = plan_roles(self._options), self._options["http-base-port"]
        self._children = [
            Child(role, free_port() if first is None else first + number, self._child_exited)
            for number, role in enumerate(roles)
        ]
        for child in self._children:
            self._start(child)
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
        for child in self._children:
            if child.process is not None:
                child.process.terminate()
        self._reactor.callLater(SHUTDOWN_TIMEOUT_SECONDS, self._kill_remaining)
        self._stopped: Deferred[None] = Deferred()
        self._finish_if_stopped()
        return self._stopped

    def _kill_remaining(self) -> None:
        for child in self._children:
            if child.process is not None:
                self.report(f"{child} did not stop in time and is being killed.")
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
        if leader is not None and ready == roles:
            return Health(True, f"{leads} All roles are ready now.")
        return Health(False, f"{ready} of {roles} services are ready. {leads}")

    def report(self, text: str) -> None:
        """Print a message and log it."""
        _log.info("{text}", text=text)
        self._write(text)

    def _start(self, child: Child) -> None:
        if not self.running:
            return
        if self._options["http-base-port"] is None and not is_port_free(child.http_port):
            child.http_port = free_port()
        child.last_ready = self._reactor.seconds()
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
        if (
            child.restart_delay < RESTART_DELAY_MAX_SECONDS
        ):  # stop reporting once the backoff is at its maximum
            self.report(f"{name} {reason.removesuffix('.')}. Restarting it in {child.restart_delay:g} s.")
        self._reactor.callLater(child.restart_delay, self._start, child)

    async def _check_health(self) -> None:
        """Check the health of all roles and report changes to the user."""
        running = [child for child in self._children if child.process is not None]
        await gatherResults([Deferred.fromCoroutine(child.check_health(self._reactor)) for child in running])
        now, health = self._reactor.seconds(), self.health()
        if not self.running:
            return
        for child in self._children:
            if child.health.ready:
                if child.reported_down:
                    self.report(f"{child.role.name} is ready again (pid {child.process.pid}).")
                child.reported_down, child.last_ready = False, now
            elif child.process is not None and now - child.last_ready >= UNREADY_WARNING_SECONDS:
                self.report(f"{child} is not ready: {child.health.reason}")
                child.reported_down, child.last_ready = True, math.inf
        # Right after an election, two servers may briefly claim to be the leader.
        leading = [child.role.name for child in self._children if child.health.is_leader]
        if len(leading) == 1 and leading[0] != self._leader:
            self._leader = leading[0]
            if self._ready_at_banner is not None:
                self.report(f"{self._leader} is the leader now.")
        if (health.ready and not self._ready_at_banner) or (
            self._ready_at_banner is None and now - self._started_at >= BANNER_TIMEOUT_SECONDS
        ):
            self._ready_at_banner = health.ready
            self._health_loop.interval = CHECK_INTERVAL_SECONDS
            self._show_banner(health)

    def _show_banner(self, health: Health) -> None:
        addresses = banner.external_addresses() if self._options["open"] else []
        link = f"http://{(*addresses, HOST)[0]}:{self._options['web-port']}/"
        self.report(
            "\n".join(
                ["", *format_role_table(self._children), health.reason, f"Data and logs: {self._data}", ""]
            )
        )
        for child in self._children:
            damaged = self._data / child.role.name / QUARANTINE_DIRECTORY
            if damaged.exists():
                doctor = invocation.command(invocation.ADMIN, "doctor", data=self._data)
                self.report(
                    f"The data of {child.role.name} was damaged and has been moved to {damaged}. To check "
                    f"whether the server must be made a voter again, run: {doctor}\n"
                )
        if addresses:  # a QR code is only useful if phones can reach the board
            self._write(banner.qr_code(link))
        self.report(banner.next_steps(self._options, link, addresses))
        if health.ready:
            failed = partial(
                _log.failure,
                "Cannot set the URL of the web UI, which links to attachments and webhooks need. Set it "
                "with the 'page' command",
            )
            Deferred.fromCoroutine(self._update_page_setting(link.rstrip("/"))).addErrback(failed)

    async def _update_page_setting(self, link: str) -> None:
        """Store the web page's URL in the board's settings, where it is the base of attachment links.

        A URL with a host name other than ``localhost`` was chosen by an administrator, and is kept.
        """
        current = await self._request(ShowSettings(ReadLevel.LINEARIZABLE, "", ""))
        assert isinstance(current, SettingsShown)
        host = urlsplit(current.settings[PAGE_URL]).hostname or "localhost"
        is_address = ":" in host or host.replace(".", "").isdecimal()
        if current.settings[PAGE_URL] != link and (is_address or host == "localhost"):
            await self._request(SetSetting("", PAGE_URL, "", "", link))

    async def _request(self, request: Query | Write) -> Result:
        """Send a request to the leader over its local control socket, where requests have full permissions.

        :raises Refusal: the leader refuses the request.
        """
        body = write(request, clock=0, timestamp=time.time(), id=token_hex(16), encoding=Encoding.JSON)
        directory = self._data / str(self._leader)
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
    import_all()
    target = partial(run_role, options.release)
    return make_process_service(
        Supervisor(options, partial(get_context("fork").Process, target=target, daemon=True)), options
    )
