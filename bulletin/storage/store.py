"""Implements a running server's store, with threads that write, read, search and snapshot the tables.

::

    reactor    write    ──▶ tables thread   ──▶ board.sqlite   all queued writes in one transaction, no fsync
               page     ──▶ reader thread   ◀── board.sqlite
               search   ──▶ search thread   ◀── search.sqlite, board.sqlite
                        └─▶ lists thread    (class lists, from the names in memory)
               blobs    ──▶ blob thread     ◀─▶ files/
               snapshot ──▶ snapshot thread ──▶ copy.sqlite    for another server; started on demand

A power loss may undo the last transactions. Their entries are still in the log, which is trimmed only after
:meth:`SqliteStore.sync`.
"""

import contextlib
from collections import deque
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Final

import apsw
import attrs

from bulletin import invocation
from bulletin.core.board.failures import CommandFailure
from bulletin.core.board.reading.history import HistoryPage, PageQuery, conversation_sides
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import ClassList
from bulletin.core.board.rows import PostRow, StreamRow, WriteBatch
from bulletin.core.limits import BALLAST_BYTES, DEDUP_WINDOW_OPERATIONS, MIB
from bulletin.core.log.interface import Entry
from bulletin.core.log.membership import ID_BYTES, BootstrapDocument, Membership
from bulletin.core.raft.write_ahead_log import WriteAheadLog
from bulletin.core.store.blobs import BlobsUnavailable, BlobUsers, NoRoomForBlobs
from bulletin.core.store.errors import StoreBusy, StoreDamaged, StoreError, StoreFull
from bulletin.core.store.interface import OpenedStore
from bulletin.core.store.records import RowDamaged, RowUnreadable
from bulletin.core.store.snapshots import SnapshotChunk
from bulletin.storage.blobs.blob_directory import BlobDirectory
from bulletin.storage.blobs.blob_worker import BlobWorker
from bulletin.storage.blobs.s3_bucket import Bucket
from bulletin.storage.blobs.s3_switch import SwitchingBlobs, check_switch
from bulletin.storage.disk.environment import CallFromThread, ClosingLogFiles, StoreEnvironment
from bulletin.storage.disk.failure_records import FailureRecords
from bulletin.storage.disk.log_reader import read_log
from bulletin.storage.disk.server_directory import BLOBS_DIRECTORY, WAL_SUFFIX, ServerDirectory, is_disk_full
from bulletin.storage.disk.worker import Worker
from bulletin.storage.indexes.search import Searcher
from bulletin.storage.sql import blob_tables, database, inline_pieces
from bulletin.storage.sql.history import read_page
from bulletin.storage.sql.legacy_mentions import LegacyMentions
from bulletin.storage.sql.log_replay import load_state_machine
from bulletin.storage.sql.migrations import import_legacy_log, load_legacy_log, remove_legacy_log, upgrade
from bulletin.storage.sql.parent_authors import with_parent_authors
from bulletin.storage.sql.people import class_list_page
from bulletin.storage.sql.snapshots import (
    SnapshotReceiver,
    SnapshotSource,
    finish_install,
    remove_stale_snapshots,
    stage_compact_copy,
)
from bulletin.storage.sql.tables import (
    log_continues_from,
    needs_new_raft_log,
    read_applied_state,
    read_bootstrap_document,
    read_last_applied,
    read_member,
    set_needs_new_raft_log,
    write_bootstrap,
    write_rows,
)

ERASE_DELAY_SECONDS: Final = 10.0
"""Deleted texts stay in the write-ahead log for at most about this long."""

CHECK_INTERVAL_SECONDS: Final = 1.0
"""How often to check that the data directory still exists, and to retry a blocked SQLite checkpoint."""

ROW_OVERHEAD_BYTES: Final = 512
"""A queued row counts as this many bytes of backlog, in addition to a post's text."""

BLOB_RESERVE_FACTOR: Final = 12
"""Blobs leave this multiple of the reserve free, which is more than a server needs to accept posts."""


_Write = tuple[WriteBatch, int, int, Callable[[], object]]
"""A queued database write: (rows, Raft term of their last log entry, size in bytes, completion callback)."""


@attrs.frozen
class StoreTuning:
    """The store's settings that tests and benchmarks override.

    :param window: how many recent operations are remembered in order to recognize retries.
    :param reserve: the number of bytes that must be free on the disk for the server to start.
    :param search: whether to keep a full-text index. Without it, searches return nothing.
    """

    window: int = DEDUP_WINDOW_OPERATIONS
    reserve: int = 2 * BALLAST_BYTES
    search: bool = True


def _count_voters(connection: apsw.Connection) -> int | None:
    """Return the number of voters, which is 0 if the log is in etcd, or None if the server has no data yet."""
    document = read_bootstrap_document(connection)
    if document is None:
        return None
    return len(Membership.from_stored(document, read_applied_state(connection).membership).voters)


class SqliteStore:
    """Implements :class:`bulletin.core.store.interface.Store`, which documents the public methods, on SQLite.

    :param directory: the server's own data directory, created if necessary.
    :param name: the server's name, as shown to operators.
    :param failed: called in the reactor thread with an error after which the server must exit.
    :param notify: called in the reactor thread with notices for the operator.
    :param free_memory: called in a worker thread before a snapshot is loaded, to free the old state machine.
    :param has_raft_log: False if the log is kept in etcd.
    :param bucket: where the contents of files are kept, if not in the data directory.
    """

    def __init__(
        self,
        directory: Path,
        name: str,
        *,
        call_from_thread: CallFromThread,
        failed: Callable[[StoreError], object],
        notify: Callable[[str], object] = lambda _: None,
        free_memory: Callable[[], object] = lambda: None,
        tuning: StoreTuning | None = None,
        environment: StoreEnvironment | None = None,
        has_raft_log: bool = True,
        bucket: Bucket | None = None,
    ) -> None:
        self._tuning: Final = tuning or StoreTuning()
        self._environment: Final = environment or StoreEnvironment()
        self._directory: Final = ServerDirectory(directory, self._environment.files, self._tuning.reserve)
        self._records: Final = FailureRecords(directory, self._environment.files)
        self._name: Final = name
        self._call_from_thread: Final = call_from_thread
        self._failed: Final = failed
        self._notify: Final = notify
        self._free_memory: Final = free_memory
        self._has_raft_log: Final = has_raft_log
        self._blob_directory: Final = BlobDirectory(
            directory / BLOBS_DIRECTORY, self._environment.files, BLOB_RESERVE_FACTOR * self._tuning.reserve
        )
        self._bucket: Final = bucket
        monotonic = self._environment.monotonic
        self._bucket_blobs: Final = (
            None
            if bucket is None
            else SwitchingBlobs(bucket, self._blob_directory, partial(call_from_thread, notify), monotonic)
        )
        idle = self._bucket_blobs.move_some if self._bucket_blobs else lambda: None
        self.blobs: Final = BlobWorker(
            self._bucket_blobs or self._blob_directory,
            partial(self._start_worker, "bulletin-blobs", idle),
            monotonic,
        )
        self._released: list[bytes] = []
        self._raft_log: WriteAheadLog | None = None
        self._log_files: ClosingLogFiles | None = None
        self._notes: Final[list[str]] = []
        """These notices tell the operator what happened during this start."""
        self.reusable_bytes = 0
        self.backlog = 0
        """The backlog estimates how many bytes are waiting to be written to the tables."""
        self._stream_numbers: Final[dict[str, int]] = {}
        """Maps each stream's name to its number."""
        self._queued_writes: Final[deque[_Write]] = deque()
        self._erased = 0
        """The index of the last written log entry that deleted or replaced a text, or 0."""
        self._erase_at: float | None = None
        """When to next purge deleted posts' texts from SQLite's write-ahead log; None if no purge is pending."""
        self._next_check_at = 0.0
        self._snapshot_source: SnapshotSource | None = None
        self._threads: list[tuple[Worker, Callable[[], Any]]] = []
        """The running workers are listed in start order, each with a function that closes its files."""
        self._is_installing = False
        self._close_after_install: Callable[[], object] | None = None

    # Opening

    def open(self) -> OpenedStore:
        directory = self._directory
        directory.acquire(partial(remove_stale_snapshots, directory))
        try:
            directory.finish_quarantine()
            check_switch(directory, self._bucket)
            finish_install(directory)
            directory.remove_obsolete()
            self._blob_directory.remove_drafts()
            reason = directory.damage_reason()
            if reason is None:
                try:
                    return self._open()
                except database.DAMAGE_ERRORS as error:
                    reason = str(error)
            self._refuse_if_only_voter(reason)
            self._notes.append(directory.quarantine(reason))
            check_switch(directory, self._bucket)  # The record of the bucket was moved away too.
            return self._open()
        except BaseException as error:
            self._record_if_unreadable(error)
            directory.release()
            if isinstance(error, apsw.Error | OSError | BlobsUnavailable | RowUnreadable):
                raise self._to_store_error(error) from error
            raise

    def _refuse_if_only_voter(self, reason: str) -> None:
        """Refuse to start with damaged data if this server is the only voter.

        Quarantining the data would not help, since no leader could send a snapshot to replace it.
        """
        try:
            connection = database.open_reader(self._directory.database, self._directory.files)
        except apsw.Error:
            return
        with (
            contextlib.closing(connection),
            contextlib.suppress(*database.DAMAGE_ERRORS, RowUnreadable, apsw.Error),
        ):
            if _count_voters(connection) == 1:
                raise StoreError(
                    f"The data in {self._directory.path} is damaged ({reason}), and this server is the only "
                    "voter. To recover from another server's data, see: "
                    f"{invocation.command(invocation.ADMIN, 'rescue', '--help', data=self._directory.path)}. "
                    "Otherwise, restore a backup."
                )

    def _open(self) -> OpenedStore:
        directory, files, environment = self._directory, self._directory.files, self._environment
        if not files.exists(directory.database):
            # SQLite would apply a leftover write-ahead log to the new database.
            if files.exists(directory.path / (directory.database.name + WAL_SUFFIX)):
                raise RowDamaged("the database is missing")
            database.create(directory.database, environment.random_bytes(ID_BYTES), self._name, files)
        database.check_header(directory.database, files)
        with contextlib.ExitStack() as on_failure:
            connection = database.open_writer(directory.database, files)
            on_failure.callback(connection.close)
            connection.execute("BEGIN IMMEDIATE; COMMIT")  # fails if another program is writing
            self._check_room_for_migration(connection)
            if self._has_raft_log:
                if _count_voters(connection) == 0:  # The absent Raft log must not be taken for damage.
                    raise StoreError(
                        "This board uses etcd, but --log is missing. Start it with --log etcd://…, as before."
                    )
                self._log_files = environment.log_files(directory, self._call_from_thread, self._failed)
                on_failure.callback(self._log_files.close)
                self._raft_log = self._open_raft_log(connection, self._log_files)
            upgrade(connection)
            database.check_structure(connection)
            if self._migrate_files(connection):
                on_failure.close()
                finish_install(directory)
                return self._open()
            with contextlib.suppress(apsw.BusyError):  # another program reads the database
                connection.wal_checkpoint(mode=apsw.SQLITE_CHECKPOINT_TRUNCATE)
            remove_legacy_log(directory)
            opened = self._read(connection)
            if not self._has_raft_log:
                self._refuse_unapplied_entries(opened)
            readers = []
            for _ in range(1 + self._tuning.search):
                readers.append(database.open_reader(directory.database, files))
                on_failure.callback(readers[-1].close)
            directory.record_database_identity()
            self._records.clear_row()
            on_failure.pop_all()
        self._connection = connection
        self._member = opened.member
        self._incoming = SnapshotReceiver(directory, connection if self._has_raft_log else None)
        self._read_connection, *search = readers
        self._legacy_mentions = LegacyMentions(self._read_connection)
        self._writer = self._start_worker("bulletin-tables", self._purge_wal)
        self._reader = self._start_worker("bulletin-reader", self._check_directory)
        self._searcher = (
            Searcher(
                search[0], directory, environment, self._call_from_thread, self._report_failure, self._notify
            )
            if search
            else None
        )
        self._threads = [(self._writer, self._close_tables), (self._reader, self._read_connection.close)]
        if self._searcher is not None:
            self._threads.append((self._searcher.worker, self._searcher.close))
            self._list_reader = self._start_worker("bulletin-lists", lambda: None)
            self._threads.append((self._list_reader, lambda: None))
        self._on_opened(opened)
        return opened

    def _check_room_for_migration(self, connection: apsw.Connection) -> None:
        """Before anything is changed, check that the files of an older format can be moved out of the database.

        :raises StoreFull: the disk is too small for that.
        """
        inline = inline_pieces.inline_bytes(connection)
        if not inline:
            return
        used = (connection.pragma("page_count") - connection.pragma("freelist_count")) * connection.pragma(
            "page_size"
        )
        needed = inline * 3 // 4 + max(0, used - inline) + BLOB_RESERVE_FACTOR * self._tuning.reserve
        free = self._directory.files.free(self._directory.path)
        if free < needed:
            raise StoreFull(
                f"The attachments in {self._directory.path} must be moved out of the database, which needs "
                f"{-(-needed // MIB)} MiB of free disk space for a while. Free at least {-((free - needed) // MIB)} "
                "MiB more. No data has been lost."
            )
        self._notify(
            f"Moving {-(-inline * 3 // 4 // MIB)} MiB of attachments out of the database. The server starts when "
            "that is done. It is safe to interrupt."
        )

    def _migrate_files(self, connection: apsw.Connection) -> bool:
        """Move inline pieces out of the database. Return whether a smaller copy has been staged to replace it."""
        compacts = inline_pieces.needs_compaction(connection)
        if compacts:
            connection.pragma("secure_delete", "fast")  # Overwriting is useless, since the file is replaced.
        inline_pieces.move_inline_pieces(connection, self._blob_directory)
        if compacts:
            stage_compact_copy(connection, self._directory)
        return compacts

    def _refuse_unapplied_entries(self, opened: OpenedStore) -> None:
        """Refuse to switch to a log in etcd while the local Raft log has entries not yet applied to the database."""
        if opened.document is None or opened.board is None:
            return
        applied_state = opened.board.applied_state()
        if Membership.from_stored(opened.document, applied_state.membership).voters:
            log = read_log(self._directory.path)
            if log.last > applied_state.applied:
                raise StoreError(
                    "This server cannot switch to etcd (--log), because its latest posts would be lost. To "
                    "move the board to etcd, make a backup, restore it on one server, and start that one with"
                    " --log."
                )

    def _open_raft_log(self, connection: apsw.Connection, files: ClosingLogFiles) -> WriteAheadLog:
        """Open the Raft log, and check that it continues from the last entry applied to the database.

        :raises RowDamaged: the log and the database do not match.
        """
        raft_log, old = WriteAheadLog(files), load_legacy_log(connection, self._directory)
        if read_bootstrap_document(connection) is None:
            if raft_log.last > 0 or (old is not None and old.last):
                raise RowDamaged("the database is empty, but the log has entries")
            return raft_log
        if old is not None:
            import_legacy_log(old, connection, raft_log)
            raft_log.sync_now()
            return raft_log
        index, term = read_last_applied(connection)
        if not log_continues_from(raft_log, index, term):
            if not needs_new_raft_log(connection):
                raise RowDamaged("the log lacks entries that the database has")
            raft_log.reset(index, term)
        if needs_new_raft_log(connection):
            self._mark_raft_log_created(connection)
        return raft_log

    def _mark_raft_log_created(self, connection: apsw.Connection) -> None:
        """Record in the database that the Raft log files exist. From now on, missing log files count as damage."""
        set_needs_new_raft_log(connection, needed=False)
        self._sync()

    def _start_worker(self, name: str, idle: Callable[[], float | None]) -> Worker:
        return Worker(name, self._environment, self._call_from_thread, self._report_failure, idle)

    def _read(self, connection: apsw.Connection) -> OpenedStore:
        """Load the server's id, the bootstrap document and the board's state from the tables."""
        opened = OpenedStore(
            read_member(connection), notes=tuple(self._notes), failure=self._records.command()
        )
        document = read_bootstrap_document(connection)
        if document is None:
            return opened
        self.reusable_bytes = _reusable_bytes(connection)
        _, term = read_last_applied(connection)
        board = load_state_machine(connection, self._tuning.window)
        return attrs.evolve(opened, document=document, board=board, term=term, raft_log=self._raft_log)

    def _on_opened(self, opened: OpenedStore) -> None:
        if opened.board is not None and opened.document is not None:
            self._stream_numbers.clear()
            streams = opened.board.streams.by_name
            self._stream_numbers.update((name, stream.number) for name, stream in streams.items())
            if self._bucket_blobs is not None:
                self._bucket_blobs.begin(opened.document.cluster)
            if self._searcher is not None:
                self._searcher.begin(opened.document.cluster)

    # Failures

    def _to_store_error(self, error: Exception) -> StoreError:
        path = self._directory.path
        if isinstance(error, StoreError):
            return error
        if isinstance(error, BlobsUnavailable):
            return (StoreFull if isinstance(error, NoRoomForBlobs) else StoreError)(str(error))
        if isinstance(error, RowUnreadable):
            return StoreError(
                f"This version cannot read {error} in {path}. This is a bug, and the disk is not damaged. "
                f"For the remedies, run: {invocation.command(invocation.ADMIN, 'doctor', data=path)}"
            )
        if isinstance(error, database.DAMAGE_ERRORS):
            return StoreDamaged(
                f"The data in {path} is damaged ({error}). Restart the server: it will fetch the data "
                "from the others. To check whether it must be made a voter again, run: "
                f"{invocation.command(invocation.ADMIN, 'doctor', data=path)}"
            )
        if is_disk_full(error, getattr(self, "_connection", None)):
            return self._directory.disk_full_error()
        if isinstance(error, apsw.BusyError):
            return StoreBusy(
                f"Another program is using the database in {path}. Stop it, then start the server again."
            )
        if isinstance(error, OSError):
            return self._directory.to_store_error(error)
        return StoreError(
            f"Cannot use the database in {path} ({type(error).__name__}: {error}). Check the disk and the permissions."
        )

    def _report_failure(self, error: Exception) -> None:
        """Report a worker's failure to the reactor. This runs in the worker's thread."""
        if isinstance(error, database.DAMAGE_ERRORS):
            self.mark_damaged(str(error))
        self._record_if_unreadable(error)
        store_error = self._to_store_error(error)
        if isinstance(
            store_error, StoreFull
        ):  # only startup can wait for free space; later, a full disk is fatal
            store_error = StoreError(str(store_error))
        self._call_from_thread(self._failed, store_error)

    def mark_damaged(self, why: str) -> None:
        with contextlib.suppress(
            OSError
        ):  # if the marker cannot be written, the next start has to detect the damage itself
            self._directory.mark_damaged(why)

    def _record_if_unreadable(self, error: BaseException) -> None:
        if isinstance(error, RowUnreadable):
            with contextlib.suppress(OSError):  # the server's last message names the row too
                self._records.save_row(error)

    def record_failure(self, failure: CommandFailure, entries: Sequence[Entry]) -> None:
        self._writer.submit(self._sync)
        self._writer.submit(partial(self._records.save_command, failure, entries))

    def clear_failure(self) -> None:
        self._writer.submit(self._records.clear_command)

    # Writing

    def bootstrap(self, document: BootstrapDocument, done: Callable[[OpenedStore], object]) -> None:
        def run() -> OpenedStore:
            # If the power fails before the log exists, the ``anew`` flag in the tables makes the next
            # start create it.
            write_bootstrap(self._connection, document)
            self._sync()
            if self._raft_log is not None:
                self._raft_log.reset(*read_last_applied(self._connection))
            self._mark_raft_log_created(self._connection)
            return self._read(self._connection)

        def bootstrapped(opened: OpenedStore) -> None:
            self._on_opened(opened)
            done(opened)

        self._writer.submit(run, bootstrapped)

    def write(self, applied: WriteBatch, term: int, done: Callable[[], object]) -> None:
        size = ROW_OVERHEAD_BYTES * len(applied.rows)
        for row in applied.rows:
            if isinstance(row, PostRow):
                size += len(row.post.message)
            elif isinstance(row, StreamRow):
                self._stream_numbers[row.name] = row.number
        self.backlog += size
        self._queued_writes.append((applied, term, size, done))
        if len(self._queued_writes) == 1:
            self._writer.submit(self._write, self._on_written)

    def _write(self) -> tuple[list[_Write], list[bytes]]:
        writes: list[_Write] = []
        while self._queued_writes:
            writes.append(self._queued_writes.popleft())
        if not writes:
            return writes, []
        batches = [applied for applied, *_ in writes]
        released = write_rows(self._connection, batches, writes[-1][1], self._tuning.window)
        if self._bucket_blobs is not None:
            self._bucket_blobs.expect_deletion(released)
        # Old log entries still have inline pieces.
        inline_pieces.move_inline_pieces(self._connection, self._blob_directory)
        self.reusable_bytes = _reusable_bytes(self._connection)
        before, self._erased = self._erased, writes[-1][0].applied_state.erased_index
        if self._erase_at is None and self._erased != before:
            self._erase_at = self._environment.monotonic() + ERASE_DELAY_SECONDS
        return writes, released

    def drain_released_blobs(self) -> list[bytes]:
        released, self._released = self._released, []
        return released

    def _on_written(self, result: tuple[list[_Write], list[bytes]]) -> None:
        writes, released = result
        self._released += released
        for applied, _, size, done in writes:
            self.backlog -= size
            if self._searcher is not None:
                self._searcher.on_rows_written(applied)
            done()

    def _purge_wal(self) -> float | None:
        """Purge deleted texts from the write-ahead log when due. Return the seconds until the next check, or None."""
        if self._erase_at is None:
            return None
        seconds = self._erase_at - self._environment.monotonic()
        if seconds > 0:
            return seconds
        try:
            self._connection.wal_checkpoint(mode=apsw.SQLITE_CHECKPOINT_TRUNCATE)
            self._erase_at = None
        except apsw.BusyError:  # a reader blocks the checkpoint
            self._erase_at = self._environment.monotonic() + CHECK_INTERVAL_SECONDS
        return CHECK_INTERVAL_SECONDS

    def sync(self, done: Callable[[int], object]) -> None:

        def run() -> int:
            self._sync()
            return read_applied_state(self._connection).applied

        self._writer.submit(run, done)

    def _sync(self) -> None:
        directory = self._directory
        directory.files.sync(directory.path / (directory.database.name + WAL_SUFFIX))

    # Reading

    def page(self, query: PageQuery, done: Callable[[HistoryPage], object]) -> None:
        names = (
            [query.stream] if query.partner is None else [side.inbox for side in conversation_sides(query)]
        )
        numbers = {name: self._stream_numbers[name] for name in names if name in self._stream_numbers}

        def read() -> HistoryPage:
            page = self._legacy_mentions.resolve_page(read_page(self._read_connection, query, numbers))
            return with_parent_authors(self._read_connection, page, numbers)

        self._reader.submit(read, done)

    def search(self, query: SearchQuery, done: Callable[[HistoryPage], object]) -> None:
        if self._searcher is None:
            self._call_from_thread(done, HistoryPage((), more=False))
            return
        if isinstance(query.selection, ClassList):  # A long one would hold up everybody's unread counts.
            self._list_reader.submit(partial(class_list_page, query.selection), done)
            return
        readable = [self._stream_numbers[name] for name in query.readable if name in self._stream_numbers]
        self._searcher.search(query, readable, self._stream_numbers, done)

    def blob_users(self, hashes: Sequence[bytes], done: Callable[[BlobUsers], object]) -> None:
        self._reader.submit(lambda: blob_tables.blob_users(self._read_connection, hashes), done)

    def list_blobs(self, after: bytes, limit: int, done: Callable[[BlobUsers], object]) -> None:
        self._reader.submit(lambda: blob_tables.list_blobs(self._read_connection, after, limit), done)

    def _check_directory(self) -> float:
        """Raise if the directory was removed or replaced. Return the seconds until the next check."""
        now = self._environment.monotonic()
        if now >= self._next_check_at:
            self._next_check_at = now + CHECK_INTERVAL_SECONDS
            error = self._directory.replacement_error()
            if error is not None:
                raise error
        return self._next_check_at - now

    # Snapshots

    def read_snapshot_chunk(
        self, offset: int, done: Callable[[SnapshotChunk | None], object], min_index: int = 0
    ) -> None:
        if self._snapshot_source is None:
            spare = 4 * self._tuning.reserve  # with less free space, the server would refuse writes
            self._snapshot_source = SnapshotSource(
                self._directory, self._environment, spare, self._tuning.window
            )
            self._snapshot_worker = self._start_worker("bulletin-copier", self._snapshot_source.idle)
            self._threads.append((self._snapshot_worker, self._snapshot_source.close))
        self._snapshot_worker.submit(partial(self._snapshot_source.read_chunk, offset, min_index), done)

    def accept_snapshot_chunk(
        self, chunk: SnapshotChunk | None, done: Callable[[int | None], object]
    ) -> None:
        self._writer.submit(lambda: self._incoming.accept_chunk(chunk), done)

    def install_snapshot(self, done: Callable[[OpenedStore], object]) -> None:
        """Stop all threads, replace the database file with the snapshot, and reopen the store. No rows are copied."""
        self._is_installing = True
        if self._raft_log is not None:
            self._raft_log.close()
        results: list[OpenedStore] = []

        def reopen() -> OpenedStore:
            self._incoming.stage(self._member, self._name)
            finish_install(self._directory)
            self._free_memory()
            return self._open()

        def stopped() -> None:
            installer = self._start_worker("bulletin-installer", lambda: None)
            installer.submit(reopen, results.append)
            self._stop([(installer, lambda: None)], ended)

        def ended() -> None:
            self._is_installing = False
            if self._close_after_install is not None:
                self.close(self._close_after_install)
            elif results:  # otherwise the installer has already reported its failure
                done(results[0])

        self._stop_threads(stopped)

    # Closing

    def close(self, done: Callable[[], object]) -> None:
        def stopped() -> None:
            self._directory.release()
            done()

        if self._is_installing:
            self._close_after_install = done
        else:
            self._threads += [(worker, lambda: None) for worker in self.blobs.detach()]
            self._stop_threads(stopped)

    def _stop_threads(self, done: Callable[[], object]) -> None:
        threads, self._threads, self._snapshot_source = self._threads, [], None
        self._stop(threads[::-1], done)

    def _stop(self, workers: list[tuple[Worker, Callable[[], Any]]], done: Callable[[], object]) -> None:
        """Stop the workers one at a time, in the given order, and close their files."""
        if not workers:
            done()
            return
        (worker, close), *others = workers

        def close_files() -> None:
            try:
                close()
            finally:
                self._call_from_thread(ended)

        def ended() -> None:
            worker.join()
            self._stop(others, done)

        worker.stop(close_files)

    def _close_tables(self) -> None:
        with contextlib.suppress(apsw.Error):  # the next start retries the checkpoint and reports any error
            self._connection.wal_checkpoint(mode=apsw.SQLITE_CHECKPOINT_TRUNCATE)
        self._connection.close()
        if self._log_files is not None:
            self._log_files.close()


def _reusable_bytes(connection: apsw.Connection) -> int:
    return int(connection.pragma("freelist_count") * connection.pragma("page_size"))
