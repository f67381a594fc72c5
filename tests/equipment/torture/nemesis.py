"""Injects random, overlapping faults that the cluster should tolerate, and restarts processes that exit.

At most a minority of the servers is broken at once. A server counts as broken from the start of a fault until
it is ready again. A fault that must not overlap with others waits until all processes are ready.

The seed and a fault's sequence number determine the fault's kind, victims and duration. The fault's start
time also depends on how fast the cluster recovers.
"""

import http.client
import time
from collections.abc import Callable, Mapping
from random import Random
from typing import Final

import attrs

from tests.equipment.torture.cluster import RoleProcess
from tests.equipment.torture.faults.base import Fault, FaultContext

RECOVERY_TIMEOUT_SECONDS: Final = 90.0
"""How long the cluster may take to recover from a fault on a busy machine."""

FAULT_PAUSE_SECONDS: Final = (0.0, 2.0)
"""The minimum and maximum pause between two random choices of a fault to inject.

A chosen fault that is impossible at that moment is skipped.
"""

RESTART_DELAY_SECONDS: Final = 1.0
"""The pause before a role that exited is restarted."""

AFTERMATH_SECONDS: Final = 3.0
"""For this long after the cluster has recovered from a fault, client errors don't count as violations."""


@attrs.define(eq=False)
class _ActiveFault:
    """A fault that is in progress, or from which the cluster is still recovering.

    :param began: the monotonic start time.
    :param until: when the fault ends; once it has ended, the deadline for recovery.
    """

    fault: Fault
    began: float
    until: float
    ended: bool = False


class Nemesis:
    """Schedules the faults of one campaign.

    :param context: the cluster and the state shared with faults.
    :param kinds: the fault classes to choose from, by name.
    :param seed: determines the sequence of faults.
    :param clock: returns monotonic time in seconds.
    """

    def __init__(
        self,
        context: FaultContext,
        kinds: Mapping[str, type[Fault]],
        seed: int,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self.context = context
        self.counts = dict.fromkeys(kinds, 0)
        """The number of injections of each kind."""
        self.excused: list[tuple[float, float]] = []
        """The monotonic time spans in which clients may see errors."""
        self.delayed: list[tuple[float, float]] = []
        """The monotonic time spans in which replies may be late."""
        self.slowest_recovery = 0.0
        """The longest recovery from a fault, in seconds."""
        self.concurrent_max = 0
        """The highest number of simultaneous faults."""
        self.exit_count = 0
        """The number of times that a role exited by itself."""
        self._kinds = dict(kinds)
        self._clock = clock
        self._seed = seed
        self._weighted_names = [name for name, kind in self._kinds.items() for _ in range(kind.weight)]
        self._drawn = 0
        self._active: list[_ActiveFault] = []
        self._next = clock()
        self._down: dict[str, float] = {}
        self._unclaimed_exits: dict[str, float] = {}
        """The exit time of each process that exited because of a fault that was already over, by process name.

        Client errors around such an exit don't count as violations.
        """

    @property
    def is_idle(self) -> bool:
        """Whether no fault is active and no role is down."""
        return not self._active and not self._down

    @property
    def has_violation(self) -> bool:
        """Whether a violation was found, so that the campaign can stop."""
        return bool(self.context.violations)

    def step(self, *, more: bool) -> None:
        """Begin and end faults that are due.

        :param more: whether new faults may begin. If not, the active ones are ended.
        """
        self._supervise()
        for active in self._active[:]:
            self._advance(active, end_now=not more)
        if more and self._clock() >= self._next:
            self._draw()

    # Faults

    def _draw(self) -> None:
        """Draw the next fault, and begin it if that is possible."""
        rng = Random(f"{self._seed}:{self._drawn}")
        name = rng.choice(self._weighted_names)
        kind = self._kinds[name]
        if kind.is_exclusive and not self.is_idle:
            return  # the next call draws the same fault, so nothing else begins before it
        if any(active.fault.is_exclusive for active in self._active):
            return
        self._drawn += 1
        self._next = self._clock() + rng.uniform(*FAULT_PAUSE_SECONDS)
        claimed = {role.name for active in self._active for role in active.fault.claims}
        free = [role for role in self.context.board.roles if role.name not in claimed | set(self._down)]
        servers = self.context.board.servers
        unavailable = sum(server not in free for server in servers)
        claims = kind.pick(self.context, rng, free, max(0, (len(servers) - 1) // 2 - unavailable))
        if claims is None:
            return
        fault = kind(self.context, rng, claims)
        now = self._clock()
        active = _ActiveFault(fault, now, now + rng.uniform(*kind.seconds))
        self._active.append(active)
        self.counts[name] += 1
        self.concurrent_max = max(self.concurrent_max, len(self._active))
        fault.begin()
        self.context.log_event(f"{fault}, for {active.until - active.began:.1f} s")

    def _advance(self, active: _ActiveFault, *, end_now: bool) -> None:
        """End a fault whose time is up, or check whether the cluster has recovered from it."""
        now = self._clock()
        fault = active.fault
        if not active.ended:
            if end_now or now >= active.until:
                fault.end()
                active.ended = True
                active.until = self._clock() + RECOVERY_TIMEOUT_SECONDS
            return
        if fault.has_recovered():
            self.slowest_recovery = max(
                self.slowest_recovery, RECOVERY_TIMEOUT_SECONDS - (active.until - now)
            )
        elif now > active.until:
            statuses = "; ".join(f"{role.name}: {role.get('/readyz')[1].strip()}" for role in fault.claims)
            self.context.violations.append(
                f"no recovery from {fault} within {RECOVERY_TIMEOUT_SECONDS:g} s: {statuses}"
            )
        else:
            return
        self._active.remove(active)
        span = active.began, self._clock() + AFTERMATH_SECONDS
        if fault.excuses_errors:
            self.excused.append(span)
        if fault.excuses_delays:
            self.delayed.append(span)

    # Supervision

    def _supervise(self) -> None:
        """Restart roles that have exited. An exit is a violation unless a fault explains it."""
        for role in self.context.board.roles:
            if role.name in self.context.held:
                continue
            if role.name in self._down:
                self._restart(role)
            elif not role.alive:
                self._on_exit(role)

    def _on_exit(self, role: RoleProcess) -> None:
        lines = role.log.read_text(errors="replace").splitlines()
        last = lines[-1] if lines else ""
        status = role.running.returncode
        allowed = self.context.allowed_exits.get(role.name)
        self.context.log_event(f"{role.name} exited with status {status}: {last}")
        self.exit_count += 1
        if allowed is None or status != 1 or not allowed.search(last):
            self.context.violations.append(f"{role.name} exited unexpectedly with status {status}: {last}")
        elif not any(role in active.fault.claims for active in self._active):
            self._unclaimed_exits[role.name] = self._clock()
        self._down[role.name] = self._clock() + RESTART_DELAY_SECONDS

    def _restart(self, role: RoleProcess) -> None:
        if role.alive:
            if role.get("/readyz")[0] == http.client.OK:
                del self._down[role.name]
                if role.name in self._unclaimed_exits:
                    began = self._unclaimed_exits.pop(role.name)
                    self.excused.append((began - AFTERMATH_SECONDS, self._clock() + AFTERMATH_SECONDS))
            return
        if self._clock() >= self._down[role.name]:
            role.start()
            self._down[role.name] = self._clock() + RESTART_DELAY_SECONDS
