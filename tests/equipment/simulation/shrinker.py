"""Shrinks a failing run to a smaller one that violates the same invariant.

The search is greedy, and starts with what helps debugging most: fewer fault kinds, fewer servers and clients,
less time, and then fewer injections, by halves first. Every change also alters all later random decisions, so
a candidate that passes says nothing about the bug.
"""

from collections.abc import Callable, Iterator
from typing import Any, Final

import attrs

from tests.equipment.simulation.campaign import RunResult, run_seed
from tests.equipment.simulation.fault_scheduler import RunOptions
from tests.equipment.simulation.tiers import Tier

SECONDS_MIN: Final = 0.2


@attrs.define
class Shrinker:
    """Shrinks one failing run.

    :param tier: the tier of the run.
    :param smallest: the smallest failing outcome so far.
    :param should_stop: returns whether to stop trying.
    """

    tier: Tier
    smallest: RunResult
    should_stop: Callable[[], bool]
    tried: int = 0

    def shrink(self) -> RunResult:
        """Return the smallest run found that violates the same invariant."""
        assert self.smallest.failure is not None
        while any(self._try_candidates(candidates) for candidates in (self._smaller, self._fewer_injections)):
            pass
        return self.smallest

    def _try_candidates(self, candidates: Callable[[], Iterator[RunOptions]]) -> bool:
        """Rerun the simulation with each candidate set of options, until one reproduces the original failure.

        Store that run as the smallest so far, and return whether one was found.
        """
        for options in candidates():
            if self.should_stop():
                return False
            self.tried += 1
            outcome = run_seed(self.tier, self.smallest.seed, options)
            assert self.smallest.failure is not None
            if outcome.failure is not None and outcome.failure.name == self.smallest.failure.name:
                self.smallest = outcome
                return True
        return False

    def _smaller(self) -> Iterator[RunOptions]:
        options: Any = self.smallest.options
        for number in range(len(options.faults)):
            yield attrs.evolve(options, faults=options.faults[:number] + options.faults[number + 1 :])
        if options.clients > 1:
            yield attrs.evolve(options, clients=1)
            yield attrs.evolve(options, clients=options.clients - 1)
        if options.servers > 1:
            yield attrs.evolve(options, servers=options.servers - 1)
        if options.seconds > SECONDS_MIN:
            yield attrs.evolve(options, seconds=round(options.seconds / 2, 2))
            yield attrs.evolve(options, seconds=round(options.seconds * 0.9, 2))

    def _fewer_injections(self) -> Iterator[RunOptions]:
        options: Any = self.smallest.options
        remaining = [
            number for number in range(1, self.smallest.injections + 1) if number not in options.skip
        ]
        size = len(remaining)
        while size:
            for begin in range(0, len(remaining), size):
                yield attrs.evolve(options, skip=options.skip | frozenset(remaining[begin : begin + size]))
            size //= 2
