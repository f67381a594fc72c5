"""Checks that there is room on the disks, and under the board-wide limits."""

from collections.abc import Iterator
from typing import Final

from bulletin.cli.admin.attachment_copies import uses_bucket
from bulletin.cli.admin.cluster_view import ClusterView, ServerRow
from bulletin.cli.admin.diagnosis.evidence import Evidence
from bulletin.cli.admin.diagnosis.verdicts import Finding, Unchecked, Verdict
from bulletin.core.board.settings import CHANNEL_LIMIT, RULES
from bulletin.core.errors import N_
from bulletin.core.limits import MIB, UPLOAD_FREE_BYTES_MIN
from bulletin.core.server.blobs.room import SUCCESSOR_FREE_BYTES_MIN
from bulletin.storage.recovery.backup_room import ROOM_FOR_POSTS_BYTES

LIMIT_WARNING_FRACTION: Final = 0.9

CAPACITY_WARNING_FRACTION: Final = 0.7
"""The limits in `_CAPACITY` warn earlier, since one enrolment can use a quarter of them within days."""

_CAPACITY: Final = {
    **{name: f"--board-{name}" for name in ("channels", "groups", "files", "items")},
    "account_channels": "--account-channels",
    "invitation_accounts": "--invitation-accounts",
}
"""The option of ``limits`` that raises each."""

_UPGRADE_FIRST: Final = N_(
    "The board has used {used} of the {limit} that 'limits {option}' allows. Finish the upgrade, and then "
    "raise that limit."
)

FREE_INODES_MIN: Final = 2000
"""An attachment of 100 MiB takes over a thousand files."""

_LIMITS: Final = {
    "users": N_("The board has {used} of at most {limit} users. Restrict who may join, or plan a new board."),
    "channels": N_(
        "The board has {used} of at most {limit} channels. Archive old ones, or raise the limit: {command}"
    ),
    "groups": N_("The board has {used} of at most {limit} group conversations. Raise the limit: {command}"),
    "files": N_(
        "The board has had {used} of at most {limit} uploads, including deleted ones. A million take 1 GiB "
        "of each server's memory. Check systemd's MemoryMax, and raise the limit: {command}"
    ),
    "items": N_(
        "The board has {used} of at most {limit} reactions, votes, memberships and other settings. A million "
        "take 300 MiB of each server's memory. Delete old channels, or check systemd's MemoryMax and raise "
        "the limit: {command}"
    ),
    "account_channels": N_(
        "An account has created {used} of the {limit} channels that it may ever create. If it sets up your "
        "courses, raise its share: {command}"
    ),
    "invitation_accounts": N_(
        "An invitation has created {used} of the {limit} accounts that it may ever create. If more people "
        "will use it, raise its share: {command}"
    ),
    "shared_quota": N_(
        "Users without a password have used {used} of the {limit} bytes that they share for attachments. "
        "Raise that quota with 'limits --open-space', or delete attachments."
    ),
}


def check_room(evidence: Evidence) -> Iterator[Verdict]:
    for server in evidence.cluster.servers:
        if server.answers:
            yield from _check_disk(evidence.cluster, server)
    if evidence.free_inodes is not None and evidence.free_inodes < FREE_INODES_MIN:
        template = N_(
            "This machine's disk has only {number} free inodes. Delete other programs' files there."
        )
        yield Finding("inodes", "board", template, {"number": evidence.free_inodes})
    for name, (used, limit) in evidence.probe["limits"].items() if evidence.probe else ():
        if limit and name in _LIMITS:  # a quota of 0 forbids uploads on purpose
            yield from _check_limit(evidence.cluster, name, used, limit)
    if not evidence.probe:
        yield Unchecked(N_("the board-wide limits"), is_transient=False)


def _check_limit(cluster: ClusterView, name: str, used: int, limit: int) -> Iterator[Verdict]:
    values, option = {"used": used, "limit": limit}, _CAPACITY.get(name, "")
    is_held = option.startswith("--board-") and cluster.level < RULES[CHANNEL_LIMIT].first_level
    if option and not is_held and used >= CAPACITY_WARNING_FRACTION * limit:
        yield Finding("limit", name, _LIMITS[name], values, ("limits", option, str(2 * max(used, limit))))
    elif is_held and used >= LIMIT_WARNING_FRACTION * limit:
        yield Finding("limit", name, _UPGRADE_FIRST, {**values, "option": option})
    elif used >= LIMIT_WARNING_FRACTION * limit:
        yield Finding("limit", name, _LIMITS[name], values)


def is_nearly_full(server: ServerRow) -> bool:
    """Return whether a server's disk is about to refuse posts, or does so already."""
    return server.free is not None and server.free < ROOM_FOR_POSTS_BYTES


def _check_disk(cluster: ClusterView, server: ServerRow) -> Iterator[Verdict]:
    name = server.name
    if server.free is None or server.used is None:
        yield Unchecked(N_("the disk space of {server}"), name)
    elif server.free < server.used:
        template = N_(
            "The disk of {server} has {free} MiB free, but a snapshot of its data may need {used} MiB. "
            "Free some disk space."
        )
        yield Finding("disk_space", name, template, {"free": server.free // MIB, "used": server.used // MIB})
    elif server.free < UPLOAD_FREE_BYTES_MIN and server.problem is None and not uses_bucket(cluster, name):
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
    elif is_nearly_full(server) and server.problem is None:
        template = N_(
            "The disk of {server} has {free} MiB free, and will soon refuse posts. Free some disk space."
        )
        yield Finding("disk_space", name, template, {"free": server.free // MIB})
