"""Detects stalls of the test machine by timing a short sleep and a small fsync in a loop.

If the loop is slow, the machine itself is overloaded. Errors that clients see at that time are therefore not
counted as failures of the cluster.
"""

import os
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Final

BEAT_SECONDS: Final = 0.25
"""How long the stall detector sleeps in each iteration of its timing loop."""

LATE_SECONDS: Final = 1.0
"""If the machine stalls for this long or more, client errors at that time are not counted as failures.

The value is about one Raft election timeout.
"""

RECORDED_SECONDS: Final = 0.02
"""The shortest stall of the machine that is recorded. Shorter delays are ignored as noise."""

AFTERMATH_SECONDS: Final = 6.0
"""How long errors stay excused after a stall, given that each request may take 5 seconds."""


class StallDetector(threading.Thread):
    """A thread that detects stalls of the machine by timing a loop of short sleeps and small fsyncs.

    :param path: a scratch file on the same disk as the cluster's data.
    :param clock: returns monotonic time in seconds.
    """

    def __init__(self, path: Path, clock: Callable[[], float] = time.monotonic) -> None:
        super().__init__(name="pulse", daemon=True)
        self.stop = threading.Event()
        self.late: list[tuple[float, float]] = []
        """The (start, end) monotonic times during which client errors are blamed on a stall of the machine."""
        self.delays: list[tuple[float, float, float]] = []
        """The start time, end time and excess seconds of each iteration of the timing loop that ran late."""
        self.slowest = 0.0
        """The longest stall of the machine so far, in seconds."""
        self._path = path
        self._clock = clock

    def run(self) -> None:
        with self._path.open("wb", buffering=0) as file:
            began = self._clock()
            while not self.stop.wait(BEAT_SECONDS):
                file.write(b"beat\n")
                os.fdatasync(file.fileno())
                began = self.beat(began)
        self._path.unlink()

    def beat(self, began: float) -> float:
        """Record how late the latest iteration of the timing loop was, and return the current time."""
        now = self._clock()
        late = now - began - BEAT_SECONDS
        self.slowest = max(self.slowest, late)
        if late > RECORDED_SECONDS:
            self.delays.append((began, now, late))
        if late > LATE_SECONDS:
            self.late.append((began, now + AFTERMATH_SECONDS))
        return now

    def lost(self, begin: float, end: float) -> float:
        """Return the total seconds of the machine's stalls that overlap the period from ``begin`` to ``end``."""
        return sum(late for began, ended, late in self.delays if began < end and begin < ended)
