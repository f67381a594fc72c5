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
"""Maximum number of different emojis on one post."""

_FILE_STREAM_PREFIX: Final = "\x01"
"""The prefix of the stream names of files. It is a control character, so no other name can have it."""


def stream_of(file: str) -> str:
    """Return the name of the stream that holds a file's pieces."""
    return _FILE_STREAM_PREFIX + file


def pieces_in(size: int) -> int:
    """Return the number of pieces of a file with ``size`` bytes. An empty file has one piece."""
    return max(1, -(-size // PIECE_BYTES))


def place_of(stream: str, seq: int) -> str:
    """Return the subject (``whose``) under which a post's reactions are stored in the settings."""
    return f"{stream} {seq}"


@attrs.frozen
class Stored:
    """The metadata of a file whose upload has started or finished.

    :param owner: the uploading user; empty for all users without a password.
    :param stream: the channel or inbox of the post that the file is attached to; empty while it is
        unattached.
    :param place: the file's index among the post's attachments.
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
    """An index of files by post and by owner, derived entirely from the settings."""

    def __init__(self) -> None:
        self.used: Final[Counter[str]] = Counter()
        """The bytes that each owner's files take."""
        self.waiting: Final[dict[str, float]] = {}
        """The files that are not yet attached to a post, with the start times of their uploads."""
        self.evictable: Final[dict[str, set[str]]] = {}
        """The unattached, non-empty files of each owner."""
        self._by_post: Final[dict[tuple[str, int], list[str]]] = {}

    def put(self, id_: str, old: list[Any] | None, new: list[Any] | None) -> None:
        if old is not None:
            stored = Stored(*old)
            self.used[stored.owner] -= stored.size
            self.waiting.pop(id_, None)
            self.evictable.get(stored.owner, set()).discard(id_)
            post_files = self._by_post.get((stored.stream, stored.seq), [])
            if id_ in post_files:
                post_files.remove(id_)
                if not post_files:
                    del self._by_post[stored.stream, stored.seq]
        if new is not None:
            stored = Stored(*new)
            self.used[stored.owner] += stored.size
            if stored.stream:
                self._by_post.setdefault((stored.stream, stored.seq), []).append(id_)
            else:
                self.waiting[id_] = stored.time
                if stored.size:
                    self.evictable.setdefault(stored.owner, set()).add(id_)

    def of_post(self, stream: str, seq: int) -> list[str]:
        return self._by_post.get((stream, seq), [])

    def between(self, stream: str, after: int, last: int) -> list[str]:
        """Return the ids of the files attached to a stream's posts with ``after < seq <= last``."""
        seqs = range(after + 1, last + 1)
        if len(seqs) <= len(self._by_post):
            return [id_ for seq in seqs for id_ in self.of_post(stream, seq)]
        return [
            id_ for (name, seq), ids in self._by_post.items() if name == stream and seq in seqs for id_ in ids
        ]


def emoji_of(reaction: str) -> str:
    return reaction.split(" ", 1)[0]


def emoji_key(emoji: str) -> str:
    """Normalize an emoji by removing the variation selector U+FE0F, which only some keyboards add."""
    return emoji.replace("\ufe0f", "")


def gathered(reactions: Mapping[str, int]) -> Reactions:
    """Group reactions by emoji, in order of first use. The longest spelling is shown, as it is the coloured one."""
    spellings: dict[str, str] = {}
    users: dict[str, dict[str, None]] = {}
    for which in sorted(reactions, key=lambda which: reactions[which]):
        emoji, user = which.split(" ", 1)
        key = emoji_key(emoji)
        spellings[key] = max(spellings.get(key, ""), emoji, key=len)
        users.setdefault(key, {})[user] = None
    return tuple((spellings[key], tuple(names)) for key, names in users.items())


LISTED_OVERHEAD: Final = 3
"""Maximum encoding overhead of one name in a list: quotes and a comma, or a MessagePack header."""


class _Listing:
    """The streams of one kind, in order of creation."""

    def __init__(self, streams_max: int) -> None:
        self.streams_max: Final = streams_max
        self.streams: Final[list[StreamState]] = []
        self._ends: Final = array("q")
        """The cumulative sizes of the names, so that the end of a page can be found by bisection."""
        self.by_casefold: Final[dict[str, str]] = {}
        """Maps a case-folded :func:`look` to the first name that differs from it."""

    def add(self, stream: StreamState) -> None:
        end = self._ends[-1] if self._ends else 0
        self._ends.append(end + len(stream.name.encode()) + LISTED_OVERHEAD)
        self.streams.append(stream)

    def page(self, start: int, bytes_max: int) -> tuple[tuple[str, ...], bool]:
        before = self._ends[start - 1] if start else 0
        end = max(bisect_right(self._ends, before + bytes_max, lo=start), start + 1)
        return tuple(stream.name for stream in self.streams[start:end]), end < len(self.streams)


class State:
    """The heads of all streams, indexed by name and by kind."""

    def __init__(self, users_max: int, channels_max: int, streams: Iterable[StreamState]) -> None:
        """Restore the streams from the database.

        :raises ValueError: the streams are not numbered 1, 2, 3, …, or two have the same name.
        """
        self.streams: Final[dict[str, StreamState]] = {}
        """The streams of all kinds, by name. Only :meth:`create` adds to it."""
        self._by_visible_form: Final[dict[str, str]] = {}
        """Maps a :func:`look` to the first name that has it but is spelled differently."""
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
        """Return another existing name that could be confused with ``name``, or None.

        A look-alike of any kind is preferred to a name of the same kind that differs only in case.
        """
        visible = look(name)
        for other in (visible, self._by_visible_form.get(visible)):
            if other != name and other in self.streams:
                return other
        folded = visible.casefold()
        for other in (folded, self._listings[kind].by_casefold.get(folded, "")):
            stream = self.streams.get(other)
            if stream is not None and stream.kind is kind and other != name:
                return other
        return None

    def full(self, kind: StreamKind) -> bool:
        """Return whether the limit of streams of this kind is reached."""
        listing = self._listings[kind]
        return len(listing.streams) >= listing.streams_max

    def create(self, kind: StreamKind, name: str, position: int) -> StreamRow:
        """Create a stream, and return its row. The name must be unused, and the limit not reached."""
        assert name not in self.streams
        assert not self.full(kind)
        stream = self._add(kind, name, position)
        return StreamRow(stream.number, kind, name, position)

    def names(self, kind: StreamKind, after: str | None, bytes_max: int) -> tuple[tuple[str, ...], bool]:
        """Return one page of names in order of creation, and whether more follow.

        :param after: the name after which the page starts, or None for the first page. An unknown name gives
            an empty page.
        :param bytes_max: the maximum total size, counting :data:`LISTED_OVERHEAD` per name. The page has at
            least one name if any is left.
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
        """Iterate over the heads of the streams of one kind, in order of creation."""
        return iter(self._listings[kind].streams)

    def channels_since(self, user: str, limit: int) -> list[str]:
        """Return the newest channels that were created after a user registered, up to ``limit``."""
        number = self.streams[user].number
        newest = self._listings[StreamKind.CHANNEL].streams[-limit:]
        return [stream.name for stream in newest if stream.number > number]

    def _add(self, kind: StreamKind, name: str, position: int) -> StreamState:
        listing = self._listings[kind]
        stream = StreamState(len(self.streams) + 1, kind, name, position)
        self.streams[name] = stream
        listing.add(stream)
        visible = look(name)
        folded = visible.casefold()
        if visible != name:
            self._by_visible_form.setdefault(visible, name)
        if folded != name:
            listing.by_casefold.setdefault(folded, name)
        return stream


_RESTRICTING_SETTINGS: Final = frozenset(
    (ADMINISTRATOR, ARCHIVED, INVITE, MUTED, PASSWORD, POLICY, PRIVATE, ROLE, TOKEN, WEBHOOK)
)

_EMPTY: Final[Mapping[str, Any]] = {}


class Settings:
    """The values of all settings, by ``what``, ``whose`` and ``which``. Only commands from the log change them.

    :param stored: the settings in the database.
    :param rows: the list to which a row is appended for each change.
    """

    def __init__(self, stored: Iterable[SettingRow], rows: list[Row]) -> None:
        self._rows = rows
        self._values: Final[dict[str, dict[str, dict[str, Any]]]] = {}
        self.size = 0
        """The number of values of all settings."""
        self._token_owners: Final[dict[str, str]] = {}
        """Maps token ids to their users."""
        self.restricts = False
        """Whether any setting restricts users. If none does, posts skip the permission check."""
        self.files: Final = Files()
        self._channels_by_title: Final[dict[str, str]] = {}
        """Maps titles to their channels."""
        self._webhook_names: Final[Counter[str]] = Counter()
        """The number of webhooks that post under each name."""
        for row in stored:
            self._put(row)

    def set(self, what: str, whose: str, which: str, value: Any) -> None:
        """Set a value, or remove it if ``value`` is None."""
        row = SettingRow(what, whose, which, value)
        self._put(row)
        self._rows.append(row)

    def _put(self, row: SettingRow) -> None:
        places = self._values.setdefault(row.what, {})
        values = places.setdefault(row.whose, {})
        if row.what == FILE:
            self.files.put(row.whose, values.get(""), row.value)
        elif row.what == TITLE:
            self._channels_by_title.pop(values.get("", ""), None)
            if row.value is not None:
                self._channels_by_title[row.value] = row.whose
        elif row.what == WEBHOOK:
            self._count_webhook(values.get(row.which), -1)
            self._count_webhook(row.value, 1)
        self.size -= row.which in values
        if row.value is not None:
            self.size += 1
            values[row.which] = row.value
            self.restricts = self.restricts or row.what in _RESTRICTING_SETTINGS
            if row.what == TOKEN:
                self._token_owners[row.which] = row.whose
            return
        values.pop(row.which, None)
        if not values:
            del places[row.whose]
        if not places:
            del self._values[row.what]
            self.restricts = not _RESTRICTING_SETTINGS.isdisjoint(self._values)
        if row.what == TOKEN:
            self._token_owners.pop(row.which, None)

    def _count_webhook(self, webhook: list[Any] | None, step: int) -> None:
        if webhook is not None:
            name = webhook[0]
            self._webhook_names[name] += step
            if not self._webhook_names[name]:
                del self._webhook_names[name]

    def get(self, what: str, whose: str = "", which: str = "") -> Any:
        return self._values.get(what, _EMPTY).get(whose, _EMPTY).get(which)

    def all_of(self, what: str, whose: str = "") -> Mapping[str, Any]:
        """Return a setting's values for one channel or user. The result is a live view, so do not keep it."""
        return self.places(what).get(whose, _EMPTY)

    def places(self, what: str) -> Mapping[str, Mapping[str, Any]]:
        """Return a setting's values for all channels or users. The result is a live view, so do not keep it."""
        return self._values.get(what, _EMPTY)

    @property
    def policy(self) -> str:
        policy = self._values.get(POLICY)
        return OPEN if policy is None else str(policy[""][""])

    def protected(self, user: str) -> bool:
        return user in self._values.get(PASSWORD, _EMPTY)

    def known_password(self, user: str) -> bytes:
        """Return the hash of a user's current password verifier, or empty bytes if the user has no password."""
        verifier = self.get(PASSWORD, user)
        return b"" if verifier is None else secret_hash(verifier)

    def holder(self, token: str, time: float) -> str | None:
        """Return the user that a token belongs to, or None if the token is unknown or has expired."""
        user = self._token_owners.get(token)
        return user if user is not None and self.get(TOKEN, user, token)[2] > time else None

    def legacy_webhook_user(self, token: str) -> str | None:
        """Return the user of a legacy webhook token, or None for any other token."""
        user = self._token_owners.get(token)
        return user if user is not None and self.get(TOKEN, user, token)[0] == LEGACY_WEBHOOK_DEVICE else None

    def webhook_name(self, channel: str, id_: str) -> str | None:
        """Return the name under which a webhook posts, or None if the channel has no such webhook."""
        webhook = self.get(WEBHOOK, channel, id_)
        return None if webhook is None else str(webhook[0])

    def is_webhook_name(self, name: str) -> bool:
        """Return whether any webhook posts under this name."""
        return name in self._webhook_names

    def gone(self, channel: str) -> int:
        """Return the ``seq`` of the last post that was purged from a channel, or 0."""
        value = self.get(GONE, channel)
        return 0 if value is None else int(value[1])

    def removed(self, channel: str) -> bool:
        """Return whether a channel was deleted. Its stream is kept, so that a new one of that name continues the numbers."""
        return channel in self._values.get(REMOVED, _EMPTY)

    def archived(self, channel: str) -> bool:
        return channel in self._values.get(ARCHIVED, _EMPTY)

    def titled(self, title: str) -> str | None:
        return self._channels_by_title.get(title)

    def file(self, id_: str) -> Stored | None:
        value = self.get(FILE, id_)
        return None if value is None else Stored(*value)

    def shown(self, post: Post) -> Post:
        """Return a post with its attachments and reactions filled in."""
        ids = self.files.of_post(post.stream, post.seq)
        reactions = self.all_of(REACTION, place_of(post.stream, post.seq))
        if post.deleted or not (ids or reactions):
            return post
        attached = sorted(
            ((Stored(*self.get(FILE, id_)), id_) for id_ in ids), key=lambda pair: pair[0].place
        )
        files = [
            File(id_, file.name, file.type, file.size, file.width, file.height) for file, id_ in attached
        ]
        return attrs.evolve(post, files=tuple(files), reactions=gathered(reactions))

    def muted(self, user: str, channel: str, time: float) -> bool:
        """Return whether a user is muted on the whole board, or in ``channel`` if that is not empty."""
        mutes = self._values.get(MUTED)
        if mutes is None:
            return False
        return any(mutes.get(place, _EMPTY).get(user, time) > time for place in ("", channel))
