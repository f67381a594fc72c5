"""Manages a server's data directory: its lock, its free space and damaged data.

::

    lock               held by the process that uses the directory
    log.1, log.2, …    the Raft log
    board.sqlite       the tables, with SQLite's journal files next to it
    files              a directory that holds the contents of files
    files.s3           the address of the bucket that holds them instead, if any
    search.sqlite      the full-text index
    copy.sqlite        a snapshot being sent to another server
    incoming.sqlite    a snapshot being received; renamed to snapshot.sqlite when complete
    damage             marks the data as damaged, and holds the reason
    damaged            a directory that holds quarantined data
    failed-…           with unreadable-row.json, the bug that stops the server; see failure_records
"""

import contextlib
import errno
import os
from collections.abc import Callable
from pathlib import Path
from typing import Final

import apsw

from bulletin import invocation
from bulletin.core.limits import MIB
from bulletin.core.store.errors import StoreError, StoreFull
from bulletin.storage.disk.directory_lock import LOCK_FILE, sync_parent
from bulletin.storage.disk.filesystem import Files, replace_durably

DATABASE_FILE: Final = "board.sqlite"
SEARCH_INDEX_FILE: Final = "search.sqlite"
BLOBS_DIRECTORY: Final = "files"
DAMAGE_MARKER: Final = "damage"
QUARANTINE_DIRECTORY: Final = "damaged"
_QUARANTINE_IN_PROGRESS: Final = "damaged.new"
"""The quarantine directory has this name until all files have been moved into it."""
LOST_AND_FOUND: Final = "lost+found"
"""A directory that is a mount point may have this entry, which only root can read or move."""
RETIRED_SUFFIX: Final = ".old"
"""Directories that no longer belong to a board are renamed with this suffix."""
IGNORED_SUFFIXES: Final = (LOST_AND_FOUND, RETIRED_SUFFIX)
"""Entries whose names end like this are no part of the running board, and may belong to root."""
WAL_SUFFIX: Final = "-wal"
SHM_SUFFIX: Final = "-shm"
JOURNAL_SUFFIXES: Final = (WAL_SUFFIX, SHM_SUFFIX)
"""SQLite keeps the write-ahead log and its index in files with these suffixes."""
_OBSOLETE_FILES: Final = ("ballast", "founding")
"""Files in a server's data directory that only earlier versions used, and that can be deleted."""

_REASON_BYTES_MAX: Final = 4096
_DISK_FULL_ERRNOS: Final = (errno.ENOSPC, errno.EDQUOT)


def is_disk_full(error: Exception, connection: apsw.Connection | None = None) -> bool:
    """Return whether an error means that the disk is full.

    :param connection: the connection that raised the error. SQLite reports an exceeded quota, or a WAL index
        that cannot grow, as a generic I/O error, and only the connection knows the errno.
    """
    if isinstance(error, OSError):
        return error.errno in _DISK_FULL_ERRNOS
    if isinstance(error, apsw.IOError):
        writes = (apsw.SQLITE_IOERR_WRITE, apsw.SQLITE_IOERR_SHMSIZE)
        code: int | None = getattr(error, "extendedresult", None)
        return code in writes and connection is not None and connection.system_errno in _DISK_FULL_ERRNOS
    return isinstance(error, apsw.FullError | StoreFull)


def is_out_of_descriptors(error: OSError) -> bool:
    """Return whether a file could not be opened only because too many are open."""
    return error.errno in (errno.EMFILE, errno.ENFILE)


class ServerDirectory:
    """Represents a server's data directory, which one process at a time can lock.

    :param path: the directory, created if necessary.
    :param reserve: the number of bytes that must be free for the server to start.
    """

    def __init__(self, path: Path, files: Files, reserve: int = 0) -> None:
        self.files: Final = files
        self.path: Final = path
        self.database: Final = path / DATABASE_FILE
        self._reserve: Final = reserve
        self._lock: Final = files.lock(path)
        self._identity: object = None

    def acquire(self, clean_up: Callable[[], object] = lambda: None) -> None:
        """Lock the directory, make it durable and check its free space.

        :param clean_up: called before the free space is checked, because temporary files may be filling the
            disk.
        :raises StoreBusy: another process holds the lock.
        :raises StoreFull: the disk is full.
        :raises StoreError: the directory cannot be created or used.
        """
        try:
            self._lock.acquire()
        except StoreError as error:
            if isinstance(error.__cause__, OSError) and is_disk_full(error.__cause__):
                raise self.disk_full_error() from error
            raise
        try:
            if not self.files.exists(
                self.database
            ):  # the process that created the directory may have died before the sync
                sync_parent(self.path.resolve(), self.files.sync)
            clean_up()
            if not self.has_free_space(0):
                raise self.disk_full_error()
        except OSError as error:
            self.release()
            raise self.to_store_error(error) from error
        except StoreError:
            self.release()
            raise

    def release(self) -> None:
        """Release the directory."""
        self._lock.release()

    def remove_obsolete(self) -> None:
        """Remove files that only earlier versions used, to free their space.

        :raises OSError: a file cannot be removed.
        """
        for name in _OBSOLETE_FILES:
            with contextlib.suppress(FileNotFoundError):
                self.files.remove(self.path / name)

    # Damage

    def damage_reason(self) -> str | None:
        """Return the reason that :meth:`mark_damaged` recorded, or None if the data is not marked as damaged.

        :raises OSError: the reason cannot be read.
        """
        for name in (DAMAGE_MARKER, QUARANTINE_DIRECTORY):  # earlier versions named the marker file "damaged"
            with contextlib.suppress(FileNotFoundError, IsADirectoryError):
                file = self.files.open(self.path / name, os.O_RDONLY)
                try:
                    return file.read(_REASON_BYTES_MAX, 0).decode(errors="replace")
                finally:
                    file.close()
        return None

    def mark_damaged(self, reason: str) -> None:
        """Record why the data is damaged, so that the next start quarantines it.

        :raises OSError: the reason cannot be written.
        """
        replace_durably(self.path / DAMAGE_MARKER, reason.encode()[:_REASON_BYTES_MAX], self.files)

    def quarantine(self, reason: str) -> str:
        """Move all data into the ``damaged`` directory.

        :returns: a notice for the operator.
        :raises StoreError: that directory already exists.
        :raises OSError: some files may not have been moved. The next start moves the rest.
        """
        target = self.path / QUARANTINE_DIRECTORY
        if self.files.exists(target):
            raise StoreError(
                f"The data in {self.path} is damaged again ({reason}); the previously damaged data is in "
                f"{target}. Check the disk, which may be failing. To continue, move {target} away and "
                "restart the server."
            )
        self.files.make_directory(self.path / _QUARANTINE_IN_PROGRESS)
        self.files.sync(self.path)
        self.finish_quarantine()
        return (
            f"The data in {self.path} was damaged ({reason}) and has been moved to {target}. The server "
            "starts empty and fetches the data from the others. To check whether it must be made a "
            f"voter again, run: {invocation.command(invocation.ADMIN, 'doctor', data=self.path)}"
        )

    def finish_quarantine(self) -> None:
        """Complete a quarantine that is in progress or was interrupted.

        :raises OSError: some files may not have been moved.
        """
        moving, files = self.path / _QUARANTINE_IN_PROGRESS, self.files
        if not files.exists(moving):
            return
        for name in files.names(self.path):
            if name not in {LOCK_FILE, _QUARANTINE_IN_PROGRESS} and not name.endswith(IGNORED_SUFFIXES):
                files.rename(self.path / name, moving / name)
        files.sync(moving)
        files.rename(moving, self.path / QUARANTINE_DIRECTORY)
        files.sync(self.path)

    # Checks while the server runs

    def record_database_identity(self) -> None:
        """Record the identity of the database file for :meth:`replacement_error`.

        :raises OSError: the file cannot be examined.
        """
        self._identity = self.files.identity(self.database)

    def replacement_error(self) -> StoreError | None:
        """Return an error if the database was removed or replaced while in use, otherwise None.

        Open files remain usable after they are unlinked, so without this check the server would keep running
        and lose all data on exit.
        """
        try:
            if self.files.identity(self.database) == self._identity:
                return None
        except FileNotFoundError, NotADirectoryError:
            pass
        except OSError:
            return None  # the next write will report the problem
        return StoreError(
            f"The files in {self.path} were removed or replaced while the server was running. Put them back as they"
            " were, then start the server again."
        )

    def has_free_space(self, size: int) -> bool:
        """Return whether the disk has ``size`` bytes free on top of the reserve."""
        try:
            return self.files.free(self.path) - size >= self._reserve
        except OSError:
            return False  # the next write will report the problem

    def disk_full_error(self, size: int = 0) -> StoreFull:
        """Return the error for a full disk.

        :param size: the number of bytes needed on top of the reserve.
        """
        needed = max(1, -(-(self._reserve + size) // MIB))
        return StoreFull(
            f"The disk of {self.path} is full. Free at least {needed} MiB there. If the server has stopped, start it again."
        )

    def to_store_error(self, error: OSError) -> StoreError:
        """Convert an operating system error into a store error."""
        if is_disk_full(error):
            return self.disk_full_error()
        return StoreError(
            f"Cannot use {self.path}: {error.strerror or error}. Check the disk and the permissions."
        )
