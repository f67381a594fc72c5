"""Registers a server with the reference, and obtains the bootstrap document that makes it part of a board.

Only the reference bootstraps a board, once and durably (see :mod:`bulletin.core.reference`). A server does
nothing until it has the bootstrap document. From then on the log is the authority: a server with data never
accepts another document, can start without the reference, and sends its own document to a reference that has
lost its disk.

A server also accepts a document that doesn't contain its id. It then joins as a learner, which is safe
because it has no vote. The leader learns of it from the reference and adds it to the membership
(:mod:`bulletin.core.server.cluster.membership`).
"""

import shlex
from collections.abc import Iterable
from typing import Final

from bulletin.core.clocks import Instant
from bulletin.core.errors import N_, Reason, Refusal
from bulletin.core.log.membership import BootstrapDocument, Membership
from bulletin.core.server.config import JOIN_ONLY
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.wire.broker import ReferenceVerdict
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.reference import (
    HEARTBEAT_INTERVAL_SECONDS,
    HEARTBEAT_TIMEOUT_SECONDS,
    HeartbeatReply,
    HeartbeatRequest,
    ListedServer,
    LogState,
    RankReply,
    RankRequest,
    ReferenceMessage,
    ReferenceRequest,
    ServerHealth,
)

BOOTSTRAP_POLL_SECONDS: Final = 0.1
"""The interval between requests to the reference service while this server has not yet joined a board.

It is short, to let a new board start quickly.
"""

WAITING_NOTICE_SECONDS: Final = 4.0
"""An empty server logs what it is waiting for after this long. It normally has the bootstrap document by then."""

REREGISTER_INTERVAL_SECONDS: Final = 10.0
"""The minimum interval between re-registrations while the reference lists this server at a wrong address."""

OUTSTANDING_REQUESTS_MAX: Final = 4
"""A reply from the reference service is dropped unless it answers one of this many most recent requests."""

NAME_CONFLICT_SECONDS: Final = 2 * HEARTBEAT_TIMEOUT_SECONDS
"""A name conflict is assumed once the reference service has not recognized this server for this long.

The reference would have forgotten a stopped server sooner.
"""

NAME_TAKEN: Final = N_(
    "Another server has this name, so this one can't join the board. Start it with another --name."
)

REFUSED: Final = N_(
    "The reference service rejected this server, probably because they belong to different boards. Check "
    "the server's --reference and --data. For details, see the log of bulletin-reference "
    "(logs/reference.log on a single-machine board)."
)


class Bootstrap:
    """Registers a server with the reference, sends its heartbeats, and receives the bootstrap document.

    :param endpoint: the address that its peers connect to.
    :param member: the server's random id, which is stored in its data directory.
    :param expect: the number of servers that bootstrap a new board.
    :param document: the stored bootstrap document, or None if the server is empty.
    :param notices: receives messages about what the server is waiting for.
    :param admin_command: how the operator types the admin command, for use in messages.
    """

    def __init__(
        self,
        name: str,
        endpoint: str,
        member: bytes,
        expect: int,
        document: BootstrapDocument | None,
        notices: Notices,
        admin_command: str = "bulletin",
    ) -> None:
        self._name = name
        self.endpoint = endpoint
        self._member = member
        self._expect = expect
        self.document = document
        self._notices = notices
        self._admin_command = admin_command
        self._document_to_store: BootstrapDocument | None = None
        self._is_storing = False
        self._is_registered = False
        self.is_recognized = False
        """Whether the reference recognized this server's last heartbeat."""
        self.rank: int | None = None
        """The number that the reference service assigned to this server, or None until it arrives after startup."""
        self._nonce = 0
        self._requested_at = float("-inf")
        self._reregistered_at = float("-inf")
        self.heard_at = float("-inf")
        """When the reference last answered, in monotonic seconds."""
        self._unknown_since: float | None = None
        self.refusal: str | None = None
        """A message that says why the reference rejects this server, or None if it has not rejected it."""
        self._started_at: float | None = None
        self._listed: tuple[ListedServer, ...] = ()

    def is_reference_up(self, now: Instant) -> bool:
        return now.monotonic - self.heard_at < HEARTBEAT_TIMEOUT_SECONDS

    def verdict(self, now: Instant) -> ReferenceVerdict:
        """Return whether the reference currently accepts this server as one of its cluster."""
        if self.is_reference_up(now) and self.refusal is REFUSED:
            return ReferenceVerdict.REJECTED
        is_accepted = self.is_reference_up(now) and self.is_recognized
        return ReferenceVerdict.ACCEPTED if is_accepted else ReferenceVerdict.UNKNOWN

    def waiting_reason(self, now: Instant) -> Reason | None:
        """Return which missing role keeps this server from getting a board, if any does."""
        if self.document is not None:
            return None
        if not self.is_reference_up(now):
            return Reason.NO_REFERENCE
        return None if self._expect == JOIN_ONLY else Reason.TOO_FEW_SERVERS

    def tick(
        self,
        now: Instant,
        log: LogState | None = None,
        condition: ServerHealth | None = None,
        membership: Membership | None = None,
    ) -> ReferenceRequest | None:
        """Return the next request for the reference service, or None if it is too early to send one.

        The request is a registration until this server is registered, and a heartbeat afterwards.

        :param log: the position of this server's log.
        :param membership: the membership, if this server is the leader.
        """
        if self._started_at is None:
            self._started_at = now.monotonic
        interval = BOOTSTRAP_POLL_SECONDS if self.document is None else HEARTBEAT_INTERVAL_SECONDS
        if now.monotonic - self._requested_at < interval:
            return None
        self._requested_at = now.monotonic
        self._nonce += 1
        if self.document is None and now.monotonic - self._started_at >= WAITING_NOTICE_SECONDS:
            self._report_waiting(now)
        document = self.document
        if not self._is_registered:
            encoded = None if document is None else document.encode()
            return RankRequest(self._name, self.endpoint, self._member, encoded, self._expect)
        cluster = None if document is None else document.cluster
        servers = None if membership is None else membership.encode()
        return HeartbeatRequest(self._name, self._member, cluster, log, condition, servers)

    def wrap(self, request: ReferenceRequest, clock: int, timestamp: float) -> ReferenceMessage:
        """Wrap a request from :meth:`tick` in an envelope with the clock, timestamp and nonce."""
        return ReferenceMessage(request, Dialect.SERVICE, clock, timestamp, self._nonce)

    def receive(self, reply: ReferenceMessage, now: Instant) -> None:
        """Handle a reply from the reference. Replies to requests sent before this server started are dropped."""
        nonce = reply.nonce
        if nonce is None or not max(0, self._nonce - OUTSTANDING_REQUESTS_MAX) < nonce <= self._nonce:
            return
        self.heard_at = now.monotonic
        match reply.body:
            case RankReply(rank=rank, document=document):
                if not self._is_registered:
                    self._requested_at = float(
                        "-inf"
                    )  # Send a heartbeat now: only then does the reference count it.
                self._is_registered = True
                self.rank = rank
                self.accept_document(document, now)
            case HeartbeatReply(known=known, document=document, members=members):
                if self.is_recognized and not known:
                    # Register again now: the reference has restarted, and its first clock round waits for all
                    # servers.
                    self._requested_at = float("-inf")
                self._is_registered = (
                    self._is_registered and known and not self._has_endpoint_conflict(members, now)
                )
                self._listed = members
                self.is_recognized = known
                self._check_name_conflict(known=known, now=now)
                self.accept_document(document, now)
            case Refusal() as refusal:
                self.refusal = REFUSED
                self._notices.add_rate_limited(
                    "refused",
                    f"The reference service rejected this server (error code {refusal.word}), probably "
                    "because they belong to different boards. Check this server's --reference and --data. "
                    "For details, see the log of bulletin-reference (logs/reference.log on a "
                    "single-machine board).",
                    now,
                    urgent=True,
                )
            case _:
                pass

    def _check_name_conflict(self, *, known: bool, now: Instant) -> None:
        """Report a name conflict if the reference keeps answering heartbeats with "unknown".

        The reference lets any server register, but recognizes only one per name.
        """
        self.refusal = None
        if known:
            self._unknown_since = None
        elif self._unknown_since is None:
            self._unknown_since = now.monotonic
        elif now.monotonic - self._unknown_since >= NAME_CONFLICT_SECONDS:
            self.refusal = NAME_TAKEN
            self._notices.add_rate_limited("name", self.refusal, now, urgent=True)

    def drain_listed(self) -> tuple[ListedServer, ...]:
        """Return the servers that the reference has listed since the last call, or an empty tuple."""
        listed, self._listed = self._listed, ()
        return listed

    def pop_document(self) -> BootstrapDocument | None:
        """Return the board's initial configuration if it was just accepted, to be stored as log entry 1.

        It is returned only once. All other calls return None.
        """
        document, self._document_to_store = self._document_to_store, None
        return document

    def mark_stored(self, document: BootstrapDocument) -> None:
        """Record that the bootstrap document (the board's initial configuration) is now stored in the log."""
        self.document = document
        self._is_storing = False

    def accept_document(self, encoded: bytes | None, now: Instant, *, votes: bool = True) -> None:
        """Accept the board's initial configuration from the reference service or etcd, unless one is known.

        :param votes: whether the board's servers are Raft voters. It is false if etcd stores the log.
        """
        if encoded is None or self._is_storing:
            return
        if self.document is not None:
            if encoded != self.document.encode():
                self._notices.add_rate_limited(
                    "other cluster",
                    "The reference service belongs to another board, so this server ignores it. Check "
                    "--reference.",
                    now,
                    urgent=True,
                )
            return
        try:
            document = BootstrapDocument.decode(encoded)
        except ValueError as error:
            self._notices.add_rate_limited(
                "bad document",
                f"This version cannot read the reply of the reference service ({error}). Run the same "
                "version of all services.",
                now,
                urgent=True,
            )
            return
        self._is_storing = True
        self._document_to_store = document
        names = {member.name: member.id for member in document.members}
        if votes and names.get(self._name, self._member) != self._member:
            self._notices.add(
                f"The board knows the server {self._name} with another data directory, so this one joins as a "
                "learner, which cannot vote. If the previous directory is intact, restart this server with "
                f"it as --data. Otherwise, run: {self._admin_command} replace {shlex.quote(self._name)}",
                urgent=True,
            )

    def _has_endpoint_conflict(self, members: Iterable[ListedServer], now: Instant) -> bool:
        """Return whether to register again because the reference lists this server's id at another address.

        That happens when a second server runs on a copy of this server's data directory. After the second
        server is stopped, the wrong address stays listed until this server registers again.
        """
        own = next((server for server in members if server.member == self._member), None)
        if (
            own is None
            or own.endpoint in {"", self.endpoint}
            or now.monotonic - self._reregistered_at < REREGISTER_INTERVAL_SECONDS
        ):
            return False
        self._reregistered_at = now.monotonic
        self._notices.add_rate_limited(
            "elsewhere",
            f"Another server at {own.endpoint} claims to be this server ({self._name} at "
            f"{self.endpoint}). It may be using a copy of the data directory. Stop it.",
            now,
            urgent=True,
        )
        return True

    def _report_waiting(self, now: Instant) -> None:
        if self.is_reference_up(now):
            self._notices.add_rate_limited(
                "few servers",
                "This server is empty, and its board exists already. Start a server that has the data."
                if self._expect == JOIN_ONLY
                else f"The board will be created once {self._expect} servers have registered, all with this "
                "--expect. "
                "Start the others.",
                now,
            )
        else:
            self._notices.add_rate_limited(
                "no reference",
                "The board cannot be created: the reference service does not answer. Start it "
                "(bulletin-reference), or check --reference.",
                now,
            )
