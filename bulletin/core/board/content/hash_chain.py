"""The hash chain that makes changes to a stream's past posts detectable.

Each post's hash covers its whole stream up to that post::

    h(0) = SHA-256( [format, "bulletin", kind, name] )
    h(n) = SHA-256( h(n-1)  ‖  header(n)  ‖  SHA-256( salt ‖ text ) )
    header = [format, seq, id, user, auth, timestamp, sent, clock, received, uncertainty]

Square brackets are MessagePack arrays, with the shortest form of each integer, 64-bit floats, and times in seconds. The text is included by its
*salted* hash, so text and salt can be deleted later: the chain still verifies, and its hashes do not reveal short texts.

The chain cannot show that later posts were cut off. Detecting that takes a receipt or another server.
"""

from hashlib import sha256
from typing import Any, Final

import msgpack

from bulletin.core.board.model import StreamKind

CHAIN_FORMAT: Final = 1

HASH_BYTES: Final = 32

_pack: Final = msgpack.Packer().pack


def chain_start(kind: StreamKind, name: str) -> bytes:
    """Return the 32-byte hash before a stream's first post. It is different for every stream of a board."""
    return sha256(_pack((CHAIN_FORMAT, "bulletin", kind, name))).digest()


def text_hash(salt: bytes, text: str) -> bytes:
    """Return the 32-byte salted hash of a text. Salts have a fixed length, so the concatenation is unambiguous."""
    return sha256(salt + text.encode()).digest()


def chain_post(previous: bytes, header: tuple[Any, ...], text: bytes) -> bytes:
    """Return a stream's 32-byte chain hash after one more post.

    :param previous: the chain hash before the post.
    :param header: the post's fields as listed in the module docstring, without the format.
    :param text: the :func:`text_hash` of the post's text.
    """
    return sha256(previous + _pack((CHAIN_FORMAT, *header)) + text).digest()


HEADER_FIELDS: Final = ("seq", "id", "user", "auth", "timestamp", "sent", "clock", "received", "uncertainty")
