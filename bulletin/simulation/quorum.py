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
    """Return a random minimal quorum, or None if the servers cannot form a quorum.

    Running servers are preferred to stopped ones, so that the injected faults decide which are left out.
    """
    quorum = [*rng.sample([*stopped], len(stopped)), *rng.sample([*running], len(running))]
    if not has_quorum(quorum, memberships):
        return None
    for member in quorum.copy():
        rest = [other for other in quorum if other != member]
        if has_quorum(rest, memberships):
            quorum = rest
    return quorum
