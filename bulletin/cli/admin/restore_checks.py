"""Settles which backup and which board a restore means, and checks the backup, before anything is changed."""

from pathlib import Path

from twisted.internet.threads import deferToThread

from bulletin.cli.admin.backup import report_missing_files
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.default_board import boards_matching
from bulletin.cli.output import format_time
from bulletin.core.errors import N_
from bulletin.i18n import UserError
from bulletin.runtime.escape import escape_controls
from bulletin.storage.recovery.backup_choice import Backup, count_posts, describe_backup, survey_backups
from bulletin.storage.recovery.restore import find_missing_files
from bulletin.system.paths import is_directory


async def choose_backup(admin: Admin, path: Path) -> Backup:
    """Return the backup in a file, or the one in a directory that supersedes all others.

    :raises UserError: there is no such backup. The candidates have been listed.
    """
    if not is_directory(path):
        return await deferToThread(describe_backup, path)
    survey = await deferToThread(survey_backups, path)
    for error in survey.unreadable.values():
        admin.show.notice(error.template, **error.values)
    if not survey.candidates:
        raise UserError(N_("{directory} has no readable backup. Specify the backup file."), directory=path)
    if len(survey.candidates) == 1 and not survey.is_in_doubt:
        admin.show.say(N_("Restoring {file}."), file=survey.candidates[0].file)
        return survey.candidates[0]
    admin.show.notice(
        N_("The newest backup may be unreadable. The best of the others:")
        if survey.is_in_doubt
        else N_("These backups are of different boards, or have conflicting histories:")
    )
    for backup in survey.candidates:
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
                "to it. To restore it without these attachments, add --allow-missing."
            )
        )
