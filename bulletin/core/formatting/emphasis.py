"""Finds the marks for bold, italics and strikethrough, and leaves other stars, underscores and tildes alone."""

import re
from typing import Final

from bulletin.core.board.text.mentions import UNSPACED

STYLES: Final = {
    "*": {"bold"},
    "**": {"bold"},
    "***": {"bold", "italic"},
    "_": {"italic"},
    "~": {"struck"},
    "~~": {"struck"},
}
"""The styles that each mark stands for."""

WORD: Final = "a-zA-Z0-9\xc0-\u1fff\u2070-\u2fff\u3040-\ufeff\U00010000-\U0010ffff"
"""Letters, digits and emoji, approximately, as the contents of a character class."""

_RUN: Final = re.compile(rf"\n|\*+|_+|~+|[{WORD}]+")

_PUNCTUATION: Final = "，。、：；！？．،؛؟۔।॥։።（「『【《〈）」』】》〉"
"""The punctuation of other scripts. In Chinese and Japanese, it takes the place of a space on either side of a mark."""

# These match the characters before and after a mark. Beside a letter, a bracket or a quotation mark may be around the
# mark; beside other signs, only a space, a mark or the end of a sentence. So COUNT(*), ["*"], *.log and /* stay.
_OPENS: Final = re.compile(
    rf"""[\s(\[{{<"'“‘«„¿¡*_~{_PUNCTUATION}][{WORD}@#]|[\s*_~{_PUNCTUATION}][^\s{WORD}.,;:)\]}}>/]"""
)
_CLOSES: Final = re.compile(
    rf"""[{WORD}][\s.,;:!?…)\]}}>"'”’»*_~{_PUNCTUATION}–—-]|[^\s{WORD}(\[{{</][\s.,;:!?…*_~{_PUNCTUATION}]"""
)

_LITERAL_TILDE: Final = re.compile(r"~(?:=|[a-z][a-z0-9_.-]{0,31}/[^\s~]*(?!\S))")
"""Matches the operator ``~=`` and a home directory such as ``~ana/src``, which open no strikethrough."""

_ITALICS_EDGE: Final = re.compile(
    rf"""((?:^|[\s(\[{{"'“‘«*~])_+(?=[{WORD}*~@#(\["“]|\Z))|_(?![{WORD}])|\n(?!_)"""
)


def ends_in_italics(text: str, *, italic: bool) -> bool:
    """Return whether italics are open after a text, given whether they were before it."""
    edges = _ITALICS_EDGE.findall(text)
    return bool(edges[-1]) if edges else italic


def _outside(character: str, mark: str) -> str:
    # Scripts without spaces need none around a double mark, but 长*宽*高 is a product.
    return " " if len(mark) > 1 and UNSPACED.match(character) else character


def find_marks(text: str) -> list[tuple[int, str]]:
    """Return the offset and text of each mark, in order. Both marks of a pair are on one line, around a word."""
    marks: list[tuple[int, str]] = []
    unclosed: dict[str, list[int]] = {mark: [] for mark in STYLES}
    last_word = last_opening_end = -1
    padded = f"\n{text}\n"
    for match in _RUN.finditer(text):
        run, (start, end) = match[0], match.span()
        if run == "\n":
            unclosed = {mark: [] for mark in STYLES}
        elif run in STYLES:
            before, after, openings = padded[start], padded[end + 1], unclosed[run]
            if (
                openings
                and openings[-1] < last_word
                and last_opening_end != start
                and _CLOSES.match(before + _outside(after, run))
            ):
                opening = openings[-1]
                marks += [(opening, run), (start, run)]
                for offsets in unclosed.values():
                    while offsets and offsets[-1] >= opening:
                        offsets.pop()
            elif _OPENS.match(_outside(before, run) + after) and not _LITERAL_TILDE.match(text, start):
                openings.append(start)
                last_opening_end = end
        elif run[0] not in "*_~":
            last_word = start
    return sorted(marks)
