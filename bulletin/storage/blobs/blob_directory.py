"""Keeps blobs as plain files: ``files/ab/ab01…``, named by the SHA-256 of their contents.

A blob is written as a draft, synced, and only then renamed. So a file with a blob's name was complete once.
"""

import contextlib
import fcntl
import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cache, lru_cache
from itertools import count
from pathlib import Path
from typing import Final

from bulletin.core.board.content.attachments import blob_hash
from bulletin.core.limits import MIB, PIECE_BYTES
from bulletin.core.store.blobs import BlobsUnavailable, NoRoomForBlobs
from bulletin.storage.disk.directory_lock import flock_with_timeout
from bulletin.storage.disk.filesystem import SYSTEM_FILES, Files
from bulletin.storage.disk.server_directory import is_disk_full, is_out_of_descriptors

_DRAFT_SUFFIX: Final = ".new"
_FOLDER_NAME: Final = re.compile("[0-9a-f]{2}")
_BLOB_NAME: Final = re.compile("[0-9a-f]{64}")

_CACHED_PATHS: Final = 256
"""An upload needs each blob's path several times in a row, and building it costs more than a system call."""


class BlobDirectory:
    """Implements :class:`bulletin.core.store.blobs.Blobs` in a directory, which the first blob creates.

    :param reserve: the number of bytes that must stay free on the disk.
    """

    is_shared: Final = False

    def __init__(self, path: Path, files: Files = SYSTEM_FILES, reserve: int = 0) -> None:
        self.path: Final = path
        self._files: Final = files
        self._reserve: Final = reserve
        self._draft_numbers: Final = count()
        self._folder: Final = cache(lambda first_byte: path / f"{first_byte:02x}")
        self._durable_folders: Final[set[Path]] = set()
        self.path_of: Final = lru_cache(_CACHED_PATHS)(self._path_of)

    def _path_of(self, hash_: bytes) -> Path:
        return self._folder(hash_[0]) / hash_.hex()

    def size(self) -> int:
        """Return the total size of the blobs in bytes. This reads the real file system, and may take long."""
        total = 0
        for path in self.path.glob("??/*"):
            with contextlib.suppress(FileNotFoundError):
                total += path.stat().st_size
        return total

    def remove_drafts(self) -> None:
        """Remove what an interrupted write has left behind."""
        for name in self._names(self.path):
            if name.endswith(_DRAFT_SUFFIX):
                self._files.remove(self.path / name)

    def put(self, blobs: Mapping[bytes, bytes]) -> None:
        intact = self.get(list(blobs))
        new = {hash_: data for hash_, data in blobs.items() if hash_ not in intact}
        if new and self._files.free(self.path.parent) - sum(map(len, new.values())) < self._reserve:
            raise self._no_room()
        drafts = {hash_: self.path / f"{next(self._draft_numbers)}{_DRAFT_SUFFIX}" for hash_ in new}
        try:
            self._make_folders(blobs)
            self._write({drafts[hash_]: data for hash_, data in new.items()})
            for hash_, draft in drafts.items():
                self._files.rename(draft, self.path_of(hash_))
        except OSError as error:
            if not is_disk_full(error):
                raise
            for draft in drafts.values():
                with contextlib.suppress(FileNotFoundError):
                    self._files.remove(draft)
            raise self._no_room() from error
        self._sync_folders(blobs)

    def _no_room(self) -> NoRoomForBlobs:
        return NoRoomForBlobs(
            f"The disk of {self.path} has no room for more attachments. Free disk space until more than "
            f"{self._reserve // MIB + 1} MiB are available."
        )

    def _make_folders(self, hashes: Iterable[bytes]) -> None:
        """Create the folders of these blobs durably. An operator may have deleted them while the server runs."""
        folders = {self._folder(hash_[0]) for hash_ in hashes}
        new = sorted(
            each for each in folders if each not in self._durable_folders or not self._files.exists(each)
        )
        if new:
            for folder in (self.path, *new):
                self._files.make_directory(folder)
            self._files.sync(self.path)
            self._files.sync(self.path.parent)
            self._durable_folders.update(new)

    def _write(self, drafts: Mapping[Path, bytes]) -> None:
        """Write all files before syncing the first, so that one commit of the file system's journal covers them."""
        with contextlib.ExitStack() as stack:
            opened = []
            for path, data in drafts.items():
                opened.append(self._files.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC))
                stack.callback(opened[-1].close)
                opened[-1].write(data, 0)
            for file in opened:
                file.sync()

    def _sync_folders(self, hashes: Iterable[bytes]) -> None:
        for first in sorted({hash_[0] for hash_ in hashes}):
            self._files.sync(self._folder(first))

    def get(self, hashes: Sequence[bytes]) -> dict[bytes, bytes]:
        found = {}
        for hash_ in hashes:
            try:
                with contextlib.closing(self._files.open(self.path_of(hash_), os.O_RDONLY)) as file:
                    data = file.read(PIECE_BYTES + 1, 0)
            except OSError as error:
                if is_out_of_descriptors(error):
                    raise
                continue  # An unreadable blob is repaired like a missing one.
            if blob_hash(data) == hash_:
                found[hash_] = data
        return found

    def keep(self, hashes: Sequence[bytes]) -> set[bytes]:
        intact = set(self.get(hashes))
        # The process that wrote them may have been killed before it synced their folders.
        self._make_folders(intact)
        self._sync_folders(intact)
        return intact

    def present(self, hashes: Sequence[bytes]) -> set[bytes]:
        return {hash_ for hash_ in hashes if self._files.exists(self.path_of(hash_))}

    def between(self, after: bytes, last: bytes) -> set[bytes]:
        low, high = after.hex(), last.hex()
        return {
            bytes.fromhex(name)
            for folder in self._names(self.path)
            if _FOLDER_NAME.fullmatch(folder) and low[:2] <= folder <= high[:2]
            for name in self._names(self.path / folder)
            if _BLOB_NAME.fullmatch(name) and name.startswith(folder) and low < name <= high
        }

    def recent(self, after: bytes, last: bytes) -> set[bytes]:  # noqa: ARG002 - nobody shares a directory
        return set()

    def _names(self, folder: Path) -> list[str]:
        try:
            return self._files.names(folder)
        except FileNotFoundError:
            return []

    def remove(self, hashes: Sequence[bytes]) -> None:
        try:
            with _locked(self.path.parent, fcntl.LOCK_EX | fcntl.LOCK_NB):
                for hash_ in hashes:
                    with contextlib.suppress(FileNotFoundError):
                        self._files.remove(self.path_of(hash_))
        except BlockingIOError:
            raise BlobsUnavailable from None  # A backup is running, which is nothing to report.


@contextlib.contextmanager
def _locked(directory: Path, operation: int) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(FileNotFoundError):
            descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
            stack.callback(os.close, descriptor)
            if operation & fcntl.LOCK_NB:
                fcntl.flock(descriptor, operation)
            else:
                flock_with_timeout(descriptor, operation, directory)
        yield


def prevent_removal(server_directory: Path) -> contextlib.AbstractContextManager[None]:
    """Keep a running server from removing blobs, so that a backup finds all that its copy of the tables names."""
    return _locked(server_directory, fcntl.LOCK_SH)
