"""A board of separate processes, each of which can be killed, paused and started again."""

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

from bulletin.torture.forked import Forked

# prctl(PR_SET_PDEATHSIG, SIGTERM): the process ends when this one has ended, even if it was killed.
_RUN: Final = "import ctypes; ctypes.CDLL(None).prctl(1, 15); from twisted.scripts.twistd import run; run()"

TWISTD: Final = [sys.executable, "-c", _RUN, "-n", "--pidfile="]
PORTS: Final = 40
"""Number of consecutive ports that one board may use."""

LOOPBACK: Final = "127.0.0.1"

STOP_SECONDS: Final = 30.0
"""Maximum time from SIGTERM to a role's end, on a busy machine; 5 seconds are promised."""


class NotReadyError(Exception):
    """A role did not become ready in time; the message has the end of its log."""


class Hosts(Protocol):
    """Where the roles of a board run."""

    def address(self, role: str) -> str:
        """The address at which a role is reached."""

    def prefix(self, role: str) -> Sequence[str]:
        """The beginning of a command line that shall run on the role's host."""


class OneHost:
    """All roles on this machine's loopback."""

    def address(self, role: str) -> str:
        """The same for all."""
        del role
        return LOOPBACK

    def prefix(self, role: str) -> Sequence[str]:
        """No prefix."""
        del role
        return ()


_claims: Final[list[socket.socket]] = []
"""Sockets that reserve this process's blocks of ports until it ends."""


def free_base_port() -> int:
    """Reserve a block of free ports, and return the first one.

    While its roles are dead, a board's ports are free.  So another board could take them, if this process did not bind
    the first one for datagrams, which no role uses.  The ports are below the range that the kernel chooses from.

    :raises OSError: there is no such block.
    """
    blocks = list(range(10_000, 32_000, PORTS))
    Random(os.getpid()).shuffle(blocks)
    for base in blocks:
        claim = socket.socket(type=socket.SOCK_DGRAM)
        try:
            claim.bind((LOOPBACK, base))
            for port in range(base, base + PORTS):
                with socket.socket() as probe:
                    probe.bind((LOOPBACK, port))
        except OSError:
            claim.close()
            continue
        _claims.append(claim)
        return base
    raise OSError("no free ports")


class Log(Protocol):
    """The service that has a board's log, if the servers don't: see :class:`bulletin.torture.etcd.EtcdMembers`."""

    @property
    def address(self) -> str:
        """The value of the servers' ``--log``."""

    @property
    def members(self) -> "Sequence[RoleProcess]":
        """Its processes."""


class RoleProcess:
    """The process of a role, which can be started, stopped and killed.

    :param name: also that of its log, ``NAME.log`` in the folder.
    :param arguments: of twistd.
    :param http_port: for its health page and metrics.
    :param folder: for its log; also its working directory.
    :param hosts: where it runs.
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
        """Variables that its environment has beside those of this process."""
        self.stdin = subprocess.DEVNULL
        self.process: subprocess.Popen[bytes] | Forked | None = None
        self.starts = 0
        """How often it was started."""

    @property
    def running(self) -> subprocess.Popen[bytes] | Forked:
        """The process, which must have been started."""
        assert self.process is not None, f"{self.name} was not started"
        return self.process

    @property
    def alive(self) -> bool:
        """Whether its process runs, or stands still."""
        return self.process is not None and self.process.poll() is None

    def start(self) -> None:
        """Start its process."""
        self.starts += 1
        # Roles with another version, another host or a preloaded library can't be forks of this process.
        usual = all(name.startswith("BULLETIN_") for name in self.environment)
        if usual and self.command[:3] == [sys.executable, "-c", _RUN] and self.stdin == subprocess.DEVNULL:
            self.process = Forked(
                self.command[3:], self.log.parent, (self.log, self.log), os.environ | self.environment
            )
            return
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                self.command,
                stdout=log,
                stderr=log,
                stdin=self.stdin,
                cwd=self.log.parent,
                env=os.environ | self.environment,
            )

    def signal(self, number: int) -> None:
        """Send its process a signal."""
        self.running.send_signal(number)

    def kill(self) -> None:
        """Send SIGKILL, and wait for the end."""
        self.running.kill()
        self.running.wait()

    def stop(self) -> int:
        """Send SIGTERM, and return the exit status.

        :raises subprocess.TimeoutExpired: it takes longer than ``STOP_SECONDS``.
        """
        self.running.terminate()
        return self.running.wait(STOP_SECONDS)

    def get(self, path: str, timeout: float = 1.0) -> tuple[int, str]:
        """HTTP status and text of a path; status 0 if there is no answer."""
        host = self.address.strip("[]")
        connection = http.client.HTTPConnection(host, self.http_port, timeout=timeout)
        try:
            connection.request("GET", path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except (OSError, http.client.HTTPException) as error:
            return 0, str(error)
        finally:
            connection.close()

    def wait_ready(self, patience: float = 60.0) -> float:
        """Wait until ``/readyz`` says that the role is ready.  Returns the seconds that it took.

        :raises NotReadyError: the role ended, or was not ready in time.
        """
        begun = time.monotonic()
        while True:
            status, text = self.get("/readyz")
            waited = time.monotonic() - begun
            if status == http.client.OK:
                return waited
            if waited > patience or not self.alive:
                tail = self.log.read_text(errors="replace")[-3000:]
                raise NotReadyError(f"{self.name}: {status} {text.strip()}\n{tail}")
            time.sleep(0.02)


class Board:
    """Broker, proxy, reference and servers.

    :param folder: where logs and data go.
    :param servers: how many.
    :param two_brokers: whether there is a second broker, ``second_broker``.
    :param hosts: where they run; all on the loopback, if not given.
    :param log: what has the log; None: the servers have it.
    """

    def __init__(
        self,
        folder: Path,
        servers: int = 3,
        *,
        two_brokers: bool = False,
        hosts: Hosts | None = None,
        log: Log | None = None,
    ) -> None:
        self.folder = folder
        folder.mkdir(parents=True, exist_ok=True)
        self.hosts = hosts or OneHost()
        self.base = free_base_port()
        self.broker_endpoint = self._at("broker", 0)
        self.proxy_endpoint = self._at("proxy", 3)
        self.broker = self._role(
            "broker",
            ["bulletin-broker", "--clients", self._at("broker", 0), "--servers", self._at("broker", 1)],
            20,
        )
        self.proxy = self._role(
            "proxy",
            ["bulletin-proxy", "--publishers", self._at("proxy", 2), "--subscribers", self._at("proxy", 3)],
            21,
        )
        self.reference = self._role(
            "reference",
            ["bulletin-reference", "--listen", self._at("reference", 5), "--data", str(folder / "reference")],
            22,
        )
        self.second_broker_endpoint = self._at("broker2", 30)
        self.second_broker = self._role(
            "broker2",
            ["bulletin-broker", "--clients", self._at("broker2", 30), "--servers", self._at("broker2", 31)],
            32,
        )
        self._brokers = self._at("broker", 1) + (f",{self._at('broker2', 31)}" if two_brokers else "")
        self._expect = servers
        self._log = [] if log is None else ["--log", log.address]
        self.log_members: Sequence[RoleProcess] = () if log is None else log.members
        self.servers: list[RoleProcess] = []
        self.roles = [*self.log_members, self.reference, self.broker, self.proxy]
        for _ in range(servers):
            self.add_server()
        if two_brokers:
            self.roles.append(self.second_broker)

    def _at(self, role: str, offset: int) -> str:
        return f"tcp://{self.hosts.address(role)}:{self.base + offset}"

    def _role(self, name: str, arguments: list[str], port: int) -> RoleProcess:
        return RoleProcess(name, arguments, self.base + port, self.folder, self.hosts)

    def add_server(self) -> RoleProcess:
        """One more server, with an empty directory; it is not started yet."""
        number = len(self.servers) + 1
        name = f"server{number}"
        server = self._role(
            name,
            [
                *("bulletin-server", "--name", name, "--listen", self._at(name, 5 + number)),
                *(
                    "--data",
                    str(self.folder / name),
                    "--broker",
                    self._brokers,
                    "--proxy",
                    self._at("proxy", 2),
                ),
                *("--reference", self._at("reference", 5), "--expect", str(self._expect)),
                *self._log,
            ],
            22 + number,
        )
        self.servers.append(server)
        self.roles.append(server)
        return server

    def data(self, server: RoleProcess) -> Path:
        """A server's directory."""
        return self.folder / server.name

    def start(self) -> None:
        """Start all, and wait until they are ready."""
        for role in self.roles:
            role.start()
        self.wait_ready()

    def wait_ready(self) -> None:
        """Wait until all are ready."""
        for role in self.roles:
            role.wait_ready()

    def leader(self) -> RoleProcess | None:
        """The server whose metrics say that it leads."""
        for server in self.servers:
            if 'bulletin_log_role{role="leader"} 1.0' in server.get("/metrics")[1]:
                return server
        return None

    def stop(self) -> dict[str, int]:
        """Send SIGTERM to all roles, and then stop etcd, if it has the log.  Returns the roles' exit statuses.

        :raises subprocess.TimeoutExpired: one takes longer than ``STOP_SECONDS``.
        """
        started = [role for role in self.roles if role.process is not None and role not in self.log_members]
        for role in started:
            role.running.terminate()
        statuses = {role.name: role.running.wait(STOP_SECONDS) for role in started}
        for member in self.log_members:
            member.stop()
        return statuses

    def destroy(self) -> None:
        """Kill all processes, whatever state they are in."""
        for role in self.roles:
            if role.alive:
                role.signal(signal.SIGCONT)
                role.kill()


def values_of(page: str) -> dict[str, float]:
    """The samples of a page of metrics, by their full names."""
    lines = (line.rpartition(" ") for line in page.splitlines() if line and line[0] != "#")
    return {name: float(value) for name, _, value in lines}
