"""The tables of a server in use: threads that write, read, search and copy them.

::

    reactor    write ──▶ tables thread   ──▶ board.sqlite      all that came meanwhile in one transaction, without a sync
               page  ──▶ reader thread   ◀── board.sqlite
               search ─▶ searcher thread ◀── search.sqlite, board.sqlite
               copy  ──▶ copier thread   ──▶ copy.sqlite       for another server; starts when it is needed

A power cut may take the last transactions.  The log has their entries, and is trimmed only after :meth:`Store.sync`.
"""

import contextlib
from collections import deque
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any, Final

import apsw
import attrs

from bulletin.core import invocation
from bulletin.core.board.history import Page, PageQuery, SearchQuery, conversation_sides
from bulletin.core.board.outcome import Applied, PostRow, StreamRow
from bulletin.core.limits import BALLAST_BYTES, OPERATIONS_REMEMBERED
from bulletin.core.log.membership import ID_BYTES, FoundingDocument, Roster
from bulletin.core.raft.journal import Journal
from bulletin.core.store.interface import Opened, StoreBusy, StoreDamaged, StoreError, StoreFull
from bulletin.core.store.records import Damaged
from bulletin.core.store.snapshots import Piece
from bulletin.storage import database
from bulletin.storage.history import read_page
from bulletin.storage.machine import CallFromThread, ClosingLogFiles, Machine
from bulletin.storage.migrations import old_log, remove_old_log, take_over, upgrade
from bulletin.storage.offline_reader import read_log
from bulletin.storage.search import Searcher
from bulletin.storage.server_directory import WAL, ServerDirectory, is_full
from bulletin.storage.snapshots import Copier, IncomingCopy, finish_install, remove_copies
from bulletin.storage.tables import (
    found,
    goes_on,
    is_anew,
    read_board,
    read_document,
    read_last,
    read_marks,
    read_member,
    set_anew,
    write,
)
from bulletin.storage.worker import Worker

ERASE_SECONDS: Final = 10.0
"""Deleted texts stay in the write-ahead log for at most about this long."""

LOOK_SECONDS: Final = 1.0
"""Seconds between two checks that the directory still exists."""

ROW_BYTES: Final = 512
"""Rough size of a row that waits to be written, without a post's text."""


_Write = tuple[Applied, int, int, Callable[[], object]]
"""Rows, the term of the last entry that they are from, their bytes, and a callback for when readers see them."""


@attrs.frozen
class Tuning:
    """Settings for tests and benchmarks.

    :param window: number of operations that the board remembers.
    :param reserve: bytes that must be free for a start.
    :param search: whether there is a full-text index; without it nothing is found.
    """

    window: int = OPERATIONS_REMEMBERED
    reserve: int = 2 * BALLAST_BYTES
    search: bool = True


class Store:
    """Implements :class:`bulletin.core.store.interface.Store`.

    :param directory: one per server; made if it does not exist.
    :param name: the server's label, for operators.
    :param failed: called in the reactor's thread when the server has to end.
    :param tell: called in the reactor's thread with notes for the operator.
    :param has_journal: False if etcd has the log.
    """

    def __init__(
        self,
        directory: Path,
        name: str,
        *,
        call_from_thread: CallFromThread,
        failed: Callable[[StoreError], object],
        tell: Callable[[str], object] = lambda _: None,
        tuning: Tuning | None = None,
        machine: Machine | None = None,
        has_journal: bool = True,
    ) -> None:
        self._tuning: Final = tuning or Tuning()
        self._machine: Final = machine or Machine()
        self._directory: Final = ServerDirectory(directory, self._machine.files, self._tuning.reserve)
        self._name: Final = name
        self._call_from_thread: Final = call_from_thread
        self._failed: Final = failed
        self._tell: Final = tell
        self._has_journal: Final = has_journal
        self._journal: Journal | None = None
        self._log_files: ClosingLogFiles | None = None
        self._notes: Final[list[str]] = []
        """Notes for the operator about this start."""
        self.backlog = 0
        """Rough number of bytes that wait to be written to the tables."""
        self._numbers: Final[dict[str, int]] = {}
        """The number of each stream, by its name."""
        self._waiting: Final[deque[_Write]] = deque()
        self._erased = 0
        """See :class:`bulletin.core.board.outcome.Marks`."""
        self._erase_at: float | None = None
        """When to remove deleted texts from the write-ahead log."""
        self._look_at = 0.0
        self._copier: Copier | None = None
        self._threads: list[tuple[Worker, Callable[[], Any]]] = []
        """The running workers in the order of their start, each with a function that closes its files."""
        self._is_installing = False
        self._close_after_install: Callable[[], object] | None = None

    # The start

    def open(self) -> Opened:
        """See :class:`bulletin.core.store.interface.Store`, also for the other public methods."""
        directory = self._directory
        directory.acquire(partial(remove_copies, directory))
        try:
            directory.finish_putting_aside()
            finish_install(directory)
            directory.remove_obsolete()
            why = directory.damage()
            if why is None:
                try:
                    return self._open()
                except database.DAMAGE as error:
                    why = str(error)
            self._refuse_if_alone(why)
            self._notes.append(directory.put_aside(why))
            return self._open()
        except BaseException as error:
            directory.release()
            if isinstance(error, apsw.Error | OSError):
                raise self._explained(error) from error
            raise

    def _refuse_if_alone(self, why: str) -> None:
        """Keep damaged data in place if no other server has a vote: nobody could become the leader, and send a copy."""
        try:
            connection = database.open_reader(self._directory.database, self._directory.files)
        except apsw.Error:
            return
        with contextlib.closing(connection), contextlib.suppress(*database.DAMAGE, apsw.Error):
            document = read_document(connection)
            if document is not None:
                roster = Roster.at(document, read_marks(connection).roster)
                if len(roster.voters) == 1:
                    raise StoreError(
                        f"The data in {self._directory.path} is damaged ({why}), and no other server has a vote. If others have a copy,"
                        f" go on from it: {invocation.command(invocation.ADMIN, 'rescue', '--help')}. Otherwise, restore a backup."
                    )

    def _open(self) -> Opened:
        directory, files, machine = self._directory, self._directory.files, self._machine
        if not files.exists(directory.database):
            if files.exists(
                directory.path / (directory.database.name + WAL)
            ):  # SQLite would apply it to a new database
                raise Damaged("the database is missing")
            database.create(directory.database, machine.random_bytes(ID_BYTES), self._name, files)
        database.check_header(directory.database, files)
        with contextlib.ExitStack() as on_failure:
            connection = database.open_writer(directory.database, files)
            on_failure.callback(connection.close)
            connection.execute("BEGIN IMMEDIATE; COMMIT")  # fails if another program is writing
            if self._has_journal:
                self._log_files = machine.log_files(directory, self._call_from_thread, self._failed)
                on_failure.callback(self._log_files.close)
                self._journal = self._open_journal(connection, self._log_files)
            upgrade(connection)
            database.check_structure(connection)
            with contextlib.suppress(apsw.BusyError):  # another program reads the database
                connection.wal_checkpoint(mode=apsw.SQLITE_CHECKPOINT_TRUNCATE)
            remove_old_log(directory)
            opened = self._read(connection)
            if not self._has_journal:
                self._refuse_if_log_has_more(opened)
            readers = []
            for _ in range(1 + self._tuning.search):
                readers.append(database.open_reader(directory.database, files))
                on_failure.callback(readers[-1].close)
            directory.note_database()
            on_failure.pop_all()
        self._connection = connection
        self._member = opened.member
        self._incoming = IncomingCopy(directory)
        self._reads, *search = readers
        self._writer = self._worker("bulletin-tables", self._idle)
        self._reader = self._worker("bulletin-reader", self._look)
        self._searcher = (
            Searcher(search[0], directory, machine, self._call_from_thread, self._report, self._tell)
            if search
            else None
        )
        self._threads = [(self._writer, self._close_tables), (self._reader, self._reads.close)]
        if self._searcher is not None:
            self._threads.append((self._searcher.worker, self._searcher.close))
        self._begin(opened)
        return opened

    def _refuse_if_log_has_more(self, opened: Opened) -> None:
        """Refuse to use etcd for the log if only the server's own log has the latest posts."""
        if opened.document is None or opened.board is None:
            return
        marks = opened.board.marks
        if Roster.at(opened.document, marks.roster).voters:
            log = read_log(self._directory.path)
            if log.last > marks.applied:
                raise StoreError(
                    "The latest posts are only in this server's own log. To move the board to etcd, make a backup, restore it on one server,"
                    " and start that one with --log."
                )

    def _open_journal(self, connection: apsw.Connection, files: ClosingLogFiles) -> Journal:
        """Open the log, and check that it continues from the tables.

        :raises Damaged: it does not.
        """
        journal, old = Journal(files), old_log(connection, self._directory)
        if read_document(connection) is None:
            if journal.last > 0 or (old is not None and old.last):
                raise Damaged("the tables lack what the log has")
            return journal
        if old is not None:
            take_over(old, connection, journal)
            journal.sync_now()
            return journal
        index, term = read_last(connection)
        if not goes_on(journal, index, term):
            if not is_anew(connection):
                raise Damaged("the log lacks what the tables have")
            journal.begin(index, term)
        if is_anew(connection):
            self._require_journal(connection)
        return journal

    def _require_journal(self, connection: apsw.Connection) -> None:
        """Store that the journal exists, so that its loss counts as damage."""
        set_anew(connection, anew=False)
        self._sync()

    def _worker(self, name: str, idle: Callable[[], float | None]) -> Worker:
        return Worker(name, self._machine, self._call_from_thread, self._report, idle)

    def _read(self, connection: apsw.Connection) -> Opened:
        """Read what is in the tables."""
        opened = Opened(read_member(connection), notes=tuple(self._notes))
        document = read_document(connection)
        if document is None:
            return opened
        _, term = read_last(connection)
        board = read_board(connection, document, read_marks(connection), self._tuning.window)
        return attrs.evolve(opened, document=document, board=board, term=term, journal=self._journal)

    def _begin(self, opened: Opened) -> None:
        if opened.board is not None and opened.document is not None:
            self._numbers.clear()
            self._numbers.update((stream.name, stream.number) for stream in opened.board.streams)
            if self._searcher is not None:
                self._searcher.begin(opened.document.cluster)

    # Failures

    def _explained(self, error: Exception) -> StoreError:
        path = self._directory.path
        if isinstance(error, StoreError):
            return error
        if isinstance(error, database.DAMAGE):
            return StoreDamaged(
                f"The data in {path} is damaged ({error}). Start the server again: it copies everything from the others."
                f" Then see whether it needs a vote: {invocation.command(invocation.ADMIN, 'doctor')}"
            )
        if is_full(error, getattr(self, "_connection", None)):
            return self._directory.full()
        if isinstance(error, apsw.BusyError):
            return StoreBusy(
                f"Another program uses the database in {path}. Stop it, then start the server again."
            )
        if isinstance(error, OSError):
            return self._directory.refusal(error)
        return StoreError(
            f"Cannot use the database in {path} ({type(error).__name__}: {error}). Check the disk and the permissions."
        )

    def _report(self, error: Exception) -> None:
        """Report that a thread has failed; called in that thread."""
        if isinstance(error, database.DAMAGE):
            self.distrust(str(error))
        explained = self._explained(error)
        if isinstance(explained, StoreFull):  # only a start waits for free space
            explained = StoreError(str(explained))
        self._call_from_thread(self._failed, explained)

    def distrust(self, why: str) -> None:
        with contextlib.suppress(OSError):  # on a disk that fails, the next start finds out by itself
            self._directory.note_damage(why)

    # Writing

    def found(self, document: FoundingDocument, done: Callable[[Opened], object]) -> None:
        def run() -> Opened:
            # If the power fails before the journal exists, the next start begins it, since the tables are marked (``anew``).
            found(self._connection, document)
            self._sync()
            if self._journal is not None:
                self._journal.begin(*read_last(self._connection))
            self._require_journal(self._connection)
            return self._read(self._connection)

        def founded(opened: Opened) -> None:
            self._begin(opened)
            done(opened)

        self._writer.do(run, founded)

    def write(self, applied: Applied, term: int, done: Callable[[], object]) -> None:
        size = ROW_BYTES * len(applied.rows)
        for row in applied.rows:
            if isinstance(row, PostRow):
                size += len(row.post.message)
            elif isinstance(row, StreamRow):
                self._numbers[row.name] = row.number
        self.backlog += size
        self._waiting.append((applied, term, size, done))
        if len(self._waiting) == 1:
            self._writer.do(self._write, self._wrote)

    def _write(self) -> list[_Write]:
        writes: list[_Write] = []
        while self._waiting:
            writes.append(self._waiting.popleft())
        if not writes:
            return writes
        write(self._connection, [applied for applied, *_ in writes], writes[-1][1], self._tuning.window)
        before, self._erased = self._erased, writes[-1][0].marks.erased
        if self._erase_at is None and self._erased != before:
            self._erase_at = self._machine.monotonic() + ERASE_SECONDS
        return writes

    def _wrote(self, writes: list[_Write]) -> None:
        for applied, _, size, done in writes:
            self.backlog -= size
            if self._searcher is not None:
                self._searcher.stored(applied)
            done()

    def _idle(self) -> float | None:
        """Remove deleted texts from the write-ahead log."""
        if self._erase_at is None:
            return None
        seconds = self._erase_at - self._machine.monotonic()
        if seconds > 0:
            return seconds
        try:
            self._connection.wal_checkpoint(mode=apsw.SQLITE_CHECKPOINT_TRUNCATE)
            self._erase_at = None
        except apsw.BusyError:  # a reader is in the way
            self._erase_at = self._machine.monotonic() + LOOK_SECONDS
        return LOOK_SECONDS

    def sync(self, done: Callable[[int], object]) -> None:

        def run() -> int:
            self._sync()
            return read_marks(self._connection).applied

        self._writer.do(run, done)

    def _sync(self) -> None:
        directory = self._directory
        directory.files.sync(directory.path / (directory.database.name + WAL))

    # Reading

    def page(self, query: PageQuery, done: Callable[[Page], object]) -> None:
        names = (
            [query.stream] if query.partner is None else [side.inbox for side in conversation_sides(query)]
        )
        numbers = {name: self._numbers[name] for name in names if name in self._numbers}
        self._reader.do(lambda: read_page(self._reads, query, numbers), done)

    def search(self, query: SearchQuery, done: Callable[[Page], object]) -> None:
        if self._searcher is None:
            self._call_from_thread(done, Page((), more=False))
            return
        hidden = [self._numbers[name] for name in query.hidden if name in self._numbers]
        self._searcher.search(query, hidden, done)

    def _look(self) -> float:
        """Check that the directory still exists."""
        now = self._machine.monotonic()
        if now >= self._look_at:
            self._look_at = now + LOOK_SECONDS
            lost = self._directory.lost()
            if lost is not None:
                raise lost
        return self._look_at - now

    # Copies

    def copy(self, offset: int, done: Callable[[Piece | None], object], min_index: int = 0) -> None:
        if self._copier is None:
            spare = 4 * self._tuning.reserve  # with less, the server would refuse writes
            self._copier = Copier(self._directory, self._machine, spare, self._tuning.window)
            self._copying = self._worker("bulletin-copier", self._copier.idle)
            self._threads.append((self._copying, self._copier.close))
        self._copying.do(partial(self._copier.piece, offset, min_index), done)

    def take(self, piece: Piece | None, done: Callable[[int | None], object]) -> None:
        self._writer.do(lambda: self._incoming.take(piece), done)

    def install(self, done: Callable[[Opened], object]) -> None:
        """Stop all threads, replace the database's file, and open the store again.  No row is copied, whatever the size."""
        self._is_installing = True
        if self._journal is not None:
            self._journal.close()
        results: list[Opened] = []

        def reopen() -> Opened:
            self._incoming.stage(self._member, self._name)
            finish_install(self._directory)
            return self._open()

        def stopped() -> None:
            installer = self._worker("bulletin-installer", lambda: None)
            installer.do(reopen, results.append)
            self._stop([(installer, lambda: None)], ended)

        def ended() -> None:
            self._is_installing = False
            if self._close_after_install is not None:
                self.close(self._close_after_install)
            elif results:  # else the installer has reported its failure
                done(results[0])

        self._stop_threads(stopped)

    # The end

    def close(self, done: Callable[[], object]) -> None:
        def stopped() -> None:
            self._directory.release()
            done()

        if self._is_installing:
            self._close_after_install = done
        else:
            self._stop_threads(stopped)

    def _stop_threads(self, done: Callable[[], object]) -> None:
        threads, self._threads, self._copier = self._threads, [], None
        self._stop(threads[::-1], done)

    def _stop(self, ends: list[tuple[Worker, Callable[[], Any]]], done: Callable[[], object]) -> None:
        """Stop one thread after the other; the writer is the last."""
        if not ends:
            done()
            return
        (worker, close), *others = ends

        def last() -> None:
            try:
                close()
            finally:
                self._call_from_thread(ended)

        def ended() -> None:
            worker.join()
            self._stop(others, done)

        worker.stop(last)

    def _close_tables(self) -> None:
        with contextlib.suppress(apsw.Error):  # the next start does it, or says why not
            self._connection.wal_checkpoint(mode=apsw.SQLITE_CHECKPOINT_TRUNCATE)
        self._connection.close()
        if self._log_files is not None:
            self._log_files.close()
