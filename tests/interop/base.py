"""The base class of the interoperability tests."""

from typing import ClassVar

import zmq
from twisted.trial.unittest import SynchronousTestCase

from tests.interop.operations import make_channel, make_user
from tests.interop.plain_client import (
    DELIMITED,
    JSON,
    MSGPACK,
    NATIVE,
    REQ,
    SERVICE,
    PlainClient,
    Subscriber,
    WireFormat,
)
from tests.interop.shared_board import SHARED


class BoardTestCase(SynchronousTestCase):
    """A test case with access to the shared board. Its sockets are closed after each test."""

    wire_formats: ClassVar = (
        WireFormat(REQ, MSGPACK, NATIVE),
        WireFormat(REQ, JSON, SERVICE),
        WireFormat(DELIMITED, JSON, NATIVE),
        WireFormat(DELIMITED, MSGPACK, SERVICE),
    )
    """Pairwise coverage of framing, encoding and envelope. `test_operations` covers all twelve combinations."""

    shared = SHARED

    def setUp(self):
        self.board = self.shared.acquire()
        self.addCleanup(self.shared.release)
        self.context = zmq.Context()
        self.addCleanup(self.context.destroy, 0)

    def client(
        self,
        wire_format: WireFormat = WireFormat(REQ, MSGPACK, NATIVE),  # noqa: B008 - a frozen value
        options: dict[int, int] | None = None,
    ) -> PlainClient:
        return PlainClient(self.context, self.board.broker_endpoint, wire_format, options)

    def clients(self) -> list[PlainClient]:
        return [self.client(wire_format) for wire_format in self.wire_formats]

    def subscriber(self, *topics: str) -> Subscriber:
        """Return a subscriber whose subscriptions to these topics have reached every server."""
        subscriber = Subscriber(
            self.context, self.board.proxy_endpoint, *(topic.encode() for topic in topics)
        )
        client = self.client()
        channel = self.channel(client)
        subscriber.follow(
            channel,
            lambda name: client.call("publish", {"user": "leitor", "canal": name, "message": "já?"}),
        )
        return subscriber

    def channel(self, client: PlainClient) -> str:
        return make_channel(client)

    def user(self, client: PlainClient) -> str:
        return make_user(client)
