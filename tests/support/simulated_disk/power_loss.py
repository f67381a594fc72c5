"""Defines disk operations, and the policies that decide which unsynced ones survive a power loss."""

from collections.abc import Callable, Sequence
from random import Random

import attrs

SECTOR_BYTES = 512
"""A disk writes this many bytes atomically."""


@attrs.frozen
class Wrote:
    """Records a write at an offset."""

    offset: int
    data: bytes


@attrs.frozen
class Truncated:
    """Records that a file was truncated or extended."""

    size: int


@attrs.frozen
class Renamed:
    """Records that a file was created, renamed or removed.

    :param source: the old path, or None if the file was created.
    :param target: the new path, or None if the file was removed.
    :param file: the affected file.
    """

    source: str | None
    target: str | None
    file: object


Operation = Wrote | Truncated | Renamed

SurvivalPolicy = Callable[[Sequence[Operation]], Sequence[Operation]]
"""A policy selects the survivors among the unsynced operations on one file, or on all directory entries."""


def nothing(_operations: Sequence[Operation]) -> Sequence[Operation]:
    """Lose all unsynced operations."""
    return ()


def everything(operations: Sequence[Operation]) -> Sequence[Operation]:
    """Keep all unsynced operations."""
    return operations


def some(random: Random) -> SurvivalPolicy:
    """Return a policy that keeps a random subset of the operations, and tears the last write at a sector boundary."""

    def keep(operations: Sequence[Operation]) -> Sequence[Operation]:
        probability = random.choice((0.1, 0.6, 0.9))
        kept = [operation for operation in operations if random.random() < probability]
        if kept and isinstance(last := kept[-1], Wrote):
            offset_in_sector = last.offset % SECTOR_BYTES
            sectors = random.randrange((offset_in_sector + len(last.data)) // SECTOR_BYTES + 1)
            kept[-1] = attrs.evolve(last, data=last.data[: max(0, sectors * SECTOR_BYTES - offset_in_sector)])
        return kept

    return keep


def any_of(random: Random) -> SurvivalPolicy:
    """Return a policy that randomly keeps none, all or some of the operations, separately for each file."""

    def keep(operations: Sequence[Operation]) -> Sequence[Operation]:
        chosen = random.choice((nothing, everything, some(random)))
        return chosen(operations)

    return keep
