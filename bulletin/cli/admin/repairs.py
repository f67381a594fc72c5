"""The options with which ``rescue`` and ``restore`` get past a bug, and their reports of what is lost."""

from collections.abc import Sequence
from typing import Final

import attrs
from twisted.internet.threads import deferToThread

from bulletin.cli.admin.command_runner import Admin
from bulletin.core.board.failures import CommandFailure, format_position, parse_position
from bulletin.core.errors import N_
from bulletin.core.repairs.command_names import summarise_command
from bulletin.core.repairs.dropping import Cut
from bulletin.i18n import UserError
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import Option, OptionType
from bulletin.storage.offline.bug_errors import StoppedByBug
from bulletin.storage.offline.repairs import Repairs, dropped_commands
from bulletin.storage.recovery.rescue import (
    SurvivingData,
    find_missing_servers,
    may_have_acknowledged,
    plan_cut,
)


def _parse_position(text: str) -> int:
    if (position := parse_position(text)) is None:
        raise UsageError(N_("give the position as 'doctor' prints it, such as 57.1"))
    return position


CUT: Final = Option(
    "cut",
    OptionType(_parse_position),
    N_("the position of a command that fails: cut it out of the log"),
)
DROP_ROW: Final = Option(
    "drop-row",
    OptionType(lambda text: tuple(name.strip() for name in text.split("\0")), repeatable=True),
    N_("drop this unreadable row, or all unreadable rows of this setting; may be repeated"),
)


async def plan_repairs(
    admin: Admin, disks: Sequence[SurvivingData], best: SurvivingData, repairs: Repairs
) -> Repairs:
    """Print what a rescue from the best data must cut, and return the repairs with exactly that cut.

    :raises UserError: the repairs don't match the bug that this data has.
    """
    if isinstance(best.bug, CommandFailure):
        cut = await deferToThread(plan_cut, disks, best, best.bug.position, repairs)
        _print_cut(admin, disks, best, cut)
        if repairs.cut is not None and repairs.cut.start == cut.start:
            return attrs.evolve(repairs, cut=cut)
    if best.bug is not None:
        admin.show.notice(N_("Nothing was changed."))
        raise StoppedByBug(best.directory, best.bug)
    if repairs.cut is not None:
        template = N_(
            "No command fails with the data in {directory}, so nothing was changed. If the board doesn't "
            "start, run 'rescue' without --cut, which keeps every command."
        )
        raise UserError(template, directory=best.directory)
    return repairs


def _print_cut(admin: Admin, disks: Sequence[SurvivingData], best: SurvivingData, cut: Cut) -> None:
    rows = [
        (format_position(at), *summarise_command(encoded))
        for at, encoded in dropped_commands(best.entries, cut)
    ]
    admin.print_item(N_("A cut at {position} drops these commands:"), position=format_position(cut.start))
    admin.show.table((N_("position"), N_("command"), N_("user"), N_("target")), rows)
    doubtful = may_have_acknowledged(disks, best, cut.start)
    fields = "position", "kind", "user", "target"
    admin.show.record(
        cut=[dict(zip(fields, row, strict=True)) for row in rows], may_be_acknowledged=bool(doubtful)
    )
    if not doubtful:
        admin.print_item(
            N_("Every server failed when it first applied this command, so no acknowledged post is lost.")
        )
        return
    template = N_(
        "Warning: acknowledged posts may be cut, because these servers may have applied the command before: "
        "{servers}. Only the listed commands are lost. Deletions, removals and other restrictions are kept."
    )
    admin.show.notice(template, servers=", ".join(doubtful))


def warn_of_missing_data(admin: Admin, disks: Sequence[SurvivingData], best: SurvivingData) -> None:
    if not best.membership.voters:
        template = N_(
            "A rescue doesn't read etcd, so it keeps and lists only what these servers have stored. If all "
            "servers were killed or lost power, that may lack their last seconds."
        )
        admin.print_item(template)
    if missing := sorted(find_missing_servers(disks, best)):
        template = N_(
            "The data of these servers is missing, and may have later posts: {servers}. If you can, copy "
            "their directories here, and add them to this command."
        )
        admin.show.notice(template, servers=", ".join(missing))


def report_dropped_rows(admin: Admin, rows: Sequence[str], repairs: Repairs) -> None:
    for row in rows:
        admin.print_item(N_("Dropped the unreadable row {row}"), row=row)
    if repairs.drop_rows and not rows:
        admin.print_item(N_("Every row is readable, so none was dropped."))


def report_cut(admin: Admin, rescued: SurvivingData) -> None:
    if not isinstance(failure := rescued.bug, CommandFailure):
        return
    template = N_(
        "The log was cut at {position}. The bug is still there, so a similar command would stop the board "
        "again. To refuse all commands of that kind, start every server with: --refuse-commands {kind}"
    )
    admin.print_item(template, position=format_position(failure.position), kind=failure.kind)
