"""An in-memory store for the contents of files."""

from collections.abc import Callable, Mapping, Sequence
from typing import Final

from bulletin.core.board.content.attachments import blob_hash
from bulletin.core.store.blobs import Blobs, NoRoomForBlobs, attempt


class SimulatedBlobs:
    """Implements :class:`bulletin.core.store.blobs.SharedBlobs` in memory. Every operation is durable at once."""

    def __init__(self) -> None:
        self.contents: Final[dict[bytes, bytes]] = {}
        self.is_shared = False
        self.is_full = False
        self.claim: str | None = None
        self.claim_url: Final = "memory://claim"
        self.recently_stored: set[bytes] = set()
        self.on_removed: Callable[[], object] = lambda: None

    def put(self, blobs: Mapping[bytes, bytes]) -> None:
        if blobs and self.is_full:
            raise NoRoomForBlobs("The disk has no room for files.")
        self.contents.update(blobs)

    def get(self, hashes: Sequence[bytes]) -> dict[bytes, bytes]:
        return {
            hash_: data
            for hash_ in hashes
            if (data := self.contents.get(hash_)) is not None and blob_hash(data) == hash_
        }

    def keep(self, hashes: Sequence[bytes]) -> set[bytes]:
        return set(self.get(hashes))

    def present(self, hashes: Sequence[bytes]) -> set[bytes]:
        return self.contents.keys() & hashes

    def between(self, after: bytes, last: bytes) -> set[bytes]:
        return {hash_ for hash_ in self.contents if after < hash_ <= last}

    def recent(self, after: bytes, last: bytes) -> set[bytes]:
        return self.between(after, last) & self.recently_stored

    def remove(self, hashes: Sequence[bytes]) -> None:
        for hash_ in hashes:
            self.contents.pop(hash_, None)
        self.on_removed()

    def read_claim(self) -> str | None:
        return self.claim

    def write_claim(self, token: str) -> None:
        self.claim = token


class SimulatedBlobStore:
    """Implements :class:`bulletin.core.store.blobs.BlobStore`.

    An operation takes effect only when the disk gets to it, so one that a crash interrupts is lost.

    :param later: schedules a callback for when the disk has finished its earlier work.
    """

    def __init__(self, blobs: Blobs, later: Callable[..., object]) -> None:
        self._blobs: Final = blobs
        self._later: Final = later
        self.is_shared: Final = blobs.is_shared

    def run(self, operation: Callable[[Blobs], object], done: Callable[..., object]) -> None:
        self._later(lambda: done(attempt(operation, self._blobs)))
