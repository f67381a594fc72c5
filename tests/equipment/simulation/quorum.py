"""Chooses a minimal majority of servers to keep running while a simulation checks for progress.

The cluster must make progress with any majority of undamaged servers.
"""

from collections.abc import Collection, Iterable
from random import Random

from bulletin.core.log.membership import Membership


def has_quorum(members: Collection[bytes], memberships: Iterable[Membership]) -> bool:
    """Return whether ``members`` includes a majority of the voters of each of the cluster configurations."""
    return all(
        sum(voter.id in members for voter in membership.voters) > len(membership.voters) // 2
        for membership in memberships
    )


def minimal_quorum(
    running: Collection[bytes], stopped: Collection[bytes], memberships: Collection[Membership], rng: Random
) -> list[bytes] | None:
    """Return a random majority from which no server can be removed, or None if there is no majority at all.

    Stopped servers are left out before running ones, so the choice follows from the faults that were
    injected.
    """
    quorum = [*rng.sample([*stopped], len(stopped)), *rng.sample([*running], len(running))]
    if not has_quorum(quorum, memberships):
        return None
    for member in quorum.copy():
        rest = [other for other in quorum if other != member]
        if has_quorum(rest, memberships):
            quorum = rest
    return quorum
