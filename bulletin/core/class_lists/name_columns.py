"""Finds the columns that may hold a person's name although their headings are unknown.

Only the user can say which of them do: another may hold the guardian's name, or a town.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from itertools import islice
from typing import Final, NamedTuple

from bulletin.core.class_lists.descriptive_columns import (
    has_descriptive_heading,
    has_incidental_heading,
    is_mark,
)
from bulletin.core.class_lists.groups import FEW_GROUPS
from bulletin.core.class_lists.headings import Column, Header
from bulletin.core.class_lists.languages import any_language
from bulletin.core.class_lists.people import People
from bulletin.core.class_lists.roles import role_of
from bulletin.core.class_lists.rows import Row, bare, keyword
from bulletin.core.class_lists.status import Status, meaning
from bulletin.core.class_lists.table import TITLE_ROWS_MAX, Table

CODE_OR_ADDRESS: Final = re.compile(r"^[\W\d_]*\d\S*+$|\S@")

_SAMPLE: Final = 30
"""A column is judged by this many different cells."""

_FAMILY_MAX: Final = 4
"""So many rows may all have one surname."""

_REMARKS: Final = re.compile(any_language(lambda each: each.headings.remarks))
_NO_NAME: Final = re.compile(r"[\d@]|^[A-Za-z]$")


class NameColumn(NamedTuple):
    """A column that the user may choose as a part of the name. ``example`` is its first cell."""

    heading: str
    example: str
    is_likely: bool


def _filled(row: Row) -> list[str]:
    return [cell for cell in row.cells if cell and bare(cell)]


def unknown_header(
    rows: Sequence[Row], people: People, names_account: Callable[[list[str]], bool]
) -> Header | None:
    """Return the first full row, if it is unlike a person's. It is then a header in an unknown language."""
    top = rows[:-1][:TITLE_ROWS_MAX]
    widest = max((len(_filled(row)) for row in rows[: TITLE_ROWS_MAX + 1]), default=0)
    for width in (widest, widest - 1) if widest > 2 else (2,):  # One column may lack a heading.
        row = next((each for each in top if len(_filled(each)) >= width), None)
        if row is None or any(map(CODE_OR_ADDRESS.search, cells := _filled(row))):
            continue
        below = [each for each in rows if each.line > row.line and each.cells != row.cells]
        recurs = any(
            cell and cell == own for each in below for cell, own in zip(each.cells, row.cells, strict=False)
        )
        if not (recurs or names_account(cells) or sum(bool(people.with_words(each)) for each in cells) > 1):
            return Header(row)
    return None


class NameColumns:
    """Judges a table's columns by their cells."""

    def __init__(self, table: Table, people: People) -> None:
        self._table = table
        self._people = people

    def _cells(self, index: int) -> Counter[str]:
        self._people.check_deadline()
        return Counter(filter(None, (row.cell(index) for row in self._table.rows)))

    def _mostly(self, cells: Iterable[str], test: Callable[[str], object]) -> bool:
        sample = list(islice(cells, _SAMPLE))
        return 2 * sum(bool(test(cell)) for cell in sample) > len(sample)

    def _is_login(self, cell: str) -> bool:
        """A row's number may equal a user name by chance, and a capitalized word is a name."""
        is_plain = cell.istitle() or cell.isupper() if cell.isalpha() else cell.isdigit() and len(cell) < 4
        return not is_plain and bool(self._people.with_user_name(bare(cell)))

    def kind(self, index: int) -> Column:
        """Return how a column that the user chose identifies people."""
        cells = self._cells(index)
        if self._mostly(cells, lambda cell: "@" in cell[1:]):
            return Column.EMAIL
        is_login = self._mostly(cells, self._is_login) or self._mostly(cells, _NO_NAME.search)
        return Column.USER if is_login else Column.NAME

    def holds_known_names(self, index: int) -> bool:
        return self._mostly(self._cells(index), self._people.with_words)

    def unknown(self) -> list[int]:
        """Return the columns with unknown headings that may hold a name, a part of one, or a user name."""
        header = self._table.header
        statuses = {each.position for each in self._table.status_columns}
        return [
            index
            for index in range(len(header.keywords))
            if not (
                header.is_understood(index) or index in statuses or _REMARKS.fullmatch(header.keywords[index])
            )
            and not (has_descriptive_heading(header, index) or has_incidental_heading(header, index))
            and self._may_hold_names(self._cells(index))
        ]

    def _may_hold_names(self, cells: Counter[str]) -> bool:
        if 2 * cells.total() < len(self._table.rows):
            return False
        if not self._mostly(cells, _may_be_name):
            return self._mostly(cells, self._is_login)
        repeats = len(cells) <= FEW_GROUPS and cells.total() > max(_FAMILY_MAX, 2 * len(cells) - 1)
        return not repeats or self._mostly(cells, self._people.with_words)

    def question(self, unknown: Sequence[int]) -> list[NameColumn]:
        """Return the columns among which the user chooses."""
        header = self._table.header
        likely = {*unknown, *header.find(Column.NAME, Column.SURNAME)}
        if len(self._table.rows) > 1 and any(map(self.holds_known_names, likely)):
            # These people have accounts, so the columns of their names share words with those.
            likely = {i for i in likely if any(map(self._people.with_words, islice(self._cells(i), _SAMPLE)))}
        examples = {index: next(iter(self._cells(index)), "") for index in range(len(header.keywords))}
        return [NameColumn(self._table.heading(i), each, i in likely) for i, each in examples.items() if each]


def _may_be_name(cell: str) -> bool:
    word = keyword(cell)
    return not (
        _NO_NAME.search(cell) or is_mark(cell) or role_of(word) or meaning(word) is not Status.UNKNOWN
    )
