"""The reference as a state machine without I/O: requests come in; replies, and a record to store, go out."""

from typing import TYPE_CHECKING, Final, NoReturn

import attrs

from bulletin.core.clocks import Instant, LamportClock
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import MEMBERS_MAX
from bulletin.core.log.membership import FoundingDocument, Roster, Seat
from bulletin.core.reference.registration import NAMES_MAX, Record, Registration, obstacle_of
from bulletin.core.reference.rounds import Candidate, Rounds, Route
from bulletin.core.wire.reference import (
    Addressed,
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
    RoundReply,
    RoundRequest,
    encode,
    read_request,
)

if TYPE_CHECKING:
    from random import Random

    from bulletin.core.wire.reference import ReferenceReply, ReferenceRequest

SAY_AGAIN: Final = 60.0
"""Seconds until the log may repeat a sentence."""

SAID_MAX: Final = 256
"""Sentences that are remembered for :data:`SAY_AGAIN`."""


@attrs.frozen
class Ready:
    """What the shell has to do, in this order.

    :param record: to be stored and synced before the replies are sent; None if nothing has changed.
    :param sentences: for the log.
    """

    record: Record | None = None
    replies: tuple[tuple[Route, bytes], ...] = ()
    sentences: tuple[str, ...] = ()


@attrs.frozen
class Status:
    """The reference, for metrics and health checks.

    :param names: the number of names that have a rank.
    :param alive: the number of servers that are alive.
    :param cluster: the cluster's id, or None if there is none yet.
    :param waiting: what a new cluster waits for.
    :param malformed: the number of requests that could not be read.
    :param refused: the number of valid requests that were refused.
    """

    names: int
    alive: int
    cluster: bytes | None
    waiting: str | None
    answered: int
    malformed: int
    refused: int


class Coordinator:
    """The reference.

    :param rng: gives the id of a new cluster.
    """

    def __init__(self, record: Record, clock: LamportClock, rng: "Random", now: Instant) -> None:
        self._ranks = dict(record.ranks)
        self._document = None if record.document is None else FoundingDocument.decode(record.document)
        self._cluster = record.cluster
        self._roster = Roster(()) if self._document is None else Roster.of(self._document)
        """All servers of the board, as the leader last listed them."""
        self._roster_at = (0, 0)
        """The leader's term and commit index at that time."""
        self._changed = False
        self._clock = clock
        self._rng = rng
        self._now = now
        self._servers: dict[str, Registration] = {}
        self.rounds = Rounds(rng, self._say, now)
        """The clocks."""
        self._waiting: str | None = None
        self._replies: list[tuple[Route, Addressed]] = []
        self._sentences: list[str] = []
        self._said: dict[str, float] = {}
        self._answered = self._malformed = self._refused = 0

    def receive(self, route: Route, parts: list[bytes], now: Instant) -> None:
        """Take a message; ``parts`` are the frames after the route."""
        self._now = now
        if len(parts) == 1:
            incoming = read_request(parts[0])
        else:
            incoming = Addressed(Refusal(Code.MALFORMED, reason=Reason.FRAMES))
        request = incoming.body
        if isinstance(request, HeartbeatRequest) and request.cluster and request.cluster == self._cluster:
            self._clock.join(incoming.clock)  # the board may have gone on for long without the reference
        else:
            self._clock.receive(incoming.clock)
        if isinstance(request, ProbeAnswer):
            self.rounds.answer(request, route, now)
            return
        body: ReferenceReply | Refusal
        if isinstance(request, Refusal):
            self._malformed += 1
            self._say("malformed", "A request could not be read. Check which programs connect to this port.")
            body = request
        else:
            try:
                body = self._answer(request, route)  # type: ignore[arg-type]  # read_request returns no replies
            except Refusal as refusal:
                self._refused += 1
                body = refusal
        self._replies.append((route, attrs.evolve(incoming, body=body)))
        if isinstance(request, HeartbeatRequest):
            self.tick(now)

    def tick(self, now: Instant) -> None:
        """Note which servers fell silent, found a cluster if possible, and hold clock rounds.  Call this once a second."""
        self._now = now
        for name, server in self._servers.items():
            alive = server.is_alive(now)
            if alive != server.listed:
                server.listed = alive
                silent = f"No answer from {name} for 3 s. Check it, unless you stopped it."
                self._sentences.append(f"The server {name} is back." if alive else silent)
        self._found()
        founding = self._document is None
        clocks = [
            Candidate(name, self._ranks[name], founding or self._is_member(name, server.member))
            for name, server in self._alive().items()
            if server.member is not None and server.beats
        ]
        expected = [server.request.expect or 1 for server in self._alive().values()]
        self.rounds.tick(clocks, max(expected, default=1) if founding else len(self._roster.members), now)

    def ready(self, now: Instant) -> Ready:
        self._now = now
        record = None
        if self._changed:
            document = None if self._document is None else self._document.encode()
            ranks = sorted(self._ranks.items(), key=lambda pair: pair[1])
            record = Record(tuple(ranks), document, self._cluster)
        out = [*self._replies, *((route, Addressed(body)) for route, body in self.rounds.take(now))]
        replies = []
        for route, reply in out:
            stamped = attrs.evolve(reply, clock=self._clock.tick(), timestamp=self.rounds.clock.read(now))
            replies.append((route, encode(stamped)))
        self._answered += len(replies)
        done = Ready(record, tuple(replies), tuple(self._sentences))
        self._changed, self._replies, self._sentences = False, [], []
        return done

    def status(self) -> Status:
        return Status(
            names=len(self._ranks),
            alive=len(self._alive()),
            cluster=self._cluster,
            waiting=self._waiting,
            answered=self._answered,
            malformed=self._malformed,
            refused=self._refused,
        )

    def _say(self, key: str, sentence: str) -> None:
        """Log a sentence, the same ``key`` at most once a minute."""
        now = self._now.monotonic
        if now - self._said.get(key, -SAY_AGAIN) >= SAY_AGAIN:
            self._said.pop(key, None)
            if len(self._said) >= SAID_MAX:
                del self._said[next(iter(self._said))]
            self._said[key] = now
            self._sentences.append(sentence)

    def _alive(self) -> dict[str, Registration]:
        return {name: server for name, server in self._servers.items() if server.is_alive(self._now)}

    def _is_member(self, name: str, member: bytes | None) -> bool:
        """Whether the roster has this name with this id.  Ids are not secret, and another directory may have the same name."""
        return any((each.name, each.member) == (name, member) for each in self._roster.members)

    # Requests

    def _answer(self, request: "ReferenceRequest", route: Route) -> "ReferenceReply":
        match request:
            case RankRequest():
                return self._rank(request)
            case HeartbeatRequest():
                reply = self._heartbeat(request)
                if reply.known and request.member is not None:
                    self.rounds.heard(request.user, route)
                return reply
            case ListRequest():
                return ListReply(tuple(self._listed()))
            case ClockRequest():
                return ClockReply(self.rounds.clock.read(self._now))
            case RoundRequest():
                return RoundReply(self.rounds.want(request.user, route))
            case ClocksRequest():
                return self._clocks()
            case MembersRequest():
                return self._members()
            case _:
                raise AssertionError("answers to probes are no requests")

    def _rank(self, request: RankRequest) -> RankReply:
        name = request.user
        if request.document is not None:
            self._hear_document(name, request.document)
        if name not in self._ranks:
            if len(self._ranks) >= NAMES_MAX:
                raise Refusal(Code.FULL)
            self._ranks[name] = self._free_rank()
            self._changed = True
            self._sentences.append(f"The server {name} is new. Its rank is {self._ranks[name]}.")
        holder = self._servers.get(name)
        if holder is not None and holder.member == request.member:
            holder.request, holder.heard = request, self._now.monotonic
        elif holder is None or self._may_replace(holder, request):
            self._servers[name] = Registration(request, self._now.monotonic)
        self._found()
        return RankReply(self._ranks[name], None if request.document else self._document_for(request.member))

    def _free_rank(self) -> int:
        return max(self._ranks.values(), default=0) + 1

    def _may_replace(self, holder: Registration, request: RankRequest) -> bool:
        """Whether another directory may take over a name.  Its server gets the name's rank in any case."""
        name = request.user
        if not holder.is_alive(self._now):
            return True
        if request.member is None:
            return False
        if self._is_member(name, holder.member):
            self._say(
                f"stranger {name}",
                f"Two servers are called {name}, and one of them has an empty data directory. Start that one with another --name.",
            )
            return False
        self._say(
            f"replaced {name}",
            f"The server {name} now has another data directory. If two servers use this --name, rename one of them.",
        )
        return True

    def _heartbeat(self, request: HeartbeatRequest) -> HeartbeatReply:
        if request.cluster is not None:
            self._hear_cluster(request.user, request.cluster)
            if self._document is None:
                return HeartbeatReply(known=False, document=None)  # it registers again, with the document
        self._hear_roster(request)
        server = self._servers.get(request.user)
        if server is None or server.member != request.member:
            return HeartbeatReply(known=False, document=None)
        server.heard, server.beat = self._now.monotonic, request
        server.beats += 1
        self._found()
        if request.cluster is not None:
            return HeartbeatReply(True, None, tuple(self._addresses()))
        return HeartbeatReply(True, self._document_for(request.member))

    def _document_for(self, member: bytes | None) -> bytes | None:
        """The founding document for an empty server.  Servers of other teams don't get it."""
        return None if member is None or self._document is None else self._document.encode()

    def _addresses(self) -> list[ListedServer]:
        """The last endpoint of each server of the board, alive or silent, and of those that are about to join."""
        listed = []
        for name, server in self._servers.items():
            request, alive = server.request, server.is_alive(self._now)
            joins = alive and server.member is not None and not server.empty
            if request.endpoint and (joins or self._is_member(name, server.member)):
                listed.append(ListedServer(name, self._ranks[name], request.endpoint, server.member, alive))
        return listed

    def _listed(self) -> list[ListedServer]:
        alive = [
            ListedServer(name, self._ranks[name], server.request.endpoint)
            for name, server in self._alive().items()
        ]
        return sorted(alive, key=lambda server: server.rank)

    def _members(self) -> MembersReply:
        if self._document is None:
            return MembersReply(
                tuple(self._row(each.name, each.rank) for each in self._listed()[:MEMBERS_MAX])
            )
        members = sorted(self._roster.members, key=lambda each: each.rank)
        return MembersReply(tuple(self._row(each.name, each.rank, each.member) for each in members))

    def _row(self, name: str, rank: int, member: bytes | None = None) -> MemberRow:
        server = self._servers.get(name)
        if server is None or member not in {None, server.member}:
            return MemberRow(name, rank, alive=False)
        row = MemberRow(
            name, rank, server.is_alive(self._now), self._now.monotonic - server.heard, server.beats
        )
        beat = server.beat
        return row if beat is None else attrs.evolve(row, log=beat.log, condition=beat.condition)

    def _clocks(self) -> ClocksReply:
        rounds, now = self.rounds, self._now
        status = rounds.status(now)
        own = ClockRow("reference", 0, -status.left, 0.0, abs(status.left), status.left, state=status.state)
        return ClocksReply(rounds.clock.read(now), status.rounds, (own, *rounds.rows(now)))

    # The cluster

    def _hear_cluster(self, name: str, cluster: bytes) -> None:
        """Note the cluster of a server with data.  No other one is founded from now on."""
        if self._cluster is None:
            self._cluster = cluster
            self._changed = True
            self._sentences.append(
                f"The server {name} belongs to cluster {cluster.hex()}. From now on this reference serves only that cluster."
            )
        elif cluster != self._cluster:
            other = f"it belongs to cluster {cluster.hex()}, and this reference serves cluster {self._cluster.hex()}"
            self._refuse(
                name,
                f"{other}. Start it with the --reference of its own board. If that board was restored from a backup, give the reference an empty directory.",
                "cluster",
            )

    def _hear_roster(self, request: HeartbeatRequest) -> None:
        """Take over the leader's roster, unless it is older than the known one: a former leader may still send its own."""
        if request.roster is None or request.log is None or request.cluster != self._cluster:
            return
        at = request.log.term, request.log.commit
        if at < self._roster_at:
            return
        try:
            self._roster, self._roster_at = Roster.decode(request.roster), at
        except ValueError:
            self._say(
                "roster", "The list of servers cannot be read. Use one version of the software for all roles."
            )

    def _hear_document(self, name: str, data: bytes) -> None:
        """Take over a server's founding document if there is none here.  Refuse any other."""
        if self._document is not None and data == self._document.encode():
            return
        try:
            document = FoundingDocument.decode(data)
        except ValueError:
            why = "its list of members cannot be read. Use one version of the software for all roles."
            self._refuse(name, why, "documento", Reason.NOT_DECODABLE)
        self._hear_cluster(name, document.cluster)
        if self._document is not None:
            self._refuse(
                name, "it names other members of this cluster. Start it with its own --data.", "documento"
            )
        before, self._ranks = self._ranks, {member.name: member.rank for member in document.members}
        taken = {*self._ranks.values()}
        # First the names that keep their rank.
        for other, rank in sorted(before.items(), key=lambda pair: pair[1] in taken):
            if other not in self._ranks:
                self._ranks[other] = self._free_rank() if rank in taken else rank
            if self._ranks[other] != rank:
                self._servers.pop(other, None)  # its next heartbeat is answered "unknown", and it asks again
        self._adopt(document)
        self._sentences.append(
            f"The server {name} named the members of cluster {document.cluster.hex()}: {_names_of(document)}."
        )

    def _refuse(self, name: str, why: str, field: str, reason: Reason = Reason.UNKNOWN_VALUE) -> NoReturn:
        self._say(f"refused {name}", f"The server {name} was refused: {why}")
        raise Refusal(Code.INVALID_FIELD, field=field, reason=reason) from None

    def _adopt(self, document: FoundingDocument) -> None:
        self._document, self._cluster, self._roster = document, document.cluster, Roster.of(document)
        self._changed = True

    def _found(self) -> None:
        """Found a cluster if there was never one, and if as many empty servers are here as they expect."""
        if self._cluster is not None:
            self._waiting = None
            if self._document is None:
                self._waiting = (
                    f"A server of cluster {self._cluster.hex()} was here, but left before it named the other members. Start the"
                    " servers of that cluster. If they no longer exist, stop the reference, delete its data directory, and start"
                    " it again."
                )
            return
        candidates = [server.request for server in self._alive().values() if server.empty and server.beats]
        candidates.sort(key=lambda request: self._ranks[request.user])
        self._waiting = obstacle_of(candidates)
        if self._waiting is not None:
            if candidates:
                self._say(f"waiting {self._waiting}", self._waiting)
            return
        expect = candidates[0].expect
        members = (
            Seat(each.member or b"", each.user, each.endpoint, self._ranks[each.user])
            for each in candidates[:expect]
        )
        document = FoundingDocument(cluster=self._rng.randbytes(16), members=tuple(members))
        self._adopt(document)
        self._sentences.append(
            f"New cluster {document.cluster.hex()}. Its members are {_names_of(document)}."
        )
        for each in candidates[expect:]:
            self._sentences.append(
                f"The server {each.user} joins without a vote, since --expect is {expect}."
            )


def _names_of(document: FoundingDocument) -> str:
    return ", ".join(f"{member.name} (rank {member.rank})" for member in document.members)
