"""The base class of all tiers' runs: time, faults, counts of events, the last steps, and a hash of everything."""

import hashlib
from abc import ABC, abstractmethod
from collections import Counter

from bulletin.simulation.faults import Strikes
from bulletin.simulation.steps import Steps
from bulletin.simulation.time import SimulatedTime
from bulletin.simulation.violation import Violation


class Run(ABC):
    """One run of a tier.

    :param trace: whether to keep a hash of all events, to compare two runs.
    """

    faults: Strikes

    def __init__(self, *, trace: bool) -> None:
        self.time = SimulatedTime()
        self.counts: Counter[str] = Counter()
        self.steps = Steps()
        self._digest = hashlib.sha256() if trace else None

    @property
    def strikes(self) -> int:
        """Number of strikes so far, including those that were left out."""
        return self.faults.strikes

    @property
    def trace(self) -> str:
        """The hash of all events, if the run was made with ``trace``."""
        assert self._digest is not None, "no trace was kept"
        return self._digest.hexdigest()

    @property
    def last_steps(self) -> list[str]:
        """The last steps, in words."""
        return self.steps.in_words()

    def step(self, who: str, *what: object) -> None:
        """Add a step, for the report of a failure."""
        self.steps.add(self.time.now, who, *what)

    def note(self, what: str, times: int = 1) -> None:
        """Count an event that should happen in a campaign."""
        self.counts[what] += times

    def run(self) -> None:
        """Run to the end.

        :raises Violation: a promise is broken.
        """
        try:
            self._run()
        except Violation:
            raise
        except AssertionError as error:
            raise Violation.of(error) from error

    @abstractmethod
    def _run(self) -> None:
        """The phases of the run.  For a broken promise, they may raise an assertion that begins with its name."""
