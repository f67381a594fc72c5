"""Asks ``changes`` after a wake-up, and turns the reply into the posts and notices that were not published.

A *wake-up* is published in place of a post or a change that not everybody may read, and names neither the
post nor its channel. It reaches every subscriber at once, so each client answers it with a single request.
The reply has the new posts of all streams that the client follows. Most wake-ups concern somebody else. So a
client that learns nothing about its streams asks less and less often. So does one whose replies are slow.
"""

from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial
from itertools import islice
from math import inf
from typing import Any, Final

from bulletin.core.board.model import StreamKind
from bulletin.core.client.barriers import BarrierRule
from bulletin.core.client.caller import Caller, FinishedCall
from bulletin.core.client.reader import Reader
from bulletin.core.client.streams import Stream
from bulletin.core.clocks import Instant
from bulletin.core.errors import Refusal
from bulletin.core.operations.feed import FOLLOWED_MAX, Changes, ListChanges
from bulletin.core.operations.table import ReadLevel
from bulletin.core.wire.publications import WAKE_UP_NAME, ChangeNotice, Head, Heads, Publication, read_flat

PAUSE_SECONDS_MIN: Final = 0.15
PAUSE_SECONDS_MAX: Final = 1.0
"""The range of the time between two requests."""

PAUSE_IN_REPLY_TIMES: Final = 2
"""The pause is at least this many times the last reply's delay.

A busy board then gets fewer requests, each for more posts.
"""


class WakeUps:
    """Keeps a `Reader` current on restricted streams. Without a token it can read none, so nothing is asked.

    :param on_notice: gets each post, head list and change notice, as if it had been published.
    :param on_gap: is called when the board can't tell all that has changed.
    """

    def __init__(
        self,
        caller: Caller,
        reader: Reader,
        now: Callable[[], Instant],
        on_notice: Callable[[Publication], object],
        on_gap: Callable[[], object],
    ) -> None:
        self._caller, self._reader, self._now = caller, reader, now
        self._on_notice, self._on_gap = on_notice, on_gap
        self._cursor = ""
        self._barriers: Final = BarrierRule()
        """It starts by asking for a barrier, so the first request gets a cursor before the first wake-up."""
        self._last_wake_up = 0
        """The clock of the latest restricted post. Beacons repeat it."""
        self._is_asking = False
        self._asked_at, self._pause = -inf, 0.0

    def handle_publication(self, publication: Publication) -> None:
        if isinstance(publication, ChangeNotice):
            self._barriers.needs_barrier |= publication.is_wake_up
        elif isinstance(publication, Heads):
            for head in publication.heads:
                if head.stream == WAKE_UP_NAME and head.seq != self._last_wake_up:
                    self._last_wake_up = head.seq
                    self._barriers.note_post(head.seq)
        self.tick()

    def tick(self) -> None:
        """Send the request that a wake-up has made due, unless the previous one was too recent."""
        is_due = self._barriers.needs_barrier or self._barriers.announced_clock
        if self._is_asking or not (is_due and self._caller.token and self._reader.streams):
            return
        now = self._now().monotonic
        if now < self._asked_at + self._pause:
            return
        if now > self._asked_at + 2 * PAUSE_SECONDS_MAX:  # the board was quiet
            self._pause = 0.0
        self._ask()

    def _ask(self) -> None:
        self._is_asking, self._asked_at = True, self._now().monotonic
        channels = (stream.name for stream in self._reader.streams if stream.kind is StreamKind.CHANNEL)
        request = ListChanges(
            self._barriers.begin_request(),
            cursor=self._cursor,
            caches_people=True,
            unpublished=True,
            followed=tuple(islice(channels, FOLLOWED_MAX)),  # The reader fetches the posts of any others.
        )
        is_local = request.level is ReadLevel.LOCAL
        self._caller.call(request, partial(self._on_reply, is_local=is_local), is_for_leader=is_local)

    def _on_reply(self, finished: FinishedCall, *, is_local: bool) -> None:
        changes, self._is_asking = finished.outcome, False
        if isinstance(changes, Changes):
            if self._barriers.accept(changes):
                self._handle_changes(changes)
        elif is_local:  # The server may be behind, so that its refusal proves nothing.
            self._barriers.needs_barrier = True
        else:  # The reader reports such failures, when it polls its streams.
            may_retry = not isinstance(changes, Refusal) or changes.retry_after is not None
            self._barriers.needs_barrier |= may_retry
            self._pause = PAUSE_SECONDS_MAX

    def _handle_changes(self, changes: Changes) -> None:
        if self._barriers.announced_clock <= (changes.cursor_clock or 0):
            self._barriers.announced_clock = 0  # The reply covers the wake-ups that came meanwhile.
        had_cursor, self._cursor = bool(self._cursor), changes.cursor
        events = [event for delivery in changes.deliveries for event in delivery.events]
        heads, notice = _new_heads(events), _change_notice(events, changes.users[0] or "")
        is_concerned = any(
            Stream(head.kind, head.stream) in self._reader.streams for head in (*heads, *notice.heads)
        )
        reply_seconds = self._now().monotonic - self._asked_at
        backoff = 0.0 if is_concerned else 2 * self._pause
        pause = max(PAUSE_SECONDS_MIN, PAUSE_IN_REPLY_TIMES * reply_seconds, backoff)
        self._pause = min(PAUSE_SECONDS_MAX, pause)
        if not notice.is_wake_up:
            self._on_notice(notice)
        for event in _named(events, "post"):
            # If a post can't be decoded, its head below makes the reader fetch a placeholder for it.
            with suppress(Refusal):
                self._on_notice(read_flat(event["post"]))
        for head in heads:
            self._reader.note_head(Stream(head.kind, head.stream), head.seq, is_published=False)
        if heads:
            self._on_notice(Heads(heads, 0, 0.0))
        if not changes.is_complete or any(map(_is_gap, events)):
            self._reader.fetch_all()
            if had_cursor:
                self._on_gap()


def _head_of(event: dict[str, Any]) -> Head:
    post = event.get("post", event)
    if "channel" in post:
        return Head(StreamKind.CHANNEL, post["channel"], post["seq"])
    return Head(StreamKind.INBOX, post["topic"], post["seq"])


def _named(events: list[dict[str, Any]], *names: str) -> Iterable[dict[str, Any]]:
    return (event for event in events if event["event"] in names and not _is_gap(event))


def _is_gap(event: dict[str, Any]) -> bool:
    return event["event"] == "erased" or event == {"event": "stale"}


def _new_heads(events: list[dict[str, Any]]) -> tuple[Head, ...]:
    return tuple(map(_head_of, _named(events, "post", "stale")))


def _change_notice(events: list[dict[str, Any]], user: str) -> ChangeNotice:
    posts = tuple(dict.fromkeys(map(_head_of, _named(events, "edit", "reactions", "votes"))))
    channels = tuple(event["channel"] for event in _named(events, "channel"))
    people = [person["name"] for event in _named(events, "people", "strangers") for person in event["people"]]
    people += [user for _ in _named(events, "account")]
    return ChangeNotice(posts, 0, 0.0, channels, tuple(people))
