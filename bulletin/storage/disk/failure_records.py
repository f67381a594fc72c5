"""Keeps, in a server's directory, what ``doctor`` and ``rescue`` must know about a fatal bug."""

import json
import os
import zlib
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import attrs
import msgpack

from bulletin.core.board.failures import CommandFailure
from bulletin.core.log.interface import Entry, EntryKind
from bulletin.core.store.records import CHECKSUM, RowDamaged, RowUnreadable
from bulletin.storage.disk.filesystem import SYSTEM_FILES, Files, replace_durably

COMMAND_FILE: Final = "failed-command.json"
ENTRIES_FILE: Final = "failed-entries"
"""The log from the failing entry on, if it is in etcd, which offline commands don't read."""
ROW_FILE: Final = "unreadable-row.json"

_RECORD_BYTES_MAX: Final = 1 << 16


def encode_row_record(row: RowUnreadable) -> bytes:
    return json.dumps({"table": row.table, "key": row.key, "cause": row.cause}).encode()


@attrs.frozen
class FailureRecords:
    """The records of one server. A damaged JSON file counts as absent, since the next failure rewrites it."""

    directory: Path
    files: Files = SYSTEM_FILES

    def command(self) -> CommandFailure | None:
        try:
            return CommandFailure(**json.loads(self._read(COMMAND_FILE)))
        except FileNotFoundError, TypeError, ValueError:
            return None

    def entries(self) -> list[Entry]:
        """Return the saved entries, if any.

        :raises RowDamaged: their checksum is wrong.
        """
        try:
            data = (self.directory / ENTRIES_FILE).read_bytes()
        except FileNotFoundError:
            return []
        packed = data[CHECKSUM.size :]
        if not data.startswith(CHECKSUM.pack(zlib.crc32(packed))):
            raise RowDamaged(f"the file {ENTRIES_FILE}")
        rows = msgpack.unpackb(packed)
        return [Entry(index, term, EntryKind(kind), body) for index, term, kind, body in rows]

    def row(self) -> RowUnreadable | None:
        try:
            return RowUnreadable(**json.loads(self._read(ROW_FILE)))
        except FileNotFoundError, TypeError, ValueError:
            return None

    def save_command(self, failure: CommandFailure, entries: Sequence[Entry]) -> None:
        self._write(COMMAND_FILE, json.dumps(attrs.asdict(failure)).encode())
        if entries:
            packed = msgpack.packb([(each.index, each.term, each.kind, each.body) for each in entries])
            self._write(ENTRIES_FILE, CHECKSUM.pack(zlib.crc32(packed)) + packed)

    def save_row(self, row: RowUnreadable) -> None:
        self._write(ROW_FILE, encode_row_record(row))

    def clear_command(self) -> None:
        self._remove(ENTRIES_FILE)  # first, so that its posts never outlast the record
        self._remove(COMMAND_FILE)

    def clear_row(self) -> None:
        self._remove(ROW_FILE)

    def _read(self, name: str) -> bytes:
        file = self.files.open(self.directory / name, os.O_RDONLY)
        try:
            return file.read(_RECORD_BYTES_MAX, 0)
        finally:
            file.close()

    def _write(self, name: str, data: bytes) -> None:
        replace_durably(self.directory / name, data, self.files)

    def _remove(self, name: str) -> None:
        if self.files.exists(self.directory / name):
            self.files.remove(self.directory / name)
            self.files.sync(self.directory)
