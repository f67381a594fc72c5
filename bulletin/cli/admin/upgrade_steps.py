"""Works out the next step of a rolling upgrade, for ``upgrade`` and ``doctor``."""

from collections.abc import Sequence
from enum import Enum

from bulletin.cli.admin.cluster_view import ClusterView, ServerRow
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.tolerance import is_healthy
from bulletin.core.errors import N_
from bulletin.core.levels import FIRST_LEVEL
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.version_order import BuildVersion, are_different_builds


class Step(Enum):
    """The steps, with their messages. The JSON output has the names, in lower case."""

    WAIT = N_(
        "{server} on {machine} is not ready. Start it, or wait for it, before you stop another machine. For "
        "details, run: {doctor}"
    )
    RESTART = N_("{machine} runs version {running}, but has {installed} installed. Restart the board there.")
    INSTALL = N_("Next, upgrade {machine}: stop the board there, install the new version, and start it.")
    MIXED = N_(
        "The machines run different builds, and their versions do not show which is newer. Install the same "
        "commit on all of them, one machine at a time."
    )
    REFERENCE = N_(
        "The upgrade waits for the reference service, which does not answer or has just started. For "
        "details, run: {doctor}"
    )
    FINISH = N_(
        "All servers run the new version. The upgrade is held, so you can still go back, and new features "
        "are off. To finish it irreversibly, run: {finish}"
    )
    FINISHING = N_(
        "All servers run the new version, and the upgrade finishes within seconds. If it keeps waiting for a "
        "server that is permanently lost, run: {finish}"
    )
    NONE = N_(
        "No upgrade is in progress. The board runs version {version}, at level {level}. If you expected a "
        "newer version, check that its installation succeeded."
    )


def next_step(cluster: ClusterView) -> tuple[Step, ServerRow | None]:
    """Return what the operator should do next, and the server that it concerns."""
    servers = cluster.servers
    newest_level = max((server.level or FIRST_LEVEL for server in servers), default=FIRST_LEVEL)
    replaced = [server for server in servers if server.installed not in (None, server.version)]
    outdated = [server for server in servers if (server.level or newest_level) < newest_level]
    can_finish = cluster.level < newest_level and all(server.level == newest_level for server in servers)
    if not outdated and not can_finish:  # levels come first, because they are always comparable
        outdated = _with_older_build(servers)
    for step, concerned in (
        (Step.WAIT, [server for server in servers if not is_healthy(server)]),
        (Step.RESTART, replaced),
        (Step.INSTALL, outdated),
    ):
        if concerned:
            return step, concerned[0]
    if cluster.level >= newest_level:
        return Step.MIXED if has_mixed_builds(cluster) else Step.NONE, None
    if not cluster.reference_knows_levels:
        return Step.REFERENCE, None
    return Step.FINISH if any(server.holds_upgrade for server in servers) else Step.FINISHING, None


def has_mixed_builds(cluster: ClusterView) -> bool:
    return are_different_builds(server.version for server in cluster.servers if server.version)


def _with_older_build(servers: Sequence[ServerRow]) -> list[ServerRow]:
    builds = [(server, BuildVersion.parse(server.version)) for server in servers if server.version]
    return [server for server, build in builds if any(build.is_older_than(other) for _, other in builds)]


def describe_step(admin: Admin, cluster: ClusterView) -> str:
    """Return the translated message for the next step."""
    step, server = next_step(cluster)
    values: dict[str, object] = {
        "level": cluster.level,
        "version": next((each.version for each in cluster.servers if each.version), "?"),
        "doctor": admin.command("doctor"),
        "finish": admin.command("upgrade", "--finish"),
    }
    if server is not None:
        values |= {"server": server.name, "machine": cluster.machine_name(server)}
        values |= {"running": server.version, "installed": server.installed}
    return escape_controls(admin.show.language.translate(step.value, **values))
