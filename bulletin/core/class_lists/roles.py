"""The words that schools' systems have for roles."""

import re
from collections.abc import Callable, Sequence
from functools import lru_cache
from typing import Final

from bulletin.core.class_lists.headings import Column, Header
from bulletin.core.class_lists.rows import Row, keyword

OUTSIDER: Final = "none"
"""Stands for the roles of people who are not in the class."""

ROLE_COLUMNS: Final = Column.ROLE, Column.ROLE_TYPE, Column.ROLE_ID
ROLE_OF_MOODLE_TYPE: Final = {"1": "student", "2": "editingteacher", "3": "noneditingteacher"}

_CODE: Final = re.compile(r"\d+|\w")
_WORDS: Final = {
    "owner": "owner|(editing)?teacher|instructor|lecturer|faculty|don[oa]|professora?|docente(externo)?",
    "moderator": (
        "moderator|(teaching|teacher)?assistant|ta|noneditingteacher|grader|aide"
        "|moderadora?|monitora?|docenciaassistida"
    ),
    "member": "member|student|membro|alun(o|a|oa)|estudante|discente",
    OUTSIDER: (
        "observer|parent|guardian|relative|guest|none|designer|coursebuilder|proctor|administrator|manager"
        "|staff|responsavel|observadora?|visitante"
    ),
}
_JOB_TITLE: Final = re.compile("designer|administrator|manager|staff")
_OF_ANY_GROUP: Final = re.compile(
    "owner|don[oa]|moderator|moderadora?|assistant|member|membro|guest|visitante|observer|observadora?|none"
    f"|{_JOB_TITLE.pattern}"
)
"""The known roles that teams have too. Any other shows that a table is a school's."""


@lru_cache
def role_of(word: str) -> str | None:
    """Return what a keyword means: owner, moderator, member or `OUTSIDER`. None means an unknown word."""
    word = word.removesuffix("enrollment")  # Canvas also writes StudentEnrollment.
    return next((role for role, words in _WORDS.items() if re.fullmatch(words, word)), None)


def withheld_roles(header: Header, rows: Sequence[Row], check_deadline: Callable[[], None]) -> list[str]:
    """Return for each row of a class list the role because of which it adds nobody, or an empty string."""
    numbers = sorted(set(map(header.course_of, header.find(Column.SPACE, *ROLE_COLUMNS))) - {""})
    courses = [_Course(header, number) for number in numbers or [""]]
    stated = []
    for row in rows:
        check_deadline()
        stated.append([each.roles(row) for each in courses if each.is_in(row)] or [courses[0].roles(row)])
    cells = {role for of_row in stated for of_course in of_row for role in of_course}
    withheld = _without_access(cells, names_courses=bool(header.find(Column.SPACE, Column.SECTION)))
    found = ([min(withheld.intersection(of_course), default="") for of_course in of_row] for of_row in stated)
    return [roles[0] if all(roles) else "" for roles in found]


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


def _without_access(cells: set[str], *, names_courses: bool) -> set[str]:
    """Return the roles that add nobody.

    In a school's table, an unknown "Mãe" or "6" may be an outsider, unless everybody has that role.
    In a team's table, an unknown word is a job title, and so is "Manager".
    """
    words = {cell: keyword(cell) for cell in cells if cell}
    roles = {cell: role_of(word) for cell, word in words.items()}
    is_of_school = names_courses or any(
        _CODE.fullmatch(cell) or (roles[cell] and not _OF_ANY_GROUP.fullmatch(words[cell])) for cell in words
    )
    if is_of_school:
        return {cell for cell, role in roles.items() if role == OUTSIDER or (not role and len(cells) > 1)}
    return {cell for cell in words if roles[cell] == OUTSIDER and not _JOB_TITLE.fullmatch(words[cell])}
