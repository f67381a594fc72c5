"""Parses the file of ``--names``: lines of the form ``OLD = NEW``, or the rows of a spreadsheet."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Final, NamedTuple

from bulletin.cli.admin.importer.phone_numbers import has_phone_number
from bulletin.core.board.text.name_words import words_of
from bulletin.core.board.text.validation import visible_form, writable_name
from bulletin.core.class_lists.headings import Column, Header
from bulletin.core.class_lists.languages import any_language
from bulletin.core.class_lists.rows import Row
from bulletin.core.class_lists.table import TITLE_ROWS_MAX, split_table
from bulletin.core.errors import N_, Refusal
from bulletin.core.limits import MIB, NAME_BYTES_MAX
from bulletin.i18n import UserError
from bulletin.runtime.text_input import SPREADSHEETS, detect_encoding, normalize_text

_FILE_BYTES_MAX: Final = 4 * MIB

_COMMENT: Final = re.compile(r"\s*#(?: .*|[^=,;\t]*)")
_THREE_CELLS: Final = re.compile(r"(?:\s*+[^=;\t]++[;\t]){2}|(?:[^=,]++,(?! )){2}")
"""Matches a row in which any ``=`` comes after the second cell, unlike ``Souza, Ana, mãe = ana``."""

_NEW_WORD: Final = re.compile(any_language(lambda each: each.renaming.new))
_HEADING_WORD: Final = re.compile(f"{_NEW_WORD.pattern}|" + any_language(lambda each: each.renaming.other))

_CONTACT_AS_NAME: Final = N_(
    "Line {line} of {file} would rename somebody to {name}, which looks like a phone number or an e-mail "
    "address. Put the headings Old and New above the two columns to use."
)


class _Columns(NamedTuple):
    indexes: list[int]
    is_guess: bool
    """Whether only its position suggests the column of new names."""


class NamesFile(NamedTuple):
    """The pairs of old and new names.

    :param titles: skipped rows that may be mistakes, each with the error to raise if it names an author.
    """

    pairs: list[tuple[str, str]]
    titles: dict[str, UserError]
    encoding: str = "utf-8"


def read_names_file(path: Path) -> NamesFile:
    """Read a file of names.

    :raises UserError: it is unreadable, or a row after the titles lacks a valid new name.
    """
    text, encoding = _read_text(path)
    rows = sorted(_rows(text))
    header, (columns, is_guess) = _find_header(rows)
    if columns:
        above, rows = [row for row in rows[:header] if not _is_title(row)], rows[header + 1 :]
    else:
        first = next((index for index, row in enumerate(rows[:TITLE_ROWS_MAX]) if not _is_title(row)), 0)
        above, rows = rows[:first], rows[first:]
        columns = sorted({index for row in rows for index, cell in enumerate(row.cells) if cell})[:2]
    titles = {next(filter(None, row.cells)): _invalid(path, row) for row in above}
    pairs = []
    for row in rows:
        cells = row.cells if _is_assignment(row.text) else [row.cell(column) for column in columns]
        if len(cells) < 2 or not cells[0] or not _is_valid(new := visible_form(cells[1]).lstrip("#@")):
            raise _invalid(path, row)
        # Authors' names are public.
        if is_guess and len(row.cells) > 2 and (has_phone_number(new) or "@" in new):
            raise UserError(_CONTACT_AS_NAME, line=row.line, file=path, name=new)
        pairs.append((cells[0], new))
    return NamesFile(pairs, titles, encoding)


def _read_text(path: Path) -> tuple[str, str]:
    try:
        with path.open("rb") as file:
            data = file.read(_FILE_BYTES_MAX + 1)
        if len(data) > _FILE_BYTES_MAX:
            raise UserError(N_("{file} is too large for a file of names."), file=path)
        encoding = detect_encoding(data, SPREADSHEETS)
        return normalize_text(data.decode(encoding)), encoding
    except OSError as error:
        raise UserError(N_("Cannot read {file}: {why}"), file=path, why=error.strerror) from None
    except UnicodeDecodeError:
        raise UserError(N_("{file} is not valid text. Save it as UTF-8."), file=path) from None


def _rows(text: str) -> Iterator[Row]:
    table = []
    for number, line in enumerate(re.split(r"\r\n?|\n", text.replace("\ufeff", "")), 1):
        if _COMMENT.fullmatch(line) or not line.strip():
            continue
        if _is_assignment(line):
            yield Row(number, line, [side.strip() for side in line.rsplit("=", 1)])
        else:
            table.append((number, line))
    for row in split_table("\n".join(line for _, line in table)).rows:
        yield row._replace(line=table[row.line - 1][0])


def _is_assignment(line: str) -> bool:
    return "=" in line and not _THREE_CELLS.match(line)


def _is_title(row: Row) -> bool:
    return sum(map(bool, row.cells)) == 1 and not _is_assignment(row.text)


def _find_header(rows: list[Row]) -> tuple[int, _Columns]:
    for index, row in enumerate(rows[:TITLE_ROWS_MAX]):
        if _is_assignment(row.text):
            break
        if columns := _header_columns(row):
            return index, columns
    return 0, _Columns([], is_guess=True)


def _header_columns(row: Row) -> _Columns | None:
    """Return the columns of the old and the new name, or None if this row is no header."""
    words = {index: set(words_of(cell)) for index, cell in enumerate(row.cells) if cell}
    header = Header(row)
    names, users = header.find(Column.NAME), header.find(Column.USER)
    headings = [
        i
        for i, each in words.items()
        if i in names + users or (each and all(map(_HEADING_WORD.fullmatch, each)))
    ]
    if len(headings) < 2 or words[headings[0]] == words[headings[1]]:  # `Aluno;aluno` is a pair
        return None
    labeled = [index for index in headings if any(map(_NEW_WORD.fullmatch, words[index]))]
    labeled += [index for index in headings[1:] if index in users]
    new = labeled[0] if labeled else headings[1]
    return _Columns([next(index for index in headings if index != new), new], is_guess=not labeled)


def _is_valid(name: str) -> bool:
    try:
        writable_name(name, "user")
    except Refusal:
        return False
    return True


def _invalid(path: Path, row: Row) -> UserError:
    template = N_(
        "Line {line} of {file} is not of the form OLD = NEW, with a valid name of at most {most} "
        "bytes: {text}"
    )
    return UserError(template, line=row.line, file=path, most=NAME_BYTES_MAX, text=row.text[:200])
