"""Models a disk's files and directory entries, and tracks which changes are not synced yet."""

import errno
import os
import shutil
import sys
import tempfile
import weakref
from collections.abc import Callable
from pathlib import Path
from random import Random
from typing import Final

from tests.support.simulated_disk.file import File
from tests.support.simulated_disk.mount import Mount
from tests.support.simulated_disk.power_loss import Renamed, SurvivalPolicy, some

Fault = Callable[[str, str], OSError | None]
"""A fault hook takes a path and an operation, and returns the error to raise or None.

The operations are ``write``, ``truncate``, ``sync``, ``name`` and ``read``.
"""


class SimulatedDisk:
    """Simulates one machine's disk."""

    def __init__(self, random: Random) -> None:
        """Create an empty, unmounted disk.

        :param random: the source of all randomness, including member ids.
        """
        self.random: Final = random
        self.names: dict[str, File] = {"/": File(is_directory=True)}
        """Maps each path to its file, as the running system sees it."""
        self._synced_names: dict[str, File] = dict(self.names)
        self._pending_names: list[Renamed] = []
        self.unnamed: Final[weakref.WeakSet[File]] = weakref.WeakSet()
        """These anonymous files use space until they are no longer open."""
        self.locked: set[str] = set()
        """These directories are locked."""
        self.capacity: int | None = None
        """The total size of all files is limited to this many bytes, or unlimited if it is None."""
        self.fault: Fault = lambda _path, _kind: None
        """This hook is called before each operation, and may make it fail."""
        self.ignores_sync: Callable[[str], bool] = lambda _path: False
        """This hook returns whether a sync of the given file reports success without doing anything."""
        self.watch: Callable[[str, str], object] = lambda _path, _kind: None
        """This hook is called with the path and the kind of each modifying operation, before it runs."""
        self.operations = 0
        """This counts the modifying operations so far."""
        self._operations_left: int | None = None
        self._crash: Callable[[], object] = lambda: None
        self.mounted: Mount | None = None
        """This is the running process's view of the disk, if there is one."""
        self.mounts = 0
        """This counts the processes that have mounted the disk."""
        self._placeholder_directory: Path | None = None

    # Starting and crashing processes

    def mount(self) -> Mount:
        """Kill the previous process, if any, and return a new process's view of the disk.

        Each process has its own view, so that its operations fail once it is dead.
        """
        self.kill()
        self.mounts += 1
        self.mounted = Mount(self, self.mounts)
        return self.mounted

    def kill(self) -> None:
        """End the process as ``kill -9`` would. Its unsynced changes remain until the power fails."""
        if self.mounted is not None:
            self.mounted.dead = True
        self.mounted = None
        self.locked.clear()
        self.unnamed.clear()
        self._operations_left = None

    def cut_power(self, keep: SurvivalPolicy | None = None) -> None:
        """Simulate a power loss.

        :param keep: selects the unsynced operations that survive. By default, a random subset does.
        """
        self.kill()
        image = self.image(keep)
        self.names = image.names
        self._synced_names = image._synced_names
        self._pending_names.clear()

    def image(self, keep: SurvivalPolicy | None = None, random: Random | None = None) -> SimulatedDisk:
        """Return a new disk in the state that a power loss would leave this one in.

        :param keep: selects the unsynced operations that survive. By default, a random subset does.
        :param random: the new disk's generator. By default, it shares this disk's.
        """
        keep = keep or some(self.random)
        names = dict(self._synced_names)
        for operation in keep(self._pending_names):
            assert isinstance(operation, Renamed)
            _rename(names, operation)
        survivors: dict[int, File] = {}
        surviving_names = {}
        for path, file in names.items():
            if id(file) not in survivors:
                survivors[id(file)] = file.after_power_loss(keep)
            surviving_names[path] = survivors[id(file)]
        image = SimulatedDisk(random or self.random)
        image.names = {
            path: file for path, file in surviving_names.items() if _is_reachable(path, surviving_names)
        }
        image._synced_names = dict(image.names)
        return image

    def stop_after(self, operations: int | None, crash: Callable[[], object] = lambda: None) -> None:
        """End the process after this many further modifying operations, or never if the number is None.

        :param crash: :meth:`cut_power`, :meth:`kill`, or a function that calls one of them.
        """
        self._operations_left = operations
        self._crash = crash

    # Called by mounts

    def before_operation(self, mount: Mount, path: str, kind: str) -> None:
        """Count an operation that is about to run, and apply the hooks and any scheduled crash.

        :raises OSError: the operation must fail.
        """
        self._check_alive(mount)
        if kind != "read":
            self.operations += 1
            self.watch(path, kind)
            if self._operations_left is not None:
                self._operations_left -= 1
                if self._operations_left < 0:
                    self._crash()
                    self._check_alive(mount)
        error = self.fault(path, kind)
        if error is not None:
            if kind == "sync":
                self._drop_pending_writes(path)
            raise error

    def _check_alive(self, mount: Mount) -> None:
        if mount.dead:
            raise OSError(errno.EIO, "the power is off, or the process has ended")

    def _drop_pending_writes(self, path: str) -> None:
        """Drop a random subset of a file's pending writes, as the kernel may after a failed sync."""
        file = self.names.get(path)
        if file is not None:
            file.pending = [operation for operation in file.pending if self.random.random() < 0.5]

    @property
    def used(self) -> int:
        """Return the total size of all files in bytes."""
        return sum(len(file.content) for file in (*self.names.values(), *self.unnamed))

    @property
    def free(self) -> int:
        """Return the number of free bytes."""
        return sys.maxsize if self.capacity is None else max(0, self.capacity - self.used)

    def require_space(self, extra_bytes: int) -> None:
        """Check that the disk has space for a file to grow by this many bytes.

        :raises OSError: the disk is full.
        """
        if extra_bytes > 0 and extra_bytes > self.free:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    def rename(self, operation: Renamed) -> None:
        """Create, rename or remove a directory entry without syncing it."""
        _rename(self.names, operation)
        self._pending_names.append(operation)

    def sync_names(self, directory: str) -> None:
        """Make the entries of a directory durable."""
        still_pending = []
        for operation in self._pending_names:
            name = operation.target if operation.target is not None else operation.source
            assert name is not None
            if os.path.dirname(name) == directory:  # noqa: PTH120 - a simulated path
                _rename(self._synced_names, operation)
            else:
                still_pending.append(operation)
        self._pending_names = still_pending

    # Inspecting and changing the disk between processes

    def flip(self, path: str, bit: int) -> None:
        """Flip one bit of a file."""
        file = self.names[path]
        for content in (file.content, file.synced):
            if bit // 8 < len(content):
                content[bit // 8] ^= 1 << bit % 8

    def files(self) -> dict[str, bytes]:
        """Return the content of every file by path, as the running system sees it."""
        return {path: bytes(file.content) for path, file in self.names.items() if not file.is_directory}

    def put(self, path: str, data: bytes) -> None:
        """Create a synced file and its parent directories."""
        for directory in reversed(Path(path).parents):
            if str(directory) not in self.names:
                self.names[str(directory)] = self._synced_names[str(directory)] = File(is_directory=True)
        self.names[path] = self._synced_names[path] = File(data)

    def forget(self, path: str) -> None:
        """Make a file disappear permanently."""
        del self.names[path]
        self._synced_names.pop(path, None)

    def placeholder(self, mount: int, path: str) -> str:
        """Return the path of the real, empty file that SQLite locks instead of a simulated database."""
        if self._placeholder_directory is None:
            self._placeholder_directory = Path(tempfile.mkdtemp(prefix="bulletin-disk-"))
            weakref.finalize(self, shutil.rmtree, self._placeholder_directory, ignore_errors=True)
        placeholder = self._placeholder_directory / f"{mount}{path.replace('/', '-')}"
        placeholder.touch()
        return str(placeholder)


def _rename(names: dict[str, File], operation: Renamed) -> None:
    if operation.source is not None:
        names.pop(operation.source, None)
    if operation.target is not None:
        assert isinstance(operation.file, File)
        names[operation.target] = operation.file
        if operation.file.is_directory and operation.source is not None:
            for path in [path for path in names if path.startswith(f"{operation.source}/")]:
                names[operation.target + path.removeprefix(operation.source)] = names.pop(path)


def _is_reachable(path: str, names: dict[str, File]) -> bool:
    return all(str(parent) in names for parent in Path(path).parents)
