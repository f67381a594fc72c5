"""Checks that restarts, a snapshot and a backup cause no election or watchdog kill, and fit into memory."""

import asyncio
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import suppress
from pathlib import Path

import zmq

from benchmarks.campus.deployment import peak_mib, peak_mib_of
from benchmarks.campus.population import PUBLIC_CHANNELS, STUDENT, Population
from benchmarks.publish import cpu_seconds
from bulletin.roles.supervisor.service import SHUTDOWN_TIMEOUT_SECONDS
from tests.equipment.torture.cluster import ProcessCluster, RoleProcess, parse_metrics
from tests.equipment.torture.raw_client import RawClient

MEMORY_MIB_MAX = 3 * 1024
WATCHDOG_SECONDS = 30
START_TIMEOUT_SECONDS = 3600
"""Both are as under systemd."""

PING_INTERVAL_SECONDS = 0.1
POST_INTERVAL_SECONDS = 0.2
RETAIN_SECONDS = 20
"""Shortens the absence after which a deletion forces a snapshot."""


class Watchdog:
    """Receives a server's notifications for systemd, and records the longest gaps between them.

    The gap in the server's CPU time is also meaningful on a busy machine.
    """

    def __init__(self, server: RoleProcess, folder: Path) -> None:
        self.server = server
        self.gap = self.cpu_gap = self.peak_mib = 0.0
        self._last_ping: tuple[float, float] | None = None
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self._socket.bind(str(folder / f"{server.name}.notify"))
        server.environment["NOTIFY_SOCKET"] = self._socket.getsockname()
        server.environment["WATCHDOG_USEC"] = str(round(2e6 * PING_INTERVAL_SECONDS))
        asyncio.get_running_loop().add_reader(self._socket, self._receive)

    def _receive(self) -> None:
        if not self._socket.recv(4096).startswith((b"READY=", b"WATCHDOG=")):
            self._last_ping = None  # The watchdog is off while a server starts or stops.
            return
        with suppress(OSError, IndexError):  # The process has just exited.
            now, cpu = time.monotonic(), cpu_seconds(self.server.running.pid)
            before, cpu_before = self._last_ping or (now, cpu)
            self._last_ping = now, cpu
            self.gap, self.cpu_gap = max(self.gap, now - before), max(self.cpu_gap, cpu - cpu_before)
            self.peak_mib = max(self.peak_mib, peak_mib(self.server))


def _metric(server: RoleProcess, name: str) -> float:
    return parse_metrics(server.get("/metrics", WATCHDOG_SECONDS)[1])[f"bulletin_{name}"]


def _wait_until(condition) -> None:
    deadline = time.monotonic() + START_TIMEOUT_SECONDS
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.5)


class Maintenance:
    """Runs each step in a thread, while a student posts."""

    def __init__(self, cluster: ProcessCluster, context: zmq.Context) -> None:
        self._cluster, self._context = cluster, context
        self._token = Population.load(cluster.folder).token(STUDENT)
        self._watchdogs: list[Watchdog] = []
        self._missed: list[str] = []

    async def run(self) -> list[str]:
        """Return the goals that were missed."""
        cluster = self._cluster
        for server in cluster.servers:
            server.environment["BULLETIN_RETAIN_SECONDS"] = str(RETAIN_SECONDS)
            self._watchdogs.append(Watchdog(server, cluster.folder))
        self._report("the first start", await asyncio.to_thread(self._start, *cluster.roles))
        await self._measure("a snapshot", self._force_snapshot)
        await self._measure("a backup", self._back_up)
        await self._measure("a follower's restart", lambda: self._restart(self._find("follower")))
        await self._measure("the leader's restart", lambda: self._restart(self._find("leader")), transfers=1)
        return self._missed

    async def _measure(self, name: str, step, transfers: int = 0) -> None:
        """:param transfers: the expected number of leadership transfers, each of which begins a term."""
        client, term, slowest = self._client(), await asyncio.to_thread(self._term), 0.0
        task = asyncio.ensure_future(asyncio.to_thread(step))
        while not task.done():
            sent = time.monotonic()
            await asyncio.to_thread(self._call, client, "publish", message="oi")
            slowest = max(slowest, time.monotonic() - sent)
            await asyncio.sleep(POST_INTERVAL_SECONDS)
        result, elections = task.result(), await asyncio.to_thread(self._term) - term - transfers
        self._report(name, f"{result}; {elections:.0f} elections; all posts within {slowest:.2f} s")
        if elections:
            self._missed.append(f"an election during {name}")

    def _report(self, name: str, result: str) -> None:
        print(f"{name}: {result}")
        for each in self._watchdogs:
            print(
                f"    {each.server.name}: at most {each.peak_mib:,.0f} MiB; longest watchdog gap "
                f"{each.gap:.2f} s, and {each.cpu_gap:.2f} s in CPU time"
            )
            if each.peak_mib >= MEMORY_MIB_MAX:
                self._missed.append(f"the memory of {each.server.name} during {name}")
            if each.gap >= WATCHDOG_SECONDS:
                self._missed.append(f"the watchdog of {each.server.name} during {name}")
            each.gap = each.cpu_gap = each.peak_mib = 0.0

    def _client(self) -> RawClient:
        return RawClient(self._context, self._cluster.broker_endpoint, 2.0)

    def _call(self, client: RawClient, operation: str, **fields):
        fields |= {"user": STUDENT, "token": self._token, "channel": PUBLIC_CHANNELS[0]}
        reply = client.call(operation, fields, 60.0)
        assert "erro" not in reply, reply
        return reply

    def _term(self) -> float:
        return max(_metric(server, "log_term") for server in self._cluster.servers)

    def _find(self, role: str) -> RoleProcess:
        return max(self._cluster.servers, key=lambda server: _metric(server, f'log_role{{role="{role}"}}'))

    def _start(self, *roles: RoleProcess) -> str:
        started = time.monotonic()
        for role in roles:
            role.start()
        _wait_until(lambda: all(not role.alive or role.get("/readyz")[0] == 200 for role in roles))
        for role in roles:
            assert role.alive, role.log.read_text()
        cpu = max(cpu_seconds(role.running.pid) for role in roles)
        return f"ready after {time.monotonic() - started:.0f} s, with {cpu:.1f} s of CPU time"

    def _restart(self, server: RoleProcess) -> str:
        started = time.monotonic()
        status, seconds = server.stop(), time.monotonic() - started
        if status or seconds >= SHUTDOWN_TIMEOUT_SECONDS:
            self._missed.append(f"the shutdown of {server.name}")
        return f"{server.name} stops in {seconds:.1f} s, and is {self._start(server)}"

    def _force_snapshot(self) -> str:
        """Make a follower replace a full board, which takes more memory than filling a new server."""
        follower, client = self._find("follower"), self._client()
        others = [server for server in self._cluster.servers if server is not follower]
        follower.kill()
        last = max(_metric(server, "log_last_index") for server in others)
        self._call(client, "delete", seq=self._call(client, "publish", message="oi")["seq"])
        _wait_until(lambda: all(_metric(server, "log_first_index") > last + 1 for server in others))
        leader = max(others, key=lambda server: _metric(server, 'log_role{role="leader"}'))
        before = cpu_seconds(leader.running.pid)
        result = self._start(follower)
        sending = cpu_seconds(leader.running.pid) - before
        assert _metric(follower, 'log_events_total{event="snapshots_installed"}') == 1
        return f"{follower.name} is {result}; the leader takes {sending:.1f} s"

    def _back_up(self) -> str:
        file, started = self._cluster.folder / "campus.backup", time.monotonic()
        command = [sys.executable, "-c", "from bulletin.cli.main import main; main()"]
        command += ["--data", self._cluster.data(self._find("leader")), "backup", file]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
            peak = 0
            # A child's ru_maxrss is at least that of its parent, so poll until the command has exited.
            with suppress(IndexError):
                while True:
                    peak = peak_mib_of(process.pid)
                    time.sleep(PING_INTERVAL_SECONDS)
            _, status, usage = os.wait4(process.pid, 0)
        assert status == 0, "the backup failed"
        return (
            f"{file.stat().st_size >> 20:,} MiB in {time.monotonic() - started:.0f} s; the command takes "
            f"{usage.ru_utime + usage.ru_stime:.1f} s of CPU time and {peak:,} MiB"
        )


def check_maintenance(filled: Path) -> None:
    """Run all steps on a copy of a filled board, and exit with status 1 if a goal is missed."""
    with tempfile.TemporaryDirectory(prefix="run-", dir=filled.parent) as folder:
        shutil.copytree(filled, folder, dirs_exist_ok=True)
        os.sync()  # Otherwise the servers' first fsync would wait for the copy.
        cluster, context = ProcessCluster(Path(folder)), zmq.Context()
        try:
            missed = asyncio.run(Maintenance(cluster, context).run())
        finally:
            cluster.destroy()
            context.destroy(0)
    if missed:
        sys.exit(f"Missed goals: {'; '.join(missed)}.")
    print("All goals are met.")
