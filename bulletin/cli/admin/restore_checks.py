"""Settles which backup and which board a restore means, and checks the backup, before anything is changed."""

import shlex
from pathlib import Path

from twisted.internet.threads import deferToThread

from bulletin.cli.admin.backup import report_missing_files
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.default_board import boards_matching
from bulletin.cli.output import format_time
from bulletin.core.errors import N_
from bulletin.i18n import UserError
from bulletin.runtime.escape import escape_controls
from bulletin.storage.offline.offline_reader import find_server_directories
from bulletin.storage.offline.siblings import find_board_id
from bulletin.storage.recovery.backup_choice import Backup, compare_backups, count_posts, describe_backup
from bulletin.storage.recovery.restore import find_missing_files
from bulletin.system.paths import is_directory


async def choose_backup(admin: Admin, path: Path) -> Backup:
    """Return the backup in a file, or the one in a directory that supersedes all others.

    :raises UserError: there is no such backup. The candidates have been listed.
    """
    if not is_directory(path):
        return await deferToThread(describe_backup, path)
    comparison = await deferToThread(compare_backups, path)
    for error in comparison.unreadable.values():
        admin.show.notice(error.template, **error.values)
    if not comparison.candidates:
        raise UserError(N_("{directory} has no readable backup. Specify the backup file."), directory=path)
    if len(comparison.candidates) == 1 and not comparison.newest_may_be_unreadable:
        admin.show.say(N_("Restoring {file}."), file=comparison.candidates[0].file)
        if comparison.abandoned is not None:
            template = N_(
                "{file} is from before a restore or a rescue. To use it instead, specify that file."
            )
            admin.show.notice(template, file=comparison.abandoned.file)
        return comparison.candidates[0]
    admin.show.notice(
        N_("The newest backup may be unreadable. The best of the others:")
        if comparison.newest_may_be_unreadable
        else N_("These backups are of different boards, or have conflicting histories:")
    )
    for backup in comparison.candidates:
        admin.show.console.print_error(escape_controls(f"- {backup.file}: {_describe(admin, backup)}"))
    raise UserError(N_("Nothing was changed. Specify the file to restore."))


def _describe(admin: Admin, backup: Backup) -> str:
    language = admin.show.language
    facts = [language.count("{number} post", "{number} posts", count_posts(backup.file))]
    if backup.provenance.backed_up:
        facts.append(format_time(backup.provenance.backed_up / 1e9))
    if not backup.is_complete:
        facts.append(language.translate(N_("may be incomplete")))
    return ", ".join(facts)


def choose_board(admin: Admin, backup: Backup) -> None:
    """If ``--data`` could mean several boards, set it to the one that the backup belongs to.

    :raises UserError: the backup doesn't decide that.
    """
    options = admin.options
    if len(options.boards) > 1 and len(matching := boards_matching(options.boards, backup)) == 1:
        options.boards, options["data"] = matching, matching[0]
        admin.show.say(N_("This is a backup of the board in {directory}."), directory=matching[0])
    admin.require_unambiguous_board()


def warn_of_other_board(admin: Admin, backup: Backup, data: Path) -> None:
    if find_board_id(find_server_directories(data)) is not None and not boards_matching([data], backup):
        admin.show.notice(
            N_("This backup is of a different board than the one in {directory}."), directory=data
        )


async def check_attachments(admin: Admin, file: Path) -> None:
    """List the attachments that a backup lacks, and raise `UserError` if there are any."""
    label = N_("Checking attachments")
    missing = await admin.run_in_thread(
        lambda progress: find_missing_files(file, lambda _step, done, total: progress(label, done, total))
    )
    if missing:
        report_missing_files(admin, N_("These attachments are missing from the backup, or damaged:"), missing)
        raise UserError(
            N_(
                "Nothing was changed. Copy the backup again; an incremental one needs its folder 'files' next "
                "to it. To restore it without these attachments, use: restore --allow-missing {file}"
            ),
            file=shlex.quote(str(file)),
        )
