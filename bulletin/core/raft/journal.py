"""One server's log on its disk, in append-only files.

::

    record    CRC-32 of the rest 4 | bytes of data 4 | the same again 4 | index 8 | term 8 | data

A record with an index is an entry, which replaces all entries from its index on.  A record with index 0 is the server's state: its term and
its vote.  Each file begins with one, which also names the entry after which the file goes on.  So the oldest files can be removed.

Entries travel between servers as records.  So the checksum covers the whole way from the leader's memory to each disk.
"""

import zlib
from array import array
from bisect import bisect_left, bisect_right
from collections.abc import Callable
from functools import partial
from operator import attrgetter
from struct import Struct
from typing import Final, Protocol

import attrs

_HEAD: Final = Struct(">IIIQQ")
HEAD_BYTES: Final = _HEAD.size
_STATE: Final = Struct(">QQ?")
"""After which entry the file goes on, the term of that entry, and whether the log begins anew there.  The vote follows."""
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

    :raises JournalDamaged: a file is not what was written.
    """

    def __init__(self, files: LogFiles) -> None:
        self.term = 0
        self.vote = b""
        """The server that has this one's vote in this term; empty: none."""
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
        self._load()

    # At a start

    def _load(self) -> None:
        torn = False
        for number in self.files.numbers():
            content = self.files.content(number)
            state = _record_at(content, 0)
            if state is None or not self._follows(state):
                # The power failed before the previous file was synced to its end.  No server was promised anything in this file.
                self.files.remove(number)
                continue
            after, _, _ = _STATE.unpack_from(state, HEAD_BYTES)
            self._used.append(_File(number, self._end, after))
            self._cut(
                after
            )  # also if the power failed before the entry that replaces the later ones was written
            place = 0
            while record := _record_at(content, place):
                self._note(record)
                place += len(record)
            torn = any(content[place:])
        if torn:
            self._next_file(self.last)  # what is left of the torn record must not follow a new one

    def _follows(self, state: bytes) -> bool:
        """Whether a file that begins with this state goes on from the entries before it."""
        after, term, is_anew = _STATE.unpack_from(state, HEAD_BYTES)
        # If it goes on from an entry that is gone, the power failed while the files before it were removed.
        if is_anew or not self._used or after + 1 < self.first:
            while self._used:
                self.files.remove(self._used.pop().number)
            self._forget(after, term)
            return True
        return bool(self.first <= after + 1 <= self.last + 1 and self.term_of(after) == term)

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
        self._write(pack(0, term, _STATE.pack(0, 0, False) + vote), self.last)

    def begin(self, index: int, term: int) -> None:
        """Begin anew with an empty log, which goes on after this entry.  Waits for the disk."""
        self.term = max(self.term, term)
        self._forget(index, term)
        self._next_file(index, is_anew=True)
        self.files.sync_now()
        *old, file = self._used
        self._used = [file]
        self._remove(old)

    def trim(self, index: int, erased: int = 0) -> None:
        """Remove files that have no entry after this one, as soon as those that stay are on the disk.

        :param erased: an entry that is to be removed soon, so later ones go into another file.
        """
        if self._used[-1].after < erased <= self.last:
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

    def _write(self, record: bytes, after: int) -> None:
        file = self._used[-1]
        if after < file.after or self._end + len(record) > file.begin + self.files.file_bytes:
            self._next_file(after, len(record))
            file = self._used[-1]
        self.files.write(file.number, self._end - file.begin, record)
        self._changed = True
        self._note(record)

    def _next_file(self, after: int, size: int = 0, *, is_anew: bool = False) -> None:
        state = pack(0, self.term, _STATE.pack(after, self.term_of(after), is_anew) + self.vote)
        number = self._used[-1].number + 1 if self._used else 1
        self.files.create(number, max(self.files.file_bytes, len(state) + size))
        self._used.append(_File(number, self._end, after))
        self.files.write(number, 0, state)
        self._changed = True
        self._note(state)

    def _note(self, record: bytes) -> None:
        _, _, _, index, term = _HEAD.unpack_from(record)
        if index:
            self._cut(index - 1)
            self._terms.append(term)
            self._places.append(self._end)
            self._sizes.append(len(record))
        else:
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
                self.files.sync(partial(self.come, self._end_sync, calls))
            else:
                self._end_sync(calls)

    def _end_sync(self, calls: list[Callable[[], object]]) -> None:
        self.syncs = False
        self.synced += 1
        for call in calls:
            call()


def unchecked_at(content: bytes, place: int) -> tuple[int, bytes]:
    """The index and the bytes of what should be a record at a place.  The content must have a whole header there."""
    _, size, again, index, _ = _HEAD.unpack_from(content, place)
    # If damage has raised a size, the record would end in the file's unused zeros, and seem to be torn by a power cut.
    return index, content[place : place + HEAD_BYTES + min(size, again)]


def _record_at(content: bytes, place: int) -> bytes | None:
    """The record at a place, or None: nothing was written there, or not all of it.

    :raises JournalDamaged: the whole record was written, and has changed since.
    """
    if len(content) < place + HEAD_BYTES:
        return None
    _, record = unchecked_at(content, place)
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
