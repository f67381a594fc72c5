"""Embeds a connection to a board in another program's event loop."""

import asyncio
from secrets import token_hex
from threading import Lock, get_ident
from typing import Any, Final

from twisted.internet.defer import CancelledError, Deferred

from bulletin.client.api import Board
from bulletin.client.config import Config
from bulletin.client.connection import BoardConnection, connection_settings
from bulletin.client.loop_reactor import LoopReactor
from bulletin.client.options import LibraryOptions
from bulletin.runtime.service import Role

START_LOCK: Final = Lock()
"""Neither the first import of Twisted's reactor nor the saving of the secret is thread-safe."""


def running_loop() -> asyncio.AbstractEventLoop | None:
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None


class Program(Role):
    """Owns one connection's sockets and timers: on the running asyncio loop, or else on Twisted's reactor."""

    label = "program"

    def __init__(self, options: LibraryOptions) -> None:
        self._loop: Final = running_loop()
        self._thread: Final = get_ident()
        super().__init__(keys=options["board-key"], reactor=self._loop and LoopReactor(self._loop))
        self._options: Final = options
        self._awaited: Final[set[Deferred[Any]]] = set()
        self._link: Final = BoardConnection(self, connection_settings(options, options["timeout"]))
        self._link.wait, self._link.check_usable = self._wait, self._check_usable

    async def __aenter__(self) -> Board:
        options, user = self._options, self._options["user"] or ""
        with START_LOCK:
            # Prefer the saved secret, which survives a restart. It is empty if it can't be stored.
            saved = Config(options.environment).secret(user, options["broker"]) if user else ""
            self.startService()
        board = Board(self._link, user, careful=not options["exact"], default_secret=saved or token_hex())
        self._link.on_event = board.heard
        return board

    async def __aexit__(self, *_: object) -> None:
        await self.stopService()  # It has fired already, so an asyncio task can await it too.
        for deferred in tuple(self._awaited):
            deferred.cancel()

    def open(self) -> None:
        self._link.open()

    def close(self) -> None:
        self._link.close()

    def _check_usable(self) -> None:
        if self._link.is_closed:
            raise RuntimeError("The connection is closed. Use the board inside its 'async with' block.")
        if get_ident() != self._thread or running_loop() is not self._loop:
            raise RuntimeError("This board belongs to another thread or event loop. Call connect() in each.")

    async def _wait(self, deferred: Deferred[Any]) -> Any:
        self._check_usable()
        self._awaited.add(deferred)
        try:
            return await (
                deferred.asFuture(self._loop) if self._loop and asyncio.current_task() else deferred
            )
        except CancelledError:
            self._check_usable()
            raise
        finally:
            self._awaited.discard(deferred)
