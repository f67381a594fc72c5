"""Which posts are purged, deleted in bulk, pinned or resolved."""

from typing import Final

from bulletin.core.board.reading.seq_ranges import Ranges
from bulletin.core.board.settings import (
    ACCEPTED_BY,
    BULK_DELETED,
    MARKED_UNREAD,
    PINNED,
    PURGED,
    RESOLVED,
    WAITING,
)
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.multimap import Multimap


class Posts:
    """The posts themselves are only in the database."""

    def __init__(self, store: SettingsStore) -> None:
        self._store: Final = store
        self.last_reopening = object()
        """Replaced whenever a thread stops being resolved. Caches of open threads compare it."""
        store.watch(RESOLVED, self._note_reopening, replays=False)
        self.accepted_in: Final[dict[tuple[str, int], int]] = {}
        """The thread of each accepted answer, by the answer's channel and ``seq``."""
        store.watch(RESOLVED, self._index_answer)
        self.marked_unread_by: Final[Multimap[str, str]] = Multimap()
        """The users who have marked a thread as unread, by its first post's key."""
        store.watch(MARKED_UNREAD, self._index_mark)

    def purged_seq(self, stream: str) -> int:
        """Return the ``seq`` of the last post that was purged from a stream, or 0."""
        purge = self._store.get(PURGED, stream)
        return 0 if purge is None else purge.seq

    def bulk_deleted(self, stream: str) -> Ranges:
        return self._store.get(BULK_DELETED, stream) or ()

    def pinned(self, channel: str) -> tuple[int, ...]:
        """Return the ``seq`` of a channel's pinned posts, the latest pin first."""
        pins = self._store.get_all(PINNED, channel)
        return tuple(int(seq) for seq in sorted(pins, key=pins.__getitem__, reverse=True))

    def is_resolved(self, channel: str, root: int) -> bool:
        return str(root) in self._store.get_all(RESOLVED, channel)

    def accepted_answer(self, channel: str, root: int) -> int:
        """Return the ``seq`` of a thread's accepted answer, or 0."""
        return _answer_in(self._store.get(RESOLVED, channel, str(root)))

    def accepted_by(self, channel: str, root: int) -> str:
        """Return a thread's `ACCEPTED_BY`, or an empty string."""
        if not self.accepted_answer(channel, root):
            return ""  # A repair may have dropped only the resolution.
        return self._store.get(ACCEPTED_BY, channel, str(root)) or ""

    def kept_waiting_at(self, channel: str, root: int) -> int:
        """Return a thread's `WAITING`, or 0."""
        return self._store.get(WAITING, channel, str(root)) or 0

    def _index_answer(self, channel: str, root: str, old: int | None, new: int | None) -> None:
        self.accepted_in.pop((channel, _answer_in(old)), None)
        if answer := _answer_in(new):
            self.accepted_in[channel, answer] = int(root)

    def _index_mark(self, user: str, post: str, old: object, new: object) -> None:
        if old:
            self.marked_unread_by.remove(post, user)
        if new:
            self.marked_unread_by.add(post, user)

    def _note_reopening(self, _channel: str, _root: str, _old: object, new: object) -> None:
        if new is None:
            self.last_reopening = object()


def _answer_in(resolved: int | None) -> int:
    return 0 if resolved is None or resolved is True else resolved
