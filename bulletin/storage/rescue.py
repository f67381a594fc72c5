"""Recovers a board that has lost its quorum, by making a new single-server board from the surviving data."""

import json
import shutil
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path
from typing import Final

import attrs

from bulletin.core.errors import N_
from bulletin.core.log.membership import BootstrapDocument, Membership
from bulletin.core.reference.registration import ReferenceRecord
from bulletin.i18n import UserError
from bulletin.storage.backup_blobs import copy_blobs
from bulletin.storage.blob_directory import BlobDirectory
from bulletin.storage.blob_sources import hold_blob_sources
from bulletin.storage.directory_lock import (
    sync_parent,
)
from bulletin.storage.filesystem import replace_durably
from bulletin.storage.log_replay import PostSummary, apply_entry, load_state_machine, summarise_posts
from bulletin.storage.migrations import read_member_of_any_version
from bulletin.storage.offline_copy import ProgressCallback
from bulletin.storage.offline_errors import DAMAGED_SERVER_MESSAGE, report_damage, report_io_errors
from bulletin.storage.offline_moves import destination_of, link_contents, move_aside, staging_path
from bulletin.storage.offline_reader import (
    RESCUED_SUFFIX,
    RESCUING_SUFFIX,
    find_server_directories,
    is_in_use,
    open_offline_data,
    read_board_id,
    require_one_board,
)
from bulletin.storage.reference_state import FILE_NAME as REFERENCE_FILE, ReferenceStore
from bulletin.storage.restore import bootstrap_from, change_owner
from bulletin.storage.s3_bucket import Bucket
from bulletin.storage.server_directory import BLOBS_DIRECTORY, DATABASE_FILE, RETIRED_SUFFIX

REFERENCE_DIRECTORY: Final = "reference"
"""The reference keeps its data in a directory of this name, next to the servers' directories."""

_REPORT_FILE: Final = "rescue.json"
"""Holds the report in the new server's directory until the rescue ends, which may take a second run."""


@attrs.frozen
class RescueReport:
    """The result of a rescue, for display to the operator.

    :param missing_files: the attachments that are incomplete.
    :param uses_etcd: whether the old board kept its log in etcd.
    """

    missing_files: Sequence[str] = ()
    uses_etcd: bool = False


@attrs.frozen
class SurvivingData:
    """Describes the data that survives in a stopped server's directory.

    :param name: the server's name.
    :param document: the board's bootstrap document.
    :param end: the term and index of the last entry in the server's log.
    :param contents: a summary of the board's posts after the whole log is applied.
    :param unreadable_entries: a lower bound on the number of unreadable entries at the end of the log.
    :param member: the server's id.
    :param membership: the cluster's membership as this server last knew it.
    """

    directory: Path
    name: str
    document: BootstrapDocument
    end: tuple[int, int]
    contents: PostSummary
    unreadable_entries: int
    member: bytes
    membership: Membership


class DirectoryInUse(UserError):
    """The directory is locked by a running server or reference."""


def inspect_server(directory: Path) -> SurvivingData:
    """Inspect a stopped server's data without changing it.

    :raises DirectoryInUse: the server is running.
    :raises UserError: the data can't be read.
    """
    with (
        open_offline_data(directory) as offline_data,
        report_io_errors(directory),
        report_damage(directory, DAMAGED_SERVER_MESSAGE),
    ):
        if offline_data.is_running:
            raise _in_use_error(directory)
        board = load_state_machine(offline_data.connection)
        for entry in offline_data.entries:
            apply_entry(board, entry)
        index, term = offline_data.last
        if offline_data.entries:
            index, term = offline_data.entries[-1].index, offline_data.entries[-1].term
        name = offline_data.connection.execute("SELECT value FROM meta WHERE key = 'name'").get
        return SurvivingData(
            directory,
            str(name),
            offline_data.document,
            (term, index),
            summarise_posts(board),
            offline_data.unreadable_entries,
            read_member_of_any_version(offline_data.connection),
            Membership.from_stored(offline_data.document, board.applied_state().membership),
        )


def most_up_to_date(disks: Sequence[SurvivingData]) -> SurvivingData:
    """Return the most up-to-date data, which includes every acknowledged post that any of the servers has.

    As in a Raft election, the latest term of the last entry wins, then the longest log.

    :raises UserError: the servers belong to different boards.
    """
    require_one_board({disk.directory: disk.document.cluster for disk in disks})
    return max(disks, key=lambda disk: disk.end)


def rescue(
    best: SurvivingData,
    place: Path,
    name: str,
    data: Path,
    progress: ProgressCallback,
    others: Sequence[Path] = (),
    bucket: Bucket | None = None,
) -> tuple[list[Path], RescueReport]:
    """Create a new single-server board from surviving data.

    The old directories stay untouched until the new one is complete.

    :param best: the new board's initial data.
    :param place: the new server's directory. An existing one is moved aside.
    :param name: the new server's name.
    :param data: this machine's data directory. The other servers' and the reference's directories in it are
        moved aside too.
    :param others: the directories of other servers, which supply the blobs that the best one lacks.
    :param bucket: where the new board keeps its blobs, if not in its directory.
    :returns: the new paths of the directories that were moved aside, and the report.
    :raises DataDamaged: the best data is damaged. Nothing has changed.
    :raises UserError: the rescue failed.
    """
    _require_stopped(data)
    draft = staging_path(place, RESCUING_SUFFIX)
    with report_io_errors(place), report_damage(best.directory, DAMAGED_SERVER_MESSAGE):
        with (
            hold_blob_sources(best.directory, others) as sources,
            open_offline_data(best.directory) as offline_data,
        ):
            contents = bootstrap_from(
                offline_data,
                draft,
                name,
                progress,
                lambda tables, blobs: copy_blobs(tables, sources, blobs.put, progress),
                BlobDirectory(best.directory / BLOBS_DIRECTORY).size(),
                bucket,
            )
        report = RescueReport(contents.missing_files, uses_etcd=not best.membership.voters)
        replace_durably(draft / _REPORT_FILE, json.dumps(attrs.asdict(report)).encode())
        change_owner([draft / _REPORT_FILE], draft.stat())
        if place.exists():
            change_owner((draft, *draft.rglob("*")), place.stat())
        _require_stopped(data)  # systemd may have started the old board meanwhile
        complete = draft.rename(staging_path(place, RESCUED_SUFFIX))
        sync_parent(complete)
    return _replace_old_board(complete, data), _take_report(place)


def resume_rescue(data: Path) -> tuple[SurvivingData, list[Path], RescueReport] | None:
    """Finish a rescue that was interrupted after it had committed, or discard one that had not.

    :returns: the new server's data followed by the results of :func:`rescue`, or None if there is nothing to finish.
    """
    with report_io_errors(data):
        for draft in _leftovers(data, RESCUING_SUFFIX):
            if is_in_use(draft):
                raise _in_use_error(draft)
            shutil.rmtree(draft)
    for complete in _leftovers(data, RESCUED_SUFFIX):
        _require_stopped(data)
        aside = _replace_old_board(complete, data)
        place = destination_of(complete)
        return inspect_server(place), aside, _take_report(place)
    return None


def _take_report(server: Path) -> RescueReport:
    """Read and delete the report. A rescue that an earlier version began has none."""
    path = server / _REPORT_FILE
    with report_io_errors(server):
        if not path.exists():
            return RescueReport()
        fields = json.loads(path.read_bytes())
        path.unlink()
    return RescueReport(tuple(fields["missing_files"]), fields["uses_etcd"])


def is_rescue_unfinished(data: Path) -> bool:
    """Return whether a rescue was interrupted after it had committed."""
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
    return [path for path in (beside, *inside) if path.is_dir()]


def _replace_old_board(complete: Path, data: Path) -> list[Path]:
    """Move the old directories aside, and the new server's into place. Each step can be repeated."""
    place = destination_of(complete)
    with report_io_errors(place):
        if complete.parent == place and not (complete / DATABASE_FILE).exists():
            shutil.rmtree(complete)  # only this last step was left
            return []
        aside = [move_aside(path) for path in find_server_directories(data)]
        for reference in _find_references(data, place):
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


def _find_references(data: Path, server: Path) -> list[Path]:
    """Return the references' directories in a data directory: at its top, and next to a server."""
    parents = dict.fromkeys(each for each in (data, server.parent) if each.is_relative_to(data))
    return [
        each / REFERENCE_DIRECTORY
        for each in parents
        if (each / REFERENCE_DIRECTORY / REFERENCE_FILE).exists()
    ]


def _require_stopped(data: Path) -> None:
    servers = find_server_directories(data)
    supervisors = (server.parent for server in servers if server != data)
    for directory in (*servers, *supervisors, data / REFERENCE_DIRECTORY):
        if is_in_use(directory):
            raise _in_use_error(directory)


def _in_use_error(directory: Path) -> DirectoryInUse:
    return DirectoryInUse(N_("{directory} is in use. Stop the whole board first."), directory=directory)
