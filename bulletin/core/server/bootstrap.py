"""Registers a server with the reference, and obtains the bootstrap document that makes it part of a board.

Only the reference founds a board, once, and durably (its part is :mod:`bulletin.core.reference`).  A server only asks, and does nothing
until it has the founding document.  From there on the log is the authority, not the reference: a server with data never takes another
document, starts without the reference, and tells a reference that lost its disk what it knows.

A server also takes a document that doesn't name its id.  It has no vote then, so it can do no harm.  The leader hears of the
server from the reference, and adds it to the roster (:mod:`bulletin.core.server.membership`).
"""

import shlex
from collections.abc import Iterable
from typing import Final

from bulletin.core import invocation
from bulletin.core.clocks import Instant
from bulletin.core.errors import N_, Refusal
from bulletin.core.log.membership import FoundingDocument, Roster
from bulletin.core.server.notices import Notices
from bulletin.core.wire.envelope import Dialect
from bulletin.core.wire.reference import (
    INTERVAL,
    SILENCE,
    Addressed,
    Condition,
    HeartbeatReply,
    HeartbeatRequest,
    ListedServer,
    LogState,
    RankReply,
    RankRequest,
    ReferenceRequest,
)

EAGER_INTERVAL: Final = 0.1
"""Seconds between two requests to the reference while this server is empty, so that a new cluster soon has a leader."""

EXPLAIN_AFTER: Final = 4.0
"""Seconds after which an empty server says what it waits for; normally it has a document by then."""

CLAIM_EVERY: Final = 10.0
"""Minimum seconds between two registrations that correct this server's endpoint at the reference."""

OUTSTANDING_MAX: Final = 4
"""Requests to the reference that may still be answered; a reply to an older one is dropped."""

UNKNOWN_SECONDS: Final = 2 * SILENCE
"""If a server stays unknown to the reference for this long, another server of the same name is alive: a stopped one would be forgotten
sooner."""

NAME_TAKEN: Final = N_(
    "Another server has this name, so this one can't join the board. Start it with another --name."
)

REFUSED: Final = N_("The reference refuses this server. The reference's log says why, and what to do.")


class Formation:
    """A server's side of the conversation with the reference.

    :param endpoint: what its peers connect to.
    :param member: the random id on its disk.
    :param expect: how many servers found a new cluster.
    :param document: the founding document in its log, or None: it is empty.
    :param notices: tell the operator what this server waits for.
    """

    def __init__(
        self,
        name: str,
        endpoint: str,
        member: bytes,
        expect: int,
        document: FoundingDocument | None,
        notices: Notices,
    ) -> None:
        self._name = name
        self.endpoint = endpoint
        self._member = member
        self._expect = expect
        self.document = document
        self._notices = notices
        self._found: FoundingDocument | None = None
        self._founding = False
        self._registered = False
        self.beats = False
        """Whether the reference knows this server by a heartbeat."""
        self.rank: int | None = None
        """The rank that the reference has given since this server's start."""
        self._nonce = 0
        self._asked_at = float("-inf")
        self._claimed_at = float("-inf")
        self.heard_at = float("-inf")
        """When the reference last answered, in monotonic seconds."""
        self._unknown_since: float | None = None
        self.refusal: str | None = None
        """Why the reference does not take this server, in one sentence, or None: it does, or has not said."""
        self._started_at: float | None = None
        self._listed: tuple[ListedServer, ...] = ()

    def reference_heard(self, now: Instant) -> bool:
        return now.monotonic - self.heard_at < SILENCE

    def tick(
        self,
        now: Instant,
        log: LogState | None = None,
        condition: Condition | None = None,
        roster: Roster | None = None,
    ) -> ReferenceRequest | None:
        """What to ask the reference now: the rank until it is known, then a heartbeat.

        :param log: how far the log is.
        :param roster: all servers of the board, if this one leads.
        """
        if self._started_at is None:
            self._started_at = now.monotonic
        interval = EAGER_INTERVAL if self.document is None else INTERVAL
        if now.monotonic - self._asked_at < interval:
            return None
        self._asked_at = now.monotonic
        self._nonce += 1
        if self.document is None and now.monotonic - self._started_at >= EXPLAIN_AFTER:
            self._explain(now)
        document = self.document
        if not self._registered:
            encoded = None if document is None else document.encode()
            return RankRequest(self._name, self.endpoint, self._member, encoded, self._expect)
        cluster = None if document is None else document.cluster
        servers = None if roster is None else roster.encode()
        return HeartbeatRequest(self._name, self._member, cluster, log, condition, servers)

    def address(self, request: ReferenceRequest, clock: int, timestamp: float) -> Addressed:
        """A request of :meth:`tick` with its clock, timestamp and nonce."""
        return Addressed(request, Dialect.SERVICE, clock, timestamp, self._nonce)

    def receive(self, reply: Addressed, now: Instant) -> None:
        """Handle a reply of the reference.  Replies to requests from before this start are dropped."""
        nonce = reply.nonce
        if nonce is None or not max(0, self._nonce - OUTSTANDING_MAX) < nonce <= self._nonce:
            return
        self.heard_at = now.monotonic
        match reply.body:
            case RankReply(rank=rank, document=document):
                if not self._registered:
                    self._asked_at = float("-inf")  # the reference counts it from its first heartbeat on
                self._registered = True
                self.rank = rank
                self.consider(document, now)
            case HeartbeatReply(known=known, document=document, members=members):
                if self.beats and not known:
                    # The reference was restarted, and its first clock round waits for all servers.
                    self._asked_at = float("-inf")
                self._registered = self._registered and known and not self._is_elsewhere(members, now)
                self._listed = members
                self.beats = known
                self._judge(known=known, now=now)
                self.consider(document, now)
            case Refusal() as refusal:
                self.refusal = REFUSED
                self._notices.remind(
                    "refused",
                    f"The reference refuses this server ({refusal.word}). See the log of the reference.",
                    now,
                    urgent=True,
                )
            case _:
                pass

    def _judge(self, *, known: bool, now: Instant) -> None:
        """A heartbeat was answered.  The reference gives every asker its rank, but knows one server of a name only."""
        self.refusal = None
        if known:
            self._unknown_since = None
        elif self._unknown_since is None:
            self._unknown_since = now.monotonic
        elif now.monotonic - self._unknown_since >= UNKNOWN_SECONDS:
            self.refusal = NAME_TAKEN
            self._notices.remind("name", self.refusal, now, urgent=True)

    def take_listed(self) -> tuple[ListedServer, ...]:
        """The members as the reference listed them since the last call; empty where it did not."""
        listed, self._listed = self._listed, ()
        return listed

    def take(self) -> FoundingDocument | None:
        """The document to store as entry 1, once."""
        found, self._found = self._found, None
        return found

    def founded(self, document: FoundingDocument) -> None:
        """Note that the founding document is stored."""
        self.document = document
        self._founding = False

    def consider(self, encoded: bytes | None, now: Instant, *, votes: bool = True) -> None:
        """Take the founding document from the reference or etcd, unless this server has one.

        :param votes: whether the servers of this board vote.
        """
        if encoded is None or self._founding:
            return
        if self.document is not None:
            if encoded != self.document.encode():
                self._notices.remind(
                    "other cluster",
                    "The reference belongs to another board. This server keeps to its own. Check --reference.",
                    now,
                    urgent=True,
                )
            return
        try:
            document = FoundingDocument.decode(encoded)
        except ValueError as error:
            self._notices.remind(
                "bad document",
                f"This version cannot read what the reference sent ({error}). Run the same version everywhere.",
                now,
                urgent=True,
            )
            return
        self._founding = True
        self._found = document
        names = {member.name: member.member for member in document.members}
        if votes and names.get(self._name, self._member) != self._member:
            self._notices.say(
                f"This server {self._name} is new, so it has no vote: another data directory has the vote of that name. If you still have"
                " that directory undamaged, stop this server, and start it with the right --data. Otherwise, run:"
                f" {invocation.command(invocation.ADMIN, 'replace', shlex.quote(self._name))}",
                urgent=True,
            )

    def _is_elsewhere(self, members: Iterable[ListedServer], now: Instant) -> bool:
        """Whether another server has registered with this one's id, so that this one has to register again.

        The other one runs on a copy of this server's directory.  After it was stopped, only this server can correct the endpoint.
        """
        own = next((server for server in members if server.member == self._member), None)
        if (
            own is None
            or own.endpoint in {"", self.endpoint}
            or now.monotonic - self._claimed_at < CLAIM_EVERY
        ):
            return False
        self._claimed_at = now.monotonic
        self._notices.remind(
            "elsewhere",
            f"Another server at {own.endpoint} says that it is {self._name}, which is this one, at {self.endpoint}. It may run"
            " with a copy of the data directory. Stop it.",
            now,
            urgent=True,
        )
        return True

    def _explain(self, now: Instant) -> None:
        if self.reference_heard(now):
            self._notices.remind(
                "few servers",
                f"The board is created once {self._expect} servers are there (--expect). Start the others.",
                now,
            )
        else:
            self._notices.remind(
                "no reference",
                "The board cannot be created: the reference does not answer. Start it, or check --reference.",
                now,
            )
