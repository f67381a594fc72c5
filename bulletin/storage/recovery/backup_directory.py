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
from bulletin.core.log.lineage import History, Relation, compare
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
    read_committed,
    set_incomplete,
)
from bulletin.storage.offline.offline_copy import ProgressCallback
from bulletin.storage.offline.offline_errors import (
    DAMAGED_BACKUP_MESSAGE,
    report_damage,
    report_io_errors,
    require_free_space,
)
from bulletin.storage.offline.offline_reader import OfflineData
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
from bulletin.storage.sql.stored_history import read_history

MARKER_FILE: Final = "bulletin-backups"

_SUFFIX: Final = ".backup"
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


def most_complete(backups: Sequence[Path]) -> Path:
    """Return the newest complete backup, unless a later one of its board has more although it may be incomplete.

    Backups without users and channels are the last resort: a board that has lost its data starts over empty, and
    is backed up like that.

    :param backups: as `list_backups` returns them, at least one.
    """
    candidates: list[Path] = []
    is_complete = False
    for file in reversed(backups):
        try:
            with _reading(file) as backup:
                if backup.connection.execute("SELECT 1 FROM streams LIMIT 1").get is None:
                    continue
                _check_last_posts(backup.connection)
                is_complete = not may_be_incomplete(backup.connection)
                candidates.append(file)
        except UserError:
            if not candidates:
                raise
            continue  # an older backup that is damaged can't be the better one
        if is_complete:
            break
    if not candidates:
        return backups[-1]
    best = candidates.pop(-1 if is_complete else 0)
    for file in candidates:
        with _reading(best) as known, _reading(file) as backup:
            if _is_behind(known.connection, backup.connection):
                best = file
    return best


def compare_renamed(best: Path) -> tuple[Path, list[Path]]:
    """Compare a backup with the renamed ones next to it, which have no number to order them by.

    :returns: the one that reaches furthest, and those that can't be compared: unreadable, or of another board.
    :raises UserError: a renamed one conflicts with a complete backup, so either choice would lose posts.
    """
    board, skipped = _board_of(best), []
    for file in sorted(best.parent.iterdir(), reverse=True):
        try:
            with report_io_errors(file):
                if _NAME.fullmatch(file.name) or not _may_be_backup(file):
                    continue
            with _reading(best) as reached, _reading(file) as renamed:
                if renamed.document.cluster != board:
                    skipped.append(file)
                elif _is_behind(reached.connection, renamed.connection):
                    best = file
        except UserError:
            skipped.append(file)
    if not _NAME.fullmatch(best.name):
        with _reading(best) as chosen:
            rival = _find_ahead(best.parent, chosen.connection)
        if rival is not None:
            message = N_("{other} has changes that {file} lacks. Specify the file to restore.")
            raise UserError(message, file=best, other=rival)
    return best, skipped


def find_larger_board(chosen: Path, backups: Sequence[Path]) -> Path | None:
    """Return the newest backup of another board that has had more posts than the chosen one.

    The directory can't tell a restored board, which supersedes that one, from a reinstalled machine's.
    """
    board, size = _board_and_size(chosen)
    for file in reversed(backups):
        with suppress(UserError):  # an unreadable backup is no alternative
            other_board, other_size = _board_and_size(file)
            if other_board != board and other_size > size:
                return file
    return None


def _board_and_size(file: Path) -> tuple[bytes, int]:
    with _reading(file) as backup:
        history = _history_of(backup.connection)
    return history.cluster, sum(seq for seq, _ in history.heads.values())


def back_up_to(
    directory: Path,
    target: Path,
    progress: ProgressCallback,
    others: Sequence[Path] = (),
    keep: int | None = None,
    freshness: Freshness = Freshness.STOPPED,
) -> IncrementalBackup:
    """Add a backup to a directory. Blobs that it already has are verified, and copied again only if damaged.

    The other parameters are those of :func:`bulletin.storage.recovery.backup.back_up`.

    :param target: the directory of the backups, created if necessary.
    :param keep: how many complete backups of this board to keep. With None, or if this one may be incomplete, all stay.
    :raises UserError: the backup failed. The earlier ones are intact.
    """
    with report_io_errors(target), _claimed(target):
        reserve = space_to_leave(target, (directory, *others))
        blobs = BlobDirectory(target / BLOBS_DIRECTORY, reserve=reserve)
        blobs.remove_drafts()
        for draft in target.glob(f"*{_SUFFIX}{PARTIAL_SUFFIX}*"):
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
        dropped = _expired(target, _board_of(file), keep)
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
    return target / f"{number:04}-{datetime.now(UTC):%Y-%m-%dT%H%M%SZ}{_SUFFIX}"


def _board_of(file: Path) -> bytes:
    with open_backup(file) as backup:
        return backup.document.cluster


def _expired(target: Path, board: bytes, keep: int) -> list[Path]:
    """Return a board's backups from before its newest ``keep`` complete ones. Incomplete ones displace none."""
    backups = [file for file in list_backups(target) if _board_of(file) == board]
    while backups and keep:
        with open_backup(backups.pop()) as backup:
            keep -= not may_be_incomplete(backup.connection)
    return backups


def _history_of(backup: apsw.Connection) -> History:
    return read_history(backup, read_committed(backup))


def _is_behind(own: apsw.Connection, other: apsw.Connection) -> bool:
    """Return whether another backup has changes that this one should have too."""
    relation = compare(_history_of(own), _history_of(other))
    # An incomplete backup may itself be of the copy that has forked.
    return relation is Relation.ANCESTOR or (relation is Relation.FORKED and not may_be_incomplete(other))


def _check_last_posts(backup: apsw.Connection) -> None:
    """Read the last post of each stream, so that a damaged backup is not preferred to an intact one."""
    history = _history_of(backup)
    for number in history.heads if history.committed else ():
        history.committed_head(number)


def _find_ahead(target: Path, own: apsw.Connection) -> Path | None:
    """Return a backup of the same board, whatever its name, that has changes which these tables lack."""
    for file in sorted(target.iterdir(), reverse=True):
        with suppress(UserError), report_io_errors(file):  # `_remove_unused` reports unreadable backups
            if _may_be_backup(file):
                with _reading(file) as backup:
                    if _is_behind(own, backup.connection):
                        return file
    return None


@contextmanager
def _reading(file: Path) -> Iterator[OfflineData]:
    with open_backup(file) as backup, report_io_errors(file), report_damage(file, DAMAGED_BACKUP_MESSAGE):
        yield backup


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
            if _may_be_backup(file):
                with _reading(file) as backup:
                    if backup.connection.pragma("application_id") != database.BACKUP_APPLICATION_ID:
                        unused.difference_update(*named_blobs(backup.connection))
        blobs.remove(sorted(unused))
    except UserError as error:
        return error
    except BlobsUnavailable:
        return UserError(N_("A restore is reading {directory}."), directory=target)
    return None


def _may_be_backup(file: Path) -> bool:
    """Return whether a file is a backup, even if it has been renamed, compressed or damaged."""
    return (
        file.is_file()
        and file.suffix != PARTIAL_SUFFIX
        and (_SUFFIX in file.name or has_database_header(file))
    )
