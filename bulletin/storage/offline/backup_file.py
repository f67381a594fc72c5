"""Opens the tables in a backup file."""

import struct
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Final

import apsw

from bulletin.core.errors import N_
from bulletin.core.log.lineage import History
from bulletin.core.store.records import RowDamaged
from bulletin.i18n import UserError
from bulletin.storage.offline.offline_errors import DAMAGED_BACKUP_MESSAGE, report_damage, report_io_errors
from bulletin.storage.offline.offline_reader import OfflineData, open_immutable
from bulletin.storage.sql import database
from bulletin.storage.sql.migrations import last_entry
from bulletin.storage.sql.stored_history import read_history
from bulletin.storage.sql.tables import read_bootstrap_document

INCREMENTAL_APPLICATION_ID: Final = 0x42756C44
"""This application id (``BulD``) marks a backup whose blobs are in the directory next to it."""

_MAGIC: Final = b"SQLite format 3\0"

_HEADER: Final = struct.Struct(">16sH10xI36xI")
"""The fields are SQLite's magic string, page size (1 means 65,536 bytes), page count and application id."""


@contextmanager
def open_backup(file: Path) -> Iterator[OfflineData]:
    """Open a backup for reading.

    :raises UserError: the file is not a backup, or is truncated.
    """
    with report_io_errors(file), report_damage(file, DAMAGED_BACKUP_MESSAGE):
        _check_header(file)
        connection = open_immutable(file)
        with database.close_on_failure(connection):
            database.check_version(connection, file)
            connection.execute("BEGIN")
            document = read_bootstrap_document(connection)
            if document is None:
                raise RowDamaged("invalid bootstrap document")
            offline_data = OfflineData(connection, document, last_entry(connection))
    with closing(connection):
        yield offline_data


@contextmanager
def reading_backup(file: Path) -> Iterator[OfflineData]:
    """Open a backup, and report the block's database errors as damage of that file."""
    with open_backup(file) as backup, report_io_errors(file), report_damage(file, DAMAGED_BACKUP_MESSAGE):
        yield backup


def read_backup_history(tables: apsw.Connection) -> History:
    return read_history(tables, read_committed(tables))


def set_incomplete(tables: apsw.Connection, *, is_incomplete: bool) -> None:
    """Record in a backup's tables whether it may lack acknowledged writes."""
    tables.execute("DELETE FROM meta WHERE key = 'incomplete'")
    if is_incomplete:
        tables.execute("INSERT INTO meta VALUES ('incomplete', 1)")


def may_be_incomplete(tables: apsw.Connection) -> bool:
    return bool(tables.execute("SELECT value FROM meta WHERE key = 'incomplete'").get)


def set_failed(tables: apsw.Connection, *, has_failed: bool) -> None:
    """Record in a backup's tables whether a bug made its verification fail."""
    tables.execute("DELETE FROM meta WHERE key = 'failed'")
    if has_failed:
        tables.execute("INSERT INTO meta VALUES ('failed', 1)")


def is_failed(tables: apsw.Connection) -> bool:
    return bool(tables.execute("SELECT value FROM meta WHERE key = 'failed'").get)


def set_committed(tables: apsw.Connection, index: int | None) -> None:
    """Record in a backup's tables up to which index its entries are known to be committed, or remove that record."""
    tables.execute("DELETE FROM meta WHERE key = 'committed'")
    if index is not None:
        tables.execute("INSERT INTO meta VALUES ('committed', ?)", (index,))


def read_committed(tables: apsw.Connection) -> int | None:
    """Return the index that `set_committed` has recorded. Backups of earlier versions have none."""
    index = tables.execute("SELECT value FROM meta WHERE key = 'committed'").get
    return index if isinstance(index, int) else None


def _check_header(file: Path) -> None:
    with file.open("rb") as opened_file:
        head = opened_file.read(_HEADER.size)
    magic, page_size, page_count, application = _HEADER.unpack(head.ljust(_HEADER.size, b"\0"))
    if magic != _MAGIC or application not in {database.BACKUP_APPLICATION_ID, INCREMENTAL_APPLICATION_ID}:
        message = N_("{file} is not a backup of a board. If it is compressed, decompress it first.")
        raise UserError(message, file=file)
    size, expected_size = file.stat().st_size, page_count * (page_size if page_size > 1 else 1 << 16)
    if size < expected_size:
        message = N_("{file} is incomplete: it has {size} of {whole} bytes. Copy it again.")
        raise UserError(message, file=file, size=size, whole=expected_size)


def has_database_header(file: Path) -> bool:
    with file.open("rb") as opened_file:
        return opened_file.read(len(_MAGIC)) == _MAGIC
