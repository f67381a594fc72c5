"""Checks before a start that a directory's topology and reference fit its servers, and that it is no running machine's copy.

This runs before any role is forked, so it may block.
"""

import socket
from contextlib import closing, suppress
from pathlib import Path
from secrets import token_hex
from typing import Final

import attrs

from bulletin.core.errors import Refusal
from bulletin.core.reference.registration import ReferenceRecord
from bulletin.core.store.errors import StoreError
from bulletin.i18n import UserError
from bulletin.roles.machine.invitations import INVITATIONS_FILE, Secret, was_issued_here
from bulletin.roles.machine.topology import Port, Topology
from bulletin.roles.machine.topology_file import (
    TOPOLOGY_FILE,
    load_shared_options,
    save_shared_options,
    update_topology,
    write_private,
)
from bulletin.runtime import shutdown
from bulletin.runtime.errors import UsageError
from bulletin.storage.disk.server_directory import RETIRED_SUFFIX
from bulletin.storage.offline.offline_moves import unused_retired_path
from bulletin.storage.offline.siblings import find_board_id
from bulletin.storage.recovery.replacement import REFERENCE_DIRECTORY
from bulletin.storage.reference_state import FILE_NAME as REFERENCE_FILE, ReferenceStore
from bulletin.system.paths import exists
from bulletin.transport import blocking
from bulletin.transport.curve import CurveKeys

PROBE_TIMEOUT_SECONDS: Final = 3.0


def has_address(host: str) -> bool:
    """Return whether a host name or address is one of this machine's. Behind NAT, its public one is not."""
    with suppress(OSError):
        for family, kind, *_, address in socket.getaddrinfo(host.strip("[]"), 0, type=socket.SOCK_DGRAM):
            with suppress(OSError), socket.socket(family, kind) as probe:
                probe.bind(address)
                return True
    return False


def has_joined_with(directory: Path, topology: Topology, secret: Secret) -> bool:
    """Return whether a secret is the one with which this machine joined."""
    own = topology.own
    if own.invitation:
        return own.invitation == secret.digest
    # Storage format 11 didn't record it. The first machine has used none.
    return own.number > 1 and not was_issued_here(directory, secret)


def adopt_cluster(directory: Path, topology: Topology, *, is_log_given: bool) -> Topology:
    """Record the cluster of this machine's servers in its topology. A rescue changes it, as does undoing one."""
    cluster = find_board_id(directory / name for name in topology.own.server_names)
    if cluster is None or cluster == topology.cluster:
        return topology
    if topology.cluster:
        if not is_log_given and "log" in load_shared_options(directory):
            raise UsageError(
                "the board in {data} was replaced, and the --log in its options.json belongs to the previous "
                "one. To stay on etcd, give --log with a name of this board's own. For the built-in log, "
                "give --log='' or an empty BULLETIN_LOG",
                data=directory,
            )
        return _switch_topology(directory, topology, cluster)
    try:
        return update_topology(directory, lambda latest: attrs.evolve(latest, cluster=cluster))
    except UserError as error:
        shutdown.print_error(f"{error}.")  # a board must also start on a full disk
        return topology


def _switch_topology(directory: Path, topology: Topology, cluster: bytes) -> Topology:
    """Set a topology aside. Go back to the one that this machine had in the cluster, or else start alone."""
    own_path, earlier_path = unused_retired_path(directory / TOPOLOGY_FILE), None
    replacement = topology.alone_in(token_hex(16), cluster)
    for path in sorted(directory.glob(f"{TOPOLOGY_FILE}*{RETIRED_SUFFIX}")):
        try:
            earlier = Topology.decode(path.read_bytes())
        except OSError, Refusal:
            shutdown.print_error(f"{path} cannot be read, so it is ignored.")
            continue
        if earlier.cluster == topology.cluster:
            own_path = path  # one file per cluster, so that no stale one comes back
        elif (earlier.cluster, earlier.own_id) == (cluster, topology.own_id):
            replacement, earlier_path = earlier, path
    options = load_shared_options(directory)
    if options.pop("log", None):  # that prefix in etcd belongs to the other cluster
        save_shared_options(directory, options)
    write_private(own_path, topology.encode())
    (directory / INVITATIONS_FILE).unlink(missing_ok=True)  # the old board reserved their server numbers
    update_topology(directory, lambda _: replacement)
    if earlier_path is not None:
        earlier_path.unlink()
    return replacement


def reset_foreign_reference(directory: Path, topology: Topology) -> None:
    """Replace the reference's record if it is of another cluster, as after an undone rescue.

    On standby that goes unnoticed, but after a failover the reference would refuse every server.
    """
    record = directory / REFERENCE_DIRECTORY / REFERENCE_FILE
    try:
        if topology.cluster and exists(record):
            with closing(ReferenceStore(record.parent)) as store:
                if store.open().cluster not in {None, topology.cluster}:
                    record.unlink()  # unlike the write, this works on a full disk
                    store.write(ReferenceRecord(cluster=topology.cluster))
    except (OSError, StoreError) as error:
        shutdown.print_error(str(error))  # the other roles can start without the reference


def refuse_copy_of_running_machine(directory: Path, topology: Topology, keys: CurveKeys) -> None:
    """Check that this machine isn't running at its recorded address, if that is elsewhere.

    :raises UsageError: it is. Two servers with one identity could each vote, and fork the board.
    """
    own = topology.own
    if len(topology.machines) == 1 or has_address(own.host):
        return
    target = {own.endpoint(Port.GOSSIP): keys.connect_options()}
    with closing(
        blocking.ask(target, [topology.encode()], ipv6=":" in own.host, timeout=PROBE_TIMEOUT_SECONDS)
    ) as replies:
        reply = next(filter(None, replies), b"")
    with suppress(Refusal):  # no agent of this board has answered
        if Topology.decode(reply).own_id == own.id:
            raise UsageError(
                "{data} is a copy of the machine {address}, which is running. To add this machine to the board, "
                "delete the copy, and use a secret from 'add-machine'. To move that machine here, stop it, and "
                "copy its directory again",
                data=directory,
                address=own.address,
            )
