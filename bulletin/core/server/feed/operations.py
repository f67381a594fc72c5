"""Handles the requests that follow the board, and those that show a user as online."""

from collections.abc import Callable
from functools import partial

from bulletin.core.board.access.permissions import check_permission
from bulletin.core.board.handlers.accounts import LOGIN
from bulletin.core.errors import Refusal
from bulletin.core.input_checks.imitations import check_shown_name
from bulletin.core.operations.basics import Present
from bulletin.core.operations.bots import ListUpdates
from bulletin.core.operations.feed import ListChanges
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.feed.journal import Journal
from bulletin.core.server.feed.query import list_changes
from bulletin.core.server.feed.updates import list_updates
from bulletin.core.server.writing.publisher import Publisher


class FeedOperations:
    """The handlers of ``changes``, ``updates`` and ``present``.

    :param journal: returns the current journal, which a snapshot replaces.
    """

    def __init__(self, publisher: Publisher, journal: Callable[[], Journal]) -> None:
        self._publisher, self._journal = publisher, journal

    async def changes(self, context: RequestContext, query: ListChanges) -> Result:
        announce = partial(self._publisher.publish_presence, now=context.now())
        return await list_changes(
            context.request, query, context.board, self._journal(), announce, lambda: context.now().monotonic
        )

    async def updates(self, context: RequestContext, query: ListUpdates) -> Result:
        return await list_updates(context.request, query, context.board, self._journal())

    async def announce_presence(self, context: RequestContext, present: Present) -> Result:
        board, now = context.board, context.now()
        code = check_permission(
            board.settings, LOGIN, present.user, context.request.auth_method, "", context.time()
        )
        if code is not None:
            raise Refusal(code, "user")
        if refusal := check_shown_name(board, present.user):
            raise refusal
        self._publisher.publish_presence(present.user, now)
        return Noted()

    def register(self, features: Features) -> None:
        features.handle(ListChanges, self.changes)
        features.handle(ListUpdates, self.updates)
        features.handle(Present, self.announce_presence)
