"""A compact mapping for a user's thread positions, which are the most numerous values of an old board."""

from array import array
from bisect import bisect_left
from collections.abc import ItemsView, Iterator, Mapping, MutableMapping, Sequence
from itertools import repeat
from sys import intern
from typing import Any, Final

from bulletin.core.board.model import split_post_key
from bulletin.core.board.setting_values import ThreadMark

_new_tuple: Final = tuple.__new__
"""Builds a named tuple in half the time of its own constructor."""


class ThreadMarks(MutableMapping[str, ThreadMark]):
    """The marks by thread, in columns that are sorted by key. A mark takes 24 bytes, and 130 in a dictionary.

    An insertion moves the later marks, of which a user has at most a few hundred.

    :param stored: the ``seq`` and the clock of each thread.
    """

    __slots__ = ("_clocks", "_keys", "_seqs")

    def __init__(self, stored: Mapping[str, Sequence[int]]) -> None:
        self._keys: Final = sorted(stored)
        marks = [stored[key] for key in self._keys]
        self._seqs: Final = array("q", [seq for seq, _ in marks])
        self._clocks: Final = array("q", [clock for _, clock in marks])

    def get(self, key: str, default: Any = None) -> Any:
        # Most lookups miss, for which the inherited method would raise and catch an exception.
        keys = self._keys
        at = bisect_left(keys, key)
        if at == len(keys) or keys[at] != key:
            return default
        return _new_tuple(ThreadMark, (self._seqs[at], self._clocks[at]))

    def items(self) -> ItemsView[str, ThreadMark]:
        """Return a copy of the items, without a search for each."""
        marks = map(_new_tuple, repeat(ThreadMark), zip(self._seqs, self._clocks, strict=True))
        return dict(zip(self._keys, marks, strict=True)).items()

    def seqs(self) -> dict[str, int]:
        return dict(zip(self._keys, self._seqs, strict=True))

    def threads_in(self, channel: str) -> list[str]:
        """Return the keys of one channel's threads, in sorted order."""
        start, end = bisect_left(self._keys, f"{channel} "), bisect_left(self._keys, f"{channel}!")
        # The range also has the threads of "lab 2" if the channel is "lab".
        return [key for key in self._keys[start:end] if split_post_key(key)[0] == channel]

    def oldest(self) -> str:
        """Return the thread with the lowest clock, and among equals the lowest key."""
        return self._keys[self._clocks.index(min(self._clocks))]

    def __getitem__(self, key: str) -> ThreadMark:
        mark: ThreadMark | None = self.get(key)
        if mark is None:
            raise KeyError(key)
        return mark

    def __setitem__(self, key: str, mark: ThreadMark) -> None:
        seq, clock = mark
        at = bisect_left(self._keys, key)
        if key in self._keys[at : at + 1]:
            self._seqs[at], self._clocks[at] = seq, clock
        else:
            self._keys.insert(at, intern(key))
            self._seqs.insert(at, seq)
            self._clocks.insert(at, clock)

    def __delitem__(self, key: str) -> None:
        at = bisect_left(self._keys, key)
        if key not in self._keys[at : at + 1]:
            raise KeyError(key)
        del self._keys[at], self._seqs[at], self._clocks[at]

    def __iter__(self) -> Iterator[str]:
        return iter(self._keys)

    def __len__(self) -> int:
        return len(self._keys)


def as_thread_marks(marks: Mapping[str, Any]) -> ThreadMarks:
    return marks if type(marks) is ThreadMarks else ThreadMarks(marks)


class ThreadMarkTable(dict[str, MutableMapping[str, Any]]):
    """The marks by user. An assignment converts them to `ThreadMarks`."""

    def __setitem__(self, user: str, marks: MutableMapping[str, Any]) -> None:
        super().__setitem__(user, as_thread_marks(marks))
