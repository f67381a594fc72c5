"""The table of all settings' current values, in memory. It knows no setting by name."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, MutableMapping
from itertools import groupby
from operator import itemgetter
from sys import intern
from typing import Any, Final

from bulletin.core.board.rows import GroupedSettings, Row, SettingGroup, SettingRow
from bulletin.core.board.settings import DECLARED, RESTRICTING, RULES, AnySetting, Readable, Setting

type Watcher[T] = Callable[[str, str, T | None, T | None], object]
"""Receives the subject and the key of a value that has just been set, then the old value and the new one."""

Table = MutableMapping[str, MutableMapping[str, Any]]
"""The values of one setting, by subject and key."""

_EMPTY: Final[Mapping[str, Any]] = {}
_SEQUENCES: Final = tuple, list


class SettingsStore:
    """The values by ``setting``, ``subject`` and ``which``. Only commands from the log change them.

    :param stored: the settings in the database.
    :param rows: the list to which a row is appended for each change.
    :param compact: empty tables for bulky settings, in place of dictionaries. They decode stored values
        themselves.
    """

    def __init__(
        self, stored: Iterable[SettingRow], rows: list[Row], compact: Mapping[str, Table] = _EMPTY
    ) -> None:
        self._rows: Final = rows
        self._values: Final[defaultdict[str, Table]] = defaultdict(dict)
        # With the declared objects as keys, a lookup compares no strings.
        self._values.update((setting, {}) for setting, _ in DECLARED)
        self._values.update(compact)
        self._watchers: Final[defaultdict[str, list[Watcher[Any]]]] = defaultdict(list)
        self.size = 0
        """The number of values of all settings."""
        for setting, groups in groupby(_groups_of(stored), itemgetter(0)):
            self._load(setting, groups, is_compact=setting in compact)
        self.added_or_removed: Final[list[SettingRow]] = []
        """The rows of the current command that changed that number."""
        self.has_restrictions = any(self._values[name] for name in RESTRICTING)
        """Whether any setting restricts users. If none does, permissions need no check."""

    def _load(self, setting: str, groups: Iterable[SettingGroup], *, is_compact: bool) -> None:
        table = self._values[setting]
        decode = None if is_compact or setting not in RULES else RULES[setting].values.decode
        for _, subject, values in groups:
            self.size += len(values)
            if decode is not None:
                for which, value in values.items():
                    values[which] = decode(value)
            # Channels and users have many settings, but interning every post's name would cost memory.
            table[subject if is_compact else intern(subject)] = values

    def get[T](self, setting: Readable[T], subject: str = "", which: str = "") -> T | None:
        return self._values[setting].get(subject, _EMPTY).get(which)

    def get_or_default[T](self, setting: Readable[T], subject: str = "") -> T:
        """Return the value of a setting without a key, or else the default of its declaration."""
        default: T = RULES[setting].values.default
        return self.get_all(setting, subject).get("", default)

    def get_all[T](self, setting: Readable[T], subject: str = "") -> Mapping[str, T]:
        """Return a setting's values for one channel or user. Don't keep the result across a change."""
        return self._values[setting].get(subject, _EMPTY)

    def by_subject[T](self, setting: Readable[T]) -> Mapping[str, Mapping[str, T]]:
        """Return a live view of a setting's values for all channels or users."""
        return self._values[setting]

    def set[T](self, setting: Setting[T], subject: str, which: str, value: T | None) -> None:
        """Set a value, or remove it if ``value`` is None. This writes a row even if nothing changes."""
        subjects = self._values[setting]
        values = subjects.get(subject, {})
        old = values.get(which)
        if value is None:
            values.pop(which, None)
        else:
            values[which] = value
        if values:
            subjects[subject] = values  # a compact table may have given a copy
        elif old is not None:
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

    def watch[T](self, setting: Setting[T], watcher: Watcher[T], *, replays: bool = True) -> None:
        """Call ``watcher`` after each `set` of a setting. Watchers run in the order in which they were added.

        :param replays: whether it first gets each existing value, as a new one.
        """
        self._watchers[setting].append(watcher)
        if replays:
            for subject, values in self._values[setting].items():
                for which, value in values.items():
                    watcher(subject, which, None, value)


def _groups_of(rows: Iterable[SettingRow]) -> Iterable[SettingGroup]:
    if isinstance(rows, GroupedSettings):
        return rows.groups
    groups: defaultdict[tuple[str, str], dict[str, Any]] = defaultdict(dict)
    for row in rows:
        groups[row.setting, row.subject][row.which] = row.value
    return ((*address, values) for address, values in groups.items())


def _stored_form(value: object) -> object:
    """Return a value as the database gives it back, which is with lists for named tuples."""
    if not isinstance(value, _SEQUENCES):
        return value
    if value and value[-1] is None and _has_optional_last_field(value):
        value = value[:-1]  # An earlier version, which lacks the field, must be able to read the row.
    for each in value:
        if isinstance(each, _SEQUENCES):
            return list(map(_stored_form, value))
    return list(value)


def _has_optional_last_field(record: object) -> bool:
    defaults: list[object] = [*getattr(record, "_field_defaults", _EMPTY).values()]
    return defaults[-1:] == [None]
