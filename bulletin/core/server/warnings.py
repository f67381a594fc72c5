"""Tells clients of the board's problems: administrators of all, and a link's creator of a late date."""

from collections.abc import Callable, Iterable

import attrs

from bulletin.core.operations.people import CreateLink
from bulletin.core.operations.people_replies import LinkCreated
from bulletin.core.operations.replies import Result
from bulletin.core.operations.warnings import BoardWarning, ListWarnings, WarningList
from bulletin.core.server.cluster.clock_sync import ClockSync
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.reading.read_access import check_administrator


class Warnings:
    """Handles the requests whose replies carry warnings."""

    def __init__(self, clock_sync: ClockSync) -> None:
        self._clock_sync = clock_sync
        self.find: Callable[[], Iterable[BoardWarning]] = tuple
        """Runs the checks. The server's role provides them, because they read files."""

    async def _list(self, context: RequestContext, _operation: ListWarnings) -> Result:
        check_administrator(context.board, context.request)
        return WarningList(tuple(self.find()))

    async def _create_link(self, context: RequestContext, operation: CreateLink) -> Result:
        days_behind = self._clock_sync.days_behind
        created = await context.propose(operation.draft())
        assert isinstance(created, LinkCreated)
        return attrs.evolve(created, days_behind=days_behind)

    def register(self, features: Features) -> None:
        features.handle(ListWarnings, self._list)
        features.handle(CreateLink, self._create_link, when=lambda _: self._clock_sync.days_behind > 0)
