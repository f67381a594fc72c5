"""Runs a web role in memory, with a fake board behind it and fake HTTP clients in front of it."""

import json
from urllib.parse import urlencode

from twisted.internet.address import IPv4Address
from twisted.internet.error import ConnectionDone
from twisted.internet.testing import MemoryReactorClock, StringTransport
from twisted.python.failure import Failure
from twisted.trial.unittest import SynchronousTestCase

from bulletin.client.connection import ConnectionSettings
from bulletin.core.clocks import Instant
from bulletin.roles.web.origins import OriginCheck
from bulletin.roles.web.service import REQUEST_TIMEOUT_SECONDS, Web
from bulletin.runtime.option_types import HostPort
from tests.support.fake_board import WALL_TIME, FakeBoard, MemorySockets

HOST = "127.0.0.1:5559"


class FakeTransport(StringTransport):
    """An in-memory transport that notifies its protocol when either side closes it."""

    protocol = None

    def loseConnection(self):
        if not self.disconnecting:
            super().loseConnection()
            self.protocol.connectionLost(Failure(ConnectionDone()))

    def abortConnection(self):
        self.loseConnection()


class Connection:
    """Sends one HTTP request and gives access to the response received so far."""

    def __init__(self, factory, method, path, headers, body):
        self.protocol = factory.buildProtocol(IPv4Address("TCP", "127.0.0.1", 1))
        self.transport = FakeTransport()
        self.transport.protocol = self.protocol
        self.protocol.makeConnection(self.transport)
        lines = [f"{method} {path} HTTP/1.1", *(f"{name}: {text}" for name, text in headers.items())]
        if body is not None:
            lines.append(f"Content-Length: {len(body)}")
        self.protocol.dataReceived("\r\n".join((*lines, "", "")).encode() + (body or b""))

    def send(self, data):
        """Send bytes until the server stops reading, and return how many it read."""
        sent = 0
        while sent < len(data) and self.transport.producerState == "producing" and not self.closed:
            self.protocol.dataReceived(data[sent : sent + 65536])
            sent = min(len(data), sent + 65536)
        return sent

    @property
    def head(self):
        return self.transport.value().partition(b"\r\n\r\n")[0].decode()

    @property
    def status(self):
        return int(self.head.split()[1])

    @property
    def body(self):
        body = self.transport.value().partition(b"\r\n\r\n")[2]
        if "chunked" not in self.head.lower():
            return body
        plain = b""
        while body:
            size, _, body = body.partition(b"\r\n")
            plain += body[: int(size, 16)]
            body = body[int(size, 16) + 2 :]
        return plain

    @property
    def json(self):
        return json.loads(self.body)

    @property
    def events(self):
        """The name and data of each server-sent event received so far."""
        events = []
        for block in self.body.decode().split("\n\n"):
            fields = dict(line.split(": ", 1) for line in block.splitlines())
            if "event" in fields:
                events.append((fields["event"], json.loads(fields["data"])))
        return events

    @property
    def closed(self):
        return self.transport.disconnecting


class WebTestCase(SynchronousTestCase):
    origin_check = OriginCheck(("Board.Example.org.",))
    make_board = FakeBoard
    tls = None

    def setUp(self):
        self.reactor = MemoryReactorClock()
        self.board = self.make_board()
        self.sockets = MemorySockets(self.board)
        self.web = Web(
            ConnectionSettings(("tcp://127.0.0.1:5555",), ("tcp://127.0.0.1:5558",), REQUEST_TIMEOUT_SECONDS),
            HostPort("127.0.0.1", 5559),
            self.origin_check,
            tls=self.tls,
            sockets=self.sockets,
            reactor=self.reactor,
            instant=lambda: Instant(self.reactor.seconds(), WALL_TIME + self.reactor.seconds()),
        )
        self.web.startService()
        self.addCleanup(self.web.stopService)
        self.factory = (self.reactor.tcpServers or self.reactor.sslServers)[0][1]
        self.factory.doStart()
        self.sockets.turn()

    def pass_time(self, seconds):
        for _ in range(round(seconds / 0.05)):
            self.reactor.advance(0.05)
            self.sockets.turn()

    def request(self, path, method=None, body=None, **headers):
        """Send a request and return its connection. A dict body is sent as JSON."""
        if isinstance(body, dict):
            body = json.dumps(body).encode()
        method = method or ("GET" if body is None else "POST")
        all_headers = {"Host": HOST} | {name.replace("_", "-"): text for name, text in headers.items()}
        connection = Connection(self.factory, method, path, all_headers, body)
        self.sockets.turn()
        return connection

    def listen(self, **query):
        stream = self.request("/api/events?" + urlencode(query, doseq=True))
        self.pass_time(0.1)  # a poll admits it
        return stream
