"""Encodes and decodes the rows of the tables, each with a checksum.

A sealed row is ``CRC-32 (4 bytes) ‖ MessagePack array``.  The checksum covers the table's name and the row's key too, so a row in the
wrong place is noticed like a flipped bit.  SQLite itself does not notice a bit that flips inside a row.

A row is one blob, not a column per field, because SQLite would change some values: a client's whole float becomes an integer, and NaN
becomes NULL.
"""

import struct
import zlib
from collections.abc import Callable, Iterable, Iterator
from operator import attrgetter
from sys import intern
from typing import Any, Final, TypeVar

import attrs
import msgpack

from bulletin.core.board.commands import Proof
from bulletin.core.board.dedup import operations_in
from bulletin.core.board.outcome import (
    HASH_BYTES as TEXT_HASH_BYTES,
    Marks,
    OperationBlock,
    Post,
    SessionsRow,
    SettingRow,
    StreamKind,
    StreamRow,
    StreamState,
    chain_start,
    text_hash,
)
from bulletin.core.log.membership import FoundingDocument

SEQ_BITS: Final = 40
"""A post's key is its stream's number, followed by this many bits of ``seq``."""

SEQ_MAX: Final = (1 << SEQ_BITS) - 1

_ELSEWHERE: Final = frozenset(("kind", "stream", "seq", "files", "reactions"))
"""Fields that are not in a post's row: the first three follow from its key, the others from settings."""

POST_FIELDS: Final = tuple(field.name for field in attrs.fields(Post) if field.name not in _ELSEWHERE)
"""The values of a post's row, in this order.

A new field goes after ``deleted``, just before ``files``, with a default.  Rows without it are read as if they had the default.
"""

_CRC: Final = struct.Struct(">I")
_SPREAD: Final = 0x9E3779B97F4A7C15
"""An odd multiplier.  With it, each bit of a key changes about half of the bits that go into the checksum."""

_SEEDS: Final = {
    table: zlib.crc32(table.encode())
    for table in (
        "state",
        "streams",
        "heads",
        "posts",
        "operations",
        "sessions",
        "settings",
        "amendments",
        "removed",
    )
}

_VALUES_MAX: Final = 32
"""Maximum number of values in a row, with room to spare.  A longer row is refused before it is unpacked."""

_pack: Final = msgpack.Packer().pack
_stored_fields: Final = attrgetter(*POST_FIELDS)
_PROOF: Final = POST_FIELDS.index("proof")
_REPLY: Final = POST_FIELDS.index("reply")
_DEFAULTS: Final = tuple(field.default for field in attrs.fields(Post) if field.name not in _ELSEWHERE)
_PROOFS: Final = {int(proof): proof for proof in Proof}

Made = TypeVar("Made")


class Damaged(Exception):
    """A stored row is damaged or missing; the message names the row."""


def _seed(table: str, key: int | str) -> int:
    """The start value of a row's checksum.  It depends on the key, so that a row under a wrong key is noticed."""
    if isinstance(key, int):
        return _SEEDS[table] ^ (key * _SPREAD >> 32 & 0xFFFFFFFF)
    return zlib.crc32(key.encode(), _SEEDS[table])


def seal(table: str, key: int | str, values: tuple[Any, ...]) -> bytes:
    """The bytes of a row."""
    packed: bytes = _pack(values)
    return _CRC.pack(zlib.crc32(packed, _seed(table, key))) + packed


def unseal(table: str, key: int | str, body: Any) -> list[Any]:
    """The values of a row.

    :param body: bytes, if the row is not damaged.
    :raises Damaged: the row is missing, its checksum is wrong, or it is not an array.
    """
    packed = check_seal(table, key, body)
    try:
        values = msgpack.unpackb(packed, max_array_len=_VALUES_MAX, max_map_len=0, max_ext_len=0)
    except (ValueError, TypeError, msgpack.UnpackException) as error:
        raise Damaged(f"row {key} of table {table}") from error
    if type(values) is not list:
        raise Damaged(f"row {key} of table {table}")
    return values


def _read(table: str, key: int | str, body: Any, make: Callable[..., Made]) -> Made:
    """Make an object from the values of a row.

    A right checksum does not mean that the values are valid: the row may be a copy from another server.

    :raises Damaged: the checksum is wrong, or the values are not valid.
    """
    values = unseal(table, key, body)
    try:
        return make(*values)
    except (TypeError, ValueError) as error:
        raise Damaged(f"row {key} of table {table}") from error


def check_seal(table: str, key: int | str, body: Any) -> bytes:
    """Check a row's checksum, and return the packed values after it.

    :param body: bytes, if the row is not damaged.
    :raises Damaged: the row is missing, or its checksum is wrong.
    """
    if not isinstance(body, bytes) or len(body) < _CRC.size:
        raise Damaged(f"row {key} of table {table}")
    packed = body[_CRC.size :]
    if _CRC.unpack_from(body)[0] != zlib.crc32(packed, _seed(table, key)):
        raise Damaged(f"row {key} of table {table}")
    return packed


def post_key(number: int, seq: int) -> int:
    """The key of a post: a stream's posts lie next to each other."""
    return (number << SEQ_BITS) | seq


def encode_post(number: int, post: Post) -> bytes:
    """A row of ``posts``.  Defaults at its end are left out."""
    values, size = _stored_fields(post), len(POST_FIELDS)
    while size > _REPLY and values[size - 1] == _DEFAULTS[size - 1]:
        size -= 1
    return seal("posts", post_key(number, post.seq), values[:size])


def decode_posts(kind: StreamKind, stream: str, rows: Iterable[tuple[int, Any]]) -> Iterator[Post]:
    """Posts of a stream from their keys and rows.

    :raises Damaged: a row is damaged.
    """
    # The same as `unseal`, without its calls: a page has hundreds of posts.
    seed, unpack, checksum, sum_of = _SEEDS["posts"], msgpack.unpackb, zlib.crc32, _CRC.unpack_from
    for key, body in rows:
        try:
            packed = body[_CRC.size :]
            if sum_of(body)[0] != checksum(packed, seed ^ (key * _SPREAD >> 32 & 0xFFFFFFFF)):
                raise ValueError("the checksum is wrong")
            values = unpack(packed, max_array_len=_VALUES_MAX, max_map_len=0, max_ext_len=0)
            values[_PROOF] = _PROOFS[values[_PROOF]]
            post = Post(kind, stream, key & SEQ_MAX, *values)
        except (LookupError, TypeError, ValueError, struct.error, msgpack.UnpackException) as error:
            raise Damaged(f"row {key} of table posts") from error
        yield post


def decode_post(kind: StreamKind, stream: str, key: int, body: Any) -> Post:
    """A post from its row.

    :raises Damaged: the row is damaged.
    """
    return next(decode_posts(kind, stream, ((key, body),)))


def amend_post(key: int, body: Any, message: str, time: float) -> bytes:
    """Change the text in a post's row; an empty text deletes the post for good.

    The hash of the first text takes the place of the salt: the hash chain needs it.

    :param time: when the post was edited.
    :raises Damaged: the row is damaged.
    """

    def amend(*values: Any) -> bytes:
        fields = dict(zip(POST_FIELDS, (*values, *_DEFAULTS[len(values) :]), strict=True))
        if fields["deleted"]:
            return bytes(body)
        if len(fields["salt"]) != TEXT_HASH_BYTES:
            fields["salt"] = text_hash(fields["salt"], fields["message"])
        fields |= {"message": message, "edited": time if message else None, "deleted": not message}
        return seal("posts", key, tuple(fields.values()))

    return _read("posts", key, body, amend)


def setting_key(row: SettingRow) -> str:
    """The key of a setting: no name has a line feed."""
    return f"{row.what}\n{row.whose}\n{row.which}"


def encode_setting(row: SettingRow) -> bytes:
    """A row of ``settings``; empty if the setting was removed."""
    return b"" if row.value is None else seal("settings", setting_key(row), (row.value,))


def decode_setting(key: str, body: Any) -> SettingRow:
    """A setting from its row.

    :raises Damaged: the row is damaged.
    """

    def setting(value: Any) -> SettingRow:
        what, whose, which = map(intern, key.split("\n"))  # most names occur many times
        return SettingRow(what, whose, which, value)

    return _read("settings", key, body, setting)


def encode_stream(row: StreamRow) -> bytes:
    """A row of ``streams``."""
    return seal("streams", row.number, (row.kind, row.name, row.position))


def encode_head(number: int, post: Post) -> bytes:
    """A row of ``heads``: a stream's last post."""
    return seal("heads", number, (post.seq, post.chain, post.received))


def decode_head(number: int, body: Any) -> tuple[int, bytes, float]:
    """``seq``, ``chain`` and ``received`` of a stream's last post.

    :raises Damaged: the row is damaged.
    """

    def head(seq: int, chain: bytes, received: float) -> tuple[int, bytes, float]:
        return seq, chain, received

    return _read("heads", number, body, head)


def decode_stream(number: int, body: Any, head: Any) -> StreamState:
    """A stream from its two rows.

    :param head: its row of ``heads``, or None while it has no posts.
    :raises Damaged: a row is damaged.
    """

    def stream(kind: int, name: str, position: int) -> tuple[StreamKind, str, int]:
        return StreamKind(kind), name, position

    kind, name, position = _read("streams", number, body, stream)
    if head is None:
        return StreamState(number, kind, name, position, 0, chain_start(kind, name), 0.0)
    return StreamState(number, kind, name, position, *decode_head(number, head))


def encode_removed(number: int, seq: int, chain: bytes) -> bytes:
    """A row of ``removed``: the last post that was removed from a stream."""
    return seal("removed", number, (seq, chain))


def decode_removed(number: int, body: Any) -> tuple[int, bytes]:
    """``seq`` and ``chain`` of the last post that was removed from a stream; ``body`` is None if there is none.

    :raises Damaged: the row is damaged.
    """
    return (0, b"") if body is None else _read("removed", number, body, lambda seq, chain: (seq, chain))


def encode_operations(block: OperationBlock) -> bytes:
    """A row of ``operations``: a block of remembered ones."""
    return seal("operations", block.number, (block.keys, block.ends, block.records))


def decode_operations(number: int, body: Any) -> OperationBlock:
    """A block of remembered operations from its row.

    :raises Damaged: the row is damaged.
    """

    def block(keys: bytes, ends: bytes, records: bytes) -> OperationBlock:
        read = OperationBlock(number, keys, ends, records)
        operations_in(read)
        return read

    return _read("operations", number, body, block)


def sessions_key(user: str) -> str:
    """The key of a user's sessions; not empty for the empty name, which stands for "no user"."""
    return f"@{user}"


def encode_sessions(row: SessionsRow) -> bytes:
    """A row of ``sessions``: a user's."""
    return seal("sessions", sessions_key(row.user), (row.packed,))


def decode_sessions(key: str, body: Any) -> SessionsRow:
    """A user's sessions from their row.

    :raises Damaged: the row is damaged.
    """
    return _read("sessions", key, body, lambda packed: SessionsRow(key[1:], packed))


def values_of(marks: Marks) -> tuple[int | bytes, ...]:
    """The values of marks, in the order of their fields; the last two are left out while they have their defaults."""
    values = marks.applied, marks.clock, marks.ordinal, marks.digest
    return (*values, marks.roster, marks.erased) if marks.roster or marks.erased else values


def encode_marks(marks: Marks) -> bytes:
    """The row of ``state`` with the board's marks."""
    return seal("state", "board", values_of(marks))


def decode_marks(body: Any) -> Marks:
    """The board's marks from their row.

    :raises Damaged: the row is damaged.
    """
    return _read("state", "board", body, Marks)


def encode_last(index: int, term: int) -> bytes:
    """The row of ``state`` with the last entry that is in the tables."""
    return seal("state", "anchor", (index, term))


def decode_last(body: Any) -> tuple[int, int]:
    """Index and term of the last entry that is in the tables.

    :raises Damaged: the row is damaged.
    """
    return _read(
        "state", "anchor", body, lambda index, term, *_: (index, term)
    )  # earlier versions had a hash, too


def encode_founding(document: FoundingDocument) -> bytes:
    """The row of ``state`` with the founding document, which stays when the log is trimmed."""
    return seal("state", "founding", (document.encode(),))


def decode_founding(body: Any) -> FoundingDocument:
    """The founding document from its row.

    :raises Damaged: the row is damaged.
    """
    return _read("state", "founding", body, FoundingDocument.decode)
