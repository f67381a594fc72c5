"""Finishes an upgrade: the leader raises the board's level once every server supports the new one.

Servers report their highest level in their heartbeats to the reference, whose replies list the reports of
all. Peer frames can't carry it, because a server drops a frame that has an unknown field.

A board below `SERVED_LEVEL` answers nobody, so its leader *converts* it: it raises the level whatever the holds,
and with only a quorum. The conversion changes rows, so it needs one log position, and can't be done offline.
"""

from collections.abc import Iterable
from math import inf
from typing import Final

from bulletin.core.board.handlers.level_changes import RAISE_LEVEL, NewLevel
from bulletin.core.clocks import Instant
from bulletin.core.levels import SERVED_LEVEL
from bulletin.core.operations.replies import Noted, Result
from bulletin.core.server.context import ServerContext
from bulletin.core.server.replica import Replica
from bulletin.core.server.request_steps import Request, internal_request
from bulletin.core.server.requests import Requests
from bulletin.core.wire.reference import HEARTBEAT_TIMEOUT_SECONDS, ListedServer

RETRY_SECONDS: Final = 2.0

FINISH_REQUEST_SECONDS: Final = 1.0
"""An operator's request to finish expires after this long. The command repeats it while it waits."""

CONVERSION_DELAY_SECONDS: Final = 3.0
"""How long after its start a server waits for the missing members' reports before it converts the board."""


class Upgrades:
    """Tracks the levels that the servers support, and proposes the new level when it is safe."""

    def __init__(self, context: ServerContext, requests: Requests) -> None:
        self._settings: Final = context.config
        self._requests: Final = requests
        self._started_at: Final = context.clock().monotonic
        self._live: list[ListedServer] = []
        self._listed_at = self._proposed_at = -inf
        self._objectors: set[str] = set()
        """The servers that were outdated or held the upgrade at their last report.

        They are remembered because a stopped server may leave the membership, with etcd within seconds.
        """

    def update_from_reference(self, listed: Iterable[ListedServer], now: Instant) -> None:
        self._live, self._listed_at = [server for server in listed if server.alive], now.monotonic
        for server in self._live:
            objects = server.holds_upgrade or not _supports(server, self._settings.newest_level)
            (self._objectors.add if objects else self._objectors.discard)(server.name)

    def tick(self, replica: Replica, now: Instant) -> Request | None:
        """Return a request that raises the level, if that is due."""
        if not replica.log.is_leader or now.monotonic - self._proposed_at < RETRY_SECONDS:
            return None
        if self._is_finish_due(replica, now):
            level = self._settings.newest_level
        elif self._is_conversion_due(replica, now):
            level = SERVED_LEVEL
        else:
            return None
        self._proposed_at = now.monotonic
        request = internal_request()
        request.steps = self._propose(request, level, now)
        return request

    def is_conversion_blocked(self, replica: Replica, now: Instant) -> bool:
        """Return whether a running server would fail on the conversion.

        That older server should lead, since it can still serve.
        """
        return self._needs_conversion(replica) and not all(
            _supports(server, SERVED_LEVEL) for server in self._running(now)
        )

    def _needs_conversion(self, replica: Replica) -> bool:
        return replica.board.level < SERVED_LEVEL <= self._settings.newest_level

    def _is_finish_due(self, replica: Replica, now: Instant) -> bool:
        level = self._settings.newest_level
        is_requested = now.monotonic - replica.membership_manager.finish_requested_at < FINISH_REQUEST_SECONDS
        is_held = self._objectors or self._settings.holds_upgrade
        return (
            replica.board.level < level
            and (is_requested or not is_held)
            and self._are_all_running(replica, now)
            and all(_supports(server, level) for server in self._live)
        )

    def _is_conversion_due(self, replica: Replica, now: Instant) -> bool:
        has_waited = now.monotonic - self._started_at >= CONVERSION_DELAY_SECONDS
        return (
            self._needs_conversion(replica)
            and (has_waited or self._are_all_running(replica, now))
            and not self.is_conversion_blocked(replica, now)
        )

    def _running(self, now: Instant) -> list[ListedServer]:
        return self._live if now.monotonic - self._listed_at < HEARTBEAT_TIMEOUT_SECONDS else []

    def _are_all_running(self, replica: Replica, now: Instant) -> bool:
        running = {server.member for server in self._running(now)}
        return bool(running) and all(member.id in running for member in replica.log.membership.members)

    async def _propose(self, request: Request, level: int, now: Instant) -> Result:
        await self._requests.command(request, now, RAISE_LEVEL.draft("", NewLevel(level)), deduplicate=False)
        return Noted()


def _supports(server: ListedServer, level: int) -> bool:
    return server.level is not None and server.level >= level
