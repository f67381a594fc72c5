"""Brings a machine's roster in line with what the leader has decided. It does no I/O."""

from collections.abc import Collection

from bulletin.roles.machine.roster import Roster, Stage, server_name


def awaits_decisions(roster: Roster) -> bool:
    """Return whether the leader's placement of the votes may still change this machine's roster."""
    own = roster.own
    return (
        own.stage is not Stage.SETTLED
        or (len(own.servers) > 1 and bool(roster.peers))
        or not roster.removed.issuperset(own.replaces)
    )


def follow(
    roster: Roster, voters: Collection[str], placed: Collection[str], pinned: Collection[str]
) -> Roster:
    """Return the roster of a machine whose server has caught up.

    The machine has finished joining, stops its servers that have handed over their votes, and removes the
    machines that it has replaced.

    :param voters: the names of the voters. ``placed`` and ``pinned`` are from the same
        :class:`~bulletin.core.server.cluster.membership_messages.ServerList`.
    """
    own = roster.own
    if not {*own.server_names} <= {*placed, *pinned}:
        return roster
    retiring = {name for name in placed if name not in voters}
    if not roster.peers or not any(name in voters for name in own.server_names):
        retiring.clear()
    replaced = (
        each.id
        for each in roster.machines
        if each.id in own.replaces and each.address == own.address and not {*each.server_names} & {*voters}
    )
    return roster.without(replaced).with_own(
        stage=Stage.SETTLED,
        servers=tuple(number for number in own.servers if server_name(number) not in retiring),
        retired=(*own.retired, *(number for number in own.servers if server_name(number) in retiring)),
    )
