"""A request's body as a stream, so that a request can be refused before its body is read."""

from collections.abc import Callable
from typing import Final

from twisted.internet.defer import Deferred

from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import KIB

BUFFER_BYTES: Final = 256 * KIB
"""The connection is paused while this much has arrived that nobody has asked for."""


class Disconnected(Exception):
    """The client left before its body was complete."""


class Body:
    """The bytes of a body that have arrived and are not read yet.

    :param length: as the headers declare it; None for a chunked body.
    :param resume: asks the connection for more bytes.
    :param pause: stops reading from the connection.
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
        """The next ``size`` bytes; fewer only at the end.

        :raises Disconnected: they will never come.
        """
        while len(self._buffer) < size and not self.complete:
            if self._disconnected:
                raise Disconnected
            arrival = self._arrival = Deferred()
            self._resume()
            await arrival
        data = bytes(self._buffer[:size])
        del self._buffer[:size]
        return data

    async def read_all(self, limit: int) -> bytes:
        """The whole body.

        :raises Refusal: it has more than ``limit`` bytes.  No more than that is read, and nothing if the headers say so.
        """
        if (self.length or 0) <= limit:
            data = await self.read(limit + 1)
            if len(data) <= limit:
                return data
        raise Refusal(Code.TOO_LARGE, reason=Reason.TOO_MANY_BYTES)

    def feed(self, data: bytes) -> None:
        """Add bytes from the connection."""
        self._buffer += data
        if self._arrival is None and len(self._buffer) >= BUFFER_BYTES:
            self._pause()

    def disconnect(self) -> None:
        """Note that the connection has ended."""
        self._disconnected = True
        self.wake_reader()

    def wake_reader(self) -> None:
        """Let a waiting `read` look at what has arrived."""
        arrival, self._arrival = self._arrival, None
        if arrival is not None:
            arrival.callback(None)
