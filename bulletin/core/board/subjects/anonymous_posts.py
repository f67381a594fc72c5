"""The authors of anonymous posts. Only the asker and the staff may learn anything that depends on this."""

from collections.abc import Iterable
from typing import Final

from bulletin.core.board.setting_values import Asker
from bulletin.core.board.settings import ASKER
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.multimap import Multimap


class AnonymousPosts:
    """An index of the askers. A post is given by its channel and its ``seq``."""

    def __init__(self, store: SettingsStore) -> None:
        self._store: Final = store
        self._posts_by_user: Final[Multimap[str, tuple[str, int]]] = Multimap()
        store.watch(ASKER, self._index)

    def author_of(self, channel: str, seq: int) -> str | None:
        """Return who wrote an anonymous post, or None for any other post."""
        asker = self._store.get(ASKER, channel, str(seq))
        return None if asker is None else asker.user

    def posts_of(self, users: Iterable[str]) -> frozenset[tuple[str, int]]:
        return frozenset(post for user in users for post in self._posts_by_user[user])

    def _index(self, channel: str, seq: str, old: Asker | None, new: Asker | None) -> None:
        if old:
            self._posts_by_user.remove(old.user, (channel, int(seq)))
        if new:
            self._posts_by_user.add(new.user, (channel, int(seq)))
