"""A server's directory.

::

    lock               held by the process that uses the directory
    log.1, log.2, …    the log
    board.sqlite       the tables, with SQLite's files beside it
    search.sqlite      the full-text index
    copy.sqlite        a snapshot for another server; incoming.sqlite and snapshot.sqlite: one from another server
    damage             exists if the data was found to be damaged, and says why
    damaged            a folder with the data that was moved there because it was damaged
"""

import contextlib
import errno
import os
from collections.abc import Callable
from pathlib import Path
from typing import Final

import apsw

from bulletin.core import invocation
from bulletin.core.limits import MIB
from bulletin.core.store.interface import StoreError, StoreFull
from bulletin.storage.directory import LOCK_NAME, sync_name
from bulletin.storage.filesystem import Files, replace_durably

DATABASE: Final = "board.sqlite"
SEARCH: Final = "search.sqlite"
DAMAGE: Final = "damage"
DAMAGED: Final = "damaged"
_MOVING: Final = "damaged.new"
"""The name of the folder until everything is in it."""
WAL: Final = "-wal"
SHM: Final = "-shm"
JOURNALS: Final = (WAL, SHM)
"""SQLite's files beside a database: the write-ahead log, and its index."""
_OBSOLETE: Final = ("ballast", "founding")
"""Files of earlier versions."""

_REASON_BYTES_MAX: Final = 4096
_FULL: Final = (errno.ENOSPC, errno.EDQUOT)


def is_full(error: Exception, connection: apsw.Connection | None = None) -> bool:
    """Whether an error says that the disk is full.

    :param connection: the one that raised the error.  SQLite reports an exceeded quota, and a WAL index that cannot grow, as I/O errors;
        only the connection knows the system's error.
    """
    if isinstance(error, OSError):
        return error.errno in _FULL
    if isinstance(error, apsw.IOError):
        writes = (apsw.SQLITE_IOERR_WRITE, apsw.SQLITE_IOERR_SHMSIZE)
        code: int | None = getattr(error, "extendedresult", None)
        return code in writes and connection is not None and connection.system_errno in _FULL
    return isinstance(error, apsw.FullError | StoreFull)


class ServerDirectory:
    """A server's directory, which one process at a time can lock.

    :param path: made if it does not exist.
    :param reserve: bytes that must be free for a start.
    """

    def __init__(self, path: Path, files: Files, reserve: int = 0) -> None:
        self.files: Final = files
        self.path: Final = path
        self.database: Final = path / DATABASE
        self._reserve: Final = reserve
        self._lock: Final = files.lock(path)
        self._identity: object = None

    def acquire(self, clean_up: Callable[[], object] = lambda: None) -> None:
        """Lock the directory, and sync its name.

        :param clean_up: called before the free space is checked, since temporary files may be what fills the disk.
        :raises StoreBusy: another process has it.
        :raises StoreFull: the disk is full.
        :raises StoreError: the directory cannot be made or used.
        """
        try:
            self._lock.acquire()
        except StoreError as error:
            if isinstance(error.__cause__, OSError) and is_full(error.__cause__):
                raise self.full() from error
            raise
        try:
            if not self.files.exists(self.database):  # its maker may have ended before the sync
                sync_name(self.path.resolve(), self.files.sync)
            clean_up()
            if not self.can_spare(0):
                raise self.full()
        except OSError as error:
            self.release()
            raise self.refusal(error) from error
        except StoreError:
            self.release()
            raise

    def release(self) -> None:
        """Release the directory."""
        self._lock.release()

    def remove_obsolete(self) -> None:
        """Remove files of earlier versions that take room.

        :raises OSError: one cannot be removed.
        """
        for name in _OBSOLETE:
            with contextlib.suppress(FileNotFoundError):
                self.files.remove(self.path / name)

    # Damage

    def damage(self) -> str | None:
        """The reason that :meth:`note_damage` has stored; None if there is none.

        :raises OSError: the reason cannot be read.
        """
        for name in (DAMAGE, DAMAGED):  # earlier versions had a file of the second name
            with contextlib.suppress(FileNotFoundError, IsADirectoryError):
                file = self.files.open(self.path / name, os.O_RDONLY)
                try:
                    return file.read(_REASON_BYTES_MAX, 0).decode(errors="replace")
                finally:
                    file.close()
        return None

    def note_damage(self, why: str) -> None:
        """Store why the data is damaged, so that the next start moves it away.

        :raises OSError: the reason cannot be written.
        """
        replace_durably(self.path / DAMAGE, why.encode()[:_REASON_BYTES_MAX], self.files)

    def put_aside(self, why: str) -> str:
        """Move everything into the folder ``damaged``.

        :returns: a note for the operator.
        :raises StoreError: there is such a folder already.
        :raises OSError: some files may not be moved yet.  The next start moves the rest.
        """
        target = self.path / DAMAGED
        if self.files.exists(target):
            raise StoreError(
                f"The data in {self.path} is damaged ({why}), like that in {target} before. The disk may be failing: check it. To"
                f" go on, move {target} away, and start the server again."
            )
        self.files.make_directory(self.path / _MOVING)
        self.files.sync(self.path)
        self.finish_putting_aside()
        return (
            f"The data in {self.path} was damaged ({why}). It is in {target} now. The server begins anew, and copies everything from"
            f" the others. Then see whether it needs a vote: {invocation.command(invocation.ADMIN, 'doctor')}"
        )

    def finish_putting_aside(self) -> None:
        """Finish moving damaged data, if that was interrupted.

        :raises OSError: some files may not be moved yet.
        """
        moving, files = self.path / _MOVING, self.files
        if not files.exists(moving):
            return
        for name in files.names(self.path):
            if name not in {LOCK_NAME, _MOVING}:
                files.rename(self.path / name, moving / name)
        files.sync(moving)
        files.rename(moving, self.path / DAMAGED)
        files.sync(self.path)

    # In use

    def note_database(self) -> None:
        """Remember which file the database is, for :meth:`lost`.

        :raises OSError: the system does not say.
        """
        self._identity = self.files.identity(self.database)

    def lost(self) -> StoreError | None:
        """The error for a directory that was removed or replaced while the server used it; None if it is in place.

        Open files stay usable after their removal.  So the server would go on without noticing, and lose everything when it ends.
        """
        try:
            if self.files.identity(self.database) == self._identity:
                return None
        except (FileNotFoundError, NotADirectoryError):
            pass
        except OSError:
            return None  # the next write will tell
        return StoreError(
            f"The files in {self.path} were removed or replaced while the server was running. Put them back as they"
            " were, then start the server again."
        )

    def can_spare(self, size: int) -> bool:
        """Whether the disk has room for so many bytes besides the reserve."""
        try:
            return self.files.free(self.path) - size >= self._reserve
        except OSError:
            return False  # the next write will tell

    def full(self, size: int = 0) -> StoreFull:
        """The error for a full disk.

        :param size: bytes that are needed besides the reserve.
        """
        needed = max(1, -(-(self._reserve + size) // MIB))
        return StoreFull(
            f"The disk of {self.path} is full. Free at least {needed} MiB there. If the server has stopped, start it again."
        )

    def refusal(self, error: OSError) -> StoreError:
        """The store's error for an error of the system."""
        if is_full(error):
            return self.full()
        return StoreError(
            f"Cannot use {self.path}: {error.strerror or error}. Check the disk and the permissions."
        )
