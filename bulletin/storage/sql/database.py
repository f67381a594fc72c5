"""Creates the SQLite database atomically, and opens it after checking its application id and version.

Only one connection writes and checkpoints: before SQLite 3.51.3, concurrent checkpoints could corrupt the
database. There is no busy timeout, because the directory is locked.
"""

import contextlib
import os
import struct
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import apsw

from bulletin.core.levels import FIRST_LEVEL, NEWEST_LEVEL
from bulletin.core.limits import MIB
from bulletin.core.raft.write_ahead_log import LogDamaged
from bulletin.core.store.errors import StoreError
from bulletin.core.store.records import (
    RowDamaged,
    encode_row,
)
from bulletin.storage.disk.filesystem import SYSTEM_FILES, Files, atomic_write
from bulletin.storage.disk.server_directory import JOURNAL_SUFFIXES, is_disk_full
from bulletin.storage.sql.tables import SCHEMA, transaction

APPLICATION_ID: Final = 0x42756C42
"""This application id (``BulB``) distinguishes a server's database from other SQLite files."""

BACKUP_APPLICATION_ID: Final = 0x42756C4B
"""Backups have a different application id (``BulK``), so that no server opens one as its database."""

OLDEST_VERSION: Final = 4
"""This is the schema version of the first release. Older databases are rejected."""

_HEADER_BYTES: Final = 100
_HEADER_MAGIC: Final = b"SQLite format 3\0"
_APPLICATION_ID_OFFSET: Final = 68
_FORMAT_FIELDS_OFFSET: Final = 18
_FORMAT_FIELDS: Final = bytes((2, 2, 0, 64, 32, 32))
"""The bytes that a database's header must have in its file format fields.

They are write and read version 2 (WAL), no reserved bytes per page, and three constants.

SQLite rejects other values with errors that look like those of a failing disk.
"""
_WAL_BYTES_MAX: Final = 16 * MIB
"""The size to which SQLite truncates its write-ahead log file after a checkpoint.

A larger file would slow down startup, which reads the whole file, including its unused part.
"""
_WRITER_CACHE_KIB: Final = 8192
_READER_CACHE_KIB: Final = 2048


def create(path: Path, member: bytes, name: str, files: Files) -> None:
    """Create a new database, and sync it and its directory. It has the oldest level until it joins a board.

    :param member: the server's id.
    :param name: the server's name.
    :raises OSError: the file could not be created.
    :raises apsw.Error: SQLite could not write the file.
    :raises StoreError: the file system does not support a write-ahead log.
    """
    with atomic_write(path, files) as draft:
        # Create the file first to set its mode, which SQLite copies to its journals.
        files.open(draft, os.O_CREAT | os.O_EXCL).close()
        _create_journal_files(draft, files)
        connection = apsw.Connection(str(draft), vfs=files.vfs)
        with close_on_failure(connection):
            connection.pragma("journal_mode", "wal")
            connection.pragma("synchronous", "full")
            with transaction(connection):
                connection.pragma("application_id", APPLICATION_ID)
                connection.pragma("user_version", FIRST_LEVEL)
                for table in SCHEMA:
                    connection.execute(table)
                connection.executemany(
                    "INSERT INTO meta VALUES (?, ?)", (("compatible", FIRST_LEVEL), ("name", name))
                )
                connection.execute("INSERT INTO state VALUES ('member', ?)", (encode_member(member),))
            # Closing also checkpoints, but would not report a failure.
            if connection.wal_checkpoint(mode=apsw.SQLITE_CHECKPOINT_TRUNCATE) != (0, 0):
                raise StoreError(f"The file system of {path} cannot hold the database. Use a local disk.")
        connection.close()  # removes the WAL


def encode_member(member: bytes) -> bytes:
    """Encode the ``state`` row that holds the server's id."""
    return encode_row("state", "member", (member,))


def set_identity(connection: apsw.Connection, member: bytes, name: str) -> None:
    """Replace the server's id and name in a copy of another server's database."""
    connection.execute("UPDATE meta SET value = ? WHERE key = 'name'", (name,))
    connection.execute("UPDATE state SET body = ? WHERE key = 'member'", (encode_member(member),))


def open_writer(path: Path, files: Files = SYSTEM_FILES) -> apsw.Connection:
    """Open the read-write connection, after checking that the schema version is supported.

    :raises StoreError: the schema version or the file system is not supported.
    :raises apsw.Error: SQLite cannot open or read the file.
    :raises OSError: the journal files cannot be created.
    """
    _create_journal_files(path, files)
    connection = apsw.Connection(str(path), flags=apsw.SQLITE_OPEN_READWRITE, vfs=files.vfs)
    with close_on_failure(connection):
        connection.config(apsw.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1)
        _configure(connection, _WRITER_CACHE_KIB)
        check_version(connection, path)
        if connection.pragma("journal_mode", "wal") != "wal":
            raise StoreError(f"The file system of {path} cannot hold the database. Use a local disk.")
        connection.pragma("secure_delete", True)  # overwrites deleted texts in the file
        connection.pragma("journal_size_limit", _WAL_BYTES_MAX)
        connection.pragma("synchronous", "normal")  # see Store.sync
    return connection


def _create_journal_files(path: Path, files: Files) -> None:
    """Create the WAL and shared-memory files, because SQLite would misreport a full disk while creating them."""
    for suffix in JOURNAL_SUFFIXES:
        files.open(path.with_name(path.name + suffix), os.O_RDWR | os.O_CREAT).close()


@contextlib.contextmanager
def close_on_failure(connection: apsw.Connection) -> Iterator[None]:
    """Close a new connection if the block fails.

    :raises apsw.FullError: the disk is full, even if SQLite reported another error.
    """
    try:
        yield
    except BaseException as error:
        full = isinstance(error, apsw.IOError) and is_disk_full(error, connection)
        connection.close()
        if full:
            raise apsw.FullError(str(error)) from error
        raise


DAMAGE_ERRORS: Final = (
    RowDamaged,
    apsw.CorruptError,
    apsw.NotADBError,
    apsw.SQLError,  # the schema is damaged
    apsw.SchemaChangeError,
    apsw.MismatchError,
    UnicodeDecodeError,
    LogDamaged,
)
"""These errors indicate damaged data rather than a failing disk or operating system."""


def open_reader(path: Path, files: Files) -> apsw.Connection:
    """Open a read-only connection.

    :raises apsw.Error: the database cannot be opened.
    """
    connection = apsw.Connection(str(path), flags=apsw.SQLITE_OPEN_READONLY, vfs=files.vfs)
    with close_on_failure(connection):
        connection.config(apsw.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1)
        _configure(connection, _READER_CACHE_KIB)
        connection.pragma("query_only", True)
    return connection


def check_structure(connection: apsw.Connection) -> None:
    """Run SQLite's ``quick_check`` on the tables that are loaded at startup.

    Without the check, a row lost through corruption would go unnoticed. The largest table, ``operations``, is
    skipped: its rows are numbered consecutively, so loading it detects a missing row anyway.

    :raises RowDamaged: a table is damaged.
    """
    for table in ("meta", "state", "streams", "heads", "sessions", "settings"):
        result = connection.execute(f"PRAGMA quick_check({table})").get
        if result != "ok":
            raise RowDamaged(f"table {table}: {result}")


def _configure(connection: apsw.Connection, cache_kib: int) -> None:
    connection.set_busy_timeout(0)
    connection.pragma("mmap_size", 0)
    connection.pragma("temp_store", 2)  # memory
    connection.pragma("cache_size", -cache_kib)
    connection.pragma("cell_size_check", True)
    connection.pragma("trusted_schema", False)


def check_header(path: Path, files: Files) -> None:
    """Check the file's header before SQLite opens it, because opening could modify another application's file.

    :raises StoreError: the file belongs to another application.
    :raises RowDamaged: the file is not a database, or its header is damaged.
    """
    file = files.open(path, os.O_RDONLY)
    try:
        header = file.read(_HEADER_BYTES, 0)
    finally:
        file.close()
    if len(header) < _HEADER_BYTES or not header.startswith(_HEADER_MAGIC):
        raise RowDamaged(f"{path.name} is not a database, or its header is damaged")
    application = struct.unpack_from(">I", header, _APPLICATION_ID_OFFSET)[0]
    flipped_bits = (application ^ APPLICATION_ID).bit_count()
    if flipped_bits > 1:
        raise StoreError(f"{path} belongs to another application. Choose another --data.")
    if (
        flipped_bits
        or header[_FORMAT_FIELDS_OFFSET : _FORMAT_FIELDS_OFFSET + len(_FORMAT_FIELDS)] != _FORMAT_FIELDS
    ):
        raise RowDamaged(f"invalid header in {path.name}")


def check_version(connection: apsw.Connection, path: Path) -> int:
    """Return a database's schema version, after checking that it is supported.

    :raises StoreError: the version is too new or too old.
    :raises RowDamaged: the version is missing.
    """
    version = connection.pragma("user_version")
    compatible = connection.execute("SELECT value FROM meta WHERE key = 'compatible'").get
    if not isinstance(version, int) or not isinstance(compatible, int):
        raise RowDamaged(f"{path.name} has no version number")
    if version < OLDEST_VERSION:
        raise StoreError(
            f"{path} has a pre-release format (format {version}; this version reads {OLDEST_VERSION} to "
            f"{NEWEST_LEVEL}), which cannot be upgraded. Start a new board with another --data."
        )
    if compatible > NEWEST_LEVEL:
        raise StoreError(
            f"{path} was written by a newer version of the server (format {version}; "
            f"this version reads up to {NEWEST_LEVEL}). Start"
            " the newer version."
        )
    return version
