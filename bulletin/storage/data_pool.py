"""A data pool: a directory of servers' directories.  Each process takes one of them, and the server's name with it, until it ends.

So any number of servers can be started with the same command line.  ::

    POOL/lock              held for a moment, while one process chooses
    POOL/servidor-1        a server's directory
    POOL/servidor-1.lock   held by the process that is this server now
    POOL/servidor-2 …

Directories of cluster members are taken first, then those of servers that wait to become members, then empty ones.  A new one is made
only if none is free.  A process that takes the directory of a dead one *is* that server from then on, wherever it runs.

Among equals, the directory that was taken longest ago comes first.  Otherwise, each restart might choose the same damaged one, and
intact ones would stay without a server.  A directory that cannot be opened (another user's, after a start as root) is skipped.  If
no other is free, the start fails with that error.  A new directory would only hide that a server is missing.
"""

import os
import re
import time
from contextlib import closing
from pathlib import Path
from typing import Final

import apsw
import attrs

from bulletin.core.store.interface import StoreBusy, StoreError
from bulletin.storage.database import DAMAGE, open_reader
from bulletin.storage.directory import (
    LOCK_NAME,
    DirectoryLock,
    lock_file,
    make_directory,
    missing_directories,
)
from bulletin.storage.filesystem import SYSTEM_FILES
from bulletin.storage.server_directory import DATABASE
from bulletin.storage.tables import read_document

PREFIX: Final = "servidor-"

PLACES_MAX: Final = 1024
"""Directories in a pool, at most: the reference gives ranks to no more servers."""

TURN: Final = 1_000_000
"""Minimum difference between the modification times of two lock files, in nanoseconds.  They tell which directory was taken last."""

_PLACE: Final = re.compile(re.escape(PREFIX) + r"([1-9][0-9]{0,3})\Z")


@attrs.frozen
class Place:
    """A directory of a pool that this process has taken.

    :param directory: the server's directory.
    :param lock: descriptor of the lock file.  The kernel closes it when the process ends.
    """

    directory: Path
    lock: int

    @property
    def name(self) -> str:
        """The server's name."""
        return self.directory.name

    def release(self) -> None:
        """Release the directory.  Call this once at most; the end of the process does the same."""
        os.close(self.lock)


def take_place(pool: Path) -> Place:
    """Take a free place; no two processes ever get the same one.

    :param pool: made if it does not exist.
    :raises StoreError: the pool cannot be used, or is full.
    """
    try:
        for directory in missing_directories(pool):
            make_directory(directory)
        choosing = lock_file(pool / LOCK_NAME, wait=True)
        try:
            return _choose(pool)
        finally:
            os.close(choosing)
    except OSError as error:
        raise StoreError(f"{pool} cannot be used for data: {error.strerror}.") from error


def _choose(pool: Path) -> Place:
    there = {int(found[1]): path for path in pool.iterdir() if (found := _PLACE.match(path.name))}
    known = [path for _, path in sorted(there.items()) if path.is_dir()]
    # Later than all earlier times, even within one tick of the clock, or after it was set back.
    turn = max([time.time_ns(), *(_taken_at(directory) + TURN for directory in known)])
    unusable: Exception | None = None
    for directory in sorted(known, key=lambda directory: (_kind(directory), _taken_at(directory))):
        try:
            place = _take(directory, turn)
        except (StoreError, OSError) as error:
            unusable = unusable or error
            continue
        if place is not None:
            return place
    if unusable is not None:
        raise unusable
    for number in range(1, PLACES_MAX + 1):
        if number in there:
            continue
        place = _take(pool / f"{PREFIX}{number}", turn)
        if place is not None:
            make_directory(place.directory, 0o700)
            return place
    raise StoreError(
        f"All {PLACES_MAX} server directories in {pool} are in use. Stop a server, or choose another --data-pool."
    )


def _take(directory: Path, turn: int) -> Place | None:
    """Take a directory; None if a process has it already, from the pool or by ``--data``."""
    try:
        descriptor = lock_file(_lock_of(directory))
    except StoreBusy:
        return None
    try:
        # Before anything can fail: the next process then tries another directory.
        os.utime(descriptor, ns=(turn, turn))
        if not directory.exists() or _is_free(directory):
            return Place(directory, descriptor)
    except BaseException:
        os.close(descriptor)
        raise
    os.close(descriptor)
    return None


def _is_free(directory: Path) -> bool:
    named = DirectoryLock(directory)
    try:
        named.acquire()
    except StoreBusy:
        return False
    named.release()
    return True


def _kind(directory: Path) -> int:
    """0: a member's directory, or a damaged one; 1: that of a server that waits to become a member; 2: an empty one."""
    if not (directory / DATABASE).exists():
        return 2
    try:
        with closing(open_reader(directory / DATABASE, SYSTEM_FILES)) as connection:
            return 1 if read_document(connection) is None else 0
    except (*DAMAGE, apsw.Error):
        return 0


def _taken_at(directory: Path) -> int:
    try:
        return _lock_of(directory).stat().st_mtime_ns
    except OSError:
        return 0


def _lock_of(directory: Path) -> Path:
    return directory.with_name(directory.name + ".lock")
