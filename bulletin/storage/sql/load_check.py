"""Finds the rows that would keep a server from starting, without needing a server's memory.

The streams and settings are loaded into a series of small boards, so every decoder and index of a real start
runs on them. All settings of a user or channel go into the same board as its stream. What the check can't see
is a contradiction between rows in different boards.
"""

import gc
import heapq
from array import array
from collections.abc import Callable, Iterator, Sequence
from itertools import chain, groupby, pairwise
from operator import itemgetter
from typing import Any, Final

import apsw
import attrs

from bulletin.core.board.failures import describe_cause
from bulletin.core.board.model import StreamHead
from bulletin.core.board.rows import GroupedSettings, SettingGroup, StoredState
from bulletin.core.board.setting_rules import Scope
from bulletin.core.board.settings import RULES
from bulletin.core.board.state import BoardState
from bulletin.core.log.membership import Membership
from bulletin.core.store.records import RowDamaged, RowUnreadable
from bulletin.core.store.settings_scan import decode_settings
from bulletin.storage.sql.tables import (
    has_settings,
    read_applied_state,
    read_bootstrap_document,
    read_stream,
    read_streams,
)

BATCH_VALUES: Final = 2000
"""A board gets no further subject once it has this many values."""

_Part = SettingGroup | tuple[None, str, StreamHead]
"""A subject's values of one setting, or its stream."""


def find_unreadable_rows(
    tables: apsw.Connection, progress: Callable[[int, int], object] = lambda _done, _total: None
) -> Iterator[RowUnreadable]:
    """Yield an error for each stream or setting that this version can't load.

    :param progress: called periodically with the number of rows checked so far, and their total.
    :raises RowDamaged: a checksum is wrong, or a row is missing.
    :raises RowUnreadable: a row of another table than ``settings`` can't be decoded.
    """
    document, state = read_bootstrap_document(tables), read_applied_state(tables)
    assert document is not None
    try:
        Membership.from_stored(document, state.membership)
    except (LookupError, TypeError, ValueError) as error:
        raise RowUnreadable("state", "board", describe_cause(error)) from error
    empty = StoredState(state, document.users_max, document.channels_max, (), (), ())
    undecodable: list[RowUnreadable] = []
    batch: list[list[_Part]] = []
    checked = size = 0
    names = ("streams", "settings") if has_settings(tables) else ("streams",)
    total = sum(tables.execute(f"SELECT count(*) FROM {name}").get for name in names)
    for _, run in groupby(_parts_by_subject(tables, undecodable.append), itemgetter(1)):
        batch.append(parts := [*run])
        for part in parts:
            size += 1 if part[0] is None else len(part[2])
        if size >= BATCH_VALUES:
            yield from _check_batch(empty, batch)
            batch, checked, size = [], checked + size, 0
            gc.collect(1)  # A board has reference cycles, so several would pile up.
            progress(checked, total)
    if checked + size + len(undecodable) != total:  # A damaged key can hide rows from a search by range.
        raise RowDamaged("invalid rows in table settings")
    yield from _check_batch(empty, batch)
    yield from undecodable


def _parts_by_subject(tables: apsw.Connection, skip: Callable[[RowUnreadable], object]) -> Iterator[_Part]:
    """Merge the streams with each setting's range of keys, which is sorted by subject."""
    sources: list[Iterator[_Part]] = [_streams_by_name(tables)]
    of_posts: list[Iterator[_Part]] = []  # These have most of the subjects, and no stream to merge with.
    if has_settings(tables):
        # The ranges have no gaps, so they include undeclared settings. In SQLite, bytes sort after all texts.
        bounds: list[str | bytes] = ["", *sorted(f"{setting}\n" for setting in RULES), b""]
        query = "SELECT CAST(key AS BLOB), body FROM settings WHERE key >= ? AND key < ? ORDER BY key"
        for pair in pairwise(bounds):
            rows: Any = tables.execute(query, pair)
            rule = RULES.get(str(pair[0]).removesuffix("\n"))
            is_of_post = rule is not None and rule.scope is Scope.POST
            (of_posts if is_of_post else sources).append(decode_settings(rows, skip, shares_keys=False))
    return chain(heapq.merge(*sources, key=itemgetter(1)), *of_posts)


def _streams_by_name(tables: apsw.Connection) -> Iterator[_Part]:
    # Only the numbers stay in memory. For sorting, one string takes less than half as much as a pair.
    labels = (f"{stream.name}\0{stream.number}" for stream in read_streams(tables))
    for number in array("q", (int(label.rpartition("\0")[2]) for label in sorted(labels))):
        stream = read_stream(tables, number)
        assert stream is not None
        yield None, str(stream.name), stream


def _load_error(empty: StoredState, parts: Sequence[_Part]) -> str | None:
    """Load a board that has only these parts. Return why that failed, or None."""
    heads = (part[2] for part in parts if part[0] is None)
    streams = tuple(attrs.evolve(head, number=number) for number, head in enumerate(heads, 1))
    # Loading decodes the values in place, so it gets copies.
    groups = [(part[0], part[1], {**part[2]}) for part in parts if part[0] is not None]
    groups.sort(key=itemgetter(0))
    try:
        BoardState(attrs.evolve(empty, streams=streams, settings=GroupedSettings(groups)))
    except MemoryError:
        raise
    except Exception as error:  # noqa: BLE001 - returned; any exception would stop a server
        return describe_cause(error)
    return None


def _check_batch(empty: StoredState, subjects: Sequence[Sequence[_Part]]) -> list[RowUnreadable]:
    """Halve a batch that fails to load, as long as a half still fails, and then examine its rows."""
    parts = [part for subject in subjects for part in subject]
    if _load_error(empty, parts) is None:
        return []
    half = len(subjects) // 2
    if half and (found := _check_batch(empty, subjects[:half]) + _check_batch(empty, subjects[half:])):
        return found
    rows: list[_Part] = [part for part in parts if part[0] is None]
    for part in parts:
        if part[0] is not None:
            rows += [(part[0], part[1], {which: value}) for which, value in part[2].items()]
    return [*_reject_rows(empty, [], rows)]


def _reject_rows(empty: StoredState, accepted: list[_Part], rows: Sequence[_Part]) -> Iterator[RowUnreadable]:
    """Add to ``accepted`` each row that loads together with it, and yield an error for each other row."""
    cause = _load_error(empty, _regroup([*accepted, *rows]))
    if cause is None:
        accepted += rows
    elif half := len(rows) // 2:
        yield from _reject_rows(empty, accepted, rows[:half])
        yield from _reject_rows(empty, accepted, rows[half:])
    elif (row := rows[0])[0] is None:
        yield RowUnreadable("streams", row[2].number, cause)
    else:
        yield RowUnreadable("settings", "\n".join((row[0], row[1], *row[2])), cause)


def _regroup(rows: Sequence[_Part]) -> list[_Part]:
    groups: dict[tuple[str, str], dict[str, Any]] = {}
    for row in rows:
        if row[0] is not None:
            groups.setdefault((row[0], row[1]), {}).update(row[2])
    return [*(row for row in rows if row[0] is None), *((*key, values) for key, values in groups.items())]
