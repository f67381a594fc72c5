r"""Stores the reference's state in one small checksummed file, which is replaced atomically.

::

    "BulletInBoard ranks 1\n" | SHA-256 of the record, 32 bytes | the record (MessagePack)

The file changes only when a server registers under a new name, or a cluster is bootstrapped, so writes are rare.
"""

import hashlib
from pathlib import Path
from typing import Final

from bulletin.core.reference.registration import RECORD_BYTES_MAX, ReferenceRecord
from bulletin.core.store.errors import StoreError
from bulletin.storage.disk.directory_lock import DirectoryLock
from bulletin.storage.disk.filesystem import replace_durably

DEFAULT_REFERENCE_DIRECTORY: Final = "bulletin-reference-data"

FILE_NAME: Final = "ranks"

_MAGIC_PREFIX: Final = b"BulletInBoard ranks "
_MAGIC: Final = _MAGIC_PREFIX + b"1\n"
_CHECKSUM_BYTES: Final = 32
_FILE_BYTES_MAX: Final = len(_MAGIC) + _CHECKSUM_BYTES + RECORD_BYTES_MAX


class ReferenceStore:
    """Reads and writes the reference's state in its data directory.

    Every method blocks. Any thread may call them, but only one at a time.

    :param directory: the data directory, created if necessary.
    """

    def __init__(self, directory: Path) -> None:
        self._path = directory / FILE_NAME
        self._lock = DirectoryLock(directory)

    def open(self) -> ReferenceRecord:
        """Lock the data directory and return the state stored in it, or an empty record if the directory is new.

        :raises StoreError: the data is in use, damaged, unreadable or from a newer version. The message says
            what to do.
        """
        self._lock.acquire()
        try:
            return self._read()
        except BaseException:
            self._lock.release()
            raise

    def write(self, record: ReferenceRecord) -> None:
        """Write a record, and sync it.

        :raises StoreError: the record may or may not be on the disk; the process has to end.
        """
        body = record.encode()
        try:
            replace_durably(self._path, _MAGIC + hashlib.sha256(body).digest() + body)
        except OSError as error:
            raise StoreError(
                f"{self._path} could not be written: {error.strerror}. Check the disk and its free space, "
                "then start bulletin-reference again."
            ) from error

    def close(self) -> None:
        """Release the directory."""
        self._lock.release()

    def _read(self) -> ReferenceRecord:
        try:
            with self._path.open("rb") as file:
                data = file.read(_FILE_BYTES_MAX + 1)
        except FileNotFoundError:
            return ReferenceRecord()
        except OSError as error:
            raise StoreError(
                f"{self._path} cannot be read: {error.strerror}. Check its permissions and the disk, then "
                "start bulletin-reference again."
            ) from error
        if (
            data.startswith(_MAGIC_PREFIX)
            and not data.startswith(_MAGIC)
            and b"\n" in data[: len(_MAGIC) + 8]
        ):
            raise StoreError(
                f"{self._path} was written by a newer version of the reference service. Start that version."
            )
        body = data[len(_MAGIC) + _CHECKSUM_BYTES :]
        is_intact = data.startswith(_MAGIC + hashlib.sha256(body).digest())
        try:
            if is_intact:
                return ReferenceRecord.decode(body)
        except ValueError:
            is_intact = False
        raise StoreError(
            f"{self._path} is damaged. Move it away, and restart bulletin-reference while the servers are "
            "running: it rebuilds its state from them."
        )
