"""Writes the tables that people open in a spreadsheet, so that it runs no name as a formula.

A spreadsheet splits at a comma, a semicolon or a tab, depending on its locale and not on the file. So a cell
may begin after any of these. Quotes don't help, since they count only at the start of a cell.
"""

import csv
import io
import re
from collections.abc import Iterable
from typing import Final, Literal

from bulletin.runtime.escape import escape_controls

_FORMULA_START: Final = re.compile(r'(?:^|(?<=[,;]))(?=\s*[-=+@"\uff0b\uff0d\uff1d\uff20])')
"""A spreadsheet may strip spaces and a quote before the sign, and read a full-width sign as a plain one."""


def as_cell(text: str) -> str:
    """Return a text as `table_line` writes it, with an apostrophe wherever a formula could begin."""
    return _FORMULA_START.sub("'", escape_controls(text))


def table_line(cells: Iterable[str], delimiter: Literal[",", "\t"]) -> str:
    """Return a row without its line break."""
    if delimiter == "\t":  # No cell has a tab, so none needs quotes.
        return delimiter.join(map(as_cell, cells))
    line = io.StringIO()
    csv.writer(line, lineterminator="").writerow(map(as_cell, cells))
    return line.getvalue()
