"""Which servers take part, and which of them vote.

The leader adds new servers, and removes silent ones that have no vote.  Votes change only if an administrator asks for it, one at a time,
and only if the servers that answer stay a majority.  Any server takes an administrator's question, and the leader answers it.
"""

import shlex
from collections.abc import Callable, Iterable
from enum import StrEnum
from math import inf
from typing import TYPE_CHECKING, Annotated, Final

import attrs

from bulletin.core import invocation
from bulletin.core.board.validation import Text
from bulletin.core.clocks import SECONDS_MAX, Instant
from bulletin.core.limits import CLOCK_MAX, ENDPOINT_BYTES_MAX, KIB, MEMBERS_MAX, NAME_BYTES_MAX
from bulletin.core.log.interface import Log
from bulletin.core.log.membership import ID_BYTES, Roster, Seat
from bulletin.core.server.peers import Peers
from bulletin.core.value import value
from bulletin.core.wire.fields import FLAG, Field, Integer, Octets, OneOf, Protocol, Real, rows
from bulletin.core.wire.reference import SILENCE, ListedServer

BYTES_MAX: Final = 64 * KIB

_MEMBER: Final = Field("membro", Octets(ID_BYTES, ID_BYTES))


@value
class ListServers:
    """Asks who the servers are."""


@value
class SetVote:
    """Asks to give a server a vote, or to take it away.  Repeat this until the outcome is :attr:`Outcome.DONE`."""

    member: Annotated[bytes, _MEMBER]
    votes: Annotated[bool, Field("vota", FLAG)]


@value
class ServerRow:
    """A server as the leader sees it.

    :param endpoint: its endpoint in the roster.
    :param behind: entries of the log that it lacks.
    :param silent: seconds since it last answered the leader.
    """

    member: Annotated[bytes, _MEMBER]
    name: Annotated[str, Field("name", Text(NAME_BYTES_MAX))]
    endpoint: Annotated[str, Field("endereco", Text(ENDPOINT_BYTES_MAX), "")]
    votes: Annotated[bool, Field("vota", FLAG)]
    leads: Annotated[bool, Field("lidera", FLAG)]
    behind: Annotated[int, Field("atraso", Integer(0, CLOCK_MAX))]
    silent: Annotated[float, Field("calado", Real(0.0, SECONDS_MAX))]


@value
class Servers:
    """All servers, voters first."""

    rows: Annotated[tuple[ServerRow, ...], rows("servidores", ServerRow, MEMBERS_MAX)]


class Outcome(StrEnum):
    """The result of a :class:`SetVote`."""

    DONE = "done"
    WAIT = "wait"
    """The change is under way: ask again."""
    BEHIND = "behind"
    """The server gets no vote before it has the log: ask again later."""
    SILENT = "silent"
    """The server doesn't answer, so it gets no vote."""
    MAJORITY = "majority"
    """After the change, the servers that answer would not be a majority."""
    NO_VOTES = "no votes"
    """The log is in etcd, so no server votes."""
    UNKNOWN = "unknown"
    """There is no such server."""
    NO_LEADER = "no leader"
    """The board has no leader: ask again, or start more servers."""


@value
class VoteSet:
    """The answer to a :class:`SetVote`; without a leader, to any question."""

    outcome: Annotated[Outcome, Field("resultado", OneOf(Outcome))]


Question = ListServers | SetVote
Answer = Servers | VoteSet

QUESTIONS: Final = Protocol[Question]({"list": ListServers, "vote": SetVote}, bytes_max=BYTES_MAX)
ANSWERS: Final = Protocol[Answer]({"list": Servers, "vote": VoteSet}, bytes_max=BYTES_MAX)


if TYPE_CHECKING:
    from random import Random

ANSWERS_SECONDS: Final = 2.0
"""A server counts as silent if it does not answer the leader for this long, …"""

COPIES_SECONDS: Final = 10.0
"""… or for this long if it copies the tables, since it does not answer while it installs them."""

LATE_SECONDS: Final = 0.5
"""A server's last answer may arrive up to this many seconds after its death."""

GONE_SECONDS: Final = 60.0
"""A server without a vote is dropped after this many seconds of silence, if the reference doesn't hear it either."""

BEHIND_MAX: Final = 1000
"""A server that lacks no more entries than this can get a vote: it catches up within a moment."""

QUESTION_SECONDS: Final = 5.0
"""How long to wait for the leader's answer."""

QUESTIONS_MAX: Final = 64


class Membership:
    """Changes the roster while this server leads, and answers administrators."""

    def __init__(self, log: Log, member: bytes, cluster: Peers, rng: "Random") -> None:
        self._log: Final = log
        self._member: Final = member
        self._cluster: Final = cluster
        self._rng: Final = rng
        self._listed: dict[bytes, ListedServer] = {}
        self._listed_at = float("-inf")
        self._change: tuple[bytes, bool] | None = None
        """What an administrator asks for: a server, and whether it is to vote."""
        self._asked_first = self._repeated = float("-inf")
        self._waiting: dict[int, tuple[float, Callable[[bytes | None], object]]] = {}
        """Questions that the leader was asked, each with its deadline."""

    def hear(self, listed: Iterable[ListedServer], now: Instant) -> None:
        """The reference lists servers of this board, also those that want to join."""
        self._listed = {one.member: one for one in listed if one.alive and one.member and one.endpoint}
        self._listed_at = now.monotonic

    def tick(self, now: Instant) -> None:
        """Bring the roster up to date if this server leads, and give up questions that are overdue."""
        self.give_up(now.monotonic)
        if not self._log.leads:
            return
        wanted = self._wanted(now)
        if wanted is not self._log.roster:
            self._log.seat(wanted)

    def give_up(self, due: float = inf) -> None:
        """Give up the questions to the leader whose deadline is ``due`` or earlier."""
        for number in [number for number, (until, _) in self._waiting.items() if until <= due]:
            self._waiting.pop(number)[1](None)

    def _wanted(self, now: Instant) -> Roster:
        before = roster = self._log.roster
        alive = self._listed if now.monotonic - self._listed_at < SILENCE else {}
        heard = {follower.member: follower.heard for follower in self._log.followers()}
        for seat in before.others:
            silence = now.monotonic - heard.get(seat.member, now.monotonic)
            if silence >= GONE_SECONDS and seat.member not in alive:
                roster = roster.without(seat.member)
        for member, server in alive.items():
            known, seat = before.find(member), Seat(member, server.name, server.endpoint, server.rank)
            if known is not None:
                seat = attrs.evolve(seat, rank=known.rank)
            is_possible = len(roster.members) < MEMBERS_MAX if known is None else known.name == seat.name
            if seat != known and is_possible and seat.plausible():
                roster = roster.with_server(seat, votes=before.votes(member))
        return roster

    # Administrators' questions

    def ask(self, question: Question, done: Callable[[Answer], object], now: Instant) -> None:
        """Have a question answered by the leader, if there is one."""
        if self._log.leads or self._log.leader is None:
            done(self._answer(question, now))
        else:

            def answered(answer: bytes | None) -> None:
                done(VoteSet(Outcome.NO_LEADER) if answer is None else ANSWERS.decode(answer))

            self.pass_on("asked", QUESTIONS.encode(question), answered, now)

    def pass_on(self, kind: str, body: bytes, done: Callable[[bytes | None], object], now: Instant) -> None:
        """Ask the leader something.  ``done`` gets the answer, or None if there is none."""
        if self._log.leader is None or len(self._waiting) >= QUESTIONS_MAX:
            done(None)
            return
        number = self._rng.getrandbits(62)
        self._waiting[number] = now.monotonic + QUESTION_SECONDS, done
        self._cluster.tell(self._log.leader, kind, number, body)

    def asked(self, sender: bytes, number: int, question: bytes, now: Instant) -> None:
        """Another server passes on a question."""
        answer = self._answer(QUESTIONS.decode(question), now)
        self._cluster.tell(sender, "told", number, ANSWERS.encode(answer))

    def told(self, number: int, answer: bytes) -> None:
        _, done = self._waiting.pop(number, (0.0, None))
        if done is not None:
            done(answer)

    def _answer(self, question: Question, now: Instant) -> Answer:
        if not self._log.leads:
            return VoteSet(Outcome.NO_LEADER)
        if isinstance(question, ListServers):
            return self._servers(now)
        return VoteSet(self._set_vote(question.member, votes=question.votes, now=now))

    def _servers(self, now: Instant) -> Servers:
        followers = {follower.member: follower for follower in self._log.followers()}
        roster = self._log.roster
        rows = []
        for seat in roster.members:
            follower = followers.get(seat.member)
            rows.append(
                ServerRow(
                    seat.member,
                    seat.name,
                    seat.endpoint,
                    roster.votes(seat.member),
                    leads=follower is None,
                    behind=0 if follower is None else follower.behind,
                    silent=0.0 if follower is None else max(0.0, now.monotonic - follower.heard),
                )
            )
        return Servers(tuple(rows))

    def _waits_for(self, member: bytes, *, votes: bool, now: Instant) -> float:
        """For how many seconds an administrator has been asking for this change.

        Only servers that have answered since then count as alive.  One that died a moment before could cost the board its majority.
        """
        change = member, votes
        if change != self._change or now.monotonic - self._repeated >= ANSWERS_SECONDS:
            self._change, self._asked_first = change, now.monotonic
        self._repeated = now.monotonic
        return now.monotonic - self._asked_first

    def _set_vote(self, member: bytes, *, votes: bool, now: Instant) -> Outcome:
        """Give a server a vote, or take it.  The administrator asks again until it is done."""
        roster = self._log.roster
        seat = roster.find(member)
        if not roster.voters:
            return Outcome.NO_VOTES
        if seat is None and votes:
            return Outcome.UNKNOWN
        if seat is None or roster.votes(member) is votes:  # a server outside the roster has no vote to take
            return Outcome.DONE if self._log.settled else Outcome.WAIT
        waits = self._waits_for(member, votes=votes, now=now)
        followers = {follower.member: follower for follower in self._log.followers()}
        since = now.monotonic - waits + LATE_SECONDS
        there = {one.member for one in followers.values() if one.has_data and one.heard > since}
        if votes:
            follower = followers.get(member)
            if follower is None:
                return Outcome.WAIT  # it is this server, which has lost its vote and hands over
            patience = ANSWERS_SECONDS if follower.has_data else COPIES_SECONDS
            if min(waits, now.monotonic - follower.heard) >= patience:
                return Outcome.SILENT
            if member not in there or follower.behind > BEHIND_MAX:
                return Outcome.BEHIND if follower.heard > since else Outcome.WAIT
        wanted = roster.with_server(seat, votes=votes)
        if sum(wanted.votes(one) for one in there | {self._member}) <= len(wanted.voters) // 2:
            return Outcome.WAIT if waits < ANSWERS_SECONDS else Outcome.MAJORITY
        self._log.seat(wanted)
        return Outcome.WAIT


def changes(before: Roster, after: Roster) -> list[str]:
    """Tell the operator how a roster differs from the one before, in a sentence for each change."""
    sentences = []
    for seat in after.members:
        if not after.voters:
            if before.find(seat.member) is None:
                sentences.append(f"Server {seat.name} is there.")
        elif before.find(seat.member) is None and not after.votes(seat.member):
            had_vote = any(voter.name == seat.name for voter in after.voters)  # before it lost its disk
            verb = "replace" if had_vote else "add"
            sentences.append(
                f"Server {seat.name} has joined the board, without a vote. To give it one, run:"
                f" {invocation.command(invocation.ADMIN, verb, shlex.quote(seat.name))}"
            )
        elif after.votes(seat.member) is not before.votes(seat.member):
            sentences.append(
                f"Server {seat.name} has {'a vote' if after.votes(seat.member) else 'no vote any more'}."
            )
    if before.voters and not after.voters:
        return sentences  # the log is in etcd now, which has not listed the servers yet
    names = {seat.name for seat in after.members}  # one that replaced a lost one has its name
    gone = [seat.name for seat in before.members if seat.name not in names]
    return sentences + [
        f"Server {name} has left the board. If it comes back, it joins again." for name in gone
    ]
