"""Shows names where there is only plain text, so that none passes for the words or the badge around it."""

import re
from typing import Final

from bulletin.core.board.text.confusables import skeleton
from bulletin.core.input_checks.chosen_text import SHIELD

_SEPARATOR: Final = re.compile(rf"[:,()\[\]<>·↩{SHIELD}]|''|(?:^| )[#@]")
"""Matches, in a name's skeleton, what separates a name from its surroundings in a terminal or a push."""


def quoted(text: str) -> str:
    """Return a text in quotation marks, with a backslash before everything in it that looks like one."""
    escaped = (f"\\{each}" if each == "\\" or skeleton(each) == "''" else each for each in text)
    return f'"{"".join(escaped)}"'


def delimited(name: str) -> str:
    """Return a name as it is, or in quotation marks if a part of it could be taken for what surrounds it."""
    return quoted(name) if _SEPARATOR.search(skeleton(name)) else name
