"""Reads a server's directory, for commands that do not change it.

The server may be running.  A post that it has acknowledged is in the log first, and in the tables a moment later.  So a command waits until
the tables have caught up with the log.

The log of a stopped server may have entries that the tables lack.  It is unknown whether the last ones were acknowledged, so all are used.
"""

import errno
import time
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from itertools import takewhile
from pathlib import Path
from typing import Final, cast

import apsw
import attrs

from bulletin.core.board.outcome import Outcome, StreamKind
from bulletin.core.board.state_machine import Board, CannotApply
from bulletin.core.limits import MIB, OPERATIONS_REMEMBERED
from bulletin.core.log.interface import Entry, EntryKind, decode_batch, position_of
from bulletin.core.log.membership import FoundingDocument
from bulletin.core.raft.journal import Journal, LogFiles
from bulletin.core.store.errors import StoreBusy, StoreError
from bulletin.language import N_, Complaint
from bulletin.storage import database
from bulletin.storage.directory import DirectoryLock
from bulletin.storage.filesystem import SYSTEM_FILES
from bulletin.storage.legacy_log import OldLog
from bulletin.storage.log_files import log_paths
from bulletin.storage.migrations import last_entry, old_log
from bulletin.storage.server_directory import DAMAGED, DATABASE, ServerDirectory, is_full
from bulletin.storage.tables import goes_on, read_board, read_document, read_marks, write

PATIENCE: Final = 2.0
"""Seconds to wait, at most, for the tables of a running server.  Without a leader, they never catch up with the log."""

SPARE_BYTES: Final = 64 * MIB
"""Bytes that a copy leaves free on its disk, since a server may need them."""

DAMAGED_SERVER: Final = N_(
    "The data in {place} is damaged ({why}). Use another server's data. To repair this server, start it with an empty directory, and "
    "replace the old one."
)

ASIDE: Final = ".old"
"""Suffix of directories that are no longer part of a board."""

_LOOK_AGAIN: Final = 0.05
_BUSY_MS: Final = 5000


# Errors, in words


def no_room(place: Path, lacking: int = SPARE_BYTES) -> Complaint:
    """The error for a full disk.

    :param place: a directory on it, or a new file in one.
    :param lacking: bytes to free.
    """
    directory = place if place.is_dir() else place.parent
    sentence = N_("The disk of {directory} is full. Free {number} MiB there, or use another disk.")
    return Complaint(sentence, directory=directory, number=-(-lacking // MIB))


@contextmanager
def whole(place: Path, sentence: str) -> Iterator[None]:
    """Turn errors about damaged data into a complaint.

    :param sentence: the complaint, with the placeholders ``place`` and ``why``.
    :raises Complaint: the data is damaged.
    """
    try:
        yield
    except database.DAMAGE as error:
        raise Complaint(sentence, place=place, why=error) from error


@contextmanager
def usable(place: Path) -> Iterator[None]:
    """Turn the errors of a file or a directory into a complaint.

    :raises Complaint: the place can't be read or written.
    """
    try:
        yield
    except (StoreError, CannotApply, OSError, apsw.Error) as error:
        if is_full(error):
            raise no_room(place) from error
        if isinstance(error, StoreError | CannotApply):
            raise Complaint(str(error)) from error
        why = (isinstance(error, OSError) and error.strerror) or str(error)
        sentence = N_("{place} cannot be used: {why}. Check the path, its owner and the disk.")
        raise Complaint(sentence, place=place, why=why) from error


# Directories


@attrs.frozen
class Remains:
    """The data of a server, or of a backup, in any released format.

    :param connection: reads the tables in one transaction.
    :param document: the founding document.
    :param last: index and term of the last entry that is in the tables.
    :param entries: the later entries, which only the log of a stopped server has.
    :param lacks: minimum number of damaged entries after those, which can't be read.
    :param runs: whether the server is running.
    """

    connection: apsw.Connection
    document: FoundingDocument
    last: tuple[int, int]
    entries: Sequence[Entry] = ()
    lacks: int = 0
    runs: bool = False


def servers_in(directory: Path) -> list[Path]:
    """Find servers' directories in a directory, which may be one itself.  Those that were moved aside below it are left out."""
    found = [path.parent for depth in ("", "*/", "*/*/") for path in sorted(directory.glob(depth + DATABASE))]
    aside = (ASIDE, DAMAGED)
    return [
        path for path in found if not any(part.endswith(aside) for part in path.relative_to(directory).parts)
    ]


def newest_server(directory: Path) -> Path:
    """The server whose last entry has the latest term, and of several the one with the longest log.

    :raises Complaint: the directory has no server.
    """
    found = []
    for server in servers_in(directory):
        with usable(server), whole(server, DAMAGED_SERVER):
            connection = database.open_reader(server / DATABASE, SYSTEM_FILES)
            with closing(connection):
                connection.set_busy_timeout(_BUSY_MS)
                database.check_version(connection, server / DATABASE)
                index, term = (0, 0) if read_document(connection) is None else last_entry(connection)
                found.append((max((term, index), _log_end(server, connection)), server))
    if not found:
        raise nothing_in(directory)
    return max(found)[1]


def nothing_in(*directories: Path) -> Complaint:
    """The error for directories in which no server is found, perhaps for lack of permissions."""
    sentence = N_("There is no server's data in {directories}. Choose another --data, or use sudo.")
    return Complaint(sentence, directories=", ".join(map(str, directories)))


@contextmanager
def remains_of(directory: Path) -> Iterator[Remains]:
    """Read a server's directory.

    :param directory: may be on a read-only disk.
    :raises Complaint: the directory has no data, or can't be read.
    """
    lock = DirectoryLock(directory)
    with usable(directory), whole(directory, DAMAGED_SERVER):
        runs = not _take(lock)
        try:
            remains = _look(directory, runs=runs)
        finally:
            lock.release()
    try:
        yield remains
    finally:
        remains.connection.close()


def _take(lock: DirectoryLock) -> bool:
    """Lock the directory, so that the server cannot start meanwhile; False if it is running."""
    try:
        lock.acquire()
    except StoreBusy:
        return False
    except StoreError as error:
        if not isinstance(error.__cause__, OSError) or error.__cause__.errno != errno.EROFS:
            raise
    return True


def _look(directory: Path, *, runs: bool) -> Remains:
    path = directory / DATABASE
    database.check_header(path, SYSTEM_FILES)
    connection = database.open_reader(path, SYSTEM_FILES)
    with database.closed_on_failure(connection):
        connection.set_busy_timeout(_BUSY_MS)
        database.check_version(connection, path)
        if runs and read_document(connection) is not None:
            _wait(directory, connection)
        connection.execute("BEGIN")
        document = read_document(connection)
        if document is None:
            sentence = N_("The server in {directory} has no data yet. Choose another --data.")
            raise Complaint(sentence, directory=directory)
        remains = Remains(connection, document, last_entry(connection), runs=runs)
        return remains if runs else _with_log(directory, remains)


def _read_old_log(directory: Path, connection: apsw.Connection) -> OldLog | None:
    """Read a log of format 4 to 7, up to any damage; None if the log is of a later format."""
    return old_log(connection, ServerDirectory(directory, SYSTEM_FILES), salvage=True)


def _log_end(directory: Path, connection: apsw.Connection) -> tuple[int, int]:
    """Term and index of the last entry in a log of any format; zeros if the log has none."""
    old = _read_old_log(directory, connection)
    if old is not None:
        return (old.entries[old.last][0], old.last) if old.last in old.entries else (0, 0)
    log = read_log(directory)
    return (log.term_of(log.last), log.last) if log.last > 0 else (0, 0)


def _with_log(directory: Path, remains: Remains) -> Remains:
    """Add the entries that only the log has."""
    applied, term = remains.last
    old = _read_old_log(directory, remains.connection)
    if old is not None:
        indexes = takewhile(old.entries.__contains__, range(applied + 1, old.last + 1))
        entries = [_entry(index, *old.entries[index]) for index in indexes]
        lacks = max(old.last - applied - len(entries), int(not old.is_whole))
        return attrs.evolve(remains, entries=entries, lacks=lacks)
    log = read_log(directory)
    if not goes_on(log, applied, term):
        lacks = max(1, log.last + log.unreadable - applied) if log.unreadable else 0
        return attrs.evolve(remains, lacks=lacks)
    entries = [entry_of(log, index) for index in range(applied + 1, log.last + 1)]
    return attrs.evolve(remains, entries=entries, lacks=log.unreadable)


def _entry(index: int, term: int, data: bytes) -> Entry:
    return Entry(index, term, EntryKind(data[0]), data[1:])


def entry_of(log: Journal, index: int) -> Entry:
    """An entry of a log."""
    return _entry(index, log.term_of(index), log.data(index))


class _ReadOnlyFiles:
    """The reading half of :class:`bulletin.core.raft.journal.LogFiles`."""

    def __init__(self, directory: Path) -> None:
        self._paths: Final = log_paths(directory)

    def numbers(self) -> list[int]:
        return sorted(self._paths)

    def content(self, number: int) -> bytes:
        return self.read(number, 0, -1)

    def read(self, number: int, place: int, size: int) -> bytes:
        try:
            with self._paths[number].open("rb") as file:
                file.seek(place)
                return file.read(size)
        except FileNotFoundError:  # a running server has trimmed its log
            return b""


def read_log(directory: Path) -> Journal:
    """Read a server's log of format 8 or later, up to any damage."""
    return Journal(cast("LogFiles", _ReadOnlyFiles(directory)), read_only=True)


def _wait(directory: Path, connection: apsw.Connection) -> None:
    """Wait until the tables have what the log has now."""
    end = time.monotonic() + PATIENCE
    last = _log_end(directory, connection)[1]
    while time.monotonic() < end and last_entry(connection)[0] < last:
        time.sleep(_LOOK_AGAIN)


# The board's state


@attrs.frozen
class Contents:
    """A summary of a board's posts.

    :param posts: their number, private messages included.
    :param last: when the last one was received, in seconds since the epoch; 0: there is none.
    """

    posts: int
    last: float


def contents_of(board: Board) -> Contents:
    """Summarise a board's posts."""
    heads = [head for kind in (StreamKind.CHANNEL, StreamKind.INBOX) for head in board.heads(kind)]
    return Contents(sum(head.seq for head in heads), max((head.received for head in heads), default=0.0))


def board_of(connection: apsw.Connection) -> Board:
    """Restore a board from its tables, which must have a founding document.

    :raises Damaged: a row is damaged or missing.
    """
    document = read_document(connection)
    assert document is not None
    return Board(read_board(connection, document, read_marks(connection), OPERATIONS_REMEMBERED))


def apply(board: Board, entry: Entry) -> list[Outcome]:
    """Apply an entry of the log.

    :raises CannotApply: the entry is of another version.
    """
    outcomes = []
    if entry.kind is EntryKind.OPERATIONS:
        for offset, command in enumerate(decode_batch(entry.body), 1):
            outcomes.append(board.apply(position_of(entry.index, offset), entry.term, command))
    elif entry.kind is EntryKind.ROSTER:
        board.keep(entry.body)
    board.applied_entry(entry.index)
    return outcomes


def replay(connection: apsw.Connection, entries: Sequence[Entry]) -> Board:
    """Apply entries of the log to the tables.

    :param connection: writes to the tables.
    :raises CannotApply: an entry is of another version.
    :raises Damaged: a row is damaged or missing.
    """
    board = board_of(connection)
    for entry in entries:
        applied = board.applied(apply(board, entry))
        write(connection, [applied], entry.term, OPERATIONS_REMEMBERED)
    return board
