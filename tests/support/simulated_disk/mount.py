"""Provides one process's view of a simulated disk."""

import errno
import os
from pathlib import Path
from typing import TYPE_CHECKING, Final

from bulletin.core.store.errors import StoreBusy, StoreError
from tests.support.simulated_disk.file import File
from tests.support.simulated_disk.power_loss import Renamed, Truncated, Wrote
from tests.support.simulated_disk.vfs import DiskVFS

if TYPE_CHECKING:
    from bulletin.storage.disk.filesystem import Lock
    from tests.support.simulated_disk.disk import SimulatedDisk


class OpenedFile:
    """Implements :class:`bulletin.storage.disk.filesystem.OpenFile` on a simulated disk."""

    def __init__(self, mount: Mount, path: str, file: File, *, synced: bool = False) -> None:
        """Open a simulated file.

        :param synced: whether every write is synced, as with ``O_DSYNC``.
        """
        self._mount: Final = mount
        self._disk: Final = mount.disk
        self._path: Final = path
        self._synced: Final = synced
        self.file: Final = file

    def read(self, size: int, offset: int) -> bytes:
        if not self._mount.dead:
            self._disk.before_operation(self._mount, self._path, "read")
        return bytes(self.file.content[offset : offset + size])

    def write(self, data: bytes, offset: int) -> None:
        self._disk.before_operation(self._mount, self._path, "write")
        self._disk.require_space(offset + len(data) - len(self.file.content))
        self.file.modify(Wrote(offset, bytes(data)))
        if self._synced:
            self.sync()

    def truncate(self, size: int) -> None:
        self._disk.before_operation(self._mount, self._path, "truncate")
        self.file.modify(Truncated(size))

    def reserve(self, size: int) -> None:
        """Extend the file to at least this size, like ``posix_fallocate``."""
        if len(self.file.content) < size:
            self._disk.before_operation(self._mount, self._path, "truncate")
            self._disk.require_space(size - len(self.file.content))
            self.file.modify(Truncated(size))

    def sync(self) -> None:
        self._disk.before_operation(self._mount, self._path, "sync")
        if not self._disk.ignores_sync(self._path):
            self.file.sync()

    def close(self) -> None:
        """Do nothing, because a simulated file holds no resources."""


class Mount:
    """Implements :class:`bulletin.storage.disk.filesystem.Files` for one process on a simulated disk."""

    def __init__(self, disk: SimulatedDisk, number: int) -> None:
        """Create the view for a new process.

        :param number: the process's ordinal number on this disk, starting at 1.
        """
        self.disk: Final = disk
        self.number: Final = number
        self.dead = False
        """This is True once the process has been killed or has lost power."""
        self.last_errno = 0
        """This is the errno of the last error that was reported to SQLite."""
        self._vfs: DiskVFS | None = None

    @property
    def vfs(self) -> str:
        if self._vfs is None:
            self._vfs = DiskVFS(self)
        return self._vfs.name

    def exists(self, path: Path) -> bool:
        return str(path) in self.disk.names

    def identity(self, path: Path) -> object:
        return self._find(str(path))

    def names(self, directory: Path) -> list[str]:
        self._find(str(directory))
        return sorted(Path(path).name for path in self.disk.names if Path(path).parent == directory)

    def open(self, path: Path, flags: int) -> OpenedFile:
        name = str(path)
        if flags & os.O_CREAT and name not in self.disk.names:
            self.create(name)
        elif flags & os.O_EXCL:
            raise FileExistsError(errno.EEXIST, os.strerror(errno.EEXIST), name)
        if self._find(name).is_directory:
            raise IsADirectoryError(errno.EISDIR, os.strerror(errno.EISDIR), name)
        opened = OpenedFile(self, name, self._find(name), synced=bool(flags & os.O_DSYNC))
        if flags & os.O_TRUNC and opened.file.content:
            opened.truncate(0)
        return opened

    def make_directory(self, path: Path) -> None:
        if str(path) not in self.disk.names:
            self.create(str(path), is_directory=True)

    def unnamed(self) -> OpenedFile:
        """Create and open an anonymous temporary file."""
        file = File()
        self.disk.unnamed.add(file)
        return OpenedFile(self, "", file)

    def free(self, directory: Path) -> int:
        self._find(str(directory))
        return self.disk.free

    def create(self, path: str, *, is_directory: bool = False) -> File:
        """Create a file or directory."""
        self._find(os.path.dirname(path))  # noqa: PTH120 - a simulated path
        self.disk.before_operation(self, path, "name")
        file = File(is_directory=is_directory)
        self.disk.rename(Renamed(None, path, file))
        return file

    def remove(self, path: Path) -> None:
        file = self._find(str(path))
        self.disk.before_operation(self, str(path), "name")
        self.disk.rename(Renamed(str(path), None, file))

    def rename(self, source: Path, target: Path) -> None:
        file = self._find(str(source))
        self.disk.before_operation(self, str(target), "name")
        self.disk.rename(Renamed(str(source), str(target), file))

    def sync(self, path: Path) -> None:
        file = self._find(str(path))
        self.disk.before_operation(self, str(path), "sync")
        if file.is_directory:
            self.disk.sync_names(str(path))
        else:
            file.sync()

    def lock(self, directory: Path) -> Lock:
        return DiskLock(self, directory)

    def _find(self, path: str) -> File:
        file = self.disk.names.get(path)
        if file is None:
            raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), path)
        return file


class DiskLock:
    """Implements :class:`bulletin.storage.disk.filesystem.Lock` on a simulated disk."""

    def __init__(self, mount: Mount, directory: Path) -> None:
        self._mount: Final = mount
        self._directory: Final = directory
        self._is_held = False

    def acquire(self) -> None:
        disk, directory = self._mount.disk, self._directory
        try:
            for missing in (*reversed(directory.parents), directory):
                if str(missing) not in disk.names:
                    self._mount.create(str(missing), is_directory=True)
                    self._mount.sync(missing.parent)
        except OSError as error:
            raise StoreError(f"Cannot keep data in {directory}: {error.strerror}.") from error
        if str(directory) in disk.locked:
            raise StoreBusy(f"Another process is using {directory}. Stop it, or choose another --data.")
        disk.locked.add(str(directory))
        self._is_held = True

    def release(self) -> None:
        if self._is_held and not self._mount.dead:
            self._mount.disk.locked.discard(str(self._directory))
        self._is_held = False
