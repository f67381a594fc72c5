"""Known user and channel names, for completion and for "did you mean" suggestions."""

import difflib
from collections.abc import Iterable
from itertools import islice
from typing import Final

from bulletin.core.board.text.name_words import words_of
from bulletin.core.board.text.names import NameIndex
from bulletin.core.board.text.validation import visible_form
from bulletin.core.client.naming import normalize_name

COMPARED_NAMES_MAX: Final = 2000
"""Maximum names to compare with a mistyped one. More would cause a noticeable delay."""

SIMILARITY_MIN: Final = 0.6
"""The minimum similarity of a suggestion, as a `difflib` ratio."""


class KnownNames(dict[str, None]):
    """An ordered set of the user names or the channel names that the client has seen."""

    def add(self, name: str) -> None:
        self.setdefault(name)

    def starting_with(self, prefix: str, most: int) -> list[str]:
        """Return up to ``most`` names that start with a prefix, ignoring case."""
        folded = prefix.casefold()
        return sorted(islice((name for name in self if name.casefold().startswith(folded)), most))

    def first(self, most: int) -> list[str]:
        return list(islice(self, most))

    def resolve(self, typed: str) -> str | None:
        """Return the known name that matches the input, or None if there is none or it is ambiguous.

        An exact match wins, then a name that looks the same, then one that differs only in case. The input
        may start with ``#`` or ``@``.
        """
        name = normalize_name(typed)
        for exact in (typed, name):
            if exact in self:
                return exact
        for key in (visible_form, _folded):
            wanted = key(name)
            matches = list(islice((known for known in self if key(known) == wanted), 2))
            if matches:
                return matches[0] if len(matches) == 1 else None
        bare = typed.lstrip("#@")
        return None if bare == typed else self.resolve(bare)

    def closest(self, name: str) -> str | None:
        return closest_match(name, self)


def _folded(name: str) -> str:
    return visible_form(name).casefold()


def closest_match(word: str, known: Iterable[str]) -> str | None:
    """Return the known word that is most similar to this one, or None if none is close.

    Only `COMPARED_NAMES_MAX` words are compared, and those with the same first letter have priority.
    """
    folded = word.casefold()
    same_initial: dict[str, str] = {}
    others: dict[str, str] = {}
    for candidate in known:
        key = candidate.casefold()
        if abs(len(key) - len(folded)) <= max(2, len(folded) // 2):
            (same_initial if key[:1] == folded[:1] else others).setdefault(key, candidate)
    compared = dict(islice([*same_initial.items(), *others.items()], COMPARED_NAMES_MAX))
    matches = difflib.get_close_matches(folded, compared, 1, SIMILARITY_MIN)
    return compared[matches[0]] if matches else None


class NameCache:
    """The channel names and user names that the client has seen."""

    def __init__(self) -> None:
        self.channels = KnownNames()
        self.users = KnownNames()
        self.display_names: dict[str, str] = {}
        """The display names by user name. Change them with `set_display_name`."""
        self.looked_up: set[str] = set()
        """The names that need no lookup, including those that are nobody's, such as webhooks."""
        self.ranked: tuple[str, list[str]] | None = None
        """The last text that the board has completed, and its matches, the best first."""
        self._removed: set[str] = set()
        self._mention_index: NameIndex | None = None
        self._indexed_users = 0

    def set_display_name(self, user: str, display_name: str, *, is_removed: bool = False) -> None:
        """Record a user, the user's display name or an empty string, and whether the user was removed."""
        self.users.add(user)
        self.looked_up.add(user)
        (self._removed.add if is_removed else self._removed.discard)(user)
        self.display_names.pop(user, None)
        if display_name:
            self.display_names[user] = display_name
        self._mention_index = None

    def user_shown_as(self, typed: str) -> str | None:
        """Return the user with this display name, ignoring case, or None if it is unknown or ambiguous."""
        name = normalize_name(typed)
        wanted = _folded(name)
        similar = [user for user, shown in self.display_names.items() if _folded(shown) == wanted]
        users = [user for user in similar if self.display_names[user] == name] or similar
        return users[0] if len(users) == 1 else None

    def forget_user(self, user: str) -> None:
        self.users.pop(user, None)
        self.display_names.pop(user, None)
        self._mention_index = None

    def users_matching(self, prefix: str, most: int) -> list[str]:
        """Return up to ``most`` users with a word in either name starting with a prefix, ignoring accents."""
        if self.ranked and self.ranked[0] == prefix:
            return self.ranked[1][:most]
        words, index = words_of(prefix), self.mention_index().words
        by_word = index.among(iter(self.users), words) if words else ()
        found = {*self.users.starting_with(prefix, most), *by_word}
        return sorted(found, key=lambda user: (index.is_inside(user, words), user))[:most]

    def mention_index(self) -> NameIndex:
        """Return the known users in the form that `find_mentions` needs."""
        if self._mention_index is None or self._indexed_users != len(self.users):
            self._mention_index = NameIndex.of(dict.fromkeys(self.users, "") | self.display_names)
            self._mention_index.removed.update(self._removed)
            self._indexed_users = len(self.users)
        return self._mention_index

    def clear(self) -> None:
        """Forget all names. This is needed when the board was wiped and set up again at the same address."""
        self.channels.clear()
        self.users.clear()
        self.display_names.clear()
        self._removed.clear()
        self.looked_up.clear()
        self.ranked = None
        self._mention_index = None
