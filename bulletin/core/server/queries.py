"""Checks the permissions of a read request, then answers it from memory or turns it into a database query."""

from typing import Final

import attrs

from bulletin.core.board.attachments import file_stream_name
from bulletin.core.board.commands import AuthMethod, CommandKind
from bulletin.core.board.history import PageQuery, conversation_sides
from bulletin.core.board.model import StreamKind
from bulletin.core.board.permissions import (
    check_permission,
    has_admin_rights,
    is_moderator,
    may_manage_webhooks,
    may_mention_all,
    may_pin,
    may_read,
)
from bulletin.core.board.search import SearchQuery
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ANNOUNCEMENTS,
    ARCHIVED,
    AUDIT_ENTRY_FIELDS,
    AUDIT_LOG,
    BOARD_NAME,
    DEFAULT_FILE_LIMITS,
    DISPLAY_NAME,
    INVITE_ONLY,
    KEEP_DAYS,
    KEEP_POSTS,
    LEGACY_WEBHOOK_DEVICE,
    MUTED,
    NOTIFY,
    PAGE_URL,
    PASSWORD,
    POLICY,
    PRIVATE,
    READ_MARKER,
    ROLE,
    TITLE,
    TOKEN,
    TOPIC,
    VALUES_PER_SETTING_MAX,
    WEBHOOK,
)
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import LIST_BYTES_MAX
from bulletin.core.server import group_queries
from bulletin.core.server.group_queries import GroupQuery
from bulletin.core.server.read_access import check_channel, check_member, forbidden, hidden_channels
from bulletin.core.server.request_steps import Request
from bulletin.core.server.search_filters import extract_filters
from bulletin.core.server.similar_names import unknown_name_refusal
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
"""The maximum number of webhooks in one listing, so that the reply fits into a frame."""

TableQuery = PageQuery | SearchQuery
"""A query that cannot be answered from memory and must be run against the database."""


class QueryResolver:
    """Resolves queries against the state in memory."""

    def __init__(self, board: StateMachine) -> None:
        self._board = board

    def resolve(self, request: Request, query: Query, *, trusted: bool) -> TableQuery | Result:
        """Answer a query from memory, or return the database query that the caller must run to answer it.

        :raises Refusal: the query is not allowed.
        """
        settings = self._board.settings
        if trusted:
            return self._history_query(query.query) if isinstance(query, History) else Noted()
        if request.token and settings.get(TOKEN, request.user, request.token) is None:
            raise Refusal(Code.NOT_AUTHORIZED)  # It was revoked after the request arrived.
        match query:
            case History():
                return self._restrict_to_readable(request, self._history_query(query.query))
            case Search():
                return self._search_query(request, query)
            case Download():
                return self._file_query(request, query)
        if isinstance(query, GroupQuery):
            return group_queries.resolve(self._board, request, query)
        return self._from_memory(request, query)

    def _from_memory(self, request: Request, query: Query) -> Result:
        check_member(self._board, request)
        # JSON escapes some characters of a name as two bytes.
        bytes_max = LIST_BYTES_MAX // (2 if request.incoming.header.encoding is Encoding.JSON else 1)
        match query:
            case ListUsers():
                return self._list_users(request, *self._board.users(query.after, bytes_max))
            case ListChannels():
                return self._list_channels(request, *self._board.channels(query.after, bytes_max))
            case ListWebhooks():
                return self._list_webhooks(request, query.channel)
        assert isinstance(query, ShowSettings)
        if query.audit_log:
            return self._audit_log(request)
        return (
            self._channel_settings(request, query.user, query.channel)
            if query.channel
            else self._user_settings(request, query.user)
        )

    def _may_read(self, request: Request, kind: StreamKind, stream: str) -> bool:
        return may_read(self._board.settings, request.user, request.auth_method, kind, stream)

    def _history_query(self, query: PageQuery) -> PageQuery:
        """Check that a history query's channel or users exist, and make it skip posts purged as too old."""
        board = self._board
        if query.kind is StreamKind.CHANNEL:
            if not board.has_channel(query.stream):
                raise unknown_name_refusal(board, query.kind, query.stream, "canal")
            gone = board.settings.purged_seq(query.stream)
            return attrs.evolve(query, gone=gone) if gone else query
        for name, field in ((query.stream, "user"), (query.partner, "com")):
            if name is not None and not board.has_user(name):
                raise unknown_name_refusal(board, query.kind, name, field)
        return query

    def _restrict_to_readable(self, request: Request, query: PageQuery) -> PageQuery:
        """Restrict a history query to the posts that the user may read."""
        if not self._board.settings.has_restrictions:
            return query
        if query.partner is None:
            if not self._may_read(request, query.kind, query.stream):
                raise forbidden(request)
            return query
        sides = conversation_sides(query)
        hidden = [
            side.inbox
            for side in sides
            if not self._may_read(request, query.kind, side.inbox)
            and (request.auth_method is AuthMethod.UNAUTHENTICATED or request.user != side.sender)
        ]
        if len(hidden) == len(sides):
            raise forbidden(request)
        return attrs.evolve(query, hidden_inbox=hidden[0]) if hidden else query

    def _search_query(self, request: Request, search: Search) -> SearchQuery:
        """Build a search over the posts that the user may read. Private messages are included only for authenticated users."""
        board = self._board
        if search.channel is not None:
            check_channel(board, request, search.channel)
        check_member(board, request)
        hidden = hidden_channels(board, request)
        filters = extract_filters(board, search.text, lambda channel: channel not in hidden)
        channel = filters.channel or search.channel
        inbox = request.user if channel is None else ""
        return SearchQuery(
            filters.text,
            channel,
            hidden,
            inbox,
            search.before,
            search.limit,
            filters.author,
            lists_channel=filters.channel is not None,
        )

    def _file_query(self, request: Request, download: Download) -> PageQuery:
        """Return the query for a file's pieces, if the user may read the post that it is attached to."""
        stored = self._board.settings.file(download.file)
        if stored is None or not stored.stream:
            raise Refusal(Code.NO_SUCH_FILE, "arquivo")
        kind = StreamKind.CHANNEL if self._board.has_channel(stored.stream) else StreamKind.INBOX
        is_sender = (
            kind is StreamKind.INBOX
            and request.auth_method is not AuthMethod.UNAUTHENTICATED
            and request.user == stored.owner
        )
        if not is_sender and not self._may_read(request, kind, stored.stream):
            raise forbidden(request)
        stream = file_stream_name(download.file)
        return PageQuery(StreamKind.FILE, stream, None, download.since or 0, None, download.limit)

    def _list_users(self, request: Request, names: tuple[str, ...], more: bool) -> UserNames:
        settings = self._board.settings
        if not has_admin_rights(settings, request.user, request.auth_method):
            return UserNames(names, more)
        accounts = tuple(filter(settings.has_password, names))
        administrators = tuple(name for name in accounts if settings.get(ADMINISTRATOR, "", name))
        return UserNames(names, more, accounts, administrators)

    def _list_channels(self, request: Request, names: tuple[str, ...], more: bool) -> ChannelNames:
        settings = self._board.settings
        hidden = {
            name
            for name in settings.by_subject(PRIVATE)
            if not self._may_read(request, StreamKind.CHANNEL, name)
        }
        seqs = tuple(None if name in hidden else self._board.last_seq(name) for name in names)
        readable = [name for name in names if name not in hidden]
        titles = {name: title for name in readable if (title := settings.get(TITLE, name)) is not None}
        return ChannelNames(names, more, seqs, titles, tuple(filter(settings.is_archived, readable)))

    def _list_webhooks(self, request: Request, channel: str) -> WebhookList:
        settings = self._board.settings
        if channel and not self._board.has_channel(channel):
            raise unknown_name_refusal(self._board, StreamKind.CHANNEL, channel, "canal")
        if not may_manage_webhooks(settings, request.user, request.auth_method, channel):
            raise forbidden(request)
        webhooks = [
            Webhook(id_, place, *webhook)
            for place in ([channel] if channel else settings.by_subject(WEBHOOK))
            for id_, webhook in settings.get_all(WEBHOOK, place).items()
        ]
        if not channel:
            webhooks += [
                Webhook(id_, "", user, "", since)
                for user, tokens in settings.by_subject(TOKEN).items()
                for id_, (device, since, _) in tokens.items()
                if device == LEGACY_WEBHOOK_DEVICE
            ]
        webhooks.sort(key=lambda webhook: (webhook.created, webhook.id))
        return WebhookList(tuple(webhooks[:WEBHOOKS_LISTED_MAX]), len(webhooks) > WEBHOOKS_LISTED_MAX)

    def _audit_log(self, request: Request) -> SettingsShown:
        settings = self._board.settings
        if not has_admin_rights(settings, request.user, request.auth_method):
            raise forbidden(request)
        acts = sorted(settings.get_all(AUDIT_LOG).items())
        return SettingsShown(
            {AUDIT_LOG: [dict(zip(AUDIT_ENTRY_FIELDS, act, strict=True)) for _, act in acts]}
        )

    def _channel_settings(self, request: Request, named_user: str, channel: str) -> SettingsShown:
        check_channel(self._board, request, channel)
        settings, user, auth = self._board.settings, request.user or named_user, request.auth_method

        def permits(kind: CommandKind) -> bool:
            return check_permission(settings, kind, user, auth, channel, request.time) is None

        return SettingsShown(
            {
                TOPIC: settings.get(TOPIC, channel) or "",
                PRIVATE: settings.get(PRIVATE, channel) is not None,
                ROLE: dict(settings.get_all(ROLE, channel)),
                MUTED: dict(settings.get_all(MUTED, channel)),
                KEEP_DAYS: settings.get(KEEP_DAYS, channel),
                KEEP_POSTS: settings.get(KEEP_POSTS, channel),
                TITLE: settings.get(TITLE, channel) or "",
                ARCHIVED: settings.is_archived(channel),
                ANNOUNCEMENTS: settings.is_for_announcements(channel),
                "fixados": list(settings.pinned(channel)),
                "modera": is_moderator(settings, user, auth, channel),
                "pode_publicar": permits(CommandKind.PUBLISH),
                "pode_fixar": permits(CommandKind.PIN) and may_pin(settings, user, auth, channel),
                "pode_todos": may_mention_all(settings, user, auth, channel),
                "pode_ganchos": permits(CommandKind.WEBHOOK)
                and may_manage_webhooks(settings, user, auth, channel),
            }
        )

    def _user_settings(self, request: Request, named_user: str) -> SettingsShown:
        board, settings, user = self._board, self._board.settings, named_user or request.user
        if request.auth_method is AuthMethod.ADMINISTRATOR and user and not board.has_user(user):
            raise unknown_name_refusal(board, StreamKind.INBOX, user, "user")
        if settings.is_banned(user) and request.auth_method is not AuthMethod.ADMINISTRATOR:
            raise Refusal(Code.USER_REMOVED, "user")
        is_administrator = settings.get(ADMINISTRATOR, "", user) is not None
        shown = {
            POLICY: settings.policy,
            PASSWORD: settings.has_password(user),
            ADMINISTRATOR: request.auth_method is not AuthMethod.UNAUTHENTICATED and is_administrator,
            MUTED: dict(settings.get_all(MUTED)),
            "privados": list(settings.by_subject(PRIVATE)),
            BOARD_NAME: settings.get(BOARD_NAME) or "",
            DISPLAY_NAME: settings.get(DISPLAY_NAME, user) or "",
            ANNOUNCEMENTS: sorted(
                name
                for name in settings.by_subject(ANNOUNCEMENTS)
                if self._may_read(request, StreamKind.CHANNEL, name)
            ),
            PAGE_URL: settings.get(PAGE_URL) or "",
            **{what: settings.get(what) or most for what, most in DEFAULT_FILE_LIMITS.items()},
        }
        if request.user == user or not settings.has_password(user):
            shown[READ_MARKER] = dict(settings.get_all(READ_MARKER, user))
            shown[NOTIFY] = dict(settings.get_all(NOTIFY, user))
            shown[TOKEN] = {
                token: {"aparelho": device, "desde": since, "ate": until, "este": token == request.token}
                for token, (device, since, until) in settings.get_all(TOKEN, user).items()
            }
        if request.user == user != "":
            # Posts in restricted channels are not published, so the client needs their heads.
            restricted = (
                board.channels(None, LIST_BYTES_MAX)[0]
                if settings.policy == INVITE_ONLY
                else settings.by_subject(PRIVATE)
            )
            shown["canais"] = {
                name: board.last_seq(name)
                for name in restricted
                if self._may_read(request, StreamKind.CHANNEL, name)
            }
            shown["novos"] = self._unopened_channels(request)
        return SettingsShown(shown)

    def _unopened_channels(self, request: Request) -> list[str]:
        """Return the names of the channels that the user may read but has never marked as read.

        Only private channels and channels created after the user registered are considered.
        """
        settings = self._board.settings
        read = settings.get_all(READ_MARKER, request.user)
        names = [
            *settings.by_subject(PRIVATE),
            *self._board.channels_since(request.user, VALUES_PER_SETTING_MAX),
        ]
        return [
            name
            for name in dict.fromkeys(names)
            if name not in read and self._may_read(request, StreamKind.CHANNEL, name)
        ]
