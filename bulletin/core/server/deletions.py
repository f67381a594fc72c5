"""Proposes the batches of permanent deletions, and answers the requests that wait for their end.

Only one batch is in flight, however many deletions are under way. So a log entry never holds two, and other
requests are served in between. The progress is replicated, and a new leader continues from it.
"""

from collections.abc import Callable
from typing import Final

from bulletin.core.board.batches import BATCH_COST
from bulletin.core.board.command_rules import Draft
from bulletin.core.board.handlers.channel_deletion import DELETE_BATCH, DeletionBatch
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.settings import DELETING, LEFTOVERS, REMOVED
from bulletin.core.board.state import BoardState
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.trash import DeleteTrashed
from bulletin.core.server.context import ServerContext
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.replica import Replica
from bulletin.core.server.request_steps import Request, Suspend, internal_request
from bulletin.core.server.requests import Requests


class Deletions:
    """The leader's job that finishes the deletions which commands have begun.

    :param run_now: runs `tick` as a job, so that a deletion needn't wait for the next tick.
    """

    def __init__(self, requests: Requests, context: ServerContext, run_now: Callable[[], object]) -> None:
        self._requests: Final = requests
        self._context: Final = context
        self._run_now: Final = run_now
        self._is_running = False
        self._waiting: Final[dict[Request, str]] = {}
        """The space or channel for which each request waits, oldest first."""

    def register(self, features: Features) -> None:
        features.handle(SetSetting, self._delete, when=lambda change: change.what == REMOVED)
        features.handle(DeleteTrashed, self._delete)

    async def _delete(self, context: RequestContext, operation: SetSetting | DeleteTrashed) -> Result:
        """Answer only once the name and the storage are free. That holds for a retry too."""
        result = await context.propose(operation.draft())
        if context.board.settings.trash.is_deleting(operation.channel):
            self._run_now()
            self._waiting[context.request] = operation.channel
            await Suspend()
        return result

    def tick(self, replica: Replica, now: Instant) -> Request | None:
        """Return a request that proposes batches until none is left, unless one is running."""
        self._release(replica.board, now)
        if self._is_running or not (replica.log.is_leader and self._next_batch(replica.board)):
            return None
        request = internal_request()
        request.steps = self._run(request, replica)
        return request

    async def _run(self, request: Request, replica: Replica) -> Result:
        board, now = replica.board, self._requests.now
        self._is_running = True
        try:
            while replica.log.is_leader and (batch := self._next_batch(board)):
                await self._requests.command(request, now(), batch, deduplicate=False)
                channel = batch.target
                if channel and not (board.has_channel(channel) or board.settings.groups.is_group(channel)):
                    self._context.publisher.publish_settings_change([channel], board, now())
                self._release(board, now())
        finally:
            self._is_running = False
        return Noted()

    def _next_batch(self, board: BoardState) -> Draft | None:
        if channel := self._next_channel(board):
            return DELETE_BATCH.draft(channel, DeletionBatch(BATCH_COST))
        post = next(iter(board.settings.get_all(LEFTOVERS)), None)
        return None if post is None else draft_change(LEFTOVERS, "", post, None)

    def _next_channel(self, board: BoardState) -> str:
        # The newest request comes first, so that a small deletion doesn't wait for a whole term's.
        name = next(reversed(self._waiting.values()), "") or next(
            iter(board.settings.by_subject(DELETING)), ""
        )
        return min(board.settings.spaces.channels[name] - {name}, default=name)

    def _release(self, board: BoardState, now: Instant) -> None:
        for request, name in list(self._waiting.items()):
            is_done = not board.settings.trash.is_deleting(name)
            if is_done or request.deadline <= now.monotonic:
                del self._waiting[request]
                result = None if is_done else request.refusal(Code.TIMED_OUT, had_no_effect=False)
                self._context.finished.append((request, result))
                self._context.schedule_turn()
