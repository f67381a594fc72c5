"""The faults that a campaign can inject. Each class chooses its victims, breaks them and repairs them.

::

    processes          roles are killed, stopped or paused: one, a majority, or all
    partitions         links are cut in one or both directions, or made slow and lossy
    disks              disks stall, fail or fill up
    reconfiguration    roles restart with a skewed clock, on another port, or without their data
    abusive_clients    subscribers that never read, and message floods
    etcd               etcd members are killed or paused, or servers are cut off from them
    probe              checks the replies of a degraded cluster
    base               the base class of faults

To add a fault, subclass :class:`~tests.equipment.torture.faults.base.Fault` and list it in :data:`KINDS`. ``pick``
chooses the victims within the budget of broken servers. ``begin`` and ``end`` are called from one thread, and
``has_recovered`` is polled afterwards; a recovery that takes too long is a violation. Set ``is_exclusive`` if
no other fault may be active, ``excuses_errors`` if clients may see errors, and ``excuses_delays`` if replies
may be late.
"""

from typing import Final

from tests.equipment.torture.faults import (
    abusive_clients,
    disks,
    etcd,
    partitions,
    processes,
    reconfiguration,
)
from tests.equipment.torture.faults.base import Fault

KINDS: Final[dict[str, type[Fault]]] = {
    kind.kind: kind
    for kind in (
        processes.Kill,
        processes.Pause,
        processes.Stop,
        processes.Broker,
        processes.Proxy,
        processes.Reference,
        processes.Everything,
        processes.Majority,
        processes.Restarts,
        processes.Behind,
        partitions.Isolate,
        partitions.Halves,
        partitions.OneWay,
        partitions.Partial,
        partitions.Edges,
        partitions.SlowLinks,
        disks.Stall,
        disks.SyncFails,
        disks.Full,
        disks.FullMajority,
        reconfiguration.Clock,
        reconfiguration.Move,
        reconfiguration.Forget,
        abusive_clients.SlowReader,
        abusive_clients.Flood,
        etcd.KillMember,
        etcd.PauseLeader,
        etcd.CutOff,
        etcd.Outage,
    )
}
"""All fault classes, by their names on the command line."""
