"""Counts the work that a server in memory does for a request. Unlike times, the counts are repeatable."""

import sys
import tracemalloc
from collections import Counter
from contextlib import contextmanager
from functools import partial

from bulletin.core.server.reading import reads
from bulletin.storage.sql import tables
from tests.equipment.simulation import store

_TRACED = (
    "bulletin.core.board.",
    *(f"bulletin.core.server.{package}." for package in ("reading", "writing", "feed", "auth", "admission")),
)


class CostMeter:
    """Counts ``steps`` of SQLite, ``lines`` of Python, and the peak ``memory`` of a query's resolver.

    The memory reveals what one line can hide, such as a copy of a large set.
    """

    def __init__(self, case):
        self._databases, self._cost = [], Counter()
        case.patch(store, "run_query", partial(self._run_query, store.run_query))
        for module, name in ((store, "read_page"), (store, "run_without_index"), (tables, "write_rows")):
            case.patch(module, name, partial(self._count_steps, [], getattr(module, name)))
        case.patch(reads, "resolve", partial(self._count_memory, reads.resolve))
        # Only the simulation compares the whole index with the tables before a query.
        search = store.SimulatedStore.search
        case.patch(store.SimulatedStore, "search", _tracing(None)(search))

    @contextmanager
    def measure(self, database):
        self._databases, self._cost = [database], Counter()
        with _tracing(self._on_call):
            yield self._cost
        self._databases, self._cost = [], Counter()

    def _on_call(self, frame, _event, _argument):
        return self._on_line if frame.f_globals.get("__name__", "").startswith(_TRACED) else None

    def _on_line(self, _frame, _event, _argument):
        self._cost["lines"] += 1
        return self._on_line

    def _on_step(self):
        self._cost["steps"] += 1
        return False

    def _run_query(self, run_query, index, *arguments):
        # FTS5 pays for each segment, and their number depends on when the index was updated.
        index.query(lambda connection: connection.execute("INSERT INTO posts (posts) VALUES ('optimize')"))
        run_query(index, *arguments)  # A real server keeps its cache of open threads between queries.
        connections = [index.query(lambda connection: connection)]
        return self._count_steps(connections, run_query, index, *arguments)

    def _count_steps(self, connections, function, *arguments):
        connections = [*connections, *self._databases]
        for connection in connections:
            connection.set_progress_handler(self._on_step, 1)
        result = function(*arguments)
        for connection in connections:
            connection.set_progress_handler(None)
        return result

    def _count_memory(self, function, *arguments, **keywords):
        tracemalloc.start()
        try:
            return function(*arguments, **keywords)
        finally:
            self._cost["memory"] = max(self._cost["memory"], tracemalloc.get_traced_memory()[1])
            tracemalloc.stop()


@contextmanager
def _tracing(function):
    previous = sys.gettrace()
    sys.settrace(function)
    try:
        yield
    finally:
        sys.settrace(previous)
