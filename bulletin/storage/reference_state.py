r"""The reference's data: one small file with a checksum, which is replaced atomically.

::

    "BulletInBoard ranks 1\n" | SHA-256 of the record, 32 bytes | the record (MessagePack)

The file changes when a server with a new name registers, and when a cluster is founded: a few times in the life of a board.
"""

import hashlib
from pathlib import Path
from typing import Final

from bulletin.core.reference.registration import RECORD_BYTES_MAX, Record
from bulletin.core.store.errors import StoreError
from bulletin.storage.directory import DirectoryLock
from bulletin.storage.filesystem import replace_durably

FILE_NAME: Final = "ranks"

_FAMILY: Final = b"BulletInBoard ranks "
_MAGIC: Final = _FAMILY + b"1\n"
_SUM_BYTES: Final = 32
_FILE_BYTES_MAX: Final = len(_MAGIC) + _SUM_BYTES + RECORD_BYTES_MAX


class RankStore:
    """The directory of one reference.  Every method blocks.  They may be called from any thread, but only one at a time.

    :param directory: made if it does not exist.
    """

    def __init__(self, directory: Path) -> None:
        self._path = directory / FILE_NAME
        self._lock = DirectoryLock(directory)

    def open(self) -> Record:
        """Lock the directory, and read its record; an empty one if the directory is new.

        :raises StoreError: the data is in use, damaged, unusable or from a newer version.  The message says what to do.
        """
        self._lock.acquire()
        try:
            return self._read()
        except BaseException:
            self._lock.release()
            raise

    def write(self, record: Record) -> None:
        """Write a record, and sync it.

        :raises StoreError: the record may or may not be on the disk; the process has to end.
        """
        body = record.encode()
        try:
            replace_durably(self._path, _MAGIC + hashlib.sha256(body).digest() + body)
        except OSError as error:
            raise StoreError(
                f"{self._path} could not be written: {error.strerror}. Check the disk and its free space, then start the "
                "reference again."
            ) from error

    def close(self) -> None:
        """Release the directory."""
        self._lock.release()

    def _read(self) -> Record:
        try:
            with self._path.open("rb") as file:
                data = file.read(_FILE_BYTES_MAX + 1)
        except FileNotFoundError:
            return Record()
        except OSError as error:
            raise StoreError(f"{self._path} cannot be read: {error.strerror}.") from error
        if data.startswith(_FAMILY) and not data.startswith(_MAGIC) and b"\n" in data[: len(_MAGIC) + 8]:
            raise StoreError(
                f"{self._path} was written by a newer version of the reference. Start that version."
            )
        body = data[len(_MAGIC) + _SUM_BYTES :]
        whole = data.startswith(_MAGIC + hashlib.sha256(body).digest())
        try:
            if whole:
                return Record.decode(body)
        except ValueError:
            whole = False
        raise StoreError(
            f"{self._path} is damaged. Move it away, and start the reference again while the servers run: it learns "
            "everything from them."
        )
