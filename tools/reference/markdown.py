"""Markdown formatting for the generated pages."""

import re
from collections.abc import Iterable, Sequence


def code(*names: object) -> str:
    return ", ".join(f"`{name}`" for name in names if name)


def escape(text: str) -> str:
    """Escape the characters of plain text that Markdown would interpret."""
    return re.sub(r"[\\`*<]", r"\\\g<0>", text)


def table(headings: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Return a table, or an empty string if there are no rows."""
    body = [_row(row) for row in rows]
    return "\n".join((_row(headings), "|---" * len(headings) + "|", *body)) if body else ""


def _row(cells: Sequence[str]) -> str:
    return "| " + " | ".join(" ".join(cell.split()).replace("|", r"\|") for cell in cells) + " |"


def page(*blocks: str) -> str:
    return "\n\n".join(filter(None, blocks)) + "\n"
