"""Recognizes phone numbers in names, and makes the neutral names that replace them."""

import re
from collections.abc import Callable
from hashlib import blake2b
from typing import Final

SEPARATOR: Final = r"[\s()（）./_\u200b-\u200f\u2010-\u2015\u202a-\u202e\u2212－-]"

_NUMBER: Final = re.compile(
    rf"[(（]?[+＋](?:{SEPARATOR}{{0,4}}\d){{7,}}"
    rf"|[(（]?(?<![^\W_])\d(?:{SEPARATOR}{{0,4}}\d){{7,}}"
    # Right after a letter, fewer digits are usually part of an id, such as U12345678.
    rf"|\d(?:{SEPARATOR}{{0,4}}\d){{9,}}"
)
_DATES: Final = re.compile(r"\(?(?:\d\d?\D+){0,3}(?:19|20)\d\d(?:\D+(?:19|20)\d\d|\D+\d\d?){0,3}")
"""Matches what only looks like a number, as in ``Turma 5 2023-2024`` or ``Festa 15.06.2024``."""

_LETTERS: Final = "bcdfghjkmnpqrstvwxz"
"""These spell no word, and none looks like another."""

_LETTERS_PER_NAME: Final = 8


def is_phone_number(name: str) -> bool:
    return _NUMBER.fullmatch(name) is not None and has_phone_number(name)


def has_phone_number(name: str) -> bool:
    return bool(phone_numbers_in(name))


def phone_numbers_in(name: str) -> list[str]:
    """Return the digits of each number, in ASCII. All spellings of a number have them in common."""
    numbers = (number for number in _NUMBER.findall(name) if not _DATES.fullmatch(number))
    return ["".join(str(int(each)) for each in number if each.isdecimal()) for number in numbers]


def replace_phone_numbers(name: str, new: str | Callable[[str], str]) -> str:
    """Replace each number with a text, or with what a function returns for it."""

    def replace(match: re.Match[str]) -> str:
        if _DATES.fullmatch(match[0]):
            return match[0]
        return new if isinstance(new, str) else new(match[0])

    return _NUMBER.sub(replace, name)


def neutral_name(seed: str) -> str:
    """Return a name such as ``contact-kqzvbtmd``, which is the same in every language.

    :param seed: must not depend on a phone number. There are few enough of those to try them all.
    """
    digest = blake2b(seed.encode(errors="replace"), digest_size=_LETTERS_PER_NAME).digest()
    return "contact-" + "".join(_LETTERS[byte % len(_LETTERS)] for byte in digest)
