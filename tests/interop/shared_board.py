"""A board shared by all tests in a process, started on first use and destroyed when idle or at exit.

An idle timer is needed because trial has no teardown hook for a package.
"""

import atexit
import shutil
import tempfile
import threading
from pathlib import Path

from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.etcd import EtcdCluster

RAM_DISK = Path("/dev/shm")
RAM_DISK_MIN_FREE_BYTES = 512 * 2**20
"""Free space required on the RAM disk. These tests write about a tenth of it."""

IDLE_TIMEOUT_SECONDS = 5.0
"""How long an unused board keeps running. After that it would only slow down other tests."""


class SharedBoard:
    """A lazily started, reference-counted board.

    :param etcd: whether the board keeps its log in etcd.
    :param has_keys: whether its internal ports admit only its own roles.
    """

    def __init__(self, *, etcd: bool = False, has_keys: bool = True) -> None:
        self._has_keys = has_keys
        self.etcd = etcd
        self._lock = threading.Lock()
        self._board: ProcessCluster | None = None
        self._failure: BaseException | None = None
        self._timer: threading.Timer | None = None
        self._users = 0
        atexit.register(self.destroy)

    def acquire(self) -> ProcessCluster:
        """Return the board, starting it if necessary. A failed start is re-raised, not retried."""
        with self._lock:
            self._cancel_timer()
            if self._failure is not None:
                raise self._failure
            if self._board is None:
                folder = Path(tempfile.mkdtemp(prefix="bulletin-interop-", dir=_ram_disk()))
                board = ProcessCluster(
                    folder, log=EtcdCluster(folder) if self.etcd else None, has_keys=self._has_keys
                )
                try:
                    board.start()
                except BaseException as error:
                    self._failure = error
                    _destroy_and_delete(board)
                    raise
                self._board = board
            self._users += 1
            return self._board

    def release(self) -> None:
        """Release the board and restart the idle timer."""
        with self._lock:
            self._users -= 1
            self._cancel_timer()
            self._timer = threading.Timer(IDLE_TIMEOUT_SECONDS, self._destroy_unused)
            self._timer.daemon = True
            self._timer.start()

    def _destroy_unused(self) -> None:
        """Destroy the board, unless a test acquired it while the timer was firing."""
        with self._lock:
            if not self._users:
                self._destroy()

    def destroy(self) -> None:
        """Destroy the board now. The next `acquire` starts a new one."""
        with self._lock:
            self._destroy()

    def _destroy(self) -> None:
        self._cancel_timer()
        board, self._board = self._board, None
        if board is not None:
            _destroy_and_delete(board)

    def _cancel_timer(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None


def _ram_disk() -> Path | None:
    """Return the RAM disk if it exists and has room, so that a busy disk cannot delay replies."""
    try:
        return RAM_DISK if shutil.disk_usage(RAM_DISK).free >= RAM_DISK_MIN_FREE_BYTES else None
    except FileNotFoundError:
        return None


def _destroy_and_delete(board: ProcessCluster) -> None:
    board.destroy()
    shutil.rmtree(board.folder, ignore_errors=True)


SHARED = SharedBoard()
ON_ETCD = SharedBoard(etcd=True)
WITHOUT_KEYS = SharedBoard(has_keys=False)
