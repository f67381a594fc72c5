"""The ``add-machine`` and ``remove-machine`` commands; see :mod:`bulletin.roles.machine`."""

import re
import shlex
from contextlib import suppress
from pathlib import Path
from secrets import token_hex
from typing import Final

import attrs

from bulletin.cli.admin.cluster_view import (
    ClusterView,
    ServerRow,
    host_name,
    inspect_cluster,
    not_ready_error,
)
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import NoServerError, ServerState, UnavailableError, fetch_local_states
from bulletin.cli.admin.tolerance import do_all_voters_work, say_tolerance
from bulletin.cli.admin.votes import (
    NO_LEADER,
    REFUSAL_MESSAGES,
    change_vote,
    reserve_server_number,
)
from bulletin.cli.admin.waiting import Wait
from bulletin.cli.parser import YES, Argument, command
from bulletin.core.errors import N_
from bulletin.core.server.cluster.membership_messages import VoterChangeOutcome
from bulletin.core.wire.reference import HEARTBEAT_TIMEOUT_SECONDS
from bulletin.i18n import Language, UserError
from bulletin.roles.machine import invitations
from bulletin.roles.machine.options import ADVERTISE, MACHINE_ADDRESS
from bulletin.roles.machine.topology import Machine, Stage, Topology
from bulletin.roles.machine.topology_file import (
    give_to_owner,
    load_shared_options,
    load_topology,
    locked,
    save_topology,
    update_topology,
)
from bulletin.roles.server.options import LOG, EtcdAddress
from bulletin.roles.supervisor import banner, identity, layout
from bulletin.runtime import key_options
from bulletin.runtime.option_types import FLAG, Option, integer
from bulletin.runtime.reservations import is_port_free
from bulletin.storage.offline.offline_reader import is_in_use
from bulletin.transport.curve import CurveKeys, for_clients

READY_TIMEOUT_SECONDS: Final = 15.0
"""Outlasts an election. A running board that stays unready for longer needs its operator."""

RESTART_TIMEOUT_SECONDS: Final = 300.0
"""How long ``add-machine`` waits for the board to come back with encryption. A large one takes minutes."""


@command(
    "add-machine",
    N_(
        "Prints the command that joins another machine to this board, with a secret that works once. Run it "
        "on any machine of the board. The first time, the board restarts its services to switch on encryption."
    ),
    options=(Option("minutes", integer(1, 7 * 24 * 60), N_("how long the secret is valid"), "60"), ADVERTISE),
)
async def add_machine(admin: Admin, minutes: int, advertise: str | None) -> None:
    show, cluster = admin.show, await _inspect_after_restart(admin)
    data, topology = cluster.directory, cluster.topology
    if topology is None:
        await _wait_until_ready(admin)  # or it would not come back from the restart
        topology = _create_topology(cluster, advertise)
        show.notice(
            N_(
                "The board restarts its services once, to switch on encryption between machines. This takes "
                "a few seconds, and clients reconnect by themselves."
            )
        )
    elif len(topology.machines) == 1:
        if advertise is not None or not identity.has_address(topology.own.host):
            host = _choose_host(data, advertise)
            topology = update_topology(data, lambda latest: latest.with_own(host=host))
    elif advertise not in {None, topology.own.host}:
        template = N_("This machine's address is {host}. To change it, restart the board with --advertise.")
        raise UserError(template, host=topology.own.host)
    state = await _wait_until_ready(admin, topology.own.host, restarts=topology != cluster.topology)
    keys = key_options.read_key_file(Path(state["keys"]))
    names = {*(name for each in topology.records for name in each.server_names), *topology.retired_servers}
    numbered = (
        re.fullmatch(r"server(\d{1,9})", name, re.ASCII)
        for name in names | {each.name for each in cluster.servers}
    )
    number = await reserve_server_number(admin, above=max(int(match[1]) for match in numbered if match))
    expires = admin.now().wall + 60 * minutes
    secret = invitations.invite(data, keys.public, number, expires).encode()
    line = shlex.join(("bulletin", "start", "--join", topology.own.address, "--secret", secret))
    show.line(
        show.language.count(
            "Run this on the new machine within {number} minute. The secret works once:",
            "Run this on the new machine within {number} minutes. The secret works once:",
            minutes,
        )
    )
    show.result([f"  {line}"], join=topology.own.address, secret=secret, expires=expires, command=line)
    if log := load_shared_options(data).get("log"):
        _explain_inherited_log(admin, LOG.parse(log), topology.own)


def _explain_inherited_log(admin: Admin, log: EtcdAddress, own: Machine) -> None:
    if log.files:
        template = N_("For etcd, the new machine needs these files too, or a --log of its own: {files}")
        admin.show.notice(template, files=", ".join(map(str, log.files.values())))
    if own.host != layout.HOST and all(host_name(f"tcp://{each}") == layout.HOST for each in log.members):
        template = N_(
            "--log has only loopback addresses. Give the new machine a --log that reaches the same etcd."
        )
        admin.show.notice(template)


async def _inspect_after_restart(admin: Admin) -> ClusterView:
    """Inspect the cluster. An interrupted ``add-machine`` may have left the supervisor restarting its servers."""
    data, wait = admin.options["data"], Wait(admin, RESTART_TIMEOUT_SECONDS, N_("the servers"))
    while load_topology(data) is not None and is_in_use(data):
        try:
            return await inspect_cluster(admin)
        except UserError as error:
            reason = "" if isinstance(error, NoServerError) else admin.show.language.translate_error(error)
        if not await wait.pause(reason):
            break
    return await inspect_cluster(admin)


def _choose_host(data: Path, advertise: str | None) -> str:
    """Return the address at which other machines are to reach this one."""
    started_with = load_shared_options(data)
    host = advertise or started_with.get("advertise") or next(iter(banner.external_addresses()), None)
    if host != layout.HOST and not FLAG.parse(started_with.get("open", "no")):
        raise UserError(N_("Other machines cannot reach this board. Stop it, and start it with --open."))
    if host is None:
        raise UserError(N_("This machine has no IPv4 address on a network. Specify one with --advertise."))
    return host


def _create_topology(cluster: ClusterView, advertise: str | None) -> Topology:
    """Store the keys, and then a topology with only this machine. The supervisor reacts to the topology."""
    data = cluster.directory
    stored = layout.load_layout(data)
    if stored is None:
        raise UserError(
            N_(
                "Machines can only be added to a board that the command 'start' runs. For this "
                "board, start each service on the new machine yourself."
            )
        )
    count, base_port = stored
    host = _choose_host(data, advertise)
    own = Machine(token_hex(16), 1, host, base_port, tuple(range(1, count + 1)), Stage.SETTLED)
    for server in cluster.servers:
        if cluster.uses_etcd and server.name not in own.server_names:
            template = N_(
                "{server} was started by hand, so other machines could not reach it. Stop it first."
            )
            raise UserError(template, server=server.name)
        if server.votes and server.name not in own.server_names:
            template = N_(
                "The voter {server} was started by hand, so other machines could not reach it. Remove it "
                "first, with the 'remove' command."
            )
            raise UserError(template, server=server.name)
    keys = _client_keys(cluster.local_servers[0])
    in_use = layout.required_ports(count, base_port, with_keys=keys is not None)
    for port in {*layout.required_ports(count, base_port, with_keys=True), *layout.agent_ports(base_port)}:
        if port not in in_use and not is_port_free(port):
            raise UserError(
                N_("The board needs port {port}, which is not free. Stop the program that uses it."),
                port=port,
            )
    with locked(data):
        _store_keys(data / layout.KEYS_FILE, keys)
        id_ = cluster.local_servers[0]["cluster"]
        topology = load_topology(data) or Topology(id_, own.id, (own,), cluster=bytes.fromhex(id_))
        save_topology(data, topology)
    return topology


def _client_keys(state: ServerState) -> CurveKeys | None:
    """Return the keys with which a server runs, unless they protect only the internal ports."""
    return None if state["keys"] is None else for_clients(key_options.read_key_file(Path(state["keys"])))


def _store_keys(path: Path, in_use: CurveKeys | None) -> None:
    """Make sure that the data directory has a key file, so that a plain ``bulletin start`` finds the keys."""
    try:
        if in_use is not None:
            key_options.write_key_file(attrs.evolve(in_use, file=path))
        elif not path.exists():
            key_options.create_key_file(path)
        give_to_owner(path)
    except OSError as error:
        raise UserError(N_("Cannot write {file}: {why}"), file=path, why=error.strerror) from None


async def _wait_until_ready(admin: Admin, host: str | None = None, *, restarts: bool = False) -> ServerState:
    """Wait until a local server is ready, and return its state.

    :param host: also wait until it has the keys for several machines, and the board knows it by this address.
    :param restarts: whether the board has just been told to restart.
    """
    language = admin.show.language
    wait = Wait(admin, max(READY_TIMEOUT_SECONDS, admin.options["timeout"]), N_("the servers"))
    while True:
        reason = ""
        try:
            state = (await fetch_local_states(admin))[0]
        except UserError as error:  # no server answers while the board restarts
            restarts = True
            reason = "" if isinstance(error, NoServerError) else language.translate_error(error)
        else:
            addresses = [row["address"] for row in state["servers"] if row["name"] == state["name"]]
            if not state["ready"]:
                reason = language.translate_error(not_ready_error(state, language))
            elif host is None or (_client_keys(state) and any(f"//{host}:" in each for each in addresses)):
                return state
        if restarts:
            wait.seconds = max(wait.seconds, RESTART_TIMEOUT_SECONDS)
        if not await wait.pause(reason):
            template = N_("The board is not ready. To find out why, run: {command}")
            raise UnavailableError(template, command=admin.command("doctor"))


@command(
    "remove-machine",
    N_(
        "Takes away the votes of the machine at ADDRESS, and stops it if it is running. A machine without a "
        "vote takes its place, if there is one. Run this on any machine of the board."
    ),
    Argument(N_("ADDRESS"), "address"),
    options=(YES,),
)
async def remove_machine(admin: Admin, address: str, *, yes: bool = False) -> None:
    admin.require_unambiguous_board()
    cluster = await inspect_cluster(admin)
    topology = cluster.topology
    leaving = None if topology is None else find_machine(cluster, address)
    if topology is None or leaving is None or topology.machines == (leaving,):
        raise UserError(N_("This board has only one machine, so none can be removed."))
    template = N_("The machine {machine} is no longer part of this board. If it is still running, stop it.")
    if leaving.id not in topology.removed:
        template = N_("The machine {machine} was removed. If it is running, it stops.")
        if is_running_replacement(cluster, leaving):
            warning = N_(
                "The machine {machine} is running. It replaced an earlier machine at that address, which needs "
                "no removal. This removes the running machine."
            )
            await admin.warn_and_confirm(warning, yes=yes, machine=leaving.address)
            cluster = await inspect_cluster(admin)  # the answer may have taken long
        if cluster.uses_etcd:
            _require_complete_copy_elsewhere(cluster, leaving, admin.show.language)
        elif (spare := _plan_removal(cluster, topology, leaving)) is not None:
            await change_vote(admin, spare, votes=True, pins=False)
        for server in cluster.servers:
            if server.name in leaving.server_names and not cluster.uses_etcd:
                await change_vote(admin, server, votes=False, pins=True)
        # Inspect now as a fallback: on the leaving machine itself, no server answers after the removal.
        cluster = await inspect_cluster(admin)
        update_topology(cluster.directory, lambda latest: latest.without([leaving.id]))
        with suppress(NoServerError):
            cluster = await _inspect_after_removal(admin, leaving)
    admin.show.say(template, machine=leaving.address)
    say_tolerance(admin, cluster)
    admin.show.say(
        N_(
            "Its data directory still holds all posts and the board's keys. Delete it, or else replace the keys "
            "as the manual describes under 'Running on several machines'."
        )
    )
    if cluster.uses_etcd:
        admin.show.say(N_("That also applies to its password and certificate for etcd."))
    admin.show.record(removed=leaving.address, voters=[each.name for each in cluster.servers if each.votes])


async def _inspect_after_removal(admin: Admin, removed: Machine) -> ClusterView:
    """Return the cluster once the reports show the new voters at work, or when they have had time to.

    The leader commits the change before the local server applies it, and heartbeats come later still.
    """
    wait = Wait(admin, 2 * HEARTBEAT_TIMEOUT_SECONDS, N_("the membership change"))
    while True:
        cluster = await inspect_cluster(admin)
        still_votes = any(each.votes for each in cluster.servers if each.name in removed.server_names)
        if (not still_votes and do_all_voters_work(cluster)) or not await wait.pause():
            return cluster


def is_running_replacement(cluster: ClusterView, machine: Machine) -> bool:
    """Return whether a machine answers, and took its address from one that the operator may mean instead."""
    return bool(machine.replaces) and any(
        server.answers for server in cluster.servers if server.name in machine.server_names
    )


def _require_complete_copy_elsewhere(cluster: ClusterView, leaving: Machine, language: Language) -> None:
    """Refuse to remove the best copy of a board on etcd, which holds neither old posts nor attachments."""
    missing = {
        each.name: each.files_missing for each in cluster.working_servers if each.files_missing is not None
    }
    fewest = min(missing.values(), default=0)  # some attachments may be lost everywhere
    if not any(count == fewest and name not in leaving.server_names for name, count in missing.items()):
        if not any(state["ready"] for state in cluster.local_servers):
            raise not_ready_error(cluster.local_servers[0], language)
        raise UserError(
            N_(
                "No other machine has a ready server with all attachments. Start one, or wait until it has caught up."
            )
        )


def _plan_removal(cluster: ClusterView, topology: Topology, leaving: Machine) -> ServerRow | None:
    """Return the server that gets the leaving machine's vote, if any.

    :raises UserError: a later step would be refused, so none may be taken.
    :raises UnavailableError: the board has no leader.
    """
    voters = [server for server in cluster.servers if server.votes]
    staying = [server for server in voters if server.name not in leaving.server_names]
    taken = {None, leaving, *(topology.machine_of(server.name) for server in staying)}
    spares = [
        server
        for server in cluster.servers
        if server.answers
        and topology.machine_of(server.name) not in taken
        and server.name not in cluster.local_servers[0]["pinned"]
    ]
    # With an even number of voters, an interrupted run has promoted one already.
    spare = spares[0] if spares and staying != voters and len(voters) % 2 else None
    remaining = staying if spare is None else [*staying, spare]
    if cluster.leader is None:
        raise UnavailableError(NO_LEADER)
    if not any(server.answers for server in remaining):
        raise UserError(N_("No other machine has a running voter, so this one cannot be removed."))
    if 2 * sum(bool(server.answers) for server in remaining) <= len(remaining):
        raise UserError(REFUSAL_MESSAGES[VoterChangeOutcome.MAJORITY])
    return spare


def find_machine(cluster: ClusterView, text: str) -> Machine:
    """Return the machine with this address. Of several, prefer a current one, a silent one, and the oldest."""
    topology, address = cluster.topology, MACHINE_ADDRESS.parse(text)
    assert topology is not None
    found = [each for each in topology.records if (each.host, each.base_port) == attrs.astuple(address)]
    if not found:
        machines = ", ".join(machine.address for machine in topology.machines)
        raise UserError(
            N_("There is no machine {name}. The board has {machines}."), name=text, machines=machines
        )
    answering = {server.name for server in cluster.servers if server.answers}
    return min(
        found, key=lambda each: (each.id in topology.removed, not answering.isdisjoint(each.server_names))
    )
