"""Logs a server's requests, replication and clock rounds with its Lamport clock, for ``--trace``.

A line has only numbers, server names, and known operation names and error codes. Nothing that a user wrote is
logged, not even a name.
"""

import attrs

from bulletin.core.clocks import LamportClock
from bulletin.core.log.interface import Entry
from bulletin.core.log.messages import AppendEntries
from bulletin.core.operations.request_codec import DecodedRequest
from bulletin.core.operations.table import OPERATIONS_BY_NAME
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.wire.peers import Frame
from bulletin.core.wire.reference import Adjustment


@attrs.frozen
class Trace:
    """Queues the lines for the server's log."""

    _lamport: LamportClock
    _notices: Notices

    def request(self, request: DecodedRequest, outcome: str) -> None:
        """Log that a client's request was answered or forwarded."""
        operation = OPERATIONS_BY_NAME.get(request.header.name)
        name = "(unknown)" if operation is None else operation.names[1]
        stamp = "no clock" if request.clock is None else f"clock {request.clock}"
        # A follower forwards writes undecoded, so it may see this clock here for the first time.
        self._lamport.receive(request.clock)
        if request.clock is not None and request.clock > self._lamport.value:
            stamp += " (ignored: too far ahead)"
        self._log(f"request: {name} with {stamp}, {outcome}")

    def frame(self, frame: Frame, direction: str, peer: str | None) -> None:
        """Log the entries in a frame between servers. Heartbeats have none.

        :param direction: "sent to" or "received from".
        """
        for message in frame.messages:
            if isinstance(message, AppendEntries) and message.records:
                first, last = message.prev_index + 1, message.prev_index + len(message.records)
                entries = f"entry {first}" if first == last else f"entries {first} to {last}"
                self._log(f"replication: {entries} {direction} {peer or 'a peer'} with clock {frame.clock}")

    def applied(self, entry: Entry) -> None:
        self._log(f"replication: entry {entry.index} of term {entry.term} committed and applied")

    def round_requested(self, messages: int) -> None:
        cause = f"after {messages} messages" if messages else "at startup"
        self._log(f"berkeley: round requested {cause}")

    def round_finished(self, adjustment: Adjustment) -> None:
        self._log(
            f"berkeley: correction {adjustment.difference:+.6f} s, error bound {adjustment.error:.6f} s"
        )

    def _log(self, text: str) -> None:
        self._notices.add(f"lamport={self._lamport.value} {text}")
