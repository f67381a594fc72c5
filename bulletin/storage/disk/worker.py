"""Runs jobs in order on a background thread.

After one job fails, no further jobs run: the state of the disk is unknown after a failed write or fsync, and
a retry might only appear to succeed.
"""

from collections.abc import Callable
from functools import partial
from queue import Empty, SimpleQueue
from typing import Any, Final

from bulletin.storage.disk.environment import CallFromThread, StoreEnvironment


class Worker:
    """Runs queued jobs one at a time; implements :class:`bulletin.storage.disk.environment.Steppable`.

    :param failed: called once, in the worker thread, with the error of the job that failed.
    :param idle: called in the worker thread between jobs. It does any periodic work that is due, and returns
        the seconds until it should be called again, or None.
    """

    def __init__(
        self,
        name: str,
        environment: StoreEnvironment,
        call_from_thread: CallFromThread,
        failed: Callable[[Exception], object],
        idle: Callable[[], float | None] = lambda: None,
    ) -> None:
        self._call_from_thread: Final = call_from_thread
        self._failed: Final = failed
        self._idle: Final = idle
        self._jobs: Final[SimpleQueue[Callable[[], object]]] = SimpleQueue()
        self._has_failed = False
        self._has_stopped = False
        self.join: Final = environment.run(name, self)
        """Calling this waits for the thread to exit."""

    def submit[T](self, job: Callable[[], T], done: Callable[[T], object] = lambda _: None) -> None:
        """Queue a job, and call ``done`` with its result in the reactor thread."""
        self._jobs.put(partial(self._run_job, job, done))

    def stop(self, clean_up: Callable[[], object]) -> None:
        """Stop the thread after the jobs that are already queued.

        :param clean_up: called last in the worker thread, even after a failure.
        """
        self._jobs.put(partial(self._finish, clean_up))

    def step(self, *, wait: bool) -> bool:
        if self._has_stopped:
            return False
        seconds = self._run_guarded(self._idle)
        try:
            job = self._jobs.get(wait, seconds)
        except Empty:
            return wait
        job()
        return True

    def _run_job(self, job: Callable[[], Any], done: Callable[[Any], object]) -> None:
        if not self._has_failed:
            self._run_guarded(lambda: self._call_from_thread(done, job()))

    def _finish(self, clean_up: Callable[[], object]) -> None:
        self._has_stopped = True
        clean_up()

    def _run_guarded[T](self, action: Callable[[], T]) -> T | None:
        if self._has_failed:
            return None
        try:
            return action()
        except Exception as error:  # noqa: BLE001 - any error is fatal, since the server must not run without its disk
            self._has_failed = True
            self._failed(error)
            return None
