"""Boards below `SERVED_LEVEL`. They take no requests, so commands are put into their logs directly."""

from unittest.mock import patch

import attrs

from bulletin.core.board import commands
from bulletin.core.board.gates import REVISION_OF_LEVEL
from bulletin.core.etcd import backend
from bulletin.core.log.interface import EntryKind, decode_batch
from bulletin.core.log.membership import BOOTSTRAP_INDEX
from bulletin.core.server.request_steps import Propose, internal_request
from tests.support.memory_cluster import MemoryCluster


def logged_commands(cluster: MemoryCluster) -> list[bytes]:
    """Return all commands of a board that uses Raft."""
    log = cluster.leader.replica.log.raft_log
    assert log.first <= BOOTSTRAP_INDEX + 1, "the log has been trimmed"
    entries = map(log.data, range(log.first, log.last + 1))
    return [each for data in entries if data[0] == EntryKind.OPERATIONS for each in decode_batch(data[1:])]


def form_old_board(cluster: MemoryCluster, level: int, source: MemoryCluster) -> None:
    """Create a board of an old level, apply the commands of ``source`` under that level's rules, and cut the power."""
    cluster.ahead = source.now.wall - cluster.now.wall
    for server in cluster.servers:
        server.settings = {"newest_level": level}
    with patch.object(backend, "NEWEST_LEVEL", level):
        cluster.start()
        cluster.until(lambda: cluster.leader is not None and cluster.leader.replica.is_caught_up)
    cluster.run(3)  # With etcd, the other servers are still joining.
    core = cluster.leader.core
    for encoded in logged_commands(source):
        command = attrs.evolve(commands.decode(encoded), revision=REVISION_OF_LEVEL[level])
        core.router.run_step(internal_request(), Propose(commands.encode(command)), cluster.now)
    cluster.run(1)
    for server in cluster.servers:
        assert server.replica.board.level == level
        server.kill()
        server.settings = {}


def converted(source: MemoryCluster, level: int) -> MemoryCluster:
    """Return a running board that has applied the commands of ``source`` at an old level, and was converted."""
    cluster = MemoryCluster(99, size=1)
    form_old_board(cluster, level, source)
    cluster.form()
    return cluster
