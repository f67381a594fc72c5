"""The ``upgrade`` command, which shows the state of a rolling upgrade, and finishes a held one."""

from bulletin.cli.admin.cluster_view import ClusterView, inspect_cluster
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import UnavailableError, ask_leader
from bulletin.cli.admin.upgrade_steps import Step, describe_step, has_mixed_builds, next_step
from bulletin.cli.admin.waiting import Wait
from bulletin.cli.parser import command
from bulletin.core.errors import N_
from bulletin.core.wire.reference import HEARTBEAT_TIMEOUT_SECONDS
from bulletin.i18n import UserError
from bulletin.runtime.option_types import FLAG, Option


@command(
    "upgrade",
    N_(
        "Shows the version that each machine runs and the one that it has installed, and the next step of an "
        "upgrade. It installs nothing."
    ),
    options=(
        Option(
            "finish", FLAG, N_("finish an upgrade that --hold-upgrade holds; you cannot go back after it")
        ),
    ),
)
async def upgrade(admin: Admin, finish: bool) -> None:
    if finish:
        admin.require_unambiguous_board()
    cluster = await (_inspect_when_ready if finish else inspect_cluster)(admin)
    finishes = finish and next_step(cluster)[0] not in {Step.NONE, Step.MIXED}
    if finishes:
        cluster = await _finish(admin, cluster)
    rows = [
        {
            "machine": cluster.machine_name(server),
            "server": server.name,
            "running": server.version if server.answers else None,
            "installed": server.installed,
        }
        for server in cluster.servers
    ]
    step, server = next_step(cluster)
    machine = server and cluster.machine_name(server)
    is_held = any(server.holds_upgrade for server in cluster.servers)
    admin.show.record(
        level=cluster.level, held=is_held, step=step.name.lower(), machine=machine, servers=rows
    )
    headings = N_("machine"), N_("server"), N_("running"), N_("installed")
    admin.show.table(headings, ([cell or "?" for cell in row.values()] for row in rows))
    if finishes:
        admin.show.say(N_("The upgrade is finished. The board is at level {level}."), level=cluster.level)
    else:
        if step is Step.FINISH and has_mixed_builds(cluster):
            admin.show.say(Step.MIXED.value)
        admin.show.line(describe_step(admin, cluster))


async def _inspect_when_ready(admin: Admin) -> ClusterView:
    """Inspect the cluster, waiting briefly for unready servers, since their last heartbeat may be stale."""
    wait = Wait(admin, HEARTBEAT_TIMEOUT_SECONDS, N_("the servers"))
    while True:
        cluster = await inspect_cluster(admin)
        if next_step(cluster)[0] is not Step.WAIT or not await wait.pause():
            return cluster


async def _finish(admin: Admin, cluster: ClusterView) -> ClusterView:
    """Ask the leader to raise the level until it has risen, and return the new view of the cluster."""
    if next_step(cluster)[0] not in (Step.FINISH, Step.FINISHING):
        raise UserError(N_("The upgrade cannot be finished yet. {step}"), step=describe_step(admin, cluster))
    level, wait = cluster.level, Wait(admin, admin.options["timeout"], N_("the servers"))
    while cluster.level <= level:
        await ask_leader(admin, "POST /finish")
        if not await wait.pause():
            template = N_("The upgrade did not finish in time. To see what it waits for, run: {command}")
            raise UnavailableError(template, command=admin.command("doctor"))
        cluster = await inspect_cluster(admin)
    return cluster
