"""Describes the attachments that have too few copies, for ``servers`` and ``doctor``."""

from collections.abc import Iterator

from bulletin.cli.admin.cluster_view import ClusterView
from bulletin.monitoring.checks.attachments import check_attachments
from bulletin.monitoring.checks.verdicts import Finding


def copy_problems(cluster: ClusterView) -> Iterator[Finding]:
    """Yield what the leader knows about missing copies, most severe first."""
    state = cluster.local_servers[0] if cluster.local_servers else {}
    return check_attachments(state, [(each.name, each.files_missing) for each in cluster.servers])


def uses_bucket(cluster: ClusterView, server: str) -> bool:
    """Return whether a server has reported that it keeps attachments in S3."""
    return any(state["files_locations"].get(server) for state in cluster.local_servers)
