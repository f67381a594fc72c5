"""Reads a server's Raft log without locking or modifying it."""

from pathlib import Path
from typing import Final, cast

from bulletin.core.log.interface import Entry, EntryKind
from bulletin.core.raft.write_ahead_log import LogFiles, WriteAheadLog
from bulletin.storage.disk.log_files import log_paths


def read_log(directory: Path) -> WriteAheadLog:
    """Open a server's Raft log read-only, up to its first damaged record.

    The data must be in version 8 or later of the storage format.
    """
    return WriteAheadLog(cast("LogFiles", _ReadOnlyFiles(directory)), read_only=True)


def read_entry(log: WriteAheadLog, index: int) -> Entry:
    """Read and decode the log entry at an index."""
    return decode_entry(index, log.term_of(index), log.data(index))


def decode_entry(index: int, term: int, data: bytes) -> Entry:
    return Entry(index, term, EntryKind(data[0]), data[1:])


class _ReadOnlyFiles:
    """Implements only the read methods of :class:`bulletin.core.raft.write_ahead_log.LogFiles`."""

    def __init__(self, directory: Path) -> None:
        self._paths: Final = log_paths(directory)

    def numbers(self) -> list[int]:
        return sorted(self._paths)

    def content(self, number: int) -> bytes:
        return self.read(number, 0, -1)

    def read(self, number: int, offset: int, size: int) -> bytes:
        try:
            with self._paths[number].open("rb") as file:
                file.seek(offset)
                return file.read(size)
        except FileNotFoundError:  # a running server has trimmed its log
            return b""
