"""Chooses the servers that stay up for the liveness check: any quorum of intact servers must suffice."""

from collections.abc import Collection, Iterable
from random import Random

from bulletin.core.log.membership import Membership


def has_quorum(members: Collection[bytes], memberships: Iterable[Membership]) -> bool:
    """Return whether the members are a majority of the voters in every given membership."""
    return all(
        sum(voter.id in members for voter in membership.voters) > len(membership.voters) // 2
        for membership in memberships
    )


def minimal_quorum(
    running: Collection[bytes], stopped: Collection[bytes], memberships: Collection[Membership], rng: Random
) -> list[bytes] | None:
    """Return a random quorum from which no server can be removed, or None if there is no quorum.

    Stopped servers are left out first, so that the faults decide who is missing.
    """
    quorum = [*rng.sample([*stopped], len(stopped)), *rng.sample([*running], len(running))]
    if not has_quorum(quorum, memberships):
        return None
    for member in quorum.copy():
        rest = [other for other in quorum if other != member]
        if has_quorum(rest, memberships):
            quorum = rest
    return quorum
