"""Checks that erasures were finished. No alert covers that, because a running one is unfinished too."""

from collections.abc import Iterator, Mapping
from typing import Any

from bulletin.core.errors import N_
from bulletin.monitoring.checks.verdicts import Finding


def check_erasures(probe: Mapping[str, Any]) -> Iterator[Finding]:
    """Report the erasures that a server's reply to ``POST /probe`` names as unfinished."""
    if users := probe.get("unfinished_erasures"):
        template = N_(
            "Unfinished erasures: {number}. Unless that command still runs, repeat it, or run: {command}"
        )
        yield Finding(
            "erasure_unfinished", "board", template, {"number": len(users)}, ("users", users[0], "erase")
        )
