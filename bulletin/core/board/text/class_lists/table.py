"""Splits a class list into rows and cells, and recognizes its column headings."""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple
from unicodedata import category

from bulletin.core.board.text.name_words import words_of

SEPARATOR: Final = re.compile("[,;\t\r\n]")

CELL_LENGTH_MAX: Final = 200
"""A longer cell is truncated. It is no name either way."""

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
)
"""In the order of the fields of `Columns`."""


class Columns(NamedTuple):
    """The positions of the columns that identify a person."""

    names: list[int]
    surnames: list[int]
    users: list[int]
    emails: list[int]


def find_columns(cells: list[str]) -> Columns | None:
    """Return the columns that a header row announces, or None if the row is no header."""
    titles = [" ".join(words_of(_ANNOTATION.sub("", cell))) for cell in cells]
    columns = Columns(
        *([index for index, title in enumerate(titles) if heading.fullmatch(title)] for heading in _HEADINGS)
    )
    columns.surnames.sort(key=lambda index: not re.search("middle|meio", titles[index]))
    return columns if columns.names or columns.users or columns.emails else None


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
    # Beside tabs or semicolons, a comma is part of a name.
    delimiters = ";\t" if re.search("[;\t]", _QUOTED_CELL.sub("", text)) else ","
    cell = re.compile(f'[{delimiters}](?: *+"((?:[^"]|"")*+)" *+(?![^{delimiters}])|([^{delimiters}]*))')

    def cells_of(line: str) -> list[str]:
        found = cell.findall(delimiters[0] + line)
        return [(quoted or plain).strip()[:CELL_LENGTH_MAX] for quoted, plain in found]

    lines = _LINE_BREAK.split(_QUOTED_CELL.sub(lambda match: _LINE_BREAK.sub(" ", match[0]), text))
    rows = ((line, cells_of(line)) for line in lines if line.strip(' ,;\t"'))
    return ((line, cells) for line, cells in rows if any(map(bare, filter(None, cells))))
