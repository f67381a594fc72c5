"""Finds the board that the servers of one machine or data pool already belong to."""

from collections.abc import Callable, Iterable
from contextlib import suppress
from pathlib import Path

from bulletin.core.store.errors import StoreError
from bulletin.i18n import UserError
from bulletin.storage.offline.offline_errors import DAMAGED_SERVER_MESSAGE, report_damage, report_io_errors
from bulletin.storage.offline.offline_reader import read_board_id, read_format, read_origin, read_voter_count


def find_board_id(servers: Iterable[Path]) -> bytes | None:
    """Return the cluster id in the first of these data directories that has one. This blocks."""
    return _read_first(servers, read_board_id)


def find_origin(servers: Iterable[Path]) -> bytes | None:
    """Like `find_board_id`, but return the id from before the board's first recovery."""
    return _read_first(servers, read_origin)


def find_voter_count(servers: Iterable[Path]) -> int | None:
    """Like `find_board_id`, but return the number of the board's voters."""
    return _read_first(servers, read_voter_count)


def find_format(servers: Iterable[Path]) -> int | None:
    """Like `find_board_id`, but return the storage format."""
    return _read_first(servers, read_format)


def _read_first[T](servers: Iterable[Path], read: Callable[[Path], T]) -> T | None:
    for server in servers:
        # An empty server has none, and a damaged one reports that when it starts.
        with (
            suppress(UserError, StoreError),
            report_io_errors(server),
            report_damage(server, DAMAGED_SERVER_MESSAGE),
        ):
            return read(server)
    return None
