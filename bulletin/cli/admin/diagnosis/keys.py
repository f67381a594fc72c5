"""Checks that only the board's own roles can join it."""

from collections.abc import Iterator

from bulletin.cli.admin.cluster_view import ClusterView
from bulletin.core.errors import N_
from bulletin.monitoring.checks.verdicts import Finding


def check_keys(cluster: ClusterView) -> Iterator[Finding]:
    if any(state["keys"] is None for state in cluster.local_servers):
        template = N_(
            "The board has no keys, so any user of this machine, and anybody else who reaches its internal "
            "ports, can join it and read everything. Once no upgrade is in progress, give it keys, as the "
            "manual describes under 'Encryption'."
        )
        yield Finding("no_keys", "board", template)
