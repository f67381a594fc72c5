"""Puts a rescued or restored board in the place of a stopped one, whose directories are moved aside.

The new server's directory is written under a temporary name, and one rename commits to it. Every step after
that can be repeated, so an interrupted replacement leaves either the old board or the new one.
"""

import json
import shutil
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Final

import attrs

from bulletin.core.errors import N_
from bulletin.core.reference.registration import ReferenceRecord
from bulletin.i18n import UserError
from bulletin.storage.data_pool import DEFAULT_POOL
from bulletin.storage.disk.directory_lock import (
    DirectoryLock,
    sync_parent,
)
from bulletin.storage.disk.filesystem import replace_durably
from bulletin.storage.disk.server_directory import DATABASE_FILE, RETIRED_SUFFIX
from bulletin.storage.disk.upgrade_hold import HOLD_FILE, remember_hold
from bulletin.storage.offline.offline_errors import report_io_errors
from bulletin.storage.offline.offline_moves import destination_of, link_contents, move_aside, staging_path
from bulletin.storage.offline.offline_reader import (
    RESCUED_SUFFIX,
    RESCUING_SUFFIX,
    find_server_directories,
    is_in_use,
    read_board_id,
)
from bulletin.storage.recovery.restore import change_owner
from bulletin.storage.reference_state import (
    DEFAULT_REFERENCE_DIRECTORY,
    FILE_NAME as REFERENCE_FILE,
    ReferenceStore,
)
from bulletin.system.paths import exists, is_directory

REFERENCE_DIRECTORY: Final = "reference"
"""The reference keeps its data in a directory of this name, next to the servers' directories."""

_REPORT_FILE: Final = "rescue.json"
"""Holds the report in the new server's directory until the replacement ends, which may take a second run."""


@attrs.frozen
class RecoveryReport:
    """The result of a rescue or a restore, for display to the operator.

    :param missing_files: the attachments that are incomplete.
    :param uses_etcd: whether the old board kept its log in etcd.
    :param page_url: the address with which the old board's links began, or empty.
    :param dropped_rows: the names of the unreadable rows that were left out.
    """

    missing_files: Sequence[str] = ()
    uses_etcd: bool = False
    page_url: str = ""
    dropped_rows: Sequence[str] = ()


class DirectoryInUse(UserError):
    """The directory is locked by a running server or reference."""


def replace_board(
    data: Path, place: Path, build: Callable[[Path], RecoveryReport]
) -> tuple[list[Path], RecoveryReport]:
    """Replace all servers and references in ``data`` with one new server.

    :param place: the new server's directory.
    :param build: writes the new server's data into the directory that it is given.
    :returns: the new paths of the directories that were moved aside, and the report.
    :raises UserError: the board is running, or the new one could not be written.
    """
    write_draft(data, place, build)
    return commit_draft(data, place)


def draft_of(place: Path) -> Path:
    """Return the temporary directory of the new server that will be in ``place``."""
    return staging_path(place, RESCUING_SUFFIX)


def write_draft(data: Path, place: Path, build: Callable[[Path], RecoveryReport]) -> None:
    """Take the first step of `replace_board`, which leaves the old board as it is."""
    require_stopped(data)
    draft = draft_of(place)
    with report_io_errors(place):
        report = build(draft)
        replace_durably(draft / _REPORT_FILE, json.dumps(attrs.asdict(report)).encode())
        change_owner([draft / _REPORT_FILE], draft.stat())
        if exists(place):
            change_owner((draft, *draft.rglob("*")), place.stat())


@contextmanager
def holding_draft(data: Path, place: Path) -> Iterator[None]:
    """Lock the draft and the old servers while the operator decides, so that neither changes meanwhile."""
    with ExitStack() as locks:
        for directory in (draft_of(place), *find_server_directories(data)):
            lock = DirectoryLock(directory)
            with report_io_errors(directory):
                lock.acquire()
            locks.callback(lock.release)
        yield


def discard_draft(place: Path) -> None:
    with report_io_errors(place):
        shutil.rmtree(draft_of(place))


def commit_draft(data: Path, place: Path) -> tuple[list[Path], RecoveryReport]:
    """Take the remaining steps of `replace_board`, and return its results."""
    with report_io_errors(place):
        require_stopped(data)  # systemd may have started the old board meanwhile
        complete = draft_of(place).rename(staging_path(place, RESCUED_SUFFIX))
        sync_parent(complete)
    return _replace_old_board(complete, data), _take_report(place)


def resume_replacement(data: Path) -> tuple[Path, list[Path], RecoveryReport] | None:
    """Finish a replacement that was interrupted after it had committed, or discard one that had not.

    :returns: the new server's directory and the results of `replace_board`, or None if there is nothing to
        finish.
    """
    with report_io_errors(data):
        for draft in _leftovers(data, RESCUING_SUFFIX):
            if is_in_use(draft):
                raise in_use_error(draft)
            shutil.rmtree(draft)
    for complete in _leftovers(data, RESCUED_SUFFIX):
        require_stopped(data)
        aside, place = _replace_old_board(complete, data), destination_of(complete)
        return place, aside, _take_report(place)
    return None


def _take_report(server: Path) -> RecoveryReport:
    """Read and delete the report. A rescue that an earlier version began has none."""
    path = server / _REPORT_FILE
    with report_io_errors(server):
        if not exists(path):
            return RecoveryReport()
        fields = json.loads(path.read_bytes())
        path.unlink()
    return RecoveryReport(
        tuple(fields["missing_files"]),
        fields["uses_etcd"],
        fields.get("page_url", ""),
        tuple(fields.get("dropped_rows", ())),
    )


def is_replacement_unfinished(data: Path) -> bool:
    """Return whether a replacement was interrupted after it had committed."""
    return bool(_leftovers(data, RESCUED_SUFFIX))


def _leftovers(data: Path, suffix: str) -> list[Path]:
    """Return the directories with this suffix that are in a data directory, or next to that of a single server."""
    beside = data.parent / (data.name + suffix)
    inside = (
        path
        for pattern in (f"*{suffix}", f"*/*{suffix}", f"*/*/{suffix}")
        for path in data.glob(pattern)
        if not any(part.endswith(RETIRED_SUFFIX) for part in path.relative_to(data).parts)
    )
    return [path for path in (beside, *inside) if is_directory(path)]


def _replace_old_board(complete: Path, data: Path) -> list[Path]:
    """Move the old directories aside, and the new server's into place. Each step can be repeated."""
    place = destination_of(complete)
    with report_io_errors(place):
        if complete.parent == place and not exists(complete / DATABASE_FILE):
            shutil.rmtree(complete)  # only this last step was left
            return []
        servers = find_server_directories(data)
        if any(exists(path / HOLD_FILE) for path in servers):
            remember_hold(complete, is_requested=True)  # A recovery must not finish an upgrade.
            change_owner([complete / HOLD_FILE], complete.stat())
        aside = [move_aside(path) for path in servers]
        for reference in find_references(data, place):
            owner = reference.stat()
            aside.append(move_aside(reference))
            # An empty reference would adopt the old board if one of its servers registered first.
            with closing(ReferenceStore(reference)) as store:
                store.open()
                store.write(ReferenceRecord(cluster=read_board_id(complete)))
            change_owner((reference, *reference.iterdir()), owner)
        aside.append(move_aside(place))
        if complete.parent == place:
            change_owner(link_contents(complete), place.stat())
            sync_parent((complete / DATABASE_FILE).rename(place / DATABASE_FILE))
            shutil.rmtree(complete)
        else:
            complete.rename(place)
        sync_parent(complete)
    return [path for path in aside if path is not None]


def find_references(data: Path, server: Path) -> list[Path]:
    """Return the references' directories: in ``data``, next to a server, or next to the default pool."""
    parents = dict.fromkeys(each for each in (data, server.parent) if each.is_relative_to(data))
    places = [each / REFERENCE_DIRECTORY for each in parents]
    if data.name == DEFAULT_POOL:
        places.append(data.with_name(DEFAULT_REFERENCE_DIRECTORY))
    return [each for each in places if exists(each / REFERENCE_FILE)]


def require_stopped(data: Path) -> None:
    servers = find_server_directories(data)
    supervisors = (server.parent for server in servers if server != data)
    for directory in (*servers, *supervisors, data, data / REFERENCE_DIRECTORY, *find_references(data, data)):
        if is_in_use(directory):
            raise in_use_error(directory)


def in_use_error(directory: Path) -> DirectoryInUse:
    return DirectoryInUse(N_("{directory} is in use. Stop the whole board first."), directory=directory)
