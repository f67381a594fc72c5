"""Makes previews of pictures on demand, in a worker process that visitors take turns to use."""

from collections import Counter
from collections.abc import Callable
from functools import partial
from importlib.util import find_spec
from typing import Any, Final

from twisted.internet.defer import DeferredLock, TimeoutError as WaitTimeout
from twisted.logger import Logger

from bulletin.client.request_window import RequestWindow
from bulletin.core.board.content.attachments import piece_count
from bulletin.core.limits import MIB
from bulletin.roles.rendering.process import PictureProcess, WorkerFailed
from bulletin.roles.web.file_access import FileAccess
from bulletin.roles.web.file_cache import FileCache

BOXES: Final = {"128": (128, 128), "960": (960, 720)}
"""The width and height into which a preview fits, for each value of ``?size=``."""

ORIGINAL_BYTES_MAX: Final = 16 * MIB
CACHE_BYTES_MAX: Final = 64 * MIB

JOBS_MAX: Final = 3
"""Only this many jobs hold an original. Two read theirs, perhaps from a remote store, while one is scaled."""

WAIT_SECONDS: Final = 15.0
"""A request whose job hasn't started after this time gets the original."""

RESTART_DELAY_SECONDS: Final = 10.0

_SIGNATURES: Final = (b"\xff\xd8\xff", b"\x89PNG\r\n\x1a\n")

_log = Logger()


class Previews:
    """Makes each preview once, for as long as it stays in the cache.

    :param reactor: returns the reactor, which a role has only once it has started.
    :param seconds: returns the monotonic time.
    """

    def __init__(self, reactor: Callable[[], Any], seconds: Callable[[], float], *, is_enabled: bool) -> None:
        self._reactor, self._seconds = reactor, seconds
        self._is_enabled = is_enabled and find_spec("PIL") is not None
        self.worker: Final = PictureProcess(reactor)
        self._worker_lock: Final = DeferredLock()
        self._jobs: Final = RequestWindow(seconds, WAIT_SECONDS, JOBS_MAX, JOBS_MAX, JOBS_MAX)
        self._paused_until = float("-inf")
        self.cache: Final = FileCache(CACHE_BYTES_MAX, seconds)
        """The previews, numbered by the width of their box. An empty one means that the file has none."""
        self.outcomes: Final = Counter(made=0, rejected=0, busy=0, failed=0)

    async def get(self, file: FileAccess, box: tuple[int, int], token: str | None) -> bytes:
        """Return a preview in WebP, or no bytes if the original must be served instead."""
        if not self._is_enabled or file.key.size > ORIGINAL_BYTES_MAX:
            return b""
        return b"".join(await self.cache.get(file.key, box[0], partial(self._make, file, box, token)))

    def stop(self) -> None:
        self._is_enabled = False
        self.worker.stop()

    async def _make(self, file: FileAccess, box: tuple[int, int], token: str | None) -> list[bytes]:
        """Return the entry for the cache, or an empty list if a later attempt may succeed."""
        try:
            await self._jobs.acquire(token).addTimeout(self._jobs.wait_seconds, self._reactor())
        except WaitTimeout:
            self.outcomes["busy"] += 1
            return []
        try:
            pieces = list(await file.read(0))
            if not pieces[0].startswith(_SIGNATURES):
                return [b""]
            while len(pieces) < piece_count(file.key.size):
                pieces += await file.read(len(pieces))
            async with self._worker_lock:
                return await self._scale(pieces, box)
        finally:
            self._jobs.release(0, token)

    async def _scale(self, pieces: list[bytes], box: tuple[int, int]) -> list[bytes]:
        if not self._is_enabled or self._seconds() < self._paused_until:
            return []
        try:
            preview = await self.worker.scale(pieces, box)
        except WorkerFailed as error:
            if self._is_enabled:
                _log.error("The picture worker failed, so pages load whole pictures: {error}", error=error)
            self.outcomes["failed"] += 1
            self._paused_until = self._seconds() + RESTART_DELAY_SECONDS
            return []
        self.outcomes["made" if preview else "rejected"] += 1
        return [preview]
