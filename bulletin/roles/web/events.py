"""Sends ``/api/events`` to a client, by converting the feed's events to the documented ones."""

from collections import deque
from collections.abc import Callable
from typing import Any, Final

import attrs
from twisted.internet.defer import Deferred

from bulletin.client.connection import NoAnswer, Refused
from bulletin.core.board.handlers.group_conversations import is_group_name
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.settings import INVITE_ONLY, POLICY, PRIVATE
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.operations.basics import History, ListChannels
from bulletin.core.operations.replies import PublishedPage, Reply
from bulletin.core.operations.settings import ShowSettings
from bulletin.core.operations.table import Query, ReadLevel
from bulletin.core.wire.publications import to_flat_fields
from bulletin.roles.web.feed import FeedEvents
from bulletin.roles.web.post_events import PostEvent
from bulletin.roles.web.stream_reads import StreamReads
from bulletin.roles.web.streams import EventStream, encode_event

PENDING_EVENTS_MAX: Final = 5000
"""A client that is further behind gets its posts from the history instead."""

_LEVEL: Final = ReadLevel.LINEARIZABLE


def _channel(name: str) -> Stream:
    return Stream(StreamKind.CHANNEL, name)


def _as_channel_events(event: dict[str, Any], batch: FeedEvents) -> list[dict[str, Any]]:
    """Expand a ``created`` event to one for each channel that has none. Other events stay as they are."""
    if event["event"] != "created":
        return [event]
    described = {one["channel"] for one in batch or () if isinstance(one, dict) and one["event"] == "channel"}
    return [{"event": "channel", "channel": name} for name in event["channels"] if name not in described]


@attrs.frozen
class Listener:
    """The parameters of a client's subscription.

    :param token: empty if the client has none.
    :param user: the user whose inbox it follows, or empty.
    :param channels: the channels that it follows. Empty means all channels.
    """

    token: str
    user: str
    channels: frozenset[str]


class ListenerEvents:
    """One client's stream. Where the feed leaves a gap, it reads the history with the client's permissions.

    :param online: returns the event that says who is online.
    """

    def __init__(
        self, reads: StreamReads, stream: EventStream, listener: Listener, online: Callable[[], bytes]
    ) -> None:
        self._reads, self._stream, self._listener, self._online = reads, stream, listener, online
        self._inbox: Final = Stream(StreamKind.INBOX, listener.user)
        self._heads: Final[dict[Stream, int]] = {}
        """The last post that was sent."""
        self._private: set[str] = set()
        self._pending: Final[deque[PostEvent | dict[str, Any] | int]] = deque()
        """Each poll's events, followed by its clock."""
        self._clock: int | None = None
        """The clock of the latest poll whose events are all handled."""
        self._output: list[bytes] = []
        """The encoded events that will share the next write."""
        self._is_invite_only = self._is_sending = self._has_gap = self._has_begun = False

    def send_presence(self, event: bytes) -> None:
        if self._has_begun:
            self._stream.write(event)

    def receive(self, events: FeedEvents, clock: int | None) -> None:
        if events is None or len(self._pending) > PENDING_EVENTS_MAX:
            self._has_gap = True
            self._pending.clear()
        for event in events or ():
            if isinstance(event, PostEvent):
                self._pending.append(event)
                continue
            if event["event"] == "channel" and "settings" in event:  # it follows the channel's posts
                (self._private.add if event["settings"][PRIVATE] else self._private.discard)(event["channel"])
            self._pending.extend(_as_channel_events(event, events))
        if clock is not None:
            self._pending.append(clock)
        if self._is_sending:
            return
        # Most polls bring only the next posts, for which a coroutine would be most of a listener's cost.
        if self._stream.keeps_up and not self._has_gap:
            self._send_next_posts()
        if self._pending or self._has_gap:
            Deferred.fromCoroutine(self._send_pending())

    def _send_next_posts(self) -> None:
        while self._pending:
            if isinstance(first := self._pending[0], int):
                self._clock = first
            elif not (isinstance(first, PostEvent) and self._pass_on(first)):
                break
            self._pending.popleft()
        if self._output:
            self._stream.write(*self._output)
            self._output.clear()

    async def _send_pending(self) -> None:
        self._is_sending = True
        try:
            while (self._pending or self._has_gap) and self._stream.is_open:
                if self._has_gap:
                    await self._synchronize()
                elif isinstance(event := self._pending.popleft(), int):
                    self._clock = event
                else:
                    await self._convert(event)
                if not self._pending:
                    await self._flush()
        except Refused, NoAnswer:
            self._has_gap = True  # The feed's next poll retries, or ends the stream if the token is invalid.
        finally:
            self._is_sending = False

    async def _synchronize(self) -> None:
        """Send the posts that the client has missed, and then ``heads``."""
        self._has_gap = False
        if self._listener.token:
            settings = (await self._ask(ShowSettings(_LEVEL, mine=True))).settings
            self._private, self._is_invite_only = set(settings["privados"]), settings[POLICY] == INVITE_ONLY
        heads = await self._read_channel_heads()
        channels = [*heads]
        heads |= await self._read_inbox_head()
        for stream, seq in heads.items():
            if not self._has_begun or seq < self._heads.get(stream, 0):  # the board has gone back
                self._heads[stream] = seq
            await self._catch_up(stream, seq)
        inbox = {"user": self._heads[self._inbox]} if self._inbox in heads else {}
        self._send("heads", {"channels": {one.name: self._heads[one] for one in channels}} | inbox)
        if not self._has_begun:
            await self._flush()
            self._has_begun = True
            self._stream.write(self._online())

    async def _read_channel_heads(self) -> dict[Stream, int]:
        """Return the heads of the readable channels, and forget the others, so a return replays nothing."""
        listed = await self._ask(ListChannels(_LEVEL, mine=True))
        seqs = dict(zip(listed.names, listed.seqs, strict=True))
        while listed.more:
            listed = await self._ask(ListChannels(_LEVEL, listed.names[-1], mine=True))
            seqs.update(zip(listed.names, listed.seqs, strict=True))
        heads = {_channel(name): seq for name, seq in seqs.items() if seq is not None and self._follows(name)}
        for channel in self._heads.keys() - {*heads, self._inbox}:
            del self._heads[channel]
            self._send("settings", {"channel": channel.name})
        return heads

    async def _read_inbox_head(self) -> dict[Stream, int]:
        """Return the head of the client's inbox, or nothing if it has none or may not read it."""
        if not self._listener.user:
            return {}
        try:
            head = (await self._read(self._inbox, None, 1)).head
        except Refused as refused:
            if refused.refusal.code in (Code.NOT_AUTHORIZED, Code.FORBIDDEN):
                return {}
            if refused.refusal.code is not Code.NO_SUCH_USER:
                raise
            head = 0  # The user may yet log in.
        return {self._inbox: head}

    def _follows(self, channel: str) -> bool:
        listener = self._listener
        if listener.channels:
            return channel in listener.channels
        return bool(listener.user) or not (is_group_name(channel) and channel in self._private)

    async def _convert(self, event: PostEvent | dict[str, Any]) -> None:
        match event:
            case PostEvent():
                if not self._pass_on(event):
                    await self._catch_up(event.stream, event.seq - 1)
                    self._pass_on(event)
            case {"channel": channel}:
                if self._follows(channel):
                    await self._convert_change(_channel(channel), event)
            case {"event": "stale" | "erased"}:
                self._has_gap = True
            case {"event": "people" | "strangers", "people": people}:
                for person in people:
                    self._send("person", {"user": person["name"]})
            case {"event": "account"}:
                await self._read_channel_heads()
                self._send("person", {"user": self._stream.account or self._listener.user})
            case {"event": "board", "settings": settings}:
                self._is_invite_only = settings[POLICY] == INVITE_ONLY
                self._send("board", {})

    def _pass_on(self, post: PostEvent) -> bool:
        """Send a post if the client wants it and lacks it. Return false if it must catch up first."""
        stream = post.stream
        if not (self._follows(stream.name) if post.is_in_channel else stream == self._inbox):
            return True
        if post.is_new:
            head = self._heads.get(stream)
            if head is None or head < post.seq - 1:
                return False
            if post.seq <= head:
                return True
            self._heads[stream] = post.seq
        self._send_post(post)
        return True

    async def _convert_change(self, channel: Stream, event: dict[str, Any]) -> None:
        match event:
            case {"event": "reactions" | "votes", "seq": seq}:
                for post in (await self._read(channel, seq - 1, 1)).posts:
                    self._send_post(PostEvent(to_flat_fields(post), is_new=False))
            case {"event": "stale", "seq": seq}:
                await self._catch_up(channel, seq)
            case {"event": "channel"}:
                if "seq" not in event:  # deleted, or not readable
                    if self._heads.pop(channel, None) is None and not self._listener.token:
                        return
                elif channel in self._heads:
                    self._heads[channel] = max(self._heads[channel], event.get("importado_ate", 0))
                else:
                    await self._catch_up(channel, event["seq"])
                self._send("settings", {"channel": channel.name})

    async def _catch_up(self, stream: Stream, seq: int) -> None:
        """Send a stream's posts up to ``seq``, and first announce a channel that is new to the client."""
        if stream not in self._heads:
            self._heads[stream] = await self._find_start(stream, seq)
            if stream != self._inbox:
                self._send("channel", {"channel": stream.name, "seq": self._heads[stream]})
        while self._heads[stream] < seq and self._stream.is_open:
            page = await self._read(stream, self._heads[stream], PAGE_POSTS_MAX)
            self._heads[stream] = page.posts[-1].seq if page.posts else seq
            for post in page.posts:
                self._send_post(PostEvent(to_flat_fields(post), is_new=True))

    async def _find_start(self, stream: Stream, seq: int) -> int:
        """Return the last post up to ``seq`` that an earlier poll covers. Those are history, and the rest news."""
        limit = 1  # Most streams have no news.
        while seq and self._clock is not None:
            page = await self._read(stream, None, limit, before=seq + 1)
            news = [post.seq for post in page.posts if post.clock > self._clock and not post.imported]
            if not news:
                break
            seq, limit = news[0] - 1, PAGE_POSTS_MAX
        return seq

    def _send_post(self, post: PostEvent) -> None:
        if not post.encoded:
            return
        self._output.append(post.encoded)
        # The API promises this event for a restricted post, even to a listener that gets the post itself.
        name = post.stream.name
        if self._listener.token and (not post.is_in_channel or self._is_invite_only or name in self._private):
            self._send("fetch", {"channel" if post.is_in_channel else "user": name, "seq": post.seq})

    def _send(self, event: str, fields: dict[str, Any]) -> None:
        self._output.append(encode_event(event, fields))

    async def _flush(self) -> None:
        output, self._output = self._output, []
        if output:
            await self._stream.write_when_drained(*output)

    async def _read(
        self, stream: Stream, since: int | None, limit: int, before: int | None = None
    ) -> PublishedPage:
        query = PageQuery(stream.kind, stream.name, None, since, before, limit)
        return await self._ask(History(_LEVEL, query))

    async def _ask[R: Reply](self, query: Query[R]) -> R:
        await self._flush()  # A slow client slows its reads, and a slow read holds back no event.
        return await self._reads.ask(self._stream, query, self._listener.token or None)
