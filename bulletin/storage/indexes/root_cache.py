"""Caches which posts begin an open thread, so that listing them need not pass all resolved ones."""

from collections.abc import Container, Iterable, Iterator
from itertools import filterfalse
from typing import Any, Final

import apsw

from bulletin.core.store.records import SEQ_MAX

_BLOCK_BITS: Final = 8
_BLOCKS_MAX: Final = 1000


class RootCache:
    """Holds the ``seq`` of the open threads in each block of consecutive keys, newest first.

    Expired posts need no invalidation, because every query begins above them.
    """

    def __init__(self) -> None:
        self._blocks: Final[dict[int, list[str]]] = {}
        self._last_reopening: object = None

    def clear_after(self, last_reopening: object) -> None:
        """Forget everything if a thread was reopened since the previous call."""
        if last_reopening is not self._last_reopening:
            self._last_reopening = last_reopening
            self._blocks.clear()

    def invalidate(self, keys: Iterable[int]) -> None:
        if self._blocks:
            for key in keys:
                self._blocks.pop(key >> _BLOCK_BITS, None)

    def open_roots(
        self, connection: apsw.Connection, after: int, before: int, resolved: Container[str]
    ) -> Iterator[int]:
        """Yield the keys of the undeleted, unresolved roots in a range of one channel, newest first."""
        while newest := self._upper_bound(connection, after, before):
            block = newest >> _BLOCK_BITS
            roots = self._roots(connection, block)
            roots[:] = filterfalse(resolved.__contains__, roots)
            for seq in roots:
                if after < (key := newest & ~SEQ_MAX | int(seq)) < before:
                    yield key
            before = block << _BLOCK_BITS

    def _upper_bound(self, connection: apsw.Connection, after: int, before: int) -> int | None:
        """Return a key in the newest block that has roots in a range, or None if there is no such block."""
        if before - 1 > after and (before - 1) >> _BLOCK_BITS in self._blocks:
            return before - 1
        statement = """SELECT max(key) FROM clocks INDEXED BY undeleted
            WHERE is_reply = 0 AND NOT deleted AND key > ? AND key < ?"""
        newest: int | None = connection.execute(statement, (after, before)).get
        return newest

    def _roots(self, connection: apsw.Connection, block: int) -> list[str]:
        if block not in self._blocks:
            if len(self._blocks) >= _BLOCKS_MAX:
                # The newest: with the oldest, a scan of a larger channel would miss every block.
                self._blocks.popitem()
            statement = """SELECT group_concat(key & ?, ',' ORDER BY key DESC) FROM clocks
                INDEXED BY undeleted WHERE is_reply = 0 AND NOT deleted AND key >= ? AND key < ?"""
            bounds = block << _BLOCK_BITS, (block + 1) << _BLOCK_BITS
            seqs: Any = connection.execute(statement, (SEQ_MAX, *bounds)).get
            self._blocks[block] = seqs.split(",")
        return self._blocks[block]
