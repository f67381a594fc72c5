"""Which users are bots, and whose."""

from typing import Final

from bulletin.core.board.settings import BOT
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.multimap import Multimap
from bulletin.core.board.text.names import NameIndex


class Bots:
    """A bot stays one after its revocation."""

    def __init__(self, store: SettingsStore, names: NameIndex) -> None:
        self._store: Final = store
        self._by_owner: Final[Multimap[str, str]] = Multimap()
        store.watch(BOT, self._by_owner.index_by_value)
        store.watch(BOT, lambda bot, *_: names.bots.add(bot))

    def owner_of(self, user: str) -> str:
        """Return the owner of a bot, or an empty string if the user is no bot."""
        return self._store.get(BOT, user) or ""

    def bots_of(self, user: str) -> list[str]:
        """Return a user's bots, sorted. Revoked ones are included."""
        return sorted(self._by_owner[user])

    def with_bots(self, user: str) -> frozenset[str]:
        return frozenset((user, *self.bots_of(user)))

    def account_of(self, user: str) -> str:
        """Return whose limits and mutes apply to a user: a bot's owner, or else the user."""
        return self.owner_of(user) or user
