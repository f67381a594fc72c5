"""One process's view of a simulated disk."""

import errno
import os
from pathlib import Path
from typing import TYPE_CHECKING, Final

from bulletin.core.store.interface import StoreBusy, StoreError
from tests.support.simulated_disk.file import File
from tests.support.simulated_disk.keeping import Renamed, Truncated, Wrote
from tests.support.simulated_disk.vfs import DiskVFS

if TYPE_CHECKING:
    from bulletin.storage.filesystem import Lock
    from tests.support.simulated_disk.disk import SimulatedDisk


class OpenedFile:
    """An open file; implements :class:`bulletin.storage.filesystem.OpenFile`."""

    def __init__(self, mount: "Mount", path: str, file: File, *, synced: bool = False) -> None:
        """It is open.

        :param synced: each write is synced by itself.
        """
        self._mount: Final = mount
        self._disk: Final = mount.disk
        self._path: Final = path
        self._synced: Final = synced
        self.file: Final = file
        """Its bytes."""

    def read(self, size: int, offset: int) -> bytes:
        """See :meth:`bulletin.storage.filesystem.OpenFile.read`."""
        if not self._mount.dead:
            self._disk.happen(self._mount, self._path, "read")
        return bytes(self.file.content[offset : offset + size])

    def write(self, data: bytes, offset: int) -> None:
        """See :meth:`bulletin.storage.filesystem.OpenFile.write`."""
        self._disk.happen(self._mount, self._path, "write")
        self._disk.room_for(offset + len(data) - len(self.file.content))
        self.file.do(Wrote(offset, bytes(data)))
        if self._synced:
            self.sync()

    def truncate(self, size: int) -> None:
        """Cut the file off."""
        self._disk.happen(self._mount, self._path, "truncate")
        self.file.do(Truncated(size))

    def reserve(self, size: int) -> None:
        """See :meth:`bulletin.storage.filesystem.OpenFile.reserve`."""
        if len(self.file.content) < size:
            self._disk.happen(self._mount, self._path, "truncate")
            self._disk.room_for(size - len(self.file.content))
            self.file.do(Truncated(size))

    def sync(self) -> None:
        """See :meth:`bulletin.storage.filesystem.OpenFile.sync`."""
        self._disk.happen(self._mount, self._path, "sync")
        if not self._disk.lies(self._path):
            self.file.sync()

    def close(self) -> None:
        """See :meth:`bulletin.storage.filesystem.OpenFile.close`."""


class Mount:
    """Implements :class:`bulletin.storage.filesystem.Files`."""

    def __init__(self, disk: "SimulatedDisk", number: int) -> None:
        """A process begins.

        :param number: 1, 2, 3, … of the processes on this disk.
        """
        self.disk: Final = disk
        self.number: Final = number
        self.dead = False
        """Whether the process has ended."""
        self.last_errno = 0
        """The system's last error of which SQLite was told."""
        self._vfs: DiskVFS | None = None

    @property
    def vfs(self) -> str:
        """See :attr:`bulletin.storage.filesystem.Files.vfs`."""
        if self._vfs is None:
            self._vfs = DiskVFS(self)
        return self._vfs.name

    def exists(self, path: Path) -> bool:
        """See :meth:`bulletin.storage.filesystem.Files.exists`."""
        return str(path) in self.disk.names

    def identity(self, path: Path) -> object:
        """See :meth:`bulletin.storage.filesystem.Files.identity`."""
        return self._find(str(path))

    def names(self, directory: Path) -> list[str]:
        """See :meth:`bulletin.storage.filesystem.Files.names`."""
        self._find(str(directory))
        return sorted(Path(path).name for path in self.disk.names if Path(path).parent == directory)

    def open(self, path: Path, flags: int) -> OpenedFile:
        """See :meth:`bulletin.storage.filesystem.Files.open`."""
        name = str(path)
        if flags & os.O_CREAT and name not in self.disk.names:
            self.make(name)
        elif flags & os.O_EXCL:
            raise FileExistsError(errno.EEXIST, os.strerror(errno.EEXIST), name)
        if self._find(name).is_directory:
            raise IsADirectoryError(errno.EISDIR, os.strerror(errno.EISDIR), name)
        opened = OpenedFile(self, name, self._find(name), synced=bool(flags & os.O_DSYNC))
        if flags & os.O_TRUNC and opened.file.content:
            opened.truncate(0)
        return opened

    def make_directory(self, path: Path) -> None:
        """See :meth:`bulletin.storage.filesystem.Files.make_directory`."""
        if str(path) not in self.disk.names:
            self.make(str(path), is_directory=True)

    def unnamed(self) -> OpenedFile:
        """A file without a name."""
        file = File()
        self.disk.unnamed.add(file)
        return OpenedFile(self, "", file)

    def free(self, directory: Path) -> int:
        """See :meth:`bulletin.storage.filesystem.Files.free`."""
        self._find(str(directory))
        return self.disk.free

    def make(self, path: str, *, is_directory: bool = False) -> File:
        """A new file, or directory."""
        self._find(os.path.dirname(path))  # noqa: PTH120 - a simulated path
        self.disk.happen(self, path, "name")
        file = File(is_directory=is_directory)
        self.disk.rename(Renamed(None, path, file))
        return file

    def remove(self, path: Path) -> None:
        """See :meth:`bulletin.storage.filesystem.Files.remove`."""
        file = self._find(str(path))
        self.disk.happen(self, str(path), "name")
        self.disk.rename(Renamed(str(path), None, file))

    def rename(self, source: Path, target: Path) -> None:
        """See :meth:`bulletin.storage.filesystem.Files.rename`."""
        file = self._find(str(source))
        self.disk.happen(self, str(target), "name")
        self.disk.rename(Renamed(str(source), str(target), file))

    def sync(self, path: Path) -> None:
        """See :meth:`bulletin.storage.filesystem.Files.sync`."""
        file = self._find(str(path))
        self.disk.happen(self, str(path), "sync")
        if file.is_directory:
            self.disk.sync_names(str(path))
        else:
            file.sync()

    def lock(self, directory: Path) -> "Lock":
        """See :meth:`bulletin.storage.filesystem.Files.lock`."""
        return DiskLock(self, directory)

    def _find(self, path: str) -> File:
        file = self.disk.names.get(path)
        if file is None:
            raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), path)
        return file


class DiskLock:
    """Implements :class:`bulletin.storage.filesystem.Lock`."""

    def __init__(self, mount: Mount, directory: Path) -> None:
        """It is not taken yet."""
        self._mount: Final = mount
        self._directory: Final = directory
        self._is_held = False

    def acquire(self) -> None:
        """See :meth:`bulletin.storage.filesystem.Lock.acquire`."""
        disk, directory = self._mount.disk, self._directory
        try:
            for missing in (*reversed(directory.parents), directory):
                if str(missing) not in disk.names:
                    self._mount.make(str(missing), is_directory=True)
                    self._mount.sync(missing.parent)
        except OSError as error:
            raise StoreError(f"Cannot keep data in {directory}: {error.strerror}.") from error
        if str(directory) in disk.locked:
            raise StoreBusy(f"Another process uses {directory}. Stop it, or choose another --data.")
        disk.locked.add(str(directory))
        self._is_held = True

    def release(self) -> None:
        """See :meth:`bulletin.storage.filesystem.Lock.release`."""
        if self._is_held and not self._mount.dead:
            self._mount.disk.locked.discard(str(self._directory))
        self._is_held = False
