"""Collects the evidence about a board from its servers, its other roles and its other machines."""

import os
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

import attrs
from twisted.internet.defer import gatherResults
from twisted.internet.threads import deferToThread

from bulletin.cli.admin.cluster_view import ClusterView, inspect_cluster
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import request_probe
from bulletin.cli.admin.diagnosis.broker_probe import ask_broker
from bulletin.cli.admin.health_check import HealthReport, check_roles
from bulletin.core.wire.machines import MachineList
from bulletin.roles.machine.topology import Machine, Port
from bulletin.runtime.option_types import HostPort
from bulletin.storage.offline.offline_reader import find_server_directories


@attrs.frozen
class Evidence:
    """Everything by which a board is judged.

    :param probe: a local server's reply to ``POST /probe``, or empty if none gave one.
    :param commit: the highest commit index when the examination began. Every server must reach it.
    :param brokers: what answers at the address of each machine that is missing from the board.
    :param stopped: the directories of this machine's servers that don't answer.
    :param free_inodes: of the data directory's file system, or None if that has no fixed number.
    :param expected_servers: like ``expected_machines``, the number that the operator has stated, if any.
    """

    cluster: ClusterView
    reports: Sequence[HealthReport] = ()
    probe: Mapping[str, Any] = attrs.Factory(dict)
    commit: int = 0
    brokers: Mapping[str, MachineList | None] = attrs.Factory(dict)
    stopped: Sequence[Path] = ()
    free_inodes: int | None = None
    expected_servers: int | None = None
    expected_machines: int | None = None


async def collect_evidence(admin: Admin, http: Iterable[HostPort]) -> Evidence:
    """Examine the board.

    :param http: the health endpoints of further roles.
    :raises UserError: no server runs on this machine, or none has joined a board.
    """
    cluster, data = await inspect_cluster(admin), admin.options["data"]
    missing = silent_machines(cluster)
    answers = gatherResults([deferToThread(ask_broker, each, admin.transport.keys) for each in missing])
    running, disk = [state["directory"] for state in cluster.local_servers], os.statvfs(data)
    return Evidence(
        cluster,
        await check_roles(admin, http),
        await request_probe(admin, running[0]),
        max(cluster.commits.values(), default=0),
        dict(zip((each.address for each in missing), await answers, strict=True)),
        [each for each in find_server_directories(data) if each.parent == data and each not in running],
        disk.f_favail if disk.f_files else None,
    )


def silent_machines(cluster: ClusterView) -> list[Machine]:
    """Return the other machines of which neither a server nor the broker answers."""
    if cluster.topology is None:
        return []
    alive = {server.name for server in cluster.servers if server.answers}
    connected = {
        role["address"] for state in cluster.local_servers for role in state["roles"] if role["connected"]
    }
    return [
        machine
        for machine in cluster.topology.peers
        if alive.isdisjoint(machine.server_names) and machine.endpoint(Port.SERVERS) not in connected
    ]
