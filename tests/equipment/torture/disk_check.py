"""Reads the data of stopped servers and compares their posts, logs and records for deduplicating retries."""

from collections.abc import Iterable
from pathlib import Path
from typing import Any

import apsw
import attrs

from bulletin.core.board.commands import decode as decode_command
from bulletin.core.board.dedup import DedupWindow
from bulletin.core.board.model import StreamHead
from bulletin.core.board.rows import SettingRow
from bulletin.core.limits import DEDUP_WINDOW_OPERATIONS
from bulletin.core.log.interface import EntryKind, decode_batch, index_of, position_of
from bulletin.core.raft.write_ahead_log import WriteAheadLog
from bulletin.core.store.errors import StoreError
from bulletin.core.store.records import (
    SEQ_MAX,
    RowDamaged,
    RowUnreadable,
    decode_posts,
    post_key,
    setting_key,
)
from bulletin.storage.disk.log_reader import read_entry, read_log
from bulletin.storage.sql.database import DAMAGE_ERRORS
from bulletin.storage.sql.tables import (
    log_continues_from,
    read_applied_state,
    read_board,
    read_bootstrap_document,
    read_last_applied,
    verify_tables,
)

Place = tuple[str, int]
"""A stream name and a sequence number."""


@attrs.frozen
class DiskPost:
    """A post as it is stored on a server's disk.

    :param chain: the stream's hash chain up to and including this post.
    :param position: the log position of the operation that created it.
    :param id: the operation id.
    :param clock: the board's logical clock.
    """

    chain: bytes
    position: int
    id: str
    clock: int


@attrs.define
class DiskContents:
    """The contents of one server's disk.

    :param name: the server's name, for reports.
    :param applied: the index of the last log entry written to its database.
    :param dedup_window: the recent operations that the server remembers in order to recognize retries.
    :param has_evicted: whether old operations have already been dropped from ``dedup_window``.
    :param posts: the posts, by stream and sequence number.
    :param changed: the current text of each edited post, or an empty string for a deleted one.
    :param settings: all settings, by key.
    :param terms: ``(first index, term)`` for each run of log entries with the same term.
    :param entries: all entries that are still in its log, by index.
    :param violations: the problems found on this disk alone, without comparing it to the others.
    """

    name: str
    applied: int
    dedup_window: DedupWindow
    has_evicted: bool
    posts: dict[Place, DiskPost] = attrs.Factory(dict)
    changed: dict[Place, str] = attrs.Factory(dict)
    settings: dict[str, SettingRow] = attrs.Factory(dict)
    terms: tuple[tuple[int, int], ...] = ()
    entries: dict[int, bytes] = attrs.Factory(dict)
    violations: list[str] = attrs.Factory(list)

    def term_of(self, index: int) -> int | None:
        """Return the term of a log entry, or None if the entry was trimmed."""
        return next((term for first, term in reversed(self.terms) if first <= index), None)


def read_disk(directory: Path, name: str) -> DiskContents:
    """Read the data directory of a stopped server.

    :param name: the server's name, for reports.
    :raises RowDamaged: the data is damaged.
    """
    connection = apsw.Connection(str(directory / "board.sqlite"))
    connection.config(apsw.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1)
    try:
        log = read_log(directory)
        applied_state, document = read_applied_state(connection), read_bootstrap_document(connection)
        if document is None:
            raise RowDamaged("row founding of table state")
        board = read_board(connection, document, applied_state, DEDUP_WINDOW_OPERATIONS)
        dedup_window = DedupWindow(DEDUP_WINDOW_OPERATIONS, applied_state.ordinal, board.operations)
        disk = DiskContents(
            name, applied_state.applied, dedup_window, applied_state.ordinal > DEDUP_WINDOW_OPERATIONS
        )
        disk.settings = {setting_key(row): row for row in board.settings}
        _read_posts(connection, board.streams, disk)
        if log.unreadable_entries or not (
            log.last < log.first or log_continues_from(log, *read_last_applied(connection))
        ):
            raise RowDamaged("the log")
        _check_log(log, disk)
        _check_integrity(connection, disk)
    except (RowDamaged, RowUnreadable, StoreError) as error:
        raise RowDamaged(f"{error} of {name}") from error
    finally:
        connection.close()
    return disk


def _check_integrity(connection: apsw.Connection, disk: DiskContents) -> None:
    """Check the integrity of the SQLite file and of every row."""
    try:
        verify_tables(connection, DEDUP_WINDOW_OPERATIONS)
    except (*DAMAGE_ERRORS, RowUnreadable) as error:
        disk.violations.append(f"the database of {disk.name} is damaged: {error}")


def _read_posts(connection: apsw.Connection, streams: Iterable[StreamHead], disk: DiskContents) -> None:
    for stream in streams:
        keys = post_key(stream.number, 0), post_key(stream.number, SEQ_MAX)
        rows: Any = connection.execute("SELECT key, body FROM posts WHERE key BETWEEN ? AND ?", keys)
        for post in decode_posts(stream.kind, stream.name, rows):
            place = stream.name, post.seq
            if post.edited is not None or post.deleted:
                disk.changed[place] = post.message
            disk.posts[place] = DiskPost(post.chain, post.position, post.id, post.clock)


def _check_log(log: WriteAheadLog, disk: DiskContents) -> None:
    """Record the log's entries, and check that they contain the stored posts."""
    logged: dict[int, str] = {}
    for index in range(log.first, log.last + 1):
        disk.entries[index] = log.record(index)
        if not disk.terms or disk.terms[-1][1] != log.term_of(index):
            disk.terms += ((index, log.term_of(index)),)
        entry = read_entry(log, index)
        if entry.kind is EntryKind.OPERATIONS:
            for offset, command in enumerate(decode_batch(entry.body), 1):
                logged[position_of(index, offset)] = decode_command(command).id
    for (stream, seq), held in disk.posts.items():
        if index_of(held.position) in disk.entries and logged.get(held.position) != held.id:
            disk.violations.append(
                f"the log of {disk.name} lacks post {held.id} at the position of {stream} {seq}"
            )


def differences(first: DiskContents, other: DiskContents) -> list[str]:
    """Report the differences between the data of two servers."""
    found = []
    if other.posts != first.posts:
        differ = {*other.posts.items()} ^ {*first.posts.items()}
        found.append(
            f"{other.name} (at {other.applied}) and {first.name} (at {first.applied}) have"
            f" different posts: {len(differ)} differ, such as {min(place for place, _ in differ)}"
        )
    if (other.changed, other.settings) != (first.changed, first.settings):
        found.append(f"{other.name} and {first.name} have different settings or edits")
    end = min(first.applied, other.applied)
    both = (index for index in first.entries.keys() & other.entries.keys() if index <= end)
    other_entries = sorted(index for index in both if first.entries[index] != other.entries[index])
    if other_entries:
        found.append(f"{other.name} and {first.name} have different entries from {other_entries[0]} on")
    return found
