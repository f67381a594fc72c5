"""Finds and reads the data of the board that a restore replaces, if it is later than the backup."""

import gc
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from itertools import batched
from pathlib import Path
from typing import Any, Final

import apsw
import attrs

from bulletin.core.board.failures import CommandFailed
from bulletin.core.board.rows import EditRow, PostRow, Row
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.log.lineage import History, Relation, compare
from bulletin.core.repairs.dropping import Cut
from bulletin.core.repairs.later_board import ChangedPost, LaterBoard
from bulletin.core.repairs.second_attempt import add_first_attempt
from bulletin.core.store.records import post_key
from bulletin.i18n import UserError
from bulletin.storage.offline.backup_file import read_backup_history, reading_backup
from bulletin.storage.offline.backup_merge import report_failed_comparison
from bulletin.storage.offline.offline_errors import DAMAGED_SERVER_MESSAGE, report_damage, report_io_errors
from bulletin.storage.offline.offline_moves import find_moved_aside
from bulletin.storage.offline.offline_reader import (
    OfflineData,
    find_quarantined_directories,
    find_server_directories,
    open_offline_data,
)
from bulletin.storage.offline.provenance import Provenance, read_provenance
from bulletin.storage.sql.log_replay import apply_entry, load_state_machine
from bulletin.storage.sql.migrations import upgrade
from bulletin.storage.sql.stored_history import history_after
from bulletin.storage.sql.tables import read_posts

_BATCH_POSTS: Final = 1000


@attrs.frozen
class LaterData:
    """The later board, as one server has it.

    :param failing_command: the position of a command that this version can't apply. The board lacks it, and
        all that follow.
    :param has_damaged_log: whether the end of the server's log is unreadable.
    :param backup_time: when the backup was made, in seconds since the epoch, or 0 if it doesn't say.
    :param has_skipped_backup: whether the board stems from an older backup, and so lacks part of this one.
    :param first_attempt: the directory of such a board, if this is the data that it has replaced; see
        :mod:`bulletin.core.repairs.second_attempt`.
    """

    directory: Path
    board: LaterBoard
    failing_command: int | None
    has_damaged_log: bool
    backup_time: float = 0.0
    has_skipped_backup: bool = False
    first_attempt: Path | None = None


def find_later_data(data: Path, file: Path) -> tuple[LaterData | None, Mapping[Path, str]]:
    """Read the newest readable server in a stopped board's directory whose data is later than a backup.

    Other boards, older data and conflicting histories are ignored. Otherwise a standby that restores each
    night's backup would lose every login that is newer than its previous one.

    :returns: that data, if there is any, and the cause for each directory that can't be read.
    :raises UserError: the backup can't be read, or this version has a bug.
    """
    unreadable: dict[Path, str] = {}
    servers = find_server_directories(data)
    with reading_backup(file) as backup, report_failed_comparison():
        history = read_backup_history(backup.connection)
        provenance = read_provenance(backup.connection, history.cluster)
        later = _read_newest([*servers, *find_quarantined_directories(data)], history, provenance, unreadable)
        if later is None or not later.has_skipped_backup:
            return later, unreadable
        retired = {
            *find_moved_aside(data),
            *(each for server in servers for each in find_moved_aside(server)),
        }
        directories = [each for folder in sorted(retired) for each in find_server_directories(folder)]
        original = _read_newest(directories, history, provenance, unreadable, is_original=True)
        if original is None:
            return later, unreadable
        board = add_first_attempt(original.board, later.board)
        return attrs.evolve(original, board=board, first_attempt=later.directory), unreadable


def _read_newest(
    directories: Iterable[Path], history: History, provenance: Provenance, unreadable: dict[Path, str],
    *, is_original: bool = False,
) -> LaterData | None:  # fmt: skip
    """Read the newest of these servers whose data is later than the backup with this history and provenance.

    :param is_original: take only data that has all of the backup's history, even if it has nothing more.
    """
    ranks, skipping = {}, set()
    for directory in directories:
        with _noting_failure(directory, unreadable), open_offline_data(directory) as server:
            own = read_provenance(server.connection, server.document.cluster)
            if server.document.cluster == history.cluster:
                is_later = server.end > history.end or (is_original and server.end == history.end)
            elif own.has_skipped(history.cluster, provenance):
                is_later = own.succeeds(provenance) and not is_original
                skipping.add(directory)
            else:
                is_later = own.succeeds(provenance)
            if is_later:
                ranks[directory] = own.recovered, *server.end
    for directory in sorted(ranks, key=ranks.__getitem__, reverse=True):
        later = None
        with _noting_failure(directory, unreadable), open_offline_data(directory) as server:
            later = _read_unless_forked(directory, server, history)
        gc.collect()  # A board's indexes refer to each other, and another board is loaded next.
        if later is not None:
            backed_up = provenance.backed_up / 1e9
            return attrs.evolve(later, backup_time=backed_up, has_skipped_backup=directory in skipping)
    return None


@contextmanager
def _noting_failure(directory: Path, unreadable: dict[Path, str]) -> Iterator[None]:
    """Record why a server can't be read, and go on. Damage is a common reason for a restore."""
    try:
        with report_io_errors(directory), report_damage(directory, DAMAGED_SERVER_MESSAGE):
            yield
    except UserError as error:
        if error.__cause__ is not None:  # Otherwise the server is only empty.
            unreadable[directory] = str(error.__cause__)


def _read_unless_forked(directory: Path, server: OfflineData, backup: History) -> LaterData | None:
    failing = None
    try:
        board, rows = _apply_log(server, None)
    except CommandFailed as error:
        failing = error.position
    if failing is not None:
        gc.collect()
        board, rows = _apply_log(server, Cut(failing))
    if server.document.cluster == backup.cluster:
        history = history_after(server.connection, server.entries, board, rows)
        if compare(history, backup) not in (Relation.DESCENDANT, Relation.SAME):
            return None
    later = LaterBoard.extract(board, _changed_posts(_with_table_of_changes(server.connection), rows))
    return LaterData(directory, later, failing, server.unreadable_entries > 0)


def _apply_log(server: OfflineData, cut: Cut | None) -> tuple[StateMachine, list[Row]]:
    """Return the state after the entries that the tables lack, and the rows of those entries."""
    board = load_state_machine(server.connection)
    outcomes = (outcome for entry in server.entries for outcome in apply_entry(board, entry, cut))
    return board, [row for outcome in outcomes for row in outcome.rows]


def _with_table_of_changes(tables: apsw.Connection) -> apsw.Connection:
    """Return the tables, or a migrated copy in memory if their format is older than the table ``changed``."""
    if tables.table_exists(None, "changed"):
        return tables
    copy = apsw.Connection(":memory:")
    with copy.backup("main", tables, "main") as copying:
        copying.step()
    upgrade(copy)
    return copy


def _changed_posts(tables: apsw.Connection, unwritten: Sequence[Row]) -> list[ChangedPost]:
    """Return the edited and deleted posts, including the changes that are only in the log."""
    stored: Any = tables.execute("SELECT key FROM changed")
    edits = [(post_key(row.number, row.seq), row) for row in unwritten if isinstance(row, EditRow)]
    keys = {key for (key,) in stored} | {key for key, _ in edits}
    changed = {
        key: ChangedPost.of(post)
        for batch in batched(sorted(keys), _BATCH_POSTS, strict=False)
        for key, post in read_posts(tables, batch)
    }
    for row in unwritten:
        if isinstance(row, PostRow) and (key := post_key(row.number, row.post.seq)) in keys:
            changed[key] = ChangedPost.of(row.post)
    for key, edit in edits:
        if changed[key].message is not None:  # A deletion is final.
            changed[key] = changed[key]._replace(
                message=edit.message or None,
                time=edit.time,
                mentions=edit.mentions,
                may_mention_all=edit.may_mention_all,
            )
    return [*changed.values()]
