"""Decides how a new machine gets a vote, and which losses of machines a board tolerates. It does no I/O.

A machine moves a vote once in its life, in steps that can each be repeated after a crash:

1. *Joining:* it waits until its server has caught up and no other machine is moving a vote. It then records
   the *donors*, the servers whose votes it will take.
2. *Moving:* it promotes its own server, and then demotes the donors. So the board never has fewer voters.
3. *Settled:* the donors' machine stops them. A settled machine never changes a vote again.

A server whose vote an administrator has changed is *pinned*, and is neither promoted nor demoted here.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Final

import attrs

from bulletin.roles.machine.roster import Machine, Roster, Stage

FAULT_TOLERANT_VOTERS: Final = 3
"""The smallest number of voters with which a board survives the loss of a server."""


@attrs.frozen
class Member:
    """A server as the leader sees it. Two have the same name while one replaces the other's lost disk."""

    id: str
    name: str
    votes: bool
    answers: bool


@attrs.frozen
class SetVote:
    """A request to the leader to promote or demote a member."""

    member: Member
    votes: bool


def next_step(roster: Roster, members: Sequence[Member]) -> Roster | SetVote:
    """Return the next step for a machine whose server has caught up: a changed roster or a change of voters.

    The roster is returned unchanged if there is nothing to do now.
    """
    own = roster.own
    server = next((each for each in members if each.name in own.server_names and each.answers), None)
    if own.stage is Stage.SETTLED or own.id in roster.removed or server is None:
        return roster
    if server.name in roster.pinned:
        return _settle(roster, members)
    if not server.votes and any(_goes_first(other, own, members) for other in roster.peers):
        return roster.with_own(stage=Stage.JOINING, donors=())
    # Another machine may have moved a vote since this one chose its donors, above all if this one was down.
    taken = {name for other in roster.records if other.stage is Stage.SETTLED for name in other.donors}
    if own.stage is Stage.JOINING or not server.votes or taken.intersection(own.donors):
        donors = _choose_donors(roster, members)
        if not donors and sum(each.votes for each in members) >= FAULT_TOLERANT_VOTERS:
            return _settle(roster.with_own(donors=()), members)
        if (chosen := roster.with_own(stage=Stage.MOVING, donors=donors)) != roster:
            return chosen
    remaining = [each for each in members if each.votes and each.name in set(own.donors) - roster.pinned]
    if server.votes and not remaining:
        return _settle(roster, members)
    return SetVote(remaining[0], votes=False) if server.votes else SetVote(server, votes=True)


def _goes_first(other: Machine, own: Machine, members: Sequence[Member]) -> bool:
    """Return whether another machine is moving a vote, and is ahead of this one. A dead machine is not."""
    return other.stage is Stage.MOVING and any(
        each.name in other.server_names and each.answers and (each.votes or other.number < own.number)
        for each in members
    )


def _predecessors(roster: Roster) -> list[Machine]:
    """Return the earlier machines at this machine's address, which it replaces."""
    own = roster.own
    return [each for each in roster.machines if each.address == own.address and each.number < own.number]


def _choose_donors(roster: Roster, members: Sequence[Member]) -> tuple[str, ...]:
    voters = {
        machine: [
            each for name in machine.server_names for each in members if each.votes and each.name == name
        ]
        for machine in roster.machines
        if machine.id != roster.own_id
    }
    if inherited := [each.name for machine in _predecessors(roster) for each in voters[machine]]:
        return tuple(name for name in inherited if name not in roster.pinned)
    surplus: list[str] = []
    for servers in voters.values():
        best_first = sorted(servers, key=lambda each: (each.name not in roster.pinned, not each.answers))
        surplus += [each.name for each in best_first[:0:-1] if each.name not in roster.pinned]
    voting_machines = sum(any(each.answers for each in servers) for servers in voters.values())
    # From the third machine on, a machine with several votes would only make the board depend on it.
    return tuple(surplus if voting_machines + 1 >= FAULT_TOLERANT_VOTERS else surplus[:1])


def _settle(roster: Roster, members: Sequence[Member]) -> Roster:
    voters = {each.name for each in members if each.votes}
    replaced = {each.id for each in _predecessors(roster) if voters.isdisjoint(each.server_names)}
    demoted = tuple(name for name in roster.own.donors if name not in voters)
    return attrs.evolve(roster, removed=roster.removed | replaced).with_own(
        stage=Stage.SETTLED, donors=demoted
    )


def without_retired_servers(roster: Roster) -> Roster:
    """Drop the servers that have handed over their vote from this machine's record, but never its last one."""
    own, retired = roster.own, roster.retired_servers
    kept = tuple(
        number for number, name in zip(own.servers, own.server_names, strict=True) if name not in retired
    )
    return roster.with_own(servers=kept or own.servers)


def tolerated_losses(answering: Iterable[str], voters: int) -> int:
    """Return how many machines may fail, whichever they are, without costing the board its quorum.

    :param answering: the machine of each voter that answers.
    :param voters: the number of all voters.
    """
    votes = sorted(Counter(answering).values(), reverse=True)
    return sum(2 * sum(votes[lost:]) > voters for lost in range(1, len(votes)))
