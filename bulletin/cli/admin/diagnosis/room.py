"""Checks that there is room on the disks, and under the board-wide limits."""

from collections.abc import Iterator
from typing import Final

from bulletin.cli.admin.attachment_copies import uses_bucket
from bulletin.cli.admin.cluster_view import ClusterView, ServerRow
from bulletin.cli.admin.diagnosis.evidence import Evidence
from bulletin.core.errors import N_
from bulletin.core.server.admission.disk_space import ROOM_FOR_POSTS_BYTES
from bulletin.monitoring.checks.disks import check_disk
from bulletin.monitoring.checks.limits import check_limits
from bulletin.monitoring.checks.verdicts import Finding, Unchecked, Verdict

FREE_INODES_MIN: Final = 2000
"""An attachment of 100 MiB takes over a thousand files."""


def check_room(evidence: Evidence) -> Iterator[Verdict]:
    for server in evidence.cluster.servers:
        if server.answers:
            yield from _check_disk(evidence.cluster, server)
    if evidence.free_inodes is not None and evidence.free_inodes < FREE_INODES_MIN:
        template = N_(
            "This machine's disk has only {number} free inodes. Delete other programs' files there."
        )
        yield Finding("inodes", "board", template, {"number": evidence.free_inodes})
    if evidence.probe:
        yield from check_limits(evidence.probe)
    else:
        yield Unchecked(N_("the board-wide limits"), is_transient=False)


def is_nearly_full(server: ServerRow) -> bool:
    """Return whether a server's disk is about to refuse posts, or does so already."""
    return server.free is not None and server.free < ROOM_FOR_POSTS_BYTES


def _check_disk(cluster: ClusterView, server: ServerRow) -> Iterator[Verdict]:
    name = server.name
    if server.free is None or server.used is None:
        yield Unchecked(N_("the disk space of {server}"), name)
    else:
        yield from check_disk(
            name,
            server.free,
            server.used,
            uses_bucket=uses_bucket(cluster, name),
            is_ready=server.problem is None,
        )
