"""Caches renderings, and shares the worker fairly between users."""

import hashlib
import json
from collections import Counter, OrderedDict, deque
from collections.abc import Callable, Iterable
from typing import Any, Final

import attrs
from twisted.internet.defer import Deferred
from twisted.logger import Logger

from bulletin.core.fair_queue import FairQueue
from bulletin.core.limits import KIB
from bulletin.roles.rendering.process import WorkerFailed, WorkerProcess

FORMULA_CHARACTERS_MAX: Final = 4000
CODE_CHARACTERS_MAX: Final = 32_000
CACHE_BYTES_MAX: Final = 16 * KIB * KIB
_ENTRY_OVERHEAD_BYTES: Final = 200

BATCHES_MAX: Final = 128
WAIT_SECONDS: Final = 3.0
"""After this time, a batch is answered with the results that it has."""

TURN_SECONDS: Final = 0.2
"""Turns are measured in time, since one user's source may take as long as a thousand of another's."""

RESTART_DELAY_SECONDS: Final = 10.0

Source = tuple[str, str]
"""A language and its code, or an empty string and a formula with its delimiters."""

_log = Logger()


@attrs.define(eq=False)
class _Batch:
    """The sources of one request or post, and their results so far."""

    lane: tuple[str, ...]
    missing: deque[Source]
    bytes_left: int
    results: list[bytes] = attrs.Factory(list)
    done: Deferred[None] = attrs.Factory(Deferred)

    def add(self, source: Source, result: bytes) -> None:
        entry = b"%s,%s]" % (json.dumps(source)[:-1].encode(), result)
        if len(entry) <= self.bytes_left:
            self.bytes_left -= len(entry)
            self.results.append(entry)

    def finish(self) -> None:
        self.missing.clear()
        if not self.done.called:
            self.done.callback(None)


def _key(source: Source) -> bytes:
    return hashlib.sha256(json.dumps(source).encode()).digest()


class Renderer:
    """Renders each source once, for as long as it stays in the cache.

    :param seconds: returns the monotonic time.
    :param call_later: schedules a function, like the reactor's ``callLater``.
    """

    def __init__(
        self, worker: WorkerProcess, seconds: Callable[[], float], call_later: Callable[..., Any]
    ) -> None:
        self._worker, self._seconds, self._call_later = worker, seconds, call_later
        self._cache: Final[OrderedDict[bytes, bytes]] = OrderedDict()
        self._cached_bytes = 0
        self._queue: Final = FairQueue[_Batch]()
        self._is_working = self._is_stopped = False
        self._paused_until = float("-inf")
        self.outcomes: Final = Counter(rendered=0, rejected=0, failed=0)
        """The number of the worker's jobs, by outcome."""

    async def render(self, sources: Iterable[Source], lane: tuple[str, ...], bytes_max: int) -> bytes:
        """Return a JSON list of ``[language, source, result]``, without those that lacked time or room.

        :param lane: the keys for `FairQueue`, from the widest group down to the user.
        """
        batch = _Batch(lane, deque(), bytes_max)
        for source in dict.fromkeys(sources):
            if result := self._known_result(source):
                batch.add(source, result)
            else:
                batch.missing.append(source)
        if batch.missing and self._seconds() >= self._paused_until and not self._is_stopped:
            timer = self._call_later(WAIT_SECONDS, batch.finish)
            self._queue.append(batch, *lane)
            if len(self._queue) > BATCHES_MAX:
                self._queue.pop().finish()
            if not self._is_working:
                Deferred.fromCoroutine(self._work())
            await batch.done
            if timer.active():
                timer.cancel()
        return b"[%s]" % b",".join(batch.results)

    def stop(self) -> None:
        self._is_stopped = True
        self._worker.stop()

    async def _work(self) -> None:
        self._is_working = True
        try:
            while self._queue:
                batch = self._queue.popleft()
                await self._take_turn(batch)
        except WorkerFailed as error:
            if not self._is_stopped:
                _log.error("The rendering worker failed, so pages show sources: {error}", error=error)
            self.outcomes["failed"] += 1
            self._paused_until = self._seconds() + RESTART_DELAY_SECONDS
            for each in (batch, *self._queue.remove(bool)):
                each.finish()
        finally:
            self._is_working = False

    async def _take_turn(self, batch: _Batch) -> None:
        end = self._seconds() + TURN_SECONDS
        while batch.missing and self._seconds() < end:
            source = batch.missing.popleft()
            batch.add(source, self._known_result(source) or await self._render(source))
        if batch.missing:
            self._queue.append(batch, *batch.lane)
        else:
            batch.finish()

    def _known_result(self, source: Source) -> bytes | None:
        language, text = source
        if len(text) > (CODE_CHARACTERS_MAX if language else FORMULA_CHARACTERS_MAX):
            return b"null" if language else b'{"problem":"large"}'
        if (key := _key(source)) in self._cache:
            self._cache.move_to_end(key)
        return self._cache.get(key)

    async def _render(self, source: Source) -> bytes:
        result = self._cache[_key(source)] = await self._worker.render(*source)
        self.outcomes["rendered" if result.startswith(b"[") else "rejected"] += 1
        self._cached_bytes += len(result) + _ENTRY_OVERHEAD_BYTES
        while self._cached_bytes > CACHE_BYTES_MAX:
            self._cached_bytes -= len(self._cache.popitem(last=False)[1]) + _ENTRY_OVERHEAD_BYTES
        return result
