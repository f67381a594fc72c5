"""Recognizes what a table's columns hold, by the `keyword` of their headings."""

import re
from collections.abc import Collection, Mapping
from enum import StrEnum, auto
from typing import Final

from bulletin.core.class_lists.languages import any_language
from bulletin.core.class_lists.rows import Row, keyword


class Column(StrEnum):
    """The kind of a column in a list of people."""

    NAME = auto()
    SURNAME = auto()
    USER = auto()
    EMAIL = auto()
    STUDENT_NUMBER = auto()
    USER_ID = auto()
    """Some schools have login names or student numbers here, and others internal ids."""
    RECORD_ID = auto()
    """The id by which an export's other files refer to a row."""
    SPACE = auto()
    SECTION = auto()
    TITLE = auto()
    ROLE = auto()
    ROLE_ID = auto()
    ROLE_TYPE = auto()
    END = auto()
    STATUS = auto()
    IS_ACTIVE = auto()
    IS_SUSPENDED = auto()
    IS_DELETED = auto()
    OPERATION = auto()
    """Moodle's ``add`` or ``del``, which concerns one class."""
    FREE_TEXT = auto()
    """Never used, not even if its cells look like statuses."""


FLAGS: Final = Column.IS_ACTIVE, Column.IS_SUSPENDED, Column.IS_DELETED, Column.OPERATION

NO_COLUMN: Final = "-"
"""In place of a heading, this says that a table has no column of some kind."""

NO_LINE: Final = 0
"""The line of a `numbered_header`."""

STATUS_HINT: Final = any_language(lambda each: each.hints.status)
STATUS_OR_OTHER: Final = any_language(lambda each: each.headings.status_or_other)
_SURNAME_FIRST: Final = any_language(lambda each: each.headings.surname_first)
_HEADINGS: Final = {
    Column.NAME: [any_language(lambda each: each.headings.name) + f"|{_SURNAME_FIRST}"],
    Column.SURNAME: [
        any_language(lambda each: each.headings.middle_name),
        any_language(lambda each: each.headings.surname),
        any_language(lambda each: each.headings.second_surname),
    ],
    Column.USER: [
        any_language(lambda each: each.headings.user),
        "login|loginid",
        any_language(lambda each: each.headings.login),
    ],
    Column.EMAIL: [any_language(lambda each: each.headings.email)],
    Column.STUDENT_NUMBER: [any_language(lambda each: each.headings.student_number)],
    Column.USER_ID: ["userid", "usersourcedid", "externalpersonkey"],
    Column.RECORD_ID: ["sourcedid", "sisid", "id"],
    Column.SPACE: [
        any_language(lambda each: each.headings.space),
        *("courseid", "classsourcedid", "externalcoursekey", r"course\d*", "diario"),
    ],
    Column.SECTION: ["section(sis)?id"],
    Column.TITLE: ["title|sectionname", "longname", "shortname"],
    Column.ROLE: [any_language(lambda each: each.headings.role), r"role\d+", "courserole"],
    Column.ROLE_ID: ["roleid"],
    Column.ROLE_TYPE: [r"type\d+"],
    Column.END: [any_language(lambda each: each.headings.end)],
    Column.STATUS: [any_language(lambda each: each.headings.status) + f"|{STATUS_OR_OTHER}"],
    Column.IS_ACTIVE: [any_language(lambda each: each.headings.is_active)],
    Column.IS_SUSPENDED: [any_language(lambda each: each.headings.is_suspended)],
    Column.IS_DELETED: ["deleted"],
    Column.OPERATION: [any_language(lambda each: each.headings.operation)],
    Column.FREE_TEXT: [f"(?!.*{STATUS_HINT})" + any_language(lambda each: each.headings.free_text)],
}
"""The patterns of each kind of column, in order of precedence. The literal ones are systems' field names."""

_RANKED: Final = [(kind, pattern) for kind, patterns in _HEADINGS.items() for pattern in patterns]
_ANY_HEADING: Final = re.compile("|".join(f"(?P<_{rank}>{each})" for rank, (_, each) in enumerate(_RANKED)))
_OF_MOODLE_COURSE: Final = re.compile(r"(?:course|role|type|enrolstatus)(\d+)")


class Header:
    """The kinds of a row's cells, if they are read as headings.

    :param named: the keywords of the headings that the user chose. Each replaces the others of its kind.
    """

    def __init__(self, row: Row, named: Mapping[Column, str] | None = None) -> None:
        self.row: Final = row
        self.named: Final = named or {}
        self.keywords: Final = list(map(keyword, row.cells))
        matches = enumerate(map(_ANY_HEADING.fullmatch, self.keywords))
        self._ranks: Final = {index: int(str(match.lastgroup)[1:]) for index, match in matches if match}
        self.kinds: Final = {index: _RANKED[rank][0] for index, rank in self._ranks.items()}
        """The kind of each column whose heading is a usual one."""
        if "apelido" in self.keywords and self.find(Column.EMAIL) and not self.find(Column.NAME):
            self.kinds[self.keywords.index("apelido")] = Column.NAME  # in Brazil a nickname, not a surname

    def positions(self, headings: Collection[str]) -> list[int]:
        """Return the positions of some columns, given their keywords, or else their numbers from 1."""
        numbers = set(headings) - set(self.keywords)
        return [i for i, each in enumerate(self.keywords) if each in headings or str(i + 1) in numbers]

    def ignore(self, headings: Collection[str]) -> list[int]:
        """Treat some columns as free text, and return their `positions`."""
        found = self.positions(headings)
        self.kinds.update(dict.fromkeys(found, Column.FREE_TEXT))
        return found

    def puts_surname_first(self, index: int) -> bool:
        return bool(re.fullmatch(_SURNAME_FIRST, self.keywords[index]))

    def has_named_columns(self) -> bool:
        return all(each == NO_COLUMN or self.keywords.count(each) == 1 for each in self.named.values())

    def find(self, *kinds: Column) -> list[int]:
        """Return the positions of all columns of these kinds, in order of precedence."""
        found = []
        for kind in kinds:
            if kind not in self.named:
                usual = (index for index, each in self.kinds.items() if each is kind)
                found += sorted(usual, key=self._ranks.__getitem__)
            elif self.named[kind] != NO_COLUMN and self.named[kind] in self.keywords:
                found.append(self.keywords.index(self.named[kind]))
        return found

    def best(self, *kinds: Column, course: str = "") -> list[int]:
        """Return the positions with the highest precedence. More than one means an ambiguous header."""
        found = [index for index in self.find(*kinds) if self.applies_to(index, course)]
        return sorted({index for index in found if self._ranks.get(index) == self._ranks.get(found[0])})

    def course_of(self, index: int) -> str:
        """Return the 2 of ``role2``, or an empty string. Moodle has several courses in a row."""
        match = _OF_MOODLE_COURSE.fullmatch(self.keywords[index])
        return match[1] if match else ""

    def applies_to(self, index: int, course: str) -> bool:
        return self.course_of(index) in ("", course) or self.keywords[index] in self.named.values()

    def is_understood(self, index: int) -> bool:
        """Return whether a heading says what its column holds, or the user has said so."""
        is_named = self.keywords[index] in self.named.values()
        return is_named or self.kinds.get(index, Column.FREE_TEXT) is not Column.FREE_TEXT

    def names_people(self) -> bool:
        """Return whether this is a class list's header. A lone "RA" could be somebody's initials."""
        has_numbers = self.find(Column.STUDENT_NUMBER) and self.find(Column.STATUS, Column.SPACE, Column.ROLE)
        return bool(has_numbers or self.find(Column.NAME, Column.USER, Column.EMAIL))


def numbered_header(width: int, named: Mapping[Column, str] | None = None) -> Header:
    """Return headings for a table that has none."""
    return Header(Row(NO_LINE, "", [f"#{index + 1}" for index in range(width)]), named)
