"""Slack's emoji short codes, such as ``:fire:``."""

import unicodedata

from bulletin.runtime.short_codes import short_codes


def emoji(name: str) -> str:
    """Return the emoji for a short code given without colons. An unknown code is returned as ``:name:``."""
    if name in short_codes():
        return short_codes()[name]
    try:
        character = unicodedata.lookup(name.replace("_", " "))
    except KeyError, UnicodeEncodeError:
        return f":{name}:"
    # Unicode also names letters and punctuation. Only wide symbols are emoji.
    is_emoji = (
        len(character) == 1
        and unicodedata.category(character) == "So"
        and unicodedata.east_asian_width(character) == "W"
    )
    return character if is_emoji else f":{name}:"
