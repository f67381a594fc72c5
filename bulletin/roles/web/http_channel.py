"""An HTTP channel that streams request bodies.

Twisted buffers a whole body before it dispatches the request. This channel dispatches a request right after
its headers, so the handler can stream the body or refuse it unread. Twisted has no public interface for that,
so this module overrides some of its private methods. :mod:`bulletin.roles.web.twisted_check` tests at startup
that they still take effect.

The channel also accepts unescaped non-ASCII characters in URLs, and answers unparsable requests with an
explanation.
"""

from collections.abc import Callable
from http import HTTPStatus
from typing import IO, Any, Final
from urllib.parse import quote_from_bytes

from twisted.web import http

from bulletin.core.limits import MIB
from bulletin.monitoring.site import IDLE_TIMEOUT_SECONDS, BoundedRequest
from bulletin.roles.web.body import Body
from bulletin.roles.web.errors import (
    BAD_REQUEST,
    HEADERS_TOO_LARGE,
    HttpError,
    header,
    unparsable_request_body,
)

LINGER_SECONDS: Final = 2.0
"""How long a connection stays open after a request is refused with its body unread.

Closing it immediately would reset it, and the client could lose the response.
"""

LINGER_BYTES: Final = 8 * MIB
"""How much of a refused body is read and discarded, for clients that read only after sending everything."""

_TLS_HANDSHAKE: Final = b"\x16"
"""The first byte of a TLS handshake."""

_ASCII: Final = bytes(range(32, 127))


class StreamingRequest(BoundedRequest):
    """A request that is dispatched while its body may still be arriving."""

    body: Body
    content: IO[bytes]
    content_type = ""
    channel: Any
    """The connection's channel, or None once the client has disconnected. Twisted's type omits None."""
    on_response: Callable[[int], object] | None = None
    """Called with the status when the response begins."""

    def requestReceived(self, command: bytes, path: bytes, version: bytes) -> None:
        self.content_type = header(self, "content-type") or ""
        super().requestReceived(command, path, version)

    def handleContentChunk(self, data: bytes) -> None:
        self.body.feed(data)

    def write(self, data: bytes) -> None:
        if not self.startedWriting:
            if not self.body.complete:
                self.setHeader(b"connection", b"close")
            if self.on_response is not None and self.channel is not None:
                self.on_response(self.code)
        super().write(data)


class StreamingChannel(http.HTTPChannel):
    """An HTTP connection that dispatches each request as soon as its headers are complete."""

    _head_bytes = 0
    _body: Body | None = None
    """The body that is currently being received."""
    _body_decoder: Any = None
    _owes_continue = False
    _linger_timer: Any = None
    """The timer that closes the connection after a refused request, and later aborts it if closing stalls."""
    _discarded_bytes = 0

    def dataReceived(self, data: bytes) -> None:
        if self._linger_timer is not None:
            self._discarded_bytes += len(data)
            if self._discarded_bytes > LINGER_BYTES:
                self._pause_reading()
        elif not self._head_bytes and self._body is None and data.startswith(_TLS_HANDSHAKE):
            self.loseConnection()  # close immediately, so that the browser falls back to http://
        else:
            super().dataReceived(data)

    def lineReceived(self, line: bytes) -> None:
        if not self._head_bytes and line.translate(None, _ASCII):  # a request line with unescaped bytes
            line = quote_from_bytes(line, safe=_ASCII).encode()
        self._head_bytes += len(line)
        if self._head_bytes > self.totalHeadersSize:
            self._refuse(HEADERS_TOO_LARGE)
        else:
            super().lineReceived(line)

    def headerReceived(self, line: bytes) -> bool:
        try:
            return bool(super().headerReceived(line))
        except ValueError:  # a Content-Length with more digits than Python converts
            self._refuse(BAD_REQUEST)
            return False

    def lineLengthExceeded(self, _line: bytes) -> None:
        self._refuse(HEADERS_TOO_LARGE)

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
        if self._body is not None and self._linger_timer is None:
            self.setTimeout(IDLE_TIMEOUT_SECONDS)  # Twisted disabled the timeout, assuming a complete request

    def rawDataReceived(self, data: bytes) -> None:
        body = self._body
        if body is None:
            super().rawDataReceived(data)
            return
        if self._linger_timer is not None:
            return
        try:
            self._body_decoder.dataReceived(data)
        except http._MalformedChunkedDataError:  # noqa: SLF001 - an import would fail before the startup check
            self._refuse(BAD_REQUEST)
        else:
            body.wake_reader()

    def requestDone(self, request: StreamingRequest) -> None:
        if request.body.complete:
            super().requestDone(request)
            return
        self.requests.remove(request)
        self._linger_timer = self.callLater(LINGER_SECONDS, self._stop_lingering)
        self._networkProducer.resumeProducing()

    def _stop_lingering(self) -> None:
        # A TLS connection stays open until the client confirms the close, which it never does while still
        # sending.
        transport: Any = self.transport
        self._linger_timer = self.callLater(LINGER_SECONDS, transport.abortConnection)
        self.loseConnection()

    def connectionLost(self, reason: Any = None) -> None:
        super().connectionLost(reason)
        if self._linger_timer is not None and self._linger_timer.active():
            self._linger_timer.cancel()
        if self._body is not None:
            self._body.disconnect()

    def _finishRequestBody(self, data: bytes) -> None:
        assert self._body is not None
        self._body.complete = True
        self._body = self._body_decoder = None
        self.setTimeout(None)
        super().rawDataReceived(data)  # a pipelined request waits until this one is answered

    def _send100Continue(self) -> None:
        """Defer ``100 Continue`` until the handler reads the body."""
        self._owes_continue = True

    def _resume_reading(self) -> None:
        if self._owes_continue:
            self._owes_continue = False
            super()._send100Continue()
        self._networkProducer.resumeProducing()

    def _pause_reading(self) -> None:
        self._networkProducer.pauseProducing()

    def _respondToBadRequestAndDisconnect(self) -> None:  # Twisted has no public hook for this response
        self._refuse(BAD_REQUEST)

    def _refuse(self, error: HttpError) -> None:
        body = unparsable_request_body(error)
        head = (
            f"HTTP/1.1 {error.status} {HTTPStatus(error.status).phrase}\r\nContent-Type: application/json\r\n"
            f"Content-Length: {len(body)}\r\nConnection: close\r\n\r\n"
        )
        transport: Any = self.transport
        transport.write(head.encode() + body)
        self.loseConnection()
