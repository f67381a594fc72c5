"""Faults for clusters whose log is stored in etcd."""

from math import inf
from random import Random
from time import monotonic
from typing import ClassVar, Final

from tests.equipment.simulation.network_faults import both_ways
from tests.equipment.torture.cluster import RoleProcess
from tests.equipment.torture.etcd import EtcdMember
from tests.equipment.torture.faults.base import READY, Fault, FaultContext
from tests.equipment.torture.faults.partitions import Cut
from tests.equipment.torture.faults.probe import NO_QUORUM_CODES, Probe
from tests.equipment.torture.faults.processes import Kill, Pause

LEADER_SHARE: Final = 0.5
"""The share of kills that deliberately target etcd's leader."""

COOLDOWN_SECONDS: Final = 3.0
"""The pause between two member faults. A request may have to wait for one etcd election, but not for two."""


def healthy_members(context: FaultContext, free: list[RoleProcess]) -> list[EtcdMember]:
    """Return the etcd members if all of them are ready and free of faults, and otherwise an empty list.

    If one member is already unhealthy, injecting another fault could cost etcd its quorum.
    """
    members = [each for each in context.board.log_members if isinstance(each, EtcdMember)]
    return members if all(each in free and each.get("/readyz")[0] == READY for each in members) else []


class _MemberFault(Fault):
    """A fault that breaks one etcd member.

    It reserves all members while it lasts, which prevents other faults from breaking a second member.
    """

    etcd = True
    servers_min = 1
    fault_class: ClassVar[type[Fault]]
    leader_share: ClassVar[float]

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        leader = next(
            (each for each in claims if isinstance(each, EtcdMember) and each.is_leader()), claims[0]
        )
        victim = leader if rng.random() < self.leader_share else rng.choice(claims)
        self.detail = f"{victim.name} (leader)" if victim is leader else victim.name
        self._inner = self.fault_class(context, rng, (victim,))
        self._ended_at = inf

    @classmethod
    def pick(
        cls, context: FaultContext, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        del rng, budget
        return tuple(healthy_members(context, free)) or None

    def begin(self) -> None:
        self._inner.begin()

    def end(self) -> None:
        self._inner.end()
        self._ended_at = monotonic()

    def has_recovered(self) -> bool:
        """Return whether all members are ready and ``COOLDOWN_SECONDS`` have passed since the fault ended."""
        return monotonic() - self._ended_at >= COOLDOWN_SECONDS and super().has_recovered()

    def __str__(self) -> str:
        return f"{self.kind} {self.detail}"


class KillMember(_MemberFault):
    """Kills one etcd member."""

    kind = "etcd-kill"
    fault_class = Kill
    leader_share = LEADER_SHARE


class PauseLeader(_MemberFault):
    """Pauses etcd's leader."""

    kind = "etcd-pause"
    fault_class = Pause
    leader_share = 1.0


class CutOff(Cut):
    """Cuts a server off from some or all etcd members."""

    kind = "etcd-cut"
    etcd = True

    def __init__(self, context: FaultContext, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(context, rng, claims)
        members = [member.name for member in context.board.log_members]
        cut = rng.sample(members, rng.randint(1, len(members)))
        self.detail = f"from {' '.join(cut)}"
        self.links = both_ways(self.victims, cut)


class Outage(Kill):
    """Kills a majority of etcd members. Writes must be refused in time, and local reads must still work."""

    kind = "etcd-outage"
    etcd = True
    is_exclusive = True
    weight = 1
    excuses_errors = True
    seconds = (0.0, 3.0)
    servers_min = 1

    @classmethod
    def pick(
        cls, context: FaultContext, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        del budget
        members = healthy_members(context, free)
        return tuple(rng.sample(members, len(members) // 2 + 1)) if members else None

    def begin(self) -> None:
        """Kill the members and check the cluster's replies."""
        super().begin()
        with Probe(self.context) as probe:
            code = probe.write()
            if code not in NO_QUORUM_CODES:
                self.context.violations.append(f"a write without etcd returned {code or 'success'}")
            probe.read()
            self.detail = f"(a write returned {code})"
