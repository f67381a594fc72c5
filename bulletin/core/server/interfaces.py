"""The interfaces that a server needs from its host process: the transport and the operator's log."""

from collections.abc import Sequence
from typing import Protocol

import attrs

from bulletin.core.wire.broker import (
    ToBroker,
)
from bulletin.core.wire.peers import Frame
from bulletin.core.wire.reference import Addressed


@attrs.frozen
class Reach:
    """The present endpoint of another server, in place of any earlier one.

    :param endpoint: a ZeroMQ endpoint, as it was registered; empty: the server is gone.
    """

    member: bytes
    name: str
    endpoint: str


class Outlets(Protocol):
    """The server's sockets.  Sending never blocks or fails: messages that can't be sent are lost."""

    def reach(self, fellows: Sequence[Reach]) -> None:
        """Connect to other servers at these endpoints, in place of earlier ones."""

    def to_peers(self, frames: Sequence[Frame]) -> None:
        """Send frames to other servers."""

    def to_brokers(self, messages: Sequence[tuple[int, ToBroker]]) -> None:
        """Send messages to brokers, by their numbers."""

    def to_reference(self, requests: Sequence[Addressed]) -> None:
        """Send requests to the reference."""

    def publish(self, publications: Sequence[tuple[bytes, bytes]]) -> None:
        """Publish (topic, body) at every proxy."""


class Voice(Protocol):
    """Writes the server's log for its operator."""

    def say(self, text: str, *, urgent: bool) -> None:
        """Write a line.  It may quote text from a client, so control characters have to be escaped."""

    def malformed(self, whose: str) -> None:
        """Report a message that could not be read.  There may be many.

        :param whose: the sender, with its article.
        """

    def broken(self) -> None:
        """Report the exception that is being handled.  It ends the server."""

    def stop(self, sentence: str) -> None:
        """Report why the server can't go on.  Called once."""
