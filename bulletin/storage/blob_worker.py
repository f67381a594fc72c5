"""Runs the operations on a server's blobs in a thread of their own, so that they delay neither posts nor reads."""

from collections.abc import Callable
from functools import partial
from typing import Final

from bulletin.core.store.blobs import Blobs, BlobsUnavailable, attempt
from bulletin.storage.server_directory import is_out_of_descriptors
from bulletin.storage.worker import Worker


class BlobWorker:
    """Implements :class:`bulletin.core.store.blobs.BlobStore`.

    :param start_worker: starts the thread, when the first operation needs it.
    """

    def __init__(self, blobs: Blobs, start_worker: Callable[[], Worker]) -> None:
        self._blobs: Final = blobs
        self._start_worker: Final = start_worker
        self._worker: Worker | None = None
        self.is_shared: Final = blobs.is_shared

    def run(self, operation: Callable[[Blobs], object], done: Callable[..., object]) -> None:
        if self._worker is None:
            self._worker = self._start_worker()
        self._worker.submit(partial(self._attempt, operation), done)

    def _attempt(self, operation: Callable[[Blobs], object]) -> object:
        try:
            return attempt(operation, self._blobs)
        except OSError as error:
            if not is_out_of_descriptors(error):
                raise
            return BlobsUnavailable("Attachments cannot be opened: too many files are open. Raise the limit.")

    def detach(self) -> list[Worker]:
        """Hand over the worker, if one is running, so that the caller can stop it."""
        worker, self._worker = self._worker, None
        return [] if worker is None else [worker]
