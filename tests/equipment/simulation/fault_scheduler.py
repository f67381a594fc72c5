"""Schedules fault injections at random times, and undoes each of them later.

A fault kind such as "crash" is implemented by the method of that name with a leading underscore.
"""

from collections.abc import Callable
from random import Random
from typing import Protocol

from tests.equipment.simulation.time import SimulatedTime


class RunOptions(Protocol):
    """The options of a run, derived from its seed or given on the command line.

    An implementation is an attrs class whose ``str`` summarizes the options.
    """

    @property
    def servers(self) -> int:
        """The number of servers."""

    @property
    def clients(self) -> int:
        """The number of clients."""

    @property
    def seconds(self) -> float:
        """How long faults are injected, in simulated seconds."""

    @property
    def faults(self) -> tuple[tuple[str, float], ...]:
        """The fault kinds, each with the mean seconds between two injections."""

    @property
    def skip(self) -> frozenset[int]:
        """The sequence numbers of injections to leave out, counted from 1."""


class FaultTarget(Protocol):
    """The simulated cluster, as the fault scheduler sees it."""

    @property
    def options(self) -> RunOptions: ...

    @property
    def time(self) -> SimulatedTime: ...

    def step(self, who: str, what: str, /) -> None:
        """Record a step for the failure report."""

    def count_event(self, what: str) -> None:
        """Count one occurrence of an event."""


class FaultScheduler:
    """Injects faults into a simulated cluster at random times. Subclasses implement the faults.

    :param cluster: the cluster to inject faults into.
    :param timing_rng: the random generator for the times of injections.
    :param rng_for: returns the random generator for an injection, given its sequence number.
    """

    _cluster: FaultTarget

    def __init__(self, cluster: FaultTarget, timing_rng: Random, rng_for: Callable[[int], Random]) -> None:
        self._cluster = cluster
        self._timing_rng = timing_rng
        self._rng_for = rng_for
        self._rng = timing_rng
        """The random generator for the choices of the fault being injected, such as its target and duration."""
        self._is_stopped = False
        self.injections = 0
        """The number of faults scheduled for injection so far, including those that the ``skip`` option left out."""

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

        self._cluster.time.after(self._timing_rng.expovariate(1 / mean), inject)

    def _inject(self, kind: str) -> None:
        self.injections += 1
        cluster, number = self._cluster, self.injections
        if number not in cluster.options.skip:
            self._rng = self._rng_for(number)
            cluster.step(f"fault {number}", kind)
            getattr(self, f"_{kind}")()
            cluster.count_event(kind)

    def _undo_later(self, action: Callable[[], object], longest: float | None = None) -> None:
        """Undo a fault after a random delay, unless :meth:`stop` is called first.

        :param longest: the maximum delay in seconds, or None to pick one at random.
        """

        def end() -> None:
            if not self._is_stopped:
                action()

        most = self._rng.choice((0.05, 0.4, 1.0, 2.0)) if longest is None else longest
        self._cluster.time.after(most * self._rng.random(), end)
