"""The ``doctor`` command, which lists a board's problems by severity and suggests a fix for each."""

from collections.abc import Sequence
from contextlib import suppress
from typing import Final

import attrs
from twisted.internet.task import deferLater

from bulletin.cli.admin import leftovers
from bulletin.cli.admin.backup_status import read_status, say_last_backup
from bulletin.cli.admin.busiest import say_busiest, suggest_cleanup
from bulletin.cli.admin.cluster_view import (
    ClusterView,
    identify_container,
    inspect_cluster,
    translate_problem,
)
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.diagnosis.bugs import check_bugs
from bulletin.cli.admin.diagnosis.evidence import Evidence, collect_evidence
from bulletin.cli.admin.diagnosis.report import diagnose
from bulletin.cli.admin.diagnosis.room import is_nearly_full
from bulletin.cli.admin.lockouts import say_lockouts
from bulletin.cli.admin.mail import diagnose_mail
from bulletin.cli.admin.old_copies import say_old_copies
from bulletin.cli.admin.sso import diagnose_provider
from bulletin.cli.admin.tolerance import say_tolerance
from bulletin.cli.admin.upgrade_steps import Step, describe_step, next_step
from bulletin.cli.output import format_time
from bulletin.cli.parser import EXIT_OK, EXIT_REFUSED, command
from bulletin.core.durations import format_duration
from bulletin.core.errors import N_
from bulletin.core.limits import MEMBERS_MAX
from bulletin.core.operations.people import ShowAbout
from bulletin.core.operations.table import ReadLevel
from bulletin.i18n import UserError
from bulletin.monitoring.checks.backups import check_backups
from bulletin.monitoring.checks.verdicts import Finding, Unchecked
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import FLAG, HostPort, Option, OptionType, integer
from bulletin.storage.offline.offline_moves import find_moved_aside
from bulletin.transport.endpoints import parse_host_port

EVIDENCE_TIMEOUT_SECONDS: Final = 4.0
"""How long to wait for evidence that comes with the next heartbeats or clock round."""

POLL_SECONDS: Final = 0.5

_HTTP_ADDRESSES: Final = OptionType(
    lambda text: tuple(HostPort(*parse_host_port(part.strip(), listen=False)) for part in text.split(","))
)


@command(
    "doctor",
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
        Option("expect-machines", integer(1, MEMBERS_MAX), N_("report a board that has fewer machines")),
        Option("expect-servers", integer(1, MEMBERS_MAX), N_("report a board that has fewer servers")),
        Option(
            "dismiss-leftovers", FLAG, N_("stop naming old prefixes in etcd and S3 that cannot be checked")
        ),
    ),
)
async def doctor(
    admin: Admin,
    http: tuple[HostPort, ...] | None,
    expect_machines: int | None,
    expect_servers: int | None,
    *,
    dismiss_leftovers: bool,
) -> int:
    if dismiss_leftovers:
        leftovers.dismiss_leftovers(admin.options["data"])
    bugs = check_bugs(admin.options["data"])
    for finding in bugs:
        _print_finding(admin, finding)
    try:
        evidence = await collect_evidence(admin, http or ())
        evidence = attrs.evolve(evidence, expected_machines=expect_machines, expected_servers=expect_servers)
        evidence = await _await_heartbeats(admin, evidence)
    except UserError:
        if bugs:  # They explain why no server answers, and starting one would not help.
            return EXIT_REFUSED
        raise
    if bugs and evidence.cluster.leader is None:  # The usual remedies for an outage would mislead.
        return EXIT_REFUSED
    return await _report(admin, evidence, bugs)


async def _report(admin: Admin, evidence: Evidence, printed: Sequence[Finding]) -> int:
    """Print the diagnosis below the findings that are already printed, and return the exit status."""
    show = admin.show
    cluster, (findings, unchecked) = evidence.cluster, diagnose(evidence)
    backups = read_status(admin.options["data"])
    findings += check_backups(backups, admin.now().wall, format_time)
    findings += await diagnose_mail(admin) if cluster.leader is not None else []
    findings += await diagnose_provider(admin, evidence.reports) if cluster.leader is not None else []
    for finding in findings:
        _print_finding(admin, finding, cluster)
    findings += printed
    if not findings and not unchecked:
        _say_all_is_well(admin, cluster)
    elif not findings:
        show.say(N_("No problem was found, but some checks were not possible."))
    _say_unchecked(admin, evidence, unchecked)
    say_tolerance(admin, cluster)
    if sum(server.votes for server in cluster.servers) == 2 and not cluster.is_membership_outdated:
        say = show.notice if show.json else show.say
        say(N_("Warning: the board has two voters, so it stops when either does. Add a third voter."))
    say_last_backup(admin, backups)
    if cluster.leader is not None:
        await _say_page_url(admin)
        await say_busiest(admin)
        await say_lockouts(admin)
    _suggest_room(admin, cluster, findings)
    if cluster.leader is not None and all(each.code != "files_lost" for each in findings):
        say_old_copies(admin)  # Otherwise they may be needed for a recovery.
    await leftovers.say_leftovers(admin, cluster.local_servers[0]["directory"])
    if next_step(cluster)[0] not in (Step.NONE, Step.WAIT):  # the findings cover a server that is not ready
        show.line(describe_step(admin, cluster))
    return EXIT_REFUSED if findings else EXIT_OK


def _print_finding(admin: Admin, finding: Finding, cluster: ClusterView | None = None) -> None:
    show, about = admin.show, finding.about
    values = {"server": about, "role": about, "command": admin.command(*finding.command), **finding.values}
    if problem := values.get("problem"):
        values["problem"] = translate_problem(problem, show.language)
    description = escape_controls(show.language.translate(finding.template, **values))
    show.record(code=finding.code, about=about, description=description)
    show.line(f"- {description}")
    if (
        cluster
        and finding.code == "server_silent"
        and (container := identify_container(cluster, about, show.language))
    ):
        show.line(f"  {container}")


async def _say_page_url(admin: Admin) -> None:
    """Say where links point. Only the operator can tell whether that is still right, as after a restore."""
    with suppress(UserError):  # the findings explain an outage
        about = await admin.board.ask(ShowAbout(ReadLevel.LOCAL))
        if about.page_url:
            admin.show.say(N_("Invitations and other links begin with {address}"), address=about.page_url)


def _suggest_room(admin: Admin, cluster: ClusterView, findings: Sequence[Finding]) -> None:
    is_urgent = any(map(is_nearly_full, cluster.servers))
    is_short = is_urgent or any(finding.code == "disk_space" for finding in findings)
    if is_short and (aside := find_moved_aside(admin.options["data"])):
        template = N_(
            "Old data takes up room on this machine. Move it to another disk, or delete it if the board has "
            "all that you need: {directories}"
        )
        admin.show.say(template, directories=", ".join(map(str, aside)))
    if is_urgent:
        suggest_cleanup(admin)


async def _await_heartbeats(admin: Admin, evidence: Evidence) -> Evidence:
    """Refresh evidence while it may only be late. On a busy board, heartbeats never show the same index."""
    deadline = admin.now().monotonic + EVIDENCE_TIMEOUT_SECONDS
    while admin.now().monotonic < deadline:
        findings, unchecked = diagnose(evidence)
        # A server that has just stopped looks disconnected until its heartbeats time out.
        may_change = any(finding.code in {"behind", "no_connection"} for finding in findings)
        if not may_change and (findings or not any(each.is_transient for each in unchecked)):
            break
        await deferLater(admin.reactor, POLL_SECONDS)
        evidence = attrs.evolve(evidence, cluster=await inspect_cluster(admin))
    return evidence


def _say_unchecked(admin: Admin, evidence: Evidence, unchecked: Sequence[Unchecked]) -> None:
    show, cluster = admin.show, evidence.cluster
    # In JSON, every line on standard output is a problem.
    say = show.notice if show.json else show.say
    for template in dict.fromkeys(each.template for each in unchecked):
        servers = ", ".join(each.about for each in unchecked if each.template == template)
        say(N_("Could not check {what}."), what=show.translate(template, server=servers))
    has_peers = cluster.topology is not None and bool(cluster.topology.peers)
    out_of_reach = (
        (N_("a reverse proxy and its certificate"), True),
        (N_("damage to old posts ('backup' finds it)"), True),
        (N_("the web UI (add --http)"), not evidence.reports),
        (N_("the other machines' web UI, agent and standby reference"), has_peers),
    )
    what = "; ".join(show.translate(template) for template, applies in out_of_reach if applies)
    show.say(N_("Not covered: {what}."), what=what)
    if (age := evidence.probe.get("files_scan_age")) is not None:
        template = N_("{server} last looked for missing attachments {duration} ago.")
        server = cluster.local_servers[0]["name"]
        show.say(template, server=server, duration=format_duration(age))
    if cluster.clocks is not None:  # clocks that agree may all be wrong
        show.say(N_("The board's time is {time}."), time=format_time(cluster.clocks.time))


def _say_all_is_well(admin: Admin, cluster: ClusterView) -> None:
    servers = sum(server.answers is not False for server in cluster.servers)
    template = N_("All is well. {leader} is the leader of {servers} servers.")
    if servers == 1:
        template = N_("All is well, but {leader} is the only server. Add more servers for fault tolerance.")
    admin.show.say(template, leader=escape_controls(cluster.leader or ""), servers=servers)
