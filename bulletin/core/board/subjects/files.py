"""Uploaded files by post and by owner."""

from collections import Counter, defaultdict
from typing import Final

from bulletin.core.board.model import File
from bulletin.core.board.setting_values import StoredFile
from bulletin.core.board.settings import FILE
from bulletin.core.board.settings_store import SettingsStore


class Files:
    """See :mod:`bulletin.core.board.content.attachments` for how they are stored."""

    def __init__(self, store: SettingsStore) -> None:
        self._store: Final = store
        self.bytes_used: Final[Counter[str]] = Counter()
        """The total size of each owner's files, in bytes."""
        self.bytes_in: Final[Counter[str]] = Counter()
        """The same for the attachments of each channel or inbox."""
        self.bytes_by_owner_and_stream: Final[defaultdict[str, Counter[str]]] = defaultdict(Counter)
        self.unattached: Final[dict[str, float]] = {}
        """The files that are not yet attached to a post, with the start times of their uploads."""
        self.evictable: Final[dict[str, set[str]]] = {}
        """For each owner, the non-empty files that are not attached to a post.

        If such a file stays unused for long enough, it may be deleted to make room for a new upload.
        """
        self._by_post: Final[dict[tuple[str, int], list[str]]] = {}
        store.watch(FILE, self._index)

    def of_post(self, stream: str, seq: int) -> list[str]:
        return self._by_post.get((stream, seq), [])

    def between(self, stream: str, after: int, last: int) -> list[str]:
        """Return the ids of the files attached to a stream's posts with ``after < seq <= last``."""
        seqs = range(after + 1, last + 1)
        if len(seqs) <= len(self._by_post):
            return [id_ for seq in seqs for id_ in self.of_post(stream, seq)]
        return [
            id_ for (name, seq), ids in self._by_post.items() if name == stream and seq in seqs for id_ in ids
        ]

    def files_at(self, stream: str, seq: int) -> tuple[File, ...]:
        ids = self.of_post(stream, seq)
        stored = {id_: file for id_ in ids if (file := self._store.get(FILE, id_)) is not None}
        return tuple(
            File(id_, file.name, file.type, file.size, file.width, file.height, file.description or "")
            for id_, file in sorted(stored.items(), key=lambda item: item[1].position)
        )

    def _index(self, id_: str, _which: str, old: StoredFile | None, new: StoredFile | None) -> None:
        if old is not None:
            self.bytes_used[old.owner] -= old.size
            self.bytes_in[old.stream] -= old.size
            by_stream = self.bytes_by_owner_and_stream[old.owner]
            by_stream[old.stream] -= old.size
            if not by_stream[old.stream]:
                del by_stream[old.stream]
            self.unattached.pop(id_, None)
            self.evictable.get(old.owner, set()).discard(id_)
            post_files = self._by_post.get((old.stream, old.seq), [])
            if id_ in post_files:
                post_files.remove(id_)
                if not post_files:
                    del self._by_post[old.stream, old.seq]
        if new is not None:
            self.bytes_used[new.owner] += new.size
            self.bytes_in[new.stream] += new.size
            self.bytes_by_owner_and_stream[new.owner][new.stream] += new.size
            if new.stream:
                self._by_post.setdefault((new.stream, new.seq), []).append(id_)
            else:
                self.unattached[id_] = new.time
                if new.size:
                    self.evictable.setdefault(new.owner, set()).add(id_)
