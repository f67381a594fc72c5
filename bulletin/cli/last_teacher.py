"""Warns before a command leaves classes without a teacher. It refuses nothing: a removal may be urgent."""

from collections.abc import Awaitable, Callable, Collection, Sequence

from bulletin.cli.output import Printer, name_list
from bulletin.client.api import Board
from bulletin.core.errors import N_
from bulletin.core.operations.space_replies import Space, SpaceList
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


async def warn_before_revocation(
    show: Printer, ask: Callable[[ListSpaces], Awaitable[object]], teachers: Collection[str]
) -> None:
    """Name the classes that depend on these people being teachers.

    :param ask: sends a query with an administrator's rights.
    """
    classes: list[Space] = []
    has_more = bool(teachers)
    while has_more:
        after = classes[-1].name if classes else None
        page = await ask(
            ListSpaces(ReadLevel.LINEARIZABLE, everything=True, after=after, depending_on=tuple(teachers))
        )
        assert isinstance(page, SpaceList)
        classes += page.spaces
        has_more = page.more and bool(page.spaces)
    warn_of_no_teacher(show, [each.name for each in classes if set(each.teachers).issubset(teachers)])
    if older := [each.name for each in classes if each.approval == "creator" and each.creator in teachers]:
        warning = N_(
            "These older classes can lose their approval with their creator's role: {spaces}. "
            "If they become read-only, a teacher in each must approve it in the web UI."
        )
        show.notice(warning, spaces=name_list(older, len(older)))
