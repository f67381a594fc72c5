"""An in-memory server store: the real tables in an in-memory SQLite database, and a simulated log."""

import hashlib
from collections.abc import Callable, Sequence
from contextlib import closing
from functools import cache, partial
from random import Random
from typing import Final

import apsw
import attrs

from bulletin.core.board.failures import CommandFailure
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import HistoryPage, PageQuery, conversation_sides
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.rows import StreamRow, WriteBatch
from bulletin.core.limits import DEDUP_WINDOW_OPERATIONS
from bulletin.core.log.interface import Entry
from bulletin.core.log.membership import BootstrapDocument
from bulletin.core.raft.write_ahead_log import LogDamaged, WriteAheadLog
from bulletin.core.store.blobs import BlobUsers
from bulletin.core.store.errors import StoreError
from bulletin.core.store.interface import OpenedStore
from bulletin.core.store.records import SEQ_BITS
from bulletin.core.store.snapshots import CHUNK_BYTES, ID_BYTES, SnapshotAssembler, SnapshotChunk
from bulletin.storage.indexes.search_index import IndexEntry, SearchIndex
from bulletin.storage.indexes.search_queries import index_entries, needs_index, run_query, run_without_index
from bulletin.storage.sql import blob_tables, tables
from bulletin.storage.sql.history import read_page
from bulletin.storage.sql.inline_pieces import move_inline_pieces
from bulletin.storage.sql.legacy_mentions import LegacyMentions
from bulletin.storage.sql.log_replay import load_state_machine
from bulletin.storage.sql.parent_authors import with_parent_authors
from tests.equipment.simulation.blobs import SimulatedBlobs, SimulatedBlobStore
from tests.equipment.simulation.disk import SimulatedFiles
from tests.equipment.simulation.row_check import check_rows, check_updated_rows


@cache
def _empty_tables() -> bytes:
    with closing(apsw.Connection(":memory:")) as database:
        for statement in tables.SCHEMA:
            database.execute(statement)
        return database.serialize("main")


class SimulatedDisk:
    """The data on a server's disk.

    :param member: the member id that the server gets at its first start.
    """

    def __init__(self, member: bytes, window: int = DEDUP_WINDOW_OPERATIONS) -> None:
        self.member = member
        self.window = window
        self.later: Callable[[Callable[[], object]], object] = lambda done: done()
        self.files = SimulatedFiles(self._later)
        self.blobs = SimulatedBlobs()
        self.database = apsw.Connection(":memory:")
        self.database.deserialize("main", _empty_tables())
        self.failure: CommandFailure | None = None
        self.synced = b""
        """The serialized database as of the last sync."""
        self.sync()

    def _later(self, done: Callable[[], object]) -> None:
        self.later(done)

    def sync(self) -> None:
        self.synced = self.database.serialize("main")

    def copy(self) -> SimulatedDisk:
        """Return a copy of the disk in its current state."""
        other = SimulatedDisk(self.member, self.window)
        other.synced = self.database.serialize("main")
        other.database.deserialize("main", other.synced)
        other.files.copy_from(self.files)
        other.blobs.contents.update(self.blobs.contents)
        return other

    def lose_power(self, rng: Random) -> None:
        """Drop some or all of the unsynced data."""
        self.files.lose_power(rng)
        self.database.deserialize("main", self.synced)


class SimulatedStore:
    """An in-memory implementation of :class:`bulletin.core.store.interface.Store`.

    :param call_from_thread: schedules a callback for when the disk has finished its work.
    :param has_raft_log: False if the log is in etcd.
    """

    def __init__(
        self, disk: SimulatedDisk, call_from_thread: Callable[..., object], *, has_raft_log: bool = True
    ) -> None:
        self.disk: Final = disk
        self.distrusted: str | None = None
        self.failed: Callable[[StoreError], object] | None = None
        """Told if the store fails after it was opened. Without it, such a failure is raised."""
        self.backlog = self.reusable_bytes = 0
        self._call: Final = call_from_thread
        self._has_raft_log: Final = has_raft_log
        self.blobs: Final = SimulatedBlobStore(disk.blobs, call_from_thread)
        self._released: list[bytes] = []
        self._numbers: dict[str, int] = {}
        self._raft_log: WriteAheadLog | None = None
        self._index: SearchIndex | None = None
        self._indexed: dict[int, IndexEntry] = {}
        self._indexed_version: object = None
        """The entries from which the search index was built. Any change rebuilds it."""
        self._snapshot: SnapshotChunk | None = None
        """The snapshot that is served to other servers."""
        self._received = bytearray()
        """The chunks of another server's snapshot that were received so far."""
        self._incoming: Final = SnapshotAssembler(self._write_chunk)
        disk.later = self._call

    def open(self) -> OpenedStore:
        disk, database = self.disk, self.disk.database
        document = tables.read_bootstrap_document(database)
        if document is None:
            return OpenedStore(disk.member)
        index, term = tables.read_last_applied(database)
        board = load_state_machine(database, disk.window)
        self._numbers = {name: stream.number for name, stream in board.streams.by_name.items()}
        raft_log = None
        if self._has_raft_log:
            raft_log = self._raft_log = WriteAheadLog(disk.files)
            if not tables.log_continues_from(raft_log, index, term):
                if not tables.needs_new_raft_log(database):
                    raise StoreError("the log lacks what the tables have")
                raft_log.reset(index, term)
        if tables.needs_new_raft_log(database):
            tables.set_needs_new_raft_log(database, needed=False)
            disk.sync()
        return OpenedStore(disk.member, document, board, raft_log, term, failure=disk.failure)

    def bootstrap(self, document: BootstrapDocument, done: Callable[[OpenedStore], object]) -> None:
        tables.write_bootstrap(self.disk.database, document)
        self._reopen(done)

    def install_snapshot(self, done: Callable[[OpenedStore], object]) -> None:
        if self._raft_log is not None:
            self._raft_log.close()
        self._snapshot = None
        self.disk.database.deserialize("main", bytes(self._received))
        tables.set_needs_new_raft_log(self.disk.database, needed=True)
        self._reopen(done)

    def _reopen(self, done: Callable[[OpenedStore], object]) -> None:
        self.disk.sync()
        self._call(self._open_or_fail, done)

    def _open_or_fail(self, done: Callable[[OpenedStore], object]) -> None:
        """Open the store again. Like the real store, report a failure if the log was corrupted meanwhile."""
        try:
            opened = self.open()
        except LogDamaged as error:
            if self.failed is None:
                raise
            self.mark_damaged(str(error))
            self.failed(StoreError(str(error)))
        else:
            done(opened)

    def write(self, applied: WriteBatch, term: int, done: Callable[[], object]) -> None:
        for row in applied.rows:
            if isinstance(row, StreamRow):
                self._numbers[row.name] = row.number
        check_rows(applied.rows)
        released = tables.write_rows(self.disk.database, [applied], term, self.disk.window)
        check_updated_rows(self.disk.database, applied.rows)
        move_inline_pieces(self.disk.database, self.disk.blobs)
        self._call(self._on_written, released, done)

    def _on_written(self, released: list[bytes], done: Callable[[], object]) -> None:
        self._released += released
        done()

    def drain_released_blobs(self) -> list[bytes]:
        released, self._released = self._released, []
        return released

    def blob_users(self, hashes: Sequence[bytes], done: Callable[[BlobUsers], object]) -> None:
        self._call(done, blob_tables.blob_users(self.disk.database, hashes))

    def list_blobs(self, after: bytes, limit: int, done: Callable[[BlobUsers], object]) -> None:
        self._call(done, blob_tables.list_blobs(self.disk.database, after, limit))

    def sync(self, done: Callable[[int], object]) -> None:
        self.disk.sync()
        self._call(done, self.written)

    @property
    def written(self) -> int:
        """The index of the last log entry whose changes have been written to the database."""
        return tables.read_applied_state(self.disk.database).applied

    def page(self, query: PageQuery, done: Callable[[HistoryPage], object]) -> None:
        names = (
            [query.stream] if query.partner is None else [side.inbox for side in conversation_sides(query)]
        )
        numbers = {name: self._numbers[name] for name in names if name in self._numbers}
        database = self.disk.database
        self._call(done, self._complete(read_page(database, query, numbers), LegacyMentions(database)))

    def _complete(self, page: HistoryPage, legacy: LegacyMentions) -> HistoryPage:
        return with_parent_authors(self.disk.database, legacy.resolve_page(page), self._numbers)

    def search(self, query: SearchQuery, done: Callable[[HistoryPage], object]) -> None:
        database = self.disk.database
        legacy = LegacyMentions(database)
        legacy.refresh()
        if not needs_index(query):
            self._call(done, self._complete(run_without_index(database, query), legacy))
            return
        index = self._current_index(legacy)
        readable = frozenset(self._numbers[name] for name in query.readable if name in self._numbers)
        self._call(done, self._complete(run_query(index, database, query, readable, legacy), legacy))

    def _current_index(self, legacy: LegacyMentions) -> SearchIndex:
        """Bring the index up to date. It keeps its caches, like a real one, unless posts were purged."""
        database = self.disk.database
        version = database.total_changes(), tables.read_applied_state(database)
        if self._index is not None and version == self._indexed_version:
            return self._index
        files = {
            stream.number
            for stream in map(partial(tables.read_stream, database), self._numbers.values())
            if stream is not None and stream.kind is StreamKind.FILE
        }
        keys = [key for (key,) in database.execute("SELECT key FROM posts") if key >> SEQ_BITS not in files]
        entries = {entry.key: entry for entry in index_entries(database, keys, legacy)}
        if self._index is None or self._indexed.keys() - entries.keys():
            self._index, self._indexed = SearchIndex.create(apsw.Connection(":memory:"), b""), {}
        self._index.put([entry for key, entry in entries.items() if entry != self._indexed.get(key)], {})
        self._indexed, self._indexed_version = entries, version
        return self._index

    def read_snapshot_chunk(
        self, offset: int, done: Callable[[SnapshotChunk | None], object], min_index: int = 0
    ) -> None:
        if self._snapshot is None or self._snapshot.index < min_index:
            content = self.disk.database.serialize("main")
            hash_ = hashlib.sha256(content).digest()
            applied = tables.read_applied_state(self.disk.database).applied
            self._snapshot = SnapshotChunk(hash_[:ID_BYTES], applied, len(content), hash_, 0, content)
        offset = offset if offset < self._snapshot.size else 0
        data = self._snapshot.data[offset : offset + CHUNK_BYTES]
        self._call(done, attrs.evolve(self._snapshot, offset=offset, data=data))

    def _write_chunk(self, data: bytes, offset: int) -> None:
        self._received[offset:] = data

    def accept_snapshot_chunk(
        self, chunk: SnapshotChunk | None, done: Callable[[int | None], object]
    ) -> None:
        self._call(done, self._incoming.accept(chunk))

    def mark_damaged(self, why: str) -> None:
        self.distrusted = why

    def record_failure(self, failure: CommandFailure, entries: Sequence[Entry]) -> None:  # noqa: ARG002 - only a rescue reads them
        self.disk.sync()
        self.disk.failure = failure

    def clear_failure(self) -> None:
        self.disk.failure = None

    def close(self, done: Callable[[], object]) -> None:
        self._call(done)
