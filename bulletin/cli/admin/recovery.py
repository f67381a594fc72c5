"""The ``restore`` and ``rescue`` commands, which make a new board from a backup or from surviving data."""

import re
import shlex
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Final

import attrs
from twisted.internet.threads import deferToThread

from bulletin import invocation
from bulletin.cli.admin.backup import (
    describe_contents,
    json_fields,
    parse_path,
    report_missing_files,
    skip_template,
)
from bulletin.cli.admin.command_runner import Admin, command
from bulletin.cli.parser import YES, Argument
from bulletin.core.errors import N_
from bulletin.core.server.settings import JOIN_ONLY
from bulletin.i18n import UserError
from bulletin.roles.machine.roster_file import load_roster, update_roster
from bulletin.roles.supervisor.layout import DEFAULT_SERVERS, LAYOUT_FILE, load_layout
from bulletin.runtime.option_types import NAME, Option, OptionType
from bulletin.storage.backup_directory import compare_renamed, list_backups, most_complete
from bulletin.storage.offline_errors import DataDamaged, no_data_error, report_io_errors
from bulletin.storage.offline_reader import find_server_directories
from bulletin.storage.rescue import (
    DirectoryInUse,
    RescueReport,
    SurvivingData,
    inspect_server,
    most_up_to_date,
    rescue as rescue_disk,
    resume_rescue,
)
from bulletin.storage.restore import require_empty_directory, restore as restore_backup
from bulletin.storage.s3_address import S3Address
from bulletin.storage.s3_bucket import Bucket
from bulletin.storage.server_directory import QUARANTINE_DIRECTORY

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

_NEW_ETCD_NAME: Final = N_(
    "etcd may still hold the old board's data. To keep the new board apart from it, start all"
    " servers with an unused NAME in this option: --log etcd://HOST/NAME"
)

_FILES: Final = Option(
    "files", OptionType(S3Address.parse), N_("put the new board's attachments into this store: s3://BUCKET")
)


@command(
    "restore",
    N_("create a new board from a backup"),
    N_(
        "Creates a board with one server from the backup FILE, in the new directory --data, and "
        "prints how to start it. If you use bulletin-board, omit --name. If you start each server"
        " yourself, start the first with the same --data and --name as here and, once it is ready, the others with"
        " empty data directories. If FILE is a directory of incremental backups, the newest complete one is used."
    ),
    Argument(N_("FILE"), "file"),
    options=(_SERVER_NAME, _FILES),
)
async def restore(admin: Admin, file: str, name: str | None, files: S3Address | None) -> int:
    show, data, path = admin.show, admin.options["data"], _choose_backup(admin, parse_path(file))
    directory, server_name = _first_server(data, name)
    work = partial(restore_backup, path, directory, server_name, bucket=_bucket(files))
    contents = await admin.run_in_thread(work)
    show.say(N_("The new board has {contents}."), contents=describe_contents(admin, contents))
    if contents.may_be_incomplete:
        show.notice(N_("This backup may be incomplete. Another one may have more posts."))
    if name is None:
        _print_board_steps(admin, files, data)
    else:
        _print_server_steps(admin, directory, server_name)
    missing = contents.missing_files
    show.record(directory=str(directory), name=server_name, **json_fields(contents), missing=missing)
    return report_missing_files(admin, _NEW_BOARD_LACKS_FILES, missing)


def _choose_backup(admin: Admin, path: Path) -> Path:
    """Return the best backup in a directory, or the path itself if it is no directory."""
    with report_io_errors(path):
        if not path.is_dir():
            return path
        backups = list_backups(path)
    if not backups:
        raise UserError(N_("{file} is a directory. Specify the backup file."), file=path)
    numbered = most_complete(backups)
    best, skipped = compare_renamed(numbered)
    for file in skipped:
        template = N_(
            "{file} was not considered: it is unreadable, or of another board. To restore it, specify that file."
        )
        admin.show.notice(template, file=file)
    template = N_("Restoring the newest backup, {file}.")
    if numbered != backups[-1]:
        template = N_("Restoring {file}. The newer backups are empty, or may lack posts.")
    admin.show.say(template, file=best)
    return best


def _bucket(files: S3Address | None) -> Bucket | None:
    return None if files is None else Bucket(files, is_patient=True)


def _files_option(files: S3Address | None) -> tuple[str, ...]:
    return () if files is None else ("--files", shlex.quote(str(files)))


@command(
    "rescue",
    N_("recover a board that has lost most of its servers"),
    N_(
        "Use this if most servers are permanently lost. Stop the whole board first. The command "
        "compares the server data in --data and in each DIRECTORY (such as the disk of a failed "
        "machine). After confirmation, it creates a single-server board in --data from the most "
        "recent data."
    ),
    Argument(N_("DIRECTORY"), "others", optional=True, many=True),
    options=(_SERVER_NAME, _FILES, YES),
)
async def rescue(
    admin: Admin, others: tuple[str, ...], name: str | None, files: S3Address | None, *, yes: bool
) -> int:
    data = _machine_directory(admin.options["data"])
    if (resumed := await deferToThread(resume_rescue, data)) is not None:
        disk, aside, report = resumed
        admin.print_item(N_("An interrupted rescue has now been finished."))
        return _report_rescue(admin, disk.directory, disk.name, aside, files, report)
    servers = _find_surviving_servers(admin.options["data"], [*map(parse_path, others)])
    disks: list[SurvivingData] = []
    for server in servers:
        try:
            disks.append(await deferToThread(inspect_server, server))
        except DirectoryInUse:
            raise
        except UserError as error:
            admin.print_item(skip_template(error), **error.values)
    names = {disk.directory: disk.name for disk in disks}
    local = {server: names.get(server) for server in servers if server in find_server_directories(data)}
    while disks:
        best = most_up_to_date(disks)
        await _confirm_rescue(admin, disks, best, yes=yes)
        target, server_name = _prepare_target(data, name, best, local)
        try:
            aside, report = await admin.run_in_thread(
                partial(rescue_disk, best, target, server_name, data, others=servers, bucket=_bucket(files))
            )
        except DataDamaged as error:  # only the copy verifies every post
            admin.print_item(skip_template(error), **error.values)
            disks.remove(best)
        else:
            return _report_rescue(admin, target, server_name, aside, files, report)
    raise UserError(N_("No server has intact data. Restore a backup."))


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
    """Return the directory whose board a rescue replaces. A supervisor's servers can only be replaced together."""
    is_supervised = re.fullmatch(r"server\d+", data.name) and (data.parent / LAYOUT_FILE).exists()
    return data.parent if is_supervised else data


async def _confirm_rescue(
    admin: Admin, disks: list[SurvivingData], best: SurvivingData, *, yes: bool
) -> None:
    _print_comparison(admin, disks, best)
    if not best.contents.posts:
        raise UserError(
            N_("No posts were found, so nothing was changed. Specify another server's data directory.")
        )
    if not yes:
        question = N_("Create a new board from the data in {directory}? [y/N]")
        await admin.confirm(question, directory=best.directory)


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
    if (roster := load_roster(target.parent)) is not None and not roster.cluster:
        # The next start must see that the cluster has changed, and a roster of format 11 doesn't name the old one.
        update_roster(target.parent, lambda latest: attrs.evolve(latest, cluster=best.document.cluster))
    return target, name


def _report_rescue(
    admin: Admin,
    target: Path,
    name: str,
    aside: Sequence[Path],
    files: S3Address | None,
    report: RescueReport,
) -> int:
    """Print the outcome of a rescue and the next steps, and return the exit status."""
    missing, uses_etcd = report.missing_files, report.uses_etcd
    admin.print_item(N_("{name} is now the board's only server."), name=name)
    for path in aside:
        admin.print_item(
            N_("The old data was moved to {directory}. Delete it once the new board works."), directory=path
        )
    data = admin.options["data"]
    if (target.parent / LAYOUT_FILE).exists() or target == data / FIRST_SERVER_NAME:
        _print_board_steps(admin, files, target.parent, uses_etcd=uses_etcd)
    else:
        _print_server_steps(admin, target, name, uses_etcd=uses_etcd)
    admin.show.record(directory=str(target), name=name, aside=[*map(str, aside)], missing=missing)
    return report_missing_files(admin, _NEW_BOARD_LACKS_FILES, missing)


def _print_comparison(admin: Admin, disks: list[SurvivingData], best: SurvivingData) -> None:
    """Print what each data directory given to ``rescue`` contains, and what the rescue would lose."""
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


def _print_board_steps(admin: Admin, files: S3Address | None, data: Path, *, uses_etcd: bool = False) -> None:
    """Print how to start a recovered board with ``bulletin-board``, and how to make it fault tolerant again."""
    show = admin.show
    show.say(N_("Start it, with the options that the old board had. For a rehearsal, add --no-push:"))
    show.line("  " + invocation.command(invocation.BOARD, *_files_option(files), data=data))
    if uses_etcd:
        show.say(_NEW_ETCD_NAME)
        return
    roster, (servers, _) = load_roster(data), load_layout(data) or (DEFAULT_SERVERS, 0)
    if (servers if roster is None else len(roster.own.servers)) > 1:
        show.say(
            N_("On one machine, the other servers join as learners. When they are ready, promote each one:")
        )
        show.line("  " + admin.command("add", show.language.translate(N_("SERVER"))))
    show.say(
        N_(
            "For several machines, start it with --open instead. On each other machine, stop the old board and move "
            "its directory away. Then join that machine with:"
        )
    )
    show.line("  " + admin.command("add-machine"))


def _print_server_steps(admin: Admin, server: Path, name: str, *, uses_etcd: bool = False) -> None:
    """Print the same for a board whose roles the operator starts one by one.

    :param server: the recovered server's directory. If that is all of ``--data``, the operator must clear the
        reference's data directory separately.
    """
    show = admin.show
    show.say(
        N_(
            "Stop all services of the old board, including its brokers, and move the other servers' data away."
        )
    )
    if server == admin.options["data"]:
        show.say(
            N_(
                "Restart the reference service (bulletin-reference) with an empty directory as its "
                "--data. Otherwise it still remembers the old board, and rejects the new one."
            )
        )
    if uses_etcd:
        show.say(_NEW_ETCD_NAME)
    show.say(
        N_(
            "Give every server --expect {expect} (with systemd, BULLETIN_EXPECT={expect} in server.env), so that "
            "empty servers wait for {name} instead of creating an empty board. Then start all services, in any "
            "order, and check the board with:"
        ),
        expect=JOIN_ONLY,
        name=name,
    )
    show.line("  " + invocation.command(invocation.ADMIN, "doctor", data=server))
    if uses_etcd:
        return
    show.say(N_("The other servers join as learners. When they are ready, promote each one to voter:"))
    placeholder = show.language.translate(N_("SERVER"))
    show.line("  " + invocation.command(invocation.ADMIN, "add", placeholder, data=server))
