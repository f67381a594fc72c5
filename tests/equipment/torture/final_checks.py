"""The final checks of a campaign: unexplained errors and delays, disks, receipts, posts and names.

Each check takes recorded calls and returns its violations. All run in O(n log n), since they must cope with
half an hour of load.
"""

from bisect import bisect_right
from collections.abc import Callable, Iterable, Mapping, Sequence
from math import inf
from typing import Final

import apsw
import attrs

from bulletin.core.board.content.attachments import file_stream_name
from bulletin.core.board.model import StreamKind
from bulletin.core.store.records import RowDamaged, RowUnreadable
from tests.equipment.linearizability.anomaly import Anomaly
from tests.equipment.linearizability.names import Registration, check_names
from tests.equipment.linearizability.streams import StoredPost, Subscription, check_streams
from tests.equipment.torture import flood
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.disk_check import DiskContents, Place, differences, read_disk
from tests.equipment.torture.receipts import check_term_order, mismatched_receipts
from tests.equipment.torture.recording import (
    REPLY_DEADLINE_SECONDS,
    UNANSWERED,
    Change,
    Failure,
    LateCall,
    Receipt,
    Recording,
)

EXCUSABLE_CODES: Final = {
    "sobrecarregado",
    "disco_cheio",
    "sem_servidores",
    "sem_lider",
    "tempo_esgotado",
    UNANSWERED,
}
"""The error codes that are acceptable during an injected fault (see docs/reference/protocol.md)."""

KINDS: Final = {StreamKind.INBOX: "users", StreamKind.CHANNEL: "channels"}


class Spans:
    """A set of time spans.

    :param spans: ``(start, end)`` pairs, which may overlap.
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
        """The total length, counting overlaps once."""
        return sum(self._ends) - sum(self._begins)

    def overlaps(self, begin: float, end: float) -> bool:
        """Return whether any of the spans overlaps this one."""
        last = bisect_right(self._begins, end) - 1
        return last >= 0 and self._ends[last] >= begin


def unexcused_errors(failures: Iterable[Failure], excused: Spans) -> list[Failure]:
    """Return the failed calls that no injected fault explains.

    A failure is explained if its code is in ``EXCUSABLE_CODES`` and the call overlaps ``excused``.

    :param excused: the monotonic time spans in which a fault was expected to cause errors.
    """
    return [
        failure
        for failure in failures
        if failure.code not in EXCUSABLE_CODES or not excused.overlaps(failure.invoked, failure.returned)
    ]


def unexcused_delays(
    calls: Iterable[LateCall], excused: Spans, delayed: Spans, lost: Callable[[float, float], float]
) -> list[LateCall]:
    """Return the calls that missed the reply deadline although no fault or machine stall explains it.

    :param excused: the time spans in which a fault was expected to cause errors. These explain only the delay
        of a client that retries, since it may have missed the first refusal.
    :param delayed: the time spans in which any reply may be late, because the broker was down, links were
        slow or the machine stalled.
    :param lost: returns how long the machine stalled between two times. The deadline is extended by that
        much.
    """
    return [
        call
        for call in calls
        if not delayed.overlaps(call.invoked, call.returned)
        and not (call.repeats and excused.overlaps(call.invoked, call.returned))
        and call.returned - call.invoked > REPLY_DEADLINE_SECONDS + lost(call.invoked, call.returned)
    ]


def check_histories(record: Recording, stored: Sequence[StoredPost]) -> list[Anomaly]:
    """Check the posts that clients and subscribers saw against the final history."""
    followed = [
        Subscription(reader, stream, 0, tuple(shown), to_the_end=True)
        for reader, streams in record.shown.items()
        for stream, shown in streams.items()
    ]
    return check_streams(record.posts, record.reads, stored, followed)


def check_listings(record: Recording, final: Mapping[StreamKind, Sequence[str]]) -> list[Anomaly]:
    """Check the lists of users and channels that clients saw during the run against those at its end.

    :param final: the names of all users and of all channels at the end, by kind of stream.
    """
    found = []
    for kind, listed in final.items():
        calls = record.names[kind]
        registrations = list(calls.registrations)
        if kind is StreamKind.INBOX:
            registrations.append(Registration(flood.USER, -inf))  # the flood does not wait for answers
        found += check_names(KINDS[kind], listed, registrations, calls.listings, calls.sights)
    return found


def check_pages(record: Recording, stored: Sequence[StoredPost]) -> list[str]:
    """Report posts that readers saw but that were never written, or that the final history lacks."""
    final = {(row.stream, row.seq): row.id for row in stored}
    found = list(record.wrong)
    for (stream, seq), id_ in record.ids.items():
        if final.get((stream, seq)) != id_:
            found.append(f"{stream} {seq} was {id_}, and is {final.get((stream, seq))} at the end")
    return found


@attrs.frozen
class DiskReport:
    """The result of checking the servers' disks.

    :param posts: the number of posts on the first readable disk.
    :param read: the number of readable disks.
    :param violations: a description of each violation.
    """

    posts: int
    read: int
    violations: list[str]


def check_disks(
    board: ProcessCluster,
    receipts: Sequence[Receipt],
    changes: Mapping[Place, Change] | None = None,
) -> DiskReport:
    """Compare the servers' data with each other, and with everything that was acknowledged.

    :param changes: the last edit or deletion of each changed post.
    """
    violations = check_term_order(receipts)
    mismatches: dict[Receipt, str] = {}
    contents: list[DiskContents] = []
    for server in board.servers:
        try:
            disk = read_disk(board.data(server), server.name)
        except (RowDamaged, RowUnreadable, ValueError, apsw.Error) as error:
            violations.append(f"the database of {server.name} cannot be read at the end: {error}")
            continue
        violations += disk.violations
        violations += [
            f"{disk.name} has {disk.changed.get(place)!r} as the text of {place}, and not {change.text!r}"
            for place, change in (changes or {}).items()
            if change.returned < inf and disk.changed.get(place) != change.text
        ]
        for receipt, message in mismatched_receipts(disk, receipts):
            mismatches.setdefault(receipt, message)
        if contents:
            violations += differences(contents[0], disk)
        contents.append(disk)
    if 2 * len(contents) <= len(board.servers):
        violations.append(f"only {len(contents)} of {len(board.servers)} databases are intact at the end")
    posts = (
        sum(not stream.startswith(file_stream_name("")) for stream, _ in contents[0].posts) if contents else 0
    )
    return DiskReport(posts, len(contents), [*violations, *mismatches.values()])
