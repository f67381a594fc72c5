"""Writes a backup of a running or stopped server.

A backup is a single file: an SQLite copy of the server's tables, with the remaining log entries applied, followed by
the contents of the files (see :mod:`bulletin.storage.recovery.backup_blobs`).
"""

import os
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from enum import Enum, auto
from pathlib import Path
from typing import Final

import apsw
import attrs

from bulletin.core.errors import N_
from bulletin.core.levels import FIRST_LEVEL
from bulletin.core.store.blobs import Blobs
from bulletin.core.store.errors import StoreBusy
from bulletin.core.store.records import RowDamaged
from bulletin.i18n import UserError
from bulletin.storage.blobs.blob_directory import BlobDirectory
from bulletin.storage.disk.directory_lock import (
    lock_file,
    sync,
    sync_parent,
)
from bulletin.storage.disk.server_directory import BLOBS_DIRECTORY, JOURNAL_SUFFIXES
from bulletin.storage.offline.backup_file import set_committed, set_failed, set_incomplete
from bulletin.storage.offline.blob_sources import hold_blob_sources
from bulletin.storage.offline.offline_copy import ProgressCallback, copy_and_verify
from bulletin.storage.offline.offline_errors import (
    DAMAGED_SERVER_MESSAGE,
    report_damage,
    report_io_errors,
    require_free_space,
)
from bulletin.storage.offline.offline_reader import open_offline_data
from bulletin.storage.offline.provenance import record_backup
from bulletin.storage.prefixes import store_prefixes
from bulletin.storage.recovery.backup_blobs import FETCH_WAIT_SECONDS, Batch, BlobAppender, copy_blobs
from bulletin.storage.recovery.backup_room import space_to_leave
from bulletin.storage.sql import database
from bulletin.storage.sql.log_replay import PostSummary
from bulletin.system.paths import exists

PARTIAL_SUFFIX: Final = ".part"
"""A backup's file name has this suffix until the backup is complete."""


class Freshness(Enum):
    """The state of a server's data at the start of a backup."""

    STOPPED = auto()
    """The board isn't running in this directory, so the backup has what the directory has."""
    CURRENT = auto()
    """The server has passed a read barrier, so it has every acknowledged write."""
    UNCONFIRMED = auto()
    """The server may be behind: no quorum confirms it, others may have gone on, or a peer is unreadable."""


def back_up(
    directory: Path,
    file: Path,
    progress: ProgressCallback,
    others: Sequence[Path] = (),
    freshness: Freshness = Freshness.STOPPED,
) -> PostSummary:
    """Write a backup of a server's data to a file.

    :param directory: the server's data directory. The server may be running.
    :param file: the file to create. It must not exist yet.
    :param others: the directories of other servers, which supply the blobs that this one lacks.
    :raises UserError: the backup failed. No file is left behind.
    """
    with report_io_errors(file), atomic_backup_file(file) as draft:
        size = BlobDirectory(directory / BLOBS_DIRECTORY).size()
        reserve = space_to_leave(file.parent, (directory, *others))
        with copy_server(directory, others, draft, progress, size, reserve, freshness) as copy:
            copy.tables.pragma("application_id", database.BACKUP_APPLICATION_ID)
            with draft.open("ab") as file_end:
                appender = BlobAppender(file_end)

                def write(batch: Batch) -> None:
                    # `size` omits a bucket's blobs.
                    require_free_space(draft, sum(map(len, batch.values())), reserve)
                    appender.write(batch)

                contents = copy.copy_blobs(write, progress)
                appender.finish()
    return contents


@attrs.frozen
class ServerCopy:
    """A verified copy of a server's tables, and the places that have the blobs which they name."""

    tables: apsw.Connection
    contents: PostSummary
    sources: Sequence[Blobs]
    is_running: bool

    def copy_blobs(
        self,
        write: Callable[[Batch], object],
        progress: ProgressCallback,
        already_copied: Callable[[Sequence[bytes]], set[bytes]] = lambda _: set(),
    ) -> PostSummary:
        """Pass the blobs to ``write``, and return the summary of the whole backup."""
        wait_seconds = FETCH_WAIT_SECONDS if self.is_running else 0.0
        missing = copy_blobs(self.tables, self.sources, write, progress, wait_seconds, already_copied)
        return attrs.evolve(self.contents, missing_files=missing)


@contextmanager
def copy_server(
    directory: Path,
    others: Sequence[Path],
    draft: Path,
    progress: ProgressCallback,
    blob_bytes: int,
    reserve: int,
    freshness: Freshness,
) -> Iterator[ServerCopy]:
    """Copy a server's tables to ``draft``. Their blobs stay available until the block ends.

    :param blob_bytes: the space that the blobs will take next to the draft.
    :param reserve: the space that must stay free after that.
    """
    with report_damage(directory, DAMAGED_SERVER_MESSAGE), hold_blob_sources(directory, others) as sources:
        with open_offline_data(directory) as offline_data:
            if offline_data.unreadable_entries:
                raise RowDamaged("invalid end of the log")
            connection, contents = copy_and_verify(
                offline_data, draft, progress, blob_bytes, reserve, repairs=None
            )
            if (format_ := offline_data.connection.pragma("user_version")) < FIRST_LEVEL:
                contents = attrs.evolve(contents, migrated_from=format_)
        with closing(connection):
            set_committed(connection, offline_data.last[0])
            store_prefixes(connection, offline_data.prefixes_in_use())
            record_backup(connection, time.time_ns())
            has_started = freshness is Freshness.STOPPED and offline_data.is_running
            set_failed(connection, has_failed=contents.bug is not None)
            # A failed backup counts as incomplete too, so that it never displaces a good one.
            if has_started or freshness is Freshness.UNCONFIRMED or contents.bug is not None:
                set_incomplete(connection, is_incomplete=True)
                contents = attrs.evolve(contents, may_be_incomplete=True)
            yield ServerCopy(connection, contents, sources, offline_data.is_running)


@contextmanager
def atomic_backup_file(file: Path) -> Iterator[Path]:
    """Yield a locked temporary file, and rename it to ``file`` once it is complete and synced."""
    draft = file.with_name(file.name + PARTIAL_SUFFIX)
    _require_absent(file)
    try:
        descriptor = lock_file(draft)
    except StoreBusy as error:
        raise UserError(N_("Another backup is writing {file}. Choose another name."), file=file) from error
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
        raise UserError(N_("{file} is a directory. Specify a file name."), file=file)
    if exists(file):
        raise UserError(N_("{file} already exists. Choose another name, or delete it first."), file=file)


def _remove_journals(draft: Path) -> None:
    for suffix in (*JOURNAL_SUFFIXES, "-journal"):
        draft.with_name(draft.name + suffix).unlink(missing_ok=True)
