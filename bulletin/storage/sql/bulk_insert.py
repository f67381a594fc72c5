"""Inserts many rows with each statement, because each statement takes the GIL from the reactor."""

from collections.abc import Sequence
from itertools import chain
from typing import Any, Final

import apsw

_ROWS_PER_STATEMENT: Final = 32
"""A fixed number, so that the prepared statement is reused."""


def insert_rows(connection: apsw.Connection, insert: str, rows: Sequence[Sequence[Any]]) -> None:
    """Insert rows of equal length.

    :param insert: the statement up to ``VALUES``.
    """
    if not rows:
        return
    size, row = _ROWS_PER_STATEMENT, f"({', '.join('?' * len(rows[0]))})"
    whole = len(rows) - len(rows) % size
    if whole:
        values = [tuple(chain(*rows[first : first + size])) for first in range(0, whole, size)]
        connection.executemany(f"{insert} VALUES {', '.join([row] * size)}", values)
    connection.executemany(f"{insert} VALUES {row}", rows[whole:])
