"""The files of a journal in memory.  A power cut loses writes that were not synced, or some of their sectors.  Synced sectors can go bad."""

from collections.abc import Callable
from random import Random
from typing import Final

import attrs

_SECTOR: Final = 512


@attrs.frozen
class _Write:
    """A change of a file.

    :param place: where ``data`` was written; None: the file was created, or, without ``data``, removed.
    """

    number: int
    place: int | None
    data: bytes | None = None


class SimulatedFiles:
    """Implements :class:`bulletin.core.raft.journal.LogFiles`.

    :param later: calls a function when the disk has done its work.
    """

    def __init__(self, later: Callable[[Callable[[], object]], object], file_bytes: int = 1000) -> None:
        self.file_bytes, self.syncs, self.seconds = file_bytes, 0, 0.0
        self.later = later
        self._files: dict[int, bytearray] = {}
        self._synced: dict[int, bytearray] = {}
        self._writes: list[_Write] = []
        """All changes since the last sync."""
        self._older: dict[int, int] = {}
        """The size of each file before the last sync."""
        self.is_corrupt = False
        """Whether a synced sector was ever zeroed or garbled."""

    def numbers(self) -> list[int]:
        """See :class:`LogFiles`, also for the following."""
        return sorted(self._files)

    def content(self, number: int) -> bytes:
        self.sync_now()
        return bytes(self._files[number])

    def create(self, number: int, size: int) -> None:
        del size  # files of their full size would only cost time
        self._do(_Write(number, None, b""))

    def read(self, number: int, place: int, size: int) -> bytes:
        return bytes(self._files[number][place : place + size])

    def write(self, number: int, place: int, data: bytes) -> None:
        self._do(_Write(number, place, data))

    def remove(self, number: int) -> None:
        self._do(_Write(number, None))

    def sync(self, done: Callable[[], object]) -> None:
        writes = self._writes
        count = len(writes)

        def synced() -> None:
            if writes is self._writes:  # else the power has failed
                self._settle(count)
                done()

        self.later(synced)

    def sync_now(self) -> None:
        self._settle(len(self._writes))

    def _do(self, write: _Write) -> None:
        _apply(write, self._files)
        self._writes.append(write)

    def _settle(self, count: int) -> None:
        """The first ``count`` changes are on the disk now."""
        if count:
            self._older = {number: len(content) for number, content in self._synced.items()}
        for write in self._writes[:count]:
            _apply(write, self._synced)
        del self._writes[:count]

    def corrupt_sector(self, rng: Random) -> None:
        """Zero or garble a sector with synced data.

        Sectors that only the last sync wrote are spared: their loss can't be told from a torn write (docs/reference/guarantees.md).
        """
        sectors = [
            (number, start)
            for number, size in self._older.items()
            if number in self._files and number in self._synced
            for start in range(0, size, _SECTOR)
            if any(self._synced[number][start : min(size, start + _SECTOR)])
        ]
        if sectors:
            number, start = rng.choice(sectors if rng.random() < 0.5 else sectors[-4:])
            data = bytes(_SECTOR) if rng.random() < 0.7 else rng.randbytes(_SECTOR)
            for content in (self._files[number], self._synced[number]):
                content[start : start + _SECTOR] = data[: max(0, len(content) - start)]
            self.is_corrupt = True

    def after_power_cut(self) -> "SimulatedFiles":
        """The files with only what was synced: the least that a power cut would leave."""
        left = SimulatedFiles(self.later, self.file_bytes)
        left._files = {number: bytearray(content) for number, content in self._synced.items()}
        return left

    def be_like(self, other: "SimulatedFiles") -> None:
        """Take over the files of another disk, synced."""
        self._files, self._synced = (
            {number: bytearray(content) for number, content in other._files.items()} for _ in range(2)
        )
        self._writes, self._older = [], {}

    def lose_power(self, rng: Random) -> None:
        """Of the changes since the last sync, keep those of names up to a random one, and each sector's up to a random one."""
        files, count = self._synced, len(self._writes)
        names = rng.randint(0, count)
        unnamed: set[int] = set()
        lasts: dict[tuple[int, int], int] = {}
        sizes = {number: len(content) for number, content in files.items()}
        for order, write in enumerate(self._writes):
            if write.place is None:
                if order < names:
                    _apply(write, files)
                else:
                    unnamed.add(write.number)
            elif write.number not in unnamed:
                assert write.data is not None
                place, end = write.place, write.place + len(write.data)
                content = files[write.number]
                content.extend(bytes(max(0, end - len(content))))
                while place < end:
                    after = min(end, place - place % _SECTOR + _SECTOR)
                    if order < lasts.setdefault((write.number, place // _SECTOR), rng.randint(0, count)):
                        content[place:after] = write.data[place - write.place : after - write.place]
                    place = after
        for number, content in files.items():
            if number not in sizes and rng.random() < 0.3:  # the size of a new file is not synced either
                del content[rng.randint(0, len(content) // _SECTOR) * _SECTOR :]
        self._files, self._writes = self.after_power_cut()._files, []


def _apply(write: _Write, files: dict[int, bytearray]) -> None:
    if write.place is not None:
        assert write.data is not None
        content = files[write.number]
        content.extend(bytes(max(0, write.place - len(content))))
        content[write.place : write.place + len(write.data)] = write.data
    elif write.data is None:
        files.pop(write.number, None)
    else:
        files[write.number] = bytearray()
