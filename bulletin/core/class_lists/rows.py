"""Splits a text into rows and cells.

The ``csv`` module won't do: pasted text mixes delimiters, and a stray quote must not swallow later rows.
"""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple
from unicodedata import category

from bulletin.core.board.text.name_words import words_of

CELL_LENGTH_MAX: Final = 200
"""A longer cell is truncated. It is no name either way."""

_QUOTED_CELL: Final = r'(?<![^,;|\t\n]) *+"(?>[^"]++|"")*+" *+(?![^,;|\t\n])'
_LINE: Final = re.compile(rf'([^"\n]*+|(?>{_QUOTED_CELL}|[^,;|\t\n]++|[,;|\t])*+)(?:\n++|\Z)')
_LIST_MARKER: Final = re.compile(
    r"^(?:[-*•]\s+|\d{1,4}(?: ?[.)º\u2013-]\s+|[.)-](?=[^\W\d_]{3})| (?=[^\W\d_])))"
)
_OUTER_QUOTE: Final = re.compile("^[\"'“]|[\"'”]$")
_ANNOTATION: Final = re.compile(r"\[[^][]*\]")  # Google's "First Name [Required]"


class Row(NamedTuple):
    """A row's first line number, its text, and its cells."""

    line: int
    text: str
    cells: list[str]
    has_stray_quote: bool = False

    def cell(self, index: int | None) -> str:
        """Return a cell, or an empty string if the table or this row lacks the column."""
        return self.cells[index] if index is not None and index < len(self.cells) else ""


def keyword(cell: str) -> str:
    """Reduce a heading, a role or a status to its letters and digits: ``ROW_STATUS`` is ``rowstatus``."""
    return "".join(words_of(_ANNOTATION.sub("", cell)))


def bare(cell: str) -> str:
    """Strip quotes, bullets, numbering, a leading ``@`` and invisible characters."""
    if not cell.isprintable():
        cell = "".join(each for each in cell if category(each) != "Cf")
    return _OUTER_QUOTE.sub("", _LIST_MARKER.sub("", cell.strip())).strip().removeprefix("@")


def numbered_lines(text: str) -> Iterator[tuple[int, str]]:
    """Yield the lines that are not blank. Those that a quoted cell spans become one."""
    text = text.replace("\ufeff", "").replace("\x1a", "").replace("\r\n", "\n").replace("\r", "\n")
    number = 1
    for match in _LINE.finditer(text):
        if match[1].strip(' ,;|\t"'):
            yield number, match[1].replace("\n", " ")
        number += match[0].count("\n")


def likely_delimiters(text: str) -> str:
    """Return the delimiters of a text without a header. A comma beside tabs or semicolons is in a name."""
    return ";\t" if re.search("[;\t]", re.sub(_QUOTED_CELL, "", text.replace("\r", "\n"))) else ","


def split_line(number: int, line: str, delimiters: str) -> Row:
    if len(delimiters) == 1 and '"' not in line:  # several times faster
        return Row(number, line, [cell.strip()[:CELL_LENGTH_MAX] for cell in line.split(delimiters)])
    cell = f'[{delimiters}](?: *+"((?>[^"]++|"")*+)" *+(?![^{delimiters}])|([^{delimiters}]*))'
    found = re.findall(cell, delimiters[0] + line)
    cells = [(quoted.replace('""', '"') or plain).strip()[:CELL_LENGTH_MAX] for quoted, plain in found]
    return Row(number, line, cells, any(plain.lstrip().startswith('"') for _, plain in found))


def split_rows(text: str, delimiters: str) -> Iterator[Row]:
    """Iterate over the rows that have a filled cell."""
    rows = (split_line(number, line, delimiters) for number, line in numbered_lines(text))
    return (row for row in rows if any(map(bare, set(row.cells))))
