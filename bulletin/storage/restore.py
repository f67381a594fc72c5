"""Restores a backup as a new single-server board.

The new board gets a new cluster id, so the old board's servers cannot join it, and clients notice the change.
"""

import os
import shutil
import struct
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from typing import Final
from urllib.parse import quote

import apsw
import attrs

from bulletin.core.errors import N_
from bulletin.core.log.membership import ID_BYTES, BootstrapDocument, Member
from bulletin.core.store.blobs import Blobs
from bulletin.core.store.records import RowDamaged, encode_applied_state, encode_bootstrap
from bulletin.i18n import UserError
from bulletin.storage import database
from bulletin.storage.backup_blobs import BackupTruncated, count_files, named_blobs, read_appended_blobs
from bulletin.storage.blob_directory import BlobDirectory
from bulletin.storage.directory_lock import (
    LOCK_FILE,
    missing_directories,
)
from bulletin.storage.filesystem import SYSTEM_FILES, atomic_write
from bulletin.storage.inline_pieces import FIRST_VERSION_WITH_BLOBS
from bulletin.storage.log_replay import PostSummary
from bulletin.storage.migrations import last_entry
from bulletin.storage.offline_copy import ProgressCallback, copy_and_verify
from bulletin.storage.offline_errors import DAMAGED_BACKUP_MESSAGE, report_damage, report_io_errors
from bulletin.storage.offline_reader import OfflineData
from bulletin.storage.server_directory import BLOBS_DIRECTORY, DATABASE_FILE, ServerDirectory
from bulletin.storage.tables import (
    read_applied_state,
    read_bootstrap_document,
    set_needs_new_journal,
    transaction,
)

_DRAFT: Final = DATABASE_FILE + ".new"

_HEADER: Final = struct.Struct(">16sH10xI36xI")
"""The fields are SQLite's magic string, page size (1 means 65,536 bytes), page count and application id."""

CopyBlobs = Callable[[apsw.Connection, Blobs], int]
"""Fills a new server's blobs, given its tables, and returns the number of files that stay incomplete."""


def restore(file: Path, directory: Path, name: str, progress: ProgressCallback) -> PostSummary:
    """Create a new single-server board from a backup.

    :param directory: the new server's data directory, which must be empty or missing.
    :param name: the new server's name.
    :raises UserError: the restore failed. The directory is unchanged.
    """
    with (
        report_io_errors(directory),
        report_damage(file, DAMAGED_BACKUP_MESSAGE),
        _open_backup(file) as offline_data,
    ):
        source = offline_data.connection
        start = source.pragma("page_count") * source.pragma("page_size")

        def copy_blobs(tables: apsw.Connection, blobs: Blobs) -> int:
            # An older backup has its files in the tables, and the server's first start moves them out.
            if source.pragma("user_version") >= FIRST_VERSION_WITH_BLOBS:
                for batch in read_appended_blobs(file, start, progress):
                    blobs.put(batch)
            absent = [
                hash_ for hashes in named_blobs(tables) for hash_ in set(hashes) - blobs.present(hashes)
            ]
            return count_files(tables, absent)

        try:
            return bootstrap_from(
                offline_data, directory, name, progress, copy_blobs, file.stat().st_size - start
            )
        except BackupTruncated:
            message = N_("{file} is incomplete: it ends among the attachments. Copy it again.")
            raise UserError(message, file=file) from None


@contextmanager
def _open_backup(file: Path) -> Iterator[OfflineData]:
    """Open a backup for reading.

    :raises UserError: the file is not a backup, or is truncated.
    """
    if file.is_dir():
        raise UserError(N_("{file} is a directory. Specify the backup file."), file=file)
    with report_io_errors(file), report_damage(file, DAMAGED_BACKUP_MESSAGE):
        _check_header(file)
        uri = f"file:{quote(str(file))}?immutable=1"  # immutable: SQLite creates no journal files
        connection = apsw.Connection(uri, flags=apsw.SQLITE_OPEN_READONLY | apsw.SQLITE_OPEN_URI)
        with database.close_on_failure(connection):
            database.check_version(connection, file)
            connection.execute("BEGIN")
            document = read_bootstrap_document(connection)
            if document is None:
                raise RowDamaged("invalid bootstrap document")
            offline_data = OfflineData(connection, document, last_entry(connection))
    with closing(connection):
        yield offline_data


def _check_header(file: Path) -> None:
    with file.open("rb") as opened_file:
        head = opened_file.read(_HEADER.size)
    magic, page_size, page_count, application = _HEADER.unpack(head.ljust(_HEADER.size, b"\0"))
    if magic != b"SQLite format 3\0" or application != database.BACKUP_APPLICATION_ID:
        message = N_("{file} is not a backup of a board. If it is compressed, decompress it first.")
        raise UserError(message, file=file)
    size, expected_size = file.stat().st_size, page_count * (page_size if page_size > 1 else 1 << 16)
    if size < expected_size:
        message = N_("{file} is incomplete: it has {size} of {whole} bytes. Copy it again.")
        raise UserError(message, file=file, size=size, whole=expected_size)


def bootstrap_from(
    offline_data: OfflineData,
    directory: Path,
    name: str,
    progress: ProgressCallback,
    copy_blobs: CopyBlobs,
    blob_bytes: int,
) -> PostSummary:
    """Bootstrap a new single-server board from existing data.

    The database is renamed into place last, so a server never starts with an incomplete one.

    :param offline_data: the new board's initial data.
    :param directory: the server's data directory, created if necessary. It must be empty.
    :param name: the server's name.
    :param blob_bytes: the space that the blobs will take.
    :raises UserError: the directory is not empty, or the disk has too little free space.
    """
    created = missing_directories(directory)
    owner = (created[0].parent if created else directory).stat()
    server_directory = ServerDirectory(directory, SYSTEM_FILES)
    server_directory.acquire()
    try:
        require_empty_directory(directory)
        try:
            _remove_all(directory)  # what a killed restore has left
            with atomic_write(server_directory.database, SYSTEM_FILES) as draft:
                SYSTEM_FILES.open(draft, os.O_CREAT).close()  # SQLite would create it world-readable
                connection, contents = copy_and_verify(offline_data, draft, progress, blob_bytes)
                with database.close_on_failure(connection):
                    missing = copy_blobs(connection, BlobDirectory(directory / BLOBS_DIRECTORY))
                    document = _new_document(offline_data.document, name)
                    _write_identity(connection, document)
                    connection.pragma("application_id", database.APPLICATION_ID)
                    connection.pragma("journal_mode", "wal")
                connection.close()
                change_owner((*created, *directory.rglob("*")), owner)
        except BaseException:
            _remove_all(directory)
            raise
    finally:
        server_directory.release()
    return attrs.evolve(contents, files_missing=missing)


def require_empty_directory(directory: Path) -> None:
    """Check that a directory holds no files that a new server might overwrite.

    :raises UserError: the directory is not empty.
    """
    names = {path.name for path in directory.iterdir()}
    if _DRAFT in names:  # a killed restore has left both
        names.discard(BLOBS_DIRECTORY)
    if any(not name.startswith((LOCK_FILE, _DRAFT, "lost+found")) for name in names):
        raise UserError(
            N_("{directory} is not empty. Choose a new directory, or move this one away."),
            directory=directory,
        )


def _new_document(old: BootstrapDocument, name: str) -> BootstrapDocument:
    member = Member(os.urandom(ID_BYTES), name, "", 1)
    return BootstrapDocument(os.urandom(ID_BYTES), (member,), old.users_max, old.channels_max)


def _write_identity(connection: apsw.Connection, document: BootstrapDocument) -> None:
    """Write the new board's identity into the tables."""
    (member,) = document.members
    applied_state = attrs.evolve(read_applied_state(connection), membership=b"")
    with transaction(connection):
        database.set_identity(connection, member.id, member.name)
        connection.executemany(
            "UPDATE state SET body = ? WHERE key = ?",
            (
                (encode_bootstrap(document), "founding"),
                (encode_applied_state(applied_state), "board"),
            ),
        )
        set_needs_new_journal(connection, needed=True)  # the first start creates the log


def change_owner(paths: Iterable[Path], owner: os.stat_result) -> None:
    """Give these paths to the user and group of ``owner``, if this process runs as root."""
    if os.geteuid() == 0:
        for path in paths:
            os.chown(path, owner.st_uid, owner.st_gid)


def _remove_all(directory: Path) -> None:
    """Remove the blobs and all files in a directory, except its lock file."""
    shutil.rmtree(directory / BLOBS_DIRECTORY, ignore_errors=True)
    for path in directory.iterdir():
        if not path.name.startswith((LOCK_FILE, "lost+found")):
            with suppress(OSError):
                path.unlink()
