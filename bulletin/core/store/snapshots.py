"""Snapshot chunks, and their reassembly on the receiving server.

The receiver requests one chunk at a time, by offset. If the sender has replaced its snapshot in the meantime,
the receiver starts over.
"""

import hashlib
from collections.abc import Callable
from typing import Any, Final, Self

import msgpack

from bulletin.core.limits import KIB
from bulletin.core.value_class import value

CHUNK_BYTES: Final = 256 * KIB
ID_BYTES: Final = 16
_HASH_BYTES: Final = 32


@value
class SnapshotChunk:
    """One chunk of a snapshot.

    :param snapshot_id: the snapshot's id, 16 random bytes.
    :param index: the index of the last log entry that the snapshot contains.
    :param size: the size of the whole snapshot, in bytes.
    :param hash: the SHA-256 of the whole snapshot.
    :param offset: where the chunk starts in the snapshot.
    """

    snapshot_id: bytes
    index: int
    size: int
    hash: bytes
    offset: int
    data: bytes

    def encode(self) -> bytes:
        values = self.snapshot_id, self.index, self.size, self.hash, self.offset, self.data
        packed: bytes = msgpack.packb(values)
        return packed

    @classmethod
    def decode(cls, packed: bytes) -> Self | None:
        """Decode a chunk, or return None if the bytes are not a valid chunk."""
        try:
            values: Any = msgpack.unpackb(packed, max_array_len=6, max_map_len=0, max_ext_len=0)
        except ValueError, TypeError, msgpack.UnpackException:
            return None
        match values:
            case [bytes(snapshot_id), int(index), int(size), bytes(hash_), int(offset), bytes(data)] if (
                len(snapshot_id) == ID_BYTES
                and len(hash_) == _HASH_BYTES
                and index > 0
                and 0 <= offset < offset + len(data) <= size
            ):
                return cls(snapshot_id, index, size, hash_, offset, data)
        return None


class SnapshotAssembler:
    """Reassembles a snapshot from its chunks, and verifies its hash.

    :param write: writes bytes at an offset of the snapshot. Offset 0 starts a new snapshot.
    """

    def __init__(self, write: Callable[[bytes, int], object]) -> None:
        self._write: Final = write
        self._snapshot_id = b""
        self._end = 0
        self._hash = hashlib.sha256()

    def accept(self, chunk: SnapshotChunk | None) -> int | None:
        """Write a chunk if it is the expected one.

        :param chunk: the received chunk, or None to start over.
        :returns: the offset of the next chunk to fetch, or None once the snapshot is complete.
        """
        if chunk is None:
            self._end = 0
        elif chunk.offset == 0:
            self._snapshot_id, self._end, self._hash = chunk.snapshot_id, 0, hashlib.sha256()
        elif chunk.snapshot_id != self._snapshot_id:
            self._end = 0
        if chunk is None or chunk.offset != self._end:
            return self._end
        self._write(chunk.data, chunk.offset)
        self._hash.update(chunk.data)
        self._end += len(chunk.data)
        if self._end < chunk.size:
            return self._end
        self._end = 0
        return None if self._hash.digest() == chunk.hash else 0
