"""Leader election in Raft: timeouts, pre-votes, granting and counting votes, and stepping down."""

from collections import Counter
from typing import TYPE_CHECKING, Final

from bulletin.core.log.membership import BOOTSTRAP_TERM, Membership
from bulletin.core.log.messages import PreVoteGranted, PreVoteRequest, Send, VoteGranted, VoteRequest
from bulletin.core.raft.leader import Leader
from bulletin.core.raft.state import RaftState
from bulletin.core.raft.write_ahead_log import WriteAheadLog

if TYPE_CHECKING:
    from random import Random

LEADER_MISSING_SECONDS: Final = 0.5
"""A server grants a pre-vote only if it has not heard from the leader for longer than this."""

ELECTION_TIMEOUT_SECONDS: Final = 0.6
"""Minimum election timeout: a server that hears from no leader for this long starts a pre-vote."""

ELECTION_JITTER_SECONDS: Final = 0.5
"""The maximum jitter added to the election timeout to prevent split votes.

A server's jitter is either random or set by its position in the list of voters.
"""

LEADER_HOLD: Final = b""
"""The key under which a follower records in :class:`Holds` which log entries the leader still keeps.

The other keys are peer ids. The follower does not trim these entries, since it may become the next leader.
"""


class Elector(RaftState):
    """The part of :class:`~bulletin.core.raft.node.Node` that decides which server leads.

    :param rng: randomizes the election timeout.
    """

    def __init__(
        self,
        member: bytes,
        raft_log: WriteAheadLog,
        membership: Membership,
        applied: int,
        rng: Random,
        now: float,
        send_to_peer: Send,
        retain_seconds: float,
        events: Counter[str] | None,
    ) -> None:
        super().__init__(member, raft_log, membership, applied, now, send_to_peer, retain_seconds, events)
        self.leader: bytes | None = None
        self.leading: Leader | None = None
        """The leader's state, or None unless this server is the leader."""
        self.holds.hold(LEADER_HOLD, 0, self.now)
        self._rng: Final = rng
        self._heard_at = self.now
        """When this server last heard from the leader, or from the candidate that it voted for."""
        self._pre_vote_started_at = float("-inf")
        self._election_timeout = 0.0
        self._pre_votes: set[bytes] = set()
        self._votes: set[bytes] = set()
        self._pre_vote_requests: dict[bytes, tuple[float, PreVoteRequest]] = {}
        """Pre-vote requests that can't be granted yet, by sender, each with its arrival time."""
        self._term_leader: bytes | None = None
        """The peer known to lead the current term, or None.

        An election timeout clears :attr:`leader`, but not this attribute.
        """
        self._is_failover_due = False

    @property
    def is_leader(self) -> bool:
        return self.leading is not None

    def _is_log_intact(self) -> bool:
        """Return whether the disk has every entry that this server ever acknowledged, and no fsync is running."""
        return not (self.has_lost_entries or self.raft_log.is_syncing)

    def _can_lead(self) -> bool:
        """Return whether this server may stand for election: it is a voter with an intact, usable log.

        A server that is being demoted to a non-voter counts as a voter until the demotion is committed. It
        may be the only server with that log entry, and so the only one that can win.
        """
        while len(self._memberships) > 1 and self._memberships[1][0] <= self.commit:
            del self._memberships[0]
        is_voter = any(membership.is_voter(self.member) for _, membership in self._memberships)
        return is_voter and self._is_log_intact()

    def _reset_election_timeout(self, *, by_rank: bool) -> None:
        """Choose a new election timeout.

        :param by_rank: derive the jitter from this server's position among the voters, instead of at random.
            Use it only for the first attempt to elect a leader: servers whose timers tick together would
            otherwise split the vote again in every later attempt.
        """
        fraction = self._rng.random()
        if by_rank:
            ranking = [voter for voter in self.voters if voter != self.leader]
            fraction = fraction / 10 + (
                ranking.index(self.member) / len(ranking) if self.member in ranking else 1
            )
        minimum = ELECTION_TIMEOUT_SECONDS if self.term > BOOTSTRAP_TERM else 0
        self._election_timeout = minimum + ELECTION_JITTER_SECONDS * fraction

    def _handle_election_timeout(self) -> None:
        self.leader = None
        if self._can_lead():
            self._start_pre_vote()

    # Pre-votes

    def _start_pre_vote(self) -> None:
        """Ask the voters whether they would vote for this server, before starting a real election.

        This pre-vote keeps a server that is merely cut off from the leader from forcing an election.
        """
        raft_log = self.raft_log
        self.events["pre_campaigns"] += 1
        self.leader, self._pre_vote_started_at, self._is_failover_due = None, self.now, False
        self._pre_votes.clear()
        self._reset_election_timeout(by_rank=False)
        for voter in self.voters:
            if voter != self.member:
                self.send_to_peer(
                    voter, PreVoteRequest(self.term, raft_log.last, raft_log.term_of(raft_log.last))
                )
        self._on_pre_vote(self.member)

    def _on_pre_vote_request(self, sender: bytes, request: PreVoteRequest) -> None:
        # The request is kept for a moment: this server may be about to finish an fsync, or to notice that the
        # leader is dead.
        self._pre_vote_requests[sender] = self.now, request
        self._grant_pre_votes()

    def _grant_pre_votes(self) -> None:
        is_new = self.leader is None and self.term == BOOTSTRAP_TERM  # a new cluster has no leader yet
        has_timed_out = is_new or self.now > self._heard_at + LEADER_MISSING_SECONDS
        misses_leader = has_timed_out or self._term_leader in self.disconnected
        if self.is_leader or not misses_leader or not self._is_log_intact():
            return
        requests, self._pre_vote_requests = self._pre_vote_requests, {}
        for sender, (_, request) in requests.items():
            last, last_term = request.last_index, request.last_term
            # The candidate's log decides who is a voter: this server may not know yet that it was promoted.
            if not self._is_up_to_date(last, last_term):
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
            self.send_to_peer(sender, PreVoteGranted(self.term))

    def _is_tied_with(self, last: int, last_term: int) -> bool:
        """Return whether this server is collecting pre-votes too, and its log ends where a rival's does.

        ``last`` and ``last_term`` are the index and term of the rival candidate's last entry.
        """
        raft_log = self.raft_log
        is_equal = (last, last_term) == (raft_log.last, raft_log.term_of(raft_log.last))
        return is_equal and self.member in self._pre_votes

    def _is_up_to_date(self, last: int, last_term: int) -> bool:
        """Return whether a candidate's log is at least as up to date as this server's."""
        raft_log = self.raft_log
        return (last_term, last) >= (raft_log.term_of(raft_log.last), raft_log.last)

    def _on_pre_vote(self, sender: bytes) -> None:
        """Count a granted pre-vote, and start the election once there is a quorum."""
        self._pre_votes.add(sender)
        # The last messages of a dead leader may be read after its connection has closed.
        is_leaderless = self.leader is None or self.leader in self.disconnected
        if is_leaderless and self._is_quorum(self._pre_votes):
            self._start_election()

    def _is_quorum(self, members: set[bytes]) -> bool:
        voters = self.voters
        return len(members.intersection(voters)) > len(voters) // 2

    # Votes

    def _start_election(self) -> None:
        raft_log = self.raft_log
        self.events["campaigns"] += 1
        # A quorum finds this log up to date, so a snapshot that it still awaits is of a forked history.
        self.snapshot_source = None
        self._enter_term(self.term + 1, vote=self.member)
        for voter in self.voters:
            if voter != self.member:
                self.send_after_sync(
                    voter, VoteRequest(self.term, raft_log.last, raft_log.term_of(raft_log.last))
                )
        self.send_after_sync(self.member, VoteGranted(self.term))

    def _on_vote_request(self, sender: bytes, request: VoteRequest) -> None:
        """Grant the vote if it is still free in this term and the candidate's log is up to date."""
        raft_log = self.raft_log
        can_vote = raft_log.vote in {b"", sender} and self.leader is None
        if (
            can_vote
            and not self.has_lost_entries
            and self._is_up_to_date(request.last_index, request.last_term)
        ):
            self._heard_at = self.now
            raft_log.save_vote(self.term, sender)
            self.send_after_sync(sender, VoteGranted(self.term))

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

    def _on_timeout_now(self, sender: bytes) -> None:
        """Start an election at once, because the leader is transferring leadership to this server."""
        if sender == self.leader and self._can_lead():
            self.events["transfers_taken"] += 1
            self._start_election()

    # Following a leader

    def _enter_term(self, term: int, vote: bytes = b"") -> None:
        self._become_follower(None)
        self._synced_match = 0
        self._pre_votes, self._votes, self._pre_vote_requests = set(), set(), {}
        self._term_leader, self._is_failover_due = None, False
        self.raft_log.save_vote(term, vote)

    def _become_follower(self, leader: bytes | None) -> None:
        if self.leading is not None:
            self._heard_at = self.now
            self.holds.clear()
            self.holds.hold(LEADER_HOLD, 0, self.now)
        self.leader, self.leading = leader, None
        self._reset_election_timeout(by_rank=leader is not None)
