"""Finds the columns of an enrolment file: the board's own, or those of Canvas, OneRoster, Moodle or Blackboard."""

import re
from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from bulletin.core.board.text.class_lists.status import STATUS_WORDS, Vocabulary, find_status_columns
from bulletin.core.board.text.class_lists.table import keyword
from bulletin.core.errors import N_
from bulletin.runtime.errors import UsageError

_ID_HEADINGS: Final = "userid", "usersourcedid", "externalpersonkey"
"""Some schools have login names or student numbers in these columns, and others internal ids."""
_HEADINGS: Final = {
    "space": ("space|espaco", "courseid", "classsourcedid", "externalcoursekey", "course{}", "sectionid"),
    "user": ("user|username|usuario", "login|loginid", *_ID_HEADINGS),
    "role": ("role|papel", "role{}", "courserole"),
    "role_id": ("roleid",),
    "type": ("type{}",),
    "end": ("enddate",),
}
"""The keywords of each column, in order of precedence. Moodle numbers a row's courses, in place of ``{}``."""
_NUMBERED_COURSE: Final = re.compile(r"course(\d\d?)")


class EnrolmentColumns(NamedTuple):
    """The positions of one enrolment's cells.

    :param positions: by the keys of `_HEADINGS`. Only ``space`` and ``user`` are always there.
    :param id_heading: the heading of the user's column if that may hold internal ids, or else empty.
    :param is_numbered: whether this is one of Moodle's courses, which a row may leave empty.
    """

    positions: Mapping[str, int]
    statuses: Mapping[int, Vocabulary]
    id_heading: str
    is_numbered: bool

    def cell(self, cells: Sequence[str], kind: str) -> str:
        index = self.positions.get(kind, len(cells))
        return cells[index] if index < len(cells) else ""


def parse_columns_option(text: str) -> dict[str, str]:
    """Parse ``--columns`` into the keyword of each named column's heading."""
    pairs = (each.partition("=") for each in text.split(","))
    named = {kind.strip().lower(): keyword(heading) for kind, _, heading in pairs}
    if not (all(named.values()) and named.keys() <= {"space", "user", "role", "status"}):
        raise UsageError(N_("name the headings of space, user, role or status, as in space=Class,user=Login"))
    return named


def find_enrolment_columns(header: Sequence[str], named: Mapping[str, str]) -> list[EnrolmentColumns]:
    """Return the columns of each enrolment that a row can hold, or none if this is no header."""
    titles = list(map(keyword, header))
    if any(titles.count(title) != 1 for title in named.values()):
        return []
    named_course = _NUMBERED_COURSE.fullmatch(named.get("space", ""))
    if single := _columns_of_course(header, named, named_course[1] if named_course else ""):
        return [single]
    numbers = [match[1] for title in titles if (match := _NUMBERED_COURSE.fullmatch(title))]
    return list(filter(None, (_columns_of_course(header, named, number) for number in numbers)))


def _columns_of_course(
    header: Sequence[str], named: Mapping[str, str], number: str
) -> EnrolmentColumns | None:
    titles = list(map(keyword, header))
    positions = {kind: titles.index(title) for kind, title in named.items()}
    for kind in _HEADINGS.keys() - named.keys() - (set() if number else {"type"}):
        candidates = (
            [index for index, title in enumerate(titles) if re.fullmatch(heading.format(number), title)]
            for heading in _HEADINGS[kind]
        )
        if found := next(filter(None, candidates), None):
            if len(found) > 1:
                return None
            positions[kind] = found[0]
    # An overlooked role column would enrol parents and guests, so it is optional only where that is usual.
    is_role_optional = number or {"space", "user"} <= named.keys()
    if not ({"space", "user"} <= positions.keys() and ("role" in positions or is_role_optional)):
        return None
    statuses = {
        index: vocabulary
        for index, vocabulary in find_status_columns(header).items()
        if re.sub(r"\D", "", titles[index]) in ("", number)
    }
    if (status := positions.pop("status", None)) is not None:
        # The named column replaces others of status words, but no flag such as Blackboard's AVAILABLE_IND.
        flags = {index: words for index, words in statuses.items() if words is not STATUS_WORDS}
        statuses = {status: STATUS_WORDS} | flags
    may_be_id = "user" not in named and titles[positions["user"]] in _ID_HEADINGS
    return EnrolmentColumns(
        positions, statuses, header[positions["user"]].strip() if may_be_id else "", bool(number)
    )
