"""Measures whether this machine keeps up, by a short sleep and a small synced write, again and again.

If these take long, the machine is the reason why the board is slow, and clients may see errors.
"""

import os
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Final

BEAT_SECONDS: Final = 0.25
"""Pause between two beats."""

LATE_SECONDS: Final = 1.0
"""A beat that takes this much longer excuses errors, since elections take about as long."""

NOTED_SECONDS: Final = 0.02
"""A beat that takes this much longer is recorded."""

AFTERMATH_SECONDS: Final = 6.0
"""Requests may suffer for this long afterwards, since each has 5 seconds."""


class Pulse(threading.Thread):
    """Beats until told to stop.

    :param path: a file of its own, on the disk that the board is on.
    :param clock: monotonic seconds.
    """

    def __init__(self, path: Path, clock: Callable[[], float] = time.monotonic) -> None:
        super().__init__(name="pulse", daemon=True)
        self.stop = threading.Event()
        self.late: list[tuple[float, float]] = []
        """Begin and end of the times in which the machine may explain errors, in monotonic seconds."""
        self.held_up: list[tuple[float, float, float]] = []
        """Beats that were held up: begin, end, and the seconds that they took too long."""
        self.slowest = 0.0
        """Seconds that the slowest beat took too long."""
        self._path = path
        self._clock = clock

    def run(self) -> None:
        """Beat."""
        with self._path.open("wb", buffering=0) as file:
            began = self._clock()
            while not self.stop.wait(BEAT_SECONDS):
                file.write(b"beat\n")
                os.fdatasync(file.fileno())
                began = self.beat(began)
        self._path.unlink()

    def beat(self, began: float) -> float:
        """Judge a beat that has just ended.  Returns when the next one begins."""
        now = self._clock()
        late = now - began - BEAT_SECONDS
        self.slowest = max(self.slowest, late)
        if late > NOTED_SECONDS:
            self.held_up.append((began, now, late))
        if late > LATE_SECONDS:
            self.late.append((began, now + AFTERMATH_SECONDS))
        return now

    def lost(self, begin: float, end: float) -> float:
        """Seconds that the machine stood still between two moments, according to the beats."""
        return sum(late for began, ended, late in self.held_up if began < end and begin < ended)
