"""Maintains a server's session with its brokers: it sends heartbeats and batches replies."""

from collections.abc import Callable
from typing import Final

from bulletin.core.clocks import Instant
from bulletin.core.errors import Reason
from bulletin.core.wire.broker import (
    BROKER_ID_BYTES,
    HEARTBEAT_INTERVAL_SECONDS,
    HEARTBEAT_TIMEOUT_SECONDS,
    BrokerHeartbeat,
    ForwardedReply,
    InProgress,
    ReferenceVerdict,
    Replies,
    ServerHeartbeat,
    ToBroker,
    batches,
)

PAUSE_TIMEOUT_SECONDS: Final = HEARTBEAT_TIMEOUT_SECONDS
"""If the server process is suspended this long, it assumes that brokers have sent its requests elsewhere."""

EMPTY_REPORTS_MAX: Final = 3
"""How often a broker gets the same empty `InProgress`. If it misses them all, it drops the server as silent."""

Stamp = Callable[[], tuple[int, float]]
"""Returns the Lamport clock and the timestamp for an outgoing message."""


class Brokers:
    """A server's view of all brokers, with the messages that are waiting to be sent to them.

    :param name: the name of this server.
    :param count: the number of brokers, which are numbered from 0.
    """

    def __init__(self, name: str, count: int) -> None:
        self._name = name
        self._heard_at = [float("-inf")] * count
        self._numbers: dict[bytes, int] = {}
        """The number of each broker, by the prefix of its request ids."""
        self._replies: list[list[ForwardedReply]] = [[] for _ in range(count)]
        self._heartbeat_sent_at = float("-inf")
        self.received: Final[dict[int, int]] = {}
        """The clock of each broker's last batch of requests."""
        self.in_progress: Callable[[Instant], list[bytes] | None] = lambda _: None
        """Returns the ids of the requests that are in progress here, or None if the server reports none."""
        self._empty_reports: Final[dict[int, tuple[int, int]]] = {}
        """By broker, the clock in its latest `InProgress`, and how often in a row that message was empty."""
        self.session = 1
        self.is_accepting = False
        """Whether this server accepts requests."""
        self.term = 0
        """The current term if this server is the leader, and 0 otherwise."""
        self.waiting_reason: Reason | None = None
        """Why this server has no board yet. Brokers pass that on to clients."""
        self._cluster, self._verdict = b"", ReferenceVerdict.UNKNOWN
        self.latest: Final[dict[int, tuple[float, BrokerHeartbeat]]] = {}
        """The time and the content of each broker's latest heartbeat, even if it serves another cluster."""

    def add(self) -> int:
        """Add a broker, and return its number."""
        self._heard_at.append(float("-inf"))
        self._replies.append([])
        return len(self._replies) - 1

    def connected_count(self, now: Instant) -> int:
        """Return the number of brokers that have sent a heartbeat recently."""
        return sum(self.is_connected(number, now) for number in range(len(self._heard_at)))

    def is_connected(self, number: int, now: Instant) -> bool:
        """Return whether a broker of this cluster has sent a heartbeat recently."""
        return now.monotonic - self._heard_at[number] < HEARTBEAT_TIMEOUT_SECONDS

    def is_foreign(self, number: int) -> bool:
        """Return whether a broker served another cluster when it was last heard."""
        cluster = self.latest[number][1].cluster if number in self.latest else b""
        return bool(cluster and self._cluster) and cluster != self._cluster

    def identify(self, cluster: bytes, verdict: ReferenceVerdict) -> None:
        """Set what a broker needs to tell this server's cluster from others. A change triggers a heartbeat."""
        if (cluster, verdict) != (self._cluster, self._verdict):
            self._cluster, self._verdict = cluster, verdict
            self._heartbeat_sent_at = float("-inf")

    def renew_session(self) -> None:
        """Increment the session number that this server announces to the brokers.

        Requests that still arrive with the old number are dropped, since the brokers have by now resent them
        to other servers.
        """
        self.session += 1
        self._heartbeat_sent_at = float("-inf")

    def advertise(self, accepting: bool, term: int) -> None:
        """Set what the brokers are told: whether this server accepts requests, and its term if it leads.

        A change triggers a heartbeat in this reactor turn.
        """
        if (accepting, term) != (self.is_accepting, self.term):
            self.is_accepting, self.term = accepting, term
            self._heartbeat_sent_at = float("-inf")

    def record_heartbeat(self, number: int, heartbeat: BrokerHeartbeat, now: Instant) -> None:
        """Record a heartbeat from a broker. The prefix of its request ids changes when it restarts."""
        self.latest[number] = now.monotonic, heartbeat
        if self.is_foreign(number):
            self._heard_at[number] = float("-inf")
            return
        self._heard_at[number], broker = now.monotonic, heartbeat.broker
        if self._numbers.get(broker) != number:
            self._numbers = {name: other for name, other in self._numbers.items() if other != number}
            self._numbers[broker] = number

    def is_sender_connected(self, id_: bytes, now: Instant) -> bool:
        """Return whether the broker that sent the request with this id is connected to this server."""
        number = self._numbers.get(id_[:BROKER_ID_BYTES])
        return number is not None and self.is_connected(number, now)

    def reply(self, reply: ForwardedReply) -> None:
        """Queue a reply for the broker where the request originated, even if another server relayed the request."""
        number = self._numbers.get(reply.id[:BROKER_ID_BYTES])
        if number is not None:
            self._replies[number].append(reply)

    def drain(self, stamp: Stamp, now: Instant) -> list[tuple[int, ToBroker]]:
        """Return the heartbeats and replies to send now, each with the number of its broker."""
        messages: list[tuple[int, ToBroker]] = []
        is_heartbeat_due = now.monotonic - self._heartbeat_sent_at >= HEARTBEAT_INTERVAL_SECONDS
        if is_heartbeat_due:
            self._heartbeat_sent_at = now.monotonic
            for number in range(len(self._replies)):
                heartbeat = ServerHeartbeat(
                    self._name,
                    self.session,
                    self.is_accepting,
                    self.term,
                    *stamp(),
                    self._cluster,
                    self._verdict,
                    "" if self.waiting_reason is None else self.waiting_reason.word,
                )
                messages.append((number, heartbeat))
        for number, replies in enumerate(self._replies):
            if replies:
                messages.extend((number, Replies(batch, *stamp())) for batch in batches(replies))
                self._replies[number] = []
        # After the replies, or an answered request would look lost.
        if is_heartbeat_due and (in_progress := self.in_progress(now)) is not None:
            for prefix, number in self._numbers.items():
                ids = tuple(id_ for id_ in in_progress if id_.startswith(prefix))
                received = self.received.get(number, 0)
                before, count = self._empty_reports.get(number, (received, 0))
                count = 0 if ids else count + 1 if received == before else 1
                self._empty_reports[number] = received, count
                if count <= EMPTY_REPORTS_MAX:
                    messages.append((number, InProgress(ids, received, *stamp())))
        return messages
