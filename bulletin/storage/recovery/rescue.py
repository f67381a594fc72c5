"""Recovers a board that has lost its quorum, by making a new single-server board from the surviving data."""

from collections.abc import Sequence
from pathlib import Path
from typing import Final

import attrs

from bulletin.core.board.settings import PAGE_URL
from bulletin.core.errors import N_
from bulletin.core.log.membership import BootstrapDocument, Membership
from bulletin.i18n import UserError
from bulletin.storage.blobs.blob_directory import BlobDirectory
from bulletin.storage.blobs.s3_bucket import Bucket
from bulletin.storage.disk.server_directory import BLOBS_DIRECTORY
from bulletin.storage.offline.blob_sources import hold_blob_sources
from bulletin.storage.offline.offline_copy import ProgressCallback
from bulletin.storage.offline.offline_errors import DAMAGED_SERVER_MESSAGE, report_damage, report_io_errors
from bulletin.storage.offline.offline_reader import (
    find_server_directories,
    open_offline_data,
    require_one_board,
)
from bulletin.storage.offline.server_lineage import have_forked
from bulletin.storage.recovery.backup_blobs import copy_blobs
from bulletin.storage.recovery.replacement import (
    RecoveryReport,
    in_use_error,
    replace_board,
    resume_replacement,
)
from bulletin.storage.recovery.restore import bootstrap_from
from bulletin.storage.sql.log_replay import PostSummary, apply_entry, load_state_machine, summarise_posts
from bulletin.storage.sql.migrations import read_member_of_any_version

_FORKED: Final = N_(
    "{one} and {other} have conflicting histories, probably because one was started from an old copy. "
    "Nothing was changed. They can't be merged, so choose the one to keep with --prefer DIRECTORY."
)


class ForkedData(UserError):
    """Two servers' histories have forked. The values are their directories, ``one`` and ``other``."""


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
            raise in_use_error(directory)
        board = load_state_machine(offline_data.connection)
        outcomes = [outcome for entry in offline_data.entries for outcome in apply_entry(board, entry)]
        index, term = offline_data.last
        if offline_data.entries:
            index, term = offline_data.entries[-1].index, offline_data.entries[-1].term
        name = offline_data.connection.execute("SELECT value FROM meta WHERE key = 'name'").get
        return SurvivingData(
            directory,
            str(name),
            offline_data.document,
            (term, index),
            summarise_posts(
                board.streams.by_name.values(),
                offline_data.connection,
                board.settings.get(PAGE_URL),
                outcomes,
            ),
            offline_data.unreadable_entries,
            read_member_of_any_version(offline_data.connection),
            Membership.from_stored(offline_data.document, board.applied_state().membership),
        )


def most_up_to_date(disks: Sequence[SurvivingData]) -> SurvivingData:
    """Return the most up-to-date data, which includes every acknowledged post that any of the servers has.

    As in a Raft election, the latest term of the last entry wins, then the longest log.

    :raises ForkedData: no server has all that the others have committed.
    :raises DataDamaged: a post that the comparison needs is damaged.
    :raises UserError: the servers belong to different boards.
    """
    require_one_board({disk.directory: disk.document.cluster for disk in disks})
    best, *others = sorted(disks, key=lambda disk: disk.end, reverse=True)
    for disk in others:
        if have_forked(disk.directory, best.directory):
            raise ForkedData(_FORKED, one=disk.directory, other=best.directory)
    return best


def drop_forks(disks: Sequence[SurvivingData], preferred: Path) -> list[SurvivingData]:
    """Return the disks that share the history in a directory, or none if no disk is from there.

    :raises UserError: as `most_up_to_date` does.
    """
    servers = {server.resolve() for server in find_server_directories(preferred)}
    if not (chosen := [disk for disk in disks if disk.directory.resolve() in servers]):
        return []
    best = most_up_to_date(chosen)
    return [
        disk
        for disk in disks
        if disk.document.cluster == best.document.cluster and not have_forked(disk.directory, best.directory)
    ]


def rescue(
    best: SurvivingData,
    place: Path,
    name: str,
    data: Path,
    progress: ProgressCallback,
    others: Sequence[Path] = (),
    bucket: Bucket | None = None,
) -> tuple[list[Path], RecoveryReport]:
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

    def build(draft: Path) -> RecoveryReport:
        with (
            report_damage(best.directory, DAMAGED_SERVER_MESSAGE),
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
        return RecoveryReport(
            contents.missing_files, uses_etcd=not best.membership.voters, page_url=contents.page_url
        )

    return replace_board(data, place, build)


def resume_rescue(data: Path) -> tuple[SurvivingData, list[Path], RecoveryReport] | None:
    """Finish a rescue that was interrupted after it had committed, or discard one that had not.

    :returns: the new server's data followed by the results of :func:`rescue`, or None if there is nothing to finish.
    """
    resumed = resume_replacement(data)
    return None if resumed is None else (inspect_server(resumed[0]), *resumed[1:])
