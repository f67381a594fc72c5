"""Boards below `SERVED_LEVEL`. They take no requests, so commands are put into their logs directly."""

from collections.abc import Iterable
from unittest.mock import patch

import attrs

from bulletin.core.board import commands
from bulletin.core.board.gates import REVISION_OF_LEVEL
from bulletin.core.etcd import backend
from bulletin.core.server.request_steps import Propose, internal_request
from tests.support.memory_cluster import MemoryCluster


def record_commands(cluster: MemoryCluster) -> list[bytes]:
    """Return a list that collects the commands that the leader applies from now on."""
    board, log = cluster.leader.replica.board, []
    apply = board.apply

    def record(position, term, encoded):
        log.append(encoded)
        return apply(position, term, encoded)

    board.apply = record
    return log


def form_old_board(cluster: MemoryCluster, level: int, log: Iterable[bytes] = ()) -> None:
    """Create a board of an old level, apply commands under that level's rules, and cut the power."""
    for server in cluster.servers:
        server.settings = {"newest_level": level}
    with patch.object(backend, "NEWEST_LEVEL", level):
        cluster.start()
        cluster.until(lambda: cluster.leader is not None and cluster.leader.replica.is_caught_up)
    cluster.run(3)  # With etcd, the other servers are still joining.
    core = cluster.leader.core
    for encoded in log:
        command = attrs.evolve(commands.decode(encoded), revision=REVISION_OF_LEVEL[level])
        core.router.run_step(internal_request(), Propose(commands.encode(command)), cluster.now)
    cluster.run(1)
    for server in cluster.servers:
        assert server.replica.board.level == level
        server.kill()
        server.settings = {}


def converted(level: int, log: Iterable[bytes]) -> MemoryCluster:
    """Return a running board of one server, which applied commands at an old level and was then converted."""
    cluster = MemoryCluster(99, size=1)
    form_old_board(cluster, level, log)
    cluster.run(5)
    cluster.form()
    return cluster
