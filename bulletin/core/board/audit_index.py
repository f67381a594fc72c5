"""Divides the audit log into sections, and finds the entry to evict from one without a scan.

Each section has a limit of its own. So members can't evict what administrators did, and enrolment, which
is most of a large board's log, evicts nothing else.
"""

from bisect import bisect_left, insort
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Final

BY_ADMINISTRATOR: Final = "+"
"""The suffix of an entry's key if its user was an administrator at the time."""

ENROLMENT: Final = "="
STAFFING: Final = "^"
"""These mark the key of an entry about a channel's setup or members, and about its owners or moderators."""

CLOCK_DIGITS: Final = 14
"""A key is a hexadecimal clock of this length, followed by the marks that select its section."""


class Section:
    """The keys of a section's entries, by account. Keys sort by age."""

    def __init__(self) -> None:
        self.size = 0
        self._keys: Final[dict[str, list[str]]] = {}
        self._ranking: Final[list[tuple[int, str]]] = []
        """Each account's negated number of entries and its oldest key, sorted."""

    def __contains__(self, account: str) -> bool:
        return account in self._keys

    def next_to_evict(self) -> str:
        """Return the oldest entry of the accounts that have the most."""
        return self._ranking[0][1]

    def update(self, account: str, key: str, *, adds: bool) -> None:
        keys = self._keys.pop(account, [])
        if keys:
            del self._ranking[bisect_left(self._ranking, (-len(keys), keys[0]))]
        if adds:
            insort(keys, key)
        else:
            del keys[bisect_left(keys, key)]
        self.size += 1 if adds else -1
        if keys:
            self._keys[account] = keys
            insort(self._ranking, (-len(keys), keys[0]))


class AuditIndex:
    """The sections of the audit log.

    :param account_of: maps a bot to its owner. The index must be rebuilt when that mapping changes.
    """

    def __init__(self, entries: Mapping[str, Any], account_of: Callable[[str], str]) -> None:
        self._account_of: Final = account_of
        self._sections: Final[defaultdict[str, Section]] = defaultdict(Section)
        for key, entry in entries.items():
            self.put(key, None, entry)

    def has_entries_of(self, account: str) -> bool:
        return any(account in section for section in self._sections.values())

    def section_of(self, key: str, entry: Sequence[Any]) -> Section:
        marks, is_by_operator = key[CLOCK_DIGITS:], not entry[1]
        return self._sections[marks + BY_ADMINISTRATOR if is_by_operator else marks]

    def put(self, key: str, old: Sequence[Any] | None, new: Sequence[Any] | None) -> None:
        for entry, adds in ((old, False), (new, True)):
            if entry is not None:
                self.section_of(key, entry).update(self._account_of(entry[1]), key, adds=adds)
