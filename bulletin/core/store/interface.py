"""The interface of a server's store.

Every method except :meth:`Store.open` returns at once. Each ``done`` callback is called later, in the
reactor's thread. The callbacks of one method are called in the order of the calls.
"""

from collections.abc import Callable, Sequence
from typing import Final, Protocol

import attrs

from bulletin.core.board.failures import CommandFailure
from bulletin.core.board.reading.history import HistoryPage, PageQuery
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.rows import WriteBatch
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.log.interface import Entry
from bulletin.core.log.membership import BootstrapDocument
from bulletin.core.raft.write_ahead_log import WriteAheadLog
from bulletin.core.store.blobs import BlobStore, BlobUsers
from bulletin.core.store.errors import StoreBusy, StoreDamaged, StoreError, StoreFull
from bulletin.core.store.snapshots import SnapshotChunk

__all__: Final = ["OpenedStore", "Store", "StoreBusy", "StoreDamaged", "StoreError", "StoreFull"]


@attrs.frozen
class OpenedStore:
    """The data that a store contained when it was opened.

    :param member: this server's id, 16 random bytes that are generated with the data directory.
    :param document: the bootstrap document. It is None until the server has joined a cluster, and so are
        ``board`` and ``raft_log``.
    :param board: the state machine, restored from the tables. The store builds it, because on a large board
        that takes too long for the reactor.
    :param raft_log: the write-ahead log, which continues from the tables. It is also None if the log is in
        etcd.
    :param term: the term of the last entry in the tables.
    :param notes: messages for the operator about this start.
    :param failure: the command at which an earlier run stopped, unless that record was cleared.
    """

    member: bytes
    document: BootstrapDocument | None = None
    board: StateMachine | None = None
    raft_log: WriteAheadLog | None = None
    term: int = 0
    notes: tuple[str, ...] = ()
    failure: CommandFailure | None = None


class Store(Protocol):
    """One server's data on disk.

    If the disk fails or data turns out to be damaged, the store calls the failure callback that it was
    created with. The process must then exit, since the state of the disk is unknown.
    """

    @property
    def backlog(self) -> int:
        """The approximate number of bytes waiting to be written to the tables."""

    @property
    def reusable_bytes(self) -> int:
        """The size of the database's free pages. New rows use them, but the file never shrinks."""

    @property
    def blobs(self) -> BlobStore:
        """The contents of files. They can be used even while a snapshot is being installed."""

    def open(self) -> OpenedStore:
        """Lock the data directory, then verify and read its data. This blocks.

        Damaged data is moved into the folder ``damaged``, and the server starts empty.

        :raises StoreFull: the disk has too little free space. The call may be retried.
        :raises StoreError: the directory is in use, is from a newer version, has a row that this version
            can't read, or already has a ``damaged`` folder.
        """

    def bootstrap(self, document: BootstrapDocument, done: Callable[[OpenedStore], object]) -> None:
        """Store and sync the bootstrap document. From then on, the server is no longer empty."""

    def write(self, applied: WriteBatch, term: int, done: Callable[[], object]) -> None:
        """Write rows to the tables atomically. When ``done`` is called, they are readable but not synced.

        :param term: the term of the last entry that the rows come from.
        """

    def sync(self, done: Callable[[int], object]) -> None:
        """Sync the tables. ``done`` receives their last applied index, up to which the log may be trimmed."""

    def page(self, query: PageQuery, done: Callable[[HistoryPage], object]) -> None:
        """Read a page of history. A stream that does not exist yields an empty page."""

    def search(self, query: SearchQuery, done: Callable[[HistoryPage], object]) -> None:
        """Find posts by their words, newest first. Posts that are not indexed yet are not found."""

    def blob_users(self, hashes: Sequence[bytes], done: Callable[[BlobUsers], object]) -> None:
        """Look up which of these blobs the tables name, and for which files."""

    def list_blobs(self, after: bytes, limit: int, done: Callable[[BlobUsers], object]) -> None:
        """List the first ``limit`` blobs that the tables name, of those whose hashes are above ``after``."""

    def drain_released_blobs(self) -> list[bytes]:
        """Return the blobs whose last piece was removed by the writes that have finished since the last call."""

    def read_snapshot_chunk(
        self, offset: int, done: Callable[[SnapshotChunk | None], object], min_index: int = 0
    ) -> None:
        """Read a snapshot chunk for a peer. ``done`` receives None if there is no disk space for a snapshot.

        :param offset: where the chunk starts. An offset beyond the end of the snapshot is treated as 0.
        :param min_index: an existing snapshot that does not reach this index is replaced by a new one.
        """

    def accept_snapshot_chunk(
        self, chunk: SnapshotChunk | None, done: Callable[[int | None], object]
    ) -> None:
        """Store a chunk of a snapshot received from a peer. If ``chunk`` is None, discard all stored chunks.

        ``done`` receives the offset of the next chunk to fetch, or None once the snapshot is complete. It receives
        ``FORKED_SNAPSHOT`` if the complete snapshot lacks posts that the tables have.
        """

    def install_snapshot(self, done: Callable[[OpenedStore], object]) -> None:
        """Replace the tables with the received snapshot and sync them. The log continues from the snapshot.

        The current log is closed. Until ``done`` is called, only :meth:`close` may be used.
        """

    def mark_damaged(self, reason: str) -> None:
        """Mark the data as damaged, so that the next start moves it into the folder ``damaged``."""

    def record_failure(self, failure: CommandFailure, entries: Sequence[Entry]) -> None:
        """Sync the tables after the pending writes, and record the command at which the server stops.

        :param entries: the log from that command's entry on, if the log is not on this disk.
        """

    def clear_failure(self) -> None:
        """Remove that record, because the command has been applied after all."""

    def close(self, done: Callable[[], object]) -> None:
        """Finish all pending operations, and unlock the data directory."""
