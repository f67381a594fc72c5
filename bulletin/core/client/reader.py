"""Follows streams, and delivers every post of a channel or an inbox exactly once and in order.

Publications are only hints; the history is authoritative. A published post is delivered immediately if it is
the next one, and missing posts are fetched from the history. Each fetched page starts with the last delivered
post. If the board has a different post there, or none, it has been reset.
"""

from collections import deque
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Final

import attrs

from bulletin.core.board.reading.history import PageQuery
from bulletin.core.client.caller import Caller, FinishedCall, Unreachable
from bulletin.core.client.streams import Stream
from bulletin.core.clocks import Instant
from bulletin.core.errors import Refusal
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.operations.basics import History
from bulletin.core.operations.replies import PublishedPage
from bulletin.core.operations.table import ReadLevel
from bulletin.core.wire import publications
from bulletin.core.wire.publications import ChangeNotice, Heads, Publication, Published

GAP_TIMEOUT_SECONDS: Final = 0.15
"""Time to wait for a gap to close before fetching. Posts come from several servers, slightly out of order."""

IDLE_POLL_SECONDS: Final = 10.0
"""Time without news of a stream after which its history is polled, in case publications were lost."""

REFETCH_DELAY_SECONDS: Final = 1.0
"""Delay before fetching again when the history did not have the missing posts."""

REVISION_PAUSE_SECONDS: Final = 2.0
"""The minimum time between two fetches of a changed post. Every vote and reaction is announced to every reader."""

BACKOFF_MIN_SECONDS: Final = 0.5
BACKOFF_MAX_SECONDS: Final = 5.0
"""The minimum and maximum delay of the exponential backoff after a failed page fetch."""

BUFFERED_POSTS_MAX: Final = 100
"""Maximum number of out-of-order posts buffered per stream. Further posts are fetched from the history."""


@attrs.frozen
class Delivered:
    """The next post of a stream has arrived."""

    stream: Stream
    post: Published


@attrs.frozen
class Caught:
    """The reader has caught up: all posts that existed when it started following have been delivered."""

    stream: Stream


@attrs.frozen
class WasReset:
    """The board was reset: it has fewer or different posts than were delivered.

    The stream continues after the new board's last post, so that its old posts don't pass for new ones.

    :param cursor: the ``seq`` of the last post delivered from the old board.
    :param head: the ``seq`` of the new board's last post.
    :param head_id: that post's id, or empty.
    """

    stream: Stream
    cursor: int
    head: int
    head_id: str = attrs.field(default="", eq=False)


@attrs.frozen
class Failed:
    """Event: a page of a stream's history could not be fetched. The fetch keeps being retried.

    The event is emitted for the first failure, and again if a later retry fails with a permanent refusal.
    """

    stream: Stream
    why: Refusal | Unreachable


@attrs.frozen
class Revised:
    """A post that was already delivered has changed, as by an edit, a deletion or a vote. This event is best effort, and may be lost.

    :param post: the post's current state.
    """

    stream: Stream
    post: Published


Event = Delivered | Caught | WasReset | Failed | Revised


@attrs.define(eq=False)
class Progress:
    """The reader's state for one stream.

    :param next: the ``seq`` of the next post to deliver; None before the first page.
    :param last: the number of recent posts to start with, if ``next`` is None.
    :param due: when to fetch the next page, in monotonic seconds.
    :param fetching: whether a page request is in flight.
    :param fetches_again: whether that request may have been answered too early.
    :param id: the id of the post before ``next``, or empty.
    :param buffered: the posts that arrived out of order, by ``seq``.
    :param head: the highest ``seq`` announced since the last page was requested.
    :param reset_at: after a reset, the last ``seq`` delivered from the old board, until the new head is
        known.
    :param failures: the number of consecutive failed fetches.
    :param refused: whether the last fetch was refused permanently.
    :param revising: the changed posts that are being fetched or just were, and whether each has changed again since.
    """

    next: int | None
    last: int
    due: float = 0.0
    fetching: bool = False
    fetches_again: bool = False
    id: str = ""
    buffered: dict[int, Published] = attrs.Factory(dict)
    head: int = 0
    reset_at: int | None = None
    caught_up: bool = False
    failures: int = 0
    refused: bool = False
    revising: dict[int, bool] = attrs.Factory(dict)


class Reader:
    """Follows streams. Subscribe to a stream's topic and to ``HEADS_TOPIC`` before calling :meth:`follow`.

    :param caller: sends the requests for pages.
    :param now: returns the current time.
    :param on_event: called with each event.
    """

    def __init__(
        self, caller: Caller, now: Callable[[], Instant], on_event: Callable[[Event], object]
    ) -> None:
        self.healed = 0
        """The number of posts that were fetched from the history instead of being received live from the proxy."""
        self.skips_bulk_deleted = False
        """Whether most bulk-deleted posts are left out, so that the numbers have gaps."""
        self._caller = caller
        self._now = now
        self._on_event = on_event
        self.streams: dict[Stream, Progress] = {}
        """The streams that are being followed."""
        self._events: deque[Event] = deque()
        self._revision_pauses: deque[tuple[float, Stream, Progress, int]] = deque()
        """When each recently revised post may be fetched again, earliest first."""
        self._due = float("inf")
        """The earliest due time of all streams, so that a tick need not scan thousands of idle ones."""

    def follow(
        self, stream: Stream, *, since: int | None = None, last: int = 0, newest: bool = False
    ) -> None:
        """Start following a stream.

        :param since: the ``seq`` of the last post that the client already has; 0 to start with the first
            post.
        :param last: the number of recent posts to start with, if ``since`` is None.
        :param newest: whether ``since`` is known to be the newest post, so that nothing has to be fetched
            yet.
        """
        progress = self.streams[stream] = Progress(None if since is None else since + 1, last)
        if newest:
            progress.caught_up = True
            self._schedule_fetch(progress, IDLE_POLL_SECONDS)
        else:
            self._fetch(stream, progress)

    def leave(self, stream: Stream) -> None:
        """Stop following a stream."""
        del self.streams[stream]

    def last_seq(self, stream: Stream) -> int | None:
        """Return the ``seq`` of the last delivered post, or None before the first page."""
        progress = self.streams.get(stream)
        return None if progress is None or progress.next is None else progress.next - 1

    def receive(self, topic: bytes, body: bytes) -> None:
        """Decode and handle a publication."""
        with suppress(Refusal):  # it may come from a newer version
            self.handle_publication(publications.read(topic, body))

    def handle_publication(self, publication: Publication) -> None:
        """Handle a decoded publication. Streams that are not followed are ignored."""
        match publication:
            case Published(kind, name):
                stream = Stream(kind, name)
                if stream in self.streams:
                    self._on_post(stream, self.streams[stream], publication)
            case Heads(heads):
                for head in heads:
                    self.note_head(Stream(head.kind, head.stream), head.seq)
            case ChangeNotice(heads):
                for head in heads:
                    self._on_change(Stream(head.kind, head.stream), head.seq)
        self._emit_events()

    def note_head(self, stream: Stream, seq: int, *, is_published: bool = True) -> None:
        """Record that a stream has a post number ``seq``, and fetch that post.

        :param is_published: whether the post may yet arrive live, which is worth a short wait.
        """
        progress = self.streams.get(stream)
        # A lower number is either late or from a reset board, which the next page will reveal.
        if progress is not None and (progress.next is None or seq >= progress.next - 1):
            progress.head = max(progress.head, seq)
            self._plan_fetch(stream, progress, GAP_TIMEOUT_SECONDS if is_published else 0.0)

    def fetch_all(self) -> None:
        """Look for new posts in every stream, since any may have some."""
        for stream, progress in list(self.streams.items()):
            if progress.fetching:
                progress.fetches_again = True
            elif not progress.failures:
                self._fetch(stream, progress)

    def tick(self) -> None:
        """Fetch the pages that are due."""
        now = self._now().monotonic
        while self._revision_pauses and self._revision_pauses[0][0] <= now:
            _, stream, progress, seq = self._revision_pauses.popleft()
            if progress.revising.pop(seq):
                self._on_change(stream, seq)
        if now < self._due:
            return
        self._due = float("inf")
        for stream, progress in list(self.streams.items()):
            if progress.due <= now and not progress.fetching:
                self._fetch(stream, progress)
            elif not progress.fetching:
                self._due = min(self._due, progress.due)

    def _emit_events(self) -> None:
        while self._events and not self._caller.closed:
            self._on_event(self._events.popleft())

    def _on_post(self, stream: Stream, progress: Progress, post: Published) -> None:
        if progress.next is not None and post.seq < progress.next:
            return
        progress.head = max(progress.head, post.seq)
        if post.message is not None and len(progress.buffered) < BUFFERED_POSTS_MAX:
            progress.buffered[post.seq] = post
        self._deliver_buffered(stream, progress)
        self._plan_fetch(stream, progress, 0.0 if post.message is None else GAP_TIMEOUT_SECONDS)

    def _on_change(self, stream: Stream, seq: int) -> None:
        progress = self.streams.get(stream)
        if progress is None or progress.next is None or seq >= progress.next:
            return
        # When a class votes, one fetch at a time covers all the votes that arrived before it.
        must_wait = progress.revising[seq] = seq in progress.revising
        if must_wait:
            return

        def on_page(finished: FinishedCall) -> None:
            until = self._now().monotonic + REVISION_PAUSE_SECONDS
            self._revision_pauses.append((until, stream, progress, seq))
            if isinstance(finished.outcome, PublishedPage) and finished.outcome.posts:
                self._events.append(Revised(stream, finished.outcome.posts[0]))
                self._emit_events()

        query = PageQuery(stream.kind, stream.name, None, seq - 1, None, 1)
        self._caller.call(History(ReadLevel.LINEARIZABLE, query), on_page)

    def _request_page(
        self, stream: Stream, since: int | None, limit: int, callback: Callable[[FinishedCall], object]
    ) -> None:
        query = PageQuery(
            stream.kind, stream.name, None, since, None, limit, skips_bulk_deleted=self.skips_bulk_deleted
        )
        self._caller.call(History(ReadLevel.LINEARIZABLE, query), callback)

    def _plan_fetch(self, stream: Stream, progress: Progress, seconds: float) -> None:
        """Schedule a stream's next history fetch.

        It is due within ``seconds`` if a post is missing, and after ``IDLE_POLL_SECONDS`` if the stream is up
        to date.
        """
        if progress.next is not None and progress.head >= progress.next:
            left = progress.due - self._now().monotonic
            self._schedule_fetch(progress, min(left, seconds))
            if min(left, seconds) <= 0 and not progress.fetching:
                self._fetch(stream, progress)
        elif progress.caught_up and not progress.failures:
            self._schedule_fetch(progress, IDLE_POLL_SECONDS)

    def _schedule_fetch(self, progress: Progress, seconds: float) -> None:
        """Schedule the next fetch in ``seconds``."""
        progress.due = self._now().monotonic + seconds
        self._due = min(self._due, progress.due)

    def _fetch(self, stream: Stream, progress: Progress) -> None:
        """Request the next page of history, and discard the buffered posts, since the history contains them too."""
        progress.fetching, progress.fetches_again = True, False
        progress.head = 0
        progress.buffered.clear()
        since, limit, anchor = None, 1, (0, "")
        if progress.next is None:
            limit = min(max(1, progress.last), PAGE_POSTS_MAX)
        elif progress.reset_at is None:
            since, limit, anchor = max(0, progress.next - 2), PAGE_POSTS_MAX, (progress.next - 1, progress.id)
        self._request_page(stream, since, limit, partial(self._on_page, stream, progress, anchor))

    def _on_page(
        self, stream: Stream, progress: Progress, anchor: tuple[int, str], finished: FinishedCall
    ) -> None:
        """Handle the outcome of a page request.

        :param anchor: the ``seq`` and id of the post that the page should start with; ``seq`` 0 for any.
        """
        if self.streams.get(stream) is not progress:
            return
        progress.fetching = False
        page = finished.outcome
        if not isinstance(page, PublishedPage):
            assert isinstance(page, Refusal | Unreachable), "the request was for a page"
            self._on_failure(stream, progress, page)
        else:
            progress.failures, progress.refused = 0, False
            self._schedule_fetch(progress, IDLE_POLL_SECONDS)
            if progress.reset_at is not None:
                progress.next, progress.id = page.head + 1, page.posts[-1].id if page.posts else ""
                self._events.append(WasReset(stream, progress.reset_at, page.head, progress.id))
                progress.reset_at = None
                self._fetch(stream, progress)
            elif progress.next is not None and _is_reset(anchor, page):
                progress.reset_at = anchor[0]
                self._fetch(stream, progress)
            else:
                self._deliver_page(stream, progress, page)
                if progress.fetches_again:
                    self._fetch(stream, progress)
        self._emit_events()

    def _on_failure(self, stream: Stream, progress: Progress, why: Refusal | Unreachable) -> None:
        is_permanent = isinstance(why, Refusal) and why.retry_after is None
        if not progress.failures or (is_permanent and not progress.refused):
            self._events.append(Failed(stream, why))
        progress.refused = is_permanent
        pause = min(BACKOFF_MAX_SECONDS, BACKOFF_MIN_SECONDS * 2 ** min(progress.failures, 10))
        progress.failures += 1
        self._schedule_fetch(progress, pause)

    def _deliver_page(self, stream: Stream, progress: Progress, page: PublishedPage) -> None:
        """Deliver the new posts in a fetched page of history, and schedule the next fetch."""
        previous_next = progress.next or 0
        if progress.next is None:
            if progress.last and page.posts:
                progress.next = page.posts[0].seq
            else:
                progress.next = page.posts[-1].seq + 1 if page.posts else page.gone + 1
        if page.gone >= progress.next:
            progress.next, progress.id = page.gone + 1, ""
        for post in page.posts:
            if post.seq >= progress.next:
                self.healed += progress.buffered.pop(post.seq, None) is None
                self._deliver(stream, progress, post)
            elif post.seq == progress.next - 1:
                progress.id = post.id
        if page.more:
            progress.head = max(progress.head, progress.next)
        self._deliver_buffered(stream, progress)
        if progress.head < progress.next and not progress.caught_up:
            progress.caught_up = True
            self._events.append(Caught(stream))
        self._plan_fetch(stream, progress, 0.0 if progress.next > previous_next else REFETCH_DELAY_SECONDS)

    def _deliver_buffered(self, stream: Stream, progress: Progress) -> None:
        """Deliver the buffered posts that are now in sequence."""
        while progress.reset_at is None and progress.next in progress.buffered:
            self._deliver(stream, progress, progress.buffered.pop(progress.next))

    def _deliver(self, stream: Stream, progress: Progress, post: Published) -> None:
        progress.next, progress.id = post.seq + 1, post.id
        self._caller.clock.receive(post.clock)
        self._events.append(Delivered(stream, post))


def _is_reset(anchor: tuple[int, str], page: PublishedPage) -> bool:
    """Return whether a fetched page shows that the board has lost the history that was delivered.

    :param anchor: the ``seq`` and id of the already delivered post that the page should start with. If that
        post is missing (but not purged) or has another id, the history was lost.
    """
    seq, id_ = anchor
    if not page.posts:
        return seq > page.gone
    # If the page starts later, the anchor post has been purged.
    return page.posts[0].seq == seq and id_ not in {"", page.posts[0].id}
