"""Finds the columns that sort a table's rows into a few groups, among which the user chooses."""

from collections import Counter
from collections.abc import Callable, Container, Iterator, Sequence
from itertools import islice, zip_longest
from typing import Final, NamedTuple

from bulletin.core.class_lists.roles import role_of, unchosen_cells, unchosen_roles
from bulletin.core.class_lists.rows import Row, keyword
from bulletin.core.class_lists.table import Table

COLUMNS_MAX: Final = 5
GROUPS_MAX: Final = 12
ROLES_MAX: Final = 50
"""A column of roles may have more groups, as when each guardian is "Ana's mother" or the like."""


class Group(NamedTuple):
    """The rows with one value under a heading. ``is_chosen`` is only a suggestion."""

    heading: str
    value: str
    rows: int
    is_chosen: bool


class SortingColumn(NamedTuple):
    """A column's groups, and for each row of the table the position of its group."""

    groups: list[Group]
    of_rows: list[int]


def _sort(heading: str, cells: Sequence[str], unchosen: Callable[[Counter[str]], set[str]]) -> SortingColumn:
    """Group cells by their keywords. The first spelling names each group."""
    spellings: dict[str, str] = {}
    value_of = {cell: spellings.setdefault(keyword(cell) or cell, cell) for cell in dict.fromkeys(cells)}
    counts = Counter(map(value_of.__getitem__, cells))
    left_out = unchosen(counts)
    groups = [Group(heading, value, rows, value not in left_out) for value, rows in counts.most_common()]
    positions = {group.value: position for position, group in enumerate(groups)}
    return SortingColumn(groups, [positions[value_of[cell]] for cell in cells])


def sort_by_role(heading: str, roles: Sequence[str], withheld: Container[str]) -> SortingColumn | None:
    """Return the groups of a column whose heading says that it holds roles, unless it has none or too many."""
    if not any(roles) or len(set(roles)) > ROLES_MAX:
        return None
    return _sort(heading, roles, lambda counts: unchosen_roles(counts, withheld))


def _has_roles(column: SortingColumn) -> bool:
    return any(role_of(keyword(group.value)) for group in column.groups)


def _rank(column: SortingColumn) -> tuple[bool, bool, bool, int]:
    """Put first the columns that matter most. Numbers are usually grades."""
    is_numeric = not any(character.isalpha() for group in column.groups for character in group.value)
    return (
        all(group.is_chosen for group in column.groups),
        not _has_roles(column),
        is_numeric,
        len(column.groups),
    )


def sort_by_other_columns(
    table: Table, rows: Sequence[Row], used: Container[int], check_deadline: Callable[[], None] = lambda: None
) -> list[SortingColumn]:
    """Return the columns that sort some rows, apart from the statuses and those that the caller has ``used``."""
    statuses = {each.position for each in table.status_columns}

    def candidates() -> Iterator[SortingColumn]:
        columns = zip_longest(*(row.cells for row in rows), fillvalue="")
        for index, cells in enumerate(islice(columns, len(table.header.keywords))):
            check_deadline()
            if index not in used and index not in statuses and len(set(cells)) <= ROLES_MAX:
                column = _sort(table.heading(index), cells, unchosen_cells)
                if 1 < len(column.groups) <= min(GROUPS_MAX, len(rows) - 1) or _has_roles(column):
                    yield column

    return sorted(candidates(), key=_rank)[:COLUMNS_MAX]


def join_columns(columns: Sequence[SortingColumn]) -> tuple[list[Group], list[tuple[int, ...]]]:
    """Return all columns' groups in one list, and each row's positions in it. Without columns, both are empty."""
    groups: list[Group] = []
    positions = []
    for column in columns:
        positions.append([len(groups) + position for position in column.of_rows])
        groups += column.groups
    return groups, list(zip(*positions, strict=True))
