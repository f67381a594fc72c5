"""The registry of live servers: each has a key with a lease, which expires when the server falls silent."""

from contextlib import suppress
from typing import Final

from bulletin.core.etcd.keys import (
    LEASE_GRANT_PATH,
    LEASE_KEEPALIVE_PATH,
    TXN_PATH,
    LogStart,
    head_of,
    live_servers_in,
    log_start_of,
    revision_of,
)
from bulletin.core.etcd.requests import RequestFailed, RequestRejected, RequestScheduler
from bulletin.core.log.membership import Member, Membership

POLL_SECONDS: Final = 1.0
"""Interval at which the live servers are read from etcd, which also shows that etcd responds."""

UNAVAILABLE_AFTER_SECONDS: Final = 2.5
"""etcd counts as unavailable after this long without a response. That leaves time to try another member."""

LEASE_SECONDS: Final = 5
"""A killed server's key expires after this long, or later if etcd has a long election timeout."""

NEEDS_SNAPSHOT: Final = -1
"""A server that is waiting for a snapshot announces this instead of an index."""


class ServerRegistry:
    """Tracks the live servers, and keeps this server registered among them."""

    local_member: Member
    """This server, as it is announced to its peers."""

    def __init__(self, scheduler: RequestScheduler) -> None:
        self._scheduler = scheduler
        self.trimmed = 0
        """The index up to which this server allows the log to be trimmed, or :data:`NEEDS_SNAPSHOT`."""
        self.servers: dict[bytes, int] = {}
        """The index up to which each live server allows the log to be trimmed, by server id.

        The servers are ordered oldest first, except that those without data come last.
        """
        self.membership = Membership(())
        """The live servers, oldest first. None of them is a voter."""
        self.log_start: LogStart | None = None
        """Where the log in etcd starts, or None if there is no log or it has not been read yet."""
        self.head = 0
        """The revision of the latest batch that is known to be in the log."""
        self.revision = 0
        """The etcd revision of the last response to :meth:`poll`."""
        self.is_read_only = False
        """Whether etcd responds, but rejects writes."""
        self._lease: str | None = None
        self._announced: tuple[Member, int] | None = None

    @property
    def is_writable(self) -> bool:
        """Whether the log accepts writes, as far as this server knows."""
        is_silent = self._scheduler.now - self._scheduler.heard_at >= UNAVAILABLE_AFTER_SECONDS
        return self.log_start is not None and not self.is_read_only and not is_silent

    async def poll(self) -> None:
        """Poll etcd forever for the live servers and the end of the log."""
        while True:
            await self._scheduler.sleep(
                POLL_SECONDS if self.is_read_only or self.local_member.id in self.servers else 0
            )
            with suppress(RequestFailed):
                response = await self._scheduler.request(TXN_PATH, self._scheduler.keys.poll())
                self.revision = revision_of(response)
                self.head = max(self.head, head_of(response))
                self.log_start = log_start_of(response, 2)
                live = live_servers_in(response, 0)
                ranked = sorted(live, key=lambda member: live[member] == NEEDS_SNAPSHOT)
                self.servers = {member.id: live[member] for member in ranked}
                if (*live,) != self.membership.learners:
                    self.membership = Membership((), (*live,))

    async def keep_alive(self) -> None:
        """Keep this server's key up to date, and renew its lease, forever."""
        scheduler = self._scheduler
        while True:
            await scheduler.sleep(POLL_SECONDS if self._announced or self.is_read_only else 0)
            try:
                if (
                    self._lease
                    and "TTL"
                    not in (await scheduler.request(LEASE_KEEPALIVE_PATH, {"ID": self._lease}))["result"]
                ):
                    self._lease = None  # the lease has expired
                if self._lease is None:
                    self._lease = (
                        await scheduler.request(LEASE_GRANT_PATH, {"TTL": str(LEASE_SECONDS), "ID": "0"})
                    )["ID"]
                    self._announced = None
                if self._announced != (self.local_member, self.trimmed):
                    announcement = self.local_member, self.trimmed
                    await scheduler.request(TXN_PATH, scheduler.keys.announce(*announcement, self._lease))
                    self._announced, self.is_read_only = announcement, False
            except RequestRejected:
                self._announced, self.is_read_only = None, True
            except RequestFailed:
                pass

    def probe_writes(self) -> None:
        """Write this server's key again, to find out whether etcd still accepts writes."""
        self._announced = None
