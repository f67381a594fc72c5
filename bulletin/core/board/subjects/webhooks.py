"""Webhooks by their names and their creators."""

from typing import Final

from bulletin.core.board.setting_values import StoredWebhook, WebhookOrigin
from bulletin.core.board.settings import WEBHOOK, WEBHOOK_CREATOR
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.multimap import Multimap
from bulletin.core.board.text.names import NameIndex

_Origin = StoredWebhook | WebhookOrigin | None


class Webhooks:
    """Also keeps ``names`` current."""

    def __init__(self, store: SettingsStore, names: NameIndex) -> None:
        self._store, self._lookalikes, self._name_counts = store, names.webhooks, names.webhook_names
        self.names: Final = self._name_counts.keys()
        self._by_creator: Final[Multimap[str, tuple[str, str]]] = Multimap()
        self.ever_created: Final[Multimap[str, tuple[str, str]]] = Multimap()
        """Pairs of a channel and a name, by creator. Revoked webhooks are included."""
        self.creators: Final[Multimap[str, str]] = Multimap()
        """By the webhook's name. Revoked webhooks are included."""
        store.watch(WEBHOOK, self._index_webhook)
        store.watch(WEBHOOK, self._index_origin)
        store.watch(WEBHOOK_CREATOR, self._index_origin)

    def created_by(self, creator: str) -> list[tuple[str, str]]:
        """Return the channel and id of each webhook that a user has created, sorted."""
        return sorted(self._by_creator[creator])

    def name_of(self, channel: str, id_: str) -> str | None:
        """Return the name under which a webhook posts, or None if the channel has no such webhook."""
        webhook = self._store.get(WEBHOOK, channel, id_)
        return None if webhook is None else webhook.name

    def has_name(self, name: str) -> bool:
        """Return whether any webhook posts under this name."""
        return name in self.names

    def _index_webhook(
        self, channel: str, id_: str, old: StoredWebhook | None, new: StoredWebhook | None
    ) -> None:
        if old is not None:
            self._by_creator.remove(old.creator, (channel, id_))
            self._name_counts[old.name] -= 1
            if not self._name_counts[old.name]:
                self._lookalikes.remove(old.name, old.name)
                del self._name_counts[old.name]
        if new is not None:
            self._by_creator.add(new.creator, (channel, id_))
            if new.name not in self._name_counts:
                self._lookalikes.add(new.name, new.name)
            self._name_counts[new.name] += 1

    def _index_origin(self, channel: str, _which: str, old: _Origin, new: _Origin) -> None:
        if old is not None:
            self.ever_created.remove(old.creator, (channel, old.name))
            self.creators.remove(old.name, old.creator)
        if new is not None:
            self.ever_created.add(new.creator, (channel, new.name))
            self.creators.add(new.name, new.creator)
