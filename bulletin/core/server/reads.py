"""Reads: which entries this server must have applied before it answers one, and what the answer is.

A linearizable read shows everything that was acknowledged before it began, whichever server answers (dissertation 6.4):

1. The log gives a *barrier*, the index up to which this server must have applied.  Reads that come while one is asked for share the next.
2. Lists and settings are answered from memory.
3. Pages are read from the tables, once these have all entries that the memory had when the right to read was checked.

A local read begins with step 2.  A local page may lack new posts, but it waits until the tables have all edits and deletions that the memory
has: the rights in memory say nothing about texts that are gone, such as those of a deleted private channel.  If this server would refuse one, the name may be newer than
what it has, so the read becomes a linearizable one while there is a leader.  A read has no effect, so every refusal of one is definite.
"""

from functools import partial
from typing import Any, Final

import attrs

from bulletin.core.board.commands import Proof
from bulletin.core.board.history import Page, PageQuery, SearchQuery, conversation_sides, post_bytes, take
from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.permissions import administers, may_manage_webhooks, may_read
from bulletin.core.board.settings import (
    ACT_FIELDS,
    ACTS,
    ADMINISTRATOR,
    ARCHIVED,
    ENTRIES_MAX,
    INVITED,
    KEEP_DAYS,
    KEEP_POSTS,
    LEGACY_WEBHOOK_DEVICE,
    MUTED,
    PAGE,
    PASSWORD,
    POLICY,
    PRIVATE,
    READ,
    ROLE,
    SPACES,
    TITLE,
    TOKEN,
    TOPIC,
    WEBHOOK,
)
from bulletin.core.board.state import stream_of
from bulletin.core.board.state_machine import Board
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import LIST_BYTES_MAX, PAGE_BYTES_MAX, PAGE_POSTS_MAX
from bulletin.core.log.interface import Log
from bulletin.core.server.requests import Read, Request, missing
from bulletin.core.wire.envelope import Encoding
from bulletin.core.wire.replies import (
    ChannelNames,
    FileRead,
    Noted,
    Result,
    SettingsShown,
    UserNames,
    Webhook,
    WebhookList,
)
from bulletin.core.wire.requests import (
    Download,
    History,
    ListChannels,
    ListUsers,
    ListWebhooks,
    Query,
    ReadLevel,
    Search,
    ShowSettings,
)

READS_MAX: Final = 4096
"""Reads under way at most; further ones are refused with ``sobrecarregado``."""

ANSWERED_MAX: Final = 16
"""Pages that are read from the tables at once, and lists that a turn answers.  One turn may have to write all of their replies, and the
longest have 2 MiB."""

WEBHOOKS_LISTED_MAX: Final = 2000
"""Webhooks in the list of the whole board, so that it fits into a frame."""

Wanted = PageQuery | SearchQuery
"""A query to the tables."""


@attrs.define(eq=False)
class Reading:
    """A read under way.

    :param trusted: see :class:`~bulletin.core.server.requests.Read`.
    :param applied: the entry that the board in memory must have applied; None: the log has not named it yet.
    :param is_asked: whether the log was asked for that entry.
    :param written: the entry that the tables must have.
    :param wanted: what is read from the tables; None: nothing, or it isn't known yet.
    """

    request: Request
    query: Query
    trusted: bool
    applied: int | None = None
    is_asked: bool = False
    written: int = 0
    wanted: Wanted | None = None


class Reads:
    """The reads under way at one server.

    :param log: gives the barriers.
    :param finished: gets the reads that ended.
    """

    def __init__(self, log: Log, board: Board, finished: list[tuple[Request, Any]]) -> None:
        self._log = log
        self._board = board
        self._finished = finished
        self._applied = 0
        self._written = 0
        self._waiting: list[Reading] = []
        self._pages: list[Reading] = []
        """Reads whose page is being read from the tables."""
        self.waits_for_tables = False
        """Whether a page waits until the applied entries are in the tables."""
        self.more = False
        """Whether reads wait for the next turn."""

    def __len__(self) -> int:
        return len(self._waiting) + len(self._pages)

    def begin(self, request: Request, read: Read) -> None:
        if len(self) >= READS_MAX:
            self._finished.append((request, Refusal(Code.OVERLOADED)))
            return
        applied = 0 if read.query.level is ReadLevel.LOCAL else None
        self._waiting.append(Reading(request, read.query, read.trusted, applied))

    def ask(self) -> None:
        """Ask the log for one barrier for all reads that gathered."""
        new = [reading for reading in self._waiting if reading.applied is None]
        if new and not any(reading.is_asked for reading in new):
            for reading in new:
                reading.is_asked = True
            self._log.barrier(partial(self._passed, new))

    def _passed(self, readings: list[Reading], index: int) -> None:
        for reading in readings:
            reading.applied = index

    def advance(self, applied: int, written: int) -> list[tuple[Reading, Wanted]]:
        """Answer all reads that are possible with ``applied`` as the last entry in memory, and ``written`` as the last one in the tables.

        :returns: pages to read from the tables now, for :meth:`page_read`.
        """
        self._applied, self._written = applied, written
        self.waits_for_tables = self.more = False
        if not self._waiting:
            return []
        waiting, self._waiting = self._waiting, []
        pages: list[tuple[Reading, Wanted]] = []
        left = ANSWERED_MAX
        for reading in waiting:
            if reading.wanted is None and reading.applied is not None and reading.applied <= applied:
                if left:
                    reading.wanted = self._look_up(reading)
                    if reading.wanted is None:
                        left -= 1
                        continue  # it is answered, or waits for a barrier
                else:
                    self.more = True
            if reading.wanted is None or len(self._pages) >= ANSWERED_MAX:
                self._waiting.append(reading)
            elif reading.written > written:
                self.waits_for_tables = True
                self._waiting.append(reading)
            else:
                self._pages.append(reading)
                pages.append((reading, reading.wanted))
        return pages

    def page_read(self, reading: Reading, page: Page) -> None:
        """A page was read.  The right to read it may have ended meanwhile, so that is looked up once more."""
        if reading not in self._pages:
            return
        self._pages.remove(reading)
        wanted = reading.wanted
        reading.wanted = self._look_up(reading)
        if reading.wanted is None:
            return
        if reading.wanted != wanted or self._has_removed_posts(page):
            self._waiting.append(reading)
        elif isinstance(reading.query, Download):
            stored = self._board.settings.file(reading.query.file)
            assert stored is not None
            pieces = tuple(post.message for post in page.posts)
            self._end(reading, FileRead(stored.name, stored.type, stored.size, pieces, page.more))
        else:
            self._end(reading, self._shown(page, reading.wanted))

    def _has_removed_posts(self, page: Page) -> bool:
        """Whether posts were removed while the page was read.  Their channel may have been private, and be deleted by now."""
        return any(post.seq <= self._board.settings.gone(post.stream) for post in page.posts)

    def _shown(self, page: Page, wanted: Wanted) -> Page:
        """A page with the files and reactions of its posts.  The files' names may leave no room for the posts that were read last."""
        step = -1 if isinstance(wanted, PageQuery) and not wanted.forward else 1
        posts, ended = take(map(self._board.settings.shown, page.posts[::step]), post_bytes, PAGE_BYTES_MAX)
        return Page(
            tuple(posts[::step]), page.more or ended, wanted.gone if isinstance(wanted, PageQuery) else 0
        )

    # Reads that fail

    def expire(self, now: Instant, *, leaderless: bool, stuck: bool = False) -> None:
        """Refuse overdue reads.

        :param leaderless: there has been no leader for long, so refuse everything that waits for a barrier.
        :param stuck: the disk has been silent for long, so refuse everything that waits for it, too.
        """
        waiting, self._waiting = self._waiting, []
        for reading in waiting:
            waits_for_log = reading.applied is None
            is_behind = (
                reading.applied is None or reading.applied > self._applied or reading.written > self._written
            )
            is_hopeless = (waits_for_log and leaderless) or (is_behind and stuck)
            if is_hopeless or reading.request.deadline <= now.monotonic:
                code = Code.NO_LEADER if waits_for_log and leaderless else Code.TIMED_OUT
                self._end(reading, Refusal(code, definite=True))
            else:
                self._waiting.append(reading)

    def abandon(self) -> None:
        """Refuse all reads, so that another server answers them."""
        for reading in (*self._waiting, *self._pages):
            self._end(reading, Refusal(Code.TIMED_OUT, definite=True))
        self._waiting, self._pages = [], []

    def _end(self, reading: Reading, result: Result | Refusal) -> None:
        self._finished.append((reading.request, result))

    # What a user may read

    def _look_up(self, reading: Reading) -> Wanted | None:
        """What to read from the tables.  None: the read is answered, or has to wait for the log first."""
        try:
            found = self._found(reading.request, reading.query, trusted=reading.trusted)
        except Refusal as refused:
            if reading.is_asked or self._log.leader is None:
                self._end(reading, refused.as_value())
            else:
                reading.applied, self.more = None, True
                self._waiting.append(reading)
            return None
        if isinstance(found, PageQuery | SearchQuery):
            # Tables that are behind may lack the stream that the memory has, or the last pieces of a file.
            is_fresh = reading.query.level is ReadLevel.LINEARIZABLE or isinstance(reading.query, Download)
            reading.written = self._applied if is_fresh else self._board.erased
            return found
        self._end(reading, found)
        return None

    def _found(self, asker: Request, query: Query, *, trusted: bool) -> Wanted | Result:
        settings = self._board.settings
        if trusted:
            return self._page(query.query) if isinstance(query, History) else Noted()
        if asker.token and settings.get(TOKEN, asker.user, asker.token) is None:
            raise Refusal(Code.NOT_AUTHORIZED)  # it has ended since the request came
        match query:
            case History():
                return self._readable(asker, self._page(query.query))
            case Search():
                return self._searchable(asker, query)
            case Download():
                return self._file(asker, query)
        return self._from_memory(asker, query)

    def _from_memory(self, asker: Request, query: Query) -> Result:
        if self._board.settings.policy == INVITED and asker.proof is Proof.OPEN:
            raise Refusal(Code.NOT_AUTHORIZED)
        # JSON writes some characters of a name as two bytes.
        bytes_max = LIST_BYTES_MAX // (2 if asker.incoming.heading.encoding is Encoding.JSON else 1)
        match query:
            case ListUsers():
                return self._users(asker, *self._board.users(query.after, bytes_max))
            case ListChannels():
                return self._channels(asker, *self._board.channels(query.after, bytes_max))
            case ListWebhooks():
                return self._webhooks(asker, query.channel)
        assert isinstance(query, ShowSettings)
        if query.acts:
            return self._acts(asker)
        return self._channel(asker, query.channel) if query.channel else self._settings(asker, query.user)

    def _may_read(self, asker: Request, kind: StreamKind, stream: str) -> bool:
        return may_read(self._board.settings, asker.user, asker.proof, kind, stream)

    def _check_channel(self, asker: Request, channel: str) -> None:
        """Refuse a channel that does not exist, or that a user may not read."""
        if not self._board.has_channel(channel):
            raise missing(self._board, StreamKind.CHANNEL, channel, "canal")
        if not self._may_read(asker, StreamKind.CHANNEL, channel):
            raise _forbidden(asker)

    def _page(self, query: PageQuery) -> PageQuery:
        """A page of history, without the posts that are gone."""
        board = self._board
        if query.kind is StreamKind.CHANNEL:
            if not board.has_channel(query.stream):
                raise missing(board, query.kind, query.stream, "canal")
            gone = board.settings.gone(query.stream)
            return attrs.evolve(query, gone=gone) if gone else query
        for name, field in ((query.stream, "user"), (query.partner, "com")):
            if name is not None and not board.has_user(name):
                raise missing(board, query.kind, name, field)
        return query

    def _readable(self, asker: Request, query: PageQuery) -> PageQuery:
        """The part of a page that a user may read."""
        if not self._board.settings.restricts:
            return query
        if query.partner is None:
            if not self._may_read(asker, query.kind, query.stream):
                raise _forbidden(asker)
            return query
        sides = conversation_sides(query)
        hidden = [
            side.inbox
            for side in sides
            if not self._may_read(asker, query.kind, side.inbox)
            and (asker.proof is Proof.OPEN or asker.user != side.sender)
        ]
        if len(hidden) == len(sides):
            raise _forbidden(asker)
        return attrs.evolve(query, hidden=hidden[0]) if hidden else query

    def _searchable(self, asker: Request, search: Search) -> SearchQuery:
        """A search in the posts that a user may read.  Private messages are included only if the user's name is proven."""
        settings, channel = self._board.settings, search.channel
        if channel is not None:
            self._check_channel(asker, channel)
        elif settings.policy == INVITED and asker.proof is Proof.OPEN:
            raise _forbidden(asker)
        private = settings.places(PRIVATE)
        hidden = frozenset(name for name in private if settings.get(ROLE, name, asker.user) is None)
        inbox = asker.user if channel is None else ""
        return SearchQuery(search.text, channel, hidden, inbox, search.before, search.limit)

    def _file(self, asker: Request, download: Download) -> PageQuery:
        """The pieces of a file, if a user may read the post that has it."""
        stored = self._board.settings.file(download.file)
        if stored is None or not stored.stream:
            raise Refusal(Code.NO_SUCH_FILE, "arquivo")
        kind = StreamKind.CHANNEL if self._board.has_channel(stored.stream) else StreamKind.INBOX
        is_sender = kind is StreamKind.INBOX and asker.proof is not Proof.OPEN and asker.user == stored.owner
        if not is_sender and not self._may_read(asker, kind, stored.stream):
            raise _forbidden(asker)
        stream = stream_of(download.file)
        return PageQuery(StreamKind.FILE, stream, None, download.since or 0, None, PAGE_POSTS_MAX)

    def _users(self, asker: Request, names: tuple[str, ...], more: bool) -> UserNames:
        settings = self._board.settings
        if not administers(settings, asker.user, asker.proof):
            return UserNames(names, more)
        accounts = tuple(filter(settings.protected, names))
        administrators = tuple(name for name in accounts if settings.get(ADMINISTRATOR, "", name))
        return UserNames(names, more, accounts, administrators)

    def _channels(self, asker: Request, names: tuple[str, ...], more: bool) -> ChannelNames:
        settings = self._board.settings
        hidden = {
            name for name in settings.places(PRIVATE) if not self._may_read(asker, StreamKind.CHANNEL, name)
        }
        seqs = tuple(None if name in hidden else self._board.last(name) for name in names)
        readable = [name for name in names if name not in hidden]
        titles = {name: title for name in readable if (title := settings.get(TITLE, name)) is not None}
        return ChannelNames(names, more, seqs, titles, tuple(filter(settings.archived, readable)))

    def _webhooks(self, asker: Request, channel: str) -> WebhookList:
        settings = self._board.settings
        if channel and not self._board.has_channel(channel):
            raise missing(self._board, StreamKind.CHANNEL, channel, "canal")
        if not may_manage_webhooks(settings, asker.user, asker.proof, channel):
            raise _forbidden(asker)
        webhooks = [
            Webhook(id_, place, *webhook)
            for place in ([channel] if channel else settings.places(WEBHOOK))
            for id_, webhook in settings.all_of(WEBHOOK, place).items()
        ]
        if not channel:
            webhooks += [
                Webhook(id_, "", user, "", since)
                for user, tokens in settings.places(TOKEN).items()
                for id_, (device, since, _) in tokens.items()
                if device == LEGACY_WEBHOOK_DEVICE
            ]
        webhooks.sort(key=lambda webhook: (webhook.created, webhook.id))
        return WebhookList(tuple(webhooks[:WEBHOOKS_LISTED_MAX]), len(webhooks) > WEBHOOKS_LISTED_MAX)

    def _acts(self, asker: Request) -> SettingsShown:
        settings = self._board.settings
        if not administers(settings, asker.user, asker.proof):
            raise _forbidden(asker)
        acts = sorted(settings.all_of(ACTS).items())
        return SettingsShown({ACTS: [dict(zip(ACT_FIELDS, act, strict=True)) for _, act in acts]})

    def _channel(self, asker: Request, channel: str) -> SettingsShown:
        self._check_channel(asker, channel)
        settings = self._board.settings
        return SettingsShown(
            {
                TOPIC: settings.get(TOPIC, channel) or "",
                PRIVATE: settings.get(PRIVATE, channel) is not None,
                ROLE: dict(settings.all_of(ROLE, channel)),
                MUTED: dict(settings.all_of(MUTED, channel)),
                KEEP_DAYS: settings.get(KEEP_DAYS, channel),
                KEEP_POSTS: settings.get(KEEP_POSTS, channel),
                TITLE: settings.get(TITLE, channel) or "",
                ARCHIVED: settings.archived(channel),
            }
        )

    def _settings(self, asker: Request, asked_user: str) -> SettingsShown:
        board, settings, user = self._board, self._board.settings, asked_user or asker.user
        if asker.proof is Proof.ADMINISTRATOR and user and not board.has_user(user):
            raise missing(board, StreamKind.INBOX, user, "user")
        is_administrator = settings.get(ADMINISTRATOR, "", user) is not None
        shown = {
            POLICY: settings.policy,
            PASSWORD: settings.protected(user),
            ADMINISTRATOR: asker.proof is not Proof.OPEN and is_administrator,
            MUTED: dict(settings.all_of(MUTED)),
            "privados": list(settings.places(PRIVATE)),
            PAGE: settings.get(PAGE) or "",
            **{what: settings.get(what) or most for what, most in SPACES.items()},
        }
        if asker.user == user or not settings.protected(user):
            shown[READ] = dict(settings.all_of(READ, user))
            shown[TOKEN] = {
                token: {"aparelho": device, "desde": since, "ate": until, "este": token == asker.token}
                for token, (device, since, until) in settings.all_of(TOKEN, user).items()
            }
        if asker.user == user != "":
            # Posts of these channels are not published, since not everybody may read them.
            closed = (
                board.channels(None, LIST_BYTES_MAX)[0]
                if settings.policy == INVITED
                else settings.places(PRIVATE)
            )
            shown["canais"] = {
                name: board.last(name) for name in closed if self._may_read(asker, StreamKind.CHANNEL, name)
            }
            shown["novos"] = self._unopened(asker)
        return SettingsShown(shown)

    def _unopened(self, asker: Request) -> list[str]:
        """Channels in which all posts are new to a user: newer than the user, or private, and never read."""
        settings = self._board.settings
        read = settings.all_of(READ, asker.user)
        names = [*settings.places(PRIVATE), *self._board.channels_since(asker.user, ENTRIES_MAX)]
        return [
            name
            for name in dict.fromkeys(names)
            if name not in read and self._may_read(asker, StreamKind.CHANNEL, name)
        ]


def _forbidden(asker: Request) -> Refusal:
    """The refusal for a user who may not read something.  If the name is not proven, the code suggests a login."""
    return Refusal(Code.NOT_AUTHORIZED if asker.proof is Proof.OPEN else Code.FORBIDDEN)
