"""Reads the names of the people to remove or erase. Any doubt refuses the whole file."""

import re
from collections.abc import Collection, Container, Mapping
from typing import Final, NamedTuple

from bulletin.cli.lists.files import check_shape
from bulletin.cli.lists.odd_rows import interruptions
from bulletin.cli.lists.options import Words, as_argument
from bulletin.core.class_lists.descriptive_columns import (
    has_descriptive_cells,
    has_descriptive_heading,
    has_partial_status,
    has_selecting_cells,
    mixes_codes_and_words,
)
from bulletin.core.class_lists.headings import FLAGS, NO_LINE, Column, Header, numbered_header
from bulletin.core.class_lists.rows import Row, keyword, split_rows
from bulletin.core.class_lists.status import Scope, Status
from bulletin.core.class_lists.table import ColumnUse, Table, split_table
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_
from bulletin.i18n import UserError
from bulletin.transport.endpoints import quote_input

_IDENTIFIERS: Final = Column.STUDENT_NUMBER, Column.EMAIL, Column.USER_ID
_ROW_NUMBER: Final = re.compile(r"\d{1,4}")
_LINES_SHOWN_MAX: Final = 20
_STILL_THERE: Final = N_(
    "Nothing was changed. In line {line}, {given} under {heading} does not say that the person has left. "
    "Delete the rows of those who stay."
)
_GUESSED: Final = N_(
    "Nothing was changed. In line {line}, {given} under {heading} may be the status of somebody who stays. "
    "Delete the rows of those who stay. If that column is no status, add --ignore-columns {column}"
)
_UNKNOWN_COLUMNS: Final = N_(
    "Nothing was changed, because these columns may say who is meant: {headings}. "
    "Delete the rows of those who stay. Then, to act on every row, add --ignore-columns {columns}"
)
_INTERRUPTED: Final = N_(
    "Nothing was changed, because these lines are unlike the other rows, and may say that the people below "
    "them stay: {lines}. Delete the rows of those who stay. To skip only these lines, add --skip-lines {numbers}"
)
_ONLY_A_FLAG: Final = N_(
    "Nothing was changed. In line {line}, {given} under {heading} may be temporary, or concern only one "
    "class. Give a list of those who have left the school."
)
_REFUSALS: Final = {
    Status.UNKNOWN: N_(
        "Nothing was changed. In line {line}, {given} under {heading} is not a known status. If such people "
        "have left the school, add --map {word}=left-school"
    ),
    Status.LEFT: N_(
        "Nothing was changed. In line {line}, {given} under {heading} may be temporary, or concern only one "
        "class. Delete such rows. If these people have left the school, add --map {word}=left-school"
    ),
}


class Leavers(NamedTuple):
    """The name in each row of a file, and how its columns were read. A plain list has no columns."""

    name_by_line: dict[int, str]
    columns: ColumnUse

    @property
    def names(self) -> list[str]:
        return list(dict.fromkeys(self.name_by_line.values()))


def read_leavers(
    text: str,
    users: Container[str],
    named: Mapping[Column, str],
    words: Words,
    *,
    erases: bool,
    ignored: Collection[str] = (),
    skipped_lines: Container[int] = (),
    labels: Container[str] = (),
) -> Leavers:
    """Read a table's column of user names or, without a header, each line up to its first tab.

    :param users: every spelling that means an account.
    :param ignored: the value of ``--ignore-columns``.
    :param skipped_lines: the value of ``--skip-lines``.
    :param labels: the board's display names and spaces, which a list without a header may have after a tab.
    """
    header, found = split_table(text, lambda each: _is_header(each, users), named)
    rows = list(found)
    if header is None or any(row.cells[0] in users for row in rows if row.line < header.row.line):
        rows = list(split_rows(text, "\t"))  # A user name may have a comma.
        header = _numbered_header(rows, named)
    skipped = header.ignore(ignored)
    rows = [row for row in rows if row.line not in skipped_lines]
    table = Table(header, rows, words.statuses, is_wary=True)
    if header.row.line != NO_LINE:
        for row in table.rows:
            check_shape(table, row)
    index = _user_column(table, users)
    names = [normalize_name(row.cell(index)) for row in table.rows]
    _check_one_block(table, names, users)
    for row, name in zip(table.rows, names, strict=True):
        # A line with neither an account nor a status is a title or a total.
        if name in users or (name and any(row.cell(each.position) for each in table.status_columns)):
            _check_status(table, row, Status.LEFT_SCHOOL if erases else Status.LEFT)
    if not any(names):
        raise UserError(N_("The list names nobody. Give one person in each line."))
    if not table.status_columns:  # Otherwise each row has said that the person has left.
        accounts = [row for row, name in zip(table.rows, names, strict=True) if name in users]
        _check_other_columns(table, accounts, {index, *skipped}, labels)
    columns = table.column_use([index]) if len(table.header.keywords) > 1 else ColumnUse()
    return Leavers({row.line: name for row, name in zip(table.rows, names, strict=True) if name}, columns)


def _is_header(header: Header, users: Container[str]) -> bool:
    if 0 in header.find(Column.USER):
        return True
    # In a line that begins with a user name, a later "Login" is that person's display name.
    if header.row.cells[0] in users:
        return False
    others = header.find(*_IDENTIFIERS, Column.NAME, Column.STATUS, *FLAGS)
    return bool(header.find(Column.USER, *header.named) or (others and sum(map(bool, header.keywords)) > 1))


def _numbered_header(rows: list[Row], named: Mapping[Column, str]) -> Header:
    """Return headings for a list that has none."""
    width = max((len(row.cells) for row in rows), default=1)
    header = numbered_header(width, {Column.USER: "1", **named})
    if not header.has_named_columns():
        raise UserError(N_("Nothing was changed. The file lacks a heading that --columns names. Correct it."))
    return header


def _user_columns(table: Table, users: Container[str]) -> list[int]:
    """Return the columns that may hold the user names."""

    def mostly_names_accounts(index: int) -> bool:
        """A few internal ids, row numbers or first names may equal user names by chance."""
        cells = [row.cell(index) for row in table.rows]
        return 2 * sum(cell in users and not _ROW_NUMBER.fullmatch(cell) for cell in cells) >= len(cells)

    header = table.header
    if stated := header.find(Column.USER):
        return stated
    if 0 in header.find(Column.STUDENT_NUMBER, Column.EMAIL):
        return [0]
    begins_with_name = 0 in header.find(Column.NAME) and not header.find(Column.SURNAME)
    unsure = header.find(Column.USER_ID) or ([0] if begins_with_name else [])
    return [*header.best(Column.STUDENT_NUMBER, Column.EMAIL), *filter(mostly_names_accounts, unsure)]


def _user_column(table: Table, users: Container[str]) -> int:
    if len(found := _user_columns(table, users)) == 1:
        return found[0]
    message = N_(
        "Nothing was changed, because it is unclear which column has the user names: {headings}. "
        "Name it with --columns user=HEADING"
    )
    raise UserError(message, headings=", ".join(map(quote_input, filter(None, table.header.row.cells))))


def _column_argument(header: Header, index: int) -> str:
    """Spell a column for ``--ignore-columns``: by its heading if that has letters, or else by its number."""
    word = as_argument(header.row.cells[index])
    return (
        word
        if word.replace("_", "").isalnum() and keyword(word) == header.keywords[index]
        else str(index + 1)
    )


def _check_one_block(table: Table, names: list[str], users: Container[str]) -> None:
    """Refuse a list in which accounts follow a line such as "These stay"."""
    # A plain list may begin with a title, and a header may have a second row.
    is_plain = table.header.row.line == NO_LINE
    start = next(
        (position for position, name in enumerate(names) if (name in users if is_plain else name)), 0
    )
    if odd := interruptions(table.rows[start:], names[start:], users)[:_LINES_SHOWN_MAX]:
        texts = (" ".join(dict.fromkeys(filter(None, row.cells))) for row in odd)
        raise UserError(
            _INTERRUPTED,
            lines=", ".join(
                f"{row.line} ({quote_input(text)})" for row, text in zip(odd, texts, strict=True)
            ),
            numbers=",".join(str(row.line) for row in odd),
        )


def _check_other_columns(
    table: Table, accounts: list[Row], explained: Container[int], labels: Container[str]
) -> None:
    """Refuse a column that may choose among the rows, as an X under "Formado" does."""
    header = table.header
    is_plain = header.row.line == NO_LINE

    def is_harmless(index: int) -> bool:
        cells = [row.cell(index) for row in table.rows]
        if header.kinds.get(index) is Column.STATUS:
            return True  # It is unread only because of ``--columns status=-``.
        of_accounts = [row.cell(index) for row in accounts]
        if has_partial_status(cells, labels) or mixes_codes_and_words(of_accounts, labels):
            return False
        if is_plain or not header.row.cells[index]:
            return has_descriptive_cells(cells, labels, may_be_spaces=is_plain and index == 1)
        return has_descriptive_heading(header, index) and not has_selecting_cells(cells)

    if unknown := [i for i in range(len(header.keywords)) if not (i in explained or is_harmless(i))]:
        raise UserError(
            _UNKNOWN_COLUMNS,
            headings=", ".join(quote_input(table.heading(index)) for index in unknown),
            columns=",".join(_column_argument(header, index) for index in unknown),
        )


def _check_status(table: Table, row: Row, needed: Status) -> None:
    """Refuse a row unless a status says that the person has left, and no other contradicts it."""
    verdicts = [(column.scope, table.read_status(row, column)) for column in table.status_columns]
    # A graduate may have passed a class, and may still have an enabled login, so those contradict nothing.
    decisive = [
        verdict
        for scope, verdict in verdicts
        if verdict.is_guess or (verdict.cell and scope not in (Scope.CLASS, Scope.LOGIN))
    ]
    if stated := [verdict for _, verdict in verdicts if not verdict.is_guess]:
        decisive.insert(0, max(stated))
    for status, cell, heading, is_guess in decisive:
        if status < needed:
            column = next(each for each in table.status_columns if each.heading == heading)
            message = _GUESSED if is_guess else _REFUSALS.get(status, _STILL_THERE)
            if column.scope is Scope.LOGIN and status is Status.LEFT:  # ``--map`` can't redefine a flag.
                message = _ONLY_A_FLAG
            raise UserError(
                message,
                column=_column_argument(table.header, column.position),
                line=row.line,
                given=quote_input(cell),
                heading=quote_input(heading),
                word=as_argument(cell),
            )
