"""Tells the operator which prefixes in etcd and S3 a recovered board has left behind, and how to delete them."""

import shlex
from pathlib import Path
from typing import Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import request_leftovers
from bulletin.core.errors import N_
from bulletin.i18n import UserError
from bulletin.roles.machine.topology_file import write_private
from bulletin.roles.server.leftovers import PrefixState
from bulletin.roles.server.options import LOG
from bulletin.storage.blobs.s3_address import S3Address
from bulletin.storage.offline.offline_moves import find_moved_aside
from bulletin.storage.offline.offline_reader import find_server_directories, read_recovery
from bulletin.storage.prefixes import recorded_etcd_prefix

REMINDER_SECONDS: Final = 30 * 24 * 3600.0
"""A prefix whose deletion the board cannot see is named for this long after a recovery."""

DISMISSED_FILE: Final = "leftovers.dismissed"
"""Ends those reminders early. It is in the servers' directories, which the next recovery replaces."""

_UNCHECKABLE: Final = (PrefixState.UNKNOWN, PrefixState.SAME_NAME)

_TEMPLATES: Final = {
    PrefixState.UNUSED: N_(
        "Another copy of this board has data in {prefix}. To delete it, run with your credentials: {command}"
    ),
    PrefixState.UNKNOWN: N_(
        "Before its recovery, the board used {prefix}, which it cannot check now. To delete it, run on the "
        "original machine, with your credentials: {command}"
    ),
    PrefixState.SAME_NAME: N_(
        "Before its recovery, the board used {prefix}. Make sure that this is not the current etcd under "
        "another address, then delete it as the manual describes under 'After a recovery'."
    ),
    PrefixState.NESTED: N_(
        "A restore or a rescue has left data in {prefix}, but another board's keys begin with that prefix too. "
        "Delete only its key 'board' and the keys below its 'log/', with 'etcdctl del'."
    ),
    PrefixState.IN_USE: N_(
        "Another copy of this board has used {prefix} just now, or since the recovery. Once that copy is "
        "retired, delete the prefix as the manual describes under 'After a recovery'."
    ),
}
_REHEARSAL_WARNING: Final = N_(
    "If this board is a rehearsal, delete none of the following: the original needs it, even if it is down."
)
_VERSIONS_NOTE: Final = N_("A versioned bucket keeps deleted objects; see 'Versioned buckets' in the manual.")


def dismiss_leftovers(data: Path) -> None:
    """Stop this machine's reminders of the prefixes that the board cannot check."""
    for server in find_server_directories(data):
        write_private(server / DISMISSED_FILE, b"")


async def say_leftovers(admin: Admin, server: Path) -> None:
    """Name the leftovers that the server in this directory finds. They don't make a board unhealthy."""
    say = admin.show.notice if admin.show.json else admin.show.say
    try:
        recovered, recorded = read_recovery(server)
    except UserError as error:
        say(error.template, **error.values)
        return
    if not recovered:
        return
    # A backup doesn't know the boards that were restored from it earlier.
    recorded += filter(None, map(recorded_etcd_prefix, find_moved_aside(admin.options["data"])))
    age = admin.now().wall - recovered
    found = await request_leftovers(admin, server, recorded, age)
    if found is None and recorded:
        say(
            N_("Could not check {what}."),
            what=admin.show.translate(N_("the prefixes that the recovery has left in etcd and S3")),
        )
    expired = _UNCHECKABLE if age >= REMINDER_SECONDS or (server / DISMISSED_FILE).exists() else ()
    named = {url: state for url, state in (found or {}).items() if state not in expired}
    if named:
        say(_REHEARSAL_WARNING)
    for url, state in named.items():
        say(_TEMPLATES[state], prefix=url.partition("?")[0], command=_delete_command(url))
    if any(url.startswith("s3:") for url in named):
        say(_VERSIONS_NOTE)
    if any(state in _UNCHECKABLE for state in named.values()):
        template = N_("Once the old data is gone, dismiss these reminders with: {command}")
        say(template, command=admin.command("doctor", "--dismiss-leftovers"))


def _delete_command(url: str) -> str:
    if url.startswith("s3:"):
        files = S3Address.parse(url, {})
        endpoint = ("--endpoint-url", files.endpoint) if files.endpoint else ()
        region = ("--region", files.region) if files.region else ()
        return shlex.join(("aws", *endpoint, *region, "s3", "rm", "--recursive", f"{files.location}/"))
    log = LOG.parse(url)
    endpoints = ",".join(f"{'https' if log.encrypted else 'http'}://{each}" for each in log.members)
    return shlex.join(("etcdctl", "--endpoints", endpoints, "del", "--prefix", f"{log.name}/"))
