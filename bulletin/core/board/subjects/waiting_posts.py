"""The scheduled posts and reminders: by time, by destination and by size."""

from bisect import bisect_left, insort
from collections import Counter
from collections.abc import Iterator
from typing import Any, Final

from bulletin.core.board.setting_values import WaitingPost
from bulletin.core.board.settings import SCHEDULED
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.multimap import Multimap


class WaitingPosts:
    """See :mod:`bulletin.core.board.handlers.scheduling`. A post is addressed by its author and its key."""

    def __init__(self, store: SettingsStore) -> None:
        self._store: Final = store
        self.by_time: Final[list[tuple[float, str, int]]] = []
        """The due time, the author and the number of each post that is not stopped, in order."""
        self.by_stream: Final[Multimap[str, tuple[str, str]]] = Multimap()
        self.by_file: Final[Multimap[str, tuple[str, str]]] = Multimap()
        self.untold: Final[Multimap[str, str]] = Multimap()
        """The keys of the posts whose problem their author has yet to be told, by author."""
        self.bytes_of: Final[Counter[str]] = Counter()
        self.total_bytes = 0
        store.watch(SCHEDULED, self._index)

    def all(self) -> list[tuple[str, str, WaitingPost]]:
        """Return the author, the key and the content of each post, in a deterministic order."""
        posts = self._store.by_subject(SCHEDULED)
        return [(user, key, posts[user][key]) for user in sorted(posts) for key in sorted(posts[user])]

    def to(self, stream: str) -> list[tuple[str, str, WaitingPost]]:
        """Like `all`, for one channel or recipient."""
        posts = self._store.by_subject(SCHEDULED)
        return [(user, key, posts[user][key]) for user, key in sorted(self.by_stream[stream])]

    def attachment(self, user: str, file_id: str) -> list[Any] | None:
        """Return a file's entry in `WaitingPost.files`, or None if no scheduled post of the user has it."""
        own = self._store.get_all(SCHEDULED, user)
        posts = (own[key] for author, key in self.by_file[file_id] if author == user)
        return next((file for post in posts for file in post.files if file[0] == file_id), None)

    def due_between(self, start: float, end: float) -> Iterator[tuple[str, str]]:
        """Yield the author and the key of each post that is due in this period, the earliest first."""
        for index in range(bisect_left(self.by_time, (start,)), bisect_left(self.by_time, (end,))):
            _, user, number = self.by_time[index]
            yield user, str(number)

    def _index(self, user: str, key: str, old: WaitingPost | None, new: WaitingPost | None) -> None:
        for post, sign in ((old, -1), (new, 1)):
            if post is None:
                continue
            change = Multimap.add if sign > 0 else Multimap.remove
            change(self.by_stream, post.stream, (user, key))
            for file_id, *_ in post.files:
                change(self.by_file, file_id, (user, key))
            if post.is_untold:
                change(self.untold, user, key)
            self.bytes_of[user] += sign * post.size
            self.total_bytes += sign * post.size
        if old is not None and not old.is_stopped:
            del self.by_time[bisect_left(self.by_time, (old.due, user, int(key)))]
        if new is not None and not new.is_stopped:
            insort(self.by_time, (new.due, user, int(key)))
