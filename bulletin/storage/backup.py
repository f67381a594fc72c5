"""Writes a backup of a running or stopped server.

A backup is a single file: an SQLite copy of the server's tables, with the remaining log entries applied, followed by
the contents of the files (see :mod:`bulletin.storage.backup_blobs`).
"""

import os
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from pathlib import Path
from typing import Final

import attrs

from bulletin.core.errors import N_
from bulletin.core.store.errors import StoreBusy
from bulletin.core.store.records import RowDamaged
from bulletin.i18n import UserError
from bulletin.storage import database
from bulletin.storage.backup_blobs import FETCH_WAIT_SECONDS, BlobAppender, copy_blobs
from bulletin.storage.blob_directory import BlobDirectory, prevent_removal
from bulletin.storage.directory_lock import (
    lock_file,
    sync,
    sync_parent,
)
from bulletin.storage.log_replay import PostSummary
from bulletin.storage.offline_copy import ProgressCallback, copy_and_verify
from bulletin.storage.offline_errors import DAMAGED_SERVER_MESSAGE, report_damage, report_io_errors
from bulletin.storage.offline_reader import open_offline_data
from bulletin.storage.server_directory import BLOBS_DIRECTORY, JOURNAL_SUFFIXES

PARTIAL_SUFFIX: Final = ".part"
"""A backup's file name has this suffix until the backup is complete."""


def back_up(
    directory: Path, file: Path, progress: ProgressCallback, others: Sequence[Path] = ()
) -> PostSummary:
    """Write a backup of a server's data to a file.

    :param directory: the server's data directory. The server may be running.
    :param file: the file to create. It must not exist yet.
    :param others: the directories of other servers, which supply the blobs that this one lacks.
    :raises UserError: the backup failed. No file is left behind.
    """
    with (
        report_io_errors(file),
        report_damage(directory, DAMAGED_SERVER_MESSAGE),
        _atomic_backup_file(file) as draft,
        ExitStack() as locks,
    ):
        sources = [BlobDirectory(server / BLOBS_DIRECTORY) for server in dict.fromkeys((directory, *others))]
        for source in sources:
            locks.enter_context(prevent_removal(source.path.parent))
        with open_offline_data(directory) as offline_data:
            if offline_data.unreadable_entries:
                raise RowDamaged("invalid end of the log")
            connection, contents = copy_and_verify(offline_data, draft, progress, sources[0].size())
        with closing(connection):
            connection.pragma("application_id", database.BACKUP_APPLICATION_ID)
            with draft.open("ab") as file_end:
                appender = BlobAppender(file_end)
                wait_seconds = FETCH_WAIT_SECONDS if offline_data.is_running else 0.0
                missing = copy_blobs(connection, sources, appender.write, progress, wait_seconds)
                appender.finish()
    return attrs.evolve(contents, files_missing=missing)


@contextmanager
def _atomic_backup_file(file: Path) -> Iterator[Path]:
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
    if file.exists():
        raise UserError(N_("{file} already exists. Choose another name, or delete it first."), file=file)


def _remove_journals(draft: Path) -> None:
    for suffix in (*JOURNAL_SUFFIXES, "-journal"):
        draft.with_name(draft.name + suffix).unlink(missing_ok=True)
