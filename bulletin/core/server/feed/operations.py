"""Handles the requests that follow the board, and those that show a user as online."""

from collections.abc import Callable
from functools import partial

import attrs

from bulletin.core.board.access.permissions import check_permission
from bulletin.core.board.handlers.accounts import LOGIN
from bulletin.core.board.state import BoardState
from bulletin.core.clocks import Instant
from bulletin.core.errors import Refusal
from bulletin.core.input_checks.imitations import check_shown_name
from bulletin.core.operations.basics import Present
from bulletin.core.operations.bots import ListUpdates
from bulletin.core.operations.feed import ListChanges
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.feed.journal import Journal
from bulletin.core.server.feed.presence import UnpublishedPresence
from bulletin.core.server.feed.query import list_changes
from bulletin.core.server.feed.updates import list_updates


class FeedOperations:
    """The handlers of ``changes``, ``updates`` and ``present``.

    :param publish_presence: publishes that a user is online, or returns false if it may not.
    :param journal: returns the current journal, which a snapshot replaces.
    """

    def __init__(
        self,
        publish_presence: Callable[[str, BoardState, Instant], bool],
        presence: UnpublishedPresence,
        journal: Callable[[], Journal],
    ) -> None:
        self._publish_presence, self._presence, self._journal = publish_presence, presence, journal

    async def changes(self, context: RequestContext, query: ListChanges) -> Result:
        announce = partial(self._announce, context)
        changes = await list_changes(
            context.request, query, context.board, self._journal(), announce, lambda: context.now().monotonic
        )
        if query.online and changes.has_member:
            return attrs.evolve(changes, online=self._presence.within(query.online, context.now()))
        return changes

    async def updates(self, context: RequestContext, query: ListUpdates) -> Result:
        return await list_updates(context.request, query, context.board, self._journal())

    async def announce_presence(self, context: RequestContext, present: Present) -> Result:
        board = context.board
        code = check_permission(
            board.settings, LOGIN, present.user, context.request.auth_method, "", context.time()
        )
        if code is not None:
            raise Refusal(code, "user")
        if refusal := check_shown_name(board, present.user):
            raise refusal
        self._announce(context, present.user)
        return Noted()

    def _announce(self, context: RequestContext, user: str) -> None:
        if not self._publish_presence(user, context.board, context.now()):
            self._presence.announce(user, context.now())

    def register(self, features: Features) -> None:
        features.handle(ListChanges, self.changes, for_guests=True)
        features.handle(ListUpdates, self.updates, for_guests=True)
        features.handle(Present, self.announce_presence, for_guests=True)
