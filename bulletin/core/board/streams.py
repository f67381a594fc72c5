"""The users, channels and files of a board, each as the head (last ``seq``) of its stream. The posts are not kept in memory.

A user's stream is their inbox. Users and channels share one namespace, because a stream's name is also its publication topic.

Each stream takes about half a KiB of memory, and 120 bytes more if its name has capitals. So the default limits of 100,000
users and 10,000 active channels need at most about 70 MiB, and the index of names
(:mod:`bulletin.core.board.text.names`) 85 MiB more. Archived channels and group conversations add to that.
"""

from array import array
from bisect import bisect_right
from collections.abc import Collection, Iterable, Iterator
from operator import attrgetter
from typing import Final

from bulletin.core.board.model import StreamHead, StreamKind
from bulletin.core.board.reading.history import take_within_size
from bulletin.core.board.rows import StreamRow
from bulletin.core.board.text.names import NameIndex
from bulletin.core.board.text.validation import visible_form

NAME_OVERHEAD_BYTES: Final = 3
"""Maximum encoding overhead of one name in a list: quotes and a comma, or a MessagePack header."""


class _Listing:
    """The streams of one kind, in order of creation."""

    def __init__(self) -> None:
        self.streams: Final[list[StreamHead]] = []
        self._ends: Final = array("q")
        """The running total of the names' sizes. A binary search in it finds how many names fit on a page."""
        self.by_casefold: Final[dict[str, str]] = {}
        """An index for finding names that differ only in case or in invisible characters.

        The key is a name's case-folded :func:`visible_form`, and the value is the first name with that key. A
        name that equals its key is not stored.
        """

    def add(self, stream: StreamHead) -> None:
        end = self._ends[-1] if self._ends else 0
        self._ends.append(end + len(stream.name.encode()) + NAME_OVERHEAD_BYTES)
        self.streams.append(stream)

    def page(self, start: int, bytes_max: int) -> tuple[tuple[str, ...], bool]:
        before = self._ends[start - 1] if start else 0
        end = max(bisect_right(self._ends, before + bytes_max, lo=start), start + 1)
        return tuple(stream.name for stream in self.streams[start:end]), end < len(self.streams)


class StreamIndex:
    """The last sequence number of every channel, inbox and file, indexed by name and by kind."""

    def __init__(
        self, users_max: int, channels_max: int, streams: Iterable[StreamHead], names: NameIndex | None = None
    ) -> None:
        """Restore the streams from the database.

        :param names: the index to which the users and channels are added.
        :raises ValueError: the streams are not numbered 1, 2, 3, …, or two have the same name.
        """
        self._names: Final = names or NameIndex()
        self._users_max: Final = users_max
        self.channels_max: Final = channels_max
        """The limit that the board was created with. A setting overrides it."""
        self.by_name: Final[dict[str, StreamHead]] = {}
        """The streams of all kinds, by name. Only :meth:`create` adds to it."""
        self._in_order: Final[list[StreamHead]] = []
        self._by_visible_form: Final[dict[str, str]] = {}
        """An index for finding names that look identical, such as those that differ in invisible characters.

        The key is a name's :func:`visible_form`, and the value is the first name with that key. A name that
        equals its key is not stored.
        """
        self._listings: Final = {kind: _Listing() for kind in StreamKind}
        for head in streams:
            if head.number != len(self.by_name) + 1 or head.name in self.by_name:
                raise ValueError(
                    f"stream {head.number} is out of order: {len(self.by_name)} streams precede it"
                )
            stream = self._add(head.kind, head.name, head.position)
            if head.seq:
                stream.seq, stream.chain, stream.received = head.seq, head.chain, head.received

    def similar_name(self, kind: StreamKind, name: str) -> str | None:
        """Return another existing name that could be confused with ``name``, or None if there is none.

        First look for a user or channel name that looks identical. Then look among the names of ``kind`` for
        one that differs only in case.
        """
        visible = visible_form(name)
        for other in (visible, self._by_visible_form.get(visible)):
            if other != name and other in self.by_name:
                return other
        folded = visible.casefold()
        for other in (folded, self._listings[kind].by_casefold.get(folded, "")):
            stream = self.by_name.get(other)
            if stream is not None and stream.kind is kind and other != name:
                return other
        return None

    def count(self, kind: StreamKind) -> int:
        return len(self._listings[kind].streams)

    def by_number(self, number: int) -> StreamHead:
        return self._in_order[number - 1]

    def is_at_user_limit(self) -> bool:
        return self.count(StreamKind.INBOX) >= self._users_max

    def create(self, kind: StreamKind, name: str, position: int) -> StreamRow:
        """Create a stream, and return its row. The name must be unused."""
        assert name not in self.by_name
        stream = self._add(kind, name, position)
        return StreamRow(stream.number, kind, name, position)

    def names(
        self, kind: StreamKind, after: str | None, bytes_max: int, skipped: Collection[str] = ()
    ) -> tuple[tuple[str, ...], bool]:
        """Return one page of names in order of creation, and whether more follow.

        :param after: the name after which the page starts, or None for the first page. An unknown name gives
            an empty page.
        :param bytes_max: the maximum total size, counting :data:`NAME_OVERHEAD_BYTES` per name. The page has at
            least one name if any is left.
        :param skipped: the names to leave out.
        """
        listing = self._listings[kind]
        start = 0
        if after is not None:
            last = self.by_name.get(after)
            if last is None or last.kind is not kind:
                return (), False
            start = bisect_right(listing.streams, last.number, key=attrgetter("number"))
        if skipped:
            left = (stream.name for stream in listing.streams[start:] if stream.name not in skipped)
            names, more = take_within_size(
                left, lambda name: len(name.encode()) + NAME_OVERHEAD_BYTES, bytes_max
            )
            return tuple(names), more
        return listing.page(start, bytes_max) if start < len(listing.streams) else ((), False)

    def heads(self, kind: StreamKind) -> Iterator[StreamHead]:
        """Iterate over the heads (last ``seq``) of the streams of one kind, in order of creation."""
        return iter(self._listings[kind].streams)

    def _add(self, kind: StreamKind, name: str, position: int) -> StreamHead:
        listing = self._listings[kind]
        stream = StreamHead(len(self.by_name) + 1, kind, name, position)
        self.by_name[name] = stream
        self._in_order.append(stream)
        listing.add(stream)
        if kind is StreamKind.INBOX:
            self._names.add_user(name)
        elif kind is StreamKind.CHANNEL:
            self._names.channels.add(name, name)
        visible = visible_form(name)
        folded = visible.casefold()
        if visible != name:
            self._by_visible_form.setdefault(visible, name)
        if folded != name:
            listing.by_casefold.setdefault(folded, name)
        return stream
