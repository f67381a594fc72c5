"""Recovers a board from a lost quorum or a bug, by making a single-server board from the surviving data."""

from collections.abc import Collection, Sequence
from pathlib import Path
from typing import Final

import attrs

from bulletin.core.board.failures import CommandFailed, CommandFailure, format_position
from bulletin.core.board.settings import PAGE_URL
from bulletin.core.errors import N_
from bulletin.core.log.interface import Entry
from bulletin.core.log.membership import BootstrapDocument, Membership
from bulletin.core.repairs.command_names import summarise_command
from bulletin.core.repairs.dropping import Cut, is_disposable_command
from bulletin.core.store.records import RowUnreadable
from bulletin.i18n import UserError
from bulletin.storage.blobs.blob_directory import BlobDirectory
from bulletin.storage.blobs.s3_bucket import Bucket
from bulletin.storage.disk.failure_records import FailureRecords
from bulletin.storage.disk.server_directory import BLOBS_DIRECTORY
from bulletin.storage.offline.blob_sources import hold_blob_sources
from bulletin.storage.offline.bug_errors import Bug, bug_of
from bulletin.storage.offline.offline_copy import ProgressCallback
from bulletin.storage.offline.offline_errors import DAMAGED_SERVER_MESSAGE, report_damage, report_io_errors
from bulletin.storage.offline.offline_reader import (
    OfflineData,
    find_server_directories,
    open_offline_data,
    read_membership,
    require_one_board,
)
from bulletin.storage.offline.repairs import NO_REPAIRS, Repairs, dropped_commands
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
from bulletin.storage.sql.tables import read_streams

_FORKED: Final = N_(
    "{one} and {other} have conflicting histories, probably because one was started from an old copy. "
    "Nothing was changed. They can't be merged, so choose the one to keep with --prefer DIRECTORY."
)
_ESSENTIAL_COMMAND: Final = N_(
    "Command {position} ({kind}) fails, but may have been acknowledged. Cutting it could open access, so "
    "nothing was changed. Install a version that can apply it, which loses nothing, or restore a backup."
)
_UNFETCHED: Final = N_(
    "{name} stopped before it had fetched the later commands from etcd, so nothing was changed. Start the "
    "board, wait until every server has failed again, stop it, and repeat this command."
)

SINGLE_CUTS_MAX: Final = 10
"""Finding a failing command loads the whole board. After this many, the rest of its kind are cut untried."""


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
    :param applied: the index and term of the last entry in the tables.
    :param entries: the log after that entry.
    :param bug: what keeps this version from loading the tables and applying the entries, if anything.
        ``contents`` then counts only the posts before it.
    :param recorded_failure: the command at which the server itself stopped, if any.
    """

    directory: Path
    name: str
    document: BootstrapDocument
    end: tuple[int, int]
    contents: PostSummary
    unreadable_entries: int
    member: bytes
    membership: Membership
    applied: tuple[int, int]
    entries: Sequence[Entry]
    bug: Bug | None
    recorded_failure: CommandFailure | None


def inspect_server(
    directory: Path, repairs: Repairs = NO_REPAIRS, entries: Sequence[Entry] | None = None
) -> SurvivingData:
    """Inspect a stopped server's data without changing it.

    :param entries: the log to apply to its tables, if not its own.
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
        data = offline_data if entries is None else attrs.evolve(offline_data, entries=entries)
        contents, membership, bug = _rehearse(data, repairs)
        return SurvivingData(
            directory,
            str(data.connection.execute("SELECT value FROM meta WHERE key = 'name'").get),
            data.document,
            data.end,
            contents,
            data.unreadable_entries,
            read_member_of_any_version(data.connection),
            membership,
            data.last,
            data.entries,
            bug,
            FailureRecords(directory).command(),
        )


def _rehearse(data: OfflineData, repairs: Repairs) -> tuple[PostSummary, Membership, Bug | None]:
    """Apply the log in memory, up to the first bug. Return the resulting posts, membership and bug."""
    try:
        dropped = {row.key for row in repairs.rows_to_drop(data.connection)}
        return *_apply_log(data, dropped, None), None
    except (CommandFailed, RowUnreadable) as error:
        bug = bug_of(error)
    if isinstance(bug, CommandFailure):
        return *_apply_log(data, dropped, Cut(bug.position)), bug
    return summarise_posts(read_streams(data.connection), data.connection, None), read_membership(data), bug


def _apply_log(
    data: OfflineData, dropped: Collection[int | str], cut: Cut | None
) -> tuple[PostSummary, Membership]:
    board = load_state_machine(data.connection, without=dropped)
    outcomes = [outcome for entry in data.entries for outcome in apply_entry(board, entry, cut)]
    heads, page_url = board.streams.by_name.values(), board.settings.get(PAGE_URL)
    membership = Membership.from_stored(data.document, board.applied_state().membership)
    return summarise_posts(heads, data.connection, page_url, outcomes), membership


def avoid_bug(best: SurvivingData, disks: Sequence[SurvivingData], repairs: Repairs) -> SurvivingData:
    """Return the best log together with the tables from which it can be applied furthest.

    A server with a shorter log may have tables that are past the failing command or the unreadable row.
    """
    log, chosen = best.entries, best
    starts = {best.applied, *((entry.index, entry.term) for entry in log)}
    for disk in disks:
        if chosen.bug is not None and disk is not best and disk.applied in starts:
            rest = [entry for entry in log if entry.index > disk.applied[0]]
            other = disk if rest == [*disk.entries] else inspect_server(disk.directory, repairs, rest)
            chosen = max(chosen, other, key=_reach)
    return chosen


def _reach(disk: SurvivingData) -> tuple[bool, int]:
    return disk.bug is None, disk.bug.position if isinstance(disk.bug, CommandFailure) else 0


def find_missing_servers(disks: Sequence[SurvivingData], best: SurvivingData) -> set[str]:
    """Return the names of the servers that can acknowledge writes, but whose data is not among the disks."""
    if voters := best.membership.voters:
        return {voter.name for voter in voters if all(disk.member != voter.id for disk in disks)}
    known = {name for disk in disks if disk.recorded_failure for name in disk.recorded_failure.servers}
    return known - {disk.name for disk in disks}


def may_have_acknowledged(disks: Sequence[SurvivingData], best: SurvivingData, position: int) -> list[str]:
    """Return the names of the servers that may once have applied a failing command, and so later ones too.

    A reply follows the application. So a server that failed at its first attempt has acknowledged nothing
    from there on. The tables prove nothing, because they lag behind the replies.
    """
    doubtful, membership = find_missing_servers(disks, best), best.membership
    for disk in disks:
        failure = disk.recorded_failure
        can_lead = membership.is_voter(disk.member) or not membership.voters  # With etcd, any server can.
        if can_lead and not (failure and failure.position == position and failure.was_new):
            doubtful.add(disk.name)
    return sorted(doubtful)


def plan_cut(disks: Sequence[SurvivingData], best: SurvivingData, start: int, repairs: Repairs) -> Cut:
    """Return what to drop, to get past the failing command at ``start`` without undoing a restriction.

    :raises UserError: there is no such cut.
    """
    if not may_have_acknowledged(disks, best, start):
        return Cut(start)
    for disk in disks:
        if disk.recorded_failure and disk.recorded_failure.lacks_entries:
            raise UserError(_UNFETCHED, name=disk.name)
    tail = dict(dropped_commands(best.entries, Cut(start)))
    disposable = {
        at: summarise_command(each).kind for at, each in tail.items() if is_disposable_command(each)
    }
    failing, positions = start, frozenset[int]()
    with open_offline_data(best.directory) as stored, report_io_errors(best.directory):
        data = attrs.evolve(stored, entries=best.entries)
        rows = {row.key for row in repairs.rows_to_drop(data.connection)}
        while failing in disposable and failing not in positions:  # A stand-in can fail too.
            positions |= {failing}
            if len(positions) > SINGLE_CUTS_MAX:
                positions |= {
                    at for at in disposable if at > failing and disposable[at] == disposable[failing]
                }
            try:
                _apply_log(data, rows, Cut(start, positions))
            except CommandFailed as error:
                failing = error.position
            else:
                return Cut(start, positions)
    if tail.keys() == disposable.keys():
        return Cut(start)
    kind = summarise_command(tail[failing]).kind
    raise UserError(_ESSENTIAL_COMMAND, position=format_position(failing), kind=kind)


def most_up_to_date(disks: Sequence[SurvivingData]) -> SurvivingData:
    """Return the most up-to-date data, which includes every acknowledged post that any of the servers has.

    As in a Raft election, the latest term of the last entry wins, then the longest log.

    :raises ForkedData: no server has all that the others have committed.
    :raises DataDamaged: a post that the comparison needs is damaged.
    :raises UserError: the servers belong to different boards.
    """
    require_one_board({disk.directory: disk.document.cluster for disk in disks})
    best, *others = sorted(disks, key=lambda disk: (disk.end, _reach(disk)), reverse=True)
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
    repairs: Repairs = NO_REPAIRS,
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
            # A server that has run since the inspection has newer data, which must not be lost.
            is_unchanged = offline_data.last == best.applied and offline_data.end <= best.end
            contents = bootstrap_from(
                attrs.evolve(offline_data, entries=best.entries) if is_unchanged else offline_data,
                draft,
                name,
                progress,
                lambda tables, blobs: copy_blobs(tables, sources, blobs.put, progress),
                BlobDirectory(best.directory / BLOBS_DIRECTORY).size(),
                bucket,
                repairs,
            )
        return RecoveryReport(
            contents.missing_files,
            uses_etcd=not best.membership.voters,
            page_url=contents.page_url,
            dropped_rows=contents.dropped_rows,
        )

    return replace_board(data, place, build)


def resume_rescue(data: Path) -> tuple[SurvivingData, list[Path], RecoveryReport] | None:
    """Finish a rescue that was interrupted after it had committed, or discard one that had not.

    :returns: the new server's data followed by the results of :func:`rescue`, or None if there is nothing to finish.
    """
    resumed = resume_replacement(data)
    return None if resumed is None else (inspect_server(resumed[0]), *resumed[1:])
