"""Divides the audit log into sections, and finds the busiest account of each without a scan.

Each section has a limit of its own. So members can't evict what administrators did, and enrolment, which
is most of a large board's log, evicts nothing else.
"""

from bisect import bisect_left, insort
from collections import defaultdict
from collections.abc import Sequence
from string import digits
from typing import Final

from bulletin.core.board.setting_values import AuditEntry
from bulletin.core.board.settings import AUDIT_LOG, BOT
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.bots import Bots

BY_ADMINISTRATOR: Final = "+"
"""The suffix of an entry's key if its user was an administrator at the time."""

ENROLMENT: Final = "="
STAFFING: Final = "^"
"""These mark the key of an entry about a channel's setup or members, and about its owners or moderators."""

CLOCK_DIGITS: Final = 14
"""A key is a hexadecimal clock of this length, a side effect's number, and the marks that select its section."""


class Section:
    """The keys of a section's entries, by account. Keys sort by age."""

    def __init__(self) -> None:
        self.size = 0
        self._keys: Final[dict[str, list[str]]] = {}
        self._ranking: Final[list[tuple[int, str, str]]] = []
        """Each account's negated number of entries, its oldest key and its name, sorted."""

    def __contains__(self, account: str) -> bool:
        return account in self._keys

    def busiest_keys(self) -> Sequence[str]:
        """Return the keys of the account that has the most, oldest first. The oldest entry decides a tie."""
        return self._keys[self._ranking[0][2]]

    def update(self, account: str, key: str, *, adds: bool) -> None:
        keys = self._keys.pop(account, [])
        if keys:
            del self._ranking[bisect_left(self._ranking, (-len(keys), keys[0], account))]
        if adds:
            insort(keys, key)
        else:
            del keys[bisect_left(keys, key)]
        self.size += 1 if adds else -1
        if keys:
            self._keys[account] = keys
            insort(self._ranking, (-len(keys), keys[0], account))


class AuditIndex:
    """The sections of the audit log. A bot's entries count for its owner."""

    def __init__(self, store: SettingsStore, bots: Bots) -> None:
        self._store, self._bots = store, bots
        self._sections: Final[defaultdict[str, Section]] = defaultdict(Section)
        store.watch(AUDIT_LOG, self._index_entry)
        store.watch(BOT, self._follow_new_owner, replays=False)

    def section_of(self, key: str, entry: AuditEntry) -> Section:
        marks = key[CLOCK_DIGITS:].lstrip(digits)
        return self._sections[marks if entry.by else marks + BY_ADMINISTRATOR]

    def _index_entry(self, _subject: str, key: str, old: AuditEntry | None, new: AuditEntry | None) -> None:
        for entry, adds in ((old, False), (new, True)):
            if entry is not None:
                self.section_of(key, entry).update(self._bots.account_of(entry.by), key, adds=adds)

    def _follow_new_owner(self, bot: str, _which: str, old: str | None, new: str | None) -> None:
        if new != old and any((old or bot) in section for section in self._sections.values()):
            self._sections.clear()
            for key, entry in self._store.get_all(AUDIT_LOG).items():
                self._index_entry("", key, None, entry)
