"""Runs the operations on a server's blobs in a thread of their own, so that they delay neither posts nor reads."""

from collections.abc import Callable
from functools import partial
from typing import Final

from bulletin.core.store.blobs import Blobs, BlobsUnavailable, attempt
from bulletin.storage.disk.server_directory import is_out_of_descriptors
from bulletin.storage.disk.worker import Worker

QUEUE_SECONDS_MAX: Final = 3.0
"""An operation on a shared store fails if it has waited this long, so a slow store causes no growing backlog."""


class BlobWorker:
    """Implements :class:`bulletin.core.store.blobs.BlobStore`.

    :param start_worker: starts the thread, when the first operation needs it.
    """

    def __init__(
        self, blobs: Blobs, start_worker: Callable[[], Worker], monotonic: Callable[[], float]
    ) -> None:
        self._monotonic: Final = monotonic
        self._blobs: Final = blobs
        self._start_worker: Final = start_worker
        self._worker: Worker | None = None
        self.is_shared: Final = blobs.is_shared

    def run(self, operation: Callable[[Blobs], object], done: Callable[..., object]) -> None:
        if self._worker is None:
            self._worker = self._start_worker()
        self._worker.submit(partial(self._attempt, operation, self._monotonic()), done)

    def _attempt(self, operation: Callable[[Blobs], object], queued_at: float) -> object:
        if self.is_shared and self._monotonic() - queued_at > QUEUE_SECONDS_MAX:
            return BlobsUnavailable(
                "The store for attachments (--files) is too slow. Check it and the network."
            )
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
