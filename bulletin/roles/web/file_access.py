"""Reads a file for one visitor: the permission always from the board, and the contents through the cache."""

from collections.abc import Awaitable, Callable
from functools import partial
from typing import Final

from bulletin.client.attachments import FileReader, pieces_of
from bulletin.client.connection import NoAnswer, Refused
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.operations.replies import FileRead
from bulletin.roles.web.file_cache import FileCache, FileKey

READ_ATTEMPTS: Final = 5
"""Browsers neither retry nor resume a picture, so a download outlasts a few timeouts of a slow store."""

PERMISSION_SECONDS: Final = 5.0
"""A download in progress repeats its permission check after this time."""


class FileAccess:
    """One request's access to a file. Call `open` first.

    :param seconds: returns the monotonic time.
    :param is_connected: returns whether the visitor is still waiting.
    """

    key: FileKey
    _checked_at: float

    def __init__(
        self,
        reader: FileReader,
        cache: FileCache,
        seconds: Callable[[], float],
        is_connected: Callable[[], bool],
    ) -> None:
        self._reader, self._cache, self._seconds, self._is_connected = reader, cache, seconds, is_connected

    async def open(self, file_id: str) -> FileRead:
        """Check the permission, and return the file's description."""
        file = await self._check_permission()
        self.key = FileKey(file_id, file.board, file.size)
        return file

    async def renew_permission(self) -> None:
        """Check the permission again, unless the last check is recent."""
        if self._seconds() - self._checked_at >= PERMISSION_SECONDS:
            self._require_same_board(await self._check_permission())

    async def read(self, index: int) -> list[bytes]:
        """Return one or more consecutive pieces. Other requests may share the list."""
        fetch = partial(self._fetch, index)
        if self.key.size > self._cache.bytes_max // 2:  # it would push out most other files
            return await self._with_retries(fetch)
        return await self._with_retries(partial(self._cache.get, self.key, index, fetch))

    async def _check_permission(self) -> FileRead:
        file = await self._with_retries(partial(self._reader.read, CLOCK_MAX))  # past the last piece
        self._checked_at = self._seconds()
        return file

    async def _fetch(self, index: int) -> list[bytes]:
        reply = await self._reader.read(index)
        self._require_same_board(reply)
        return pieces_of(reply)

    def _require_same_board(self, reply: FileRead) -> None:
        if reply.board and self.key.board and reply.board != self.key.board:
            raise Refusal(Code.NO_SUCH_FILE, "arquivo")

    async def _with_retries[T](self, attempt: Callable[[], Awaitable[T]]) -> T:
        for _ in range(READ_ATTEMPTS - 1):
            try:
                return await attempt()
            except (Refused, NoAnswer) as error:
                is_timeout = isinstance(error, NoAnswer) or error.refusal.code is Code.TIMED_OUT
                if not is_timeout or not self._is_connected():
                    raise
        return await attempt()
