"""The ``doctor`` command, which lists a board's problems by severity and suggests a fix for each."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import combinations
from typing import Any, Final

import attrs

from bulletin.cli.admin.attachment_copies import copy_problems, uses_bucket
from bulletin.cli.admin.backup_status import GRACE_SECONDS, BackupStatus, read_status, say_last_backup
from bulletin.cli.admin.busiest import say_busiest
from bulletin.cli.admin.cluster_view import (
    NO_REFERENCE,
    WRONG_KEYS,
    ClusterView,
    ServerRow,
    inspect_cluster,
    translate_problem,
)
from bulletin.cli.admin.command_runner import Admin, command
from bulletin.cli.admin.health_check import HealthReport, check_roles
from bulletin.cli.admin.tolerance import LAG_ENTRIES_MAX, are_connected, say_tolerance
from bulletin.cli.admin.upgrade_steps import Step, describe_step, next_step
from bulletin.cli.output import format_time
from bulletin.cli.parser import EXIT_OK, EXIT_REFUSED
from bulletin.client.connection import NO_ANSWER_MESSAGE
from bulletin.core.clocks import RoundResult, SyncState
from bulletin.core.errors import N_
from bulletin.core.limits import MIB, UPLOAD_FREE_BYTES_MIN
from bulletin.core.server.blobs.room import SUCCESSOR_FREE_BYTES_MIN
from bulletin.core.server.placement import FAULT_TOLERANT_VOTERS
from bulletin.core.wire.reference import NO_BROKER
from bulletin.roles.machine.roster import Machine, Port, Stage
from bulletin.roles.supervisor.identity import has_address
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import HostPort, Option, OptionType
from bulletin.transport.endpoints import parse_host_port

CLOCK_ERROR_SECONDS_MAX: Final = 0.5
"""The tolerated clock error. The alert ``BulletinClockUncertain`` uses the same threshold."""

MACHINE_CLOCK_ERROR_SECONDS_MAX: Final = 60.0
"""The tolerated error of a machine's own clock. The board corrects it, but only while most machines are right."""

_CODES_BY_SEVERITY: Final = (
    "wrong_key",
    "address_changed",
    "other_board",
    "no_leader",
    "machine_silent",
    "server_silent",
    "server_not_ready",
    "files_unavailable",
    "files_lost",
    "files_at_risk",
    "no_vote",
)
"""The sort order of the doctor's findings, most severe first. Findings with other codes follow these."""

_NO_CONNECTION: Final = {
    "broker": N_(
        "{server} has no connection to the broker at {address}. Start the broker, or check the network between them."
    ),
    "proxy": N_(
        "{server} has no connection to the proxy at {address}, so new posts appear late. Start the proxy, or check the network "
        "between them."
    ),
}

_HTTP_ADDRESSES: Final = OptionType(
    lambda text: tuple(HostPort(*parse_host_port(part.strip(), listen=False)) for part in text.split(","))
)


@command(
    "doctor",
    N_("diagnose problems and suggest fixes"),
    N_(
        "Checks the servers (including disks, clocks and versions), the brokers, the proxies, the "
        "reference service and scheduled backups. Lists the problems and their fixes, most severe first. The exit status is 0 if "
        "there are none, otherwise 1."
    ),
    options=(
        Option(
            "http",
            _HTTP_ADDRESSES,
            N_("the --http addresses of other services to check, such as the web UI"),
        ),
    ),
)
async def doctor(admin: Admin, http: tuple[HostPort, ...] | None) -> int:
    show = admin.show
    cluster = await inspect_cluster(admin)
    findings = diagnose(cluster, await check_roles(admin, http or ()))
    backups = read_status(admin.options["data"])
    findings += check_backups(backups, admin.now().wall)
    for finding in findings:
        about = finding.about
        values = {
            "server": about,
            "role": about,
            "command": admin.command(*finding.command),
            **finding.values,
        }
        if problem := values.get("problem"):
            values["problem"] = translate_problem(problem, show.language)
        description = escape_controls(show.language.translate(finding.template, **values))
        show.record(code=finding.code, about=about, description=description)
        show.line(f"- {description}")
    if not findings:
        _say_all_is_well(admin, cluster)
    say_tolerance(admin, cluster)
    say_last_backup(admin, backups)
    if cluster.leader is not None:
        await say_busiest(admin)
    if next_step(cluster)[0] not in (Step.NONE, Step.WAIT):  # the findings cover a server that is not ready
        show.line(describe_step(admin, cluster))
    return EXIT_REFUSED if findings else EXIT_OK


def _say_all_is_well(admin: Admin, cluster: ClusterView) -> None:
    servers = sum(server.answers is not False for server in cluster.servers)
    template = N_("All is well. {leader} is the leader of {servers} servers.")
    if servers == 1:
        template = N_("All is well, but {leader} is the only server. Add more servers for fault tolerance.")
    admin.show.say(template, leader=escape_controls(cluster.leader or ""), servers=servers)


@attrs.frozen
class Finding:
    """A problem that the doctor has found.

    :param code: a stable identifier for the JSON output.
    :param about: the name of the affected server or role.
    :param template: the problem and its fix, marked for translation.
    :param values: the template's values. ``server`` and ``role`` default to ``about``.
    :param command: the arguments of the admin command that the template suggests.
    """

    code: str
    about: str
    template: str
    values: dict[str, Any] = attrs.Factory(dict)
    command: tuple[str, ...] = ()


def diagnose(cluster: ClusterView, reports: Sequence[HealthReport]) -> list[Finding]:
    """Return all findings, most severe first."""
    if cluster.is_membership_outdated:
        cluster = attrs.evolve(cluster, servers=[])
    findings = [
        *_check_address(cluster),
        *_check_other_boards(cluster),
        *_check_leader(cluster),
        *_check_links(cluster),
        *_check_machines(cluster),
        *_check_roles(cluster, reports),
        *_check_local_servers(cluster),
        *(finding for server in cluster.servers for finding in _check_server(cluster, server)),
        *(Finding(*problem) for problem in copy_problems(cluster)),
        *_check_clocks(cluster),
        *_check_versions([*reports, *cluster.servers]),
    ]
    # If the broker is down, the other roles' reports of that are redundant.
    redundant = (
        {NO_BROKER, NO_ANSWER_MESSAGE} if any(finding.about == "broker" for finding in findings) else set()
    )
    unique: dict[tuple[str, str], Finding] = {}
    for finding in sorted(findings, key=_severity):
        if finding.values.get("problem") not in redundant:
            unique.setdefault((finding.code, finding.about), finding)
    return [*unique.values()]


def check_backups(status: BackupStatus, now: float) -> Iterator[Finding]:
    if status.due is not None and now > status.due + GRACE_SECONDS:
        template = N_(
            "A scheduled backup is overdue since {time}. Read the log of the backup service, and check that its "
            "timer runs. If you switched it off on purpose, run: {command}"
        )
        values = {"time": format_time(status.due)}
        yield Finding("backup_overdue", "board", template, values, ("backup", "--unschedule"))


def _severity(finding: Finding) -> int:
    # A missing broker blocks posts just as a missing leader does.
    code = "no_leader" if finding.about == "broker" else finding.code
    return _CODES_BY_SEVERITY.index(code) if code in _CODES_BY_SEVERITY else len(_CODES_BY_SEVERITY)


def _check_address(cluster: ClusterView) -> Iterator[Finding]:
    roster = cluster.roster
    if roster is None or len(roster.machines) == 1:
        return
    # Behind NAT a machine never has its own address, so this is only a problem if its server is cut off.
    is_cut_off = not all(state["ready"] for state in cluster.local_servers)
    if is_cut_off and not has_address(roster.own.host):
        template = N_(
            "The other machines look for this one at {server}, which is not among its addresses. If its address "
            "has changed, restart the board with --advertise NEW-ADDRESS. If all machines have new addresses, "
            "also add --join with the new address of another one."
        )
        yield Finding("address_changed", roster.own.host, template)


def _check_other_boards(cluster: ClusterView) -> Iterator[Finding]:
    for state in cluster.local_servers:
        for other in state.get("other_boards", ()):
            template = N_(
                "The broker at {address} belongs to another board, {board}, perhaps a rescued or restored copy. "
                "The two boards are kept apart, and both may accept posts. Stop the one that you don't want."
            )
            if other["server"]:
                template = N_(
                    "{server} of another board, {board}, keeps connecting to the broker at {address}, which ignores "
                    "it. If that is the board from before a rescue or a restore, stop it: posts to it don't arrive here. "
                    "But if {server} has the recovered data, keep it: stop all services, move the data of the other "
                    "servers and of the reference service away, and start those servers only once {server} is ready."
                )
            yield Finding("other_board", other["board"], template, other)


def _check_links(cluster: ClusterView) -> Iterator[Finding]:
    template = N_(
        "{server} and {peer} are running, but not connected. Check the network and the firewalls between them."
    )
    running = [each for each in cluster.servers if each.votes and each.answers and each.problem is None]
    for one, other in combinations(running, 2):
        if not are_connected(one, other):
            yield Finding("no_connection", one.name, template, {"peer": other.name})


def _check_leader(cluster: ClusterView) -> Iterator[Finding]:
    voters = [server for server in cluster.servers if server.votes]
    # Without voters the log is in etcd, and each server reports that.
    if cluster.leader is not None or not voters:
        return
    quorum = len(voters) // 2 + 1
    template = N_(
        "The board has no leader, so nobody can post. A quorum needs {needed} of its {voters} servers. "
        "Start the missing servers, and check the network between them. If they are permanently lost, "
        "see: {command}"
    )
    if any(_check_address(cluster)):  # a rescue would split a board that is intact
        template = N_("The board has no leader, so nobody can post here.")
    values = {"needed": quorum, "voters": len(voters)}
    yield Finding("no_leader", "board", template, values, ("rescue", "--help"))


def _silent_machines(cluster: ClusterView) -> list[Machine]:
    """Return the other machines of which neither a server nor the broker answers."""
    if cluster.roster is None:
        return []
    alive = {server.name for server in cluster.servers if server.answers}
    connected = {
        role["address"] for state in cluster.local_servers for role in state["roles"] if role["connected"]
    }
    return [
        machine
        for machine in cluster.roster.peers
        if alive.isdisjoint(machine.server_names) and machine.endpoint(Port.SERVERS) not in connected
    ]


def _check_machines(cluster: ClusterView) -> Iterator[Finding]:
    template = N_(
        "The machine {server} does not answer. Start the board there, or check the network. If it is "
        "permanently lost, add a new machine. Only if that has another address, also run: {command}"
    )
    for machine in _silent_machines(cluster):
        yield Finding(
            "machine_silent", machine.address, template, command=("remove-machine", machine.address)
        )


def _check_server(cluster: ClusterView, server: ServerRow) -> Iterator[Finding]:
    name = server.name
    machine = None if cluster.roster is None else cluster.roster.machine_of(name)
    if machine in _silent_machines(cluster):
        return
    if server.problem is not None:
        yield Finding("server_not_ready", name, N_("{server}: {problem}"), {"problem": server.problem})
    elif server.answers is False:
        yield from _check_silent_server(cluster, server)
    if server.answers is False:
        return
    # A restored or rescued board starts with one voter. A board with its log in etcd has none.
    if (
        server.answers
        and not server.votes
        and (
            machine is None or machine.stage is Stage.SETTLED
        )  # the leader promotes a joining machine's server
        and 0 < sum(each.votes for each in cluster.servers) < FAULT_TOLERANT_VOTERS
    ):
        template = N_(
            "{server} is a learner, so it does not count towards the quorum. To promote it, run: {command}"
        )
        yield Finding("no_vote", name, template, command=("add", name))
    if server.free is not None and server.used is not None and server.free < server.used:
        template = N_(
            "The disk of {server} has {free} MiB free, but a snapshot of its data may need {used} MiB. "
            "Free some disk space."
        )
        yield Finding("disk_space", name, template, {"free": server.free // MIB, "used": server.used // MIB})
    elif (
        server.free is not None
        and server.free < UPLOAD_FREE_BYTES_MIN
        and server.problem is None
        and not uses_bucket(cluster, name)
    ):
        template = N_(
            "The disk of {server} has {free} MiB free, too little to accept uploads as the leader. They "
            "are refused unless another server has room and can take over. Free disk space until {needed} MiB are available."
        )
        yield Finding(
            "disk_space",
            name,
            template,
            {"free": server.free // MIB, "needed": SUCCESSOR_FREE_BYTES_MIN // MIB},
        )
    if server.behind is not None and server.behind > LAG_ENTRIES_MAX:
        template = N_(
            "{server} is {entries} entries behind the leader. Check its disk, its CPU and its network."
        )
        yield Finding("behind", name, template, {"entries": server.behind})


def _check_silent_server(cluster: ClusterView, server: ServerRow) -> Iterator[Finding]:
    namesakes = [each for each in cluster.servers if each.name == server.name and each is not server]
    if not server.votes:
        if namesakes:  # it was replaced
            return
        template = N_("{server}, a learner, does not answer. Start it, unless you removed it on purpose.")
    elif any(each.answers for each in namesakes):
        template = N_(
            "{server} was restarted with a new data directory, so it no longer counts towards the "
            "quorum. To make it a voter again, run: {command}"
        )
    else:
        template = N_(
            "{server} does not answer. Check its log, and start it if it has stopped. If it is "
            "permanently lost, start a new server, then run: {command}"
        )
    yield Finding("server_silent", server.name, template, command=("replace", server.name))


def _check_roles(cluster: ClusterView, reports: Iterable[HealthReport]) -> Iterator[Finding]:
    if cluster.clocks is None:
        yield Finding("role_silent", "reference", NO_REFERENCE, {"address": cluster.reference})
    servers = {server.name for server in cluster.servers} | {state["name"] for state in cluster.local_servers}
    for report in reports:
        if report.name in servers:
            continue
        if not report.answers:
            template = N_("The service {role} does not answer ({address}). Start it, or read its log.")
            if report.name == str(report.address):
                template = N_("No service answers at {address}. Start it, or correct --http.")
            yield Finding("role_silent", report.name, template, {"address": report.address})
        elif report.problem is not None:
            yield Finding("role_not_ready", report.name, N_("{role}: {problem}"), {"problem": report.problem})


def _check_local_servers(cluster: ClusterView) -> Iterator[Finding]:
    known = {server.name for server in cluster.servers}
    reported = {
        each.endpoint(port) for each in _silent_machines(cluster) for port in (Port.SERVERS, Port.PUBLISHERS)
    }
    for state in cluster.local_servers:
        name = state["name"]
        if name not in known and not state["ready"]:
            yield Finding("server_not_ready", name, N_("{server}: {problem}"), {"problem": state["reason"]})
        if failure := state.get("files_failure"):
            template = N_("{server} could not use the S3 store for attachments ({reason}). {problem}")
            values = {"reason": failure["reason"], "problem": failure["hint"]}
            yield Finding("files_unavailable", name, template, values)
        for service, reason in state.get("push_failures", {}).items():
            template = N_(
                "{server} could not send a push notification through {service} ({reason}). Check that its "
                "machine, or the push relay, can reach that service."
            )
            yield Finding("push", service, template, {"server": name, "service": service, "reason": reason})
        for role in state["roles"]:
            if role["wrong_key"]:
                yield Finding("wrong_key", name, WRONG_KEYS, role)
            if role["role"] in _NO_CONNECTION and not role["connected"] and role["address"] not in reported:
                values = {"server": name, "address": role["address"]}
                yield Finding("role_silent", role["role"], _NO_CONNECTION[role["role"]], values)


def _check_clocks(cluster: ClusterView) -> Iterator[Finding]:
    alive = {server.name for server in cluster.servers if server.answers}
    for clock in () if cluster.clocks is None else cluster.clocks.clocks:
        if clock.name not in alive:
            continue
        # A server that has just started reports its first correction only in the next round.
        is_new = clock.state is SyncState.NEVER and clock.standing not in {
            RoundResult.SLOW,
            RoundResult.SILENT,
        }
        if abs(clock.left) > CLOCK_ERROR_SECONDS_MAX:
            template = N_(
                "The clock of {server} is off by {seconds:.1f} s and is being corrected gradually. To "
                "correct it immediately, restart the server. Also check the system clock of its machine."
            )
            yield Finding("clock", clock.name, template, {"seconds": abs(clock.left)})
        elif clock.machine is not None and abs(clock.machine) > MACHINE_CLOCK_ERROR_SECONDS_MAX:
            template = N_(
                "The machines' clocks disagree: that of {server} differs from the reference service's time by "
                "{minutes:.0f} min. Check the date on every machine, and run an NTP client on each."
            )
            yield Finding("clock", clock.name, template, {"minutes": abs(clock.machine) / 60})
        elif clock.state is not SyncState.IN_STEP and not is_new:
            template = N_(
                "The clock of {server} is not being synchronized. Check the network between its machine "
                "and the reference service, then read the log of bulletin-reference (logs/reference.log on "
                "a single-machine board)."
            )
            yield Finding("clock", clock.name, template)


def _check_versions(roles: Iterable[HealthReport | ServerRow]) -> Iterator[Finding]:
    running: dict[str, set[str]] = {}
    for role in roles:
        if role.version is not None:
            running.setdefault(role.version, set()).add(role.name)
    if len(running) > 1:
        versions = "; ".join(
            f"{version}: {', '.join(sorted(names))}" for version, names in sorted(running.items())
        )
        template = N_(
            "Not all services run the same version ({versions}). Install the same version everywhere, and "
            "restart the outdated ones."
        )
        yield Finding("versions", "board", template, {"versions": versions})
