"""Remembers ``--hold-upgrade``, so that a restart without the option does not finish the upgrade."""

from pathlib import Path
from typing import Final

from bulletin.core.levels import NEWEST_LEVEL
from bulletin.storage.disk.filesystem import SystemFiles
from bulletin.system.paths import exists

HOLD_FILE: Final = f"hold-level-{NEWEST_LEVEL}"
"""An empty file in a server's data directory. It names the level, so it never holds a later upgrade."""


def remember_hold(directory: Path, *, is_requested: bool) -> bool:
    """Record the hold if it is requested, and return whether one is recorded.

    :raises OSError: the file could not be created.
    """
    marker = directory / HOLD_FILE
    if is_requested:
        marker.touch()
        SystemFiles().sync(directory)
    return exists(marker)
