"""In-memory log files that simulate power loss and sector corruption.

A power loss drops unsynced writes, wholly or sector by sector.
"""

from collections.abc import Callable
from random import Random
from typing import Final

import attrs

_SECTOR_BYTES: Final = 512


@attrs.frozen
class _Write:
    """One change to a simulated file: a write, the file's creation, or its removal.

    :param offset: where ``data`` was written, or None for a creation or a removal.
    :param data: the bytes written. It is None only for a removal.
    """

    number: int
    offset: int | None
    data: bytes | None = None


class SimulatedFiles:
    """An in-memory implementation of :class:`bulletin.core.raft.write_ahead_log.LogFiles`.

    :param later: schedules a callback for when the disk has finished its work.
    """

    def __init__(self, later: Callable[[Callable[[], object]], object], file_bytes: int = 1000) -> None:
        self.file_bytes, self.syncs, self.seconds = file_bytes, 0, 0.0
        self.later = later
        self._files: dict[int, bytearray] = {}
        self._synced: dict[int, bytearray] = {}
        self._writes: list[_Write] = []
        """All changes since the last sync."""
        self._previous_sizes: dict[int, int] = {}
        """The size that each file had before the most recent sync."""
        self.is_corrupt = False
        """Whether the simulation has ever corrupted a sector of this disk after the sector was synced."""

    def numbers(self) -> list[int]:
        return sorted(self._files)

    def content(self, number: int) -> bytes:
        self.sync_now()
        return bytes(self._files[number])

    def create(self, number: int, size: int) -> None:
        del size  # preallocating would only slow the simulation down
        self._record(_Write(number, None, b""))

    def read(self, number: int, offset: int, size: int) -> bytes:
        return bytes(self._files[number][offset : offset + size])

    def write(self, number: int, offset: int, data: bytes) -> None:
        self._record(_Write(number, offset, data))

    def remove(self, number: int) -> None:
        self._record(_Write(number, None))

    def sync(self, done: Callable[[], object]) -> None:
        writes = self._writes
        count = len(writes)

        def synced() -> None:
            if writes is self._writes:  # otherwise, power was lost in the meantime
                self._make_durable(count)
                done()

        self.later(synced)

    def sync_now(self) -> None:
        self._make_durable(len(self._writes))

    def _record(self, write: _Write) -> None:
        _apply(write, self._files)
        self._writes.append(write)

    def _make_durable(self, count: int) -> None:
        """Make the first ``count`` pending changes durable."""
        if count:
            self._previous_sizes = {number: len(content) for number, content in self._synced.items()}
        for write in self._writes[:count]:
            _apply(write, self._synced)
        del self._writes[:count]

    def corrupt_sector(self, rng: Random) -> None:
        """Zero or garble a sector that holds synced data.

        Sectors written only by the last sync are spared, since their loss is indistinguishable from a torn
        write (docs/reference/guarantees.md).
        """
        sectors = [
            (number, start)
            for number, size in self._previous_sizes.items()
            if number in self._files and number in self._synced
            for start in range(0, size, _SECTOR_BYTES)
            if any(self._synced[number][start : min(size, start + _SECTOR_BYTES)])
        ]
        if sectors:
            number, start = rng.choice(sectors if rng.random() < 0.5 else sectors[-4:])
            data = bytes(_SECTOR_BYTES) if rng.random() < 0.7 else rng.randbytes(_SECTOR_BYTES)
            for content in (self._files[number], self._synced[number]):
                content[start : start + _SECTOR_BYTES] = data[: max(0, len(content) - start)]
            self.is_corrupt = True

    def after_power_loss(self) -> SimulatedFiles:
        """Return a copy with only the synced data, which is the least that survives a power loss."""
        survivor = SimulatedFiles(self.later, self.file_bytes)
        survivor._files = {number: bytearray(content) for number, content in self._synced.items()}
        return survivor

    def copy_from(self, other: SimulatedFiles) -> None:
        """Replace the files with a fully synced copy of another disk's files."""
        self._files, self._synced = (
            {number: bytearray(content) for number, content in other._files.items()} for _ in range(2)
        )
        self._writes, self._previous_sizes = [], {}

    def lose_power(self, rng: Random) -> None:
        """Simulate a power loss.

        Keep a random prefix of the unsynced creations and removals, and a random prefix of each sector's
        unsynced writes.
        """
        files, count = self._synced, len(self._writes)
        metadata_cutoff = rng.randint(0, count)
        lost_files: set[int] = set()
        sector_cutoffs: dict[tuple[int, int], int] = {}
        sizes = {number: len(content) for number, content in files.items()}
        for order, write in enumerate(self._writes):
            if write.offset is None:
                if order < metadata_cutoff:
                    _apply(write, files)
                else:
                    lost_files.add(write.number)
            elif write.number not in lost_files:
                assert write.data is not None
                offset, end = write.offset, write.offset + len(write.data)
                content = files[write.number]
                content.extend(bytes(max(0, end - len(content))))
                while offset < end:
                    after = min(end, offset - offset % _SECTOR_BYTES + _SECTOR_BYTES)
                    if order < sector_cutoffs.setdefault(
                        (write.number, offset // _SECTOR_BYTES), rng.randint(0, count)
                    ):
                        content[offset:after] = write.data[offset - write.offset : after - write.offset]
                    offset = after
        for number, content in files.items():
            if number not in sizes and rng.random() < 0.3:  # the size of a new file is not synced either
                del content[rng.randint(0, len(content) // _SECTOR_BYTES) * _SECTOR_BYTES :]
        self._files, self._writes = self.after_power_loss()._files, []


def _apply(write: _Write, files: dict[int, bytearray]) -> None:
    if write.offset is not None:
        assert write.data is not None
        content = files[write.number]
        content.extend(bytes(max(0, write.offset - len(content))))
        content[write.offset : write.offset + len(write.data)] = write.data
    elif write.data is None:
        files.pop(write.number, None)
    else:
        files[write.number] = bytearray()
