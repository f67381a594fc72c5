"""Validates e-mail addresses.

The syntax is narrower than RFC 5322's. It has no quotes, comments, lists, routes (``%``, ``!``) or encoded
words (``=?``), so every parser reads an accepted address as the same single recipient.
"""

import re
from typing import Final

ADDRESS_LENGTH_MAX: Final = 254

_ATOM: Final = r"[A-Za-z0-9_+'&=#$~-]+"
_LOCAL_PART: Final = re.compile(rf"(?!-){_ATOM}(\.{_ATOM})*")
_LABEL: Final = r"(?!-)[a-z0-9-]{1,63}(?<!-)"
DOMAIN: Final = re.compile(rf"({_LABEL}\.)+(?![0-9]){_LABEL}")

_PASTED_MARKS: Final = "<>\ufeff\u200b\u200e\u202a\u202c"
"""The brackets and invisible characters that come with an address that is copied from a list of contacts."""


def normalize_address(text: str) -> str | None:
    """Return a typed address with its domain in lower case, or None if it is invalid."""
    text = text.strip().strip(_PASTED_MARKS).removeprefix("mailto:")
    local, _, domain = text.partition("@")
    if len(text) > ADDRESS_LENGTH_MAX or not text.isascii():
        return None
    is_valid = _LOCAL_PART.fullmatch(local) and DOMAIN.fullmatch(domain.lower())
    return f"{local}@{domain.lower()}" if is_valid else None


def mailbox_of(address: str) -> str:
    """Return a key that the spellings of one mailbox share, such as ``A.na+1@`` and ``ana@``."""
    local, _, domain = address.lower().partition("@")
    return f"{local.partition('+')[0].replace('.', '')}@{domain}"
