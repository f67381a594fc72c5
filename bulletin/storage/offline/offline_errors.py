"""Turns the failures of backup, restore and rescue into errors that tell the user what to do."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

import apsw

from bulletin.core.board.failures import CommandFailed
from bulletin.core.errors import N_
from bulletin.core.limits import MIB
from bulletin.core.store.blobs import BlobsUnavailable, NoRoomForBlobs
from bulletin.core.store.errors import StoreError
from bulletin.core.store.records import RowUnreadable
from bulletin.i18n import UserError
from bulletin.storage.disk.filesystem import SYSTEM_FILES
from bulletin.storage.disk.server_directory import is_disk_full
from bulletin.storage.offline.bug_errors import StoppedByBug, bug_of
from bulletin.storage.sql import database

FREE_BYTES_MIN: Final = 64 * MIB
"""A backup or restore leaves at least this much free on any disk."""

DAMAGED_SERVER_MESSAGE: Final = N_(
    "The data in {place} is damaged ({why}). Run this command again with another server's data directory. "
    "Later, once the board is running, repair the damaged server: start it with an empty data directory, "
    "then use the 'replace' command."
)

DAMAGED_BACKUP_MESSAGE: Final = N_(
    "The backup {place} is damaged ({why}). Copy it here again, or use another one."
)


class DataDamaged(UserError):
    """A server's data or a backup is damaged. The values are ``place`` and ``why``."""


def disk_full_error(place: Path, missing_bytes: int = FREE_BYTES_MIN) -> UserError:
    """Return the error for a full disk.

    :param place: a directory on the disk, or a new file in such a directory.
    :param missing_bytes: the number of bytes that the user must free.
    """
    directory = place if place.is_dir() else place.parent
    message = N_("The disk of {directory} is full. Free {number} MiB there, or use another disk.")
    return UserError(message, directory=directory, number=-(-missing_bytes // MIB))


def require_free_space(place: Path, size: int, reserve: int) -> None:
    """Check that the disk has room for ``size`` more bytes, and then still has ``reserve`` free.

    :param place: a file or directory on that disk.
    :raises UserError: it has not.
    """
    missing_bytes = size + reserve - SYSTEM_FILES.free(place.parent)
    if missing_bytes > 0 and reserve > FREE_BYTES_MIN:
        message = N_(
            "The backup does not fit into {directory}, because the board needs the last {reserve} MiB of "
            "that disk. Free at least {number} MiB there, or use another disk."
        )
        number = -(-missing_bytes // MIB)
        raise UserError(message, directory=place.parent, reserve=reserve // MIB, number=number)
    if missing_bytes > 0:
        raise disk_full_error(place, missing_bytes)


def no_data_error(*directories: Path) -> UserError:
    """Return the error for directories in which no server's data was found, possibly for lack of permissions."""
    message = N_("No server data was found in {directories}. Choose another --data, or use sudo.")
    return UserError(message, directories=", ".join(map(str, directories)))


@contextmanager
def report_damage(place: Path, message: str) -> Iterator[None]:
    """Convert errors that indicate damaged or unusable data into an error for the user.

    :param message: the error's text, with the placeholders ``place`` and ``why``.
    :raises DataDamaged: the data is damaged.
    :raises StoppedByBug: it is intact, but this version can't use it.
    """
    try:
        yield
    except database.DAMAGE_ERRORS as error:
        raise DataDamaged(message, place=place, why=error) from error
    except (CommandFailed, RowUnreadable) as error:
        raise StoppedByBug(place, bug_of(error)) from error


@contextmanager
def report_io_errors(place: Path) -> Iterator[None]:
    """Convert I/O and store errors into an error for the user.

    :raises UserError: the path cannot be read or written.
    """
    try:
        yield
    except (StoreError, BlobsUnavailable, OSError, apsw.Error) as error:
        if is_disk_full(error) or isinstance(error, NoRoomForBlobs):
            raise disk_full_error(place) from error
        if isinstance(error, StoreError | BlobsUnavailable):
            raise UserError(str(error)) from error
        why = (isinstance(error, OSError) and error.strerror) or str(error)
        message = N_("{place} cannot be used: {why}. Check the path, its owner and the disk.")
        raise UserError(message, place=place, why=why) from error
