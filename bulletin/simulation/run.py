"""The base class of a simulation run, which holds its time, event counts, recent steps and trace hash."""

import hashlib
from abc import ABC, abstractmethod
from collections import Counter

from bulletin.simulation.fault_scheduler import FaultScheduler
from bulletin.simulation.recent_steps import Steps
from bulletin.simulation.time import SimulatedTime
from bulletin.simulation.violation import Violation


class Run(ABC):
    """One run of a tier.

    :param trace: whether to hash all events, so that two runs can be compared.
    """

    faults: FaultScheduler

    def __init__(self, *, trace: bool) -> None:
        self.time = SimulatedTime()
        self.counts: Counter[str] = Counter()
        self.steps = Steps()
        self._digest = hashlib.sha256() if trace else None

    @property
    def injections(self) -> int:
        """The number of fault injections so far, including skipped ones."""
        return self.faults.injections

    @property
    def trace(self) -> str:
        """The hash of all events. The run must have been created with ``trace``."""
        assert self._digest is not None, "no trace was kept"
        return self._digest.hexdigest()

    @property
    def last_steps(self) -> list[str]:
        """The most recent steps, formatted one per line."""
        return self.steps.format_lines()

    def step(self, who: str, *what: object) -> None:
        """Record a step for the failure report."""
        self.steps.add(self.time.now, who, *what)

    def count_event(self, what: str, times: int = 1) -> None:
        """Count occurrences of an event."""
        self.counts[what] += times

    def run(self) -> None:
        """Run to the end.

        :raises Violation: an invariant is violated.
        """
        try:
            self._run()
        except Violation:
            raise
        except AssertionError as error:
            raise Violation.from_assertion(error) from error

    @abstractmethod
    def _run(self) -> None:
        """Run all phases. A check fails with an assertion whose message starts with the invariant's name."""
