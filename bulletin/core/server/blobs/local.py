"""A server's own blobs, and the reservations that protect them while their upload is not yet in the log."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from itertools import takewhile
from typing import Any, Final

from bulletin.core.server.blobs.shared_writes import OnWritten, SharedWrites
from bulletin.core.server.context import ServerContext
from bulletin.core.store.blobs import Blobs, BlobsUnavailable, NoRoomForBlobs


class LocalBlobs:
    """Runs operations on the server's blob store, and reserves the blobs of uploads."""

    def __init__(self, context: ServerContext) -> None:
        self._context: Final = context
        self.is_shared: Final = context.store.blobs.is_shared
        self._shared_writes: Final = SharedWrites(self._write, lambda: context.clock().monotonic)
        self._reserved_until: Final[dict[bytes, float]] = {}
        """When each reservation expires, in monotonic seconds, earliest first."""
        self.on_reserved: Callable[[Iterable[bytes]], object] = lambda _: None
        self.on_stored: Callable[[Iterable[bytes]], object] = lambda _: None
        self.on_no_room: Callable[[], object] = lambda: None

    def run(self, operation: Callable[[Blobs], object], done: Callable[[Any], object]) -> None:
        """Run an operation. ``done`` receives its result, or the :class:`BlobsUnavailable` that it raised."""
        self._context.store.blobs.run(operation, partial(self._context.dispatch, self._on_result, done))

    def _on_result(self, done: Callable[[Any], object], result: object) -> None:
        if isinstance(result, NoRoomForBlobs):
            self.on_no_room()
        if isinstance(result, BlobsUnavailable) and str(result):
            self._context.notices.add_rate_limited("blobs", str(result), self._context.clock(), urgent=True)
        done(result)

    def get(self, hashes: Sequence[bytes], done: Callable[[dict[bytes, bytes]], object]) -> None:
        """Read those blobs that are available and intact."""
        self.run(
            lambda blobs: blobs.get(hashes),
            lambda found: done({} if isinstance(found, BlobsUnavailable) else found),
        )

    def keep(self, hashes: Sequence[bytes], done: Callable[[set[bytes]], object]) -> None:
        """Reserve blobs, and pass on the hashes of those that are already stored durably and intact."""
        self._reserve(hashes)
        self.run(
            lambda blobs: blobs.keep(hashes),
            lambda kept: done(set() if isinstance(kept, BlobsUnavailable) else kept),
        )

    def put(self, contents: Mapping[bytes, bytes], done: OnWritten) -> None:
        """Reserve blobs, and store them durably."""

        def on_put(error: BlobsUnavailable | None) -> None:
            if error is None:
                self.on_stored(contents)
            done(error)

        self._reserve(contents)
        write = self._shared_writes.put if self.is_shared else self._write
        write(contents, partial(self._on_result, on_put))

    def _write(self, contents: Mapping[bytes, bytes], done: OnWritten) -> None:
        self._context.store.blobs.run(
            lambda blobs: blobs.put(contents), partial(self._context.dispatch, done)
        )

    def _reserve(self, hashes: Iterable[bytes]) -> None:
        until = self._context.clock().monotonic + self._context.config.blob_reservation_seconds
        for hash_ in hashes:
            self._reserved_until.pop(hash_, None)
            self._reserved_until[hash_] = until
        self.on_reserved(hashes)

    def is_reserved(self, hash_: bytes) -> bool:
        return hash_ in self._reserved_until

    def expire_reservations(self, now: float) -> list[bytes]:
        """Remove the reservations that have expired, and return their hashes."""
        reservations = self._reserved_until
        expired = list(takewhile(lambda hash_: reservations[hash_] <= now, reservations))
        for hash_ in expired:
            del reservations[hash_]
        return expired
