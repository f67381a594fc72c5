"""Scans a worksheet's XML for what openpyxl's streaming mode omits, or finds too slowly.

An XML parser needs many seconds for a million rows, so this module uses regular expressions.
"""

import re
from collections.abc import Iterator
from typing import Final

_TAG: Final = rb"<(?:\w++:)?"
_END_TAG: Final = rb"</[\w:]++>"
_WORKSHEET: Final = re.compile(_TAG + rb"worksheet\b")
_EMPTY_CELL: Final = rb"%sc\b[^>]*+(?:(?<=/)>|>%s)\s*+" % (_TAG, _END_TAG)
_EMPTY_ROWS: Final = re.compile(
    rb"(?>%srow\b[^<>]*+(?:(?<=/)>|>\s*+(?>%s)*+%s)\s*+)++" % (_TAG, _EMPTY_CELL, _END_TAG)
)
_UNNUMBERED_ROW: Final = re.compile(_TAG + rb"row\b(?![^<>]*\sr=)")
_HIDDEN_ROW: Final = re.compile(_TAG + rb"""row(?=[^<>]*\shidden=["'][1t])[^<>]*+(?<!/)>\s*+<(?!/)""")
_MERGED_RANGE: Final = re.compile(_TAG + rb"""mergeCell\s++ref=["']([\w$:]++)""")
_FORMULA_WITHOUT_RESULT: Final = re.compile(
    rb"%sc\b([^<>]*+)>\s*+%sf\b[^<>]*+(?:(?<=/)>|>[^<]*+%s)\s*+(%sv\s*+(?:/>|></)|</)"
    % (_TAG, _TAG, _END_TAG, _TAG)
)


def is_worksheet(xml: bytes) -> bool:
    return bool(_WORKSHEET.search(xml, 0, 1000))


def without_empty_rows(xml: bytes) -> bytes:
    """Drop the rows that have only formatting, unless the next row's number depends on them."""
    return _EMPTY_ROWS.sub(lambda rows: rows[0] if _UNNUMBERED_ROW.match(xml, rows.end()) else b"", xml)


def count_filled_cells(xml: bytes) -> int:
    return sum(map(xml.count, (b"</c>", b":c>")))


def count_cells(xml: bytes) -> int:
    return sum(map(xml.count, (b"<c ", b"<c>", b"<c/", b":c ")))


def has_hidden_row(xml: bytes) -> bool:
    return bool(_HIDDEN_ROW.search(xml))


def merged_ranges(xml: bytes) -> Iterator[str]:
    """Yield ranges such as ``C2:C3``."""
    return (match[1].decode() for match in _MERGED_RANGE.finditer(xml))


def formula_without_result(xml: bytes) -> str | None:
    """Return the address of the first formula that was never calculated. openpyxl reads it as empty."""
    for match in _FORMULA_WITHOUT_RESULT.finditer(xml):
        is_empty_text = match[2] != b"</" and re.search(rb"\st=.str", match[1])
        if not is_empty_text:
            address = re.search(rb"\sr=.(\w{1,10})", match[1])
            return address[1].decode() if address else "?"
    return None
