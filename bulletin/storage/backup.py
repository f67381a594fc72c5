"""Makes backups, and founds new boards from a backup or from the surviving disks of an old board.

A backup is one SQLite file: a copy of a server's tables, to which the entries that only the log had were applied.  A new board begins with
a copy of the tables.  It has a new id, so the old board's servers cannot join it, and clients notice that it is another board.
"""

import os
import struct
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Final
from urllib.parse import quote

import apsw
import attrs

from bulletin.core.limits import OPERATIONS_REMEMBERED
from bulletin.core.log.membership import ID_BYTES, FoundingDocument, Roster, Seat
from bulletin.core.store.errors import StoreBusy
from bulletin.core.store.records import Damaged, encode_founding, encode_marks
from bulletin.language import N_, Complaint
from bulletin.storage import database
from bulletin.storage.directory import (
    LOCK_NAME,
    DirectoryLock,
    lock_file,
    missing_directories,
    sync,
    sync_parent,
)
from bulletin.storage.filesystem import SYSTEM_FILES, atomic_write
from bulletin.storage.migrations import last_entry, read_member_of_any_version, upgrade
from bulletin.storage.offline_reader import (
    DAMAGED_SERVER_MESSAGE,
    FREE_BYTES_MIN,
    RETIRED_SUFFIX,
    Contents,
    OfflineData,
    apply,
    disk_full_error,
    load_state_machine,
    open_offline_data,
    replay,
    report_damage,
    report_io_errors,
    servers_in,
    summarise_posts,
)
from bulletin.storage.reference_state import FILE_NAME as REFERENCE_FILE
from bulletin.storage.server_directory import DATABASE, JOURNAL_SUFFIXES, ServerDirectory
from bulletin.storage.snapshots import copy_tables
from bulletin.storage.tables import (
    check,
    read_document,
    read_marks,
    set_anew,
    transaction,
)

APPLICATION_ID: Final = 0x42756C4B
"""This application id (``BulK``) marks a backup.  It differs from a live database's, so no server opens a backup."""

PARTIAL_SUFFIX: Final = ".part"
"""A backup's file name has this suffix until the backup is complete."""

REFERENCE_DIRECTORY: Final = "reference"
"""The reference keeps its data in a directory of this name, next to the servers' directories."""

COPYING: Final = N_("Copying")
CHECKING: Final = N_("Checking")

DAMAGED_BACKUP_MESSAGE: Final = N_(
    "The backup {place} is damaged ({why}). Copy it here again, or use another one."
)

_HEADER: Final = struct.Struct(">16sH10xI36xI")
"""The fields are SQLite's magic string, the page size in bytes (1 means 65,536), the page count and the application id."""

Progress = Callable[[str, int, int], object]
"""A progress callback receives the name of the current step, the amount done and the total."""


# Backups


def back_up(directory: Path, file: Path, progress: Progress) -> Contents:
    """Write a backup of a server's data to a file.

    :param directory: the server's data directory. The server may be running.
    :param file: the file to create. It must not exist yet.
    :raises Complaint: the backup failed. No file is left behind.
    """
    with (
        report_io_errors(file),
        report_damage(directory, DAMAGED_SERVER_MESSAGE),
        _atomic_backup_file(file) as draft,
    ):
        with open_offline_data(directory) as offline_data:
            if offline_data.lacks:
                raise Damaged("the end of the log")
            connection, contents = copy_and_verify(offline_data, draft, progress)
        with database.close_on_failure(connection):
            connection.pragma("application_id", APPLICATION_ID)
        connection.close()
    return contents


def restore(file: Path, directory: Path, name: str, progress: Progress) -> Contents:
    """Create a new single-server board from a backup.

    :param directory: the new server's data directory, which must be empty or missing.
    :param name: the new server's name.
    :raises Complaint: the restore failed. The directory is unchanged.
    """
    with (
        report_io_errors(directory),
        report_damage(file, DAMAGED_BACKUP_MESSAGE),
        _open_backup(file) as offline_data,
    ):
        return bootstrap_from(offline_data, directory, name, progress)


def copy_and_verify(
    offline_data: OfflineData, draft: Path, progress: Progress
) -> tuple[apsw.Connection, Contents]:
    """Copy the tables to a file, replay the log entries that they lack, and verify the result.

    :param draft: the empty file to write to.
    :returns: an open connection to the copy, and a summary of its posts.
    :raises Complaint: the disk has too little free space.
    """
    source = offline_data.connection
    size = source.pragma("page_count") * source.pragma("page_size")
    missing_bytes = size + FREE_BYTES_MIN - SYSTEM_FILES.free(draft.parent)
    if missing_bytes > 0:
        raise disk_full_error(draft, missing_bytes)
    copy_tables(source, draft, SYSTEM_FILES, partial(progress, COPYING))
    connection = apsw.Connection(str(draft))
    with database.close_on_failure(connection):
        connection.pragma("synchronous", "off")  # the caller syncs the finished file
        connection.pragma("secure_delete", True)
        upgrade(connection)
        contents = summarise_posts(replay(connection, offline_data.entries))
        progress(CHECKING, 0, contents.posts)
        check(connection, OPERATIONS_REMEMBERED, lambda posts: progress(CHECKING, posts, contents.posts))
    return connection, contents


@contextmanager
def _atomic_backup_file(file: Path) -> Iterator[Path]:
    """Yield a locked temporary file, and rename it to ``file`` once it is complete and synced."""
    draft = file.with_name(file.name + PARTIAL_SUFFIX)
    _require_absent(file)
    try:
        descriptor = lock_file(draft)
    except StoreBusy as error:
        raise Complaint(N_("Another backup is writing {file}. Choose another name."), file=file) from error
    try:
        _remove_journals(draft)  # left behind by a backup that was killed
        os.ftruncate(descriptor, 0)
        yield draft
        sync(draft)
        _require_absent(file)
        draft.rename(file)
        sync_parent(file)
    except BaseException:
        with suppress(OSError):
            draft.unlink(missing_ok=True)
            _remove_journals(draft)
        raise
    finally:
        os.close(descriptor)


def _require_absent(file: Path) -> None:
    if file.is_dir():
        raise Complaint(N_("{file} is a directory. Add the name of a file."), file=file)
    if file.exists():
        raise Complaint(N_("{file} exists already. Choose another name, or delete it first."), file=file)


def _remove_journals(draft: Path) -> None:
    for suffix in (*JOURNAL_SUFFIXES, "-journal"):
        draft.with_name(draft.name + suffix).unlink(missing_ok=True)


@contextmanager
def _open_backup(file: Path) -> Iterator[OfflineData]:
    """Open a backup for reading.

    :raises Complaint: the file is not a backup, or is truncated.
    """
    if file.is_dir():
        raise Complaint(N_("{file} is a directory. Name the file of the backup."), file=file)
    with report_io_errors(file), report_damage(file, DAMAGED_BACKUP_MESSAGE):
        _check_header(file)
        uri = f"file:{quote(str(file))}?immutable=1"  # immutable: SQLite creates no journal files
        connection = apsw.Connection(uri, flags=apsw.SQLITE_OPEN_READONLY | apsw.SQLITE_OPEN_URI)
        with database.close_on_failure(connection):
            database.check_version(connection, file)
            connection.execute("BEGIN")
            document = read_document(connection)
            if document is None:
                raise Damaged("the founding document")
            offline_data = OfflineData(connection, document, last_entry(connection))
    with closing(connection):
        yield offline_data


def _check_header(file: Path) -> None:
    with file.open("rb") as opened_file:
        head = opened_file.read(_HEADER.size)
    magic, page_size, page_count, application = _HEADER.unpack(head.ljust(_HEADER.size, b"\0"))
    if magic != b"SQLite format 3\0" or application != APPLICATION_ID:
        message = N_("{file} is not a backup of a board. If it is packed, unpack it first.")
        raise Complaint(message, file=file)
    size, expected_size = file.stat().st_size, page_count * (page_size if page_size > 1 else 1 << 16)
    if size < expected_size:
        message = N_("{file} is not complete: {size} of {whole} bytes are there. Copy it again.")
        raise Complaint(message, file=file, size=size, whole=expected_size)


# New boards


def bootstrap_from(offline_data: OfflineData, directory: Path, name: str, progress: Progress) -> Contents:
    """Bootstrap a new single-server board from existing data.

    The database is renamed into place last, so a server never starts with an incomplete one.

    :param offline_data: the new board's initial data.
    :param directory: the server's data directory, created if necessary. It must be empty.
    :param name: the server's name.
    :raises Complaint: the directory is not empty, or the disk has too little free space.
    """
    created = missing_directories(directory)
    owner = (created[0].parent if created else directory).stat()
    server_directory = ServerDirectory(directory, SYSTEM_FILES)
    server_directory.acquire()
    try:
        refuse_data(directory)
        try:
            with atomic_write(server_directory.database, SYSTEM_FILES) as draft:
                SYSTEM_FILES.open(draft, os.O_CREAT).close()  # SQLite would create it world-readable
                connection, contents = copy_and_verify(offline_data, draft, progress)
                with database.close_on_failure(connection):
                    document = _new_document(offline_data.document, name)
                    _write_identity(connection, document)
                    connection.pragma("application_id", database.APPLICATION_ID)
                    connection.pragma("journal_mode", "wal")
                connection.close()
                change_owner((*created, *directory.iterdir()), owner)
        except BaseException:
            _remove_all(directory)
            raise
    finally:
        server_directory.release()
    return contents


def refuse_data(directory: Path) -> None:
    """Check that a directory holds no files that a new server might overwrite.

    :raises Complaint: the directory is not empty.
    """
    ignored_prefixes = (LOCK_NAME, DATABASE + ".new", "lost+found")
    if any(not path.name.startswith(ignored_prefixes) for path in directory.iterdir()):
        raise Complaint(
            N_("{directory} is not empty. Choose a new directory, or move this one away."),
            directory=directory,
        )


def _new_document(old: FoundingDocument, name: str) -> FoundingDocument:
    member = Seat(os.urandom(ID_BYTES), name, "", 1)
    return FoundingDocument(os.urandom(ID_BYTES), (member,), old.users_max, old.channels_max)


def _write_identity(connection: apsw.Connection, document: FoundingDocument) -> None:
    """Write the new board's identity into the tables."""
    (member,) = document.members
    marks = attrs.evolve(read_marks(connection), roster=b"")
    with transaction(connection):
        database.set_identity(connection, member.member, member.name)
        connection.executemany(
            "UPDATE state SET body = ? WHERE key = ?",
            (
                (encode_founding(document), "founding"),
                (encode_marks(marks), "board"),
            ),
        )
        set_anew(connection, anew=True)  # the first start creates the log


def change_owner(paths: Iterable[Path], owner: os.stat_result) -> None:
    """Change the owner of these paths to the server's user, if this process is_running as root."""
    if os.geteuid() == 0:
        for path in paths:
            os.chown(path, owner.st_uid, owner.st_gid)


def _remove_all(directory: Path) -> None:
    """Remove all files in a directory except its lock file."""
    for path in directory.iterdir():
        if path.name != LOCK_NAME:
            with suppress(OSError):
                path.unlink()


# Boards that have lost their majority


@attrs.frozen
class Disk:
    """Describes the data that survives in a stopped server's directory.

    :param name: the server's name.
    :param document: the board's bootstrap document.
    :param end: the term and index of the last entry in the server's log.
    :param contents: a summary of the board's posts after the whole log is applied.
    :param lacks: a lower bound on the number of unreadable entries at the end of the log.
    :param member: the server's id.
    :param roster: the cluster's membership as this server last knew it.
    """

    directory: Path
    name: str
    document: FoundingDocument
    end: tuple[int, int]
    contents: Contents
    lacks: int
    member: bytes
    roster: Roster


class InUse(Complaint):
    """The directory is locked by a running server or reference."""


def look(directory: Path) -> Disk:
    """Inspect a stopped server's data without changing it.

    :raises InUse: the server is running.
    :raises Complaint: the data can't be read.
    """
    with (
        open_offline_data(directory) as offline_data,
        report_io_errors(directory),
        report_damage(directory, DAMAGED_SERVER_MESSAGE),
    ):
        if offline_data.is_running:
            raise _in_use_error(directory)
        board = load_state_machine(offline_data.connection)
        for entry in offline_data.entries:
            apply(board, entry)
        index, term = offline_data.last
        if offline_data.entries:
            index, term = offline_data.entries[-1].index, offline_data.entries[-1].term
        name = offline_data.connection.execute("SELECT value FROM meta WHERE key = 'name'").get
        return Disk(
            directory,
            str(name),
            offline_data.document,
            (term, index),
            summarise_posts(board),
            offline_data.lacks,
            read_member_of_any_version(offline_data.connection),
            Roster.at(offline_data.document, board.marks().roster),
        )


def best_of(disks: Sequence[Disk]) -> Disk:
    """Return the most up-to-date data, which includes every acknowledged post that any of the servers has.

    As in a Raft election, the latest term of the last entry wins, then the longest log.

    :raises Complaint: the servers belong to different boards.
    """
    first = disks[0]
    for disk in disks:
        if disk.document.cluster != first.document.cluster:
            raise Complaint(
                N_("{one} and {other} belong to two boards. Name the directories of one board only."),
                one=first.directory,
                other=disk.directory,
            )
    return max(disks, key=lambda disk: disk.end)


def rescue(best: Disk, place: Path, name: str, data: Path, progress: Progress) -> list[Path]:
    """Create a new single-server board from surviving data.

    The old directories stay untouched until the new one is complete.

    :param best: the new board's initial data.
    :param place: the new server's directory. An existing one is moved aside.
    :param name: the new server's name.
    :param data: this machine's data directory. The other servers' and the reference's directories in it are
        moved aside too.
    :returns: the new paths of the directories that were moved aside.
    :raises Complaint: the rescue failed.
    """
    old = [*servers_in(data), *(path.parent for path in data.glob(f"{REFERENCE_DIRECTORY}/{REFERENCE_FILE}"))]
    for path in old:
        _require_stopped(path)
    draft = place.with_name(place.name + ".new")
    with report_io_errors(place), report_damage(best.directory, DAMAGED_SERVER_MESSAGE):
        with open_offline_data(best.directory) as offline_data:
            bootstrap_from(offline_data, draft, name, progress)
        if place.exists():
            change_owner((draft, *draft.iterdir()), place.stat())
        aside = [_move_aside(path) for path in old]
        if place.exists():
            aside.append(_move_aside(place))
        draft.rename(place)
        sync_parent(place)
    return aside


def _require_stopped(directory: Path) -> None:
    lock = DirectoryLock(directory)
    try:
        with report_io_errors(directory):
            lock.acquire()
    except Complaint as error:
        if isinstance(error.__cause__, StoreBusy):
            raise _in_use_error(directory) from error
        raise
    lock.release()


def _in_use_error(directory: Path) -> InUse:
    return InUse(N_("{directory} is in use. Stop the whole board first."), directory=directory)


def _move_aside(path: Path) -> Path:
    target = path.with_name(path.name + RETIRED_SUFFIX)
    while target.exists():
        target = target.with_name(target.name + RETIRED_SUFFIX)
    path.rename(target)
    return target
