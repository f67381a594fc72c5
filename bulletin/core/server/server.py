"""The entry point of a server's core: it decodes inputs, runs turns and timers, and shuts down.

Input handlers only record work and schedule a *turn*. :meth:`ServerCore.turn` then does that work in one batch.

The path of a post::

    a follower   RequestRouter.forward_held   forwards the request to the leader without decoding it
    the leader   RequestRouter.accept         decodes the request and turns it into a command (requests.py)
                 Proposals.propose            batches all new commands into one entry, which the log replicates
    all servers  Replica._apply               applies the entry once a quorum has it on disk
    the leader   Proposals.complete           queues the reply and the publication; the end of the reactor turn sends both
"""

from collections.abc import Callable, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any, Final

from bulletin.core.board.failures import CommandFailed, UnknownCommandError
from bulletin.core.board.handlers.periods import PeriodKind
from bulletin.core.clocks import CorrectedClock, Instant, LamportClock
from bulletin.core.durations import format_duration
from bulletin.core.errors import Refusal
from bulletin.core.group_commit import CallLater
from bulletin.core.levels import SERVED_LEVEL
from bulletin.core.log.interface import (
    LogMismatch,
)
from bulletin.core.log.membership import Member, Membership
from bulletin.core.log.messages import LogMessage
from bulletin.core.operations.request_codec import starts_like_write
from bulletin.core.raft.divergence import Diverged, Forked
from bulletin.core.raft.write_ahead_log import LogDamaged
from bulletin.core.server import file_requests
from bulletin.core.server.admission.disk_space import DiskSpace
from bulletin.core.server.auth.login import PasswordLogins
from bulletin.core.server.auth.passwords import SALT_BYTES, DeriveKey, derive_at_once
from bulletin.core.server.auth.provider_keys import FetchKeys, ProviderKeys, without_network
from bulletin.core.server.auth.sso_login import SsoLogins
from bulletin.core.server.blobs.service import BlobService
from bulletin.core.server.cluster.addresses import Addresses
from bulletin.core.server.cluster.bootstrap import Bootstrap
from bulletin.core.server.cluster.brokers import PAUSE_TIMEOUT_SECONDS, Brokers
from bulletin.core.server.cluster.clock_sync import ClockSync
from bulletin.core.server.cluster.membership_messages import (
    Answer,
    Question,
    VoterChangeOutcome,
    VoterChangeReply,
)
from bulletin.core.server.cluster.placement import MachineLayout
from bulletin.core.server.config import JOIN_ONLY, ServerConfig
from bulletin.core.server.context import ServerContext
from bulletin.core.server.dates import DateRecorder
from bulletin.core.server.deletions import Deletions
from bulletin.core.server.feed.journal import Journal
from bulletin.core.server.feed.operations import FeedOperations
from bulletin.core.server.feed.presence import UnpublishedPresence
from bulletin.core.server.interfaces import OperatorLog, ServerTransport
from bulletin.core.server.later.deliveries import Deliveries
from bulletin.core.server.later.notes import Translator, only_english
from bulletin.core.server.later.operations import LaterOperations
from bulletin.core.server.mail.gateway import MailGateway
from bulletin.core.server.mail.mailer import Mailer
from bulletin.core.server.period_scans import PeriodScan
from bulletin.core.server.push.gateway import PushGateway
from bulletin.core.server.push.operations import DisabledPush
from bulletin.core.server.push.pusher import Pusher
from bulletin.core.server.reference_client import ReferenceClient
from bulletin.core.server.replica import Replica
from bulletin.core.server.reporting.counters import ServerCounters
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.server.reporting.security_log import SecurityLog
from bulletin.core.server.reporting.trace import Trace
from bulletin.core.server.request_steps import Request
from bulletin.core.server.requests import Requests
from bulletin.core.server.retention import Retention
from bulletin.core.server.router import RequestRouter
from bulletin.core.server.status import STALE_DATA_DIRECTORY, ServerStatus, describe_fork
from bulletin.core.server.upgrades import Upgrades
from bulletin.core.server.warnings import Warnings
from bulletin.core.server.writing import post_inspection
from bulletin.core.server.writing.proposals import Proposals
from bulletin.core.server.writing.publisher import Publisher
from bulletin.core.store.errors import StoreError
from bulletin.core.store.interface import OpenedStore, Store
from bulletin.core.wire import broker as broker_wire, peers as peer_wire, reference as reference_wire
from bulletin.core.wire.broker import BrokerHeartbeat
from bulletin.core.wire.peers import (
    AdminRequest,
    BlobMessage,
    ForwardedReplies,
    ForwardedRequests,
    LeaderReply,
    MembershipRequest,
    PeerMessage,
    SnapshotData,
    SnapshotRequest,
    TrafficHandover,
    UsersOnline,
)

if TYPE_CHECKING:
    from random import Random

    from bulletin.core.etcd.backend import EtcdBackend
    from bulletin.core.etcd.keys import Json
    from bulletin.core.etcd.requests import EtcdRequest

INTERNAL_ERROR: Final = (
    "Internal error. The server stopped to protect its data. Restart it, and report the traceback in its log."
)

SHUTDOWN_GRACE_SECONDS: Final = 2.0
"""The grace period for open requests during shutdown."""

PUSH_GRACE_SECONDS: Final = 10.0
"""The grace period while pushes are going out and another server leads. systemd and Compose kill after 15 s."""

NO_LEADER_WARNING_SECONDS: Final = 5.0
"""The operator is warned after this long without a leader."""

CallSoon = Callable[[Callable[[], None]], Callable[[], object]]
"""Schedules a function for the next iteration of the event loop, and returns a function that cancels the call."""


Job = Callable[[Replica, Instant], Request | None]
"""Background work, called at each tick of a server with a replica. A leader's job checks the leadership.

To read or to propose, it returns an `internal_request`, whose steps the server runs.
"""


class ServerCore:
    """A server without I/O. All methods must be called from one thread, and none of them blocks.

    :param opened: the data found on disk at startup.
    :param rng: the system's random generator, or a seeded one in a simulation.
    :param soon: schedules the turns.
    :param later: schedules timers that are shorter than a tick. Cancelling one that has fired must be a no-op.
    :param now: returns the current time.
    :param operator_log: writes the operator's log.
    :param transport: sends the server's messages. It may be set later, but before the first turn.
    :param derive: derives keys from passwords. The default is only suitable for simulations.
    :param etcd: the etcd backend that holds the log, or None if the servers replicate it with Raft.
    :param push: sends Web Push messages, or None to refuse subscriptions.
    :param mail: sends e-mail, or None if there is no mail server.
    :param fetch_keys: downloads the keys of the single sign-on provider.
    :param suspended: returns the total seconds for which the machine has been suspended.
    :param translator: translates the notes that the board writes for users.
    """

    def __init__(
        self,
        config: ServerConfig,
        store: Store,
        opened: OpenedStore,
        *,
        rng: Random,
        soon: CallSoon,
        later: CallLater,
        now: Callable[[], Instant],
        operator_log: OperatorLog,
        transport: ServerTransport | None = None,
        derive: DeriveKey = derive_at_once,
        etcd: EtcdBackend | None = None,
        push: PushGateway | None = None,
        mail: MailGateway | None = None,
        fetch_keys: FetchKeys = without_network,
        suspended: Callable[[], float] = lambda: 0.0,
        translator: Translator = only_english,
    ) -> None:
        self.config: Final = config
        self.member: Final = opened.member
        """This server's id, which was generated when its data directory was created."""
        self.transport = transport
        self.is_stopped = False
        self.layout = MachineLayout()
        """The board's machines, if it has a topology. The caller keeps this attribute current."""
        self._store, self._call_soon, self._now, self._operator_log, self._etcd = (
            store,
            soon,
            now,
            operator_log,
            etcd,
        )
        self._cancel_turn: Callable[[], object] | None = None
        self._suspended, self._suspended_before = suspended, suspended()
        self.now = now()
        """The time at which the current input or reactor turn began."""
        self.counters: Final = ServerCounters()
        self.notices: Final = Notices()
        self.security_log: Final = SecurityLog(self.notices)
        self.lamport: Final = LamportClock()
        self._trace: Final = Trace(self.lamport, self.notices) if config.trace else None
        self.time: Final = CorrectedClock(self.now, config.clock_offset, config.clock_drift_ppm)
        self.clock_sync: Final = ClockSync(config.name, self.time, self.notices, self.now, self._trace)
        self.publisher: Final = Publisher(self.lamport, flat_only=config.flat_publications)
        self._presence: Final = UnpublishedPresence()
        self.requests: Final = Requests(
            self.lamport, self.time, now, rng.randbytes, self.security_log, self._trace
        )
        password_salt = rng.randbytes(SALT_BYTES)
        self.brokers: Final = Brokers(config.name, config.brokers)
        self.bootstrap: Final = Bootstrap(
            config.name,
            config.endpoint,
            opened.member,
            config.expect,
            opened.document,
            self.notices,
            config.admin_command,
        )
        self.addresses: Final = Addresses(opened.member, self.notices)
        self.disk: Final = DiskSpace(config.free_bytes_min, self.notices)
        self._finished: Final[list[tuple[Request, Any]]] = []
        self._proposals: Final = Proposals(self.publisher, self._finished, self.security_log)
        self._context: Final = ServerContext(
            config=config,
            member=opened.member,
            store=store,
            rng=rng,
            clock=now,
            dispatch=self._dispatch,
            schedule_turn=self._schedule_turn,
            later=later,
            fail=self.fail,
            lamport=self.lamport,
            notices=self.notices,
            counters=self.counters,
            addresses=self.addresses,
            brokers=self.brokers,
            publisher=self.publisher,
            disk=self.disk,
            proposals=self._proposals,
            finished=self._finished,
            trace=self._trace,
        )
        self.blobs: Final = BlobService(self._context, self.requests)
        self.router: Final = RequestRouter(
            self._context, self.requests, self.clock_sync, derive, self.blobs, later
        )
        self.pusher: Final = None if push is None else Pusher(self._context, self.time, self.requests, push)
        self._upgrades: Final = Upgrades(self._context, self.requests)
        self.reference: Final = ReferenceClient(
            self._context,
            self.bootstrap,
            self.clock_sync,
            self.time,
            self._upgrades,
            may_bootstrap=etcd is None,
        )
        self._status: Final = ServerStatus(self._context, self.bootstrap, self.clock_sync)
        provider_keys = ProviderKeys(fetch_keys, now, self.notices)
        self._deletions: Deletions = Deletions(
            self.requests, self._context, lambda: self._run_job(self._deletions.tick)
        )
        passwords = PasswordLogins(
            self.time, now, password_salt, self.requests.command, self.security_log.record_lockout
        )
        self.mailer: Final = Mailer(
            self._context, self.time, self.requests, passwords, lambda: self.replica, mail
        )
        self.warnings: Final = Warnings(self.clock_sync)
        self._register_features(provider_keys, passwords)
        LaterOperations(translator).register(self.requests.features)
        self._jobs: Final[Sequence[Job]] = (
            lambda replica, _: provider_keys.tick(replica.board.settings.logins.provider),
            DateRecorder(self.requests, self.time, self.notices).tick,
            Retention(self.requests, self.time, config.retention_scan_seconds).tick,
            *(PeriodScan(self.requests, self.time, kind).tick for kind in PeriodKind),
            self._deletions.tick,
            Deliveries(self.requests, self.time, translator).tick,
            *(() if self.pusher is None else (self.pusher.tick, self.pusher.expired_logins.tick)),
            *(() if mail is None else (self.mailer.tick_resets, self.mailer.tick)),
            *(() if mail is None else (self.mailer.tick_failure,)),
            self.blobs.claim.tick,
        )
        self.replica: Replica | None = None
        """This server's copy of the board.

        It is None until the board has been bootstrapped, and also while a snapshot is being installed.
        """
        if opened.board is not None:
            self._open_replica(opened)

    def _register_features(self, provider_keys: ProviderKeys, passwords: PasswordLogins) -> None:
        features, command = self.requests.features, self.requests.command
        passwords.register(features)
        provider_keys.register(features)
        SsoLogins(provider_keys, passwords, command, self.notices).register(features)
        self.security_log.register(features)
        self._deletions.register(features)
        self.mailer.register(features)
        self.warnings.register(features)
        post_inspection.register(features)
        file_requests.register(features, lambda: self._journal().board_id)
        FeedOperations(self.publisher.publish_presence, self._presence, self._journal).register(features)
        if self.pusher is None:
            DisabledPush().register(features)

    # Inputs from brokers

    def from_broker(self, number: int, parts: list[bytes]) -> None:
        """Handle a message from the broker with the given number."""
        try:
            (frame,) = parts
            message = broker_wire.TO_SERVER.decode(frame)
        except Refusal, ValueError:
            self._report_malformed("brokers", "a broker")
        else:
            self._dispatch(self._on_broker_message, number, message)

    def _on_broker_message(self, number: int, message: broker_wire.ToServer) -> None:
        if isinstance(message, BrokerHeartbeat):
            self.brokers.record_heartbeat(number, message, self.now)
            if not self.brokers.is_foreign(number):
                self.lamport.receive(message.clock)
            return
        self.lamport.receive(message.clock)
        self.brokers.received[number] = message.clock
        if message.session != self.brokers.session:
            self.counters.dropped["requests"] += len(message.requests)
        else:
            self.clock_sync.count_messages(len(message.requests))
            replica = self.replica
            for raw in message.requests:
                if replica is None or replica.log.is_leader or not starts_like_write(raw.body):
                    self.router.accept(raw, self.now)
                else:
                    self.router.hold(raw, replica, self.now)

    # Inputs from peers

    def from_peer(self, parts: list[bytes]) -> None:
        """Handle a frame from another server."""
        try:
            (part,) = parts
            frame = peer_wire.decode(part)
        except ValueError:
            self._report_malformed("peers", "another server")
        else:
            self._dispatch(self._on_peer_frame, frame)

    def link_changed(self, peer: bytes, is_up: bool) -> None:
        """Handle the opening or closing of the connection to a peer."""
        (self.addresses.connected.add if is_up else self.addresses.connected.discard)(peer)
        if self.replica is not None:
            self.replica.peers.forked.discard(peer)
            self._dispatch(self.replica.log.link_changed, peer, is_up)

    def report_unexpected_message(self, _parts: list[bytes]) -> None:
        """Report a message that arrived on a send-only socket."""
        self._report_malformed("peers", "another server")

    def _on_peer_frame(self, frame: peer_wire.Frame) -> None:
        replica = self.replica
        if replica is None:
            self.counters.dropped["peer_frames"] += 1
        elif replica.peers.accept(frame, self.now):
            self.lamport.receive(frame.clock)
            if self._trace is not None:
                self._trace.frame(frame, "received from", replica.peers.name_of(frame.sender))
            try:
                for message in frame.messages:
                    if isinstance(message, BlobMessage):
                        self.blobs.on_message(frame.sender, message, replica, self.now)
                    else:
                        self._on_peer_message(replica, frame.sender, message)
            except Forked:
                replica.refuse_fork(frame.sender)
            except LogDamaged, Refusal:  # It was corrupted in transit, or is from another version.
                self._report_malformed("peers", "another server")
            if frame.entry:
                replica.check_digests(self.now)

    def _on_peer_message(self, replica: Replica, sender: bytes, message: PeerMessage) -> None:  # noqa: C901 - one case per message
        match message:
            case LogMessage():
                replica.log.received(sender, message)
            case ForwardedRequests(requests):
                self.router.accept_forwarded(sender, requests, self.now)
            case ForwardedReplies(replies):
                for reply in replies:
                    self.brokers.reply(broker_wire.ForwardedReply._make(reply))
            case SnapshotRequest(offset, index):
                replica.send_snapshot(sender, offset, index, self.now)
            case SnapshotData(chunk):
                replica.snapshot_receiver.on_chunk(sender, chunk)
            case AdminRequest(request_id, body) if replica.log.is_leader:
                self.router.accept_from_admin(
                    body, partial(self._reply_to_follower, replica, sender, request_id), self.now
                )
            case MembershipRequest(request_id, body):
                replica.membership_manager.on_forwarded_question(sender, request_id, body, self.now)
            case TrafficHandover(body):
                self.router.take_over_traffic(body)
            case UsersOnline(users):
                self._presence.record(users, self.now)
            case LeaderReply(request_id, body):
                replica.membership_manager.on_leader_answer(request_id, body)

    def _reply_to_follower(self, replica: Replica, follower: bytes, request_id: int, reply: bytes) -> None:
        replica.peers.send(follower, LeaderReply(request_id, reply))
        self._schedule_turn()  # this turn has already sent its messages to the peers

    def _report_malformed(self, source: str, sender_description: str) -> None:
        self.counters.malformed[source] += 1
        self._operator_log.log_malformed(sender_description)

    # Inputs from the reference

    def from_reference(self, parts: list[bytes]) -> None:
        """Handle a message from the reference."""
        try:
            (frame,) = parts
            reply = reference_wire.decode_reply(frame)
        except Refusal, ValueError:
            self._report_malformed("reference", "the reference")
        else:
            self._dispatch(lambda: self.reference.receive(reply, self.replica, self.transport, self.now))

    # Inputs from etcd

    def from_etcd(self, request: EtcdRequest, response: Json | str) -> None:
        """Handle etcd's response to a request. A string says why there was no response."""
        self._dispatch(self._on_etcd_response, request, response)

    def _on_etcd_response(self, request: EtcdRequest, response: Json | str) -> None:
        assert self._etcd is not None, "a response from etcd, although the log is not in etcd"
        self._etcd.handle_response(request, response, self.now)

    # Inputs from administrators

    def administer(self, question: Question, done: Callable[[Answer], object]) -> None:
        """Ask the leader to list the members, to change a vote, or to reserve a number. ``done`` gets the answer."""
        self._dispatch(self._on_membership_question, question, done)

    def _on_membership_question(self, question: Question, done: Callable[[Answer], object]) -> None:
        if self.replica is None:
            done(VoterChangeReply(VoterChangeOutcome.NO_LEADER))
        else:
            self.replica.membership_manager.ask(question, done, self.now)

    def await_tables(self, done: Callable[[bool], object]) -> None:
        """Call ``done(True)`` once the tables have every write that has been acknowledged, by any server.

        That takes a quorum. If it doesn't happen in time, call ``done(False)``.
        """
        if self.replica is None:
            done(False)
        else:
            self._dispatch(self.replica.table_barriers.begin, done, self._now())

    def admin_request(self, body: bytes, done: Callable[[bytes], object]) -> None:
        """Execute a request with all permissions, for a caller who has access to the data directory.

        :param body: the request, encoded as a client would send it.
        :param done: receives the encoded reply.
        """
        self._dispatch(lambda: self.router.accept_from_admin(body, done, self.now))

    # Inputs from the disk

    def update_disk_space(self, free: int, used: int) -> None:
        """Record the free bytes on the disk and the size of the data directory."""
        self.disk.update(free, used, self._store.reusable_bytes)

    def update_installed_version(self, version: str) -> None:
        """Record the version that this server would run after a restart."""
        self.reference.installed_version = version

    def disk_failed(self, error: StoreError) -> None:
        """Stop the server because the disk has failed or returned corrupt data."""
        self.fail(str(error))

    # Dispatching and turns

    def _dispatch(self, function: Callable[..., object], *arguments: Any) -> None:
        """Call an input handler, and schedule a reactor turn."""
        if self.is_stopped:
            return
        self._update_now()
        self._call_guarded(function, *arguments)
        self._schedule_turn()

    def _update_now(self) -> None:
        """Read the clock into `now`, and detect a pause. Setting `now` elsewhere would hide a pause."""
        before, self.now = self.now, self._now()
        if self.now.monotonic - before.monotonic >= PAUSE_TIMEOUT_SECONDS and self.replica is not None:
            self._on_process_paused(self.now.monotonic - before.monotonic)

    def _schedule_turn(self) -> None:
        if self._cancel_turn is None and not self.is_stopped:
            self._cancel_turn = self._call_soon(self.turn)

    def _on_process_paused(self, seconds: float) -> None:
        """Handle a long pause of this process: warn the operator, and start a new session with the brokers.

        The old session is obsolete, because the brokers gave its requests to other servers during the pause.
        """
        self.brokers.renew_session()
        before, self._suspended_before = self._suspended_before, self._suspended()
        blocked = seconds - (self._suspended_before - before)
        if blocked < PAUSE_TIMEOUT_SECONDS:
            return
        self.notices.add_rate_limited(
            "stood still",
            f"This process was blocked for {format_duration(blocked, 1)}. "
            "Check CPU, memory and swap of this machine.",
            self.now,
            urgent=True,
        )

    def _call_guarded(self, function: Callable[..., object], *arguments: Any) -> None:
        """Call a function, and stop the server on any exception, since it could give wrong answers afterwards."""
        try:
            function(*arguments)
        except Diverged as error:
            self.fail(
                f"The replicated logs of two servers contradict each other: {error}. Copies of data "
                "directories may have been mixed, or a disk lost data. Keep all directories as they are. "
                "If a machine was started from a copy, stop it, and restart this server. Otherwise restore "
                "the board from a backup."
            )
        except LogDamaged as error:
            self._store.mark_damaged(str(error))
            self.fail(
                f"The data of this server is damaged: {error}. Restart the server: it will fetch the "
                "data from the others."
            )
        except (UnknownCommandError, LogMismatch, StoreError) as error:
            self.fail(str(error))
        except CommandFailed as error:
            self._operator_log.log_exception()
            self.fail(
                f"{error} This is a bug; please report the traceback in the server's log. The data is "
                f"intact. For the remedies, run: {self.config.admin_command} doctor"
            )
        except Exception:  # noqa: BLE001 - logged with its traceback
            self._operator_log.log_exception()
            self.fail(INTERNAL_ERROR)

    def turn(self) -> None:
        """Do the work that the inputs since the last reactor turn have recorded, and send the resulting messages."""
        self._cancel_turn = None
        if not self.is_stopped:
            self._update_now()
            self._call_guarded(self._turn)

    def _turn(self) -> None:
        transport, replica, router, proposals = self.transport, self.replica, self.router, self._proposals
        assert transport is not None
        if replica is None:
            self._store_bootstrap_document()
        else:
            log = replica.log
            if log.is_leader:
                proposals.propose(log)
            elif proposals.queued or proposals.in_flight:
                router.abandon_writes()
            if router.held and log.leader is not None:
                router.forward_held(log.leader, replica, self.now)
            replica.turn(transport, self.now)
        while self._finished:
            finished, self._finished[:] = self._finished.copy(), ()
            for request, result in finished:
                router.run_step(request, self.requests.resume(request, result), self.now)
        self._flush(transport)

    def _flush(self, transport: ServerTransport) -> None:
        for notice in self.notices.drain():
            self._operator_log.log_notice(notice.text, urgent=notice.urgent)
        to_brokers = self.brokers.drain(self._stamp, self.now)
        if to_brokers:
            transport.to_brokers(to_brokers)
        publications = self.publisher.drain()
        if publications:
            transport.publish(publications)
        if requests := self.reference.drain():
            transport.to_reference(requests)
        if self._etcd is not None:
            self._etcd.flush()

    def _stamp(self) -> tuple[int, float]:
        return self.lamport.tick(), self.time.read(self.now)

    # Timers

    def tick(self) -> None:
        """Handle a timer tick, every :data:`bulletin.core.raft.node.TICK_SECONDS`."""
        self._dispatch(self._tick)

    def _tick(self) -> None:
        if self._etcd is not None:
            self._tick_etcd(self._etcd)
        else:
            self.brokers.waiting_reason = self._status.waiting_reason(self.replica, self.now)
        self.router.tick(self.now)
        self.security_log.tick(self.now)
        self.blobs.tick(self.now)
        if self.replica is not None:
            self._tick_replica(self.replica)
        self.reference.tick(self.replica, self.leader, self.not_ready_reason(), self.now)

    def _tick_etcd(self, etcd: EtcdBackend) -> None:
        member = Member(self.member, self.config.name, self.bootstrap.endpoint, self.bootstrap.rank or 1)
        etcd.tick(member, self.now, empty=self.replica is None, may_create=self.config.expect != JOIN_ONLY)
        if self.replica is None and etcd.document is not None:
            self.bootstrap.accept_document(etcd.document, self.now, votes=False)
        problem = etcd.describe_problem(self.now)
        if problem is not None:
            self.notices.add_rate_limited("etcd", problem, self.now, urgent=True)
        elif self._status.etcd_problem is not None:
            self.notices.add_rate_limited("etcd again", "etcd is working again for this server.", self.now)
        self._status.etcd_problem = problem
        advice = etcd.pop_advice()
        if advice is not None:
            self.notices.add(advice, urgent=True)

    def _tick_replica(self, replica: Replica) -> None:
        log, status, now = replica.log, self._status, self.now
        replica.tick(self.layout, now)
        self.router.expire(replica, now)
        if log.has_lost_entries:
            self.notices.add_rate_limited("old copy", STALE_DATA_DIRECTORY, now, urgent=True)
        if (fork := describe_fork(replica)) is not None:
            self.notices.add_rate_limited("fork", fork, now, urgent=True)
        elif replica.is_leaderless(NO_LEADER_WARNING_SECONDS, now) and log.leaderless_reason is None:
            self.notices.add_rate_limited(
                "leaderless", status.no_leader_reason(replica, now), now, urgent=True
            )
        replica.peers.should_step_down = (
            self.disk.is_full
            or status.draining_since is not None
            or not self.brokers.connected_count(now)
            or self._upgrades.is_conversion_blocked(replica, now)
        )
        if replica.peers.should_step_down:
            replica.try_leadership_transfer(now)
        accepts_requests = self.unavailable_reason() is None
        is_fit = accepts_requests and not replica.peers.should_step_down
        replica.peers.has_room = is_fit and self.blobs.room.is_ample(now)
        if accepts_requests:
            self.time.mark_in_use()
        self.brokers.identify(replica.cluster, self.bootstrap.verdict(now))
        self.brokers.advertise(accepts_requests, log.term if log.is_leader else 0)
        self.publisher.tick(replica.board, now, leads=log.is_leader)
        if online := self._presence.take_unshared():
            replica.peers.broadcast(UsersOnline(online))
        if replica.is_caught_up and self.clock_sync.is_settled:
            self._run_job(self._upgrades.tick)
        if replica.board.level >= SERVED_LEVEL:
            for job in self._jobs:
                self._run_job(job)
        replica.trim_if_due(now)

    def _run_job(self, job: Job) -> None:
        if self.replica is not None and (request := job(self.replica, self.now)) is not None:
            self.router.run_step(request, self.requests.resume(request, None), self.now)

    # Creating and replacing the replica

    def _open_replica(self, opened: OpenedStore) -> Replica:
        replica = Replica(self._context, opened, self._etcd, self._install_snapshot, self.now)
        self.replica = self.router.replica = replica
        self.requests.board = replica.board
        self.brokers.identify(replica.cluster, self.bootstrap.verdict(self.now))
        self.blobs.use_replica(replica)
        self.clock_sync.restart_timeout(self.now)
        return replica

    def _journal(self) -> Journal:
        assert self.replica is not None, "requests run only while there is a board"
        return self.replica.journal

    def _store_bootstrap_document(self) -> None:
        document = self.bootstrap.pop_document()
        if document is not None:
            self._store.bootstrap(document, partial(self._dispatch, self._on_bootstrapped))

    def _on_bootstrapped(self, opened: OpenedStore) -> None:
        assert opened.document is not None
        self.bootstrap.mark_stored(opened.document)
        self._open_replica(opened)
        initial = Membership.initial(opened.document)
        names = ", ".join(member.name for member in initial.members)
        if initial.is_voter(self.member):
            self.notices.add(f"The board was created. Its servers are {names}.")
        else:
            self.notices.add(f"This server is joining an existing board, whose first servers were {names}.")

    def _install_snapshot(self) -> None:
        """Replace this server's data with the snapshot that it has received.

        Messages from other servers are ignored until the installation is complete.
        """
        replica = self.replica
        assert replica is not None
        # Two state machines may not fit into memory, so nothing may keep the old one.
        self.replica = self.router.replica = self.requests.board = None
        self.blobs.use_replica(None)
        self._status.is_installing_snapshot = True
        self.router.abandon_writes()
        replica.close()
        self._store.install_snapshot(partial(self._dispatch, self._on_snapshot_installed))

    def _on_snapshot_installed(self, opened: OpenedStore) -> None:
        replica = self._open_replica(opened)
        self._status.is_installing_snapshot = False
        self.counters.events["snapshots_installed"] += 1
        self.notices.add(
            "This server was too far behind, and has installed a snapshot (a full copy of the data, "
            f"up to entry {replica.applied}). No action is needed."
        )

    # Status

    @property
    def leader(self) -> str | None:
        """The name of the leader, or None if none is known."""
        return None if self.replica is None else self.replica.peers.name_of(self.replica.log.leader)

    def unavailable_reason(self) -> str | None:
        """Return why this server accepts no requests, or None if it does."""
        return self._status.unavailable_reason(self.replica)

    def not_ready_reason(self) -> str | None:
        """Return why this server is not fully operational, or None if it is. ``/readyz`` shows the result."""
        return self._status.not_ready_reason(self.replica, self.now)

    # Shutdown

    def drain(self) -> None:
        """Begin a graceful shutdown: accept no more requests, transfer leadership and finish open requests.

        Poll :meth:`is_drained` to learn when that is done.
        """
        self._dispatch(self._drain)

    def _drain(self) -> None:
        if self._status.draining_since is None:
            self._status.draining_since = self.now.monotonic
            self.brokers.advertise(False, 0)
            if self.pusher is not None:
                self.pusher.hurry()
            if self.replica is not None:
                self.replica.is_draining = True
                self.replica.log.transfer_leadership(self.replica.peers.stepping_down(self.now))

    def is_drained(self, now: Instant) -> bool:
        """Return whether all requests are answered and leadership is transferred, or the grace period is over."""
        since, replica = self._status.draining_since, self.replica
        if since is None:
            return False
        must_transfer = replica is not None and len(replica.membership.voters) > 1 and replica.log.is_leader
        must_push = self.pusher is not None and not self.pusher.is_idle
        is_idle = not (self.router.in_progress or must_transfer or must_push)
        return is_idle or now.monotonic - since >= self._grace_seconds(now)

    def _grace_seconds(self, now: Instant) -> float:
        """Return the grace period. Pushes extend it only if the board stays up, so they never prolong an outage."""
        if self.replica is None or self.pusher is None or not self.pusher.is_making_progress(now):
            return SHUTDOWN_GRACE_SECONDS
        log, peers = self.replica.log, self.replica.peers
        is_replaced = not (self.leader is None or log.is_leader or log.leader in peers.stepping_down(now))
        return PUSH_GRACE_SECONDS if is_replaced else SHUTDOWN_GRACE_SECONDS

    def fail(self, message: str) -> None:
        """Stop immediately, and log the reason without notifying clients or peers."""
        if not self.is_stopped:
            for notice in self.notices.drain():
                self._operator_log.log_notice(notice.text, urgent=notice.urgent)
            self.close()
            self._operator_log.stop_with_error(message)

    def close(self) -> None:
        """Log the pushes that are lost, cancel the pending reactor turn, and ignore all further input."""
        if not self.is_stopped and self.pusher is not None and (notice := self.pusher.loss_notice()):
            self._operator_log.log_notice(notice, urgent=True)
        self.is_stopped = True
        self.router.group_commit.stop_timer()
        cancel, self._cancel_turn = self._cancel_turn, None
        if cancel is not None:
            cancel()
