"""Moves the contents of files out of the database, where storage formats before 11 kept them as base64.

Such *inline* pieces come from old databases, old backups and old log entries. They have no hash in the table ``pieces``.
Each batch is stored durably as blobs before its rows change, so the work can be interrupted at any point.

The results and digests of old entries must not change, so their rows are converted after they are applied. As
for an edit, the hash of the old text replaces the salt, so the hash chain still verifies.
"""

from collections.abc import Iterator
from typing import Any, Final

import apsw

from bulletin.core.board.model import StreamKind
from bulletin.core.store.blobs import Blobs
from bulletin.core.store.records import SEQ_MAX, decode_stream, post_key, replace_inline_piece
from bulletin.storage.sql.tables import transaction

BATCH_PIECES: Final = 64

FIRST_VERSION_WITH_BLOBS: Final = 11


def _key_ranges_of_files(connection: apsw.Connection) -> Iterator[tuple[int, int]]:
    streams: Any = connection.execute("SELECT number, body FROM streams")
    for number, body in streams.fetchall():
        if decode_stream(number, body, None).kind is StreamKind.FILE:
            yield post_key(number, 0), post_key(number, SEQ_MAX)


def inline_bytes(connection: apsw.Connection) -> int:
    """Return the total size of the rows of inline pieces, in a database of any format."""
    if connection.pragma("user_version") >= FIRST_VERSION_WITH_BLOBS:
        query = "SELECT total(length(body)) FROM pieces JOIN posts USING (key) WHERE hash IS NULL"
        return int(connection.execute(query).get)
    query = "SELECT total(length(body)) FROM posts WHERE key BETWEEN ? AND ?"
    return sum(int(connection.execute(query, keys).get) for keys in _key_ranges_of_files(connection))


def list_inline_pieces(connection: apsw.Connection) -> None:
    """Fill the new table ``pieces`` of an old database, and note that the database will need compaction."""
    ranges = list(_key_ranges_of_files(connection))
    connection.executemany("INSERT INTO pieces SELECT key, NULL FROM posts WHERE key BETWEEN ? AND ?", ranges)
    set_needs_compaction(connection, needed=bool(ranges))


def move_inline_pieces(connection: apsw.Connection, blobs: Blobs) -> None:
    """Store all inline pieces as blobs, and put references into their rows.

    :raises RowDamaged: a row is damaged.
    :raises BlobsUnavailable: the blobs cannot be stored.
    """
    query = f"SELECT key, body FROM pieces JOIN posts USING (key) WHERE hash IS NULL LIMIT {BATCH_PIECES}"
    while True:
        rows: Any = connection.execute(query).fetchall()
        if not rows:
            return
        pieces = [(key, *replace_inline_piece(key, body)) for key, body in rows]
        blobs.put({hash_: data for _, _, hash_, data in pieces if data is not None})
        with transaction(connection):
            for key, body, hash_, _ in pieces:
                connection.execute("UPDATE posts SET body = ? WHERE key = ?", (body, key))
                connection.execute("UPDATE pieces SET hash = ? WHERE key = ?", (hash_, key))


def set_needs_compaction(connection: apsw.Connection, *, needed: bool) -> None:
    """Record whether the database must be rewritten, to give back the space that inline pieces took."""
    if needed:
        connection.execute("INSERT OR REPLACE INTO state VALUES ('compact', x'')")
    else:
        connection.execute("DELETE FROM state WHERE key = 'compact'")


def needs_compaction(connection: apsw.Connection) -> bool:
    return connection.execute("SELECT 1 FROM state WHERE key = 'compact'").get is not None
