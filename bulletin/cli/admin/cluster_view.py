"""Merges what the local servers and the reference know into one view of the cluster."""

from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any, Final

import attrs

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import ServerState, fetch_local_states
from bulletin.client.cluster_status import ClusterStatus, find_leader
from bulletin.core.clocks import LamportClock
from bulletin.core.errors import N_
from bulletin.core.levels import FIRST_LEVEL
from bulletin.core.wire.reference import HEARTBEAT_TIMEOUT_SECONDS, ClocksReply, MemberRow
from bulletin.i18n import Language, UserError
from bulletin.roles.machine.topology import Topology
from bulletin.roles.machine.topology_file import load_topology
from bulletin.roles.supervisor.layout import HOST, LAYOUT_FILE
from bulletin.runtime import key_options
from bulletin.storage.data_pool import intact_voters, last_containers
from bulletin.transport.endpoints import host_of

WRONG_KEYS: Final = N_(
    "{server} and the {role} service at {address} use different keys. Start all services with the same "
    "--keys."
)

NO_REFERENCE: Final = N_(
    "The reference service at {address} does not answer. Start it (bulletin-reference): without it, clocks "
    "are not synchronized and servers that change address cannot be found."
)


@attrs.frozen
class ServerRow:
    """The status of one server. Unknown values are None. The field names are the keys of the JSON output.

    :param member: the member id, in hex.
    :param address: the endpoint that its peers connect to.
    :param answers: whether it responds to the leader.
    :param silent: the seconds since its last response.
    :param behind: the number of log entries by which it lags behind the leader.
    :param problem: the reason that it gives for not being ready. Even a server that doesn't respond to the
        leader may report one, such as a full disk or a stale data directory.
    :param free: the free space on its disk, in bytes.
    :param used: the size of its data without attachments, in bytes.
    :param files_missing: the number of attachments that it lacks.
    :param unreachable: the names of the peers to which it has no connection.
    :param rank: the number that the reference has assigned to it.
    :param installed: like ``level``, ``holds_upgrade`` and ``password_failure``, see `ServerHealth`.
    """

    member: str
    name: str
    address: str
    votes: bool
    leads: bool
    answers: bool | None
    silent: float | None = None
    behind: int | None = None
    problem: str | None = None
    version: str | None = None
    free: int | None = None
    used: int | None = None
    files_missing: int | None = None
    unreachable: tuple[str, ...] | None = ()
    installed: str | None = None
    level: int | None = None
    holds_upgrade: bool = False
    password_failure: str = ""
    rank: int | None = None


@attrs.frozen
class ClusterView:
    """The cluster as the local servers and the reference see it.

    :param local_servers: the states of the servers on this machine, best informed first.
    :param reference: the reference's endpoint.
    :param clocks: the reference's clock report, or None if it does not answer.
    :param directory: the data directory of ``bulletin-board``, if that runs the servers.
    :param topology: the board's machines, or None if none was ever added.
    :param reference_knows_levels: whether the reference answers, and has heard a server's level.
    :param commits: the commit index in the last heartbeat of each live server, by name.
    :param pooled: the names of the intact voters in the data pool, if ``directory`` is one.
    """

    local_servers: list[ServerState]
    reference: str
    clocks: ClocksReply | None
    servers: list[ServerRow]
    directory: Path = Path()
    topology: Topology | None = None
    reference_knows_levels: bool = True
    commits: Mapping[str, int] = attrs.Factory(dict)
    pooled: frozenset[str] = frozenset()

    @property
    def uses_etcd(self) -> bool:
        return bool(self.servers) and not any(server.votes for server in self.servers)

    @property
    def working_servers(self) -> list[ServerRow]:
        """The servers that answer, and report no problem."""
        return [server for server in self.servers if server.answers and server.problem is None]

    @property
    def level(self) -> int:
        """The board's level."""
        return max(state["board_level"] or FIRST_LEVEL for state in self.local_servers)

    def machine_name(self, server: ServerRow) -> str:
        """Return the address of a server's machine. Without a topology, servers on one host share a machine."""
        machine = None if self.topology is None else self.topology.machine_of(server.name)
        if machine is not None:
            return machine.address
        return host_name(server.address)

    @property
    def leader(self) -> str | None:
        """The leader's name, or None if there is no leader."""
        return next((server.name for server in self.servers if server.leads), None)

    @property
    def is_membership_outdated(self) -> bool:
        """Whether ``servers`` comes from a server that has yet to join, and may know only the founding members."""
        names = {server.name for server in self.servers}
        retired = frozenset() if self.topology is None else self.topology.retired_servers
        return bool(self.local_servers) and all(
            (state["name"] not in names or not names.isdisjoint(retired))
            and not state["ready"]
            and not any(row["leads"] for row in state["servers"])
            for state in self.local_servers
        )


def identify_container(cluster: ClusterView, server: str, language: Language) -> str:
    """Return a sentence that names a server's container, or an empty string if it has none.

    Compose numbers the containers, and the data pool the servers: ``servidor-3`` may run in container 2.
    """
    if (container := last_containers(cluster.directory).get(server)) is None:
        return ""
    template = N_(
        "{server} last ran in the container {id}, whose name may have another number. "
        "Find it with 'docker ps -a -f id={id}'. If it has stopped, run: docker start {id}"
    )
    return language.translate(template, server=server, id=container)


def host_name(endpoint: str) -> str:
    """Return an endpoint's host, with one spelling for all that are on this machine's loopback interface."""
    host = host_of(endpoint) or HOST
    return HOST if host in {"localhost", "[::1]"} or host.startswith("127.") else host


async def inspect_cluster(admin: Admin) -> ClusterView:
    """Query the local servers and the reference, and merge their answers.

    :raises UserError: no server runs on this machine, or none has joined a board.
    :raises NoAnswer: no local server answers in time.
    """
    local_servers = await fetch_local_states(admin)
    state = local_servers[0]
    name = state["name"]
    if not state["servers"]:
        for role in state["roles"]:
            if role["wrong_key"]:
                raise UserError(WRONG_KEYS, server=name, **role)
        raise not_ready_error(state, admin.show.language)
    reference = next(role["address"] for role in state["roles"] if role["role"] == "reference")
    if state["keys"] is not None:
        admin.transport.keys = key_options.read_key_file(Path(state["keys"]))
    clocks, members = await ClusterStatus(admin, reference, LamportClock(), wait_for_connection=True).fetch()
    rows = () if members is None else members.members
    servers = [_server_row(entry, local_servers, rows) for entry in state["servers"]]
    data: Path = admin.options["data"]
    directory = data.parent if (data.parent / LAYOUT_FILE).exists() and data.name == name else data
    topology = load_topology(directory)
    # The leader lists a stopped learner for another minute.
    retired = frozenset() if topology is None else topology.retired_servers
    servers = [server for server in servers if server.votes or server.name not in retired]
    servers.sort(key=lambda server: (server.name, not server.votes))
    knows_levels = any(row.condition and row.condition.level for row in rows)
    commits = {row.name: row.log.commit for row in rows if row.alive and row.log is not None}
    pooled = intact_voters(directory)
    return ClusterView(
        local_servers, reference, clocks, servers, directory, topology, knows_levels, commits, pooled
    )


def _server_row(
    entry: Mapping[str, Any], local_servers: list[ServerState], rows: Iterable[MemberRow]
) -> ServerRow:
    """Build a server's row from what the local servers know, and fill the gaps from the reference."""
    name, silent = entry["name"], entry["silent"]
    fields = dict(entry, answers=None if silent is None else silent < HEARTBEAT_TIMEOUT_SECONDS, problem=None)
    fields["unreachable"] = None
    fields["files_missing"] = local_servers[0]["files_missing"].get(entry["member"])
    if not any(server["leads"] for server in local_servers[0]["servers"]):
        fields["leads"] = name == find_leader(rows)[1]
    # During a replacement two servers may share a name, and only one of them is alive.
    is_unique = sum(server["name"] == name for server in local_servers[0]["servers"]) == 1
    matches = [
        row for row in rows if row.name == name and (is_unique or fields["answers"] in {None, row.alive})
    ]
    if matches:
        row = max(matches, key=lambda row: row.alive)
        fields["rank"] = row.rank
        if silent is None:
            fields |= {"answers": row.alive, "silent": row.age}
        if row.log is not None and (silent is None or not fields["votes"]):
            # The leader's figure is more accurate, but with the log in etcd it doesn't track followers.
            committed = max(row.log.commit for row in rows if row.log is not None)
            fields["behind"] = max(fields["behind"] or 0, committed - row.log.last)
        if row.condition is not None:
            fields |= attrs.asdict(row.condition, filter=attrs.filters.exclude("backup_problem"))
        if not row.alive:
            fields |= {"problem": None, "unreachable": None}  # a stopped server's last report is stale
    for state in local_servers:
        if state["name"] == name and (is_unique or fields["answers"] is not False):
            fields["problem"] = None if state["ready"] else state["reason"]
            fields["answers"] = fields["answers"] is not False
            fields["unreachable"] = tuple(state["unreachable"])
            fields |= {key: state[key] for key in ("version", "installed", "level", "holds_upgrade")}
    return ServerRow(**fields)


def not_ready_error(state: ServerState, language: Language) -> UserError:
    """Return an error with a local server's own reason for not being ready."""
    name, reason = state["name"], translate_problem(state["reason"], language)
    return UserError(N_("{server} is not ready: {reason}"), server=name, reason=reason)


async def explain_outage(admin: Admin) -> None:
    """Print the reason if no local server is ready."""
    try:
        states = await fetch_local_states(admin)
        if not any(state["ready"] for state in states):
            raise not_ready_error(states[0], admin.show.language)
    except UserError as error:
        admin.show.notice(error.template, **error.values)


def translate_problem(problem: str, language: Language) -> str:
    """Translate the reason why a role is not ready, and keep any figures that follow in parentheses."""
    message, separator, figures = problem.partition(". (")
    return f"{language.translate(f'{message}.')} ({figures}" if separator else language.translate(problem)
