"""Copies the contents of files for backup, restore and rescue.

In a backup file, the blobs follow the last page of the SQLite database, which ignores them::

    database ‖ (hash ‖ length ‖ contents)* ‖ 32 zero bytes ‖ number of blobs

Lengths and the number have four bytes, big-endian. Backups of formats before 11 end with the database.
"""

import struct
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any, BinaryIO, Final

import apsw

from bulletin.core.board.content.attachments import blob_hash, file_id_of
from bulletin.core.board.settings import FILE
from bulletin.core.errors import N_
from bulletin.core.limits import PIECE_BYTES
from bulletin.core.store.blobs import FIRST_HASH, Blobs
from bulletin.core.store.records import decode_stream
from bulletin.storage.offline.offline_copy import ProgressCallback
from bulletin.storage.sql.blob_tables import blob_users, list_blobs
from bulletin.storage.sql.tables import read_setting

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
    already_copied: Callable[[Sequence[bytes]], set[bytes]] = lambda _: set(),
) -> tuple[str, ...]:
    """Copy every blob that the tables name, from the first source that has it intact.

    :param wait_seconds: how long to wait for absent blobs while none of them appears.
    :param already_copied: returns those of some blobs that the destination has intact.
    :returns: the files of which a blob was not found; see :func:`describe_files`.
    """
    total, done = count_blobs(tables), 0

    def copy(batches: Iterable[list[bytes]]) -> list[bytes]:
        nonlocal done
        absent = []
        for batch in batches:
            hashes = sorted(set(batch) - already_copied(batch))
            found: Batch = {}
            for source in sources:
                found |= source.get([hash_ for hash_ in hashes if hash_ not in found])
            write(found)
            absent += [hash_ for hash_ in hashes if hash_ not in found]
            done += len(batch) - len(hashes) + len(found)
            progress(FILES_STEP, done, total)
        return absent

    absent, deadline = copy(named_blobs(tables)), time.monotonic() + wait_seconds
    while absent and time.monotonic() < deadline:
        time.sleep(_POLL_INTERVAL_SECONDS)
        left = copy(absent[start : start + BATCH_BLOBS] for start in range(0, len(absent), BATCH_BLOBS))
        if len(left) < len(absent):
            deadline = time.monotonic() + wait_seconds
        absent = left
    return describe_files(tables, absent)


def describe_files(tables: apsw.Connection, hashes: Sequence[bytes]) -> tuple[str, ...]:
    """Name the files that have any of these blobs, as in ``general #3 plan.pdf``. An unused upload has only its id."""
    numbers = {number for users in blob_users(tables, hashes).values() for number in users}
    return tuple(_describe_file(tables, number) for number in sorted(numbers))


def _describe_file(tables: apsw.Connection, number: int) -> str:
    stream: Any = tables.execute("SELECT body FROM streams WHERE number = ?", (number,)).get
    id_ = file_id_of(decode_stream(number, stream, None).name)
    file = read_setting(tables, FILE, id_)
    if file is None or not file.stream:
        return id_
    return f"{file.owner} {file.name}" if file.is_photo else f"{file.post[0]} #{file.seq} {file.name}"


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


def read_appended_blobs(
    path: Path, start: int, wanted: set[bytes], progress: ProgressCallback
) -> Iterator[Batch]:
    """Yield the blobs of a backup file in batches, leaving out the damaged ones.

    :param start: the size of the database in the file.
    :param wanted: the hashes by which the next record is found after a damaged one, whose length may be wrong.
    :raises BackupTruncated: the file ends too early.
    """
    total, count = path.stat().st_size - start, 0
    batch: Batch = {}
    with path.open("rb") as file:
        file.seek(start)
        while True:
            position = file.tell()
            hash_, length = _read_head(file)
            if hash_ == _END and length == count and (count or not wanted):  # zeroed blocks are no end
                break
            data, count = file.read(min(length, PIECE_BYTES)), count + 1
            if blob_hash(data) == hash_:
                batch[hash_] = data
            elif not _seek_hash(file, position + 1, wanted):
                file.seek(start + total - _RECORD_HEAD.size)
                hash_, length = _read_head(file)
                if hash_ != _END or (length == 0 and total > _RECORD_HEAD.size):
                    raise BackupTruncated
                break
            if len(batch) == BATCH_BLOBS:
                yield batch
                batch = {}
                progress(FILES_STEP, file.tell() - start, total)
    yield batch


def _read_head(file: BinaryIO) -> tuple[bytes, int]:
    head = file.read(_RECORD_HEAD.size)
    if len(head) < _RECORD_HEAD.size:
        raise BackupTruncated
    return _RECORD_HEAD.unpack(head)


def _seek_hash(file: BinaryIO, position: int, hashes: set[bytes]) -> bool:
    """Seek to the first of these hashes at or after a position, and return whether there is one."""
    size = len(_END)
    while True:
        file.seek(position)
        window = file.read(PIECE_BYTES + size)
        if len(window) <= size:
            return False
        for offset in range(len(window) - size):
            if window[offset : offset + size] in hashes:
                file.seek(position + offset)
                return True
        position += len(window) - size
