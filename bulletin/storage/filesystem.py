"""The file system as a store uses it, with so few operations that a simulated disk can have them all.

:class:`SystemFiles` is the real one; :mod:`tests.support.simulated_disk` has the simulated one.  SQLite uses the same
files through the VFS that :attr:`Files.vfs` names.
"""

import contextlib
import os
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Protocol

from bulletin.storage.directory import DirectoryLock, sync


class OpenFile(Protocol):
    """A file that is open."""

    def read(self, size: int, offset: int) -> bytes:
        """Read bytes at an offset; fewer if the file ends there.

        :raises OSError: they cannot be read.
        """

    def write(self, data: bytes, offset: int) -> None:
        """Write bytes at an offset.

        :raises OSError: any part of them may be written.
        """

    def sync(self) -> None:
        """Sync all written data.

        :raises OSError: the data may or may not be on the disk.
        """

    def close(self) -> None:
        """Close the file."""


class Lock(Protocol):
    """Reserves a directory for one process; see :class:`bulletin.storage.directory.DirectoryLock`."""

    def acquire(self) -> None:
        """Take the lock, and make the directory if it does not exist.

        :raises StoreBusy: another process has it.
        :raises StoreError: the directory cannot be used.
        """

    def release(self) -> None:
        """Release the lock, if this object has it."""


class Files(Protocol):
    """A file system.  All methods raise :class:`OSError` where the system would."""

    @property
    def vfs(self) -> str | None:
        """Name of the VFS through which SQLite uses these files; None: SQLite's default."""

    def exists(self, path: Path) -> bool:
        """Whether a file or directory is there."""

    def identity(self, path: Path) -> object:
        """Identify the file that has this name.  No other file has an equal value while this one is open."""

    def names(self, directory: Path) -> list[str]:
        """The names in a directory."""

    def open(self, path: Path, flags: int) -> OpenFile:
        """Open a file.

        :param flags: ``os.O_RDWR`` and the like.  A new file is for this user only.
        """

    def make_directory(self, path: Path) -> None:
        """Make a directory, if it does not exist."""

    def free(self, directory: Path) -> int:
        """Free bytes on the disk that a directory is on."""

    def remove(self, path: Path) -> None:
        """Remove a file."""

    def rename(self, source: Path, target: Path) -> None:
        """Rename a file; replace the file that has the new name."""

    def sync(self, path: Path) -> None:
        """Sync a file's data, or a directory's entries."""

    def lock(self, directory: Path) -> Lock:
        """Return a directory's lock, not taken yet."""


class SystemFile:
    """Implements :class:`OpenFile` with a descriptor."""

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
    """Implements :class:`Files` with the operating system's."""

    @property
    def vfs(self) -> str | None:
        return None

    def exists(self, path: Path) -> bool:
        return path.exists()

    def identity(self, path: Path) -> object:
        found = path.stat()
        return found.st_dev, found.st_ino

    def names(self, directory: Path) -> list[str]:
        return sorted(path.name for path in directory.iterdir())

    def open(self, path: Path, flags: int) -> OpenFile:
        return SystemFile(os.open(path, flags | os.O_CLOEXEC, 0o600))

    def make_directory(self, path: Path) -> None:
        path.mkdir(0o700, exist_ok=True)

    def free(self, directory: Path) -> int:
        found = os.statvfs(directory)
        # Some file systems report no sizes, such as a tmpfs without a limit.  That does not mean that they are full.
        return found.f_bavail * found.f_frsize if found.f_blocks else sys.maxsize

    def remove(self, path: Path) -> None:
        path.unlink()

    def rename(self, source: Path, target: Path) -> None:
        source.replace(target)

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
def coming(path: Path, files: Files) -> Iterator[Path]:
    """Yield a draft file to write to.  It is renamed to ``path`` once it is complete and synced.

    :raises OSError: the file could not be written, renamed or synced.
    """
    draft = path.with_name(path.name + ".new")
    _remove_draft(draft, files)
    try:
        yield draft
        files.sync(draft)
    except BaseException:
        # The next attempt would remove the draft, but until then it may fill the disk.
        with contextlib.suppress(OSError):
            _remove_draft(draft, files)
        raise
    files.rename(draft, path)
    files.sync(path.parent)


def _remove_draft(draft: Path, files: Files) -> None:
    """Remove an incomplete file, and SQLite's files beside it."""
    for left in files.names(draft.parent):
        if left.startswith(draft.name):
            files.remove(draft.with_name(left))
