"""Copies a server's database and verifies the copy. Backup, restore and rescue all start with this step."""

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Final

import apsw

from bulletin.core.board.settings import PAGE_URL
from bulletin.core.errors import N_
from bulletin.core.limits import DEDUP_WINDOW_OPERATIONS
from bulletin.storage.disk.filesystem import SYSTEM_FILES
from bulletin.storage.offline.backup_file import set_committed
from bulletin.storage.offline.offline_errors import FREE_BYTES_MIN, require_free_space
from bulletin.storage.offline.offline_reader import OfflineData
from bulletin.storage.sql import database
from bulletin.storage.sql.log_replay import PostSummary, replay, summarise_posts
from bulletin.storage.sql.migrations import upgrade
from bulletin.storage.sql.snapshots import copy_tables
from bulletin.storage.sql.tables import read_setting, read_streams, verify_tables

COPYING_STEP: Final = N_("Copying")

CHECKING_STEP: Final = N_("Checking")

ProgressCallback = Callable[[str, int, int], object]
"""A progress callback receives the name of the current step, the amount done and the total."""


def copy_and_verify(
    offline_data: OfflineData,
    draft: Path,
    progress: ProgressCallback,
    blob_bytes: int,
    reserve: int = FREE_BYTES_MIN,
    *,
    must_load: bool,
) -> tuple[apsw.Connection, PostSummary]:
    """Copy the tables to a file, replay the log entries that they lack, and verify the result.

    :param draft: the empty file to write to.
    :param blob_bytes: the space that the caller will need on the same disk for the contents of files.
    :param reserve: the space that must stay free after that.
    :param must_load: whether to prove that a server can load the copy, which takes a server's memory.
        Checksums reveal damage, but not invalid values in a file from elsewhere.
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
        if offline_data.entries or must_load:  # Even without entries, a replay proves that the board loads.
            replay(connection, offline_data.entries)
        contents = summarise_posts(read_streams(connection), connection, read_setting(connection, PAGE_URL))
        progress(CHECKING_STEP, 0, contents.posts)
        verify_tables(
            connection, DEDUP_WINDOW_OPERATIONS, lambda posts: progress(CHECKING_STEP, posts, contents.posts)
        )
    return connection, contents
