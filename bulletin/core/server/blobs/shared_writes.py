"""Writes the blobs of uploads to a shared store, which is slow to answer and runs one operation at a time."""

from collections import deque
from collections.abc import Callable, Mapping
from functools import partial
from typing import Final

import attrs

from bulletin.core.server.blobs.shared_reads import BATCH_BLOBS
from bulletin.core.store.blobs import BlobsUnavailable

WAIT_SECONDS_MAX: Final = 3.0
"""A put fails if it has waited this long, so a slow store causes no growing backlog."""

TOO_SLOW: Final = "The store for attachments (--files) is too slow. Check it and the network."

OnWritten = Callable[[BlobsUnavailable | None], object]


@attrs.frozen
class _Put:
    contents: Mapping[bytes, bytes]
    deadline: float
    done: OnWritten


class SharedWrites:
    """Merges waiting puts into batches, whose blobs the store writes in parallel.

    :param write: writes blobs to the store.
    :param monotonic: returns the time in seconds.
    """

    def __init__(
        self, write: Callable[[Mapping[bytes, bytes], OnWritten], object], monotonic: Callable[[], float]
    ) -> None:
        self._write: Final = write
        self._monotonic: Final = monotonic
        self._waiting: Final[deque[_Put]] = deque()
        self._is_writing = False

    def put(self, contents: Mapping[bytes, bytes], done: OnWritten) -> None:
        """Store blobs durably. ``done`` receives None, or the error of their batch."""
        self._waiting.append(_Put(contents, self._monotonic() + WAIT_SECONDS_MAX, done))
        self._advance()

    def _on_written(self, batch: list[_Put], error: BlobsUnavailable | None) -> None:
        self._is_writing = False
        for put in batch:
            put.done(error)
        self._advance()

    def _advance(self) -> None:
        """Fail the puts that are too late, and start the next batch."""
        waiting = self._waiting
        while waiting and waiting[0].deadline <= self._monotonic():
            waiting.popleft().done(BlobsUnavailable(TOO_SLOW))
        if self._is_writing or not waiting:
            return
        batch = [waiting.popleft()]
        contents = dict(batch[0].contents)
        while waiting and len(contents) + len(waiting[0].contents) <= BATCH_BLOBS:
            batch.append(waiting.popleft())
            contents.update(batch[-1].contents)
        self._is_writing = True
        self._write(contents, partial(self._on_written, batch))
