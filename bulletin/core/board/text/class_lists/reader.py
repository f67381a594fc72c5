"""Decides whom each entry of a class list means."""

import re
from collections.abc import Iterator
from itertools import islice
from typing import Final, NamedTuple

from bulletin.core.board.text.class_lists.people import CANDIDATES_MAX, People, unique
from bulletin.core.board.text.class_lists.table import (
    CELL_LENGTH_MAX,
    SEPARATOR,
    Columns,
    bare,
    find_columns,
    split_rows,
)
from bulletin.core.board.text.name_words import words_of
from bulletin.core.board.text.names import NameIndex

ENTRIES_MAX: Final = 5000
UNLABELLED_CELLS_MAX: Final = 4 * ENTRIES_MAX
"""Without a header every cell must be looked up, so their number is bounded too."""

_TITLE_ROWS_MAX: Final = 20
_COLUMNS_OF_A_KIND_MAX: Final = 4
_NAME_CELLS_MAX: Final = 3
_ROW_NUMBER: Final = re.compile(r"\d{1,4}")
_CODE_OR_ADDRESS: Final = re.compile(r"^[\W\d_]*\d\S*+$|\S@")
_EMAIL: Final = re.compile(r"(?<![^\s<])([^\s<>@]++)@[^\s<>@]++")


class ListTooLong(Exception):
    """A class list has more entries or cells than one request may resolve."""


class Entry(NamedTuple):
    """One person of a list, who is chosen if ``users`` has exactly one name.

    :param is_partial: whether the text is only a part of somebody's name, or the row leaves a doubt.
    """

    text: str
    users: list[str]
    is_partial: bool = False


class _Row(NamedTuple):
    """A row without headings. ``names`` are the cells that could be a name, or a part of one."""

    line: str
    cells: list[str]
    names: list[str]


def read_class_list(text: str, names: NameIndex) -> list[Entry]:
    """Return an entry for each person in a text. Any thread may call this.

    :raises ListTooLong: see `ENTRIES_MAX` and `UNLABELLED_CELLS_MAX`.
    """
    people = People(names)
    entries = list(_Reader(people).entries(text))
    if len(entries) > ENTRIES_MAX:
        raise ListTooLong
    return [
        Entry(label[:CELL_LENGTH_MAX], users[:CANDIDATES_MAX], not users and bool(people.with_words(label)))
        for label, users, _ in entries
    ]


def _is_one_word(name: str) -> bool:
    return len(words_of(name)) == 1


def _label(cells: list[str]) -> str:
    return ", ".join(filter(None, map(bare, cells)))


def _agree(clues: list[list[str]]) -> list[str]:
    """Return the users to whom all clues point, or everybody to whom any does if the clues conflict."""
    everybody = unique(*clues)
    return [user for user in everybody if all(user in clue for clue in clues if clue)] or everybody


class _Reader:
    def __init__(self, people: People) -> None:
        self._people = people
        self._cells_left = UNLABELLED_CELLS_MAX

    def entries(self, text: str) -> Iterator[Entry]:
        lines = list(islice(split_rows(text), ENTRIES_MAX + _TITLE_ROWS_MAX + 1))
        if len(lines) > ENTRIES_MAX + _TITLE_ROWS_MAX:
            raise ListTooLong
        for number, (line, cells) in enumerate(lines[:-1][:_TITLE_ROWS_MAX]):
            row = self._row(line, cells)
            is_users = all(self._people.with_user_name(name) for name in row.names)
            if not is_users and (columns := find_columns(cells)):
                # The rows above the header are a title, which may name the teacher.
                return self._table(lines[number + 1 :], columns, len(cells))
            if self._whole_row(row):
                break
        rows = [self._row(*each) for each in lines]
        if self._is_list(rows):
            return self._list([name for row in rows for name in row.names])
        return self._table_without_header(rows)

    def _spend(self, cells: int) -> None:
        self._cells_left -= cells
        if self._cells_left < -_TITLE_ROWS_MAX:  # the search for a header reads the first rows twice
            raise ListTooLong

    def _row(self, line: str, cells: list[str]) -> _Row:
        self._spend(sum(cell.count(",") + 1 for cell in cells if cell))
        filled = [cell for cell in cells if cell and bare(cell)]
        names = [
            cell
            for cell in filled
            if not _ROW_NUMBER.fullmatch(bare(cell))
            and (not _CODE_OR_ADDRESS.search(bare(cell)) or self._people.called(cell))
        ]
        return _Row(line, cells, names or filled)

    def _is_user_names(self, row: _Row) -> bool:
        """Return whether a row has only user names. Where it could be a split name, their case must match."""
        found = {name: self._people.with_user_name(name) for name in map(bare, row.names)}
        may_be_split = "," in row.line or "\t" in row.line
        return all(users == [name] if may_be_split else users for name, users in found.items())

    def _whole_row(self, row: _Row) -> list[str]:
        """Return whom a row names. Somebody who is called "bia, caio" must not replace those two."""
        users = self._people.called_together(row.names)
        parts = ",".join(row.names).split(",") if users else []
        others = [[user for user in self._people.called(part) if user not in users] for part in parts]
        return unique(users, *others) if all(others) else users

    def _with_rivals(self, label: str, users: list[str], *, is_alone: bool) -> list[str]:
        """Add those whom an entry's parts fit, if all do: "Bia, Caio" may be two first names."""
        parts = SEPARATOR.split(label)
        if len(parts) == 1 or not any(
            is_alone or SEPARATOR.search(user + self._people.display_name(user)) for user in users
        ):
            return users
        others = [[user for user in self._people.with_words(part) if user not in users] for part in parts]
        return unique(users, *others) if all(others) else users

    # Several people in a line

    def _is_list(self, rows: list[_Row]) -> bool:
        """Return whether each cell is a person of its own."""
        if any(len(row.names) > 1 and self._whole_row(row) for row in rows):
            return False
        if any(sum(bool(bare(cell)) for cell in row.cells if cell) > len(row.names) for row in rows):
            return False
        is_grid = len({len(row.cells) for row in rows}) == 1
        if (len(rows) == 1 or not is_grid) and all(map(self._is_user_names, rows)):
            return True
        may_be_inverted = any(len(row.cells) == len(row.names) == 2 for row in rows)
        if (len(rows) > 1 and (is_grid or may_be_inverted)) or any("\t" in row.line.strip() for row in rows):
            return False
        names = [name for row in rows for name in row.names]
        if len(names) == 2 and all(map(_is_one_word, names)) and ", " in rows[0].line:
            return False  # "Nunes, Beatriz" is not the users nunes and beatriz
        if all(self._people.called_together([name]) for name in names):
            return True
        return len(rows) == 1 and (len(names) > 2 or not any(map(_is_one_word, names)))

    def _list(self, names: list[str]) -> Iterator[Entry]:
        """An unknown entry may be the rest of its neighbour's name, as in "Vieira, Beatriz, Turma B"."""
        entries = [Entry(bare(name), self._people.called_together([name])) for name in names]
        for index, (label, users, _) in enumerate(entries):
            may_be_half = len(names) == 2 and "," not in label
            may_be_part = len(users) == 1 and any(
                not other.users and (may_be_half or _is_one_word(label) or _is_one_word(other.text))
                for other in entries[max(index - 1, 0) : index + 2]
            )
            found = [] if may_be_part else self._with_rivals(label, users, is_alone=len(names) == 1)
            yield Entry(label, found)

    # One person in each row

    def _table_without_header(self, rows: list[_Row]) -> Iterator[Entry]:
        name_columns: set[int] = set()
        for row in rows:
            if len(names := set(row.names)) > 1:
                name_columns.update(column for column, cell in enumerate(row.cells) if cell in names)
        for row in rows:
            # Where the student's cell is empty, only the guardian's is left.
            lacks_name = len(row.names) == 1 and any(
                not cell and column in name_columns for column, cell in enumerate(row.cells)
            )
            yield self._undecided(row) if lacks_name else self._unlabelled(row, is_alone=len(rows) == 1)

    def _unlabelled(self, row: _Row, *, is_alone: bool = False) -> Entry:
        label = _label(row.names)
        if users := self._whole_row(row):
            users = self._with_rivals(label, users, is_alone=is_alone)
            return Entry(label, _agree([users, *map(self._by_email, row.cells)]))
        return self._undecided(row)

    def _undecided(self, row: _Row) -> Entry:
        """Choose nobody. If the row begins with a full name, that is the label, for a client to suggest."""
        for length in range(_NAME_CELLS_MAX, 0, -1):
            cells = row.names[:length]
            if not _is_one_word(" ".join(cells)) and self._people.called_together(cells):
                return Entry(_label(cells), [])
        return Entry(_label(row.names), [])

    def _table(self, lines: list[tuple[str, list[str]]], columns: Columns, width: int) -> Iterator[Entry]:
        if max(map(len, columns)) > _COLUMNS_OF_A_KIND_MAX:
            raise ListTooLong
        for line, cells in lines:
            if any(cells[width:]):  # the name has an unquoted comma, which shifts the columns
                yield self._unlabelled(self._row(line, cells))
            else:
                yield self._labelled(cells, columns)

    def _labelled(self, cells: list[str], columns: Columns) -> Entry:
        people = self._people
        given, surnames, logins, emails = (
            [cells[index] if index < len(cells) else "" for index in indexes] for indexes in columns
        )
        names = [[name, *filter(None, surnames)] for name in given if name]
        label = _label(names[0] if names else logins) or _label(emails) or _label(cells)
        by_name = [people.called_together(name) for name in names]
        words = {word for name in names for word in words_of(" ".join(name))}
        if any(by_name) and not all(by_name):  # "First name" beside "Full name", or else two people
            by_name = [people.called_together(max(names, key=lambda name: len(words_of(" ".join(name)))))]
            if not all(self._fits(user, words, exactly=True) for user in by_name[0]):
                return Entry(label, [])
        look_up = people.with_user_name if names else people.called
        by_login = [look_up(bare(login)) or self._by_email(login) for login in logins if login]
        if len(words) == 1 and sum(bool(cell) and not _CODE_OR_ADDRESS.search(cell) for cell in cells) > 1:
            by_name = []  # only a first name; the surname may be under an unknown heading
        users = _agree([*by_name, *by_login, *map(self._by_email, emails)])
        if len(users) != 1 or any(by_name):
            return Entry(label, self._with_rivals(label, users, is_alone=False))
        # Accounts here are not the school's: its "beatriz" may be another Beatriz.
        user = users[0]
        is_stated = any(users == look_up(bare(cell)) for cell in (*logins, *emails) if cell)
        is_first_name = _is_one_word(user) and user.isalpha() and (not words or words_of(user)[0] in words)
        if self._fits(user, words) and (is_stated or not is_first_name):
            return Entry(label, users)
        return Entry(label, [])

    def _fits(self, user: str, words: set[str], *, exactly: bool = False) -> bool:
        """Return whether a user's display name has all of a row's words, or else is a short form of them."""
        shown = set(words_of(self._people.display_name(user)))
        return words <= shown or (shown <= words and not exactly)

    def _by_email(self, cell: str) -> list[str]:
        """Return the users whose user name is an e-mail address, or its local part."""
        match = _EMAIL.search(cell)
        if match is None:
            return []
        return self._people.with_user_name(match[0]) or self._people.with_user_name(match[1])
