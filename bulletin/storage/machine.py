"""What a store needs from its machine: files, random bytes, time and threads.

The store's workers do not depend on threads: each is an object whose ``step`` does one thing.  On a real machine, a thread
calls ``step`` in a loop; a simulation calls it at moments of its choice.
"""

import os
import threading
import time
from collections.abc import Callable
from typing import Protocol

import attrs

from bulletin.core.raft.journal import LogFiles
from bulletin.core.store.interface import StoreError
from bulletin.storage.filesystem import SYSTEM_FILES, Files
from bulletin.storage.log_files import SystemLogFiles
from bulletin.storage.server_directory import ServerDirectory

CallFromThread = Callable[..., object]
"""``reactor.callFromThread``."""


class ClosingLogFiles(LogFiles, Protocol):
    """The files of a log, which can be closed."""

    def close(self) -> None:
        """Wait for the pending syncs, and close the files."""


MakeLogFiles = Callable[[ServerDirectory, CallFromThread, Callable[[StoreError], object]], ClosingLogFiles]
"""Given the server's directory, ``reactor.callFromThread``, and a function that is called if a sync has failed."""


class Stepping(Protocol):
    """Work that is done step by step."""

    def step(self, *, wait: bool) -> bool:
        """Do one thing.

        :param wait: whether to wait if there is nothing to do.
        :returns: False if there was nothing to do; with ``wait``, False if the work has ended.
        """


Run = Callable[[str, Stepping], Callable[[], None]]
"""Runs work under a name until it ends; returns a function that waits for the end."""


def run_in_thread(name: str, work: Stepping) -> Callable[[], None]:
    """Run work in its own thread."""

    def steps() -> None:
        while work.step(wait=True):
            pass

    thread = threading.Thread(target=steps, name=name, daemon=True)
    thread.start()
    return thread.join


@attrs.frozen
class Machine:
    """A machine; by default the real one.

    :param files: its file system.
    :param log_files: makes the files of a server's log.
    :param random_bytes: returns this many random bytes.
    :param monotonic: a clock that never goes back, in seconds.
    :param run: runs the store's workers.
    :param pause: waits for this many seconds.
    """

    files: Files = SYSTEM_FILES
    log_files: MakeLogFiles = SystemLogFiles
    random_bytes: Callable[[int], bytes] = os.urandom
    monotonic: Callable[[], float] = time.monotonic
    run: Run = run_in_thread
    pause: Callable[[float], object] = time.sleep
