"""Lists other ways to write the words of a search: ``lista3`` for ``lista 3``, ``e-mail`` for ``email``.

A search tries them all, so the index needs only the words as they were written.
A spelling is a string of normalised words, separated by single spaces.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise, product
from string import ascii_lowercase
from typing import Final

_JOINED_WORDS_MAX: Final = 4
_SPLIT_WORD_LENGTHS: Final = range(4, 21)
_ACRONYM_LENGTHS: Final = range(3, 6)
_DIGIT_GROUP: Final = 3
"""``1.000`` is ``1000``, but ``3.4`` is not ``34``."""

_LONG_NUMBER: Final = re.compile(r"(?<![^ ])(?:[0-9] ?){7,13}[0-9](?![^ ])")
"""Matches a phone or document number, which people group in many ways."""
_GROUP_LENGTHS: Final = range(2, 6)
_GROUPS_MAX: Final = 5

_TIME: Final = re.compile(
    r"(?<![^ ])([01]?[0-9]|2[0-3])(?:(?: |h ?)([0-5][0-9])(?:min|m|hs?)?|hr?s?)(?![^ ])"
)
"""Matches the words of ``14:30``, ``14h30``, ``14h`` and ``14hs``."""

_CORRECTED_WORD: Final = re.compile("[a-z]{5,20}")
"""A shorter word is one typo away from many unrelated words. Each letter costs about 50 lookups."""

_LETTERS_OR_DIGITS: Final = re.compile(r"0*(\d+|[^\d ]+)")
_PLURAL_ENDINGS: Final = (
    ("", "s"),
    *((ending, f"{ending}es") for ending in ("ch", "d", "j", "l", "n", "r", "s", "sh", "x", "y", "z")),
    ("z", "ces"),
    ("ao", "oes"),
    ("l", "is"),
    ("m", "ns"),
    ("y", "ies"),
)
"""Pairs of a singular and a plural ending, in Portuguese, Spanish and English."""

_PARTICLES: Final = {
    re.compile("[\u0621-\u064a]{3}"): "ال و ب ل ف ك لل وال بال فال كال ولل",
    re.compile("[\u05d0-\u05ea]{3}"): "ה ו ב ל מ ש כ וה שה מה וב ול שב של",
}
"""The articles, conjunctions and prepositions that Arabic and Hebrew attach to the front of a word."""

_PREFIXED_LETTERS_MIN: Final = 5
"""A shorter word often only seems to begin with a particle."""


def tokens(spelling: str) -> list[str]:
    """Separate letters from digits, and drop leading zeros: ``lista03`` is ``lista`` and ``3``."""
    return _LETTERS_OR_DIGITS.findall(spelling)


def _particles(word: str) -> list[str]:
    return next((each.split() for script, each in _PARTICLES.items() if script.match(word)), [])


def other_forms(word: str) -> set[str]:
    """Return a word with its likely plurals or singulars. In Arabic and Hebrew, vary its particle instead."""
    if len(word) >= _PREFIXED_LETTERS_MIN and (particles := _particles(word)):
        bare = filter(_particles, map(word.removeprefix, particles))
        return {particle + each for each in bare for particle in ("", *particles)} | {word}
    if word.endswith("s"):  # It may still be a singular, such as "class" or "pais".
        changes = [("s", "ses"), *((plural, singular) for singular, plural in _PLURAL_ENDINGS)]
    else:
        changes = [*_PLURAL_ENDINGS]
    return {word, *(word.removesuffix(old) + new for old, new in changes if word.endswith(old))} - {""}


def corrections(word: str) -> set[str]:
    """Return what a word may have meant, if a letter is missing, surplus, wrong or swapped with the next."""
    if not _CORRECTED_WORD.fullmatch(word):
        return set()
    found = set()
    for cut in range(len(word) + 1):
        head, tail = word[:cut], word[cut:]
        found |= {head + tail[1:], head + tail[1:2] + tail[:1] + tail[2:]}
        found |= {head + letter + rest for letter in ascii_lowercase for rest in (tail, tail[1:])}
    return found - {word}


def other_spellings(words: Sequence[str]) -> dict[str, str]:
    """Map each other spelling of a word, or of a few adjacent words, to the spelling in ``words``."""
    typed = {split: word for word in words for split in _splits(word)}
    typed |= {particle + word: word for word in words for particle in _particles(word)}
    for length in range(1, _JOINED_WORDS_MAX + 1):
        for start in range(len(words) - length + 1):
            run = words[start : start + length]
            typed |= dict.fromkeys(_regroupings(run), " ".join(run))
    query = f" {' '.join(words)} "
    for time in _TIME.finditer(query):
        typed |= dict.fromkeys(_times(int(time[1]), time[2] or "00"), time[0])
    if number := _LONG_NUMBER.search(query):  # Only one, since it has up to a few hundred groupings.
        digits = number[0].replace(" ", "")
        typed |= dict.fromkeys((digits, *_groupings(digits, _GROUPS_MAX)), number[0])
    return {other: spelling for other, spelling in typed.items() if f" {other} " not in query}


def _times(hour: int, minutes: str) -> Iterator[str]:
    endings = [f"{mark}{minutes}{unit}" for mark in " h" for unit in ("", "min", "m", "h", "hs")]
    endings += ("h", "hs", "hr", "hrs") if minutes == "00" else ()
    return (start + ending for start in (f"{hour}", f"{hour:02}") for ending in endings)


def _groupings(digits: str, groups_max: int) -> Iterator[str]:
    """Yield the ways to write digits in short groups. The 9 of a Brazilian mobile number may stand alone."""
    if len(digits) in _GROUP_LENGTHS:
        yield digits
    if groups_max > 1:
        for length in (*[1] * (digits[:1] == "9" and len(digits) == 9), *_GROUP_LENGTHS):
            yield from (f"{digits[:length]} {rest}" for rest in _groupings(digits[length:], groups_max - 1))


def _splits(word: str) -> Iterator[str]:
    if len(word) in _SPLIT_WORD_LENGTHS:
        halves = ((word[:cut], word[cut:]) for cut in range(1, len(word)))
        yield from (f"{first} {second}" for first, second in halves if _may_join(first, second))
    if len(word) in _ACRONYM_LENGTHS and word.isalpha():
        yield " ".join(word)


def _regroupings(words: Sequence[str]) -> Iterator[str]:
    if all(_may_join(*pair) for pair in pairwise(words)):
        yield (joined := "".join(words))
        # A number alone gets no zero, or every 3 would match the dates in March.
        if 1 < len(parts := tokens(joined)) <= _JOINED_WORDS_MAX:
            for each in product(*((part, part.zfill(2)) if part.isdigit() else (part,) for part in parts)):
                yield from ("".join(each), " ".join(each))


def _may_join(first: str, second: str) -> bool:
    return not (first[-1].isdigit() and second[0].isdigit()) or (
        second.isdigit() and len(second) >= _DIGIT_GROUP
    )


def respell(words: Sequence[str], typed: Mapping[str, str]) -> str:
    """Rewrite a text's words in the spelling of a search.

    :param typed: the result of :func:`other_spellings`.
    """
    text = f" {' '.join(words)} "
    for other, spelling in typed.items():
        text = text.replace(f" {other} ", f" {spelling} ")
    return text
