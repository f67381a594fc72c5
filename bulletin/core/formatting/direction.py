"""Finds the direction of a text. Mentions, channels, links, code and acronyms don't count."""

import re
from typing import Final

_EXAMINED_CHARACTERS: Final = 1000
_RTL: Final = "\u05d0-\u08ff\ufb1d-\ufdff\ufe70-\ufefc"
_LETTER: Final = re.compile(f"([{_RTL}])|[a-zA-Z\xc0-\u1fff\u3040-\ud7ff]")

_REFERENCE: Final = re.compile(
    rf"@\S+(?:(?: (?:d[aeo]s? )?[A-ZÀ-Þ][a-zß-ɏ]+){{1,4}}(?=[,:]?\s[{_RTL}]))?|(?:#|https?://|www\.)\S+"
    r"|`[^`]*`|[A-Z]{2,}|\[[xX]\]"
)
"""Matches the parts that don't decide the direction: a mention, channel, link, code, tick or acronym.

A mention includes the capitalized words between it and right-to-left text, as in ``@Ana Souza``.
"""

_CLAUSE_END: Final = re.compile('[\n:="?\uff1a\uff1f]')
"""Only the first clause decides, since a quotation in another language may follow, as after "Translate:"."""


def _first_strong(text: str) -> str:
    letter = _LETTER.search(text)
    return "auto" if letter is None else "rtl" if letter[1] else "ltr"


def line_direction(line: str) -> str:
    """Return ``rtl`` if most words are right-to-left, and otherwise the direction of the first word."""
    words = _REFERENCE.sub("", line[:_EXAMINED_CHARACTERS]).split()
    votes = [each for each in map(_first_strong, words) if each != "auto"] or ["auto"]
    return "rtl" if 2 * votes.count("rtl") > len(votes) else votes[0]


def direction(text: str) -> str:
    """Return a value for HTML's ``dir``. It is ``auto`` unless the text's first letter would mislead."""
    head = text[:_EXAMINED_CHARACTERS]
    clauses = _CLAUSE_END.split(_REFERENCE.sub("", head))
    own = line_direction(next(filter(_LETTER.search, clauses), ""))
    return "auto" if own == _first_strong(head) else own


def with_direction_mark(text: str) -> str:
    """Prepend an invisible mark if plain text needs one to run in its `direction`."""
    return {"auto": "", "ltr": "\u200e", "rtl": "\u200f"}[direction(text)] + text
