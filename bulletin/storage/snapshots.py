"""Copies of the tables for other servers: made by SQLite, sent in pieces (:mod:`bulletin.core.store.snapshots`), and put in place."""

import contextlib
import hashlib
import os
from collections.abc import Callable
from pathlib import Path
from typing import Final

import apsw
import attrs

from bulletin.core.limits import MIB
from bulletin.core.store.records import Damaged
from bulletin.core.store.snapshots import ID_BYTES, PIECE_BYTES, Incoming, Piece
from bulletin.storage import database
from bulletin.storage.filesystem import Files, OpenFile
from bulletin.storage.machine import Machine
from bulletin.storage.server_directory import JOURNALS, ServerDirectory
from bulletin.storage.tables import check, read_marks, set_anew, transaction

OUTGOING: Final = "copy.sqlite"
INCOMING: Final = "incoming.sqlite"
STAGED: Final = "snapshot.sqlite"
"""A received snapshot that is complete and synced.  It replaces the database, at the latest at the next start."""

KEPT_SECONDS: Final = 60.0
"""A copy is removed after this many seconds without a request."""

_PAGES_AT_ONCE: Final = 256

_SYNC_BYTES: Final = 4 * MIB
"""A receiver syncs after this many bytes, so that dirty pages don't pile up in memory."""


def remove_copies(directory: ServerDirectory) -> None:
    """Remove copies that an earlier run has left behind.

    :raises OSError: one cannot be removed.
    """
    for name in (OUTGOING, INCOMING):
        _remove(directory.path / name, directory.files)


def finish_install(directory: ServerDirectory) -> None:
    """Replace the database by the staged snapshot, if there is one.  The database must be closed.

    :raises OSError: it is not replaced yet.
    """
    files, snapshot = directory.files, directory.path / STAGED
    if files.exists(snapshot):
        _remove(directory.database, files)
        files.sync(directory.path)  # SQLite would apply the old write-ahead log to the new database
        files.rename(snapshot, directory.database)
        files.sync(directory.path)


def _remove(path: Path, files: Files) -> None:
    for suffix in ("", "-journal", *JOURNALS):
        with contextlib.suppress(FileNotFoundError):
            files.remove(path.with_name(path.name + suffix))


class Copier:
    """Makes a copy of the tables, and reads pieces of it for other servers.  Runs in its own thread.

    :param spare_bytes: free space that a copy must leave, besides the directory's reserve.
    :param window: number of operations that the board remembers.
    """

    def __init__(self, directory: ServerDirectory, machine: Machine, spare_bytes: int, window: int) -> None:
        self._directory: Final = directory
        self._path: Final = directory.path / OUTGOING
        self._machine: Final = machine
        self._spare_bytes: Final = spare_bytes
        self._window: Final = window
        self._used_at = 0.0
        self._was_sent = False
        self._file: OpenFile | None = None
        self._whole = Piece(b"", 0, 0, b"", 0, b"")
        """Describes the copy: a piece without data."""

    def piece(self, offset: int, min_index: int) -> Piece | None:
        """See :meth:`bulletin.core.store.interface.Store.copy`.

        :raises Damaged: the tables are damaged.
        """
        if self._file is None or self._whole.index < min_index or (offset == 0 and self._has_changed()):
            self.close()
            if not self._make():
                return None
        assert self._file is not None
        self._used_at = self._machine.monotonic()
        offset = offset if offset < self._whole.size else 0
        self._was_sent = self._was_sent or offset + PIECE_BYTES >= self._whole.size
        return attrs.evolve(self._whole, offset=offset, data=self._file.read(PIECE_BYTES, offset))

    def _has_changed(self) -> bool:
        """Whether the disk has damaged the copy.  That is checked when a transfer starts again: the receiver may have rejected it."""
        was_sent, self._was_sent = self._was_sent, False
        return was_sent and self._size_and_hash() != (self._whole.size, self._whole.hash)

    def _size_and_hash(self) -> tuple[int, bytes]:
        assert self._file is not None
        size, hash_ = 0, hashlib.sha256()
        while part := self._file.read(MIB, size):
            hash_.update(part)
            size += len(part)
        return size, hash_.digest()

    def _make(self) -> bool:
        """Make a copy, and check it; False if there is no room."""
        files = self._machine.files
        source = database.open_reader(self._directory.database, files)
        with contextlib.closing(source), transaction(source):
            index = read_marks(source).applied
            size = source.pragma("page_count") * source.pragma("page_size")
            if not self._directory.can_spare(size + self._spare_bytes):
                return False
            files.open(self._path, os.O_RDWR | os.O_CREAT).close()  # SQLite would make it readable for others
            copy_tables(source, self._path, files)
        with contextlib.closing(database.open_reader(self._path, files)) as copy:
            check(copy, self._window)
        self._file = files.open(self._path, os.O_RDONLY)
        self._whole = Piece(self._machine.random_bytes(ID_BYTES), index, *self._size_and_hash(), 0, b"")
        return True

    def idle(self) -> float | None:
        """Remove the copy if it is due; otherwise return the seconds until then, or None without a copy."""
        if self._file is None:
            return None
        seconds = self._used_at + KEPT_SECONDS - self._machine.monotonic()
        if seconds > 0:
            return seconds
        self.close()
        return None

    def close(self) -> None:
        """Remove the copy."""
        if self._file is not None:
            self._file.close()
            self._file = None
        _remove(self._path, self._machine.files)


def copy_tables(
    source: apsw.Connection,
    target: Path,
    files: Files,
    progress: Callable[[int, int], object] = lambda _done, _all: None,
) -> None:
    """Copy a database into a single file without a write-ahead log.

    Each portion is synced before the next one, so that a server on the same disk never waits long for its own syncs.

    :param source: in a transaction that has read something already, which fixes the state to copy.
    :param target: a new or empty file.
    :param progress: called with the number of pages copied, and of all pages.
    """
    connection = apsw.Connection(str(target), vfs=files.vfs)
    with database.closed_on_failure(connection):
        connection.pragma("journal_mode", "off")
        connection.pragma("synchronous", "off")
        with connection.backup("main", source, "main") as backup:
            while not backup.done:
                backup.step(_PAGES_AT_ONCE)
                files.sync(target)
                progress(backup.page_count - backup.remaining, backup.page_count)
    connection.close()
    connection = apsw.Connection(str(target), vfs=files.vfs)
    with database.closed_on_failure(connection):
        connection.pragma("journal_mode", "delete")
    connection.close()
    files.sync(target)


class IncomingCopy:
    """Receives a snapshot of another server's tables into a file."""

    def __init__(self, directory: ServerDirectory) -> None:
        self._path: Final = directory.path / INCOMING
        self._files: Final = directory.files
        self._incoming: Final = Incoming(self._write)

    def take(self, piece: Piece | None) -> int | None:
        """See :meth:`bulletin.core.store.snapshots.Incoming.take`."""
        if piece is None:
            _remove(self._path, self._files)
        wanted = self._incoming.take(piece)
        if wanted is None and piece is not None and not self._is_at(piece.index):
            return 0
        return wanted

    def _is_at(self, index: int) -> bool:
        """Whether the received tables are readable, and this entry is the last one applied to them."""
        try:
            copy = database.open_reader(self._path, self._files)
            with contextlib.closing(copy):
                return read_marks(copy).applied == index
        except (apsw.Error, Damaged):
            return False

    def _write(self, data: bytes, offset: int) -> None:
        if offset == 0:
            _remove(self._path, self._files)
        file = self._files.open(self._path, os.O_RDWR | os.O_CREAT)
        try:
            file.write(data, offset)
            if (offset + len(data)) % _SYNC_BYTES < len(data):
                file.sync()
        finally:
            file.close()

    def stage(self, member: bytes, name: str) -> None:
        """Give the complete snapshot this server's id and name, and stage it for :func:`finish_install`."""
        files = self._files
        connection = apsw.Connection(str(self._path), vfs=files.vfs)
        with database.closed_on_failure(connection):
            with transaction(connection):
                database.set_identity(connection, member, name)
                set_anew(connection, anew=True)
            connection.pragma("journal_mode", "wal")
        connection.close()
        files.sync(self._path)
        files.sync(self._path.parent)  # SQLite has removed its rollback journal
        files.rename(self._path, self._path.with_name(STAGED))
        files.sync(self._path.parent)
