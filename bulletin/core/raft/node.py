"""A Raft node: the log interface for the server, the follower's side of replication, and linearizable reads.

A server keeps working while its disk syncs. Only its votes and acknowledgements wait for the fsync, including
those that it sends to itself. To its peers, a slow disk looks like a slow network, which Raft's proof allows.

Event handlers only record pending work. :meth:`Node.turn_ended` does that work once per turn of the reactor.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING, Final

from bulletin.core.limits import LOG_BUDGET_BYTES, LOG_RETENTION_SECONDS
from bulletin.core.log.interface import Entry, EntryKind, FollowerStatus, LogStatus
from bulletin.core.log.membership import Membership
from bulletin.core.log.messages import (
    AppendAccepted,
    AppendEntries,
    AppendRejected,
    LeaderCheck,
    LeaderConfirmed,
    LogMessage,
    LogTrimmed,
    PreVoteGranted,
    PreVoteRequest,
    ReadIndexReply,
    ReadIndexRequest,
    Send,
    StaleTerm,
    TimeoutNow,
    VoteGranted,
    VoteRequest,
)
from bulletin.core.raft import write_ahead_log
from bulletin.core.raft.divergence import Diverged, check_continues
from bulletin.core.raft.election import LEADER_HOLD, LEADER_MISSING_SECONDS, Elector
from bulletin.core.raft.write_ahead_log import WriteAheadLog

if TYPE_CHECKING:
    from random import Random

TICK_SECONDS: Final = 0.25
"""Interval between calls of :meth:`Node.tick`, and between the heartbeats of an idle leader."""

QUORUM_TIMEOUT_SECONDS: Final = 2.0
"""A leader steps down if it has not heard from a quorum for longer than this."""

DISK_STALL_SECONDS: Final = 1.0
"""A leader steps down if an fsync takes longer than this. An SD card needs up to 0.2 s."""


class Node(Elector):
    """The Raft implementation of :class:`~bulletin.core.log.interface.Log`, which documents its methods.

    :param member: this server's id.
    :param membership: the membership as of entry ``applied``.
    :param applied: the index of the last applied entry.
    :param clock: returns monotonic seconds.
    :param retain_seconds: how long the log keeps the entries that an absent peer lacks.
    :param events: counts elections and other events, by name.
    """

    is_stored_locally = True
    discovers_members = False
    is_out_of_space = False
    leaderless_reason = None

    def __init__(
        self,
        member: bytes,
        raft_log: WriteAheadLog,
        membership: Membership,
        applied: int,
        rng: Random,
        clock: Callable[[], float],
        send_to_peer: Send,
        retain_seconds: float = LOG_RETENTION_SECONDS,
        events: Counter[str] | None = None,
    ) -> None:
        super().__init__(
            member, raft_log, membership, applied, rng, clock(), send_to_peer, retain_seconds, events
        )
        self._clock: Final = clock
        self._disk_heard_at = self.now
        """When the disk was last seen idle or finishing an fsync."""
        self._sync_count = 0
        self._drained = applied
        self._barriers: list[Callable[[int], object]] = []
        self._barriers_in_flight: list[Callable[[int], object]] = []
        self._read_request_id = 0
        self._read_sent_to: bytes | None = None
        for index in range(applied + 1, raft_log.last + 1):
            self._track_membership(index, raft_log.data(index))
        self._reset_election_timeout(by_rank=True)

    # The interface for the server

    @property
    def committed_in_term(self) -> bool:
        """Whether the leader has committed an entry in the current term."""
        return self.leader is not None and self.raft_log.term_of(self.commit) == self.term

    @property
    def needs_snapshot(self) -> bool:
        return self.snapshot_source is not None

    @property
    def is_stalled(self) -> bool:
        """Whether an fsync has been running for longer than :data:`DISK_STALL_SECONDS`."""
        return self.now - self._disk_heard_at > DISK_STALL_SECONDS

    def propose(self, kind: EntryKind, body: bytes) -> tuple[int, int] | None:
        return None if self.leading is None else self.leading.propose(kind, body)

    def drain_committed(self) -> Iterator[Entry]:
        while self._drained < self.commit:
            self._drained = index = self._drained + 1
            data, term = self.raft_log.data(index), self.raft_log.term_of(index)
            yield Entry(index, term, EntryKind(data[0]), data[1:], (index, term))

    def barrier(self, done: Callable[[int], object]) -> None:
        self._barriers.append(done)

    def cancel_barriers(self) -> None:
        self._barriers, self._barriers_in_flight = [], []

    def change_membership(self, membership: Membership) -> bool:
        return self.leading is not None and self.leading.change_membership(membership)

    def transfer_leadership(self, excluded: frozenset[bytes] = frozenset()) -> bool:
        return self.leading is not None and self.leading.transfer_leadership(excluded)

    def trim(self, index: int, erased: int = 0, budget: int = LOG_BUDGET_BYTES) -> None:
        raft_log, first = self.raft_log, self.raft_log.first
        trimmable = max(self.holds.limit(index, self.now), raft_log.oldest_within(budget))
        raft_log.trim(min(index, trimmable), erased)
        self.events["log_trimmed"] += raft_log.first > first

    def followers(self) -> list[FollowerStatus]:
        if self.leading is None:
            return []
        last = self.raft_log.last
        followers = self.leading.followers.values()
        return [
            FollowerStatus(peer.member, last - peer.match, peer.heard_at, peer.match > 0)
            for peer in followers
        ]

    def status(self) -> LogStatus:
        raft_log, files = self.raft_log, self.raft_log.files
        size = raft_log.bytes_after(raft_log.first - 1)
        synced = max(self._synced_match, self.commit)
        return LogStatus(
            raft_log.first,
            raft_log.last,
            synced,
            self.commit,
            size,
            self.is_stalled,
            files.syncs,
            files.seconds,
        )

    # Events

    def tick(self) -> None:
        """Do the periodic work: check for a stalled fsync, and resend an unanswered request for a read index.

        A leader then schedules heartbeats or steps down. Any other server checks its election timeout.
        """
        self.now = now = self._clock()
        raft_log = self.raft_log
        if not raft_log.is_syncing or raft_log.sync_count != self._sync_count:
            self._sync_count, self._disk_heard_at = raft_log.sync_count, now
        if self._barriers_in_flight:  # the request or its reply may have been lost
            self._request_read_index()
        requests = self._pre_vote_requests.items()
        self._pre_vote_requests = {
            sender: request for sender, request in requests if now < request[0] + TICK_SECONDS
        }
        if self.leading is not None:
            if self.is_stalled or now > QUORUM_TIMEOUT_SECONDS + self.leading.quorum_heard_at():
                self.events["stepped_down_by_disk" if self.is_stalled else "stepped_down_by_quorum"] += 1
                self._become_follower(None)
            else:
                self.leading.tick()
        elif now > max(self._heard_at, self._pre_vote_started_at) + self._election_timeout:
            self._handle_election_timeout()
        elif self._term_leader in self.disconnected and now <= self._heard_at + LEADER_MISSING_SECONDS:
            # The dead leader's last entries may have arrived during the first pre-vote.
            self._is_failover_due = True

    def link_changed(self, peer: bytes, is_up: bool) -> None:
        """Start a pre-vote at once if the connection to the leader closes, as it does when the leader dies.

        This is only a hint. The pre-vote fails unless a quorum has lost the leader, so one flapping link
        can't depose it.
        """
        self.now = self._clock()
        if is_up:
            self.disconnected.discard(peer)
        else:
            self.disconnected.add(peer)
        if peer == self._term_leader:
            self._is_failover_due = not is_up
            if is_up:  # a later flap of another follower's link must not complete this pre-vote
                self._pre_votes.clear()
        if self.leading is not None:
            self.leading.sort_followers()

    def received(self, sender: bytes, message: LogMessage) -> None:
        """Handle a message from a peer, or from this server to itself.

        :raises Diverged: the message proves that two logs differ where they must match.
        """
        self.now = self._clock()
        if message.term > self.term:
            self._enter_term(message.term)
        if message.term == self.term:
            self._handle(sender, message)
        elif sender != self.member:
            self.send_to_peer(sender, StaleTerm(self.term))

    def _handle(self, sender: bytes, message: LogMessage) -> None:  # noqa: C901, PLR0912 - one case per message
        """Handle a message of the current term. Messages meant for a leader are dropped unless this server leads."""
        leading = self.leading
        match message:
            case AppendAccepted():
                self._on_append_accepted(sender, message.match)
            case AppendEntries():
                self._on_append_entries(sender, message)
            case AppendRejected() if leading is not None:
                leading.handle_rejection(sender, message.match_hint)
            case LogTrimmed():
                self._on_log_trimmed(sender, message.prev_index, message.prev_term)
            case ReadIndexRequest() if leading is not None:
                leading.handle_read_request(sender, message.request_id)
            case ReadIndexReply():
                self._on_read_index(message.request_id, message.commit)
            case LeaderCheck() if sender == self.leader:
                self.send_to_peer(sender, LeaderConfirmed(self.term, message.round))
            case LeaderConfirmed() if leading is not None:
                leading.handle_confirmation(sender, message.round)
            case PreVoteRequest():
                self._on_pre_vote_request(sender, message)
            case PreVoteGranted():
                self._on_pre_vote(sender)
            case VoteRequest():
                self._on_vote_request(sender, message)
            case VoteGranted():
                self._on_vote(sender)
            case TimeoutNow():
                self._on_timeout_now(sender)

    def turn_ended(self) -> None:
        """Send the messages that this reactor turn's events require, and start an fsync if any of them waits for one."""
        if self._pre_vote_requests:
            self._grant_pre_votes()
        if self._is_failover_due and self._can_lead():
            self._start_pre_vote()
        if self._barriers and not self._barriers_in_flight and self.leader is not None:
            self._barriers_in_flight, self._barriers = self._barriers, []
            # A new id keeps a reply for earlier reads from matching. Retries reuse the id, since the reply
            # may still be in flight.
            self._read_request_id = self._rng.getrandbits(62)
            self._request_read_index()
        elif self._barriers_in_flight and self.leader != self._read_sent_to:
            self._request_read_index()
        if self.leading is not None:
            self.leading.turn_ended()
        self.raft_log.sync()

    # Replication: the follower's side

    def _recognize_leader(self, leader: bytes) -> None:
        if self.is_leader:
            raise Diverged(f"two leaders in term {self.term}")
        if self.leader != leader:
            self._become_follower(leader)
        self._heard_at, self._term_leader = self.now, leader

    def _on_append_entries(self, sender: bytes, message: AppendEntries) -> None:
        """Append the leader's entries if this log has the entry that precedes them, with the same term."""
        raft_log = self.raft_log
        self._recognize_leader(sender)
        self.holds.hold(LEADER_HOLD, message.trimmable, self.now)
        if not self._has_acknowledged_entries(message):
            return
        prev_index, prev_term, records = self._without_trimmed_entries(message)
        if prev_index > raft_log.last or raft_log.term_of(prev_index) != prev_term:
            self._reject_entries(sender, prev_index, prev_term, message.acknowledged)
            return
        self.snapshot_source = None
        for record in records:
            index, term = write_ahead_log.verify_record(record)
            if index > raft_log.last or raft_log.term_of(index) != term:
                check_continues(raft_log, self.commit, index, term)
                self.events["truncations"] += index <= raft_log.last
                self.append_record(record)
        match = prev_index + len(records)
        # The message to itself tells this server which entries are on its disk, and may be applied.
        self.send_after_sync(self.member, AppendAccepted(self.term, match))
        self.send_after_sync(sender, AppendAccepted(self.term, match))
        self.advance_commit(message.commit)

    def _has_acknowledged_entries(self, message: AppendEntries) -> bool:
        """Return whether the log still has all that it acknowledged. A disk restored from a backup may not."""
        if self.has_lost_entries:
            return False
        if self.raft_log.last < message.acknowledged:
            self.raft_log.mark_lost()
            return False
        return True

    def _without_trimmed_entries(self, message: AppendEntries) -> tuple[int, int, Sequence[bytes]]:
        """Return a message's preceding index and term, and its records, without those that are in the tables."""
        raft_log = self.raft_log
        already_trimmed = raft_log.first - 1 - message.prev_index
        if already_trimmed <= 0:
            return message.prev_index, message.prev_term, message.records
        check_continues(raft_log, self.commit, message.prev_index, message.prev_term)
        for record in message.records[:already_trimmed]:
            check_continues(raft_log, self.commit, *write_ahead_log.verify_record(record))
        return raft_log.first - 1, raft_log.term_of(raft_log.first - 1), message.records[already_trimmed:]

    def _reject_entries(self, leader: bytes, prev_index: int, prev_term: int, acknowledged: int) -> None:
        """Tell the leader that the preceding entry is missing or differs, and from which index to retry."""
        raft_log = self.raft_log
        # A restored backup may be long enough, but from an earlier leader.
        if prev_index <= acknowledged:
            raft_log.mark_lost()
        else:
            check_continues(raft_log, self.commit, prev_index, prev_term)
        self.events["append_rejected"] += 1
        match_hint = raft_log.last
        if prev_index <= raft_log.last:
            match_hint = raft_log.first_index_of_term(raft_log.term_of(prev_index)) - 1
        self.send_to_peer(leader, AppendRejected(self.term, max(match_hint, self.commit)))

    def _on_append_accepted(self, sender: bytes, match: int) -> None:
        if sender == self.member:
            self._synced_match = max(self._synced_match, match)
        if self.leading is not None:
            self.leading.handle_ack(sender, match)
        else:
            self.advance_commit(0)

    def _on_log_trimmed(self, sender: bytes, prev_index: int, prev_term: int) -> None:
        """Handle the leader's notice that it has trimmed its log up to ``prev_index``.

        This server asks for a snapshot unless it already has that entry.
        """
        raft_log = self.raft_log
        self._recognize_leader(sender)
        if self.has_lost_entries:
            return
        check_continues(raft_log, self.commit, prev_index, prev_term)
        if prev_index < raft_log.first or (
            prev_index <= raft_log.last and raft_log.term_of(prev_index) == prev_term
        ):
            # A snapshot would discard the later entries, and a commit may depend on them.
            self.snapshot_source = None
            self.send_after_sync(sender, AppendAccepted(self.term, prev_index))
        else:
            self.snapshot_source, self.snapshot_index = sender, prev_index
            # The reply counts for the leader's quorum check.
            self.send_to_peer(sender, AppendRejected(self.term, self.commit))

    # Linearizable reads

    def _request_read_index(self) -> None:
        """Ask the leader for the read index: the log index to apply up to before answering the waiting reads."""
        self._read_sent_to = self.leader
        if self.leader is not None:
            self.send(self.leader, ReadIndexRequest(self.term, self._read_request_id))

    def _on_read_index(self, request_id: int, commit: int) -> None:
        if request_id == self._read_request_id and self._barriers_in_flight:
            barriers, self._barriers_in_flight = self._barriers_in_flight, []
            self.advance_commit(commit)
            for done in barriers:
                done(commit)
