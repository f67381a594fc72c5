"""Splits a class list into rows and cells, and recognizes its column headings."""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple
from unicodedata import category

from bulletin.core.board.text.name_words import words_of

SEPARATOR: Final = re.compile("[,;\t\r\n]")

CELL_LENGTH_MAX: Final = 200
"""A longer cell is truncated. It is no name either way."""

TITLE_ROWS_MAX: Final = 20
"""The header must be among this many rows."""

_HEADER_LENGTH_MAX: Final = 1000
"""How much of a line is examined to detect the delimiter."""

_QUOTED_CELL: Final = re.compile(r'(?<![^,;\t\r\n])"(?:[^"]|"")*+"(?![^,;\t\r\n])')
_LINE_BREAK: Final = re.compile("[\r\n]+")
_LIST_MARKER: Final = re.compile(
    r"^(?:[-*•]\s+|\d{1,4}(?: ?[.)º\u2013-]\s+|[.)-](?=[^\W\d_]{3})| (?=[^\W\d_])))"
)
_OUTER_QUOTE: Final = re.compile("^[\"'“]|[\"'”]$")
_ANNOTATION: Final = re.compile(r"\[[^][]*\]")  # Google's "First Name [Required]"

_OF_STUDENT: Final = "(?: d[aeo](?: a)? (?:alun[oa]|estudante|membro))?(?: a)?"
_HEADINGS: Final = (
    re.compile(
        "(?:(?:full|first|given|display|student|member|primeiro) ?)?"
        "(?:name|nickname|student|nome|nombre|alun[oa]|estudante)s?(?: completo| proprio)?"
        f"(?: last name| surname| sobrenome| apelido)?{_OF_STUDENT}"
    ),
    re.compile(
        "(?:surname|(?:last|middle|family) ?name|sobrenome|apell?ido|ultimo nome"
        r"|nome d[eo] (?:familia|meio))s?\b.*"
    ),
    re.compile(
        "(?:user ?(?:name)?|login|(?:(?:nome|nombre|identificacao) d[eo] )?(?:usuario|utilizador))s?(?: a)?"
    ),
    re.compile(f"(?:(?:member|student|primary|endereco de) )?e ?mail(?: address)?{_OF_STUDENT}"),
    re.compile(
        "(?:student|employee|user) ?(?:id|number)|id ?number|numero de identificacao(?: id)?|matricula|ra"
        "|(?:id|codigo|numero) d[aeo] (?:alun[oa]|estudante|matricula|usuario)"
    ),
)
"""In the order of the fields of `Columns`."""


class Columns(NamedTuple):
    """The positions of the columns that identify a person."""

    names: list[int]
    surnames: list[int]
    users: list[int]
    emails: list[int]
    ids: list[int]


def find_columns(cells: list[str]) -> Columns | None:
    """Return the columns that a header row announces, or None if the row is no header."""
    titles = [" ".join(words_of(_ANNOTATION.sub("", cell))) for cell in cells]
    columns = Columns(
        *([index for index, title in enumerate(titles) if heading.fullmatch(title)] for heading in _HEADINGS)
    )
    columns.surnames.sort(key=lambda index: not re.search("middle|meio", titles[index]))
    if "apelido" in titles and columns.emails and not columns.names:  # in Brazil a nickname, not a surname
        return columns._replace(names=[titles.index("apelido")], surnames=[])
    return columns if columns.names or columns.users or columns.emails else None


def keyword(cell: str) -> str:
    """Reduce a heading, a role or a status to its letters and digits: ``ROW_STATUS`` becomes ``rowstatus``."""
    return "".join(words_of(_ANNOTATION.sub("", cell)))


def bare(cell: str) -> str:
    """Strip quotes, bullets, numbering, a leading ``@`` and invisible characters."""
    if not cell.isprintable():
        cell = "".join(each for each in cell if category(each) != "Cf")
    return _OUTER_QUOTE.sub("", _LIST_MARKER.sub("", cell.strip())).strip().removeprefix("@")


def split_rows(text: str) -> Iterator[tuple[str, list[str]]]:
    """Iterate over the lines that have a filled cell, with their cells.

    The ``csv`` module won't do: pasted text mixes delimiters, and a stray quote must not swallow later rows.
    """
    text = text.replace("\ufeff", "")
    unfolded = _QUOTED_CELL.sub(lambda match: _LINE_BREAK.sub(" ", match[0]), text)
    lines = [line for line in _LINE_BREAK.split(unfolded) if line.strip(' ,;\t"')]
    # Without a header, a comma beside tabs or semicolons is part of a name.
    delimiters = _header_delimiter(lines) or (
        ";\t" if re.search("[;\t]", _QUOTED_CELL.sub("", text)) else ","
    )
    rows = ((line, _split_line(line, delimiters)) for line in lines)
    return ((line, cells) for line, cells in rows if any(map(bare, set(cells))))


def _split_line(line: str, delimiters: str) -> list[str]:
    cell = f'[{delimiters}](?: *+"((?:[^"]|"")*+)" *+(?![^{delimiters}])|([^{delimiters}]*))'
    found = re.findall(cell, delimiters[0] + line)
    return [(quoted or plain).strip()[:CELL_LENGTH_MAX] for quoted, plain in found]


def _header_delimiter(lines: list[str]) -> str | None:
    """Return the delimiter of the first header with several columns, or None if there is none."""
    for line in lines[:TITLE_ROWS_MAX]:
        for delimiter in filter(line.__contains__, "\t;,"):
            cells = _split_line(line[:_HEADER_LENGTH_MAX], delimiter)
            if len(cells) > 1 and find_columns(cells):
                return delimiter
    return None
