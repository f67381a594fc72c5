"""The replicated log in etcd, an alternative to :class:`bulletin.core.raft.node.Node`.

Each log entry is a batch of commands, and counts as committed once it is stored in etcd. Every server sorts
the batches by etcd revision (etcd's global write counter) and assigns the log indexes itself, so all servers
arrive at the same entries.
"""

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from math import inf
from typing import Final

from bulletin.core.errors import Reason
from bulletin.core.etcd.erasure import Eraser
from bulletin.core.etcd.keys import (
    PAGE_BATCHES_MIN,
    TXN_PATH,
    WATCH_PATH,
    Batch,
    Json,
    LogStart,
    batches_of,
    head_of,
    kvs_of,
    log_start_of,
    next_page_limit,
    revision_of,
)
from bulletin.core.etcd.leases import NEEDS_SNAPSHOT, POLL_SECONDS, ServerRegistry
from bulletin.core.etcd.requests import RequestFailed, RequestScheduler
from bulletin.core.limits import LOG_BUDGET_BYTES, LOG_RETENTION_SECONDS, MIB
from bulletin.core.log.compaction_holds import Holds
from bulletin.core.log.interface import Entry, EntryKind, FollowerStatus, LogMismatch, LogStatus, is_full
from bulletin.core.log.membership import BootstrapDocument, Membership
from bulletin.core.log.messages import LeaderCheck, LeaderConfirmed, LogMessage, Send, TimeoutNow

UNAPPLIED_BYTES_MAX: Final = 32 * MIB
"""The server stops reading from etcd for a while if more than this many bytes are waiting to be applied."""

CONCURRENT_WRITES_MAX: Final = 8
"""Maximum number of concurrent requests that write a batch of commands to etcd."""

BUDGET_BYTES: Final = 64 * MIB
"""Maximum total size of the log entries that are kept in etcd because absent or slow servers lack them.

etcd's default storage quota is 2 GiB, and old revisions count towards it.
"""

ENTRY_OVERHEAD_BYTES: Final = 128
"""Approximate overhead of an entry in etcd."""

TRIM_ENTRIES_MAX: Final = 16_384
"""Maximum number of entries trimmed by one request, during which etcd serves no writes."""

TRIM_RETRY_SECONDS: Final = 1.0
"""Minimum interval between trim requests. A request may be lost, and its effect shows only at the next poll."""

LEADER_TIMEOUT_SECONDS: Final = 0.6
"""If the leader is silent for this long, the next server in line takes over."""

TAKEOVER_STAGGER_SECONDS: Final = 0.4
"""The delay between successive candidates for replacing a silent leader.

The first candidate takes over when the leader times out, the second this much later, and so on.
"""

DISCOVERY_SECONDS: Final = 2 * POLL_SECONDS
"""A server that has just registered waits this much longer for a heartbeat: the leader must first find it in etcd."""

LEADER_LAG_SECONDS: Final = 4.0
"""A leader steps down after being behind the log for this long. Each failover within etcd puts it behind briefly."""

BEHIND: Final = 1
"""The ``round`` with which a server answers heartbeats while it is catching up, and so cannot take over."""

DISK_STALL_SECONDS: Final = 20.0
"""This server's disk counts as stalled if its database has not been synced to disk for this long."""

OTHER_VOTERS_MESSAGE: Final = (
    "This board has several voters, so it cannot be moved to etcd directly. Make a backup, "
    "restore it on one server, and start that server with --log."
)

OTHER_BOARD_MESSAGE: Final = (
    "The data in etcd belongs to another board. Check --log and --data. For a second or "
    "restored board in the same etcd, add a name to --log, such as etcd://HOST:2379/NAME."
)


def outdated_etcd_message(admin_command: str) -> str:
    """Return the error message for an etcd whose state is older than this server's."""
    return (
        "etcd has lost entries that this server has, perhaps because etcd was restored from a backup. "
        f"Stop all servers, create a new board from their data with '{admin_command} rescue', and start "
        "it with another name in --log, such as etcd://HOST:2379/NAME."
    )


def missing_log_message(admin_command: str) -> str:
    """Return the error message for an etcd that does not have the log."""
    return (
        "The data of this board is not in etcd. Check the address and the name in --log. If the "
        "data was deleted from etcd, stop all servers, and create a new board from their data "
        f"directories with '{admin_command} rescue'."
    )


class EtcdNode:
    """The etcd implementation of :class:`~bulletin.core.log.interface.Log`, which documents its methods.

    :param admin_command: how the operator types the admin command, for use in messages.
    :param member: this server's id.
    :param membership: the membership as of entry ``applied``.
    :param applied: the index of the last entry in the tables.
    :param term: the term of that entry.
    :param send_to_peer: sends a message to a peer. The message may be lost.
    :param retain_seconds: how long etcd keeps the entries that an absent server lacks.
    """

    is_stored_locally = False
    discovers_members = True
    has_lost_entries = False
    is_membership_committed = True

    def __init__(
        self,
        scheduler: RequestScheduler,
        registry: ServerRegistry,
        admin_command: str,
        member: bytes,
        document: BootstrapDocument,
        membership: Membership,
        applied: int,
        term: int,
        send_to_peer: Send,
        retain_seconds: float = LOG_RETENTION_SECONDS,
    ) -> None:
        self.commit = applied
        """Index of the last entry read from etcd."""
        self.term = 0
        """The term of the latest known leader."""
        self._last_term = term
        """The term of the last entry. It grows with etcd's revision, so it soon exceeds that of a healthy leader."""
        self.leader: bytes | None = None
        self.snapshot_source: bytes | None = None
        self.snapshot_index = 0
        self.holds: Final = Holds(retain_seconds)
        self._scheduler, self._registry, self._send = scheduler, registry, send_to_peer
        self._admin_command = admin_command
        self._member, self._document = member, document
        self._raft_voters = membership.voters
        """The voters that the cluster had under Raft. Emptied once this server has found the log in etcd."""
        self._heard_at: dict[bytes, float] = {}
        """When each peer last replied to this server."""
        self._peers_behind: set[bytes] = set()
        self._last_leader: bytes | None = None
        self._silent_since = scheduler.now + DISCOVERY_SECONDS
        """The time from which the leader's silence counts: usually that of its last heartbeat."""
        self._needs_snapshot = False
        """Whether this server needs a snapshot, because etcd has deleted log entries that it has not read."""
        self._is_caught_up = False
        """Whether this server has read the whole log from etcd, and an etcd watch is delivering new entries."""
        self._revision = 0
        """The etcd revision (etcd's global write counter) up to which this server has read the log."""
        self._barrier_revision = 0
        """The etcd revision (etcd's global write counter) of a write that this server made before reading the log.

        No other server has the same value, so it is used as a prefix that makes the ids of this server's
        proposals unique.
        """
        self._caught_up_at = 0.0
        """When this server had last read every log entry that it knew to be in etcd."""
        self._unapplied: deque[Entry] = deque()
        self._unapplied_bytes = self._proposed = self._writes = 0
        self._barriers: list[Callable[[int], object]] = []
        """The callbacks of linearizable reads for which etcd has not been asked for the end of the log yet."""
        self._barriers_in_flight: list[Callable[[int], object]] = []
        self._head = inf
        """The etcd revision up to which this server must read the log before the pending linearizable reads run.

        It is infinite until etcd has reported where the log ends.
        """
        self._trimmed = 0
        """The index of the last log entry that this server no longer needs, and so allows etcd to delete."""
        self._trim_sent_at = -inf
        self._synced_at = scheduler.now
        self._sizes: deque[int] = deque()
        """The sizes in bytes of the log entries read since startup that may still be in etcd, oldest first."""
        self._size = 0
        self._over_budget = 0
        """Entries up to this index are deleted from etcd even if a server needs them, to fit `BUDGET_BYTES`."""
        self._eraser = Eraser(scheduler, registry, lambda: self.propose(EntryKind.NOOP, b""))
        scheduler.run(self._read())

    @property
    def is_out_of_space(self) -> bool:
        return self._scheduler.is_full

    @property
    def leaderless_reason(self) -> Reason:
        return Reason.ETCD_FULL if self.is_out_of_space else Reason.ETCD_UNAVAILABLE

    @property
    def needs_snapshot(self) -> bool:
        return self._registry.trimmed == NEEDS_SNAPSHOT

    @property
    def is_leader(self) -> bool:
        return self.leader == self._member

    @property
    def committed_in_term(self) -> bool:
        return self.leader is not None and self._is_caught_up

    @property
    def membership(self) -> Membership:
        return self._registry.membership

    def change_membership(self, membership: Membership) -> bool:
        """Return False: with etcd, the membership cannot be changed on request.

        The members are the servers that hold an etcd lease, and none of them is a voter.
        """
        del membership
        return False

    def transfer_leadership(self, excluded: frozenset[bytes] = frozenset()) -> bool:
        excluded |= self._peers_behind
        eligible = [
            peer for peer, trimmed in self._peers() if trimmed != NEEDS_SNAPSHOT and peer not in excluded
        ]
        if eligible and self.is_leader:
            self._send(eligible[0], TimeoutNow(self.term))
        return bool(eligible)

    def followers(self) -> list[FollowerStatus]:
        peers, now = self._peers() if self.is_leader else [], self._scheduler.now
        heard = {member: self._heard_at.setdefault(member, now) for member, _ in peers}
        return [
            FollowerStatus(member, 0, heard[member], trimmed != NEEDS_SNAPSHOT) for member, trimmed in peers
        ]

    def _peers(self) -> list[tuple[bytes, int]]:
        return [item for item in self._registry.servers.items() if item[0] != self._member]

    def status(self) -> LogStatus:
        is_stalled = self._scheduler.now - self._synced_at >= DISK_STALL_SECONDS
        first = self._trimmed + 1
        if self._eraser.is_pending:  # so that the server keeps trimming, up to the eraser's anchor
            first = min(first, self._eraser.erased)
        return LogStatus(first, self.commit, self.commit, self.commit, self._size, is_stalled)

    def tick(self) -> None:
        self._update_leader()
        self._registry.trimmed = NEEDS_SNAPSHOT if self._needs_snapshot else self._trimmed
        # A server that needs a snapshot gets its hold by requesting chunks.
        with_data = {member: trimmed for member, trimmed in self._peers() if trimmed != NEEDS_SNAPSHOT}
        for member, trimmed in with_data.items():
            self.holds.hold(member, trimmed, self._scheduler.now)
        if self._needs_snapshot:
            # The leader is preferred, since it trims the log and so has to know about the snapshot transfer.
            self.snapshot_source = self.leader if self.leader in with_data else next(iter(with_data), None)
        elif self._is_caught_up:
            self._check_watch()
            if self.is_leader:
                self._trim_etcd()
                self._eraser.tick()
                if self.status().stalled:
                    self.transfer_leadership()

    def link_changed(self, peer: bytes, is_up: bool) -> None:
        """Do nothing when the connection to a peer opens or closes.

        With etcd, a server takes over as leader without first asking its peers (Raft's pre-vote). Reacting to
        a lost connection would therefore let one unstable link depose the leader.
        """

    def _update_leader(self) -> None:
        """Send heartbeats if this server leads, or take over if there is no leader and it is this server's turn.

        The server that has been live the longest has the first turn. Servers that can't reach each other may
        end up with two leaders. That is safe, because etcd orders the log.
        """
        servers, now = [*self._registry.servers], self._scheduler.now
        is_lagging = not self._is_caught_up and now - self._caught_up_at >= LEADER_LAG_SECONDS
        if not self._registry.is_writable or self._member not in servers or (self.is_leader and is_lagging):
            self.transfer_leadership()  # a peer may still reach etcd
            self.leader, self._silent_since = None, now + DISCOVERY_SECONDS
        elif self.is_leader:
            for member, _ in self._peers():
                self._send(member, LeaderCheck(self.term, 0))
        elif len(servers) == 1 or self._last_leader == self._member:
            self.leader = None
            self._try_to_lead()
        elif now - self._silent_since >= LEADER_TIMEOUT_SECONDS:
            self.leader = None
            waiting = [member for member in servers if member != self._last_leader]
            if now - self._silent_since >= LEADER_TIMEOUT_SECONDS + TAKEOVER_STAGGER_SECONDS * waiting.index(
                self._member
            ):
                self._try_to_lead()

    def _try_to_lead(self) -> None:
        if not self._is_caught_up:  # it could not propose anything
            return
        self.leader = self._last_leader = self._member
        self.term = max(self.term, self._last_term) + 1  # brokers detect a new leader by its higher term
        self._registry.probe_writes()
        self._update_leader()

    def received(self, sender: bytes, message: LogMessage) -> None:
        term = message.term
        if isinstance(message, LeaderCheck):  # the leader's heartbeat
            self._send(sender, LeaderConfirmed(term, 0 if self._is_caught_up else BEHIND))
            if (term, sender) >= (self.term, self.leader or b""):
                self.term, self._last_leader, self._silent_since = term, sender, self._scheduler.now
                self.leader = sender if self._registry.is_writable else None
        elif isinstance(message, LeaderConfirmed):
            self._heard_at[sender] = self._scheduler.now
            (self._peers_behind.add if message.round == BEHIND else self._peers_behind.discard)(sender)
        elif isinstance(message, TimeoutNow) and not self.is_leader and self._registry.is_writable:
            self._try_to_lead()

    # Writing. While one batch is being written, new commands accumulate for the next. Only full batches don't
    # wait.

    def propose(self, kind: EntryKind, body: bytes) -> str | None:
        if not self._is_caught_up or self._writes >= (CONCURRENT_WRITES_MAX if is_full(body) else 1):
            return None
        self._writes += 1
        self._proposed += 1
        ticket = f"{self._barrier_revision:016x}{self._proposed:08x}"
        self._scheduler.run(self._write(self._scheduler.keys.write(self.commit, ticket, kind, body)))
        return ticket

    async def _write(self, batch: Json) -> None:
        """Write a batch of commands to etcd, retrying until etcd responds or this server stops being the leader."""
        while self.is_leader:
            try:
                await self._scheduler.request(TXN_PATH, batch)
                break
            except RequestFailed:
                self._registry.probe_writes()
                await self._scheduler.sleep()
        self._writes -= 1

    def barrier(self, done: Callable[[int], object]) -> None:
        self._barriers.append(done)

    def cancel_barriers(self) -> None:
        self._barriers, self._barriers_in_flight = [], []

    def turn_ended(self) -> None:
        if self._barriers and not self._barriers_in_flight and self._is_caught_up:
            self._barriers_in_flight, self._barriers, self._head = self._barriers, [], inf
            self._scheduler.run(self._request_barrier())

    async def _request_barrier(self) -> None:
        """Ask etcd where the log ends, in one request on behalf of all waiting linearizable reads."""
        while self._head == inf:
            try:
                self._head = head_of(await self._scheduler.request(TXN_PATH, self._scheduler.keys.barrier()))
            except RequestFailed:
                self._registry.probe_writes()
                await self._scheduler.sleep()
        self._release_barriers()

    def _release_barriers(self) -> None:
        if self._head <= self._revision:
            barriers, self._barriers_in_flight = self._barriers_in_flight, []
            for done in barriers:
                done(self.commit)

    # Reading

    def drain_committed(self) -> Iterator[Entry]:
        while self._unapplied:
            entry = self._unapplied.popleft()
            self._unapplied_bytes -= len(entry.body)
            yield entry

    async def _read(self) -> None:
        """Read the log, and start over whenever a request fails."""
        while not self._needs_snapshot:
            await self._scheduler.sleep()
            if self._unapplied_bytes < UNAPPLIED_BYTES_MAX // 2:
                with suppress(RequestFailed):
                    await self._catch_up_and_watch()
                self._is_caught_up = False

    async def _catch_up_and_watch(self) -> None:
        """Read the log entries that are already in etcd, then receive new ones through an etcd watch."""
        scheduler, keys = self._scheduler, self._scheduler.keys
        response = await scheduler.request(TXN_PATH, keys.barrier())
        log_start, self._barrier_revision = log_start_of(response, 2), revision_of(response)
        if log_start is None:  # only a single-voter cluster may move its log to etcd
            if [voter.id for voter in self._raft_voters] != [self._member]:
                raise LogMismatch(
                    OTHER_VOTERS_MESSAGE if self._raft_voters else missing_log_message(self._admin_command)
                )
            await scheduler.request(
                TXN_PATH, keys.bootstrap(LogStart(self._document.encode(), self._last_term, self.commit))
            )
            return
        if BootstrapDocument.decode(log_start.document).cluster != self._document.cluster:
            raise LogMismatch(OTHER_BOARD_MESSAGE)
        self._raft_voters, base, has_more, limit = (), log_start.base, True, PAGE_BATCHES_MIN
        skipped = 0  # the revision of the late batch with which the previous page ended, if any
        while has_more:
            # A page starts with the batch of the last entry, if that entry came from etcd. After late batches
            # it starts with the last of those instead, or else they could fill every page.
            last = skipped or max(0, self._last_term - base)
            response = await scheduler.request(TXN_PATH, keys.page(self.commit, last, limit))
            log_start = log_start_of(response, 0)
            if log_start is None or revision_of(response) < max(self._barrier_revision, skipped):
                return  # the read may be stale: see `Keys.barrier`
            if self.commit < log_start.index:
                self._needs_snapshot, self.snapshot_index = True, log_start.index
                return
            batches = list(batches_of(kvs_of(response, 1)))
            starts_with_entry = not skipped and (last or self.commit > log_start.index)
            if starts_with_entry and [batch.revision for batch in batches[:1]] != [last]:
                raise LogMismatch(outdated_etcd_message(self._admin_command))
            self._revision = last
            self._add(batches, base)
            skipped = self._revision if base + self._revision > self._last_term else 0
            has_more = response["responses"][1]["response_range"].get("more", False)
            limit = next_page_limit(batches)
        self._revision = revision_of(response)
        self._is_caught_up, self._caught_up_at = True, scheduler.now
        watch = scheduler.request(WATCH_PATH, keys.watch(self._revision + 1))
        while True:
            self._release_barriers()
            events = (await watch)["result"].get("events", ())
            self._add(batches_of(event["kv"] for event in events), base)

    def _add(self, batches: Iterable[Batch], base: int) -> None:
        for batch in batches:
            # Before etcd 3.4.38, 3.5.22 and 3.6.2, a watch may start too early:
            # github.com/etcd-io/etcd/issues/20221
            if batch.revision <= self._revision:
                continue
            self._revision = batch.revision
            if not batch.is_late(self.commit):
                self.commit, self._last_term = self.commit + 1, base + batch.revision
                entry = Entry(self.commit, self._last_term, batch.kind, batch.body, batch.ticket)
                self._unapplied.append(entry)
                self._eraser.last_entry = self.commit, batch
                self._sizes.append(len(batch.body) + ENTRY_OVERHEAD_BYTES)
                self._unapplied_bytes += len(batch.body)
                self._size += self._sizes[-1]

    def _check_watch(self) -> None:
        """Restart reading the log from etcd if something has gone wrong.

        That is the case if the etcd watch has stopped delivering entries, if the log has been deleted, or if
        too many bytes are waiting to be applied.
        """
        registry, now = self._registry, self._scheduler.now
        if registry.head <= self._revision:
            self._caught_up_at = now
        if now - self._caught_up_at >= self._scheduler.timeout:  # polling found an entry that it lacks
            self._scheduler.fail_over("the watch has ended")
        elif registry.log_start is None and registry.revision >= self._barrier_revision:
            self._scheduler.fail_over("the log is gone")
        elif self._unapplied_bytes > UNAPPLIED_BYTES_MAX:
            self._scheduler.fail_over("the disk of this server is too slow")

    # Trimming

    def trim(self, index: int, erased: int = 0, budget: int = LOG_BUDGET_BYTES) -> None:
        del budget  # the log is not on this server's disk
        self._eraser.erased = erased
        self._synced_at = self._scheduler.now
        self._trimmed = max(self._trimmed, index)
        trimmable = self.holds.limit(self._trimmed, self._scheduler.now)
        while self._sizes and (oldest := self.commit - len(self._sizes) + 1) <= self._trimmed:
            if self._size > BUDGET_BYTES:
                self._over_budget = oldest
            elif oldest > trimmable:
                break
            self._size -= self._sizes.popleft()

    def _trim_etcd(self) -> None:
        """Trim the entries that no server needs, and those that exceed :data:`BUDGET_BYTES`."""
        log_start = self._registry.log_start
        if log_start is None:
            return
        index = max(self.holds.limit(self._trimmed, self._scheduler.now), self._over_budget)
        index = min(index, log_start.index + TRIM_ENTRIES_MAX)
        if index > log_start.index and self._scheduler.now - self._trim_sent_at >= TRIM_RETRY_SECONDS:
            self._trim_sent_at = self._scheduler.now
            self._scheduler.request(TXN_PATH, self._scheduler.keys.trim(log_start, index))
