"""Finds users by their names and display names, for mentions and for refusing imitations.

The index depends on Python's Unicode tables, so it must not influence how the log is applied.
"""

import re
from collections import Counter
from collections.abc import Iterable, Mapping
from itertools import islice
from typing import Final, Self

from bulletin.core.board.text.claimed_names import ClaimedNames
from bulletin.core.board.text.lookalikes import LookalikeIndex
from bulletin.core.board.text.name_words import WordIndex, words_of

EVERYONE_NAMES: Final = frozenset({"all", "todos", "channel", "here"})
"""After an ``@``, these words mention every reader of a channel, unless a user has the word as their name."""

_LIKE_EVERYONE: Final = re.compile(rf"(?:{'|'.join(sorted(EVERYONE_NAMES))})[\W_]*")
"""Matches a lowercase name that would capture mentions of everyone, such as ``all`` or ``todos,``."""

_WORD_MATCHES_MAX: Final = 200
"""Bounds the cost of looking up a common surname, which is ambiguous anyway."""

_EVERYONE_CANDIDATE: Final = re.compile(f"@(?:{'|'.join(sorted(EVERYONE_NAMES))})", re.IGNORECASE | re.ASCII)


def has_everyone_word(text: str) -> bool:
    """Return whether a text may mention everyone. This needs no Unicode tables, so revision 2 applies it."""
    return _EVERYONE_CANDIDATE.search(text) is not None


class NameIndex:
    """The names and display names of users, and what all names look like. Other threads may read it while it changes."""

    def __init__(self) -> None:
        self._by_lowercase: Final[dict[str, tuple[str, ...]]] = {}
        self.users: Final = LookalikeIndex()
        self.display_names: Final = LookalikeIndex()
        self.words: Final = WordIndex()
        self.shown: Final[dict[str, str]] = {}
        """The display names by user name."""
        self.channels: Final = LookalikeIndex()
        """Includes the deleted channels."""
        self.titles: Final = LookalikeIndex()
        self.webhooks: Final = LookalikeIndex()
        self.webhook_names: Final[Counter[str]] = Counter()
        """The number of webhooks that post under each name."""
        self.removed: Final[set[str]] = set()
        """The users who were removed from the board."""
        self.bots: Final[set[str]] = set()
        self.handles: Final[set[str]] = set()
        """The names of the handles, which are lowercase."""
        self.claimed: Final = ClaimedNames(self.removed)
        self.erased: Final[set[str]] = set()
        """No method finds these users. They stay in `users`, so that nobody can imitate their names."""

    @classmethod
    def of(cls, people: Mapping[str, str]) -> Self:
        """Build an index from a map of user names to display names, which may be empty."""
        index = cls()
        for user, display_name in people.items():
            index.add_user(user)
            if display_name:
                index.add(display_name, user)
        return index

    def add_user(self, user: str) -> None:
        self.users.add(user, user)
        self.words.put(user, self.shown.get(user, ""))
        self._add_mention(user, user)

    def add(self, display_name: str, user: str) -> None:
        """Record a user's display name."""
        self.display_names.add(display_name, user)
        self.shown[user] = display_name
        if user in self.words:
            self.words.put(user, display_name)
        if _can_be_mentioned(display_name):
            self._add_mention(display_name, user)

    def _add_mention(self, name: str, user: str) -> None:
        self._by_lowercase[name.lower()] = (*self._by_lowercase.get(name.lower(), ()), user)

    def remove(self, display_name: str, user: str) -> None:
        """Undo one call of :meth:`add`."""
        self.display_names.remove(display_name, user)
        del self.shown[user]
        if user in self.words:
            self.words.put(user, "")
        if not _can_be_mentioned(display_name):
            return
        users = list(self._by_lowercase[display_name.lower()])
        users.remove(user)
        if users:
            self._by_lowercase[display_name.lower()] = tuple(users)
        else:
            del self._by_lowercase[display_name.lower()]

    def name_lengths(self, text: str) -> list[int]:
        """Return the lengths of the names and words for everyone with which a text begins, the longest first."""
        names = self._by_lowercase
        return [
            length
            for length in range(len(text), 0, -1)
            if ((beginning := text[:length].lower()) in names and self._unerased(names.get(beginning, ())))
            or beginning in EVERYONE_NAMES
        ]

    def mentionable_with_prefix(self, prefix: str) -> list[str]:
        """Return the lowercase names and display names that begin with a text.

        Only the thread that changes the index may call this.
        """
        return [name for name in self._by_lowercase if name.startswith(prefix) and self.called(name)]

    def called(self, name: str) -> tuple[str, ...]:
        """Return the users who have this name or display name, ignoring case.

        A removed user's name doesn't capture ``@all``, so that an administrator can get it back.
        """
        lowercase = name.lower()
        users = self._unerased(self._by_lowercase.get(lowercase, ()))
        if users and _LIKE_EVERYONE.fullmatch(lowercase):
            return tuple(user for user in users if user not in self.removed)
        return users

    def resembling(self, name: str) -> tuple[str, ...]:
        """Return the users who have this name or display name, ignoring case, accents and punctuation."""
        entries = (*self.users.matching(name), *self.display_names.matching(name))
        return self._unerased(dict.fromkeys(entry.owner for entry in entries))

    def is_listed(self, user: str) -> bool:
        """Return whether a user exists, is not erased, and has not lost the name to a webhook."""
        return user in self.words and user not in self.erased and user not in self.webhook_names

    def meant_by(self, typed: str) -> tuple[str, ...]:
        """Return the users with this whole name. The closest spelling wins, and then a user name."""
        if self.is_listed(typed):
            return (typed,)
        called = self.called(typed)
        users = [user for user in called if user.lower() == typed.lower()] or called or self.resembling(typed)
        return tuple(filter(self.is_listed, dict.fromkeys(users)))

    def beginning_with(self, beginning: str) -> set[str]:
        """Return users whose name or display name begins like this: at least two, if there are several.

        Only the thread that changes the index may call this.
        """
        users = self.users.beginning_with(beginning) | self.display_names.beginning_with(beginning)
        # On a large board those scans give up.
        words, users = words_of(beginning), users - self.erased
        for user in self.words.with_prefixes(words) if words else ():
            if len(users) > 1:
                break
            if user not in self.erased and self.words.begins(user, words):
                users.add(user)
        return users

    def with_words(self, typed: str) -> set[str]:
        """Return users who have each typed word anywhere in their names, such as a surname."""
        return set(self._unerased(islice(self.words.with_words(words_of(typed)), _WORD_MATCHES_MAX)))

    def with_prefixes(self, typed: str) -> set[str]:
        """Return users in whose names each typed word begins a word.

        Only the thread that changes the index may call this.
        """
        users = self.words.with_prefixes(words) if (words := words_of(typed)) else ()
        return set(self._unerased(islice(users, _WORD_MATCHES_MAX)))

    def _unerased(self, users: Iterable[str]) -> tuple[str, ...]:
        return tuple(user for user in users if user not in self.erased)


def _can_be_mentioned(display_name: str) -> bool:
    # Otherwise anybody could switch off @all for the whole board by choosing a display name.
    return not _LIKE_EVERYONE.fullmatch(display_name.lower())
