"""The registry of live servers: each has a key with a lease, which expires when the server falls silent."""

from contextlib import suppress
from typing import Final

from bulletin.core.etcd.keys import (
    LEASE_GRANT_PATH,
    LEASE_KEEPALIVE_PATH,
    TXN_PATH,
    LogStart,
    head_of,
    highest_number_in,
    live_servers_in,
    log_start_of,
    revision_of,
)
from bulletin.core.etcd.requests import RequestFailed, RequestRejected, RequestScheduler
from bulletin.core.log.membership import Member, Membership

POLL_SECONDS: Final = 1.0
"""Interval at which the live servers are read from etcd, which also shows that etcd responds."""

UNAVAILABLE_AFTER_SECONDS: Final = 2.5
"""etcd counts as unavailable after this long without a response.

This is long enough to retry a request on another member of the etcd cluster first.
"""

LEASE_SECONDS: Final = 5
"""The lifetime of the etcd lease that marks a server as live.

A killed server stays listed for this long, or longer if etcd has a long election timeout.
"""

NEEDS_SNAPSHOT: Final = -1
"""A server that needs a snapshot publishes this in etcd instead of the last log index it no longer needs."""


class ServerRegistry:
    """Tracks the live servers, and keeps this server registered among them."""

    local_member: Member
    """This server, as it is announced to its peers."""

    def __init__(self, scheduler: RequestScheduler) -> None:
        self._scheduler = scheduler
        self.trimmed = 0
        """The last log index that this server no longer needs, or :data:`NEEDS_SNAPSHOT` if it awaits a snapshot."""
        self.servers: dict[bytes, int] = {}
        """Maps the id of each live server to the index of the last log entry that it no longer needs.

        The servers that have been live the longest come first, but those waiting for a snapshot come last.
        """
        self.membership = Membership(())
        """The live servers, oldest first. None of them is a voter."""
        self.log_start: LogStart | None = None
        """Where the log in etcd starts, or None if there is no log or it has not been read yet."""
        self.head = 0
        """The etcd revision (etcd's global write counter) of the newest log entry that polling has found."""
        self.revision = 0
        """The etcd revision of the last response to :meth:`poll`."""
        self.fence = 0
        """The entries up to this index are gone from etcd; see :mod:`bulletin.core.etcd.erasure`."""
        self._is_rejected = False
        self._lease: str | None = None
        self._announced: tuple[Member, int] | None = None

    @property
    def is_read_only(self) -> bool:
        """Whether etcd responds, but rejects writes."""
        return self._is_rejected or self._scheduler.is_full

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
                self.fence = highest_number_in(response, 3)
                live = live_servers_in(response, 0)
                ranked = sorted(live, key=lambda member: live[member] == NEEDS_SNAPSHOT)
                self.servers = {member.id: live[member] for member in ranked}
                if (*live,) != self.membership.learners:
                    self.membership = Membership((), (*live,))

    async def keep_alive(self) -> None:
        """Keep this server listed as live in etcd: renew its lease and update its key, in an endless loop."""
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
                if self.is_read_only or self._announced != (self.local_member, self.trimmed):
                    announcement = self.local_member, self.trimmed
                    await scheduler.request(TXN_PATH, scheduler.keys.announce(*announcement, self._lease))
                    self._announced, self._is_rejected, scheduler.is_full = announcement, False, False
            except RequestRejected:
                self._announced, self._is_rejected = None, True
            except RequestFailed:
                pass

    def probe_writes(self) -> None:
        """Make `keep_alive` rewrite this server's key in etcd, which shows whether etcd still accepts writes."""
        self._announced = None
