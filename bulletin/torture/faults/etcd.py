"""Faults of etcd, for boards whose log it has."""

from math import inf
from random import Random
from time import monotonic
from typing import ClassVar, Final

from bulletin.simulation.network_faults import both_ways
from bulletin.torture.cluster import RoleProcess
from bulletin.torture.etcd import EtcdMember
from bulletin.torture.faults.fault import READY, Fault, Scene
from bulletin.torture.faults.links import Cut
from bulletin.torture.faults.probe import WITHOUT_MAJORITY, Probe
from bulletin.torture.faults.processes import Kill, Pause

LEADER_SHARE: Final = 0.5
"""The share of kills that choose the leader on purpose."""

REST_SECONDS: Final = 3.0
"""Pause between two faults of members: a request may have to wait for one new leader of etcd, but not for two."""


def whole_members(scene: Scene, free: list[RoleProcess]) -> list[EtcdMember]:
    """The members of etcd, if all are ready; else none, since a further fault could break a majority."""
    members = [each for each in scene.board.log_members if isinstance(each, EtcdMember)]
    return members if all(each in free and each.get("/readyz")[0] == READY for each in members) else []


class _Member(Fault):
    """A fault of one member.  It claims all members, so that no other fault breaks one meanwhile."""

    etcd = True
    servers_min = 1
    way: ClassVar[type[Fault]]
    leader_share: ClassVar[float]

    def __init__(self, scene: Scene, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(scene, rng, claims)
        leader = next((each for each in claims if isinstance(each, EtcdMember) and each.leads()), claims[0])
        victim = leader if rng.random() < self.leader_share else rng.choice(claims)
        self.detail = f"{victim.name}, which leads" if victim is leader else victim.name
        self._way = self.way(scene, rng, (victim,))
        self._ended_at = inf

    @classmethod
    def pick(
        cls, scene: Scene, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        """All of them."""
        del rng, budget
        return tuple(whole_members(scene, free)) or None

    def begin(self) -> None:
        """Begin the member's fault."""
        self._way.begin()

    def end(self) -> None:
        """End the member's fault."""
        self._way.end()
        self._ended_at = monotonic()

    def over(self) -> bool:
        """Whether all is well, and has been for a while."""
        return monotonic() - self._ended_at >= REST_SECONDS and super().over()

    def __str__(self) -> str:
        return f"{self.kind} {self.detail}"


class KillMember(_Member):
    """A member is killed."""

    kind = "etcd-kill"
    way = Kill
    leader_share = LEADER_SHARE


class PauseLeader(_Member):
    """The leader stands still."""

    kind = "etcd-pause"
    way = Pause
    leader_share = 1.0


class CutOff(Cut):
    """A server does not reach some of etcd's members, or none."""

    kind = "etcd-cut"
    etcd = True

    def __init__(self, scene: Scene, rng: Random, claims: tuple[RoleProcess, ...]) -> None:
        super().__init__(scene, rng, claims)
        members = [member.name for member in scene.board.log_members]
        cut = rng.sample(members, rng.randint(1, len(members)))
        self.detail = f"from {' '.join(cut)}"
        self.links = both_ways(self.victims, cut)


class Outage(Kill):
    """A majority of members is killed: writes must be refused in time, and local reads must go on."""

    kind = "etcd-outage"
    etcd = True
    alone = True
    weight = 1
    excuses = True
    seconds = (0.0, 3.0)
    servers_min = 1

    @classmethod
    def pick(
        cls, scene: Scene, rng: Random, free: list[RoleProcess], budget: int
    ) -> tuple[RoleProcess, ...] | None:
        """A majority of the members."""
        del budget
        members = whole_members(scene, free)
        return tuple(rng.sample(members, len(members) // 2 + 1)) if members else None

    def begin(self) -> None:
        """Kill them, and check the board's answers."""
        super().begin()
        with Probe(self.scene) as probe:
            code = probe.write()
            if code not in WITHOUT_MAJORITY:
                self.scene.broken.append(f"a write without etcd came to {code or 'success'}")
            probe.read()
            self.detail = f"(a write came to {code})"
