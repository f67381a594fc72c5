"""Separates the author's text from the lines that are added for clients without support for attachments."""

import re
from collections.abc import Sequence
from typing import Protocol


class NamedFile(Protocol):
    """An attachment of a post or of a request."""

    @property
    def id(self) -> str: ...

    @property
    def name(self) -> str: ...


def split_attachment_lines(text: str, files: Sequence[NamedFile]) -> tuple[str, dict[str, str]]:
    """Split a post into the author's text and its trailing attachment lines, keyed by file id."""
    lines = text.split("\n")
    lines_by_id: dict[str, str] = {}
    while lines:
        unmatched = (file for file in reversed(files) if file.id not in lines_by_id)
        file = next((file for file in unmatched if _is_line_for(file, lines[-1])), None)
        if file is None:
            break
        lines_by_id[file.id] = lines.pop()
    return "\n".join(lines), lines_by_id


def _is_line_for(file: NamedFile, line: str) -> bool:
    return re.fullmatch(rf"{re.escape(file.name)}( \S*/api/file/{re.escape(file.id)}/\S+)?", line) is not None
