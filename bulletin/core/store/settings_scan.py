"""Verifies or decodes the whole table ``settings``.

An old board has millions of rows, so these loops inline :func:`bulletin.core.store.records.decode_setting`,
and do what they can only once for each subject, key or value.
"""

import struct
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from sys import intern
from typing import Any, Final
from zlib import crc32

import msgpack

from bulletin.core.board.rows import SettingGroup
from bulletin.core.limits import KIB
from bulletin.core.store.records import CHECKSUM, SEEDS, RowDamaged, RowUnreadable, decode_setting

RawRow = tuple[bytes, Any]
"""A key in UTF-8, and a body, which is bytes unless it is damaged."""

SHARED_VALUES_MAX: Final = 256
"""The first distinct values of each setting are decoded only once. That covers most roles and votes."""

_FAST_ROW_BYTES: Final = 16 * KIB
"""The buffer of the shared unpacker, which also bounds its arrays. A larger row is decoded on its own."""

_DAMAGE: Final = (AttributeError, TypeError, ValueError, struct.error, msgpack.UnpackException)
_AFTER_CHECKSUM: Final = slice(CHECKSUM.size, None)


def verify_settings(rows: Iterable[RawRow]) -> None:
    """Verify the rows' checksums, without decoding them.

    :raises RowDamaged: a checksum is wrong.
    """
    seed, stored_checksum = SEEDS["settings"], CHECKSUM.unpack_from
    for key, body in rows:
        try:
            if crc32(key + body[_AFTER_CHECKSUM], seed) != stored_checksum(body)[0]:
                raise ValueError("the checksum is wrong")
        except _DAMAGE as error:
            raise _damaged(key) from error


def _raise(error: RowUnreadable) -> None:
    raise error


def decode_settings(
    rows: Iterable[RawRow],
    on_unreadable: Callable[[RowUnreadable], object] = _raise,
    *,
    shares_keys: bool = True,
) -> Iterator[SettingGroup]:
    """Verify and decode rows that are sorted by key, and group those of each subject.

    Equal values may be one object, so never change one in place.

    :param on_unreadable: gets the error of each row that can't be decoded. If it returns, the row is skipped.
    :param shares_keys: whether equal keys are one object. That saves memory only if the groups are kept.
    :raises RowDamaged: a row is damaged.
    """
    stored_checksum = CHECKSUM.unpack_from
    names: dict[bytes, str] = {}
    feed, unpack, position = _new_unpacker()
    current, setting, subject, seed, fed = None, "", "", 0, 0
    values: dict[str, Any] = {}
    shared_by_setting: defaultdict[str, dict[bytes, Any]] = defaultdict(dict)
    for key, body in rows:
        try:
            prefix, _, which = key.rpartition(b"\n")
            # The quick split is wrong if the key's last part contains a line feed.
            prefix, which = (prefix, which) if prefix == current else _split_key(key)
            if prefix != current:
                if values:
                    yield setting, subject, values
                current, values, seed = prefix, {}, crc32(prefix + b"\n", SEEDS["settings"])
                setting, subject = prefix.decode().split("\n")
                shared = shared_by_setting[setting]
            packed = body[_AFTER_CHECKSUM]
            if crc32(which + packed, seed) != stored_checksum(body)[0]:
                raise ValueError("the checksum is wrong")
            if (array := shared.get(packed)) is None:
                feed(packed)
                array, fed = unpack(), fed + len(packed)
                if type(array) is not list or position() != fed:
                    raise ValueError("the row is not exactly one array")
                if len(shared) < SHARED_VALUES_MAX:
                    shared[packed] = array
            name = (
                (names.get(which) or names.setdefault(which, intern(which.decode())))
                if shares_keys
                else which.decode()
            )
            (values[name],) = array
        except _DAMAGE:
            (feed, unpack, position), fed = _new_unpacker(), 0
            values |= _decode_alone(key, body, on_unreadable)
    if values:
        yield setting, subject, values


def _new_unpacker() -> tuple[Callable[[bytes], None], Callable[[], Any], Callable[[], int]]:
    unpacker = msgpack.Unpacker(max_buffer_size=_FAST_ROW_BYTES, max_map_len=0, max_ext_len=0)
    return unpacker.feed, unpacker.unpack, unpacker.tell


def _decode_alone(key: bytes, body: Any, on_unreadable: Callable[[RowUnreadable], object]) -> dict[str, Any]:
    """Decode a row that the fast loop has refused. It is damaged, unreadable or merely large."""
    verify_settings([(key, body)])
    try:
        row = decode_setting(key.decode(errors="replace"), body)
    except RowUnreadable as error:
        on_unreadable(error)
        return {}
    return {row.which: row.value}


def _split_key(key: bytes) -> tuple[bytes, bytes]:
    """Split a row's key behind its setting and its subject."""
    setting, subject, which = key.split(b"\n", 2)
    return setting + b"\n" + subject, which


def _damaged(key: bytes | None) -> RowDamaged:
    return RowDamaged(f"row {(key or b'').decode(errors='replace')} of table settings")
