"""A Raft node: the log interface for the server, the follower's side of replication, and linearizable reads.

A server keeps working while its disk syncs. Only its votes and acknowledgements wait for the fsync, including
those that it sends to itself. To its peers, a slow disk looks like a slow network, which Raft's proof allows.

Event handlers only record pending work. :meth:`Node.turn_ended` does that work once per turn of the reactor.
"""

from collections import Counter
from collections.abc import Callable, Iterator
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from bulletin.core.limits import LOG_BUDGET_BYTES, RETAIN_SECONDS
from bulletin.core.log.holds import Holds
from bulletin.core.log.interface import Entry, EntryKind, FollowerStatus, LogStatus
from bulletin.core.log.membership import FOUNDING_TERM, Roster
from bulletin.core.raft import journal as journals
from bulletin.core.raft.journal import Journal
from bulletin.core.raft.leader import Leader

if TYPE_CHECKING:
    from random import Random

TICK_SECONDS: Final = 0.25
"""Interval between calls of :meth:`Node.tick`, and between the heartbeats of an idle leader."""

LEADER_MISSING_SECONDS: Final = 0.5
"""A server grants a pre-vote only if it has not heard from the leader for longer than this."""

ELECTION_TIMEOUT_SECONDS: Final = 0.6
"""Minimum election timeout: a server that hears from no leader for this long starts a pre-vote."""

ELECTION_JITTER_SECONDS: Final = 0.5
"""Maximum addition to the election timeout, which prevents split votes. Rank or chance decides how much."""

QUORUM_TIMEOUT_SECONDS: Final = 2.0
"""A leader steps down if it has not heard from a quorum for longer than this."""

DISK_STALL_SECONDS: Final = 1.0
"""A leader steps down if an fsync takes longer than this. An SD card needs up to 0.2 s."""

LEADER_HOLD: Final = b""
"""Key of the hold by which a follower keeps every entry that the leader keeps, since it may lead next."""

Send = Callable[..., object]
"""Sends a message, which may be lost. The arguments are the receiver's id, the kind, the term and the fields."""


class Diverged(Exception):
    """Two logs differ at an index where Raft guarantees that they match."""


class Node:
    """The Raft implementation of :class:`~bulletin.core.log.interface.Log`, which documents its methods.

    :param member: this server's id.
    :param roster: the membership as of entry ``applied``.
    :param applied: the index of the last applied entry.
    :param clock: returns monotonic seconds.
    :param retain_seconds: how long the log keeps the entries that an absent peer lacks.
    :param events: counts elections and other events, by name.
    """

    def __init__(
        self,
        member: bytes,
        journal: Journal,
        roster: Roster,
        applied: int,
        rng: "Random",
        clock: Callable[[], float],
        tell: Send,
        retain_seconds: float = RETAIN_SECONDS,
        events: Counter[str] | None = None,
    ) -> None:
        self.member: Final = member
        self.journal: Final = journal
        self.tell: Final = tell
        self.now = clock()
        self.leader: bytes | None = None
        self.leading: Leader | None = None
        """The leader's state, or None unless this server is the leader."""
        self.commit = applied
        """Index of the last entry that is known to be committed and is on this server's disk."""
        self.source: bytes | None = None
        """The leader's id if this server needs a snapshot from it, because the leader has trimmed the next entry."""
        self.snapshot_index = 0
        self.holds: Final = Holds(retain_seconds)
        self.holds.hold(LEADER_HOLD, 0, self.now)
        self.events: Final[Counter[str]] = Counter() if events is None else events
        self._rng: Final = rng
        self._clock: Final = clock
        self._memberships: list[tuple[int, Roster]] = [(applied, roster)]
        """The committed membership and all later ones, as (index of the entry, membership)."""
        self._disk_heard_at = self.now
        """When the disk was last seen idle or finishing an fsync."""
        self._heard_at = self.now
        """When this server last heard from the leader, or from the candidate that it voted for."""
        self._sync_count = 0
        self._pre_vote_started_at = float("-inf")
        self._patience = 0.0
        self._pre_votes: set[bytes] = set()
        self._votes: set[bytes] = set()
        self._pre_vote_requests: dict[bytes, tuple[float, int, int]] = {}
        """Pre-vote requests that can't be granted yet, by sender, as (arrival time, last index, last term)."""
        self.disconnected: set[bytes] = set()
        """Peers to which this server's connection has closed."""
        self._term_leader: bytes | None = None
        """The peer that leads the current term. Unlike :attr:`leader`, it is not cleared by a timeout."""
        self._is_failover_due = False
        self._drained = applied
        self._stored = 0
        """Index of the last entry on this disk up to which the log is known to match the leader's."""
        self._leader_commit = applied
        """The highest commit index that a leader has announced."""
        self._barriers: list[Callable[[int], object]] = []
        self._barriers_in_flight: list[Callable[[int], object]] = []
        self._question = 0
        self._read_sent_to: bytes | None = None
        for index in range(applied + 1, journal.last + 1):
            self._note_roster(index, journal.data(index))
        self._reset_election_timeout(by_rank=True)

    # The interface for the server

    @property
    def leads(self) -> bool:
        return self.leading is not None

    @property
    def term(self) -> int:
        return self.journal.term

    @property
    def roster(self) -> Roster:
        """The latest membership in the log. It takes effect when it is appended, not when it is committed."""
        return self._memberships[-1][1]

    @property
    def proven(self) -> bool:
        """Whether the leader has committed an entry in the current term."""
        return self.leader is not None and self.journal.term_of(self.commit) == self.term

    @property
    def has_lost(self) -> bool:
        """Whether the disk lacks entries that this server has acknowledged, as after restoring an old backup."""
        return self.journal.has_lost

    @property
    def is_stalled(self) -> bool:
        """Whether an fsync has been running for longer than :data:`DISK_STALL_SECONDS`."""
        return self.now - self._disk_heard_at > DISK_STALL_SECONDS

    @property
    def settled(self) -> bool:
        """Whether the latest membership is committed."""
        return self._memberships[-1][0] <= self.commit

    @property
    def voters(self) -> list[bytes]:
        """The ids of the voters, highest rank first."""
        voters = sorted(self.roster.voters, key=lambda voter: (-voter.rank, voter.member))
        return [voter.member for voter in voters]

    def propose(self, kind: EntryKind, body: bytes) -> tuple[int, int] | None:
        return None if self.leading is None else self.leading.propose(kind, body)

    def take(self) -> Iterator[Entry]:
        while self._drained < self.commit:
            self._drained = index = self._drained + 1
            data, term = self.journal.data(index), self.journal.term_of(index)
            yield Entry(index, term, EntryKind(data[0]), data[1:], (index, term))

    def barrier(self, done: Callable[[int], object]) -> None:
        self._barriers.append(done)

    def seat(self, roster: Roster) -> bool:
        return self.leading is not None and self.leading.seat(roster)

    def hand_over(self, unfit: frozenset[bytes] = frozenset()) -> bool:
        return self.leading is not None and self.leading.hand_over(unfit)

    def trim(self, index: int, erased: int = 0, budget: int = LOG_BUDGET_BYTES) -> None:
        journal, first = self.journal, self.journal.first
        trimmable = max(self.holds.limit(index, self.now), journal.oldest_within(budget))
        journal.trim(min(index, trimmable), erased)
        self.events["log_trimmed"] += journal.first > first

    def followers(self) -> list[FollowerStatus]:
        if self.leading is None:
            return []
        last = self.journal.last
        followers = self.leading.followers.values()
        return [
            FollowerStatus(peer.member, last - peer.match, peer.heard_at, peer.match > 0)
            for peer in followers
        ]

    def status(self) -> LogStatus:
        journal, files = self.journal, self.journal.files
        size = journal.bytes_after(journal.first - 1)
        synced = max(self._stored, self.commit)
        return LogStatus(
            journal.first,
            journal.last,
            synced,
            self.commit,
            size,
            self.is_stalled,
            files.syncs,
            files.seconds,
        )

    # Events

    def tick(self) -> None:
        """Check the disk, retry a pending read index request, and send heartbeats or start a pre-vote."""
        self.now = now = self._clock()
        journal = self.journal
        if not journal.syncs or journal.synced != self._sync_count:
            self._sync_count, self._disk_heard_at = journal.synced, now
        if self._barriers_in_flight:  # the request or its reply may have been lost
            self._ask()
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
        elif now > max(self._heard_at, self._pre_vote_started_at) + self._patience:
            self._handle_election_timeout()
        elif self._term_leader in self.disconnected and now <= self._heard_at + LEADER_MISSING_SECONDS:
            # The dead leader's last entries may have arrived during the first pre-vote.
            self._is_failover_due = True

    def _handle_election_timeout(self) -> None:
        self.leader = None
        if self._can_lead():
            self._start_pre_vote()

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

    def received(self, sender: bytes, kind: str, term: int, *fields: Any) -> None:
        """Handle a message from a peer, or from this server to itself.

        :raises Diverged: the message proves that two logs differ where they must match.
        """
        self.now = self._clock()
        if term > self.term:
            self._enter_term(term)
        if term == self.term and kind != "outdated":
            getattr(self, f"_on_{kind}")(sender, *fields)
        elif term < self.term and sender != self.member:
            self.tell(sender, "outdated", self.term)

    def turn_ended(self) -> None:
        """Send the messages that this turn's events require, and start an fsync if any of them waits for one."""
        if self._pre_vote_requests:
            self._grant_pre_votes()
        if self._is_failover_due and self._can_lead():
            self._start_pre_vote()
        if self._barriers and not self._barriers_in_flight and self.leader is not None:
            self._barriers_in_flight, self._barriers = self._barriers, []
            # A new id keeps a reply for earlier reads from matching. Retries reuse the id, since the reply
            # may still be in flight.
            self._question = self._rng.getrandbits(62)
            self._ask()
        elif self._barriers_in_flight and self.leader != self._read_sent_to:
            self._ask()
        if self.leading is not None:
            self.leading.turn_ended()
        self.journal.sync()

    def say(self, receiver: bytes, kind: str, term: int, *fields: Any) -> None:
        """Send a message to a peer, or deliver it directly if the receiver is this server."""
        send = self.received if receiver == self.member else self.tell
        send(receiver, kind, term, *fields)

    def vouch(self, receiver: bytes, kind: str, *fields: Any) -> None:
        """Send a message once everything written so far is synced to disk."""
        self.journal.when_synced(partial(self.say, receiver, kind, self.term, *fields))

    # Elections

    def _is_log_intact(self) -> bool:
        """Return whether the disk has every entry that this server ever acknowledged, and no fsync is running."""
        return not (self.has_lost or self.journal.syncs)

    def _can_lead(self) -> bool:
        """Return whether this server may stand for election.

        A voter whose demotion is not committed yet may still be needed as the leader: its log may be the only
        one with the entry that demotes it.
        """
        while len(self._memberships) > 1 and self._memberships[1][0] <= self.commit:
            del self._memberships[0]
        is_voter = any(roster.votes(self.member) for _, roster in self._memberships)
        return is_voter and self._is_log_intact() and self.source is None

    def _reset_election_timeout(self, *, by_rank: bool) -> None:
        """Choose a new election timeout.

        Ranks order only the first attempt. Otherwise, servers whose timers tick together would collide again
        in every later one.
        """
        fraction = self._rng.random()
        if by_rank:
            ranking = [voter for voter in self.voters if voter != self.leader]
            fraction = fraction / 10 + (
                ranking.index(self.member) / len(ranking) if self.member in ranking else 1
            )
        minimum = ELECTION_TIMEOUT_SECONDS if self.term > FOUNDING_TERM else 0
        self._patience = minimum + ELECTION_JITTER_SECONDS * fraction

    def _start_pre_vote(self) -> None:
        """Ask the voters for pre-votes, so that a server that merely can't hear the leader causes no election."""
        journal = self.journal
        self.events["pre_campaigns"] += 1
        self.leader, self._pre_vote_started_at, self._is_failover_due = None, self.now, False
        self._pre_votes.clear()
        self._reset_election_timeout(by_rank=False)
        for voter in self.voters:
            if voter != self.member:
                self.tell(voter, "canvass", self.term, journal.last, journal.term_of(journal.last))
        self._on_support(self.member)

    def _on_canvass(self, sender: bytes, last: int, last_term: int) -> None:
        # The request is kept for a moment: this server may be about to finish an fsync, or to notice that the
        # leader is dead.
        self._pre_vote_requests[sender] = self.now, last, last_term
        self._grant_pre_votes()

    def _grant_pre_votes(self) -> None:
        is_new = self.leader is None and self.term == FOUNDING_TERM  # a new cluster has no leader yet
        has_timed_out = is_new or self.now > self._heard_at + LEADER_MISSING_SECONDS
        misses_leader = has_timed_out or self._term_leader in self.disconnected
        if self.leads or not misses_leader or not self._is_log_intact():
            return
        requests, self._pre_vote_requests = self._pre_vote_requests, {}
        for sender, (_, last, last_term) in requests.items():
            # The candidate's log decides who is a voter: this server may not know yet that it was promoted.
            if not self._lacks_nothing(last, last_term):
                continue
            ranking = [*self.voters, sender]  # this log may lack the entry that made the candidate a voter
            if self.member not in ranking[: ranking.index(sender)]:
                # If both ask at once, the lower-ranked one drops its pre-votes, including its own. It may
                # still collect a quorum from others, and its next attempt is not delayed, because the other
                # candidate may be unable to win.
                self._pre_votes.clear()
            elif not has_timed_out and self._is_tied_with(last, last_term):
                continue  # all followers notice a closed connection together, and would split the vote
            self._is_failover_due = False
            self.tell(sender, "support", self.term)

    def _is_tied_with(self, last: int, last_term: int) -> bool:
        """Return whether this server is running a pre-vote itself, with the same log as the other candidate."""
        journal = self.journal
        is_equal = (last, last_term) == (journal.last, journal.term_of(journal.last))
        return is_equal and self.member in self._pre_votes

    def _lacks_nothing(self, last: int, last_term: int) -> bool:
        """Return whether a candidate's log is at least as up to date as this server's."""
        journal = self.journal
        return (last_term, last) >= (journal.term_of(journal.last), journal.last)

    def _on_support(self, sender: bytes) -> None:
        """Count a granted pre-vote, and start the election once there is a quorum."""
        self._pre_votes.add(sender)
        # The last messages of a dead leader may be read after its connection has closed.
        is_leaderless = self.leader is None or self.leader in self.disconnected
        if is_leaderless and self._is_quorum(self._pre_votes):
            self._start_election()

    def _is_quorum(self, members: set[bytes]) -> bool:
        voters = self.voters
        return len(members.intersection(voters)) > len(voters) // 2

    def _start_election(self) -> None:
        journal = self.journal
        self.events["campaigns"] += 1
        self._enter_term(self.term + 1, vote=self.member)
        for voter in self.voters:
            if voter != self.member:
                self.vouch(voter, "candidate", journal.last, journal.term_of(journal.last))
        self.vouch(self.member, "vote")

    def _on_candidate(self, sender: bytes, last: int, last_term: int) -> None:
        """Grant the vote if it is still free in this term and the candidate's log is up to date."""
        journal = self.journal
        can_vote = journal.vote in {b"", sender} and self.leader is None
        if can_vote and not self.has_lost and self._lacks_nothing(last, last_term):
            self._heard_at = self.now
            journal.save_vote(self.term, sender)
            self.vouch(sender, "vote")

    def _on_vote(self, sender: bytes) -> None:
        """Count a granted vote, and become the leader once there is a quorum."""
        self._heard_at = self.now
        self._votes.add(sender)
        # If its own vote is missing, the other votes predate its restart, and it may have led this term
        # already.
        is_candidate = self.member in self._votes
        if is_candidate and self.leader is None and self._is_quorum(self._votes):
            self.leader = self.member
            self._votes = set()  # a late vote must not elect it again after it has stepped down
            self.holds.clear()
            self.leading = Leader(self)

    def _on_lead(self, sender: bytes) -> None:
        """Start an election at once, because the leader is transferring leadership to this server."""
        if sender == self.leader and self._can_lead():
            self.events["transfers_taken"] += 1
            self._start_election()

    def _enter_term(self, term: int, vote: bytes = b"") -> None:
        self._become_follower(None)
        self._stored = 0
        self._pre_votes, self._votes, self._pre_vote_requests = set(), set(), {}
        self._term_leader, self._is_failover_due = None, False
        self.journal.save_vote(term, vote)

    def _become_follower(self, leader: bytes | None) -> None:
        if self.leading is not None:
            self._heard_at = self.now
            self.holds.clear()
            self.holds.hold(LEADER_HOLD, 0, self.now)
        self.leader, self.leading = leader, None
        self._reset_election_timeout(by_rank=leader is not None)

    # Replication: the follower's side

    def _recognize_leader(self, leader: bytes) -> None:
        if self.leads:
            raise Diverged(f"two servers lead in term {self.term}")
        if self.leader != leader:
            self._become_follower(leader)
        self._heard_at, self._term_leader = self.now, leader

    def _on_append(
        self,
        sender: bytes,
        prev_index: int,
        prev_term: int,
        commit: int,
        acknowledged: int,
        trimmable: int,
        records: list[bytes],
    ) -> None:
        """Append the leader's entries if they continue this log (Raft's AppendEntries).

        :param acknowledged: the last index that this server has acknowledged, according to the leader.
        :param trimmable: the last index that no follower needs any more.
        """
        journal = self.journal
        self._recognize_leader(sender)
        self.holds.hold(LEADER_HOLD, trimmable, self.now)
        if self.has_lost:
            return
        if journal.last < acknowledged:
            journal.mark_lost()
            return
        already_trimmed = journal.first - 1 - prev_index
        if already_trimmed > 0:  # these entries are in the tables already
            records = records[already_trimmed:]
            prev_index, prev_term = journal.first - 1, journal.term_of(journal.first - 1)
        if prev_index > journal.last or journal.term_of(prev_index) != prev_term:
            if prev_index <= acknowledged:  # a restored backup may be long enough, but from an earlier leader
                journal.mark_lost()
            self.events["append_rejected"] += 1
            match_hint = journal.last
            if prev_index <= journal.last:
                match_hint = journal.first_of(journal.term_of(prev_index)) - 1
            self.tell(sender, "refused", self.term, max(match_hint, self.commit))
            return
        self.source = None
        for record in records:
            index, term = journals.check(record)
            if index > journal.last or journal.term_of(index) != term:
                if index <= self.commit:
                    raise Diverged(f"the leader contradicts the committed entry {index}")
                self.events["truncations"] += index <= journal.last
                self.add(record)
        match = prev_index + len(records)
        self.vouch(self.member, "appended", match)
        self.vouch(sender, "appended", match)
        self.learn(commit)

    def add(self, record: bytes) -> None:
        """Append an entry, replacing all entries from its index on."""
        index, _ = journals.check(record)
        while self._memberships[-1][0] >= index:
            self._memberships.pop()
        self.journal.append(record)
        self._note_roster(index, journals.data_in(record))

    def _note_roster(self, index: int, data: bytes) -> None:
        if data[0] == EntryKind.ROSTER:
            self._memberships.append((index, Roster.decode(data[1:])))

    def _on_appended(self, sender: bytes, match: int) -> None:
        if sender == self.member:
            self._stored = max(self._stored, match)
        if self.leading is not None:
            self.leading.appended(sender, match)
        else:
            self.learn(0)

    def learn(self, committed: int) -> None:
        """Advance the commit index, but not past the synced entries: the tables must never be ahead of the log."""
        self._leader_commit = max(self._leader_commit, committed)
        self.commit = max(self.commit, min(self._leader_commit, self._stored))

    def _on_refused(self, sender: bytes, match_hint: int) -> None:
        if self.leading is not None:
            self.leading.handle_rejection(sender, match_hint)

    def _on_far(self, sender: bytes, prev_index: int, prev_term: int) -> None:
        """Ask for a snapshot, unless this log has entry ``prev_index``, up to which the leader has trimmed."""
        journal = self.journal
        self._recognize_leader(sender)
        if self.has_lost:
            return
        if prev_index < journal.first or (
            prev_index <= journal.last and journal.term_of(prev_index) == prev_term
        ):
            # A snapshot would discard the later entries, and a commit may depend on them.
            self.source = None
            self.vouch(sender, "appended", prev_index)
        else:
            self.source, self.snapshot_index = sender, prev_index
            self.tell(sender, "refused", self.term, self.commit)  # counts for the leader's quorum check

    # Linearizable reads

    def _ask(self) -> None:
        """Ask the leader for the read index: the entry to apply before the waiting reads are answered."""
        self._read_sent_to = self.leader
        if self.leader is not None:
            self.say(self.leader, "question", self.term, self._question)

    def _on_question(self, sender: bytes, request_id: int) -> None:
        if self.leading is not None:
            self.leading.asked(sender, request_id)

    def _on_confirm(self, sender: bytes, read_round: int) -> None:
        if sender == self.leader:
            self.tell(sender, "confirmed", self.term, read_round)

    def _on_confirmed(self, sender: bytes, read_round: int) -> None:
        if self.leading is not None:
            self.leading.handle_confirmation(sender, read_round)

    def _on_answer(self, sender: bytes, request_id: int, commit: int) -> None:
        del sender
        if request_id == self._question and self._barriers_in_flight:
            barriers, self._barriers_in_flight = self._barriers_in_flight, []
            self.learn(commit)
            for done in barriers:
                done(commit)
