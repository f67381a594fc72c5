"""The *skeleton* of Unicode's UTS 39: two texts that have the same skeleton look alike.

The table of confusable characters comes from the package ``confusable-homoglyphs``. Like Python's own Unicode tables, it
can differ between servers, so nothing here may influence how the log is applied.
"""

import json
import re
from functools import cache
from importlib.resources import files
from typing import Final
from unicodedata import normalize

from bulletin.core.board.text.validation import visible_form

_IGNORABLE: Final = re.compile(r"[\ufff0-\ufff8\U000e0000-\U000e0fff]")
"""Matches the default ignorable code points that :func:`visible_form` keeps, because flags are made of some of them."""

_HIDDEN_MARK: Final = re.compile(r"(?<=[ijl])\u0307|([\u0300-\u036f])(?=\1)")
"""Matches the marks that a font may hide: a dot on a letter that has one, and the first of two equal accents."""

_ASCII_PROTOTYPES: Final = str.maketrans(
    {"0": "O", "1": "l", "I": "l", "|": "l", "m": "rn", "`": "'", '"': "''", "%": "o/O"}
)
"""The part of the table for ASCII, with which most commands never have to load the rest."""


@cache
def load_prototypes() -> dict[int, str]:
    """Return the prototype of each confusable character, as a table for :meth:`str.translate`.

    The first call reads the table, which takes about 50 ms.
    """
    data = files("confusable_homoglyphs").joinpath("confusables.json").read_bytes()
    table = json.loads(
        data, object_hook=lambda entry: entry["c"] if "n" in entry and len(entry) == 2 else entry
    )
    # The package lists each pair in both directions, and wraps right-to-left characters in U+200E.
    partners = {
        text.strip("\u200e"): [other.strip("\u200e") for other in others] for text, others in table.items()
    }
    in_sequences = {character for text in partners if len(text) > 1 for character in text}

    def rank(text: str) -> tuple[bool, int, bool, int]:
        return len(text) > 1, len(partners[text]), text in in_sequences, -ord(text[0])

    return {
        ord(text): others[0]
        for text, others in partners.items()
        if len(text) == 1 == len(others) and others[0] and rank(others[0]) > rank(text)
    }


def skeleton(text: str) -> str:
    """Return the form that a text shares with all that look like it. Case, accents and punctuation count.

    Beyond UTS 39, it also ignores extra spaces and compatibility forms, such as full-width letters.
    """
    text = visible_form(text)
    if text.isascii():
        return text.translate(_ASCII_PROTOTYPES)
    prototypes = load_prototypes()
    # NFKD comes second, because it turns some look-alikes of Latin letters into letters that are none.
    text = normalize("NFD", _IGNORABLE.sub("", text)).translate(prototypes)
    text = normalize("NFKD", normalize("NFKD", text).translate(prototypes))
    return " ".join(_HIDDEN_MARK.sub("", text).translate(_ASCII_PROTOTYPES).split())
