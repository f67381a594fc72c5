"""One server, without its sockets, its disk and its clocks.

Handlers of input only note the work to do, and schedule a *turn*.  :meth:`Server.turn` does it, once for all input since the last turn.

The path of a post::

    a follower   from_broker   passes it on to the leader, unread
    the leader   _take         reads the request, and makes a command of it (requests.py)
                 _propose      makes one entry of all new commands; the log takes it to the other servers' disks
    all servers  _apply        apply the entry when a majority has it
    the leader   _conclude     prepares the answer and the publication; the end of the turn sends both
"""

from collections import Counter
from collections.abc import Callable, Hashable, Sequence
from functools import partial
from math import inf
from typing import TYPE_CHECKING, Any, Final

import attrs

from bulletin.core.board.commands import Proof
from bulletin.core.board.history import SearchQuery
from bulletin.core.board.outcome import Amended, Applied, Outcome, StreamKind
from bulletin.core.board.permissions import is_secret
from bulletin.core.board.state_machine import Board, CannotApply
from bulletin.core.clocks import CorrectedClock, Instant, LamportClock
from bulletin.core.errors import N_, Code, Refusal
from bulletin.core.limits import (
    ENTRIES_RETAINED,
    FILES_ROOM,
    KIB,
    LOG_BUDGET_BYTES,
    MIB,
    OPERATIONS_REMEMBERED,
    RETAIN_SECONDS,
)
from bulletin.core.log.interface import (
    Entry,
    EntryKind,
    Log,
    LogLost,
    decode_batch,
    encode_batch,
    position_of,
    split_batch,
)
from bulletin.core.log.membership import Roster, Seat
from bulletin.core.raft.journal import JournalDamaged
from bulletin.core.raft.node import Diverged, Node
from bulletin.core.server.addresses import Addresses
from bulletin.core.server.bootstrap import Formation
from bulletin.core.server.brokers import PATIENCE, Brokers
from bulletin.core.server.clock_sync import Timekeeping
from bulletin.core.server.digests import DIGEST_INTERVAL_ENTRIES
from bulletin.core.server.interfaces import Outlets, Voice
from bulletin.core.server.key_derivation import Keys
from bulletin.core.server.membership import Answer, Membership, Outcome as Verdict, Question, VoteSet, changes
from bulletin.core.server.notices import Notices
from bulletin.core.server.passwords import DeriveKey, derive_at_once
from bulletin.core.server.peers import Peers
from bulletin.core.server.publisher import Publisher
from bulletin.core.server.reads import Reads
from bulletin.core.server.requests import Requests
from bulletin.core.server.retention import LOOK_SECONDS, Retention
from bulletin.core.server.similar_names import suggesting
from bulletin.core.server.snapshot_transfer import (
    INSTALLING,
    SnapshotReceiver,
    SnapshotSender,
    TransferContext,
)
from bulletin.core.server.steps import Derive, Propose, Read, Request
from bulletin.core.store.interface import Opened, Store, StoreError
from bulletin.core.wire import broker as broker_wire, peers as peer_wire, reference as reference_wire
from bulletin.core.wire.broker import BrokerHeartbeat
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.reference import (
    Addressed,
    Adjustment,
    Condition,
    LogState,
    Probe,
    ReferenceRequest,
)
from bulletin.core.wire.replies import Result
from bulletin.core.wire.requests import (
    Amend,
    Query,
    React,
    ReadLevel,
    Set,
    Upload,
    Write,
    may_be_query,
    result_of,
)

if TYPE_CHECKING:
    from random import Random

    from bulletin.core.etcd.backend import Etcd
    from bulletin.core.etcd.keys import Json
    from bulletin.core.etcd.requests import Ask

BROKEN: Final = "Internal error. The server stopped before it could do harm. Start it again, and report the traceback in its log."

CATCHING_UP: Final = N_("The server is catching up with the others.")

DISK_BEHIND: Final = N_("The disk is too slow for what is written. Check it.")

OLD_COPY: Final = N_(
    "The data directory is an old copy: this server had acknowledged more. It takes no part. Stop it, and put the newer one "
    "back. If that one is lost, start the server with an empty directory, and replace the old server."
)

DRAIN_SECONDS: Final = 2.0
"""A server that was told to stop goes on answering for at most this long."""

LEADERLESS_SECONDS: Final = 1.5
"""An election takes less.  After this long without a leader, requests that need one are refused."""

LEADERLESS_SAID: Final = 5.0
"""After this long without a leader, the operator is told."""

ALONE_SECONDS: Final = 2.0
"""A server that finds no leader after its start takes requests after this long, for local reads."""

ASKED_MILLISECONDS: Final = 5000
"""How long an administrator's request may take."""

HAND_OVER_AGAIN: Final = 1.0
"""Seconds after which a hand-over is tried again."""

ENTRY_BYTES: Final = 128 * KIB
"""Bytes of commands in one entry."""

COMMANDS_MAX: Final = 8192
"""Commands that wait for the log; more are refused."""

OPERATIONS_PER_TURN: Final = 1000
"""Commands that a turn applies.  A server that was away gets thousands at once, and has to send heartbeats in between."""

WRITE_SECONDS: Final = 0.1
"""How long new rows wait, so that many are written together.  They need no sync, since the log has their commands."""

WRITE_BYTES: Final = 256 * KIB

BACKLOG_BYTES: Final = 64 * MIB
"""If more waits to be written into the tables, the server stops applying entries."""

TRIM_SECONDS: Final = 10.0
"""How often the log is trimmed."""

RETAINED_BYTES: Final = 64 * MIB
"""If the log is larger, it keeps only the entries that a peer is known to need."""

LOG_EVENTS: Final = (
    *("pre_campaigns", "campaigns", "elected", "stepped_down_by_disk", "stepped_down_by_quorum"),
    *("transfers_begun", "transfers_taken", "append_rejected", "truncations", "log_trimmed"),
    *("snapshots_begun", "snapshots_abandoned", "snapshots_installed"),
    *("snapshot_parts_sent", "snapshot_parts_received"),
)
"""The labels of the metric ``bulletin_log_events_total``."""

Soon = Callable[[Callable[[], None]], Callable[[], object]]
"""Schedules a function for the shell's next turn, and returns a function that cancels it."""


@attrs.frozen
class ServerSettings:
    """The settings with which a server is started.

    :param endpoint: what its peers connect to.
    :param expect: how many servers found a new board.
    :param brokers: how many brokers it talks to; they are numbered from 0.
    :param flat_publications: publish posts in the flat shape alone.
    :param clock_offset: seconds that its clock is wrong by, and
    :param clock_drift_ppm: by how much that grows, for trying the synchronisation.
    :param retained: entries that stay in the log for servers that were away.
    :param retain_seconds: how long the log keeps the entries that an absent server lacks.
    :param low_room: free bytes on the disk below which the server takes no writes.
    :param version: of the program, for the reference's list.
    :param window: operations remembered.  Every server has to have the same; smaller ones are for simulations.
    :param look_seconds: how often old posts are looked for.
    """

    name: str
    endpoint: str
    expect: int = 3
    brokers: int = 1
    flat_publications: bool = False
    clock_offset: float = 0.0
    clock_drift_ppm: float = 0.0
    retained: int = ENTRIES_RETAINED
    retain_seconds: float = RETAIN_SECONDS
    low_room: int = 64 * MIB
    version: str = ""
    window: int = OPERATIONS_REMEMBERED
    look_seconds: float = LOOK_SECONDS


@attrs.define
class Counters:
    """What is counted since the start.

    :param malformed: messages that could not be read, by their sender.
    :param dropped: messages that were not for this server, or not for it any more.
    :param rows: rows that the tables were given.
    :param events: events of the replication, by their names in :data:`LOG_EVENTS`.
    """

    malformed: dict[str, int] = attrs.Factory(lambda: dict.fromkeys(("peers", "brokers", "reference"), 0))
    dropped: dict[str, int] = attrs.Factory(lambda: dict.fromkeys(("peer_frames", "requests"), 0))
    rows: int = 0
    events: Counter[str] = attrs.Factory(lambda: Counter(dict.fromkeys(LOG_EVENTS, 0)))


class Server:
    """One server.  All methods are called from one thread, and none blocks.

    :param opened: the data on its disk.
    :param links: its sockets; may be set later, before the first turn.
    :param rng: the system's generator, or a seeded one in a simulation.
    :param soon: schedules the turns.
    :param voice: writes the log for the operator.
    :param derive: derives keys from passwords.  The default is for simulations only.
    :param etcd: the etcd that has the log; None: the servers have it.
    """

    def __init__(
        self,
        settings: ServerSettings,
        store: Store,
        opened: Opened,
        *,
        rng: "Random",
        soon: Soon,
        now: Callable[[], Instant],
        voice: Voice,
        links: Outlets | None = None,
        derive: DeriveKey = derive_at_once,
        etcd: "Etcd | None" = None,
    ) -> None:
        self.settings: Final = settings
        self.member: Final = opened.member
        """This server's id, made with its directory."""
        self.links = links
        self.counters = Counters()
        self.is_stopped = self.is_full = False
        self._store, self._rng, self._soon, self._now, self._voice = store, rng, soon, now, voice
        self._derive, self._etcd = derive, etcd
        self._cancel_turn: Callable[[], object] | None = None
        self.now = begun = now()
        """The time of the present event."""
        self.notices: Final = Notices()
        self.lamport: Final = LamportClock()
        self.time: Final = CorrectedClock(begun, settings.clock_offset, settings.clock_drift_ppm)
        self.timekeeping: Final = Timekeeping(settings.name, self.time, self.notices, begun)
        self.publisher: Final = Publisher(self.lamport, flat_only=settings.flat_publications)
        self.requests: Final = Requests(self.lamport, self.time, now, rng.randbytes, self.publisher)
        self.brokers: Final = Brokers(settings.name, settings.brokers)
        self.formation: Final = Formation(
            settings.name, settings.endpoint, opened.member, settings.expect, opened.document, self.notices
        )
        self.addresses: Final = Addresses(opened.member, self.notices)
        self._retention: Final = Retention(self.requests, self.time, settings.look_seconds)
        self._to_reference: list[Addressed] = []

        self.trouble: str | None = None
        """Why the log in etcd can't be used, and what to do."""
        self._space: tuple[int | None, int | None] = None, None
        """Free bytes on the disk, and those that the directory takes, as the shell has measured them."""
        self._draining_since: float | None = None

        # Requests under way
        self.held: list[tuple[float, broker_wire.Request]] = []
        """Unread requests for the leader, with their deadlines."""
        self.under_way: Final[dict[bytes, Request]] = {}
        """The brokers' requests that this server works on."""
        self._commands: list[tuple[Request, bytes]] = []
        """Commands for the next entry of the log, each with its request."""
        self._proposed: dict[Hashable, Sequence[Request]] = {}
        """By an entry's ticket: the requests that wait for it, one for each command."""
        self._finished: list[tuple[Request, Any]] = []
        """Requests whose last step has ended, with its result."""
        self._keys: Final = Keys(self._finished)

        # What a server with data has; see `_begin`.
        self.is_empty = True
        self.log: Log
        self.board: Board
        self.reads: Reads
        self.cluster: Peers
        self.membership: Membership
        self.snapshot_sender: SnapshotSender
        self._snapshot_receiver: SnapshotReceiver
        self._is_installing = False
        if opened.board is not None:
            self._begin(opened)

    def _begin(self, opened: Opened) -> None:
        """Go on from what the disk has: at a start, when the board is created, or with another server's tables."""
        document, tables, now = opened.document, opened.board, self.now.monotonic
        assert document is not None
        assert tables is not None
        self.document: Final = document  # type: ignore[misc] # the same each time
        self.cluster = Peers(document.cluster, self.member, self.addresses, self.notices)
        self.roster = self._told_roster = Roster.at(document, tables.marks.roster)
        self.applied = self.written = tables.marks.applied
        """The last entry that the board has applied, and the last one that is in the tables."""
        clock = lambda: self._now().monotonic  # noqa: E731
        tell, events, retain = self.cluster.tell, self.counters.events, self.settings.retain_seconds
        if self._etcd is None:
            assert opened.journal is not None
            opened.journal.come = self._input
            self.log = Node(
                self.member, opened.journal, self.roster, self.applied, self._rng, clock, tell, retain, events
            )
        else:
            self.log = self._etcd.node(
                self.member, document, self.roster, self.applied, opened.term, tell, retain
            )
        self.board = self.requests.board = Board(tables, self.settings.window)
        self.reads = Reads(self.log, self.board, self._finished)
        self.membership = Membership(self.log, self.member, self.cluster, self._rng)
        context = TransferContext(self.log, self._store, tell, self._input, events)
        self.snapshot_sender = SnapshotSender(context, self._report_no_room_for_snapshot)
        self._snapshot_receiver = SnapshotReceiver(context, self._room_for_snapshot, self._install)
        self._unwritten: list[Outcome] = []
        self._unwritten_bytes = 0
        self._unwritten_since: float | None = None
        self._term = opened.term
        """Of the last applied entry."""
        self._leader: bytes | None = None
        self._led_at = now
        """When a leader was known last."""
        self._announced_term = 0
        self._handed_over_at = self._trimmed_at = float("-inf")
        self._is_leaving = False
        """Whether another server could take over when this one last tried to hand over."""
        self._in_tables = 0
        """The last entry in the synced tables when the log was last trimmed."""
        self.is_caught_up = False
        """Whether this server has applied all entries that were committed before its start."""
        self._target: int | None = None
        self.is_empty = self._is_installing = False
        self.lamport.restore(tables.marks.clock)
        self.timekeeping.joined(self.now)
        self.log.barrier(partial(setattr, self, "_target"))
        self.cluster.roster = self.roster
        self.addresses.seat(self.roster)

    # What brokers send

    def from_broker(self, number: int, parts: list[bytes]) -> None:
        """A broker's message."""
        try:
            (frame,) = parts
            message = broker_wire.TO_SERVER.decode(frame)
        except (Refusal, ValueError):
            self._cannot_read("brokers", "a broker")
        else:
            self._input(self._hear_broker, number, message)

    def _hear_broker(self, number: int, message: broker_wire.ToServer) -> None:
        self.lamport.receive(message.clock)
        if isinstance(message, BrokerHeartbeat):
            self.brokers.heard(number, message.broker, self.now)
        elif message.session != self.brokers.session:
            self.counters.dropped["requests"] += len(message.requests)
        else:
            self.timekeeping.exchanged(len(message.requests))
            for sent in message.requests:
                if self.is_empty or self.log.leads or may_be_query(sent.body):
                    self._take(sent)
                else:
                    self._hold(sent)

    def _hold(self, sent: broker_wire.Request) -> None:
        """Keep a request for the leader, or refuse it if there is none."""
        if self.leaderless(LEADERLESS_SECONDS):
            request = self.requests.open(sent, self.now)
            self.brokers.reply(self.requests.reply(request, request.refusal(Code.NO_LEADER), self.now))
        else:
            self.held.append((self.now.monotonic + sent.milliseconds_left / 1000, sent))

    def _take(self, sent: broker_wire.Request, passed_by: bytes = b"") -> None:
        """Begin with a request."""
        known = self.under_way.get(sent.id)
        if known is not None:
            if sent.attempt > known.attempt:  # the broker has lost patience, and sent it again
                known.attempt, known.passed_by = sent.attempt, passed_by
            return
        request = self.requests.open(sent, self.now)
        if isinstance(request.asked, Write) and not self.is_empty and not self.log.leads:
            self._hold(sent)
            return
        request.broker, request.passed_by = True, passed_by
        self.under_way[sent.id] = request
        self._start(request)

    def _start(self, request: Request) -> None:
        asked = request.asked
        if isinstance(asked, Refusal):
            if asked.code is Code.REPLICATED_FORBIDDEN:
                self.notices.remind(
                    "replicado",
                    "Refused a request with the field 'replicado': clients must not send it.",
                    self.now,
                )
        elif self.is_empty or (request.broker and not self.brokers.accepting):
            asked = request.refusal(Code.NO_SERVERS)
        elif request.deadline <= self.now.monotonic and not self.leaderless(LEADERLESS_SECONDS):
            asked = request.refusal(Code.TIMED_OUT)
        elif (isinstance(asked, Write) and self.is_full and not self._has_successor()) or (
            isinstance(asked, Upload) and (self._space[0] or FILES_ROOM) < FILES_ROOM
        ):
            asked = request.refusal(Code.DISK_FULL)
        if isinstance(asked, Refusal):
            self._finished.append((request, asked))
        else:
            self._carry_out(request, self.requests.begin(request, self.now))

    def _carry_out(self, request: Request, step: object) -> None:
        """Do the next step of a request, or answer it."""
        match step:
            case Propose(command):
                if len(self._commands) < COMMANDS_MAX:
                    self._commands.append((request, command))
                    self._turn_soon()
                else:
                    self._finished.append((request, request.refusal(Code.OVERLOADED)))
            case Read(query):
                if query.level is ReadLevel.LOCAL or not self.leaderless(LEADERLESS_SECONDS):
                    self.reads.begin(request, step)
                    self._turn_soon()
                else:
                    self._finished.append((request, request.refusal(Code.NO_LEADER)))
            case Derive(password, salt):
                if self._keys.need(request, step):
                    derived = partial(self._input, self._derived, step)
                    self._derive(password.encode(), salt, derived)
            case _:
                assert isinstance(step, Result | Refusal)
                self._answer(request, step)

    def _derived(self, step: Derive, key: bytes | None) -> None:
        self._keys.derived(step, key, self.now)

    def _answer(self, request: Request, result: Result | Refusal) -> None:
        if request.broker:
            self.timekeeping.exchanged(1)
            if self.under_way.pop(request.id, None) is request:
                self._reply(request, self.requests.reply(request, result, self.now))
        elif request.deliver is not None:
            request.deliver(self.requests.reply(request, result, self.now).body)

    def _reply(self, request: Request, reply: broker_wire.Reply) -> None:
        """Answer the broker.  If it is not connected to this server, the server that passed the request on forwards the reply.

        Replies to queries may be too long for that, but other servers answer nearly all queries by themselves.
        """
        if (
            request.passed_by
            and not isinstance(request.asked, Query)
            and not self.brokers.hears(reply.id, self.now)
        ):
            self.cluster.tell(request.passed_by, "replies", [reply])
            self._turn_soon()
        else:
            self.brokers.reply(reply)

    # What other servers send

    def from_peer(self, parts: list[bytes]) -> None:
        """Another server's frame."""
        try:
            (part,) = parts
            frame = peer_wire.decode(part)
        except ValueError:
            self._cannot_read("peers", "another server")
        else:
            self._input(self._hear_peer, frame)

    def link_changed(self, peer: bytes, is_up: bool) -> None:
        """Handle the opening or closing of the connection to a peer."""
        if not self.is_empty:
            self._input(self.log.link_changed, peer, is_up)

    def _hear_peer(self, frame: peer_wire.Frame) -> None:
        if self.is_empty:
            self.counters.dropped["peer_frames"] += 1
        elif self.cluster.accept(frame, self.now):
            self.lamport.receive(frame.clock)
            try:
                for kind, *fields in frame.messages:
                    self._hear(frame.sender, kind, *fields)
            except (JournalDamaged, Refusal):  # damaged on its way, or from another version
                self._cannot_read("peers", "another server")
            if frame.entry:
                self._compare()

    def _hear(self, sender: bytes, kind: str, *fields: Any) -> None:
        match kind:
            case "requests":
                self._take_all(sender, fields[0])
            case "replies":
                for reply in fields[0]:
                    self.brokers.reply(broker_wire.Reply._make(reply))
            case "copy":
                self._send_snapshot(sender, *fields)
            case "piece":
                self._snapshot_receiver.received(sender, fields[0])
            case "ordered":
                if self.log.leads:
                    self._ask(fields[1], partial(self.cluster.tell, sender, "told", fields[0]))
            case "asked":
                self.membership.asked(sender, fields[0], fields[1], self.now)
            case "told":
                self.membership.told(*fields)
            case _:
                self.log.received(sender, kind, *fields)

    def _send_snapshot(self, peer: bytes, offset: int, min_index: int) -> None:
        if min_index <= self.written:  # with etcd, this server may be behind, too
            self.snapshot_sender.requested(peer, offset, min_index, self.now)

    def _take_all(self, sender: bytes, requests: list[Any]) -> None:
        """Begin with requests that another server has passed on."""
        if self.log.leads:  # else the broker sends them again
            for request in requests:
                self._take(broker_wire.Request._make(request), sender)

    def _compare(self) -> None:
        """Compare this server's data with that of the others."""
        difference = self.cluster.digests.find_mismatch(self.roster)
        if difference is None:
            return
        entry, is_wrong = difference
        if is_wrong:
            wrong = f"it differs from that of most servers, at entry {entry}"
            self._store.distrust(wrong)
            self.fail(f"The data of this server is wrong: {wrong}. Start it again: it then begins anew.")
        else:
            self.notices.remind(
                "differs",
                f"This server and another one have different data at entry {entry}. The one that is wrong will stop by itself.",
                self.now,
                urgent=True,
            )

    def _cannot_read(self, source: str, whose: str) -> None:
        self.counters.malformed[source] += 1
        self._voice.malformed(whose)

    def unexpected(self, _parts: list[bytes]) -> None:
        """A message came on a socket that only sends."""
        self._cannot_read("peers", "another server")

    # What the reference sends

    def from_reference(self, parts: list[bytes]) -> None:
        """The reference's message."""
        try:
            (frame,) = parts
            reply = reference_wire.decode_reply(frame)
        except (Refusal, ValueError):
            self._cannot_read("reference", "the reference")
        else:
            self._input(self._hear_reference, reply)

    def _hear_reference(self, reply: Addressed) -> None:
        self.lamport.receive(reply.clock)
        match reply.body:
            case Probe() as probe:
                # At once, not at the end of the turn: the reference measures how long the answer takes.
                answer = self._addressed(self.timekeeping.probed(probe, self.now), self._now())
                if self.links is not None:
                    self.links.to_reference([answer])
            case Adjustment() as adjustment:
                self.timekeeping.adjusted(adjustment, self.now)
            case _:
                self.formation.receive(reply, self.now)
        listed = self.formation.take_listed() if self._etcd is None else ()  # else etcd says who is there
        if listed and not self.is_empty:
            self.addresses.hear(listed)
            self.membership.hear(listed, self.now)

    def _addressed(self, request: ReferenceRequest, now: Instant) -> Addressed:
        return Addressed(request, Dialect.SERVICE, self.lamport.tick(), self.time.read(now))

    # What etcd sends

    def from_etcd(self, ask: "Ask", answer: "Json | str") -> None:
        """An answer of etcd, or a string: why it did not answer."""
        self._input(self._hear_etcd, ask, answer)

    def _hear_etcd(self, ask: "Ask", answer: "Json | str") -> None:
        assert self._etcd is not None, "nothing was asked"
        self._etcd.answered(ask, answer, self.now)

    def _tick_etcd(self, etcd: "Etcd") -> None:
        seat = Seat(self.member, self.settings.name, self.formation.endpoint, self.formation.rank or 1)
        etcd.tick(seat, self.now, empty=self.is_empty)
        if self.is_empty and etcd.document is not None:
            self.formation.consider(etcd.document, self.now, votes=False)
        before, self.trouble = self.trouble, etcd.trouble(self.now)
        if self.trouble is not None:
            self.notices.remind("etcd", self.trouble, self.now, urgent=True)
        elif before is not None:
            self.notices.remind("etcd again", "This server can use the log in etcd again.", self.now)
        advice = etcd.take_advice()
        if advice is not None:
            self.notices.say(advice, urgent=True)

    # What administrators send

    def administer(self, question: Question, done: Callable[[Answer], object]) -> None:
        """Ask the leader a question about the servers."""
        self._input(self._administer, question, done)

    def _administer(self, question: Question, done: Callable[[Answer], object]) -> None:
        if self.is_empty:
            done(VoteSet(Verdict.NO_LEADER))
        else:
            self.membership.ask(question, done, self.now)

    def ask(self, body: bytes, done: Callable[[bytes], object]) -> None:
        """Carry out a request with all rights.  It comes from somebody who can open this server's directory.

        :param body: as a client would send it.
        :param done: gets the reply.
        """
        self._input(self._ask, body, done)

    def _ask(self, body: bytes, done: Callable[[bytes], object]) -> None:
        sent = broker_wire.Request(self._rng.randbytes(broker_wire.ID_BYTES), 1, ASKED_MILLISECONDS, body)
        request = self.requests.open(sent, self.now)
        request.proof, request.deliver = Proof.ADMINISTRATOR, done
        if isinstance(request.asked, Write) and not self.is_empty and not self.log.leads:

            def answered(reply: bytes | None) -> None:
                if reply is None:
                    self._answer(request, request.refusal(Code.NO_LEADER, harmless=False))
                else:
                    done(reply)

            self.membership.pass_on("ordered", body, answered, self.now)
        else:
            self._start(request)

    # The turn

    def _input(self, function: Callable[..., object], *arguments: Any) -> None:
        """Handle an input, and schedule a turn."""
        if self.is_stopped:
            return
        before, self.now = self.now, self._now()
        if self.now.monotonic - before.monotonic >= PATIENCE and not self.is_empty:
            self._stood_still(self.now.monotonic - before.monotonic)
        self._guarded(function, *arguments)
        self._turn_soon()

    def _turn_soon(self) -> None:
        if self._cancel_turn is None and not self.is_stopped:
            self._cancel_turn = self._soon(self.turn)

    def _stood_still(self, seconds: float) -> None:
        """This process stood still, so its brokers have given its requests to others."""
        self.brokers.renew()
        self.notices.remind(
            "stood still",
            f"This process was blocked for {seconds:.1f} s. Check CPU, memory and swap of this machine.",
            self.now,
            urgent=True,
        )

    def _guarded(self, function: Callable[..., object], *arguments: Any) -> None:
        """Call a function.  Any error in it stops this server, which could give wrong answers otherwise."""
        try:
            function(*arguments)
        except Diverged as error:
            self.fail(
                f"The logs of two servers contradict each other: {error}. Copies of data directories may have been mixed, or a disk"
                " lost data. Keep all directories as they are, and restore the board from a backup."
            )
        except JournalDamaged as error:
            self._store.distrust(str(error))
            self.fail(f"The data of this server is damaged: {error}. Start it again: it then begins anew.")
        except (CannotApply, LogLost, StoreError) as error:
            self.fail(str(error))
        except Exception:  # noqa: BLE001 - logged by the voice
            self._voice.broken()
            self.fail(BROKEN)

    def turn(self) -> None:
        """Do the work that all input since the last turn has left."""
        self._cancel_turn = None
        if not self.is_stopped:
            self.now = self._now()
            self._guarded(self._turn)

    def _turn(self) -> None:
        links = self.links
        assert links is not None
        if self.is_empty:
            document = self.formation.take()
            if document is not None:
                self._store.found(document, partial(self._input, self._founded))
        else:
            self._go_on()
        while self._finished:
            finished, self._finished[:] = self._finished.copy(), ()
            for request, result in finished:
                self._carry_out(request, self.requests.go_on(request, result))
        for event in self.notices.take():
            self._voice.say(event.text, urgent=event.urgent)
        to_brokers = self.brokers.take(self._stamp, self.now)
        if to_brokers:
            links.to_brokers(to_brokers)
        publications = self.publisher.take()
        if publications:
            links.publish(publications)
        if self._to_reference:
            requests, self._to_reference = self._to_reference, []
            links.to_reference(requests)
        if self._etcd is not None:
            self._etcd.flush()

    def _stamp(self) -> tuple[int, float]:
        return self.lamport.tick(), self.time.read(self.now)

    def _go_on(self) -> None:
        """The turn of a server that has data."""
        log, links = self.log, self.links
        assert links is not None
        if log.leads:
            self._propose()
        elif self._commands or self._proposed:
            self._lose_leadership()
        if self.held and log.leader is not None:
            self._pass_on(log.leader)
        if log.leader is not None:
            self.reads.ask()
        log.turn_ended()
        self._notice_changes()
        reach = self.addresses.take()
        if reach:
            links.reach(reach)
        frames = list(self.cluster.take(self.lamport.tick, self.now))
        if frames:
            links.to_peers(frames)
        self._apply()
        if self._target is not None and self.applied >= self._target:
            self.is_caught_up = True
        self._read()
        self._write()

    def _read(self) -> None:
        for reading, wanted in self.reads.advance(self.applied, self.written):
            done = partial(self._input, self.reads.page_read, reading)
            (self._store.search if isinstance(wanted, SearchQuery) else self._store.page)(wanted, done)  # type: ignore[arg-type]
        if self.reads.more:
            self._turn_soon()

    def _propose(self) -> None:
        """Give the log all new commands."""
        commands, self._commands = self._commands, []
        place = 0
        for part in split_batch([command for _, command in commands], ENTRY_BYTES) if commands else ():
            ticket = self.log.propose(EntryKind.OPERATIONS, encode_batch(part))
            if ticket is None:
                break
            self._proposed[ticket] = [request for request, _ in commands[place : place + len(part)]]
            place += len(part)
        self._commands = commands[place:]

    def _lose_leadership(self) -> None:
        """Drop open writes.  Brokers give theirs to the new leader, so only this server's own ones are refused."""
        requests = [request for request, _ in self._commands]
        for some in self._proposed.values():
            requests += some
        self._commands, self._proposed = [], {}
        for request in requests:
            if request.broker:
                self._forget(request)
            else:
                self._finished.append((request, request.refusal(Code.NO_LEADER, harmless=False)))

    def _forget(self, request: Request) -> None:
        self.under_way.pop(request.id, None)
        if request.steps is not None:
            request.steps.close()

    def _pass_on(self, leader: bytes) -> None:
        """Give the leader the requests that are for it."""
        held, self.held = self.held, []
        if leader == self.member:
            for _, sent in held:
                self._take(sent)
            self._propose()
            return
        now = self.now.monotonic
        in_time = [(until, sent) for until, sent in held if until > now]
        requests = [sent._replace(milliseconds_left=int(1000 * (until - now))) for until, sent in in_time]
        batch = next(broker_wire.batches(requests), ())
        if batch:
            self.cluster.tell(leader, "requests", list(batch))
        if len(batch) < len(in_time):  # a frame has no room for the rest
            self.held = in_time[len(batch) :]
            self._turn_soon()

    # Applying

    def _apply(self) -> None:
        """Apply committed entries, answer the requests that wait for them, and publish the new posts."""
        if self.applied >= self.log.commit or self._store.backlog > BACKLOG_BYTES:
            return
        left = OPERATIONS_PER_TURN
        for entry in self.log.take():
            if entry.kind is EntryKind.OPERATIONS:
                left -= self._apply_commands(entry)
            elif entry.kind is EntryKind.ROSTER:
                self.board.keep(entry.body)
            self.applied, self._term = entry.index, entry.term
            self.board.applied_entry(entry.index)
            self._unwritten_bytes += len(entry.body)
            if entry.index % DIGEST_INTERVAL_ENTRIES == 0:
                self.cluster.announce_digest(entry.index, self.board.marks().digest)
                self._compare()
            if left <= 0:
                self._turn_soon()
                break
        if self._unwritten_since is None:
            self._unwritten_since = self.now.monotonic
        self.lamport.restore(self.board.marks().clock)

    def _apply_commands(self, entry: Entry) -> int:
        commands = decode_batch(entry.body)
        requests = self._proposed.pop(entry.ticket, ()) if self._proposed else ()
        position = position_of(entry.index, 0)
        for place, command in enumerate(commands):
            position += 1
            outcome = self.board.apply(position, entry.term, command)
            self._unwritten.append(outcome)
            if outcome.post is not None:
                self.publisher.changed(outcome.post, self.now)
            if requests:
                self._conclude(requests[place], outcome)
        return len(commands)

    def _conclude(self, request: Request, outcome: Outcome) -> None:
        """A command that this server has proposed was applied: prepare its publication and its answer."""
        post, settings, asked = outcome.post, self.board.settings, request.asked
        if post is not None:
            is_hidden = settings.restricts and is_secret(settings, post.kind, post.stream)
            self.publisher.publish(post, self.now, secret=is_hidden)
        elif isinstance(asked, Amend | React) and not outcome.answer.code:
            # Also if an earlier attempt made the change: its server may have died before it told the readers.
            kind = StreamKind.INBOX if asked.inbox else StreamKind.CHANNEL
            self.publisher.amended(Amended(kind, asked.stream, asked.seq), self.now)
        elif isinstance(asked, Set) and asked.channel and not outcome.answer.code:
            self.publisher.settled(asked.channel, self.now)
        assert isinstance(asked, Write)
        result = result_of(asked, outcome.answer)
        if isinstance(result, Refusal):
            result = suggesting(self.board, asked, result)
        self._finished.append((request, result))

    def _write(self) -> None:
        """Put new rows into the tables: at once if a reader waits for them, otherwise some of them together."""
        since = self._unwritten_since
        if since is None or not (
            self.reads.waits_for_tables
            or self.now.monotonic - since >= WRITE_SECONDS
            or self._unwritten_bytes >= WRITE_BYTES
        ):
            return
        applied = self.board.applied(self._unwritten)
        self._unwritten, self._unwritten_bytes, self._unwritten_since = [], 0, None
        self._store.write(applied, self._term, partial(self._input, self._wrote, applied))

    def _wrote(self, applied: Applied) -> None:
        self.counters.rows += len(applied.rows)
        self.written = applied.marks.applied

    # Who leads, and who takes part

    def _notice_changes(self) -> None:
        log, now = self.log, self.now
        if log.roster is not self.roster:
            self.roster = self.cluster.roster = log.roster
            self.addresses.seat(self.roster)
        if not self.is_caught_up:
            # Changes of long ago are no news, but it is news if this server has no vote.
            votes = self.roster.votes(self.member)
            self._told_roster = self.roster if votes else self.roster.without(self.member)
        elif self.roster is not self._told_roster:
            for sentence in changes(self._told_roster, self.roster):
                self.notices.say(sentence)
            self._told_roster = self.roster
        if log.leader is not None:
            self._led_at = now.monotonic
        if log.leader != self._leader:
            name = self.cluster.name(log.leader)
            if name is not None or log.leader is None:  # a server that joins does not know the names yet
                self._leader = log.leader
            if name is not None:
                self.notices.say(f"Server {name} is the leader now (term {log.term}).")
        if log.leads and log.proven and log.term != self._announced_term:
            self._announced_term = log.term
            self.counters.events["elected"] += 1
            # Brokers send their open requests again when they hear of the term, so it must not wait for the next tick.
            self.brokers.accept(self.brokers.accepting, log.term)
            self.publisher.elected(self.settings.name, now)

    @property
    def leader(self) -> str | None:
        """The leader's name, or None."""
        return None if self.is_empty else self.cluster.name(self.log.leader)

    def leaderless(self, seconds: float) -> bool:
        """Whether no leader was known for this long."""
        return self.log.leader is None and self.now.monotonic - self._led_at >= seconds

    # Time

    def tick(self) -> None:
        """Handle a timer tick, every :data:`bulletin.core.raft.node.TICK_SECONDS`."""
        self._input(self._tick)

    def _tick(self) -> None:
        if self._etcd is not None:
            self._tick_etcd(self._etcd)
        self._keys.tick(self.now)
        if not self.is_empty:
            self._tick_log()
        self._ask_reference()

    def _tick_log(self) -> None:
        log, now = self.log, self.now
        log.tick()
        self.membership.tick(now)
        self.cluster.report_silence(log, now)
        self._snapshot_receiver.tick(now)
        self._expire()
        if log.has_lost:
            self.notices.remind("old copy", OLD_COPY, now, urgent=True)
        if self.leaderless(LEADERLESS_SAID) and self._etcd is None:
            self.notices.remind("leaderless", self.without_leader(), now, urgent=True)
        self.cluster.is_unfit = (
            self.is_full or self._draining_since is not None or not self.brokers.connected(now)
        )
        if log.leads and self.cluster.is_unfit:
            self._hand_over()
        if (
            not self.is_caught_up
            and self.leaderless(ALONE_SECONDS)
            and self.roster.find(self.member) is not None
        ):
            self.is_caught_up = True
        accepts = self.impediment() is None
        if accepts:
            self.time.fix()
        self.brokers.accept(accepts, log.term if log.leads else 0)
        self.publisher.tick(now, leads=log.leads)
        if log.leads:
            request = self._retention.due(self.board, now)
            if request is not None:
                self._carry_out(request, self.requests.go_on(request, None))
        if now.monotonic - self._trimmed_at >= TRIM_SECONDS:
            self._trimmed_at = now.monotonic
            self._store.sync(partial(self._input, self._trim))

    def _trim(self, index: int) -> None:
        """The tables have the entries up to this one on the disk.  The log keeps some for servers that were away, but no deleted texts.

        The latest ones stay until the next time: if this server leads a moment later, the others may still lack them.
        """
        if self.is_empty:  # a snapshot is being installed
            return
        index, self._in_tables = self._in_tables, index
        status, erased = self.log.status(), self.board.marks().erased
        free, _ = self._space
        budget = LOG_BUDGET_BYTES if free is None else min(LOG_BUDGET_BYTES, (free + status.size) // 4)
        keeps_none = status.first <= erased or status.size > min(RETAINED_BYTES, budget)
        if not keeps_none:
            index = min(index, status.last - self.settings.retained)
        self.log.trim(index, erased, budget)

    def _hand_over(self) -> None:
        if self.now.monotonic - self._handed_over_at >= HAND_OVER_AGAIN:
            self._handed_over_at = self.now.monotonic
            self._is_leaving = self.log.hand_over(self.cluster.unfit(self.now))

    def _has_successor(self) -> bool:
        """Whether another server is about to take over the lead.  The brokers then give it all open requests."""
        if self.log.leads:
            self._hand_over()
        return self.log.leads and self._is_leaving

    def _expire(self) -> None:
        """Refuse requests that have waited too long for a leader.  Brokers answer other late requests themselves."""
        leaderless = self.leaderless(LEADERLESS_SECONDS)
        self.reads.expire(self.now, leaderless=leaderless, stuck=self.log.status().stalled)
        if leaderless:
            held, self.held = self.held, []
            for _, sent in held:
                self._hold(sent)

    def _ask_reference(self) -> None:
        now, formation = self.now, self.formation
        condition = Condition(self.settings.version, self.unready(), *self._space)
        if not self.is_empty or self._is_installing:
            status = self.log.status()
            state = LogState(self.log.term, status.last, status.commit, self.leader)
            request = formation.tick(now, state, condition, self.roster if self.log.leads else None)
        elif self._etcd is None:
            request = formation.tick(now, None, condition)
        else:
            request = None  # the reference creates no board
        if request is not None:
            self._to_reference.append(formation.address(request, self.lamport.tick(), self.time.read(now)))
        asked = self.timekeeping.tick(now, heard_at=formation.heard_at, beats=formation.beats)
        if asked is not None:
            self._to_reference.append(self._addressed(asked, now))

    # The disk

    def _founded(self, opened: Opened) -> None:
        """The founding document is stored."""
        assert opened.document is not None
        self.formation.founded(opened.document)
        self._begin(opened)
        founders = Roster.of(opened.document)
        names = ", ".join(founder.name for founder in founders.members)
        if founders.votes(self.member):
            self.notices.say(f"The board is created. Its servers are {names}.")
        else:
            self.notices.say(f"This server joins the board that was created by {names}.")

    def _room_for_snapshot(self) -> float:
        free, _ = self._space
        return inf if free is None else free - self.settings.low_room // 4  # a restart needs that much

    def _report_no_room_for_snapshot(self) -> None:
        message = "Another server needs a snapshot, but this disk has no room to make one. Free as much space as the database takes, and 80 MiB more."
        self.notices.remind("no room for a snapshot", message, self.now, urgent=True)

    def _install(self) -> None:
        """Install the snapshot that was received.  Until that is done, this server ignores its peers."""
        self.is_empty = self._is_installing = True
        self._lose_leadership()
        self.reads.abandon()
        self.membership.give_up()
        self._store.install(partial(self._input, self._installed))

    def _installed(self, opened: Opened) -> None:
        self._begin(opened)
        self.counters.events["snapshots_installed"] += 1
        self.notices.say(
            f"This server was away for a long time. It has copied all data, up to entry {self.applied}, from another one."
        )

    def disk_failed(self, error: StoreError) -> None:
        """The disk has failed, or what was read is damaged."""
        self.fail(str(error))

    def measured(self, free: int, used: int) -> None:
        """The shell has measured the disk.

        :param free: free bytes.
        :param used: bytes of this server's directory.
        """
        self._space = free, used
        low = self.settings.low_room
        is_full = free < (2 * low if self.is_full else low)
        if is_full is not self.is_full:
            self.is_full = is_full
            if is_full:
                self.notices.say(self.full_sentence, urgent=True)
            else:
                self.notices.say("The disk has room again.")

    @property
    def full_sentence(self) -> str:
        """What to do about a full disk."""
        needed = 2 * self.settings.low_room // MIB
        return (
            f"The disk is nearly full, so this server takes no writes. Free space until it has {needed} MiB."
        )

    # The end

    def drain(self) -> None:
        """Take no more requests, hand over leadership, and finish what is under way: see :meth:`is_drained`."""
        self._input(self._drain)

    def _drain(self) -> None:
        if self._draining_since is None:
            self._draining_since = self.now.monotonic
            self.brokers.accept(False, 0)
            if not self.is_empty:
                self.log.hand_over(self.cluster.unfit(self.now))

    def is_drained(self, now: Instant) -> bool:
        """Whether all requests are answered and the lead is handed over, or :data:`DRAIN_SECONDS` have passed."""
        if self._draining_since is None:
            return False
        is_alone = self.is_empty or len(self.roster.voters) <= 1
        is_idle = not self.under_way and (is_alone or not self.log.leads)
        return is_idle or now.monotonic - self._draining_since >= DRAIN_SECONDS

    def fail(self, sentence: str) -> None:
        """Stop at once, and tell only the operator why."""
        if not self.is_stopped:
            for event in self.notices.take():
                self._voice.say(event.text, urgent=event.urgent)
            self.close()
            self._voice.stop(sentence)

    def close(self) -> None:
        """Do nothing more."""
        self.is_stopped = True
        cancel, self._cancel_turn = self._cancel_turn, None
        if cancel is not None:
            cancel()

    # Its state, in words

    def impediment(self) -> str | None:
        """Why this server takes no requests, in one sentence, or None: it does."""
        if self._is_installing:
            return INSTALLING
        if self.is_empty:
            return self.trouble or N_("The server is empty and waits until the board is created.")
        status = self.log.status()
        for holds, sentence in (
            (self._draining_since is not None, N_("The server is stopping.")),
            (self.log.has_lost, OLD_COPY),
            (self.log.source is not None, self.trouble or self._snapshot_receiver.progress()),
            (not self.is_caught_up, self.trouble or CATCHING_UP),
            (
                not self.timekeeping.settled,
                N_("The server waits until the reference has checked its clock."),
            ),
            (self._store.backlog > BACKLOG_BYTES, DISK_BEHIND),
            (status.stalled, N_("The disk does not answer. Check it.")),
        ):
            if holds:
                return sentence
        return None

    def unready(self) -> str | None:
        """Why this server does not do its whole work, in one sentence, or None: it does (``/readyz``)."""
        impediment = self.impediment()
        if impediment is CATCHING_UP and self.log.leader is None:
            return self.without_leader()
        if impediment is not None or self.is_empty:
            return impediment
        if self.is_full:
            return self.full_sentence
        if self.log.leader is None:
            return self.without_leader()
        if not self.log.proven:
            return N_("The servers have just elected a new leader.")
        if self.applied < self.log.commit:
            return f"The server is catching up: {self.applied} of {self.log.commit} entries are done."
        if not self.brokers.connected(self.now):
            return reference_wire.NO_BROKER
        return None

    def without_leader(self) -> str:
        """Why there is no leader, as far as this server knows, and what to do."""
        formation = self.formation
        if self.trouble is not None:
            return self.trouble
        silent = self.cluster.silent(self.now)
        if not silent:
            return N_("There is no leader yet: the servers are electing one.")
        if formation.refusal is not None:
            return formation.refusal
        before, here = self.addresses.endpoint(self.member), formation.endpoint
        if self.roster.find(self.member) is None:
            return (
                "This server waits until the leader adds it to the board. If that takes more than a few seconds, check that the other"
                f" servers have a leader, and that their machines can connect to {here}."
            )
        is_alone = len(silent) == len(self.roster.voters) - 1
        if before != here and not formation.reference_heard(self.now) and is_alone:
            return (
                f"There is no leader: this server moved from {before} to {here}, and the other servers do not know the new address"
                " yet. Start the reference, which tells them."
            )
        return (
            f"There is no leader: no answer from {', '.join(silent)}. Check that they are running, and that their machines can"
            f" connect to {here}."
        )
