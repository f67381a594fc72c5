"""Selects the posts that are older than one of the operator's periods, for its preview and for its scan."""

from typing import Final

from bulletin.core.board.handlers.dates import DAY
from bulletin.core.board.handlers.periods import PeriodKind, changed_period, period_kind_of, period_of
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import ExpiringRanges
from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import ExpiringStreams
from bulletin.core.board.reading.seq_ranges import Ranges
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.operations.periods import PeriodPreview, PreviewPeriod
from bulletin.core.server.reading.read_access import Askers, builds_reply, resolves
from bulletin.core.server.request_steps import Request

STREAMS_EXAMINED_MAX: Final = 5000
STREAMS_READ_MAX: Final = 100
"""The maximum number of streams that one query examines in memory, and that it reads from the tables."""


def expiring_slice(board: StateMachine, kind: PeriodKind, kept_since: float, after: int) -> SearchQuery:
    """Return the query for the next streams that a period covers, after the one with the number ``after``.

    It leaves out the trash, where expiry pauses.
    """
    settings, total = board.settings, len(board.streams.by_name)
    number, end = after, min(total, after + STREAMS_EXAMINED_MAX)
    streams: list[tuple[int, int, Ranges]] = []
    while number < end and len(streams) < STREAMS_READ_MAX:
        number += 1
        head = board.streams.by_number(number)
        if head.kind is StreamKind.FILE or period_kind_of(settings, head) is not kind:
            continue
        purged = settings.posts.purged_seq(head.name)
        if head.seq > purged and head.name not in settings.trash.hidden:
            streams.append((number, purged, settings.posts.bulk_deleted(head.name)))
    return SearchQuery.of(ExpiringStreams(kept_since, (*streams,), number if number < total else 0), 1)


def _start_of(board: StateMachine, query: PreviewPeriod, time: float) -> float:
    return max(time, changed_period(period_of(board.settings, query.kind), query.days, time).start)


@resolves(PreviewPeriod, Askers.OPERATOR)
def _preview_period(board: StateMachine, request: Request, query: PreviewPeriod) -> SearchQuery:
    kept_since = _start_of(board, query, request.time) - query.days * DAY
    return expiring_slice(board, query.kind, kept_since, query.cursor)


@builds_reply(ExpiringRanges)
def _preview(board: StateMachine, request: Request, found: ExpiringRanges) -> PeriodPreview:
    assert isinstance(request.operation, PreviewPeriod)
    return PeriodPreview(_start_of(board, request.operation, request.time), found.count, found.cursor)
