"""Assigns each server process one directory, and with it a name, from a shared data pool.

This lets any number of servers start with the same command line. ::

    POOL/lock              held briefly while a process chooses a directory
    POOL/servidor-1        a server's data directory
    POOL/servidor-1.lock   held by the process that currently runs this server; shared once it is stopping.
                           It contains that process's host name, or a marker if the server has failed
    POOL/servidor-2 …

A process prefers the directories that were last used on its host, so a restarted container keeps its server.
Then voters come first, followed by learners, servers waiting to join, and empty directories. A new directory
is created only if none is free. A process that acquires a dead server's directory *becomes* that server,
wherever it runs. `Vacancies` finds the voters that are left without a process.

Ties go to the least recently acquired directory. Otherwise every restart might choose the same damaged
directory while intact ones stay unused. A directory that cannot be opened (for example after a start as root)
is skipped. If no other is free, the start fails with that error, because a new directory would hide that a
server is missing.
"""

import fcntl
import os
import re
import socket
import time
from contextlib import closing, suppress
from enum import IntEnum
from pathlib import Path
from typing import Final

import apsw
import attrs

from bulletin.core.log.membership import Membership
from bulletin.core.store.errors import StoreBusy, StoreError
from bulletin.core.store.records import RowUnreadable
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

ACQUISITION_TIME_STEP_NANOSECONDS: Final = 1_000_000
"""The minimum difference between lock files' modification times, which record the order of acquisitions."""

STOPPING_WAIT_SECONDS: Final = 15.0
"""How long to wait for a stopping server's directory. A quick restart would otherwise add a new server."""

_DIRECTORY_NAME: Final = re.compile(re.escape(DIRECTORY_PREFIX) + r"([1-9][0-9]{0,3})\Z")

_CONTAINER_ID: Final = re.compile(rb"[0-9a-f]{12}")
"""Matches a container's default host name, which is its short id."""

_FAILED: Final = b"(failed)"


class _Priority(IntEnum):
    """The order in which free directories are acquired."""

    VOTER = 0
    LEARNER = 1
    JOINING = 2
    EMPTY = 3


@attrs.frozen
class PoolSlot:
    """Holds this process's lock on one directory of a pool.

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

    def mark_failed(self) -> None:
        """Keep running learners from taking this directory over, and failing on it one after another."""
        _write_holder(self.lock, _FAILED)

    def abandon(self) -> None:
        """Release the directory, and keep this host from preferring it at its next start."""
        _write_holder(self.lock, b"")
        self.release()

    def release(self) -> None:
        """Release the directory. Call this at most once; exiting the process also releases it."""
        os.close(self.lock)


def acquire_slot(pool: Path) -> PoolSlot:
    """Acquire a free directory of the pool. Two processes never get the same one.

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


class Vacancies:
    """Tracks how long each directory of a pool has been without a process."""

    def __init__(self, pool: Path) -> None:
        self._pool = pool
        self._since: dict[tuple[Path, int], float] = {}
        """The key includes the time of the last acquisition, so a restart between two checks counts too."""

    def acquire_voter(
        self, now: float, grace_seconds: float, membership: Membership | None
    ) -> PoolSlot | None:
        """Acquire an intact voter's directory that has been vacant for the grace period. This blocks.

        :param membership: the current one, if known. A server that was retired while it was down still takes
            itself for a voter.
        """
        try:
            pool_lock = lock_file(self._pool / LOCK_FILE)
        except StoreBusy:  # another process is choosing
            return None
        try:
            known = _directories(self._pool)
            vacant = [(each, _last_acquisition_time(each)) for each in known if _is_vacant(each)]
            self._since = {key: self._since.get(key, now) for key in vacant}
            for directory, acquired in vacant:
                if now - self._since[directory, acquired] >= grace_seconds:
                    self._since[directory, acquired] = (
                        now  # don't read a spare learner's tables at each check
                    )
                    if _is_intact_voter(directory, membership):
                        return _try_acquire(directory, _next_acquisition_time(known))
            return None
        finally:
            os.close(pool_lock)


def has_board(pool: Path) -> bool:
    """Return whether any server of the pool has a board's data."""
    return find_board_id(path for path in pool.iterdir() if _DIRECTORY_NAME.match(path.name)) is not None


def intact_voters(pool: Path) -> frozenset[str]:
    """Return the names of the voters that a process of this pool can run."""
    slots = (lock.with_suffix("") for lock in pool.glob(f"{DIRECTORY_PREFIX}*.lock"))
    return frozenset(each.name for each in slots if _is_intact_voter(each))


def last_containers(pool: Path) -> dict[str, str]:
    """Return the id of the container that last ran each server, by the server's name."""
    slots = (lock.with_suffix("") for lock in pool.glob(f"{DIRECTORY_PREFIX}*.lock"))
    holders = {each.name: _read_holder(each) for each in slots}
    return {name: host.decode() for name, host in holders.items() if _CONTAINER_ID.fullmatch(host)}


def has_running_server(pool: Path) -> bool:
    """Return whether any server of the pool is running. A pool that can't be read has none."""
    try:
        return any(map(_is_locked_exclusively, pool.glob(f"{DIRECTORY_PREFIX}*.lock")))
    except PermissionError:
        return False


def _entries(pool: Path) -> dict[int, Path]:
    return {int(match[1]): path for path in pool.iterdir() if (match := _DIRECTORY_NAME.match(path.name))}


def _directories(pool: Path) -> list[Path]:
    return [path for _, path in sorted(_entries(pool).items()) if is_directory(path)]


def _next_acquisition_time(known: list[Path]) -> int:
    """Return a timestamp after all acquisitions, even within one clock tick or after the clock was set back."""
    return max(
        [
            time.time_ns(),
            *(_last_acquisition_time(directory) + ACQUISITION_TIME_STEP_NANOSECONDS for directory in known),
        ]
    )


def _acquisition_order(directories: list[Path]) -> list[Path]:
    holders = {directory: _read_holder(directory) for directory in directories}
    # On a single host, a voter that has failed or was restored must still come before the learners.
    has_other_hosts = not {*holders.values()} <= {_host(), _FAILED, b""}

    def rank(directory: Path) -> tuple[bool, _Priority, int]:
        if (priority := _priority(directory)) is None:
            priority = _Priority.VOTER  # a damaged directory may be a voter's
        is_own = has_other_hosts and holders[directory] == _host() and priority is not _Priority.EMPTY
        return not is_own, priority, _last_acquisition_time(directory)

    return sorted(directories, key=rank)


def _choose(pool: Path) -> PoolSlot:
    existing, known = _entries(pool), _directories(pool)
    acquisition_time = _next_acquisition_time(known)
    unusable: Exception | None = None
    for directory in _acquisition_order(known):
        try:
            slot = _try_acquire(directory, acquisition_time)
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
        slot = _try_acquire(pool / f"{DIRECTORY_PREFIX}{number}", acquisition_time)
        if slot is not None:
            make_directory(slot.directory, 0o700)
            return slot
    raise StoreError(
        f"All {DIRECTORIES_MAX} server directories in {pool} are in use. Stop a server, or choose another --data-pool."
    )


def _try_acquire(directory: Path, acquisition_time: int) -> PoolSlot | None:
    """Acquire a directory, or return None if another process is using it.

    That process may have acquired it from the pool, or been given it with ``--data``.
    """
    descriptor = _lock_slot(_lock_path(directory))
    if descriptor is None:
        return None
    try:
        # Update the timestamp before anything can fail, so that the next process tries another directory
        # first.
        os.utime(descriptor, ns=(acquisition_time, acquisition_time))
        if not exists(directory) or _is_free(directory):
            _write_holder(descriptor, _host())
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


def _is_vacant(directory: Path) -> bool:
    """Return whether a slot can be acquired at once. The caller must hold the pool's lock."""
    try:
        os.close(lock_file(_lock_path(directory)))
    except StoreError:  # in use, or another user's
        return False
    return True


def _is_intact_voter(directory: Path, membership: Membership | None = None) -> bool:
    return _read_holder(directory) != _FAILED and _priority(directory, membership) is _Priority.VOTER


def _host() -> bytes:
    return os.fsencode(socket.gethostname())


def _read_holder(directory: Path) -> bytes:
    try:
        return _lock_path(directory).read_bytes()
    except OSError:
        return b""


def _write_holder(lock: int, holder: bytes) -> None:
    """Replace a lock file's contents, and keep its time of acquisition."""
    acquisition_time = os.fstat(lock).st_mtime_ns
    with suppress(OSError):  # it is only a hint, and a server must start on a full disk too
        os.ftruncate(lock, 0)
        os.pwrite(lock, holder, 0)
        os.utime(lock, ns=(acquisition_time, acquisition_time))


def _is_free(directory: Path) -> bool:
    lock = DirectoryLock(directory)
    try:
        lock.acquire()
    except StoreBusy:
        return False
    lock.release()
    return True


def _priority(directory: Path, membership: Membership | None = None) -> _Priority | None:
    """Return a directory's priority for being acquired, or None if it is damaged."""
    if not exists(directory / DATABASE_FILE):
        return _Priority.EMPTY
    try:
        with closing(open_reader(directory / DATABASE_FILE, SYSTEM_FILES)) as connection:
            document = read_bootstrap_document(connection)
            if document is None:
                return _Priority.JOINING
            if membership is None:
                membership = Membership.from_stored(document, read_applied_state(connection).membership)
            is_learner = membership.voters and not membership.is_voter(read_member(connection))
            return _Priority.LEARNER if is_learner else _Priority.VOTER  # with etcd, all servers are equal
    except (*DAMAGE_ERRORS, RowUnreadable, apsw.Error, ValueError):
        return None


def _last_acquisition_time(directory: Path) -> int:
    try:
        return _lock_path(directory).stat().st_mtime_ns
    except OSError:
        return 0


def _lock_path(directory: Path) -> Path:
    return directory.with_name(directory.name + ".lock")
