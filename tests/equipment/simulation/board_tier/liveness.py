"""Checks that a simulated cluster makes progress again after fault injection has stopped."""

from collections.abc import Collection
from functools import partial
from typing import Final

from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import CONTACT_RULE, POLICY, PRIVATE
from bulletin.core.client.caller import Unreachable
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.log.membership import Membership
from bulletin.core.operations.basics import ListChannels, Login
from bulletin.core.operations.replies import LoggedIn
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.sso import SetProvider
from bulletin.core.operations.table import ReadLevel
from tests.equipment.simulation.board_tier.clients import CHANNELS
from tests.equipment.simulation.board_tier.cluster import BoardCluster
from tests.equipment.simulation.board_tier.roles import SimulatedServer
from tests.equipment.simulation.quorum import minimal_quorum

_OUTAGE_CODES: Final = frozenset(
    (Code.NO_LEADER, Code.NO_SERVERS, Code.TIMED_OUT, Code.OVERLOADED, Code.DISK_FULL)
)


def check_quorum(cluster: BoardCluster, initial_members: Membership) -> bool:
    """Check that a bare majority of servers can serve clients while all other servers are down.

    Only servers with an uncorrupted log are chosen. Return False, without checking, if there are too few of
    them.
    """
    intact = [server for server in cluster.servers if not server.log_files.is_corrupt]
    running = [server.disk.member for server in intact if server.is_running]
    stopped = [server.disk.member for server in intact if not server.is_running]
    members = minimal_quorum(running, stopped, [initial_members], cluster.rng)
    if members is None:
        return False
    quorum = [server for server in cluster.servers if server.disk.member in members]
    for server in cluster.servers:
        if server.is_running and server not in quorum:
            server.crash(power=cluster.rng.random() < 0.5)
    cluster.repair([*quorum, *cluster.machines[len(cluster.servers) :]])
    cluster.time.run_until(max(cluster.time.now, *(server.disk_idle_at for server in quorum)))
    cluster.wait_until(partial(_is_serving, quorum), 30.0, "L1: a quorum did not become ready")
    for request, message in (
        (Login("quorum"), "L2: a quorum accepted no write"),
        (ListChannels(ReadLevel.LINEARIZABLE), "L5: a quorum answered no read"),
    ):
        _wait_for_answer(cluster, request, message)
    return True


def _is_serving(servers: Collection[SimulatedServer]) -> bool:
    return any(server.is_leader for server in servers) and not any(
        one.core.unavailable_reason() for one in servers
    )


def _wait_for_answer(cluster: BoardCluster, request: Login | ListChannels, message: str) -> None:
    """Retry a request until it succeeds, or is refused for a reason other than an outage."""
    until = cluster.time.now + 15.0
    while True:
        call = cluster.auditor.ask(request)
        cluster.wait_until(partial(getattr, call, "outcome"), 15.0, message)
        outcome = call.outcome
        if not (
            isinstance(outcome, Unreachable)
            or (isinstance(outcome, Refusal) and outcome.code in _OUTAGE_CODES)
        ):
            return
        assert cluster.time.now < until, message


def check_recovery(cluster: BoardCluster) -> None:
    """Check that the repaired cluster completes all calls, converges and delivers all posts."""
    # Wait for stalled disks first: one could still depose its leader after all servers are ready.
    cluster.time.run_until(max(cluster.time.now, *(server.disk_idle_at for server in cluster.servers)))
    cluster.wait_until(cluster.is_ready, 30.0, "L1: not all servers became ready")
    cluster.is_load_running = False
    cluster.wait_until(
        lambda: not any(client.pending for client in cluster.clients),
        20.0,
        "L5: a call never completed",
    )
    if not _lift_restrictions(cluster):
        # A leader whose disk has recently refused a blob transfers leadership, even after the repair.
        cluster.wait_until(cluster.is_ready, 6.0, "L1: not all servers became ready")
        assert _lift_restrictions(cluster), "L2: an admin request found no leader twice"
    probe = cluster.auditor.ask(Login("sonda"))
    cluster.wait_until(lambda: probe.outcome, 6.0, "L5: the probe got no reply")
    assert isinstance(probe.outcome, LoggedIn), f"L2: the probe failed: {probe.outcome}"
    message = "L8: a scheduled post was neither sent nor reported as stopped"
    cluster.wait_until(partial(_are_scheduled_posts_settled, cluster), 20.0, message)
    cluster.wait_until(partial(_has_converged, cluster), 20.0, "L3: the servers did not converge")
    cluster.wait_until(partial(_have_readers_caught_up, cluster), 30.0, "S14: a reader did not catch up")


def _lift_restrictions(cluster: BoardCluster) -> bool:
    """Open the board to the probe and the readers. Return False if a request found no leader."""
    changes = [
        *[SetProvider(user="")] * cluster.options.has_sso,
        *[SetSetting(user="", what=CONTACT_RULE, value=None)] * cluster.options.has_spaces,
        SetSetting(user="", what=POLICY, value=None),
        *(SetSetting(user="", what=PRIVATE, channel=name, value=None) for name in CHANNELS),
    ]
    opened = [cluster.auditor.administer(cluster.servers[0], change) for change in changes]
    cluster.wait_until(lambda: all(call.outcome for call in opened), 6.0, "L5: an admin request got no reply")
    # The open policy is forbidden if it overtakes the removal of the provider or the contact rule.
    overtaken = Reason.SSO_OPEN_POLICY, Reason.CONTACT_OPEN_POLICY
    return not any(
        isinstance(call.outcome, Refusal)
        and (call.outcome.code is Code.NO_LEADER or call.outcome.reason in overtaken)
        for call in opened
    )


def _are_scheduled_posts_settled(cluster: BoardCluster) -> bool:
    if (leader := cluster.leader()) is None:
        return False
    posts = (post for _, _, post in leader.replica.board.settings.waiting.all())
    tomorrow = cluster.now().wall + 86_400
    return all(not post.is_untold and (post.is_stopped or post.due > tomorrow) for post in posts)


def _has_converged(cluster: BoardCluster) -> bool:
    if any(server.core.replica is None for server in cluster.servers):
        return False
    return len({(server.replica.applied, server.replica.written) for server in cluster.servers}) == 1


def _heads(cluster: BoardCluster) -> dict[str, int]:
    board = cluster.servers[0].replica.board
    return {
        head.name: head.seq for kind in (StreamKind.CHANNEL, StreamKind.INBOX) for head in board.heads(kind)
    }


def _have_readers_caught_up(cluster: BoardCluster) -> bool:
    heads = _heads(cluster)
    return all(
        cursor >= heads.get(stream.name, 0) or client.reader.streams[stream].refused
        for client in cluster.clients
        for stream, cursor in client.cursors.items()
    )
