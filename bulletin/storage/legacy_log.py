"""Reads the log as earlier versions stored it, in the files ``journal.1``, ``journal.2``, … and ``hard-state``.

::

    record    bytes of the head 4 | bytes of the entries 4 | CRC-32 of both 4 | head (MessagePack) | entries
    head      number of the record before, last index of the log, length of each entry, state
    state     number of this record, hard record, anchor, incarnations
    entry     term 8 | kind 2 | format 2 | level 2 | hash 32 | body

The entries of a record end at its last index, and replace all entries of the log from the first of them on.  Term and vote are in the hard
record.  The file ``hard-state`` has a second copy of the latest one, so that a lost end of the journal is noticed.
"""

import struct
import zlib
from collections.abc import Callable
from typing import Final

import attrs
import msgpack

HARD_STATE: Final = "hard-state"

_HEAD: Final = struct.Struct(">III")
_ENTRY: Final = struct.Struct(">QHHH32s")
_SLOT: Final = struct.Struct(">4sHH")
_SLOT_BYTES: Final = 4096
_CRC_BYTES: Final = 4

Entries = dict[int, tuple[int, bytes]]
"""By index: the term, and one byte for the kind followed by the body."""


@attrs.define
class OldLog:
    """A log, with the server's term and vote.

    :param commit: number of the last record.
    :param last: the last index.
    :param is_whole: False if the log's end is missing, or if the server knew that its disk had lost something.
    """

    commit: int = 0
    term: int = 0
    vote: bytes = b""
    last: int = 0
    is_whole: bool = True
    entries: Entries = attrs.Factory(dict)


def hard_state(packed: bytes) -> OldLog:
    """Term, vote and end of the log from a hard record."""
    _, _, commit, _, term, vote, last, _, trusted_from, *_ = msgpack.unpackb(packed)
    return OldLog(commit, term, vote or b"", last, not trusted_from)


def entry_of(row: bytes) -> tuple[int, bytes]:
    """The term of an entry, and its kind with its body."""
    term, kind, _, _, _ = _ENTRY.unpack_from(row)
    return term, bytes([kind]) + row[_ENTRY.size :]


def read_old_log(read: Callable[[str], bytes], names: list[str]) -> OldLog:
    """Read the log of a server.

    :param read: reads a file, by its name.
    :param names: of the files in the directory.
    """
    log = OldLog()
    numbers = [name.removeprefix("journal.") for name in names if name.startswith("journal.")]
    for number in sorted(int(number) for number in numbers if number.isdecimal()):
        _read_file(read(f"journal.{number}"), log)
    data = read(HARD_STATE)
    slots = [_slot(data[at : at + _SLOT_BYTES]) for at in range(0, len(data), _SLOT_BYTES)]
    latest = max((slot for slot in slots if slot is not None), key=lambda slot: slot.commit, default=None)
    if latest is None or latest.commit > log.commit or not latest.is_whole:
        log.is_whole = False
    return log


def _read_file(data: bytes, log: OldLog) -> None:
    """Take the records of a file, up to one that the power cut off."""
    at, view = 0, memoryview(data)
    while at + _HEAD.size <= len(data):
        head_bytes, entries_bytes, crc = _HEAD.unpack_from(data, at)
        begin, end = at + _HEAD.size, at + _HEAD.size + head_bytes + entries_bytes
        if not head_bytes or zlib.crc32(view[begin:end]) != crc:
            return
        before, last, lengths, (commit, hard, _, _) = msgpack.unpackb(view[begin : begin + head_bytes])
        if before != log.commit:
            log.entries.clear()  # records are missing in between
        first, place = last - len(lengths) + 1, begin + head_bytes
        for index in [index for index in log.entries if index >= first]:
            del log.entries[index]
        for index, length in enumerate(lengths, first):
            log.entries[index] = entry_of(data[place : place + length])
            place += length
        known = hard_state(hard)
        log.commit, log.term, log.vote = commit, known.term, known.vote
        log.last, log.is_whole = known.last, known.is_whole
        at = end


def _slot(slot: bytes) -> OldLog | None:
    """A record of the file ``hard-state``; None if it is empty or damaged."""
    body = slot[:-_CRC_BYTES]
    if len(slot) != _SLOT_BYTES or zlib.crc32(body) != int.from_bytes(slot[-_CRC_BYTES:], "big"):
        return None
    magic, _, length = _SLOT.unpack_from(slot)
    return hard_state(slot[_SLOT.size :][:length]) if magic == b"BBhs" else None
