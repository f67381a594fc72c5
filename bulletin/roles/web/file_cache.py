"""Keeps the pieces or the previews of files in memory, since a whole class opens the same files.

It knows nothing of permissions: ask the board for those before every use. Nothing goes to a disk, because the
web role doesn't learn of deletions, so a stored copy could outlast an erasure.
"""

from collections import OrderedDict
from collections.abc import Awaitable, Callable
from typing import Final, NamedTuple

from twisted.internet.defer import Deferred

from bulletin.client.connection import NoAnswer, Refused
from bulletin.core.limits import KIB
from bulletin.roles.web.errors import http_status

UNUSED_SECONDS_MAX: Final = 3600.0

_ENTRY_OVERHEAD_BYTES: Final = 2 * KIB
"""Includes the key."""


class FileKey(NamedTuple):
    """Identifies a file's contents. A restored board may give the same id to another file."""

    id: str
    board: str
    size: int


_Key = tuple[FileKey, int]
_Outcome = list[bytes] | Exception | None
"""The result of a load for those who have waited for it. After None, they must load for themselves."""


class FileCache:
    """An LRU cache of numbered parts of files, in which concurrent misses share one load.

    :param seconds: returns the monotonic time.
    """

    def __init__(self, bytes_max: int, seconds: Callable[[], float]) -> None:
        self.bytes_max: Final = bytes_max
        self.bytes_used = 0
        self._seconds: Final = seconds
        self._entries: Final[OrderedDict[_Key, tuple[float, bytes]]] = OrderedDict()
        """The time of the last use and the contents of each part, least recently used first."""
        self._keys_by_id: Final[dict[str, set[_Key]]] = {}
        self._waiting: Final[dict[_Key, list[Deferred[_Outcome]]]] = {}

    async def get(
        self, file: FileKey, number: int, load: Callable[[], Awaitable[list[bytes]]]
    ) -> list[bytes]:
        """Return the part with this number. After a miss, also return those that were loaded with it.

        :param load: returns consecutive parts, starting at ``number``.
        """
        key = file, number
        while key not in self._entries:
            if key not in self._waiting:
                return await self._load(file, number, load)
            finished: Deferred[_Outcome] = Deferred()
            self._waiting[key].append(finished)
            outcome = await finished
            if isinstance(outcome, Exception):
                raise outcome
            if outcome is not None:
                return outcome
        _, content = self._entries.pop(key)
        self._entries[key] = self._seconds(), content
        return [content]

    def forget(self, file_id: str) -> None:
        for key in tuple(self._keys_by_id.get(file_id, ())):
            self._remove(key)

    def expire(self) -> int:
        """Drop the parts that have been unused for too long, and return the number of bytes freed."""
        before, cutoff = self.bytes_used, self._seconds() - UNUSED_SECONDS_MAX
        while self._entries and next(iter(self._entries.values()))[0] <= cutoff:
            self._remove(next(iter(self._entries)))
        return before - self.bytes_used

    async def _load(
        self, file: FileKey, first: int, load: Callable[[], Awaitable[list[bytes]]]
    ) -> list[bytes]:
        self._waiting[file, first] = []
        outcome: _Outcome = None
        try:
            outcome = parts = await load()
        except (Refused, NoAnswer) as error:
            # An outage concerns everybody. Any other refusal may be about this user's permission or rate.
            if isinstance(error, NoAnswer) or http_status(error.refusal) >= 500:
                outcome = error
            raise
        else:
            for number, content in enumerate(parts, first):
                self._store((file, number), content)
            return parts
        finally:
            for waiting in self._waiting.pop((file, first)):
                waiting.callback(outcome)

    def _store(self, key: _Key, content: bytes) -> None:
        if key in self._entries:
            self._remove(key)
        self._entries[key] = self._seconds(), content
        self._keys_by_id.setdefault(key[0].id, set()).add(key)
        self.bytes_used += len(content) + _ENTRY_OVERHEAD_BYTES
        while self.bytes_used > self.bytes_max:
            self._remove(next(iter(self._entries)))

    def _remove(self, key: _Key) -> None:
        self.bytes_used -= len(self._entries.pop(key)[1]) + _ENTRY_OVERHEAD_BYTES
        file_id = key[0].id
        self._keys_by_id[file_id].remove(key)
        if not self._keys_by_id[file_id]:
            del self._keys_by_id[file_id]
