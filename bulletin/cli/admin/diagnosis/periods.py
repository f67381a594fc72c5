"""Warns when a period that was set with ``expire`` is about to start deleting posts.

No alert covers that, because the operator may well want it.
"""

from collections.abc import Iterator, Mapping
from typing import Any, Final

from bulletin.cli.output import format_time
from bulletin.core.errors import N_
from bulletin.monitoring.checks.verdicts import Finding

_TEMPLATES: Final = {
    "private": N_(
        "From {start} on, private messages older than {days} days will be permanently deleted. If you don't "
        "want that, run: {command}"
    ),
    "channels": N_(
        "From {start} on, all channels' posts older than {days} days will be permanently deleted. If you "
        "don't want that, run: {command}"
    ),
}


def check_periods(probe: Mapping[str, Any]) -> Iterator[Finding]:
    """Report the periods that a server's reply to ``POST /probe`` names as waiting."""
    for kind, period in probe.get("waiting_periods", {}).items():
        values = {"days": period["days"], "start": format_time(period["start"])}
        yield Finding(f"{kind}_expiry_ahead", "board", _TEMPLATES[kind], values, ("expire", kind, "never"))
