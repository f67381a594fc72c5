"""Creates, syncs and locks data directories, so that only one process uses each at a time."""

import contextlib
import errno
import fcntl
import os
import time
from collections.abc import Callable
from pathlib import Path
from typing import Final

from bulletin.core.store.errors import StoreBusy, StoreError
from bulletin.system.paths import exists

BRIEF_LOCK_TIMEOUT_SECONDS: Final = 20.0

LOCK_FILE: Final = "lock"

LOCK_ATTEMPTS_MAX: Final = 10
"""Maximum number of attempts to lock a directory.

An attempt can fail because another process removes the parent directory at the same moment.
"""


def sync(path: Path) -> None:
    """Sync a file's data, or a directory's entries.

    :raises OSError: the data may or may not be on the disk.
    """
    descriptor = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


_SYNC_UNSUPPORTED_ERRNOS: Final = (errno.EACCES, errno.EPERM, errno.EINVAL)
"""An fsync fails with these errors if the directory is unreadable, or the file system does not support it."""


def sync_parent(path: Path, sync: Callable[[Path], None] = sync) -> None:
    """Make a path's directory entry durable by syncing its parent, where the system supports that.

    :raises OSError: the entry may or may not be on the disk.
    """
    try:
        sync(path.parent)
    except OSError as error:
        if error.errno not in _SYNC_UNSUPPORTED_ERRNOS:
            raise


def missing_directories(path: Path) -> list[Path]:
    """Return the path and those of its ancestors that do not exist yet, topmost first."""
    return [directory for directory in (*reversed(path.parents), path) if not exists(directory)]


def make_directory(path: Path, mode: int = 0o777) -> None:
    """Create a directory and sync its parent, so that it survives a power loss.

    :raises OSError: the directory cannot be created or synced. It is removed again if it is still empty.
    """
    path.mkdir(mode, exist_ok=True)
    try:
        sync_parent(path)
    except OSError:
        with contextlib.suppress(OSError):  # another process has put something in it
            path.rmdir()
        raise


def flock_with_timeout(descriptor: int, operation: int, path: Path) -> None:
    """Take a lock that others hold only briefly.

    :raises StoreBusy: it stays taken, as by a suspended process.
    """
    deadline = time.monotonic() + BRIEF_LOCK_TIMEOUT_SECONDS
    while True:
        try:
            fcntl.flock(descriptor, operation | fcntl.LOCK_NB)
        except BlockingIOError:
            if time.monotonic() >= deadline:
                raise StoreBusy(
                    f"Another process keeps {path} locked. Resume or stop it, and try again."
                ) from None
            time.sleep(0.01)  # flock has no timeout
        else:
            return


def lock_file(path: Path, *, wait: bool = False, is_brief: bool = False) -> int:
    """Take an exclusive lock on a file.

    The kernel releases the lock when the process exits for any reason, unless a forked child still holds it,
    so there are no stale locks to clean up. The lock also works between containers that share a volume on one
    machine.

    :param path: the lock file, created if necessary. Its directory must exist.
    :param wait: whether to block until the lock is free.
    :param is_brief: whether to wait as :func:`flock_with_timeout` does.
    :returns: a file descriptor. Closing it releases the lock.
    :raises StoreBusy: another process holds the lock.
    :raises StoreError: the directory cannot be used.
    """
    try:
        descriptor = os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
    except OSError as error:
        raise StoreError(
            f"Cannot keep data in {path.parent}: {error.strerror}. Check the permissions and the disk."
        ) from error
    try:
        if is_brief:
            flock_with_timeout(descriptor, fcntl.LOCK_EX, path)
        else:
            fcntl.flock(descriptor, fcntl.LOCK_EX | (0 if wait else fcntl.LOCK_NB))
    except StoreBusy:
        os.close(descriptor)
        raise
    except OSError as error:
        os.close(descriptor)
        if isinstance(error, BlockingIOError):
            raise StoreBusy(
                f"Another process is using {path.parent}. Stop it, or choose another --data."
            ) from error
        raise StoreError(f"Cannot lock {path.parent}: {error.strerror}. Use a local disk.") from error
    return descriptor


class DirectoryLock:
    """Reserves a directory for one process, using :func:`lock_file`.

    If the directory is still empty on release, the lock file is removed, along with the directories that this
    object created.

    :param directory: the directory to lock. If missing, it is created with access for this user only.
    """

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self._descriptor: int | None = None
        self._created: list[Path] = []

    def acquire(self) -> None:
        """Acquire the lock without blocking.

        :raises StoreBusy: another process holds the lock.
        :raises StoreError: the directory cannot be used.
        """
        for attempts_left in reversed(range(LOCK_ATTEMPTS_MAX)):
            try:
                while not self._try_lock():
                    pass  # another process removed the lock file between open and flock
            except StoreError as error:
                if not attempts_left or not isinstance(error.__cause__, FileNotFoundError):
                    raise
            else:
                return

    def _try_lock(self) -> bool:
        """Open and lock the lock file. Return False if another process removed it in between."""
        path = self._directory / LOCK_FILE
        try:
            self._create_directories()
            descriptor = lock_file(path)
        except OSError as error:
            self._remove_created()
            raise StoreError(
                f"Cannot keep data in {self._directory}: {error.strerror}. Check the permissions and the "
                "disk, or choose another --data."
            ) from error
        except StoreError:
            self._remove_created()
            raise
        if not os.fstat(descriptor).st_nlink:
            os.close(descriptor)
            return False
        self._descriptor = descriptor
        return True

    def release(self) -> None:
        """Release the lock if it is held."""
        if self._descriptor is None:
            return
        with contextlib.suppress(OSError):  # a directory that cannot be read or changed is left as it is
            lock = self._directory / LOCK_FILE
            # The directory may have been replaced by one that another process has locked.
            is_own = os.path.samestat(lock.stat(), os.fstat(self._descriptor))
            if is_own and [*self._directory.iterdir()] == [lock]:
                lock.unlink()
                self._remove_created()
        os.close(self._descriptor)
        self._descriptor = None

    def _create_directories(self) -> None:
        for path in missing_directories(self._directory):
            make_directory(path, 0o700 if path == self._directory else 0o777)
            self._created.append(path)

    def _remove_created(self) -> None:
        """Remove the directories that this object created, stopping at the first that is not empty."""
        while self._created:
            try:
                self._created.pop().rmdir()
            except OSError:
                self._created.clear()
