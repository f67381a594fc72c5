"""The leader's side of Raft: it replicates its log, counts acknowledgements, and confirms its lead before linearizable reads."""

from typing import TYPE_CHECKING, Final, TypeVar

import attrs

from bulletin.core.limits import KIB, MIB
from bulletin.core.log.interface import EntryKind
from bulletin.core.log.membership import Roster, may_follow
from bulletin.core.raft.journal import pack

if TYPE_CHECKING:
    from bulletin.core.raft.node import Node

Number = TypeVar("Number", int, float)

MESSAGE_BYTES: Final = 128 * KIB
"""Bytes of entries in one message.  A link of 10 Mbit/s sends them in a tenth of a second, so they hardly delay the next heartbeat."""

WINDOW_BYTES: Final = 256 * KIB
"""Bytes of entries that a follower is sent before it acknowledges the first of them."""

UNCOMMITTED_BYTES: Final = 16 * MIB
"""If more bytes of entries are uncommitted, the leader takes no new ones."""

THERE_SECONDS: Final = 0.5
"""A follower that answered within this time counts as reachable."""

HAND_OVER_SECONDS: Final = 0.5
"""If the successor has not taken over after this long, the leader goes on."""


@attrs.define(eq=False)
class Follower:
    """What the leader knows of a server, itself included.

    :param heard: when it answered last.
    :param next: the next entry to send.
    :param received: the last entry that it is known or assumed to have.
    :param match: the last entry that is known to be on its disk.
    :param agreed: the lowest index in its refusals since the last tick.  Many may come at once, and only a lower index is news.
    :param round: the latest round of questions in which it confirmed the leader.
    """

    member: bytes
    heard: float
    next: int
    received: int
    match: int = 0
    agreed: int = 0
    round: int = 0


class Leader:
    """One term of a leader."""

    def __init__(self, node: "Node") -> None:
        self._node = node
        self._journal = node.journal
        self.followers: dict[bytes, Follower] = {}
        """All other servers: reachable ones first, and among them those with the most entries."""
        self._own = self._follower(node.member)
        self._voters: list[Follower] = []
        self._ticked = True  # so all others hear of this leader at once
        self._successor: Follower | None = None
        self._hand_over_until = 0.0
        self._round = 0
        self._questions: list[tuple[int, Follower, int]] = []
        """The round that shows whether this server still leads, the server that asks, and the question's number."""
        self._has_news = False
        """Whether a question came in this turn."""
        self._unneeded = 0
        """The last entry that no follower needs.  Followers keep the later ones, too."""
        self._configure()
        self.sort_followers()
        # Older entries are committed only together with one of this term.
        self._first_of_term = self._append(EntryKind.NOOP, b"")

    def _follower(self, member: bytes) -> Follower:
        last = self._journal.last
        return Follower(member, self._node.now, last + 1, last, agreed=last)

    def _configure(self) -> None:
        """Adopt the latest roster in the log."""
        roster, known = self._node.roster, self.followers
        self.followers = {
            seat.member: known.get(seat.member) or self._follower(seat.member)
            for seat in roster.members
            if seat.member != self._node.member
        }
        everybody = {**self.followers, self._node.member: self._own}
        self._voters = [everybody[seat.member] for seat in roster.voters]
        self._renew_holds()

    # Proposals

    def propose(self, kind: EntryKind, body: bytes) -> tuple[int, int] | None:
        """See :meth:`Node.propose`."""
        journal = self._journal
        if self._successor is not None or journal.bytes_after(self._node.commit) > UNCOMMITTED_BYTES:
            return None
        return self._append(kind, body), journal.term

    def _append(self, kind: EntryKind, body: bytes) -> int:
        index = self._journal.last + 1
        self._node.add(pack(index, self._journal.term, bytes((kind,)) + body))
        return index

    def seat(self, roster: Roster) -> bool:
        """See :meth:`Node.seat`.

        A change adds or removes at most one voter, so each majority before it shares a server with each majority after it.  Most of the
        new voters must be reachable: otherwise nothing could be committed any more, not even a change back.
        """
        node = self._node
        there = sum(self._is_there(seat.member) for seat in roster.voters)
        if (
            self._successor is not None
            or node.commit < self._first_of_term
            or not node.settled
            or not may_follow(node.roster, roster)
            or there <= len(roster.voters) // 2
        ):
            return False
        self._append(EntryKind.ROSTER, roster.encode())
        self._configure()
        return True

    def _is_there(self, member: bytes) -> bool:
        if member == self._node.member:
            return True
        follower = self.followers.get(member)
        return follower is not None and follower.match > 0 and self._node.now < follower.heard + THERE_SECONDS

    def hand_over(self, unfit: frozenset[bytes]) -> bool:
        """See :meth:`Node.hand_over`."""
        others = [each for each in self._voters if each is not self._own and each.member not in unfit]
        able = [each for each in others if self._is_there(each.member)]
        if self._successor is None and able:
            self._successor = max(able, key=lambda each: each.match)
            self._hand_over_until = self._node.now + HAND_OVER_SECONDS
            self._node.events["transfers_begun"] += 1
        return self._successor is not None

    # Time

    def followed_at(self) -> float:
        """When a majority last answered."""
        return _reached_by_majority([each.heard for each in self._voters])

    def tick(self) -> None:
        """Handle a timer tick."""
        self._ticked = True
        if self._node.now > self._hand_over_until:
            self._successor = None
        for follower in self.followers.values():
            follower.agreed = self._journal.last
        self.sort_followers()
        self._renew_holds()

    def sort_followers(self) -> None:
        """Put the followers first that are likely to acknowledge new entries soonest."""
        node = self._node
        order = sorted(
            self.followers.values(),
            key=lambda each: (
                each.member in node.disconnected,
                node.now > each.heard + THERE_SECONDS,
                -each.match,
            ),
        )
        self.followers = {each.member: each for each in order}

    def _renew_holds(self) -> None:
        """Hold the entries that followers lack.  A follower that has not answered yet may need all that are there."""
        node, journal = self._node, self._journal
        for follower in self.followers.values():
            if follower.next >= journal.first:  # else its requests for a snapshot renew its hold
                node.holds.hold(follower.member, follower.match, follower.heard)
        self._unneeded = node.holds.limit(journal.last, node.now)

    def turn_ended(self) -> None:
        """Send new entries.

        Only as many followers as a majority needs get them at once.  The others get them together at the next tick, which saves a quarter
        of a single post's processor time.  If the first followers are dead, the others make up the majority.
        """
        node, last = self._node, self._journal.last
        self._answer_questions()
        missing = len(self._voters) // 2
        for follower in self.followers.values():
            if self._ticked or (missing > 0 and follower.next <= last):
                self._send_entries(follower)
            missing -= follower in self._voters
        if self._ticked or self._own.next <= last:
            self._own.next = last + 1
            node.vouch(node.member, "appended", last)
        successor = self._successor
        if successor is not None and successor.match == last and self._ticked:
            node.tell(successor.member, "lead", node.term)
        self._ticked = False

    # Followers

    def _send_entries(self, follower: Follower) -> None:
        node, journal = self._node, self._journal
        before = follower.next - 1
        if before < journal.first - 1:
            node.tell(
                follower.member, "far", node.term, journal.first - 1, journal.term_of(journal.first - 1)
            )
            return
        records: list[bytes] = []
        room = min(
            MESSAGE_BYTES, WINDOW_BYTES - journal.bytes_after(follower.received) + journal.bytes_after(before)
        )
        while follower.next <= journal.last and room > 0:
            records.append(journal.record(follower.next))
            room -= len(records[-1])
            follower.next += 1
        if records or self._ticked:
            what = before, journal.term_of(before), node.commit, follower.match, self._unneeded, records
            node.tell(follower.member, "append", node.term, *what)

    def appended(self, sender: bytes, match: int) -> None:
        """A server has all entries up to ``match`` on its disk."""
        node, journal = self._node, self._journal
        follower = self._own if sender == node.member else self.followers.get(sender)
        if follower is None:
            return
        follower.heard = node.now
        follower.match = max(follower.match, match)
        follower.received = max(follower.received, match)
        follower.next = max(follower.next, match + 1)
        reached = min(self._own.match, _reached_by_majority([each.match for each in self._voters]))
        if reached > node.commit and journal.term_of(reached) == node.term:
            node.learn(reached)
            if node.settled and not node.roster.votes(node.member):
                self.hand_over(frozenset())
        if follower is not self._own and journal.bytes_after(follower.next - 1) > MESSAGE_BYTES // 2:
            self._send_entries(follower)  # it was away, and shouldn't wait for the ticks

    def refused(self, sender: bytes, agreed: int) -> None:
        """A follower refused entries: it lacks the one before them, or has a different one there."""
        follower = self.followers.get(sender)
        if follower is None or agreed >= follower.agreed:
            return
        follower.agreed = agreed
        follower.heard = self._node.now
        follower.received = max(follower.match, min(follower.next - 1, agreed))
        follower.next = follower.received + 1
        self._send_entries(follower)

    # Linearizable reads

    def asked(self, sender: bytes, number: int) -> None:
        """A server asks up to which entry it must apply the log before it answers a read that begins now."""
        follower = self._own if sender == self._node.member else self.followers.get(sender)
        if follower is not None:
            self._round += 1
            self._own.round = self._round
            self._questions.append((self._round, follower, number))
            self._has_news = True

    def confirmed(self, sender: bytes, number: int) -> None:
        """A follower confirms that it still follows this leader."""
        follower = self.followers.get(sender)
        if follower is not None:
            follower.round = max(follower.round, number)

    def _answer_questions(self) -> None:
        """Answer questions once a majority still follows: then no other leader had committed anything before they were asked."""
        node, questions, self._questions = self._node, self._questions, []
        for question in questions:
            asked_in, follower, number = question
            # The server that asks followed when it asked.  That proves nothing for others' questions, since messages may be late.
            following = sum(each is follower or each.round >= asked_in for each in self._voters)
            if following <= len(self._voters) // 2 or node.commit < self._first_of_term:
                self._questions.append(question)
                continue
            if follower is not self._own and follower.next <= node.commit:
                self._send_entries(follower)  # its read can't wait for the next tick
            node.say(follower.member, "answer", node.term, number, node.commit)
        if self._questions and (self._has_news or self._ticked):
            for follower in self._voters:
                if follower is not self._own:
                    node.tell(follower.member, "confirm", node.term, self._round)
        self._has_news = False


def _reached_by_majority(values: list[Number]) -> Number:
    """The largest value that a majority has reached, given each voter's value."""
    return sorted(values, reverse=True)[len(values) // 2]
