"""Loads the state machine from a server's database, and applies log entries to it for offline tools."""

from collections.abc import Collection, Iterable, Sequence

import apsw
import attrs

from bulletin.core.board.failures import CommandFailure, describe_cause
from bulletin.core.board.model import Post, StreamHead, StreamKind
from bulletin.core.board.outcome import Outcome
from bulletin.core.board.rows import PostRow
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.limits import DEDUP_WINDOW_OPERATIONS
from bulletin.core.log.interface import Entry, EntryKind, decode_batch, position_of
from bulletin.core.repairs.dropping import Cut, leave_deleted_post
from bulletin.core.repairs.merge_report import MergeReport
from bulletin.core.store.records import RowDamaged, RowUnreadable, decode_post, post_key
from bulletin.storage.sql.load_check import find_unreadable_rows
from bulletin.storage.sql.tables import (
    read_applied_state,
    read_board,
    read_bootstrap_document,
    write_rows,
)


@attrs.frozen
class PostSummary:
    """Summarises a board's posts.

    :param posts: the number of posts, including private messages.
    :param last: when the last post was received, in seconds since the epoch, or 0 if there is none.
    :param missing_files: describes each file that a copy of the board lacks in whole or in part.
    :param may_be_incomplete: whether the copy is of a running server that no quorum confirmed to be current.
    :param migrated_from: the storage format of the original, if it predates levels and the copy has another.
    :param page_url: the address with which the board's links begin, or empty.
    :param has_period: whether the operator has set a period after which posts expire.
    :param bug: what keeps this version from restoring all of a backup, if anything.
    :param dropped_rows: the names of the unreadable rows that a recovery has left out.
    :param kept: the later changes that a restore has kept, or None if it had no later board.
    """

    posts: int
    last: float
    missing_files: tuple[str, ...] = ()
    may_be_incomplete: bool = False
    migrated_from: int | None = attrs.field(default=None, eq=False)
    page_url: str = attrs.field(default="", eq=False)
    has_period: bool = attrs.field(default=False, eq=False)
    bug: CommandFailure | RowUnreadable | None = None
    dropped_rows: tuple[str, ...] = ()
    kept: MergeReport | None = attrs.field(default=None, eq=False)


def summarise_posts(
    heads: Iterable[StreamHead],
    tables: apsw.Connection,
    page_url: str | None,
    unwritten: Iterable[Outcome] = (),
) -> PostSummary:
    """Return the total number of posts and private messages, and the time of the latest one.

    :param unwritten: the outcomes of the commands that the heads include, but that the tables lack.
    """
    kinds = StreamKind.CHANNEL, StreamKind.INBOX
    rows = (row for outcome in unwritten for row in outcome.rows)
    posts = [row.post for row in rows if isinstance(row, PostRow) and row.post.kind in kinds]
    # After a post under a wrong date, the highest time is not that of the latest post.
    latest = max(posts, key=lambda post: post.position, default=None)
    total, highest_time = 0, 0.0
    for head in heads:
        if head.seq and head.kind in kinds:
            total, highest_time = total + head.seq, max(highest_time, head.received)
            last = _last_post(tables, head)
            if last is not None and (latest is None or last.position > latest.position):
                latest = last
    return PostSummary(total, highest_time if latest is None else latest.time, page_url=page_url or "")


def _last_post(tables: apsw.Connection, head: StreamHead) -> Post | None:
    """Return a stream's last post, or None if it is absent or damaged. Verifying a copy reports damage."""
    key = post_key(head.number, head.seq)
    body = tables.execute("SELECT body FROM posts WHERE key = ?", (key,)).get
    try:
        return decode_post(head.kind, head.name, key, body)
    except RowDamaged, RowUnreadable:
        return None


def load_state_machine(
    connection: apsw.Connection, window: int = DEDUP_WINDOW_OPERATIONS, without: Collection[int | str] = ()
) -> StateMachine:
    """Rebuild the state machine from a server's database, which must record the initial cluster members.

    :param without: the keys of settings to leave out.
    :raises RowDamaged: a row is damaged or missing.
    :raises RowUnreadable: a decoder or an index refuses an intact row.
    """
    document = read_bootstrap_document(connection)
    assert document is not None
    stored = read_board(connection, document, read_applied_state(connection), window, without)
    try:
        return StateMachine(stored, window)
    except RowDamaged, RowUnreadable, apsw.Error, OSError, MemoryError:
        raise
    except Exception as error:
        # The loader's loops don't track their row, because that would slow every start.
        culprits = (row for row in find_unreadable_rows(connection) if row.key not in without)
        raise next(culprits, RowUnreadable("several", "unknown", describe_cause(error))) from error


def commands_of(entry: Entry) -> list[tuple[int, bytes]]:
    """Return an entry's commands, each with its position."""
    commands = decode_batch(entry.body) if entry.kind is EntryKind.OPERATIONS else []
    return [*enumerate(commands, position_of(entry.index, 1))]


def apply_entry(board: StateMachine, entry: Entry, cut: Cut | None = None) -> list[Outcome]:
    """Apply a log entry to the state machine.

    :param cut: the commands to refuse instead.
    :raises CommandFailed: this version can't apply a command.
    """
    outcomes = []
    stand_in = leave_deleted_post if cut and cut.only else None
    for position, command in commands_of(entry):
        if cut is None or not cut.drops(position):
            outcomes.append(board.apply(position, entry.term, command))
        elif (refused := board.cut(position, entry.term, command, stand_in)) is not None:
            outcomes.append(refused)
    if entry.kind is EntryKind.MEMBERSHIP:
        board.store_membership(entry.body)
    board.finish_entry(entry.index)
    return outcomes


def replay(connection: apsw.Connection, entries: Sequence[Entry], cut: Cut | None = None) -> None:
    """Load the state machine from a server's database, and apply log entries to both.

    :param connection: a read-write connection to the tables.
    :param cut: the commands to refuse instead.
    :raises CommandFailed: this version can't apply a command. The tables have all entries before its entry.
    :raises RowDamaged: a row is damaged or missing.
    """
    board = load_state_machine(connection)
    for entry in entries:
        applied = board.write_batch(apply_entry(board, entry, cut))
        write_rows(connection, [applied], entry.term, DEDUP_WINDOW_OPERATIONS)
