"""Detects stalls of this machine by timing a short sleep and a small fsync in a loop.

When these are slow, the machine explains why the cluster is slow, and client errors are excused.
"""

import os
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Final

BEAT_SECONDS: Final = 0.25
"""The pause between two heartbeats."""

LATE_SECONDS: Final = 1.0
"""The heartbeat delay from which a stall excuses client errors. It is about one election timeout."""

RECORDED_SECONDS: Final = 0.02
"""The smallest heartbeat delay that is recorded."""

AFTERMATH_SECONDS: Final = 6.0
"""How long errors stay excused after a stall, given that each request may take 5 seconds."""


class StallDetector(threading.Thread):
    """A thread that measures how late its own heartbeats are.

    :param path: a scratch file on the same disk as the cluster's data.
    :param clock: returns monotonic time in seconds.
    """

    def __init__(self, path: Path, clock: Callable[[], float] = time.monotonic) -> None:
        super().__init__(name="pulse", daemon=True)
        self.stop = threading.Event()
        self.late: list[tuple[float, float]] = []
        """The monotonic time spans in which a stall excuses errors."""
        self.delays: list[tuple[float, float, float]] = []
        """The start, end and delay of each delayed heartbeat."""
        self.slowest = 0.0
        """The largest delay of a heartbeat, in seconds."""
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
        """Record a heartbeat that has just finished, and return the start time of the next one."""
        now = self._clock()
        late = now - began - BEAT_SECONDS
        self.slowest = max(self.slowest, late)
        if late > RECORDED_SECONDS:
            self.delays.append((began, now, late))
        if late > LATE_SECONDS:
            self.late.append((began, now + AFTERMATH_SECONDS))
        return now

    def lost(self, begin: float, end: float) -> float:
        """Return the seconds that the machine stalled between two times."""
        return sum(late for began, ended, late in self.delays if began < end and begin < ended)
