"""Checks that a server's disk has room for snapshots, uploads and posts."""

from collections.abc import Iterator

from bulletin.core.errors import N_
from bulletin.core.limits import MIB, SUCCESSOR_FREE_BYTES_MIN, UPLOAD_FREE_BYTES_MIN
from bulletin.core.server.admission.disk_space import ROOM_FOR_POSTS_BYTES
from bulletin.monitoring.checks.verdicts import Finding


def check_disk(
    name: str, free: int, used: int, *, uses_bucket: bool, is_ready: bool = True
) -> Iterator[Finding]:
    """Judge the free bytes on a server's disk, given the size of its data.

    :param is_ready: false leaves out what the server's own reason for not being ready would repeat.
    """
    if free < used:
        template = N_(
            "The disk of {server} has {free} MiB free, but a snapshot of its data may need {used} MiB. "
            "Free some disk space."
        )
        yield Finding("disk_space", name, template, {"free": free // MIB, "used": used // MIB})
    elif free < UPLOAD_FREE_BYTES_MIN and is_ready and not uses_bucket:
        template = N_(
            "The disk of {server} has {free} MiB free, too little to accept uploads as the leader. They "
            "are refused unless another server has room and can take over. Free disk space until {needed} MiB are available."
        )
        yield Finding(
            "disk_space",
            name,
            template,
            {"free": free // MIB, "needed": SUCCESSOR_FREE_BYTES_MIN // MIB},
        )
    elif free < ROOM_FOR_POSTS_BYTES and is_ready:
        template = N_(
            "The disk of {server} has {free} MiB free, and will soon refuse posts. Free some disk space."
        )
        yield Finding("disk_space", name, template, {"free": free // MIB})
