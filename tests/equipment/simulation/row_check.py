"""Checks that the loader reads back every row that the state machine writes.

Real servers don't do this. It would slow every write, and turn a latent fault into an outage.
"""

from collections.abc import Iterable, Sequence

import apsw

from bulletin.core.board.dedup import block_of
from bulletin.core.board.rows import (
    EditRow,
    OperationRow,
    PostRow,
    PurgeRow,
    Row,
    SessionsRow,
    SettingRow,
    StreamRow,
)
from bulletin.core.board.settings import RULES, any_setting
from bulletin.core.store import records
from bulletin.core.store.settings_scan import decode_settings
from bulletin.storage.sql import tables


def check_rows(rows: Iterable[Row]) -> None:
    """Encode and decode each row, even one that a later row replaces before any server would load it.

    :raises AssertionError: a row is refused, or comes back changed.
    """
    for row in rows:
        try:
            copies = _read_back(row)
        except Exception as error:
            raise AssertionError(f"a written row can't be read: {row!r:.500}") from error
        for copy in copies:
            if copy != row:
                raise AssertionError(f"the row {row!r:.500} is read back as {copy!r:.500}")


def check_updated_rows(database: apsw.Connection, rows: Sequence[Row]) -> None:
    """Decode the stored rows into which edits, purges and operations have just been merged."""
    edited = [records.post_key(row.number, row.seq) for row in rows if isinstance(row, EditRow)]
    tables.read_posts(database, edited)
    for number in {row.number for row in rows if isinstance(row, PurgeRow)}:
        tables.read_removed(database, number)
    for block in {block_of(row.ordinal) for row in rows if isinstance(row, OperationRow)}:
        for (body,) in database.execute("SELECT body FROM operations WHERE number = ?", (block,)):
            records.decode_operations(block, body)


def _read_back(row: Row) -> list[Row]:
    """Return what each decoder makes of a row. `check_updated_rows` covers the other types."""
    match row:
        case SettingRow() if row.value is not None:
            key, body = records.setting_key(row), records.encode_setting(row)
            [(setting, subject, values)] = decode_settings([(key.encode(), body)])
            [(which, value)] = values.items()
            if setting in RULES:
                any_setting(setting).decode(value)
            return [SettingRow(setting, subject, which, value), records.decode_setting(key, body)]
        case PostRow(number, post):
            post_key, body = records.post_key(number, post.seq), records.encode_post(number, post)
            return [PostRow(number, records.decode_post(post.kind, post.stream, post_key, body))]
        case StreamRow():
            head = records.decode_stream(row.number, records.encode_stream(row), None)
            return [StreamRow(head.number, head.kind, head.name, head.position)]
        case SessionsRow():
            return [records.decode_sessions(records.sessions_key(row.user), records.encode_sessions(row))]
    return []
