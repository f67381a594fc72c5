"""Looks up the people whom one name in a class list may mean."""

import re
from collections.abc import Iterable, Sequence
from itertools import islice
from typing import Final
from unicodedata import category, normalize

from bulletin.core.board.text.class_lists.table import bare
from bulletin.core.board.text.lookalikes import COMPARED_NAMES_MAX
from bulletin.core.board.text.name_words import unaccented, words_of
from bulletin.core.board.text.names import NameIndex

CANDIDATES_MAX: Final = 10
"""The maximum number of users that an ambiguous entry lists."""

_QUALIFIER_EDGE: Final = re.compile(r"[][(),|/\d]|\s[-\u2013\u2014]\s")


def unique(*groups: Iterable[str]) -> list[str]:
    return list(dict.fromkeys(user for group in groups for user in group))


def _words_with_marks(name: str) -> list[str]:
    visible = (each for each in normalize("NFKD", name).casefold() if category(each) != "Cf")
    words = "".join(each if category(each)[0] in "LMN" else " " for each in visible).split()
    return [word for word in words if any(map(str.isalnum, word))]


def _is_same_name(one: str, other: str) -> bool:
    """Compare without case or punctuation. People omit accents, but Hùng is not Hưng."""
    if one == other:
        return True
    pairs = zip(_words_with_marks(one), _words_with_marks(other), strict=False)
    return words_of(one) == words_of(other) and all(
        mine in (theirs, unaccented(theirs)) or unaccented(mine) == theirs for mine, theirs in pairs
    )


def _extends(name: str, words: list[str]) -> bool:
    """Return whether a name is these words with an addition, as in "Ana Silva (Física)" or "ana.silva2"."""
    own = words_of(name)
    if own == words:
        return False
    if len(words) > 1 and own[: len(words)] == words:
        return True
    return any(words_of(part) == words for part in _QUALIFIER_EDGE.split(name))


class People:
    """The users whom a list can choose. It caches lookups, so it serves one list only."""

    def __init__(self, names: NameIndex) -> None:
        self._names = names
        self._called: dict[str, list[str]] = {}
        self._with_words: dict[str, list[str]] = {}

    def _is_active(self, user: str) -> bool:
        return user not in self._names.removed and self._names.is_listed(user)

    def display_name(self, user: str) -> str:
        return self._names.shown.get(user, "")

    def with_user_name(self, text: str) -> list[str]:
        """Return the user with exactly this user name, or else those who have it in another case."""
        named = [user for user in self._names.called(text) if user.lower() == text.lower()]
        return list(filter(self._is_active, [text] if text in named else named))

    def with_words(self, text: str) -> list[str]:
        """Return some of the users whose names include all words of a text."""
        if text not in self._with_words:
            found = filter(self._is_active, self._names.words.with_words(words_of(text)))
            self._with_words[text] = list(islice(found, CANDIDATES_MAX))
        return self._with_words[text]

    def called(self, text: str) -> list[str]:
        """Return the users with this whole name or display name, and their namesakes."""
        if text not in self._called:
            self._called[text] = self._look_up(unique([text.strip(), bare(text)]))
        return self._called[text]

    def called_together(self, cells: Sequence[str]) -> list[str]:
        """Return the users whom some cells name together, perhaps with the surname first."""
        first, *rest = map(bare, ",".join(cells).split(","))
        if not (first and rest):
            return self.called(cells[0]) if first else []
        return unique(self.called(" ".join([first, *rest])), self.called(" ".join([*rest, first])))

    def _look_up(self, readings: list[str]) -> list[str]:
        names = self._names
        for reading in readings:
            # Only a single word wins outright: anybody can register "1. VITORIA RAMOS", as a list spells it.
            if len(reading.split()) == 1 and names.is_listed(reading):
                return [reading] if self._is_active(reading) else []
        users = [
            user
            for reading in readings
            for index in (names.users, names.display_names)
            for name, user in index.matching(reading)[:COMPARED_NAMES_MAX]
            if self._is_active(user) and _is_same_name(name, reading)
        ]
        return unique(users, self._namesakes(words_of(readings[-1]))) if users else []

    def _namesakes(self, words: list[str]) -> list[str]:
        """Display names are unique, so whoever came second has had to add something to theirs."""
        active = filter(self._is_active, self._names.words.with_words(words))
        candidates = list(islice(active, COMPARED_NAMES_MAX))
        if len(candidates) == COMPARED_NAMES_MAX:
            return candidates  # so common a name identifies nobody
        return [user for user in candidates if _extends(self.display_name(user) or user, words)]
