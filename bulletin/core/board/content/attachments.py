"""How uploaded files are stored.

Each file is a stream with one post per piece. The text of such a post is a *reference*: the SHA-256 of the blob that holds the
piece's bytes (see :mod:`bulletin.core.server.blobs`). Before storage format 11 the text was the piece itself, in base64. Old log
entries still produce such *inline* pieces, which the store converts.

A file is removed with the post that it is attached to, unless a report holds it.
Its metadata is a `StoredFile` in the setting ``arquivo``.
"""

from collections.abc import Iterable
from hashlib import sha256
from typing import Final

from bulletin.core.board.setting_values import HELD_PREFIX
from bulletin.core.limits import PIECE_BYTES

_FILE_STREAM_PREFIX: Final = "\x01"
"""Each uploaded file is stored as a stream whose name starts with this prefix.

It is a control character, which no user or channel name may contain.
"""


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
    return HELD_PREFIX + stream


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
