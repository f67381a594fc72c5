"""Reads the log format of earlier versions: the files ``journal.1``, ``journal.2``, … and ``hard-state``.

::

    record    header size 4 | entries size 4 | CRC-32 of header and entries 4 | header (MessagePack) | entries
    header    previous record's number, last log index, length of each entry, state
    state     this record's number, hard state, anchor, incarnations
    entry     term 8 | kind 2 | format 2 | level 2 | hash 32 | body

A record's entries end at its last log index, and overwrite the log from the first of them onward. The hard
state holds the term and vote. The file ``hard-state`` duplicates the latest one, so that a truncated journal
is detected.
"""

import struct
import zlib
from collections.abc import Callable
from typing import Final

import attrs
import msgpack

HARD_STATE_FILE: Final = "hard-state"

_RECORD_PREFIX: Final = struct.Struct(">III")
_ENTRY: Final = struct.Struct(">QHHH32s")
_SLOT: Final = struct.Struct(">4sHH")
_SLOT_BYTES: Final = 4096
_CRC_BYTES: Final = 4

Entries = dict[int, tuple[int, bytes]]
"""Maps each log index to the entry's term and data. The data is a kind byte followed by the body."""


@attrs.define
class LegacyLog:
    """The entries, term and vote read from a Raft log in the file format of earlier versions.

    :param commit: the serial number of the last record in the files. It is not Raft's commit index.
    :param last: the index of the last log entry.
    :param is_complete: False if the log is truncated, or if the server had detected data loss on its disk.
    """

    commit: int = 0
    term: int = 0
    vote: bytes = b""
    last: int = 0
    is_complete: bool = True
    entries: Entries = attrs.Factory(dict)


def decode_hard_state(packed: bytes) -> LegacyLog:
    """Decode the term, vote and last log index from a hard state record."""
    _, _, commit, _, term, vote, last, _, trusted_from, *_ = msgpack.unpackb(packed)
    return LegacyLog(commit, term, vote or b"", last, not trusted_from)


def decode_legacy_entry(row: bytes) -> tuple[int, bytes]:
    """Decode a legacy entry into its term and its data (a kind byte followed by the body)."""
    term, kind, _, _, _ = _ENTRY.unpack_from(row)
    return term, bytes([kind]) + row[_ENTRY.size :]


def read_legacy_log(read: Callable[[str], bytes], names: list[str]) -> LegacyLog:
    """Read a server's legacy log.

    :param read: returns the content of the file with the given name.
    :param names: the file names in the server's directory.
    """
    log = LegacyLog()
    numbers = [name.removeprefix("journal.") for name in names if name.startswith("journal.")]
    for number in sorted(int(number) for number in numbers if number.isdecimal()):
        _read_file(read(f"journal.{number}"), log)
    data = read(HARD_STATE_FILE)
    slots = [_decode_slot(data[offset : offset + _SLOT_BYTES]) for offset in range(0, len(data), _SLOT_BYTES)]
    latest = max((slot for slot in slots if slot is not None), key=lambda slot: slot.commit, default=None)
    if latest is None or latest.commit > log.commit or not latest.is_complete:
        log.is_complete = False
    return log


def _read_file(data: bytes, log: LegacyLog) -> None:
    """Add a file's records to the log, stopping at the first torn record."""
    offset, view = 0, memoryview(data)
    while offset + _RECORD_PREFIX.size <= len(data):
        header_bytes, entries_bytes, crc = _RECORD_PREFIX.unpack_from(data, offset)
        begin, end = offset + _RECORD_PREFIX.size, offset + _RECORD_PREFIX.size + header_bytes + entries_bytes
        if not header_bytes or zlib.crc32(view[begin:end]) != crc:
            return
        previous_record, last, lengths, (commit, hard, _, _) = msgpack.unpackb(
            view[begin : begin + header_bytes]
        )
        if previous_record != log.commit:
            log.entries.clear()  # records are missing in between
        first, entry_offset = last - len(lengths) + 1, begin + header_bytes
        for index in [index for index in log.entries if index >= first]:
            del log.entries[index]
        for index, length in enumerate(lengths, first):
            log.entries[index] = decode_legacy_entry(data[entry_offset : entry_offset + length])
            entry_offset += length
        state = decode_hard_state(hard)
        log.commit, log.term, log.vote = commit, state.term, state.vote
        log.last, log.is_complete = state.last, state.is_complete
        offset = end


def _decode_slot(slot: bytes) -> LegacyLog | None:
    """Decode one slot of the ``hard-state`` file, or return None if it is empty or damaged."""
    body = slot[:-_CRC_BYTES]
    if len(slot) != _SLOT_BYTES or zlib.crc32(body) != int.from_bytes(slot[-_CRC_BYTES:], "big"):
        return None
    magic, _, length = _SLOT.unpack_from(slot)
    return decode_hard_state(slot[_SLOT.size :][:length]) if magic == b"BBhs" else None
