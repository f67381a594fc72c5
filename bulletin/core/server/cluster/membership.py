"""Manages the membership: which servers belong to the board, and which of them are voters.

The leader adds new servers as learners, and removes learners that stay unresponsive. Voters change at an
administrator's request, which any server forwards to the leader, or by the rule of
:mod:`bulletin.core.server.cluster.placement`. They change one at a time, and only if the responsive servers
remain a quorum. A change also waits until the new voters have the files.
"""

import shlex
from collections.abc import Callable, Iterable
from math import inf
from typing import TYPE_CHECKING, Final

import attrs

from bulletin.core.board.content.attachments import file_id_of
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import FILE
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.clocks import Instant
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.limits import MEMBERS_MAX
from bulletin.core.log.interface import FollowerStatus, Log
from bulletin.core.log.membership import Member, Membership
from bulletin.core.server.cluster.blob_census import Census
from bulletin.core.server.cluster.membership_messages import (
    ANSWERS,
    FILES_LISTED_MAX,
    LOCATION_BYTES_MAX,
    QUESTIONS,
    Answer,
    FileAtRisk,
    FinishUpgrade,
    ListServers,
    NumberReserved,
    Question,
    ReserveNumber,
    ServerList,
    ServerRow,
    VoterChangeOutcome,
    VoterChangeReply,
)
from bulletin.core.server.cluster.peers import Peers
from bulletin.core.server.cluster.placement import MachineLayout, next_recovery_vote, next_vote_change
from bulletin.core.wire.peers import AdminRequest, LeaderReply, MembershipRequest
from bulletin.core.wire.reference import HEARTBEAT_TIMEOUT_SECONDS, ListedServer

if TYPE_CHECKING:
    from random import Random

RESPONSE_TIMEOUT_SECONDS: Final = 2.0
"""A server counts as unresponsive if it doesn't answer the leader for this long."""

SNAPSHOT_RESPONSE_TIMEOUT_SECONDS: Final = 10.0
"""The time without an answer after which a server that has no data yet counts as unresponsive.

It is longer than ``RESPONSE_TIMEOUT_SECONDS``, because a server can't answer while it installs a snapshot.
"""

MESSAGE_DELAY_MAX_SECONDS: Final = 0.5
"""A server's last message may arrive this long after it has died."""

LEARNER_REMOVAL_SECONDS: Final = 60.0
"""A learner is removed if neither the leader nor the reference has heard from it for this long."""

PROMOTION_LAG_MAX_ENTRIES: Final = 1000
"""A learner can be promoted if it lacks at most this many entries, because it will catch up almost immediately."""

FORWARD_TIMEOUT_SECONDS: Final = 5.0
"""The timeout for the leader's answer to a forwarded request."""

FORWARDED_REQUESTS_MAX: Final = 1024
"""It leaves room for several batches of ``POST /requests`` on the control socket."""


class MembershipManager:
    """Updates the membership while this server leads, and answers administrators' requests about it."""

    def __init__(
        self, log: Log, board: StateMachine, member: bytes, peers: Peers, rng: Random, *, is_recovered: bool
    ) -> None:
        self._is_recovered: Final = is_recovered
        self._log: Final = log
        self._board: Final = board
        self.census: Final = Census()
        self._member: Final = member
        self._peers: Final = peers
        self._rng: Final = rng
        self._listed: dict[bytes, ListedServer] = {}
        self._listed_at = float("-inf")
        self._layout = MachineLayout()
        self._administered_at = -inf
        self.finish_requested_at = -inf
        """When an operator last asked this leader to finish an upgrade."""
        self._reservations: dict[tuple[int, bytes], int] = {}
        """The server numbers that this leader has proposed, by term and request id."""
        self._change: tuple[bytes, bool] | None = None
        """The change that is being requested: a member id, and whether it should become a voter."""
        self._first_requested_at = self._last_requested_at = float("-inf")
        self._plan: tuple[Membership, int] | None = None
        """The requested membership once only files delay it, and the last log index at that moment."""
        self._forwarded: dict[int, tuple[float, Callable[[bytes | None], object]]] = {}
        """The deadline and callback of each request that was forwarded to the leader, by its number."""

    def update_from_reference(self, listed: Iterable[ListedServer], now: Instant) -> None:
        """Record the servers that the reference lists, including those that want to join."""
        self._listed = {
            server.member: server for server in listed if server.alive and server.member and server.endpoint
        }
        self._listed_at = now.monotonic

    def tick(self, layout: MachineLayout, now: Instant) -> None:
        """Time out forwarded requests, and update the membership if this server is the leader."""
        self._layout = layout
        self.expire_forwarded(now.monotonic)
        if not self._log.is_leader:
            return
        desired = self._desired_membership(now)
        if desired is not self._log.membership:
            self._log.change_membership(desired)
        # An administrator's command may take several steps, and must not be interrupted between them.
        is_administered = now.monotonic - self._administered_at < RESPONSE_TIMEOUT_SECONDS
        if not is_administered and (change := self._next_placement(now)) is not None:
            self._set_vote(change[0].id, votes=change[1], pins=False, now=now, is_automatic=True)

    def _next_placement(self, now: Instant) -> tuple[Member, bool] | None:
        has_several_machines = len(self._layout.machines) > 1
        if not (has_several_machines or self._is_recovered):
            return None
        since = now.monotonic - RESPONSE_TIMEOUT_SECONDS
        followers = [follower for follower in self._log.followers() if follower.heard_at > since]
        if len(self._log.membership.voters) == 1:
            # Count only learners that have caught up. Otherwise the board would stay at two voters for as
            # long as the third server is copying the data.
            followers = [
                each for each in followers if each.has_data and each.behind <= PROMOTION_LAG_MAX_ENTRIES
            ]
        responsive = {follower.member for follower in followers}
        if not has_several_machines:
            return next_recovery_vote(self._log.membership, responsive)
        return next_vote_change(self._layout, self._log.membership, responsive | {self._member})

    def expire_forwarded(self, due: float = inf) -> None:
        """Give up on the requests forwarded to the leader whose deadline is at or before the time ``due``.

        Their callbacks receive None. By default, all forwarded requests are given up.
        """
        for number in [number for number, (deadline, _) in self._forwarded.items() if deadline <= due]:
            self._forwarded.pop(number)[1](None)

    def _desired_membership(self, now: Instant) -> Membership:
        before = membership = self._log.membership
        alive = self._listed if now.monotonic - self._listed_at < HEARTBEAT_TIMEOUT_SECONDS else {}
        heard = {follower.member: follower.heard_at for follower in self._log.followers()}
        for member in before.learners:
            silence = now.monotonic - heard.get(member.id, now.monotonic)
            if silence >= LEARNER_REMOVAL_SECONDS and member.id not in alive:
                membership = membership.without(member.id)
        for member_id, server in alive.items():
            known, member = (
                before.find(member_id),
                Member(member_id, server.name, server.endpoint, server.rank),
            )
            if known is not None:
                member = attrs.evolve(member, rank=known.rank)
            is_outdated = server.level is not None and server.level < self._board.level
            may_join = len(membership.members) < MEMBERS_MAX and not is_outdated
            is_possible = may_join if known is None else known.name == member.name
            if member != known and is_possible and member.is_valid():
                membership = membership.with_member(member, as_voter=before.is_voter(member_id))
        return membership

    # Administrators' requests

    def ask(self, question: Question, done: Callable[[Answer], object], now: Instant) -> None:
        """Answer an administrator's request, or forward it if another server is the leader."""
        if self._log.is_leader or self._log.leader is None:
            done(self._answer(question, now))
        else:

            def on_answer(answer: bytes | None) -> None:
                done(
                    VoterChangeReply(VoterChangeOutcome.NO_LEADER)
                    if answer is None
                    else ANSWERS.decode(answer)
                )

            self.forward_to_leader(MembershipRequest, QUESTIONS.encode(question), on_answer, now)

    def forward_to_leader(
        self,
        cls: type[MembershipRequest | AdminRequest],
        body: bytes,
        done: Callable[[bytes | None], object],
        now: Instant,
    ) -> None:
        """Forward a request to the leader. ``done`` receives the answer, or None if none arrives."""
        if self._log.leader is None or len(self._forwarded) >= FORWARDED_REQUESTS_MAX:
            done(None)
            return
        number = self._rng.getrandbits(62)
        self._forwarded[number] = now.monotonic + FORWARD_TIMEOUT_SECONDS, done
        self._peers.send(self._log.leader, cls(number, body))

    def on_forwarded_question(self, sender: bytes, number: int, question: bytes, now: Instant) -> None:
        """Answer a request that a peer has forwarded."""
        answer = self._answer(QUESTIONS.decode(question), now)
        self._peers.send(sender, LeaderReply(number, ANSWERS.encode(answer)))

    def on_leader_answer(self, number: int, answer: bytes) -> None:
        _, done = self._forwarded.pop(number, (0.0, None))
        if done is not None:
            done(answer)

    def _answer(self, question: Question, now: Instant) -> Answer:
        if not self._log.is_leader:
            return VoterChangeReply(VoterChangeOutcome.NO_LEADER)
        if isinstance(question, ListServers):
            return self._servers(now)
        if isinstance(question, ReserveNumber):
            return self._reserve_number(question)
        if isinstance(question, FinishUpgrade):
            self.finish_requested_at = now.monotonic
            is_done = self._board.level == NEWEST_LEVEL
            return VoterChangeReply(VoterChangeOutcome.DONE if is_done else VoterChangeOutcome.WAIT)
        self._administered_at = now.monotonic
        return VoterChangeReply(
            self._set_vote(question.member, votes=question.votes, pins=question.pins, now=now)
        )

    def _reserve_number(self, question: ReserveNumber) -> Answer:
        log, key = self._log, (self._log.term, question.request)
        if key not in self._reservations:
            number = max(log.membership.last_number, question.above) + 1
            if log.change_membership(attrs.evolve(log.membership, last_number=number)):
                self._reservations = dict([*self._reservations.items()][-FORWARDED_REQUESTS_MAX:]) | {
                    key: number
                }
        elif log.is_membership_committed:
            return NumberReserved(self._reservations[key])
        return VoterChangeReply(VoterChangeOutcome.WAIT)

    def _servers(self, now: Instant) -> ServerList:
        followers = {follower.member: follower for follower in self._log.followers()}
        membership = self._log.membership
        rows = []
        for member in membership.members:
            follower, report = followers.get(member.id), self.census.report_of(member.id)
            rows.append(
                ServerRow(
                    member.id,
                    member.name,
                    member.endpoint,
                    membership.is_voter(member.id),
                    leads=follower is None,
                    behind=0 if follower is None else follower.behind,
                    silent=0.0 if follower is None else self._silence_of(follower, now),
                    files_missing=-1 if report is None else report.incomplete,
                    files_location=b"" if report is None else report.location[:LOCATION_BYTES_MAX],
                )
            )
        at_risk = self._files_at_risk()
        is_settled = self._log.is_membership_committed and self._next_placement(now) is None
        names = {name for names in self._layout.machines for name in names if is_settled}
        pinned = names & self._layout.pinned.union(membership.pinned)
        return ServerList(
            tuple(rows),
            len(at_risk),
            tuple(at_risk[:FILES_LISTED_MAX]),
            tuple(sorted(names - pinned)),
            tuple(sorted(pinned)),
            self.census.foreign_claim,
        )

    def _silence_of(self, follower: FollowerStatus, now: Instant) -> float:
        """Return the seconds since a follower's last answer. The log restarts that time at each election."""
        heard_at = self._peers.heard_at.get(follower.member, now.monotonic - HEARTBEAT_TIMEOUT_SECONDS)
        return max(0.0, now.monotonic - min(follower.heard_at, heard_at))

    def _files_at_risk(self) -> list[FileAtRisk]:
        copies = self.census.at_risk(self._log.membership)
        files = [
            FileAtRisk(*stored.post, copies[head.number])
            for head in (self._board.heads(StreamKind.FILE) if copies else ())
            if head.number in copies
            and (stored := self._board.settings.get(FILE, file_id_of(head.name))) is not None
            and stored.stream
        ]
        return sorted(files, key=lambda file: file.copies)

    def planned(self, now: Instant) -> Membership | None:
        """Return the membership that is about to take effect, if any. Uploads must reach a quorum of it too."""
        is_requested = now.monotonic - self._last_requested_at < RESPONSE_TIMEOUT_SECONDS
        return self._plan[0] if self._plan is not None and is_requested else None

    def _track_request(self, member: bytes, *, votes: bool, now: Instant) -> float:
        """Record a request to promote or demote a server, and return the seconds since it was first made.

        The request is repeated until it is done. When checking the quorum, the caller counts
        only servers that have answered since the first request. Counting a server that has just died could
        leave the board without a quorum.
        """
        change = member, votes
        if change != self._change or now.monotonic - self._last_requested_at >= RESPONSE_TIMEOUT_SECONDS:
            self._change, self._first_requested_at, self._plan = change, now.monotonic, None
        self._last_requested_at = now.monotonic
        return now.monotonic - self._first_requested_at

    def _set_vote(
        self, member: bytes, *, votes: bool, pins: bool, now: Instant, is_automatic: bool = False
    ) -> VoterChangeOutcome:
        """Try to promote or demote a server. The caller repeats the request until the change is committed."""
        membership = self._log.membership
        target = membership.find(member)
        if not membership.voters:
            return VoterChangeOutcome.NO_VOTES
        if target is None and votes:
            return VoterChangeOutcome.UNKNOWN
        if target is not None and pins:
            membership = membership.with_pin(target.name)
        if target is None or membership.is_voter(member) is votes:  # A non-member has no vote to remove.
            return self._commit(membership)
        waited = self._track_request(member, votes=votes, now=now)
        followers = {follower.member: follower for follower in self._log.followers()}
        since = now.monotonic - waited + MESSAGE_DELAY_MAX_SECONDS
        responsive = {
            follower.member
            for follower in followers.values()
            if follower.has_data and follower.heard_at > since
        }
        if votes:
            # Before adding a second voter, wait for a fresh reply from a third server, which may have died.
            awaits_third = is_automatic and len(membership.voters) == 1 and len(responsive) < 2
            follower = followers.get(member)  # None: this server was demoted, and is transferring leadership.
            if follower is None or awaits_third:
                return VoterChangeOutcome.WAIT
            timeout = RESPONSE_TIMEOUT_SECONDS if follower.has_data else SNAPSHOT_RESPONSE_TIMEOUT_SECONDS
            if min(waited, now.monotonic - follower.heard_at) >= timeout:
                return VoterChangeOutcome.SILENT
            if member not in responsive or follower.behind > PROMOTION_LAG_MAX_ENTRIES:
                return VoterChangeOutcome.BEHIND if follower.heard_at > since else VoterChangeOutcome.WAIT
        desired = membership.with_member(target, as_voter=votes)
        if sum(desired.is_voter(voter) for voter in responsive | {self._member}) <= len(desired.voters) // 2:
            return (
                VoterChangeOutcome.WAIT if waited < RESPONSE_TIMEOUT_SECONDS else VoterChangeOutcome.MAJORITY
            )
        return self._change_voters(desired, responsive | {self._member}, waited)

    def _commit(self, desired: Membership) -> VoterChangeOutcome:
        """Work towards a committed membership that has the same voters as the current one."""
        if desired != self._log.membership:
            self._log.change_membership(desired)
        is_done = desired == self._log.membership and self._log.is_membership_committed
        return VoterChangeOutcome.DONE if is_done else VoterChangeOutcome.WAIT

    def _change_voters(
        self, desired: Membership, responsive: set[bytes], waited: float
    ) -> VoterChangeOutcome:
        """Change the voters as soon as the files are safe with the new ones."""
        if self._plan is None or self._plan[0].voters != desired.voters:
            self._plan = desired, self._log.status().last
        has_files = next(self._board.heads(StreamKind.FILE), None) is not None
        is_applied = self._board.applied_state().applied >= self._plan[1]
        if (has_files or not is_applied) and not self.census.allows(
            self._log.membership, desired, self._plan[1], responsive
        ):
            return VoterChangeOutcome.WAIT if waited < RESPONSE_TIMEOUT_SECONDS else VoterChangeOutcome.BEHIND
        self._log.change_membership(desired)
        return VoterChangeOutcome.WAIT


def describe_changes(before: Membership, after: Membership, admin_command: str) -> list[str]:
    """Return a message for the operator about each difference between two memberships."""
    messages = []
    for member in after.members:
        if not after.voters:
            if before.find(member.id) is None:
                messages.append(f"Server {member.name} has joined the board.")
        elif before.find(member.id) is None and not after.is_voter(member.id):
            # A voter of the same name means that this server has lost its disk.
            had_vote = any(voter.name == member.name for voter in after.voters)
            command = f"{admin_command} {'replace' if had_vote else 'add'} {shlex.quote(member.name)}"
            advice = f"To make it a voter, run: {command}"
            if len(after.voters) == 1:  # Give no command: the other learner that it needs may be down.
                advice = "Promote it only together with another server: two voters stop when either does."
            messages.append(f"Server {member.name} has joined the board as a learner. {advice}")
        elif after.is_voter(member.id) is not before.is_voter(member.id):
            messages.append(
                f"Server {member.name} is {'now a voter' if after.is_voter(member.id) else 'no longer a voter'}."
            )
    if before.voters and not after.voters:
        return messages  # The log has moved to etcd, which has not listed the servers yet.
    names = {
        member.name for member in after.members
    }  # A replacement has the name of the server that it replaces.
    gone = [member.name for member in before.members if member.name not in names]
    return messages + [
        f"Server {name} has left the board. It rejoins if it is started again." for name in gone
    ]
