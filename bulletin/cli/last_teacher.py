"""Warns before a command leaves classes without a teacher. It refuses nothing: a removal may be urgent."""

from collections.abc import Collection, Sequence
from functools import partial

from bulletin.cli.output import Printer, name_list
from bulletin.client.api import Board
from bulletin.client.paging import fetch_pages
from bulletin.core.errors import N_
from bulletin.core.operations.spaces import ListSpaces
from bulletin.core.operations.table import ReadLevel


def warn_of_no_teacher(show: Printer, spaces: Sequence[str]) -> None:
    if spaces:
        warning = N_(
            "These classes will have no teacher: {spaces}. If private messages are restricted, that makes "
            "them read-only. Assign a teacher with 'space owner', or under Administration in the web UI."
        )
        show.notice(warning, spaces=name_list(spaces, len(spaces)))


async def warn_before_leaving_staff(show: Printer, board: Board, space: str, users: Collection[str]) -> None:
    """Warn if these people are all the teachers on the staff of a class."""
    if not users:
        return
    query = ListSpaces(ReadLevel.LINEARIZABLE, board.user, (board.spelled(space),), depending_on=tuple(users))
    warn_of_no_teacher(show, [each.name for each in (await board.ask(query)).spaces])


async def warn_before_revocation(show: Printer, board: Board, teachers: Collection[str]) -> None:
    """Name the classes that depend on these people being teachers. ``board`` needs an administrator's rights."""
    if not teachers:
        return
    query = partial(ListSpaces, ReadLevel.LINEARIZABLE, everything=True, depending_on=tuple(teachers))
    pages = await fetch_pages(lambda after: board.ask(query(after=after)), lambda page: page.spaces)
    classes = [each for page in pages for each in page.spaces]
    warn_of_no_teacher(show, [each.name for each in classes if set(each.teachers).issubset(teachers)])
    if older := [each.name for each in classes if each.approval == "creator" and each.creator in teachers]:
        warning = N_(
            "These older classes can lose their approval with their creator's role: {spaces}. "
            "If they become read-only, a teacher in each must approve it in the web UI."
        )
        show.notice(warning, spaces=name_list(older, len(older)))
