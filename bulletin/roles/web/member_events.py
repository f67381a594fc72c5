"""Sends ``/api/events`` to a client with a token, by converting the feed's events to the documented ones."""

from collections import deque
from collections.abc import Callable
from typing import Any, Final

from twisted.internet.defer import Deferred

from bulletin.client.connection import AnyResult, NoAnswer, Refused
from bulletin.core.board.handlers.group_conversations import is_group_name
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.settings import INVITE_ONLY, POLICY, PRIVATE
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.operations.basics import History, ListChannels
from bulletin.core.operations.english import with_english_names
from bulletin.core.operations.replies import ChannelNames, PublishedPage, SettingsShown
from bulletin.core.operations.settings import ShowSettings
from bulletin.core.operations.table import Query, ReadLevel
from bulletin.core.wire.publications import to_flat_fields
from bulletin.roles.web.events import Listener
from bulletin.roles.web.feed import FeedEvents
from bulletin.roles.web.stream_reads import StreamReads
from bulletin.roles.web.streams import EventStream, encode_event

PENDING_EVENTS_MAX: Final = 5000
"""A client that is further behind gets its posts from the history instead."""

_LEVEL: Final = ReadLevel.LINEARIZABLE


def _as_channel_events(event: dict[str, Any], described: set[str]) -> list[dict[str, Any]]:
    """Expand a ``created`` event to one for each channel that has none. Other events stay as they are."""
    if event["event"] != "created":
        return [event]
    return [{"event": "channel", "channel": name} for name in event["channels"] if name not in described]


class MemberEvents:
    """One client's stream. Where the feed leaves a gap, it reads the history with the client's token.

    :param online: returns the event that says who is online.
    """

    def __init__(
        self,
        reads: StreamReads,
        stream: EventStream,
        listener: Listener,
        token: str,
        online: Callable[[], bytes],
    ) -> None:
        self._reads, self._stream, self._listener = reads, stream, listener
        self._token, self._online = token, online
        self._heads: Final[dict[str, int]] = {}
        """The last post that was sent, by channel or inbox."""
        self._private: set[str] = set()
        self._pending: Final[deque[dict[str, Any]]] = deque()
        self._is_invite_only = self._is_sending = self._has_gap = False

    def receive(self, events: FeedEvents) -> None:
        if events is None or len(self._pending) > PENDING_EVENTS_MAX:
            self._has_gap = True
            self._pending.clear()
        described = {event["channel"] for event in events or () if event["event"] == "channel"}
        for event in events or ():
            if event["event"] == "channel" and "settings" in event:  # it follows the channel's posts
                (self._private.add if event["settings"][PRIVATE] else self._private.discard)(event["channel"])
            self._pending.extend(_as_channel_events(event, described))
        if (self._pending or self._has_gap) and not self._is_sending:
            Deferred.fromCoroutine(self._send_pending())

    async def _send_pending(self) -> None:
        self._is_sending = True
        try:
            while (self._pending or self._has_gap) and self._stream.is_open:
                await (self._synchronize() if self._has_gap else self._convert(self._pending.popleft()))
        except (Refused, NoAnswer):
            self._has_gap = True  # The feed's next poll retries, or ends the stream if the token is invalid.
        finally:
            self._is_sending = False

    async def _synchronize(self) -> None:
        """Send the posts that the client has missed, and then ``heads``."""
        self._has_gap = False
        settings = (await self._ask(ShowSettings(_LEVEL, "", "", mine=True), SettingsShown)).settings
        self._private, self._is_invite_only = set(settings["privados"]), settings[POLICY] == INVITE_ONLY
        heads, user, is_new = await self._read_heads(), self._listener.user, not self._listener.has_heads
        if user is not None:
            heads[user] = (await self._read(user, None, 1)).head
        if is_new:
            self._heads.update(heads)
        for name, seq in heads.items():
            await self._catch_up(name, seq)
        channels = {name: seq for name, seq in self._heads.items() if name != user}
        await self._send("heads", {"channels": channels} | ({"user": self._heads[user]} if user else {}))
        if is_new:
            self._listener.has_heads = True
            self._stream.write(self._online())

    async def _read_heads(self) -> dict[str, int]:
        """Return the heads of the readable channels, and forget the others, so a return replays nothing."""
        listed = await self._ask(ListChannels(_LEVEL, mine=True), ChannelNames)
        heads = {
            name: seq
            for name, seq in zip(listed.names, listed.seqs, strict=True)
            if seq is not None and self._follows(name)
        }
        for name in self._heads.keys() - {*heads, self._listener.user}:
            del self._heads[name]
            await self._send("settings", {"channel": name})
        return heads

    def _follows(self, channel: str) -> bool:
        listener = self._listener
        if listener.channels:
            return channel in listener.channels
        return listener.user is not None or not (is_group_name(channel) and channel in self._private)

    async def _convert(self, event: dict[str, Any]) -> None:
        match event:
            case {"post": post}:
                await self._convert_post(post, is_new=event["event"] == "post")
            case {"channel": channel}:
                if self._follows(channel):
                    await self._convert_change(channel, event)
            case {"event": "stale" | "erased"}:
                self._has_gap = True
            case {"event": "people" | "strangers", "people": people}:
                for person in people:
                    await self._send("person", {"user": person["name"]})
            case {"event": "account"}:
                await self._read_heads()
                await self._send("person", {"user": self._stream.account or self._listener.user or ""})
            case {"event": "board", "settings": settings}:
                self._is_invite_only = settings[POLICY] == INVITE_ONLY
                await self._send("board", {})

    async def _convert_post(self, post: dict[str, Any], *, is_new: bool) -> None:
        name, seq = post["topic"], post["seq"]
        if not (self._follows(name) if "channel" in post else name == self._listener.user):
            return
        if is_new:
            await self._catch_up(name, seq - 1)
            if seq <= self._heads[name]:
                return
            self._heads[name] = seq
        await self._send_post("post" if is_new else "changed", post)

    async def _convert_change(self, channel: str, event: dict[str, Any]) -> None:
        match event:
            case {"event": "reactions" | "votes", "seq": seq}:
                for post in (await self._read(channel, seq - 1, 1)).posts:
                    await self._send_post("changed", to_flat_fields(post))
            case {"event": "stale", "seq": seq}:
                await self._catch_up(channel, seq)
            case {"event": "channel"}:
                if "seq" not in event:  # deleted, or no longer readable
                    self._heads.pop(channel, None)
                elif channel in self._heads:
                    self._heads[channel] = max(self._heads[channel], event.get("importado_ate", 0))
                else:
                    await self._catch_up(channel, event["seq"])
                await self._send("settings", {"channel": channel})

    async def _catch_up(self, name: str, seq: int) -> None:
        """Send a stream's posts up to ``seq``. A channel that is new to the client starts after that."""
        if name not in self._heads:
            self._heads[name] = seq
            await self._send("channel", {"channel": name, "seq": seq})
        while self._heads[name] < seq and self._stream.is_open:
            page = await self._read(name, self._heads[name], PAGE_POSTS_MAX)
            self._heads[name] = page.posts[-1].seq if page.posts else seq
            for post in page.posts:
                await self._send_post("post", to_flat_fields(post))

    async def _send_post(self, event: str, post: dict[str, Any]) -> None:
        if event == "post" and post.get("imported"):
            return
        name, key = post["topic"], "channel" if "channel" in post else "user"
        await self._send(event, with_english_names(post))
        # The API promises this event for a restricted post, even to a listener that gets the post itself.
        if key == "user" or self._is_invite_only or name in self._private:
            await self._send("fetch", {key: name, "seq": post["seq"]})

    async def _send(self, event: str, fields: dict[str, Any]) -> None:
        await self._stream.write_when_drained(encode_event(event, fields))

    async def _read(self, name: str, since: int | None, limit: int) -> PublishedPage:
        kind = StreamKind.INBOX if name == self._listener.user else StreamKind.CHANNEL
        return await self._ask(
            History(_LEVEL, PageQuery(kind, name, None, since, None, limit)), PublishedPage
        )

    async def _ask(self, query: Query, expected: type[AnyResult]) -> AnyResult:
        return await self._reads.ask(self._stream, query, expected, self._token)
