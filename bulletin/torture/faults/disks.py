"""Disks that hang, fail or are full."""

import re
from contextlib import suppress
from math import nan
from random import Random
from threading import Event
from typing import Final

from bulletin.core.limits import MIB
from bulletin.torture.cluster import RoleProcess, values_of
from bulletin.torture.faults.fault import READY, Conditions, Fault, Scene
from bulletin.torture.faults.probe import WITHOUT_MAJORITY, Probe
from bulletin.torture.faults.processes import majority_of
from bulletin.torture.waiting import InVainError, until

SYNC_FAILED: Final = re.compile(r"^server: Cannot use")
ENDS_FULL: Final = re.compile(r"^server: The disk of .* is full")

DISK_FULL: Final = "disco_cheio"

SAYS_FULL: Final = "is full"
"""Part of the answer of ``/readyz`` from a server whose disk is full."""

ANEW_SHARE: Final = 0.5
"""The share of servers with a full disk that are killed, and started again before there is room."""

NOTICED_SECONDS: Final = 30.0
"""Maximum time until a server notices that its disk is full, if it writes all the time."""


UNDER_WAY_SECONDS: Final = 0.3
"""A sync takes less than this if the library does not interfere."""


class _Ordered(Fault):
    """A disk that misbehaves through a preloaded library, which reads its orders from a file."""

    word: str

    @classmethod
    def obstacle(cls, conditions: Conditions) -> str | None:
        """It takes the library."""
        return super().obstacle(conditions) or conditions.abilities.disk_orders

    def begin(self) -> None:
        """Write the order."""
        for server in self.claims:
            self.scene.orders(server).write_text(self.word)

    def end(self) -> None:
        """Have the disk work normally again."""
        for server in self.claims:
            self.scene.orders(server).write_text("ok")


class Stall(_Ordered):
    """Syncs that do not return for a while."""

    kind = "stall"
    word = "hang"
    seconds = (0.5, 10.0)


class SyncFails(_Ordered):
    """A sync that fails.  The server must stop, since it is unknown what is on its disk, and is started again."""

    kind = "sync-fails"
    word = "eio"
    seconds = (3.0, 6.0)

    def __init__(self, scene: Scene, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(scene, rng, claims)
        self._before = {server.name: server.process for server in claims}
        self._written: dict[str, float] = {}
        self._went_on: list[str] = []

    def begin(self) -> None:
        """Let syncs fail from the next one on."""
        for server in self.claims:
            self.scene.may_end[server.name] = SYNC_FAILED
        super().begin()
        Event().wait(UNDER_WAY_SECONDS)  # a sync that had begun before may still succeed
        self._written = {server.name: written_by(server) for server in self.claims}

    def end(self) -> None:
        """Check whether a server reported a successful sync."""
        self._went_on = [
            server.name
            for server in self.claims
            if server.process is self._before[server.name] and written_by(server) > self._written[server.name]
        ]
        super().end()

    def over(self) -> bool:
        """Whether the servers are ready again, and started again if they had anything to sync."""
        if not super().over():
            return False
        for server in self.claims:
            if server.name in self._went_on:
                self.scene.broken.append(f"{server.name} went on although its syncs failed")
            self.scene.may_end.pop(server.name)
        return True


class Full(Fault):
    """A full disk: its server ends, and its next start waits for room.

    The disk is the server's own small file system, if possible; else the library refuses writes.  A server that needed no
    new room meanwhile may not notice.
    """

    kind = "full"
    seconds = (3.0, 10.0)
    anew_share = ANEW_SHARE

    def __init__(self, scene: Scene, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(scene, rng, claims)
        self._anew = rng.random() < self.anew_share
        self._by_word = scene.abilities.mounts is not None

    @classmethod
    def obstacle(cls, conditions: Conditions) -> str | None:
        """It takes mounts or the library."""
        able = conditions.abilities
        return super().obstacle(conditions) or (able.mounts and able.disk_orders)

    def begin(self) -> None:
        """Fill the disks."""
        for server in self.claims:
            self.scene.may_end[server.name] = ENDS_FULL
            if self._by_word:
                self.scene.orders(server).write_text("enospc")
            else:
                fill(self.scene, server)

    def end(self) -> None:
        """Make room; sometimes only after another start."""
        for server in self.claims:
            if self._anew and says_full(server):
                self._start_on_it(server)
            if self._by_word:
                self.scene.orders(server).write_text("ok")
            else:
                self.scene.filler(server).unlink()

    def over(self) -> bool:
        """Whether it is well again."""
        if not super().over():
            return False
        for server in self.claims:
            self.scene.may_end.pop(server.name)
        return True

    def _start_on_it(self, server: RoleProcess) -> None:
        """Kill a server, and start it on its full disk.  It must not take part, and has to say so."""
        self.scene.say(f"{server.name} starts again on its full disk")
        server.kill()
        server.start()
        try:
            until(lambda: says_full(server), "", NOTICED_SECONDS)
        except InVainError:
            status, said = server.get("/readyz")
            self.scene.broken.append(
                f"{server.name}, started on a full disk, does not say so: {status} {said.strip()}"
            )


class FullMajority(Full):
    """So many servers have full disks that no majority is left: everything but local reads must be refused.

    The library refuses all writes.  On a file system that is really full, a server could go on for minutes with the free
    room in its files, and refuse nothing.
    """

    kind = "full-majority"
    etcd = False
    alone = True
    excuses = True
    weight = 1
    seconds = (3.0, 10.0)
    anew_share = 0.0

    def __init__(self, scene: Scene, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(scene, rng, claims)
        self._by_word = True

    @classmethod
    def obstacle(cls, conditions: Conditions) -> str | None:
        """It takes the library."""
        return super().obstacle(conditions) or conditions.abilities.disk_orders

    @classmethod
    def pick(
        cls, scene: Scene, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        """A majority."""
        del budget
        return majority_of(scene, rng) if len(free) == len(scene.board.roles) else None

    def begin(self) -> None:
        """Fill the disks, and check the board's answers."""
        super().begin()
        with Probe(self.scene) as probe:
            code = probe.write()
            if code not in {DISK_FULL, *WITHOUT_MAJORITY}:
                self.scene.broken.append(f"with full disks a write came to {code or 'success'}")
            probe.read()


def written_by(server: RoleProcess) -> float:
    """The number of writes that a server has synced since its start, by its metrics; NaN if it does not answer."""
    status, page = server.get("/metrics")
    return values_of(page).get("bulletin_server_disk_writes_total", nan) if status == READY else nan


def says_full(server: RoleProcess) -> bool:
    """Whether a server is not ready, and says that its disk is full."""
    status, said = server.get("/readyz")
    return status != READY and SAYS_FULL in said


def fill(scene: Scene, server: RoleProcess) -> None:
    """Fill a server's file system, while the server may write to it, too."""
    with scene.filler(server).open("wb", buffering=0) as file:
        for size in (MIB, 4096):
            with suppress(OSError):  # no room: a smaller piece may fit
                while True:
                    file.write(bytes(size))
