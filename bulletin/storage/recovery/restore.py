"""Restores a backup as a new single-server board.

The new board gets a new cluster id, so the old board's servers cannot join it, and clients notice the change.
"""

import os
import shutil
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from pathlib import Path
from typing import Final

import apsw
import attrs

from bulletin.core.errors import N_
from bulletin.core.log.membership import ID_BYTES, RECOVERED_EPOCH, BootstrapDocument, Member
from bulletin.core.store.blobs import Blobs
from bulletin.core.store.records import encode_applied_state, encode_bootstrap
from bulletin.i18n import UserError
from bulletin.storage.blobs.blob_directory import BlobDirectory, prevent_removal
from bulletin.storage.blobs.s3_address import ADDRESS_FILE, record_address
from bulletin.storage.blobs.s3_blobs import S3Blobs
from bulletin.storage.blobs.s3_bucket import Bucket
from bulletin.storage.disk.directory_lock import (
    LOCK_FILE,
    missing_directories,
)
from bulletin.storage.disk.filesystem import SYSTEM_FILES, atomic_write
from bulletin.storage.disk.server_directory import (
    BLOBS_DIRECTORY,
    DATABASE_FILE,
    LOST_AND_FOUND,
    ServerDirectory,
)
from bulletin.storage.offline.backup_file import (
    INCREMENTAL_APPLICATION_ID,
    may_be_incomplete,
    open_backup,
    reading_backup,
    set_failed,
    set_incomplete,
)
from bulletin.storage.offline.offline_copy import ProgressCallback, copy_and_verify
from bulletin.storage.offline.offline_errors import (
    DAMAGED_BACKUP_MESSAGE,
    FREE_BYTES_MIN,
    report_damage,
    report_io_errors,
)
from bulletin.storage.offline.offline_moves import is_mount_point, live_entries
from bulletin.storage.offline.offline_reader import OfflineData, open_offline_data
from bulletin.storage.offline.provenance import record_recovery, successor_id
from bulletin.storage.offline.repairs import NO_REPAIRS, Repairs
from bulletin.storage.prefixes import store_prefixes
from bulletin.storage.recovery.backup_blobs import (
    BackupTruncated,
    Batch,
    copy_blobs,
    describe_files,
    named_blobs,
    read_appended_blobs,
)
from bulletin.storage.sql import database
from bulletin.storage.sql.inline_pieces import FIRST_VERSION_WITH_BLOBS
from bulletin.storage.sql.log_replay import PostSummary
from bulletin.storage.sql.tables import (
    read_applied_state,
    set_needs_new_raft_log,
    transaction,
)
from bulletin.system.paths import exists

_DRAFT: Final = DATABASE_FILE + ".new"

CopyBlobs = Callable[[apsw.Connection, Blobs], tuple[str, ...]]
"""Fills a new server's blobs, given its tables, and returns the files that stay incomplete."""

_ReadBlobs = Callable[[apsw.Connection, Callable[[Batch], object]], tuple[str, ...]]
"""Like `CopyBlobs`, but passes the blobs to a function."""


def restore(
    file: Path,
    directory: Path,
    name: str,
    progress: ProgressCallback,
    bucket: Bucket | None = None,
    repairs: Repairs = NO_REPAIRS,
) -> PostSummary:
    """Create a new single-server board from a backup, which may be an incremental one.

    :param directory: the new server's data directory, which must be empty or missing.
    :param name: the new server's name.
    :param bucket: where the new board keeps its blobs, if not in that directory.
    :raises UserError: the restore failed. The directory is unchanged.
    """
    with (
        report_io_errors(directory),
        report_damage(file, DAMAGED_BACKUP_MESSAGE),
        open_backup(file) as offline_data,
        _blobs_of(file, offline_data.connection, progress) as (read, size),
    ):
        return bootstrap_from(
            offline_data,
            directory,
            name,
            progress,
            lambda tables, blobs: read(tables, blobs.put),
            size,
            bucket,
            repairs,
        )


def find_missing_files(file: Path, progress: ProgressCallback) -> tuple[str, ...]:
    """Read and verify a backup's blobs, and return the attachments that a restore would lack."""
    with reading_backup(file) as backup:
        if backup.connection.pragma("user_version") < FIRST_VERSION_WITH_BLOBS:
            return ()  # they are in the tables, which the restore verifies
        with _blobs_of(file, backup.connection, progress) as (read, _):
            return read(backup.connection, lambda _batch: None)


def _blobs_of(
    file: Path, backup: apsw.Connection, progress: ProgressCallback
) -> AbstractContextManager[tuple[_ReadBlobs, int]]:
    is_incremental = backup.pragma("application_id") == INCREMENTAL_APPLICATION_ID
    return (_blobs_next_to if is_incremental else _blobs_appended_to)(file, backup, progress)


@contextmanager
def _blobs_next_to(
    file: Path, backup: apsw.Connection, progress: ProgressCallback
) -> Iterator[tuple[_ReadBlobs, int]]:
    """Yield the function that copies the blobs of an incremental backup, and their size."""
    source = BlobDirectory(file.resolve().with_name(BLOBS_DIRECTORY))
    with prevent_removal(source.path.parent):
        present = (hash_ for hashes in named_blobs(backup) for hash_ in source.present(hashes))
        size = sum(source.path_of(hash_).stat().st_size for hash_ in present)
        yield lambda tables, write: copy_blobs(tables, [source], write, progress), size


@contextmanager
def _blobs_appended_to(
    file: Path, backup: apsw.Connection, progress: ProgressCallback
) -> Iterator[tuple[_ReadBlobs, int]]:
    """Yield the function that copies the blobs of a single-file backup, and their size."""
    start = backup.pragma("page_count") * backup.pragma("page_size")

    def copy(tables: apsw.Connection, write: Callable[[Batch], object]) -> tuple[str, ...]:
        absent = {hash_ for hashes in named_blobs(tables) for hash_ in hashes}
        # An older backup has its files in the tables, and the server's first start moves them out.
        if backup.pragma("user_version") >= FIRST_VERSION_WITH_BLOBS:
            for batch in read_appended_blobs(file, start, absent, progress):
                # The merge with the later board may have deleted attachments.
                write({hash_: data for hash_, data in batch.items() if hash_ in absent})
                absent.difference_update(batch)
        return describe_files(tables, sorted(absent))

    try:
        yield copy, file.stat().st_size - start
    except BackupTruncated:
        message = N_("{file} is incomplete: it ends among the attachments. Copy it again.")
        raise UserError(message, file=file) from None


def bootstrap_from(
    offline_data: OfflineData,
    directory: Path,
    name: str,
    progress: ProgressCallback,
    fill: CopyBlobs,
    blob_bytes: int,
    bucket: Bucket | None,
    repairs: Repairs,
) -> PostSummary:
    """Bootstrap a new single-server board from existing data.

    The database is renamed into place last, so a server never starts with an incomplete one.

    :param offline_data: the new board's initial data.
    :param directory: the server's data directory, created if necessary. It must be empty.
    :param name: the server's name.
    :param blob_bytes: the space that the blobs will take.
    :param bucket: where they go, if not into the directory.
    :raises UserError: the directory is not empty, or the disk has too little free space.
    """
    document = _new_document(offline_data.document, name)
    blobs: Blobs = BlobDirectory(directory / BLOBS_DIRECTORY, reserve=FREE_BYTES_MIN)
    if bucket is not None:
        blobs, blob_bytes = S3Blobs(bucket, document.cluster), 0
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
                connection, contents = copy_and_verify(
                    offline_data, draft, progress, blob_bytes, repairs=repairs
                )
                with database.close_on_failure(connection):
                    missing = fill(connection, blobs)
                    if bucket is not None:
                        record_address(directory, bucket.address)
                    store_prefixes(connection, offline_data.prefixes_in_use())
                    record_recovery(connection, offline_data.document.cluster, time.time_ns())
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
    return attrs.evolve(
        contents, missing_files=missing, may_be_incomplete=may_be_incomplete(offline_data.connection)
    )


def remove_blobs_from(bucket: Bucket, directory: Path) -> None:
    """Remove from a bucket the blobs of a restored server that is never going to start."""
    with open_offline_data(directory) as restored, report_io_errors(directory):
        blobs = S3Blobs(bucket, restored.document.cluster)
        for hashes in named_blobs(restored.connection):
            blobs.remove(hashes)


def is_restore_unfinished(directory: Path) -> bool:
    """Return whether a restore into this server's directory was killed."""
    return exists(directory / _DRAFT) and not exists(directory / DATABASE_FILE)


def require_empty_directory(directory: Path, apart_from: str = "") -> None:
    """Check that a directory holds no files that a new server might overwrite.

    :raises UserError: the directory is not empty.
    """
    entries = (path for path in live_entries(directory) if path.name != apart_from)
    # An emptied mount point, such as another server's disk, can't be moved away.
    names = {
        path.name for path in entries if not (path.is_dir() and is_mount_point(path)) or live_entries(path)
    }
    if _DRAFT in names:  # a killed restore has left these too
        names -= {BLOBS_DIRECTORY, ADDRESS_FILE, f"{ADDRESS_FILE}.new"}
    if any(not name.startswith(_DRAFT) for name in names):
        raise UserError(
            N_("{directory} is not empty. Choose a new directory, or move this one away."),
            directory=directory,
        )


def _new_document(old: BootstrapDocument, name: str) -> BootstrapDocument:
    member = Member(os.urandom(ID_BYTES), name, "", 1)
    return BootstrapDocument(
        successor_id(old.cluster),
        (member,),
        old.users_max,
        old.channels_max,
        RECOVERED_EPOCH,
        level=old.level,
    )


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
        set_needs_new_raft_log(connection, needed=True)  # the first start creates the log
        set_incomplete(connection, is_incomplete=False)
        set_failed(connection, has_failed=False)


def change_owner(paths: Iterable[Path], owner: os.stat_result) -> None:
    """Give these paths to the user and group of ``owner``, if this process runs as root."""
    if os.geteuid() == 0:
        for path in paths:
            os.chown(path, owner.st_uid, owner.st_gid)


def _remove_all(directory: Path) -> None:
    """Remove the blobs and all files in a directory, except its lock file."""
    shutil.rmtree(directory / BLOBS_DIRECTORY, ignore_errors=True)
    for path in directory.iterdir():
        if not path.name.startswith((LOCK_FILE, LOST_AND_FOUND)):
            with suppress(OSError):
                path.unlink()
