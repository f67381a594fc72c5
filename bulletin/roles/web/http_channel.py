"""Reads requests from a connection.

Twisted stores a whole body before it dispatches the request.  Here a request is dispatched after its headers, and its handler reads the body
as a stream, or refuses it unread.  Twisted has no public interface for that, so this module overrides some of its private methods.

Addresses may have accents as people type them, and unreadable requests get an explanation.
"""

from http import HTTPStatus
from typing import Any, Final
from urllib.parse import quote_from_bytes

from twisted.web.http import HTTPChannel, _MalformedChunkedDataError

from bulletin.core.limits import MIB
from bulletin.monitoring.site import IDLE_SECONDS, BoundedRequest
from bulletin.roles.web.body import Body
from bulletin.roles.web.errors import TOO_LONG, UNREADABLE_REQUEST, Problem, header, refuse_unread

LINGER_SECONDS: Final = 2.0
"""How long a connection stays open after a refusal of its unread body.  Closing it at once would reset it, and the client could lose the response."""

LINGER_BYTES: Final = 8 * MIB
"""How much of a refused body is discarded meanwhile, for clients that read the response only after they have sent everything."""

_TLS: Final = b"\x16"
"""The first byte of an encrypted connection."""

_ASCII: Final = bytes(range(32, 127))


class StreamingRequest(BoundedRequest):
    """A request whose body may still be on its way."""

    body: Body
    content_type = ""

    def requestReceived(self, command: bytes, path: bytes, version: bytes) -> None:
        self.content_type = header(self, "content-type") or ""
        super().requestReceived(command, path, version)

    def handleContentChunk(self, data: bytes) -> None:
        self.body.feed(data)

    def write(self, data: bytes) -> None:
        if not self.startedWriting and not self.body.complete:
            self.setHeader(b"connection", b"close")
        super().write(data)


class Channel(HTTPChannel):
    """A browser's or a program's connection."""

    _head_bytes = 0
    _body: Body | None = None
    """The body that is arriving."""
    _body_decoder: Any = None
    _owes_continue = False
    _lingering: Any = None
    """The timer that closes the connection after a refusal, then the one that aborts it."""
    _discarded_bytes = 0

    def dataReceived(self, data: bytes) -> None:
        if self._lingering is not None:
            self._discarded_bytes += len(data)
            if self._discarded_bytes > LINGER_BYTES:
                self._pause_reading()
        elif not self._head_bytes and self._body is None and data.startswith(_TLS):
            self.loseConnection()  # at once, because the browser then tries http://
        else:
            super().dataReceived(data)

    def lineReceived(self, line: bytes) -> None:
        if not self._head_bytes:  # the line with the address
            line = quote_from_bytes(line, safe=_ASCII).encode()
        self._head_bytes += len(line)
        if self._head_bytes > self.totalHeadersSize:
            self._refuse(TOO_LONG)
        else:
            super().lineReceived(line)

    def headerReceived(self, line: bytes) -> bool:
        try:
            return bool(super().headerReceived(line))
        except ValueError:  # a Content-Length with more digits than Python converts
            self._refuse(UNREADABLE_REQUEST)
            return False

    def lineLengthExceeded(self, _line: bytes) -> None:
        self._refuse(TOO_LONG)

    def allHeadersReceived(self) -> None:
        self._owes_continue = False
        super().allHeadersReceived()
        body = self.requests[-1].body = Body(self.length, self._resume_reading, self._pause_reading)
        if not body.complete:
            self._body, self._body_decoder = body, self._transferDecoder
            self.length = 0  # makes Twisted dispatch the request now

    def allContentReceived(self) -> None:
        self._head_bytes = 0
        super().allContentReceived()
        if self._body is not None and self._lingering is None:
            self.setTimeout(IDLE_SECONDS)  # Twisted has turned it off, taking the request for complete

    def rawDataReceived(self, data: bytes) -> None:
        body = self._body
        if body is None:
            super().rawDataReceived(data)
            return
        if self._lingering is not None:
            return
        try:
            self._body_decoder.dataReceived(data)
        except _MalformedChunkedDataError:
            self._refuse(UNREADABLE_REQUEST)
        else:
            body.wake_reader()

    def requestDone(self, request: Any) -> None:
        if request.body.complete:
            super().requestDone(request)
            return
        self.requests.remove(request)
        self._lingering = self.callLater(LINGER_SECONDS, self._stop_lingering)
        self._networkProducer.resumeProducing()

    def _stop_lingering(self) -> None:
        # TLS keeps a connection open until the client confirms the close, which one that is still sending never does.
        transport: Any = self.transport
        self._lingering = self.callLater(LINGER_SECONDS, transport.abortConnection)
        self.loseConnection()

    def connectionLost(self, reason: Any = None) -> None:
        super().connectionLost(reason)
        if self._lingering is not None and self._lingering.active():
            self._lingering.cancel()
        if self._body is not None:
            self._body.disconnect()

    def _finishRequestBody(self, data: bytes) -> None:
        assert self._body is not None
        self._body.complete = True
        self._body = self._body_decoder = None
        self.setTimeout(None)
        super().rawDataReceived(data)  # the next request waits until this one is answered

    def _send100Continue(self) -> None:
        """Wait until the handler asks for the body."""
        self._owes_continue = True

    def _resume_reading(self) -> None:
        if self._owes_continue:
            self._owes_continue = False
            super()._send100Continue()
        self._networkProducer.resumeProducing()

    def _pause_reading(self) -> None:
        self._networkProducer.pauseProducing()

    def _respondToBadRequestAndDisconnect(self) -> None:  # Twisted has no public way to change this response
        self._refuse(UNREADABLE_REQUEST)

    def _refuse(self, problem: Problem) -> None:
        body = refuse_unread(problem)
        head = (
            f"HTTP/1.1 {problem.status} {HTTPStatus(problem.status).phrase}\r\nContent-Type: application/json\r\n"
            f"Content-Length: {len(body)}\r\nConnection: close\r\n\r\n"
        )
        transport: Any = self.transport
        transport.write(head.encode() + body)
        self.loseConnection()
