"""A server's sessions with its brokers: heartbeats and batched replies."""

from collections.abc import Callable
from typing import Final

from bulletin.core.clocks import Instant
from bulletin.core.wire.broker import (
    BEAT,
    BROKER_BYTES,
    SILENCE,
    Replies,
    Reply,
    ServerHeartbeat,
    ToBroker,
    batches,
)

PATIENCE: Final = SILENCE
"""If this server stands still for this many seconds, its brokers have given its requests to others."""

Stamp = Callable[[], tuple[int, float]]
"""Gives (Lamport clock, timestamp) for one message that is being sent."""


class Brokers:
    """All brokers.

    :param count: how many brokers there are; they are numbered from 0.
    """

    def __init__(self, name: str, count: int) -> None:
        self._name = name
        self._heard = [float("-inf")] * count
        self._numbers: dict[bytes, int] = {}
        """Each broker's number, by the prefix of its requests' ids."""
        self._replies: list[list[Reply]] = [[] for _ in range(count)]
        self._beaten = float("-inf")
        self.session = 1
        self.accepting = False
        """Whether this server takes requests."""
        self.term = 0
        """The term that this server leads, or 0."""

    def connected(self, now: Instant) -> int:
        """How many brokers are there and know this server."""
        return sum(now.monotonic - heard < SILENCE for heard in self._heard)

    def renew(self) -> None:
        """Begin a new session: requests of the old one that still come are dropped, since other servers have them."""
        self.session += 1
        self._beaten = float("-inf")

    def accept(self, accepting: bool, term: int) -> None:
        """Tell the brokers in this turn whether this server takes requests, and which term it leads, if that is new."""
        if (accepting, term) != (self.accepting, self.term):
            self.accepting, self.term = accepting, term
            self._beaten = float("-inf")

    def heard(self, number: int, broker: bytes, now: Instant) -> None:
        """A heartbeat came from a broker.

        :param broker: the prefix of its requests' ids since its last start.
        """
        self._heard[number] = now.monotonic
        if self._numbers.get(broker) != number:
            self._numbers = {name: other for name, other in self._numbers.items() if other != number}
            self._numbers[broker] = number

    def hears(self, id_: bytes, now: Instant) -> bool:
        """Whether the broker that has a request is connected to this server."""
        number = self._numbers.get(id_[:BROKER_BYTES])
        return number is not None and now.monotonic - self._heard[number] < SILENCE

    def reply(self, reply: Reply) -> None:
        """Send a reply in this turn, to the broker that has the request.  Another server may have got the request from it."""
        number = self._numbers.get(reply.id[:BROKER_BYTES])
        if number is not None:
            self._replies[number].append(reply)

    def take(self, stamp: Stamp, now: Instant) -> list[tuple[int, ToBroker]]:
        """The messages to send now, each with its broker's number."""
        taken: list[tuple[int, ToBroker]] = []
        if now.monotonic - self._beaten >= BEAT:
            self._beaten = now.monotonic
            for number in range(len(self._replies)):
                beat = ServerHeartbeat(self._name, self.session, self.accepting, self.term, *stamp())
                taken.append((number, beat))
        for number, replies in enumerate(self._replies):
            if replies:
                taken.extend((number, Replies(batch, *stamp())) for batch in batches(replies))
                self._replies[number] = []
        return taken
