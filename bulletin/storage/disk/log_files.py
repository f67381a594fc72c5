"""Stores a server's Raft log in the files ``log.1``, ``log.2``, …, and syncs them in a background thread."""

import os
from collections.abc import Callable
from functools import partial
from pathlib import Path
from queue import SimpleQueue
from threading import Thread
from time import monotonic
from typing import Final

from bulletin.core.limits import MIB
from bulletin.core.store.errors import StoreError
from bulletin.storage.disk.directory_lock import sync
from bulletin.storage.disk.server_directory import ServerDirectory

LOG_FILE_PREFIX: Final = "log."


def log_paths(directory: Path) -> dict[int, Path]:
    """Return the log files in a directory, keyed by number."""
    paths = {path.name.removeprefix(LOG_FILE_PREFIX): path for path in directory.glob(f"{LOG_FILE_PREFIX}*")}
    return {int(number): path for number, path in paths.items() if number.isdecimal()}


class SystemLogFiles:
    """Implements :class:`bulletin.core.raft.write_ahead_log.LogFiles` on real files.

    :param call_from_thread: calls a function in the reactor thread.
    :param failed: called in the reactor thread if an fsync fails. The state of the disk is then unknown, so
        the process must exit.
    """

    file_bytes = 4 * MIB  # preallocated, because an fsync takes 40 % longer if the file has grown

    def __init__(
        self,
        directory: ServerDirectory,
        call_from_thread: Callable[..., object],
        failed: Callable[[StoreError], object],
    ) -> None:
        self._directory: Final = directory
        self._call_from_thread: Final = call_from_thread
        self._failed: Final = failed
        self._descriptors: Final[dict[int, int]] = {}
        self._dirty: dict[int, None] = {}
        """These files have unsynced writes. The dict serves as an ordered set."""
        self._is_directory_dirty = True  # a killed process may have left unsynced directory entries
        self._jobs: Final[SimpleQueue[Callable[[], object] | None]] = SimpleQueue()
        self._thread: Thread | None = None
        self.syncs = 0
        self.seconds = 0.0

    def _path(self, number: int) -> Path:
        return self._directory.path / f"{LOG_FILE_PREFIX}{number}"

    def numbers(self) -> list[int]:
        return sorted(log_paths(self._directory.path))

    def content(self, number: int) -> bytes:
        file = self._descriptors[number] = os.open(self._path(number), os.O_RDWR | os.O_CLOEXEC)
        # After a failed sync, the page cache may have data that the disk lacks. So drop it, and read from the disk.
        os.fsync(file)
        os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED)
        with os.fdopen(os.dup(file), "rb") as reader:
            return reader.read()

    def create(self, number: int, size: int) -> None:
        try:
            file = os.open(self._path(number), os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_CLOEXEC, 0o600)
            self._descriptors[number] = file
            os.posix_fallocate(file, 0, size)
        except OSError as error:
            raise self._directory.to_store_error(error) from error
        self._is_directory_dirty = True

    def read(self, number: int, offset: int, size: int) -> bytes:
        return os.pread(self._descriptors[number], size, offset)

    def write(self, number: int, offset: int, data: bytes) -> None:
        try:
            written = os.pwrite(self._descriptors[number], data, offset)
            while written < len(data):
                written += os.pwrite(self._descriptors[number], data[written:], offset + written)
        except OSError as error:
            raise self._directory.to_store_error(error) from error
        self._dirty[number] = None

    def remove(self, number: int) -> None:
        self._dirty.pop(number, None)
        self._path(number).unlink()
        # A pending sync may still use the descriptor, so close it after that one.
        self._run_in_thread(partial(os.close, self._descriptors.pop(number)))
        self._is_directory_dirty = True

    def sync(self, done: Callable[[], object]) -> None:
        self._run_in_thread(partial(self._sync_and_report, *self._drain_dirty(), done))

    def _run_in_thread(self, job: Callable[[], object]) -> None:
        if self._thread is None:
            self._thread = Thread(target=self._run, name="bulletin-log", daemon=True)
            self._thread.start()
        self._jobs.put(job)

    def sync_now(self) -> None:
        self._sync(*self._drain_dirty())

    def close(self) -> None:
        """Wait for the pending syncs, and close the files."""
        if self._thread is not None:
            self._jobs.put(None)
            self._thread.join()
        for number in list(self._descriptors):
            os.close(self._descriptors.pop(number))

    def _drain_dirty(self) -> tuple[list[int], bool]:
        files = [self._descriptors[number] for number in self._dirty]
        is_directory_dirty, self._is_directory_dirty = self._is_directory_dirty, False
        self._dirty = {}
        return files, is_directory_dirty

    def _sync(self, files: list[int], is_directory_dirty: bool) -> None:
        for file in files:
            os.fdatasync(file)
        if is_directory_dirty:
            sync(self._directory.path)

    def _sync_and_report(
        self, files: list[int], is_directory_dirty: bool, done: Callable[[], object]
    ) -> None:
        started_at = monotonic()
        self._sync(files, is_directory_dirty)
        self.syncs += 1
        self.seconds += monotonic() - started_at
        self._call_from_thread(done)

    def _run(self) -> None:
        while job := self._jobs.get():
            try:
                job()
            except OSError as error:
                self._call_from_thread(self._failed, self._directory.to_store_error(error))
                return
