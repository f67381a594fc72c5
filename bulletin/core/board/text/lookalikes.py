"""Decides whether a name imitates another, and finds the names that one may imitate.

An imitation looks like the original (:mod:`bulletin.core.board.text.confusables`), possibly after a change of
case, or with accents only dropped or only added. A name with other accents is another name, like Thủy and
Thúy.
"""

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Final, NamedTuple
from unicodedata import category, normalize

from bulletin.core.board.text.confusables import skeleton

SCANNED_NAMES_MAX: Final = 5000
"""On a board with more names, none is found by its beginning, because the scan would block the reactor."""

COMPARED_NAMES_MAX: Final = 100
"""A name is compared with this many near-equal ones at most. If there are more, it counts as an imitation."""

_ACCENTS: Final = r"\u0300-\u036f\u0591-\u05bd\u05bf\u05c1\u05c2\u05c7\u064b-\u0652\u0670"
"""The marks that people often leave out. The vowel signs of Indic scripts and the tone marks of Thai are not among them."""

_ACCENT: Final = re.compile(f"[{_ACCENTS}]")
_LETTER_WITH_ACCENTS: Final = re.compile(f"(.)([{_ACCENTS}]*)")
_LATIN_ACCENT: Final = re.compile("[\\u0300-\\u0328]")
_I_READ_AS_L: Final = re.compile(f"([a-z][{_ACCENTS}]*)[I\\u0399\\u0406]")
"""Matches a Latin, Greek or Cyrillic capital I after a lowercase letter, as in PauIo."""

_ASCII_PUNCTUATION: Final = re.compile("[^A-Za-z0-9]")


def _letters(text: str) -> str:
    """Return a text without spaces, punctuation and symbols, unless it has no letter or digit."""
    if text.isascii():
        return _ASCII_PUNCTUATION.sub("", text) or text
    if not any(map(str.isalnum, text)):
        return text
    return "".join(character for character in text if category(character)[0] in "LMN")


@lru_cache(maxsize=4096)
def _lowercase_prototype(character: str) -> str:
    prototype = skeleton(character) or character
    return "i" if prototype == "l" and character.isupper() else prototype.casefold()


def _with_lowercase_prototypes(name: str) -> str:
    return skeleton("".join(map(_lowercase_prototype, _I_READ_AS_L.sub(r"\1l", normalize("NFD", name)))))


def _caseless(name: str) -> str:
    return skeleton(name.casefold())


def _forms(name: str) -> tuple[str, str, str]:
    """Return a name's skeleton as it is written, in lower case, and with the prototypes of its characters in lower case.

    No single form will do. Iara looks like lara, which is Lara in another case, but Iara and Lara are distinct. And Greek
    capitals look like other Latin letters than their lower case does.
    """
    return skeleton(name), _caseless(name), _with_lowercase_prototypes(name)


def _differ_by_dropped_accents(one: str, other: str) -> bool:
    """Return whether two forms are equal, except that some letters of one of them have lost all their accents."""
    if _ACCENT.sub("", one) != _ACCENT.sub("", other):
        return False
    letters = zip(_LETTER_WITH_ACCENTS.findall(one), _LETTER_WITH_ACCENTS.findall(other), strict=False)
    differences = [(mine, theirs) for (_, mine), (_, theirs) in letters if mine != theirs]
    return not any(mine for mine, _ in differences) or not any(theirs for _, theirs in differences)


def imitates(name: str, original: str, *, punctuation_counts: bool = False) -> bool:
    """Return whether a name could be taken for another.

    :param punctuation_counts: whether spaces, punctuation and symbols tell names apart, as for the channels C and C++.
    """
    compared = str if punctuation_counts else _letters
    forms = zip(_forms(name), _forms(original), strict=True)
    return any(_differ_by_dropped_accents(compared(one), compared(other)) for one, other in forms)


def _key(form: str) -> str:
    # With "m" for "rn", no name seems to begin with "r" that begins with "m".
    return _letters(form if form.isascii() else _ACCENT.sub("", form)).lower().replace("rn", "m")


def search_form(name: str) -> str:
    """Return a name without what people don't type when they look for it: case, accents and punctuation."""
    return _key(_caseless(name))


def _keys(name: str) -> set[str]:
    # A server indexes every name when it starts, and most names in Latin letters have the same key in all forms.
    plain = name if name.isascii() else _LATIN_ACCENT.sub("", normalize("NFD", name))
    if not plain.isascii():
        return set(map(_key, _forms(name)))
    return set(map(_key, _forms(plain))) if "I" in plain else {search_form(plain)}


class Named(NamedTuple):
    """A name, display name or title, and the name of the user, channel or webhook that has it."""

    text: str
    owner: str


class LookalikeIndex:
    """Names by what they look like. Other threads may read it while it changes."""

    def __init__(self) -> None:
        self._by_key: Final[dict[str, tuple[Named, ...]]] = {}

    def add(self, text: str, owner: str) -> None:
        entry = Named(text, owner)
        for key in _keys(text):
            self._by_key[text if key == text else key] = (*self._by_key.get(key, ()), entry)

    def remove(self, text: str, owner: str) -> None:
        """Undo one call of :meth:`add`."""
        for key in _keys(text):
            entries = list(self._by_key[key])
            entries.remove(Named(text, owner))
            if entries:
                self._by_key[key] = tuple(entries)
            else:
                del self._by_key[key]

    def _near(self, name: str) -> Iterator[Named]:
        return (entry for key in sorted(_keys(name)) for entry in self._by_key.get(key, ()))

    def imitated_by(self, name: str, *, punctuation_counts: bool = False) -> Iterator[Named]:
        """Yield the entries that a name :func:`imitates`."""
        for number, entry in enumerate(self._near(name)):
            if number >= COMPARED_NAMES_MAX or imitates(
                name, entry.text, punctuation_counts=punctuation_counts
            ):
                yield entry

    def confusable_with(self, name: str) -> Iterator[Named]:
        """Yield the entries that have the same :func:`skeleton` as a name."""
        form = skeleton(name)
        for number, entry in enumerate(self._near(name)):
            if number >= COMPARED_NAMES_MAX or skeleton(entry.text) == form:
                yield entry

    def matching(self, typed: str) -> tuple[Named, ...]:
        """Return the entries that somebody who searches for a name may mean."""
        return self._by_key.get(search_form(typed), ())

    def beginning_with(self, typed: str) -> set[str]:
        """Return the owners of the names that begin like this. Only the thread that changes the index may call this."""
        prefix, buckets = search_form(typed), self._by_key.items()
        if not prefix or len(buckets) > SCANNED_NAMES_MAX:
            return set()
        return {entry.owner for key, entries in buckets if key.startswith(prefix) for entry in entries}
