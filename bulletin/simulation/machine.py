"""A simulated machine whose process can crash, pause and restart, and whose disk can be slow or stall."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from random import Random
from typing import Any, Final, Self

from bulletin.simulation.disk import SimulatedFiles
from bulletin.simulation.faults import FaultTarget
from bulletin.simulation.network_faults import NetworkFaults, both_ways

SYNC_SECONDS: Final = 0.004

ROUND_TRIPS_SECONDS: Final = (0.0, 0.0, 0.0, 0.0, 0.1, 0.3, 0.5)
"""Round-trip times between servers. Each run picks one, which also applies during its liveness checks."""

CLOSE_DELAY_MAX_SECONDS: Final = 0.003
"""The longest delay until a peer notices a closed connection."""


class Machine(ABC):
    """A simulated machine with one process.

    :param number: its address in the simulated network.
    """

    def __init__(self, world: FaultTarget, number: int, rng: Random) -> None:
        self.number: Final = number
        self.runs = False
        self.paused_until = self.stalled_until = 0.0
        self.sync_seconds = SYNC_SECONDS
        self._deferred: list[Callable[[], object]] = []
        """Callbacks deferred until the pause ends."""
        self._world = world
        self._rng = rng
        self.incarnation = 0
        """A counter that increases whenever the process starts or ends."""
        self.disk_idle_at = 0.0
        """The time at which the disk will have finished all queued work."""

    def start(self) -> None:
        """Start the process unless it is running."""
        if not self.runs:
            self.incarnation += 1
            self.runs = True
            self._begin()

    def crash(self, *, power: bool) -> None:
        """Kill the process.

        :param power: whether the machine also loses power, and with it all unsynced data.
        """
        self.runs = False
        self.incarnation += 1
        self._ended()
        if power:
            self._lose_power()

    @abstractmethod
    def _begin(self) -> None:
        """Start the process from the data on its disk."""

    @abstractmethod
    def _ended(self) -> None:
        """React to the end of the process."""

    @abstractmethod
    def _lose_power(self) -> None:
        """Drop unsynced data from the disk."""

    def later(self, delay: float, action: Callable[..., object], *arguments: Any) -> None:
        """Schedule a callback in this process. A pause defers it, and a crash cancels it."""
        incarnation, time = self.incarnation, self._world.time

        def run() -> None:
            if incarnation == self.incarnation:
                if time.now < self.paused_until:
                    self._deferred.append(run)
                else:
                    action(*arguments)

        time.after(delay, run)

    def pause(self, seconds: float) -> None:
        """Suspend the process for some seconds."""
        self.paused_until = self._world.time.now + seconds
        self._world.time.after(seconds, self._resume)

    def _resume(self) -> None:
        if self._world.time.now >= self.paused_until:
            deferred, self._deferred = self._deferred, []
            for run in deferred:
                run()

    def after_disk(self, action: Callable[..., object], *arguments: Any) -> None:
        """Schedule a callback for when the disk has finished its work. Callbacks run in order."""
        now = self._world.time.now
        begin = max(now, self.stalled_until, self.disk_idle_at)
        self.disk_idle_at = begin + self.sync_seconds * self._rng.uniform(0.2, 1)
        self.later(self.disk_idle_at - now, action, *arguments)

    def repair(self) -> None:
        """Clear all faults of this machine, and start its process."""
        self.paused_until = self.stalled_until = 0.0
        self.sync_seconds = SYNC_SECONDS
        self._resume()
        self.start()


class ServerMachine(Machine):
    """A machine that runs a server, with a log and connections to its peers."""

    @property
    @abstractmethod
    def log_files(self) -> SimulatedFiles:
        """The files that hold the server's log."""

    @abstractmethod
    def link_changed(self, peer: Self, is_up: bool) -> None:
        """Tell the server that its connection to a peer has opened or closed."""

    def _notify_peers(self, peers: Iterable[Self], *, is_up: bool) -> None:
        if is_up or self._rng.random() < 0.7:  # a machine that loses power closes no connection
            for peer in peers:
                if peer is not self and peer.runs:
                    peer.later(
                        CLOSE_DELAY_MAX_SECONDS * (is_up + self._rng.random()), peer.link_changed, self, is_up
                    )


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
        """Partition the leader, which keeps accepting requests until it notices."""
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
        self._victim().stalled_until = self._world.time.now + self._rng.uniform(0.1, 3)

    def _pause(self) -> None:
        self._victim().pause(self._rng.uniform(0.1, 3))

    def _long_pause(self) -> None:
        self._victim().pause(self._rng.uniform(3, 15))

    def _flap(self) -> None:
        """Close a server's connection to a peer, and reopen it shortly after."""
        server, peer = self._rng.choice(self.machines()), self._victim()
        if server.runs and server is not peer:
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
