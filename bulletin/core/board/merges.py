"""The ways in which a restore merges a setting's value in the backup with its value in the later board.

The *later board* is the one that the restore replaces. Access returns only if both boards allow it.
``docs/internals/extending.md`` explains how to choose, and :mod:`bulletin.core.repairs.merging` applies the
choice.
"""

from collections.abc import Callable
from enum import Enum, auto

type MergeFunction[T] = Callable[[T | None, T | None], T | None]
"""Takes the backup's value and the later one, which differ, and returns the result. None is no value."""


class Merge(Enum):
    """The common merges. A setting whose values have an order or parts declares a `MergeFunction` instead."""

    BACKUP = auto()
    """The backup's value. This is for content, preferences and bookkeeping, which give nobody access."""
    IF_BOTH = auto()
    """The later value, but only if both boards have one. This is for permissions."""
    IF_SAME = auto()
    """The value, but only if it is still the same.

    This is for secrets: if one has changed, the old or the new one may have leaked.
    """
    EITHER = auto()
    """The later value, or else the backup's. This is for restrictions."""
    LATER = auto()
    """The later value, even if there is none. This is for settings whose old value could do harm."""
    BY_STEP = auto()
    """:mod:`bulletin.core.repairs.merging` has a step for it, because it depends on other values or on posts."""


def merge_values[T](merge: Merge | MergeFunction[T], backup: T | None, later: T | None) -> T | None:
    """Return the value that a restore stores."""
    if backup == later:
        return backup
    match merge:
        case Merge.BACKUP | Merge.BY_STEP:
            return backup
        case Merge.IF_BOTH:
            return None if backup is None else later
        case Merge.IF_SAME:
            return None
        case Merge.EITHER:
            return backup if later is None else later
        case Merge.LATER:
            return later
        case _:
            return merge(backup, later)


def strictest_first(*values: str | None) -> MergeFunction[str]:
    """Return the merge that keeps the stricter of a setting's two values.

    :param values: all possible values, the strictest first. None stands for a setting without a value.
    """
    return lambda backup, later: min(backup, later, key=values.index)


def highest[T: float](backup: T | None, later: T | None) -> T | None:
    """Keep the higher number, or the only one. For example, the longer of two mutes stays."""
    return max(each for each in (backup, later) if each is not None)


def lowest[T: float](backup: T | None, later: T | None) -> T | None:
    """Keep the lower number, or the only one. For example, a guest's access ends at the earlier date."""
    return min(each for each in (backup, later) if each is not None)
