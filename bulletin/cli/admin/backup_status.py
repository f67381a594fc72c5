"""Records for ``doctor`` when the last backup succeeded, and when the next scheduled one is due.

Every server directory of the machine has a copy of the record, so that it outlasts the replacement of a server,
and is found with any ``--data``. A restored board starts without one.
"""

import json
from pathlib import Path
from typing import Any, Final

import attrs

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.output import format_time
from bulletin.core.errors import N_
from bulletin.core.store.records import RowUnreadable
from bulletin.i18n import UserError
from bulletin.monitoring.checks.backups import STATUS_FILE, BackupStatus, read_record
from bulletin.roles.machine.topology_file import write_private
from bulletin.storage.disk.failure_records import ROW_FILE, FailureRecords, encode_row_record
from bulletin.storage.offline.bug_errors import Bug
from bulletin.storage.offline.offline_errors import report_io_errors
from bulletin.storage.offline.offline_reader import find_server_directories

INTERVAL_SECONDS: Final = 24 * 3600


def read_status(data: Path) -> BackupStatus:
    """Return the newest record of the servers in a directory, or an empty one."""
    records = map(read_record, find_server_directories(data))
    return max(records, key=lambda status: status.revision, default=BackupStatus())


def update_status(admin: Admin, **changes: Any) -> bool:
    """Change fields of the record, and return whether it was saved. A failure is reported to the user."""
    data = admin.options["data"]
    before = read_status(data)
    after = attrs.evolve(before, revision=before.revision + 1, **changes)
    text = json.dumps(attrs.asdict(after))
    is_saved = True
    for server in find_server_directories(data):
        try:
            write_private(server / STATUS_FILE, text.encode())
        except UserError as error:  # one bad disk must not keep the record from the others
            _say_not_recorded(admin, error)
            is_saved = False
    return is_saved


def record_bug(admin: Admin, server: Path, bug: Bug | None) -> None:
    """Record the bug that a server's backup has found. None clears the unreadable row of an earlier run."""
    try:
        if isinstance(bug, RowUnreadable):
            write_private(server / ROW_FILE, encode_row_record(bug))
        if bug is not None:
            update_status(admin, failed=admin.now().wall)
            return
        # An earlier run may have chosen another server. One that fails to start records its row again.
        for each in find_server_directories(admin.options["data"]):
            with report_io_errors(each):
                FailureRecords(each).clear_row()
    except UserError as error:
        _say_not_recorded(admin, error)


def _say_not_recorded(admin: Admin, error: UserError) -> None:
    why = admin.show.language.translate_error(error)
    admin.show.notice(N_("This run was not recorded for 'doctor': {why}"), why=why)


def say_last_backup(admin: Admin, status: BackupStatus) -> None:
    if status.succeeded is not None:
        template = N_("The last backup succeeded on {time}: {file}")
        admin.show.say(template, time=format_time(status.succeeded), file=status.file)
    elif status.due is not None:
        admin.show.say(N_("Backups are scheduled, but there is none yet."))
    else:
        admin.show.say(N_("No backup or backup schedule is recorded on this machine."))
