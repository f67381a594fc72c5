"""Streams a request's body, so that a request can be refused before its body is read."""

from collections.abc import Callable
from typing import Final

from twisted.internet.defer import Deferred

from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import KIB

BUFFER_BYTES: Final = 256 * KIB
"""Reading from the connection pauses once this many bytes are buffered, unless a handler awaits more."""


class Disconnected(Exception):
    """The client disconnected before sending the whole body."""


class Body:
    """Buffers the part of a request body that has arrived but has not been read yet.

    :param length: the ``Content-Length``, or None for a chunked body.
    :param resume: resumes reading from the connection.
    :param pause: pauses reading from the connection.
    """

    def __init__(self, length: int | None, resume: Callable[[], None], pause: Callable[[], None]) -> None:
        self.length = length
        self.complete = length == 0
        """Whether the last byte has arrived."""
        self._resume = resume
        self._pause = pause
        self._buffer = bytearray()
        self._disconnected = False
        self._arrival: Deferred[None] | None = None

    async def read(self, size: int) -> bytes:
        """Return the next ``size`` bytes, or fewer at the end of the body.

        :raises Disconnected: the client disconnected first.
        """
        await self._fill(size)
        data = bytes(memoryview(self._buffer)[:size])
        del self._buffer[:size]
        return data

    async def fits_into_buffer(self) -> bool:
        """Return whether an unread body has at most `BUFFER_BYTES`. A chunked one must arrive to show that.

        :raises Disconnected: the client disconnected first.
        """
        if self.length is not None:
            return self.length <= BUFFER_BYTES
        await self._fill(BUFFER_BYTES + 1)
        return len(self._buffer) <= BUFFER_BYTES

    async def _fill(self, size: int) -> None:
        while len(self._buffer) < size and not self.complete:
            if self._disconnected:
                raise Disconnected
            arrival = self._arrival = Deferred()
            self._resume()
            await arrival

    async def read_all(self, limit: int, text_field: str | None = None) -> bytes:
        """Return the whole body.

        :param text_field: the field that a refusal calls too long, if the body is a post.
        :raises Refusal: the body exceeds ``limit`` bytes. Reading stops at the limit, and does not start if
            ``Content-Length`` exceeds it.
        """
        if (self.length or 0) <= limit:
            data = await self.read(limit + 1)
            if len(data) <= limit:
                return data
        raise Refusal(Code.TOO_LARGE, text_field, Reason.TOO_LONG if text_field else Reason.TOO_MANY_BYTES)

    def feed(self, data: bytes) -> None:
        """Buffer bytes received from the connection."""
        self._buffer += data
        if self._arrival is None and len(self._buffer) >= BUFFER_BYTES:
            self._pause()

    def disconnect(self) -> None:
        """Record that the connection was lost, which makes a waiting `read` fail."""
        self._disconnected = True
        self.wake_reader()

    def wake_reader(self) -> None:
        """Wake a waiting `read`, so that it checks the buffer again."""
        arrival, self._arrival = self._arrival, None
        if arrival is not None:
            arrival.callback(None)
