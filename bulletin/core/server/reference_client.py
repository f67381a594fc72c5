"""A server's connection to the reference: it carries registration, heartbeats and clock synchronization."""

from math import inf
from typing import Final

import attrs

from bulletin.core.clocks import CorrectedClock, Instant
from bulletin.core.server.cluster.bootstrap import Bootstrap
from bulletin.core.server.cluster.clock_sync import ClockSync
from bulletin.core.server.context import ServerContext
from bulletin.core.server.interfaces import ServerTransport
from bulletin.core.server.replica import Replica
from bulletin.core.server.upgrades import Upgrades
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.reference import (
    Adjustment,
    ListedServer,
    LogState,
    Probe,
    ReferenceMessage,
    ReferenceRequest,
    ServerHealth,
)


class ReferenceClient:
    """A server's client for the reference, the service that registers servers and synchronizes their clocks.

    It passes the reference's messages to `Bootstrap` and `ClockSync`, and queues the requests that these two
    make.

    :param may_bootstrap: whether a server without data, and so without a log, asks the reference for its board.
    """

    def __init__(
        self,
        context: ServerContext,
        bootstrap: Bootstrap,
        clock_sync: ClockSync,
        time: CorrectedClock,
        upgrades: Upgrades,
        *,
        may_bootstrap: bool,
    ) -> None:
        self._context: Final = context
        self._bootstrap: Final = bootstrap
        self._clock_sync: Final = clock_sync
        self._time: Final = time
        self._upgrades: Final = upgrades
        self._may_bootstrap: Final = may_bootstrap
        self.installed_version: str | None = None
        self.backup_problem = self.password_failure = ""
        self.listed: tuple[ListedServer, ...] = ()
        """The reference's latest list of the board's servers."""
        self.listed_at = -inf
        self._log_state: LogState | None = None
        """Kept while a snapshot is being installed, so that the server doesn't report that it is empty."""
        self._outbox: list[ReferenceMessage] = []
        """The requests to send to the reference at the end of this iteration of the event loop."""

    def receive(
        self,
        message: ReferenceMessage,
        replica: Replica | None,
        transport: ServerTransport | None,
        now: Instant,
    ) -> None:
        """Handle a message from the reference."""
        self._context.lamport.receive(message.clock)
        match message.body:
            case Probe() as probe:
                # Answer now rather than at the end of the turn, because the reference measures the round trip.
                answer = self._wrap(self._clock_sync.answer_probe(probe, now), self._context.clock())
                if transport is not None:
                    transport.to_reference([answer])
            case Adjustment() as adjustment:
                self._clock_sync.apply_adjustment(adjustment, now)
            case _:
                self._bootstrap.receive(message, now)
        if listed := self._bootstrap.drain_listed():
            self.listed, self.listed_at = listed, now.monotonic
            self._upgrades.update_from_reference(listed, now)
        if listed and replica is not None and not replica.log.discovers_members:
            self._context.addresses.update_from_reference(listed)
            replica.membership_manager.update_from_reference(listed, now)

    def tick(self, replica: Replica | None, leader: str | None, unready: str | None, now: Instant) -> None:
        """Queue the requests to the reference that are due: registration, heartbeat or clock synchronization.

        :param leader: the name of the leader, if one is known.
        :param unready: why the server is not ready, or None.
        """
        context, bootstrap = self._context, self._bootstrap
        condition = ServerHealth(
            context.config.version,
            unready,
            context.disk.free,
            context.disk.used,
            context.addresses.unreachable_names(),
            self.installed_version,
            context.config.newest_level,
            context.config.holds_upgrade,
            self.backup_problem,
            self.password_failure,
        )
        if replica is not None:
            log, status = replica.log, replica.log.status()
            state = self._log_state = LogState(log.term, status.last, status.commit, leader)
            request = bootstrap.tick(now, state, condition, replica.membership if log.is_leader else None)
        elif self._log_state is not None:
            request = bootstrap.tick(now, attrs.evolve(self._log_state, leader=None), condition)
        else:
            request = bootstrap.tick(now, None, condition) if self._may_bootstrap else None
        if request is not None:
            self._outbox.append(bootstrap.wrap(request, context.lamport.value, self._time.read(now)))
        round_request = self._clock_sync.tick(
            now, heard_at=bootstrap.heard_at, is_recognized=bootstrap.is_recognized
        )
        if round_request is not None:
            self._outbox.append(self._wrap(round_request, now))

    def drain(self) -> list[ReferenceMessage]:
        """Return the queued requests, stamped now: the Lamport clock may have advanced since they were queued."""
        queued, self._outbox = self._outbox, []
        return [attrs.evolve(message, clock=self._context.lamport.tick()) for message in queued]

    def _wrap(self, request: ReferenceRequest, now: Instant) -> ReferenceMessage:
        return ReferenceMessage(request, Dialect.SERVICE, self._context.lamport.tick(), self._time.read(now))
