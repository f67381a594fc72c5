"""Writes incremental backups into a directory, in which they share the contents of files.

::

    bulletin-backups                  marks the directory, and is locked by a running backup
    0007-2026-12-26T031500Z.backup    the complete tables of the seventh backup
    files/ab/ab01…                    the blobs of all backups

A backup's file gets its name only after its blobs are synced, and a blob is removed only after the last file that
names it is durably gone. So every file is restorable at every moment.
"""

import os
import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

import apsw
import attrs

from bulletin.core.errors import N_
from bulletin.core.log.lineage import Relation, compare
from bulletin.core.store.blobs import FIRST_HASH, LAST_HASH, BlobsUnavailable, NoRoomForBlobs
from bulletin.core.store.errors import StoreBusy
from bulletin.i18n import UserError
from bulletin.storage.blobs.blob_directory import BlobDirectory
from bulletin.storage.disk.directory_lock import lock_file, make_directory, sync
from bulletin.storage.disk.server_directory import BLOBS_DIRECTORY, LOST_AND_FOUND
from bulletin.storage.offline.backup_file import (
    INCREMENTAL_APPLICATION_ID,
    has_database_header,
    may_be_incomplete,
    open_backup,
    read_backup_history,
    reading_backup,
    set_incomplete,
)
from bulletin.storage.offline.offline_copy import ProgressCallback
from bulletin.storage.offline.offline_errors import (
    report_io_errors,
    require_free_space,
)
from bulletin.storage.recovery.backup import (
    PARTIAL_SUFFIX,
    Freshness,
    ServerCopy,
    atomic_backup_file,
    copy_server,
)
from bulletin.storage.recovery.backup_blobs import named_blobs
from bulletin.storage.recovery.backup_room import space_to_leave
from bulletin.storage.sql import database
from bulletin.storage.sql.log_replay import PostSummary

MARKER_FILE: Final = "bulletin-backups"

BACKUP_SUFFIX: Final = ".backup"
_NAME: Final = re.compile(r"(?P<number>\d+)-\d{4}-\d\d-\d\dT\d{6}Z\.backup", re.ASCII)
"""The number orders the backups even if the clock was set back."""


@attrs.frozen
class IncrementalBackup:
    """The outcome of a backup.

    :param dropped: the older backups that were deleted.
    :param cleanup_error: why old backups or their blobs could not be deleted, if so.
    :param behind: an earlier backup of the same board that has changes which this one lacks, if any.
    """

    file: Path
    contents: PostSummary
    dropped: Sequence[Path] = ()
    cleanup_error: UserError | None = None
    behind: Path | None = None


def list_backups(target: Path) -> list[Path]:
    """Return the backups in a directory, oldest first, except those that the user has renamed."""
    matches = ((_NAME.fullmatch(path.name), path) for path in target.iterdir())
    return [path for _, path in sorted((int(match["number"]), path) for match, path in matches if match)]


def back_up_to(
    directory: Path,
    target: Path,
    progress: ProgressCallback,
    others: Sequence[Path] = (),
    keep: int | None = None,
    freshness: Freshness = Freshness.STOPPED,
    keep_daily: int = 0,
) -> IncrementalBackup:
    """Add a backup to a directory. Blobs that it already has are verified, and copied again only if damaged.

    The other parameters are those of :func:`bulletin.storage.recovery.backup.back_up`.

    :param target: the directory of the backups, created if necessary.
    :param keep: how many complete backups of this board to keep. With None, or if this one may be incomplete, all stay.
    :param keep_daily: also keep the last complete backup of each of this many days that have one.
    :raises UserError: the backup failed. The earlier ones are intact.
    """
    with report_io_errors(target), _claimed(target):
        reserve = space_to_leave(target, (directory, *others))
        blobs = BlobDirectory(target / BLOBS_DIRECTORY, reserve=reserve)
        blobs.remove_drafts()
        for draft in target.glob(f"*{BACKUP_SUFFIX}{PARTIAL_SUFFIX}*"):
            draft.unlink()
        file, cleanup_error = _next_file(target), None
        with (
            atomic_backup_file(file) as draft,
            copy_server(directory, others, draft, progress, 0, reserve, freshness) as copy,
        ):
            copy.tables.pragma("application_id", INCREMENTAL_APPLICATION_ID)
            behind = _find_ahead(target, copy.tables)
            is_incomplete = copy.contents.may_be_incomplete or behind is not None
            set_incomplete(copy.tables, is_incomplete=is_incomplete)
            keep = None if is_incomplete else keep
            if keep is not None:  # On a full disk, deleting old backups by hand must make room.
                cleanup_error = _remove_unused(target, blobs, named_blobs(copy.tables))
            require_free_space(draft, _size_of_new_blobs(copy.tables, directory, blobs), reserve)
            contents = _add_blobs(copy, blobs, progress)
        contents = attrs.evolve(contents, may_be_incomplete=is_incomplete)
        if keep is None or contents.missing_files or cleanup_error is not None:
            return IncrementalBackup(file, contents, (), cleanup_error, behind)
        dropped = _expired(target, _board_of(file), keep, keep_daily)
        for old in dropped:
            old.unlink()
        return IncrementalBackup(file, contents, dropped, _remove_unused(target, blobs) if dropped else None)


def _size_of_new_blobs(tables: apsw.Connection, server: Path, blobs: BlobDirectory) -> int:
    """Return the size of the blobs that the backups lack, as far as the server's directory has them."""
    source = BlobDirectory(server / BLOBS_DIRECTORY)
    new = (each for batch in named_blobs(tables) for each in source.present(batch) - blobs.present(batch))
    return sum(source.path_of(hash_).stat().st_size for hash_ in new)


def _add_blobs(copy: ServerCopy, blobs: BlobDirectory, progress: ProgressCallback) -> PostSummary:
    """Copy the new blobs. If they don't all fit, give back the space that some have taken."""
    before = blobs.between(FIRST_HASH, LAST_HASH)
    try:
        return copy.copy_blobs(blobs.put, progress, blobs.keep)
    except NoRoomForBlobs:
        for hash_ in blobs.between(FIRST_HASH, LAST_HASH) - before:
            blobs.path_of(hash_).unlink()
        raise


@contextmanager
def _claimed(target: Path) -> Iterator[None]:
    """Create and lock a directory for backups. One with other contents is refused, since cleanup deletes files."""
    if target.is_file():
        raise UserError(N_("{file} is a file. Specify a directory."), file=target)
    make_directory(target, 0o700)
    names = {path.name for path in target.iterdir()} - {LOST_AND_FOUND}
    if MARKER_FILE not in names and any(not name.startswith(".") for name in names):
        message = N_("{directory} has other files. Choose a new or empty directory for the backups.")
        raise UserError(message, directory=target)
    try:
        descriptor = lock_file(target / MARKER_FILE)
    except StoreBusy as error:
        message = N_("Another backup is writing to {directory}. Wait until it has finished.")
        raise UserError(message, directory=target) from error
    try:
        sync(target)
        yield
    finally:
        os.close(descriptor)


def _next_file(target: Path) -> Path:
    number = max((int(path.name.partition("-")[0]) for path in list_backups(target)), default=0) + 1
    return target / f"{number:04}-{datetime.now(UTC):%Y-%m-%dT%H%M%SZ}{BACKUP_SUFFIX}"


def _board_of(file: Path) -> bytes:
    with open_backup(file) as backup:
        return backup.document.cluster


def _day_of(file: Path) -> str:
    """Return the date in a backup's name, which is in UTC."""
    return file.name.partition("-")[2].partition("T")[0]


def _is_complete(file: Path) -> bool:
    with open_backup(file) as backup:
        return not may_be_incomplete(backup.connection)


def _expired(target: Path, board: bytes, keep: int, keep_daily: int) -> list[Path]:
    """Return a board's backups from before its newest ``keep`` complete ones, except the daily ones.

    Incomplete backups displace none.
    """
    backups = [file for file in list_backups(target) if _board_of(file) == board]
    complete = list(filter(_is_complete, backups))
    if len(complete) < keep:
        return []
    daily: dict[str, Path] = {}
    for file in reversed(complete):
        if len(daily) < keep_daily:
            daily.setdefault(_day_of(file), file)
    return [file for file in backups[: backups.index(complete[-keep])] if file not in daily.values()]


def _is_behind(own: apsw.Connection, other: apsw.Connection) -> bool:
    """Return whether another backup has changes that this one should have too."""
    relation = compare(read_backup_history(own), read_backup_history(other))
    # An incomplete backup may itself be of the copy that has forked.
    return relation is Relation.ANCESTOR or (relation is Relation.FORKED and not may_be_incomplete(other))


def _find_ahead(target: Path, own: apsw.Connection) -> Path | None:
    """Return a backup of the same board, whatever its name, that has changes which these tables lack."""
    for file in sorted(target.iterdir(), reverse=True):
        with suppress(UserError), report_io_errors(file):  # `_remove_unused` reports unreadable backups
            if may_be_backup(file):
                with reading_backup(file) as backup:
                    if _is_behind(own, backup.connection):
                        return file
    return None


def _remove_unused(
    target: Path, blobs: BlobDirectory, needed: Iterable[list[bytes]] = ()
) -> UserError | None:
    """Remove the blobs that no backup names. If a backup is unreadable, remove nothing and return why.

    :param needed: further blobs to keep, in batches.
    """
    sync(target)
    unused = blobs.between(FIRST_HASH, LAST_HASH)
    unused.difference_update(*needed)
    try:
        for file in target.iterdir():
            if may_be_backup(file):
                with reading_backup(file) as backup:
                    if backup.connection.pragma("application_id") != database.BACKUP_APPLICATION_ID:
                        unused.difference_update(*named_blobs(backup.connection))
        blobs.remove(sorted(unused))
    except UserError as error:
        return error
    except BlobsUnavailable:
        return UserError(N_("A restore is reading {directory}."), directory=target)
    return None


def may_be_backup(file: Path) -> bool:
    """Return whether a file is a backup, even if it has been renamed, compressed or damaged."""
    return (
        file.is_file()
        and file.suffix != PARTIAL_SUFFIX
        and not file.name.startswith("._")  # macOS keeps a file's attributes there
        and (BACKUP_SUFFIX in file.name or has_database_header(file))
    )
