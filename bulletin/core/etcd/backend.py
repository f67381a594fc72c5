"""The etcd backend of a server: it bootstraps or joins the cluster, creates the log, and reports problems."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Final

from bulletin.core.clocks import Instant
from bulletin.core.etcd.error_hints import hint_for
from bulletin.core.etcd.keys import (
    RANGE_PATH,
    TXN_PATH,
    EtcdKeys,
    Json,
    LogStart,
    live_servers_in,
    log_start_of,
)
from bulletin.core.etcd.leases import NEEDS_SNAPSHOT, POLL_SECONDS, ServerRegistry
from bulletin.core.etcd.node import EtcdNode
from bulletin.core.etcd.requests import EtcdRequest, RequestFailed, RequestScheduler
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.log.membership import BOOTSTRAP_INDEX, BOOTSTRAP_TERM, ID_BYTES, BootstrapDocument, Member

if TYPE_CHECKING:
    from random import Random

MEMBER_NUMBERS: Final = 2**16

COMPACTION_CHECK_SECONDS: Final = 4 * 3600.0
"""If revisions this old still exist, etcd is not being compacted. The usual retention is one hour."""

NO_COMPACTION_MESSAGE: Final = (
    "etcd is not compacting its history, so it will eventually fill up and block all writes. Start etcd "
    "with --auto-compaction-retention=1h"
)

NO_DATA_MESSAGE: Final = (
    "etcd has only the latest part of this board's log, and no running server has the rest. Start a "
    "server that has the data. If all data is lost, restore a backup or create a new board, in either "
    "case with a new name in --log, such as etcd://HOST:2379/NAME."
)

NAME_TAKEN_MESSAGE: Final = (
    "This server can't join, because a running server of the board in etcd has the same name. To add a "
    "server, choose another --name. To start a separate board, add a name to --log, such as "
    "etcd://HOST:2379/NAME."
)

WARN_AFTER_SECONDS: Final = 3.0
"""The operator is warned once etcd has not responded for this long."""


class EtcdBackend:
    """Creates the server's log in etcd, and bootstraps the cluster if etcd has none.

    :param prefix: the prefix of all keys of this board.
    :param members: the addresses of etcd's members, for error messages.
    :param rng: chooses the etcd member to try first, and the id of a new cluster.
    :param send: sends a request without blocking.
    :param admin_command: how the operator types the admin command, for use in messages.
    """

    def __init__(
        self,
        prefix: str,
        members: Sequence[str],
        rng: Random,
        send: Callable[[EtcdRequest], None],
        admin_command: str = "bulletin",
    ) -> None:
        self._members, self._send = members, send
        self._scheduler = RequestScheduler(EtcdKeys(prefix), rng.randrange(MEMBER_NUMBERS))
        self._cluster_id = rng.randbytes(ID_BYTES)
        self._registry = ServerRegistry(self._scheduler)
        self.create_log: Final = partial(EtcdNode, self._scheduler, self._registry, admin_command)
        """A factory for the :class:`EtcdNode`, with the first three arguments already bound.

        The server calls it once it has data.
        """
        self._has_started = {True: False, False: False}
        """Whether each group of background tasks has started, keyed by the ``empty`` argument of :meth:`tick`.

        True stands for the bootstrap of a server without data, False for the tasks of a cluster member.
        """
        self._is_name_taken = False
        self._advice: str | None = None
        self.document: bytes | None = None
        """The cluster's encoded id and initial members, or None until :meth:`_bootstrap` has obtained them."""

    def holds_log_of(self, cluster: bytes) -> bool:
        """Return whether etcd has confirmed that the prefix belongs to this cluster."""
        start = self._registry.log_start
        return start is not None and BootstrapDocument.decode(start.document).cluster == cluster

    def tick(self, local_member: Member, now: Instant, *, empty: bool, may_create: bool) -> None:
        """Run due timers, and start the background tasks if they are not running yet.

        :param local_member: this server, as it is announced to its peers.
        :param empty: whether this server has no data yet.
        :param may_create: whether an empty server creates the cluster if etcd has none, rather than wait for it.
        """
        scheduler, registry = self._scheduler, self._registry
        registry.local_member = local_member
        scheduler.tick(now.monotonic)
        if not self._has_started[empty]:
            self._has_started[empty] = True
            member_tasks = registry.poll, registry.keep_alive, self._check_compaction
            for task in (partial(self._bootstrap, may_create=may_create),) if empty else member_tasks:
                scheduler.run(task())

    async def _bootstrap(self, *, may_create: bool) -> None:
        """Create the cluster in etcd, or join it if it exists, and set :attr:`document`.

        Joining waits for as long as another live server has this server's name. If that one was killed, its
        lease expires soon.
        """
        local_member = self._registry.local_member
        document = BootstrapDocument(self._cluster_id, (local_member,), level=NEWEST_LEVEL).encode()
        request = self._scheduler.keys.bootstrap(LogStart(document, BOOTSTRAP_TERM, BOOTSTRAP_INDEX))
        if not may_create:
            request["success"] = []
        pause = 0.0
        while self.document is None:
            await self._scheduler.sleep(pause)
            with suppress(RequestFailed):
                response = await self._scheduler.request(TXN_PATH, request)
                pause = POLL_SECONDS
                if response.get("succeeded"):  # etcd had no cluster
                    self.document = document if may_create else None
                    continue
                others = {
                    member.name for member in live_servers_in(response, 1) if member.id != local_member.id
                }
                self._is_name_taken = local_member.name in others
                log_start = log_start_of(response, 0)
                if log_start is not None and not self._is_name_taken:
                    self.document = log_start.document

    async def _check_compaction(self) -> None:
        """Check periodically that etcd compacts its old revisions, and warn the operator if it does not.

        Only the oldest server runs the check.
        """
        registry = self._registry
        while True:
            # Compaction keeps the revision that it compacts up to, and nothing may have been written since.
            revision = registry.revision - 1
            await self._scheduler.sleep(COMPACTION_CHECK_SECONDS if revision > 0 else POLL_SECONDS)
            if revision > 0 and next(iter(registry.servers), None) == registry.local_member.id:
                with suppress(RequestFailed):
                    await self._scheduler.request(RANGE_PATH, self._scheduler.keys.read_at_revision(revision))
                    self._advice = NO_COMPACTION_MESSAGE

    def flush(self) -> None:
        """Send the requests that are due."""
        for request in self._scheduler.drain_outbox():
            self._send(request)

    def handle_response(self, request: EtcdRequest, response: Json | str, now: Instant) -> None:
        """Handle etcd's response to a request, or a string that says why there is none."""
        self._scheduler.handle_response(request, response, now.monotonic)

    def pop_advice(self) -> str | None:
        """Return new advice about etcd for the operator, or None. Each piece of advice is returned once."""
        advice, self._advice = self._advice, None
        return advice

    def describe_problem(self, now: Instant) -> str | None:
        """Return why etcd can't be used and what to do about it, or None if it works."""
        scheduler, registry = self._scheduler, self._registry
        if now.monotonic - scheduler.heard_at < WARN_AFTER_SECONDS and not registry.is_read_only:
            has_no_data = {*registry.servers.values()} == {NEEDS_SNAPSHOT}
            return NAME_TAKEN_MESSAGE if self._is_name_taken else NO_DATA_MESSAGE if has_no_data else None
        member = self._members[scheduler.last_error_member % len(self._members)]
        error = scheduler.last_error.rstrip(".")
        return f"This server can't use etcd at {member} ({error}). {hint_for(error, scheduler.keys.prefix)}"
