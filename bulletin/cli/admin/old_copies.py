"""Names the copies of a board on this machine, which keep whatever was erased after they were made."""

import os
from contextlib import suppress
from pathlib import Path
from typing import Final

from bulletin.cli.admin.backup_status import read_status
from bulletin.cli.admin.command_runner import Admin
from bulletin.core.errors import N_
from bulletin.i18n import UserError
from bulletin.monitoring.checks.backups import read_record
from bulletin.roles.machine.topology_file import write_private
from bulletin.runtime.escape import escape_controls
from bulletin.storage.disk.server_directory import QUARANTINE_DIRECTORY
from bulletin.storage.offline.backup_file import reading_backup
from bulletin.storage.offline.offline_moves import find_moved_aside
from bulletin.storage.offline.offline_reader import find_server_directories
from bulletin.storage.offline.siblings import find_board_id
from bulletin.storage.recovery.backup_directory import MARKER_FILE, list_backups, may_be_backup

PLACES_FILE: Final = "backup-places"
"""Lists the files and directories that ``backup`` and ``restore`` have used, separated by zero bytes."""


def _place_of(backup: Path) -> Path:
    return backup.parent if os.path.exists(backup.parent / MARKER_FILE) else backup  # noqa: PTH110 - never raises


def _known_places(data: Path) -> set[Path]:
    places: set[Path] = set()
    for directory in (*find_server_directories(data), *find_moved_aside(data)):
        if last := read_record(directory).file:
            places.add(_place_of(Path(last)))
        with suppress(OSError):  # A server that has made no backup has no list.
            places.update(
                map(Path, filter(None, os.fsdecode((directory / PLACES_FILE).read_bytes()).split("\0")))
            )
    return places


def remember_backup(admin: Admin, data: Path, backup: Path) -> None:
    """Add a backup to the list in each server's directory, with those that the board's predecessors knew."""
    places = b"\0".join(map(os.fsencode, sorted({_place_of(backup), *_known_places(data)})))
    for server in find_server_directories(data):
        try:
            write_private(server / PLACES_FILE, places)
        except UserError as error:
            why = admin.show.language.translate_error(error)
            admin.show.notice(N_("This run was not recorded for 'doctor': {why}"), why=why)


def _lasting_backups(directory: Path, board: bytes | None) -> list[Path]:
    """Return the backups that ``--keep`` spares: renamed or damaged ones, and those from before a recovery."""
    rotating = set()
    for file in list_backups(directory):
        with suppress(UserError), reading_backup(file) as backup:
            if backup.document.cluster == board:
                rotating.add(file)
    return sorted(set(filter(may_be_backup, directory.iterdir())) - rotating)


def say_old_copies(admin: Admin, *, with_current: bool = False) -> None:
    """Name the copies that never expire. ``with_current`` adds the latest backup, and the rotating ones."""
    data, say = admin.options["data"], admin.show.notice if admin.show.json else admin.show.say
    servers = find_server_directories(data)
    copies = [
        *find_moved_aside(data),
        *filter(Path.is_dir, (each / QUARANTINE_DIRECTORY for each in servers)),
    ]
    current = _place_of(Path(read_status(data).file))
    for place in sorted(_known_places(data)):
        try:
            if place.is_dir():
                copies += _lasting_backups(place, find_board_id(servers))
            elif place.exists() and (with_current or place != current):
                copies.append(place)
            # It may be on a volume that only the backup's container mounts.
            is_current_directory = place == current and not place.is_file()
            # It may be abandoned, or be the nightly one after a manual backup.
            is_other_directory = place != current and place.is_dir()
            if is_other_directory or (with_current and is_current_directory):
                say(
                    N_("The backups in {directory} keep erased data until they are deleted."), directory=place
                )
        except OSError as error:
            say(N_("Cannot read {file}: {why}"), file=place, why=error.strerror)
    if copies:
        say(
            N_(
                "These copies never expire, and keep what was erased since. Delete those that you no longer need:"
            )
        )
    for copy in copies:
        (admin.show.console.print_error if admin.show.json else admin.show.line)(escape_controls(f"- {copy}"))
