"""The logic of the broker, without I/O: it distributes requests to servers and retries them until answered.

All requests of one turn of the reactor go to one server in one message, and those of the next turn go to the
next server. Only large requests, and those that their sender has marked for the leader (`LEADER_MARK`), go
straight to the leader. If the servers are busy, requests are queued fairly between client connections.

If a server is lost or replies ``RETRY_ELSEWHERE``, another server gets the request.
Two servers may therefore work on the same request, but deduplication by id lets it take effect only once.

The broker does not know what a request is. Servers report those that they are working on, and it retries the
others. Requests that have queued for too long are refused.
"""

from collections.abc import Callable, Sequence
from itertools import takewhile
from math import inf
from operator import attrgetter
from typing import Final

import attrs

from bulletin.core.clocks import Instant, LamportClock
from bulletin.core.cluster_fence import ClusterFence
from bulletin.core.errors import REASON_BY_WIRE_NAME, Code, Reason, Refusal
from bulletin.core.fair_queue import FairQueue
from bulletin.core.limits import MIB, PIECE_BYTES, REQUEST_BYTES_MAX
from bulletin.core.value_class import value
from bulletin.core.wire import broker as wire
from bulletin.core.wire.envelope import LEADER_MARK, read_header
from bulletin.core.wire.refusals import refusal_in, refuse

REQUEST_TIMEOUT_SECONDS: Final = 4.5
"""The broker refuses a request that is unanswered for this long, just before its client times out at 5 s."""

RETRY_AFTER_SECONDS: Final = 1.0
"""A request that has reached a server is retried after this long, as soon as no server reports it as in progress.

Its server may have forwarded it to a dead leader, or may have a hung disk.
"""

UNREPORTED_RETRY_SECONDS: Final = 3.5
"""A request whose arrival no server has reported is retried after this long."""

OVERLOAD_SECONDS: Final = 2.0
"""After a retried read has found its next server busy too, reads stay with their first server for this long."""

QUEUE_TIMEOUT_SECONDS: Final = 2.5
"""A request that has queued for this long behind others is refused.

Otherwise a full queue would pass on only requests that time out while a server works on them.
"""

STALL_SECONDS: Final = 1.5
"""After this long without a success, the cause of a queue is an outage, and its requests wait for the end of that."""

DRAIN_TIMEOUT_SECONDS: Final = 2.0
"""How long a stopping broker waits for outstanding replies."""

IN_FLIGHT_REQUESTS_MAX: Final = 512
"""Maximum number of requests in flight, summed over all servers. It is enough to keep them busy.

Further requests wait in the broker's fair queue, where light clients can overtake heavy ones.
"""

IN_FLIGHT_BYTES_PER_SERVER: Final = 8 * MIB
"""The broker sends no more requests to a server whose unanswered requests total this many bytes.

The connection to a server can buffer twice as much. If that buffer fills up, the broker drops the server.
"""

LARGE_REQUEST_BYTES: Final = PIECE_BYTES
"""A request of this size is almost always an upload, which a follower would only have to copy to the leader."""

CLIENT_SHARE_DIVISOR: Final = 4
"""One client connection may use at most 1/N of the broker's :class:`QueueLimits`, where N is this number."""

REFUSED_BY_SERVER: Final = "servidor"
"""The metrics label for refusals that a server, not the broker, issued and that are not retried.

They all share this label, whatever their error code.
"""

Envelope = tuple[bytes, ...]
"""The routing frames that lead back to a client. The first one identifies its connection."""


@value
class QueueLimits:
    """The maximum number and total size of the requests that a broker holds."""

    requests: int = 8192
    size: int = 64 * MIB


@attrs.define(eq=False)
class ServerConnection:
    """The broker's view of one connected server.

    :param heard_at: when the server last sent anything, in monotonic seconds.
    :param requests: the requests that it has not answered yet, by id.
    :param size: the total bytes of these requests.
    :param term: the term in which it is the leader, or 0.
    :param waiting_reason: why it has no board yet.
    :param in_progress: the ids in its last `InProgress`.
    :param received: the clock of the last batch that it had received by then.
    """

    identity: bytes
    name: str
    session: int
    accepts: bool
    heard_at: float
    requests: dict[bytes, PendingRequest] = attrs.Factory(dict)
    size: int = 0
    term: int = 0
    waiting_reason: Reason | None = None
    in_progress: frozenset[bytes] = frozenset()
    received: int = 0


@attrs.define(eq=False)
class PendingRequest:
    """A client's request that has not been answered yet.

    :param arrived_at: when it arrived, in monotonic seconds.
    :param rotation: the value of the round-robin counter at its first dispatch. It selects the server,
        and each retry goes to the next one.
    :param attempt: the number of times that it was dispatched.
    :param server: the server that is working on it, or None while it is queued.
    :param dispatched_at: when it was sent to that server.
    :param clock: the Lamport clock of that message.
    :param refusal: the body of a server's ``RETRY_ELSEWHERE`` reply. The client gets it if no other server
        answers.
    """

    id: bytes
    envelope: Envelope
    body: bytes
    size: int
    arrived_at: float
    rotation: int = 0
    attempt: int = 0
    server: ServerConnection | None = None
    dispatched_at: float = 0.0
    clock: int = 0
    refusal: bytes = b""


@attrs.define
class ClientLoad:
    """The number and total size of the pending requests of one client connection."""

    requests: int = 0
    size: int = 0


@attrs.define
class Counters:
    """The broker's counters since it started. The field names are part of the metric names.

    :param taken: requests that were not refused on arrival.
    :param refused: refusals, by error code or under `REFUSED_BY_SERVER`.
    :param handed_out: dispatches to servers, including retries.
    :param handed_on: requests taken back from a server that was lost or slow.
    :param later: requests to which a server replied ``RETRY_ELSEWHERE``, or ``BUSY`` while another may have had room.
    :param stray: replies to requests that were already answered or retried.
    :param malformed: messages from servers that could not be decoded.
    :param unsent: messages that a server's connection did not accept.
    :param latency_seconds: the total time from arrival to answer of the ``answered`` requests.
    """

    taken: int = 0
    succeeded: int = 0
    refused: dict[str, int] = attrs.Factory(dict)
    handed_out: int = 0
    handed_on: int = 0
    later: int = 0
    stray: int = 0
    malformed: int = 0
    unsent: int = 0
    latency_seconds: float = 0.0
    answered: int = 0


class Dispatcher:
    """Dispatches requests to servers, and answers each exactly once within `REQUEST_TIMEOUT_SECONDS`.

    :param prefix: 8 bytes that are unique to this run of the broker. They are the first half of each request
        id.
    :param to_server: sends a frame to a server, and returns False if its connection is gone or full.
    """

    def __init__(
        self,
        prefix: bytes,
        now: Instant,
        to_server: Callable[[bytes, bytes], bool],
        to_client: Callable[[Envelope, bytes], object],
        bounds: QueueLimits | None = None,
    ) -> None:
        self.prefix = prefix
        self._now = now
        self._to_server = to_server
        self._to_client = to_client
        self._bounds = bounds or QueueLimits()
        self._request_count = self._rotation = self._term = 0
        self._heartbeat_sent_at = self._stalled_at = now.monotonic
        self._succeeded_at = self._overloaded_until = -inf
        self._new: Final = FairQueue[PendingRequest]()
        """The requests that wait for their first turn, by connection."""
        self._waiting: list[PendingRequest] = []
        """Requests that have had their turn, and wait for a server. Some may have been answered since."""
        self._declined: list[PendingRequest] = []
        """Requests to which every server has replied ``RETRY_ELSEWHERE``, to retry at the next tick."""
        self._drain_until: float | None = None
        self.pending: dict[bytes, PendingRequest] = {}
        """All unanswered requests, in order of arrival."""
        self.size = 0
        self.clients: dict[bytes, ClientLoad] = {}
        self.servers: dict[bytes, ServerConnection] = {}
        self.clock = LamportClock()
        self.counters = Counters()
        self.fence: Final = ClusterFence()

    # Requests

    def receive_from_client(self, envelope: Envelope, body: Sequence[bytes], now: Instant) -> None:
        """Queue or refuse a client's message, given its routing frames and its remaining frames."""
        self._now = now
        if len(body) != 1:
            self._refuse(envelope, body[0] if body else b"", Refusal(Code.MALFORMED, reason=Reason.FRAMES))
            return
        (payload,) = body
        size = len(payload) + sum(map(len, envelope))
        load = self.clients.get(envelope[0])
        if len(payload) > REQUEST_BYTES_MAX:
            self._refuse(envelope, payload, Refusal(Code.TOO_LARGE, reason=Reason.TOO_MANY_BYTES))
        elif self._drain_until is not None:
            self._refuse(envelope, payload, Refusal(Code.NO_SERVERS))
        elif self._is_full(load, size):
            self._refuse(envelope, payload, Refusal(Code.OVERLOADED))
        else:
            self._request_count += 1
            request_id = self.prefix + self._request_count.to_bytes(8, "big")
            if load is None:
                load = self.clients[envelope[0]] = ClientLoad()
            request = PendingRequest(request_id, envelope, payload, size, now.monotonic)
            self.pending[request_id] = request
            self._new.append(request, envelope[0])
            load.requests += 1
            load.size += size
            self.size += size
            self.counters.taken += 1

    def _is_full(self, load: ClientLoad | None, size: int) -> bool:
        bounds = self._bounds
        if len(self.pending) >= bounds.requests or self.size + size > bounds.size:
            return True
        return load is not None and (
            load.requests >= bounds.requests // CLIENT_SHARE_DIVISOR
            or load.size + size > bounds.size // CLIENT_SHARE_DIVISOR
        )

    def turn_ended(self) -> None:
        """Send queued requests to the servers in round-robin order, as far as the in-flight limits allow."""
        while self._waiting or self._new:
            ready = [
                server
                for server in self.servers.values()
                if server.accepts and server.size < IN_FLIGHT_BYTES_PER_SERVER
            ]
            room = IN_FLIGHT_REQUESTS_MAX - sum(len(server.requests) for server in self.servers.values())
            if not ready or room <= 0:
                return
            self._rotation += 1
            waiting = [request for request in self._waiting if request.id in self.pending]
            waiting += [self._new.popleft() for _ in range(min(len(self._new), room - len(waiting)))]
            waiting, self._waiting = waiting[:room], waiting[room:]
            shares: list[list[PendingRequest]] = [[] for _ in ready]
            for request in waiting:
                request.rotation = request.rotation or self._first_rotation(request, ready)
                shares[(request.rotation + request.attempt) % len(ready)].append(request)
            for server, share in zip(ready, shares, strict=True):
                if share:
                    self._dispatch(server, share)

    def _first_rotation(self, request: PendingRequest, ready: list[ServerConnection]) -> int:
        """Return the rotation that selects a new request's server: usually the current one."""
        # Large and marked requests go straight to the leader. Only a leader reports a term.
        if request.size >= LARGE_REQUEST_BYTES or LEADER_MARK in request.body:
            leader = max(ready, key=attrgetter("term"))
            if leader.term:
                return len(ready) + ready.index(leader)  # 0 would mean that it has no rotation yet
        return self._rotation

    def _dispatch(self, server: ServerConnection, requests: list[PendingRequest]) -> None:
        """Dispatch as many of these requests as the server has room for, and queue the rest again."""
        for batch in wire.batches(requests):
            if server.size < IN_FLIGHT_BYTES_PER_SERVER:
                self._dispatch_batch(server, batch)
            else:
                self._waiting.extend(batch)

    def _dispatch_batch(self, server: ServerConnection, batch: tuple[PendingRequest, ...]) -> None:
        now = self._now.monotonic
        rows = tuple(
            [
                wire.ForwardedRequest(
                    request.id,
                    request.attempt + 1,
                    max(0, int(1000 * (request.arrived_at + REQUEST_TIMEOUT_SECONDS - now))),
                    request.body,
                )
                for request in batch
            ]
        )
        clock = self.clock.tick()
        if not self._send(server, wire.Requests(server.session, rows, clock, self._now.wall)):
            self._waiting.extend(batch)
            return
        self.counters.handed_out += len(batch)
        for request in batch:
            request.attempt += 1
            request.server, request.dispatched_at, request.clock, request.refusal = server, now, clock, b""
            server.requests[request.id] = request
            server.size += request.size

    # Servers

    def receive_from_server(self, identity: bytes, frame: bytes, now: Instant) -> None:
        """Handle a frame from a server."""
        self._now = now
        try:
            message = wire.TO_BROKER.decode(frame)
        except Refusal:
            self.counters.malformed += 1
            return
        server = self.servers.get(identity)
        if isinstance(message, wire.ServerHeartbeat) and not self.fence.admits(message, now.monotonic):
            self._turn_away(identity)
            return
        if server is None and isinstance(message, wire.InProgress):
            return  # it may be from another cluster, whose clock must not be adopted
        self.clock.join(message.clock)
        if isinstance(message, wire.Replies):
            for reply in message.replies:
                self._handle_reply(reply)
        elif isinstance(message, wire.ServerHeartbeat):
            server = self._handle_heartbeat(identity, message)
        elif server is not None:
            server.in_progress, server.received = frozenset(message.ids), message.received
        if server is not None:
            server.heard_at = now.monotonic

    def _handle_heartbeat(self, identity: bytes, message: wire.ServerHeartbeat) -> ServerConnection:
        server = self.servers.get(identity)
        if server is not None and server.session != message.session:
            self._drop_server(server)
            server = None
        if server is None:
            server = ServerConnection(
                identity, message.name, message.session, message.accepts, self._now.monotonic
            )
            self.servers[identity] = server
            self._send_heartbeat(server)
        server.accepts, server.term = message.accepts, message.term
        server.waiting_reason = REASON_BY_WIRE_NAME.get(message.waiting_reason)
        if message.accepts and message.term > self._term:
            self._term = message.term
            self._resend_to_leader(server)
        return server

    def _turn_away(self, identity: bytes) -> None:
        """Stop using a server that the fence doesn't admit, and tell it which cluster this broker serves."""
        if identity in self.servers:  # it had no cluster until now
            self._drop_server(self.servers[identity])
        if self.fence.cluster:
            self._to_server(identity, wire.TO_SERVER.encode(self._heartbeat()))

    def _resend_to_leader(self, leader: ServerConnection) -> None:
        """Resend all requests in flight to a newly elected leader.

        Any of them may be stuck at the old leader, and the other servers may not know the new leader yet.
        """
        self._dispatch(leader, [request for request in self.pending.values() if self._unassign(request)])

    def _handle_reply(self, reply: wire.ForwardedReply) -> None:
        request = self.pending.get(reply.id)
        if request is None or reply.attempt > request.attempt:
            self.counters.stray += 1
        elif reply.result == wire.SUCCESS:
            self.counters.succeeded += 1
            self._succeeded_at = self._now.monotonic
            self._answer(request, reply.body)
        elif reply.attempt < request.attempt:
            self.counters.stray += 1  # the newer attempt may still succeed
        elif reply.result == wire.REFUSAL:
            self._count_refusal(REFUSED_BY_SERVER)
            self._answer(request, reply.body)
        elif reply.result == wire.BUSY and self._note_busy_server(request):
            self._count_refusal(Code.OVERLOADED.value.code)
            self._answer(request, reply.body)
        else:
            self.counters.later += 1
            request.refusal = reply.body
            if self._unassign(request):
                all_declined = request.attempt % max(1, len(self.servers)) == 0
                (self._declined if all_declined else self._waiting).append(request)

    def _note_busy_server(self, request: PendingRequest) -> bool:
        """Return whether the whole board is overloaded, rather than just the server that has refused a read."""
        now = self._now.monotonic
        if request.attempt > 1 or len(self.servers) == 1:
            self._overloaded_until = now + OVERLOAD_SECONDS
        return now < self._overloaded_until

    def _send(self, server: ServerConnection, message: wire.ToServer) -> bool:
        """Send a message and return whether that worked. If it didn't, drop the server."""
        if self._to_server(server.identity, wire.TO_SERVER.encode(message)):
            return True
        self.counters.unsent += 1
        self._drop_server(server)
        return False

    def _send_heartbeat(self, server: ServerConnection) -> None:
        self._send(server, self._heartbeat())

    def _heartbeat(self) -> wire.BrokerHeartbeat:
        foreign = self.fence.foreign_server(self._now.monotonic)
        sighting = (b"", "") if foreign is None else (foreign.cluster, foreign.name)
        return wire.BrokerHeartbeat(
            self.prefix, self.clock.tick(), self._now.wall, self.fence.cluster, *sighting
        )

    def _drop_server(self, server: ServerConnection) -> None:
        """Drop a server until it is heard from again, and queue its requests for the other servers."""
        self.servers.pop(server.identity, None)
        lost = [*server.requests.values()]
        for request in lost:
            self._unassign(request)
        self._waiting[:0] = lost
        self.counters.handed_on += len(lost)

    def _unassign(self, request: PendingRequest) -> bool:
        """Detach a request from the server that is working on it. Return False if there is no such server."""
        if request.server is None:
            return False
        del request.server.requests[request.id]
        request.server.size -= request.size
        request.server = None
        return True

    # Timers

    def tick(self, now: Instant) -> None:
        """Drop silent servers, send heartbeats, and retry or time out requests. Call this every 50 to 100 ms.

        See `is_idle` for the exception.
        """
        self._now = now
        moment = now.monotonic
        for server in [*self.servers.values()]:
            if moment - server.heard_at >= wire.HEARTBEAT_TIMEOUT_SECONDS:
                self._drop_server(server)
        if moment - self._heartbeat_sent_at >= wire.HEARTBEAT_INTERVAL_SECONDS:
            self._heartbeat_sent_at = moment
            for server in [*self.servers.values()]:
                self._send_heartbeat(server)
        self._waiting[:0] = self._declined
        self._declined.clear()
        self._check_timeouts(moment)
        if self._drain_until is not None and moment >= self._drain_until:
            for request in [*self.pending.values()]:
                self._time_out(request)
            self._dequeue_answered()

    @property
    def is_idle(self) -> bool:
        """Whether the latest tick has left nothing to do until the next heartbeat or request."""
        return not self.pending and self._heartbeat_sent_at == self._now.monotonic

    def _check_timeouts(self, now: float) -> None:
        if now - self._succeeded_at >= STALL_SECONDS:
            self._stalled_at = now
        late = [
            *takewhile(lambda request: now - request.arrived_at >= RETRY_AFTER_SECONDS, self.pending.values())
        ]
        for request in late:
            if now - request.arrived_at >= REQUEST_TIMEOUT_SECONDS:
                self._time_out(request)
            elif not request.attempt:
                if now - max(request.arrived_at, self._stalled_at) >= QUEUE_TIMEOUT_SECONDS:
                    self._time_out(request)
            elif self._is_retry_due(request, now) and self._unassign(request):
                self._waiting.append(request)
                self.counters.handed_on += 1
        if late:
            self._dequeue_answered()

    def _dequeue_answered(self) -> None:
        self._waiting = [request for request in self._waiting if request.id in self.pending]
        self._new.remove(lambda request: request.id not in self.pending)

    def _is_retry_due(self, request: PendingRequest, now: float) -> bool:
        waited = now - request.dispatched_at
        if request.server is None or any(
            request.id in server.in_progress for server in self.servers.values()
        ):
            return False
        has_arrived = request.server.received >= request.clock
        return waited >= (RETRY_AFTER_SECONDS if has_arrived else UNREPORTED_RETRY_SECONDS)

    def drain(self, now: Instant) -> None:
        """Start shutting down: refuse new requests, and wait up to `DRAIN_TIMEOUT_SECONDS` for outstanding replies."""
        self._drain_until = now.monotonic + DRAIN_TIMEOUT_SECONDS

    @property
    def is_draining(self) -> bool:
        return self._drain_until is not None

    # Answers

    def _time_out(self, request: PendingRequest) -> None:
        """Answer a request that no server has answered in time."""
        if request.refusal:
            self._count_refusal(_error_code_of(request.refusal))
            self._answer(request, request.refusal)
        else:
            # A request that was dispatched may still take effect.
            refusal = Refusal(Code.TIMED_OUT) if request.attempt else self._undispatched_refusal()
            self._answer(request, self._encode_refusal(request.body, refusal))

    def _undispatched_refusal(self) -> Refusal:
        """Return why no server took a request, with the reason if all servers wait for the same role."""
        if any(server.accepts for server in self.servers.values()):
            return Refusal(Code.OVERLOADED)
        reasons = {server.waiting_reason for server in self.servers.values()}
        return Refusal(Code.NO_SERVERS, reason=reasons.pop() if len(reasons) == 1 else None)

    def _answer(self, request: PendingRequest, body: bytes) -> None:
        self._unassign(request)
        self._forget(request)
        self.counters.answered += 1
        self.counters.latency_seconds += self._now.monotonic - request.arrived_at
        self._to_client(request.envelope, body)

    def _forget(self, request: PendingRequest) -> None:
        del self.pending[request.id]
        self.size -= request.size
        client = request.envelope[0]
        load = self.clients[client]
        load.requests -= 1
        load.size -= request.size
        if not load.requests:
            del self.clients[client]

    def _refuse(self, envelope: Envelope, body: bytes, refusal: Refusal) -> None:
        self._to_client(envelope, self._encode_refusal(body, refusal))

    def _encode_refusal(self, body: bytes, refusal: Refusal) -> bytes:
        """Encode a refusal in the request's envelope format and encoding. Only here does the broker decode a request."""
        header, clock = read_header(body)
        self.clock.receive(clock)
        self._count_refusal(refusal.word)
        return refuse(header, refusal, self.clock.tick(), self._now.wall)

    def _count_refusal(self, code: str) -> None:
        self.counters.refused[code] = self.counters.refused.get(code, 0) + 1


def _error_code_of(body: bytes) -> str:
    """Return the error code in the body of a server's ``RETRY_ELSEWHERE`` reply."""
    refusal = refusal_in(body)
    return REFUSED_BY_SERVER if refusal is None else refusal.word
