"""A supervised role: its process and its health."""

from collections.abc import Callable, Iterable
from typing import Any, Final

from twisted.internet.defer import TimeoutError as DeferredTimeoutError
from twisted.internet.error import ConnectError, ConnectionClosed, ConnectionDone

from bulletin.core.limits import MIB
from bulletin.monitoring import http_client
from bulletin.monitoring.health import LEADER_HEADER, Health
from bulletin.roles.supervisor.layout import HOST, RoleSpec
from bulletin.runtime.escape import escape_controls

REQUEST_TIMEOUT_SECONDS: Final = 2.0


class Child:
    """A supervised role and its process. It is registered with the reactor to detect when the process exits.

    :param http_port: the port of the role's health endpoints.
    :param on_exit: called with this object when the process has exited.
    """

    process: Any = None
    """The role's `multiprocessing.Process`, or None while it is not running."""
    health = Health(ready=False)
    health_valid_until = 0.0
    """The time until which the role's own report of its health makes a check needless."""
    unready_seconds = 0.0
    """For how long the role has failed its health checks, without the time that the machine was suspended."""
    loading_deadline = 0.0
    """The time until which a new process may load its data. Its first response resets this to 0."""
    reported_down = False
    """Whether the user was told that the role exited or is not ready."""
    restart_delay = 0.0
    """The delay in seconds before the most recent restart."""
    is_dismissed = False
    """Whether the role was stopped for good, because the machine needs it no longer or with other options."""

    def __init__(self, role: RoleSpec, http_port: int, on_exit: Callable[[Child], object]) -> None:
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
        process, loading_deadline = self.process, 0.0
        try:
            response = await http_client.send_request(
                reactor, (HOST, self.http_port), "GET /readyz", REQUEST_TIMEOUT_SECONDS
            )
            health = Health(
                response.status == 200,
                escape_controls(response.body.strip()),
                LEADER_HEADER in response.headers,
            )
        except ConnectError, ConnectionClosed, DeferredTimeoutError:
            health = Health(ready=False, reason="It does not answer.")
            loading_deadline = self.loading_deadline
        if self.process is process:
            self.health, self.loading_deadline = health, loading_deadline

    async def fetch_metrics(self, reactor: Any) -> str:
        """Return the role's metrics, or an empty string if it serves none."""
        if self.process is None:  # another program may have its port by now
            return ""
        try:
            response = await http_client.send_request(
                reactor, (HOST, self.http_port), "GET /metrics", REQUEST_TIMEOUT_SECONDS, bytes_max=MIB
            )
        except ConnectError, ConnectionClosed, DeferredTimeoutError:
            return ""
        # A role that is killed while it responds leaves a truncated body.
        is_complete = f"content-length: {len(response.body.encode())}" in response.headers
        return response.body if response.status == 200 and is_complete else ""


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
    return ["  " + "  ".join(map(str.ljust, row, widths, strict=True)).rstrip() for row in rows]
