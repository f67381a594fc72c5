"""Looks up the people whom one name in a class list may mean."""

import re
from collections.abc import Callable, Iterable, Sequence
from itertools import islice, zip_longest
from typing import Final
from unicodedata import category, normalize

from bulletin.core.board.text.lookalikes import COMPARED_NAMES_MAX
from bulletin.core.board.text.name_words import unaccented, words_of
from bulletin.core.board.text.names import NameIndex
from bulletin.core.class_lists.rows import bare

CANDIDATES_MAX: Final = 10
"""The maximum number of users that an ambiguous entry lists."""

_NAME_PARTS_MAX: Final = 6
_LETTER: Final = re.compile(r".[\u0300-\u036f]*")
_LOGIN: Final = re.compile(r"[!-~]+|(?=\S*[\d.@])\S+")
_QUALIFIER_EDGE: Final = re.compile(r"[][(),|/\d]|\s[-\u2013\u2014]\s")


class ListTooLong(Exception):
    """A class list has more entries or cells than one request may."""


class ListTooSlow(Exception):
    """Reading a class list has used up its CPU time, as can happen on a busy machine."""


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
    if words_of(one) != words_of(other):
        return False
    pairs = zip(_words_with_marks(one), _words_with_marks(other), strict=False)
    return all(_omits_accents(mine, theirs) or _omits_accents(theirs, mine) for mine, theirs in pairs)


def _omits_accents(word: str, full: str) -> bool:
    """Return whether a word is another with some letters left plain, as IBAÑEZ is Ibáñez."""
    letters = zip_longest(_LETTER.findall(word), _LETTER.findall(full), fillvalue="")
    return word == unaccented(full) or all(mine in (theirs, unaccented(theirs)) for mine, theirs in letters)


def _extends(name: str, words: list[str]) -> bool:
    """Return whether a name is these words with an addition, as in "Ana Silva (Física)" or "ana.silva2"."""
    own = words_of(name)
    if own == words:
        return False
    if len(words) > 1 and own[: len(words)] == words:
        return True
    return any(words_of(part) == words for part in _QUALIFIER_EDGE.split(name))


class People:
    """The users to whom a list can refer, even removed ones. It caches lookups, so it serves one list only.

    Any member can give a bot any name, so a bot matches only by its exact user name.

    :param is_overdue: once this returns true, lookups raise `ListTooSlow`.
    :param reveals_claims: whether a name claim may match an account with another user name.
    :param is_one_line: whether the list is a single line, and so was typed and not exported.
    """

    def __init__(
        self, names: NameIndex, is_overdue: Callable[[], bool], *, reveals_claims: bool, is_one_line: bool
    ) -> None:
        self._names = names
        self._reveals_claims = reveals_claims
        self._is_one_line = is_one_line
        self._is_overdue = is_overdue
        self._called: dict[tuple[str, ...], list[str]] = {}
        self._with_words: dict[frozenset[str], list[str]] = {}

    def check_deadline(self) -> None:
        if self._is_overdue():
            raise ListTooSlow

    def is_active(self, user: str) -> bool:
        return user not in self._names.removed and self._names.is_listed(user)

    def is_person(self, user: str) -> bool:
        return user not in self._names.bots and self._names.is_listed(user)

    def display_name(self, user: str) -> str:
        return self._names.shown.get(user, "")

    def login_name(self, user: str) -> str:
        """Return the name by which the school knows a user."""
        return self._names.claimed.name_of(user) or user

    def with_user_name(self, text: str) -> list[str]:
        """Return the user with exactly this user name, or else those who have it in another case.

        Where single sign-on has a name claim, its holders match too, and bots don't.
        """
        self.check_deadline()
        names = self._names
        alike = [user for user in names.called(text) if user.lower() == text.lower()]
        named = list(filter(names.is_listed, [text]) if text in alike else filter(self.is_person, alike))
        if not names.claimed.is_enabled:
            return named
        holders = [user for user in names.claimed.holders(text) if self._reveals_claims or user in alike]
        if not (holders or self._is_one_line):
            return []  # An export has the school's logins, and an earlier account may be named like one.
        return list(filter(self.is_person, unique(holders, filter(self.is_active, named))))

    def with_words(self, text: str) -> list[str]:
        """Return some of the active users whose names include all words of a text."""
        return list(islice(filter(self.is_active, self._candidates(words_of(text))), CANDIDATES_MAX))

    def _candidates(self, words: list[str]) -> list[str]:
        """Return up to `COMPARED_NAMES_MAX` users whose names include these words."""
        if (key := frozenset(words)) not in self._with_words:
            self.check_deadline()
            listed = filter(self.is_person, self._names.words.with_words(words))
            self._with_words[key] = list(islice(listed, COMPARED_NAMES_MAX))
        return self._with_words[key]

    def called(self, text: str) -> list[str]:
        """Return the users with this whole name or display name, and their namesakes."""
        return self._cached_look_up(*unique([text.strip(), bare(text)]))

    def called_together(self, cells: Sequence[str]) -> list[str]:
        """Return the users whom some cells name together, perhaps with the surnames first."""
        parts = list(map(bare, ",".join(cells).split(",")))
        if not parts[0]:
            return []
        return self.called(cells[0]) if len(parts) == 1 else self.called_in_any_order(parts)

    def called_in_any_order(self, parts: Sequence[str]) -> list[str]:
        """Return the users whose whole name is these parts, with any number of the first ones moved to the end."""
        starts = range(len(parts) if len(parts) <= _NAME_PARTS_MAX else 2)
        orders = ([*parts[start:], *parts[:start]] for start in starts)
        return unique(*(self._cached_look_up(" ".join(filter(None, order))) for order in orders))

    def _cached_look_up(self, *readings: str) -> list[str]:
        self.check_deadline()
        if readings not in self._called:
            self._called[readings] = self._look_up(readings)
        return self._called[readings]

    def _look_up(self, readings: Sequence[str]) -> list[str]:
        names = self._names
        if names.claimed.is_enabled:
            holders = next(filter(None, map(self.with_user_name, readings)), None)
            # Anybody could have chosen another's login as a bot's name or a display name.
            if holders or _LOGIN.fullmatch(readings[-1]):
                return holders or []
        for reading in readings:
            # Only a single word wins outright: anybody can register "1. VITORIA RAMOS", as a list spells it.
            if len(reading.split()) == 1 and names.is_listed(reading):
                return [reading]
        users = unique(*map(self._with_whole_name, readings))
        return unique(users, self._namesakes(words_of(readings[-1]))) if users else []

    def _with_whole_name(self, text: str) -> list[str]:
        words = words_of(text)
        candidates = self._candidates(words)
        if len(candidates) == COMPARED_NAMES_MAX:  # incomplete, so the slower index is needed
            candidates = list(filter(self.is_person, self._names.resembling(text)[:COMPARED_NAMES_MAX]))
        return [
            user
            for user in candidates
            if self._names.words.begins(user, words)
            and (_is_same_name(self.display_name(user), text) or _is_same_name(user, text))
        ]

    def _namesakes(self, words: list[str]) -> list[str]:
        """Return the users with this name plus an addition, which a second holder of a name needs."""
        candidates = self._candidates(words)
        if len(candidates) == COMPARED_NAMES_MAX:
            return candidates  # so common a name identifies nobody
        return [user for user in candidates if _extends(self.display_name(user) or user, words)]
