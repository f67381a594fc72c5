"""Checks that every expected machine, server and role answers as part of this board."""

from collections.abc import Iterable, Iterator
from itertools import combinations
from typing import Final

from bulletin.cli.admin.cluster_view import NO_REFERENCE, WRONG_KEYS, ClusterView, ServerRow
from bulletin.cli.admin.diagnosis.evidence import Evidence, silent_machines
from bulletin.cli.admin.health_check import HealthReport
from bulletin.cli.admin.tolerance import are_connected
from bulletin.core.errors import N_
from bulletin.core.server.cluster.placement import FAULT_TOLERANT_VOTERS
from bulletin.monitoring.checks.verdicts import Finding, Unchecked, Verdict
from bulletin.roles.machine.topology import Port, Stage
from bulletin.roles.supervisor.identity import has_address
from bulletin.runtime.version_order import are_different_builds

_NO_CONNECTION: Final = {
    "broker": N_(
        "{server} has no connection to the broker at {address}. Start the broker, or check the network between them."
    ),
    "proxy": N_(
        "{server} has no connection to the proxy at {address}, so new posts appear late. Start the proxy, or check the network "
        "between them."
    ),
}


def check_presence(evidence: Evidence) -> Iterator[Verdict]:
    cluster, reports = evidence.cluster, evidence.reports
    yield from _check_address(cluster)
    machines = [*_check_machines(evidence)]
    strays = {each.about for each in machines if each.code == "stray_machine"}
    # What the servers report about these endpoints is a symptom, and its usual remedy would do harm.
    stray_endpoints = {
        each.endpoint(port) for each in silent_machines(cluster) if each.address in strays for port in Port
    }
    yield from _check_other_boards(cluster, stray_endpoints)
    yield from _check_leader(cluster)
    yield from _check_links(cluster)
    yield from machines
    yield from _check_roles(cluster, reports)
    yield from _check_local_servers(cluster, stray_endpoints)
    for server in cluster.servers:
        yield from _check_server(cluster, server)
    yield from _check_votes(cluster)
    if cluster.servers:
        yield from _check_unlisted_servers(evidence)
        yield from _check_expected_numbers(evidence)
    yield from _check_versions([*reports, *cluster.servers])


def _check_unlisted_servers(evidence: Evidence) -> Iterator[Verdict]:
    """Find servers that the membership has dropped: a silent learner, or with etcd any stopped server."""
    cluster = evidence.cluster
    known = {each.name for each in cluster.servers} | {each.name for each in evidence.reports}
    if cluster.topology is not None:
        template = N_("{server} is not part of the board. Read its log, on the machine {machine}.")
        for machine in (each for each in cluster.topology.peers if each not in silent_machines(cluster)):
            for name in sorted({*machine.server_names} - known - cluster.topology.retired_servers):
                yield Finding("server_silent", name, template, {"machine": machine.address})
    if evidence.expected_servers is not None:
        return
    if ever_seen := evidence.probe.get("known_servers"):
        if cluster.topology is not None:  # the servers of its machines have findings of their own
            known |= cluster.topology.retired_servers.union(
                *(each.server_names for each in cluster.topology.peers)
            )
        yield from map(_stopped_with_etcd, sorted({*ever_seen} - known))
    if cluster.uses_etcd and not ever_seen:
        template = N_(
            "No server runs in {directory}. Start it. If you have retired it, move that directory away."
        )
        for directory in (each for each in evidence.stopped if each.name not in known):
            yield Finding("server_silent", directory.name, template, {"directory": directory})
        if not {each.name for each in cluster.servers} <= {each.name for each in evidence.reports}:
            template = N_(
                "whether servers are missing, since etcd lists only running ones (add --expect-servers)"
            )
            yield Unchecked(template, is_transient=False)


def _stopped_with_etcd(name: str) -> Finding:
    template = N_(
        "{server} is not running, or cannot reach etcd. Start it. If you have retired it, run: {command}"
    )
    return Finding("server_silent", name, template, command=("remove", name))


def _check_expected_numbers(evidence: Evidence) -> Iterator[Finding]:
    cluster = evidence.cluster
    machines = len({*map(cluster.machine_name, cluster.servers)})
    if machines < (evidence.expected_machines or 0):
        template = N_(
            "This board has only {number} of the {expected} expected machines. "
            "If this machine was reinstalled or "
            "rolled back, it runs a board of its own: stop it, and run 'doctor' on another one."
        )
        values = {"number": machines, "expected": evidence.expected_machines}
        yield Finding("machines_missing", "board", template, values)
    if len(cluster.servers) < (evidence.expected_servers or 0):
        template = N_("This board has only {number} of the {expected} expected servers. Start the others.")
        values = {"number": len(cluster.servers), "expected": evidence.expected_servers}
        yield Finding("servers_missing", "board", template, values)


def _check_address(cluster: ClusterView) -> Iterator[Finding]:
    topology = cluster.topology
    if topology is None or len(topology.machines) == 1:
        return
    # Behind NAT a machine never has its own address, so this is only a problem if its server is cut off.
    is_cut_off = not all(state["ready"] for state in cluster.local_servers)
    if is_cut_off and not has_address(topology.own.host):
        template = N_(
            "The other machines look for this one at {server}, which is not among its addresses. If its address "
            "has changed, restart the board with --advertise NEW-ADDRESS. If all machines have new addresses, "
            "also add --join with the new address of another one."
        )
        yield Finding("address_changed", topology.own.host, template)


def _check_other_boards(cluster: ClusterView, stray_endpoints: set[str]) -> Iterator[Finding]:
    """Report the boards that the servers have met, except those on stray machines, which have a finding."""
    others = [other for state in cluster.local_servers for other in state["other_boards"]]
    reported = {other["board"] for other in others if other["address"] in stray_endpoints}
    for other in others:
        if other["board"] not in reported:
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
    running = [each for each in cluster.working_servers if each.votes or cluster.uses_etcd]
    for one, other in combinations(running, 2):
        if not are_connected(one, other):
            yield Finding("no_connection", one.name, template, {"peer": other.name})


def _check_leader(cluster: ClusterView) -> Iterator[Finding]:
    voters = [server for server in cluster.servers if server.votes]
    if cluster.leader is not None or not cluster.servers:
        return
    quorum = len(voters) // 2 + 1
    template = N_(
        "The board has no leader, so nobody can post. A quorum needs {needed} of its {voters} servers. "
        "Start the missing servers, and check the network between them. If they are permanently lost, "
        "see: {command}"
    )
    if cluster.uses_etcd or any(_check_address(cluster)):  # a rescue would split a board that is intact
        template = N_("The board has no leader, so nobody can post here.")
    elif sum(voter.name in cluster.pooled for voter in voters) >= quorum:
        template = N_(
            "The board has no leader, so nobody can post. Its data pool has the data of a quorum. Make sure "
            "that {voters} servers are running, and wait a minute: they take over the voters by themselves."
        )
    values = {"needed": quorum, "voters": len(voters)}
    yield Finding("no_leader", "board", template, values, ("rescue", "--help"))


def _check_machines(evidence: Evidence) -> Iterator[Finding]:
    topology = evidence.cluster.topology
    for machine in silent_machines(evidence.cluster):
        address, answer = machine.address, evidence.brokers.get(machine.address)
        if topology is None or answer is None or not answer.board:
            template = N_(
                "The machine {server} does not answer. Start the board there, or check the network. If it is "
                "permanently lost, add a new machine. Only if that has another address, also run: {command}"
            )
            yield Finding("machine_silent", address, template, command=("remove-machine", address))
        elif answer.board not in {topology.board, topology.cluster.hex()}:
            template = N_(
                "The machine {server} runs another board, {board}, as after a reinstallation, a rescue or a "
                "restore. Posts to it never arrive here. If that is the board you want, stop this one. "
                "Otherwise stop it there, move its data directory away, and join it again with: {command}"
            )
            yield Finding("stray_machine", address, template, {"board": answer.board}, ("add-machine",))
        elif not answer.own:
            template = N_(
                "The machine {server} runs an old copy of this board, from before the other machines joined. "
                "Posts to it never arrive here. Stop it, move its data directory away, and join it again "
                "with: {command}"
            )
            yield Finding("stray_machine", address, template, command=("add-machine",))
        else:
            template = N_(
                "The machine {server} answers clients, but not this machine's servers. Check the firewalls "
                "between them, and run 'doctor' there."
            )
            yield Finding("machine_silent", address, template)


def _check_server(cluster: ClusterView, server: ServerRow) -> Iterator[Verdict]:
    name = server.name
    machine = None if cluster.topology is None else cluster.topology.machine_of(name)
    if machine in silent_machines(cluster):
        return
    if server.problem is not None:
        yield Finding("server_not_ready", name, N_("{server}: {problem}"), {"problem": server.problem})
    elif server.answers is False:
        yield from _check_silent_server(cluster, server)
    elif server.answers is None:
        yield Unchecked(N_("the state of {server}"), name)
    if server.answers and server.password_failure:
        template = N_(
            "{server} cannot check passwords, so logins fail: {reason}. Check its memory limit, and its log."
        )
        yield Finding("password_hashing", name, template, {"reason": server.password_failure})


def _check_votes(cluster: ClusterView) -> Iterator[Finding]:
    """Suggest promoting learners, if that gives three voters. A board with two stops when either does."""
    machines = () if cluster.topology is None else cluster.topology.machines
    # A joining machine's server needs no advice, because the leader promotes it automatically.
    joining = {name for each in machines if each.stage is not Stage.SETTLED for name in each.server_names}
    learners = [each.name for each in cluster.working_servers if not each.votes and each.name not in joining]
    voters = sum(each.votes for each in cluster.servers)  # a board with its log in etcd has none
    if 0 < voters < FAULT_TOLERANT_VOTERS <= voters + len(learners):
        template = N_(
            "{server} is a learner, so it does not count towards the quorum. To promote it, run: {command}"
        )
        yield from (Finding("no_vote", name, template, command=("add", name)) for name in learners)


def _check_silent_server(cluster: ClusterView, server: ServerRow) -> Iterator[Finding]:
    namesakes = [each for each in cluster.servers if each.name == server.name and each is not server]
    if not server.votes:
        if namesakes:  # it was replaced
            return
        if cluster.uses_etcd:
            yield _stopped_with_etcd(server.name)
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
        if report.is_certificate_expiring:
            template = N_("The certificate of {role} ends within two weeks. Renew it, and restart that role.")
            yield Finding("certificate_expiring", report.name, template)
        for worker in report.failing_workers:
            template = N_(
                "{role} cannot show formulas or highlight code, because its worker keeps failing. Its log has the cause."
            )
            if worker == "previews":
                template = N_(
                    "{role} sends whole pictures, because its worker for previews keeps failing. Its log has the cause."
                )
            yield Finding("worker_failing", report.name, template)


def _check_local_servers(cluster: ClusterView, stray_endpoints: set[str]) -> Iterator[Finding]:
    known = {server.name for server in cluster.servers}
    reported = {
        each.endpoint(port) for each in silent_machines(cluster) for port in (Port.SERVERS, Port.PUBLISHERS)
    }
    for state in cluster.local_servers:
        name = state["name"]
        if name not in known and not state["ready"]:
            yield Finding("server_not_ready", name, N_("{server}: {problem}"), {"problem": state["reason"]})
        for service, reason in state["push_failures"].items():
            template = N_(
                "{server} could not send a push notification through {service} ({reason}). Check that its "
                "machine, or the push relay, can reach that service."
            )
            yield Finding("push", service, template, {"server": name, "service": service, "reason": reason})
        for role in state["roles"]:
            if role["wrong_key"] and role["address"] not in stray_endpoints:
                yield Finding("wrong_key", name, WRONG_KEYS, role)
            if role["role"] in _NO_CONNECTION and not role["connected"] and role["address"] not in reported:
                values = {"server": name, "address": role["address"]}
                yield Finding("role_silent", role["role"], _NO_CONNECTION[role["role"]], values)


def _check_versions(roles: Iterable[HealthReport | ServerRow]) -> Iterator[Finding]:
    running: dict[str, set[str]] = {}
    for role in roles:
        if role.version is not None:
            running.setdefault(role.version, set()).add(role.name)
    if are_different_builds(running):
        versions = "; ".join(
            f"{version}: {', '.join(sorted(names))}" for version, names in sorted(running.items())
        )
        template = N_(
            "Not all services run the same version ({versions}). Install the same version everywhere, and "
            "restart the outdated ones."
        )
        yield Finding("versions", "board", template, {"versions": versions})
