"""A server's copy of the board: it applies committed log entries, stores the result and compacts the log.

A server has no replica before the board is bootstrapped or while it installs a snapshot. It creates a new one after each installation.
"""

from collections.abc import Callable
from functools import partial
from math import inf
from typing import TYPE_CHECKING, Final

from bulletin.core.board.failures import CommandFailed, CommandFailure, describe_cause
from bulletin.core.board.outcome import Outcome
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.rows import AppliedState, OperationRow, PurgeRow, SessionsRow, SettingRow, WriteBatch
from bulletin.core.board.settings import REACTION, READ_POSITION, THREAD_READ, VOTE
from bulletin.core.clocks import Instant
from bulletin.core.limits import (
    KIB,
    LOG_BUDGET_BYTES,
    MIB,
)
from bulletin.core.log.interface import (
    Entry,
    EntryKind,
    Log,
    decode_batch,
    index_of,
    position_of,
)
from bulletin.core.log.membership import BOOTSTRAP_INDEX, RECOVERED_EPOCH, Membership
from bulletin.core.raft.node import Node
from bulletin.core.repairs.command_names import summarise_command
from bulletin.core.server.cluster.digests import DIGEST_INTERVAL_ENTRIES
from bulletin.core.server.cluster.membership import MembershipManager, describe_changes
from bulletin.core.server.cluster.peers import Peers
from bulletin.core.server.cluster.placement import MachineLayout
from bulletin.core.server.cluster.snapshot_transfer import (
    SnapshotReceiver,
    SnapshotSender,
    TransferContext,
)
from bulletin.core.server.context import ServerContext
from bulletin.core.server.feed.journal import Journal
from bulletin.core.server.interfaces import ServerTransport
from bulletin.core.server.reading.reads import Reads
from bulletin.core.server.reading.table_barriers import TableBarriers
from bulletin.core.server.reading.unwritten import UnwrittenOutcomes
from bulletin.core.store.interface import OpenedStore

if TYPE_CHECKING:
    from bulletin.core.etcd.backend import EtcdBackend

LOCAL_READS_AFTER_SECONDS: Final = 2.0
"""How long a starting server waits for a leader before it accepts requests anyway, to serve local reads."""

LEADERSHIP_TRANSFER_RETRY_SECONDS: Final = 1.0

FETCH_BEFORE_RETRY_SECONDS: Final = 5.0
"""How long a server may fetch a remote log before it retries a failed command. A long log doesn't fit into memory."""

COMMANDS_PER_TURN: Final = 1000
"""The number of ordinary commands applied in one reactor turn.

A returning server receives thousands at once, and must send heartbeats in between.
"""

_ORDINARY_ROWS_MAX: Final = 8

WRITE_DELAY_SECONDS: Final = 0.1
"""How long new rows are buffered so that they are written in batches. They need no fsync, because the log has their commands."""

SMALL_WRITE_DELAY_SECONDS: Final = 1.0
"""The delay for read positions, reactions and votes, which queries take from memory."""

_SMALL_SETTINGS: Final = frozenset({READ_POSITION, THREAD_READ, REACTION, VOTE})

WRITE_BATCH_BYTES: Final = 256 * KIB

BACKLOG_BYTES_MAX: Final = 64 * MIB
"""The server pauses applying log entries while more than this many bytes wait to be written to its database."""

TRIM_SECONDS: Final = 10.0
"""The interval between two compactions of the log."""

RETAINED_BYTES: Final = 64 * MIB
"""Above this log size, compaction keeps only the old entries that a peer is known to need.

A smaller log also keeps a number of recent entries, in case an absent server returns.
"""


def _is_small_write(outcome: Outcome) -> bool:
    """Return whether a command has stored a read position, a reaction or a vote, and changed no post."""
    # One such row is enough, since the command also updates counters. Delaying any row is safe: the log has
    # it, and whatever needs current tables forces a write. Deletions are excluded so that erasure is prompt.
    rows = outcome.rows
    return set(map(type, rows)) <= {SettingRow, OperationRow, SessionsRow} and any(
        type(row) is SettingRow and row.setting in _SMALL_SETTINGS and row.value is not None for row in rows
    )


def _weight_of(outcome: Outcome) -> int:
    """Return for how many ordinary commands a command counts, in `COMMANDS_PER_TURN`."""
    rows = outcome.rows
    if outcome.post is None and PurgeRow in map(type, rows):
        return COMMANDS_PER_TURN  # It may have examined thousands of posts, and written few rows.
    return 1 if len(rows) <= _ORDINARY_ROWS_MAX else 2 * len(rows)


class Replica:
    """The log, the state machine, and everything else that exists only while a server has data.

    :param opened: the data on disk, at startup, after the bootstrap or after a snapshot was installed.
    :param etcd: the etcd backend that holds the log, or None if the servers replicate it with Raft.
    :param install_snapshot: called when a complete snapshot has arrived and must replace this replica.
    """

    def __init__(
        self,
        context: ServerContext,
        opened: OpenedStore,
        etcd: EtcdBackend | None,
        install_snapshot: Callable[[], object],
        now: Instant,
    ) -> None:
        document, board = opened.document, opened.board
        assert document is not None
        assert board is not None
        stored = board.applied_state()
        self._context: Final = context
        self.cluster: Final = document.cluster
        self.peers: Final = Peers(document.cluster, context.member, context.addresses, context.notices)
        self.membership = self._reported_membership = Membership.from_stored(document, stored.membership)
        self.applied = stored.applied
        """The index of the last entry applied to the state machine."""
        self.written = self.applied
        """The index of the last log entry whose effects have been written to the database."""
        self.log: Final = self._open_log(opened, etcd)
        self.board: Final = board
        self.journal: Final = Journal(
            self.board.streams,
            f"{document.cluster.hex()[:12]}{document.epoch}",
            self.applied,
            stored.clock,
            self.board.settings,
        )
        self._unwritten: Final = UnwrittenOutcomes(board)
        self.reads: Final = Reads(self.log, self.board, self._unwritten, context.finished)
        self.table_barriers: Final = TableBarriers(self.log)
        self.membership_manager: Final = MembershipManager(
            self.log,
            self.board,
            context.member,
            self.peers,
            context.rng,
            is_recovered=document.epoch == RECOVERED_EPOCH,
        )
        transfer = TransferContext(
            self.log, context.store, self.peers.send, context.dispatch, context.counters.events
        )
        self.snapshot_sender: Final = SnapshotSender(transfer, self._report_no_room_for_snapshot)
        self.snapshot_receiver: Final = SnapshotReceiver(
            transfer, context.disk.room_for_snapshot, install_snapshot, self.refuse_fork
        )
        self.on_written: Callable[[WriteBatch], object] = lambda _: None
        """Called with each batch that has reached the tables."""
        self.is_caught_up = False
        """Whether this server has applied all entries that were committed before it started."""
        self.is_draining = False
        """Whether the server is shutting down, so that no rows may stay in the buffer."""
        self._catch_up_index: int | None = None
        self._is_closed = self._is_applying_paused = False
        self._earlier_failure = opened.failure
        self._retry_at = now.monotonic + FETCH_BEFORE_RETRY_SECONDS

        self._applied_term = opened.term
        self._unwritten_bytes = 0
        self._unwritten_since: float | None = None
        self._has_only_small_writes = True
        self._trimmed_at = -inf
        self._synced_index = 0
        """The last log index that was synced to the database at the previous log compaction.

        The next compaction removes no entries beyond it.
        """

        self._reported_leader: bytes | None = None
        self._leader_seen_at = now.monotonic
        self._announced_term = 0
        self._transfer_tried_at = -inf
        self._is_transferring_leadership = False
        """Whether the last attempt to transfer leadership found a successor."""

        context.lamport.restore(stored.clock)
        self.log.barrier(self._set_catch_up_index)
        self.peers.membership = self.membership
        context.addresses.update_from_membership(self.membership)

    def _open_log(self, opened: OpenedStore, etcd: EtcdBackend | None) -> Log:
        context, send = self._context, self.peers.send
        member, retain = context.member, context.config.retain_seconds
        if etcd is not None:
            assert opened.document is not None
            return etcd.create_log(
                member, opened.document, self.membership, self.applied, opened.term, send, retain
            )
        assert opened.raft_log is not None
        opened.raft_log.dispatch = context.dispatch
        return Node(
            member,
            opened.raft_log,
            self.membership,
            self.applied,
            context.rng,
            lambda: context.clock().monotonic,
            send,
            retain,
            context.counters.events,
        )

    def _set_catch_up_index(self, index: int) -> None:
        self._catch_up_index = index

    def close(self) -> None:
        """Refuse pending reads and forwarded admin requests, because a snapshot is replacing this replica's data."""
        self._is_closed = True
        self.log.cancel_barriers()  # The log outlives this replica, and must not keep it in memory.
        self.reads.abandon()
        self.table_barriers.settle(self.written)
        self.membership_manager.expire_forwarded()

    def turn(self, transport: ServerTransport, now: Instant) -> None:
        """Do the work that was deferred to the end of this event loop iteration.

        Send queued messages to the peers, apply committed entries, process waiting reads, and write new rows
        to the database.
        """
        context, log = self._context, self.log
        if log.leader is not None:
            self.reads.request_barrier()
        log.turn_ended()
        self._track_log_changes(now)
        changed_addresses = context.addresses.drain_changes()
        if changed_addresses:
            transport.connect_peers(changed_addresses)
        frames = list(self.peers.drain_frames(context.lamport.tick, now))
        if frames:
            transport.to_peers(frames)
            if context.trace is not None:
                for frame in frames:
                    context.trace.frame(frame, "sent to", self.peers.name_of(frame.receiver))
        if self._earlier_failure is None:
            self._apply(now)
        else:
            self._retry_failed_command(self._earlier_failure, now)
        if self._catch_up_index is not None and self.applied >= self._catch_up_index:
            self.is_caught_up = True
        self._read()
        self._write(now)

    def tick(self, layout: MachineLayout, now: Instant) -> None:
        """Run the timers of the log, the membership and the snapshot transfer."""
        self.log.tick()
        self.table_barriers.settle(self.written, now.monotonic)
        self.membership_manager.tick(layout, now)
        self.peers.report_silence(self.log, now)
        self.peers.forget_silent_forks(now)
        self.snapshot_receiver.tick(now)
        if (
            not self.is_caught_up
            and self.is_leaderless(LOCAL_READS_AFTER_SECONDS, now)
            and self._has_joined()
        ):
            self.is_caught_up = True

    def _has_joined(self) -> bool:
        # A log that is full or unreachable cannot discover a restarted server.
        was_member = self.log.discovers_members and self.applied > BOOTSTRAP_INDEX
        return was_member or self.membership.find(self._context.member) is not None

    # Applying entries

    def _apply(self, now: Instant) -> None:
        """Apply committed entries, and complete the requests that wait for them."""
        context = self._context
        if (
            self.applied >= self.log.commit
            or self._is_applying_paused
            or context.store.backlog > BACKLOG_BYTES_MAX
        ):
            return
        budget, level = COMMANDS_PER_TURN, self.board.level
        for entry in self.log.drain_committed():
            if entry.kind is EntryKind.OPERATIONS:
                budget -= self._apply_or_record_failure(entry, now)
            else:
                self._has_only_small_writes = False
            if entry.kind is EntryKind.MEMBERSHIP:
                self.board.store_membership(entry.body)
            self.applied, self._applied_term = entry.index, entry.term
            self.board.finish_entry(entry.index)
            if context.trace is not None:
                context.trace.applied(entry)
            self._unwritten_bytes += len(entry.body)
            if entry.index % DIGEST_INTERVAL_ENTRIES == 0:
                self.peers.announce_digest(entry.index, self.board.applied_state().digest)
                self.check_digests(now)
            if budget <= 0 and self.applied < self.log.commit:
                # Any input starts a turn, so one reactor iteration can have dozens. A timer fires once.
                self._is_applying_paused = True
                context.later(0.0, partial(context.dispatch, self._resume_applying))
                break
        if self.board.level != level:
            is_finished = self.board.level == context.config.newest_level
            event = "The upgrade is finished" if is_finished else "The data has been converted"
            context.notices.add(f"{event}: the board is at level {self.board.level} now.")
        if self._unwritten_since is None:
            self._unwritten_since = now.monotonic
        context.lamport.restore(self.board.applied_state().clock)

    def _resume_applying(self) -> None:
        self._is_applying_paused = False

    def _retry_failed_command(self, failure: CommandFailure, now: Instant) -> None:
        is_fetching = not self.log.is_stored_locally and self._catch_up_index is None
        if is_fetching and now.monotonic < self._retry_at:
            return  # If the command fails again, a rescue needs all later entries to list what it cuts.
        self._apply(now)
        if self.applied >= index_of(failure.position):
            self._earlier_failure = None
            self._context.store.clear_failure()

    def _apply_or_record_failure(self, entry: Entry, now: Instant) -> int:
        before = self.board.applied_state()
        try:
            return self._apply_commands(entry, now)
        except CommandFailed as error:
            self._record_failure(error, entry, before)
            raise

    def _apply_commands(self, entry: Entry, now: Instant) -> int:
        """Apply the commands of one entry, and return their total weight."""
        proposals = self._context.proposals
        commands = decode_batch(entry.body)
        requests = proposals.in_flight.pop(entry.ticket, ()) if proposals.in_flight else ()
        position, weight = position_of(entry.index, 0), 0
        for offset, command in enumerate(commands):
            position += 1
            outcome = self.board.apply(position, entry.term, command)
            weight += self._record_outcome(outcome, command, now)
            if requests:
                proposals.complete(requests[offset], outcome, self.board, now)
        return weight

    def _record_outcome(self, outcome: Outcome, command: bytes, now: Instant) -> int:
        """Queue an outcome for the tables, the open pages and the head beacons, and return its weight."""
        self._unwritten.outcomes.append(outcome)
        self._has_only_small_writes = self._has_only_small_writes and _is_small_write(outcome)
        try:
            self.journal.record(index_of(outcome.position), outcome)
        except Exception as error:  # Like the handler, this runs on every server and after every restart.
            raise CommandFailed(outcome.position, command, describe_cause(error)) from error
        if outcome.post is not None:
            self._context.publisher.record_head(outcome.post, now)
        return _weight_of(outcome)

    def _record_failure(self, error: CommandFailed, entry: Entry, before: AppliedState) -> None:
        """Save what a rescue needs, without reading the state machine, which is half changed.

        :param before: the applied state before the failing entry.
        """
        store, earlier = self._context.store, self._earlier_failure
        # These rows may be acknowledged, and a rescue can't replay them from a remote log.
        complete = (each for each in self._unwritten.outcomes if index_of(each.position) < entry.index)
        rows = tuple(row for outcome in complete for row in outcome.rows)
        store.write(WriteBatch(rows, before), self._applied_term, lambda: None)
        servers = {member.name for member in self.membership.members}
        if earlier is not None and earlier.position == error.position:
            was_new, servers = earlier.was_new, servers.union(earlier.servers)
        else:
            # Until the log has discovered the servers, a rescue could not tell whose data it lacks.
            started_at = self._catch_up_index if servers else None
            was_new = started_at is not None and entry.index > started_at
        kind = summarise_command(error.encoded).kind
        is_behind = self._catch_up_index is None or self.log.commit < self._catch_up_index
        is_remote = not self.log.is_stored_locally
        lacks_entries = is_remote and is_behind and not was_new
        failure = CommandFailure(error.position, kind, error.cause, was_new, sorted(servers), lacks_entries)
        store.record_failure(failure, [entry, *self.log.drain_committed()] if is_remote else [])

    def check_digests(self, now: Instant) -> None:
        """Compare the servers' state hashes, and stop this server if the majority disagrees with its hash.

        Any other mismatch only causes a warning.
        """
        mismatch = self.peers.digests.find_mismatch(self.membership)
        if mismatch is None:
            return
        context = self._context
        entry, is_outvoted = mismatch
        if is_outvoted:
            wrong = f"it diverges from the majority of the servers at entry {entry}"
            context.store.mark_damaged(wrong)
            context.fail(
                f"The data of this server is wrong: {wrong}. Restart the server: it will fetch the data "
                "from the others."
            )
        else:
            context.notices.add_rate_limited(
                "differs",
                f"The data of this server and another one diverges at entry {entry}. The server with the "
                "wrong data will stop automatically.",
                now,
                urgent=True,
            )

    def refuse_fork(self, peer: bytes) -> None:
        """Ignore a leader whose history forks from this server's, so that the others can elect one of their own."""
        self.peers.forked.add(peer)
        if self.log.snapshot_source == peer:
            self.log.snapshot_source = None

    # The tables

    def _read(self) -> None:
        context = self._context
        for reading, query in self.reads.advance(self.applied, self.written):
            done = partial(context.dispatch, self.reads.page_read, reading)
            if isinstance(query, SearchQuery):
                context.store.search(query, done)
            else:
                context.store.page(query, done)
        if self.reads.needs_turn:
            context.schedule_turn()

    def _write(self, now: Instant) -> None:
        """Write buffered rows if a read or a shutdown needs them, or if the buffer is old or large."""
        since = self._unwritten_since
        may_linger = self._has_only_small_writes and not self.table_barriers.waiting
        if since is None or not (
            self.reads.waits_for_tables
            or self.is_draining
            or now.monotonic - since >= (SMALL_WRITE_DELAY_SECONDS if may_linger else WRITE_DELAY_SECONDS)
            or self._unwritten_bytes >= WRITE_BATCH_BYTES
        ):
            return
        applied = self.board.write_batch(self._unwritten.drain())
        self._unwritten_bytes, self._unwritten_since = 0, None
        self._has_only_small_writes = True
        done = partial(self._context.dispatch, self._on_written, applied)
        self._context.store.write(applied, self._applied_term, done)

    def _on_written(self, applied: WriteBatch) -> None:
        self._context.counters.rows += len(applied.rows)
        self.written = applied.applied_state.applied
        self.on_written(applied)

    # Compaction and snapshots

    def trim_if_due(self, now: Instant) -> None:
        """Sync the database to disk and then compact the log, once every :data:`TRIM_SECONDS`."""
        if now.monotonic - self._trimmed_at >= TRIM_SECONDS:
            self._trimmed_at = now.monotonic
            # Even unchanged tables are synced: that is how an idle leader on etcd notices a hung disk.
            self._context.store.sync(partial(self._context.dispatch, self._trim))

    def _trim(self, synced_index: int) -> None:
        """Remove old log entries whose effects are already synced to the database.

        Recent entries are kept so that absent servers can catch up, unless the log is too large or contains
        the text of a deleted post. Entries synced since the previous call stay until the next call, because
        this server may become the leader while its peers still lack them.
        """
        if self._is_closed:
            return
        index, self._synced_index = self._synced_index, synced_index
        status, erased = self.log.status(), self.board.applied_state().erased_index
        free = self._context.disk.free
        budget = LOG_BUDGET_BYTES if free is None else min(LOG_BUDGET_BYTES, (free + status.size) // 4)
        retains_none = status.first <= erased or status.size > min(RETAINED_BYTES, budget)
        if not retains_none:
            index = min(index, status.last - self._context.config.retained)
        self.log.trim(index, erased, budget)

    def send_snapshot(self, peer: bytes, offset: int, min_index: int, now: Instant) -> None:
        """Answer a peer's request for a snapshot chunk.

        The request is ignored if this server's database does not include log entry ``min_index`` yet.
        """
        if min_index <= self.written:  # With etcd, this server may be behind too.
            self.snapshot_sender.on_request(peer, offset, min_index, now)

    def _report_no_room_for_snapshot(self) -> None:
        message = (
            "Another server needs a snapshot, but this disk is too full to create one. Free disk space "
            "equal to the size of the database plus 80 MiB."
        )
        self._context.notices.add_rate_limited(
            "no room for a snapshot", message, self._context.clock(), urgent=True
        )

    # Leadership and membership

    def _track_log_changes(self, now: Instant) -> None:
        """Adopt and report changes of the membership and the leader."""
        context, log = self._context, self.log
        if log.membership is not self.membership:
            self.membership = self.peers.membership = log.membership
            context.addresses.update_from_membership(self.membership)
        if not self.is_caught_up:
            # Don't report old changes while catching up, except that this server joined as a learner.
            is_voter = self.membership.is_voter(context.member)
            self._reported_membership = (
                self.membership if is_voter else self.membership.without(context.member)
            )
        elif self.membership is not self._reported_membership:
            for message in describe_changes(
                self._reported_membership, self.membership, context.config.admin_command
            ):
                context.notices.add(message)
            self._reported_membership = self.membership
        if log.leader is not None:
            self._leader_seen_at = now.monotonic
        if log.leader != self._reported_leader:
            name = self.peers.name_of(log.leader)
            if name is not None or log.leader is None:  # A joining server does not know the names yet.
                self._reported_leader = log.leader
            if name is not None:
                context.notices.add(f"Server {name} is the leader now (term {log.term}).")
        if log.is_leader and log.committed_in_term and log.term != self._announced_term:
            self._announced_term = log.term
            context.counters.events["elected"] += 1
            # Brokers resend their open requests when they learn of the new term, so don't wait for the next tick.
            context.brokers.advertise(context.brokers.is_accepting, log.term)
            context.publisher.publish_election(context.config.name, now)

    def is_leaderless(self, seconds: float, now: Instant) -> bool:
        """Return whether no leader has been known for at least ``seconds``, or a full log allows none."""
        if self.log.leader is not None:
            return False
        return now.monotonic - self._leader_seen_at >= seconds or self.log.is_out_of_space

    def try_leadership_transfer(self, now: Instant) -> bool:
        """Start a leadership transfer if this server leads, and return whether a successor is taking over.

        The brokers resend all open requests to the successor.
        """
        if (
            self.log.is_leader
            and now.monotonic - self._transfer_tried_at >= LEADERSHIP_TRANSFER_RETRY_SECONDS
        ):
            self._transfer_tried_at = now.monotonic
            self._is_transferring_leadership = self.log.transfer_leadership(self.peers.stepping_down(now))
        return self.log.is_leader and self._is_transferring_leadership
