"""Aligns a post's tab-separated cells for a terminal, where an empty cell would shift those after it."""

from typing import Final

import wcwidth

from bulletin.core.board.text.indentation import LINE_BREAK
from bulletin.core.formatting.blocks import FENCE
from bulletin.core.formatting.tables import Table, split_tables
from bulletin.runtime.escape import escape_controls

_PADDED_WIDTH_MAX: Final = 40
"""A longer cell shifts the rest of its own row, instead of widening all rows."""


def align_pasted_tables(text: str) -> str:
    """Return a text with its pasted tables in columns. Markdown tables and code stay as typed."""
    sections = LINE_BREAK.sub("\n", text).split(FENCE)
    sections[::2] = (_aligned_prose(prose) for prose in sections[::2])
    return FENCE.join(sections)


def _aligned_prose(prose: str) -> str:
    result = ""
    for piece in split_tables(prose):
        if isinstance(piece, str):
            result += piece
        else:
            # A post's first line follows its author's name, so a table begins on the next one.
            result = (result or "\n") + (piece.source if piece.alignments else _columns(piece))
    return result


def _columns(table: Table) -> str:
    rows = [[escape_controls(" ".join(cell.split())) for cell in row] for row in table.rows]
    widths = [min(_PADDED_WIDTH_MAX, max(map(wcwidth.width, column))) for column in zip(*rows, strict=True)]
    return "\n".join(" | ".join(map(wcwidth.ljust, row, widths, strict=True)).rstrip() for row in rows)
