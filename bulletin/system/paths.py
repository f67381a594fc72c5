"""Tells a missing file from one that can't be examined."""

from pathlib import Path


def exists(path: Path) -> bool:
    """Return whether a path exists. From Python 3.14 on, `Path.exists` returns False for every error.

    :raises OSError: there is no telling, as after a disk error or without permission.
    """
    try:
        path.stat()
    except (FileNotFoundError, NotADirectoryError):
        return False
    return True
