"""Bundles the store's files, randomness, clock and threads, so that tests can replace them.

The store's workers do not depend on threads: each has a ``step`` method that does one unit of work. In
production a thread calls ``step`` in a loop; a simulation calls it whenever it chooses.
"""

import os
import threading
import time
from collections.abc import Callable
from typing import Protocol

import attrs

from bulletin.core.raft.write_ahead_log import LogFiles
from bulletin.core.store.errors import StoreError
from bulletin.storage.disk.filesystem import SYSTEM_FILES, Files
from bulletin.storage.disk.log_files import SystemLogFiles
from bulletin.storage.disk.server_directory import ServerDirectory

CallFromThread = Callable[..., object]
"""This is the type of ``reactor.callFromThread``."""


class ClosingLogFiles(LogFiles, Protocol):
    """Extends :class:`LogFiles` with a ``close`` method."""

    def close(self) -> None:
        """Wait for the pending syncs, and close the files."""


LogFilesFactory = Callable[[ServerDirectory, CallFromThread, Callable[[StoreError], object]], ClosingLogFiles]
"""A factory takes the server's directory, ``reactor.callFromThread`` and a callback for failed syncs."""


class Steppable(Protocol):
    """Represents a worker that runs one step at a time."""

    def step(self, *, wait: bool) -> bool:
        """Do one unit of work.

        :param wait: whether to block while there is nothing to do.
        :returns: False if there was nothing to do or, with ``wait``, if the worker has stopped.
        """


WorkerRunner = Callable[[str, Steppable], Callable[[], None]]
"""A runner starts a named worker, and returns a function that waits for the worker to stop."""


def run_in_thread(name: str, worker: Steppable) -> Callable[[], None]:
    """Run a worker in its own thread, and return the thread's ``join``."""

    def steps() -> None:
        while worker.step(wait=True):
            pass

    thread = threading.Thread(target=steps, name=name, daemon=True)
    thread.start()
    return thread.join


@attrs.frozen
class StoreEnvironment:
    """Holds the system services that a store uses. The defaults are the real ones.

    :param files: the file system.
    :param log_files: the factory for a server's log files.
    :param random_bytes: returns the given number of random bytes.
    :param monotonic: a monotonic clock, in seconds.
    :param run: starts each of the store's workers.
    :param pause: sleeps for the given number of seconds.
    """

    files: Files = SYSTEM_FILES
    log_files: LogFilesFactory = SystemLogFiles
    random_bytes: Callable[[int], bytes] = os.urandom
    monotonic: Callable[[], float] = time.monotonic
    run: WorkerRunner = run_in_thread
    pause: Callable[[float], object] = time.sleep
