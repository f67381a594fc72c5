"""Reads the servers' disks after all servers have stopped: posts, remembered operations, and the rest of the log."""

from collections.abc import Iterable
from pathlib import Path
from typing import Any

import apsw
import attrs

from bulletin.core.board.commands import decode as decode_command
from bulletin.core.board.dedup import Remembered
from bulletin.core.board.outcome import SettingRow, StreamState
from bulletin.core.limits import OPERATIONS_REMEMBERED
from bulletin.core.log.interface import EntryKind, decode_batch, index_of, position_of
from bulletin.core.raft.journal import Journal
from bulletin.core.store.interface import StoreError
from bulletin.core.store.records import (
    SEQ_MAX,
    Damaged,
    decode_posts,
    post_key,
    setting_key,
)
from bulletin.storage.database import DAMAGE
from bulletin.storage.offline_reader import entry_of, read_log
from bulletin.storage.tables import check, goes_on, read_board, read_document, read_last, read_marks

Place = tuple[str, int]
"""A stream and a number in it."""


@attrs.frozen
class Held:
    """A post on a server's disk.

    :param chain: the stream's hash up to and with it.
    :param position: where in the log it was made.
    :param id: of the operation.
    :param clock: the board's.
    """

    chain: bytes
    position: int
    id: str
    clock: int


@attrs.define
class Shelf:
    """The board on one server's disk.

    :param name: the server's, for a person.
    :param applied: the last entry of the log in its tables.
    :param remembered: the last operations, with their first answers.
    :param forgets: whether there were more operations than are remembered.
    :param posts: by their places.
    :param changed: the new texts of posts that were edited; empty for those that were deleted.
    :param settings: all of them.
    :param terms: (first index, term) for each series of entries with the same term, from the log's first entry on.
    :param entries: all entries that are still in its log, by index.
    :param broken: errors that show without a comparison with other servers.
    """

    name: str
    applied: int
    remembered: Remembered
    forgets: bool
    posts: dict[Place, Held] = attrs.Factory(dict)
    changed: dict[Place, str] = attrs.Factory(dict)
    settings: dict[str, SettingRow] = attrs.Factory(dict)
    terms: tuple[tuple[int, int], ...] = ()
    entries: dict[int, bytes] = attrs.Factory(dict)
    broken: list[str] = attrs.Factory(list)

    def term_of(self, index: int) -> int | None:
        """The term of an entry of the log, or None if it is not known any more."""
        return next((term for first, term in reversed(self.terms) if first <= index), None)


def read(directory: Path, name: str) -> Shelf:
    """Read the data of a server that does not run.

    :param name: the server's, for a person.
    :raises Damaged: the data is damaged.
    """
    connection = apsw.Connection(str(directory / "board.sqlite"))
    connection.config(apsw.SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1)
    try:
        log = read_log(directory)
        marks, document = read_marks(connection), read_document(connection)
        if document is None:
            raise Damaged("row founding of table state")
        board = read_board(connection, document, marks, OPERATIONS_REMEMBERED)
        remembered = Remembered(OPERATIONS_REMEMBERED, marks.ordinal, board.operations)
        shelf = Shelf(name, marks.applied, remembered, marks.ordinal > OPERATIONS_REMEMBERED)
        shelf.settings = {setting_key(row): row for row in board.settings}
        _read_posts(connection, board.streams, shelf)
        if log.unreadable or not (log.last < log.first or goes_on(log, *read_last(connection))):
            raise Damaged("the log")
        _note_log(log, shelf)
        _read_all(connection, shelf)
    except (Damaged, StoreError) as error:
        raise Damaged(f"{error} of {name}") from error
    finally:
        connection.close()
    return shelf


def _read_all(connection: apsw.Connection, shelf: Shelf) -> None:
    """Check every row of every table, and SQLite's file."""
    try:
        check(connection, OPERATIONS_REMEMBERED)
    except DAMAGE as error:
        shelf.broken.append(f"the database of {shelf.name} is damaged: {error}")


def _read_posts(connection: apsw.Connection, streams: Iterable[StreamState], shelf: Shelf) -> None:
    for stream in streams:
        keys = post_key(stream.number, 0), post_key(stream.number, SEQ_MAX)
        rows: Any = connection.execute("SELECT key, body FROM posts WHERE key BETWEEN ? AND ?", keys)
        for post in decode_posts(stream.kind, stream.name, rows):
            place = stream.name, post.seq
            if post.edited is not None or post.deleted:
                shelf.changed[place] = post.message
            shelf.posts[place] = Held(post.chain, post.position, post.id, post.clock)


def _note_log(log: Journal, shelf: Shelf) -> None:
    """Read the rest of the log, and compare the posts with it."""
    logged: dict[int, str] = {}
    for index in range(log.first, log.last + 1):
        shelf.entries[index] = log.record(index)
        if not shelf.terms or shelf.terms[-1][1] != log.term_of(index):
            shelf.terms += ((index, log.term_of(index)),)
        entry = entry_of(log, index)
        if entry.kind is EntryKind.OPERATIONS:
            for offset, command in enumerate(decode_batch(entry.body), 1):
                logged[position_of(index, offset)] = decode_command(command).id
    for (stream, seq), held in shelf.posts.items():
        if index_of(held.position) in shelf.entries and logged.get(held.position) != held.id:
            shelf.broken.append(
                f"the log of {shelf.name} has no post {held.id} where {stream} {seq} was made"
            )


def differences(first: Shelf, other: Shelf) -> list[str]:
    """Report the differences between the data of two servers."""
    found = []
    if other.posts != first.posts:
        differ = {*other.posts.items()} ^ {*first.posts.items()}
        found.append(
            f"{other.name} (at {other.applied}) and {first.name} (at {first.applied}) hold"
            f" different posts, {len(differ)} in number, such as {min(place for place, _ in differ)}"
        )
    if (other.changed, other.settings) != (first.changed, first.settings):
        found.append(f"{other.name} and {first.name} have different settings, or changes of posts")
    end = min(first.applied, other.applied)
    both = (index for index in first.entries.keys() & other.entries.keys() if index <= end)
    other_entries = sorted(index for index in both if first.entries[index] != other.entries[index])
    if other_entries:
        found.append(f"{other.name} and {first.name} have different entries from {other_entries[0]} on")
    return found
