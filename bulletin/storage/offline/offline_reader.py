"""Reads a server's data directory without modifying it, for backup and rescue.

If the server is running, only its tables are read. They lag behind the log, so a caller that needs every
acknowledged post first asks the server for a read barrier.

A stopped server's log may have entries that the tables lack. There is no way to tell whether the last ones
were acknowledged, so all of them are used. A log in etcd is not read, except for the entries that a server has saved
because it could not apply them.
"""

import errno
import os
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, closing, contextmanager
from itertools import pairwise, takewhile
from pathlib import Path
from typing import Final
from urllib.parse import quote

import apsw
import attrs

from bulletin.core.errors import N_
from bulletin.core.log.interface import Entry
from bulletin.core.log.membership import BootstrapDocument, Membership
from bulletin.core.store.errors import StoreBusy, StoreError
from bulletin.i18n import UserError
from bulletin.storage.disk.directory_lock import LOCK_FILE, DirectoryLock
from bulletin.storage.disk.failure_records import FailureRecords
from bulletin.storage.disk.filesystem import SYSTEM_FILES
from bulletin.storage.disk.legacy_log import LegacyLog
from bulletin.storage.disk.log_reader import decode_entry, read_entry, read_log
from bulletin.storage.disk.server_directory import (
    DATABASE_FILE,
    QUARANTINE_DIRECTORY,
    RETIRED_SUFFIX,
    ServerDirectory,
)
from bulletin.storage.offline.offline_errors import (
    DAMAGED_SERVER_MESSAGE,
    no_data_error,
    report_damage,
    report_io_errors,
)
from bulletin.storage.offline.provenance import read_provenance
from bulletin.storage.prefixes import prefixes_in_use, stored_prefixes
from bulletin.storage.sql import database
from bulletin.storage.sql.migrations import last_entry, load_legacy_log
from bulletin.storage.sql.snapshots import STAGED_FILE
from bulletin.storage.sql.tables import log_continues_from, read_applied_state, read_bootstrap_document
from bulletin.system.paths import exists

RESCUING_SUFFIX: Final = ".rescuing"
RESCUED_SUFFIX: Final = ".rescued"
"""A rescue writes its server's directory under the first suffix, and commits to it by renaming it to the second."""

_BUSY_TIMEOUT_MILLISECONDS: Final = 5000


@attrs.frozen
class OfflineData:
    """Gives read access to the data of a server or a backup, in any released format.

    :param connection: reads the tables within one transaction.
    :param document: the bootstrap document.
    :param last: the index and term of the last entry applied to the tables.
    :param entries: the log entries after that one. They are read only if the server is stopped.
    :param unreadable_entries: a lower bound on the number of unreadable entries after ``entries``.
    :param is_running: whether the server is running.
    :param directory: the server's data directory, or None for a backup.
    """

    connection: apsw.Connection
    document: BootstrapDocument
    last: tuple[int, int]
    entries: Sequence[Entry] = ()
    unreadable_entries: int = 0
    is_running: bool = False
    directory: Path | None = None

    @property
    def end(self) -> tuple[int, int]:
        """The term and the index of the last entry."""
        return (self.entries[-1].term, self.entries[-1].index) if self.entries else self.last[::-1]

    def prefixes_in_use(self) -> list[str]:
        return [] if self.directory is None else prefixes_in_use(self.directory, self.document.cluster)


def find_server_directories(directory: Path) -> list[Path]:
    """Find the servers' data directories at or below a directory, skipping those that were moved aside."""
    found = dict.fromkeys(
        path.parent
        for depth in ("", "*/", "*/*/")
        for path in sorted(
            path for name in (DATABASE_FILE, STAGED_FILE) for path in directory.glob(depth + name)
        )
    )
    skipped_suffixes = (RETIRED_SUFFIX, RESCUING_SUFFIX, RESCUED_SUFFIX, QUARANTINE_DIRECTORY)
    return [
        path
        for path in found
        if not any(part.endswith(skipped_suffixes) for part in path.relative_to(directory).parts)
    ]


def find_quarantined_directories(directory: Path) -> list[Path]:
    """Find the data that servers have set aside as damaged, even where a server has no other data."""
    folders = (path for depth in ("", "*/", "*/*/") for path in directory.glob(depth + QUARANTINE_DIRECTORY))
    return [
        found
        for folder in sorted(folders)
        if not any(part.endswith(RETIRED_SUFFIX) for part in folder.relative_to(directory).parts)
        for found in find_server_directories(folder)
    ]


def require_one_board(boards: Mapping[Path, bytes]) -> None:
    """Check that servers have the same cluster id. Terms and indexes of different boards can't be compared.

    :raises UserError: they have not.
    """
    for one, other in pairwise(boards):
        if boards[one] != boards[other]:
            raise UserError(
                N_("{one} and {other} belong to different boards. Specify directories of one board only."),
                one=one,
                other=other,
            )


def rank_servers(directory: Path) -> tuple[list[Path], dict[Path, UserError]]:
    """Return the readable servers, most up-to-date first, and why each of the others can't be read.

    The latest term wins, then the longest log.

    :raises UserError: the directory holds no readable server, or servers of several boards.
    """
    ends, boards, errors = {}, {}, {}
    for server in find_server_directories(directory):
        try:
            with (
                report_io_errors(server),
                report_damage(server, DAMAGED_SERVER_MESSAGE),
                closing(_open_tables(server)) as connection,
            ):
                index, term = 0, 0
                if (document := read_bootstrap_document(connection)) is not None:
                    boards[server], (index, term) = document.cluster, last_entry(connection)
                ends[server] = max((term, index), _log_end(server, connection))
        except UserError as error:
            errors[server] = error
    require_one_board(boards)
    for server, why in errors.items():
        if all(each.parent != server.parent for each in ends):  # servers elsewhere may be another board's
            raise why
    if not ends:
        raise no_data_error(directory)
    return sorted(ends, key=lambda server: (ends[server], server), reverse=True), errors


@contextmanager
def open_offline_data(directory: Path) -> Iterator[OfflineData]:
    """Open a server's data for reading.

    :param directory: the server's data directory, which may be on a read-only disk.
    :raises UserError: the directory has no data, or cannot be read.
    """
    lock = DirectoryLock(directory)
    with report_io_errors(directory), report_damage(directory, DAMAGED_SERVER_MESSAGE):
        is_running = not _try_lock(lock)
        with ExitStack() as unlock:
            unlock.callback(lock.release)
            offline_data = _open_data(directory, is_running=is_running)
            if exists(directory / STAGED_FILE):
                unlock.pop_all()  # A starting server would rename and change the file under the reader.
    try:
        yield offline_data
    finally:
        offline_data.connection.close()
        lock.release()


def read_board_id(directory: Path) -> bytes:
    """Return the cluster id in a server's data directory.

    :raises UserError: the server has no data yet.
    """
    with closing(_open_tables(directory)) as connection:
        return _require_document(directory, connection).cluster


def read_origin(directory: Path) -> bytes:
    """Return the cluster id that a server's board had before its first recovery."""
    with closing(_open_tables(directory)) as connection:
        return read_provenance(connection, _require_document(directory, connection).cluster).origin


def read_voter_count(directory: Path) -> int:
    with closing(_open_tables(directory)) as connection:
        document = _require_document(directory, connection)
        return len(Membership.from_stored(document, read_applied_state(connection).membership).voters)


def read_format(directory: Path) -> int:
    """Return the storage format of a server's board.

    :raises UserError: the server has no data yet. Its database has the first level's format then.
    """
    with closing(_open_tables(directory)) as connection:
        _require_document(directory, connection)
        return int(connection.pragma("user_version"))


def read_recovery(directory: Path) -> tuple[float, list[str]]:
    """Return when a server's board was last recovered, or 0, and the prefixes that its predecessors used."""
    with (
        report_io_errors(directory),
        report_damage(directory, DAMAGED_SERVER_MESSAGE),
        closing(_open_tables(directory, is_running=True)) as connection,
    ):
        return read_provenance(connection, b"").recovered / 1e9, stored_prefixes(connection)


def read_database_size(directory: Path) -> tuple[int, int]:
    """Return the bytes of a running server's database, and how many of them are free for reuse."""
    with (
        report_io_errors(directory),
        report_damage(directory, DAMAGED_SERVER_MESSAGE),
        closing(_open_tables(directory, is_running=True)) as connection,
    ):
        page_size = connection.pragma("page_size")
        return connection.pragma("page_count") * page_size, connection.pragma("freelist_count") * page_size


def read_membership(data: OfflineData) -> Membership:
    """Return the membership as of the last entry that was applied to the tables."""
    return Membership.from_stored(data.document, read_applied_state(data.connection).membership)


def open_immutable(path: Path) -> apsw.Connection:
    """Open a database that nobody changes, without creating journal files."""
    uri = f"file:{quote(os.fsencode(path))}?immutable=1"
    return apsw.Connection(uri, flags=apsw.SQLITE_OPEN_READONLY | apsw.SQLITE_OPEN_URI)


def _open_tables(directory: Path, *, is_running: bool = False) -> apsw.Connection:
    """Open a server's database, or the snapshot that was about to replace it when the server stopped."""
    is_staged = not is_running and exists(directory / STAGED_FILE)
    path = directory / (STAGED_FILE if is_staged else DATABASE_FILE)
    database.check_header(path, SYSTEM_FILES)
    connection = open_immutable(path) if is_staged else database.open_reader(path, SYSTEM_FILES)
    with database.close_on_failure(connection):
        connection.set_busy_timeout(_BUSY_TIMEOUT_MILLISECONDS)
        database.check_version(connection, path)
    return connection


def _require_document(directory: Path, connection: apsw.Connection) -> BootstrapDocument:
    document = read_bootstrap_document(connection)
    if document is None:
        message = N_("The server in {directory} has no data yet. Choose another --data.")
        raise UserError(message, directory=directory)
    return document


def is_in_use(directory: Path) -> bool:
    """Return whether a running server or supervisor holds a directory's lock."""
    if not exists(directory / LOCK_FILE):
        return False
    lock = DirectoryLock(directory)
    with report_io_errors(directory):
        is_free = _try_lock(lock)
    lock.release()
    return not is_free


def _try_lock(lock: DirectoryLock) -> bool:
    """Lock the directory so that the server cannot start during the read. Return False if it is running."""
    try:
        lock.acquire()
    except StoreBusy:
        return False
    except StoreError as error:
        if not isinstance(error.__cause__, OSError) or error.__cause__.errno != errno.EROFS:
            raise
    return True


def _open_data(directory: Path, *, is_running: bool) -> OfflineData:
    connection = _open_tables(directory, is_running=is_running)
    with database.close_on_failure(connection):
        connection.execute("BEGIN")
        document = _require_document(directory, connection)
        offline_data = OfflineData(
            connection, document, last_entry(connection), is_running=is_running, directory=directory
        )
        return offline_data if is_running else _with_unapplied_entries(directory, offline_data)


def _salvage_legacy_log(directory: Path, connection: apsw.Connection) -> LegacyLog | None:
    """Read a log of format 4 to 7 up to the first damage, or return None for a later format."""
    return load_legacy_log(connection, ServerDirectory(directory, SYSTEM_FILES), salvage=True)


def _log_end(directory: Path, connection: apsw.Connection) -> tuple[int, int]:
    """Return the term and index of the last entry in a log of any format, or zeros if it is empty."""
    old = _salvage_legacy_log(directory, connection)
    if old is not None:
        return (old.entries[old.last][0], old.last) if old.last in old.entries else (0, 0)
    log = read_log(directory)
    return (log.term_of(log.last), log.last) if log.last > 0 else (0, 0)


def _with_unapplied_entries(directory: Path, offline_data: OfflineData) -> OfflineData:
    """Return a copy of ``offline_data`` with the log entries that the server's database does not reflect yet."""
    applied, term = offline_data.last
    old = _salvage_legacy_log(directory, offline_data.connection)
    if old is not None:
        indexes = takewhile(old.entries.__contains__, range(applied + 1, old.last + 1))
        entries = [decode_entry(index, *old.entries[index]) for index in indexes]
        lacks = max(old.last - applied - len(entries), int(not old.is_complete))
        return attrs.evolve(offline_data, entries=entries, unreadable_entries=lacks)
    from_etcd = FailureRecords(directory).entries()
    if from_etcd and from_etcd[0].index == applied + 1:
        return attrs.evolve(offline_data, entries=from_etcd)
    log = read_log(directory)
    if not log_continues_from(log, applied, term):
        lacks = max(1, log.last + log.unreadable_entries - applied) if log.unreadable_entries else 0
        return attrs.evolve(offline_data, unreadable_entries=lacks)
    entries = [read_entry(log, index) for index in range(applied + 1, log.last + 1)]
    return attrs.evolve(offline_data, entries=entries, unreadable_entries=log.unreadable_entries)
