"""The leader's side of Raft: replication, commitment, membership changes and read index requests."""

from typing import Final

import attrs

from bulletin.core.limits import KIB, MIB
from bulletin.core.log.interface import EntryKind
from bulletin.core.log.membership import Membership, is_safe_change
from bulletin.core.log.messages import (
    AppendAccepted,
    AppendEntries,
    LeaderCheck,
    LogTrimmed,
    ReadIndexReply,
    TimeoutNow,
)
from bulletin.core.raft.state import RaftState
from bulletin.core.raft.write_ahead_log import pack_record

MESSAGE_BYTES: Final = 128 * KIB
"""Bytes of entries per message. At 10 Mbit/s they take 0.1 s, so they barely delay the next heartbeat."""

WINDOW_BYTES: Final = 256 * KIB
"""Maximum bytes of unacknowledged entries in flight to one follower."""

UNCOMMITTED_BYTES_MAX: Final = 16 * MIB
"""The leader refuses proposals while more than this many bytes of entries are uncommitted."""

REACHABLE_SECONDS: Final = 0.5
"""A follower counts as reachable if it has replied within this time."""

TRANSFER_TIMEOUT_SECONDS: Final = 0.5
"""The leader abandons a leadership transfer if the successor has not taken over after this long."""


@attrs.define(eq=False)
class Progress:
    """The replication progress of one member, as the leader tracks it. The leader tracks its own, too.

    :param heard_at: when the member last replied.
    :param next: the index of the next entry to send.
    :param received: the last index that the member is known or assumed to have.
    :param match: the last index that is known to be on its disk.
    :param match_hint: the lowest index in its rejections since the last tick. Rejections come in bursts, and
        only a lower index is new information.
    :param round: the latest read round in which it confirmed the leader.
    """

    member: bytes
    heard_at: float
    next: int
    received: int
    match: int = 0
    match_hint: int = 0
    round: int = 0


class Leader:
    """The state of a leader for the duration of one term."""

    def __init__(self, node: RaftState) -> None:
        self._node = node
        self._raft_log = node.raft_log
        self.followers: dict[bytes, Progress] = {}
        """The progress of all peers: reachable ones first, and among those the most up to date first."""
        self._own = self._new_progress(node.member)
        self._voters: list[Progress] = []
        self._is_heartbeat_due = True  # announces the new leader to all peers at once
        self._successor: Progress | None = None
        self._transfer_deadline = 0.0
        self._round = 0
        self._read_requests: list[tuple[int, Progress, int]] = []
        """The pending requests for a read index, as (round, requester, request id).

        A request is answered once a quorum has confirmed, in that round or a later one, that this server
        leads.
        """
        self._has_new_reads = False
        """Whether a read index request arrived in this reactor turn."""
        self._trimmable = 0
        """The index up to which the log may be trimmed without dropping an entry that a follower needs.

        It is sent to the followers, so that they keep the later entries too.
        """
        self._adopt_membership()
        self.sort_followers()
        # Entries of earlier terms are committed only together with an entry of this term.
        self._first_of_term = self._append(EntryKind.NOOP, b"")

    def _new_progress(self, member: bytes) -> Progress:
        last = self._raft_log.last
        return Progress(member, self._node.now, last + 1, last, match_hint=last)

    def _adopt_membership(self) -> None:
        """Adopt the latest membership in the log."""
        membership, known = self._node.membership, self.followers
        self.followers = {
            peer.id: known.get(peer.id) or self._new_progress(peer.id)
            for peer in membership.members
            if peer.id != self._node.member
        }
        progress = {**self.followers, self._node.member: self._own}
        self._voters = [progress[voter.id] for voter in membership.voters]
        self._renew_holds()

    # Proposals

    def propose(self, kind: EntryKind, body: bytes) -> tuple[int, int] | None:
        """Append an entry, and return its index and term.

        Return None instead during a leadership transfer, or if the uncommitted entries exceed
        ``UNCOMMITTED_BYTES_MAX``.
        """
        raft_log = self._raft_log
        if self._successor is not None or raft_log.bytes_after(self._node.commit) > UNCOMMITTED_BYTES_MAX:
            return None
        return self._append(kind, body), raft_log.term

    def _append(self, kind: EntryKind, body: bytes) -> int:
        index = self._raft_log.last + 1
        self._node.append_record(pack_record(index, self._raft_log.term, bytes((kind,)) + body))
        return index

    def change_membership(self, membership: Membership) -> bool:
        """Append a membership change, and return whether it was accepted.

        A change adds or removes at most one voter, so every old quorum overlaps every new quorum. A quorum of
        the new voters must be reachable. Otherwise nothing could be committed any more, not even a change
        back.
        """
        node = self._node
        reachable = sum(self._is_reachable(voter.id) for voter in membership.voters)
        if (
            self._successor is not None
            or node.commit < self._first_of_term
            or not node.is_membership_committed
            or not is_safe_change(node.membership, membership)
            or reachable <= len(membership.voters) // 2
        ):
            return False
        self._append(EntryKind.MEMBERSHIP, membership.encode())
        self._adopt_membership()
        return True

    def _is_reachable(self, member: bytes) -> bool:
        if member == self._node.member:
            return True
        follower = self.followers.get(member)
        return (
            follower is not None
            and follower.match > 0
            and self._node.now < follower.heard_at + REACHABLE_SECONDS
        )

    def transfer_leadership(self, excluded: frozenset[bytes]) -> bool:
        """Start a leadership transfer to the most up-to-date reachable voter, and return whether one is under way."""
        others = [peer for peer in self._voters if peer is not self._own and peer.member not in excluded]
        eligible = [peer for peer in others if self._is_reachable(peer.member)]
        if self._successor is None and eligible:
            self._successor = max(eligible, key=lambda peer: peer.match)
            self._transfer_deadline = self._node.now + TRANSFER_TIMEOUT_SECONDS
            self._node.events["transfers_begun"] += 1
        return self._successor is not None

    # Time

    def quorum_heard_at(self) -> float:
        """Return when a quorum last replied."""
        return _reached_by_quorum([peer.heard_at for peer in self._voters])

    def tick(self) -> None:
        """Schedule heartbeats, abandon an overdue leadership transfer, and update how far the log may be trimmed."""
        self._is_heartbeat_due = True
        if self._node.now > self._transfer_deadline:
            self._successor = None
        for follower in self.followers.values():
            follower.match_hint = self._raft_log.last
        self.sort_followers()
        self._renew_holds()

    def sort_followers(self) -> None:
        """Sort the followers so that those likely to acknowledge new entries soonest come first."""
        node = self._node
        order = sorted(
            self.followers.values(),
            key=lambda peer: (
                peer.member in node.disconnected,
                node.now > peer.heard_at + REACHABLE_SECONDS,
                -peer.match,
            ),
        )
        self.followers = {peer.member: peer for peer in order}

    def _renew_holds(self) -> None:
        """Keep the entries that followers lack from being trimmed off the log.

        A follower that has not replied yet may need every entry.
        """
        node, raft_log = self._node, self._raft_log
        for follower in self.followers.values():
            if follower.next >= raft_log.first:  # otherwise its snapshot requests renew its hold
                node.holds.hold(follower.member, follower.match, follower.heard_at)
        self._trimmable = node.holds.limit(raft_log.last, node.now)

    def turn_ended(self) -> None:
        """Send new entries to the followers at the end of a reactor turn.

        Only as many followers as a quorum needs get them at once. The other followers get them in one batch
        at the next tick, which saves a quarter of the CPU time of a single post. If the preferred followers
        are dead, the others then complete the quorum.
        """
        node, last = self._node, self._raft_log.last
        self._answer_read_requests()
        missing = len(self._voters) // 2
        for follower in self.followers.values():
            if self._is_heartbeat_due or (missing > 0 and follower.next <= last):
                self._send_entries(follower)
            missing -= follower in self._voters
        if self._is_heartbeat_due or self._own.next <= last:
            self._own.next = last + 1
            node.send_after_sync(node.member, AppendAccepted(node.term, last))
        if self._is_heartbeat_due:
            self._continue_leadership_transfer()
        self._is_heartbeat_due = False

    def _continue_leadership_transfer(self) -> None:
        """Tell the successor, if there is one, to start an election once it has the whole log."""
        successor = self._successor
        if successor is not None and successor.match == self._raft_log.last:
            self._node.send_to_peer(successor.member, TimeoutNow(self._node.term))

    # Followers

    def _send_entries(self, follower: Progress) -> None:
        node, raft_log = self._node, self._raft_log
        prev_index = follower.next - 1
        if prev_index < raft_log.first - 1:
            self._ask_to_fetch_snapshot(follower)
            return
        records = self._take_records(follower)
        if records or self._is_heartbeat_due:
            prev_term = raft_log.term_of(prev_index)
            message = AppendEntries(
                node.term, prev_index, prev_term, node.commit, follower.match, self._trimmable, records
            )
            node.send_to_peer(follower.member, message)

    def _ask_to_fetch_snapshot(self, follower: Progress) -> None:
        """Tell a follower that the entries that it lacks are no longer in the log."""
        trimmed = self._raft_log.first - 1
        message = LogTrimmed(self._node.term, trimmed, self._raft_log.term_of(trimmed))
        self._node.send_to_peer(follower.member, message)

    def _take_records(self, follower: Progress) -> list[bytes]:
        """Return the follower's next records, as many as flow control allows, and advance its ``next``."""
        raft_log = self._raft_log
        records: list[bytes] = []
        room = min(
            MESSAGE_BYTES,
            WINDOW_BYTES - raft_log.bytes_after(follower.received) + raft_log.bytes_after(follower.next - 1),
        )
        while follower.next <= raft_log.last and room > 0:
            records.append(raft_log.record(follower.next))
            room -= len(records[-1])
            follower.next += 1
        return records

    def handle_ack(self, sender: bytes, match: int) -> None:
        """Record that a member has synced all entries up to ``match``, and advance the commit index."""
        node, raft_log = self._node, self._raft_log
        follower = self._own if sender == node.member else self.followers.get(sender)
        if follower is None:
            return
        follower.heard_at = node.now
        follower.match = max(follower.match, match)
        follower.received = max(follower.received, match)
        follower.next = max(follower.next, match + 1)
        reached = min(self._own.match, _reached_by_quorum([peer.match for peer in self._voters]))
        # An entry of an earlier term can be overwritten even on a quorum, so it commits only with a new one.
        if reached > node.commit and raft_log.term_of(reached) == node.term:
            node.advance_commit(reached)
            if node.is_membership_committed and not node.membership.is_voter(node.member):
                self.transfer_leadership(frozenset())
        if follower is not self._own and raft_log.bytes_after(follower.next - 1) > MESSAGE_BYTES // 2:
            self._send_entries(follower)  # it is catching up, and shouldn't wait for the next tick

    def handle_rejection(self, sender: bytes, match_hint: int) -> None:
        """Resend from an earlier index, because a follower lacks the preceding entry or has a different one."""
        follower = self.followers.get(sender)
        if follower is None or match_hint >= follower.match_hint:
            return
        follower.match_hint = match_hint
        follower.heard_at = self._node.now
        follower.received = max(follower.match, min(follower.next - 1, match_hint))
        follower.next = follower.received + 1
        self._send_entries(follower)

    # Linearizable reads

    def handle_read_request(self, sender: bytes, request_id: int) -> None:
        """Queue a member's request for the read index, and start a new round of leadership confirmation."""
        follower = self._own if sender == self._node.member else self.followers.get(sender)
        if follower is not None:
            self._round += 1
            self._own.round = self._round
            self._read_requests.append((self._round, follower, request_id))
            self._has_new_reads = True

    def handle_confirmation(self, sender: bytes, read_round: int) -> None:
        """Record a follower's confirmation that this server still leads, which linearizable reads wait for."""
        follower = self.followers.get(sender)
        if follower is not None:
            follower.round = max(follower.round, read_round)

    def _answer_read_requests(self) -> None:
        """Answer the read index requests for which a quorum has confirmed the leadership.

        The confirmation proves that no other leader had committed anything before the request was made.
        """
        node, requests, self._read_requests = self._node, self._read_requests, []
        for request in requests:
            read_round, follower, request_id = request
            # A request confirms the leader only for itself, not for other requests: it may have been delayed.
            confirmations = sum(peer is follower or peer.round >= read_round for peer in self._voters)
            if confirmations <= len(self._voters) // 2 or node.commit < self._first_of_term:
                self._read_requests.append(request)
                continue
            if follower is not self._own and follower.next <= node.commit:
                self._send_entries(follower)  # its read can't wait for the next tick
            node.send(follower.member, ReadIndexReply(node.term, request_id, node.commit))
        if self._read_requests and (self._has_new_reads or self._is_heartbeat_due):
            for follower in self._voters:
                if follower is not self._own:
                    node.send_to_peer(follower.member, LeaderCheck(node.term, self._round))
        self._has_new_reads = False


def _reached_by_quorum[Number: (int, float)](values: list[Number]) -> Number:
    """Given one value per voter, return the largest number that a majority of the values equal or exceed."""
    return sorted(values, reverse=True)[len(values) // 2]
