"""The files ``log.1``, ``log.2``, … of a server's journal.  A thread of its own syncs them."""

import os
from collections.abc import Callable
from pathlib import Path
from queue import SimpleQueue
from threading import Thread
from time import monotonic
from typing import Final

from bulletin.core.limits import MIB
from bulletin.core.store.interface import StoreError
from bulletin.storage.directory import sync
from bulletin.storage.server_directory import ServerDirectory

NAME: Final = "log."


def log_paths(directory: Path) -> dict[int, Path]:
    """The files of the log in a directory, by their numbers."""
    paths = {path.name.removeprefix(NAME): path for path in directory.glob(f"{NAME}*")}
    return {int(number): path for number, path in paths.items() if number.isdecimal()}


class SystemLogFiles:
    """Implements :class:`bulletin.core.raft.journal.LogFiles`.

    :param call_from_thread: calls a function in the reactor's thread.
    :param failed: called there if a sync has failed.  It is unknown then what is on the disk, so the process has to end.
    """

    file_bytes = 4 * MIB  # a sync takes 40 % longer if the file has grown

    def __init__(
        self,
        directory: ServerDirectory,
        call_from_thread: Callable[..., object],
        failed: Callable[[StoreError], object],
    ) -> None:
        self._directory: Final = directory
        self._call_from_thread: Final = call_from_thread
        self._failed: Final = failed
        self._open: Final[dict[int, int]] = {}
        self._changed: dict[int, None] = {}
        """Files that have something to sync, in order."""
        self._has_new_names = True  # a killed process may have left names that are not synced
        self._syncs: Final[SimpleQueue[tuple[list[int], bool, Callable[[], object]] | None]] = SimpleQueue()
        self._thread: Thread | None = None
        self.syncs = 0
        self.seconds = 0.0

    def _path(self, number: int) -> Path:
        return self._directory.path / f"{NAME}{number}"

    def numbers(self) -> list[int]:
        """See :class:`LogFiles`, also for the following."""
        return sorted(log_paths(self._directory.path))

    def content(self, number: int) -> bytes:
        file = self._open[number] = os.open(self._path(number), os.O_RDWR | os.O_CLOEXEC)
        # After a failed sync, the page cache may have data that the disk lacks.  So drop it, and read from the disk.
        os.fsync(file)
        os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED)
        with os.fdopen(os.dup(file), "rb") as reader:
            return reader.read()

    def create(self, number: int, size: int) -> None:
        try:
            file = os.open(self._path(number), os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_CLOEXEC, 0o600)
            self._open[number] = file
            os.posix_fallocate(file, 0, size)
        except OSError as error:
            raise self._directory.refusal(error) from error
        self._has_new_names = True

    def read(self, number: int, place: int, size: int) -> bytes:
        return os.pread(self._open[number], size, place)

    def write(self, number: int, place: int, data: bytes) -> None:
        try:
            written = os.pwrite(self._open[number], data, place)
            while written < len(data):
                written += os.pwrite(self._open[number], data[written:], place + written)
        except OSError as error:
            raise self._directory.refusal(error) from error
        self._changed[number] = None

    def remove(self, number: int) -> None:
        os.close(self._open.pop(number))
        self._changed.pop(number, None)
        self._path(number).unlink()
        self._has_new_names = True

    def sync(self, done: Callable[[], object]) -> None:
        if self._thread is None:
            self._thread = Thread(target=self._run, name="bulletin-log", daemon=True)
            self._thread.start()
        self._syncs.put((*self._take_changed(), done))

    def sync_now(self) -> None:
        self._sync(*self._take_changed())

    def close(self) -> None:
        """Wait for the pending syncs, and close the files."""
        if self._thread is not None:
            self._syncs.put(None)
            self._thread.join()
        for number in list(self._open):
            os.close(self._open.pop(number))

    def _take_changed(self) -> tuple[list[int], bool]:
        # A file may be removed, and closed, while it is synced.
        files = [os.dup(self._open[number]) for number in self._changed]
        has_new_names, self._has_new_names = self._has_new_names, False
        self._changed = {}
        return files, has_new_names

    def _sync(self, files: list[int], has_new_names: bool) -> None:
        for file in files:
            try:
                os.fdatasync(file)
            finally:
                os.close(file)
        if has_new_names:
            sync(self._directory.path)

    def _run(self) -> None:
        while asked := self._syncs.get():
            files, has_new_names, done = asked
            begun = monotonic()
            try:
                self._sync(files, has_new_names)
            except OSError as error:
                self._call_from_thread(self._failed, self._directory.refusal(error))
                return
            self.syncs += 1
            self.seconds += monotonic() - begun
            self._call_from_thread(done)
