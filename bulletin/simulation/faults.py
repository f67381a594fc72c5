"""Schedules fault injections at random times, and undoes each of them later.

A fault kind such as "crash" is implemented by the method of that name with a leading underscore.
"""

from collections.abc import Callable
from random import Random
from typing import Protocol

from bulletin.simulation.tier import Options
from bulletin.simulation.time import SimulatedTime


class FaultTarget(Protocol):
    """The simulated cluster, as the fault scheduler sees it."""

    @property
    def options(self) -> Options: ...

    @property
    def time(self) -> SimulatedTime: ...

    def step(self, who: str, what: str, /) -> None:
        """Record a step for the failure report."""

    def count_event(self, what: str) -> None:
        """Count one occurrence of an event."""


class FaultScheduler:
    """The base class of all tiers' fault injectors.

    :param world: the cluster to inject faults into.
    :param timing_rng: the random generator for the times of injections.
    :param rng_for: returns the random generator for an injection, given its sequence number.
    """

    _world: FaultTarget

    def __init__(self, world: FaultTarget, timing_rng: Random, rng_for: Callable[[int], Random]) -> None:
        self._world = world
        self._timing_rng = timing_rng
        self._rng_for = rng_for
        self._rng = timing_rng
        """The random generator for the current injection."""
        self._is_stopped = False
        self.injections = 0
        """The number of injections so far, including skipped ones."""

    def stop(self) -> None:
        """Stop injecting and undoing faults. The caller must repair what is still broken."""
        self._is_stopped = True

    def _schedule(self, kind: str, mean: float) -> None:
        """Inject one kind of fault repeatedly.

        :param mean: the mean seconds between two injections.
        """

        def inject() -> None:
            if not self._is_stopped:
                self._inject(kind)
                self._schedule(kind, mean)

        self._world.time.after(self._timing_rng.expovariate(1 / mean), inject)

    def _inject(self, kind: str) -> None:
        self.injections += 1
        world, number = self._world, self.injections
        if number not in world.options.skip:
            self._rng = self._rng_for(number)
            world.step(f"fault {number}", kind)
            getattr(self, f"_{kind}")()
            world.count_event(kind)

    def _undo_later(self, action: Callable[[], object], longest: float | None = None) -> None:
        """Undo a fault after a random delay, unless :meth:`stop` is called first.

        :param longest: the maximum delay in seconds, or None to pick one at random.
        """

        def end() -> None:
            if not self._is_stopped:
                action()

        most = self._rng.choice((0.05, 0.4, 1.0, 2.0)) if longest is None else longest
        self._world.time.after(most * self._rng.random(), end)
