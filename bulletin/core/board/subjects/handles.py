"""The board's handles. A *handle*, such as ``@oncall``, is a named list of people whom its mention reaches."""

from typing import Final

from bulletin.core.board.settings import HANDLE, IN_HANDLE
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.multimap import Multimap
from bulletin.core.board.text.names import NameIndex


class Handles:
    """Looks up the handles and their people. It also keeps the handles' names current in the `NameIndex`."""

    def __init__(self, store: SettingsStore, names: NameIndex) -> None:
        self._store, self._names = store, names
        self._people: Final[Multimap[str, str]] = Multimap()
        store.watch(IN_HANDLE, self._people.index_by_key)
        store.watch(HANDLE, self._index_name)
        store.watch(HANDLE, self._remove_people, replays=False)

    def exists(self, handle: str) -> bool:
        return handle in self._store.get_all(HANDLE)

    def people_in(self, handle: str) -> list[str]:
        """Return a handle's people, sorted."""
        return sorted(self._people[handle])

    def _index_name(self, _subject: str, handle: str, _old: object, new: object) -> None:
        (self._names.handles.add if new else self._names.handles.discard)(handle)

    def _remove_people(self, _subject: str, handle: str, _old: object, new: object) -> None:
        """Remove a deleted handle's people.

        This watches the setting, so it also runs when a restore deletes one.
        """
        for user in () if new else self.people_in(handle):
            self._store.set(IN_HANDLE, user, handle, None)
