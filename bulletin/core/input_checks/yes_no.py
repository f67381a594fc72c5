"""The spellings of yes and no, which flags and options share."""

from typing import Final

_MEANINGS: Final = {
    **dict.fromkeys(("true", "t", "yes", "y", "on", "1", "sim", "s", "verdadeiro"), True),
    **dict.fromkeys(("false", "f", "no", "n", "off", "0", "não", "nao", "falso"), False),
}


def yes_or_no(text: str) -> bool | None:
    """Return what a word means in any letter case, or None if it means neither."""
    return _MEANINGS.get(text.strip().lower())
