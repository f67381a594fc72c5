"""Copies the contents of files for backup, restore and rescue.

In a backup file, the blobs follow the last page of the SQLite database, which ignores them::

    database ‖ (hash ‖ length ‖ contents)* ‖ 32 zero bytes ‖ number of blobs

Lengths and the number have four bytes, big-endian. Backups of formats before 11 end with the database.
"""

import struct
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import BinaryIO, Final

import apsw

from bulletin.core.board.attachments import blob_hash
from bulletin.core.errors import N_
from bulletin.core.limits import PIECE_BYTES
from bulletin.core.store.blobs import FIRST_HASH, Blobs
from bulletin.core.store.records import RowDamaged
from bulletin.storage.blob_tables import blob_users, list_blobs
from bulletin.storage.offline_copy import ProgressCallback

FILES_STEP: Final = N_("Copying attachments")

BATCH_BLOBS: Final = 64

FETCH_WAIT_SECONDS: Final = 5.0
"""How long to wait for a running server to fetch any of the blobs that it lacks."""

_POLL_INTERVAL_SECONDS: Final = 0.1

_RECORD_HEAD: Final = struct.Struct(">32sI")
_END: Final = bytes(32)

Batch = dict[bytes, bytes]
"""Maps hashes to contents."""


def named_blobs(tables: apsw.Connection) -> Iterator[list[bytes]]:
    """Yield the hashes of all blobs that the tables name, in batches."""
    hashes = sorted(list_blobs(tables, FIRST_HASH, BATCH_BLOBS))
    while hashes:
        yield hashes
        hashes = sorted(list_blobs(tables, hashes[-1], BATCH_BLOBS))


def count_blobs(tables: apsw.Connection) -> int:
    return int(tables.execute("SELECT count(DISTINCT hash) FROM pieces").get)


def copy_blobs(
    tables: apsw.Connection,
    sources: Sequence[Blobs],
    write: Callable[[Batch], object],
    progress: ProgressCallback,
    wait_seconds: float = 0.0,
) -> int:
    """Copy every blob that the tables name, from the first source that has it intact.

    :param wait_seconds: how long to wait for absent blobs while none of them appears.
    :returns: the number of files of which a blob was not found.
    """
    total, done = count_blobs(tables), 0

    def copy(batches: Iterable[list[bytes]]) -> list[bytes]:
        nonlocal done
        absent = []
        for hashes in batches:
            found: Batch = {}
            for source in sources:
                found |= source.get([hash_ for hash_ in hashes if hash_ not in found])
            write(found)
            absent += [hash_ for hash_ in hashes if hash_ not in found]
            done += len(found)
            progress(FILES_STEP, done, total)
        return absent

    absent, deadline = copy(named_blobs(tables)), time.monotonic() + wait_seconds
    while absent and time.monotonic() < deadline:
        time.sleep(_POLL_INTERVAL_SECONDS)
        left = copy(absent[start : start + BATCH_BLOBS] for start in range(0, len(absent), BATCH_BLOBS))
        if len(left) < len(absent):
            deadline = time.monotonic() + wait_seconds
        absent = left
    return count_files(tables, absent)


def count_files(tables: apsw.Connection, hashes: Sequence[bytes]) -> int:
    """Return the number of files that have any of these blobs."""
    return len({file for files in blob_users(tables, hashes).values() for file in files})


class BlobAppender:
    """Appends blobs to a backup file that is open for appending."""

    def __init__(self, file: BinaryIO) -> None:
        self._file: Final = file
        self._count = 0

    def write(self, batch: Batch) -> None:
        for hash_, data in batch.items():
            self._file.write(_RECORD_HEAD.pack(hash_, len(data)) + data)
        self._count += len(batch)

    def finish(self) -> None:
        self._file.write(_RECORD_HEAD.pack(_END, self._count))


class BackupTruncated(Exception):
    """A backup file ends before its last blob."""


def read_appended_blobs(path: Path, start: int, progress: ProgressCallback) -> Iterator[Batch]:
    """Yield the blobs of a backup file in batches, verified by their hashes.

    :param start: the size of the database in the file.
    :raises BackupTruncated: the file ends too early.
    :raises RowDamaged: a blob is damaged.
    """
    total, count = path.stat().st_size - start, 0
    batch: Batch = {}
    with path.open("rb") as file:
        file.seek(start)
        while True:
            hash_, length = _RECORD_HEAD.unpack(_read_exactly(file, _RECORD_HEAD.size))
            if hash_ == _END and length == count:
                yield batch
                return
            if length > PIECE_BYTES or blob_hash(data := _read_exactly(file, length)) != hash_:
                raise RowDamaged(f"blob {count + 1} of the attachments")
            batch[hash_], count = data, count + 1
            if len(batch) == BATCH_BLOBS:
                yield batch
                batch = {}
                progress(FILES_STEP, file.tell() - start, total)


def _read_exactly(file: BinaryIO, size: int) -> bytes:
    data = file.read(size)
    if len(data) < size:
        raise BackupTruncated
    return data
