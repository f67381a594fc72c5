"""Follows the board's change feed for all pages at once, and sends each event to those who may see it.

The web role has no credentials. Each poll carries those of its listeners, and the servers address the events. A publication
only makes the next poll come sooner, so a lost one delays an event and loses nothing.

A poll waits for a read barrier, unless it is for a new post (:mod:`bulletin.core.client.barriers`).

The more listeners there are, the further apart are the polls. Checking a token costs about a tenth of writing
to its stream.
"""

from collections import Counter
from collections.abc import Callable
from functools import cache, lru_cache, partial
from math import ceil
from operator import attrgetter
from typing import Any, Final

import attrs
from twisted.internet.defer import Deferred

from bulletin.client.connection import BoardConnection
from bulletin.core.client.barriers import BarrierRule
from bulletin.core.client.caller import FinishedCall
from bulletin.core.codec import pack_json
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.basics import PRESENCE_INTERVAL_SECONDS
from bulletin.core.operations.feed import ONLINE_SECONDS_MAX, PRESENT_MAX, Changes, Delivery, ListChanges
from bulletin.core.operations.table import ReadLevel
from bulletin.core.wire.publications import WAKE_UP_NAME, ChangeNotice, Heads, Publication, Published
from bulletin.roles.rendering.renderer import Renderer
from bulletin.roles.web.post_events import PostEvent
from bulletin.roles.web.presence import OnlineUsers
from bulletin.roles.web.renderings import ANNOUNCEMENT, find_pushes
from bulletin.roles.web.streams import STREAMS_MAX, EventStream, encode_event

IDLE_POLL_SECONDS: Final = 2.0
"""The longest time between two polls."""

MERGE_SECONDS: Final = 1.0
"""Changes other than new posts cause a poll at most this often, so that a crowd's reactions share an event."""

POLL_SECONDS_MIN: Final = 0.002
"""The shortest time between two polls, so that the posts of a burst share one."""

POLL_SECONDS_PER_LISTENER: Final = 0.0001
"""Two polls are also at least this far apart, multiplied by the number of listeners.

That is about three times as long as it takes to write to all their streams.
"""

BUSY_POLL_SECONDS_PER_EVENT: Final = 0.004
BUSY_POLL_SECONDS_MAX: Final = 0.05
"""The pause before the next poll for each event beyond a poll's first, and the longest such pause.

On a busy board, more posts then share one poll, and one write to each stream.
"""

CURSOR_SECONDS: Final = 10.0
"""A page that gets no events is told the cursor this often, so that it has little to ask for after a reconnect."""

ONLINE_POLL_SECONDS: Final = 1.0
"""Polls ask at most this often who is online. They overlap by as much, since servers share that with a delay."""

_NOT_FOR_PAGES: Final = frozenset({"strangers", "created"})
"""The events about a large board's strangers and others' channels, which a page looks up when it needs to."""

FeedEvents = list[PostEvent | dict[str, Any]] | None
"""One listener's events from one poll, or None if some are missing."""


def board_of(cursor: str) -> str:
    """Return the id of the board that issued a cursor."""
    return cursor.partition(":")[0]


@attrs.define(eq=False)
class Subscription:
    """A stream whose credential is checked at every poll. It is closed when the board refuses that.

    :param consumer: gets the events after every poll. Without one, the stream is a page's.
    :param cursor: the last cursor that the stream was sent, or empty.
    :param sees_presence: whether it is known to be no guest's. Every poll renews this.
    """

    credential: str
    stream: EventStream
    consumer: Callable[[FeedEvents], object] | None = None
    cursor: str = ""
    sees_presence: bool = False
    written_at: float = float("-inf")
    present_until: float = float("-inf")


def _clock_of_post(publication: Published | Heads) -> int:
    """Return the Lamport clock of the post that a publication announces, or 0 if it doesn't tell one."""
    if isinstance(publication, Published):
        return publication.clock
    # Only the wake-up head carries a clock. The number in any other head is a post's ``seq``.
    return next((head.seq for head in publication.heads if head.stream == WAKE_UP_NAME), 0)


def _masks(changes: Changes) -> list[int]:
    """Return a mask for each listener, with a bit for each delivery that is addressed to it."""
    masks = [0] * len(changes.users)
    for number, delivery in enumerate(changes.deliveries):
        bit = 1 << number
        for position in delivery.to or ():
            masks[position] |= bit
    return masks


def _merge(shared: list[int], mask: int) -> list[int]:
    """Return the numbers of the shared deliveries and of a mask's bits, in ascending order."""
    numbers = shared.copy()
    while mask:
        numbers.append(mask.bit_length() - 1)
        mask ^= 1 << numbers[-1]
    return sorted(numbers)


def _for_pages(delivery: Delivery) -> bytes:
    return pack_json([event for event in delivery.events if event["event"] not in _NOT_FOR_PAGES])[1:-1]


def _for_consumers(delivery: Delivery) -> list[PostEvent | dict[str, Any]]:
    return [
        PostEvent(event["post"], is_new=event["event"] == "post") if "post" in event else event
        for event in delivery.events
    ]


@lru_cache(maxsize=64)
def _event_head(since: str, cursor: str) -> bytes:
    return f'event: changes\ndata: {{"since":"{since}","cursor":"{cursor}","events":['.encode()


class ChangeFeed:
    """Polls for changes while there are subscriptions.

    :param seconds: returns the monotonic time.
    :param call_later: schedules a function, like the reactor's ``callLater``.
    :param online: gets the users whose presence is not published.
    """

    def __init__(
        self,
        link: BoardConnection,
        seconds: Callable[[], float],
        call_later: Callable[..., Any],
        renderer: Renderer,
        online: OnlineUsers,
    ) -> None:
        self._online: Final = online
        self._online_known_at = float("-inf")
        self._renderer: Final = renderer
        self._link, self._seconds, self._call_later = link, seconds, call_later
        self._subscriptions: Final[dict[Subscription, None]] = {}
        self._page_credentials: Final[Counter[tuple[str, str]]] = Counter()
        """The number of pages' streams, by credential and account."""
        self._admissions: list[tuple[str, Deferred[str | None]]] = []
        self._cursor = ""
        self._barriers = BarrierRule()
        self.guests: frozenset[str | None] = frozenset()
        """The guests among the listeners of the latest poll, including those whom it has admitted."""
        self._heads: Final[dict[str, int]] = {}
        """The last post of each stream that a publication has announced. Beacons repeat them."""
        self._polled_at = self._answered_at = float("-inf")
        self._merged_at = float("-inf")
        """When the latest poll for changes other than new posts is or was due."""
        self._due_at = float("inf")
        self._busy_pause = 0.0
        self._timer: Any = None
        self._is_polling = self._is_stopped = False

    @property
    def clock(self) -> int | None:
        """The board's Lamport clock at the latest poll, if it is known. Every later post has a higher one."""
        return self._barriers.cursor_clock

    async def admit(self, credential: str, *, is_urgent: bool = True) -> str | None:
        """Return the user of a credential, or None if the board refuses it. Many streams share one poll for that.

        :param is_urgent: if false, the check may wait up to :data:`MERGE_SECONDS` for a poll.
        :raises Refusal: the board did not answer.
        """
        if len(self._admissions) >= STREAMS_MAX:
            raise Refusal(Code.OVERLOADED)
        admitted: Deferred[str | None] = Deferred()
        self._admissions.append((credential, admitted))
        self._barriers.needs_barrier = True  # The login may be newer than any post.
        self._poll_at(self._seconds() + (0 if is_urgent else MERGE_SECONDS))
        return await admitted

    def confirms_board(self, board_id: str) -> bool:
        """Return whether this board has answered a poll just now."""
        return board_of(self._cursor) == board_id and self._seconds() - self._answered_at <= IDLE_POLL_SECONDS

    def is_subscribed(self, credential: str, account: str) -> bool:
        """Return whether a page's stream has this credential, which the latest poll has then accepted."""
        return (credential, account) in self._page_credentials

    def add(self, subscription: Subscription) -> None:
        self._subscriptions[subscription] = None
        # The poll that should have checked this listener's login may have got no answer.
        self._barriers.needs_barrier = True
        subscription.cursor = self._cursor
        if subscription.consumer is None:
            self._page_credentials[subscription.credential, subscription.stream.account] += 1
            self._send(subscription, self._cursor, b"", self._seconds())
        self._poll_at(self._seconds())  # to announce its user

    def remove(self, subscription: Subscription) -> None:
        if subscription in self._subscriptions and subscription.consumer is None:
            self._page_credentials[subscription.credential, subscription.stream.account] -= 1
            if not self._page_credentials[subscription.credential, subscription.stream.account]:
                del self._page_credentials[subscription.credential, subscription.stream.account]
        self._subscriptions.pop(subscription, None)

    def broadcast(self, event: bytes, *, is_presence: bool = False) -> None:
        """Send an encoded event to all pages, or presence to those of members."""
        for subscription in tuple(self._subscriptions):
            if subscription.consumer is None and (subscription.sees_presence or not is_presence):
                subscription.stream.write(event)

    def stop(self) -> None:
        self._is_stopped = True
        self._cancel_timer()

    def _cancel_timer(self) -> None:
        if self._timer is not None and self._timer.active():
            self._timer.cancel()

    def publication_received(self, publication: Publication) -> None:
        now = self._seconds()
        if isinstance(publication, ChangeNotice):
            if self._merged_at <= self._polled_at:
                self._merged_at = max(now, self._merged_at + MERGE_SECONDS)
            self._poll_at(self._merged_at)
        elif isinstance(publication, Published | Heads):
            self._barriers.note_post(_clock_of_post(publication))
            for head in publication.heads if isinstance(publication, Heads) else (publication,):
                if self._heads.get(head.stream) != head.seq:
                    self._heads[head.stream] = head.seq
                    self._poll_at(now)

    def _poll_at(self, time: float) -> None:
        """Make sure that a poll begins at about this time, or after the one in progress."""
        pause = max(POLL_SECONDS_MIN, POLL_SECONDS_PER_LISTENER * len(self._subscriptions), self._busy_pause)
        time = max(time, self._polled_at + pause)
        if time >= self._due_at:
            return
        self._due_at = time
        if not (self._is_polling or self._is_stopped):
            self._cancel_timer()
            self._timer = self._call_later(max(0.0, time - self._seconds()), self._poll)

    def _poll(self) -> None:
        now, self._due_at = self._seconds(), float("inf")
        if not (self._subscriptions or self._admissions):
            self._cursor, self._barriers = "", BarrierRule()
            self._heads.clear()
            return
        self._is_polling, self._polled_at = True, now
        due = [one for one in self._subscriptions if one.consumer is None and one.present_until <= now]
        due = sorted(due, key=attrgetter("present_until"))[:PRESENT_MAX]
        subscriptions = list(dict.fromkeys((*due, *self._subscriptions)))
        admissions, self._admissions = self._admissions, []
        credentials = (
            *(one.credential for one in subscriptions),
            *(credential for credential, _ in admissions),
        )
        cursor = self._cursor if subscriptions else ""
        request = ListChanges(
            self._barriers.begin_request(),
            cursor=cursor,
            listeners=credentials,
            present=len(due),
            reaction_counts=True,
            caches_people=True,
            attention=True,
            online=self._online_seconds(now),
        )
        polled = partial(self._polled, request, subscriptions, [admitted for _, admitted in admissions])
        self._link.call(request, polled, is_for_leader=request.level is ReadLevel.LOCAL)

    def _online_seconds(self, now: float) -> int:
        unknown = now - self._online_known_at
        if unknown < ONLINE_POLL_SECONDS:
            return 0
        return ceil(min(unknown + ONLINE_POLL_SECONDS, ONLINE_SECONDS_MAX))

    def _polled(
        self,
        request: ListChanges,
        subscriptions: list[Subscription],
        admissions: list[Deferred[str | None]],
        finished: FinishedCall,
    ) -> None:
        changes, due_at = finished.outcome, self._due_at
        self._is_polling, self._due_at = False, float("inf")
        if not isinstance(changes, Changes):
            self._poll_failed(
                changes if isinstance(changes, Refusal) else Refusal(Code.TIMED_OUT), admissions
            )
            return
        if not self._barriers.accept(changes):
            # The server may be behind, so its reply must close no stream and move no cursor.
            self._poll()
            return
        for subscription in subscriptions[: request.present]:
            subscription.present_until = self._polled_at + PRESENCE_INTERVAL_SECONDS
        events = sum(len(delivery.events) for delivery in changes.deliveries)
        self._busy_pause = min(BUSY_POLL_SECONDS_PER_EVENT * (events - 1), BUSY_POLL_SECONDS_MAX)
        self._poll_at(min(due_at, self._polled_at + IDLE_POLL_SECONDS))
        self._answered_at = self._seconds()
        self.guests = frozenset(map(changes.users.__getitem__, changes.guests))
        if request.online and changes.has_member:
            self._online_known_at = self._polled_at
            for online in changes.online:
                self._online.note(online)
        self._deliver(changes, subscriptions)
        for admitted, user in zip(admissions, changes.users[len(subscriptions) :], strict=True):
            admitted.callback(user)

    def _poll_failed(self, refusal: Refusal, admissions: list[Deferred[str | None]]) -> None:
        if refusal.retry_after is None:
            self._cursor = ""  # the same request would fail again
        self._barriers.needs_barrier = True  # The poll may have been a new listener's first.
        self._poll_at(self._seconds() + MERGE_SECONDS)
        self.broadcast(encode_event("lost", {}))
        for subscription in self._subscriptions:
            subscription.written_at = float("-inf")  # the next batch tells the page that the board is back
        for admitted in admissions:
            admitted.errback(refusal)

    def _deliver(self, changes: Changes, subscriptions: list[Subscription]) -> None:
        """Write to each stream once, with all of its events."""
        since, self._cursor, now = self._cursor, changes.cursor, self._seconds()
        shared = [number for number, delivery in enumerate(changes.deliveries) if delivery.to is None]
        masks, boards = _masks(changes), {"", board_of(self._cursor)}
        encoded = cache(lambda number: _for_pages(changes.deliveries[number]))
        converted = cache(lambda number: _for_consumers(changes.deliveries[number]))
        # Streams with the same events share one copy.
        join = cache(lambda own: b",".join(filter(None, map(encoded, _merge(shared, own)))))
        batch = cache(lambda own: [event for number in _merge(shared, own) for event in converted(number)])
        pushes = find_pushes(delivery.events for delivery in changes.deliveries)
        pushes_for = cache(lambda own: [push for push in pushes if push.delivery in _merge(shared, own)])
        for subscription, user, own in zip(subscriptions, changes.users, masks, strict=False):
            if subscription not in self._subscriptions:
                continue
            consumer, saw_presence = subscription.consumer, subscription.sees_presence
            subscription.sees_presence = user is not None and user not in self.guests
            if subscription.sees_presence and not saw_presence and consumer is None:
                subscription.stream.write(self._online.initial_page_event())  # its user has become a member
            if user is None or (consumer and board_of(subscription.cursor) not in boards):
                self.remove(subscription)
                subscription.stream.end()
            elif consumer is not None:
                is_complete = changes.is_complete and subscription.cursor == since
                subscription.cursor = self._cursor
                consumer(batch(own) if is_complete else None)
            elif not changes.is_complete:
                self._send(subscription, changes.cursor, b"", now)  # the page sees the gap
            elif (body := join(own)) or now - subscription.written_at >= CURSOR_SECONDS:
                for push in (due := pushes_for(own)):
                    push.streams.append(subscription.stream)
                self._send(subscription, subscription.cursor, body, now, ANNOUNCEMENT * len(due))
        for push in pushes:
            Deferred.fromCoroutine(push.send(self._renderer))

    def _send(
        self, subscription: Subscription, since: str, events: bytes, now: float, prefix: bytes = b""
    ) -> None:
        """Send all events of a page between the cursor ``since`` and the current one."""
        subscription.cursor, subscription.written_at = self._cursor, now
        subscription.stream.write(prefix, _event_head(since, self._cursor), events, b"]}\n\n")
