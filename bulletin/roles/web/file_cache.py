"""Keeps the recently downloaded parts of small files, since a whole class opens a new photo at once.

It knows nothing of permissions: ask the board for those before every download.
"""

from collections import OrderedDict
from collections.abc import Awaitable, Callable, Hashable
from typing import Final

from twisted.internet.defer import Deferred

from bulletin.core.limits import KIB, MIB

CACHE_BYTES_MAX: Final = 32 * MIB

FILE_BYTES_MAX: Final = 8 * MIB
"""A larger file would push out all others."""

LIFETIME_SECONDS: Final = 60.0

_ENTRY_OVERHEAD_BYTES: Final = KIB


class FileCache:
    """Holds chunks, and lets concurrent downloads share the read of each.

    :param seconds: returns the monotonic time.
    """

    def __init__(self, seconds: Callable[[], float]) -> None:
        self._seconds: Final = seconds
        self._chunks: Final[OrderedDict[Hashable, tuple[float, list[bytes]]]] = OrderedDict()
        """The expiry and the pieces of each chunk, oldest first."""
        self._waiting: Final[dict[Hashable, list[Deferred[None]]]] = {}
        self._size = 0

    async def get(self, key: Hashable, read: Callable[[], Awaitable[list[bytes]]]) -> list[bytes]:
        """Return a chunk's pieces. Another download's failure is not shared: it may be about its user."""
        self.evict()
        if key in self._waiting:
            finished: Deferred[None] = Deferred()
            self._waiting[key].append(finished)
            await finished
            if key not in self._chunks:
                return await read()
        if key in self._chunks:
            return list(self._chunks[key][1])
        self._waiting[key] = []
        try:
            pieces = await read()
            self._chunks[key] = self._seconds() + LIFETIME_SECONDS, list(pieces)
            self._size += _size_of(pieces)
            return pieces
        finally:
            for waiting in self._waiting.pop(key):
                waiting.callback(None)
            self.evict()

    def evict(self) -> None:
        """Drop what has expired, or exceeds the size limit."""
        chunks = self._chunks
        while chunks and (self._size > CACHE_BYTES_MAX or next(iter(chunks.values()))[0] <= self._seconds()):
            _, (_, pieces) = chunks.popitem(last=False)
            self._size -= _size_of(pieces)


def _size_of(pieces: list[bytes]) -> int:
    return _ENTRY_OVERHEAD_BYTES + sum(map(len, pieces))
