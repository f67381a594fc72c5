"""Machine faults that the simulations share: crashes, pauses, and slow, stalled or corrupt disks."""

from abc import abstractmethod
from collections.abc import Sequence
from functools import partial
from typing import Final

from tests.equipment.simulation.machine import Machine, ServerMachine
from tests.equipment.simulation.network_faults import NetworkFaults, both_ways


class MachineFaults(NetworkFaults[int]):
    """Injects faults into machines and into the network between them."""

    KINDS: Final = (
        *(
            "crash",
            "crash_all",
            "split",
            "isolate",
            "one_way",
            "lone_leader",
            "loss",
            "duplication",
            "straggling",
        ),
        *("slow_network", "slow_disk", "stalled_disk", "pause", "long_pause", "flap", "bad_sector"),
    )

    _bad_sectors = 0

    @abstractmethod
    def machines(self) -> Sequence[ServerMachine]:
        """Return the machines that may fail."""

    @abstractmethod
    def leader(self) -> ServerMachine | None:
        """Return the current leader, if any."""

    def _all_nodes(self) -> list[int]:
        return [machine.number for machine in self.machines()]

    def _victim(self) -> ServerMachine:
        """Choose a machine for a fault, the leader more often than others."""
        leader = self.leader() if self._rng.random() < 0.3 else None
        return leader or self._rng.choice(self.machines())

    def _crash(self) -> None:
        self._fail(self._victim())

    def _fail(self, victim: Machine) -> None:
        victim.crash(power=self._rng.random() < 0.5)
        self._undo_later(victim.start, self._rng.choice((0.0, None)))

    def _crash_all(self) -> None:
        for victim in self.machines():
            victim.crash(power=True)
            self._undo_later(victim.start, 0.5)

    def _lone_leader(self) -> None:
        """Cut the leader off from its peers. It keeps accepting requests until it notices."""
        leader = self.leader()
        if leader is not None:
            self._cut_off(leader)

    def _cut_off(self, machine: Machine) -> None:
        self._cut_links(both_ways([machine.number], self._others(machine.number)))

    def _slow_disk(self) -> None:
        victim = self._victim()
        self._undo_later(partial(setattr, victim, "sync_seconds", victim.sync_seconds))
        victim.sync_seconds = self._rng.choice((0.03, 0.2))

    def _stalled_disk(self) -> None:
        self._victim().stalled_until = self._cluster.time.now + self._rng.uniform(0.1, 3)

    def _pause(self) -> None:
        self._victim().pause(self._rng.uniform(0.1, 3))

    def _long_pause(self) -> None:
        self._victim().pause(self._rng.uniform(3, 15))

    def _flap(self) -> None:
        """Close a server's connection to a peer, and reopen it shortly after."""
        server, peer = self._rng.choice(self.machines()), self._victim()
        if server.is_running and server is not peer:
            server.later(0, server.link_changed, peer, False)
            server.later(0.2 * self._rng.random(), server.link_changed, peer, True)

    def _bad_sector(self) -> None:
        """Corrupt a log sector while the server runs, after it crashes, or after a cluster-wide power loss."""
        victim, rng = self._victim(), self._rng
        if self._bad_sectors and rng.random() > 0.1:  # otherwise, few runs would keep a quorum
            return
        self._bad_sectors += 1
        rng.choice((lambda: None, partial(self._fail, victim), self._crash_all))()
        victim.log_files.corrupt_sector(rng)
