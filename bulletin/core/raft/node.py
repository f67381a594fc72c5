"""One server's part in the replicated log, after "Consensus: Bridging Theory and Practice" (Ongaro, 2014).

A server goes on while its disk syncs.  Only its votes and acknowledgements wait for the sync, even those that it gives itself.  To other
servers, a slow disk looks like a slow network, which Raft's proof allows.

Handlers of events only note the work to do.  :meth:`Node.turn_ended` does it, once for all events of a turn.
"""

from collections import Counter
from collections.abc import Callable, Iterator
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from bulletin.core.limits import LOG_BUDGET_BYTES, RETAIN_SECONDS
from bulletin.core.log.holds import Holds
from bulletin.core.log.interface import Entry, EntryKind, Follower, Status
from bulletin.core.log.membership import FOUNDING_TERM, Roster
from bulletin.core.raft import journal as journals
from bulletin.core.raft.journal import Journal
from bulletin.core.raft.leader import Leader

if TYPE_CHECKING:
    from random import Random

TICK_SECONDS: Final = 0.25
"""Seconds between two calls of :meth:`Node.tick`, and between two heartbeats of an idle leader."""

MISSING_SECONDS: Final = 0.5
"""A server supports a candidate only if it has not heard the leader for longer than this."""

ELECTION_SECONDS: Final = 0.6
"""A server that hears no leader for this long stands for election, …"""

SPREAD_SECONDS: Final = 0.5
"""… or up to this much later: first by rank, then by chance.  Otherwise, all could vote for themselves."""

SILENT_SECONDS: Final = 2.0
"""A leader steps down if a majority is silent for longer."""

STALL_SECONDS: Final = 1.0
"""A disk that has not answered for longer is stalled, and its server steps down as the leader.  An SD card syncs in up to 0.2 s."""

_LEADER_HOLD: Final = b""
"""The key of a follower's hold for all that the leader keeps, since the follower may be the next leader."""

Tell = Callable[..., object]
"""Sends a message, which may get lost.  Takes the receiver's id, then the message's kind, term and fields."""


class Diverged(Exception):
    """Two logs differ where they must be the same."""


class Node:
    """The log of a server that has data.

    :param member: this server's id.
    :param roster: of the board, when entry ``applied`` was applied.
    :param applied: the last entry that was applied.
    :param clock: monotonic seconds.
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
        tell: Tell,
        retain_seconds: float = RETAIN_SECONDS,
        events: Counter[str] | None = None,
    ) -> None:
        self.member: Final = member
        self.journal: Final = journal
        self.tell: Final = tell
        self.now = clock()
        self.leader: bytes | None = None
        self.leading: Leader | None = None
        """The leader's side, while this server leads."""
        self.commit = applied
        """The last entry that is known to be committed, and on this server's disk."""
        self.source: bytes | None = None
        """The leader, if its log begins after the end of this one: this server has to copy the tables."""
        self.snapshot_index = 0
        self.holds: Final = Holds(retain_seconds)
        self.holds.hold(_LEADER_HOLD, 0, self.now)
        self.events: Final[Counter[str]] = Counter() if events is None else events
        self._rng: Final = rng
        self._clock: Final = clock
        self._rosters: list[tuple[int, Roster]] = [(applied, roster)]
        """The committed roster and all later ones, each after the index of its entry."""
        self._disk_heard = self._heard = self.now
        """When the disk last answered, and when the leader, or a candidate with this server's vote, was last heard."""
        self._syncs = 0
        self._canvassed = float("-inf")
        self._patience = 0.0
        self._supporters: set[bytes] = set()
        self._votes: set[bytes] = set()
        self._pre_vote_requests: dict[bytes, tuple[float, int, int]] = {}
        """Requests that can't be granted yet, by sender: the arrival time, the sender's last index, and its term."""
        self.disconnected: set[bytes] = set()
        """Peers to which this server's connection has closed."""
        self._term_leader: bytes | None = None
        """The peer that leads the present term.  Unlike :attr:`leader`, it is not forgotten after a timeout."""
        self._is_failover_due = False
        self._taken = applied
        self._stored = 0
        """The last entry on this disk up to which this log is known to be the same as the leader's."""
        self._committed = applied
        """The last entry that the leader calls committed."""
        self._waiting: list[Callable[[int], object]] = []
        self._asked: list[Callable[[int], object]] = []
        self._question = 0
        self._asked_leader: bytes | None = None
        for index in range(applied + 1, journal.last + 1):
            self._note_roster(index, journal.data(index))
        self._wait_anew(by_rank=True)

    # The interface for the server

    @property
    def leads(self) -> bool:
        """Whether this server is the leader."""
        return self.leading is not None

    @property
    def term(self) -> int:
        """The present term."""
        return self.journal.term

    @property
    def roster(self) -> Roster:
        """The latest roster in the log.  It takes effect when it is appended, not when it is committed."""
        return self._rosters[-1][1]

    @property
    def proven(self) -> bool:
        """Whether the leader has committed something in its term."""
        return self.leader is not None and self.journal.term_of(self.commit) == self.term

    @property
    def has_lost(self) -> bool:
        """Whether this disk lacks entries that this server had acknowledged, as after the restoration of an old copy."""
        return self.journal.has_lost

    @property
    def is_stalled(self) -> bool:
        """Whether the disk has not answered for :data:`STALL_SECONDS`."""
        return self.now - self._disk_heard > STALL_SECONDS

    @property
    def settled(self) -> bool:
        """Whether the latest roster is committed."""
        return self._rosters[-1][0] <= self.commit

    @property
    def voters(self) -> list[bytes]:
        """The servers that vote, those of the highest rank first."""
        voters = sorted(self.roster.voters, key=lambda voter: (-voter.rank, voter.member))
        return [voter.member for voter in voters]

    def propose(self, kind: EntryKind, body: bytes) -> tuple[int, int] | None:
        """Append an entry: see :class:`Log`, also for the methods below."""
        return None if self.leading is None else self.leading.propose(kind, body)

    def take(self) -> Iterator[Entry]:
        """Committed entries, each once."""
        while self._taken < self.commit:
            self._taken = index = self._taken + 1
            data, term = self.journal.data(index), self.journal.term_of(index)
            yield Entry(index, term, EntryKind(data[0]), data[1:], (index, term))

    def barrier(self, done: Callable[[int], object]) -> None:
        """Call ``done`` with an index: a server that has applied that entry has everything that was acknowledged before this call."""
        self._waiting.append(done)

    def seat(self, roster: Roster) -> bool:
        """Replace the roster.  False: that change is not allowed, or not possible now."""
        return self.leading is not None and self.leading.seat(roster)

    def hand_over(self, unfit: frozenset[bytes] = frozenset()) -> bool:
        """Give the lead to a server that is not among ``unfit``.  False: no server can take it."""
        return self.leading is not None and self.leading.hand_over(unfit)

    def trim(self, index: int, erased: int = 0, budget: int = LOG_BUDGET_BYTES) -> None:
        """Forget entries up to this one that no other server needs, or that exceed the budget."""
        journal, first = self.journal, self.journal.first
        unneeded = max(self.holds.limit(index, self.now), journal.oldest_within(budget))
        journal.trim(min(index, unneeded), erased)
        self.events["log_trimmed"] += journal.first > first

    def followers(self) -> list[Follower]:
        """All other servers, if this one leads."""
        if self.leading is None:
            return []
        last = self.journal.last
        followers = self.leading.followers.values()
        return [Follower(each.member, last - each.match, each.heard, each.match > 0) for each in followers]

    def status(self) -> Status:
        """The state of the log, for metrics."""
        journal, files = self.journal, self.journal.files
        size = journal.bytes_after(journal.first - 1)
        synced = max(self._stored, self.commit)
        return Status(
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
        """Handle a timer tick."""
        self.now = now = self._clock()
        journal = self.journal
        if not journal.syncs or journal.synced != self._syncs:
            self._syncs, self._disk_heard = journal.synced, now
        if self._asked:  # the question or its answer may be lost
            self._ask()
        requests = self._pre_vote_requests.items()
        self._pre_vote_requests = {sender: one for sender, one in requests if now < one[0] + TICK_SECONDS}
        if self.leading is not None:
            if self.is_stalled or now > SILENT_SECONDS + self.leading.followed_at():
                self.events["stepped_down_by_disk" if self.is_stalled else "stepped_down_by_quorum"] += 1
                self._follow(None)
            else:
                self.leading.tick()
        elif now > max(self._heard, self._canvassed) + self._patience:
            self._time_out()
        elif self._term_leader in self.disconnected and now <= self._heard + MISSING_SECONDS:
            self._is_failover_due = (
                True  # the dead leader's last entries may have arrived during the first pre-vote
            )

    def _time_out(self) -> None:
        self.leader = None
        if self._is_fit():
            self._canvass()

    def link_changed(self, peer: bytes, is_up: bool) -> None:
        """Start a pre-vote at once if the connection to the leader closes, as it does when that process dies.

        This is only a hint.  The pre-vote fails unless a quorum has lost the leader, so one flapping link deposes nobody.
        """
        self.now = self._clock()
        if is_up:
            self.disconnected.discard(peer)
        else:
            self.disconnected.add(peer)
        if peer == self._term_leader:
            self._is_failover_due = not is_up
            if is_up:  # a later flap of another follower's link must not complete this pre-vote
                self._supporters.clear()
        if self.leading is not None:
            self.leading.sort_followers()

    def received(self, sender: bytes, kind: str, term: int, *fields: Any) -> None:
        """Handle a message of another server, or of this one to itself.

        :raises Diverged: the message proves that two logs differ where they must be the same.
        """
        self.now = self._clock()
        if term > self.term:
            self._enter_term(term)
        if term == self.term and kind != "outdated":
            getattr(self, f"_on_{kind}")(sender, *fields)
        elif term < self.term and sender != self.member:
            self.tell(sender, "outdated", self.term)

    def turn_ended(self) -> None:
        """Send the messages that the events of this turn require, and sync the disk if any of them waits for it."""
        if self._pre_vote_requests:
            self._grant_pre_votes()
        if self._is_failover_due and self._is_fit():
            self._canvass()
        if self._waiting and not self._asked and self.leader is not None:
            self._asked, self._waiting = self._waiting, []
            # An answer for earlier reads must not match.  Retries keep the number, since the answer may be under way.
            self._question = self._rng.getrandbits(62)
            self._ask()
        elif self._asked and self.leader != self._asked_leader:
            self._ask()
        if self.leading is not None:
            self.leading.turn_ended()
        self.journal.sync()

    def say(self, receiver: bytes, kind: str, term: int, *fields: Any) -> None:
        """Send a message, also to this server itself."""
        send = self.received if receiver == self.member else self.tell
        send(receiver, kind, term, *fields)

    def vouch(self, receiver: bytes, kind: str, *fields: Any) -> None:
        """Send a message once everything that was written before is on the disk."""
        self.journal.when_synced(partial(self.say, receiver, kind, self.term, *fields))

    # Elections

    def _is_whole(self) -> bool:
        """Whether this server's disk has everything that this server ever acknowledged, and no sync is running."""
        return not (self.has_lost or self.journal.syncs)

    def _is_fit(self) -> bool:
        """Whether this server may lead.

        A server that is about to lose its vote may still be needed as the leader: perhaps only its log has the entry that takes the vote.
        """
        while len(self._rosters) > 1 and self._rosters[1][0] <= self.commit:
            del self._rosters[0]
        votes = any(roster.votes(self.member) for _, roster in self._rosters)
        return votes and self._is_whole() and self.source is None

    def _wait_anew(self, *, by_rank: bool) -> None:
        """Choose the election timeout.

        Ranks order only the first attempt.  Servers whose timers tick together would otherwise collide again in each later one.
        """
        place = self._rng.random()
        if by_rank:
            ranking = [voter for voter in self.voters if voter != self.leader]
            place = place / 10 + (ranking.index(self.member) / len(ranking) if self.member in ranking else 1)
        least = ELECTION_SECONDS if self.term > FOUNDING_TERM else 0
        self._patience = least + SPREAD_SECONDS * place

    def _canvass(self) -> None:
        """Ask for support before an election (Raft's PreVote).  So a server that merely can't hear the leader causes no election."""
        journal = self.journal
        self.events["pre_campaigns"] += 1
        self.leader, self._canvassed, self._is_failover_due = None, self.now, False
        self._supporters.clear()
        self._wait_anew(by_rank=False)
        for voter in self.voters:
            if voter != self.member:
                self.tell(voter, "canvass", self.term, journal.last, journal.term_of(journal.last))
        self._on_support(self.member)

    def _on_canvass(self, sender: bytes, last: int, last_term: int) -> None:
        # The request is kept for a moment: this server may be about to finish a sync, or to notice that the leader is dead.
        self._pre_vote_requests[sender] = self.now, last, last_term
        self._grant_pre_votes()

    def _grant_pre_votes(self) -> None:
        is_new = self.leader is None and self.term == FOUNDING_TERM  # nobody leads a new board yet
        has_timed_out = is_new or self.now > self._heard + MISSING_SECONDS
        misses_leader = has_timed_out or self._term_leader in self.disconnected
        if self.leads or not misses_leader or not self._is_whole():
            return
        requests, self._pre_vote_requests = self._pre_vote_requests, {}
        for sender, (_, last, last_term) in requests.items():
            # The candidate's log says who votes: this server may not know yet that it has a vote.
            if not self._lacks_nothing(last, last_term):
                continue
            ranking = [*self.voters, sender]  # this log may lack the entry that made the candidate a voter
            if self.member not in ranking[: ranking.index(sender)]:
                # If both ask at the same time, the one of lower rank drops the support that it has, its own included.  It may still get
                # enough from others, and its next attempt is not delayed: the candidate may be one that can't win.
                self._supporters.clear()
            elif not has_timed_out and self._is_tied_with(last, last_term):
                continue  # all followers notice a closed connection together, and would split the vote
            self._is_failover_due = False
            self.tell(sender, "support", self.term)

    def _is_tied_with(self, last: int, last_term: int) -> bool:
        """Whether this server is in a pre-vote itself, with the same log as another candidate."""
        journal = self.journal
        is_equal = (last, last_term) == (journal.last, journal.term_of(journal.last))
        return is_equal and self.member in self._supporters

    def _lacks_nothing(self, last: int, last_term: int) -> bool:
        journal = self.journal
        return (last_term, last) >= (journal.term_of(journal.last), journal.last)

    def _on_support(self, sender: bytes) -> None:
        self._supporters.add(sender)
        # The last messages of a dead leader may be read after its connection has closed.
        is_leaderless = self.leader is None or self.leader in self.disconnected
        if is_leaderless and self._is_majority(self._supporters):
            self._stand()

    def _is_majority(self, members: set[bytes]) -> bool:
        voters = self.voters
        return len(members.intersection(voters)) > len(voters) // 2

    def _stand(self) -> None:
        journal = self.journal
        self.events["campaigns"] += 1
        self._enter_term(self.term + 1, vote=self.member)
        for voter in self.voters:
            if voter != self.member:
                self.vouch(voter, "candidate", journal.last, journal.term_of(journal.last))
        self.vouch(self.member, "vote")

    def _on_candidate(self, sender: bytes, last: int, last_term: int) -> None:
        journal = self.journal
        has_vote = journal.vote in {b"", sender} and self.leader is None
        if has_vote and not self.has_lost and self._lacks_nothing(last, last_term):
            self._heard = self.now
            journal.save_vote(self.term, sender)
            self.vouch(sender, "vote")

    def _on_vote(self, sender: bytes) -> None:
        self._heard = self.now
        self._votes.add(sender)
        # Without its own vote, the others' votes are from before its restart, and it may have led this term already.
        stands = self.member in self._votes
        if stands and self.leader is None and self._is_majority(self._votes):
            self.leader = self.member
            self._votes = set()  # a late vote must not elect it again after it has stepped down
            self.holds.clear()
            self.leading = Leader(self)

    def _on_lead(self, sender: bytes) -> None:
        """The leader asks this server to take over."""
        if sender == self.leader and self._is_fit():
            self.events["transfers_taken"] += 1
            self._stand()

    def _enter_term(self, term: int, vote: bytes = b"") -> None:
        self._follow(None)
        self._stored = 0
        self._supporters, self._votes, self._pre_vote_requests = set(), set(), {}
        self._term_leader, self._is_failover_due = None, False
        self.journal.save_vote(term, vote)

    def _follow(self, leader: bytes | None) -> None:
        if self.leading is not None:
            self._heard = self.now
            self.holds.clear()
            self.holds.hold(_LEADER_HOLD, 0, self.now)
        self.leader, self.leading = leader, None
        self._wait_anew(by_rank=leader is not None)

    # Entries

    def _hear(self, leader: bytes) -> None:
        if self.leads:
            raise Diverged(f"two servers lead in term {self.term}")
        if self.leader != leader:
            self._follow(leader)
        self._heard, self._term_leader = self.now, leader

    def _on_append(
        self,
        sender: bytes,
        before: int,
        term_before: int,
        commit: int,
        acknowledged: int,
        unneeded: int,
        records: list[bytes],
    ) -> None:
        journal = self.journal
        self._hear(sender)
        self.holds.hold(_LEADER_HOLD, unneeded, self.now)
        if self.has_lost:
            return
        if journal.last < acknowledged:
            journal.mark_lost()
            return
        known = journal.first - 1 - before
        if known > 0:  # the tables have them
            records = records[known:]
            before, term_before = journal.first - 1, journal.term_of(journal.first - 1)
        if before > journal.last or journal.term_of(before) != term_before:
            if before <= acknowledged:  # an old copy may be long enough, with entries of an earlier leader
                journal.mark_lost()
            self.events["append_rejected"] += 1
            agreed = journal.last
            if before <= journal.last:
                agreed = journal.first_of(journal.term_of(before)) - 1
            self.tell(sender, "refused", self.term, max(agreed, self.commit))
            return
        self.source = None
        for record in records:
            index, term = journals.check(record)
            if index > journal.last or journal.term_of(index) != term:
                if index <= self.commit:
                    raise Diverged(f"the leader contradicts the committed entry {index}")
                self.events["truncations"] += index <= journal.last
                self.add(record)
        match = before + len(records)
        self.vouch(self.member, "appended", match)
        self.vouch(sender, "appended", match)
        self.learn(commit)

    def add(self, record: bytes) -> None:
        """Append an entry.  It replaces all entries from its index on."""
        index, _ = journals.check(record)
        while self._rosters[-1][0] >= index:
            self._rosters.pop()
        self.journal.append(record)
        self._note_roster(index, journals.data_in(record))

    def _note_roster(self, index: int, data: bytes) -> None:
        if data[0] == EntryKind.ROSTER:
            self._rosters.append((index, Roster.decode(data[1:])))

    def _on_appended(self, sender: bytes, match: int) -> None:
        if sender == self.member:
            self._stored = max(self._stored, match)
        if self.leading is not None:
            self.leading.appended(sender, match)
        else:
            self.learn(0)

    def learn(self, committed: int) -> None:
        """Advance the commit index, but only to entries that are on this disk: the tables must never be ahead of the log."""
        self._committed = max(self._committed, committed)
        self.commit = max(self.commit, min(self._committed, self._stored))

    def _on_refused(self, sender: bytes, agreed: int) -> None:
        if self.leading is not None:
            self.leading.refused(sender, agreed)

    def _on_far(self, sender: bytes, before: int, term_before: int) -> None:
        """The leader's log begins after the entry ``before``, and the leader believes that this server lacks that entry."""
        journal = self.journal
        self._hear(sender)
        if self.has_lost:
            return
        if before < journal.first or (before <= journal.last and journal.term_of(before) == term_before):
            # A snapshot would discard the later entries, and a commit may depend on them.
            self.source = None
            self.vouch(sender, "appended", before)
        else:
            self.source, self.snapshot_index = sender, before
            self.tell(sender, "refused", self.term, self.commit)  # counts for the leader's quorum check

    # Linearizable reads

    def _ask(self) -> None:
        """Ask the leader up to which entry this server must apply the log before it answers the reads that wait."""
        self._asked_leader = self.leader
        if self.leader is not None:
            self.say(self.leader, "question", self.term, self._question)

    def _on_question(self, sender: bytes, number: int) -> None:
        if self.leading is not None:
            self.leading.asked(sender, number)

    def _on_confirm(self, sender: bytes, number: int) -> None:
        if sender == self.leader:
            self.tell(sender, "confirmed", self.term, number)

    def _on_confirmed(self, sender: bytes, number: int) -> None:
        if self.leading is not None:
            self.leading.confirmed(sender, number)

    def _on_answer(self, sender: bytes, number: int, commit: int) -> None:
        del sender
        if number == self._question and self._asked:
            asked, self._asked = self._asked, []
            self.learn(commit)
            for done in asked:
                done(commit)
