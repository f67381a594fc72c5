"""How uploaded files are stored, and an index of them.

Each file is a stream with one post per piece. The text of such a post is a *reference*: the SHA-256 of the blob that holds the
piece's bytes (see :mod:`bulletin.core.server.blobs`). Before storage format 11 the text was the piece itself, in base64. Old log
entries still produce such *inline* pieces, which the store converts.

A file is removed with the post that it is attached to, unless a report holds it.
Its metadata is a `StoredFile` in the setting ``arquivo``.
"""

from collections import Counter
from collections.abc import Iterable
from hashlib import sha256
from typing import Any, Final

import attrs

from bulletin.core.limits import PIECE_BYTES

_FILE_STREAM_PREFIX: Final = "\x01"
"""Each uploaded file is stored as a stream whose name starts with this prefix.

It is a control character, which no user or channel name may contain.
"""

_HELD_PREFIX: Final = "\x02"

_REFERENCE_PREFIX: Final = "sha256:"
"""The colon distinguishes a reference from base64."""


def file_stream_name(file: str) -> str:
    """Return the name of the stream that holds a file's pieces."""
    return _FILE_STREAM_PREFIX + file


def file_id_of(stream: str) -> str:
    """Return the id of the file whose pieces a stream holds."""
    return stream.removeprefix(_FILE_STREAM_PREFIX)


def held_stream_name(stream: str) -> str:
    """Return the `StoredFile.stream` of the files that reports hold from a stream's deleted posts.

    No stream has this name, so history, search and lists of files can't find them.
    """
    return _HELD_PREFIX + stream


def blob_hash(data: bytes) -> bytes:
    """Return the hash that names a blob."""
    return sha256(data).digest()


def references_to(hashes: Iterable[bytes]) -> str:
    """Return the text of a command, or of a post, that refers to these blobs."""
    return " ".join(_REFERENCE_PREFIX + hash_.hex() for hash_ in hashes)


def split_references(text: str) -> list[str]:
    """Split the text of an upload command into the texts of its pieces."""
    return text.split(" ")


def referenced_hash(text: str) -> bytes | None:
    """Return the hash in the text of a piece, or None if the piece is inline."""
    if not text.startswith(_REFERENCE_PREFIX):
        return None
    return bytes.fromhex(text.removeprefix(_REFERENCE_PREFIX))


def split_pieces(chunk: bytes) -> list[bytes]:
    """Cut consecutive pieces of a file apart."""
    return [chunk[n * PIECE_BYTES : (n + 1) * PIECE_BYTES] for n in range(piece_count(len(chunk)))]


def piece_count(size: int) -> int:
    """Return the number of pieces of a file with ``size`` bytes. An empty file has one piece."""
    return max(1, -(-size // PIECE_BYTES))


@attrs.frozen
class StoredFile:
    """The metadata of a file whose upload has started or finished.

    :param owner: the uploading user; empty for all users without a password.
    :param stream: the channel or inbox of the post that the file is attached to; empty while it is
        unattached.
    :param index: the file's index among the post's attachments.
    """

    owner: str
    size: int
    time: float
    stream: str = ""
    seq: int = 0
    name: str = ""
    type: str = ""
    width: int = 0
    height: int = 0
    index: int = 0

    @property
    def is_held(self) -> bool:
        """Whether its post is deleted, and it exists only for the reviewers of a report."""
        return self.stream.startswith(_HELD_PREFIX)

    @property
    def post(self) -> tuple[str, int]:
        """The stream and the ``seq`` of its post, even if it is held."""
        return self.stream.removeprefix(_HELD_PREFIX), self.seq

    def pack(self) -> list[Any]:
        return list(attrs.astuple(self))


class FileIndex:
    """An index of files by post and by owner, derived entirely from the settings."""

    def __init__(self) -> None:
        self.bytes_used: Final[Counter[str]] = Counter()
        """The total size of each owner's files, in bytes."""
        self.unattached: Final[dict[str, float]] = {}
        """The files that are not yet attached to a post, with the start times of their uploads."""
        self.evictable: Final[dict[str, set[str]]] = {}
        """For each owner, the non-empty files that are not attached to a post.

        If such a file stays unused for long enough, it may be deleted to make room for a new upload.
        """
        self._by_post: Final[dict[tuple[str, int], list[str]]] = {}

    def put(self, id_: str, old: list[Any] | None, new: list[Any] | None) -> None:
        if old is not None:
            stored = StoredFile(*old)
            self.bytes_used[stored.owner] -= stored.size
            self.unattached.pop(id_, None)
            self.evictable.get(stored.owner, set()).discard(id_)
            post_files = self._by_post.get((stored.stream, stored.seq), [])
            if id_ in post_files:
                post_files.remove(id_)
                if not post_files:
                    del self._by_post[stored.stream, stored.seq]
        if new is not None:
            stored = StoredFile(*new)
            self.bytes_used[stored.owner] += stored.size
            if stored.stream:
                self._by_post.setdefault((stored.stream, stored.seq), []).append(id_)
            else:
                self.unattached[id_] = stored.time
                if stored.size:
                    self.evictable.setdefault(stored.owner, set()).add(id_)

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
