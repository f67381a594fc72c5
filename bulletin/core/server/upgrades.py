"""Finishes an upgrade: the leader raises the board's level once every server supports the new one.

Servers report their highest level in their heartbeats to the reference, whose replies list the reports of
all. Peer frames can't carry it, because a server drops a frame that has an unknown field.
"""

from collections.abc import Iterable
from math import inf
from typing import Final

from bulletin.core.board.handlers.level_changes import RAISE_LEVEL, NewLevel
from bulletin.core.clocks import Instant
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.server.context import ServerContext
from bulletin.core.server.replica import Replica
from bulletin.core.server.request_steps import Request, internal_request
from bulletin.core.server.requests import Requests
from bulletin.core.wire.reference import HEARTBEAT_TIMEOUT_SECONDS, ListedServer

RETRY_SECONDS: Final = 2.0

FINISH_REQUEST_SECONDS: Final = 1.0
"""An operator's request to finish expires after this long. The command repeats it while it waits."""


class Upgrades:
    """Tracks the levels that the servers support, and proposes the new level when it is safe."""

    def __init__(self, context: ServerContext, requests: Requests) -> None:
        self._settings: Final = context.config
        self._requests: Final = requests
        self._live: list[ListedServer] = []
        self._listed_at = self._proposed_at = -inf
        self._objectors: set[str] = set()
        """The servers that were outdated or held the upgrade at their last report.

        They are remembered because a stopped server may leave the membership, with etcd within seconds.
        """

    def update_from_reference(self, listed: Iterable[ListedServer], now: Instant) -> None:
        self._live, self._listed_at = [server for server in listed if server.alive], now.monotonic
        for server in self._live:
            objects = server.holds_upgrade or not self._is_upgraded(server)
            (self._objectors.add if objects else self._objectors.discard)(server.name)

    def tick(self, replica: Replica, now: Instant) -> Request | None:
        """Return a request that raises the level, if that is due."""
        if not replica.log.is_leader:
            return None
        level = self._settings.newest_level
        if replica.board.level >= level or now.monotonic - self._proposed_at < RETRY_SECONDS:
            return None
        is_requested = now.monotonic - replica.membership_manager.finish_requested_at < FINISH_REQUEST_SECONDS
        is_held = self._objectors or self._settings.holds_upgrade
        if (is_held and not is_requested) or not self._are_all_upgraded(replica, now):
            return None
        self._proposed_at = now.monotonic
        request = internal_request()
        request.steps = self._propose(request, level, now)
        return request

    def _is_upgraded(self, server: ListedServer) -> bool:
        return server.level is not None and server.level >= self._settings.newest_level

    def _are_all_upgraded(self, replica: Replica, now: Instant) -> bool:
        """Return whether all members run, and they and all joining servers support the new level."""
        live = {server.member for server in self._live}
        return (
            now.monotonic - self._listed_at < HEARTBEAT_TIMEOUT_SECONDS
            and all(map(self._is_upgraded, self._live))
            and all(member.id in live for member in replica.log.membership.members)
        )

    async def _propose(self, request: Request, level: int, now: Instant) -> Result:
        await self._requests.command(request, now, RAISE_LEVEL.draft("", NewLevel(level)), deduplicate=False)
        return Noted()
