"""The base class of a simulation run, which holds its time, event counts, recent steps and trace hash."""

import hashlib
from abc import ABC, abstractmethod
from collections import Counter

from tests.equipment.simulation.fault_scheduler import FaultScheduler
from tests.equipment.simulation.recent_steps import Steps
from tests.equipment.simulation.time import SimulatedTime
from tests.equipment.simulation.violation import Violation


class Run(ABC):
    """The base class of one simulation run, either of the replicated log alone or of a whole board.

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
        """The most recent actions in the simulation, one line each, for the report of a failed run."""
        return self.steps.format_lines()

    def step(self, who: str, *what: object) -> None:
        """Record that ``who`` did ``what``. If the run fails, its report shows the most recent of these records."""
        self.steps.add(self.time.now, who, *what)

    def count_event(self, what: str, times: int = 1) -> None:
        """Count occurrences of an event."""
        self.counts[what] += times

    def run(self) -> None:
        """Run the simulation to its end.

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
        """Run all phases of the simulation.

        A violated invariant must raise an `AssertionError` whose message starts with the invariant's name.
        """
