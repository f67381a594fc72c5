"""Faults that make a server's disk stall, fail or fill up."""

import re
from contextlib import suppress
from math import nan
from random import Random
from threading import Event
from typing import Final

from bulletin.core.limits import MIB
from tests.equipment.torture.cluster import RoleProcess, parse_metrics
from tests.equipment.torture.faults.base import READY, Conditions, Fault, FaultContext
from tests.equipment.torture.faults.probe import NO_QUORUM_CODES, Probe
from tests.equipment.torture.faults.processes import majority_of
from tests.equipment.torture.waiting import WaitTimeoutError, until

SYNC_FAILED: Final = re.compile(r"^server: Cannot use")
DISK_FULL_EXIT: Final = re.compile(r"^server: The disk of .* is full")

DISK_FULL: Final = "disco_cheio"

DISK_FULL_TEXT: Final = "is full"
"""Text that ``/readyz`` includes when the server's disk is full."""

RESTART_SHARE: Final = 0.5
"""The share of servers with a full disk that are restarted before space is freed."""

NOTICE_TIMEOUT_SECONDS: Final = 30.0
"""How long a server that writes constantly may take to notice that its disk is full."""


FSYNC_IN_FLIGHT_SECONDS: Final = 0.3
"""The time within which an fsync in flight completes, unless a fault delays it."""


class _LibraryFault(Fault):
    """A disk fault injected by a library that is loaded into the server with ``LD_PRELOAD``.

    The fault is switched on by writing ``mode`` to a control file that the library reads.
    """

    mode: str

    @classmethod
    def obstacle(cls, conditions: Conditions) -> str | None:
        return super().obstacle(conditions) or conditions.capabilities.disk_faults

    def begin(self) -> None:
        for server in self.claims:
            self.context.control_file(server).write_text(self.mode)

    def end(self) -> None:
        for server in self.claims:
            self.context.control_file(server).write_text("ok")


class Stall(_LibraryFault):
    """Makes a server's fsync calls hang for a while."""

    kind = "stall"
    mode = "hang"
    seconds = (0.5, 10.0)


class SyncFails(_LibraryFault):
    """Makes a server's fsync calls fail. The server must exit, since the state of its disk is unknown."""

    kind = "sync-fails"
    mode = "eio"
    seconds = (3.0, 6.0)

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        self._before = {server.name: server.process for server in claims}
        self._written: dict[str, float] = {}
        self._survivors: list[str] = []

    def begin(self) -> None:
        for server in self.claims:
            self.context.allowed_exits[server.name] = SYNC_FAILED
        super().begin()
        Event().wait(FSYNC_IN_FLIGHT_SECONDS)  # an fsync in flight may still succeed
        self._written = {server.name: synced_writes(server) for server in self.claims}

    def end(self) -> None:
        """Record which servers completed a synced write despite the failing fsync, and repair the disk."""
        self._survivors = [
            server.name
            for server in self.claims
            if server.process is self._before[server.name]
            and synced_writes(server) > self._written[server.name]
        ]
        super().end()

    def has_recovered(self) -> bool:
        """Return whether the servers are ready again.

        If so, record a violation for each server that kept running after a failed fsync instead of exiting.
        """
        if not super().has_recovered():
            return False
        for server in self.claims:
            if server.name in self._survivors:
                self.context.violations.append(f"{server.name} kept running although its fsync calls failed")
            self.context.allowed_exits.pop(server.name)
        return True


class Full(Fault):
    """Fills a server's disk. The server should exit, and wait for free space when it starts again.

    If the server has its own file system, that is really filled. Otherwise an ``LD_PRELOAD`` library makes
    its writes fail with ENOSPC. A server that needs no new space during the fault may not notice it.
    """

    kind = "full"
    seconds = (3.0, 10.0)
    restart_share = RESTART_SHARE

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        self._restarts = rng.random() < self.restart_share
        self._uses_library = context.capabilities.mounts is not None

    @classmethod
    def obstacle(cls, conditions: Conditions) -> str | None:
        available = conditions.capabilities
        return super().obstacle(conditions) or (available.mounts and available.disk_faults)

    def begin(self) -> None:
        for server in self.claims:
            self.context.allowed_exits[server.name] = DISK_FULL_EXIT
            if self._uses_library:
                self.context.control_file(server).write_text("enospc")
            else:
                fill(self.context, server)

    def end(self) -> None:
        """Free the space, sometimes only after restarting the server on its full disk."""
        for server in self.claims:
            if self._restarts and reports_full_disk(server):
                self._restart_on_full_disk(server)
            if self._uses_library:
                self.context.control_file(server).write_text("ok")
            else:
                self.context.filler(server).unlink()

    def has_recovered(self) -> bool:
        if not super().has_recovered():
            return False
        for server in self.claims:
            self.context.allowed_exits.pop(server.name)
        return True

    def _restart_on_full_disk(self, server: RoleProcess) -> None:
        """Restart a server on its full disk, and check that it reports this instead of becoming ready."""
        self.context.log_event(f"{server.name} restarts on its full disk")
        server.kill()
        server.start()
        try:
            until(lambda: reports_full_disk(server), "", NOTICE_TIMEOUT_SECONDS)
        except WaitTimeoutError:
            status, body = server.get("/readyz")
            self.context.violations.append(
                f"{server.name} started on a full disk but does not report it: {status} {body.strip()}"
            )


class FullMajority(Full):
    """Fills the disks of a majority of servers. The board must then refuse everything except local reads.

    The full disks are always simulated, by an ``LD_PRELOAD`` library that makes writes fail. On a file system
    that is really full, a server could keep using the free space inside its files for minutes, and refuse
    nothing.
    """

    kind = "full-majority"
    etcd = False
    is_exclusive = True
    excuses_errors = True
    weight = 1
    seconds = (3.0, 10.0)
    restart_share = 0.0

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        self._uses_library = True

    @classmethod
    def obstacle(cls, conditions: Conditions) -> str | None:
        return super().obstacle(conditions) or conditions.capabilities.disk_faults

    @classmethod
    def pick(
        cls, context: FaultContext, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        del budget
        return majority_of(context, rng) if len(free) == len(context.board.roles) else None

    def begin(self) -> None:
        """Fill the disks, and check that the board refuses a write but still serves a local read."""
        super().begin()
        with Probe(self.context) as probe:
            code = probe.write()
            if code not in {DISK_FULL, *NO_QUORUM_CODES}:
                self.context.violations.append(
                    f"a write with a majority of full disks returned {code or 'success'}"
                )
            probe.read()


def synced_writes(server: RoleProcess) -> float:
    """Return the number of synced writes in a server's metrics, or NaN if it does not reply."""
    status, page = server.get("/metrics")
    return parse_metrics(page).get("bulletin_server_disk_writes_total", nan) if status == READY else nan


def reports_full_disk(server: RoleProcess) -> bool:
    """Return whether a server reports a full disk as the reason for not being ready."""
    status, body = server.get("/readyz")
    return status != READY and DISK_FULL_TEXT in body


def fill(context: FaultContext, server: RoleProcess) -> None:
    """Fill a server's file system, even while the server writes to it."""
    with context.filler(server).open("wb", buffering=0) as file:
        for size in (MIB, 4096):
            with suppress(OSError):  # the disk is full, but a smaller write may still fit
                while True:
                    file.write(bytes(size))
