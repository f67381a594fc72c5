"""Tells a missing file from one that can't be examined."""

from pathlib import Path


def exists(path: Path) -> bool:
    """Return whether a path exists. `Path.exists` would return False for every error.

    :raises OSError: there is no telling, as after a disk error or without permission.
    """
    try:
        path.stat()
    except FileNotFoundError, NotADirectoryError:
        return False
    return True


def is_directory(path: Path) -> bool:
    """Return whether a path is a directory. It raises the same errors as `exists`."""
    return exists(path) and path.is_dir()
