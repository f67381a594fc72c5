"""Simulated time. Events run in time order, and simultaneous events in the order of scheduling."""

from collections.abc import Callable
from heapq import heappop, heappush

Action = Callable[[], None]

_EVENTS_PER_SECOND_MAX = 50_000


class SimulatedTime:
    """The clock and the event queue of a run."""

    def __init__(self) -> None:
        self.now = 0.0
        self.events = 0
        self._queue: list[tuple[float, int, Action]] = []
        self._scheduled = 0

    def after(self, delay: float, action: Action) -> None:
        """Run ``action`` in ``delay`` seconds."""
        self._scheduled += 1
        heappush(self._queue, (self.now + max(0.0, delay), self._scheduled, action))

    def step(self) -> None:
        """Run the next event."""
        self.now, _order, action = heappop(self._queue)
        self.events += 1
        assert self.events < _EVENTS_PER_SECOND_MAX * (self.now + 1), "S13: message storm"
        action()

    def run_until(self, moment: float) -> None:
        """Run all events up to ``moment``."""
        while self._queue and self._queue[0][0] <= moment:
            self.step()
        self.now = max(self.now, moment)
