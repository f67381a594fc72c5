"""Stores the topology and the board's shared options in a machine's data directory."""

import json
import os
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Final

from bulletin.core.errors import N_, Refusal
from bulletin.i18n import UserError
from bulletin.roles.machine.topology import Topology, decode_json
from bulletin.storage.disk.directory_lock import lock_file
from bulletin.storage.disk.filesystem import SYSTEM_FILES, atomic_write
from bulletin.system.paths import exists

if TYPE_CHECKING:
    from bulletin.runtime.service import Role

TOPOLOGY_FILE: Final = "machines.json"

_REMOVED_FILE: Final = "machines.removed"
"""Says that this machine was removed, if the topology could not be saved. An empty file fits on a full disk."""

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


def read_if_present(path: Path) -> bytes | None:
    """Return a file's content, or None if there is no such file.

    :raises UserError: it cannot be read. The message gives the system's reason, since the file may be intact.
    """
    try:
        return path.read_bytes()
    except FileNotFoundError:
        return None
    except OSError as error:
        raise UserError(N_("Cannot read {file}: {why}"), file=path, why=error.strerror) from None


@contextmanager
def locked(directory: Path) -> Iterator[None]:
    """Exclude the other writers of the topology and the invitations: the agent and administration commands."""
    path = directory / "machines.lock"
    descriptor = lock_file(path, is_brief=True)
    try:
        give_to_owner(path)
        yield
    finally:
        os.close(descriptor)


def load_topology(directory: Path) -> Topology | None:
    """Return the topology in a data directory, or None if the board has never had a second machine.

    :raises UserError: the file cannot be read.
    """
    path = directory / TOPOLOGY_FILE
    if (data := read_if_present(path)) is None:
        return None
    try:
        topology = Topology.decode(data)
        return topology.without([topology.own_id]) if exists(directory / _REMOVED_FILE) else topology
    except Refusal:
        template = N_(
            "{file} is damaged. Move the whole directory away, and add this machine to the board again"
        )
        raise UserError(template, file=path) from None


def save_topology(directory: Path, topology: Topology) -> None:
    try:
        write_private(directory / TOPOLOGY_FILE, topology.encode())
    except UserError:
        if topology.own_id in topology.removed:
            with suppress(OSError):  # the first error is the one to report
                (directory / _REMOVED_FILE).touch(0o600)
        raise
    (directory / _REMOVED_FILE).unlink(missing_ok=True)


def update_topology(directory: Path, change: Callable[[Topology], Topology]) -> Topology:
    """Apply a change to the stored topology, and return the result. Nothing is written if nothing changes.

    :raises UserError: the file is missing, or cannot be read or written.
    """
    with locked(directory):
        before = load_topology(directory)
        if before is None:
            raise UserError(N_("{file} is missing. Restart the board"), file=directory / TOPOLOGY_FILE)
        after = change(before)
        if after != before:
            save_topology(directory, after)
        return after


def watch_topology(role: Role, path: Path | None, changed: Callable[[Topology], object]) -> None:
    """Call ``changed`` with the topology in a file, now and whenever it changes. Without a file, do nothing."""
    if path is None:
        return
    seen = b""

    def poll() -> None:
        nonlocal seen
        try:
            data = path.read_bytes()
            if data == seen:
                return
            topology = Topology.decode(data)
        except (OSError, Refusal) as error:
            message = "Cannot read {file} ({why}), so changes of the board's machines go unnoticed."
            role.rate_limited_log.warn(
                "topology", message, file=path, why=getattr(error, "strerror", "damaged")
            )
            return
        seen = data
        changed(topology)

    role.every(POLL_SECONDS, poll)


def load_shared_options(directory: Path) -> dict[str, str]:
    """Return the stored options as unparsed text, by name.

    :raises UserError: the file cannot be read.
    """
    path = directory / SHARED_OPTIONS_FILE
    data = read_if_present(path)
    try:
        return {} if data is None else {name: str(text) for name, text in decode_json(data).items()}
    except Refusal:
        template = N_("{file} cannot be read. Delete it, and start the board with all its options")
        raise UserError(template, file=path) from None


def save_shared_options(directory: Path, options: Mapping[str, str]) -> None:
    write_private(directory / SHARED_OPTIONS_FILE, json.dumps(options, indent=2).encode() + b"\n")
