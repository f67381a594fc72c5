"""Explains a failing command or an unreadable row to the operator, with its remedies."""

from pathlib import Path
from typing import Final

from bulletin.core.board.failures import CommandFailed, CommandFailure, format_position
from bulletin.core.errors import N_
from bulletin.core.repairs.command_names import summarise_command
from bulletin.core.repairs.dropping import is_disposable
from bulletin.core.store.records import RowUnreadable
from bulletin.i18n import UserError

Bug = CommandFailure | RowUnreadable

_COMMAND: Final = N_(
    "Command {position} ({kind}) of the log in {place} fails because of a bug ({cause}). Install a version "
    "without the bug, which loses nothing. Or stop the board, and cut the command out with: "
    "rescue --cut {position}"
)
_DISPOSABLE_ROW: Final = N_(
    "The row {row} in {place} is intact, but this version cannot read it ({cause}). Install a version that "
    "can, which loses nothing. Or give up that value, by running 'rescue' or 'restore' with: --drop-row {row}"
)
_ESSENTIAL_ROW: Final = N_(
    "The row {row} in {place} is intact, but this version cannot read it ({cause}). It cannot be dropped, "
    "because that could open access or lose posts. Install a version that can read it, which loses nothing, "
    "or restore an older backup."
)


class StoppedByBug(UserError):
    """This version can't use intact data.

    :param place: the server's directory or the backup, or several of them.
    """

    def __init__(self, place: Path | str, bug: Bug) -> None:
        if isinstance(bug, RowUnreadable):
            template = _DISPOSABLE_ROW if is_disposable(bug.setting) else _ESSENTIAL_ROW
            super().__init__(template, place=place, row=bug.name, cause=bug.cause)
        else:
            position = format_position(bug.position)
            super().__init__(_COMMAND, place=place, position=position, kind=bug.kind, cause=bug.cause)


def bug_of(error: CommandFailed | RowUnreadable) -> Bug:
    """Describe an error without its traceback, which would keep a whole board in memory."""
    if isinstance(error, RowUnreadable):
        return RowUnreadable(error.table, error.key, error.cause)
    return CommandFailure(error.position, summarise_command(error.encoded).kind, error.cause)
