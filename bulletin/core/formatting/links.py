"""Finds where a URL ends, and checks the label of a link written as ``[label](URL)``."""

import re
import unicodedata
from string import ascii_letters, digits
from typing import Final

from bulletin.core.board.text.validation import NORMALIZED_CHARACTERS_MAX, visible_form

URL_START: Final = re.compile(r"https?://|(?<![a-z0-9_])www\.(?=[^\W_])", re.IGNORECASE)

_INSIDE: Final = re.compile("[!#-;=?-_a-~·’–\u200c\u200d]")
"""Matches the characters of a URL, other than the letters, accents and digits of all scripts."""

_TRAILING: Final = ".,;:!?'’*~|"
"""The characters at the end of a URL that belong to the sentence, quotation or emphasis around it."""

_OPENING_BRACKETS: Final = {")": "(", "]": "[", "}": "{"}

_HOST: Final = re.compile(
    r"https?://[/\\]*+(?>[^/\\?#]*@)?+(\[[0-9a-f:.]+\]|[^/\\?#:@%\[\]^|]+)(?::[0-9]{0,5})?(?=[/\\?#]|\Z)",
    re.IGNORECASE,
)

_HOST_CHARACTERS_MAX: Final = 512
"""Includes the port. DNS allows fewer, and a browser may take quadratic time to convert a host to ASCII."""

_BIDI_CONTROL: Final = re.compile("[\u202a-\u202e\u2066-\u2069]")
_DOT: Final = re.compile("[\xb7\u0660\u06d4\u06f0\u0701\u0702\u2219\u22c5\u2e31\u3002\u30fb\ua4f8\ua60e]")
"""Matches what looks like a full stop after NFKC normalization."""

_LABEL_WORD: Final = re.compile(r"(?:[^\W_]|[.-])+")
_LIKE_HOST: Final = re.compile(r"[^\W_]\.[^\W\d_][^\W_]|\d\.\d{1,3}\.\d{1,3}\.\d")
"""Matches in ``example.org`` and ``10.0.0.1``, but not in ``v1.2.3`` or ``e.g.``."""


def url_at(text: str, start: int, *, enclosed: bool = False, italic: bool = False) -> str:
    """Return the URL that begins at an offset.

    :param enclosed: whether a bracket ends the URL, so that it keeps its final punctuation and may mix scripts.
    :param italic: whether italics are open, so that a final underscore is their mark.
    """
    brackets: list[str] = []
    end = start
    while end < len(text):
        character = text[end]
        category = unicodedata.category(character)
        if not (_INSIDE.match(character) or category[0] in "LMN"):
            break
        if character in _OPENING_BRACKETS and not (
            brackets and brackets.pop() == _OPENING_BRACKETS[character]
        ):
            break
        # Labelled links don't nest. Otherwise each unclosed one would scan all that follow it.
        if enclosed and text.startswith("](", end) and URL_START.match(text, end + 2):
            break
        # Some languages have no spaces between words: …/abcを見て. But ª and º belong in …/5ª-aula.
        if (
            not enclosed
            and category == "Lo"
            and character not in "ªº"
            and text[end - 1] in ascii_letters + digits
        ):
            break
        if character in "([{":
            brackets.append(character)
        end += 1
    return text[start:end] if enclosed else text[start:end].rstrip(_TRAILING + "_" * italic)


def with_scheme(url: str) -> str:
    return f"https://{url}" if url[:3].lower() == "www" else url


def host_of(url: str) -> str | None:
    """Return a URL's host in lower case, or None if the URL is invalid."""
    match = _HOST.match(url)
    return match[1].lower() if match and match.end() - match.start(1) <= _HOST_CHARACTERS_MAX else None


def label_start(before: str) -> int | None:
    """Return the offset of the bracket that opens a label, or None if the text doesn't end with ``[label](``."""
    if not before.endswith("]("):
        return None
    depth = 0
    for offset in range(len(before) - 2, before.rfind("\n"), -1):
        depth += (before[offset] == "]") - (before[offset] == "[")
        if depth == 0:
            return offset
    return None


def is_honest_label(label: str, host: str) -> bool:
    """Return whether a label is visible, and names no host other than its link's."""
    if len(label) > NORMALIZED_CHARACTERS_MAX:
        return False
    letters = unicodedata.normalize("NFKC", visible_form(label))
    visible = _DOT.sub(".", "".join(each for each in letters if unicodedata.category(each)[0] != "M")).lower()
    if _BIDI_CONTROL.search(label) or not visible.strip() or "//" in visible:
        return False
    hosts = filter(_LIKE_HOST.search, _LABEL_WORD.findall(visible))
    return all(each.removeprefix("www.") == host.removeprefix("www.") for each in hosts)
