"""Runs the handlers of `Board.serve`, and decides how far the cursor may advance.

It works on asyncio and on Twisted, so it waits only for Deferreds, through the connection.
"""

import asyncio
import signal
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Iterator
from contextlib import contextmanager
from inspect import isawaitable
from threading import current_thread, main_thread
from types import FrameType
from typing import Any, Final

import attrs
from twisted.internet.defer import Deferred, DeferredSemaphore

from bulletin.client.connection import BoardConnection
from bulletin.client.mistakes import log
from bulletin.client.outages import IN_HANDLER
from bulletin.core.wire.publications import Published

BACKLOG_MAX: Final = 1000
"""The maximum number of posts that handlers have got, but that the cursor has not passed.

A restart handles them again, so their replies must still be in the board's deduplication window.
"""

Handler = Callable[[Published], object]

Feed = AsyncIterator[tuple[Published | None, str]]
"""Each post with the cursor after it. With None, only the cursor advances."""


@attrs.define
class _Entry:
    """A post in the backlog."""

    description: str
    cursor: str
    is_handled: bool = False


class Dispatcher:
    """Gives each post to a handler in a task of its own.

    :param save: stores a cursor, once all posts before it are handled.
    :param check_login: awaited after each handler, with whether it failed. If it raises, the run ends.
    """

    def __init__(
        self,
        link: BoardConnection,
        handler: Handler,
        concurrency: int,
        save: Callable[[str], None],
        check_login: Callable[[bool], Awaitable[None]],
    ) -> None:
        self._link: Final = link
        self._handler: Final = handler
        self._save: Final = save
        self._check_login: Final = check_login
        self._handler_slots: Final = DeferredSemaphore(concurrency)
        self._backlog_slots: Final = DeferredSemaphore(BACKLOG_MAX)
        self._backlog: Final[deque[_Entry]] = deque()
        self._tasks: Final[set[asyncio.Task[None] | Deferred[None]]] = set()
        self._ended: Final[Deferred[None]] = Deferred()
        self._error: BaseException | None = None
        self._owner: Final = _current_task()
        self._earlier_cancellations: Final = self._owner.cancelling() if self._owner else 0

    async def run(self, feed: Feed) -> None:
        """Handle all posts of the feed. After a cancellation or an error, cancel the running handlers."""
        try:
            self._spawn(self._dispatch, feed)
            await self._link.wait(self._ended)
        finally:
            self._end()
            tasks = tuple(self._tasks)
            for task in tasks:
                task.cancel()
            if self._owner is not None:
                await asyncio.gather(*tasks, return_exceptions=True)
            else:
                for task in tasks:
                    await task
        if self._error is not None:
            raise self._error

    def _is_stopping(self) -> bool:
        # Ctrl-C also kills a handler's subprocess, so the handler may fail before `run` is resumed.
        is_cancelled = self._owner is not None and self._owner.cancelling() > self._earlier_cancellations
        return is_cancelled or self._ended.called or self._link.is_closed

    def _end(self, error: BaseException | None = None) -> None:
        if not self._ended.called:
            self._error = error
            self._ended.callback(None)

    def _spawn(self, function: Callable[..., Coroutine[Any, Any, None]], *arguments: object) -> None:
        async def supervised() -> None:
            try:
                await function(*arguments)
            except GeneratorExit:
                raise
            except BaseException as error:  # noqa: BLE001 - `run` raises it
                self._end(error)

        if self._owner is not None:
            self._tasks.add(task := asyncio.create_task(supervised()))
            task.add_done_callback(self._tasks.discard)
        else:
            self._tasks.add(deferred := Deferred.fromCoroutine(supervised()))
            deferred.addCallback(lambda _: self._tasks.discard(deferred))

    async def _dispatch(self, feed: Feed) -> None:
        async for post, cursor in feed:
            if post is not None:
                await self._link.wait(self._handler_slots.acquire())
                if not self._backlog_slots.tokens:
                    log.warning("New posts wait for the slow handler of %s.", self._backlog[0].description)
                await self._link.wait(self._backlog_slots.acquire())
                self._backlog.append(entry := _Entry(describe(post), cursor))
                self._spawn(self._handle, post, entry)
            elif self._backlog:
                self._backlog[-1].cursor = cursor
            else:
                self._save(cursor)
        for _ in range(self._handler_slots.limit):  # waits for the last handlers
            await self._link.wait(self._handler_slots.acquire())
        self._end()

    async def _handle(self, post: Published, entry: _Entry) -> None:
        if self._is_stopping():
            return
        IN_HANDLER.set(True)
        failure = None
        try:
            if isawaitable(result := self._handler(post)):
                await result
        except (Exception, asyncio.CancelledError) as error:  # noqa: BLE001 - logged below
            failure = error
        if self._is_stopping():  # even if the handler has caught its cancellation
            return
        await self._check_login(failure is not None)
        if failure is not None:
            log.error("The handler failed on %s: %.200r", entry.description, post.text, exc_info=failure)
        entry.is_handled = True
        while self._backlog and self._backlog[0].is_handled:
            self._save(self._backlog.popleft().cursor)
            self._backlog_slots.release()
        self._handler_slots.release()


def describe(post: Published) -> str:
    """Identify a post in a log message."""
    if post.channel is None:
        return f"private message {post.seq} from {post.user!r}"
    return f"post {post.seq} of {post.stream!r} by {post.user!r}"


def _current_task() -> asyncio.Task[Any] | None:
    try:
        return asyncio.current_task()
    except RuntimeError:  # the program runs on Twisted
        return None


@contextmanager
def suppress_interrupt() -> Iterator[None]:
    """End the block quietly on Ctrl-C, which asyncio turns into a cancellation. Others propagate."""
    task, previous, was_interrupted = _current_task(), signal.getsignal(signal.SIGINT), False
    if task is None or current_thread() is not main_thread() or not callable(previous):
        yield
        return

    def on_interrupt(number: int, frame: FrameType | None) -> None:
        nonlocal was_interrupted
        cancellations = task.cancelling()
        previous(number, frame)
        was_interrupted = task.cancelling() > cancellations

    signal.signal(signal.SIGINT, on_interrupt)
    try:
        yield
    except asyncio.CancelledError:
        if not was_interrupted:
            raise
        task.uncancel()
    finally:
        if signal.getsignal(signal.SIGINT) is on_interrupt:
            signal.signal(signal.SIGINT, previous)
