"""Assigns each server process one directory, and with it a name, from a shared data pool.

This lets any number of servers start with the same command line. ::

    POOL/lock              held briefly while a process chooses a directory
    POOL/servidor-1        a server's data directory
    POOL/servidor-1.lock   held by the process that currently runs this server; shared once it is stopping
    POOL/servidor-2 …

Directories of voters are claimed first, then those of learners and of servers waiting to join, then empty
ones. A new directory is created only if none is free. A process that claims a dead server's directory
*becomes* that server, wherever it runs.

Ties go to the least recently claimed directory. Otherwise every restart might choose the same damaged
directory while intact ones stay unused. A directory that cannot be opened (for example after a start as root)
is skipped. If no other is free, the start fails with that error, because a new directory would hide that a
server is missing.
"""

import fcntl
import os
import re
import time
from contextlib import closing
from pathlib import Path
from typing import Final

import apsw
import attrs

from bulletin.core.log.membership import Membership
from bulletin.core.store.errors import StoreBusy, StoreError
from bulletin.storage.disk.directory_lock import (
    LOCK_FILE,
    DirectoryLock,
    lock_file,
    make_directory,
    missing_directories,
)
from bulletin.storage.disk.filesystem import SYSTEM_FILES
from bulletin.storage.disk.server_directory import DATABASE_FILE
from bulletin.storage.offline.siblings import find_board_id
from bulletin.storage.sql.database import DAMAGE_ERRORS, open_reader
from bulletin.storage.sql.tables import read_applied_state, read_bootstrap_document, read_member
from bulletin.system.paths import exists, is_directory

DEFAULT_POOL: Final = "bulletin-servers"
"""The pool of the servers that are started without a name or a directory."""

DIRECTORY_PREFIX: Final = "servidor-"

DIRECTORIES_MAX: Final = 1024
"""A pool holds at most this many directories, because the reference cannot rank more servers."""

CLAIM_TIME_STEP_NANOSECONDS: Final = 1_000_000
"""The minimum difference between lock files' modification times, which record the order of claims."""

STOPPING_WAIT_SECONDS: Final = 15.0
"""How long to wait for a stopping server's directory. A quick restart would otherwise add a new server."""

_DIRECTORY_NAME: Final = re.compile(re.escape(DIRECTORY_PREFIX) + r"([1-9][0-9]{0,3})\Z")


@attrs.frozen
class PoolSlot:
    """Holds this process's claim on one directory of a pool.

    :param directory: the server's data directory.
    :param lock: the lock file's descriptor, which the kernel closes when the process exits.
    """

    directory: Path
    lock: int

    @property
    def name(self) -> str:
        """Return the server's name, which is the directory's name."""
        return self.directory.name

    @property
    def number(self) -> int:
        """Return the number in the server's name."""
        return int(self.name.removeprefix(DIRECTORY_PREFIX))

    def mark_stopping(self) -> None:
        """Make a starting process wait for this directory, instead of choosing another one."""
        fcntl.flock(self.lock, fcntl.LOCK_SH)

    def release(self) -> None:
        """Release the directory. Call this at most once; exiting the process also releases it."""
        os.close(self.lock)


def claim_slot(pool: Path) -> PoolSlot:
    """Claim a free directory of the pool. Two processes never get the same one.

    :param pool: the pool's directory, created if necessary.
    :raises StoreError: the pool is unusable or full.
    """
    try:
        for directory in missing_directories(pool):
            make_directory(directory)
        pool_lock = lock_file(pool / LOCK_FILE, wait=True)
        try:
            return _choose(pool)
        finally:
            os.close(pool_lock)
    except OSError as error:
        raise StoreError(
            f"{pool} cannot be used for data: {error.strerror}. Check its permissions, or choose "
            "another --data-pool."
        ) from error


def has_board(pool: Path) -> bool:
    """Return whether any server of the pool has a board's data."""
    return find_board_id(path for path in pool.iterdir() if _DIRECTORY_NAME.match(path.name)) is not None


def has_running_server(pool: Path) -> bool:
    """Return whether any server of the pool is running. A pool that can't be read has none."""
    try:
        return any(map(_is_locked_exclusively, pool.glob(f"{DIRECTORY_PREFIX}*.lock")))
    except PermissionError:
        return False


def _choose(pool: Path) -> PoolSlot:
    existing = {int(match[1]): path for path in pool.iterdir() if (match := _DIRECTORY_NAME.match(path.name))}
    known = [path for _, path in sorted(existing.items()) if is_directory(path)]
    # The new timestamp must be the latest, even within one clock tick or after the clock was set back.
    claim_time = max(
        [time.time_ns(), *(_last_claim_time(directory) + CLAIM_TIME_STEP_NANOSECONDS for directory in known)]
    )
    unusable: Exception | None = None
    for directory in sorted(known, key=lambda directory: (_priority(directory), _last_claim_time(directory))):
        try:
            slot = _try_claim(directory, claim_time)
        except (StoreError, OSError) as error:
            unusable = unusable or error
            continue
        if slot is not None:
            return slot
    if unusable is not None:
        raise unusable
    for number in range(1, DIRECTORIES_MAX + 1):
        if number in existing:
            continue
        slot = _try_claim(pool / f"{DIRECTORY_PREFIX}{number}", claim_time)
        if slot is not None:
            make_directory(slot.directory, 0o700)
            return slot
    raise StoreError(
        f"All {DIRECTORIES_MAX} server directories in {pool} are in use. Stop a server, or choose another --data-pool."
    )


def _try_claim(directory: Path, claim_time: int) -> PoolSlot | None:
    """Claim a directory, or return None if another process is using it.

    That process may have claimed it from the pool, or been given it with ``--data``.
    """
    descriptor = _lock_slot(_lock_path(directory))
    if descriptor is None:
        return None
    try:
        # Update the timestamp before anything can fail, so that the next process tries another directory
        # first.
        os.utime(descriptor, ns=(claim_time, claim_time))
        if not exists(directory) or _is_free(directory):
            return PoolSlot(directory, descriptor)
    except BaseException:
        os.close(descriptor)
        raise
    os.close(descriptor)
    return None


def _lock_slot(path: Path) -> int | None:
    """Lock a slot's file, or return None if its server keeps running. Wait for a server that is stopping."""
    deadline = time.monotonic() + STOPPING_WAIT_SECONDS
    while True:
        try:
            return lock_file(path)
        except StoreBusy:
            if _is_locked_exclusively(path) or time.monotonic() > deadline:
                return None
        time.sleep(0.05)  # flock has no timeout


def _is_locked_exclusively(path: Path) -> bool:
    with path.open("rb") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


def _is_free(directory: Path) -> bool:
    lock = DirectoryLock(directory)
    try:
        lock.acquire()
    except StoreBusy:
        return False
    lock.release()
    return True


def _priority(directory: Path) -> int:
    """Return a directory's priority for being claimed, lowest first.

    It is 0 if the directory is a voter's or is damaged, 1 if it is a learner's, 2 if its server is waiting to
    join, and 3 if it is empty.
    """
    if not exists(directory / DATABASE_FILE):
        return 3
    try:
        with closing(open_reader(directory / DATABASE_FILE, SYSTEM_FILES)) as connection:
            document = read_bootstrap_document(connection)
            if document is None:
                return 2
            membership = Membership.from_stored(document, read_applied_state(connection).membership)
            is_learner = membership.voters and not membership.is_voter(read_member(connection))
            return 1 if is_learner else 0  # with etcd, there are no voters to prefer
    except (*DAMAGE_ERRORS, apsw.Error, ValueError):
        return 0


def _last_claim_time(directory: Path) -> int:
    try:
        return _lock_path(directory).stat().st_mtime_ns
    except OSError:
        return 0


def _lock_path(directory: Path) -> Path:
    return directory.with_name(directory.name + ".lock")
