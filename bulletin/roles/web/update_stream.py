"""Sends the pages of the ``updates`` operation as server-sent events. The feed says when to ask for more."""

from typing import Final

import attrs
from twisted.internet.defer import Deferred

from bulletin.client.connection import NoAnswer, Refused
from bulletin.core.operations.bots import ListUpdates, Updates
from bulletin.core.operations.english import with_english_names
from bulletin.core.wire.publications import to_flat_fields
from bulletin.roles.web.feed import FeedEvents
from bulletin.roles.web.post_events import PostEvent
from bulletin.roles.web.stream_reads import StreamReads
from bulletin.roles.web.streams import EventStream, encode_event


class UpdateStream:
    """One client's stream. While nobody posts, it sends the board no request of its own."""

    def __init__(
        self, reads: StreamReads, stream: EventStream, query: ListUpdates, token: str | None
    ) -> None:
        self._reads: Final = reads
        self._stream: Final = stream
        self._token: Final = token
        self._query = query
        self._is_due = self._is_sending = False

    def start(self, first: Updates) -> None:
        # A client that reconnects before its first post must have a position too.
        cursor = self._query.cursor or first.cursor
        self._stream.write(encode_event("ready", {"cursor": cursor}, cursor))
        self._is_due = True  # for what was posted before the stream joined the feed
        Deferred.fromCoroutine(self._send_pages(first))

    def receive(self, events: FeedEvents) -> None:
        self._is_due |= events is None or any(
            event.is_new if isinstance(event, PostEvent) else event["event"] == "stale" for event in events
        )
        if self._is_due and not self._is_sending:
            Deferred.fromCoroutine(self._send_pages())

    async def _send_pages(self, first: Updates | None = None) -> None:
        self._is_sending = True
        try:
            if first is not None:
                await self._send(first)
            while self._is_due and self._stream.is_open:
                self._is_due = False
                await self._send(await self._reads.ask(self._stream, self._query, self._token))
        except Refused, NoAnswer:
            self._is_due = True  # The feed's next poll retries, or ends the stream if the token is invalid.
        finally:
            self._is_sending = False

    async def _send(self, page: Updates) -> None:
        self._query = attrs.evolve(self._query, cursor=page.cursor)
        self._is_due |= page.more
        events = [encode_event("reset", {"cursor": page.cursor}, page.cursor)] if page.was_reset else []
        events += [
            encode_event("post", with_english_names(to_flat_fields(post)), page.cursor_after(post))
            for post in page.posts
        ]
        await self._stream.write_when_drained(*events)
