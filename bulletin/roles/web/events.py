"""Sends new posts and other changes to clients without a token, as the documented events of ``/api/events``.

A single subscription receives the publications of all channels. The board's channel list says which channels
exist and where each one currently ends. The web role has no credentials, so for private channels and inboxes
it receives only sequence numbers. It forwards those, so that a listener can fetch the posts with a token.

The change feed cannot serve these listeners: it says nothing about a stream to those who may not read it.
"""

from collections.abc import Callable, Collection
from functools import partial
from math import inf
from typing import Any, Final

import attrs
from twisted.internet.defer import Deferred
from twisted.logger import Logger

from bulletin.client.connection import BoardConnection
from bulletin.core.board.handlers.group_conversations import is_group_name
from bulletin.core.board.model import StreamKind
from bulletin.core.client.caller import FinishedCall
from bulletin.core.client.reader import Caught, Delivered, Event, Failed, Revised, WasReset
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.basics import ListChannels
from bulletin.core.operations.english import with_english_names
from bulletin.core.operations.replies import ChannelNames
from bulletin.core.operations.table import ReadLevel
from bulletin.core.wire.publications import ChangeNotice, Heads, Publication, Published, to_flat_fields
from bulletin.roles.web.presence import OnlineUsers
from bulletin.roles.web.streams import encode_event

CHANNEL_REFRESH_INTERVAL_SECONDS: Final = 2.0
"""How often to check for new channels, lost publications, and whether the board is reachable or closed."""

UNUSED_REFRESH_INTERVAL_SECONDS: Final = 10.0
"""The interval while the board answers and nobody relies on the result."""

IN_USE_SECONDS: Final = 120.0
"""After a use, the result stays in use for this long, which spans the interval of a health probe."""

FRESH_WAIT_SECONDS: Final = 1.0
"""How long a request waits for a fresh result. During an outage, the last one applies."""

_log = Logger()


@attrs.define(eq=False)
class Listener:
    """A client connection that receives server-sent events.

    :param user: the user whose inbox it follows, or None.
    :param channels: the channels that it follows. Empty means all channels.
    :param close: closes the connection. Clients then reconnect.
    :param has_heads: whether it was sent the initial ``heads`` event with the latest sequence numbers.
    """

    user: str | None
    channels: frozenset[str]
    write: Callable[[bytes], object]
    close: Callable[[], object]
    has_heads: bool = False

    @property
    def inbox(self) -> Stream:
        return Stream(StreamKind.INBOX, self.user or "")

    def is_following(self, stream: Stream) -> bool:
        """Return whether this listener receives the posts of a stream."""
        if stream.kind is StreamKind.INBOX:
            return stream.name == self.user
        return not self.channels or stream.name in self.channels


class EventHub:
    """Follows the board's streams and fans their events out to the listeners.

    :param seconds: returns the monotonic time.
    :param call_later: schedules a function, like the reactor's ``callLater``.
    """

    def __init__(
        self,
        link: BoardConnection,
        online: OnlineUsers,
        seconds: Callable[[], float],
        call_later: Callable[..., Any],
    ) -> None:
        self.requires_login = True
        """Whether reading the board requires authentication. It is True until the board says otherwise."""
        self.board_reachable = False
        """Whether the board answered the latest request for its channel list."""
        self._link = link
        self._reader = link.reader
        self._online = online
        self._listeners: dict[Listener, None] = {}
        self._private: dict[Stream, int] = {}
        """For each stream that only logged-in users may read, the last post number announced to listeners."""
        self._listed: Collection[str] = ()
        """The channels in the board's latest list, which omits group conversations."""
        self._refreshing = self._refresh_again = False
        self._seconds, self._call_later = seconds, call_later
        self._used_at = self._asked_at = -inf
        self._is_stale = False
        """Whether a refresh was skipped, and none has been answered since."""
        self._waiting: list[Deferred[None]] = []
        self._wait_timer: Any = None

    def __len__(self) -> int:
        return len(self._listeners)

    def add(self, listener: Listener) -> None:
        """Add a listener. It gets the latest sequence number of each stream, then every new event."""
        self._listeners[listener] = None
        self._initialize(listener)

    def remove(self, listener: Listener) -> None:
        self._listeners.pop(listener, None)
        if all(other.user != listener.user for other in self._listeners):
            self._forget(listener.inbox)
        if not self._listeners:
            for stream in (*self._reader.streams, *self._private):
                self._forget(stream)

    def close(self) -> None:
        """Close the connections of all listeners."""
        for listener in tuple(self._listeners):
            self.remove(listener)
            listener.close()

    def proxy_connection_changed(self, connected: bool) -> None:
        """After reconnecting to a proxy, send every listener the latest sequence number of each of its streams.

        The listeners can then fetch the posts that were published while the connection was down.
        """
        if connected:
            for listener in self._listeners:
                self._forget(listener.inbox)
                self._initialize(listener)

    def broadcast(self, data: bytes) -> None:
        """Send an encoded event to all listeners that have had their ``heads``."""
        for listener in tuple(self._listeners):
            if listener.has_heads:
                listener.write(data)

    # Initializing a listener: fetch the head of its inbox, then the heads of the channels. Both are requested
    # after the listener has connected, so neither is stale.

    def _initialize(self, listener: Listener) -> None:
        listener.has_heads = False
        if self._has_inbox_head(listener):
            self.refresh_channels()
        elif listener.inbox not in self._reader.streams:
            self._reader.follow(listener.inbox)

    def _has_inbox_head(self, listener: Listener) -> bool:
        inbox = listener.inbox
        return listener.user is None or inbox in self._private or self._reader.last_seq(inbox) is not None

    def tick(self) -> None:
        """Refresh the channel list if that is due. Call this every `CHANNEL_REFRESH_INTERVAL_SECONDS`."""
        now = self._seconds()
        is_used = bool(self._listeners) or now - self._used_at < IN_USE_SECONDS
        if is_used or not self.board_reachable or now - self._asked_at >= UNUSED_REFRESH_INTERVAL_SECONDS:
            self.refresh_channels()
        else:
            self._is_stale = True

    def note_use(self) -> None:
        """Keep `requires_login` and `board_reachable` fresh from now on, since somebody relies on them."""
        self._used_at = self._seconds()

    async def is_closed_to_strangers(self) -> bool:
        """Return `requires_login`. A stale "no" is checked first, since the board may have been closed."""
        self.note_use()
        if self._is_stale and not self.requires_login:
            fresh: Deferred[None] = Deferred()
            self._waiting.append(fresh)
            if self._wait_timer is None:
                self._wait_timer = self._call_later(FRESH_WAIT_SECONDS, self._end_wait)
                self.refresh_channels()
            await fresh
        return self.requires_login

    def _end_wait(self) -> None:
        if self._wait_timer is not None and self._wait_timer.active():
            self._wait_timer.cancel()
        waiting, self._waiting, self._wait_timer, self._is_stale = self._waiting, [], None, False
        for each in waiting:
            each.callback(None)

    def refresh_channels(self) -> None:
        """Fetch the channel list, to detect lost publications and new channels that have no posts yet."""
        self._refresh_again = self._refreshing
        if not self._refreshing:
            self._refreshing, self._asked_at = True, self._seconds()
            waiting = [
                listener
                for listener in self._listeners
                if not listener.has_heads and self._has_inbox_head(listener)
            ]
            # Only listeners need the private channels, for their `fetch` events.
            query = ListChannels(ReadLevel.LINEARIZABLE, mine=not self._listeners)
            self._link.call(query, partial(self._channels_received, waiting))

    def _channels_received(self, waiting: list[Listener], finished: FinishedCall) -> None:
        self._refreshing = False
        listed = finished.outcome
        requires_login = isinstance(listed, Refusal) and listed.code is Code.NOT_AUTHORIZED
        seqs: dict[str, int | None] = {}
        if isinstance(listed, ChannelNames):
            seqs = dict(zip(listed.names, listed.seqs, strict=False))
        self.board_reachable = requires_login or isinstance(listed, ChannelNames)
        if self.board_reachable:
            if requires_login and not self.requires_login:
                self.close()  # listeners reconnect and authenticate
            self.requires_login, self._listed = requires_login, seqs.keys()
            if self._listeners:
                for name, seq in seqs.items():
                    self._update_channel(Stream(StreamKind.CHANNEL, name), seq)
            for listener in waiting:
                if listener in self._listeners:
                    self._send_heads(listener)
        if self._refresh_again:
            self.refresh_channels()
        else:
            self._end_wait()

    def _update_channel(self, channel: Stream, seq: int | None) -> None:
        """Start or continue to follow a channel that appears in the board's channel list.

        For a private channel, only sequence numbers are forwarded, not posts.

        :param seq: the channel's latest sequence number, or None if the channel is private.
        """
        if seq is None:
            self._mark_private(channel)
        elif channel in self._reader.streams:
            self._reader.note_head(channel, seq)
        else:
            self._forget(channel)
            self._reader.follow(channel, since=seq, newest=True)
            self._send_event(channel, "channel", {"channel": channel.name, "seq": seq})

    def _send_heads(self, listener: Listener) -> None:
        """Send a listener the number of the latest post in each stream that it follows, and who is online."""
        channels = {
            stream.name: self._reader.last_seq(stream)
            for stream in self._reader.streams
            if stream.kind is StreamKind.CHANNEL and listener.is_following(stream)
        }
        last = None if listener.user is None else self._reader.last_seq(listener.inbox)
        inbox = {} if last is None else {"user": last}
        listener.write(encode_event("heads", {"channels": channels, **inbox}))
        listener.has_heads = True
        listener.write(self._online.initial_event())

    # Events from the board

    def stream_event_received(self, event: Event) -> None:
        """Handle a new post, an edit or an error in one of the streams that can be read without logging in."""
        stream = event.stream
        match event:
            case Delivered(_, post) if post.imported:
                pass  # An import would flood every page. A `settings` event follows its last post.
            case Delivered(_, post):
                self._send_event(stream, "post", with_english_names(to_flat_fields(post)))
            case Revised(_, post):
                self._send_event(stream, "changed", with_english_names(to_flat_fields(post)))
            case Caught():
                self.refresh_channels()  # a listener is waiting for the head of its inbox
            case Failed(_, Refusal(code=Code.NOT_AUTHORIZED)):
                self._mark_private(stream)
                self.refresh_channels()
            case Failed(_, Refusal(code=Code.NO_SUCH_USER)) if self._reader.last_seq(stream) is None:
                self._reader.leave(stream)
                self._reader.follow(stream, since=0)  # keep trying until the user exists
                self.refresh_channels()
            case WasReset() | Failed(_, Refusal(code=Code.NO_SUCH_CHANNEL)):
                _log.info(
                    "A channel was deleted, or the board was reset or restored from a backup. Closing the event streams"
                )
                self.close()

    def publication_received(self, publication: Publication) -> None:
        match publication:
            case Published(kind, name, seq):
                self._note_head(Stream(kind, name), seq)
            case Heads(heads):
                for head in heads:
                    self._note_head(Stream(head.kind, head.stream), head.seq)
            case ChangeNotice():
                self._announce_changes(publication)
        self._reader.handle_publication(publication)

    def _announce_changes(self, notice: ChangeNotice) -> None:
        """Tell the listeners which posts, settings and people to fetch again."""
        for head in notice.heads:
            self._send_fetch(Stream(head.kind, head.stream), head.seq)
        for name in notice.settings:
            self._send_event(Stream(StreamKind.CHANNEL, name), "settings", {"channel": name})
        for name in notice.people:
            self._send_event(None, "person", {"user": name})
        if notice.board:
            self._send_event(None, "board", {})
        if notice.settings or notice.board:
            self.refresh_channels()  # a channel may have become public, or the board invite-only

    def _note_head(self, stream: Stream, seq: int) -> None:
        """Handle the news that a stream has reached post number ``seq``.

        For a private stream, tell its listeners to fetch the post. For an unknown channel, reload the channel
        list.
        """
        if (self.requires_login and stream.kind is StreamKind.CHANNEL) or self._is_group(stream):
            self._private.setdefault(stream, 0)
        if stream in self._private:
            if seq > self._private[stream]:
                self._private[stream] = seq
                self._send_fetch(stream, seq)
        elif stream.kind is StreamKind.CHANNEL and stream not in self._reader.streams:
            self.refresh_channels()  # a new channel

    def _is_group(self, stream: Stream) -> bool:
        return (
            stream.kind is StreamKind.CHANNEL
            and is_group_name(stream.name)
            and stream.name not in self._listed
        )

    def _send_fetch(self, stream: Stream, seq: int) -> None:
        """Tell the listeners that follow a private stream to fetch post ``seq`` with their own credentials."""
        if stream in self._private or self._is_group(stream):
            key = "channel" if stream.kind is StreamKind.CHANNEL else "user"
            self._send_event(stream, "fetch", {key: stream.name, "seq": seq})

    def _mark_private(self, stream: Stream) -> None:
        """Stop reading a stream that requires authentication, and forward only its sequence numbers."""
        if stream in self._reader.streams:
            self._reader.leave(stream)
        self._private.setdefault(stream, 0)

    def _forget(self, stream: Stream) -> None:
        if stream in self._reader.streams:
            self._reader.leave(stream)
        self._private.pop(stream, None)

    def _send_event(self, stream: Stream | None, name: str, fields: dict[str, Any]) -> None:
        """Send an event to the listeners that follow a stream, or to all of them if ``stream`` is None.

        Only a listener that names a group conversation follows it, so that outsiders don't learn of it.
        """
        data, is_group = encode_event(name, fields), stream is not None and self._is_group(stream)
        for listener in tuple(self._listeners):
            if is_group and not listener.channels:
                continue
            if listener.has_heads and (stream is None or listener.is_following(stream)):
                listener.write(data)
