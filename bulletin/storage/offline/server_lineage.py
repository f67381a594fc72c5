"""Compares the histories in stopped servers' directories, for backup and rescue."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import attrs

from bulletin.core.board.failures import CommandFailed
from bulletin.core.log.lineage import History, Relation, compare
from bulletin.core.store.records import RowUnreadable
from bulletin.storage.offline.offline_errors import DAMAGED_SERVER_MESSAGE, report_damage, report_io_errors
from bulletin.storage.offline.offline_reader import OfflineData, open_offline_data
from bulletin.storage.sql.stored_history import read_server_history


def have_forked(one: Path, other: Path) -> bool:
    """Return whether neither of two servers has all that the other has committed.

    :raises UserError: what the comparison needs is damaged or unreadable.
    """
    if one == other:
        return False
    with _open_history(one) as first, _open_history(other) as second:
        return compare(first, second) is Relation.FORKED


@contextmanager
def _open_history(directory: Path) -> Iterator[History]:
    naming_damage = report_damage(directory, DAMAGED_SERVER_MESSAGE)
    with open_offline_data(directory) as offline_data, report_io_errors(directory):
        history = naming_damage(_read_history)(offline_data)
        yield attrs.evolve(history, chain_at=naming_damage(history.chain_at))


def _read_history(data: OfflineData) -> History:
    try:
        return read_server_history(data.connection, data.entries)
    except CommandFailed, RowUnreadable:  # The copy reports the bug. The tables alone still reveal a fork.
        return read_server_history(data.connection)
