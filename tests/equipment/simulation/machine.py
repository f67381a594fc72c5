"""A simulated machine whose process can crash, pause and restart, and whose disk can be slow or stall."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable
from random import Random
from typing import Any, Final, Self

from tests.equipment.simulation.disk import SimulatedFiles
from tests.equipment.simulation.fault_scheduler import FaultTarget

SYNC_SECONDS: Final = 0.004

ROUND_TRIPS_SECONDS: Final = (0.0, 0.0, 0.0, 0.0, 0.1, 0.3, 0.5)
"""The possible network round-trip times between servers. Each simulation run picks one at random.

The delay is not a fault: it stays in effect while the run checks that the cluster recovers.
"""

CLOSE_DELAY_MAX_SECONDS: Final = 0.003
"""The longest delay until a peer notices a closed connection."""


class Machine(ABC):
    """A simulated machine with one process.

    :param number: its address in the simulated network.
    """

    def __init__(self, cluster: FaultTarget, number: int, rng: Random) -> None:
        self.number: Final = number
        self.is_running = False
        self.paused_until = self.stalled_until = 0.0
        self.sync_seconds = SYNC_SECONDS
        self._deferred: list[Callable[[], object]] = []
        """Callbacks deferred until the pause ends."""
        self._cluster = cluster
        self._rng = rng
        self.incarnation = 0
        """Increases whenever the simulated process starts or ends, to tell one run of it from the next."""
        self.disk_idle_at = 0.0
        """The time at which the disk will have finished all queued work."""

    def start(self) -> None:
        """Start the process unless it is running."""
        if not self.is_running:
            self.incarnation += 1
            self.is_running = True
            self._begin()

    def crash(self, *, power: bool) -> None:
        """Kill the process.

        :param power: whether the machine also loses power, and with it all unsynced data.
        """
        self.is_running = False
        self.incarnation += 1
        self._ended()
        if power:
            self._lose_power()

    @abstractmethod
    def _begin(self) -> None:
        """Start the process from the data on its disk."""

    @abstractmethod
    def _ended(self) -> None:
        """A hook for subclasses, called when the simulated process has ended."""

    @abstractmethod
    def _lose_power(self) -> None:
        """Drop unsynced data from the disk."""

    def later(self, delay: float, action: Callable[..., object], *arguments: Any) -> None:
        """Schedule a callback in this process. A pause defers it, and a crash cancels it."""
        incarnation, time = self.incarnation, self._cluster.time

        def run() -> None:
            if incarnation == self.incarnation:
                if time.now < self.paused_until:
                    self._deferred.append(run)
                else:
                    action(*arguments)

        time.after(delay, run)

    def pause(self, seconds: float) -> None:
        """Suspend the process for some seconds."""
        self.paused_until = self._cluster.time.now + seconds
        self._cluster.time.after(seconds, self._resume)

    def _resume(self) -> None:
        if self._cluster.time.now >= self.paused_until:
            deferred, self._deferred = self._deferred, []
            for run in deferred:
                run()

    def after_disk(self, action: Callable[..., object], *arguments: Any) -> None:
        """Schedule a callback for when the disk has finished its work. Callbacks run in order."""
        now = self._cluster.time.now
        begin = max(now, self.stalled_until, self.disk_idle_at)
        self.disk_idle_at = begin + self.sync_seconds * self._rng.uniform(0.2, 1)
        self.later(self.disk_idle_at - now, action, *arguments)

    def repair(self) -> None:
        """End any pause, disk stall or disk slowdown on this machine, and start its process if it is not running."""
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
                if peer is not self and peer.is_running:
                    peer.later(
                        CLOSE_DELAY_MAX_SECONDS * (is_up + self._rng.random()), peer.link_changed, self, is_up
                    )
