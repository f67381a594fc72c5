"""The commands ``purpose``, ``teachers`` and ``privacy-notice``."""

from collections.abc import Iterable
from typing import Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.parser import YES, Argument, command
from bulletin.client.paging import fetch_pages
from bulletin.core.board.settings import (
    INVITE_ONLY,
    POLICY,
    PRIVACY_URL,
    PURPOSE,
    PURPOSES_WITH_TEACHERS,
    SCHOOL,
    TEAM,
    UNIVERSITY,
)
from bulletin.core.errors import N_
from bulletin.core.operations.english import VALUES
from bulletin.core.operations.table import ReadLevel
from bulletin.core.operations.teachers import ListTeachers, TeacherOrOwner
from bulletin.runtime.option_types import choice

_PURPOSE_BY_NAME: Final = {name: stored for stored, name in VALUES[PURPOSE].items()}
_DESCRIPTIONS: Final = {
    SCHOOL: N_("school: the board is for a school with minors. Teachers have a badge."),
    UNIVERSITY: N_("university: the board is for a university. Teachers have a badge."),
    TEAM: N_("team: the board is for a team. Nobody has a teacher's badge."),
    "": N_("The board's purpose is not set. Nobody has a teacher's badge."),
}


async def _fetch_teachers_and_owners(admin: Admin) -> list[TeacherOrOwner]:
    pages = await fetch_pages(
        lambda after: admin.board.ask(ListTeachers(ReadLevel.LINEARIZABLE, after=after)),
        lambda page: page.people,
    )
    return [each for page in pages for each in page.people]


def _print_people(admin: Admin, people: Iterable[TeacherOrOwner]) -> None:
    rows = []
    for each in people:
        admin.show.record(
            user=each.name, display_name=each.display_name, teacher=each.is_teacher, spaces=each.spaces
        )
        is_teacher = admin.show.translate(N_("yes") if each.is_teacher else N_("no"))
        rows.append((each.name, each.display_name, is_teacher, ", ".join(each.spaces) or "-"))
    admin.show.table((N_("user"), N_("display name"), N_("teacher"), N_("spaces")), rows)


@command(
    "teachers",
    N_(
        "Lists the teachers, and the other owners of spaces, each with up to three of their spaces. "
        "Administrators have a teacher's permissions without the role."
    ),
)
async def teachers(admin: Admin) -> None:
    if people := await _fetch_teachers_and_owners(admin):
        _print_people(admin, people)
    else:
        admin.show.say(N_("There are no teachers."))


@command(
    "purpose",
    N_(
        "Shows or sets what the board is for: school (with minors), university or team. At a school or a "
        "university, teachers have a badge. On an invite-only team's board, a space's link creates guests."
    ),
    Argument(N_("PURPOSE"), "name", choice(*_PURPOSE_BY_NAME), optional=True),
    options=(YES,),
)
async def purpose(admin: Admin, name: str | None, *, yes: bool) -> None:
    board = await admin.board.settings(mine=True)
    current = board.get(PURPOSE) or ""
    if name is not None:
        chosen = _PURPOSE_BY_NAME[name]
        if current == TEAM != chosen and board[POLICY] == INVITE_ONLY:
            warning = N_(
                "The links of spaces, also existing ones, will create members, who read all public channels."
            )
            await admin.warn_and_confirm(warning, yes=yes)
        if chosen in PURPOSES_WITH_TEACHERS and current not in PURPOSES_WITH_TEACHERS:
            await _confirm_badges(admin, yes=yes)
        await admin.board.set(PURPOSE, chosen)
        current = chosen
    admin.show.say(_DESCRIPTIONS[current])
    admin.show.record(purpose=VALUES[PURPOSE].get(current))
    if name is not None and current in PURPOSES_WITH_TEACHERS:
        admin.show.notice(
            N_("No other setting has changed. See the proposed ones in the web UI's board settings.")
        )


async def _confirm_badges(admin: Admin, *, yes: bool) -> None:
    if holders := [each for each in await _fetch_teachers_and_owners(admin) if each.is_teacher]:
        _print_people(admin, holders)
        await admin.warn_and_confirm(N_("These people will have the teacher's badge."), yes=yes)


@command(
    "privacy-notice",
    N_(
        "Shows or sets the URL of the privacy notice, to which the login page and the menu link. - removes it."
    ),
    Argument(N_("ADDRESS"), "address", optional=True),
)
async def privacy_notice(admin: Admin, address: str | None) -> None:
    if address is not None:
        url = address.strip()
        await admin.board.set(PRIVACY_URL, None if url in {"", "-"} else url)
    current = (await admin.board.settings(mine=True)).get(PRIVACY_URL) or ""
    admin.show.say(
        N_("The privacy notice is at {address}") if current else N_("The board links to no privacy notice."),
        address=current,
    )
    admin.show.record(privacy_url=current or None)
