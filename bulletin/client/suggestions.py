"""The names that are known: to complete what is typed, and to suggest the near one."""

import difflib
from collections.abc import Iterable
from itertools import islice
from typing import Final

from bulletin.core.board.validation import look
from bulletin.core.client.naming import tidy

COMPARED_MAX: Final = 2000
"""Names that a mistyped one is compared with at most: more take longer than a person notices."""

NEAR: Final = 0.6
"""How similar a suggestion is at least."""


class Names(dict[str, None]):
    """Names of one kind, in the board's order, as far as they are known."""

    listed: str | None = None
    """The last name that the board listed; the list goes on after it."""

    def learn(self, name: str) -> None:
        self.setdefault(name)

    def listing(self, names: Iterable[str]) -> None:
        """The board's list went on with these."""
        for name in names:
            self.learn(name)
            self.listed = name

    def beginning(self, start: str, most: int) -> list[str]:
        """The names that begin like this, whatever the case of their letters."""
        folded = start.casefold()
        return sorted(islice((name for name in self if name.casefold().startswith(folded)), most))

    def first(self, most: int) -> list[str]:
        return list(islice(self, most))

    def spelled(self, typed: str) -> str | None:
        """The known name that is meant: this one, or the only one that looks the same, or differs only in case.

        It may have the # or @ with which it is shown.
        """
        name = tidy(typed)
        for exact in (typed, name):
            if exact in self:
                return exact
        for key in (look, _folded):
            wanted = key(name)
            found = list(islice((known for known in self if key(known) == wanted), 2))
            if found:
                return found[0] if len(found) == 1 else None
        bare = typed.lstrip("#@")
        return None if bare == typed else self.spelled(bare)

    def near(self, name: str) -> str | None:
        return near(name, self)


def _folded(name: str) -> str:
    return look(name).casefold()


def near(word: str, known: Iterable[str]) -> str | None:
    """The most similar of several words, or None if none is: those that begin alike are looked at first."""
    folded = word.casefold()
    alike: dict[str, str] = {}
    others: dict[str, str] = {}
    for each in known:
        key = each.casefold()
        if abs(len(key) - len(folded)) <= max(2, len(folded) // 2):
            (alike if key[:1] == folded[:1] else others).setdefault(key, each)
    compared = dict(islice([*alike.items(), *others.items()], COMPARED_MAX))
    found = difflib.get_close_matches(folded, compared, 1, NEAR)
    return compared[found[0]] if found else None


class Directory:
    """Channels and users."""

    def __init__(self) -> None:
        self.channels = Names()
        self.users = Names()

    def forget(self) -> None:
        """The board is another one."""
        for names in (self.channels, self.users):
            names.clear()
            names.listed = None
