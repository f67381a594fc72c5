"""Finds and reads the data of the board that a restore replaces, if it is later than the backup."""

import gc
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from itertools import batched, groupby
from pathlib import Path
from typing import Any, Final, NamedTuple

import apsw
import attrs

from bulletin.core.board.failures import CommandFailed
from bulletin.core.board.rows import EditRow, PostRow, Row
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.log.lineage import History, Relation, compare
from bulletin.core.repairs.dropping import Cut
from bulletin.core.repairs.later_board import ChangedPost, LaterBoard
from bulletin.core.repairs.second_attempt import add_attempt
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
    :param first_attempt: if the current board stems from an older backup, its directory. ``directory`` then
        has the original board, which that earlier restore moved aside; see
        :mod:`bulletin.core.repairs.second_attempt`.
    """

    directory: Path
    board: LaterBoard
    failing_command: int | None
    has_damaged_log: bool
    backup_time: float = 0.0
    has_skipped_backup: bool = False
    first_attempt: Path | None = None


class _Candidate(NamedTuple):
    """A server that may have later data than the backup.

    :param forked_at: if its board stems from an older backup, the time of that one in seconds since the epoch.
    """

    recovered: int
    end: tuple[int, int]
    directory: Path
    forked_at: float | None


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
        current = _find_candidates(
            [*servers, *find_quarantined_directories(data)], history, provenance, unreadable
        )
        if (newest := _read_newest(current, history, unreadable)) is None:
            return None, unreadable
        server, later = newest
        if server.forked_at is not None:
            retired = _find_candidates(
                _find_retired(data, servers), history, provenance, unreadable, is_retired=True
            )
            if (original := _read_original(retired, history, unreadable)) is None:
                later = attrs.evolve(later, has_skipped_backup=True)
            else:
                board = add_attempt(original.board, later.board, server.forked_at)
                later = attrs.evolve(original, board=board, first_attempt=later.directory)
        return attrs.evolve(later, backup_time=provenance.backed_up / 1e9), unreadable


def _find_retired(data: Path, servers: Iterable[Path]) -> list[Path]:
    """Return the servers that earlier recoveries have moved aside."""
    folders = {folder for each in (data, *servers) for folder in find_moved_aside(each)}
    return [each for folder in sorted(folders) for each in find_server_directories(folder)]


def _find_candidates(
    directories: Iterable[Path], history: History, provenance: Provenance, unreadable: dict[Path, str],
    *, is_retired: bool = False,
) -> list[_Candidate]:  # fmt: skip
    """Return the servers whose data may be later than the backup with this history and provenance.

    :param is_retired: whether they were moved aside. Such a server counts even if its log ends exactly where
        the backup does.
    """
    candidates = []
    for directory in directories:
        with _noting_failure(directory, unreadable), open_offline_data(directory) as server:
            own, forked_at = read_provenance(server.connection, server.document.cluster), None
            if server.document.cluster == history.cluster:
                is_later = server.end > history.end or (is_retired and server.end == history.end)
            else:
                is_later = own.succeeds(provenance)
                shared_until = own.shared_until(history.cluster, provenance)
                forked_at = shared_until / 1e9 if shared_until < provenance.backed_up else None
            if is_later:
                candidates.append(_Candidate(own.recovered, server.end, directory, forked_at))
    return candidates


def _read_original(
    retired: Sequence[_Candidate], history: History, unreadable: dict[Path, str]
) -> LaterData | None:
    """Read the newest board that has all of the backup's history, and add the attempts that followed it."""
    newest = _read_newest([each for each in retired if each.forked_at is None], history, unreadable)
    if newest is None:
        return None
    server, original = newest
    attempts = sorted(each for each in retired if each.recovered > server.recovered)
    for _, servers in groupby(attempts, key=lambda each: each.recovered):
        match _read_newest([*servers], history, unreadable):
            case _Candidate(forked_at=float(forked_at)), attempt:
                original = attrs.evolve(original, board=add_attempt(original.board, attempt.board, forked_at))
    return original


def _read_newest(
    candidates: Sequence[_Candidate], history: History, unreadable: dict[Path, str]
) -> tuple[_Candidate, LaterData] | None:
    """Read the newest of these servers that is readable and doesn't conflict with the backup's history."""
    for candidate in sorted(candidates, key=lambda each: (each.recovered, each.end), reverse=True):
        directory, later = candidate.directory, None
        with _noting_failure(directory, unreadable), open_offline_data(directory) as server:
            later = _read_unless_forked(directory, server, history)
        # Another board is loaded next. This one's indexes refer to each other, so only a collection frees
        # them.
        gc.collect()
        if later is not None:
            return candidate, later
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
