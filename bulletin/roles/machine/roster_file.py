"""Stores the roster and the board's shared options in a machine's data directory."""

import json
import os
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Final

from bulletin.core.errors import N_, Refusal
from bulletin.i18n import UserError
from bulletin.roles.machine.roster import Roster, decode_json
from bulletin.storage.disk.directory_lock import lock_file
from bulletin.storage.disk.filesystem import SYSTEM_FILES, atomic_write
from bulletin.system.paths import exists

if TYPE_CHECKING:
    from bulletin.runtime.service import Role

ROSTER_FILE: Final = "machines.json"

_REMOVED_FILE: Final = "machines.removed"
"""Says that this machine was removed, if the roster could not be saved. An empty file fits on a full disk."""

SHARED_OPTIONS_FILE: Final = "options.json"
"""The file with the options of ``bulletin-board`` that a board on several machines remembers and passes on."""

POLL_SECONDS: Final = 0.25


def give_to_owner(path: Path) -> None:
    """Give a file to the owner of its directory, so that a board can read what ``sudo bulletin`` wrote."""
    if os.geteuid() == 0 and (owner := path.parent.stat()).st_uid != 0:
        os.chown(path, owner.st_uid, owner.st_gid, follow_symlinks=False)


def write_private(path: Path, data: bytes) -> None:
    """Replace a file atomically and durably, with one that only the directory's owner can read.

    :raises UserError: the file cannot be written.
    """
    try:
        with atomic_write(path, SYSTEM_FILES) as draft:
            with os.fdopen(os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as file:
                file.write(data)
            give_to_owner(draft)
    except OSError as error:
        raise UserError(N_("Cannot write {file}: {why}"), file=path, why=error.strerror) from None


@contextmanager
def locked(directory: Path) -> Iterator[None]:
    """Exclude the other writers of the roster and the invitations: the agent and administration commands."""
    path = directory / "machines.lock"
    descriptor = lock_file(path, is_brief=True)
    try:
        give_to_owner(path)
        yield
    finally:
        os.close(descriptor)


def load_roster(directory: Path) -> Roster | None:
    """Return the roster in a data directory, or None if the board has never had a second machine.

    :raises UserError: the file cannot be read.
    """
    path = directory / ROSTER_FILE
    try:
        roster = Roster.decode(path.read_bytes())
        return roster.without([roster.own_id]) if exists(directory / _REMOVED_FILE) else roster
    except FileNotFoundError:
        return None
    except (OSError, Refusal):
        template = N_(
            "{file} cannot be read. Check its permissions. If it is damaged, move the whole directory away, "
            "and add this machine to the board again"
        )
        raise UserError(template, file=path) from None


def save_roster(directory: Path, roster: Roster) -> None:
    try:
        write_private(directory / ROSTER_FILE, roster.encode())
    except UserError:
        if roster.own_id in roster.removed:
            with suppress(OSError):  # the first error is the one to report
                (directory / _REMOVED_FILE).touch(0o600)
        raise
    (directory / _REMOVED_FILE).unlink(missing_ok=True)


def update_roster(directory: Path, change: Callable[[Roster], Roster]) -> Roster:
    """Apply a change to the stored roster, and return the result. Nothing is written if nothing changes.

    :raises UserError: the file is missing, or cannot be read or written.
    """
    with locked(directory):
        before = load_roster(directory)
        if before is None:
            raise UserError(N_("{file} is missing. Restart the board"), file=directory / ROSTER_FILE)
        after = change(before)
        if after != before:
            save_roster(directory, after)
        return after


def watch_roster(role: "Role", path: Path | None, changed: Callable[[Roster], object]) -> None:
    """Call ``changed`` with the roster in a file, now and whenever it changes. Without a file, do nothing."""
    if path is None:
        return
    seen = b""

    def poll() -> None:
        nonlocal seen
        try:
            data = path.read_bytes()
            if data == seen:
                return
            roster = Roster.decode(data)
        except (OSError, Refusal):
            message = "Cannot read {file}, so changes of the board's machines go unnoticed. Check that file."
            role.rate_limited_log.warn("roster", message, file=path)
            return
        seen = data
        changed(roster)

    role.every(POLL_SECONDS, poll)


def load_shared_options(directory: Path) -> dict[str, str]:
    """Return the stored options as unparsed text, by name.

    :raises UserError: the file cannot be read.
    """
    path = directory / SHARED_OPTIONS_FILE
    try:
        return {name: str(text) for name, text in decode_json(path.read_bytes()).items()}
    except FileNotFoundError:
        return {}
    except (OSError, Refusal):
        template = N_("{file} cannot be read. Delete it, and start the board with all its options")
        raise UserError(template, file=path) from None


def save_shared_options(directory: Path, options: Mapping[str, str]) -> None:
    write_private(directory / SHARED_OPTIONS_FILE, json.dumps(options, indent=2).encode() + b"\n")
