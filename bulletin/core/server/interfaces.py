"""The interfaces that a server needs from its host process: the transport and the operator's log."""

from collections.abc import Sequence
from typing import Protocol

import attrs

from bulletin.core.wire.broker import (
    ToBroker,
)
from bulletin.core.wire.peers import Frame
from bulletin.core.wire.reference import ReferenceMessage


@attrs.frozen
class PeerAddress:
    """The current address of a peer, which replaces any earlier one.

    :param endpoint: the ZeroMQ endpoint that the peer registered, or "" if the peer has left.
    """

    member: bytes
    name: str
    endpoint: str


class ServerTransport(Protocol):
    """The server's sockets. Sending never blocks or raises: messages that can't be sent are dropped."""

    def connect_peers(self, peers: Sequence[PeerAddress]) -> None:
        """Connect to peers at these addresses, replacing earlier connections to them."""

    def to_peers(self, frames: Sequence[Frame]) -> None:
        """Send each frame to the peer that it names."""

    def to_brokers(self, messages: Sequence[tuple[int, ToBroker]]) -> None:
        """Send each message to the broker with the given number."""

    def to_reference(self, requests: Sequence[ReferenceMessage]) -> None:
        """Send requests to the reference."""

    def publish(self, publications: Sequence[tuple[bytes, bytes]]) -> None:
        """Publish each (topic, body) pair through every proxy."""


class OperatorLog(Protocol):
    """The log that the server writes for its operator."""

    def log_notice(self, text: str, *, urgent: bool) -> None:
        """Log a line. Control characters must be escaped, because it may quote text from a client."""

    def log_malformed(self, sender: str) -> None:
        """Report a message that could not be decoded. This may be called very often.

        :param sender: a description of the sender, such as "a broker".
        """

    def log_exception(self) -> None:
        """Log the unexpected exception that is being handled. The server stops afterwards."""

    def stop_with_error(self, message: str) -> None:
        """Log why the server can't continue, and shut it down. This is called at most once."""
