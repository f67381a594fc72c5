"""Tells a list's indentation from pasted code's, like the page's ``model/formatting/indentation.js``."""

import re
from typing import Final

LINE_BREAK: Final = re.compile("\r\n?|[\u2028\u2029]")
"""Matches the line breaks that must be replaced with line feeds before these rules apply."""

LIST_MARK: Final = r"(?:[-*•◦]|▪\ufe0e?|[0-9]{1,9}[.)]) +(?=\S)"
"""The pattern of a list item's bullet or number, with the spaces after it. Slack nests with ◦ and ▪."""

_LIST_OR_CODE: Final = re.compile(
    rf"^([ \t]*){LIST_MARK}.*(?:\n+\1[ \t].*)*|^(?P<code>[ \t]*/\*.*(?:\n[ \t]+\*.*)+|(?:  |\t).*)",
    re.MULTILINE,
)
"""Matches a list item with the lines that are indented further; or code: a block comment, whose stars are no bullets,
or any other indented line."""


def is_preformatted(text: str) -> bool:
    """Return whether a text has a block comment, or an indented line that is under no list item."""
    return any(match["code"] or match[0].startswith(("  ", "\t")) for match in _LIST_OR_CODE.finditer(text))


def mask_indented_code(text: str) -> str:
    """Replace each ``@`` in the indented lines that are no part of a list."""
    return _LIST_OR_CODE.sub(lambda match: match[0].replace("@", "#") if match["code"] else match[0], text)
