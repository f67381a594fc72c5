"""Copies a server's database and verifies the copy. Backup, restore and rescue all start with this step."""

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Final

import apsw
import attrs

from bulletin.core.board.failures import CommandFailed
from bulletin.core.board.settings import CHANNEL_DAYS, PAGE_URL, PRIVATE_DAYS
from bulletin.core.errors import N_
from bulletin.core.limits import DEDUP_WINDOW_OPERATIONS
from bulletin.core.log.interface import Entry
from bulletin.core.store.records import RowUnreadable
from bulletin.storage.disk.filesystem import SYSTEM_FILES
from bulletin.storage.offline.backup_file import set_committed
from bulletin.storage.offline.bug_errors import bug_of
from bulletin.storage.offline.offline_errors import FREE_BYTES_MIN, require_free_space
from bulletin.storage.offline.offline_reader import OfflineData
from bulletin.storage.offline.repairs import Repairs, replay_and_repair
from bulletin.storage.sql import database
from bulletin.storage.sql.load_check import find_unreadable_rows
from bulletin.storage.sql.log_replay import PostSummary, replay, summarise_posts
from bulletin.storage.sql.migrations import upgrade
from bulletin.storage.sql.snapshots import copy_tables
from bulletin.storage.sql.tables import read_setting, read_streams, verify_tables

COPYING_STEP: Final = N_("Copying")

CHECKING_STEP: Final = N_("Checking")

LOADING_STEP: Final = N_("Checking settings")

ProgressCallback = Callable[[str, int, int], object]
"""A progress callback receives the name of the current step, the amount done and the total."""


def copy_and_verify(
    offline_data: OfflineData,
    draft: Path,
    progress: ProgressCallback,
    blob_bytes: int,
    reserve: int = FREE_BYTES_MIN,
    *,
    repairs: Repairs | None,
) -> tuple[apsw.Connection, PostSummary]:
    """Copy the tables to a file, replay the log entries that they lack, and verify the result.

    :param draft: the empty file to write to.
    :param blob_bytes: the space that the caller will need on the same disk for the contents of files.
    :param reserve: the space that must stay free after that.
    :param repairs: for a new board, what it may leave out. The copy is then loaded whole, and any other bug
        raises. None makes a backup, which is checked in little memory, and whose summary names a bug.
    :returns: an open connection to the copy, and a summary of its posts.
    :raises UserError: the disk has too little free space.
    """
    source = offline_data.connection
    size = source.pragma("page_count") * source.pragma("page_size")
    require_free_space(draft, size + blob_bytes, reserve)
    copy_tables(source, draft, SYSTEM_FILES, partial(progress, COPYING_STEP))
    connection = apsw.Connection(str(draft))
    with database.close_on_failure(connection):
        connection.pragma("synchronous", "off")  # the caller syncs the finished file
        connection.pragma("secure_delete", True)
        upgrade(connection)
        set_committed(connection, None)  # it describes only the backup that is being restored
        if repairs is None:
            return connection, _replay_for_backup(connection, offline_data.entries, progress)
        dropped, kept = replay_and_repair(connection, offline_data.entries, repairs)
        contents = _summarise(connection)
        _verify(connection, contents.posts, progress)
        has_period = any(read_setting(connection, days) for days in (PRIVATE_DAYS, CHANNEL_DAYS))
    return connection, attrs.evolve(contents, dropped_rows=dropped, kept=kept, has_period=has_period)


def _replay_for_backup(
    tables: apsw.Connection, entries: Sequence[Entry], progress: ProgressCallback
) -> PostSummary:
    """Replay and verify as far as this version can. Another version may be able to restore the result."""
    contents, bug = PostSummary(0, 0.0), None
    try:
        if entries:
            replay(tables, entries)
    except (CommandFailed, RowUnreadable) as error:
        bug = bug_of(error)
    try:
        contents = _summarise(tables)
        _verify(tables, contents.posts, progress)
        unreadable = next(find_unreadable_rows(tables, partial(progress, LOADING_STEP)), None)
        bug = bug or unreadable
    except RowUnreadable as error:
        bug = bug or bug_of(error)
    return attrs.evolve(contents, bug=bug)


def _summarise(tables: apsw.Connection) -> PostSummary:
    return summarise_posts(read_streams(tables), tables, read_setting(tables, PAGE_URL))


def _verify(tables: apsw.Connection, posts: int, progress: ProgressCallback) -> None:
    progress(CHECKING_STEP, 0, posts)
    verify_tables(
        tables,
        DEDUP_WINDOW_OPERATIONS,
        lambda done: progress(CHECKING_STEP, done, posts),
        skips_settings=True,
    )
