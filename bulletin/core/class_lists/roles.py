"""Reads the roles that schools' systems give people."""

import re
from collections.abc import Callable, Sequence
from typing import Final

from bulletin.core.class_lists.headings import Column, Header
from bulletin.core.class_lists.languages import any_language
from bulletin.core.class_lists.rows import Row, keyword

OUTSIDER: Final = "none"
"""Stands for the roles of people who are not in the class."""

ROLE_COLUMNS: Final = Column.ROLE, Column.ROLE_TYPE, Column.ROLE_ID
ROLE_OF_MOODLE_TYPE: Final = {"1": "student", "2": "editingteacher", "3": "noneditingteacher"}

_CODE: Final = re.compile(r"\d+|\w")
_JOB_TITLE: Final = re.compile(any_language(lambda each: each.roles.job_title))
_WORDS: Final = {
    "owner": any_language(lambda each: each.roles.owner),
    "moderator": any_language(lambda each: each.roles.moderator),
    "member": any_language(lambda each: each.roles.member),
    OUTSIDER: any_language(lambda each: each.roles.outsider) + f"|{_JOB_TITLE.pattern}",
}
_ANY_ROLE: Final = re.compile("|".join(f"(?P<{role}>{words})" for role, words in _WORDS.items()))
_OF_ANY_GROUP: Final = re.compile(
    any_language(lambda each: each.roles.of_any_group) + f"|{_JOB_TITLE.pattern}"
)
"""The known roles that teams have too. Any other shows that a table is a school's."""


def role_of(word: str) -> str | None:
    """Return what a keyword means: owner, moderator, member or `OUTSIDER`. None means an unknown word."""
    match = _ANY_ROLE.fullmatch(word.removesuffix("enrollment"))  # Canvas also writes StudentEnrollment.
    return match.lastgroup if match else None


def school_role_of(word: str) -> str | None:
    """Like `role_of`, but only for the words that no team would use, such as "student" for a member."""
    return None if _OF_ANY_GROUP.fullmatch(word) else role_of(word)


def read_roles(
    header: Header, rows: Sequence[Row], check_deadline: Callable[[], None], *, is_team: bool
) -> tuple[list[str], set[str]]:
    """Return the deciding role of each row of a class list, and the roles that add nobody.

    A row adds somebody if one of its courses has none of the latter.

    :param is_team: whether this is a team's board.
    """
    numbers = sorted(set(map(header.course_of, header.find(Column.SPACE, *ROLE_COLUMNS))) - {""})
    courses = [_Course(header, number) for number in numbers or [""]]
    stated = []
    for row in rows:
        check_deadline()
        stated.append([each.roles(row) for each in courses if each.is_in(row)] or [courses[0].roles(row)])
    cells = {role for of_row in stated for of_course in of_row for role in of_course}
    withheld = _without_access(cells, may_be_team=is_team and not header.find(Column.SPACE, Column.SECTION))
    is_withheld = withheld.__contains__
    deciding = [min((max(each, key=is_withheld) for each in of_row), key=is_withheld) for of_row in stated]
    return deciding, withheld


class _Course:
    """The columns of one enrolment, as ``space sync`` chooses them. Moodle has several in a row."""

    def __init__(self, header: Header, number: str) -> None:
        self._spaces = header.best(Column.SPACE, course=number)
        self._roles = [header.best(kind, course=number) for kind in ROLE_COLUMNS]

    def is_in(self, row: Row) -> bool:
        return any(map(row.cell, self._spaces) if self._spaces else self.roles(row))

    def roles(self, row: Row) -> list[str]:
        """Return the row's role, which may be empty. Equal headings, as "role" and "papel", give several."""
        words, types, ids = (list(filter(None, map(row.cell, each))) for each in self._roles)
        return words or [ROLE_OF_MOODLE_TYPE.get(each, each) for each in types] or ids or [""]


def _without_access(cells: set[str], *, may_be_team: bool) -> set[str]:
    """Return those of a table's roles whose holders are not added.

    In a school's table, an unknown "Madrinha" or "6" may be an outsider.
    In a team's table, an unknown word is a job title, and so is "Manager".
    """
    words = {cell: keyword(cell) for cell in cells if cell}
    if may_be_team and not any(_CODE.fullmatch(cell) or school_role_of(words[cell]) for cell in words):
        return {
            cell
            for cell, word in words.items()
            if role_of(word) == OUTSIDER and not _JOB_TITLE.fullmatch(word)
        }
    return {cell for cell, word in words.items() if role_of(word) in (None, OUTSIDER)}
