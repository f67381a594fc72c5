"""Checks the permissions of a query, and either answers it from memory or turns it into a query of the tables."""

from typing import Final

import attrs

from bulletin.core.board.commands import Proof
from bulletin.core.board.history import PageQuery, SearchQuery, conversation_sides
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
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import LIST_BYTES_MAX, PAGE_POSTS_MAX
from bulletin.core.server.similar_names import missing
from bulletin.core.server.steps import Request
from bulletin.core.wire.envelope import Encoding
from bulletin.core.wire.replies import (
    ChannelNames,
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
    Search,
    ShowSettings,
)

WEBHOOKS_LISTED_MAX: Final = 2000
"""Webhooks in the list of the whole board, so that it fits into a frame."""

Wanted = PageQuery | SearchQuery
"""A query to the tables."""


class QueryResolver:
    """Resolves queries against the state in memory."""

    def __init__(self, board: Board) -> None:
        self._board = board

    def resolve(self, asker: Request, query: Query, *, trusted: bool) -> Wanted | Result:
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
