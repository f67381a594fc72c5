"""The kinds of consistency anomalies that the checkers report."""

from collections.abc import Iterable
from enum import Enum

import attrs


class Kind(Enum):
    """A kind of anomaly, in order of decreasing severity. The value is its name in reports."""

    LOST_WRITE = "lost write"
    """An acknowledged write is missing."""

    INVENTED_WRITE = "invented write"
    """A write exists that no client requested."""

    MOVED_WRITE = "moved write"
    """A write has a different position than the one that was acknowledged."""

    CHANGED_WRITE = "changed write"
    """A write differs from what was sent, acknowledged or read earlier."""

    REFUSED_WRITE = "refused write"
    """A write took effect although its client was told that it had been refused and would have no effect."""

    DUPLICATE = "duplicate"
    """A write took effect twice, or was delivered to one reader twice."""

    GAP = "gap"
    """Sequence numbers are missing or repeated."""

    WRONG_ANSWER = "wrong answer"
    """A reply differs from the model's reply at that point in the order."""

    STALE_READ = "stale read"
    """A read misses a write that had completed before the read began."""

    NONMONOTONIC = "nonmonotonic"
    """A read shows less than an earlier read, or a clock or a reader's sequence numbers go backwards."""

    FUTURE_READ = "future read"
    """A read shows a write that was invoked only after the read had completed."""

    REORDERED = "reordered"
    """Write B was invoked after write A had completed, but is ordered before A."""

    SKIP = "skip"
    """A reader received a later post without receiving the one before it."""

    UNOBSERVED = "unobserved"
    """A reader that stayed subscribed to the end did not receive the last posts."""


@attrs.frozen
class Anomaly:
    """One violation found in a history.

    :param kind: the kind of anomaly.
    :param where: the channel, inbox or listing that it concerns.
    :param what: a description, without a final full stop.
    """

    kind: Kind
    where: str
    what: str

    def __str__(self) -> str:
        return f"{self.kind.value}: {self.where}: {self.what}"


_RANKS = {kind: rank for rank, kind in enumerate(Kind)}


def worst_first(anomalies: Iterable[Anomaly]) -> list[Anomaly]:
    """Sort anomalies by severity, keeping the order of those of the same kind."""
    return sorted(anomalies, key=lambda anomaly: _RANKS[anomaly.kind])
