"""A minimal HTTP client for health endpoints and control sockets.

Twisted's own client would slow the start of every administration command, and load pyOpenSSL if installed.
``http.client`` would need threads, which are unsafe in the forking supervisor.
"""

from pathlib import Path
from typing import Any, Final

import attrs
from twisted.internet.defer import Deferred
from twisted.internet.error import ConnectionDone, DNSLookupError, UnknownHostError
from twisted.internet.protocol import ClientCreator, Protocol, connectionDone

from bulletin.monitoring.control_socket import ControlSocketPath

RESPONSE_BYTES_MAX: Final = 4096


@attrs.frozen
class Response:
    """An HTTP response.

    :param headers: the header lines, in lower case.
    """

    status: int
    headers: tuple[str, ...]
    body: str


class _RequestProtocol(Protocol):
    """Sends one request and reads the response until the server closes the connection."""

    transport: Any

    def __init__(self, request: bytes, bytes_max: int) -> None:
        self._request = request
        self._bytes_max = bytes_max
        self._received = bytearray()
        self.response: Deferred[Response] = Deferred(lambda _: self.transport.abortConnection())

    def connectionMade(self) -> None:  # noqa: N802 - Twisted's name
        self.transport.write(self._request)

    def dataReceived(self, data: bytes) -> None:  # noqa: N802 - Twisted's name
        self._received += data
        if len(self._received) > self._bytes_max:
            self.transport.abortConnection()

    def connectionLost(self, reason: Any = connectionDone) -> None:  # noqa: N802 - Twisted's name
        if self.response.called:
            return
        head, separator, body = bytes(self._received).partition(b"\r\n\r\n")
        status, *headers = head.decode("latin-1").lower().split("\r\n")
        if (
            reason.check(ConnectionDone)
            and separator
            and status.startswith("http/1.")
            and status[9:12].isdecimal()
        ):
            self.response.callback(Response(int(status[9:12]), tuple(headers), body.decode(errors="replace")))
        else:
            self.response.errback(reason)


def send_request(
    reactor: Any,
    address: tuple[str, int] | Path,
    request: str,
    seconds: float,
    *,
    body: bytes = b"",
    bytes_max: int = RESPONSE_BYTES_MAX,
) -> Deferred[Response]:
    """Send an HTTP request to a role and return the response.

    :param address: a host and port, or the data directory of a local server to use its control socket.
    :param request: the method and path, such as ``GET /readyz``.
    :param seconds: the timeout.
    :param bytes_max: the maximum size of the response.
    :returns: a Deferred that may fail with ``ConnectError``, ``ConnectionClosed`` or
        ``twisted.internet.defer.TimeoutError``.
    """

    async def send() -> Response:
        host, port = ("localhost", 0) if isinstance(address, Path) else address
        head = f"{request} HTTP/1.0\r\nHost: {host}\r\nContent-Length: {len(body)}\r\n\r\n".encode()
        untyped_creator: Any = ClientCreator
        creator = untyped_creator(reactor, _RequestProtocol, head + body, bytes_max)
        if isinstance(address, Path):
            with ControlSocketPath(address) as path:
                protocol = await creator.connectUNIX(str(path))
        else:
            try:
                protocol = await creator.connectTCP(host.strip("[]"), port)
            except DNSLookupError as error:  # not a ConnectError
                raise UnknownHostError(string=host) from error  # type: ignore[no-untyped-call]
        return await protocol.response  # type: ignore[no-any-return]

    return Deferred.fromCoroutine(send()).addTimeout(seconds, reactor)
