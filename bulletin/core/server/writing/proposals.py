"""Batches commands into log entries, and completes their requests once the entries are applied."""

from collections.abc import Callable, Hashable, Sequence
from typing import Any, Final

from bulletin.core.board.outcome import Outcome
from bulletin.core.board.settings import IMPORTING
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.clocks import Instant
from bulletin.core.errors import Refusal
from bulletin.core.limits import (
    KIB,
)
from bulletin.core.log.interface import (
    EntryKind,
    Log,
    encode_batch,
    split_batch,
)
from bulletin.core.operations.request_codec import result_of
from bulletin.core.operations.table import Write
from bulletin.core.server.reporting.security_log import SecurityLog
from bulletin.core.server.request_steps import Request
from bulletin.core.server.writing.publisher import Publisher
from bulletin.core.wire.publications import Head

ENTRY_BYTES_MAX: Final = 128 * KIB
"""The maximum total size of the commands that are batched into one entry."""


class Proposals:
    """The writes that this server has accepted and that are not yet applied.

    :param finished: receives each request with its result.
    """

    def __init__(
        self, publisher: Publisher, finished: list[tuple[Request, Any]], security_log: SecurityLog
    ) -> None:
        self._security_log: Final = security_log
        self._publisher: Final = publisher
        self._finished: Final = finished
        self.on_applied: Callable[[Outcome, Instant], None] | None = None
        """Is told of each command that this server has proposed, once it is applied."""
        self.queued: list[tuple[Request, bytes]] = []
        """The commands for the next log entry, each with its request."""
        self.in_flight: dict[Hashable, Sequence[Request]] = {}
        """The requests that wait for a proposed log entry to be applied, one per command in the entry.

        The key is the identifier that ``Log.propose`` returned for the entry.
        """

    def propose(self, log: Log) -> None:
        """Append the queued commands to the log in batches, stopping at the first batch that the log refuses."""
        queued, self.queued = self.queued, []
        start = 0
        for batch in split_batch([command for _, command in queued], ENTRY_BYTES_MAX) if queued else ():
            ticket = log.propose(EntryKind.OPERATIONS, encode_batch(batch))
            if ticket is None:
                break
            self.in_flight[ticket] = [request for request, _ in queued[start : start + len(batch)]]
            start += len(batch)
        self.queued = queued[start:]

    def complete(self, request: Request, outcome: Outcome, board: StateMachine, now: Instant) -> None:
        """Finish a request whose command this server has now applied: notify subscribers and pass on the result."""
        operation = request.operation
        assert isinstance(operation, Write)
        self._announce(operation, outcome, board, now)
        if self.on_applied is not None:
            self.on_applied(outcome, now)
        result = result_of(operation, outcome.answer, board)
        if isinstance(result, Refusal):
            finding = request.finding
            is_finding = finding is not None and (finding.code, finding.field) == (result.code, result.field)
            result = finding if finding and is_finding else operation.explain(result, board)
        self._finished.append((request, result))

    def _announce(self, operation: Write, outcome: Outcome, board: StateMachine, now: Instant) -> None:
        post, settings = outcome.post, board.settings
        if post is not None and post.imported:
            # History is no news: nothing is published or pushed, except that the channel has opened.
            if settings.get(IMPORTING, post.stream) is None:
                self._publisher.publish_settings_change([post.stream], board, now)
        elif post is not None:
            self._publisher.publish(post, board, now)
        elif not outcome.answer.code:
            for stream, seq in operation.changed_posts(outcome, board):
                self._publisher.publish_post_change(
                    Head(board.streams.by_name[stream].kind, stream, seq), board, now
                )
            if channels := operation.changed_channels(outcome, board):
                self._publisher.publish_settings_change(channels, board, now)
        if post is None:
            self._publisher.publish_changed_rows(outcome.rows, board, now)
            self._security_log.record_command(outcome)

    def drain(self) -> list[Request]:
        """Forget all queued and proposed commands, and return their requests."""
        requests = [request for request, _ in self.queued]
        for batch in self.in_flight.values():
            requests += batch
        self.queued, self.in_flight = [], {}
        return requests
