"""Reads a registrar's CSV file, which has the columns ``space``, ``user`` and ``role``.

A row that can't be understood fails the whole file: skipping it could remove that person from a space.
"""

import csv
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Final, NamedTuple

from bulletin.core.board.settings import MEMBER, MODERATOR, OWNER
from bulletin.core.board.text import validation
from bulletin.core.board.text.class_lists.table import TITLE_ROWS_MAX
from bulletin.core.board.text.name_words import words_of
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_, Refusal
from bulletin.core.limits import MIB, NAME_BYTES_MAX
from bulletin.i18n import UserError
from bulletin.runtime.text_input import decode, stdin_closed_error
from bulletin.transport.endpoints import quote_input

FILE_BYTES_MAX: Final = 64 * MIB

_HEADINGS: Final = ({"space", "espaco"}, {"user", "username", "usuario"}, {"role", "papel"})
_DELIMITERS: Final = ",;\t|"
_WORKBOOK_SIGNATURES: Final = (b"PK\3\4", b"\xd0\xcf\x11\xe0")
_SCIENTIFIC_NOTATION: Final = re.compile(r"\d(?:[.,]\d+)?[eE]\+\d+")
_ROLES: Final = {
    **dict.fromkeys(("owner", "teacher", "dono", "dona", "professor", "professora"), OWNER),
    **dict.fromkeys(("moderator", "assistant", "moderador", "moderadora", "monitor", "monitora"), MODERATOR),
    **dict.fromkeys(("member", "student", "membro", "aluno", "aluna", "estudante"), MEMBER),
    "editingteacher": OWNER,  # Moodle's name
    "": "",
}


class Enrolment(NamedTuple):
    """One row. An empty role enrols a newcomer as a member, and keeps the role of anybody else."""

    space: str
    user: str
    role: str


def read_enrolments(file: str) -> list[Enrolment]:
    """Return the rows of a file, or of standard input for ``-``."""
    if file == "-" and sys.stdin is None:
        raise stdin_closed_error()
    try:
        with sys.stdin.buffer if file == "-" else Path(file).expanduser().open("rb") as source:
            data = source.read(FILE_BYTES_MAX + 1)
        if len(data) > FILE_BYTES_MAX:
            message = N_("The file is larger than {most} MiB. Split it, keeping each space in one part.")
            raise UserError(message, most=FILE_BYTES_MAX // MIB)
        if data.startswith(_WORKBOOK_SIGNATURES):
            raise UserError(N_("This is a workbook or an archive. Save the sheet as CSV in UTF-8."))
        return parse_enrolments(decode(data))
    except OSError as error:
        raise UserError(N_("Cannot read {file}: {why}"), file=file, why=error.strerror) from None
    except UnicodeDecodeError:
        raise UserError(N_("The list is not text in a known encoding. Save it as CSV in UTF-8.")) from None


def parse_enrolments(text: str) -> list[Enrolment]:
    lines = [line.strip(" \ufeff\x1a") + "\n" for line in text.split("\n")]
    start, delimiter, columns = _find_header(lines)
    rows = _rows(lines, start, delimiter)
    _, header = next(rows)
    enrolments = []
    for line, cells in rows:
        if any(cells[len(header) :]):
            message = N_("Line {line} has more cells than the header. Quote the names that contain {mark}")
            raise UserError(message, line=line, mark=quote_input(delimiter))
        if any(cells) and cells != header:  # concatenated files repeat it
            enrolments.append(_enrolment(line, *("".join(cells[index : index + 1]) for index in columns)))
    if not enrolments:
        raise UserError(N_("The list names nobody. Give one person in each line."))
    return enrolments


def _find_header(lines: list[str]) -> tuple[int, str, list[int]]:
    """Return the header's index, its delimiter, and the positions of the three columns."""
    for start, line in enumerate(lines[:TITLE_ROWS_MAX]):
        for delimiter in _DELIMITERS:
            cells = next(
                csv.reader([line[: csv.field_size_limit()]], delimiter=delimiter, skipinitialspace=True)
            )
            titles = ["".join(words_of(cell)) for cell in cells]
            found = [[index for index, title in enumerate(titles) if title in names] for names in _HEADINGS]
            if all(len(indexes) == 1 for indexes in found):
                return start, delimiter, [index for (index,) in found]
    raise UserError(N_("The file needs a header that names each of these columns once: space,user,role"))


def _rows(lines: list[str], start: int, delimiter: str) -> Iterator[tuple[int, list[str]]]:
    """Yield the first line number and the cells of each row."""
    # Strict, so that a stray quote is an error instead of swallowing the later rows.
    reader = csv.reader(lines[start:], delimiter=delimiter, skipinitialspace=True, strict=True)
    line = start + 1
    try:
        for cells in reader:
            yield line, [normalize_name(" ".join(cell.split())) for cell in cells]
            line = start + reader.line_num + 1
    except csv.Error:
        raise UserError(N_("Line {line} has a misplaced quotation mark. Correct it."), line=line) from None


def _enrolment(line: int, space: str, user: str, role: str) -> Enrolment:
    if not (space and user):
        raise UserError(N_("Line {line} lacks the space or the user. Complete it, or remove it."), line=line)
    if _SCIENTIFIC_NOTATION.fullmatch(user):
        message = N_("Line {line}: a spreadsheet rounded the user to {given}. Import that column as text.")
        raise UserError(message, line=line, given=quote_input(user))
    if role.lower() not in _ROLES:
        message = N_("Line {line}: {given} is not a role. Use owner, moderator or member.")
        raise UserError(message, line=line, given=quote_input(role))
    try:
        validation.name(space, "espaco")
    except Refusal:
        message = N_("Line {line}: {given} can't name a space. Use up to {most} bytes of visible text.")
        raise UserError(message, line=line, given=quote_input(space), most=NAME_BYTES_MAX) from None
    return Enrolment(space, user, _ROLES[role.lower()])
