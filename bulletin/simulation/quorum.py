"""Chooses the servers that stay up for the liveness check: any quorum of undamaged servers must be enough."""

from collections.abc import Collection, Iterable
from random import Random

from bulletin.core.log.membership import Roster


def has_quorum(members: Collection[bytes], rosters: Iterable[Roster]) -> bool:
    """Whether the members are a majority of the voters in each of the rosters."""
    return all(
        sum(seat.member in members for seat in roster.voters) > len(roster.voters) // 2 for roster in rosters
    )


def minimal_quorum(
    running: Collection[bytes], stopped: Collection[bytes], rosters: Collection[Roster], rng: Random
) -> list[bytes] | None:
    """Choose a random quorum from which no server can be spared; None if there is no quorum.

    Stopped servers are left out first, so that the faults decide who is missing.
    """
    quorum = [*rng.sample([*stopped], len(stopped)), *rng.sample([*running], len(running))]
    if not has_quorum(quorum, rosters):
        return None
    for member in quorum.copy():
        rest = [other for other in quorum if other != member]
        if has_quorum(rest, rosters):
            quorum = rest
    return quorum
