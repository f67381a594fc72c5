"""Read barriers for programs that read a server's tables from outside, as a backup does."""

from collections.abc import Callable
from functools import partial
from math import inf
from typing import Final

import attrs

from bulletin.core.clocks import Instant
from bulletin.core.log.interface import Log

BARRIER_TIMEOUT_SECONDS: Final = 2.0


@attrs.define(eq=False)
class _Barrier:
    """A barrier that waits. ``index`` is the log entry that the tables must reach, once a quorum has confirmed it."""

    done: Callable[[bool], object]
    deadline: float
    index: float = inf


class TableBarriers:
    """Tells callers when the tables have every write that was acknowledged before they asked."""

    def __init__(self, log: Log) -> None:
        self._log: Final = log
        self.waiting: list[_Barrier] = []

    def begin(self, done: Callable[[bool], object], now: Instant) -> None:
        """Call ``done`` with True once the tables are current, or with False after the timeout."""
        barrier = _Barrier(done, now.monotonic + BARRIER_TIMEOUT_SECONDS)
        self.waiting.append(barrier)
        self._log.barrier(partial(setattr, barrier, "index"))

    def settle(self, written: int, now: float = inf) -> None:
        """Answer the barriers that the tables have reached, and those that time out by ``now``: by default, all."""
        for barrier in [each for each in self.waiting if each.index <= written or each.deadline <= now]:
            self.waiting.remove(barrier)
            barrier.done(barrier.index <= written)
