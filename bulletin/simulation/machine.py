"""A machine whose process dies, stands still and starts again, and whose disk is slow or hangs; and the faults that do this to it."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from random import Random
from typing import Any, Final, Self

from bulletin.simulation.disk import SimulatedFiles
from bulletin.simulation.faults import Struck
from bulletin.simulation.network_faults import BadWeather, both_ways

SYNC_SECONDS: Final = 0.004

ROUND_TRIPS: Final = (0.0, 0.0, 0.0, 0.0, 0.1, 0.3, 0.5)
"""Round trip times between servers, in seconds.  Each run draws one, which also holds for its liveness checks."""

CLOSE_SECONDS: Final = 0.003
"""The longest delay until a peer notices a closed connection."""


class Machine(ABC):
    """A machine with one process.

    :param number: its address in the simulated network.
    """

    def __init__(self, world: Struck, number: int, rng: Random) -> None:
        self.number: Final = number
        self.runs = False
        self.paused_until = self.stalled_until = 0.0
        self.sync_seconds = SYNC_SECONDS
        self._held: list[Callable[[], object]] = []
        """Calls that wait for the end of the pause."""
        self._world = world
        self._rng = rng
        self.life = 0
        """Grows with each start and each end of the process."""
        self.disk_answers = 0.0
        """When the disk will have done all that it was asked so far."""

    def start(self) -> None:
        """Start the process, unless it runs."""
        if not self.runs:
            self.life += 1
            self.runs = True
            self._begin()

    def crash(self, *, power: bool) -> None:
        """Kill the process.

        :param power: whether the machine loses power, and so what was not synced.
        """
        self.runs = False
        self.life += 1
        self._ended()
        if power:
            self._lose_power()

    @abstractmethod
    def _begin(self) -> None:
        """The process starts with what the disk has."""

    @abstractmethod
    def _ended(self) -> None:
        """The process is gone."""

    @abstractmethod
    def _lose_power(self) -> None:
        """The disk loses what was not synced."""

    def later(self, delay: float, action: Callable[..., object], *arguments: Any) -> None:
        """Call a function in this process: after its pause, but not after its end."""
        life, time = self.life, self._world.time

        def run() -> None:
            if life == self.life:
                if time.now < self.paused_until:
                    self._held.append(run)
                else:
                    action(*arguments)

        time.after(delay, run)

    def pause(self, seconds: float) -> None:
        """Stop the process for some seconds."""
        self.paused_until = self._world.time.now + seconds
        self._world.time.after(seconds, self._go_on)

    def _go_on(self) -> None:
        if self._world.time.now >= self.paused_until:
            held, self._held = self._held, []
            for run in held:
                run()

    def from_disk(self, action: Callable[..., object], *arguments: Any) -> None:
        """Call a function when the disk has done its work, in order."""
        now = self._world.time.now
        begin = max(now, self.stalled_until, self.disk_answers)
        self.disk_answers = begin + self.sync_seconds * self._rng.uniform(0.2, 1)
        self.later(self.disk_answers - now, action, *arguments)

    def repair(self) -> None:
        """End all faults of this machine."""
        self.paused_until = self.stalled_until = 0.0
        self.sync_seconds = SYNC_SECONDS
        self._go_on()
        self.start()


class ServerMachine(Machine):
    """A machine with a server, which has a log and connections to its peers."""

    @property
    @abstractmethod
    def log_files(self) -> SimulatedFiles:
        """The files of its log."""

    @abstractmethod
    def link_changed(self, peer: Self, is_up: bool) -> None:
        """Tell the server that its connection to a peer has opened or closed."""

    def _notify_peers(self, peers: Iterable[Self], *, is_up: bool) -> None:
        if is_up or self._rng.random() < 0.7:  # a machine that loses power closes no connection
            for peer in peers:
                if peer is not self and peer.runs:
                    peer.later(CLOSE_SECONDS * (is_up + self._rng.random()), peer.link_changed, self, is_up)


class MachineFaults(BadWeather[int]):
    """Faults of machines and of the network between them."""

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
        """The machines that may fail."""

    @abstractmethod
    def leader(self) -> ServerMachine | None:
        """The leader, if there is one."""

    def _everybody(self) -> list[int]:
        return [machine.number for machine in self.machines()]

    def _victim(self) -> ServerMachine:
        """Choose a machine for a fault, the leader more often than others."""
        leader = self.leader() if self._rng.random() < 0.3 else None
        return leader or self._rng.choice(self.machines())

    def _crash(self) -> None:
        self._fail(self._victim())

    def _fail(self, victim: Machine) -> None:
        victim.crash(power=self._rng.random() < 0.5)
        self._ending(victim.start, self._rng.choice((0.0, None)))

    def _crash_all(self) -> None:
        for victim in self.machines():
            victim.crash(power=True)
            self._ending(victim.start, 0.5)

    def _lone_leader(self) -> None:
        """Cut off the leader, which accepts requests until it notices."""
        leader = self.leader()
        if leader is not None:
            self._cut_off(leader)

    def _cut_off(self, machine: Machine) -> None:
        self._cut_links(both_ways([machine.number], self._others(machine.number)))

    def _slow_disk(self) -> None:
        victim = self._victim()
        self._ending(partial(setattr, victim, "sync_seconds", victim.sync_seconds))
        victim.sync_seconds = self._rng.choice((0.03, 0.2))

    def _stalled_disk(self) -> None:
        self._victim().stalled_until = self._world.time.now + self._rng.uniform(0.1, 3)

    def _pause(self) -> None:
        self._victim().pause(self._rng.uniform(0.1, 3))

    def _long_pause(self) -> None:
        self._victim().pause(self._rng.uniform(3, 15))

    def _flap(self) -> None:
        """Close a server's connection to a running peer, and open it again."""
        server, peer = self._rng.choice(self.machines()), self._victim()
        if server.runs and server is not peer:
            server.later(0, server.link_changed, peer, False)
            server.later(0.2 * self._rng.random(), server.link_changed, peer, True)

    def _bad_sector(self) -> None:
        """Corrupt a sector of a log: while the server runs, after its crash, or after a power cut on all machines."""
        victim, rng = self._victim(), self._rng
        if self._bad_sectors and rng.random() > 0.1:  # else few runs would keep a quorum
            return
        self._bad_sectors += 1
        rng.choice((lambda: None, partial(self._fail, victim), self._crash_all))()
        victim.log_files.corrupt_sector(rng)
