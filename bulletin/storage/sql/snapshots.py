"""Creates, receives and installs snapshots of the tables.

:mod:`bulletin.core.store.snapshots` defines the chunks in which they are transferred.
"""

import contextlib
import hashlib
import os
from collections.abc import Callable
from pathlib import Path
from typing import Final

import apsw
import attrs

from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.limits import MIB
from bulletin.core.log.lineage import Relation, compare
from bulletin.core.raft.divergence import FORKED_SNAPSHOT
from bulletin.core.store.errors import StoreError
from bulletin.core.store.records import RowDamaged, RowUnreadable
from bulletin.core.store.snapshots import CHUNK_BYTES, ID_BYTES, SnapshotAssembler, SnapshotChunk
from bulletin.storage.disk.environment import StoreEnvironment
from bulletin.storage.disk.filesystem import Files, OpenFile
from bulletin.storage.disk.server_directory import JOURNAL_SUFFIXES, ServerDirectory
from bulletin.storage.sql import database
from bulletin.storage.sql.inline_pieces import set_needs_compaction
from bulletin.storage.sql.stored_history import read_server_history
from bulletin.storage.sql.tables import read_applied_state, set_needs_new_raft_log, transaction, verify_tables

OUTGOING_FILE: Final = "copy.sqlite"
INCOMING_FILE: Final = "incoming.sqlite"
STAGED_FILE: Final = "snapshot.sqlite"
"""The file name of a fully received snapshot that is waiting to replace the database.

If the server stops first, the next start replaces the database.
"""

IDLE_TIMEOUT_SECONDS: Final = 60.0
"""An outgoing snapshot is removed after this long without a request."""

_PAGES_PER_STEP: Final = 256

_SYNC_INTERVAL_BYTES: Final = 4 * MIB
"""A receiver syncs after this many bytes, so that dirty pages don't pile up in memory."""


def remove_stale_snapshots(directory: ServerDirectory) -> None:
    """Remove the outgoing and partially received snapshots that an earlier run left behind.

    :raises OSError: a file cannot be removed.
    """
    for name in (OUTGOING_FILE, INCOMING_FILE):
        _remove(directory.path / name, directory.files)


def finish_install(directory: ServerDirectory) -> None:
    """Replace the database with the staged snapshot, if there is one. The database must be closed.

    :raises OSError: the replacement did not complete.
    """
    files, snapshot = directory.files, directory.path / STAGED_FILE
    if files.exists(snapshot):
        _remove(directory.database, files)
        files.sync(directory.path)  # otherwise SQLite might apply the old write-ahead log to the new database
        files.rename(snapshot, directory.database)
        files.sync(directory.path)


def _remove(path: Path, files: Files) -> None:
    for suffix in ("", "-journal", *JOURNAL_SUFFIXES):
        with contextlib.suppress(FileNotFoundError):
            files.remove(path.with_name(path.name + suffix))


def stage_compact_copy(connection: apsw.Connection, directory: ServerDirectory) -> None:
    """Stage a copy of the database without its free pages, for :func:`finish_install`."""
    files, draft = directory.files, directory.path / INCOMING_FILE
    _remove(draft, files)
    files.open(draft, os.O_RDWR | os.O_CREAT).close()  # SQLite would create it world-readable
    connection.execute("VACUUM INTO ?", (str(draft),))
    _stage(draft, files, lambda copy: set_needs_compaction(copy, needed=False))


def _stage(draft: Path, files: Files, change: Callable[[apsw.Connection], object]) -> None:
    """Make a last change to a copy of the tables, and rename it durably to `STAGED_FILE`."""
    connection = apsw.Connection(str(draft), vfs=files.vfs)
    with database.close_on_failure(connection):
        with transaction(connection):
            change(connection)
        connection.pragma("journal_mode", "wal")
    connection.close()
    files.sync(draft)
    files.sync(draft.parent)  # SQLite has removed its rollback journal
    files.rename(draft, draft.with_name(STAGED_FILE))
    files.sync(draft.parent)


class SnapshotSource:
    """Creates a snapshot of the database and serves it in chunks to other servers. It runs in its own thread.

    :param spare_bytes: the disk space that a snapshot must leave free, on top of the space that the server
        reserves.
    :param window: how many recent operations the database keeps to recognize retries.
    """

    def __init__(
        self, directory: ServerDirectory, environment: StoreEnvironment, spare_bytes: int, window: int
    ) -> None:
        self._directory: Final = directory
        self._path: Final = directory.path / OUTGOING_FILE
        self._environment: Final = environment
        self._spare_bytes: Final = spare_bytes
        self._window: Final = window
        self._used_at = 0.0
        self._was_sent = False
        self._file: OpenFile | None = None
        self._metadata = SnapshotChunk(b"", 0, 0, b"", 0, b"")
        """The current snapshot's id, log index, size and hash, stored in a `SnapshotChunk` whose data is empty."""

    def read_chunk(self, offset: int, min_index: int) -> SnapshotChunk | None:
        """Read one chunk, as described in :meth:`bulletin.core.store.interface.Store.read_snapshot_chunk`.

        :raises RowDamaged: the tables are damaged.
        """
        if self._file is None or self._metadata.index < min_index or (offset == 0 and self._is_corrupted()):
            self.close()
            if not self._create():
                return None
        assert self._file is not None
        self._used_at = self._environment.monotonic()
        offset = offset if offset < self._metadata.size else 0
        self._was_sent = self._was_sent or offset + CHUNK_BYTES >= self._metadata.size
        return attrs.evolve(self._metadata, offset=offset, data=self._file.read(CHUNK_BYTES, offset))

    def _is_corrupted(self) -> bool:
        """Return whether the snapshot file no longer has the size and hash that it was created with.

        This is called when a receiver asks for the first chunk. The file is hashed only if its last chunk was
        sent since the previous call, because only then may a receiver be starting over after rejecting the
        snapshot as corrupt.
        """
        was_sent, self._was_sent = self._was_sent, False
        return was_sent and self._size_and_hash() != (self._metadata.size, self._metadata.hash)

    def _size_and_hash(self) -> tuple[int, bytes]:
        assert self._file is not None
        size, hash_ = 0, hashlib.sha256()
        while block := self._file.read(MIB, size):
            hash_.update(block)
            size += len(block)
        return size, hash_.digest()

    def _create(self) -> bool:
        """Create and verify a snapshot. Return False if the disk has too little free space."""
        files = self._environment.files
        source = database.open_reader(self._directory.database, files)
        with contextlib.closing(source), transaction(source):
            index = read_applied_state(source).applied
            size = source.pragma("page_count") * source.pragma("page_size")
            if not self._directory.has_free_space(size + self._spare_bytes):
                return False
            files.open(self._path, os.O_RDWR | os.O_CREAT).close()  # SQLite would create it world-readable
            copy_tables(source, self._path, files)
        with contextlib.closing(database.open_reader(self._path, files)) as snapshot:
            verify_tables(snapshot, self._window)
        self._file = files.open(self._path, os.O_RDONLY)
        self._metadata = SnapshotChunk(
            self._environment.random_bytes(ID_BYTES), index, *self._size_and_hash(), 0, b""
        )
        return True

    def idle(self) -> float | None:
        """Remove the snapshot if it has expired.

        Return the seconds until it expires, or None if no snapshot is left.
        """
        if self._file is None:
            return None
        seconds = self._used_at + IDLE_TIMEOUT_SECONDS - self._environment.monotonic()
        if seconds > 0:
            return seconds
        self.close()
        return None

    def close(self) -> None:
        """Close and remove the snapshot file."""
        if self._file is not None:
            self._file.close()
            self._file = None
        _remove(self._path, self._environment.files)


def copy_tables(
    source: apsw.Connection,
    target: Path,
    files: Files,
    progress: Callable[[int, int], object] = lambda _done, _total: None,
) -> None:
    """Copy a database into a single file without a write-ahead log.

    Each batch of pages is synced before the next, so that a server on the same disk never waits long for its
    own fsync.

    :param source: a connection whose open transaction has already read something, which pins the state to
        copy.
    :param target: a new or empty file.
    :param progress: called with the number of pages copied and the total number.
    """
    connection = apsw.Connection(str(target), vfs=files.vfs)
    with database.close_on_failure(connection):
        connection.pragma("journal_mode", "off")
        connection.pragma("synchronous", "off")
        with connection.backup("main", source, "main") as backup:
            while not backup.done:
                backup.step(_PAGES_PER_STEP)
                files.sync(target)
                progress(backup.page_count - backup.remaining, backup.page_count)
    connection.close()
    connection = apsw.Connection(str(target), vfs=files.vfs)
    with database.close_on_failure(connection):
        connection.pragma("journal_mode", "delete")
    connection.close()
    files.sync(target)


class SnapshotReceiver:
    """Receives a snapshot of another server's tables into a file.

    :param tables: the tables whose posts a snapshot must continue, or None if etcd decides the history.
    """

    def __init__(self, directory: ServerDirectory, tables: apsw.Connection | None) -> None:
        self._tables: Final = tables
        self._path: Final = directory.path / INCOMING_FILE
        self._files: Final = directory.files
        self._incoming: Final = SnapshotAssembler(self._write)

    def accept_chunk(self, chunk: SnapshotChunk | None) -> int | None:
        """Accept one chunk, as described in :meth:`bulletin.core.store.snapshots.SnapshotAssembler.accept`."""
        if chunk is None:
            _remove(self._path, self._files)
        next_offset = self._incoming.accept(chunk)
        return self._check(chunk.index) if next_offset is None and chunk is not None else next_offset

    def _check(self, index: int) -> int | None:
        """Check a complete snapshot that should end with entry ``index``.

        :returns: None if it is sound, 0 to fetch it again, or `FORKED_SNAPSHOT`.
        :raises RowDamaged: this server's own tables are damaged.
        :raises StoreError: the snapshot's format is too new.
        """
        own = None
        # An older snapshot rightly lacks posts, and is never installed.
        if self._tables is not None and read_applied_state(self._tables).applied <= index:
            own = read_server_history(self._tables)
        try:
            snapshot = database.open_reader(self._path, self._files)
            with contextlib.closing(snapshot):
                if (level := snapshot.pragma("user_version")) > NEWEST_LEVEL:
                    raise StoreError(
                        f"The board is at level {level}, and this version supports only {NEWEST_LEVEL}. "
                        "Install the version that the other servers run. This server's data is unchanged."
                    )
                if read_applied_state(snapshot).applied != index:
                    return 0
                is_forked = own is not None and compare(own, read_server_history(snapshot)) is Relation.FORKED
                return FORKED_SNAPSHOT if is_forked else None
        except apsw.Error, RowDamaged, RowUnreadable:
            return 0

    def _write(self, data: bytes, offset: int) -> None:
        if offset == 0:
            _remove(self._path, self._files)
        file = self._files.open(self._path, os.O_RDWR | os.O_CREAT)
        try:
            file.write(data, offset)
            if (offset + len(data)) % _SYNC_INTERVAL_BYTES < len(data):
                file.sync()
        finally:
            file.close()

    def stage(self, member: bytes, name: str) -> None:
        """Write this server's id and name into the received snapshot, and rename the file to `STAGED_FILE`.

        :func:`finish_install` later replaces the database with that file.
        """

        def adopt(connection: apsw.Connection) -> None:
            database.set_identity(connection, member, name)
            set_needs_new_raft_log(connection, needed=True)

        _stage(self._path, self._files, adopt)
