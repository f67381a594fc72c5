"""Normalisation of names that users type or paste."""

import re
import unicodedata
from typing import Final

from bulletin.core.board.text.validation import BLANK_CHARACTERS

_SURROUNDING_BLANKS: Final = re.compile(rf"\A[{BLANK_CHARACTERS}]+|[{BLANK_CHARACTERS}]+\Z")


def normalize_name(name: str) -> str:
    """Normalise a typed name to NFC, and strip surrounding whitespace and invisible characters."""
    return _SURROUNDING_BLANKS.sub("", unicodedata.normalize("NFC", name))
