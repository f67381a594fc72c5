"""Records the system calls that make files durable."""

import os
from pathlib import Path


def record_syncs(case):
    """Replace ``os.fsync`` for the duration of a test, and return the list of paths that it is called for."""
    synced = []
    case.patch(os, "fsync", lambda descriptor: synced.append(Path(f"/proc/self/fd/{descriptor}").readlink()))
    return synced
