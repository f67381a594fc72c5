"""A cluster of real processes, each of which can be killed, paused and restarted."""

import http.client
import os
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from random import Random
from typing import Final, Protocol

from bulletin.transport.endpoints import is_loopback_host
from tests.equipment.torture.forked import Forked

# prctl(PR_SET_PDEATHSIG, SIGTERM) makes the child exit with this process, even if this one is killed.
_RUN: Final = "import ctypes; ctypes.CDLL(None).prctl(1, 15); from twisted.scripts.twistd import run; run()"

TWISTD: Final = [sys.executable, "-c", _RUN, "-n", "--pidfile="]
PORTS_PER_CLUSTER: Final = 40
"""The number of consecutive ports reserved for one cluster."""

LOOPBACK: Final = "127.0.0.1"

STOP_TIMEOUT_SECONDS: Final = 30.0
"""How long a role may take to exit after SIGTERM on a busy machine. The documented limit is 5 seconds."""


class NotReadyError(Exception):
    """A role did not become ready in time. The message includes the tail of its log."""


class Hosts(Protocol):
    """The hosts on which the roles of a cluster run."""

    def address(self, role: str) -> str:
        """Return the address of a role's host."""

    def prefix(self, role: str) -> Sequence[str]:
        """Return the prefix that makes a command run on the role's host."""


class OneHost:
    """Runs all roles on this machine's loopback interface."""

    def address(self, role: str) -> str:
        del role
        return LOOPBACK

    def prefix(self, role: str) -> Sequence[str]:
        del role
        return ()


_reservations: Final[list[socket.socket]] = []
"""Sockets that reserve port blocks for the lifetime of this process."""


def free_base_port() -> int:
    """Reserve a block of free ports and return the first one.

    While its roles are down, a cluster's TCP ports are free, and another cluster could take them. The
    reservation is therefore a UDP socket on the first port, which no role uses. All ports are below the
    kernel's ephemeral range.

    :raises OSError: no block is free.
    """
    blocks = list(range(10_000, 32_000, PORTS_PER_CLUSTER))
    Random(os.getpid()).shuffle(blocks)
    for base in blocks:
        reservation = socket.socket(type=socket.SOCK_DGRAM)
        try:
            reservation.bind((LOOPBACK, base))
            for port in range(base, base + PORTS_PER_CLUSTER):
                with socket.socket() as probe:
                    probe.bind((LOOPBACK, port))
        except OSError:
            reservation.close()
            continue
        _reservations.append(reservation)
        return base
    raise OSError("no free ports")


class ExternalLog(Protocol):
    """An external service that stores the replicated log, such as :class:`tests.equipment.torture.etcd.EtcdCluster`."""

    @property
    def address(self) -> str:
        """The value of the servers' ``--log``."""

    @property
    def members(self) -> Sequence[RoleProcess]:
        """The service's processes."""


class RoleProcess:
    """The process of a role, which can be started, stopped and killed.

    :param name: the role's name. Its output goes to ``NAME.log`` in the folder.
    :param arguments: the arguments for twistd.
    :param http_port: the port of its health and metrics pages.
    :param folder: its working directory.
    :param hosts: where it runs; the default is the loopback interface.
    """

    def __init__(
        self, name: str, arguments: list[str], http_port: int, folder: Path, hosts: Hosts | None = None
    ) -> None:
        hosts = hosts or OneHost()
        self.name = name
        self.arguments = arguments
        self.address = hosts.address(name)
        self.command = [
            *hosts.prefix(name),
            *TWISTD,
            *arguments,
            "--http",
            f"{self.address}:{http_port}",
        ]
        self.http_port = http_port
        self.log = folder / f"{name}.log"
        self.environment: dict[str, str] = {}
        """Environment variables in addition to those of this process."""
        if not is_loopback_host(self.address):  # a network of the test's own, with an open board
            self.environment = {"BULLETIN_KEYS": "none", "BULLETIN_REACHED_AT": LOOPBACK}
        self.stdin = subprocess.DEVNULL
        self.process: subprocess.Popen[bytes] | Forked | None = None
        self.starts = 0
        """The number of times that the process was started."""

    @property
    def running(self) -> subprocess.Popen[bytes] | Forked:
        """The process, which must have been started."""
        assert self.process is not None, f"{self.name} was not started"
        return self.process

    @property
    def alive(self) -> bool:
        """Whether the process exists, even if it is paused."""
        return self.process is not None and self.process.poll() is None

    def start(self) -> None:
        self.starts += 1
        # All roles must find the same keys, even if a test has given its clients a folder of their own.
        environment = os.environ | {"XDG_STATE_HOME": os.environ["TEST_STATE_HOME"]} | self.environment
        # A role with another version, another host or a preloaded library cannot be forked from this process.
        can_fork = all(name.startswith("BULLETIN_") for name in self.environment)
        if can_fork and self.command[:3] == [sys.executable, "-c", _RUN] and self.stdin == subprocess.DEVNULL:
            self.process = Forked(self.command[3:], self.log.parent, (self.log, self.log), environment)
            return
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                self.command,
                stdout=log,
                stderr=log,
                stdin=self.stdin,
                cwd=self.log.parent,
                env=environment,
            )

    def signal(self, number: int) -> None:
        self.running.send_signal(number)

    def kill(self) -> None:
        """Send SIGKILL and wait for the process to exit."""
        self.running.kill()
        self.running.wait()

    def stop(self) -> int:
        """Send SIGTERM, and return the exit status.

        :raises subprocess.TimeoutExpired: the process did not exit within ``STOP_TIMEOUT_SECONDS``.
        """
        self.running.terminate()
        return self.running.wait(STOP_TIMEOUT_SECONDS)

    def get(self, path: str, timeout: float = 1.0) -> tuple[int, str]:
        """Return the HTTP status and body of a path. The status is 0 if the request fails."""
        host = self.address.strip("[]")
        connection = http.client.HTTPConnection(host, self.http_port, timeout=timeout)
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            return 0, str(error)
        finally:
            connection.close()

    def wait_ready(self, timeout: float = 60.0) -> float:
        """Wait until ``/readyz`` reports ready, and return the seconds that this took.

        :raises NotReadyError: the role exited, or was not ready in time.
        """
        started = time.monotonic()
        while True:
            status, text = self.get("/readyz")
            waited = time.monotonic() - started
            if status == http.client.OK:
                return waited
            if waited > timeout or not self.alive:
                tail = self.log.read_text(errors="replace")[-3000:]
                raise NotReadyError(f"{self.name}: {status} {text.strip()}\n{tail}")
            time.sleep(0.02)


class ProcessCluster:
    """A broker, a proxy, a reference and several servers, each in its own process.

    :param folder: the directory for logs and data.
    :param servers: the number of servers.
    :param two_brokers: whether ``second_broker`` runs too.
    :param hosts: where the roles run; the default is the loopback interface.
    :param log: the external log, or None if the servers replicate the log themselves.
    :param has_keys: false lets any program use the internal ports, such as a test or a role of version 2.0.0.
    """

    def __init__(
        self,
        folder: Path,
        servers: int = 3,
        *,
        two_brokers: bool = False,
        hosts: Hosts | None = None,
        log: ExternalLog | None = None,
        has_keys: bool = True,
    ) -> None:
        self._keys = [] if has_keys else ["--keys", "none"]
        self.folder = folder
        folder.mkdir(parents=True, exist_ok=True)
        self.hosts = hosts or OneHost()
        self.base = free_base_port()
        self.broker_endpoint = self._endpoint("broker", 0)
        self.proxy_endpoint = self._endpoint("proxy", 3)
        self.broker = self._role(
            "broker",
            [
                "bulletin-broker",
                "--clients",
                self._endpoint("broker", 0),
                "--servers",
                self._endpoint("broker", 1),
            ],
            20,
        )
        self.proxy = self._role(
            "proxy",
            [
                "bulletin-proxy",
                "--publishers",
                self._endpoint("proxy", 2),
                "--subscribers",
                self._endpoint("proxy", 3),
            ],
            21,
        )
        self.reference = self._role(
            "reference",
            [
                "bulletin-reference",
                "--listen",
                self._endpoint("reference", 5),
                "--data",
                str(folder / "reference"),
            ],
            22,
        )
        self.second_broker_endpoint = self._endpoint("broker2", 30)
        self.second_broker = self._role(
            "broker2",
            [
                "bulletin-broker",
                "--clients",
                self._endpoint("broker2", 30),
                "--servers",
                self._endpoint("broker2", 31),
            ],
            32,
        )
        self._brokers = self._endpoint("broker", 1) + (
            f",{self._endpoint('broker2', 31)}" if two_brokers else ""
        )
        self._expect = servers
        self._log = [] if log is None else ["--log", log.address]
        self.log_members: Sequence[RoleProcess] = () if log is None else log.members
        self.servers: list[RoleProcess] = []
        self.roles = [*self.log_members, self.reference, self.broker, self.proxy]
        for _ in range(servers):
            self.add_server()
        if two_brokers:
            self.roles.append(self.second_broker)

    def _endpoint(self, role: str, offset: int) -> str:
        return f"tcp://{self.hosts.address(role)}:{self.base + offset}"

    def _role(self, name: str, arguments: list[str], port: int) -> RoleProcess:
        return RoleProcess(name, [*arguments, *self._keys], self.base + port, self.folder, self.hosts)

    def add_server(self) -> RoleProcess:
        """Add a server with an empty data directory, without starting it."""
        number = len(self.servers) + 1
        name = f"server{number}"
        server = self._role(
            name,
            [
                *("bulletin-server", "--name", name, "--listen", self._endpoint(name, 5 + number)),
                *(
                    "--data",
                    str(self.folder / name),
                    "--broker",
                    self._brokers,
                    "--proxy",
                    self._endpoint("proxy", 2),
                ),
                *("--reference", self._endpoint("reference", 5), "--expect", str(self._expect)),
                *self._log,
            ],
            22 + number,
        )
        self.servers.append(server)
        self.roles.append(server)
        return server

    def data(self, server: RoleProcess) -> Path:
        """Return a server's data directory."""
        return self.folder / server.name

    def start(self) -> None:
        """Start all roles and wait until they are ready."""
        for role in self.roles:
            role.start()
        self.wait_ready()

    def wait_ready(self) -> None:
        """Wait until all roles are ready."""
        for role in self.roles:
            role.wait_ready()

    def leader(self) -> RoleProcess | None:
        """Return the server whose metrics report it as leader, if any."""
        for server in self.servers:
            if 'bulletin_log_role{role="leader"} 1.0' in server.get("/metrics")[1]:
                return server
        return None

    def stop(self) -> dict[str, int]:
        """Send SIGTERM to all roles, then stop etcd if it is used. Return the roles' exit statuses.

        :raises subprocess.TimeoutExpired: a role did not exit within ``STOP_TIMEOUT_SECONDS``.
        """
        started = [role for role in self.roles if role.process is not None and role not in self.log_members]
        for role in started:
            role.running.terminate()
        statuses = {role.name: role.running.wait(STOP_TIMEOUT_SECONDS) for role in started}
        for member in self.log_members:
            member.stop()
        return statuses

    def destroy(self) -> None:
        """Kill all processes, whatever state they are in."""
        for role in self.roles:
            if role.alive:
                role.signal(signal.SIGCONT)
                role.kill()


def parse_metrics(page: str) -> dict[str, float]:
    """Parse a metrics page into a mapping from each sample's name and labels to its value."""
    lines = (line.rpartition(" ") for line in page.splitlines() if line and line[0] != "#")
    return {name: float(value) for name, _, value in lines}
