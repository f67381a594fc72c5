"""The ``restore`` and ``rescue`` commands, which make a new board from a backup or from surviving data."""

import re
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Final

import attrs
from twisted.internet.defer import CancelledError
from twisted.internet.threads import deferToThread

from bulletin.cli.admin.backup import (
    describe_contents,
    json_fields,
    parse_path,
    report_missing_files,
    skip_template,
)
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.old_copies import remember_backup
from bulletin.cli.admin.recovery_steps import print_next_steps, warn_of_old_address
from bulletin.cli.admin.repairs import (
    CUT,
    DROP_ROW,
    plan_repairs,
    report_cut,
    report_dropped_rows,
    warn_of_missing_data,
)
from bulletin.cli.admin.restore_checks import (
    check_attachments,
    choose_backup,
    choose_board,
    warn_of_other_board,
)
from bulletin.cli.admin.restore_preview import describe_merge, merge_fields, warn_of_gaps
from bulletin.cli.arguments import REPEATED_TEXT
from bulletin.cli.parser import YES, Argument, command
from bulletin.core.errors import N_
from bulletin.core.log.membership import ID_BYTES
from bulletin.core.repairs.dropping import Cut
from bulletin.i18n import UserError
from bulletin.roles.machine.topology_file import load_topology, update_topology
from bulletin.roles.supervisor.layout import LAYOUT_FILE
from bulletin.runtime.option_types import DIRECTORY, FILE_NAME, FLAG, NAME, Option, OptionType
from bulletin.storage.blobs.s3_address import S3Address
from bulletin.storage.blobs.s3_bucket import Bucket
from bulletin.storage.data_pool import DEFAULT_POOL, DIRECTORY_PREFIX
from bulletin.storage.disk.server_directory import QUARANTINE_DIRECTORY
from bulletin.storage.offline.backup_file import reading_backup
from bulletin.storage.offline.bug_errors import StoppedByBug
from bulletin.storage.offline.later_data import find_later_data
from bulletin.storage.offline.offline_copy import ProgressCallback
from bulletin.storage.offline.offline_errors import (
    DataDamaged,
    no_data_error,
    report_io_errors,
)
from bulletin.storage.offline.offline_reader import (
    find_server_directories,
    read_membership,
    require_one_board,
)
from bulletin.storage.offline.repairs import NO_REPAIRS, Repairs
from bulletin.storage.offline.siblings import find_board_id
from bulletin.storage.recovery.replacement import (
    REFERENCE_DIRECTORY,
    DirectoryInUse,
    RecoveryReport,
    commit_draft,
    discard_draft,
    draft_of,
    find_references,
    holding_draft,
    require_stopped,
    resume_replacement,
    write_draft,
)
from bulletin.storage.recovery.rescue import (
    ForkedData,
    SurvivingData,
    avoid_bug,
    drop_forks,
    inspect_server,
    most_up_to_date,
    rescue as rescue_disk,
    resume_rescue,
)
from bulletin.storage.recovery.restore import (
    remove_blobs_from,
    require_empty_directory,
    restore as restore_backup,
)
from bulletin.storage.sql.log_replay import PostSummary
from bulletin.system.paths import exists

FIRST_SERVER_NAME: Final = "server1"
"""The name of the first server that ``bulletin-board`` starts."""

_SERVER_NAME: Final = Option(
    "name",
    NAME,
    N_(
        "the name of the restored server, if you start each server yourself; omit it if you use "
        "bulletin-board"
    ),
)


_NEW_BOARD_LACKS_FILES: Final = N_(
    "The new board works, but lacks these attachments, which were missing or damaged. Another backup may have "
    "them."
)

_EXPIRY_RESUMES: Final = N_(
    "The new board has a period after which posts expire, so in seven days it deletes the old ones. Once it "
    "runs, you can see and change the period with: {command}"
)

_UNDOES_CHANGES: Final = N_(
    "A restore undoes everything since the backup, including removals, erasures, password changes, "
    "revocations and blocks, so old passwords, tokens and links work again. Repeat those changes as soon as "
    "the board runs, and ask its users to repeat theirs."
)

_REPLACES_BOARD: Final = N_(
    "This replaces the board in {directory} with the backup. Its data is moved aside."
)

_BRING_BACK: Final = Option(
    "bring-back",
    REPEATED_TEXT,
    N_("restore this person, channel or space as the backup has it, despite later changes; may be repeated"),
)

_FILES: Final = Option(
    "files", OptionType(S3Address.parse), N_("put the new board's attachments into this store: s3://BUCKET")
)


@command(
    "restore",
    N_(
        "Creates a board in --data from the backup FILE, and prints how to start it. If FILE is a directory "
        "of incremental backups, the one that supersedes all others is used. If --data holds a board, "
        "stop that first: after confirmation, its data is moved aside. Its later removals, erasures, deletions "
        "and other restrictions stay in force."
    ),
    Argument(N_("FILE"), "file", FILE_NAME),
    options=(
        _SERVER_NAME,
        _FILES,
        Option("into-pool", FLAG, N_("--data is the --data-pool of the servers, even if it is empty")),
        Option("allow-missing", FLAG, N_("replace a board even if the backup lacks attachments")),
        _BRING_BACK,
        Option("exactly", FLAG, N_("undo all later changes, including removals, erasures and new passwords")),
        DROP_ROW,
        YES,
    ),
)
async def restore(
    admin: Admin,
    file: str,
    name: str | None,
    files: S3Address | None,
    *,
    into_pool: bool,
    allow_missing: bool,
    bring_back: tuple[str, ...] | None,
    exactly: bool,
    drop_row: tuple[str, ...] | None,
    yes: bool,
) -> int:
    show, chosen = admin.show, await choose_backup(admin, parse_path(file))
    path, bucket = chosen.file, _bucket(files)
    choose_board(admin, chosen)
    data, uses_etcd = _machine_directory(admin.options["data"]), _used_etcd(path)
    if (resumed := await deferToThread(resume_replacement, data)) is not None:
        _print_moved(admin, resumed[1])
    require_stopped(data)
    old = find_server_directories(data)
    if name is not None and admin.options["data"] == data / name and not old:
        directory = data / name  # no server is replaced, so the operator may choose any
    else:
        directory, name = _restore_target(data, old, name, into_pool=into_pool)
    if not chosen.is_complete:
        show.notice(N_("This backup may be incomplete. Another one may have more posts."))
    warn_of_other_board(admin, chosen, data)
    later, unreadable = (None, {}) if exactly else await deferToThread(find_later_data, data, path)
    warn_of_gaps(admin, later, unreadable)
    repairs = Repairs(
        drop_rows=drop_row or (), later=later.board if later else None, bring_back=bring_back or ()
    )
    replaces_board = (
        old
        or later
        or exists(data / LAYOUT_FILE)
        or exists(data / REFERENCE_DIRECTORY)
        or find_references(data, data)
    )
    if replaces_board and not allow_missing:
        await check_attachments(admin, path)
    # If there is data from after the backup, the question comes once the draft of the new board is written.
    # Only then is it known which later changes the restore keeps.
    if later is None and old:
        await _confirm_restore(admin, [show.translate(_UNDOES_CHANGES)], data, yes=yes)
    elif later is None:
        show.say(_UNDOES_CHANGES)
    if replaces_board:
        contents = await admin.run_in_thread(
            partial(_write_draft, path, data, directory, name, bucket, repairs)
        )
        if later is not None and contents.kept is not None:
            preview = [*describe_merge(admin, later, contents.kept, path, repairs.bring_back)]
            await _confirm_draft(admin, preview, data, directory, bucket, yes=yes)
        _record_old_cluster(directory.parent, find_board_id(old) or bytes(ID_BYTES))
        aside, _ = await deferToThread(commit_draft, data, directory)
    else:
        create = partial(restore_backup, path, directory, name, bucket=bucket, repairs=repairs)
        contents, aside = await admin.run_in_thread(create), []
    remember_backup(admin, data, path)
    report_dropped_rows(admin, contents.dropped_rows, repairs)
    show.say(N_("The new board has {contents}."), contents=describe_contents(admin, contents))
    _print_moved(admin, aside)
    print_next_steps(admin, directory, name, files, uses_etcd=uses_etcd)
    warn_of_old_address(admin, contents.page_url)
    if contents.has_period:
        show.notice(_EXPIRY_RESUMES, command=admin.command("expire"))
    missing, fields = contents.missing_files, json_fields(contents)
    show.record(
        directory=str(directory),
        name=name,
        **fields,
        missing=missing,
        aside=[*map(str, aside)],
        dropped_rows=contents.dropped_rows,
        **merge_fields(later, contents.kept),
    )
    return report_missing_files(admin, _NEW_BOARD_LACKS_FILES, missing)


def _used_etcd(file: Path) -> bool:
    with reading_backup(file) as backup:
        return not read_membership(backup).voters


def _restore_target(
    data: Path, old: Sequence[Path], name: str | None, *, into_pool: bool
) -> tuple[Path, str]:
    """Return the directory and the name of the restored server: those that the next start will use.

    :param old: the directories of the servers that are in ``data`` now.
    """
    if len({server.parent for server in old}) > 1:  # a rehearsal, or another board, must not be moved aside
        require_one_board({server: board for server in old if (board := find_board_id([server]))})
    home = old[0].parent if old and old[0] != data else data
    if exists(home / LAYOUT_FILE):
        topology = load_topology(home)
        expected = FIRST_SERVER_NAME if topology is None else topology.own.server_names[0]
    elif into_pool or home.name == DEFAULT_POOL or any(home.glob(f"{DIRECTORY_PREFIX}*.lock")):
        expected = f"{DIRECTORY_PREFIX}1"
    elif not old:
        return _first_server(data, name)
    elif old[0] != data:
        expected = name or old[0].name
    elif name is None:
        raise UserError(N_("{directory} is the directory of one server. Add its --name."), directory=data)
    else:
        return data, name
    if name not in {None, expected}:
        template = N_("The restored server in {directory} must be named {name}. Omit --name.")
        raise UserError(template, directory=home, name=expected)
    return home / expected, expected


async def _confirm_restore(admin: Admin, consequences: Sequence[str], data: Path, *, yes: bool) -> None:
    """Print what replacing the board means, and ask unless ``--yes`` was given."""
    show = admin.show
    # Scripts rely on an empty standard error after a success.
    print_line = show.line if yes else show.console.print_error
    for line in (*consequences, show.translate(_REPLACES_BOARD, directory=data)):
        print_line(line)
    await admin.approve_plan(yes=yes, dry_run=False)


async def _confirm_draft(
    admin: Admin, preview: Sequence[str], data: Path, place: Path, bucket: Bucket | None, *, yes: bool
) -> None:
    """Ask about a board that is already written, and remove it again unless the operator agrees."""
    try:
        with holding_draft(data, place):
            await _confirm_restore(admin, preview, data, yes=yes)
    except UserError, CancelledError:
        if bucket is not None:
            await deferToThread(remove_blobs_from, bucket, draft_of(place))
        await deferToThread(discard_draft, place)
        raise


def _write_draft(
    file: Path,
    data: Path,
    place: Path,
    name: str,
    bucket: Bucket | None,
    repairs: Repairs,
    progress: ProgressCallback,
) -> PostSummary:
    """Prepare the board that will replace the one in ``data``, and return its contents."""
    restored: list[PostSummary] = []

    def build(draft: Path) -> RecoveryReport:
        restored.append(restore_backup(file, draft, name, progress, bucket, repairs))
        return RecoveryReport(restored[0].missing_files)

    write_draft(data, place, build)
    return restored[0]


def _print_moved(admin: Admin, aside: Sequence[Path]) -> None:
    for path in aside:
        admin.print_item(
            N_("The old data was moved to {directory}. Delete it once the new board works."), directory=path
        )


def _bucket(files: S3Address | None) -> Bucket | None:
    return None if files is None else Bucket(files, is_patient=True)


@command(
    "rescue",
    N_(
        "Use this if most servers are permanently lost, or if a bug stops them all. Stop the whole board "
        "first. The command "
        "compares the server data in --data and in each DIRECTORY (such as the disk of a failed "
        "machine). After confirmation, it creates a single-server board in --data from the most "
        "recent data."
    ),
    Argument(N_("DIRECTORY"), "others", DIRECTORY, optional=True, many=True),
    options=(
        _SERVER_NAME,
        _FILES,
        Option("prefer", DIRECTORY, N_("if histories conflict: keep the one that this directory belongs to")),
        CUT,
        DROP_ROW,
        YES,
    ),
)
async def rescue(
    admin: Admin,
    others: tuple[str, ...],
    name: str | None,
    files: S3Address | None,
    prefer: Path | None,
    *,
    cut: int | None,
    drop_row: tuple[str, ...] | None,
    yes: bool,
) -> int:
    repairs = Repairs(None if cut is None else Cut(cut), drop_row or ())
    admin.require_unambiguous_board()
    data = _machine_directory(admin.options["data"])
    if (resumed := await deferToThread(resume_rescue, data)) is not None:
        disk, aside, report = resumed
        admin.print_item(N_("An interrupted rescue has now been finished."))
        report_dropped_rows(admin, report.dropped_rows, repairs)
        return _report_rescue(admin, disk.directory, disk.name, aside, files, report)
    servers = _find_surviving_servers(
        admin.options["data"], [*map(parse_path, others), *filter(None, [prefer])]
    )
    disks = await _inspect_servers(admin, servers, repairs)
    quarantined = _find_quarantined(servers)
    if disks:  # Quarantined data may have diverged, so the operator decides whether it competes with these.
        for directory in quarantined:
            template = N_("{directory} may have more posts. To compare it too, add it to this command.")
            admin.print_item(template, directory=directory)
    else:
        disks = await _inspect_servers(admin, quarantined, repairs)
        servers += quarantined
    names = {disk.directory: disk.name for disk in disks}
    local = {server: names.get(server) for server in servers if server in find_server_directories(data)}
    while disks:
        try:
            if prefer is not None and not (disks := await deferToThread(drop_forks, disks, prefer)):
                break
            best, repairs = await _choose_disk(admin, disks, repairs, yes=yes)
            target, server_name = _prepare_target(data, name, best, local)
            aside, report = await admin.run_in_thread(
                partial(
                    rescue_disk,
                    best,
                    target,
                    server_name,
                    data,
                    others=servers,
                    bucket=_bucket(files),
                    repairs=repairs,
                )
            )
        except DataDamaged as error:  # only the copy verifies every post
            admin.print_item(skip_template(error), **error.values)
            disks.remove(next(disk for disk in disks if disk.directory == error.values["place"]))
        else:
            report_dropped_rows(admin, report.dropped_rows, repairs)
            report_cut(admin, best)
            return _report_rescue(admin, target, server_name, aside, files, report)
    raise UserError(N_("No server has intact data. Restore a backup."))


async def _inspect_servers(admin: Admin, servers: Sequence[Path], repairs: Repairs) -> list[SurvivingData]:
    """Return the data of the servers that have any, and say why each of the others is left out."""
    disks = []
    for server in servers:
        try:
            disks.append(await deferToThread(inspect_server, server, repairs))
        except DirectoryInUse, StoppedByBug:  # Its data is intact, and may be the newest.
            raise
        except UserError as error:
            admin.print_item(skip_template(error), **error.values)
    return disks


def _find_quarantined(servers: Sequence[Path]) -> list[Path]:
    """Return the servers' ``damaged`` folders that have data, except those that are among the servers."""
    named = {server.resolve() for server in servers}
    found = (each for server in servers for each in find_server_directories(server / QUARANTINE_DIRECTORY))
    return [each for each in found if each.resolve() not in named]


def _find_surviving_servers(data: Path, others: Sequence[Path]) -> list[Path]:
    """Return each server's directory once. ``data`` may have none, but each of the others must have one."""
    servers = {server.resolve(): server for server in find_server_directories(data)}
    for directory in others:
        if not (found := find_server_directories(directory)):
            template = N_(
                "No server data was found in {directory}, so nothing was changed. Specify the data directory of a "
                "server or a board, and check that its disk is mounted and that you may read it."
            )
            raise UserError(template, directory=directory)
        for server in found:
            servers.setdefault(server.resolve(), server)
    if not servers:
        raise no_data_error(data)
    return [*servers.values()]


def _machine_directory(data: Path) -> Path:
    """Return the directory whose board is replaced. A supervisor's servers can only be replaced together."""
    is_supervised = re.fullmatch(r"server\d+", data.name) and exists(data.parent / LAYOUT_FILE)
    return data.parent if is_supervised else data


async def _choose_disk(
    admin: Admin, disks: list[SurvivingData], repairs: Repairs, *, yes: bool
) -> tuple[SurvivingData, Repairs]:
    """Show what each disk has. Return the best one and its repairs, once the operator has confirmed them."""
    try:
        best = await deferToThread(most_up_to_date, disks)
    except ForkedData:
        _print_contents(admin, disks, None)
        raise
    best = await deferToThread(avoid_bug, best, disks, repairs)
    disks = [best if disk.directory == best.directory else disk for disk in disks]
    _print_contents(admin, disks, best)
    is_repair = repairs != NO_REPAIRS or any(disk.bug or disk.recorded_failure for disk in disks)
    (warn_of_missing_data if is_repair else _print_risk)(admin, disks, best)
    repairs = await plan_repairs(admin, disks, best, repairs)
    if not (best.contents.posts or is_repair):
        raise UserError(
            N_("No posts were found, so nothing was changed. Specify another server's data directory.")
        )
    if not yes:
        question = N_("Create a new board from the data in {directory}? [y/N]")
        await admin.confirm(question, directory=best.directory)
    return best, repairs


def _prepare_target(
    data: Path, name: str | None, best: SurvivingData, local: Mapping[Path, str | None]
) -> tuple[Path, str]:
    """Return the directory and the name of the rescued server: those of a server in ``data``, if there is one.

    :param local: the names of the servers in ``data`` by directory, with None for those that are unreadable.
    """
    if not local:
        return _first_server(data, name)
    target = max(local, key=lambda server: (server == best.directory, local[server] is not None))
    # A board's directory has one subdirectory for each server, named after it.
    name = local[target] or name or (None if target == data else target.name)
    if name is None:
        raise UserError(
            N_("The name of the server in {directory} cannot be read. Add --name."), directory=data
        )
    _record_old_cluster(target.parent, best.document.cluster)
    return target, name


def _record_old_cluster(machine: Path, cluster: bytes) -> None:
    """Let the next start see that the cluster has changed. A topology of format 11 doesn't name the old one."""
    if (topology := load_topology(machine)) is not None and not topology.cluster:
        update_topology(machine, lambda latest: attrs.evolve(latest, cluster=cluster))


def _report_rescue(
    admin: Admin,
    target: Path,
    name: str,
    aside: Sequence[Path],
    files: S3Address | None,
    report: RecoveryReport,
) -> int:
    """Print the outcome of a rescue and the next steps, and return the exit status."""
    missing, uses_etcd = report.missing_files, report.uses_etcd
    admin.print_item(N_("{name} is now the board's only server."), name=name)
    _print_moved(admin, aside)
    print_next_steps(admin, target, name, files, uses_etcd=uses_etcd)
    warn_of_old_address(admin, report.page_url)
    admin.show.record(
        directory=str(target),
        name=name,
        aside=[*map(str, aside)],
        missing=missing,
        dropped_rows=report.dropped_rows,
    )
    return report_missing_files(admin, _NEW_BOARD_LACKS_FILES, missing)


def _print_contents(admin: Admin, disks: list[SurvivingData], best: SurvivingData | None) -> None:
    for disk in disks:
        directory, contents, lost_entries = str(disk.directory), disk.contents, disk.unreadable_entries
        admin.print_item(
            N_("{directory} has {contents}."),
            directory=directory,
            contents=describe_contents(admin, contents),
        )
        if lost_entries:
            admin.print_item(
                N_(
                    "The newest data in this directory is damaged: at least {number} changes (such as posts) "
                    "are missing from it."
                ),
                number=lost_entries,
            )
        fields = json_fields(contents)
        admin.show.record(directory=directory, best=disk is best, lacks_entries=lost_entries, **fields)


def _print_risk(admin: Admin, disks: list[SurvivingData], best: SurvivingData) -> None:
    """Print what a rescue from these disks can lose."""
    members = len(best.membership.voters)
    startable = {disk.member for disk in disks if disk.directory.name != QUARANTINE_DIRECTORY}
    available = sum(map(best.membership.is_voter, startable))
    template = N_(
        "Found the data of {here} of {members} voters. The most recent posts may be lost if only the "
        "missing servers had them."
    )
    if not members:
        template = N_(
            "This board used etcd. If etcd still has the board's data, you need no rescue: start the "
            "servers, and nothing is lost. A rescue may lose the most recent posts if only other "
            "servers had them."
        )
    elif available > members // 2:
        template = N_(
            "Found the data of {here} of {members} voters, which is a quorum. Start these servers "
            "instead, and nothing is lost."
        )
    admin.print_item(template, here=available, members=members)


def _first_server(data: Path, name: str | None) -> tuple[Path, str]:
    """Return the data directory and the name of the first server of a recovered board.

    :param data: the directory of one server if ``name`` is given; otherwise that of the whole board, in which
        the server gets a subdirectory.
    :param name: the server's name, or None to use the default.
    :raises UserError: ``name`` is None and ``data`` is not empty.
    """
    if name is not None:
        return data, name
    # An interrupted restore leaves the server's directory, which is checked later.
    with report_io_errors(data):
        if data.is_dir():
            require_empty_directory(data, apart_from=FIRST_SERVER_NAME)
    return data / FIRST_SERVER_NAME, FIRST_SERVER_NAME
