"""Reverse indexes of the settings that decide whom a post notifies, so that no post scans all users."""

from collections.abc import Set as AbstractSet
from typing import Any, Final

from bulletin.core.board.rows import SettingRow
from bulletin.core.board.settings import BLOCKED, FOLLOWING, NOTIFY, QUIET_HOURS, WEBHOOK, WEBHOOK_CREATOR

INDEXED_SETTINGS: Final = frozenset({BLOCKED, FOLLOWING, NOTIFY, QUIET_HOURS, WEBHOOK, WEBHOOK_CREATOR})


class _Multimap:
    """Maps a key to values. A value stays until it is removed as often as it was added."""

    def __init__(self) -> None:
        self._counts: Final[dict[str, dict[Any, int]]] = {}

    def add(self, key: str, value: object, step: int) -> None:
        counts = self._counts.setdefault(key, {})
        counts[value] = counts.get(value, 0) + step
        if not counts[value]:
            del counts[value]
        if not counts:
            del self._counts[key]

    def __getitem__(self, key: str) -> AbstractSet[Any]:
        return self._counts.get(key, {}).keys()

    def keys(self) -> AbstractSet[str]:
        return self._counts.keys()


class AttentionIndex:
    """The indexes. Their results are live views."""

    def __init__(self) -> None:
        self.blockers: Final = _Multimap()
        """By the blocked user."""
        self.followers: Final[dict[str, dict[str, int]]] = {}
        """By thread, the ``seq`` after which each user follows it."""
        self.users_with_level: Final = _Multimap()
        """Those who have chosen a notification level, by channel."""
        self.users_with_quiet_hours: Final = _Multimap()
        """By the stored interval."""
        self.webhooks: Final = _Multimap()
        """Pairs of a channel and a name, by creator. Revoked webhooks are included."""
        self.webhook_creators: Final = _Multimap()
        """By the webhook's name."""

    def put(self, row: SettingRow, old: Any) -> None:
        """Apply a row of one of the :data:`INDEXED_SETTINGS`, which replaces ``old``."""
        if row.setting == FOLLOWING:
            self._put_follower(row)
            return
        for value, step in ((old, -1), (row.value, 1)):
            if value is None:
                continue
            if row.setting == BLOCKED:
                self.blockers.add(row.which, row.subject, step)
            elif row.setting == NOTIFY:
                self.users_with_level.add(row.which, row.subject, step)
            elif row.setting == QUIET_HOURS:
                self.users_with_quiet_hours.add(value, row.subject, step)
            else:
                name, creator, *_ = value
                self.webhooks.add(creator, (row.subject, name), step)
                self.webhook_creators.add(name, creator, step)

    def _put_follower(self, row: SettingRow) -> None:
        followers = self.followers.setdefault(row.which, {})
        if row.value is None:
            followers.pop(row.subject, None)
        else:
            followers[row.subject] = row.value[0]
        if not followers:
            del self.followers[row.which]
