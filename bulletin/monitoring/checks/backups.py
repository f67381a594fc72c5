"""Checks the record that ``backup`` leaves in each server's directory."""

import json
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Final

import attrs

from bulletin.core.errors import N_
from bulletin.monitoring.checks.verdicts import Finding

STATUS_FILE: Final = "backup.json"

GRACE_SECONDS: Final = 3 * 3600
"""A scheduled backup may be this late, since it takes a while, and daylight saving time lengthens a day."""


@attrs.frozen
class BackupStatus:
    """The backups of one machine. Times are in seconds since the epoch.

    :param revision: counts the changes, to tell which server directory has the newest record.
    :param succeeded: when the last complete backup was finished, scheduled or not.
    :param file: where that backup was saved.
    :param due: when the next scheduled backup should start, or None if there is no schedule.
    :param failed: when a scheduled backup failed or any lacked attachments, unless one has succeeded since.
    """

    revision: int = attrs.field(default=0, converter=int)
    succeeded: float | None = attrs.field(default=None, converter=attrs.converters.optional(float))
    file: str = attrs.field(default="", converter=str)
    due: float | None = attrs.field(default=None, converter=attrs.converters.optional(float))
    failed: float | None = attrs.field(default=None, converter=attrs.converters.optional(float))


def read_record(server: Path) -> BackupStatus:
    """Return the record in a server's directory, or an empty one."""
    try:
        return BackupStatus(**json.loads((server / STATUS_FILE).read_bytes()))
    except OSError, ValueError, TypeError:  # the next backup replaces a missing or damaged record
        return BackupStatus()


def check_backups(
    status: BackupStatus, now: float, format_time: Callable[[float], str] = str
) -> Iterator[Finding]:
    if status.due is not None and now > status.due + GRACE_SECONDS:
        template = N_(
            "A scheduled backup is overdue since {time}. Read the log of the backup service, and check that its "
            "timer runs. If you switched it off on purpose, run: {command}"
        )
        values = {"time": format_time(status.due)}
        yield Finding("backup_overdue", "board", template, values, ("backup", "--unschedule"))
    elif status.failed is not None:
        template = N_(
            "The backup on {time} failed or was incomplete. Its output, or the log of the backup service, "
            "says why. Fix that, and make another backup."
        )
        yield Finding("backup_failed", "board", template, {"time": format_time(status.failed)})
