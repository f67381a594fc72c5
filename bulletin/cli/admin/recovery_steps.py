"""Tells the operator how to start a rescued or restored board, in the way that this machine runs it."""

import shlex
from pathlib import Path
from typing import Final

from bulletin import invocation
from bulletin.cli.admin.command_runner import Admin
from bulletin.core.errors import N_
from bulletin.core.limits import MIB
from bulletin.core.server.cluster.placement import FAULT_TOLERANT_VOTERS
from bulletin.core.server.config import JOIN_ONLY_WORD
from bulletin.core.server.push.services import split_url
from bulletin.roles.machine.topology import server_name
from bulletin.roles.machine.topology_file import TOPOLOGY_FILE
from bulletin.roles.supervisor.layout import LAYOUT_FILE
from bulletin.storage.blobs.s3_address import S3Address
from bulletin.storage.data_pool import DEFAULT_POOL, DIRECTORY_PREFIX
from bulletin.storage.recovery.backup_room import space_lacking_for_copies
from bulletin.storage.recovery.replacement import REFERENCE_DIRECTORY

SYSTEMD_BOARD_DIRECTORY: Final = Path("/var/lib/bulletin/board")

_COMPOSE_START: Final = ("docker", "compose", "up", "-d", "--wait")
_SYSTEMD_START: Final = ("sudo", "systemctl", "start", "bulletin.target")

_NEW_ETCD_NAME: Final = N_(
    "The old board used etcd. Unless you move to the built-in log, start all servers with an unused NAME in "
    "BULLETIN_LOG, or in this option: --log etcd://HOST/NAME"
)


def print_next_steps(
    admin: Admin, server: Path, name: str, files: S3Address | None, *, uses_etcd: bool
) -> None:
    """Print what is left to do, given the directory and the name of the new board's only server."""
    show, data = admin.show, admin.options["data"]
    if (server.parent / LAYOUT_FILE).exists() or server == data / server_name(1):
        _print_board_steps(admin, server.parent, files)
    elif data.name == DEFAULT_POOL:
        show.say(N_("Start all roles again, with the same commands as before."))
    else:
        if not (data / REFERENCE_DIRECTORY).exists():
            show.say(
                N_(
                    "Restart the reference service (bulletin-reference) with an empty directory as its "
                    "--data. Otherwise it still remembers the old board, and rejects the new one."
                )
            )
        if server.name.startswith(DIRECTORY_PREFIX):
            show.say(N_("Start all services. With Docker Compose:"))
            show.line("  " + shlex.join(_COMPOSE_START))
        else:
            _print_server_steps(admin, server, name)
    show.say(
        _NEW_ETCD_NAME
        if uses_etcd
        else N_("With the built-in log, the servers become voters once three run.")
    )
    if lacking := space_lacking_for_copies(server, FAULT_TOLERANT_VOTERS - 1):
        template = N_(
            "This disk has too little room for three servers. If they are all to run here, free {size} MiB "
            "first, for example by moving old data to another disk."
        )
        show.notice(template, size=lacking // MIB + 1)


def warn_of_old_address(admin: Admin, page_url: str) -> None:
    """Say where the board's links point, unless they never worked from another machine."""
    parts = split_url(page_url)
    if not page_url or (parts is not None and parts[0].is_loopback):
        return
    template = N_(
        "Invitations and other links still point to {address}. If the new board has another address, "
        "hand out new links. If those still have the old one, set --address or BULLETIN_ADDRESS."
    )
    admin.show.say(template, address=page_url)


def _print_board_steps(admin: Admin, data: Path, files: S3Address | None) -> None:
    show = admin.show
    if data == SYSTEMD_BOARD_DIRECTORY:
        show.say(N_("Start the board:"))
        show.line("  " + shlex.join(_SYSTEMD_START))
    else:
        options = () if files is None else ("--files", shlex.quote(str(files)))
        show.say(N_("Start it, with the options that the old board had. For a rehearsal, add --no-push:"))
        show.line("  " + invocation.command(invocation.BOARD, *options, data=data))
    was_alone = (data / LAYOUT_FILE).exists() and not (data / TOPOLOGY_FILE).exists()
    if not was_alone:
        show.say(
            N_(
                "For several machines, start it with --open instead. On each other machine, stop the old "
                "board and move its directory away. Then join that machine with:"
            )
        )
        show.line("  " + admin.command("add-machine"))
        show.say(
            N_(
                "A load balancer that checks /api/health?min_machines=2 skips this machine until a second "
                "one has joined. Until then, list only this machine there, with min_machines=1."
            )
        )


def _print_server_steps(admin: Admin, server: Path, name: str) -> None:
    show = admin.show
    show.say(
        N_(
            "Stop all services of the old board, including its brokers, and move the other servers' data away."
        )
    )
    show.say(
        N_(
            "Give every server --expect {expect} (with systemd, BULLETIN_EXPECT={expect} in server.env), so that "
            "empty servers wait for {name} instead of creating an empty board. Then start all services, in any "
            "order, and check the board with:"
        ),
        expect=JOIN_ONLY_WORD,
        name=name,
    )
    show.line("  " + invocation.command(invocation.ADMIN, "doctor", data=server))
