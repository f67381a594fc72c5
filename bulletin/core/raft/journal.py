"""One server's log on its disk, in append-only files.

::

    record    CRC-32 of the rest 4 | bytes of data 4 | the same again 4 | index 8 | term 8 | data

    file      watermark | state | entries and later states

A record with an index is an entry, which replaces all entries from its index on.  A record with index 0 is the server's state: its term and
its vote.  The first one in a file also names the entry after which the file goes on.  So the oldest files can be removed.

A torn write and a lost sector both leave zeros.  The *watermark*, a record with index 0 and term 0, tells them apart: it says how far the
log is synced, so a log that ends before it is corrupt.  It is overwritten after each sync and reaches the disk with the next one, at no
cost of a sync of its own.  The watermark of a full file points into a later file, so a file that lost its first sector is noticed, too.
Files of format 8 have no watermark.

Entries travel between servers as records.  So the checksum covers the whole way from the leader's memory to each disk.
"""

import zlib
from array import array
from bisect import bisect_left, bisect_right
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from operator import attrgetter
from struct import Struct
from typing import Final, NamedTuple, Protocol

import attrs

_HEAD: Final = Struct(">IIIQQ")
HEAD_BYTES: Final = _HEAD.size
_STATE: Final = Struct(">QQB")
"""After which entry the file goes on, the term of that entry, and flags.  The vote follows."""
_RESET: Final = 1
"""Flag of a state: the log restarts with this file, and earlier files are obsolete."""
_LOST: Final = 2
"""Flag of a state: see :attr:`Journal.has_lost`."""
_WATERMARK: Final = Struct(">QQQ")
_SECTOR: Final = 512


class JournalDamaged(Exception):
    """A record differs from what was written, and no power failure during the write explains that."""


class LogFiles(Protocol):
    """The files of a journal, by number."""

    file_bytes: int
    """Bytes that are reserved for a file."""
    syncs: int
    """How many syncs there were, …"""
    seconds: float
    """… and how long they took."""

    def numbers(self) -> list[int]:
        """Numbers of all files, ascending."""

    def content(self, number: int) -> bytes:
        """The whole file, as the disk has it.  May wait for the disk."""

    def create(self, number: int, size: int) -> None:
        """Create a file of ``size`` zero bytes."""

    def read(self, number: int, place: int, size: int) -> bytes:
        """Read a part of a file."""

    def write(self, number: int, place: int, data: bytes) -> None:
        """Write a part of a file."""

    def remove(self, number: int) -> None:
        """Remove a file."""

    def sync(self, done: Callable[[], object]) -> None:
        """Call ``done`` when everything that was written before is on the disk."""

    def sync_now(self) -> None:
        """Wait until everything that was written before is on the disk."""


@attrs.frozen
class _File:
    """A file of the journal.

    :param begin: bytes of the records in all files before it.
    :param after: the entry after which it goes on.
    """

    number: int
    begin: int
    after: int


class _Watermark(NamedTuple):
    """A position in the log: a file's number, an offset in that file, and the last entry before it."""

    number: int = 0
    offset: int = 0
    last: int = 0

    def record(self) -> bytes:
        return pack(0, 0, _WATERMARK.pack(*self))


def pack(index: int, term: int, data: bytes) -> bytes:
    """Make a record."""
    rest = _HEAD.pack(0, len(data), len(data), index, term)[4:] + data
    return zlib.crc32(rest).to_bytes(4, "big") + rest


def check(record: bytes) -> tuple[int, int]:
    """Index and term of a record.

    :raises JournalDamaged: its checksum is wrong.
    """
    if len(record) >= HEAD_BYTES:
        checksum, size, _, index, term = _HEAD.unpack_from(record)
        if len(record) == HEAD_BYTES + size and zlib.crc32(memoryview(record)[4:]) == checksum:
            return index, term
    raise JournalDamaged("a record of the log has a wrong checksum")


def data_in(record: bytes) -> bytes:
    """The data of a record."""
    return record[HEAD_BYTES:]


class Journal:
    """The log of one server, its term and its vote.  A new journal is empty until :meth:`begin`.

    :param read_only: change no file, and load a damaged log up to the damage; see :attr:`unreadable`.
    :raises JournalDamaged: a file is not what was written.  The files are unchanged then.
    """

    def __init__(self, files: LogFiles, *, read_only: bool = False) -> None:
        self.term = 0
        self.vote = b""
        """The server that has this one's vote in this term; empty: none."""
        self.has_lost = False
        """Whether this log is known to lack entries that the server had acknowledged."""
        self.unreadable = 0
        """The minimum number of entries that a read-only journal lacks because of damage."""
        self.first = 1
        self.syncs = False
        """Whether a sync is running."""
        self.synced = 0
        """How often a sync has ended."""
        self.files: Final = files
        self._used: list[_File] = []
        self._end = 0
        """Bytes of the records in all files."""
        self._terms, self._places, self._sizes = array("Q"), array("Q"), array("I")
        """Of each entry's record.  The first element stands for the entry before the log's first one."""
        self._changed = False
        self._waiting: list[Callable[[], object]] = []
        self.come: Callable[..., object] = lambda function, *arguments: function(*arguments)
        """Calls a function as an event of this server when a sync has ended."""
        self._watermark_files: list[int] = []
        """Numbers of the files that get the next watermark: those whose own does not point into a later file yet."""
        self._is_closed = False
        try:
            is_appendable = self._load()
        except JournalDamaged:
            if not read_only:
                raise
            self.unreadable = max(1, self._read_watermark().last - self.last)
        else:
            if self._used and not read_only:
                self._recover(is_appendable=is_appendable)

    # At a start

    def _load(self) -> bool:
        """Read all files, and return whether new records may go into the last one."""
        is_appendable, synced = False, _Watermark()
        without_header: list[int] = []
        for number in self.files.numbers():
            content = self.files.content(number)
            watermark = _watermark_in(content)
            start = 0 if watermark is None else HEAD_BYTES + _WATERMARK.size
            synced = max(synced, watermark or synced)
            state = _record_at(content, start)
            if state is None:
                without_header.append(number)
            elif self._follows(state):
                end = self._load_file(number, content, start)
                # The remains of a torn record must not follow a new one.
                is_appendable = watermark is not None and content.count(0, end) == len(content) - end
                if watermark is not None and watermark.number <= number:
                    self._watermark_files.append(number)
        # Anything unreadable beyond the watermark is a torn write, on which no acknowledgement depends.
        if self._position()[:2] < synced[:2] or any(number < synced.number for number in without_header):
            raise JournalDamaged("a synced part of the log is missing")
        return is_appendable

    def _load_file(self, number: int, content: bytes, offset: int) -> int:
        """Load a file's records from its first state on, and return the offset after the last readable one."""
        after, _, _ = _STATE.unpack_from(content, offset + HEAD_BYTES)
        self._used.append(_File(number, self._end, after))
        self._end += offset
        self._cut(
            after
        )  # the power may have failed before the entry that replaces the later ones was written
        while record := _record_at(content, offset):
            self._note(record)
            offset += len(record)
        return offset

    def _follows(self, state: bytes) -> bool:
        """Whether a file that begins with this state goes on from the entries before it."""
        after, term, flags = _STATE.unpack_from(state, HEAD_BYTES)
        # If it goes on from an entry that is gone, the power failed while the files before it were removed.
        if flags & _RESET or not self._used or after + 1 < self.first:
            self._used, self._watermark_files = [], []
            self._forget(after, term)
            return True
        return bool(self.first <= after + 1 <= self.last + 1 and self.term_of(after) == term)

    def _read_watermark(self) -> _Watermark:
        """The highest watermark that is readable in a damaged log."""
        highest = _Watermark()
        for number in self.files.numbers():
            with suppress(JournalDamaged):  # another file may have a readable one
                start = self.files.read(number, 0, HEAD_BYTES + _WATERMARK.size)
                highest = max(highest, _watermark_in(start) or highest)
        return highest

    def _recover(self, *, is_appendable: bool) -> None:
        """Remove torn and obsolete files, and sync the rest: the server is about to acknowledge it."""
        self._remove_unused()
        if not is_appendable:
            self._next_file(self.last)
        self.sync_now()

    def _forget(self, index: int, term: int) -> None:
        """Forget all entries.  The log goes on after this one."""
        self.first = index + 1
        self._terms, self._places, self._sizes = array("Q", [term]), array("Q", [0]), array("I", [0])

    def _cut(self, index: int) -> None:
        """Forget the entries after this one."""
        place = index + 2 - self.first
        del self._terms[place:], self._places[place:], self._sizes[place:]

    # Reading

    @property
    def last(self) -> int:
        """The last entry.  In an empty log, this is the one before :attr:`first`."""
        return self.first + len(self._terms) - 2

    def term_of(self, index: int) -> int:
        """The term of an entry in the log, or of the one before the first."""
        return self._terms[index + 1 - self.first]

    def first_of(self, term: int) -> int:
        """The first entry of this term, or of a later one."""
        return self.first - 1 + bisect_left(self._terms, term, 1)

    def bytes_after(self, index: int) -> int:
        """About how many bytes the entries after this one have."""
        place = max(index + 2 - self.first, 1)
        return self._end - self._places[place] if place < len(self._places) else 0

    def oldest_within(self, size: int) -> int:
        """The lowest index after which the entries have at most ``size`` bytes."""
        return self.first - 2 + bisect_left(self._places, self._end - size, 1)

    def record(self, index: int) -> bytes:
        """The record of an entry.

        :raises JournalDamaged: it is not what was written.
        """
        place, size = self._places[index + 1 - self.first], self._sizes[index + 1 - self.first]
        file = self._used[bisect_right(self._used, place, key=attrgetter("begin")) - 1]
        record = self.files.read(file.number, place - file.begin, size)
        check(record)
        return record

    def data(self, index: int) -> bytes:
        """The data of an entry."""
        return data_in(self.record(index))

    # Writing

    def append(self, record: bytes) -> None:
        """Add an entry, in place of all entries from its index on."""
        _, _, _, index, _ = _HEAD.unpack_from(record)
        assert self.first <= index <= self.last + 1, "an entry is missing"
        self._write(record, index - 1)

    def save_vote(self, term: int, vote: bytes) -> None:
        """Store a term, and this server's vote in it."""
        self._write(pack(0, term, _STATE.pack(0, 0, _LOST * self.has_lost) + vote), self.last)

    def mark_lost(self) -> None:
        """Store that this log lacks entries that the server had acknowledged.  The mark is permanent."""
        self.has_lost = True
        self.save_vote(self.term, self.vote)
        self.when_synced(lambda: None)  # requests a sync

    def begin(self, index: int, term: int) -> None:
        """Begin anew with an empty log, which goes on after this entry.  Waits for the disk."""
        self.term = max(self.term, term)
        self._remove_unused()
        self._forget(index, term)
        self._next_file(index, _RESET)
        self.sync_now()
        *old, file = self._used
        self._used = [file]
        self._remove(old)

    def trim(self, index: int, erased: int = 0) -> None:
        """Remove files that have no entry after this one, as soon as those that stay are on the disk.

        :param erased: an entry that is to be removed soon, so later ones go into another file.
        """
        # Each file takes its full size on the disk, so a log that can't be trimmed must not get a new one for each deletion.
        is_held = len(self._used) > 1 and self._used[-2].after > index
        if self._used[-1].after < erased <= self.last and not is_held:
            self._next_file(self.last)
        # A file may replace entries of earlier files.  So the log can begin with a file only if no later one goes on after a lower entry.
        lowest = self.last
        for place in reversed(range(1, len(self._used))):
            file = self._used[place]
            lowest = min(lowest, file.after)
            if file.after == lowest <= index:
                gone, self._used = self._used[:place], self._used[place:]
                self.when_synced(partial(self._remove, gone))
                entries = file.after + 1 - self.first
                del self._terms[:entries], self._places[:entries], self._sizes[:entries]
                self.first += entries
                return

    def _remove(self, files: list[_File]) -> None:
        for file in files:
            self.files.remove(file.number)

    def _remove_unused(self) -> None:
        used = {file.number for file in self._used}
        for number in self.files.numbers():
            if number not in used:
                self.files.remove(number)

    def _write(self, record: bytes, after: int) -> None:
        file = self._used[-1]
        if after < file.after or self._end + len(record) > file.begin + self.files.file_bytes:
            self._next_file(after, size=len(record))
            file = self._used[-1]
        self.files.write(file.number, self._end - file.begin, record)
        self._changed = True
        self._note(record)

    def _next_file(self, after: int, flags: int = 0, size: int = 0) -> None:
        flags |= _LOST * self.has_lost
        state = pack(0, self.term, _STATE.pack(after, self.term_of(after), flags) + self.vote)
        watermark = _Watermark().record()
        number = self._used[-1].number + 1 if self._used else 1
        self.files.create(number, max(self.files.file_bytes, len(watermark) + len(state) + size))
        self._used.append(_File(number, self._end, after))
        self._watermark_files.append(number)
        self.files.write(number, 0, watermark + state)
        self._changed = True
        self._end += len(watermark)
        self._note(state)

    def _note(self, record: bytes) -> None:
        _, _, _, index, term = _HEAD.unpack_from(record)
        if index:
            self._cut(index - 1)
            self._terms.append(term)
            self._places.append(self._end)
            self._sizes.append(len(record))
        else:
            self.has_lost = bool(_STATE.unpack_from(record, HEAD_BYTES)[2] & _LOST)
            self.vote = record[HEAD_BYTES + _STATE.size :]
        self.term = max(self.term, term)
        self._end += len(record)

    # Syncs

    def when_synced(self, call: Callable[[], object]) -> None:
        """Make this call when everything that was written before is on the disk."""
        self._waiting.append(call)

    def sync(self) -> None:
        """Sync if any calls wait for that.  Calls that come while a sync runs wait for the next one."""
        while self._waiting and not self.syncs:
            calls, self._waiting = self._waiting, []
            if self._changed:
                self._changed, self.syncs = False, True
                self.files.sync(partial(self.come, self._end_sync, calls, self._position()))
            else:
                self._end_sync(calls, None)

    def sync_now(self) -> None:
        """Sync everything, the watermark included.  Blocks until that is done."""
        self.files.sync_now()
        self._raise_watermark(self._position())
        self.files.sync_now()
        self._changed = False

    def close(self) -> None:
        """Drop the calls that wait for a sync, so that nothing uses the files any more."""
        self._is_closed = True

    def _end_sync(self, calls: list[Callable[[], object]], synced: _Watermark | None) -> None:
        if self._is_closed:
            return
        self.syncs = False
        self.synced += 1
        if synced is not None:
            self._raise_watermark(synced)
        for call in calls:
            call()

    def _position(self) -> _Watermark:
        """The end of the log."""
        if not self._used:
            return _Watermark()
        file = self._used[-1]
        return _Watermark(file.number, self._end - file.begin, self.last)

    def _raise_watermark(self, synced: _Watermark) -> None:
        record = synced.record()
        for number in self._watermark_files:
            if number <= synced.number:
                self.files.write(number, 0, record)
        self._watermark_files = [number for number in self._watermark_files if number >= synced.number]


def _watermark_in(content: bytes) -> _Watermark | None:
    """The watermark of a file; None if its first sector is missing, or if it is of format 8."""
    record = _record_at(content, 0)
    if record is None or check(record) != (0, 0):
        return None
    return _Watermark(*_WATERMARK.unpack(data_in(record)))


def _record_at(content: bytes, place: int) -> bytes | None:
    """The record at a place, or None if a sector of it is missing.

    :raises JournalDamaged: the whole record was written, and has changed since.
    """
    if len(content) < place + HEAD_BYTES:
        return None
    _, size, again, _, _ = _HEAD.unpack_from(content, place)
    # With a garbled size, the record would end in the file's unused zeros, and pass for a torn one.
    length = HEAD_BYTES + (size if size == again else 0)
    record = content[place : place + length]
    if len(record) < length:  # the power failed before the size of a new file was synced
        return None
    try:
        check(record)
    except JournalDamaged:
        # If the power fails, a disk lacks whole sectors, and those are still zero.
        ends = (*range(_SECTOR - place % _SECTOR, len(record), _SECTOR), len(record))
        begin = 0
        for end in ends:
            if not any(record[begin:end]):
                return None
            begin = end
        raise
    return record
