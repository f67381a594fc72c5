"""Converts an ``.xlsx`` workbook to the tab-separated text that copying its cells would give."""

import csv
import io
import re
import warnings
from typing import Any, Final

from openpyxl import load_workbook

from bulletin.cli.archive import Archive, damage_error
from bulletin.core.board.text.class_lists.rows import CELL_LENGTH_MAX
from bulletin.core.errors import N_
from bulletin.core.limits import MIB
from bulletin.i18n import UserError

UNPACKED_BYTES_MAX: Final = 64 * MIB
CELLS_MAX: Final = 2_000_000

_EXACT_NUMBER_MAX: Final = 10**15 - 1
"""Spreadsheets round a longer number."""

_HIDDEN_ROW: Final = re.compile(rb'<(?:\w+:)?row(?=[^<>]* hidden="(?:1|true)")[^<>]*+(?<!/)>\s*+<(?!/)')
_MASK_PART: Final = re.compile(r'([0#])|\\(.)|"([^"]*)"|([-/ ])')


def read_workbook(archive: Archive, data: bytes) -> str:
    """Return the text of the only visible sheet that has any.

    Several sheets and hidden rows are refused: either way of reading them could remove the wrong people.
    """
    if sum(archive.sizes.values()) > UNPACKED_BYTES_MAX:
        raise _too_large()
    for name in archive.sizes:
        if name.startswith("xl/worksheets/"):
            with archive.open(name) as file:  # openpyxl's streaming mode omits the rows' attributes
                if _HIDDEN_ROW.search(file.read(UNPACKED_BYTES_MAX)):
                    raise UserError(
                        N_("The workbook has hidden or filtered rows. Show them, or delete them.")
                    )
    try:
        with warnings.catch_warnings(action="ignore"):  # about styles and extensions that it doesn't know
            book = load_workbook(io.BytesIO(data), read_only=True, data_only=True, keep_links=False)
            texts = _read_sheets([sheet for sheet in book.worksheets if sheet.sheet_state == "visible"])
    except UserError:
        raise
    except Exception as error:  # openpyxl has no exception class for a damaged file
        raise damage_error(str(archive.path), type(error).__name__) from error
    if len(texts) > 1:
        message = N_("The workbook has several sheets: {sheets}. Save the one with the list as its own file.")
        raise UserError(message, sheets=", ".join(map(repr, texts)))
    return "".join(texts.values())


def _too_large() -> UserError:
    message = N_("The workbook has more than {cells} cells, or {most} MiB when unpacked. Save it as CSV.")
    return UserError(message, cells=CELLS_MAX, most=UNPACKED_BYTES_MAX // MIB)


def _read_sheets(sheets: list[Any]) -> dict[str, str]:
    """Return the text of each sheet that has any, by its title."""
    texts, cells = {}, 0
    for sheet in sheets:
        sheet.reset_dimensions()  # Some programs declare too few rows.
        text = io.StringIO()
        writer = csv.writer(text, delimiter="\t", lineterminator="\n")
        for row in sheet.iter_rows():
            cells += len(row) or 1
            if cells > CELLS_MAX or text.tell() > UNPACKED_BYTES_MAX:
                raise _too_large()
            shown = [" ".join(_shown(cell)[:CELL_LENGTH_MAX].splitlines()) for cell in row]
            writer.writerow(shown if any(shown) else [])
        if content := text.getvalue().rstrip("\n"):
            texts[sheet.title] = content
    return texts


def _shown(cell: Any) -> str:
    value = cell.value
    if type(value) not in (int, float) or value < 0 or value % 1:
        return "" if value is None else str(value)
    return f"{value:E}" if value > _EXACT_NUMBER_MAX else _masked(str(int(value)), cell.number_format)


def _masked(digits: str, number_format: str) -> str:
    """Apply a format such as ``00000`` or ``000-00``. Any other kind leaves the digits as they are."""
    mask = re.sub(r"\[[^][]*\]|_.", "", number_format.partition(";")[0])  # locales, colours and padding
    parts = _MASK_PART.findall(mask)
    places = sum(bool(part[0]) for part in parts)
    if _MASK_PART.sub("", mask) or not places:
        return digits
    shown = ""
    for place, *literals in reversed(parts):
        if place:
            places -= 1
            digits, taken = (digits[:-1], digits[-1:]) if places else ("", digits)
            shown = (taken or place.strip("#")) + shown
        else:
            shown = "".join(literals) + shown
    return shown
