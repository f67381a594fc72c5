"""Tells the operator which prefixes in etcd and S3 a recovered board has left behind, and how to delete them."""

import shlex
from pathlib import Path
from typing import Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import request_leftovers
from bulletin.core.errors import N_
from bulletin.i18n import UserError
from bulletin.roles.server.leftovers import PrefixState
from bulletin.roles.server.options import LOG
from bulletin.storage.blobs.s3_address import S3Address
from bulletin.storage.offline.offline_moves import find_moved_aside
from bulletin.storage.offline.offline_reader import read_recovery
from bulletin.storage.prefixes import recorded_etcd_prefix

REMINDER_SECONDS: Final = 30 * 24 * 3600.0
"""A prefix whose deletion the board cannot see is named for this long after a recovery."""

_TEMPLATES: Final = {
    PrefixState.UNUSED: N_(
        "A restore or a rescue has left data in {prefix}. Unless you want to start that copy of the board "
        "again, delete it, with your credentials: {command}"
    ),
    PrefixState.UNKNOWN: N_(
        "Before its recovery, the board used {prefix}, which it cannot check now. If this is a rehearsal, "
        "the original still needs it. Otherwise delete it, with your credentials: {command}"
    ),
    PrefixState.NESTED: N_(
        "A restore or a rescue has left data in {prefix}, but another board's keys begin with that prefix too. "
        "Delete only its key 'board' and the keys below its 'log/', with 'etcdctl del'."
    ),
    PrefixState.IN_USE: N_(
        "Another copy of this board has just used {prefix}. If that copy has stopped, run 'doctor' again in "
        "three minutes to see how to delete it."
    ),
}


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
    found = await request_leftovers(admin, server, recorded)
    if found is None and recorded:
        say(
            N_("Could not check {what}."),
            what=admin.show.translate(N_("the prefixes that the recovery has left in etcd and S3")),
        )
    for url, state in (found or {}).items():
        if state != PrefixState.UNKNOWN or admin.now().wall - recovered < REMINDER_SECONDS:
            say(_TEMPLATES[state], prefix=url.partition("?")[0], command=_delete_command(url))


def _delete_command(url: str) -> str:
    if url.startswith("s3:"):
        files = S3Address.parse(url, {})
        endpoint = ("--endpoint-url", files.endpoint) if files.endpoint else ()
        region = ("--region", files.region) if files.region else ()
        return shlex.join(("aws", *endpoint, *region, "s3", "rm", "--recursive", f"{files.location}/"))
    log = LOG.parse(url)
    endpoints = ",".join(f"{'https' if log.encrypted else 'http'}://{each}" for each in log.members)
    return shlex.join(("etcdctl", "--endpoints", endpoints, "del", "--prefix", f"{log.name}/"))
