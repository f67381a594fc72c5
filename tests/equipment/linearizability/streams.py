"""Black-box checker for the posts and reads of each channel and inbox, based on what clients recorded.

Each post returns its ``seq``, which fixes the order of its stream. The final history, read after all writes
have finished, says which posts exist. A post that never returned counts if it is in that history.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from itertools import pairwise
from typing import Protocol

import attrs

from tests.equipment.linearizability.anomaly import Anomaly, Kind, worst_first
from tests.equipment.linearizability.real_time import NEVER, Effect, check_real_time


@attrs.frozen
class PostCall:
    """A client's attempt to post to a channel or to a user.

    :param stream: the name of the channel or of the recipient, which share one namespace.
    :param id: the operation id, which is unique across all clients.
    :param invoked: the monotonic time of the first attempt.
    :param returned: when the acknowledgement arrived, or infinity if none did.
    :param seq: the acknowledged sequence number, or None.
    :param clock: the acknowledged logical clock, or None if it was not recorded.
    :param text: the text or a hash of it, or None if it was not recorded.
    :param refused: whether the post was definitely refused (``definitivo``).
    """

    stream: str
    id: str
    invoked: float
    returned: float = NEVER
    seq: int | None = None
    clock: int | None = None
    text: str | None = None
    refused: bool = False


@attrs.frozen
class StreamRead:
    """A linearizable read of a channel or an inbox that got a reply.

    :param stream: the name of the channel or inbox.
    :param invoked: the monotonic time at which the request was sent.
    :param returned: when the reply arrived.
    :param head: the highest post number that the reply proves to exist, or 0 if it proves none.
    :param newest: whether the reply also proves that no post after ``head`` existed. This is so if the read
        asked for the latest posts, or if the reply's ``more`` flag was not set.
    :param shown: the ``(seq, id)`` of those returned posts that the client recorded.
    """

    stream: str
    invoked: float
    returned: float
    head: int
    newest: bool = True
    shown: tuple[tuple[int, str], ...] = ()


@attrs.frozen
class StoredPost:
    """A post in the final history of its stream."""

    stream: str
    seq: int
    id: str
    clock: int
    received: float
    text: str | None = None


@attrs.frozen
class Subscription:
    """The posts that were delivered to one subscriber of a stream, in order.

    :param reader: the subscriber's name, for reports.
    :param stream: the name of the channel or inbox.
    :param since: the ``seq`` after which it began.
    :param shown: ``(seq, id)`` of each post.
    :param to_the_end: whether it stayed subscribed long enough to receive the last post.
    """

    reader: str
    stream: str
    since: int
    shown: tuple[tuple[int, str], ...]
    to_the_end: bool = False


class _HasStream(Protocol):
    @property
    def stream(self) -> str: ...


def check_streams(
    posts: Iterable[PostCall],
    reads: Iterable[StreamRead],
    stored: Iterable[StoredPost],
    followed: Iterable[Subscription] = (),
) -> list[Anomaly]:
    """Return all anomalies in the histories of the streams, each of which is checked separately.

    :param posts: all posts that were attempted. Definitely refused ones may be left out.
    :param reads: the linearizable reads that got a reply.
    :param stored: the complete final history of all streams.
    :param followed: the posts delivered to subscribers.
    """
    anomalies: list[Anomaly] = []
    final, attempted = _by_stream(stored), _by_stream(posts)
    seen, readers = _by_stream(reads), _by_stream(followed)
    for stream in sorted({*final, *attempted, *seen, *readers}):
        rows = sorted(final[stream], key=lambda row: row.seq)
        anomalies += _check_order(stream, rows)
        anomalies += _check_acknowledged(stream, attempted[stream], rows)
        anomalies += _check_reads(stream, seen[stream], rows)
        anomalies += _check_real_time(stream, attempted[stream], seen[stream], rows)
        for reader in readers[stream]:
            anomalies += _check_subscriber(reader, rows)
    return worst_first(anomalies)


def _by_stream[T: _HasStream](items: Iterable[T]) -> defaultdict[str, list[T]]:
    grouped: defaultdict[str, list[T]] = defaultdict(list)
    for item in items:
        grouped[item.stream].append(item)
    return grouped


def _check_order(stream: str, rows: Sequence[StoredPost]) -> list[Anomaly]:
    """Check that sequence numbers have no gaps, ids are unique, clocks increase, and time never decreases."""
    anomalies = []
    ids: set[str] = set()
    for expected, row in enumerate(rows, 1):
        if row.seq != expected:
            anomalies.append(
                Anomaly(Kind.GAP, stream, f"the history has seq {row.seq} instead of {expected}")
            )
            break
    for row in rows:
        if row.id in ids:
            anomalies.append(Anomaly(Kind.DUPLICATE, stream, f"the history has id {row.id} twice"))
        ids.add(row.id)
    for before, after in pairwise(rows):
        if after.clock <= before.clock:
            anomalies.append(
                Anomaly(Kind.NONMONOTONIC, stream, f"the clock does not increase at seq {after.seq}")
            )
        if after.received < before.received:
            anomalies.append(
                Anomaly(Kind.NONMONOTONIC, stream, f"the board's time decreases at seq {after.seq}")
            )
    return anomalies


def _check_acknowledged(stream: str, posts: Sequence[PostCall], rows: Sequence[StoredPost]) -> list[Anomaly]:
    """Check that every acknowledged post is stored unchanged, and that every stored post was sent."""
    anomalies = []
    by_id = {row.id: row for row in rows}
    sent = {post.id for post in posts}
    for post in posts:
        row = by_id.get(post.id)
        if row is None:
            if post.seq is not None:
                what = f"id {post.id} was acknowledged as seq {post.seq}, but is missing"
                anomalies.append(Anomaly(Kind.LOST_WRITE, stream, what))
            continue
        if post.refused:
            what = f"id {post.id} was definitely refused, but is seq {row.seq}"
            anomalies.append(Anomaly(Kind.REFUSED_WRITE, stream, what))
        if post.seq not in {None, row.seq}:
            what = f"id {post.id} was acknowledged as seq {post.seq}, but is seq {row.seq}"
            anomalies.append(Anomaly(Kind.MOVED_WRITE, stream, what))
        if post.clock not in {None, row.clock}:
            what = f"id {post.id} was acknowledged with clock {post.clock}, but has {row.clock}"
            anomalies.append(Anomaly(Kind.CHANGED_WRITE, stream, what))
        if None not in {post.text, row.text} and post.text != row.text:
            anomalies.append(
                Anomaly(Kind.CHANGED_WRITE, stream, f"the text of id {post.id} is not what was sent")
            )
    for row in rows:
        if row.id not in sent:
            what = f"seq {row.seq} has id {row.id}, which no client sent"
            anomalies.append(Anomaly(Kind.INVENTED_WRITE, stream, what))
    return anomalies


def _check_reads(stream: str, reads: Sequence[StreamRead], rows: Sequence[StoredPost]) -> list[Anomaly]:
    """Check that every post that a read returned has the same sequence number in the final history."""
    id_at = {row.seq: row.id for row in rows}
    anomalies = []
    head = max(id_at, default=0)
    for read in reads:
        if read.head > head and not read.shown:
            anomalies.append(
                Anomaly(
                    Kind.LOST_WRITE, stream, f"a read found seq {read.head}, but the history ends at {head}"
                )
            )
        for seq, id_ in read.shown:
            if seq not in id_at:
                what = f"a read showed id {id_} as seq {seq}, which is missing"
                anomalies.append(Anomaly(Kind.LOST_WRITE, stream, what))
            elif id_at[seq] != id_:
                what = f"a read showed id {id_} as seq {seq}, which is id {id_at[seq]}"
                anomalies.append(Anomaly(Kind.CHANGED_WRITE, stream, what))
    return anomalies


def _check_real_time(
    stream: str, posts: Sequence[PostCall], reads: Sequence[StreamRead], rows: Sequence[StoredPost]
) -> list[Anomaly]:
    """Check that the posts and reads of one channel or inbox respect real-time order.

    Posts take effect in order of sequence number. A read that proves post N to exist takes effect after post
    N. If it also shows that N was the last post, it takes effect before post N + 1.
    """
    by_id = {post.id: post for post in posts}
    effects = []
    for row in rows:
        post = by_id.get(row.id)
        if post is not None:
            effects.append(Effect(f"post {row.seq}", post.invoked, post.returned, row.seq, writes=True))
    for read in reads:
        before = read.head + 1 if read.newest else None
        effects.append(Effect(f"a read of {read.head}", read.invoked, read.returned, read.head, before))
    return check_real_time(stream, effects)


def _check_subscriber(reader: Subscription, rows: Sequence[StoredPost]) -> list[Anomaly]:
    """Check that a subscriber received each post exactly once and in order."""
    anomalies = []
    id_at = {row.seq: row.id for row in rows}
    seen: set[int] = set()
    last = reader.since

    def report(kind: Kind, what: str) -> None:
        anomalies.append(Anomaly(kind, reader.stream, f"{reader.reader} {what}"))

    for seq, id_ in reader.shown:
        if seq in seen:
            report(Kind.DUPLICATE, f"received seq {seq} twice")
        elif seq <= last:
            report(Kind.NONMONOTONIC, f"received seq {seq} after {last}")
        elif seq > last + 1:
            report(Kind.SKIP, f"received seq {seq} after {last}")
        if seq not in id_at:
            report(Kind.LOST_WRITE, f"received id {id_} as seq {seq}, which is missing")
        elif id_at[seq] != id_:
            report(Kind.CHANGED_WRITE, f"received id {id_} as seq {seq}, which is id {id_at[seq]}")
        seen.add(seq)
        last = max(last, seq)
    head = max(id_at, default=0)
    if reader.to_the_end and last < head:
        report(Kind.UNOBSERVED, f"received no post after seq {last}, but the history ends at {head}")
    return anomalies
