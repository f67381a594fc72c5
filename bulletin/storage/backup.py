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
    sync_name,
)
from bulletin.storage.filesystem import SYSTEM_FILES, coming
from bulletin.storage.migrations import last_entry, member_of, upgrade
from bulletin.storage.offline_reader import (
    ASIDE,
    DAMAGED_SERVER,
    SPARE_BYTES,
    Contents,
    Remains,
    apply,
    board_of,
    contents_of,
    no_room,
    remains_of,
    replay,
    servers_in,
    usable,
    whole,
)
from bulletin.storage.reference_state import FILE_NAME as RANKS
from bulletin.storage.server_directory import DATABASE, JOURNALS, ServerDirectory
from bulletin.storage.snapshots import copy_tables
from bulletin.storage.tables import (
    check,
    read_document,
    read_marks,
    set_anew,
    transaction,
)

APPLICATION_ID: Final = 0x42756C4B
"""``BulK``, in the file's header.  Since a server's database has another id, no server opens a backup."""

DRAFT: Final = ".part"
"""Suffix of a backup's file name until the backup is complete."""

REFERENCE: Final = "reference"
"""The reference's directory, beside those of the servers."""

COPYING: Final = N_("Copying")
CHECKING: Final = N_("Checking")

DAMAGED_BACKUP: Final = N_("The backup {place} is damaged ({why}). Copy it here again, or use another one.")

_HEADER: Final = struct.Struct(">16sH10xI36xI")
"""SQLite's magic string, page size in bytes (1 means 65,536), number of pages, application id."""

Progress = Callable[[str, int, int], object]
"""Called with the current step's name, the amount done, and the total."""


# Backups


def back_up(directory: Path, file: Path, progress: Progress) -> Contents:
    """Make a backup.

    :param directory: of a server, which may be running.
    :param file: must not exist yet.
    :raises Complaint: the backup failed; no file is left.
    """
    with usable(file), whole(directory, DAMAGED_SERVER), _coming(file) as draft:
        with remains_of(directory) as remains:
            if remains.lacks:
                raise Damaged("the end of the log")
            connection, contents = _copy(remains, draft, progress)
        with database.closed_on_failure(connection):
            connection.pragma("application_id", APPLICATION_ID)
        connection.close()
    return contents


def restore(file: Path, directory: Path, name: str, progress: Progress) -> Contents:
    """Make a new board of one server from a backup.

    :param directory: of the new server; it must have no data.
    :param name: of the new server.
    :raises Complaint: the board could not be made; the directory is as it was.
    """
    with usable(directory), whole(file, DAMAGED_BACKUP), _opened(file) as remains:
        return _found_again(remains, directory, name, progress)


def _copy(remains: Remains, draft: Path, progress: Progress) -> tuple[apsw.Connection, Contents]:
    """Copy the tables into one file, add what only the log has, and check everything.

    :param draft: an empty file.
    :returns: a connection to the copy.
    :raises Complaint: there is no room for it.
    """
    source = remains.connection
    size = source.pragma("page_count") * source.pragma("page_size")
    lacking = size + SPARE_BYTES - SYSTEM_FILES.free(draft.parent)
    if lacking > 0:
        raise no_room(draft, lacking)
    copy_tables(source, draft, SYSTEM_FILES, partial(progress, COPYING))
    connection = apsw.Connection(str(draft))
    with database.closed_on_failure(connection):
        connection.pragma("synchronous", "off")  # the whole file is synced in the end
        connection.pragma("secure_delete", True)
        upgrade(connection)
        contents = contents_of(replay(connection, remains.entries))
        progress(CHECKING, 0, contents.posts)
        check(connection, OPERATIONS_REMEMBERED, lambda posts: progress(CHECKING, posts, contents.posts))
    return connection, contents


@contextmanager
def _coming(file: Path) -> Iterator[Path]:
    """Yield a draft file to write to.  It gets its final name once it is complete and synced."""
    draft = file.with_name(file.name + DRAFT)
    _refuse_another(file)
    try:
        descriptor = lock_file(draft)
    except StoreBusy as error:
        raise Complaint(N_("Another backup is writing {file}. Choose another name."), file=file) from error
    try:
        _remove_journals(draft)  # of a backup that was killed
        os.ftruncate(descriptor, 0)
        yield draft
        sync(draft)
        _refuse_another(file)
        draft.rename(file)
        sync_name(file)
    except BaseException:
        with suppress(OSError):
            draft.unlink(missing_ok=True)
            _remove_journals(draft)
        raise
    finally:
        os.close(descriptor)


def _refuse_another(file: Path) -> None:
    if file.is_dir():
        raise Complaint(N_("{file} is a directory. Add the name of a file."), file=file)
    if file.exists():
        raise Complaint(N_("{file} exists already. Choose another name, or delete it first."), file=file)


def _remove_journals(draft: Path) -> None:
    for suffix in (*JOURNALS, "-journal"):
        draft.with_name(draft.name + suffix).unlink(missing_ok=True)


@contextmanager
def _opened(file: Path) -> Iterator[Remains]:
    """Read a backup.

    :raises Complaint: the file is no backup, or not complete.
    """
    if file.is_dir():
        raise Complaint(N_("{file} is a directory. Name the file of the backup."), file=file)
    with usable(file), whole(file, DAMAGED_BACKUP):
        _check_header(file)
        uri = f"file:{quote(str(file))}?immutable=1"  # nothing is written beside it
        connection = apsw.Connection(uri, flags=apsw.SQLITE_OPEN_READONLY | apsw.SQLITE_OPEN_URI)
        with database.closed_on_failure(connection):
            database.check_version(connection, file)
            connection.execute("BEGIN")
            document = read_document(connection)
            if document is None:
                raise Damaged("the founding document")
            remains = Remains(connection, document, last_entry(connection))
    with closing(connection):
        yield remains


def _check_header(file: Path) -> None:
    with file.open("rb") as opened_file:
        head = opened_file.read(_HEADER.size)
    mark, page, pages, application = _HEADER.unpack(head.ljust(_HEADER.size, b"\0"))
    if mark != b"SQLite format 3\0" or application != APPLICATION_ID:
        sentence = N_("{file} is not a backup of a board. If it is packed, unpack it first.")
        raise Complaint(sentence, file=file)
    size, whole = file.stat().st_size, pages * (page if page > 1 else 1 << 16)
    if size < whole:
        sentence = N_("{file} is not complete: {size} of {whole} bytes are there. Copy it again.")
        raise Complaint(sentence, file=file, size=size, whole=whole)


# New boards


def _found_again(remains: Remains, directory: Path, name: str, progress: Progress) -> Contents:
    """Found a new board, with this directory for its only server.

    The database gets its name last, so that no server starts with an incomplete one.

    :param remains: the data that the board begins with.
    :param directory: made if it does not exist; it must have no data.
    :param name: the server's.
    :raises Complaint: the directory has data, or there is no room.
    """
    made = missing_directories(directory)
    owner = (made[0].parent if made else directory).stat()
    place = ServerDirectory(directory, SYSTEM_FILES)
    place.acquire()
    try:
        refuse_data(directory)
        try:
            with coming(place.database, SYSTEM_FILES) as draft:
                SYSTEM_FILES.open(draft, os.O_CREAT).close()  # SQLite would make it readable for others
                connection, contents = _copy(remains, draft, progress)
                with database.closed_on_failure(connection):
                    document = _document(remains.document, name)
                    _put(connection, document)
                    connection.pragma("application_id", database.APPLICATION_ID)
                    connection.pragma("journal_mode", "wal")
                connection.close()
                _give((*made, *directory.iterdir()), owner)
        except BaseException:
            _remove_all(directory)
            raise
    finally:
        place.release()
    return contents


def refuse_data(directory: Path) -> None:
    """Check that a directory has no files that a new server might replace.

    :raises Complaint: the directory is not empty.
    """
    ours = (LOCK_NAME, DATABASE + ".new", "lost+found")
    if any(not path.name.startswith(ours) for path in directory.iterdir()):
        raise Complaint(
            N_("{directory} is not empty. Choose a new directory, or move this one away."),
            directory=directory,
        )


def _document(old: FoundingDocument, name: str) -> FoundingDocument:
    member = Seat(os.urandom(ID_BYTES), name, "", 1)
    return FoundingDocument(os.urandom(ID_BYTES), (member,), old.users_max, old.channels_max)


def _put(connection: apsw.Connection, document: FoundingDocument) -> None:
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
        set_anew(connection, anew=True)  # the first start begins the log


def _give(paths: Iterable[Path], owner: os.stat_result) -> None:
    """If root made these files, give them to the server's user."""
    if os.geteuid() == 0:
        for path in paths:
            os.chown(path, owner.st_uid, owner.st_gid)


def _remove_all(directory: Path) -> None:
    """Remove everything but the lock file."""
    for path in directory.iterdir():
        if path.name != LOCK_NAME:
            with suppress(OSError):
                path.unlink()


# Boards that have lost their majority


@attrs.frozen
class Disk:
    """The data that is left of a server.

    :param name: the server's.
    :param document: the board's founding document.
    :param end: term and index of the last entry in the server's log.
    :param contents: of the board, with all entries of the log applied.
    :param lacks: minimum number of damaged entries at the end of the log, which can't be read.
    :param member: the server's id.
    :param roster: the servers of its board, as it knows them.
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
    """A server or the reference is running."""


def look(directory: Path) -> Disk:
    """Read a server's data without changing it.

    :raises InUse: the server is running.
    :raises Complaint: the data can't be read.
    """
    with remains_of(directory) as remains, usable(directory), whole(directory, DAMAGED_SERVER):
        if remains.runs:
            raise _running(directory)
        board = board_of(remains.connection)
        for entry in remains.entries:
            apply(board, entry)
        index, term = remains.last
        if remains.entries:
            index, term = remains.entries[-1].index, remains.entries[-1].term
        name = remains.connection.execute("SELECT value FROM meta WHERE key = 'name'").get
        return Disk(
            directory,
            str(name),
            remains.document,
            (term, index),
            contents_of(board),
            remains.lacks,
            member_of(remains.connection),
            Roster.at(remains.document, board.marks().roster),
        )


def best_of(disks: Sequence[Disk]) -> Disk:
    """The disk with all acknowledged posts that are on any of the disks.

    As in an election, the highest term of the last entry decides, then the longest log.

    :raises Complaint: the disks belong to different boards.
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
    """Make a new board of one server.  Nothing is changed before the new server is complete.

    :param best: the data that the new board begins with.
    :param place: the new server's directory; an old one is moved away.
    :param name: the new server's.
    :param data: this machine's data directory.  Other servers in it, and the reference, are moved away, too.
    :returns: where the old directories are now.
    :raises Complaint: it could not be done.
    """
    old = [*servers_in(data), *(path.parent for path in data.glob(f"{REFERENCE}/{RANKS}"))]
    for path in old:
        _refuse_running(path)
    draft = place.with_name(place.name + ".new")
    with usable(place), whole(best.directory, DAMAGED_SERVER):
        with remains_of(best.directory) as remains:
            _found_again(remains, draft, name, progress)
        if place.exists():
            _give((draft, *draft.iterdir()), place.stat())
        aside = [_put_aside(path) for path in old]
        if place.exists():
            aside.append(_put_aside(place))
        draft.rename(place)
        sync_name(place)
    return aside


def _refuse_running(directory: Path) -> None:
    lock = DirectoryLock(directory)
    try:
        with usable(directory):
            lock.acquire()
    except Complaint as error:
        if isinstance(error.__cause__, StoreBusy):
            raise _running(directory) from error
        raise
    lock.release()


def _running(directory: Path) -> InUse:
    return InUse(N_("{directory} is in use. Stop the whole board first."), directory=directory)


def _put_aside(path: Path) -> Path:
    target = path.with_name(path.name + ASIDE)
    while target.exists():
        target = target.with_name(target.name + ASIDE)
    path.rename(target)
    return target
