"""Limits how many scenarios with several machines run at once, since each keeps two processors busy."""

import fcntl
import os
from contextlib import contextmanager


@contextmanager
def enough_processors():
    """On a small machine, wait until no other worker runs such a scenario."""
    with open(__file__) as lock:  # noqa: PTH123
        if (os.cpu_count() or 1) < 6:
            fcntl.flock(lock, fcntl.LOCK_EX)
        yield
