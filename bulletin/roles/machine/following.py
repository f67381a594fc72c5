"""Brings a machine's topology in line with what the leader has decided. It does no I/O."""

from collections.abc import Collection, Mapping

from bulletin.core.server.cluster.blob_census import KEEPERS_WITH_ETCD
from bulletin.roles.machine.topology import Stage, Topology, server_name


def awaits_decisions(topology: Topology) -> bool:
    """Return whether the leader's placement of the votes may still change this machine's topology."""
    own = topology.own
    return (
        own.stage is not Stage.SETTLED
        or (len(own.servers) > 1 and bool(topology.peers))
        or not topology.removed.issuperset(own.replaces)
    )


def needed_with_etcd(topology: Topology, files_missing: Mapping[str, int]) -> Collection[str]:
    """Return the servers of this machine that a board on etcd needs. They take the place of its voters.

    Uploads go to the oldest servers, so those must not all stay on the first machine.

    :param files_missing: the number of attachments that each live server lacks, if it has reported that.
    """
    fewest = min(files_missing.values(), default=0)  # some may be lost everywhere
    complete = {name for name, count in files_missing.items() if count == fewest}
    peers = sum(
        each.stage is Stage.SETTLED and not complete.isdisjoint(each.server_names) for each in topology.peers
    )
    needed = topology.own.server_names[: max(1, KEEPERS_WITH_ETCD - peers)]
    return needed if peers and complete.issuperset(needed) else topology.own.server_names


def follow(
    topology: Topology, voters: Collection[str], placed: Collection[str], pinned: Collection[str]
) -> Topology:
    """Return the topology of a machine whose server has caught up.

    The machine has finished joining, stops its servers that have handed over their votes, and removes the
    machines that it has replaced.

    :param voters: the names of the voters. ``placed`` and ``pinned`` are from the same
        :class:`~bulletin.core.server.cluster.membership_messages.ServerList`.
    """
    own = topology.own
    if not {*own.server_names} <= {*placed, *pinned}:
        return topology
    retiring = {name for name in placed if name not in voters}
    if not topology.peers or not any(name in voters for name in own.server_names):
        retiring.clear()
    replaced = (
        each.id
        for each in topology.machines
        if each.id in own.replaces and each.address == own.address and not {*each.server_names} & {*voters}
    )
    return topology.without(replaced).with_own(
        stage=Stage.SETTLED,
        servers=tuple(number for number in own.servers if server_name(number) not in retiring),
        retired=(*own.retired, *(number for number in own.servers if server_name(number) in retiring)),
    )
