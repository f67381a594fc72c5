"""Checks that a board which other machines can reach has an access policy and keys."""

from collections.abc import Iterator
from typing import Final

from bulletin.cli.admin.cluster_view import ClusterView
from bulletin.core.errors import N_
from bulletin.monitoring.checks.verdicts import Finding

NO_POLICY: Final = N_(
    "Other machines can reach this board, and nobody has chosen its access policy. It is open to everybody "
    "now, and closes when the upgrade is finished. Choose open, accounts or invite with: {command} POLICY"
)


def lacks_policy(cluster: ClusterView) -> bool:
    """Return whether the board is open only because its upgrade is unfinished."""
    return any(state.get("lacks_policy") for state in cluster.local_servers)


def check_exposure(cluster: ClusterView) -> Iterator[Finding]:
    if lacks_policy(cluster):
        yield Finding("no_policy", "board", NO_POLICY, command=("policy",))
    if any(state.get("lacks_keys") for state in cluster.local_servers):
        template = N_(
            "The board has no keys, so any machine that reaches its internal ports can join it and read "
            "everything. Once no upgrade is in progress, give it keys, as the manual describes under "
            "'Encryption'."
        )
        yield Finding("no_keys", "board", template)
