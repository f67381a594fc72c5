"""The new machine's side of ``bulletin start --join``; see :mod:`bulletin.roles.machine.invitations`.

This runs before the reactor starts and before any role is forked, so it uses a blocking ZeroMQ socket and
leaves no context behind.

The file ``joining`` holds the machine's id from before the request until all results are stored. While it
exists, the join can be repeated, and a plain start is refused instead of creating a second board.
"""

import socket
from contextlib import closing
from pathlib import Path
from secrets import token_hex
from typing import Final

from bulletin.core.errors import Refusal
from bulletin.roles.machine.invitations import (
    JOIN_REPLIES,
    JOIN_REQUESTS,
    Admitted,
    JoinRequest,
    Rejected,
    Rejection,
    Secret,
    version_with_levels,
)
from bulletin.roles.machine.topology import MACHINES_MAX, Port
from bulletin.roles.machine.topology_file import save_shared_options, save_topology, write_private
from bulletin.roles.supervisor import layout
from bulletin.roles.supervisor.layout import SHARED_OPTIONS
from bulletin.runtime.errors import UsageError
from bulletin.runtime.key_options import write_key_file
from bulletin.runtime.option_types import HostPort
from bulletin.storage.disk.directory_lock import sync
from bulletin.system.paths import exists
from bulletin.transport import blocking
from bulletin.transport.curve import CurveKeys

JOINING_FILE: Final = "joining"

TIMEOUT_SECONDS: Final = 10.0

_ADVICE: Final = "For a new one, run 'add-machine' on a machine of the board"

_REJECTIONS: Final = {
    Rejection.WRONG: "the secret is wrong, or is from another machine than {inviter}. " + _ADVICE,
    Rejection.USED: "the secret has already been used. " + _ADVICE,
    Rejection.EXPIRED: "the secret has expired. " + _ADVICE,
    Rejection.VERSION: "{inviter} runs version {theirs}, but this machine has {ours}. Install the same one",
    Rejection.FULL: f"the board already has {MACHINES_MAX} machines. Retire one with 'remove-machine'",
    Rejection.SAME_ADDRESS: "this machine has the address of {inviter}. Add --advertise with its own address",
    Rejection.FAILED: "{inviter} could not store the new machine. Run 'doctor' there, and try again",
}


def is_join_unfinished(directory: Path) -> bool:
    return exists(directory / JOINING_FILE)


def join(directory: Path, inviter: HostPort, secret: Secret, host: str | None, base_port: int) -> None:
    """Join a board, and store its keys, topology and options in a locked data directory.

    :param inviter: the host and the base port of the machine that made the secret.
    :param host: this machine's address, or None for the one from which it reaches the inviting machine.
    :raises UserError: the join failed.
    """
    marker, host = directory / JOINING_FILE, host or _own_address(inviter)
    is_first_attempt = not exists(marker)
    if is_first_attempt:
        write_private(marker, token_hex(16).encode())
    request = JoinRequest(secret.token, marker.read_text(), host, base_port, version_with_levels())
    reply = exchange(inviter, secret, request)
    if not isinstance(reply, Admitted):
        if is_first_attempt:  # the board has no trace of this machine
            marker.unlink()
        elif reply.reason is Rejection.USED:  # this id may have been removed, and would be refused for ever
            write_private(marker, token_hex(16).encode())
        template = _REJECTIONS[reply.reason]
        raise UsageError(template, inviter=inviter.host, theirs=reply.version, ours=request.version)
    try:
        write_key_file(CurveKeys(secret.board_key, reply.secret_key, directory / layout.KEYS_FILE))
        inherited = {name: text for name, text in reply.options.items() if name in SHARED_OPTIONS}
        save_shared_options(directory, inherited)
        save_topology(directory, reply.topology.with_own(base_port=base_port))
        layout.save_layout(directory, (1, base_port))
        marker.unlink()
        sync(directory)
    except OSError as error:
        raise UsageError("cannot write in {data}: {why}", data=directory, why=error.strerror) from None


def _own_address(inviter: HostPort) -> str:
    """Return the address from which this machine reaches another. No packet is sent."""
    try:
        found = socket.getaddrinfo(inviter.host.strip("[]"), inviter.port, type=socket.SOCK_DGRAM)
        family, *_, address = min(found)  # IPv4 first
        with socket.socket(family, socket.SOCK_DGRAM) as probe:
            probe.connect(address)
            own = probe.getsockname()[0]
    except OSError as error:
        template = "cannot reach {host}: {why}. Check --join, and this machine's network"
        raise UsageError(template, host=inviter.host, why=error.strerror) from None
    return f"[{own}]" if family == socket.AF_INET6 else str(own)


def exchange(inviter: HostPort, secret: Secret, request: JoinRequest) -> Admitted | Rejected:
    """Send the request over a connection that only the holder of the board's secret key can accept."""
    port = inviter.port + Port.JOINING
    target = {f"tcp://{inviter.host}:{port}": CurveKeys(secret.board_key).connect_options()}
    ipv6 = ":" in inviter.host + request.host
    try:
        with closing(
            blocking.ask(target, [JOIN_REQUESTS.encode(request)], ipv6=ipv6, timeout=TIMEOUT_SECONDS)
        ) as replies:
            for reply in replies:
                return Rejected(Rejection.WRONG) if reply is None else JOIN_REPLIES.decode(reply)
    except Refusal:
        raise UsageError("{host} runs another version. Install the same one", host=inviter.host) from None
    raise UsageError(
        "{host} does not answer on port {port}. Check that the board is running there, that "
        "'add-machine' was run there, and that no firewall blocks the port. Then run this command again",
        host=inviter.host,
        port=port,
    )
