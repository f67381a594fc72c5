"""The database file: created completely or not at all, and opened only if it is this application's and of a known version.

Only one connection writes and checkpoints: before SQLite 3.51.3, two checkpoints at the same time could corrupt the database.  There is no
busy timeout, since the directory is locked.
"""

import contextlib
import os
import struct
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import apsw

from bulletin.core.limits import MIB
from bulletin.core.raft.journal import JournalDamaged
from bulletin.core.store.interface import StoreError
from bulletin.core.store.records import (
    Damaged,
    seal,
)
from bulletin.storage.filesystem import SYSTEM_FILES, Files, coming
from bulletin.storage.server_directory import JOURNALS, is_full
from bulletin.storage.tables import COMPATIBLE, CREATE, VERSION, transaction

APPLICATION_ID: Final = 0x42756C42
"""``BulB``, in the file's header: distinguishes a server's database from other applications' files."""

OLDEST: Final = 4
"""The first version that was released."""

_HEADER_BYTES: Final = 100
_HEADER_MAGIC: Final = b"SQLite format 3\0"
_APPLICATION_ID_AT: Final = 68
_VERSIONS_AT: Final = 18
_VERSIONS: Final = bytes((2, 2, 0, 64, 32, 32))
"""Write and read version 2 (write-ahead log), no reserved bytes in a page, and three constants of the format.  With other values, SQLite
would refuse the file with errors that look like those of a failing disk."""
_WAL_BYTES_KEPT: Final = 16 * MIB
"""Maximum size of the write-ahead log's file after a checkpoint.  A start reads all of it, even if most of it is not in use."""
_WRITER_CACHE_KIB: Final = 8192
_READER_CACHE_KIB: Final = 2048


def create(path: Path, member: bytes, name: str, files: Files) -> None:
    """Create a new database, and sync it and its directory.

    :param member: the server's id.
    :param name: the server's label.
    :raises OSError: it could not be made.
    :raises apsw.Error: the same.
    :raises StoreError: the file system does not support a write-ahead log.
    """
    with coming(path, files) as draft:
        # SQLite gives its journals the mode of the database.
        files.open(draft, os.O_CREAT | os.O_EXCL).close()
        _make_journals(draft, files)
        connection = apsw.Connection(str(draft), vfs=files.vfs)
        with closed_on_failure(connection):
            connection.pragma("journal_mode", "wal")
            connection.pragma("synchronous", "full")
            with transaction(connection):
                connection.pragma("application_id", APPLICATION_ID)
                connection.pragma("user_version", VERSION)
                for table in CREATE:
                    connection.execute(table)
                connection.executemany(
                    "INSERT INTO meta VALUES (?, ?)", (("compatible", COMPATIBLE), ("name", name))
                )
                connection.execute("INSERT INTO state VALUES ('member', ?)", (seal_member(member),))
            # Closing would checkpoint, too, but not report a failure.
            if connection.wal_checkpoint(mode=apsw.SQLITE_CHECKPOINT_TRUNCATE) != (0, 0):
                raise StoreError(f"The file system of {path} cannot hold the database. Use a local disk.")
        connection.close()  # removes the WAL


def seal_member(member: bytes) -> bytes:
    """The row of ``state`` with the server's id."""
    return seal("state", "member", (member,))


def set_identity(connection: apsw.Connection, member: bytes, name: str) -> None:
    """Replace the server's id and name in a copy of another server's database."""
    connection.execute("UPDATE meta SET value = ? WHERE key = 'name'", (name,))
    connection.execute("UPDATE state SET body = ? WHERE key = 'member'", (seal_member(member),))


def open_writer(path: Path, files: Files = SYSTEM_FILES) -> apsw.Connection:
    """Open the connection that writes, if this version of the server may open the file.

    :raises StoreError: the file's version or its file system is not supported.
    :raises apsw.Error: it cannot be opened or read.
    :raises OSError: the same.
    """
    _make_journals(path, files)
    connection = apsw.Connection(str(path), flags=apsw.SQLITE_OPEN_READWRITE, vfs=files.vfs)
    with closed_on_failure(connection):
        connection.config(apsw.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1)
        _configure(connection, _WRITER_CACHE_KIB)
        check_version(connection, path)
        if connection.pragma("journal_mode", "wal") != "wal":
            raise StoreError(f"The file system of {path} cannot hold the database. Use a local disk.")
        connection.pragma("secure_delete", True)  # overwrites deleted texts in the file
        connection.pragma("journal_size_limit", _WAL_BYTES_KEPT)
        connection.pragma("synchronous", "normal")  # see Store.sync
    return connection


def _make_journals(path: Path, files: Files) -> None:
    """Create SQLite's files beside a database.  SQLite itself would not report a full disk as such here."""
    for suffix in JOURNALS:
        files.open(path.with_name(path.name + suffix), os.O_RDWR | os.O_CREAT).close()


@contextlib.contextmanager
def closed_on_failure(connection: apsw.Connection) -> Iterator[None]:
    """Close a new connection if the block fails.

    :raises apsw.FullError: the disk is full, even if SQLite reported another error.
    """
    try:
        yield
    except BaseException as error:
        full = isinstance(error, apsw.IOError) and is_full(error, connection)
        connection.close()
        if full:
            raise apsw.FullError(str(error)) from error
        raise


DAMAGE: Final = (
    Damaged,
    apsw.CorruptError,
    apsw.NotADBError,
    apsw.SQLError,  # the schema is damaged
    apsw.SchemaChangeError,
    apsw.MismatchError,
    UnicodeDecodeError,
    JournalDamaged,
)
"""Errors that mean damaged data, not a failure of the disk or the system."""


def open_reader(path: Path, files: Files) -> apsw.Connection:
    """Open a connection that only reads.

    :raises apsw.Error: it cannot be opened.
    """
    connection = apsw.Connection(str(path), flags=apsw.SQLITE_OPEN_READONLY, vfs=files.vfs)
    with closed_on_failure(connection):
        connection.config(apsw.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1)
        _configure(connection, _READER_CACHE_KIB)
        connection.pragma("query_only", True)
    return connection


def check_structure(connection: apsw.Connection) -> None:
    """Check the B-trees of the tables that a start reads completely: otherwise, a missing row would go unnoticed.

    ``operations``, the largest table, is left out: its rows are numbered, so that a gap is noticed.

    :raises Damaged: a table is damaged.
    """
    for table in ("meta", "state", "streams", "heads", "sessions", "settings"):
        found = connection.execute(f"PRAGMA quick_check({table})").get
        if found != "ok":
            raise Damaged(f"table {table}: {found}")


def _configure(connection: apsw.Connection, cache_kib: int) -> None:
    connection.set_busy_timeout(0)
    connection.pragma("mmap_size", 0)
    connection.pragma("temp_store", 2)  # memory
    connection.pragma("cache_size", -cache_kib)
    connection.pragma("cell_size_check", True)
    connection.pragma("trusted_schema", False)


def check_header(path: Path, files: Files) -> None:
    """Check the header before SQLite opens the file, since that could already change another application's file.

    :raises StoreError: the file belongs to another application.
    :raises Damaged: the file is no database, or its header is damaged.
    """
    file = files.open(path, os.O_RDONLY)
    try:
        header = file.read(_HEADER_BYTES, 0)
    finally:
        file.close()
    if len(header) < _HEADER_BYTES or not header.startswith(_HEADER_MAGIC):
        raise Damaged(f"{path.name} is not a database, or its header is damaged")
    application = struct.unpack_from(">I", header, _APPLICATION_ID_AT)[0]
    flipped = (application ^ APPLICATION_ID).bit_count()
    if flipped > 1:
        raise StoreError(f"{path} belongs to another application. Choose another --data.")
    if flipped or header[_VERSIONS_AT : _VERSIONS_AT + len(_VERSIONS)] != _VERSIONS:
        raise Damaged(f"the header of {path.name}")


def check_version(connection: apsw.Connection, path: Path) -> int:
    """The version of a database.

    :raises StoreError: it is newer than this software, or too old.
    :raises Damaged: it has none.
    """
    version = connection.pragma("user_version")
    compatible = connection.execute("SELECT value FROM meta WHERE key = 'compatible'").get
    if not isinstance(version, int) or not isinstance(compatible, int):
        raise Damaged(f"{path.name} has no version number")
    if version < OLDEST:
        raise StoreError(
            f"{path} is from before the first release (format {version}; this version reads {OLDEST} to {VERSION}). Choose another"
            " --data."
        )
    if compatible > VERSION:
        raise StoreError(
            f"{path} was written by a newer version of the server (format {version}; this version reads up to {VERSION}). Start"
            " the newer version."
        )
    return version
