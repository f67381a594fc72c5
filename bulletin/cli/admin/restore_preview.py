"""Tells the operator which later changes a restore keeps, and how to undo them after all."""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.output import format_time, name_list
from bulletin.core.board.failures import format_position
from bulletin.core.errors import N_
from bulletin.core.operations.english import SETTINGS
from bulletin.core.repairs.merge_report import Kept, MergeReport
from bulletin.storage.offline.later_data import LaterData

_LABELS: Final = {
    Kept.ERASED: N_("Erased accounts"),
    Kept.REMOVED: N_("Removed accounts"),
    Kept.GUESTS: N_("People who became guests, or got an earlier end date"),
    Kept.POWERS: N_("Dismissed administrators and teachers"),
    Kept.ROLES: N_("Lowered or removed roles in channels and spaces"),
    Kept.MUTES: N_("Mutes"),
    Kept.BLOCKS: N_("Blocks"),
    Kept.LOGINS: N_("Ended logins"),
    Kept.LINKS: N_("Ended invitations and other links"),
    Kept.WEBHOOKS: N_("Revoked webhooks"),
    Kept.EMAIL: N_("Changed or unsubscribed e-mail addresses"),
    Kept.CLOSED_CHANNELS: N_("Channels that became private, archived or for announcements"),
    Kept.RETENTION: N_("Channels with a changed retention limit"),
    Kept.DELETED_POSTS: N_("Deleted posts"),
    Kept.EDITED_POSTS: N_("Edited posts"),
    Kept.EXPIRED_POSTS: N_("Expired posts"),
    Kept.DELETED_GROUPS: N_("Deleted group conversations"),
    Kept.CLOSED_REPORTS: N_("Closed reports"),
    Kept.CLOSED_POLLS: N_("Closed polls"),
    Kept.SETTINGS: N_("Other settings"),
}
"""The kinds that are shown with their number and some names. `_describe_tasks` lists the others in full."""


def warn_of_gaps(admin: Admin, later: LaterData | None, unreadable: Mapping[Path, str]) -> None:
    """Warn of later data that couldn't be compared with the backup, because it can't be read or applied."""
    notice = admin.show.notice
    for directory, why in unreadable.items():
        template = N_(
            "The data in {directory} cannot be read ({why}), so the backup is not compared with it."
        )
        notice(template, directory=directory, why=why)
    if later is not None and later.failing_command is not None:
        template = N_(
            "Command {position} of the log in {directory} fails, so the comparison ends before it. Repeat any "
            "removals, erasures and password changes from then on."
        )
        notice(template, position=format_position(later.failing_command), directory=later.directory)
    elif later is not None and later.has_damaged_log:
        template = N_(
            "The end of the log in {directory} is damaged, so the comparison lacks the latest changes. Repeat "
            "any removals, erasures and password changes among them."
        )
        notice(template, directory=later.directory)
    if later is not None and later.has_skipped_backup:
        template = N_(
            "The board in {directory} was restored from an older backup, and the data from before that is gone. "
            "So the roles, logins and passwords that only this backup has count as revoked. If nothing has to "
            "be kept from that board, restore with --exactly."
        )
        notice(template, directory=later.directory)


def describe_merge(
    admin: Admin, later: LaterData, report: MergeReport, file: Path, brought_back: Sequence[str]
) -> Iterator[str]:
    """Yield the lines of the preview."""
    translate = admin.show.translate
    if later.backup_time:
        yield translate(N_("The backup was made at {time}."), time=format_time(later.backup_time))
    template = N_("The backup was compared with the data in {directory}, which goes up to {time}.")
    yield translate(template, directory=later.directory, time=format_time(later.board.time))
    if later.first_attempt is not None:
        template = N_(
            "The board in {directory} was restored from an older backup, so only the restrictions that were "
            "made on it since then are added."
        )
        yield translate(template, directory=later.first_attempt)
    count = admin.show.language.count
    yield translate(
        N_("What was added since the backup is lost: {posts}, {accounts}, and all new permissions."),
        posts=count("{number} post", "{number} posts", report.lost_posts),
        accounts=count("{number} account", "{number} accounts", report.lost_accounts),
    )
    if brought_back:
        names = name_list(brought_back, len(brought_back))
        yield translate(N_("These return as the backup has them: {names}"), names=names)
    for channel, people in report.readmitted.items():
        template = N_("These people have lost their role in {channel}, and get it back: {names}")
        yield translate(template, channel=name_list([channel]), names=name_list(people, len(people)))
    if report.reopened:
        names = name_list(report.reopened, len(report.reopened))
        yield translate(N_("These channels are private now, and become public again: {names}"), names=names)
    if not report.counts:
        yield translate(N_("No later removal, deletion or other restriction needs to be kept."))
        return
    if kinds := [kind for kind in _LABELS if report.counts[kind]]:
        yield translate(N_("These later changes stay as they are now:"))
    for kind in kinds:
        names = name_list(_names(report, kind))
        yield f"- {translate(_LABELS[kind])}: {report.counts[kind]}" + (f" ({names})" if names else "")
    yield from _describe_tasks(admin, report)
    template = N_(
        "To get a person, a channel or a space back as the backup has it, restore {file} with --bring-back NAME."
    )
    yield translate(template, file=file)
    yield translate(N_("To keep none of the later changes, restore it with --exactly."))


def _describe_tasks(admin: Admin, report: MergeReport) -> Iterator[str]:
    """Yield what somebody must do once the board runs."""
    translate = admin.show.translate
    templates = {
        Kept.TRASHED: N_(
            "These channels and spaces were deleted or moved, and return into the trash. An administrator can "
            "restore them from there: {names}"
        ),
        Kept.OWNERLESS: N_(
            "These channels and spaces have no owner now. An administrator can name one: {names}"
        ),
        Kept.LOCKED: N_("These accounts are locked, because their passwords have changed: {names}"),
    }
    for kind, template in templates.items():
        if names := _names(report, kind):
            yield translate(template, names=name_list(names, len(names)))
    if report.counts[Kept.LOCKED]:
        template = N_("Once the board runs, give each of them a link from: {command}")
        yield translate(template, command=admin.command("users", "NAME", "reset"))
    if report.lost_all_administrators:
        template = N_("No administrator is left. Once the board runs, appoint one with: {command}")
        yield translate(template, command=admin.command("users", "NAME", "admin"))


def _names(report: MergeReport, kind: Kept) -> list[str]:
    names = report.names[kind]
    return sorted(SETTINGS.get(name, name) for name in names) if kind is Kept.SETTINGS else sorted(names)


def merge_fields(later: LaterData | None, report: MergeReport | None) -> dict[str, Any]:
    """Return the preview's facts as fields for ``--json``. There are none if nothing was compared."""
    if later is None or report is None:
        return {}
    return {
        "compared_with": str(later.directory),
        "compared_until": later.board.time,
        "kept": {kind.value: {"count": report.counts[kind], "names": _names(report, kind)} for kind in Kept},
        "lost_all_administrators": report.lost_all_administrators,
        "lost_posts": report.lost_posts,
        "lost_accounts": report.lost_accounts,
        "readmitted": report.readmitted,
        "reopened": report.reopened,
    }
