"""Runs twistd, and appends the CPU time of each long iteration of the reactor to a file, in milliseconds.

    python -P turn_probe.py FILE TWISTD_ARGUMENT...

It imports nothing from the board, so it can measure any installed version.
"""

import ctypes
import signal
import sys
import time

from twisted.internet.base import ReactorBase
from twisted.scripts.twistd import run

RECORDED_MS_MIN = 2
_PR_SET_PDEATHSIG = 1


def record_turns(record) -> None:
    run_timers, started = ReactorBase.runUntilCurrent, time.thread_time()

    def begin_iteration(reactor):
        nonlocal started
        previous, started = started, time.thread_time()
        record(1000 * (started - previous))
        run_timers(reactor)

    ReactorBase.runUntilCurrent = begin_iteration


if __name__ == "__main__":
    ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGTERM)
    with open(sys.argv.pop(1), "a", buffering=1) as file:  # noqa: PTH123
        record_turns(lambda ms: ms >= RECORDED_MS_MIN and file.write(f"{ms:.0f}\n"))
        run()
