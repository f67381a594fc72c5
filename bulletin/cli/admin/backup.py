"""The ``backup``, ``restore`` and ``rescue`` commands, which save and recover a whole board."""

import shlex
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any, Final

from twisted.internet.threads import deferToThread

from bulletin import invocation
from bulletin.cli.admin.command_runner import Admin, command
from bulletin.cli.output import format_time
from bulletin.cli.parser import EXIT_OK, EXIT_REFUSED, EXIT_USAGE, YES, Argument
from bulletin.core.errors import N_
from bulletin.i18n import UserError
from bulletin.roles.machine.roster_file import ROSTER_FILE
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import DIRECTORY, NAME, Option, OptionType, integer
from bulletin.storage.backup import back_up
from bulletin.storage.backup_directory import back_up_to, list_backups
from bulletin.storage.log_replay import PostSummary
from bulletin.storage.offline_errors import no_data_error, report_io_errors
from bulletin.storage.offline_reader import find_newest_server, find_server_directories
from bulletin.storage.rescue import (
    DirectoryInUse,
    SurvivingData,
    inspect_server,
    most_up_to_date,
    rescue as rescue_disk,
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

_RESCUED: Final = N_(
    "{name} is now the board's only server. Start it, then start the others with empty data directories."
)

_RESCUED_MACHINE: Final = N_(
    "{name} is now the board's only server. Start the board here, and retire each other machine with "
    "'remove-machine'. Then join them again with 'add-machine' and empty data directories."
)
"""The advice for a board on several machines, where a start in an empty directory would create another board."""

_FILES: Final = Option(
    "files", OptionType(S3Address.parse), N_("put the new board's attachments into this store: s3://BUCKET")
)


@command(
    "backup",
    N_("back up the board to a new file, or incrementally"),
    N_(
        "Writes a full backup to FILE and verifies it. With --to, adds a backup to a directory instead, and "
        "copies only new attachments. The board stays online. --data is the data directory of any server, or "
        "of a whole board."
    ),
    Argument(N_("FILE"), "file", optional=True),
    options=(
        Option("to", DIRECTORY, N_("the directory for incremental backups")),
        Option("keep", integer(1, 10**6), N_("with --to: delete all but this many of the newest backups")),
    ),
)
async def backup(admin: Admin, file: str | None, to: Path | None, keep: int | None) -> int:
    if file is not None and "BULLETIN_TO" in admin.options.environment:
        to = None  # The variable is also the default of "download --to".
    if (file is None) == (to is None) or (keep is not None and to is None):
        admin.show.notice(N_("Specify either FILE, or --to DIRECTORY. --keep needs --to."))
        return EXIT_USAGE
    path = parse_path(str(to) if file is None else file)
    server = find_newest_server(admin.options["data"])
    others = find_server_directories(admin.options["data"])
    if to is None:
        contents = await admin.run_in_thread(partial(back_up, server, path, others=others))
        return _report_backup(admin, path, contents)
    result = await admin.run_in_thread(partial(back_up_to, server, path, others=others, keep=keep))
    status = _report_backup(admin, result.file, result.contents, dropped=[*map(str, result.dropped)])
    for old in result.dropped:
        admin.show.say(N_("Deleted the old backup {file}."), file=old)
    if result.cleanup_error is not None:
        why = admin.show.language.translate_error(result.cleanup_error)
        admin.show.notice(N_("The space of old backups was not freed: {why}"), why=why)
        return EXIT_REFUSED
    return status


def _report_backup(admin: Admin, path: Path, contents: PostSummary, **fields: Any) -> int:
    """Print the outcome of a backup, and return the exit status."""
    admin.show.say(
        N_("Backup saved to {file}: {contents}."), file=path, contents=_describe_contents(admin, contents)
    )
    admin.show.record(file=str(path), **_json_fields(contents), missing=contents.missing_files, **fields)
    template = N_(
        "The backup lacks these attachments, because no intact copy was found. Run 'doctor', then make another "
        "backup, if possible of another server."
    )
    return _report_missing_files(admin, template, contents.missing_files)


@command(
    "restore",
    N_("create a new board from a backup"),
    N_(
        "Creates a board with one server from the backup FILE, in the new directory --data, and "
        "prints how to start it. If you use bulletin-board, omit --name. If you start each server"
        " yourself, start the first with the same --data and --name as here, then the others with"
        " empty data directories. If FILE is a directory of incremental backups, the newest is used."
    ),
    Argument(N_("FILE"), "file"),
    options=(_SERVER_NAME, _FILES),
)
async def restore(admin: Admin, file: str, name: str | None, files: S3Address | None) -> int:
    show, data, path = admin.show, admin.options["data"], _choose_backup(admin, parse_path(file))
    directory, server_name = _first_server(data, name)
    work = partial(restore_backup, path, directory, server_name, bucket=_bucket(files))
    contents = await admin.run_in_thread(work)
    show.say(N_("The new board has {contents}."), contents=_describe_contents(admin, contents))
    if name is None:
        show.say(N_("Start it:"))
        show.line("  " + invocation.command(invocation.BOARD, *_files_option(files), data=data))
    else:
        show.say(
            N_(
                "Start the server {name} with the restored data, then the other servers with empty data "
                "directories."
            ),
            name=server_name,
        )
    _print_next_steps(admin, is_single_server=directory == data)
    missing = contents.missing_files
    show.record(directory=str(directory), name=server_name, **_json_fields(contents), missing=missing)
    return _report_missing_files(admin, _NEW_BOARD_LACKS_FILES, missing)


def _choose_backup(admin: Admin, path: Path) -> Path:
    """Return the newest backup in a directory, or the path itself if it is no directory."""
    with report_io_errors(path):
        if not path.is_dir():
            return path
        backups = list_backups(path)
    if not backups:
        raise UserError(N_("{file} is a directory. Specify the backup file."), file=path)
    admin.show.say(N_("Restoring the newest backup, {file}."), file=backups[-1])
    return backups[-1]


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
    data: Path = admin.options["data"]
    directories = [data, *map(parse_path, others)]
    servers = dict.fromkeys(
        server for directory in directories for server in find_server_directories(directory)
    )
    if not servers:
        raise no_data_error(*directories)
    disks: list[SurvivingData] = []
    for server in servers:
        try:
            disks.append(await deferToThread(inspect_server, server))
        except DirectoryInUse:
            raise
        except UserError as error:
            admin.print_item(error.template, **error.values)
    if not disks:
        raise UserError(N_("No server has intact data. Restore a backup."))
    best = most_up_to_date(disks)
    _print_comparison(admin, disks, best)
    if not best.contents.posts:
        raise UserError(
            N_("No posts were found, so nothing was changed. Specify another server's data directory.")
        )
    if not yes:
        question = N_("Create a new board from the data in {directory}? [y/N]")
        await admin.confirm(question, directory=best.directory)
    local_disks = [disk for disk in (best, *disks) if disk.directory in find_server_directories(data)]
    target, server_name = (
        (local_disks[0].directory, local_disks[0].name) if local_disks else _first_server(data, name)
    )
    old_directories, missing = await admin.run_in_thread(
        partial(rescue_disk, best, target, server_name, data, others=list(servers), bucket=_bucket(files))
    )
    has_machines = (target.parent / ROSTER_FILE).exists()
    admin.print_item(_RESCUED_MACHINE if has_machines else _RESCUED, name=server_name)
    for path in old_directories:
        admin.print_item(
            N_("The old data was moved to {directory}. Delete it once the new board works."), directory=path
        )
    if not has_machines:
        _print_next_steps(admin, is_single_server=target == data, has_voters=bool(best.membership.voters))
    aside = [str(path) for path in old_directories]
    admin.show.record(directory=str(target), name=server_name, aside=aside, missing=missing)
    return _report_missing_files(admin, _NEW_BOARD_LACKS_FILES, missing)


def _report_missing_files(admin: Admin, template: str, files: Sequence[str]) -> int:
    """List the missing files below a message, if there are any, and return the exit status."""
    if not files:
        return EXIT_OK
    admin.show.notice(template)
    for file in files:
        admin.show.console.print_error(f"- {escape_controls(file)}")
    return EXIT_REFUSED


def _print_comparison(admin: Admin, disks: list[SurvivingData], best: SurvivingData) -> None:
    """Print what each data directory given to ``rescue`` contains, and what the rescue would lose."""
    for disk in disks:
        directory, contents, lost_entries = str(disk.directory), disk.contents, disk.unreadable_entries
        admin.print_item(
            N_("{directory} has {contents}."),
            directory=directory,
            contents=_describe_contents(admin, contents),
        )
        if lost_entries:
            admin.print_item(
                N_(
                    "The newest data in this directory is damaged: at least {number} changes (such as posts) "
                    "are missing from it."
                ),
                number=lost_entries,
            )
        fields = _json_fields(contents)
        admin.show.record(directory=directory, best=disk is best, lacks_entries=lost_entries, **fields)
    members = len(best.membership.voters)
    available = sum(
        best.membership.is_voter(disk.member) for disk in disks if disk.directory.name != QUARANTINE_DIRECTORY
    )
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


def _describe_contents(admin: Admin, contents: PostSummary) -> str:
    language = admin.show.language
    if not contents.posts:
        return language.translate(N_("no posts"))
    return language.count(
        "{number} post, received on {time}",
        "{number} posts, the last one received on {time}",
        contents.posts,
        time=format_time(contents.last),
    )


def _json_fields(contents: PostSummary) -> dict[str, Any]:
    return {"posts": contents.posts, "last_received": contents.last or None}


def parse_path(text: str) -> Path:
    """Return the absolute path for a command-line argument.

    :raises UserError: its parent directory does not exist.
    """
    with suppress(OSError, RuntimeError):  # for example, an overlong name or "~unknown_user"
        path = Path(text).expanduser().absolute()
        if text and path.parent.is_dir():
            return path
    raise UserError(N_("The directory of {file} does not exist. Create it first."), file=text or "''")


def _first_server(data: Path, name: str | None) -> tuple[Path, str]:
    """Return the data directory and the name of the first server of a recovered board.

    :param data: the directory of one server if ``name`` is given; otherwise that of the whole board, in which
        the server gets a subdirectory.
    :param name: the server's name, or None to use the default.
    :raises UserError: ``name`` is None and ``data`` is not empty.
    """
    if name is not None:
        return data, name
    if data.is_dir():
        require_empty_directory(data)
    return data / FIRST_SERVER_NAME, FIRST_SERVER_NAME


def _print_next_steps(admin: Admin, *, is_single_server: bool, has_voters: bool = True) -> None:
    """Print how to add more servers to a recovered board, which starts with a single server.

    :param is_single_server: whether ``--data`` holds only one server instead of a whole board. The operator
        must then clear the reference's data directory separately.
    :param has_voters: False if the old board kept its log in etcd.
    """
    show = admin.show
    if is_single_server:
        show.say(
            N_(
                "Restart the reference service (bulletin-reference) with an empty directory as its "
                "--data. Otherwise it still remembers the old board, and rejects the new one."
            )
        )
    if not has_voters:
        template = N_(
            "etcd may still hold the old board's data. To keep the new board apart from it, start all"
            " servers with an unused NAME in this option: --log etcd://HOST/NAME"
        )
        show.say(template)
        return
    show.say(N_("The other servers join as learners. When they are ready, promote each one to voter:"))
    show.line("  " + admin.command("add", show.language.translate(N_("SERVER"))))
