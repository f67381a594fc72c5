"""The logic of the reference, without I/O: it takes requests, and returns replies and a record to store."""

from typing import TYPE_CHECKING, Final, NoReturn

import attrs

from bulletin.core.clocks import Instant, LamportClock
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.limits import MEMBERS_MAX
from bulletin.core.log.membership import BootstrapDocument, Member, Membership
from bulletin.core.reference.clock_sync import ClockRounds, Participant, Route
from bulletin.core.reference.registration import NAMES_MAX, ReferenceRecord, Registration, bootstrap_blocker
from bulletin.core.wire.reference import (
    ClockReply,
    ClockRequest,
    ClockRow,
    ClocksReply,
    ClocksRequest,
    HeartbeatReply,
    HeartbeatRequest,
    ListedServer,
    ListReply,
    ListRequest,
    MemberRow,
    MembersReply,
    MembersRequest,
    ProbeAnswer,
    RankReply,
    RankRequest,
    ReferenceMessage,
    RoundReply,
    RoundRequest,
    encode,
    read_request,
)

if TYPE_CHECKING:
    from random import Random

    from bulletin.core.wire.reference import ReferenceReply, ReferenceRequest

LOG_REPEAT_SECONDS: Final = 60.0
"""Minimum interval between two log messages with the same key."""

LOG_KEYS_MAX: Final = 256
"""Maximum number of log message keys that are remembered for rate limiting."""


@attrs.frozen
class Ready:
    """The I/O that the caller has to perform, in the order of the fields.

    :param record: must be stored and synced before the replies are sent. It is None if nothing has changed.
    :param log_messages: messages for the operator's log.
    """

    record: ReferenceRecord | None = None
    replies: tuple[tuple[Route, bytes], ...] = ()
    log_messages: tuple[str, ...] = ()


@attrs.frozen
class CoordinatorStatus:
    """The status of the reference, for metrics and health checks.

    :param names: the number of names that have a rank.
    :param alive: the number of live servers.
    :param cluster: the cluster's id, or None if there is no cluster yet.
    :param waiting: why the cluster can't be bootstrapped yet, if that is the case.
    :param malformed: the number of requests that could not be decoded.
    :param refused: the number of well-formed requests that were refused.
    """

    names: int
    alive: int
    cluster: bytes | None
    waiting: str | None
    answered: int
    malformed: int
    refused: int


class Coordinator:
    """Assigns ranks, tracks live servers, bootstraps the cluster, and runs the clock synchronization.

    :param rng: generates the id of a new cluster.
    """

    def __init__(self, record: ReferenceRecord, clock: LamportClock, rng: Random, now: Instant) -> None:
        self._ranks = dict(record.ranks)
        self._document = None if record.document is None else BootstrapDocument.decode(record.document)
        self._cluster = record.cluster
        self._membership = Membership(()) if self._document is None else Membership.initial(self._document)
        """The cluster's membership, as the leader last reported it."""
        self._membership_version = (0, 0)
        """The Raft term and commit index of the heartbeat that last reported the cluster's membership.

        A report with a lower pair is outdated, and is ignored.
        """
        self._changed = False
        self._clock = clock
        self._rng = rng
        self._now = now
        self._servers: dict[str, Registration] = {}
        self.rounds = ClockRounds(rng, self._log, now)
        self._bootstrap_blocker: str | None = None
        self._replies: list[tuple[Route, ReferenceMessage]] = []
        self._log_messages: list[str] = []
        self._logged_at: dict[str, float] = {}
        self._answered = self._malformed = self._refused = 0

    def receive(self, route: Route, parts: list[bytes], now: Instant) -> None:
        """Handle a message. ``parts`` are the frames that follow the route."""
        self._now = now
        if len(parts) == 1:
            incoming = read_request(parts[0])
        else:
            incoming = ReferenceMessage(Refusal(Code.MALFORMED, reason=Reason.FRAMES))
        request = incoming.body
        if isinstance(request, HeartbeatRequest) and request.cluster and request.cluster == self._cluster:
            self._clock.join(incoming.clock)  # the cluster may have run for a long time without the reference
        else:
            self._clock.receive(incoming.clock)
        if isinstance(request, ProbeAnswer):
            self.rounds.handle_answer(request, route, now)
            return
        body: ReferenceReply | Refusal
        if isinstance(request, Refusal):
            self._malformed += 1
            self._log("malformed", "Received a malformed request. Check which programs connect to this port.")
            body = request
        else:
            try:
                body = self._handle_request(request, route)  # type: ignore[arg-type]  # read_request returns no replies
            except Refusal as refusal:
                self._refused += 1
                body = refusal
        self._replies.append((route, attrs.evolve(incoming, body=body)))
        if isinstance(request, HeartbeatRequest):
            self.tick(now)

    def tick(self, now: Instant) -> None:
        """Detect silent servers, bootstrap the cluster if possible, and run clock rounds. Call this once a second."""
        self._now = now
        for name, server in self._servers.items():
            alive = server.is_alive(now)
            if alive != server.reported_alive:
                server.reported_alive = alive
                silent = f"No heartbeat from {name} for 3 s. Check that server, unless you stopped it."
                self._log_messages.append(f"The server {name} is back." if alive else silent)
        self._try_bootstrap()
        is_bootstrapping = self._document is None
        # Dead learners must not keep a quorum from setting the time. With etcd, there are only learners.
        voters = {(each.name, each.id) for each in self._membership.voters or self._membership.learners}
        clocks = [
            Participant(name, self._ranks[name], is_bootstrapping or (name, server.member) in voters)
            for name, server in self._live_servers().items()
            if server.member is not None and server.heartbeats
        ]
        self.rounds.tick(clocks, self._expected_clocks(), now)

    def _expected_clocks(self) -> int:
        """Return the number of clocks of which a majority sets the board's time."""
        expect = max((server.request.expect or 1 for server in self._live_servers().values()), default=1)
        if self._document is None:
            return expect
        if self._membership.voters and self._membership_version > (0, 0):
            return len(self._membership.voters)
        # Members may be missing: etcd lists only live ones, and the bootstrap document only the first ones.
        # Three clocks are enough to outvote a wrong one.
        return max(
            len(self._membership.voters or self._membership.learners), min(expect, len(self._ranks), 3)
        )

    def ready(self, now: Instant) -> Ready:
        """Return the output that has accumulated since the last call."""
        self._now = now
        record = None
        if self._changed:
            document = None if self._document is None else self._document.encode()
            ranks = sorted(self._ranks.items(), key=lambda pair: pair[1])
            record = ReferenceRecord(tuple(ranks), document, self._cluster)
        out = [
            *self._replies,
            *((route, ReferenceMessage(body)) for route, body in self.rounds.drain_outbox(now)),
        ]
        replies = []
        for route, reply in out:
            stamped = attrs.evolve(reply, clock=self._clock.tick(), timestamp=self.rounds.clock.read(now))
            replies.append((route, encode(stamped)))
        self._answered += len(replies)
        output = Ready(record, tuple(replies), tuple(self._log_messages))
        self._changed, self._replies, self._log_messages = False, [], []
        return output

    def status(self) -> CoordinatorStatus:
        return CoordinatorStatus(
            names=len(self._ranks),
            alive=len(self._live_servers()),
            cluster=self._cluster,
            waiting=self._bootstrap_blocker,
            answered=self._answered,
            malformed=self._malformed,
            refused=self._refused,
        )

    def _log(self, key: str, message: str) -> None:
        """Log a message, unless one with the same ``key`` was logged within the last minute."""
        now = self._now.monotonic
        if now - self._logged_at.get(key, -LOG_REPEAT_SECONDS) >= LOG_REPEAT_SECONDS:
            self._logged_at.pop(key, None)
            if len(self._logged_at) >= LOG_KEYS_MAX:
                del self._logged_at[next(iter(self._logged_at))]
            self._logged_at[key] = now
            self._log_messages.append(message)

    def _live_servers(self) -> dict[str, Registration]:
        return {name: server for name, server in self._servers.items() if server.is_alive(self._now)}

    def _is_member(self, name: str, member: bytes | None) -> bool:
        """Return whether the cluster has a member with both this name and this id.

        Neither is enough alone: ids are not secret, and names can be reused.
        """
        return any((each.name, each.id) == (name, member) for each in self._membership.members)

    # Requests

    def _handle_request(self, request: ReferenceRequest, route: Route) -> ReferenceReply:
        match request:
            case RankRequest():
                return self._register(request)
            case HeartbeatRequest():
                reply = self._heartbeat(request)
                if reply.known and request.member is not None:
                    self.rounds.set_route(request.user, route)
                return reply
            case ListRequest():
                return ListReply(tuple(self._list_live_servers()))
            case ClockRequest():
                return ClockReply(self.rounds.clock.read(self._now))
            case RoundRequest():
                return RoundReply(self.rounds.request_round(request.user, route))
            case ClocksRequest():
                return self._clocks()
            case MembersRequest():
                return self._members()
            case _:
                raise AssertionError("answers to probes are no requests")

    def _register(self, request: RankRequest) -> RankReply:
        name = request.user
        if request.document is not None:
            self._learn_document(name, request.document)
        self._assign_rank(name)
        holder = self._servers.get(name)
        if holder is not None and holder.member == request.member:
            holder.request, holder.heard_at = request, self._now.monotonic
            if holder.last_heartbeat is not None:  # the server may have restarted with another version
                holder.last_heartbeat = attrs.evolve(holder.last_heartbeat, condition=None)
        elif holder is None or self._may_replace(holder, request):
            self._servers[name] = Registration(request, self._now.monotonic)
        self._try_bootstrap()
        return RankReply(self._ranks[name], None if request.document else self._document_for(request.member))

    def _next_rank(self) -> int:
        return max(self._ranks.values(), default=0) + 1

    def _may_replace(self, holder: Registration, request: RankRequest) -> bool:
        """Return whether a registering server may take over a name from a server with another data directory.

        Even if the answer is no, the registering server is told the rank that belongs to the name.
        """
        name = request.user
        if not holder.is_alive(self._now):
            return True
        if request.member is None:
            return False
        if self._is_member(name, holder.member):
            self._log(
                f"stranger {name}",
                f"Two servers are called {name}, and one of them has an empty data directory. Start that one with another --name.",
            )
            return False
        self._log(
            f"replaced {name}",
            f"The server {name} now has another data directory. If two servers use this --name, rename one of them.",
        )
        return True

    def _assign_rank(self, name: str) -> None:
        """Give a new name the next rank. A known name keeps its rank."""
        if name not in self._ranks:
            if len(self._ranks) >= NAMES_MAX:
                raise Refusal(Code.FULL)
            self._ranks[name] = self._next_rank()
            self._changed = True
            self._log_messages.append(f"The server {name} has registered, with rank {self._ranks[name]}.")

    def _heartbeat(self, request: HeartbeatRequest) -> HeartbeatReply:
        if request.cluster is not None:
            self._learn_cluster(request.user, request.cluster)
            if self._document is None:
                return HeartbeatReply(known=False, document=None)  # it will register again, with the document
        self._learn_membership(request)
        server = self._servers.get(request.user)
        if server is None or server.member != request.member:
            return HeartbeatReply(known=False, document=None)
        server.heard_at, server.last_heartbeat = self._now.monotonic, request
        server.heartbeats += 1
        self._try_bootstrap()
        if request.cluster is not None:
            return HeartbeatReply(True, None, tuple(self._addresses()))
        return HeartbeatReply(True, self._document_for(request.member))

    def _document_for(self, member: bytes | None) -> bytes | None:
        """Return the encoded bootstrap document (the description of the initial cluster) to send to a server.

        Return None if no cluster has been bootstrapped yet, or if ``member`` is None, which means that the
        server is a third-party implementation without a member id.
        """
        return None if member is None or self._document is None else self._document.encode()

    def _addresses(self) -> list[ListedServer]:
        """Return the last known endpoint of every member, live or not, and of the servers that are about to join."""
        listed = []
        for name, server in self._servers.items():
            request, alive = server.request, server.is_alive(self._now)
            joins = alive and server.member is not None and not server.is_empty
            if request.endpoint and (joins or self._is_member(name, server.member)):
                row = ListedServer(name, self._ranks[name], request.endpoint, server.member, alive)
                if (health := server.health) is not None:
                    row = attrs.evolve(
                        row,
                        level=health.level,
                        holds_upgrade=health.holds_upgrade,
                        free=health.free,
                        used=health.used,
                        backup_problem=health.backup_problem,
                    )
                listed.append(row)
        return listed

    def _list_live_servers(self) -> list[ListedServer]:
        alive = [
            ListedServer(name, self._ranks[name], server.request.endpoint)
            for name, server in self._live_servers().items()
        ]
        return sorted(alive, key=lambda server: server.rank)

    def _members(self) -> MembersReply:
        if self._document is None:
            return MembersReply(
                tuple(
                    self._row(member.name, member.rank) for member in self._list_live_servers()[:MEMBERS_MAX]
                )
            )
        members = sorted(self._membership.members, key=lambda member: member.rank)
        return MembersReply(
            tuple(
                attrs.evolve(self._row(each.name, each.rank, each.id), votes=each in self._membership.voters)
                for each in members
            )
        )

    def _row(self, name: str, rank: int, member: bytes | None = None) -> MemberRow:
        server = self._servers.get(name)
        if server is None or member not in {None, server.member}:
            return MemberRow(name, rank, alive=False)
        row = MemberRow(
            name, rank, server.is_alive(self._now), self._now.monotonic - server.heard_at, server.heartbeats
        )
        heartbeat = server.last_heartbeat
        return row if heartbeat is None else attrs.evolve(row, log=heartbeat.log, condition=server.health)

    def _clocks(self) -> ClocksReply:
        rounds, now = self.rounds, self._now
        status = rounds.status(now)
        own = ClockRow("reference", 0, -status.left, 0.0, abs(status.left), status.left, state=status.state)
        # Not its own clock, which takes as long to slew back as a corrected date was ahead.
        return ClocksReply(rounds.clock.target(now), status.rounds, (own, *rounds.rows(now)))

    # Bootstrap and membership

    def _learn_cluster(self, name: str, cluster: bytes) -> None:
        """Learn the cluster id from a server that has data. From then on, no other cluster is bootstrapped."""
        if self._cluster is None:
            self._cluster = cluster
            self._changed = True
            self._log_messages.append(
                f"The server {name} belongs to cluster {cluster.hex()}. From now on this reference service "
                "accepts only that cluster."
            )
        elif cluster != self._cluster:
            other = (
                f"it belongs to cluster {cluster.hex()}, and this reference service accepts cluster "
                f"{self._cluster.hex()}"
            )
            self._refuse(
                name,
                f"{other}. Start it with the --reference of its own board. If that board was restored from "
                "a backup, restart bulletin-reference with an empty data directory.",
                "cluster",
            )

    def _learn_membership(self, request: HeartbeatRequest) -> None:
        """Store the cluster membership that a leader's heartbeat reports, unless a newer one is already known.

        A deposed leader may still be reporting an outdated membership.
        """
        if request.membership is None or request.log is None or request.cluster != self._cluster:
            return
        version = request.log.term, request.log.commit
        if version < self._membership_version:
            return
        try:
            self._membership, self._membership_version = Membership.decode(request.membership), version
        except ValueError:
            self._log(
                "server list", "The list of servers cannot be read. Run the same version of all services."
            )

    def _learn_document(self, name: str, data: bytes) -> None:
        """Adopt a server's bootstrap document if none is known yet. Refuse one that differs from the known one."""
        if self._document is not None and data == self._document.encode():
            return
        try:
            document = BootstrapDocument.decode(data)
        except ValueError:
            explanation = "its list of members cannot be read. Run the same version of all services."
            self._refuse(name, explanation, "documento", Reason.NOT_DECODABLE)
        self._learn_cluster(name, document.cluster)
        if self._document is not None:
            self._refuse(
                name,
                "its list of members differs from this cluster's. Start it with its own --data.",
                "documento",
            )
        before, self._ranks = self._ranks, {member.name: member.rank for member in document.members}
        taken = {*self._ranks.values()}
        # Names that can keep their rank go first.
        for other, rank in sorted(before.items(), key=lambda pair: pair[1] in taken):
            if other not in self._ranks:
                self._ranks[other] = self._next_rank() if rank in taken else rank
            if self._ranks[other] != rank:
                self._servers.pop(other, None)  # its next heartbeat gets "unknown", so it registers again
        self._adopt(document)
        self._log_messages.append(
            f"The server {name} reported the members of cluster {document.cluster.hex()}: {_names_of(document)}."
        )

    def _refuse(
        self, name: str, explanation: str, field: str, reason: Reason = Reason.UNKNOWN_VALUE
    ) -> NoReturn:
        self._log(f"refused {name}", f"The server {name} was refused: {explanation}")
        raise Refusal(Code.INVALID_FIELD, field=field, reason=reason) from None

    def _adopt(self, document: BootstrapDocument) -> None:
        self._document, self._cluster, self._membership = (
            document,
            document.cluster,
            Membership.initial(document),
        )
        self._changed = True

    def _try_bootstrap(self) -> None:
        """Bootstrap a cluster if there has never been one and the expected number of empty servers is live."""
        if self._cluster is not None:
            self._bootstrap_blocker = None
            if self._document is None:
                self._bootstrap_blocker = (
                    f"A server of cluster {self._cluster.hex()} registered, but disconnected before it "
                    "reported the other members. Start the servers of that cluster. If they no longer "
                    "exist, stop bulletin-reference, delete its data directory, and start it again."
                )
            return
        candidates = [
            server.request
            for server in self._live_servers().values()
            if server.is_empty and server.heartbeats
        ]
        candidates.sort(key=lambda request: self._ranks[request.user])
        self._bootstrap_blocker = bootstrap_blocker(candidates)
        if self._bootstrap_blocker is not None:
            if candidates:
                self._log(f"waiting {self._bootstrap_blocker}", self._bootstrap_blocker)
            return
        expect = candidates[0].expect
        members = (
            Member(request.member or b"", request.user, request.endpoint, self._ranks[request.user])
            for request in candidates[:expect]
        )
        reports = [self._servers[request.user].health for request in candidates]
        level = min([NEWEST_LEVEL, *(health.level for health in reports if health and health.level)])
        document = BootstrapDocument(self._rng.randbytes(16), tuple(members), level=level)
        self._adopt(document)
        self._log_messages.append(
            f"New cluster {document.cluster.hex()}. Its members are {_names_of(document)}."
        )
        for request in candidates[expect:]:
            self._log_messages.append(
                f"The server {request.user} joins as a learner, because --expect is {expect}."
            )


def _names_of(document: BootstrapDocument) -> str:
    return ", ".join(f"{member.name} (rank {member.rank})" for member in document.members)
