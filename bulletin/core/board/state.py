"""What the board keeps in memory: users, channels and inboxes with their heads, never the posts; the values of all settings; and files.

A user's stream is the inbox.  Users and channels share one table of names, since they share the topics of the
publications: one name is one stream.

Each file is a stream, too, and its pieces are posts with a text in base64.  So the log brings them to a majority of the disks before they
are acknowledged, and all code that copies, checks or backs up posts also does so for files.  A file is removed with the post that names it.
The other data of a file is a setting, and so are reactions::

    arquivo   the file's id    –              the fields of `Stored`
    reacao    stream and seq   emoji user     the reaction's clock

Memory: about half a KiB for each stream, and 120 bytes more if the name has capitals.  So the default limits of 100,000
users and 10,000 channels take at most some 70 MiB.
"""

from array import array
from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from operator import attrgetter
from typing import Any, Final

import attrs

from bulletin.core.board.commands import secret_hash
from bulletin.core.board.outcome import (
    File,
    Post,
    Reactions,
    Row,
    SettingRow,
    StreamKind,
    StreamRow,
    StreamState,
)
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ARCHIVED,
    FILE,
    GONE,
    INVITE,
    LEGACY_WEBHOOK_DEVICE,
    MUTED,
    OPEN,
    PASSWORD,
    POLICY,
    PRIVATE,
    REACTION,
    REMOVED,
    ROLE,
    TITLE,
    TOKEN,
    WEBHOOK,
)
from bulletin.core.board.validation import look
from bulletin.core.limits import FILES_MAX, PIECE_BYTES

EMOJIS_MAX: Final = 20
"""Maximum number of different emojis at a post."""

_MARK: Final = "\x01"
"""Begins the names of files' streams.  No other name can have it."""


def stream_of(file: str) -> str:
    """The name of the stream that has a file's pieces."""
    return _MARK + file


def pieces_in(size: int) -> int:
    """How many pieces a file of so many bytes has: one if it is empty."""
    return max(1, -(-size // PIECE_BYTES))


def place_of(stream: str, seq: int) -> str:
    """The ``whose`` of a post's reactions in the settings."""
    return f"{stream} {seq}"


@attrs.frozen
class Stored:
    """A file whose upload has begun, and may be complete.

    :param owner: the user; empty for all names without a password.
    :param stream: the channel or inbox of the post that names the file; empty before there is such a post.
    :param place: among the files of the post.
    """

    owner: str
    size: int
    time: float
    stream: str = ""
    seq: int = 0
    name: str = ""
    type: str = ""
    width: int = 0
    height: int = 0
    place: int = 0

    def packed(self) -> list[Any]:
        return list(attrs.astuple(self))


class Files:
    """Finds files by their posts and owners.  Everything here is derived from the settings."""

    def __init__(self) -> None:
        self.used: Final[Counter[str]] = Counter()
        """Bytes by owner."""
        self.waiting: Final[dict[str, float]] = {}
        """Files that no post names yet, with the times at which they were begun."""
        self.evictable: Final[dict[str, set[str]]] = {}
        """Those of them that take space, by owner."""
        self._of_posts: Final[dict[tuple[str, int], list[str]]] = {}

    def put(self, id_: str, old: list[Any] | None, new: list[Any] | None) -> None:
        if old is not None:
            stored = Stored(*old)
            self.used[stored.owner] -= stored.size
            self.waiting.pop(id_, None)
            self.evictable.get(stored.owner, set()).discard(id_)
            of_post = self._of_posts.get((stored.stream, stored.seq), [])
            if id_ in of_post:
                of_post.remove(id_)
                if not of_post:
                    del self._of_posts[stored.stream, stored.seq]
        if new is not None:
            stored = Stored(*new)
            self.used[stored.owner] += stored.size
            if stored.stream:
                self._of_posts.setdefault((stored.stream, stored.seq), []).append(id_)
            else:
                self.waiting[id_] = stored.time
                if stored.size:
                    self.evictable.setdefault(stored.owner, set()).add(id_)

    def of(self, stream: str, seq: int) -> list[str]:
        return self._of_posts.get((stream, seq), [])

    def between(self, stream: str, after: int, last: int) -> list[str]:
        """The ids of the files of a stream's posts above one number, up to another."""
        seqs = range(after + 1, last + 1)
        if len(seqs) <= len(self._of_posts):
            return [id_ for seq in seqs for id_ in self.of(stream, seq)]
        return [
            id_
            for (name, seq), ids in self._of_posts.items()
            if name == stream and seq in seqs
            for id_ in ids
        ]


def emoji_of(reaction: str) -> str:
    return reaction.split(" ", 1)[0]


def emoji_key(emoji: str) -> str:
    """Normalize an emoji by removing the variation selector U+FE0F, which only some keyboards add."""
    return emoji.replace("\ufe0f", "")


def gathered(reactions: Mapping[str, int]) -> Reactions:
    """Group reactions by emoji, in the order of the emojis' first uses.  Of several spellings, the longest is shown: it is in colour."""
    spellings: dict[str, str] = {}
    users: dict[str, dict[str, None]] = {}
    for which in sorted(reactions, key=lambda which: reactions[which]):
        emoji, user = which.split(" ", 1)
        key = emoji_key(emoji)
        spellings[key] = max(spellings.get(key, ""), emoji, key=len)
        users.setdefault(key, {})[user] = None
    return tuple((spellings[key], tuple(names)) for key, names in users.items())


LISTED_OVERHEAD: Final = 3
"""Bytes that a name in a list takes beside its own, at most: quotes and a comma, or a MessagePack header."""


class _Listing:
    """The streams of one kind in the order of their creation."""

    def __init__(self, streams_max: int) -> None:
        self.streams_max: Final = streams_max
        self.streams: Final[list[StreamState]] = []
        self._ends: Final = array("q")
        """Total bytes of all names up to each one, so that a page of the list is found without adding them up."""
        self.capitals: Final[dict[str, str]] = {}
        """Names with capitals, by their :func:`look` in small letters; the first one if several have the same."""

    def add(self, stream: StreamState) -> None:
        end = self._ends[-1] if self._ends else 0
        self._ends.append(end + len(stream.name.encode()) + LISTED_OVERHEAD)
        self.streams.append(stream)

    def page(self, start: int, bytes_max: int) -> tuple[tuple[str, ...], bool]:
        before = self._ends[start - 1] if start else 0
        end = max(bisect_right(self._ends, before + bytes_max, lo=start), start + 1)
        return tuple(stream.name for stream in self.streams[start:end]), end < len(self.streams)


class State:
    """All streams of a board."""

    def __init__(self, users_max: int, channels_max: int, streams: Iterable[StreamState]) -> None:
        """Restore the streams from the tables.

        :raises ValueError: they are not numbered 1, 2, 3, …, or two have the same name.
        """
        self.streams: Final[dict[str, StreamState]] = {}
        """By name, of all kinds; changed by :meth:`create` only."""
        self._disguised: Final[dict[str, str]] = {}
        """Names that differ from their :func:`look`, by that look; the first one if several look the same."""
        self._listings: Final = {
            StreamKind.INBOX: _Listing(users_max),
            StreamKind.CHANNEL: _Listing(channels_max),
            StreamKind.FILE: _Listing(FILES_MAX),
        }
        for head in streams:
            if head.number != len(self.streams) + 1 or head.name in self.streams:
                raise ValueError(f"stream {head.number} does not follow {len(self.streams)} others")
            stream = self._add(head.kind, head.name, head.position)
            if head.seq:
                stream.seq, stream.chain, stream.received = head.seq, head.chain, head.received

    def similar(self, kind: StreamKind, name: str) -> str | None:
        """Another name that a person may confuse with this one, or None.

        One that looks the same, of either kind; else one of this kind that differs in capitals only.
        """
        seen = look(name)
        for other in (seen, self._disguised.get(seen)):
            if other != name and other in self.streams:
                return other
        small = seen.casefold()
        for other in (small, self._listings[kind].capitals.get(small, "")):
            stream = self.streams.get(other)
            if stream is not None and stream.kind is kind and other != name:
                return other
        return None

    def full(self, kind: StreamKind) -> bool:
        """Whether no more streams of this kind can be created."""
        listing = self._listings[kind]
        return len(listing.streams) >= listing.streams_max

    def create(self, kind: StreamKind, name: str, position: int) -> StreamRow:
        """Create a stream, and return its row.  The name must be free, and the kind not :meth:`full`."""
        assert name not in self.streams
        assert not self.full(kind)
        stream = self._add(kind, name, position)
        return StreamRow(stream.number, kind, name, position)

    def names(self, kind: StreamKind, after: str | None, bytes_max: int) -> tuple[tuple[str, ...], bool]:
        """Names in the order of their creation, and whether more follow.

        :param after: list the names after this one; None: from the first.  After an unknown name, the list is empty.
        :param bytes_max: maximum size of the names, with :data:`LISTED_OVERHEAD` for each.  The list has at least one
            name if there is any.
        """
        listing = self._listings[kind]
        start = 0
        if after is not None:
            last = self.streams.get(after)
            if last is None or last.kind is not kind:
                return (), False
            start = bisect_right(listing.streams, last.number, key=attrgetter("number"))
        return listing.page(start, bytes_max) if start < len(listing.streams) else ((), False)

    def heads(self, kind: StreamKind) -> Iterator[StreamState]:
        """The heads of one kind, in the order of the streams' creation."""
        return iter(self._listings[kind].streams)

    def channels_since(self, user: str, most: int) -> list[str]:
        """The newest channels that were created after a user had registered, at most ``most``."""
        number = self.streams[user].number
        newest = self._listings[StreamKind.CHANNEL].streams[-most:]
        return [stream.name for stream in newest if stream.number > number]

    def _add(self, kind: StreamKind, name: str, position: int) -> StreamState:
        listing = self._listings[kind]
        stream = StreamState(len(self.streams) + 1, kind, name, position)
        self.streams[name] = stream
        listing.add(stream)
        seen = look(name)
        small = seen.casefold()
        if seen != name:
            self._disguised.setdefault(seen, name)
        if small != name:
            listing.capitals.setdefault(small, name)
        return stream


_RIGHTS: Final = frozenset(
    (ADMINISTRATOR, ARCHIVED, INVITE, MUTED, PASSWORD, POLICY, PRIVATE, ROLE, TOKEN, WEBHOOK)
)

_NOTHING: Final[Mapping[str, Any]] = {}


class Settings:
    """The values of all settings, by ``what``, ``whose`` and ``which``.  Only the log changes them.

    :param settled: the rows of the tables.
    :param rows: gets the rows of all changes.
    """

    def __init__(self, settled: Iterable[SettingRow], rows: list[Row]) -> None:
        self._rows = rows
        self._values: Final[dict[str, dict[str, dict[str, Any]]]] = {}
        self.size = 0
        """How many values there are."""
        self._holders: Final[dict[str, str]] = {}
        """Users by the ids of their tokens."""
        self.restricts = False
        """Whether any setting restricts users.  If none does, everybody may do everything, and posts take less time."""
        self.files: Final = Files()
        self._titled: Final[dict[str, str]] = {}
        """Channels by their titles."""
        self._webhook_names: Final[Counter[str]] = Counter()
        """How many webhooks post under each name."""
        for row in settled:
            self._put(row)

    def set(self, what: str, whose: str, which: str, value: Any) -> None:
        """Change a setting; None removes it."""
        row = SettingRow(what, whose, which, value)
        self._put(row)
        self._rows.append(row)

    def _put(self, row: SettingRow) -> None:
        places = self._values.setdefault(row.what, {})
        values = places.setdefault(row.whose, {})
        if row.what == FILE:
            self.files.put(row.whose, values.get(""), row.value)
        elif row.what == TITLE:
            self._titled.pop(values.get("", ""), None)
            if row.value is not None:
                self._titled[row.value] = row.whose
        elif row.what == WEBHOOK:
            self._count_webhook(values.get(row.which), -1)
            self._count_webhook(row.value, 1)
        self.size -= row.which in values
        if row.value is not None:
            self.size += 1
            values[row.which] = row.value
            self.restricts = self.restricts or row.what in _RIGHTS
            if row.what == TOKEN:
                self._holders[row.which] = row.whose
            return
        values.pop(row.which, None)
        if not values:
            del places[row.whose]
        if not places:
            del self._values[row.what]
            self.restricts = not _RIGHTS.isdisjoint(self._values)
        if row.what == TOKEN:
            self._holders.pop(row.which, None)

    def _count_webhook(self, webhook: list[Any] | None, step: int) -> None:
        if webhook is not None:
            name = webhook[0]
            self._webhook_names[name] += step
            if not self._webhook_names[name]:
                del self._webhook_names[name]

    def get(self, what: str, whose: str = "", which: str = "") -> Any:
        return self._values.get(what, _NOTHING).get(whose, _NOTHING).get(which)

    def all_of(self, what: str, whose: str = "") -> Mapping[str, Any]:
        """All values of a setting for a channel or a user.  Do not keep the result, since it changes."""
        return self.places(what).get(whose, _NOTHING)

    def places(self, what: str) -> Mapping[str, Mapping[str, Any]]:
        """All channels or users that have a setting, with its values.  Do not keep the result, since it changes."""
        return self._values.get(what, _NOTHING)

    @property
    def policy(self) -> str:
        rule = self._values.get(POLICY)
        return OPEN if rule is None else str(rule[""][""])

    def protected(self, user: str) -> bool:
        return user in self._values.get(PASSWORD, _NOTHING)

    def known_password(self, user: str) -> bytes:
        """The value of ``known`` in an :class:`~bulletin.core.board.commands.Entrance` that was checked with the present password."""
        verifier = self.get(PASSWORD, user)
        return b"" if verifier is None else secret_hash(verifier)

    def holder(self, token: str, time: float) -> str | None:
        """The user that a token belongs to, if it has not expired."""
        user = self._holders.get(token)
        return user if user is not None and self.get(TOKEN, user, token)[2] > time else None

    def legacy_webhook_user(self, token: str) -> str | None:
        """The user of a legacy webhook token; None for any other token."""
        user = self._holders.get(token)
        return user if user is not None and self.get(TOKEN, user, token)[0] == LEGACY_WEBHOOK_DEVICE else None

    def webhook_name(self, channel: str, id_: str) -> str | None:
        """The name under which a webhook posts; None if the channel has no such webhook."""
        webhook = self.get(WEBHOOK, channel, id_)
        return None if webhook is None else str(webhook[0])

    def is_webhook_name(self, name: str) -> bool:
        """Whether a webhook of any channel posts under this name."""
        return name in self._webhook_names

    def gone(self, channel: str) -> int:
        """The last post that was removed from a channel, or 0."""
        value = self.get(GONE, channel)
        return 0 if value is None else int(value[1])

    def removed(self, channel: str) -> bool:
        """Whether a channel was deleted.  Its name is kept, since a new channel of that name continues its numbers."""
        return channel in self._values.get(REMOVED, _NOTHING)

    def archived(self, channel: str) -> bool:
        return channel in self._values.get(ARCHIVED, _NOTHING)

    def titled(self, title: str) -> str | None:
        return self._titled.get(title)

    def file(self, id_: str) -> Stored | None:
        value = self.get(FILE, id_)
        return None if value is None else Stored(*value)

    def shown(self, post: Post) -> Post:
        ids = self.files.of(post.stream, post.seq)
        reactions = self.all_of(REACTION, place_of(post.stream, post.seq))
        if post.deleted or not (ids or reactions):
            return post
        known = sorted(((Stored(*self.get(FILE, id_)), id_) for id_ in ids), key=lambda found: found[0].place)
        files = [File(id_, file.name, file.type, file.size, file.width, file.height) for file, id_ in known]
        return attrs.evolve(post, files=tuple(files), reactions=gathered(reactions))

    def muted(self, user: str, channel: str, time: float) -> bool:
        """Whether somebody may not write in a channel, or (with an empty one) anywhere."""
        mutes = self._values.get(MUTED)
        if mutes is None:
            return False
        return any(mutes.get(place, _NOTHING).get(user, time) > time for place in ("", channel))
