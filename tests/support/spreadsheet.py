"""Reads a table as spreadsheets do."""

import csv
import io
import re

_SIGNS = tuple("=+-@＝＋－＠")


def formulas_in(text):
    """Return the cells that begin a formula, for each choice of separators, with and without quoting."""
    cells = re.split("[,;\t\r\n]", text)
    for delimiter in ",;\t":
        cells += (cell for row in csv.reader(io.StringIO(text), delimiter=delimiter) for cell in row)
    return [cell for cell in cells if cell.lstrip('" ').startswith(_SIGNS)]
