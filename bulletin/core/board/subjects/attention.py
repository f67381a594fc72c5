"""Reverse indexes of the settings that decide whom a post notifies, so that no post scans all users."""

from typing import Final

from bulletin.core.board.setting_values import PushTarget, ThreadMark
from bulletin.core.board.settings import BLOCKED, FOLLOWING, NOTIFY, PUSH, QUIET_DAYS, QUIET_HOURS
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.multimap import Multimap


class AttentionIndex:
    """The indexes. Their results are live views."""

    def __init__(self, store: SettingsStore) -> None:
        self.blockers: Final[Multimap[str, str]] = Multimap()
        """By the blocked user."""
        self.followers: Final[dict[str, dict[str, int]]] = {}
        """By thread, the ``seq`` after which each user follows it."""
        self.users_with_level: Final[Multimap[str, str]] = Multimap()
        """Those who have chosen a notification level, by channel."""
        self.users_by_quiet_period: Final[Multimap[str, str]] = Multimap()
        """Maps each stored value of `QUIET_HOURS` or `QUIET_DAYS` to the users who have it."""
        self.subscribed_logins: Final[Multimap[str, tuple[str, str]]] = Multimap()
        """By push endpoint, the user and the token's id."""
        store.watch(PUSH, self._index_subscription)
        store.watch(BLOCKED, self.blockers.index_by_key)
        store.watch(FOLLOWING, self._index_follower)
        store.watch(NOTIFY, self.users_with_level.index_by_key)
        store.watch(QUIET_HOURS, self.users_by_quiet_period.index_by_value)
        store.watch(QUIET_DAYS, self.users_by_quiet_period.index_by_value)

    def _index_subscription(
        self, user: str, token: str, old: PushTarget | None, new: PushTarget | None
    ) -> None:
        if old is not None:
            self.subscribed_logins.remove(old.endpoint, (user, token))
        if new is not None:
            self.subscribed_logins.add(new.endpoint, (user, token))

    def _index_follower(self, user: str, thread: str, _old: object, new: ThreadMark | None) -> None:
        followers = self.followers.setdefault(thread, {})
        if new is None:
            followers.pop(user, None)
        else:
            followers[user] = new.seq
        if not followers:
            del self.followers[thread]
