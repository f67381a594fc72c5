"""Routes requests: forwards writes to the leader, executes all other requests, and sends the replies."""

from collections.abc import Callable
from functools import partial
from typing import Any, Final

import attrs

from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.settings import RATE_LIMITED
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.group_commit import CallLater, GroupCommit
from bulletin.core.operations.replies import Reply, Result
from bulletin.core.operations.request_codec import read as read_request
from bulletin.core.operations.table import Credential, Query, ReadLevel, Write
from bulletin.core.repairs.command_names import is_of_kind
from bulletin.core.server.admission.cleanup import full_disk_refusal, reserve_share
from bulletin.core.server.admission.rate_limit import RateLimit
from bulletin.core.server.admission.traffic import Traffic, sender_of
from bulletin.core.server.auth.key_derivation import DerivationQueue
from bulletin.core.server.auth.passwords import DeriveKey
from bulletin.core.server.blobs.claim import UseBlobs
from bulletin.core.server.blobs.service import BlobService
from bulletin.core.server.cluster.clock_sync import ClockSync
from bulletin.core.server.context import ServerContext
from bulletin.core.server.file_requests import LoadBlobs, ReplicateBlobs
from bulletin.core.server.replica import Replica
from bulletin.core.server.request_steps import Derive, NextTurn, Propose, Read, Request, Suspend
from bulletin.core.server.requests import Requests
from bulletin.core.wire import broker as broker_wire
from bulletin.core.wire.peers import AdminRequest, ForwardedReplies, ForwardedRequests, TrafficHandover

NO_LEADER_TIMEOUT_SECONDS: Final = 1.5
"""Requests that need a leader are refused after this long without one. An election takes less."""

ADMIN_REQUEST_TIMEOUT_MILLISECONDS: Final = 5000

QUEUED_COMMANDS_MAX: Final = 8192
"""The maximum number of commands that wait for the log. Further writes are refused."""


class RequestRouter:
    """Tracks the requests that this server is executing, and those that wait to be forwarded to the leader.

    :param requests: decides which operations (reads, log writes, key derivations) each request needs.
    :param derive: derives a key from a password, asynchronously.
    """

    def __init__(
        self,
        context: ServerContext,
        requests: Requests,
        clock_sync: ClockSync,
        derive: DeriveKey,
        blobs: BlobService,
        later: CallLater,
    ) -> None:
        self._context: Final = context
        self._requests: Final = requests
        self._clock_sync: Final = clock_sync
        self._derive: Final = derive
        self._blobs: Final = blobs
        self._later: Final = later
        self._brokers: Final = context.brokers
        self._proposals: Final = context.proposals
        self._finished: Final = context.finished
        self.derivations: Final = DerivationQueue(context.finished, self._start_derivation)
        self.replica: Replica | None = None
        """The server's copy of the board, or None while it has none. The server sets this attribute."""
        self.held: list[tuple[float, broker_wire.ForwardedRequest]] = []
        """The undecoded requests that must be forwarded to the leader, each with its deadline."""
        self.in_progress: Final[dict[bytes, Request]] = {}
        """The brokers' requests that this server is handling, by id."""
        self._brokers.in_progress = self._in_progress
        self._traffic: Final = Traffic(lambda: len(self.replica.membership.members) if self.replica else 1)
        self._has_write_counts = False
        self._rate_limit: Final = RateLimit()
        self.group_commit: Final = GroupCommit[Request](
            self.in_progress, later, partial(context.dispatch, self._start_group)
        )
        self._traffic.register(requests.features)

    def _in_progress(self, now: Instant) -> list[bytes] | None:
        if self.replica is None:
            return None
        blocked = self.replica.reads.blocked()
        return [
            id_
            for id_, each in self.in_progress.items()
            if each.deadline > now.monotonic and id_ not in blocked
        ]

    # Accepting requests

    def accept(self, raw: broker_wire.ForwardedRequest, now: Instant, forwarded_by: bytes = b"") -> None:
        """Decode a request from a broker and start executing it.

        If it is a write and this server is not the leader, queue it to be forwarded to the leader instead.
        """
        known = self.in_progress.get(raw.id)
        if known is not None:
            if raw.attempt > known.attempt:  # The broker timed out and resent the request.
                known.attempt, known.forwarded_by = raw.attempt, forwarded_by
            return
        request, replica = self._requests.open(raw, now), self.replica
        if isinstance(request.operation, Write) and replica is not None and not replica.log.is_leader:
            self.hold(raw, replica, now)
            return
        request.is_from_broker, request.forwarded_by = True, forwarded_by
        self.in_progress[raw.id] = request
        if replica is None:
            self._start(request, now)
        else:
            for admitted in self._admit(request, replica, now):
                self._start(admitted, now)

    def _admit(self, request: Request, replica: Replica, now: Instant) -> list[Request]:
        """Count a request for its sender. Return those that the rate limit and group commit let start now."""
        settings = replica.board.settings
        name, is_proven = sender_of(request, settings, self._requests.board_time(now))
        is_admitted = not settings.get(RATE_LIMITED) or self._rate_limit.admit(
            request, name, is_proven, settings, now
        )
        is_write = isinstance(request.operation, Write)
        self._traffic.count(name, is_proven, request.size if is_write else 0, not is_admitted)
        if not is_admitted:
            return []
        if not isinstance(request.operation, Write):
            return [request]
        has_waited = request.attempt > 1 or request.incoming.is_for_leader
        delay = 0.0 if has_waited else request.operation.commit_delay()
        return self.group_commit.submit(request, request.id, name, delay, now.monotonic)

    def _start_group(self) -> None:
        now = self._context.clock()
        for request in self.group_commit.release(now.monotonic):
            self._start(request, now)

    def tick(self, now: Instant) -> None:
        self.derivations.tick(now)
        self._traffic.tick(now.monotonic)
        if self.replica is not None:
            self._hand_over_traffic(self.replica)
        admitted, refused = self._rate_limit.tick(now.monotonic)
        for request in admitted:
            self._start(request, now)
        for request in refused:
            self._answer(
                request, attrs.evolve(request.refusal(Code.OVERLOADED), reason=Reason.RATE_LIMITED), now
            )

    def _hand_over_traffic(self, replica: Replica) -> None:
        """Pass the counts on after losing leadership, which a flood causes by filling the leader's disk."""
        leader = replica.log.leader
        if leader == self._context.member:
            self._has_write_counts = True
        elif self._has_write_counts and leader is not None:
            self._has_write_counts = False
            replica.peers.send(leader, TrafficHandover(self._traffic.hand_over()))

    def take_over_traffic(self, body: bytes) -> None:
        self._traffic.take_over(body)
        self._has_write_counts = True  # the leadership may have moved on already

    def accept_forwarded(self, peer: bytes, requests: list[Any], now: Instant) -> None:
        """Start executing the requests that a peer has forwarded to this server as the leader.

        If this server is no longer the leader, it drops them, and the broker resends them.
        """
        if self.replica is not None and self.replica.log.is_leader:
            for fields in requests:
                self.accept(broker_wire.ForwardedRequest._make(fields), now, peer)

    def accept_from_admin(self, body: bytes, done: Callable[[bytes], object], now: Instant) -> None:
        """Execute a request with administrator permissions. A follower forwards writes to the leader instead."""
        id_ = self._context.rng.randbytes(broker_wire.ID_BYTES)
        raw = broker_wire.ForwardedRequest(id_, 1, ADMIN_REQUEST_TIMEOUT_MILLISECONDS, body)
        request, replica = self._requests.open(raw, now), self.replica
        request.auth_method, request.deliver = AuthMethod.ADMINISTRATOR, done
        if isinstance(request.operation, Write) and replica is not None and not replica.log.is_leader:

            def on_reply(reply: bytes | None) -> None:
                if reply is None:
                    self._answer(
                        request, request.refusal(Code.NO_LEADER, had_no_effect=False), self._context.clock()
                    )
                else:
                    done(reply)

            replica.membership_manager.forward_to_leader(AdminRequest, body, on_reply, now)
        else:
            self._start(request, now)

    def _start(self, request: Request, now: Instant) -> None:
        operation, replica, disk = request.operation, self.replica, self._context.disk
        if isinstance(operation, Refusal):
            if operation.code is Code.REPLICATED_FORBIDDEN:
                self._context.notices.add_rate_limited(
                    "replicado",
                    "Refused a request with the field 'replicado', which is reserved for servers. Remove the "
                    "field from the client that sent it.",
                    now,
                )
        elif replica is None or (request.is_from_broker and not self._brokers.is_accepting):
            operation = request.refusal(Code.NO_SERVERS)
        elif request.deadline <= now.monotonic and not replica.is_leaderless(NO_LEADER_TIMEOUT_SECONDS, now):
            operation = request.refusal(Code.TIMED_OUT)
        elif disk.is_full and operation.credential is not Credential.PASSWORD:
            operation = self._disk_refusal(request, replica, now) or operation
        if isinstance(operation, Refusal):
            self._finished.append((request, operation))
        else:
            self.run_step(request, self._requests.begin(request, now), now)

    def _disk_refusal(self, request: Request, replica: Replica, now: Instant) -> Refusal | None:
        """Return a refusal if a request needs room on the full disk, and may not use the reserve."""
        operation, settings, time = request.operation, replica.board.settings, self._requests.board_time(now)
        if (
            not isinstance(operation, Write)
            or operation.changes_nothing
            or replica.try_leadership_transfer(now)
        ):
            return None
        has_room = self._context.disk.has_reserve(reserve_share(request, settings, time))
        return None if has_room else full_disk_refusal(request, settings, time)

    def _late_disk_refusal(self, request: Request, now: Instant) -> Refusal | None:
        """Check a password login only once its password is verified, or the refusal would reveal who is staff."""
        is_login = (
            isinstance(request.operation, Write) and request.operation.credential is Credential.PASSWORD
        )
        return self._disk_refusal(request, self.replica, now) if is_login and self.replica else None

    # Running steps

    def run_step(self, request: Request, step: object, now: Instant) -> None:
        """Start the operation that a request needs next: a log write, a read, a key derivation, or work on blobs.

        If ``step`` is a result or a refusal instead, send it as the request's reply.
        """
        match step:
            case Propose() if self._context.disk.is_full and (
                refusal := self._late_disk_refusal(request, now)
            ):
                self._finished.append((request, refusal))
            case Propose():
                self._queue_command(request, step.command)
            case Reply():  # The usual result comes early, because class patterns are slow.
                self._answer(request, step, now)
            case Read():
                self._start_read(request, step, now)
            case ReplicateBlobs() | LoadBlobs() | UseBlobs():
                self._blobs.run_step(request, step)
            case Derive():
                self.derivations.enqueue(request, step)
            case NextTurn():
                self._later(0, partial(self._context.dispatch, self._finished.append, (request, None)))
            case Suspend():
                pass  # its feature ends the step
            case _:
                assert isinstance(step, Result | Refusal)
                self._answer(request, step, now)

    def _queue_command(self, request: Request, command: bytes) -> None:
        refused = self._context.config.refused_commands
        if refused and is_of_kind(command, refused):
            self._finished.append((request, Refusal(Code.FORBIDDEN, reason=Reason.COMMAND_REFUSED)))
        elif len(self._proposals.queued) < QUEUED_COMMANDS_MAX:
            self._proposals.queued.append((request, command))
            self._context.schedule_turn()
        else:
            self._finished.append((request, request.refusal(Code.OVERLOADED)))

    def _start_read(self, request: Request, read: Read, now: Instant) -> None:
        replica = self.replica
        if replica is None:  # The installation of a snapshot began during an earlier step.
            self._finished.append((request, request.refusal(Code.NO_SERVERS)))
        elif read.query.level is ReadLevel.LOCAL or not replica.is_leaderless(NO_LEADER_TIMEOUT_SECONDS, now):
            replica.reads.begin(request, read)
            self._context.schedule_turn()
        else:
            self._finished.append((request, request.refusal(Code.NO_LEADER)))

    def _start_derivation(self, step: Derive) -> None:
        self._derive(
            step.password.encode(), step.salt, partial(self._context.dispatch, self._on_derived, step)
        )

    def _on_derived(self, step: Derive, key: bytes | None) -> None:
        self.derivations.complete(step, key, self._context.clock())

    # Replying

    def _answer(self, request: Request, result: Result | Refusal, now: Instant) -> None:
        """Send the reply to a request.

        If its broker is not connected here, the reply goes through the peer that forwarded the request. Replies to queries never take that
        detour, because they may be too large. Queries are rarely forwarded anyway.
        """
        if not request.is_from_broker:
            if request.deliver is not None:
                request.deliver(self._encode_reply(request, result, now).body)
            return
        self._clock_sync.count_messages(1)
        if self.in_progress.pop(request.id, None) is not request:
            return
        reply = self._encode_reply(request, result, now)
        if request.bucket is not None:
            self._rate_limit.charge_reply(request, len(reply.body))
        if (
            request.forwarded_by
            and not isinstance(request.operation, Query)
            and not self._brokers.is_sender_connected(reply.id, now)
            and self.replica is not None
        ):
            self.replica.peers.send(request.forwarded_by, ForwardedReplies([reply]))
            self._context.schedule_turn()
        else:
            self._brokers.reply(reply)

    def _encode_reply(
        self, request: Request, result: Result | Refusal, now: Instant
    ) -> broker_wire.ForwardedReply:
        if isinstance(result, Refusal) and result.code is Code.NO_LEADER and self.replica is not None:
            log = self.replica.log
            if log.leaderless_reason is not None:
                # With a full log no other server would do better, and after DISK_FULL the broker tries none.
                code = Code.DISK_FULL if log.is_out_of_space else Code.NO_LEADER
                result = Refusal(code, reason=log.leaderless_reason, definite=result.definite)
        return self._requests.reply(request, result, now)

    # Forwarding to the leader

    def hold(self, raw: broker_wire.ForwardedRequest, replica: Replica, now: Instant) -> None:
        """Queue a request to be forwarded to the leader, or refuse it if there has been no leader for too long."""
        if replica.is_leaderless(NO_LEADER_TIMEOUT_SECONDS, now):
            request = self._requests.open(raw, now)
            self._brokers.reply(self._encode_reply(request, request.refusal(Code.NO_LEADER), now))
        else:
            self.held.append((now.monotonic + raw.milliseconds_left / 1000, raw))

    def forward_held(self, leader: bytes, replica: Replica, now: Instant) -> None:
        """Forward the queued writes to the leader, or execute them here if this server has become the leader."""
        held, self.held = self.held, []
        if leader == self._context.member:
            for _, raw in held:
                self.accept(raw, now)
            self._proposals.propose(replica.log)
            return
        seconds = now.monotonic
        unexpired = [(deadline, raw) for deadline, raw in held if deadline > seconds]
        requests = [
            broker_wire.ForwardedRequest(raw.id, raw.attempt, int(1000 * (deadline - seconds)), raw.body)
            for deadline, raw in unexpired
        ]
        batch = next(broker_wire.batches(requests), ())
        if batch:
            replica.peers.send(leader, ForwardedRequests(list(batch)))
            if (trace := self._context.trace) is not None:
                for raw in batch:
                    trace.request(read_request(raw.body), "forwarded to the leader")
        if len(batch) < len(unexpired):  # The rest does not fit into this frame.
            self.held = unexpired[len(batch) :]
            self._context.schedule_turn()

    # Requests that can't complete

    def abandon_writes(self) -> None:
        """Drop all pending writes after this server has lost the leadership.

        Writes from a broker get no reply, because the broker resends them to the new leader. All other writes
        are refused.
        """
        for request in self._proposals.drain():
            if request.is_from_broker:
                self.in_progress.pop(request.id, None)
                if request.steps is not None:
                    request.steps.close()
            else:
                self._finished.append((request, request.refusal(Code.NO_LEADER, had_no_effect=False)))

    def expire(self, replica: Replica, now: Instant) -> None:
        """Refuse reads that have timed out, and requests that have waited too long for a leader.

        Other requests need no timeout here, because the broker that sent them enforces one.
        """
        leaderless = replica.is_leaderless(NO_LEADER_TIMEOUT_SECONDS, now)
        replica.reads.expire(now, leaderless=leaderless, stuck=replica.log.status().stalled)
        if leaderless:
            held, self.held = self.held, []
            for _, raw in held:
                self.hold(raw, replica, now)
