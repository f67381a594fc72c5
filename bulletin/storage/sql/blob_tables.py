"""Looks up which files name which blobs."""

from collections.abc import Iterable, Sequence
from typing import Any

import apsw

from bulletin.core.store.blobs import BlobUsers
from bulletin.core.store.records import SEQ_BITS

_SELECT_USERS = f"SELECT DISTINCT hash, key >> {SEQ_BITS} FROM pieces"


def blob_users(connection: apsw.Connection, hashes: Sequence[bytes]) -> BlobUsers:
    """Return those of the blobs that a piece names, each with its files."""
    return _grouped(connection.executemany(f"{_SELECT_USERS} WHERE hash = ?", [(hash_,) for hash_ in hashes]))


def list_blobs(connection: apsw.Connection, after: bytes, limit: int) -> BlobUsers:
    """Return the first ``limit`` named blobs whose hashes are above ``after``, each with its files."""
    first = "SELECT DISTINCT hash FROM pieces WHERE hash > ? ORDER BY hash LIMIT ?"
    return _grouped(connection.execute(f"{_SELECT_USERS} WHERE hash IN ({first})", (after, limit)))


def _grouped(rows: Iterable[Any]) -> BlobUsers:
    users: BlobUsers = {}
    for hash_, file in rows:
        users.setdefault(hash_, []).append(file)
    return users
