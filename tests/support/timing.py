"""Records how long each test takes. Trial's own timing reporter sees nothing of that with ``-j``."""

import os
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase


def record_times(file: Path) -> None:
    """Append a line to the file after each test: its seconds, its CPU seconds, and its name.

    The CPU time includes that of the child processes that the test has waited for.
    """
    run = SynchronousTestCase.run

    def timed_run(case, result):
        before = os.times()
        run(case, result)
        *cpu, elapsed = (after - start for start, after in zip(before, os.times(), strict=True))
        with file.open("a") as times:
            times.write(f"{elapsed:7.2f} {sum(cpu):7.2f}  {case.id()}\n")

    SynchronousTestCase.run = timed_run
