"""The ``servers``, ``add``, ``remove`` and ``replace`` commands, which show and change the membership.

A new server joins by itself as a learner. The leader promotes or demotes one member at a time, and refuses a
change that would lose the quorum. The commands repeat their request until the change is complete.
"""

from typing import Final

import attrs

from bulletin.cli.admin.attachment_copies import copy_problems
from bulletin.cli.admin.cluster_view import (
    NO_REFERENCE,
    ClusterView,
    ServerRow,
    identify_container,
    inspect_cluster,
    translate_problem,
)
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import request_probe
from bulletin.cli.admin.tolerance import say_tolerance
from bulletin.cli.admin.votes import change_vote, forget_server
from bulletin.cli.parser import Argument, command
from bulletin.core.durations import format_duration
from bulletin.core.errors import N_
from bulletin.i18n import UserError
from bulletin.transport.endpoints import TCP


@command(
    "servers",
    N_(
        "Lists each server's rank and address, whether it is a voter or the leader, and its replication lag. "
        "Any problems are shown below the table."
    ),
)
async def servers(admin: Admin) -> None:
    cluster = await inspect_cluster(admin)
    say, rows = admin.show.language.translate, []
    for server in cluster.servers:
        admin.show.record(**attrs.asdict(server))
        votes = say(N_("yes") if server.votes else N_("no"))
        last_answer = "-" if server.silent is None else format_duration(server.silent)
        behind = "-" if server.behind is None else str(server.behind)
        rows.append(
            (
                server.name,
                str(server.rank or "-"),
                server.address.removeprefix(TCP),
                votes,
                last_answer,
                behind,
                say(_state_label(server)),
            )
        )
    headings = (
        N_("server"),
        N_("rank"),
        N_("address"),
        N_("votes"),
        N_("last answer"),
        N_("entries behind"),
        N_("state"),
    )
    admin.show.table(headings, rows)
    for server in cluster.servers:
        if server.problem is not None:
            problem = translate_problem(server.problem, admin.show.language)
            admin.print_item(N_("{server}: {problem}"), server=server.name, problem=problem)
        if not server.answers and (
            container := identify_container(cluster, server.name, admin.show.language)
        ):
            admin.show.line(f"- {container}")
    for shortage in copy_problems(cluster):
        admin.print_item(shortage.template, **shortage.values)
    say_tolerance(admin, cluster)
    if cluster.clocks is None:
        admin.show.notice(NO_REFERENCE, address=cluster.reference)


def _state_label(server: ServerRow) -> str:
    if server.problem is not None:
        return N_("not ready")
    if server.answers is None:
        return N_("unknown")
    if not server.answers:
        return N_("no answer")
    return N_("leader") if server.leads else N_("ready")


_SERVER: Final = Argument(N_("SERVER"), "server")


@command(
    "add",
    N_(
        "Promotes a server to voter, so that the board tolerates more server failures. Start the new "
        "server first: it joins automatically as a learner."
    ),
    _SERVER,
)
async def add(admin: Admin, server: str) -> None:
    cluster = await inspect_cluster(admin)
    learner = _servers_named(cluster, server)[0]
    await change_vote(admin, learner, votes=True, pins=_has_several_machines(cluster))
    await _print_voters(admin)


@command(
    "remove",
    N_(
        "Takes away the server's vote, so that it no longer counts towards the quorum. It keeps running as "
        "a learner until you shut it down. It disappears from the server list a minute after it stops."
    ),
    _SERVER,
)
async def remove(admin: Admin, server: str) -> None:
    cluster = await inspect_cluster(admin)
    if cluster.uses_etcd:
        await _remove_from_etcd(admin, cluster, server)
        return
    leaving = _servers_named(cluster, server)[-1]
    if [each for each in cluster.servers if each.votes] == [leaving]:
        template = N_("{server} is the only voter. Add another voter first.")
        raise UserError(template, server=leaving.name)
    await change_vote(admin, leaving, votes=False, pins=True)
    await _print_voters(admin)


async def _remove_from_etcd(admin: Admin, cluster: ClusterView, name: str) -> None:
    known = (await request_probe(admin, cluster.local_servers[0]["directory"])).get("known_servers") or ()
    running = {each.name for each in cluster.servers if each.answers}
    stopped = [
        ServerRow("", each, "", votes=False, leads=False, answers=False)
        for each in known
        if each not in running
    ]
    name = _servers_named(attrs.evolve(cluster, servers=[*cluster.servers, *stopped]), name)[0].name
    if name in running or name not in known:
        template = N_(
            "This board uses etcd, so it has no voters. Stop {server}, wait five seconds, and then remove it."
        )
        raise UserError(template, server=name)
    await forget_server(admin, name)
    admin.show.record(removed=name)
    admin.show.say(N_("{server} has left the board. It rejoins if it is started again."), server=name)


@command(
    "replace",
    N_(
        "Replaces the voter OLD with the server NEW. Start the new server first: it joins "
        "automatically, and may reuse the old name. NEW can be omitted if there is only one learner."
    ),
    Argument(N_("OLD"), "old"),
    Argument(N_("NEW"), "new", optional=True),
)
async def replace(admin: Admin, old: str, new: str | None) -> None:
    cluster = await inspect_cluster(admin)
    leaving = _servers_named(cluster, old)[-1]
    if not leaving.votes:
        raise UserError(
            N_(
                "{server} is not a voter, so it needs no replacement. If you no longer want it, just stop it."
            ),
            server=leaving.name,
        )
    others = [server for server in cluster.servers if server is not leaving and server.answers]
    if new is not None:
        candidates = [server for server in _servers_named(cluster, new)[:1] if server is not leaving]
    else:
        candidates = [server for server in others if server.name == leaving.name]
        candidates = candidates or [server for server in others if not server.votes]
    if not candidates:
        template = N_("There is no new server to replace {server}. Start one: it joins automatically.")
        raise UserError(template, server=leaving.name)
    if len(candidates) > 1:
        template = N_(
            "Several servers could replace {server}: {servers}. Run the command again, and add the "
            "name of the one you want."
        )
        raise UserError(template, server=leaving.name, servers=", ".join(each.name for each in candidates))
    if candidates[0].votes and sum(server.votes for server in cluster.servers) % 2:
        # An even number of voters may mean an unfinished replacement, which only needs to demote the old
        # server.
        template = N_(
            "{new} is already a voter, so it cannot replace {old}. Start a new server and specify that "
            "one. To remove {old} without a replacement, run: {command}"
        )
        command_ = admin.command("remove", leaving.name)
        raise UserError(template, new=candidates[0].name, old=leaving.name, command=command_)
    moves_vote = candidates[0].name != leaving.name  # unlike the replacement of a lost disk
    await change_vote(admin, candidates[0], votes=True, pins=moves_vote and _has_several_machines(cluster))
    await change_vote(admin, leaving, votes=False, pins=moves_vote)
    await _print_voters(admin)


def _has_several_machines(cluster: ClusterView) -> bool:
    """Return whether to pin a new voter. On a single machine that would keep its vote from ever spreading."""
    return cluster.topology is not None and len(cluster.topology.machines) > 1


def _servers_named(cluster: ClusterView, name: str) -> list[ServerRow]:
    """Return the servers with this name, ignoring case.

    During a replacement there are two, and the new one comes first.
    """
    wanted = name.strip().casefold()
    named = [server for server in cluster.servers if server.name.casefold() == wanted]
    exact = [server for server in named if server.name == name]
    if not named:
        template = N_(
            "There is no server {name}. The board has {servers}. A new server joins a few seconds after its start."
        )
        servers = ", ".join(sorted({server.name for server in cluster.servers}))
        raise UserError(template, name=name or "''", servers=servers)
    return sorted(exact or named, key=lambda server: (server.votes, server.silent or 0.0))


async def _print_voters(admin: Admin) -> None:
    """Print the voters, and how many of them form a quorum."""
    cluster = await inspect_cluster(admin)
    voters = [server.name for server in cluster.servers if server.votes]
    quorum = len(voters) // 2 + 1
    admin.show.record(voters=voters, spare=len(voters) - quorum)
    template = (
        N_("The voters are now {servers}. The board needs {needed} of them for a quorum.")
        if quorum < len(voters)
        else N_("The voters are now {servers}. If any of them stops, the board loses its quorum.")
    )
    admin.show.say(template, servers=", ".join(voters), needed=quorum)
