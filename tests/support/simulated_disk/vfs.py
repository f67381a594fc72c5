"""Implements an SQLite VFS on top of a simulated disk."""

import contextlib
import errno
import itertools
import os
import weakref
from collections.abc import Iterator
from pathlib import Path
from random import Random
from typing import TYPE_CHECKING, ClassVar, Final

import apsw

if TYPE_CHECKING:
    from tests.support.simulated_disk.mount import Mount, OpenedFile

_NEW_JOURNAL: Final = apsw.SQLITE_OPEN_MAIN_JOURNAL | apsw.SQLITE_OPEN_SUPER_JOURNAL | apsw.SQLITE_OPEN_WAL
"""As in SQLite's Unix VFS, the first sync of these files also syncs their directory."""


@contextlib.contextmanager
def _as_sqlite_error(mount: Mount, code: int) -> Iterator[None]:
    """Convert an ``OSError`` into the error that SQLite's Unix VFS would report.

    :param code: the operation's extended result code. Only a write can report a full disk.
    """
    try:
        yield
    except OSError as error:
        mount.last_errno = error.errno or 0
        if code == apsw.SQLITE_IOERR_WRITE and error.errno == errno.ENOSPC:
            raise apsw.FullError(str(error)) from error
        failure = apsw.IOError(str(error))
        failure.extendedresult = code  # type: ignore[attr-defined]  # apsw looks for it
        raise failure from error


class _FileIO:
    """Implements the I/O methods that SQLite needs from every open file."""

    def __init__(self, mount: Mount, path: str, opened: OpenedFile, *, syncs_directory: bool = False) -> None:
        """Wrap an open simulated file.

        :param syncs_directory: whether the first sync also makes the file's directory entry durable.
        """
        self._mount: Final = mount
        self._path: Final = path
        self._opened: Final = opened
        self._syncs_directory = syncs_directory

    def xRead(self, amount: int, offset: int) -> bytes:
        with _as_sqlite_error(self._mount, apsw.SQLITE_IOERR_READ):
            return self._opened.read(amount, offset)

    def xWrite(self, data: bytes, offset: int) -> None:
        with _as_sqlite_error(self._mount, apsw.SQLITE_IOERR_WRITE):
            self._opened.write(data, offset)

    def xTruncate(self, size: int) -> None:
        with _as_sqlite_error(self._mount, apsw.SQLITE_IOERR_TRUNCATE):
            self._opened.truncate(size)

    def xSync(self, _flags: int) -> None:
        with _as_sqlite_error(self._mount, apsw.SQLITE_IOERR_FSYNC):
            self._opened.sync()
            if self._syncs_directory:
                self._mount.sync(Path(self._path).parent)
        self._syncs_directory = False

    def xFileSize(self) -> int:
        return len(self._opened.file.content)

    def xFileControl(self, _operation: int, _pointer: int) -> bool:
        """Decline all file controls, which are optional."""
        return False

    def xSectorSize(self) -> int:
        """Return the same sector size as SQLite's Unix VFS."""
        return 4096

    def xDeviceCharacteristics(self) -> int:
        """Promise that a write never damages adjacent bytes, as SQLite's Unix VFS does."""
        return apsw.SQLITE_IOCAP_POWERSAFE_OVERWRITE


class JournalFile(_FileIO):
    """Represents any file other than a main database. Such files need no locking."""

    def xClose(self) -> None:
        """Do nothing, because the file holds no resources."""

    def xLock(self, _level: int) -> None:
        """Do nothing, because no other process uses the file."""

    def xUnlock(self, _level: int) -> None:
        """Do nothing, because the file is never locked."""

    def xCheckReservedLock(self) -> bool:
        return False


class DatabaseFile(_FileIO, apsw.VFSFile):
    """Keeps a database's content on the simulated disk, and its locks and WAL index on a real, empty file."""

    def __init__(self, mount: Mount, path: str, opened: OpenedFile) -> None:
        _FileIO.__init__(self, mount, path, opened)
        flags = apsw.SQLITE_OPEN_READWRITE | apsw.SQLITE_OPEN_MAIN_DB
        apsw.VFSFile.__init__(self, "unix-excl", mount.disk.placeholder(mount.number, path), [flags, 0])


class DiskVFS(apsw.VFS):
    """Exposes a mount as a VFS, which stays registered with SQLite for the lifetime of this object."""

    _numbers: ClassVar[Iterator[int]] = itertools.count(1)

    def __init__(self, mount: Mount) -> None:
        self._weak_mount: Final = weakref.ref(mount)
        self.name: Final = f"simulated-disk-{next(self._numbers)}"
        super().__init__(self.name, base="unix")

    @property
    def _mount(self) -> Mount:
        mount = self._weak_mount()
        assert mount is not None, "a mount must outlive its open files"
        return mount

    def xGetLastError(self) -> tuple[int, str]:
        return self._mount.last_errno, ""

    def xFullPathname(self, name: str) -> str:
        """Return the name unchanged, because simulated paths are already absolute."""
        return name

    def xOpen(self, name: str | apsw.URIFilename | None, flags: list[int]) -> JournalFile | DatabaseFile:  # type: ignore[override]  # any object with the methods will do
        mount, open_flags = self._mount, flags[0]
        flags[1] = open_flags
        if name is None:
            return JournalFile(mount, "", mount.unnamed())
        path = name.filename() if isinstance(name, apsw.URIFilename) else name
        try:
            opened = mount.open(Path(path), os.O_CREAT if open_flags & apsw.SQLITE_OPEN_CREATE else 0)
        except OSError as error:
            raise apsw.CantOpenError(str(error)) from error
        if open_flags & apsw.SQLITE_OPEN_MAIN_DB:
            return DatabaseFile(mount, path, opened)
        is_new = open_flags & apsw.SQLITE_OPEN_CREATE and open_flags & _NEW_JOURNAL
        return JournalFile(mount, path, opened, syncs_directory=bool(is_new))

    def xAccess(self, pathname: str, _flags: int) -> bool:
        return self._mount.exists(Path(pathname))

    def xDelete(self, filename: str, syncdir: bool) -> None:
        path = Path(filename)
        if not self._mount.exists(path):
            error = apsw.IOError(f"{filename} is not there")
            error.extendedresult = apsw.SQLITE_IOERR_DELETE_NOENT  # type: ignore[attr-defined]  # apsw looks for it
            raise error
        with _as_sqlite_error(self._mount, apsw.SQLITE_IOERR_DELETE):
            self._mount.remove(path)
            if syncdir:
                self._mount.sync(path.parent)


class _SeedingVFS(apsw.VFS):
    def __init__(self, name: str, random: Random) -> None:
        self._random: Final = random
        super().__init__(name, base="unix")

    def xRandomness(self, size: int) -> bytes:
        return self._random.randbytes(size)


def seed_sqlite(random: Random) -> None:
    """Reseed SQLite's process-wide random generator, which makes WAL salts reproducible."""
    default_vfs = apsw.vfs_names()[0]
    seeding = _SeedingVFS("seeding", random)
    apsw.set_default_vfs("seeding")
    try:
        apsw.randomness(0)
        apsw.randomness(1)
    finally:
        apsw.set_default_vfs(default_vfs)
        seeding.unregister()
