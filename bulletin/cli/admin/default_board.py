"""Finds the boards in the working directory, for an admin command without ``--data``."""

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from bulletin.i18n import UserError
from bulletin.roles.server.options import DEFAULT_DATA_DIRECTORY
from bulletin.roles.supervisor.layout import DEFAULT_DATA
from bulletin.storage.data_pool import DEFAULT_POOL, has_running_server
from bulletin.storage.offline.offline_reader import find_server_directories, is_in_use
from bulletin.storage.offline.siblings import find_board_id, find_origin
from bulletin.storage.recovery.backup_choice import Backup
from bulletin.system.paths import is_directory


def find_default_boards() -> list[Path]:
    """Return the default data directories that hold a board, or else the first that exists.

    Running boards come first, and those without any server's data last.
    """
    names = (DEFAULT_DATA, DEFAULT_POOL, DEFAULT_DATA_DIRECTORY)
    existing = [Path(name).absolute() for name in names if is_directory(Path(name))]
    if len(existing) < 2:
        return existing
    boards = [*filter(_may_hold_board, existing)] or existing[:1]
    servers = {board: _readable_servers(board) for board in boards}
    if boards[-1].name == DEFAULT_DATA_DIRECTORY:
        *others, own = (find_origin(servers[board]) for board in boards)
        if own is not None and own in others:  # a server that was added to one of these boards
            boards.pop()
    return sorted(boards, key=lambda board: (not _is_running(board), not servers[board]))


def boards_matching(boards: Sequence[Path], backup: Backup) -> list[Path]:
    """Return the boards that a backup was made of, or else those that a recovery relates to it."""
    servers = {board: find_server_directories(board) for board in boards}
    same = [board for board in boards if find_board_id(servers[board]) == backup.cluster]
    return same or [board for board in boards if find_origin(servers[board]) == backup.provenance.origin]


def _may_hold_board(directory: Path) -> bool:
    """A board that has lost its databases counts too, or its restore would replace the other board."""
    try:
        return any(directory.iterdir())
    except OSError:
        return True


def _readable_servers(directory: Path) -> Sequence[Path]:
    with suppress(UserError):  # the command reports an unreadable directory if it uses it
        return find_server_directories(directory)
    return ()


def _is_running(directory: Path) -> bool:
    with suppress(UserError):  # the command reports an unreadable directory if it uses it
        return has_running_server(directory) or is_in_use(directory)
    return False
