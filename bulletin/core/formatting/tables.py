"""Finds tables in a text: Markdown's, and tab-separated cells pasted from a spreadsheet."""

import re
from collections.abc import Iterator
from typing import Final

from bulletin.core.board.text.indentation import is_preformatted
from bulletin.core.formatting.formulas import split_formulas
from bulletin.core.value_class import value

COLUMNS_MAX: Final = 100

_RULE_CELL: Final = r" *:?-+:? *"
_MARKDOWN: Final = re.compile(
    rf"^(?!  |\t|> )(?=.*\|).*\n(?=.*\|)(?: ?\|)?{_RULE_CELL}(?:\|{_RULE_CELL})*(?:\| *)?$(?:\n(?=.*\|).*)*",
    re.MULTILINE,
)
"""Matches a header, a delimiter row, and the following lines that have a pipe."""

_PIPE_CELL: Final = re.compile(r"((?:\\.|[^|])*)\|")
_LENIENT_PIPE_CELL: Final = re.compile(r"((?:`[^`]+`|\$[^$]+\$|\\\((?:[^\\]|\\[^()])+\\\)|\\.|[^|])*)\|")
"""Also accepts unescaped pipes in code and formulas. Only for overlong rows, since prices have dollars too."""

_TAB_CELL: Final = re.compile(r'(?:"((?:[^"\t]|"")*)"|[^\t\n]*)([\t\n])')
"""Matches a cell and its separator. Spreadsheets quote a cell that has a line break."""

_CODE_OR_LIST: Final = re.compile(
    r"^(?:  |> |#[a-z]+[ \t]|(?:[-*•◦▪·]|\w{1,2}[.)])\t[^\t\n]*$)|\t  +[a-zA-Z_]",
    re.MULTILINE | re.ASCII,
)
"""Matches in code, also after line numbers, and in a list from a word processor."""

_STATEMENT_END: Final = re.compile(r"[;{}]$|\t(?://|/\*|[#;] |:?=[ \t])", re.MULTILINE)
"""Matches in a line that ends like code, or has an aligned comment or assignment."""

_CONTINUATION_OR_REGISTER: Final = re.compile(r"[,\\]$|\t[$%]?(?:[a-z][0-9]+|[er]?[a-d]x),", re.MULTILINE)

_LABEL: Final = re.compile(r"^[^\t\n]*:\t(?!\t*[0-9])", re.MULTILINE)
"""Matches a label in assembly or a Makefile, but not the ``Total:`` before a number."""

_LABELED_INSTRUCTION: Final = re.compile(r"^(?:[a-z_.][\w.]*|[A-Z\d_]+):\t[.a-zA-Z]", re.MULTILINE | re.ASCII)
"""Replaces `_LABEL` if only the corner is empty, which is usual in a table and rare in code."""

_HEADING: Final = re.compile(r"(?![a-zA-Z]{1,2}[.)]$)(?:[#%] )?[a-zA-Z\xaa-\u1fff\u3040-\ud7ff][^;{}=:]*")
"""Matches a cell that begins with a letter, and is neither a statement nor the mark of a list item."""

_AMOUNT: Final = re.compile(r"(?![0-9]{4}$)[0-9.,]+")
"""Matches a number other than a year. A first row with one is no header."""

Rows = tuple[tuple[str, ...], ...]


@value
class Table:
    """Rows of equal length.

    :param source: the text as it was typed.
    :param alignments: ``center``, ``right`` or empty for each column of a Markdown table. Others have none.
    """

    source: str
    rows: Rows
    has_header: bool
    alignments: tuple[str, ...] = ()


_Found = Iterator[tuple[int, Table | None]]


def split_tables(text: str) -> Iterator[str | Table]:
    """Yield a text's tables and the texts around them. Their sources add up to the whole text."""
    for piece in split_markdown_tables(text):
        yield from [piece] if isinstance(piece, Table) else split_pasted_tables(piece)


def split_markdown_tables(text: str) -> list[str | Table]:
    return list(_split(text, _markdown_tables(text))) if "|" in text else [text]


def split_pasted_tables(text: str) -> list[str | Table]:
    if "\t" not in text:
        return [text]
    pieces = list(_split(text, _pasted_tables(text)))
    is_code = any(isinstance(each, str) and is_preformatted(each) for each in pieces)
    return [text] if is_code else pieces


def _split(text: str, found: _Found) -> Iterator[str | Table]:
    end = 0
    for start, table in found:
        if table:
            yield from (text[end:start], table)
            end = start + len(table.source)
    yield text[end:]


def _padded(source: str, rows: list[list[str]]) -> Rows:
    """Fill up short rows. Return no rows if the table is too wide, or has more cells than characters."""
    width = max(map(len, rows))
    if width > COLUMNS_MAX or width * len(rows) > len(source):
        return ()
    return tuple((*(cell.strip() for cell in row), *[""] * (width - len(row))) for row in rows)


def _pipe_cells(line: str, width: int = COLUMNS_MAX) -> list[str]:
    inside = line.strip().removeprefix("|") + " |"
    for pattern in (_PIPE_CELL, _LENIENT_PIPE_CELL):
        cells = pattern.findall(inside)
        if cells[-1] == " ":
            cells.pop()
        if len(cells) <= width:
            break
    return [_unescape_pipes(cell) if "\\|" in cell else cell for cell in cells]


def _unescape_pipes(cell: str) -> str:
    pieces = split_formulas(cell)  # in TeX, \| is a norm
    return "".join(piece if index % 2 else piece.replace("\\|", "|") for index, piece in enumerate(pieces))


def _markdown_tables(text: str) -> _Found:
    for match in _MARKDOWN.finditer(text):
        header, rule, *body = match[0].split("\n")
        marks = [cell.strip() for cell in _pipe_cells(rule)]
        cells = [_pipe_cells(line, len(marks)) for line in (header, *body)]
        if len(cells[0]) == len(marks) and (rows := _padded(match[0], cells)):
            aligned = ("" if mark[-1] != ":" else "center" if mark[0] == ":" else "right" for mark in marks)
            yield match.start(), Table(match[0], rows, True, tuple(aligned))


def _pasted_tables(text: str) -> _Found:
    rows: list[list[str]] = []
    row: list[str] = []
    start = end = 0
    for match in _TAB_CELL.finditer(f"{text}\n\n"):
        row.append(match[1].replace('""', '"') if "\n" in (match[1] or "") else match[0][:-1])
        if match[2] == "\t":
            continue
        if len(row) > 1:
            rows.append(row)
            end = match.end() - 1
        else:
            if len(rows) > 1:
                yield start, _pasted_table(text[start:end], rows)
            rows, start = [], match.end()
        row = []


def _pasted_table(source: str, cells: list[list[str]]) -> Table | None:
    first, indented = cells[0], [row for row in cells if not row[0] and any(row)]
    # Editors trim the tabs of empty cells at the end of a line. Repeated tabs in uneven rows only align text.
    is_full = all(first[1:])
    is_even = all(len(row) == len(first) or (len(row) < len(first) and is_full) for row in cells)
    # An empty first cell looks like indentation, as under a label in assembly or a Makefile.
    label = _LABELED_INSTRUCTION if indented == [first] else _LABEL
    is_code = indented and (
        not any(row[0] for row in cells)
        or label.search(source)
        or any(len(row) < len(first) for row in indented)
        or _CONTINUATION_OR_REGISTER.search(source)
    )
    # Under a row of headings, cells may hold anything.
    has_headings = not indented and all(map(_HEADING.fullmatch, first))
    has_code = not has_headings and (_STATEMENT_END.search(source) or _CODE_OR_LIST.search(source))
    if not is_even or is_code or has_code or not (rows := _padded(source, cells)):
        return None
    return Table(source, rows, not any(map(_AMOUNT.fullmatch, rows[0])))
