"""Replays a log past a bug, by leaving out only what the operator has named and what really fails.

The repairs of ``docs/operating/bugs.md`` rely on these rules:

- **A server never continues after a command has raised.** It writes and syncs the rows of all earlier entries,
  records the position, and exits.
- **A reply follows the application.** So if every voter failed at its first attempt, nothing from that command
  on was acknowledged. An attempt is the first if the entry was committed after the server had started.
- **A cut undoes no acknowledged restriction** (``plan_cut``). If nothing was acknowledged, it drops the rest of
  the log, because later posts may rely on a failing "make private". Otherwise it drops only what
  ``is_disposable_command`` allows, and applies the rest. A dropped post leaves a deleted one, because later
  commands name posts by number.
- **Refused contents with a correct checksum are not corruption** (``RowUnreadable``). The peers have the same
  row, so the server moves nothing.
- **Repairs are offline, on one copy.** The other servers get its snapshot, so they can't diverge.
"""

import gc
import time
from collections import Counter
from collections.abc import Sequence
from typing import Final

import apsw
import attrs

from bulletin.core.board.failures import CommandFailed
from bulletin.core.board.handlers.dates import restart_grace
from bulletin.core.board.handlers.periods import has_period
from bulletin.core.board.interruptions import stop_restored_posts
from bulletin.core.board.rows import WriteBatch
from bulletin.core.board.settings import TRASHED
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.limits import DEDUP_WINDOW_OPERATIONS
from bulletin.core.log.interface import Entry
from bulletin.core.repairs.dropping import Cut, audit_cut, audit_dropped_rows, is_disposable
from bulletin.core.repairs.later_board import LaterBoard
from bulletin.core.repairs.merge_report import MergeReport
from bulletin.core.repairs.merging import merge_later_board
from bulletin.core.store.records import RowUnreadable
from bulletin.storage.offline.backup_merge import (
    StoredPosts,
    look_up_names,
    random_verifier,
    report_failed_comparison,
)
from bulletin.storage.sql.load_check import find_unreadable_rows
from bulletin.storage.sql.log_replay import commands_of, load_state_machine, replay
from bulletin.storage.sql.tables import read_last_applied, transaction, write_rows


@attrs.frozen
class Repairs:
    """The commands and rows that the operator permits a recovery to drop, and what a restore must keep.

    :param cut: the commands to drop, if the first of them really fails.
    :param drop_rows: the names of unreadable rows, or of the settings that they belong to.
    :param later: the board that a restore replaces, whose restrictions stay.
    :param bring_back: the people, channels and spaces that are exempt from those restrictions.
    """

    cut: Cut | None = None
    drop_rows: tuple[str, ...] = ()
    later: LaterBoard | None = None
    bring_back: tuple[str, ...] = ()

    def rows_to_drop(self, tables: apsw.Connection) -> list[RowUnreadable]:
        """Return the unreadable rows, if the operator has named any.

        :raises RowUnreadable: one of them was not named, or is not disposable.
        """
        rows = [*find_unreadable_rows(tables)] if self.drop_rows else []
        for row in rows:
            if not is_disposable(row.setting) or {row.name, row.setting}.isdisjoint(self.drop_rows):
                raise row
        return rows


NO_REPAIRS: Final = Repairs()


def dropped_commands(entries: Sequence[Entry], cut: Cut) -> list[tuple[int, bytes]]:
    """Return the commands that a cut drops, each with its position."""
    return [command for entry in entries for command in commands_of(entry) if cut.drops(command[0])]


def replay_and_repair(
    tables: apsw.Connection, entries: Sequence[Entry], repairs: Repairs
) -> tuple[tuple[str, ...], MergeReport | None]:
    """Apply entries to a copy of the tables, and prove that a server can load the result.

    :returns: the names of the dropped rows, and what was kept of the later board, if there is one.
    :raises CommandFailed: a command fails, and the repairs don't name it.
    :raises RowUnreadable: likewise for a row.
    :raises UserError: a name to bring back is unknown, or the comparison with the later board has failed.
    """
    dropped, cut = _drop_rows(tables, repairs), None
    if entries:
        try:
            replay(tables, entries)
        except CommandFailed as error:
            if repairs.cut is None or error.position != repairs.cut.start:
                raise
            cut = repairs.cut
        applied, _ = read_last_applied(tables)
        if cut is not None:
            dropped += _drop_rows(tables, repairs)  # The next replay loads what the first has written.
            replay(tables, [entry for entry in entries if entry.index > applied], cut)
        dropped += _drop_rows(tables, repairs)  # The entries may have written more.
    board, now = load_state_machine(tables), time.time()
    if cut is not None:
        audit_cut(board, now, cut.start, len(dropped_commands(entries, cut)))
    for setting, count in Counter(row.setting for row in dropped).items():
        audit_dropped_rows(board, now, setting, count)
    names, brought_back = tuple(row.name for row in dropped), look_up_names(board, repairs.bring_back)
    if repairs.later is None:
        _finish(tables, board, now)
        return names, None
    with report_failed_comparison():
        kept = merge_later_board(
            board, repairs.later, brought_back, StoredPosts(tables), now, random_verifier
        )
        _finish(tables, board, now)
        del board
        # A large board must not be in memory twice. Its indexes refer to each other, so only a collection
        # frees them.
        gc.collect()
        load_state_machine(tables)
    return names, kept


def _finish(tables: apsw.Connection, board: StateMachine, now: float) -> None:
    """Make the changes that every recovery makes, and write all changes to the tables."""
    # The operator may be recovering something that has just expired, so it must not be deleted again at once.
    if board.settings.by_subject(TRASHED) or has_period(board.settings):
        restart_grace(board.settings, now)
    stop_restored_posts(board.settings)
    if board.rows:
        changes = WriteBatch(tuple(board.rows), board.applied_state())
        write_rows(tables, [changes], read_last_applied(tables)[1], DEDUP_WINDOW_OPERATIONS)


def _drop_rows(tables: apsw.Connection, repairs: Repairs) -> list[RowUnreadable]:
    rows = repairs.rows_to_drop(tables)
    with transaction(tables):
        tables.executemany("DELETE FROM settings WHERE key = ?", [(row.key,) for row in rows])
    return rows
