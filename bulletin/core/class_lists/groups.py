"""Finds the columns that sort a table's rows into groups, among which the user chooses.

Only a known word chooses a group. An unknown one may mean a guardian or a leaver, so the user is asked.
"""

import re
from collections import Counter
from collections.abc import Callable, Collection, Container, Iterator, Mapping, Sequence
from enum import Enum, auto
from itertools import islice, pairwise, zip_longest
from typing import Final, NamedTuple

from bulletin.core.class_lists.descriptive_columns import (
    has_descriptive_heading,
    has_incidental_heading,
    has_selecting_cells,
    is_full_name,
    mixes_codes_and_words,
)
from bulletin.core.class_lists.headings import Column
from bulletin.core.class_lists.roles import OUTSIDER, role_of, school_role_of
from bulletin.core.class_lists.rows import Row, keyword
from bulletin.core.class_lists.status import Status, is_likely_status, meaning, says_absent
from bulletin.core.class_lists.subtitles import SUBTITLE, admits
from bulletin.core.class_lists.table import Table

COLUMNS_MAX: Final = 5
"""Columns that leave nobody out are offered only until there are this many."""

FEW_GROUPS: Final = 12
GROUPS_MAX: Final = 50

OTHERS: Final = "..."
"""The value of the group that holds the cells that hardly repeat, such as dates or remarks."""

_CODES_MAX: Final = 3
"""So few numbers may be the codes of statuses, even in order."""

_ROW_NUMBER: Final = re.compile(r"(\d{1,4})\.?")
_DATA: Final = re.compile(r"@|^(?!.*[^\W\d]{4}).*\d\W?\d\W?\d")
"""An address, a date or a long number, but not a remark that has one."""


class Choice(Enum):
    """Whether a group's rows are added, unless the user decides otherwise."""

    IN = auto()
    OUT = auto()
    ASK = auto()


class Group(NamedTuple):
    """The rows with one value under a heading."""

    heading: str
    value: str
    rows: int
    choice: Choice

    @property
    def is_chosen(self) -> bool:
        return self.choice is Choice.IN

    @property
    def label(self) -> str:
        """The value, with the heading if it says nothing alone."""
        return f"{self.heading}: {self.value or '-'}" if self.value in ("", OTHERS) else self.value


class SortingColumn(NamedTuple):
    """A column's groups, and for each row of the table the position of its group."""

    groups: list[Group]
    of_rows: list[int]

    def rows_left_out(self) -> Iterator[int]:
        """Yield the positions of the rows that a known word leaves out."""
        return (row for row, each in enumerate(self.of_rows) if self.groups[each].choice is Choice.OUT)


Sorting = tuple[list[Group], list[tuple[int, ...]]]
"""The groups of several columns, and each row's positions among them. Without columns, both are empty."""


def _sort(heading: str, cells: Sequence[str], choices: Mapping[str, Choice]) -> SortingColumn:
    """Group cells by their keywords. The first spelling names each group."""
    spellings: dict[str, str] = {}
    value_of = {cell: spellings.setdefault(keyword(cell) or cell, cell) for cell in dict.fromkeys(cells)}
    counts = Counter(map(value_of.__getitem__, cells)).most_common()
    positions = {value: position for position, (value, _) in enumerate(counts)}
    groups = [Group(heading, value, rows, choices[value]) for value, rows in counts]
    return SortingColumn(groups, [positions[value_of[cell]] for cell in cells])


def _sort_words(heading: str, cells: Sequence[str], choices: Mapping[str, Choice]) -> SortingColumn:
    """Sort a column of roles or statuses. An empty cell counts as a member, unless no word there does."""
    stated = [choice for cell, choice in choices.items() if cell]
    if len(stated) > GROUPS_MAX:  # as when each guardian is "Ana's mother" or the like
        usual = Counter(stated).most_common(1)[0][0]
        common = {"", *dict(Counter(cells).most_common(FEW_GROUPS))}
        cells = [cell if cell in common or choices[cell] is not usual else OTHERS for cell in cells]
        choices = {**choices, OTHERS: usual}
    is_unclear = Choice.ASK in stated and Choice.IN not in stated
    return _sort(heading, cells, {**choices, "": Choice.ASK if is_unclear else Choice.IN})


def sort_by_role(heading: str, roles: Sequence[str], withheld: Container[str]) -> list[SortingColumn]:
    """Return the groups of a column whose heading says that it holds roles, unless it is empty."""
    choices = {
        role: Choice.IN if role not in withheld else Choice.OUT if role_of(keyword(role)) else Choice.ASK
        for role in set(roles)
    }
    return [_sort_words(heading, roles, choices)] if any(roles) else []


def sort_by_subtitle(subtitles: Sequence[str], wanted: Container[str]) -> list[SortingColumn]:
    """Return the groups of a list's subtitles, if it has any. ``subtitles`` has the one above each row."""
    if not (any(subtitles) or SUBTITLE in wanted):
        return []
    by_verdict = {True: Choice.IN, False: Choice.OUT, None: Choice.ASK}
    choices = {each: by_verdict[admits(each)] if each else Choice.IN for each in set(subtitles)}
    return [_sort(SUBTITLE, subtitles, choices)]


def sort_by_status(table: Table, rows: Sequence[Row], wanted: Container[str]) -> Iterator[SortingColumn]:
    """Yield the status columns that have unknown words, or are ``wanted``.

    No row may have a known word that gives no access.
    """
    for column in table.status_columns:
        verdicts = [table.read_status(row, column) for row in rows]
        choices = {each.cell: Choice.IN if each.status is Status.ACTIVE else Choice.ASK for each in verdicts}
        if Choice.ASK in choices.values() or keyword(column.heading) in wanted:
            yield _sort_words(column.heading, [each.cell for each in verdicts], choices)


def _choices(cells: Collection[str], default: Choice) -> dict[str, Choice]:
    """Judge the different cells of a column whose heading names neither a role nor a status."""
    words = {cell: keyword(cell) for cell in cells if cell}
    has_pupils = "member" in map(school_role_of, words.values())
    roles = {cell: (role_of if has_pupils else school_role_of)(word) for cell, word in words.items()}
    # If all are outsiders, the column describes the pupils' contacts, or the list is meant for guardians.
    if set(roles.values()) == {OUTSIDER} and (default is Choice.IN or "" not in cells):
        return dict.fromkeys(cells, Choice.IN)

    def choose(cell: str) -> Choice:
        if roles[cell] == OUTSIDER or (default is Choice.ASK and says_absent(words[cell])):
            return Choice.OUT
        if roles[cell] or meaning(words[cell]) is Status.ACTIVE:
            return Choice.IN
        return Choice.ASK if has_pupils else default

    choices = {cell: choose(cell) for cell in words}
    return {**choices, "": Choice.IN if set(choices.values()) == {Choice.OUT} else default}


def _numbers_rows(cells: Sequence[str]) -> bool:
    """Return whether cells mostly count up. The count may skip a leaver, or restart below a subtitle."""
    numbers = [int(match[1]) for cell in cells if (match := _ROW_NUMBER.fullmatch(cell))]
    steps = sum(after == before + 1 for before, after in pairwise(numbers))
    return len(numbers) == len(cells) < 2 * steps and len(set(numbers)) > _CODES_MAX


def _is_harmless(table: Table, index: int, cells: Sequence[str]) -> bool:
    """Return whether a column is known not to say who belongs to the class."""
    header = table.header
    if header.is_understood(index) or has_incidental_heading(header, index) or _numbers_rows(cells):
        return True
    different = list(set(cells))
    if has_descriptive_heading(header, index):
        return len(different) > GROUPS_MAX or not (
            has_selecting_cells(cells)
            or mixes_codes_and_words(different, ())
            or any(says_absent(keyword(cell)) for cell in different)
        )
    # The user has said that this is not the status to read.
    words = (keyword(cell) for cell in cells if cell)
    return Column.STATUS in header.named and is_likely_status(header.keywords[index], Counter(words))


def _without_individuals(cells: Sequence[str], is_name: Callable[[str], object]) -> Sequence[str]:
    """Replace with `OTHERS` the cells that describe one person and no group, as a date of birth does."""
    counts = Counter(filter(None, cells))
    if 2 * len(counts) <= counts.total() and len(counts) <= GROUPS_MAX:
        return cells
    # In a short table, even a group's word may occur only once.
    is_few = len(counts) <= FEW_GROUPS
    are_words = is_few and 2 * sum(bool(is_full_name(cell) or is_name(cell)) for cell in counts) <= len(
        counts
    )
    personal = filter(_DATA.search, counts) if are_words else counts
    rare = {cell for cell in personal if counts[cell] <= max(1, len(cells) // FEW_GROUPS)}
    return [OTHERS if cell in rare else cell for cell in cells]


def _has_roles(column: SortingColumn) -> bool:
    return any(role_of(keyword(group.value)) for group in column.groups)


def _has_few_groups(column: SortingColumn) -> bool:
    """Return whether a word repeats among a few, unlike the identity numbers that only some people have."""
    return 1 < len(column.groups) <= FEW_GROUPS and any(
        each.value and each.rows > 1 for each in column.groups
    )


def _adds_everybody(column: SortingColumn) -> bool:
    return all(group.is_chosen for group in column.groups)


def _rank(column: SortingColumn) -> tuple[bool, bool, bool, int]:
    """Put first the columns that matter most. Numbers are usually grades."""
    is_numeric = not any(character.isalpha() for group in column.groups for character in group.value)
    return _adds_everybody(column), not _has_roles(column), is_numeric, len(column.groups)


def sort_by_other_columns(
    table: Table,
    rows: Sequence[Row],
    used: Container[int],
    *,
    wanted: Container[str] = (),
    is_name: Callable[[str], object] = lambda _cell: False,
    check_deadline: Callable[[], None] = lambda: None,
) -> list[SortingColumn]:
    """Return the columns that sort some rows, apart from the statuses and those that the caller has ``used``.

    :param wanted: the keywords of the headings under which the user has chosen. One group is enough there.
    :param is_name: whether a cell is a part of somebody's name.
    """
    statuses = {each.position for each in table.status_columns}
    asked, others = [], []
    columns = zip_longest(*(row.cells for row in rows), fillvalue="")
    for index, cells in enumerate(islice(columns, len(table.header.keywords))):
        check_deadline()
        if index in used or index in statuses:
            continue
        heading, is_harmless = table.heading(index), _is_harmless(table, index, cells)
        is_wanted = keyword(heading) in wanted
        if is_harmless and not is_wanted and len(set(cells)) > GROUPS_MAX:
            continue
        values = cells if is_harmless else _without_individuals(cells, is_name)
        column = _sort(heading, values, _choices(set(values), Choice.IN if is_harmless else Choice.ASK))
        if is_wanted or (len(column.groups) > 1 and not _adds_everybody(column)):
            asked.append(column)
        elif _adds_everybody(column) and (_has_few_groups(column) or _has_roles(column)):
            others.append(column)
    return sorted(asked, key=_rank) + sorted(others, key=_rank)[: max(0, COLUMNS_MAX - len(asked))]


def without_idle_questions(
    columns: Sequence[SortingColumn], outsiders: Collection[int]
) -> list[SortingColumn]:
    """Don't ask about what only sets apart the rows that are left out anyway, such as "Guardian of".

    :param columns: the result of `sort_by_other_columns`.
    :param outsiders: the positions of the rows that something other than these columns leaves out.
    """
    refusals = Counter(outsiders)
    for each in columns:
        refusals.update(each.rows_left_out())

    def settled(column: SortingColumn) -> SortingColumn:
        groups, of_rows = column
        live = {
            each for row, each in enumerate(of_rows) if refusals[row] == (groups[each].choice is Choice.OUT)
        }

        def choose(position: int, group: Group) -> Choice:
            if group.choice is not Choice.ASK or (live == {position} and group.value in ("", OTHERS)):
                return Choice.OUT if group.choice is Choice.OUT else Choice.IN
            return Choice.ASK if position in live else Choice.OUT

        return SortingColumn(
            [each._replace(choice=choose(i, each)) for i, each in enumerate(groups)], of_rows
        )

    return list(map(settled, columns))


def join_columns(columns: Sequence[SortingColumn]) -> Sorting:
    groups: list[Group] = []
    positions = []
    for column in columns:
        positions.append([len(groups) + position for position in column.of_rows])
        groups += column.groups
    return groups, list(zip(*positions, strict=True))
