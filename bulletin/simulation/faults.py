"""The base class of all tiers' faults, which strike at random moments, and end some time later.

For each kind of fault, there is a method with its name after an underscore.
"""

from collections.abc import Callable
from random import Random
from typing import Protocol

from bulletin.simulation.tier import Options
from bulletin.simulation.time import SimulatedTime


class Struck(Protocol):
    """The world that faults strike."""

    @property
    def options(self) -> Options:
        """The kinds of faults, and the strikes that are left out."""

    @property
    def time(self) -> SimulatedTime:
        """Its time."""

    def step(self, who: str, what: str, /) -> None:
        """Add a step, for the report of a failure."""

    def note(self, what: str) -> None:
        """Count an event that should happen in a campaign."""


class Strikes:
    """The faults of one run.

    :param world: the one that they strike.
    :param when: the random numbers for the moments of strikes.
    :param of_strike: returns the random numbers for a strike, by its running number.
    """

    _world: Struck

    def __init__(self, world: Struck, when: Random, of_strike: Callable[[int], Random]) -> None:
        self._world = world
        self._when = when
        self._of_strike = of_strike
        self._rng = when
        """The random numbers for the present strike."""
        self._over = False
        self.strikes = 0
        """Number of strikes so far, including those that were left out."""

    def stop(self) -> None:
        """End all strikes.  The caller has to undo what they did."""
        self._over = True

    def _schedule(self, kind: str, mean: float) -> None:
        """Have a kind of fault strike again and again.

        :param mean: seconds between two strikes.
        """

        def strike() -> None:
            if not self._over:
                self._strike(kind)
                self._schedule(kind, mean)

        self._world.time.after(self._when.expovariate(1 / mean), strike)

    def _strike(self, kind: str) -> None:
        self.strikes += 1
        world, number = self._world, self.strikes
        if number not in world.options.skip:
            self._rng = self._of_strike(number)
            world.step(f"strike {number}", kind)
            getattr(self, f"_{kind}")()
            world.note(kind)

    def _ending(self, action: Callable[[], object], longest: float | None = None) -> None:
        """Undo a fault some time later, unless :meth:`stop` is called before.

        :param longest: seconds; None: drawn, too.
        """

        def end() -> None:
            if not self._over:
                action()

        most = self._rng.choice((0.05, 0.4, 1.0, 2.0)) if longest is None else longest
        self._world.time.after(most * self._rng.random(), end)
