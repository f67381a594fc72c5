"""The table of all settings' current values, in memory. It knows no setting by name."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from typing import Any, Final, TypeVar

from bulletin.core.board.rows import Row, SettingRow
from bulletin.core.board.settings import DECLARED, RESTRICTING, RULES, AnySetting, Readable, Setting

T = TypeVar("T")

Watcher = Callable[[str, str, T | None, T | None], object]
"""Receives the subject and the key of a value that has just been set, then the old value and the new one."""

_EMPTY: Final[Mapping[str, Any]] = {}


class SettingsStore:
    """The values by ``setting``, ``subject`` and ``which``. Only commands from the log change them.

    :param stored: the settings in the database.
    :param rows: the list to which a row is appended for each change.
    """

    def __init__(self, stored: Iterable[SettingRow], rows: list[Row]) -> None:
        self._rows: Final = rows
        self._values: Final[defaultdict[str, dict[str, dict[str, Any]]]] = defaultdict(dict)
        # With the declared objects as keys, a lookup compares no strings.
        self._values.update((setting, {}) for setting, _ in DECLARED)
        self._watchers: Final[defaultdict[str, list[Watcher[Any]]]] = defaultdict(list)
        decoders = {name: rule.values.decode for name, rule in RULES.items()}
        for row in stored:
            decode = decoders.get(row.setting)
            values = self._values[row.setting].setdefault(row.subject, {})
            values[row.which] = row.value if decode is None else decode(row.value)
        self.size = sum(len(values) for subjects in self._values.values() for values in subjects.values())
        """The number of values of all settings."""
        self.added_or_removed: Final[list[SettingRow]] = []
        """The rows of the current command that changed that number."""
        self.has_restrictions = any(self._values[name] for name in RESTRICTING)
        """Whether any setting restricts users. If none does, permissions need no check."""

    def get(self, setting: Readable[T], subject: str = "", which: str = "") -> T | None:
        return self._values[setting].get(subject, _EMPTY).get(which)

    def get_or_default(self, setting: Readable[T], subject: str = "") -> T:
        """Return the value of a setting without a key, or else the default of its declaration."""
        default: T = RULES[setting].values.default
        return self.get_all(setting, subject).get("", default)

    def get_all(self, setting: Readable[T], subject: str = "") -> Mapping[str, T]:
        """Return a setting's values for one channel or user. Don't keep the result across a change."""
        return self._values[setting].get(subject, _EMPTY)

    def by_subject(self, setting: Readable[T]) -> Mapping[str, Mapping[str, T]]:
        """Return a live view of a setting's values for all channels or users."""
        return self._values[setting]

    def set(self, setting: Setting[T], subject: str, which: str, value: T | None) -> None:
        """Set a value, or remove it if ``value`` is None. This writes a row even if nothing changes."""
        subjects = self._values[setting]
        values = subjects.setdefault(subject, {})
        old = values.get(which)
        if value is None:
            values.pop(which, None)
        else:
            values[which] = value
        if not values:
            del subjects[subject]
        row = SettingRow(setting, subject, which, _stored_form(value))
        self._rows.append(row)
        if (old is None) != (value is None):
            self.size += 1 if old is None else -1
            self.added_or_removed.append(row)
        if setting in RESTRICTING:
            self.has_restrictions = bool(subjects) or any(self._values[name] for name in RESTRICTING)
        for watcher in self._watchers[setting]:
            watcher(subject, which, old, value)

    def discard(self, setting: AnySetting, subject: str, which: str = "") -> None:
        """Remove a value. Unlike `set`, write no row if there is none. The digest covers that difference."""
        if which in self.get_all(setting, subject):
            self.set(setting, subject, which, None)

    def watch(self, setting: Setting[T], watcher: Watcher[T], *, replays: bool = True) -> None:
        """Call ``watcher`` after each `set` of a setting. Watchers run in the order in which they were added.

        :param replays: whether it first gets each existing value, as a new one.
        """
        self._watchers[setting].append(watcher)
        if replays:
            for subject, values in self._values[setting].items():
                for which, value in values.items():
                    watcher(subject, which, None, value)


def _stored_form(value: object) -> object:
    """Return a value as the database gives it back, which is with lists for named tuples."""
    return [_stored_form(each) for each in value] if isinstance(value, tuple | list) else value
