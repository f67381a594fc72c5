"""Defines the small file system interface that the store uses, so that tests can simulate the disk.

:class:`SystemFiles` is the real implementation, and :mod:`tests.support.simulated_disk` has the simulated
one. SQLite reaches the same files through the VFS named by :attr:`Files.vfs`.
"""

import contextlib
import os
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Protocol

from bulletin.storage.disk.directory_lock import DirectoryLock, sync
from bulletin.system.paths import exists


class OpenFile(Protocol):
    """Provides positional reads and writes on an open file."""

    def read(self, size: int, offset: int) -> bytes:
        """Read up to ``size`` bytes at an offset.

        :raises OSError: the read failed.
        """

    def write(self, data: bytes, offset: int) -> None:
        """Write bytes at an offset.

        :raises OSError: the write failed. Any part of the data may have been written.
        """

    def sync(self) -> None:
        """Sync all written data.

        :raises OSError: the data may or may not be on the disk.
        """

    def close(self) -> None:
        """Close the file."""


class Lock(Protocol):
    """Locks a directory for one process (:class:`bulletin.storage.disk.directory_lock.DirectoryLock`)."""

    def acquire(self) -> None:
        """Acquire the lock, creating the directory if necessary.

        :raises StoreBusy: another process holds the lock.
        :raises StoreError: the directory cannot be used.
        """

    def release(self) -> None:
        """Release the lock if it is held."""


class Files(Protocol):
    """Abstracts a file system. Every method raises :class:`OSError` where the operating system would."""

    @property
    def vfs(self) -> str | None:
        """Return the name of the SQLite VFS for these files, or None for SQLite's default."""

    def exists(self, path: Path) -> bool:
        """Return whether a file or directory exists."""

    def identity(self, path: Path) -> object:
        """Return a value that identifies the file at this path. It is unique as long as the file is open."""

    def names(self, directory: Path) -> list[str]:
        """Return the names of the entries in a directory."""

    def open(self, path: Path, flags: int) -> OpenFile:
        """Open a file. A newly created file is accessible to this user only.

        :param flags: the flags of :func:`os.open`, such as ``os.O_RDWR``.
        """

    def make_directory(self, path: Path) -> None:
        """Create a directory if it does not exist."""

    def free(self, directory: Path) -> int:
        """Return the number of free bytes on the disk that holds a directory."""

    def remove(self, path: Path) -> None:
        """Remove a file."""

    def rename(self, source: Path, target: Path) -> None:
        """Rename a file, replacing the target if it exists."""

    def sync(self, path: Path) -> None:
        """Sync a file's data, or a directory's entries."""

    def lock(self, directory: Path) -> Lock:
        """Return a lock for a directory, without acquiring it."""


class SystemFile:
    """Implements :class:`OpenFile` on a file descriptor."""

    def __init__(self, descriptor: int) -> None:
        self._descriptor = descriptor

    def read(self, size: int, offset: int) -> bytes:
        return os.pread(self._descriptor, size, offset)

    def write(self, data: bytes, offset: int) -> None:
        written = os.pwrite(self._descriptor, data, offset)
        while written < len(data):
            written += os.pwrite(self._descriptor, data[written:], offset + written)

    def sync(self) -> None:
        os.fsync(self._descriptor)

    def close(self) -> None:
        os.close(self._descriptor)


class SystemFiles:
    """Implements :class:`Files` on the operating system's file system."""

    @property
    def vfs(self) -> str | None:
        return None

    def exists(self, path: Path) -> bool:
        return exists(path)

    def identity(self, path: Path) -> object:
        stats = path.stat()
        return stats.st_dev, stats.st_ino

    def names(self, directory: Path) -> list[str]:
        return sorted(path.name for path in directory.iterdir())

    def open(self, path: Path, flags: int) -> OpenFile:
        return SystemFile(os.open(path, flags | os.O_CLOEXEC, 0o600))

    def make_directory(self, path: Path) -> None:
        path.mkdir(0o700, exist_ok=True)

    def free(self, directory: Path) -> int:
        stats = os.statvfs(directory)
        # Some file systems report no sizes, such as a tmpfs without a limit. That does not mean that they are full.
        return stats.f_bavail * stats.f_frsize if stats.f_blocks else sys.maxsize

    def remove(self, path: Path) -> None:
        path.unlink()

    def rename(self, source: Path, target: Path) -> None:
        os.replace(source, target)  # noqa: PTH105 - Path.replace would build another Path for each blob

    def sync(self, path: Path) -> None:
        sync(path)

    def lock(self, directory: Path) -> Lock:
        return DirectoryLock(directory)


SYSTEM_FILES = SystemFiles()


def replace_durably(path: Path, data: bytes, files: Files = SYSTEM_FILES) -> None:
    """Replace a file's content atomically, and sync the file and its directory.

    :raises OSError: the file has either the old or the new content.
    """
    scratch = path.with_name(path.name + ".new")
    file = files.open(scratch, os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
    try:
        file.write(data, 0)
        file.sync()
    finally:
        file.close()
    files.rename(scratch, path)
    files.sync(path.parent)


@contextlib.contextmanager
def atomic_write(path: Path, files: Files) -> Iterator[Path]:
    """Yield a temporary path to write to, then sync it and rename it to ``path``.

    :raises OSError: the file could not be written, renamed or synced.
    """
    draft = path.with_name(path.name + ".new")
    _remove_draft(draft, files)
    try:
        yield draft
        files.sync(draft)
    except BaseException:
        # Remove the partial file now, because it may fill the disk until the next attempt.
        with contextlib.suppress(OSError):
            _remove_draft(draft, files)
        raise
    files.rename(draft, path)
    files.sync(path.parent)


def _remove_draft(draft: Path, files: Files) -> None:
    """Remove a partially written file and its SQLite journal files."""
    for name in files.names(draft.parent):
        if name.startswith(draft.name):
            files.remove(draft.with_name(name))
