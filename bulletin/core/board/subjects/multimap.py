"""The reverse index that several subjects use."""

from collections.abc import KeysView
from typing import Final


class Multimap[Key, Item]:
    """Maps a key to items. An item stays until it is removed as often as it was added. Results are live views."""

    def __init__(self) -> None:
        self._counts: Final[dict[Key, dict[Item, int]]] = {}

    def add(self, key: Key, item: Item) -> None:
        counts = self._counts.setdefault(key, {})
        counts[item] = counts.get(item, 0) + 1

    def remove(self, key: Key, item: Item) -> None:
        counts = self._counts[key]
        counts[item] -= 1
        if not counts[item]:
            del counts[item]
        if not counts:
            del self._counts[key]

    def index_by_key(self, subject: Item, which: Key, old: object, new: object) -> None:
        """Watch a setting, and map each of its keys to the subjects that have it."""
        if new is not None:
            self.add(which, subject)
        if old is not None:
            self.remove(which, subject)

    def index_by_value(self, subject: Item, _which: str, old: Key | None, new: Key | None) -> None:
        """Watch a setting, and map each of its values to the subjects that have it."""
        if new is not None:
            self.add(new, subject)
        if old is not None:
            self.remove(old, subject)

    def __getitem__(self, key: Key) -> KeysView[Item]:
        return self._counts.get(key, {}).keys()

    def __contains__(self, key: Key) -> bool:
        return key in self._counts

    def keys(self) -> KeysView[Key]:
        return self._counts.keys()
