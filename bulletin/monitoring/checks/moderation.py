"""Checks that reported posts get reviewed. It names no person, since the operator may be the accused."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from bulletin.core.board.access.reviewers import OVERDUE_DAYS
from bulletin.core.errors import N_
from bulletin.monitoring.checks.verdicts import Finding


def check_reports(
    probe: Mapping[str, Any], format_names: Callable[[Sequence[str]], str] = ", ".join
) -> Iterator[Finding]:
    """Judge a server's reply to ``POST /probe``."""
    reports = probe.get("reports", {})
    overdue = dict(reports.get("overdue", {}))
    if number := reports.get("unreviewable"):
        template = N_("Reports that nobody can review: {number}. Appoint another administrator: {command}")
        yield Finding(
            "reports_unreviewable", "board", template, {"number": number}, ("users", "NAME", "admin")
        )
    if number := overdue.pop("", 0):
        template = N_(
            "Reports that have waited over {days} days for the administrators: {number}. Ask all of them to "
            "review their reports."
        )
        yield Finding("reports_overdue", "administrators", template, {"number": number, "days": OVERDUE_DAYS})
    if overdue:
        template = N_(
            "Reports that have waited over {days} days for moderators: {number}. Remind the moderators, or "
            "appoint another one, in: {channels}"
        )
        values = {
            "number": sum(overdue.values()),
            "days": OVERDUE_DAYS,
            "channels": format_names(sorted(overdue)),
        }
        yield Finding("reports_overdue", "moderators", template, values)
