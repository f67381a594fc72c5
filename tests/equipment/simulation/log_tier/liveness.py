"""Checks that the simulated replicated log makes progress again once the faults have stopped.

Failure messages start with the number of the violated liveness property: L1, L2 and so on.
"""

from collections.abc import Collection
from functools import partial

import attrs

from bulletin.core.limits import LOG_RETENTION_SECONDS
from bulletin.core.log.interface import decode_batch
from tests.equipment.simulation.log_tier.cluster import LogCluster
from tests.equipment.simulation.log_tier.safety import LogSafety
from tests.equipment.simulation.log_tier.server import RaftServer
from tests.equipment.simulation.machine import SYNC_SECONDS
from tests.equipment.simulation.quorum import minimal_quorum


def _wait_for_progress(cluster: LogCluster, what: str) -> None:
    before = len(cluster.acknowledged)
    cluster.wait_until(lambda: len(cluster.acknowledged) > before, 6.0, what)


def check_quorum(cluster: LogCluster) -> bool:
    """Check that the cluster makes progress with only a bare majority of servers, all with undamaged disks.

    Return False if there is no such quorum.
    """
    cluster.is_replacing = False
    intact = [server for server in cluster.servers if not (server.is_lost or server.files.is_corrupt)]
    running = [server.member.id for server in intact if server.is_running]
    stopped = [server.member.id for server in intact if not server.is_running]
    quorum = minimal_quorum(
        running, stopped, [membership for _, membership in cluster.memberships], cluster.rng
    )
    if quorum is None:
        return False
    cluster.network.heal()
    for server in cluster.servers:
        if server.member.id in quorum:
            server.repair()
        elif server.is_running:
            server.crash(power=cluster.rng.random() < 0.5)
    cluster.time.run_until(cluster.network.latest_arrival)
    cluster.wait_until(cluster.leader, 10.0, "L1: a quorum elected no leader")
    _wait_for_progress(cluster, "L2: a quorum acknowledged no write")
    _check_reads(cluster, quorum)
    cluster.is_replacing = True
    return True


def _check_reads(cluster: LogCluster, members: Collection[bytes]) -> None:
    """Check that each server in ``members`` can complete a linearizable read, unless it has left the cluster."""
    cluster.wait_until(cluster.leader, 6.0, "L1: no leader was elected")
    leader = cluster.leader()
    assert leader is not None
    servers = [cluster.by_member[member] for member in members if leader.node.membership.find(member)]
    answers: list[int] = []
    for server in servers:
        server.turn(partial(server.node.barrier, answers.append))
    incarnations = [server.incarnation for server in servers]
    cluster.wait_until(
        # Installing a snapshot drops a server's reads.
        lambda: (
            len(answers)
            >= sum(
                one.incarnation == incarnation for one, incarnation in zip(servers, incarnations, strict=True)
            )
        ),
        4.0,
        "L5: a read was not answered",
    )


def _is_repaired(cluster: LogCluster) -> bool:
    leader = cluster.leader()
    return leader is not None and leader.node.is_membership_committed and not cluster.lost_members()


def check_recovery(cluster: LogCluster, safety: LogSafety) -> None:
    """After the faults end, check that the cluster replaces lost servers, accepts a new voter and converges."""
    cluster.time.run_until(cluster.network.latest_arrival)  # otherwise, a dead server still seems to reply
    cluster.wait_until(cluster.leader, 6.0, "L1: no leader was elected")
    _wait_for_progress(cluster, "L2: no write was acknowledged")
    cluster.wait_until(partial(_is_repaired, cluster), 30.0, "L4: a lost server was not replaced")
    _check_promotion(cluster)
    cluster.options = attrs.evolve(cluster.options, clients=0)
    cluster.time.run_until(cluster.time.now + 0.1)  # a client's last request may be due
    cluster.wait_until(partial(_has_converged, cluster), 6.0, "L3: the servers did not converge")
    for key, index in cluster.acknowledged.items():
        assert key in decode_batch(safety.committed_entries[index][2]), (
            "S6: an acknowledged operation was lost"
        )
    cluster.counts["acknowledged"] += len(cluster.acknowledged)
    leader = cluster.leader()
    assert leader is not None
    members = [cluster.by_member[member.id] for member in leader.node.membership.members]
    _check_reads(cluster, [server.member.id for server in members])
    if cluster.options.retain_seconds < LOG_RETENTION_SECONDS:
        _check_trimming(cluster, members)


def _check_trimming(cluster: LogCluster, members: list[RaftServer]) -> None:
    # Wait until the holds for removed servers expire, and the next heartbeat tells the followers.
    cluster.time.run_until(cluster.time.now + (cluster.options.retain_seconds + 1.0) / cluster.options.pace)
    for server in members:
        server.trim()
        raft_log = server.node.raft_log
        needless = raft_log.bytes_after(raft_log.first - 1) - raft_log.bytes_after(
            raft_log.last - cluster.options.retained
        )
        assert needless <= 2 * server.files.file_bytes, "S13: the log keeps entries that no server needs"


def _check_promotion(cluster: LogCluster) -> None:
    """Check that a learner (a non-voting member) is promoted to voter only while it is running.

    The check first crashes as many voters as the cluster can tolerate. Promoting a stopped learner would then
    leave the cluster without a quorum.
    """
    server = cluster.add()
    server.sync_seconds = SYNC_SECONDS
    server.crash(power=False)
    cluster.wait_until(
        lambda: cluster.change(lambda membership: membership.with_member(server.member)),
        6.0,
        "L4: a new server could not join",
    )
    leader = cluster.leader()
    assert leader is not None
    others = [member for member in leader.node.membership.voters if member != leader.member]
    dead = [cluster.by_member[member.id] for member in others[: len(others) // 2]]
    for each in dead:
        each.crash(power=True)
    cluster.time.run_until(cluster.time.now + 1.0 / cluster.options.pace)
    promote = partial(cluster.change, lambda membership: membership.with_member(server.member, as_voter=True))
    promote()
    _wait_for_progress(cluster, "L4: a server that is down was promoted to voter")
    for each in (*dead, server):
        each.start()
    cluster.wait_until(promote, 6.0, "L4: a new server was not promoted to voter")


def _has_converged(cluster: LogCluster) -> bool:
    leader = cluster.leader()
    if leader is None or leader.state.index < leader.node.raft_log.last:
        return False
    members = leader.node.membership.members
    is_known = not any(follower.behind for follower in leader.node.followers())
    return is_known and all(cluster.by_member[member.id].state == leader.state for member in members)
