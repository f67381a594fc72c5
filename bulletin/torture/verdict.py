"""Judges a campaign at its end: errors and delays that nothing explains, disks and receipts, posts and names.

Each function takes records, and returns one sentence for each broken promise.  All of them run in O(n log n), since they have to
judge even half an hour of load.
"""

from bisect import bisect_right
from collections.abc import Callable, Iterable, Mapping, Sequence
from math import inf
from typing import Final

import apsw
import attrs

from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.state import stream_of
from bulletin.core.store.records import Damaged
from bulletin.linearizability.anomaly import Anomaly
from bulletin.linearizability.names import Registration, check_names
from bulletin.linearizability.streams import Followed, Stored, check_streams
from bulletin.torture import flood
from bulletin.torture.cluster import Board
from bulletin.torture.disk_check import Place, Shelf, differences, read
from bulletin.torture.receipts import false_receipts, terms_that_fall
from bulletin.torture.record import ANSWERED_SECONDS, UNANSWERED, Change, Failure, Late, Receipt, Record

MAY_BE_SEEN: Final = {
    "sobrecarregado",
    "disco_cheio",
    "sem_servidores",
    "sem_lider",
    "tempo_esgotado",
    UNANSWERED,
}
"""Codes of errors that clients may see if a fault excuses them (docs/reference/protocol.md)."""

KINDS: Final = {StreamKind.INBOX: "users", StreamKind.CHANNEL: "channels"}


class Spans:
    """A set of time spans.

    :param spans: begin and end of each; they may overlap.
    """

    def __init__(self, spans: Iterable[tuple[float, float]]) -> None:
        self._begins: list[float] = []
        self._ends: list[float] = []
        for begin, end in sorted(spans):
            if self._ends and begin <= self._ends[-1]:
                self._ends[-1] = max(self._ends[-1], end)
            else:
                self._begins.append(begin)
                self._ends.append(end)

    @property
    def seconds(self) -> float:
        """The total length, without overlaps."""
        return sum(self._ends) - sum(self._begins)

    def meet(self, begin: float, end: float) -> bool:
        """Whether one of them overlaps with this span."""
        last = bisect_right(self._begins, end) - 1
        return last >= 0 and self._ends[last] >= begin


def unexcused(failures: Iterable[Failure], excused: Spans) -> list[Failure]:
    """The errors that no client may see, or that nothing excused at the time.

    :param excused: when some fault explains errors, monotonic seconds.
    """
    return [
        failure
        for failure in failures
        if failure.code not in MAY_BE_SEEN or not excused.meet(failure.invoked, failure.returned)
    ]


def too_late(
    calls: Iterable[Late], excused: Spans, delayed: Spans, lost: Callable[[float, float], float]
) -> list[Late]:
    """The calls that were answered too late, with nothing that excuses the delay.

    :param excused: when some fault explains errors.  Clients that repeat requests may then miss the first refusal, and wait longer.
    :param delayed: when answers may be late: the broker did not run, links were slow, the machine stood still.
    :param lost: returns how long the machine stood still between two moments; answers may take longer by that.
    """
    return [
        call
        for call in calls
        if not delayed.meet(call.invoked, call.returned)
        and not (call.repeats and excused.meet(call.invoked, call.returned))
        and call.returned - call.invoked > ANSWERED_SECONDS + lost(call.invoked, call.returned)
    ]


def histories(record: Record, stored: Sequence[Stored]) -> list[Anomaly]:
    """Compare the posts that clients and followers saw with the history at the end."""
    followed = [
        Followed(reader, stream, 0, tuple(shown), to_the_end=True)
        for reader, streams in record.shown.items()
        for stream, shown in streams.items()
    ]
    return check_streams(record.posts, record.reads, stored, followed)


def names(record: Record, final: Mapping[StreamKind, Sequence[str]]) -> list[Anomaly]:
    """Compare the users and channels that clients saw with the listings at the end.

    :param final: the whole listing of each kind.
    """
    found = []
    for kind, listed in final.items():
        calls = record.names[kind]
        registrations = list(calls.registrations)
        if kind is StreamKind.INBOX:
            registrations.append(Registration(flood.USER, -inf))  # the flood does not wait for answers
        found += check_names(KINDS[kind], listed, registrations, calls.listings, calls.sights)
    return found


def pages(record: Record, stored: Sequence[Stored]) -> list[str]:
    """Posts in pages that nobody wrote there, or that are not in the history at the end."""
    final = {(row.stream, row.seq): row.id for row in stored}
    found = list(record.wrong)
    for (stream, seq), id_ in record.ids.items():
        if final.get((stream, seq)) != id_:
            found.append(f"{stream} {seq} was {id_}, and is {final.get((stream, seq))} at the end")
    return found


@attrs.frozen
class Disks:
    """The result of reading the servers' disks.

    :param posts: their number on the first disk that could be read.
    :param read: number of disks that could be read.
    :param broken: what is wrong, in words.
    """

    posts: int
    read: int
    broken: list[str]


def disks(
    board: Board,
    receipts: Sequence[Receipt],
    changes: Mapping[Place, Change] | None = None,
) -> Disks:
    """Compare the servers' data with each other, and with everything that was acknowledged.

    :param changes: the last changes of posts.
    """
    broken = terms_that_fall(receipts)
    false: dict[Receipt, str] = {}
    shelves: list[Shelf] = []
    for server in board.servers:
        try:
            shelf = read(board.data(server), server.name)
        except (Damaged, ValueError, apsw.Error) as error:
            broken.append(f"the database of {server.name} cannot be read at the end: {error}")
            continue
        broken += shelf.broken
        broken += [
            f"{shelf.name} has {shelf.changed.get(place)!r} as the text of {place}, and not {change.text!r}"
            for place, change in (changes or {}).items()
            if change.returned < inf and shelf.changed.get(place) != change.text
        ]
        for receipt, sentence in false_receipts(shelf, receipts):
            false.setdefault(receipt, sentence)
        if shelves:
            broken += differences(shelves[0], shelf)
        shelves.append(shelf)
    if 2 * len(shelves) <= len(board.servers):
        broken.append(f"only {len(shelves)} of {len(board.servers)} databases are whole at the end")
    posts = sum(not stream.startswith(stream_of("")) for stream, _ in shelves[0].posts) if shelves else 0
    return Disks(posts, len(shelves), [*broken, *false.values()])
