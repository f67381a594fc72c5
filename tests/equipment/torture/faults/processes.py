"""Faults that kill, stop or pause processes: one, a majority, or all of them."""

import signal
import subprocess
from random import Random
from threading import Event
from typing import ClassVar, Final

from bulletin.core.server.replica import TRIM_SECONDS
from tests.equipment.torture.cluster import STOP_TIMEOUT_SECONDS, RoleProcess
from tests.equipment.torture.faults.base import Fault, FaultContext
from tests.equipment.torture.faults.probe import NO_QUORUM_CODES, Probe

KILL_DELAY_SECONDS: Final = (0.2, 1.5)
"""The range of delays after which a starting server is killed. Startup takes about a second."""


SHORT_RETAIN_SECONDS: Final = 20
"""The value of ``--retain-seconds`` for the servers under test.

With the default, no server would be down long enough to need a snapshot when it returns.
"""


class Kill(Fault):
    """Kills a server with SIGKILL, and restarts it later."""

    kind = "kill"

    def begin(self) -> None:
        for role in self.claims:
            self.context.held.add(role.name)
            role.kill()

    def end(self) -> None:
        for role in self.claims:
            role.start()
            self.context.held.discard(role.name)


class Restarts(Kill):
    """Kills a server repeatedly while it is starting."""

    kind = "restarts"
    seconds = (0.0, 1.0)

    def end(self) -> None:
        for _ in range(self.rng.randint(2, 4)):
            for role in self.claims:
                role.start()
                Event().wait(self.rng.uniform(*KILL_DELAY_SECONDS))
                role.kill()
        super().end()


class Behind(Kill):
    """Keeps a server down for longer than its peers retain their logs, so that it needs a snapshot."""

    kind = "behind"
    weight = 1
    seconds = (SHORT_RETAIN_SECONDS + 2 * TRIM_SECONDS, SHORT_RETAIN_SECONDS + 3 * TRIM_SECONDS)


class Pause(Fault):
    """Pauses a server with SIGSTOP, and resumes it later."""

    kind = "pause"
    seconds = (0.3, 6.0)

    def begin(self) -> None:
        for role in self.claims:
            role.signal(signal.SIGSTOP)

    def end(self) -> None:
        for role in self.claims:
            role.signal(signal.SIGCONT)


class Stop(Fault):
    """Stops a server with SIGTERM, after which it must exit with status 0."""

    kind = "stop"

    def begin(self) -> None:
        for role in self.claims:
            self.context.held.add(role.name)
            role.signal(signal.SIGTERM)

    def end(self) -> None:
        """Check that the roles exited cleanly, and restart them."""
        for role in self.claims:
            try:
                status = role.running.wait(STOP_TIMEOUT_SECONDS)
            except subprocess.TimeoutExpired:
                self.context.violations.append(
                    f"{role.name} did not stop within {STOP_TIMEOUT_SECONDS:g} s of SIGTERM"
                )
                role.kill()
            else:
                if status:
                    self.context.violations.append(f"{role.name} exited with status {status} after SIGTERM")
            role.start()
            self.context.held.discard(role.name)


class _EdgeFault(Fault):
    """Kills, stops or pauses the broker, the proxy or the reference."""

    servers_min = 1
    role_name: ClassVar[str]

    @classmethod
    def pick(
        cls, context: FaultContext, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        del context, rng, budget
        return tuple(role for role in free if role.name == cls.role_name) or None

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        self._inner = rng.choice((Kill, Stop, Pause))(context, rng, claims)
        self.detail = self._inner.kind

    def begin(self) -> None:
        self._inner.begin()

    def end(self) -> None:
        self._inner.end()


class Broker(_EdgeFault):
    """Takes the broker down, so that clients time out and retry."""

    kind = role_name = "broker"
    excuses_errors = excuses_delays = True


class Proxy(_EdgeFault):
    """Takes the proxy down, so that publications are lost."""

    kind = role_name = "proxy"


class Reference(_EdgeFault):
    """Takes down the reference process, which servers need to register and to synchronize their clocks."""

    kind = role_name = "reference"


class Everything(Fault):
    """Kills all processes at once.

    This is milder than a power loss, because the kernel still writes their unsynced data to disk.
    """

    kind = "everything"
    servers_min = 1
    is_exclusive = True
    weight = 1
    excuses_errors = excuses_delays = True
    seconds = (0.2, 3.0)

    @classmethod
    def pick(
        cls, context: FaultContext, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        del rng, budget
        return tuple(free) if len(free) == len(context.board.roles) else None

    def begin(self) -> None:
        """Kill all roles before any of them can notice."""
        self.context.held.update(role.name for role in self.claims)
        for role in self.claims:
            role.signal(signal.SIGKILL)
        for role in self.claims:
            role.running.wait()

    def end(self) -> None:
        """Restart the roles in random order."""
        for role in self.rng.sample(self.claims, len(self.claims)):
            role.start()
        self.context.held.difference_update(role.name for role in self.claims)


def majority_of(context: FaultContext, rng: Random) -> tuple[RoleProcess, ...]:
    """Choose a random majority of the servers."""
    servers = context.board.servers
    return tuple(rng.sample(servers, len(servers) // 2 + 1))


class Majority(Kill):
    """Kills a majority of the servers. Writes must be refused in time, and local reads must still work."""

    kind = "majority"
    etcd = False
    is_exclusive = True
    weight = 1
    excuses_errors = True
    seconds = (0.0, 2.0)

    @classmethod
    def pick(
        cls, context: FaultContext, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        del budget
        return majority_of(context, rng) if len(free) == len(context.board.roles) else None

    def begin(self) -> None:
        """Kill the servers and check the replies of the remaining ones."""
        super().begin()
        with Probe(self.context) as probe:
            code = probe.write()
            if code not in NO_QUORUM_CODES:
                self.context.violations.append(f"a write without a quorum returned {code or 'success'}")
            probe.read()
            self.detail = f"(a write returned {code})"
