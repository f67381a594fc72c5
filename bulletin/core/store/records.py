"""Encoding and decoding of table rows, each protected by a checksum.

An encoded row is ``CRC-32 (4 bytes) ‖ MessagePack array``. The checksum also covers the table's name and the
row's key, so a misplaced row is detected like a flipped bit. SQLite itself does not detect a flipped bit
inside a row.

A row is one blob rather than a column per field, because SQLite would alter some values: a float without a
fraction becomes an integer, and NaN becomes NULL.

Only a row's size bounds its arrays.

Every decoder raises `RowDamaged` for a wrong checksum, and `RowUnreadable` for contents that it refuses.
"""

import struct
import zlib
from base64 import b64decode
from collections.abc import Callable, Iterable, Iterator
from operator import attrgetter, itemgetter
from sys import intern
from typing import Any, Final
from urllib.parse import quote

import attrs
import msgpack

from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.content.attachments import blob_hash, referenced_hash, references_to
from bulletin.core.board.content.hash_chain import (
    HASH_BYTES as TEXT_HASH_BYTES,
    HEADER_FIELDS,
    chain_post,
    chain_start,
    text_hash,
)
from bulletin.core.board.dedup import operation_count
from bulletin.core.board.failures import describe_cause
from bulletin.core.board.model import Post, StreamHead, StreamKind
from bulletin.core.board.rows import AppliedState, OperationBlock, SessionsRow, SettingRow, StreamRow
from bulletin.core.levels import FIRST_LEVEL
from bulletin.core.log.membership import BootstrapDocument

SEQ_BITS: Final = 40
"""Number of low bits of a post's key that hold its ``seq``. The higher bits hold its stream's number."""

SEQ_MAX: Final = (1 << SEQ_BITS) - 1

_UNSTORED_FIELDS: Final = frozenset(
    (
        "kind",
        "stream",
        "seq",
        "files",
        "reactions",
        "reaction_counts",
        "poll",
        "resolved",
        "accepted",
        "owner",
        "by_teacher",
        "by_staff",
        "accepted_by",
        "bulk_deleted",
        "parent_author",
        "reply_mention",
    )
)
"""The fields of `Post` that are not stored in the post's database row.

Kind, stream and ``seq`` follow from the row's key. The others come from the settings or the parent post.
"""

POST_FIELDS: Final = tuple(field.name for field in attrs.fields(Post) if field.name not in _UNSTORED_FIELDS)
"""The fields stored in a post's row, in order.

Add a new field after ``deleted``, just before ``files``, and give it a default. Older rows are read as if
they had the default.
"""

CHECKSUM: Final = struct.Struct(">I")
_KEY_MULTIPLIER: Final = 0x9E3779B97F4A7C15
"""An odd multiplier that mixes a row's key into the checksum's seed.

Changing one bit of the key flips about half of the seed's bits.
"""

SEEDS: Final = {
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

_pack: Final = msgpack.Packer().pack
_stored_fields: Final = attrgetter(*POST_FIELDS)
_salt_text_and_chain: Final = itemgetter(*map(POST_FIELDS.index, ("salt", "message", "chain")))
_header_after_seq: Final = itemgetter(*map(POST_FIELDS.index, HEADER_FIELDS[1:]))
_AUTH_METHOD_INDEX: Final = POST_FIELDS.index("auth")
_REPLY_INDEX: Final = POST_FIELDS.index("reply")
_MENTIONS_INDEX: Final = POST_FIELDS.index("mentions")
_DEFAULTS: Final = tuple(field.default for field in attrs.fields(Post) if field.name not in _UNSTORED_FIELDS)
_REQUIRED_FIELDS: Final = _DEFAULTS.count(attrs.NOTHING)
_AUTH_METHODS: Final = {int(method): method for method in AuthMethod}
_KINDS: Final = {int(kind): kind for kind in StreamKind}


class RowDamaged(Exception):
    """A stored row is damaged or missing. The message names the row."""


class RowUnreadable(Exception):
    """A row has a correct checksum, but this version refuses its contents.

    That is a bug and not damage: the peers have the same row, so a snapshot would not help.

    :param cause: says what went wrong, without the row's contents.
    """

    def __init__(self, table: str, key: int | str, cause: str) -> None:
        self.table, self.key, self.cause = table, key, cause
        parts = str(key).split("\n", 2) if table == "settings" else [table, str(key)]
        self.setting = parts[0] if table == "settings" else ""
        self.name = "/".join(quote(part, safe="") for part in parts)
        """How operators name the row, such as ``lido/ana/geral``. It needs no quoting in a shell."""
        super().__init__(f"row {self.name} ({cause})")


def _seed(table: str, key: int | str) -> int:
    """Return the seed of a row's checksum. It depends on the key, so a row under the wrong key is detected."""
    if isinstance(key, int):
        return SEEDS[table] ^ (key * _KEY_MULTIPLIER >> 32 & 0xFFFFFFFF)
    return zlib.crc32(key.encode(), SEEDS[table])


def encode_row(table: str, key: int | str, values: tuple[Any, ...]) -> bytes:
    """Encode values as a row, with a checksum."""
    packed: bytes = _pack(values)
    return CHECKSUM.pack(zlib.crc32(packed, _seed(table, key))) + packed


def decode_row(table: str, key: int | str, body: Any) -> list[Any]:
    """Verify a row's checksum, and return its values.

    :param body: the stored row, which is bytes unless it is damaged.
    :raises RowDamaged: the row is missing or has a wrong checksum.
    :raises RowUnreadable: it is not an array.
    """
    packed = verify_checksum(table, key, body)
    try:
        values = msgpack.unpackb(packed, max_map_len=0, max_ext_len=0)
    except (ValueError, TypeError, msgpack.UnpackException) as error:
        raise RowUnreadable(table, key, describe_cause(error)) from error
    if type(values) is not list:
        raise RowUnreadable(table, key, "not an array")
    return values


def _read[Decoded](table: str, key: int | str, body: Any, factory: Callable[..., Decoded]) -> Decoded:
    """Decode a row, and return the result of calling ``factory`` with its values.

    :raises RowDamaged: the checksum is wrong.
    :raises RowUnreadable: the values are invalid.
    """
    values = decode_row(table, key, body)
    try:
        return factory(*values)
    except (LookupError, TypeError, ValueError) as error:
        raise RowUnreadable(table, key, describe_cause(error)) from error


def verify_checksum(table: str, key: int | str, body: Any) -> bytes:
    """Verify a row's checksum, and return the packed values that follow it.

    :param body: the stored row, which is bytes unless it is damaged.
    :raises RowDamaged: the row is missing or has a wrong checksum.
    """
    if not isinstance(body, bytes) or len(body) < CHECKSUM.size:
        raise RowDamaged(f"row {key} of table {table}")
    packed = body[CHECKSUM.size :]
    if CHECKSUM.unpack_from(body)[0] != zlib.crc32(packed, _seed(table, key)):
        raise RowDamaged(f"row {key} of table {table}")
    return packed


def post_key(number: int, seq: int) -> int:
    """Return a post's key. The posts of one stream have adjacent keys."""
    return (number << SEQ_BITS) | seq


_PLAIN_POST_TAIL: Final = tuple(_DEFAULTS[_REPLY_INDEX:])


def encode_post(number: int, post: Post) -> bytes:
    """Encode a row of ``posts``, omitting trailing fields that have their default values."""
    values, size = _stored_fields(post), len(POST_FIELDS)
    if values[_REPLY_INDEX:] == _PLAIN_POST_TAIL:
        size = _REPLY_INDEX
    while size > _REPLY_INDEX and values[size - 1] == _DEFAULTS[size - 1]:
        size -= 1
    return encode_row("posts", post_key(number, post.seq), values[:size])


def decode_posts(kind: StreamKind, stream: str, rows: Iterable[tuple[int, Any]]) -> Iterator[Post]:
    """Decode posts of one stream from (key, row) pairs.

    :raises RowDamaged: a row is damaged.
    """
    for key, values in _unpack_posts(rows):
        yield Post(kind, stream, key & SEQ_MAX, *values)


def _unpack_posts(rows: Iterable[tuple[int, Any]]) -> Iterator[tuple[int, list[Any]]]:
    """Verify each (key, row) pair, and yield the key with the values of `POST_FIELDS` that the row has."""
    # `decode_row` is inlined here for speed: a page has hundreds of posts.
    seed, unpack, checksum, stored_checksum = (
        SEEDS["posts"],
        msgpack.unpackb,
        zlib.crc32,
        CHECKSUM.unpack_from,
    )
    for key, body in rows:
        try:
            packed = body[CHECKSUM.size :]
            if stored_checksum(body)[0] != checksum(
                packed, seed ^ (key * _KEY_MULTIPLIER >> 32 & 0xFFFFFFFF)
            ):
                raise ValueError("the checksum is wrong")
            values = unpack(packed, max_map_len=0, max_ext_len=0)
            values[_AUTH_METHOD_INDEX] = _AUTH_METHODS[values[_AUTH_METHOD_INDEX]]
            if len(values) > _MENTIONS_INDEX and values[_MENTIONS_INDEX] is not None:
                values[_MENTIONS_INDEX] = tuple(values[_MENTIONS_INDEX])
            if not _REQUIRED_FIELDS <= len(values) <= len(POST_FIELDS):
                raise ValueError("wrong number of fields")
        except (LookupError, TypeError, ValueError, struct.error, msgpack.UnpackException) as error:
            verify_checksum("posts", key, body)
            raise RowUnreadable("posts", key, describe_cause(error)) from error
        yield key, values


def decode_post(kind: StreamKind, stream: str, key: int, body: Any) -> Post:
    """Decode a row of ``posts``.

    :raises RowDamaged: the row is damaged.
    """
    return next(decode_posts(kind, stream, ((key, body),)))


def verify_chain(
    stream: StreamHead, seq: int, chain: bytes, rows: Iterable[tuple[int, Any]]
) -> Iterator[tuple[int, str]]:
    """Check that a stream's (key, row) pairs lead to its head, and yield each post's key and text.

    It builds no `Post`, because a backup checks millions.

    :param seq: like ``chain``, that of the post before the first row.
    :raises RowDamaged: a row is damaged or missing.
    """
    for key, values in _unpack_posts(rows):
        seq += 1
        try:
            salt, text, stored = _salt_text_and_chain(values)
            # An edited or deleted post keeps the hash of its original text in place of the salt.
            hashed = salt if len(salt) == TEXT_HASH_BYTES else text_hash(salt, text)
            chain = chain_post(chain, (seq, *_header_after_seq(values)), hashed)
        except (AttributeError, LookupError, TypeError) as error:
            raise RowUnreadable("posts", key, describe_cause(error)) from error
        if key & SEQ_MAX != seq or stored != chain:
            raise RowDamaged(f"post {key & SEQ_MAX} of {stream.name} contradicts those before it")
        yield key, text
    if (seq, chain) != (stream.seq, stream.chain):
        raise RowDamaged(f"the last post of {stream.name}")


def replace_post_text(
    key: int,
    body: Any,
    message: str,
    time: float,
    mentions: tuple[str, ...] | None = None,
    may_mention_all: bool | None = None,
) -> bytes:
    """Return a post's row with its text replaced. An empty text deletes the post permanently.

    The hash of the original text replaces the salt, because the hash chain needs it.

    :param time: when the post was edited.
    :param may_mention_all: like ``mentions``, see :class:`~bulletin.core.board.rows.EditRow`.
    :raises RowDamaged: the row is damaged.
    """

    def replace_text(*values: Any) -> bytes:
        fields = dict(zip(POST_FIELDS, (*values, *_DEFAULTS[len(values) :]), strict=True))
        if fields["deleted"]:
            return bytes(body)
        if len(fields["salt"]) != TEXT_HASH_BYTES:
            fields["salt"] = text_hash(fields["salt"], fields["message"])
        fields |= {"message": message, "edited": time if message else None, "deleted": not message}
        fields["mentions"] = mentions
        if may_mention_all is not None:
            fields["may_mention_all"] = may_mention_all
        if "corrected_time" not in POST_FIELDS[: len(values)]:
            del fields["corrected_time"]  # Every release must store the same row.
        return encode_row("posts", key, tuple(fields.values()))

    return _read("posts", key, body, replace_text)


def replace_inline_piece(key: int, body: Any) -> tuple[bytes, bytes, bytes | None]:
    """Return a piece's row with a reference in place of the base64, the hash in it, and the bytes that it had.

    The hash of the original text replaces the salt, as for an edited post. A row that already has a reference
    stays as it is, and has None for its bytes.

    :raises RowDamaged: the row is damaged.
    """

    def replace(*values: Any) -> tuple[bytes, bytes, bytes | None]:
        fields = dict(zip(POST_FIELDS, values, strict=False))
        known = referenced_hash(fields["message"])
        if known is not None:
            return bytes(body), known, None
        data = b64decode(fields["message"], validate=True)
        hash_ = blob_hash(data)
        fields |= {"salt": text_hash(fields["salt"], fields["message"]), "message": references_to([hash_])}
        return encode_row("posts", key, tuple(fields.values())), hash_, data

    return _read("posts", key, body, replace)


def setting_key(row: SettingRow) -> str:
    """Return a setting's key. Only its last part may contain line feeds, as that of a report does."""
    return f"{row.setting}\n{row.subject}\n{row.which}"


def encode_setting(row: SettingRow) -> bytes:
    """Encode a row of ``settings``, or return empty bytes if the setting was removed."""
    return b"" if row.value is None else encode_row("settings", setting_key(row), (row.value,))


def decode_setting(key: str, body: Any) -> SettingRow:
    """Decode a row of ``settings``.

    :raises RowDamaged: the row is damaged.
    """

    def setting(value: Any) -> SettingRow:
        what, subject, which = map(intern, key.split("\n", 2))  # most names occur many times
        return SettingRow(what, subject, which, value)

    return _read("settings", key, body, setting)


def encode_stream(row: StreamRow) -> bytes:
    """Encode a row of ``streams``."""
    return encode_row("streams", row.number, (row.kind, row.name, row.position))


def encode_head(number: int, post: Post) -> bytes:
    """Encode a row of ``heads``, which describes a stream's last post."""
    return encode_row("heads", number, (post.seq, post.chain, post.received))


def decode_head(number: int, body: Any) -> tuple[int, bytes, float]:
    """Decode a row of ``heads`` into the ``seq``, ``chain`` and ``received`` of a stream's last post.

    :raises RowDamaged: the row is damaged.
    """
    return _read("heads", number, body, lambda seq, chain, received: (seq, chain, received))


def decode_stream(number: int, body: Any, head: Any) -> StreamHead:
    """Decode a stream's state from its rows in ``streams`` and ``heads``.

    :param head: the row of ``heads``, or None if the stream has no posts.
    :raises RowDamaged: a row is damaged.
    """
    kind, name, position = _read("streams", number, body, lambda kind, name, at: (_KINDS[kind], name, at))
    if head is None:
        return StreamHead(number, kind, name, position, 0, chain_start(kind, name), 0.0)
    return StreamHead(number, kind, name, position, *decode_head(number, head))


def encode_removed(number: int, seq: int, chain: bytes) -> bytes:
    """Encode a row of ``removed``, which describes the last post that was removed from a stream."""
    return encode_row("removed", number, (seq, chain))


def decode_removed(number: int, body: Any) -> tuple[int, bytes]:
    """Decode a row of ``removed`` into the sequence number and chain hash of a stream's last removed post.

    :param body: the stored row, or None if no post was removed. The result is then ``(0, b"")``.
    :raises RowDamaged: the row is damaged.
    """
    return (0, b"") if body is None else _read("removed", number, body, lambda seq, chain: (seq, chain))


def encode_operations(block: OperationBlock) -> bytes:
    """Encode a row of ``operations``, which holds one block of the deduplication window."""
    return encode_row("operations", block.number, (block.keys, block.ends, block.records))


def decode_operations(number: int, body: Any) -> OperationBlock:
    """Decode a row of ``operations``: a block of recent operations, kept so that retries can be recognized.

    :raises RowDamaged: the row is damaged.
    """

    def block(keys: bytes, ends: bytes, records: bytes) -> OperationBlock:
        decoded = OperationBlock(number, keys, ends, records)
        operation_count(decoded)
        return decoded

    return _read("operations", number, body, block)


def sessions_key(user: str) -> str:
    """Return the key of a user's sessions row.

    It has a prefix, so that it is not empty even if the user name is.
    """
    return f"@{user}"


def encode_sessions(row: SessionsRow) -> bytes:
    """Encode a row of ``sessions``, which holds all sessions of one user."""
    return encode_row("sessions", sessions_key(row.user), (row.packed,))


def decode_sessions(key: str, body: Any) -> SessionsRow:
    """Decode a row of ``sessions``.

    :raises RowDamaged: the row is damaged.
    """
    return _read("sessions", key, body, lambda packed: SessionsRow(key[1:], packed))


def applied_state_values(state: AppliedState) -> tuple[int | bytes, ...]:
    """Return the fields of an `AppliedState` as a tuple, in the order in which they are stored.

    ``membership`` and ``erased_index`` are omitted if both are unset, and so is the first level.
    """
    values = state.applied, state.clock, state.ordinal, state.digest
    if state.level != FIRST_LEVEL:
        return (*values, state.membership, state.erased_index, state.level)
    return (
        (*values, state.membership, state.erased_index) if state.membership or state.erased_index else values
    )


def encode_applied_state(state: AppliedState) -> bytes:
    """Encode the row of ``state`` that holds the applied state."""
    return encode_row("state", "board", applied_state_values(state))


def decode_applied_state(body: Any) -> AppliedState:
    """Decode the row of ``state`` that holds the applied state.

    :raises RowDamaged: the row is damaged.
    """
    return _read("state", "board", body, AppliedState)


def encode_last_entry(index: int, term: int) -> bytes:
    """Encode the ``state`` table's row with the index and term of the last log entry written to the database."""
    return encode_row("state", "anchor", (index, term))


def decode_last_entry(body: Any) -> tuple[int, int]:
    """Decode the index and term of the last entry in the tables.

    :raises RowDamaged: the row is damaged.
    """
    # Earlier versions also stored a hash.
    return _read("state", "anchor", body, lambda index, term, *_: (index, term))


def encode_bootstrap(document: BootstrapDocument) -> bytes:
    """Encode the ``state`` table's row with the bootstrap document: the cluster's initial members and limits.

    The document is stored in the database so that it survives log compaction.
    """
    return encode_row("state", "founding", (document.encode(),))


def decode_bootstrap(body: Any) -> BootstrapDocument:
    """Decode the row of ``state`` that holds the bootstrap document.

    :raises RowDamaged: the row is damaged.
    """
    return _read("state", "founding", body, BootstrapDocument.decode)
