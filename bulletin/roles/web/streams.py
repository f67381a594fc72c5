"""The web role's open event streams: their connections, and each user's share of them."""

from collections import Counter, deque
from collections.abc import Iterator
from typing import Final

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IPushProducer
from zope.interface import implementer

from bulletin.core.codec import pack_json
from bulletin.roles.web.http_channel import StreamingRequest

STREAMS_MAX: Final = 2000
"""The maximum number of open event streams, and of those that wait to be admitted."""

UNREAD_BYTES_MAX: Final = 256 * 1024
"""A listener with more unread bytes than this is disconnected. It reconnects and reads what it missed."""

WRITE_BYTES_MAX: Final = 32 * 1024
"""Longer data is handed to a connection in pieces, as it drains. Twisted keeps a copy of its own for each connection."""

RETRY_FIELD: Final = b"retry: 500\n\n"
"""The server-sent events field that tells browsers to reconnect after 500 ms."""


def encode_event(name: str, data: object, id_: str = "") -> bytes:
    """Encode a server-sent event with JSON data."""
    id_line = b"id: %s\n" % id_.encode() if id_ else b""
    return b"event: %s\n%sdata: %s\n\n" % (name.encode(), id_line, pack_json(data))


@implementer(IPushProducer)
class EventStream:
    """Writes events to a listener's connection, and aborts it if the client falls too far behind.

    :param account: the user whose token has opened it, or empty.
    """

    def __init__(self, request: StreamingRequest, account: str) -> None:
        self.account = account
        self._request = request
        self._paused = False
        self._unread = 0
        """The bytes that were added since the client last kept up."""
        self._backlog: Final[deque[memoryview]] = deque()
        """What waits for the connection to drain. Other streams share these bytes."""
        self._drained: Deferred[None] | None = None
        request.setHeader("content-type", "text/event-stream; charset=utf-8")
        request.setHeader("x-accel-buffering", "no")  # stops nginx from buffering events
        request.registerProducer(self, True)
        request.write(RETRY_FIELD)

    @property
    def is_open(self) -> bool:
        return self._request.channel is not None and not self._request.finished

    @property
    def keeps_up(self) -> bool:
        return not self._paused

    async def write_when_drained(self, *parts: bytes) -> None:
        """Wait until the client keeps up, and then write. Only one coroutine may wait at a time."""
        if self._paused and self.is_open:
            self._drained = Deferred()
            await self._drained
        if parts:
            self.write(*parts)

    def write(self, *parts: bytes) -> None:
        """Send the concatenation of some parts. A long part is not copied until the connection can take it."""
        if not self.is_open:
            return
        size = sum(map(len, parts))
        if self._paused:
            self._unread += size
        elif size <= WRITE_BYTES_MAX:
            self._request.write(b"".join(parts))
            return
        if self._unread > UNREAD_BYTES_MAX:
            self.abort()
        else:
            self._backlog.extend(map(memoryview, parts))
            self._write_backlog()

    def _write_backlog(self) -> None:
        while self._backlog and not self._paused:
            part = self._backlog.popleft()
            if len(part) > WRITE_BYTES_MAX:
                self._backlog.appendleft(part[WRITE_BYTES_MAX:])
            self._request.write(bytes(part[:WRITE_BYTES_MAX]))

    def end(self) -> None:
        """End the response, and close the connection."""
        request = self._request
        if request.channel is not None and not request.finished:
            transport = request.channel.transport
            request.unregisterProducer()
            request.finish()
            transport.loseConnection()

    def abort(self) -> None:
        """Abort the connection."""
        if self._request.channel is not None:
            self._request.channel.transport.abortConnection()

    def pauseProducing(self) -> None:
        self._paused = True

    def resumeProducing(self) -> None:
        self._paused = False
        self._write_backlog()
        if not self._backlog:
            self._unread = 0
        if not self._paused and self._drained is not None:
            drained, self._drained = self._drained, None
            drained.callback(None)

    def stopProducing(self) -> None:
        """Do nothing: the stream is removed when its request finishes."""


class OpenStreams:
    """All event streams. When there is no room for another, whoever has the most loses one.

    The streams without a token count as those of one account.
    """

    def __init__(self) -> None:
        self._streams: Final[dict[EventStream, None]] = {}

    def __len__(self) -> int:
        return len(self._streams)

    def __iter__(self) -> Iterator[EventStream]:
        return iter(tuple(self._streams))

    def make_room(self, account: str) -> bool:
        """Return whether an account may open a stream, after closing another account's oldest if that is fair."""
        if len(self._streams) < STREAMS_MAX:
            return True
        counts = Counter(stream.account for stream in self._streams)
        [(greediest, count)] = counts.most_common(1)
        if count <= counts[account] + 1:
            return False
        self.close(next(stream for stream in self._streams if stream.account == greediest))
        return True

    def add(self, stream: EventStream) -> None:
        self._streams[stream] = None

    def remove(self, stream: EventStream) -> None:
        self._streams.pop(stream, None)

    def close(self, stream: EventStream) -> None:
        self.remove(stream)
        stream.abort()

    def broadcast(self, data: bytes) -> None:
        for stream in self:
            stream.write(data)
