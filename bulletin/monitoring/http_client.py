"""A small HTTP client for roles and their sockets.  Twisted's own writes four lines to the log for each request."""

from pathlib import Path
from typing import Any, Final

import attrs
from twisted.internet.defer import Deferred
from twisted.internet.error import ConnectionDone
from twisted.internet.protocol import ClientCreator, Protocol, connectionDone

from bulletin.monitoring.control_socket import ShortPath

PAGE_BYTES_MAX: Final = 4096


@attrs.frozen
class Answer:
    """A response.

    :param headers: lines in small letters.
    """

    status: int
    headers: tuple[str, ...]
    body: str


class _Question(Protocol):
    """Sends a request, and reads until the other side closes the connection."""

    transport: Any

    def __init__(self, request: bytes, bytes_max: int) -> None:
        self._request = request
        self._bytes_max = bytes_max
        self._received = bytearray()
        self.answer: Deferred[Answer] = Deferred(lambda _: self.transport.abortConnection())

    def connectionMade(self) -> None:  # noqa: N802 - Twisted's name
        self.transport.write(self._request)

    def dataReceived(self, data: bytes) -> None:  # noqa: N802 - Twisted's name
        self._received += data
        if len(self._received) > self._bytes_max:
            self.transport.abortConnection()

    def connectionLost(self, reason: Any = connectionDone) -> None:  # noqa: N802 - Twisted's name
        if self.answer.called:
            return
        head, blank, body = bytes(self._received).partition(b"\r\n\r\n")
        status, *headers = head.decode("latin-1").lower().split("\r\n")
        if (
            reason.check(ConnectionDone)
            and blank
            and status.startswith("http/1.")
            and status[9:12].isdecimal()
        ):
            self.answer.callback(Answer(int(status[9:12]), tuple(headers), body.decode(errors="replace")))
        else:
            self.answer.errback(reason)


def ask(
    reactor: Any,
    where: tuple[str, int] | Path,
    request: str,
    seconds: float,
    *,
    body: bytes = b"",
    bytes_max: int = PAGE_BYTES_MAX,
) -> Deferred[Answer]:
    """Send a request to a role, and return its answer.

    :param where: host and port, or the directory of a server on this machine.
    :param request: such as ``GET /readyz``.
    :param bytes_max: limit of the answer.
    :returns: fails with ``ConnectError`` or ``ConnectionClosed``, or after so many seconds with ``twisted.internet.defer.TimeoutError``.
    """

    async def answer() -> Answer:
        host, port = ("localhost", 0) if isinstance(where, Path) else where
        head = f"{request} HTTP/1.0\r\nHost: {host}\r\nContent-Length: {len(body)}\r\n\r\n".encode()
        make: Any = ClientCreator
        creator = make(reactor, _Question, head + body, bytes_max)
        if isinstance(where, Path):
            with ShortPath(where) as path:
                question = await creator.connectUNIX(str(path))
        else:
            question = await creator.connectTCP(host.strip("[]"), port)
        return await question.answer  # type: ignore[no-any-return]

    return Deferred.fromCoroutine(answer()).addTimeout(seconds, reactor)
