"""New posts for everybody who has the page open.

One subscription brings the publications of all channels.  The board's list of channels tells which ones there are, and where each begins.
This process has no password: of a private channel or inbox it gets only numbers.  It passes these on, and each listener fetches the posts
with a token.
"""

from collections.abc import Callable
from functools import partial
from typing import Any, Final

import attrs
from twisted.logger import Logger

from bulletin.client.connection import Link
from bulletin.core.board.outcome import StreamKind
from bulletin.core.client.caller import Finished
from bulletin.core.client.reader import Caught, Delivered, Event, Failed, Revised, WasReset
from bulletin.core.client.streams import Stream
from bulletin.core.codec import pack_json
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire import publications
from bulletin.core.wire.publications import Changes, Heads, Presence, Published, flat
from bulletin.core.wire.replies import ChannelNames
from bulletin.core.wire.requests import PRESENT_SECONDS, ListChannels, ReadLevel

EVERYTHING: Final = b""
"""The topic with which all others begin."""

ABSENT_SECONDS: Final = 3 * PRESENT_SECONDS
"""Users are shown as away after this many seconds of silence."""

_log = Logger()


def event(name: str, data: object) -> bytes:
    """A server-sent event."""
    return b"event: %s\ndata: %s\n\n" % (name.encode(), pack_json(data))


@attrs.define(eq=False)
class Listener:
    """A connection that gets events.

    :param user: gets the private messages to this user; None: gets none.
    :param channels: gets the posts of these; empty: of all.
    :param close: ends the connection.  Browsers connect again.
    :param begun: the first event was sent: the numbers of the last posts.
    """

    user: str | None
    channels: frozenset[str]
    write: Callable[[bytes], object]
    close: Callable[[], object]
    begun: bool = False

    @property
    def inbox(self) -> Stream:
        return Stream(StreamKind.INBOX, self.user or "")

    def wants(self, stream: Stream) -> bool:
        """Whether it gets the posts of a stream."""
        if stream.kind is StreamKind.INBOX:
            return stream.name == self.user
        return not self.channels or stream.name in self.channels


class Live:
    """Tells the listeners what happens on the board.

    :param seconds: the time.
    """

    subscriber: Any
    """The socket that brings publications to :meth:`published`."""

    def __init__(self, link: Link, seconds: Callable[[], float]) -> None:
        self.closed = True
        """Only users with a password may read anything, or the board has not answered yet."""
        self.answered = False
        """The board answered the last request for its channels."""
        self._link = link
        self._reader = link.reader
        self._seconds = seconds
        self._listeners: dict[Listener, None] = {}
        self._secret: dict[Stream, int] = {}
        """Streams that not everybody may read, each with the number of the last post that was told."""
        self._present: dict[str, float] = {}
        """When each user who is here was heard last."""
        self._came: set[str] = set()
        """Those of them whom the listeners don't know yet."""
        self._comparing = self._compare_again = False

    def __len__(self) -> int:
        return len(self._listeners)

    def add(self, listener: Listener) -> None:
        """Tell a listener the numbers of the last posts, then everything that happens."""
        self.subscriber.subscribe(EVERYTHING)
        self._listeners[listener] = None
        self._greet(listener)

    def remove(self, listener: Listener) -> None:
        """Forget a listener.  Without any, there is no subscription, and the board need not publish all posts."""
        self._listeners.pop(listener, None)
        if all(other.user != listener.user for other in self._listeners):
            self._forget(listener.inbox)
        if not self._listeners:
            self.subscriber.unsubscribe(EVERYTHING)
            for stream in (*self._reader.streams, *self._secret):
                self._forget(stream)

    def close(self) -> None:
        """End all connections."""
        for listener in tuple(self._listeners):
            self.remove(listener)
            listener.close()

    def linked(self, connected: bool) -> None:
        """The proxies are connected again, or no longer.  Publications were lost, so all listeners get the numbers again."""
        if connected:
            for listener in self._listeners:
                self._forget(listener.inbox)
                self._greet(listener)

    def tell(self, data: bytes) -> None:
        """Send an event to everybody."""
        for listener in tuple(self._listeners):
            listener.write(data)

    def tell_presence(self) -> None:
        """Tell who came and who left since the last time."""
        gone = [user for user, heard in self._present.items() if heard < self._seconds() - ABSENT_SECONDS]
        for user in gone:
            del self._present[user]
        if self._came or gone:
            self._tell(None, "present", {"here": sorted(self._came), "gone": gone})
            self._came.clear()

    # Greeting: first the number of the inbox, then those of the channels, all asked for after the listener came

    def _greet(self, listener: Listener) -> None:
        listener.begun = False
        if self._knows(listener):
            self.compare()
        elif listener.inbox not in self._reader.streams:
            self._reader.follow(listener.inbox)

    def _knows(self, listener: Listener) -> bool:
        inbox = listener.inbox
        return listener.user is None or inbox in self._secret or self._reader.last(inbox) is not None

    def compare(self) -> None:
        """Compare with the board's list of channels: publications get lost, and nobody announces a channel without posts."""
        self._compare_again = self._comparing
        if not self._comparing:
            self._comparing = True
            waiting = [each for each in self._listeners if not each.begun and self._knows(each)]
            self._link.call(ListChannels(ReadLevel.LINEARIZABLE), partial(self._compared, waiting))

    def _compared(self, waiting: list[Listener], finished: Finished) -> None:
        self._comparing = False
        listed = finished.outcome
        closed = isinstance(listed, Refusal) and listed.code is Code.NOT_AUTHORIZED
        seqs: dict[str, int | None] = {}
        if isinstance(listed, ChannelNames):
            seqs = dict(zip(listed.names, listed.seqs, strict=False))
        # An earlier version sends no numbers.  During an upgrade, listeners wait for the new one.
        self.answered = closed or (isinstance(listed, ChannelNames) and len(seqs) == len(listed.names))
        if self.answered:
            if closed and not self.closed:
                self.close()  # browsers come back, and show who they are
            self.closed = closed
            if self._listeners:
                for name, seq in seqs.items():
                    self._listed(Stream(StreamKind.CHANNEL, name), seq)
            for listener in waiting:
                if listener in self._listeners:
                    self._begin(listener)
        if self._compare_again:
            self.compare()

    def _listed(self, channel: Stream, seq: int | None) -> None:
        """A channel has a last post; None: not everybody may read it."""
        if seq is None:
            self._hide(channel)
        elif channel in self._reader.streams:
            self._reader.exists(channel, seq)
        else:
            self._forget(channel)
            self._reader.follow(channel, since=seq, newest=True)
            self._tell(channel, "channel", {"channel": channel.name, "seq": seq})

    def _begin(self, listener: Listener) -> None:
        """Send the numbers of the last posts."""
        channels = {
            stream.name: self._reader.last(stream)
            for stream in self._reader.streams
            if stream.kind is StreamKind.CHANNEL and listener.wants(stream)
        }
        last = None if listener.user is None else self._reader.last(listener.inbox)
        inbox = {} if last is None else {"user": last}
        listener.write(event("heads", {"channels": channels, **inbox}))
        listener.begun = True
        if here := sorted(self._present.keys() - self._came):  # the others are told to everybody soon
            listener.write(event("present", {"here": here, "gone": []}))

    # What happens

    def heard(self, happened: Event) -> None:
        """Something happened in a stream that everybody may read."""
        stream = happened.stream
        match happened:
            case Delivered(_, post):
                self._tell(stream, "post", flat(post))
            case Revised(_, post):
                self._tell(stream, "changed", flat(post))
            case Caught():
                self.compare()  # somebody waits for the number of an inbox
            case Failed(_, Refusal(code=Code.NOT_AUTHORIZED)):
                self._hide(stream)
                self.compare()
            case Failed(_, Refusal(code=Code.NO_SUCH_USER)) if self._reader.last(stream) is None:
                self._reader.leave(stream)
                self._reader.follow(stream, since=0)  # until there is one
                self.compare()
            case WasReset() | Failed(_, Refusal(code=Code.NO_SUCH_CHANNEL)):
                _log.info("A channel is gone, or this is another board: browsers connect again")
                self.close()

    def published(self, topic: bytes, body: bytes) -> None:
        """A publication came."""
        try:
            publication = publications.read(topic, body)
        except Refusal:
            return  # it is not for this version
        self._link.clock.receive(publication.clock)
        match publication:
            case Published(kind, name, seq):
                self._exists(Stream(kind, name), seq)
            case Heads(heads):
                for head in heads:
                    self._exists(Stream(head.kind, head.stream), head.seq)
            case Changes(heads, settings=channels):
                for head in heads:
                    self._announce(Stream(head.kind, head.stream), head.seq)
                for name in channels:
                    self._tell(Stream(StreamKind.CHANNEL, name), "settings", {"channel": name})
                    self.compare()  # perhaps everybody may read it now
            case Presence(user):
                if user not in self._present:
                    self._came.add(user)
                self._present[user] = self._seconds()
        self._reader.take(publication)

    def _exists(self, stream: Stream, seq: int) -> None:
        """A stream has a post with this number."""
        if self.closed and stream.kind is StreamKind.CHANNEL:
            self._secret.setdefault(stream, 0)
        if stream in self._secret:
            if seq > self._secret[stream]:
                self._secret[stream] = seq
                self._announce(stream, seq)
        elif stream.kind is StreamKind.CHANNEL and stream not in self._reader.streams:
            self.compare()  # it is new

    def _announce(self, stream: Stream, seq: int) -> None:
        """Have the readers of a secret stream fetch a post."""
        if stream in self._secret:
            place = "channel" if stream.kind is StreamKind.CHANNEL else "user"
            self._tell(stream, "fetch", {place: stream.name, "seq": seq})

    def _hide(self, stream: Stream) -> None:
        """Not everybody may read a stream, or no longer."""
        if stream in self._reader.streams:
            self._reader.leave(stream)
        self._secret.setdefault(stream, 0)

    def _forget(self, stream: Stream) -> None:
        if stream in self._reader.streams:
            self._reader.leave(stream)
        self._secret.pop(stream, None)

    def _tell(self, stream: Stream | None, name: str, fields: dict[str, Any]) -> None:
        """Send an event to those who get the posts of a stream, or to everybody."""
        data = event(name, fields)
        for listener in tuple(self._listeners):
            if listener.begun and (stream is None or listener.wants(stream)):
                listener.write(data)
