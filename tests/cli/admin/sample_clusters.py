"""What servers and machines report to the administration commands."""

import attrs

from bulletin.cli.admin.cluster_view import ClusterView, ServerRow
from bulletin.core.clocks import SyncState
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.limits import MIB
from bulletin.core.wire.reference import (
    ClockRow,
    ClocksReply,
)
from bulletin.roles.machine.topology import Machine, Stage, Topology

SERVERS = tuple(
    ServerRow(
        name, name, f"tcp://{name}:5561", True, name == "a", True, 0.5, 0, None, "0.2", 900 * MIB, 500 * MIB
    )
    for name in "abc"
)
CLOCKS = ClocksReply(1.7e9, 9, tuple(ClockRow(name, 1, state=SyncState.IN_STEP) for name in "abc"))

LOCAL_STATE = {
    "version": "0.2",
    "installed": "0.2",
    "level": NEWEST_LEVEL,
    "board_level": NEWEST_LEVEL,
    "holds_upgrade": False,
    "other_boards": [],
    "unreachable": [],
    "push_failures": {},
    "keys": "internal-keys",
    "files_missing": {},
    "files_locations": {},
    "files_failure": None,
}
"""Those fields of ``GET /state`` that most tests leave alone."""


def cluster(*hosts, down="", brokers=None, **second):
    """Return a view of voters on these hosts, by default each with a broker. The first one leads.

    :param second: changes to the second server.
    """
    servers = [
        ServerRow(str(n), f"server{n}", f"tcp://{host}:{5560 + n}", True, n == 1, host != down)
        for n, host in enumerate(hosts, 1)
    ]
    servers[1] = attrs.evolve(servers[1], **second)
    roles = [
        {"role": "broker", "address": f"tcp://{host}:5556", "connected": host != down, "wrong_key": False}
        for host in brokers or hosts
    ]
    return ClusterView(
        [LOCAL_STATE | {"name": "server1", "ready": True, "roles": roles}],
        "",
        ClocksReply(0.0, 1, ()),
        servers,
    )


def machines_at(*hosts):
    machines = (
        Machine(str(n), n, host, 4555 + 1000 * n, (n,), Stage.SETTLED) for n, host in enumerate(hosts, 1)
    )
    return Topology("board", "1", tuple(machines))
