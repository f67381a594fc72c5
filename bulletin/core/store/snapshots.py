"""Copies of a server's tables, which other servers fetch in pieces.

The receiver asks for one piece after the other, by its offset.  If the sender has another copy by now, the receiver begins anew.
"""

import hashlib
from collections.abc import Callable
from typing import Any, Final, Self

import msgpack

from bulletin.core.limits import KIB
from bulletin.core.value import value

PIECE_BYTES: Final = 256 * KIB
ID_BYTES: Final = 16
_HASH_BYTES: Final = 32


@value
class Piece:
    """A piece of a copy.

    :param copy: the copy's id: 16 random bytes.
    :param index: the last entry of the log that is in the copy.
    :param size: bytes of the whole copy.
    :param hash: its SHA-256.
    :param offset: where the piece begins.
    """

    copy: bytes
    index: int
    size: int
    hash: bytes
    offset: int
    data: bytes

    def encode(self) -> bytes:
        """The piece as bytes."""
        values = self.copy, self.index, self.size, self.hash, self.offset, self.data
        packed: bytes = msgpack.packb(values)
        return packed

    @classmethod
    def of(cls, packed: bytes) -> Self | None:
        """A piece from its bytes; None if they are not one."""
        try:
            values: Any = msgpack.unpackb(packed, max_array_len=6, max_map_len=0, max_ext_len=0)
        except (ValueError, TypeError, msgpack.UnpackException):
            return None
        match values:
            case [bytes(copy), int(index), int(size), bytes(hash_), int(offset), bytes(data)] if (
                len(copy) == ID_BYTES
                and len(hash_) == _HASH_BYTES
                and index > 0
                and 0 <= offset < offset + len(data) <= size
            ):
                return cls(copy, index, size, hash_, offset, data)
        return None


class Incoming:
    """Puts a copy together.

    :param write: writes bytes at an offset of the copy; offset 0 begins a new one.
    """

    def __init__(self, write: Callable[[bytes, int], object]) -> None:
        self._write: Final = write
        self._copy = b""
        self._end = 0
        self._hash = hashlib.sha256()

    def take(self, piece: Piece | None) -> int | None:
        """Take the next piece.

        :param piece: None: begin anew.
        :returns: the offset of the piece that is needed next; None: the copy is complete.
        """
        if piece is None:
            self._end = 0
        elif piece.offset == 0:
            self._copy, self._end, self._hash = piece.copy, 0, hashlib.sha256()
        elif piece.copy != self._copy:
            self._end = 0
        if piece is None or piece.offset != self._end:
            return self._end
        self._write(piece.data, piece.offset)
        self._hash.update(piece.data)
        self._end += len(piece.data)
        if self._end < piece.size:
            return self._end
        self._end = 0
        return None if self._hash.digest() == piece.hash else 0
