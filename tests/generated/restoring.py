"""Moves a board from memory to real files, backs it up, restores it, and rebuilds its search index."""

import time
from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory
from types import SimpleNamespace

import apsw

from bulletin.core.board.handlers.dates import GRACE_SECONDS
from bulletin.core.board.handlers.periods import has_period
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.settings import SCHEDULED, TRASHED, TRUSTED_DATE
from bulletin.core.errors import Reason
from bulletin.storage.blobs.blob_directory import BlobDirectory
from bulletin.storage.disk.server_directory import BLOBS_DIRECTORY, DATABASE_FILE
from bulletin.storage.recovery.backup import back_up
from bulletin.storage.recovery.restore import restore
from bulletin.storage.sql import database, tables
from tests.generated.comparison import assert_same_state
from tests.storage.harness import SqliteHarness, ignore_progress
from tests.support.unsynced_files import UnsyncedFiles

INDEXING_SECONDS_MAX = 30


def use_real_schema(disk):
    """Give a new simulated disk the header and the first rows of a real server's database."""
    with TemporaryDirectory() as folder:
        path = Path(folder, DATABASE_FILE)
        database.create(path, disk.member, "server-1", UnsyncedFiles())
        with closing(apsw.Connection(str(path))) as created:
            created.pragma("journal_mode", "off")  # A database in memory can't have a write-ahead log.
            disk.database.deserialize("main", created.serialize("main"))
    disk.sync()


def check_restore(board):
    """Check that a restored backup has the same settings, streams, attachments and search results."""
    board.check()
    with TemporaryDirectory() as folder:
        original, backup, restored = (Path(folder, name) for name in ("original", "backup", "restored"))
        save_disk(board.disk, original)
        bug = back_up(original, backup, ignore_progress).bug
        assert bug is None, bug
        missing = restore(backup, restored, "server-1", ignore_progress).missing_files
        assert not missing, f"the restored board lacks {missing}"
        store = _store_in(restored)
        state = store.start().board
        try:
            if state.settings.by_subject(TRASHED) or has_period(state.settings):
                _check_and_undo_grace(state, board.state.settings.get(TRUSTED_DATE))
            _check_and_undo_stops(state, board.state.settings)
            state.rows.clear()
            state.settings.added_or_removed.clear()
            assert_same_state((board.state.settings, board.state.streams), (state.settings, state.streams))
            _compare_searches(board, store)
        finally:
            store.stop()
        assert not store.failures, store.failures


def _check_and_undo_grace(restored, original_date):
    """A restore gives the trash and the periods a new grace."""
    date = restored.settings.get(TRUSTED_DATE)
    assert date == (original_date or date)._replace(grace=GRACE_SECONDS), date
    restored.settings.set(TRUSTED_DATE, "", "", original_date)


def _check_and_undo_stops(restored, original_settings):
    """A restore stops the scheduled posts, except for reminders."""
    for user, key, post in original_settings.waiting.all():
        expected = post if post.is_stopped or post.stream == user else post.stopped(Reason.RESTORED.word)
        assert restored.settings.get(SCHEDULED, user, key) == expected, f"{user}: {post}"
        restored.settings.set(SCHEDULED, user, key, post)


def _store_in(directory):
    return SqliteHarness(SimpleNamespace(mktemp=lambda: directory), files=UnsyncedFiles(), search=True)


def save_disk(disk, directory):
    """Write a simulated disk as a real server's data directory."""
    directory.mkdir()
    (directory / DATABASE_FILE).write_bytes(disk.database.serialize("main"))
    with closing(apsw.Connection(str(directory / DATABASE_FILE))) as connection:
        connection.pragma("journal_mode", "wal")
        tables.set_needs_new_raft_log(connection, needed=True)
    BlobDirectory(directory / BLOBS_DIRECTORY, UnsyncedFiles()).put(disk.blobs.contents)
    store = _store_in(directory)
    store.start()
    store.stop()


def _compare_searches(board, store):
    channels, pages = frozenset(head.name for head in board.state.heads()), []
    queries = [SearchQuery(word, None, channels, "", None, 500) for word in ("oi", "prova", "joao")]
    for query in queries:
        board.server.store.search(query, pages.append)
    board.cluster.until(lambda: len(pages) == len(queries))
    deadline = time.monotonic() + INDEXING_SECONDS_MAX
    for query, page in zip(queries, pages, strict=True):
        while store.call(store.store.search, query).posts != page.posts:  # Each search indexes some posts.
            assert time.monotonic() < deadline, f"the rebuilt index finds other posts for {query.text!r}"
