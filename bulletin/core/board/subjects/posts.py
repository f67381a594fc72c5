"""Which posts are purged, deleted in bulk, pinned or resolved."""

from typing import Final

from bulletin.core.board.reading.seq_ranges import Ranges
from bulletin.core.board.settings import BULK_DELETED, PINNED, PURGED, RESOLVED
from bulletin.core.board.settings_store import SettingsStore


class Posts:
    """The posts themselves are only in the database."""

    def __init__(self, store: SettingsStore) -> None:
        self._store: Final = store
        self.last_reopening = object()
        """Replaced whenever a thread stops being resolved. Caches of open threads compare it."""
        store.watch(RESOLVED, self._note_reopening, replays=False)

    def purged_seq(self, channel: str) -> int:
        """Return the ``seq`` of the last post that was purged from a channel, or 0."""
        purge = self._store.get(PURGED, channel)
        return 0 if purge is None else purge.seq

    def bulk_deleted(self, stream: str) -> Ranges:
        return self._store.get(BULK_DELETED, stream) or ()

    def pinned(self, channel: str) -> tuple[int, ...]:
        """Return the ``seq`` of a channel's pinned posts, the latest pin first."""
        pins = self._store.get_all(PINNED, channel)
        return tuple(int(seq) for seq in sorted(pins, key=pins.__getitem__, reverse=True))

    def is_resolved(self, channel: str, root: int) -> bool:
        return str(root) in self._store.get_all(RESOLVED, channel)

    def _note_reopening(self, _channel: str, _root: str, _old: object, new: object) -> None:
        if new is None:
            self.last_reopening = object()
