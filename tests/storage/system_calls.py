"""Records the system calls that make files durable, and makes system calls fail."""

import os
from pathlib import Path


def path_of(descriptor):
    return Path(f"/proc/self/fd/{descriptor}").readlink()


def record_syncs(case):
    """Replace ``os.fsync`` and ``os.fdatasync`` during a test, and return the list of paths that they sync."""
    synced = []
    for name in ("fsync", "fdatasync"):
        case.patch(os, name, lambda descriptor: synced.append(path_of(descriptor)))
    return synced


def open_files(directory):
    """Return the paths in a directory that this process has open."""
    paths = (each.resolve() for each in Path("/proc/self/fd").iterdir())
    return [path for path in paths if path.is_relative_to(directory.resolve())]


def failing(number):
    """Return a function that fails as a system call does with this errno."""

    def fail(*_arguments, **_options):
        raise OSError(number, os.strerror(number))

    return fail


def shorten_writes(case, size):
    """Make ``os.pwrite`` write at most this many bytes at a time, as it may after a signal."""
    pwrite = os.pwrite
    case.patch(os, "pwrite", lambda descriptor, data, offset: pwrite(descriptor, data[:size], offset))
