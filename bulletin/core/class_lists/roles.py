"""The words that schools' systems have for roles."""

import re
from collections import Counter
from collections.abc import Callable, Container, Iterable, Sequence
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


def _is_of_school(cell: str, role: str) -> bool:
    """Return whether a cell has a word for this role that no team would use, such as "student" for a member."""
    word = keyword(cell)
    return role_of(word) == role and not _OF_ANY_GROUP.fullmatch(word)


def _has_pupils(cells: Iterable[str]) -> bool:
    return any(_is_of_school(cell, "member") for cell in cells)


def unchosen_cells(counts: Counter[str]) -> set[str]:
    """Return the groups to leave out at first, in a column whose heading doesn't say that it holds roles."""
    if _has_pupils(counts):
        return {cell for cell in counts if cell and role_of(keyword(cell)) in (None, OUTSIDER)}
    outsiders = {cell for cell in counts if _is_of_school(cell, OUTSIDER)}
    # If that is everybody, the column describes the pupils' contacts, or the list is meant for guardians.
    return outsiders if len(outsiders) < len(counts) else set()


def unchosen_roles(counts: Counter[str], withheld: Container[str]) -> set[str]:
    """Return the groups to leave out at first, in a column of roles.

    If no pupils are known, a single unknown role that outnumbers the teachers is taken for them.
    """
    unchosen = {cell for cell in counts if cell in withheld}
    unknown = [cell for cell in unchosen if not role_of(keyword(cell))]
    admitted = sum(rows for cell, rows in counts.items() if cell not in unchosen)
    if len(unknown) == 1 and counts[unknown[0]] > admitted and not _has_pupils(counts):
        unchosen.remove(unknown[0])
    return unchosen


def read_roles(
    header: Header, rows: Sequence[Row], check_deadline: Callable[[], None]
) -> tuple[list[str], set[str]]:
    """Return the deciding role of each row of a class list, and the roles that add nobody.

    A row adds somebody if one of its courses has none of the latter.
    """
    numbers = sorted(set(map(header.course_of, header.find(Column.SPACE, *ROLE_COLUMNS))) - {""})
    courses = [_Course(header, number) for number in numbers or [""]]
    stated = []
    for row in rows:
        check_deadline()
        stated.append([each.roles(row) for each in courses if each.is_in(row)] or [courses[0].roles(row)])
    cells = {role for of_row in stated for of_course in of_row for role in of_course}
    withheld = _without_access(cells, names_courses=bool(header.find(Column.SPACE, Column.SECTION)))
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
