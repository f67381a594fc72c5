"""The ``backup`` command, and the reports that it shares with ``restore`` and ``rescue``."""

from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

from bulletin.cli.admin.backup_status import INTERVAL_SECONDS, read_status, record_bug, update_status
from bulletin.cli.admin.cluster_view import explain_outage, host_name
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import has_current_tables
from bulletin.cli.admin.diagnosis.bugs import check_bugs
from bulletin.cli.admin.old_copies import remember_backup
from bulletin.cli.admin.waiting import Wait
from bulletin.cli.output import format_time
from bulletin.cli.parser import EXIT_OK, EXIT_REFUSED, EXIT_USAGE, Argument, command
from bulletin.core.errors import N_
from bulletin.core.store.records import RowUnreadable
from bulletin.i18n import UserError
from bulletin.roles.machine.topology_file import load_topology
from bulletin.roles.supervisor.layout import HOST, LAYOUT_FILE
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import DIRECTORY, FILE_NAME, FLAG, Option, integer
from bulletin.storage.offline.bug_errors import StoppedByBug
from bulletin.storage.offline.offline_errors import (
    DAMAGED_SERVER_MESSAGE,
    DataDamaged,
    no_data_error,
    report_damage,
    report_io_errors,
)
from bulletin.storage.offline.offline_reader import (
    find_server_directories,
    is_in_use,
    open_offline_data,
    rank_servers,
    read_membership,
)
from bulletin.storage.offline.server_lineage import have_forked
from bulletin.storage.offline.siblings import find_board_id
from bulletin.storage.recovery.backup import Freshness, back_up
from bulletin.storage.recovery.backup_directory import back_up_to
from bulletin.storage.sql.log_replay import PostSummary
from bulletin.storage.sql.migrations import read_member_of_any_version


@command(
    "backup",
    N_(
        "Writes a full backup to FILE and verifies it. With --to, adds a backup to a directory instead, and "
        "copies only new attachments. The board stays online. --data is the data directory of any server, or "
        "of a whole board. If a running board has no quorum, the backup may be incomplete, and the exit status is 1."
    ),
    Argument(N_("FILE"), "file", FILE_NAME, optional=True),
    options=(
        Option("to", DIRECTORY, N_("the directory for incremental backups")),
        Option("keep", integer(1, 10**6), N_("with --to: delete all but this many of the newest backups")),
        Option(
            "keep-daily",
            integer(1, 10**6),
            N_("with --keep: also keep the last backup of each of this many days"),
            needs="keep",
        ),
        Option(
            "scheduled", FLAG, N_("for a timer that runs daily: 'doctor' warns if the next backup is overdue")
        ),
        Option(
            "unschedule",
            FLAG,
            N_("make no backup, but tell 'doctor' that the timer was switched off"),
            excludes=("file", "to", "keep", "scheduled"),
        ),
    ),
)
async def backup(
    admin: Admin,
    file: str | None,
    to: Path | None,
    keep: int | None,
    keep_daily: int | None,
    *,
    scheduled: bool,
    unschedule: bool,
) -> int:
    if unschedule:
        return _unschedule(admin)
    if file is not None and "BULLETIN_TO" in admin.options.environment:
        to = None  # The variable is also the default of "download --to".
    if (file is None) == (to is None) or (keep is not None and to is None):
        admin.show.notice(N_("Specify either FILE, or --to DIRECTORY. --keep needs --to."))
        return EXIT_USAGE
    if scheduled and read_status(admin.options["data"]).due is None:
        update_status(admin, due=admin.now().wall)  # so that doctor also notices if the first run fails
    next_run = {"due": admin.now().wall + INTERVAL_SECONDS} if scheduled else {}
    status = EXIT_REFUSED
    try:
        path = parse_path(str(to) if file is None else file)
        path, status = await _back_up_best_server(
            admin, path, keep, keep_daily or 0, is_incremental=to is not None
        )
        remember_backup(admin, admin.options["data"], path)
    finally:
        if status == EXIT_OK:
            update_status(admin, succeeded=admin.now().wall, file=str(path), failed=None, **next_run)
        elif scheduled:  # nobody watches its output
            update_status(admin, failed=admin.now().wall)
    return status


def _unschedule(admin: Admin) -> int:
    if not find_server_directories(admin.options["data"]):
        raise no_data_error(admin.options["data"])
    if not update_status(admin, due=None, failed=None):
        return EXIT_REFUSED
    admin.show.say(N_("'doctor' no longer expects scheduled backups."))
    return EXIT_OK


async def _back_up_best_server(
    admin: Admin, path: Path, keep: int | None, keep_daily: int, *, is_incremental: bool
) -> tuple[Path, int]:
    """Back up the best server whose data is intact, and return the backup's file and the exit status."""
    servers, unreadable = rank_servers(admin.options["data"])
    for why in unreadable.values():
        admin.show.notice(skip_template(why), **why.values)
    while True:
        usable = [server for server in servers if server not in unreadable]
        server, freshness = await _choose_server(admin, usable)
        try:
            if freshness is Freshness.STOPPED and (
                unreadable or _may_have_forked(admin, server, usable) or _may_be_superseded(admin, server)
            ):
                freshness = Freshness.UNCONFIRMED
            if is_incremental:
                return await _back_up_incrementally(admin, server, servers, freshness, path, keep, keep_daily)
            work = partial(back_up, server, path, others=servers, freshness=freshness)
            return path, _report_backup(admin, server, path, await admin.run_in_thread(work))
        except DataDamaged as error:  # only the copy verifies every post
            if error.values["place"] != server or usable == [server]:
                raise
            admin.show.notice(skip_template(error), **error.values)
            unreadable[server] = error


async def _back_up_incrementally(
    admin: Admin,
    server: Path,
    others: Sequence[Path],
    freshness: Freshness,
    path: Path,
    keep: int | None,
    keep_daily: int,
) -> tuple[Path, int]:
    """Add a backup to the directory ``path``, and return its file and the exit status."""
    result = await admin.run_in_thread(
        partial(
            back_up_to, server, path, others=others, keep=keep, keep_daily=keep_daily, freshness=freshness
        )
    )
    status = _report_backup(
        admin, server, result.file, result.contents, result.behind, dropped=[*map(str, result.dropped)]
    )
    for old in result.dropped:
        admin.show.say(N_("Deleted the old backup {file}."), file=old)
    if result.cleanup_error is not None:
        why = admin.show.language.translate_error(result.cleanup_error)
        admin.show.notice(N_("The space of old backups was not freed: {why}"), why=why)
        status = EXIT_REFUSED
    return result.file, status


def skip_template(error: UserError) -> str:
    """Return the message for a server that is left out because of an error. It takes the error's values."""
    if isinstance(error, DataDamaged):
        return N_("The data in {place} is damaged ({why}), so it is not used.")
    return error.template


def _may_have_forked(admin: Admin, server: Path, others: Sequence[Path]) -> bool:
    """Return whether another stopped server may have posts that the newest lacks, and if so, say so."""
    try:
        fork = next((each for each in others if find_board_id([each]) and have_forked(server, each)), None)
    except UserError as error:
        admin.show.notice(skip_template(error), **error.values)
        return True
    if fork is not None:
        template = N_(
            "{one} and {other} have conflicting histories, and this backup has only the first. To back up "
            "the other, specify it as --data. To choose between them, use 'rescue'."
        )
        admin.show.notice(template, one=server, other=fork)
    return fork is not None


def _may_be_superseded(admin: Admin, server: Path) -> bool:
    """Return whether the board may have gone on without a stopped server's machine, and if so, tell the user.

    A machine that was moved, replaced or removed while it was stopped has no record of that.
    """
    try:
        topology = load_topology(server.parent)
    except UserError as error:
        admin.show.notice(error.template, **error.values)
        return True
    if topology is not None and topology.own_id in topology.removed:
        admin.show.notice(N_("This machine was removed from the board. Make the backups on another one."))
        return True
    if not (_has_quorum_elsewhere(server) if topology is None else topology.peers):
        return False
    admin.show.notice(N_("The board is stopped here, but may have gone on at its other machines."))
    return True


def _has_quorum_elsewhere(server: Path) -> bool:
    """Return whether the servers on other machines can commit without this one and those next to it."""
    with (
        open_offline_data(server) as data,
        report_io_errors(server),
        report_damage(server, DAMAGED_SERVER_MESSAGE),
    ):
        membership, own = read_membership(data), read_member_of_any_version(data.connection)
    elsewhere = sum(
        member.id != own and host_name(member.endpoint) != HOST and not (server.parent / member.name).is_dir()
        for member in membership.voters or membership.members  # with etcd, any one server is enough
    )
    return elsewhere > len(membership.voters) // 2


async def _choose_server(admin: Admin, servers: Sequence[Path]) -> tuple[Path, Freshness]:
    """Return the directory to back up: that of a server which passes a read barrier, or else the newest."""
    newest = servers[0]
    wait = Wait(admin, admin.options["timeout"], N_("a quorum"))
    # A supervisor counts too: its server may be down only for a restart.
    supervised = [server.parent for server in servers if (server.parent / LAYOUT_FILE).exists()]
    while any(map(is_in_use, (*servers, *supervised))):
        for server in servers:
            if await has_current_tables(admin, server):
                return server, Freshness.CURRENT
        if not await wait.pause():
            admin.show.notice(N_("No quorum confirmed that this server has the latest posts."))
            await explain_outage(admin)
            return newest, Freshness.UNCONFIRMED
    return newest, Freshness.STOPPED


def _report_backup(
    admin: Admin, server: Path, path: Path, contents: PostSummary, behind: Path | None = None, **fields: Any
) -> int:
    """Print the outcome of a backup, and return the exit status."""
    has_failed = contents.bug is not None
    admin.show.record(
        file=str(path), **json_fields(contents), missing=contents.missing_files, failed=has_failed, **fields
    )
    record_bug(admin, server, contents.bug)
    if contents.bug is not None:
        error = StoppedByBug(server, contents.bug)
        template = N_("The backup failed its verification. {file} is kept, and no older backup was deleted.")
        admin.show.notice(template, file=path)
        admin.show.notice(error.template, **error.values)
        if isinstance(contents.bug, RowUnreadable):
            admin.show.notice(
                N_("If the servers still run, don't restart them yet: they may not start again.")
            )
        return EXIT_REFUSED
    admin.show.say(
        N_("Backup saved to {file}: {contents}."), file=path, contents=describe_contents(admin, contents)
    )
    if contents.migrated_from is not None:
        template = N_(
            "The data has storage format {format}, but the backup has a newer one, which the old version "
            "cannot restore. To be able to go back, copy the data directory before you start this version."
        )
        admin.show.notice(template, format=contents.migrated_from)
    if behind is not None:
        template = N_(
            "The backup is incomplete: {file} has changes that this board lacks. No older backup was deleted. Back up "
            "a machine that is up to date. If you set the board back on purpose, use a new directory for its backups."
        )
        admin.show.notice(template, file=behind)
    elif contents.may_be_incomplete:
        template = N_(
            "The backup may be incomplete, so no older backup was deleted. Run 'doctor', and make another backup, "
            "if possible on another machine."
        )
        admin.show.notice(template)
        for finding in check_bugs(admin.options["data"]):  # The log of a restarting server is not replayed.
            admin.show.notice(finding.template, **finding.values)
    template = N_(
        "The backup lacks these attachments, because no intact copy was found. Run 'doctor', then make another "
        "backup, if possible of another server."
    )
    status = report_missing_files(admin, template, contents.missing_files)
    if contents.missing_files:  # the servers may not have noticed yet
        update_status(admin, failed=admin.now().wall)
    return EXIT_REFUSED if contents.may_be_incomplete else status


def report_missing_files(admin: Admin, template: str, files: Sequence[str]) -> int:
    """List the missing files below a message, if there are any, and return the exit status."""
    if not files:
        return EXIT_OK
    admin.show.notice(template)
    for file in files:
        admin.show.console.print_error(f"- {escape_controls(file)}")
    return EXIT_REFUSED


def describe_contents(admin: Admin, contents: PostSummary) -> str:
    language = admin.show.language
    if not contents.posts:
        return language.translate(N_("no posts"))
    return language.count(
        "{number} post, received on {time}",
        "{number} posts, the last one received on {time}",
        contents.posts,
        time=format_time(contents.last),
    )


def json_fields(contents: PostSummary) -> dict[str, Any]:
    return {
        "posts": contents.posts,
        "last_received": contents.last or None,
        "may_be_incomplete": contents.may_be_incomplete,
    }


def parse_path(text: str) -> Path:
    """Return the absolute path for a command-line argument.

    :raises UserError: its parent directory does not exist.
    """
    with suppress(OSError, RuntimeError):  # for example, an overlong name or "~unknown_user"
        path = Path(text).expanduser().absolute()
        if text and path.parent.is_dir():
            return path
    raise UserError(N_("The directory of {file} does not exist. Create it first."), file=text or "''")
