"""Moves data directories aside and into place. A mount point can't be renamed, so its contents move instead."""

import os
import re
import shutil
from pathlib import Path
from typing import Final

from bulletin.storage.disk.directory_lock import LOCK_FILE, sync
from bulletin.storage.disk.server_directory import DATABASE_FILE, LOST_AND_FOUND, RETIRED_SUFFIX
from bulletin.storage.offline.offline_reader import RESCUED_SUFFIX
from bulletin.system.paths import exists

_MOUNT_TABLE: Final = Path("/proc/self/mounts")


def is_mount_point(path: Path) -> bool:
    """Return whether a directory may be on another disk than its parent. A symbolic link to one counts too."""
    if os.path.ismount(path) or (path.is_symlink() and path.is_dir()):
        return True
    if not exists(_MOUNT_TABLE):
        return False
    # Only the table shows a bind mount within one file system.
    escaped = re.sub(rb"[ \t\n\\]", lambda match: b"\\%03o" % ord(match[0]), os.fsencode(path.resolve()))
    return any(line.split(b" ")[1] == escaped for line in _MOUNT_TABLE.read_bytes().splitlines())


def live_entries(directory: Path) -> list[Path]:
    """Return what a directory holds apart from its lock, ``lost+found`` and data that was moved aside."""
    return [
        path
        for path in directory.iterdir()
        if path.name not in {LOCK_FILE, LOST_AND_FOUND}
        and not (path.name.endswith(RETIRED_SUFFIX) and path.is_dir())
    ]


def staging_path(place: Path, suffix: str) -> Path:
    """Return where to prepare the replacement of a directory, on the same file system."""
    return place / suffix if is_mount_point(place) else place.with_name(place.name + suffix)


def destination_of(staged: Path) -> Path:
    """Return the directory that a complete replacement is for."""
    return staged.parent if staged.name == RESCUED_SUFFIX else staged.with_suffix("")


def unused_retired_path(path: Path) -> Path:
    """Return the first of ``path.old``, ``path.old.old`` and so on that doesn't exist."""
    target = path.with_name(path.name + RETIRED_SUFFIX)
    while exists(target):
        target = target.with_name(target.name + RETIRED_SUFFIX)
    return target


def find_moved_aside(data: Path) -> list[Path]:
    """Return the directories moved aside in a data directory, or next to that of a single server."""
    beside = data.parent / (data.name + RETIRED_SUFFIX)
    paths = (beside, *data.glob(f"*{RETIRED_SUFFIX}"), *data.glob(f"*/*{RETIRED_SUFFIX}"))
    return sorted(filter(Path.is_dir, paths))


def move_aside(path: Path) -> Path | None:
    """Move a directory's data away, and return where to, or None if there is none. This can be repeated."""
    if not exists(path):
        return None
    if not is_mount_point(path):
        return path.rename(unused_retired_path(path))
    names = [each.name for each in live_entries(path) if each.name != RESCUED_SUFFIX]
    if not names:
        return None
    target = path / f"data{RETIRED_SUFFIX}"
    while any(exists(target / name) for name in names):
        target = target.with_name(target.name + RETIRED_SUFFIX)
    target.mkdir(0o700, exist_ok=True)
    # The database goes last, so that the next attempt finds a directory that is half moved.
    for name in sorted(names, key=lambda name: name == DATABASE_FILE):
        (path / name).rename(target / name)
    sync(target)
    sync(path)
    return target


def link_contents(staged: Path) -> list[Path]:
    """Hard-link all but the database from a replacement into the mount point around it, and return the new paths.

    The replacement stays complete, so an interrupted rescue can start over from it.
    """
    place = staged.parent
    for entry in live_entries(staged):
        if entry.is_dir():
            shutil.copytree(entry, place / entry.name, copy_function=os.link)
        elif not entry.name.startswith(DATABASE_FILE):
            os.link(entry, place / entry.name)
    linked = [path for top in live_entries(place) if top != staged for path in (top, *top.rglob("*"))]
    for directory in filter(Path.is_dir, (*linked, place)):
        sync(directory)
    return linked
