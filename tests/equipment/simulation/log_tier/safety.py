"""Safety checks for the Raft-only simulation. Each failure message names its invariant: S1, S2 and so on.

They inspect the messages that servers send, and what each disk would hold after a power loss.
"""

from typing import Final

from bulletin.core.log.interface import Entry, EntryKind
from bulletin.core.log.membership import BOOTSTRAP_INDEX, BOOTSTRAP_TERM, Membership
from bulletin.core.log.messages import AppendAccepted, AppendEntries, LogMessage, VoteGranted, VoteRequest
from bulletin.core.raft import write_ahead_log
from bulletin.core.raft.leader import Leader
from tests.equipment.simulation.log_tier.cluster import LogCluster
from tests.equipment.simulation.log_tier.faults import LogFaults
from tests.equipment.simulation.log_tier.server import RaftServer

SAMPLED_SHARE: Final = 0.05
"""The probability that an expensive check, such as one that reads a disk, is run instead of skipped."""


class LogSafety:
    """Checks Raft's safety invariants as a run proceeds."""

    faults: LogFaults
    """The fault injector. It is notified of elections, restarts and step-downs, which trigger some faults."""

    def __init__(self, cluster: LogCluster) -> None:
        self._cluster = cluster
        self._leaders: dict[int, tuple[Leader, int]] = {}
        """The leader of each term, and its last log index."""
        self._was_leader: set[RaftServer] = set()
        """The servers that were leader at the end of their last reactor turn."""
        self._votes: dict[tuple[int, int], bytes] = {}
        """The vote of each server in each term."""
        self._entries: dict[tuple[int, int], tuple[int, bytes]] = {}
        """Maps the (index, term) of each log entry sent so far to (the previous entry's term, the encoded entry)."""
        self.committed_entries: dict[int, tuple[int, EntryKind, bytes, bytes]] = {}
        """The committed entries, each with the digest of the state after it."""
        self.committed = (BOOTSTRAP_INDEX, BOOTSTRAP_TERM)
        """The index and term of the last entry that any server considers committed."""

    def forget_votes(self, server: RaftServer) -> None:
        self._votes = {slot: vote for slot, vote in self._votes.items() if slot[0] != server.number}

    def check_started(self, server: RaftServer) -> None:
        """Check that a restarted server still has its vote and the entries that it acknowledged."""
        raft_log = server.node.raft_log
        vote = self._votes.get((server.number, raft_log.term), raft_log.vote)
        assert vote == raft_log.vote, f"S10: server {server.number} forgot its vote"
        term, index = server.acknowledged
        is_intact = raft_log.term > term or (raft_log.term == term and raft_log.last >= index)
        assert is_intact, f"S6: server {server.number} restarted without entries that it had acknowledged"
        assert raft_log.has_lost_entries or not server.is_quarantined, (
            "S6: a stale server rejoined after a restart"
        )
        if server.last_received:
            self.faults.replay_old_messages(server)

    def check_turn(self, server: RaftServer) -> None:
        """Check Raft's invariants on leaders and committed entries, after a server has handled a batch of events."""
        node, raft_log = server.node, server.node.raft_log
        assert server.was_restored or not node.has_lost_entries, (
            "S11: a server lacks entries that it acknowledged"
        )
        if node.leading is not None:
            self._was_leader.add(server)
            leader, last = self._leaders.get(node.term, (node.leading, 0))
            assert leader is node.leading, f"S1: term {node.term} has two leaders"
            assert last <= raft_log.last, "S2: a leader removed entries from its log"
            if not last:
                self._check_new_leader(server)
                self.faults.on_elected(server)
            self._leaders[node.term] = leader, raft_log.last
        elif server in self._was_leader:
            self._was_leader.remove(server)
            self.faults.replay_old_messages(server)
        if node.commit > self.committed[0]:
            term_before = self.committed[1]
            self.committed = index, term = node.commit, raft_log.term_of(node.commit)
            if not self._skips_sample():
                # The membership may have changed after the entry.
                memberships = node.membership, server.membership_at(index)
                is_safe = any(
                    self._is_durable_on_quorum(membership, index, term) for membership in memberships
                )
                assert is_safe, f"S6: committed entry {index} is not durable on a quorum"
            if not self._cluster.is_restoring:
                self._check_electability()
            if term > term_before:
                for superseded in (each for each in self._cluster.leading() if each.node.term < term):
                    superseded.later(0, self._cluster.read, superseded)
                    self.faults.replay_old_messages(superseded)
        if not self._skips_sample() and not self._cluster.is_restoring:
            assert node.membership == server.membership_at(raft_log.last), (
                "S12: a server uses a membership that is not the latest in its log"
            )
            self._check_electability()

    def _is_durable_on_quorum(self, membership: Membership, index: int, term: int) -> bool:
        # A server that was restored may have acknowledged the entry before that.
        voters = [self._cluster.by_member[member.id] for member in membership.voters]
        have = sum(server.was_restored or server.has_entry(index, term) for server in voters)
        return have > len(membership.voters) // 2

    def _check_new_leader(self, server: RaftServer) -> None:
        self._cluster.count_event("elected")
        index, term = self.committed
        is_late = server.node.term <= term  # its votes arrived after it had been superseded
        assert is_late or not self._lacks_committed_entry(server), (
            f"S4: the new leader lacks the committed entry {index}"
        )

    def _lacks_committed_entry(self, server: RaftServer) -> bool:
        """Return whether a server lacks the last committed entry."""
        raft_log, (index, term) = server.node.raft_log, self.committed
        return index >= raft_log.first and (index > raft_log.last or raft_log.term_of(index) != term)

    def _check_electability(self) -> None:
        """Check that no server whose log lacks a committed entry could win an election now.

        A crashed server counts as a possible candidate and voter, as if it were merely cut off from the
        network.
        """
        for server in self._cluster.servers:
            if not server.is_lost and self._lacks_committed_entry(server):
                raft_log, voters = server.node.raft_log, server.node.membership.voters
                end = raft_log.last, raft_log.term_of(raft_log.last)
                others = [self._cluster.by_member[member.id] for member in voters]
                votes = sum(not other.is_lost and other.node._is_up_to_date(*end) for other in others)
                assert votes <= len(voters) // 2, "S4: a server that lacks a committed entry could be elected"

    def check_applied(self, server: RaftServer, entry: Entry) -> None:
        """Check that all servers apply the same entry, with the same result, at each index."""
        state = entry.term, entry.kind, entry.body, server.state.digest
        assert self.committed_entries.setdefault(entry.index, state) == state, (
            f"S5: servers diverge at index {entry.index}"
        )

    def check_read(self, committed: int, index: int) -> None:
        assert index >= committed, "S9: a read missed an entry that was committed before it began"
        self._cluster.count_event("reads")

    def check_message(self, sender: RaftServer, receiver: bytes, message: LogMessage) -> None:
        """Check the vote, acknowledgement or entries in an outgoing message."""
        term = message.term
        if isinstance(message, AppendAccepted):
            sender.acknowledged = max(sender.acknowledged, (term, message.match))
        match message:
            case VoteGranted() | VoteRequest():
                vote = receiver if isinstance(message, VoteGranted) else sender.member.id
                known = self._votes.setdefault((sender.number, term), vote)
                assert known == vote, f"S10: server {sender.number} voted twice in term {term}"
                assert self._skips_sample() or sender.has_vote(term, vote), (
                    "S11: a vote was sent before its fsync"
                )
            case AppendAccepted(match=index) if (
                index and term == sender.node.term and not self._skips_sample()
            ):
                assert index < sender.node.raft_log.first or sender.has_entry(
                    index, sender.node.raft_log.term_of(index)
                ), "S11: an entry was acknowledged before its fsync"
            case AppendEntries(prev_index=before, prev_term=term_before, records=records):
                for record in records:
                    entry = write_ahead_log.verify_record(record)
                    known_entry = self._entries.setdefault(entry, (term_before, record))
                    assert known_entry == (term_before, record), f"S3: the logs differ at entry {before}"
                    before, term_before = entry

    def _skips_sample(self) -> bool:
        return self._cluster.rng.random() >= SAMPLED_SHARE
