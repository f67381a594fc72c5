"""Checks that no board-wide limit is near."""

from collections.abc import Iterator, Mapping
from typing import Any, Final

from bulletin.core.errors import N_
from bulletin.monitoring.checks.verdicts import Finding

LIMIT_WARNING_FRACTION: Final = 0.9

CAPACITY_WARNING_FRACTION: Final = 0.7
"""The limits in `_CAPACITY` warn earlier, since one enrolment can use a quarter of them within days."""

_CAPACITY: Final = {
    **{name: f"--board-{name}" for name in ("channels", "groups", "files", "items")},
    "account_channels": "--account-channels",
    "invitation_accounts": "--invitation-accounts",
}
"""The option of ``limits`` that raises each."""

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
        "take 100 MiB of each server's memory. Delete old channels, or check systemd's MemoryMax and raise "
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
    "reports": N_(
        "Open reports to the administrators take {used} of at most {limit} bytes. Ask the administrators to "
        "close some, or new reports will be refused."
    ),
    "kept_reports": N_(
        "Kept reports take {used} of at most {limit} bytes. Ask the administrators to discard some, or "
        "the reports of deleted posts will stay open."
    ),
    "shared_quota": N_(
        "Users without a password have used {used} of the {limit} bytes that they share for attachments. "
        "Raise that quota with 'limits --open-space', or delete attachments."
    ),
}


def check_limits(probe: Mapping[str, Any]) -> Iterator[Finding]:
    """Judge a server's reply to ``POST /probe``."""
    for name, (used, limit) in probe.get("limits", {}).items():
        if limit and name in _LIMITS:  # a quota of 0 forbids uploads on purpose
            yield from _check_limit(name, used, limit)


def _check_limit(name: str, used: int, limit: int) -> Iterator[Finding]:
    values, option = {"used": used, "limit": limit}, _CAPACITY.get(name, "")
    if option and used >= CAPACITY_WARNING_FRACTION * limit:
        yield Finding("limit", name, _LIMITS[name], values, ("limits", option, str(2 * max(used, limit))))
    elif used >= LIMIT_WARNING_FRACTION * limit:
        yield Finding("limit", name, _LIMITS[name], values)
