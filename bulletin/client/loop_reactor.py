"""Runs a client's sockets and timers on an asyncio loop that somebody else owns.

Twisted's own asyncio reactor is global, can't be restarted, and refuses the default loop of Windows.
"""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from typing import Any, Final

POLL_SECONDS: Final = 0.01
"""How often ZeroMQ's sockets are read on a loop that can't watch them."""


class _Timer:
    """The part of ``IDelayedCall`` that the client uses."""

    def __init__(self, loop: asyncio.AbstractEventLoop, delay: float, function: Callable[[], object]) -> None:
        self._function: Final = function
        self._is_active = True
        self._handle: Final = loop.call_later(delay, self._fire)

    def _fire(self) -> None:
        self._is_active = False
        self._function()

    def active(self) -> bool:
        return self._is_active

    def cancel(self) -> None:
        self._is_active = False
        self._handle.cancel()


class LoopReactor:
    """The part of a reactor's interface that the client uses."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop: Final = loop
        self.seconds: Final = loop.time
        self._removers: Final[dict[Any, Callable[[], object]]] = {}

    def callLater(self, delay: float, function: Callable[..., object], *arguments: object) -> _Timer:
        return _Timer(self._loop, delay, lambda: function(*arguments))

    def callFromThread(self, function: Callable[..., object], *arguments: object) -> None:
        with suppress(RuntimeError):  # the loop is closed, so nobody waits for the call
            self._loop.call_soon_threadsafe(function, *arguments)

    def addReader(self, reader: Any) -> None:
        descriptor = reader.fileno()
        try:
            self._loop.add_reader(descriptor, reader.doRead)
            self._removers[reader] = lambda: self._loop.remove_reader(descriptor)
        except NotImplementedError:  # the default loop of Windows
            self._schedule_poll(reader)

    def removeReader(self, reader: Any) -> None:
        if reader in self._removers:
            self._removers.pop(reader)()

    def _schedule_poll(self, reader: Any) -> None:
        self._removers[reader] = self._loop.call_later(POLL_SECONDS, self._poll, reader).cancel

    def _poll(self, reader: Any) -> None:
        self._schedule_poll(reader)
        reader.doRead()
