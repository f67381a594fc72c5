"""Checks the permissions of a read request, then answers it from memory or turns it into a database query."""

from collections.abc import Iterable
from functools import partial
from heapq import nlargest, nsmallest
from math import inf
from typing import Any, Final

import attrs

from bulletin.core.board.access.anonymity import visible_mutes
from bulletin.core.board.access.audit_log import title_fields
from bulletin.core.board.access.blocking import blocked_authors, blocked_webhooks
from bulletin.core.board.access.contact import channel_obstacle, is_approved
from bulletin.core.board.access.guests import Sight
from bulletin.core.board.access.joinable import outside_channels
from bulletin.core.board.access.permissions import (
    check_permission,
    has_admin_rights,
    is_moderator,
    may_manage_webhooks,
    may_mention_all,
    may_pin,
    may_read,
)
from bulletin.core.board.access.profiles import shown_profile
from bulletin.core.board.access.quotas import teacher_quota
from bulletin.core.board.access.reviewers import Reviewers, kept_reports_for, reports_for
from bulletin.core.board.capacity import group_usage
from bulletin.core.board.command_rules import CommandRule
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.content.attachments import file_stream_name, piece_count
from bulletin.core.board.gates import REVISION_OF_LEVEL
from bulletin.core.board.handlers.imports import last_imported_seq
from bulletin.core.board.handlers.marks import PIN
from bulletin.core.board.handlers.posts import PUBLISH
from bulletin.core.board.handlers.threads import thread_values
from bulletin.core.board.handlers.webhooks import CHANGE_WEBHOOK
from bulletin.core.board.model import StreamHead, StreamKind, post_key
from bulletin.core.board.reading.history import PageQuery, conversation_sides, take_within_size
from bulletin.core.board.reading.search import CLOSE_CHANNELS_MAX, SearchQuery
from bulletin.core.board.setting_rules import Key, Reader, Scope
from bulletin.core.board.setting_values import AuditEntry, StoredFile
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ANNOUNCEMENTS,
    APPROVED,
    ARCHIVED,
    AUDIT_ENTRY_FIELDS,
    AUDIT_LOG,
    BLOCKED,
    DECLARED,
    FILE,
    FOLLOWING,
    GROUP_LIMIT,
    HANDLE,
    HIDDEN_MUTES,
    IMPORTED_CHANNEL,
    INVITE_ONLY,
    MEMBER,
    MUTED,
    PRIVATE,
    PUSH,
    READ_POSITION,
    REMOVED,
    ROLE,
    SAVED,
    SCHEDULED,
    SPACE_TITLE,
    TEACHER_QUOTA,
    THREAD_READ,
    THREADED,
    TITLE,
    TOKEN,
    TRASHED,
    VALUES_PER_SETTING_MAX,
    AnySetting,
)
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.streams import NAME_OVERHEAD_BYTES
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.input_checks.imitations import unknown_name_refusal
from bulletin.core.limits import KIB, LIST_BYTES_MAX, NAME_BYTES_MAX
from bulletin.core.notifications.recipients import is_quiet, watches_new_threads
from bulletin.core.operations.basics import History, ListChannels, ListUsers, Search, SearchCloseMatches
from bulletin.core.operations.files import Download
from bulletin.core.operations.replies import (
    ChannelNames,
    FileRead,
    Noted,
    Result,
    SettingsShown,
    UserNames,
)
from bulletin.core.operations.settings import ShowSettings
from bulletin.core.operations.settings_replies import AccountSettings, ChannelSettings
from bulletin.core.operations.table import Query
from bulletin.core.server.reading.erased_conversation import (
    erased_receivers,
    has_erased_conversation,
)
from bulletin.core.server.reading.read_access import (
    Askers,
    TableQuery,
    check_administrator,
    check_and_resolve,
    check_channel,
    forbidden,
    resolves,
)
from bulletin.core.server.reading.search_filters import extract_filters
from bulletin.core.server.reading.sso_queries import own_sso_settings
from bulletin.core.server.request_steps import IndexQuery, Request
from bulletin.core.wire.envelope import Encoding

BRIEF_ROLES_MAX: Final = 300
"""Above this number of roles, a channel's brief settings name only its owners and moderators."""

BRIEF_JOINED_MAX: Final = 50
"""Like `BRIEF_ROLES_MAX`, for a joinable channel.

It is lower, since each join sends the roles to all listeners.
"""

GROUPS_LISTED_BYTES_MAX: Final = 256 * KIB
"""Bounds the members of group conversations in a user's settings, since anybody can add that user to a thousand of them."""


def resolve(board: StateMachine, request: Request, query: Query, *, trusted: bool) -> TableQuery | Result:
    """Answer a query from memory, or return the database query that the caller must run to answer it.

    :raises Refusal: the query is not allowed.
    """
    if isinstance(query, IndexQuery):
        return query.query
    if trusted:
        return _history_query(board, query.query) if isinstance(query, History) else Noted()
    if request.token and (
        board.settings.get(TOKEN, request.user, request.token) is None
        or board.settings.guests.has_ended(request.user, request.time)
    ):
        raise Refusal(Code.NOT_AUTHORIZED)  # Its access was ended after the request arrived.
    return check_and_resolve(board, request, query)


def _may_read(board: StateMachine, request: Request, kind: StreamKind, stream: str) -> bool:
    return may_read(board.settings, request.user, request.auth_method, kind, stream)


def _history_query(board: StateMachine, query: PageQuery) -> PageQuery:
    """Check that a history query's channel or users exist, and make it skip posts purged as too old."""
    if query.kind is StreamKind.CHANNEL and not board.has_channel(query.stream):
        raise unknown_name_refusal(board, query.kind, query.stream, "canal")
    if query.kind is StreamKind.INBOX:
        for name, field in ((query.stream, "user"), (query.partner, "com")):
            if name is not None and not board.has_inbox(name):
                raise unknown_name_refusal(board, query.kind, name, field)
    # A private conversation gets no ``gone``. That number counts the purged messages of a whole inbox, so it
    # would tell one side how many messages the other has received.
    gone = board.settings.posts.purged_seq(query.stream) if query.partner is None else 0
    return attrs.evolve(query, gone=gone) if gone else query


@resolves(History, Askers.MEMBERS_AND_GUESTS)
def _history(board: StateMachine, request: Request, history: History) -> PageQuery:
    """Restrict a history query to the posts that the user may read."""
    if history.query.partner == ERASED_NAME and has_erased_conversation(board):
        if not (receivers := erased_receivers(board, request, history.query.stream)):
            raise forbidden(request)
        return attrs.evolve(history.query, receivers=receivers)
    query = _history_query(board, history.query)
    if query.skips_bulk_deleted:
        names = filter(None, (query.stream, query.partner))
        query = attrs.evolve(query, skipped={name: board.settings.posts.bulk_deleted(name) for name in names})
    if not board.settings.has_restrictions:
        return query
    if query.partner is None:
        if not _may_read(board, request, query.kind, query.stream):
            raise forbidden(request, board.settings.trash.reason_for(query.stream))
        return query
    sides = conversation_sides(query)
    hidden = [
        side.inbox
        for side in sides
        if not _may_read(board, request, query.kind, side.inbox)
        and (request.auth_method is AuthMethod.UNAUTHENTICATED or request.user != side.sender)
    ]
    if len(hidden) == len(sides):
        raise forbidden(request)
    return attrs.evolve(query, hidden_inbox=hidden[0]) if hidden else query


@resolves(SearchCloseMatches, Askers.MEMBERS_AND_GUESTS)
@resolves(Search, Askers.MEMBERS_AND_GUESTS)
def _search_query(board: StateMachine, request: Request, search: Search) -> SearchQuery:
    """Build a search over the posts that the user may read. Private messages are included only for authenticated users."""
    if search.channel is not None:
        check_channel(board, request, search.channel)
    readable = board.settings.channels.readable_by(request.user)
    words, filters = extract_filters(board, request, search, readable)
    inbox = "" if (search.channel or filters.channels) and not filters.partners else request.user
    query = SearchQuery(words, search.channel, readable, inbox, search.before, search.limit, filters)
    if not isinstance(search, SearchCloseMatches):
        return query
    if len(readable) > CLOSE_CHANNELS_MAX and not (query.channels or filters.partners):
        latest = nlargest(CLOSE_CHANNELS_MAX, readable, key=lambda name: board.streams.by_name[name].received)
        query = attrs.evolve(query, readable=frozenset(latest), omits_channels=True)
    return attrs.evolve(query, is_close=True, only_respelled=search.only_respelled)


@resolves(Download, Askers.MEMBERS_AND_GUESTS)
def _file_query(board: StateMachine, request: Request, download: Download) -> PageQuery | FileRead:
    """Return the query for a file's pieces, if the user may read its post or profile, or has scheduled it."""
    stored = board.settings.get(FILE, download.file)
    if stored is None or not (
        stored.stream or board.settings.waiting.attachment(request.user, download.file)
    ):
        raise Refusal(Code.NO_SUCH_FILE, "arquivo")
    if stored.is_photo:
        _check_photo_readable(board, request, stored.owner, download.file)
    elif stored.stream:
        _check_attachment_readable(board, request, stored)
    if (download.since or 0) >= piece_count(stored.size):  # The web role checks a permission this way.
        return FileRead(stored.name, stored.type, stored.size, (), more=False, is_photo=stored.is_photo)
    stream = file_stream_name(download.file)
    return PageQuery(StreamKind.FILE, stream, None, download.since or 0, None, download.limit)


def _check_photo_readable(board: StateMachine, request: Request, owner: str, id_: str) -> None:
    """Refuse everybody but the photo's owner, the operator, and those who see it in the profile."""
    if request.user == owner or request.auth_method is AuthMethod.ADMINISTRATOR:
        return
    is_shown = shown_profile(board.settings, owner, request.time).photo == id_
    if not (is_shown and request.user and owner in Sight(board.settings, request.user)):
        raise Refusal(Code.NO_SUCH_FILE, "arquivo")


def _check_attachment_readable(board: StateMachine, request: Request, stored: StoredFile) -> None:
    """Refuse a user who neither may read a file's post nor reviews a report of it."""
    reports = board.settings.reports.open_and_kept(*stored.post)
    is_reviewer = bool(Reviewers(board.settings, request.time).visible_to(request.user, reports))
    if stored.is_held and not is_reviewer:
        raise Refusal(Code.NO_SUCH_FILE, "arquivo")
    kind = StreamKind.CHANNEL if board.has_channel(stored.stream) else StreamKind.INBOX
    is_sender = (
        kind is StreamKind.INBOX
        and request.auth_method is not AuthMethod.UNAUTHENTICATED
        and request.user == stored.owner
    )
    is_operator = request.auth_method is AuthMethod.ADMINISTRATOR  # who exports a user's attachments
    if not (is_sender or is_operator or is_reviewer) and not _may_read(board, request, kind, stored.stream):
        raise forbidden(request)


def _list_bytes_max(request: Request) -> int:
    # JSON escapes some characters of a name as two bytes.
    return LIST_BYTES_MAX // (2 if request.incoming.header.encoding is Encoding.JSON else 1)


@resolves(ListUsers, Askers.MEMBERS_AND_GUESTS)
def _list_users(board: StateMachine, request: Request, query: ListUsers) -> UserNames:
    settings = board.settings
    hidden = Sight(settings, request.user).hidden(board.streams.by_name)
    names, more = board.users(query.after, _list_bytes_max(request), hidden)
    if not has_admin_rights(settings, request.user, request.auth_method):
        return UserNames(names, more)
    accounts = tuple(filter(settings.users.has_password, names))
    administrators = tuple(name for name in accounts if settings.get(ADMINISTRATOR, "", name))
    return UserNames(names, more, accounts, administrators)


def _lists_all_channels(board: StateMachine, request: Request) -> bool:
    """Return whether a user's lists name the private channels that they can't read."""
    settings = board.settings
    return settings.policy != INVITE_ONLY or has_admin_rights(settings, request.user, request.auth_method)


@resolves(ListChannels, Askers.MEMBERS_AND_GUESTS)
def _list_channels(board: StateMachine, request: Request, query: ListChannels) -> ChannelNames:
    settings = board.settings
    is_guest = request.user in settings.guests.names
    # A member may look up one name, since creating a channel of that name would reveal it too.
    if not query.mine and (is_guest or not (query.which or _lists_all_channels(board, request))):
        query = attrs.evolve(query, mine=True)
    names, more = _channel_names(board, request, query)
    streams, allowed = board.streams.by_name, partial(_may_read, board, request, StreamKind.CHANNEL)
    readable = {name: streams[name].seq for name in names if query.mine or allowed(name)}
    seqs = tuple(map(readable.get, names))
    titles = {name: title for name in readable if (title := settings.get(TITLE, name)) is not None}
    archived = tuple(filter(settings.spaces.is_archived, readable))
    in_trash = not is_guest and settings.trash.reason_for(query.which) is Reason.IN_TRASH
    return ChannelNames(names, more, seqs, titles, archived, *_spaces_of(board, readable), in_trash)


def _spaces_of(board: StateMachine, channels: Iterable[str]) -> tuple[dict[str, str], dict[str, str]]:
    """Return the space of each channel that has one, and the titles of those spaces."""
    settings = board.settings
    spaces = settings.spaces.spaces_of(channels)
    return spaces, {space: title for space in spaces.values() if (title := settings.get(SPACE_TITLE, space))}


def _channel_names(
    board: StateMachine, request: Request, query: ListChannels
) -> tuple[tuple[str, ...], bool]:
    """Return one page of the requested channels, and whether more follow."""
    if name := query.which:
        if not board.has_channel(name):
            name = board.streams.similar_name(StreamKind.CHANNEL, name) or ""
        needs_access = (
            query.mine or board.settings.groups.is_group(name) or name in board.settings.trash.hidden
        )
        is_hidden = needs_access and not _may_read(board, request, StreamKind.CHANNEL, name)
        return (name,) if board.has_channel(name) and not is_hidden else (), False
    if not query.mine:
        return board.channels(query.after, _list_bytes_max(request), request.user)
    heads = board.readable_channels(request.user)
    if query.after is not None:
        last = board.streams.by_name.get(query.after)  # It may have been deleted since the previous page.
        if last is None or last.kind is not StreamKind.CHANNEL:
            return (), False
        heads = [head for head in heads if head.number > last.number]
    return _fitting_names(heads, _list_bytes_max(request))


def _fitting_names(heads: list[StreamHead], bytes_max: int) -> tuple[tuple[str, ...], bool]:
    if len(heads) * (NAME_BYTES_MAX + NAME_OVERHEAD_BYTES) <= bytes_max:
        return tuple([head.name for head in heads]), False
    names, more = take_within_size(
        (head.name for head in heads), lambda name: len(name.encode()) + NAME_OVERHEAD_BYTES, bytes_max
    )
    return tuple(names), more


@resolves(ShowSettings, Askers.MEMBERS_AND_GUESTS)
def _show_settings(board: StateMachine, request: Request, query: ShowSettings) -> SettingsShown:
    if query.audit_log:
        check_administrator(board, request)
        entries = [entry for _, entry in sorted(board.settings.get_all(AUDIT_LOG).items())[-query.limit :]]
        titled = zip(entries, title_fields(board.settings, entries), strict=True)
        return SettingsShown({AUDIT_LOG: [_audit_entry(board, request, *each) for each in titled]})
    if query.channel:
        return _channel_settings(board, request, query)
    return _user_settings(board, request, query)


def _audit_entry(
    board: StateMachine, request: Request, entry: AuditEntry, titles: dict[str, str]
) -> dict[str, Any]:
    """Return an entry of the audit log. Its value is a title only if the user can see that on the channel now.

    An earlier title may be from when the channel was private, or from a deleted channel of the same name.
    """
    if entry.action == TITLE and entry.value:
        is_current = entry.value == board.settings.get(TITLE, entry.channel)
        if not (is_current and _may_read(board, request, StreamKind.CHANNEL, entry.channel)):
            entry = entry._replace(value=True)
    elif entry.action in (TRASHED, REMOVED) and entry.value:
        entry = entry._replace(value=True)
    return dict(zip(AUDIT_ENTRY_FIELDS, entry, strict=True)) | titles


def declared_settings(board: StateMachine, reader: Reader, subjects: dict[Scope, str]) -> dict[str, Any]:
    """Return the values of the settings that are declared for this reader, with one subject for each scope."""
    level = board.level
    shown: dict[str, Any] = {
        setting: board.settings.get_or_default(setting, subjects[rule.scope])
        if rule.key is Key.NONE
        else dict(board.settings.get_all(setting, subjects[rule.scope]))
        for setting, rule in DECLARED
        if rule.reader is reader and rule.scope in subjects and rule.first_level <= level
    }
    if GROUP_LIMIT in shown:  # Its default depends on the revision.
        shown[GROUP_LIMIT] = group_usage(board.streams, board.settings, REVISION_OF_LEVEL[board.level]).limit
    if TEACHER_QUOTA in shown:  # Its default depends on other settings.
        shown[TEACHER_QUOTA] = teacher_quota(board.settings, REVISION_OF_LEVEL[board.level])
    return shown


def without_others(shown: dict[str, Any], guest: str) -> dict[str, Any]:
    """Return the board's settings for a guest: of those that list users, only the guest's own entry.

    A guest gets no handles either, since their names describe the whole organisation.
    """
    return {setting: value for setting, value in shown.items() if setting != HANDLE} | {
        setting: {user: value for user, value in shown[setting].items() if user == guest}
        for setting, rule in DECLARED
        if rule.key is Key.USER and rule.reader is Reader.MEMBERS and setting in shown
    }


def shared_channel_settings(board: StateMachine, channel: str, *, is_brief: bool) -> dict[str, Any]:
    """Return the settings of a channel that are the same for all its readers."""
    subjects = {Scope.CHANNEL: channel, Scope.CHANNEL_OR_BOARD: channel}
    shown = declared_settings(board, Reader.MEMBERS, subjects)
    shown[MUTED] = dict(visible_mutes(board.settings, channel, "", AuthMethod.UNAUTHENTICATED))
    if space := board.settings.spaces.space_of(channel):
        shown[HIDDEN_MUTES] = board.settings.roles.hides_mutes(channel)
        shown[ARCHIVED] = board.settings.spaces.is_archived(channel)
        shown[APPROVED] = is_approved(board.settings, space)
        shown[SPACE_TITLE] = board.settings.get_or_default(SPACE_TITLE, space)
    roles = board.settings.roles.roles_in(channel)
    computed: ChannelSettings = {"fixados": list(board.settings.posts.pinned(channel))}
    if guests := board.settings.guests.names.intersection(roles) if board.settings.guests.names else None:
        computed["visitantes"] = nsmallest(BRIEF_ROLES_MAX if is_brief else len(guests), guests)
        computed["total_visitantes"] = len(guests)
    is_joinable = channel in board.settings.channels.joinable
    if is_brief and len(roles) > (BRIEF_JOINED_MAX if is_joinable else BRIEF_ROLES_MAX):
        computed["total_membros"] = len(roles)
        roles = {user: role for user, role in roles.items() if role != MEMBER}
    return {**shown, **computed, ROLE: dict(roles)}


def _channel_settings(board: StateMachine, request: Request, query: ShowSettings) -> SettingsShown:
    channel = query.channel
    check_channel(board, request, channel)
    settings, user, auth = board.settings, request.user or query.user, request.auth_method
    shared = shared_channel_settings(board, channel, is_brief=query.brief)
    if own_role := settings.roles.role_in(channel, user):
        shared[ROLE][user] = own_role
    is_open = channel_obstacle(settings, settings.contact_restriction, channel) is None

    def permits(rule: CommandRule[Any]) -> bool:
        return check_permission(settings, rule, user, auth, channel, request.time) is None

    permissions: ChannelSettings = {
        "modera": is_moderator(settings, user, auth, channel),
        "pode_publicar": is_open and permits(PUBLISH),
        "pode_fixar": is_open and permits(PIN) and may_pin(settings, user, auth, channel),
        "pode_todos": may_mention_all(settings, user, auth, channel),
        "pode_ganchos": permits(CHANGE_WEBHOOK) and may_manage_webhooks(settings, user, auth, channel),
    }
    return SettingsShown({**shared, **permissions, MUTED: dict(visible_mutes(settings, channel, user, auth))})


def _user_settings(board: StateMachine, request: Request, query: ShowSettings) -> SettingsShown:
    settings, user = board.settings, query.user or request.user
    if request.auth_method is AuthMethod.ADMINISTRATOR and user and not board.has_user(user):
        raise unknown_name_refusal(board, StreamKind.INBOX, user, "user")
    if settings.users.is_banned(user) and request.auth_method is not AuthMethod.ADMINISTRATOR:
        raise Refusal(Code.USER_REMOVED, "user")
    subjects = {Scope.BOARD: "", Scope.CHANNEL_OR_BOARD: "", Scope.OWN: user, Scope.USER: user}
    readable, is_guest = board.readable_channels(request.user), request.user in settings.guests.names

    def readable_with(setting: AnySetting) -> list[str]:
        channels = settings.by_subject(setting)
        return [head.name for head in readable if head.name in channels]

    stored = declared_settings(board, Reader.MEMBERS, subjects)
    shown: AccountSettings = {
        "senha": settings.users.has_password(user),
        "administrador": request.auth_method is not AuthMethod.UNAUTHENTICATED
        and settings.users.is_administrator(user),
        "privados": readable_with(PRIVATE)
        if query.mine or not _lists_all_channels(board, request)
        else _all_private_channels(board, request.user),
        "grupos": _members_of_groups(board, request.user),
        "visitante": user in settings.guests.names,
        "visitante_ate": settings.guests.end_of(user),
        "anuncios": sorted(readable_with(ANNOUNCEMENTS)),
        "fios": sorted(readable_with(THREADED)),
    }
    if times := {
        name: head.received for name in shown["grupos"] if (head := board.streams.by_name[name]).seq
    }:
        shown["grupos_recebido"] = times
    if has_admin_rights(settings, request.user, request.auth_method):
        shown["sem_dono"] = sorted(settings.channels.ownerless_at(request.time) - settings.trash.hidden)
    if imported := {name: last_imported_seq(settings, name) for name in readable_with(IMPORTED_CHANNEL)}:
        shown["importados"] = imported
    if request.user == user or not settings.users.has_password(user):
        stored |= declared_settings(board, Reader.SELF, subjects)
        shown["seguindo"] = thread_values(settings, FOLLOWING, user)
        shown["lido_fios"] = thread_values(settings, THREAD_READ, user)
        # A guest can block any name that they guess, and must not learn of that person's bots and webhooks.
        blocked = set(Sight(settings, request.user).among(blocked_authors(settings, user)))
        shown["autores_bloqueados"] = sorted(blocked.union(settings.get_all(BLOCKED, user)))
        shown["ganchos_bloqueados"] = sorted(blocked_webhooks(settings, user, blocked))
        shown["em_sossego"] = is_quiet(settings, user, request.time)
        shown["push"] = bool(settings.get_all(PUSH, user))
        shown["ficha"] = {
            id_: {
                "aparelho": token.device,
                "desde": token.issued_at,
                "ate": token.expires_at,
                "este": id_ == request.token,
            }
            for id_, token in settings.logins.tokens(user).items()
        }
        if request.token in shown["ficha"]:
            shown["ficha"][request.token]["renew_at"] = settings.logins.renewal_due_at(request.token)
    if request.user == user != "":
        shown |= _settings_for_login(board, user, readable, request.time)
    return SettingsShown({**(without_others(stored, user) if is_guest else stored), **shown})


def _settings_for_login(
    board: StateMachine, user: str, readable: list[StreamHead], time: float
) -> AccountSettings:
    """Return those of a user's settings that only their own token gets."""
    settings, streams = board.settings, board.streams.by_name
    shown = own_sso_settings(settings, user)
    # Posts in restricted channels are not published, so the client needs their heads.
    all_private, all_threaded = settings.by_subject(PRIVATE), settings.by_subject(THREADED)
    private = [head.name for head in readable if head.name in all_private]
    restricted = _fitting_names(readable, LIST_BYTES_MAX)[0] if settings.policy == INVITE_ONLY else private
    shown["canais"] = {name: streams[name].seq for name in restricted}
    threaded = sorted([head.name for head in readable if head.name in all_threaded])
    if moderated := [name for name in threaded if watches_new_threads(settings, user, name)]:
        shown["fios_moderados"] = moderated
    if anonymous := settings.anonymous.posts_of([user]):
        shown["minhas_anonimas"] = sorted(post_key(*post) for post in anonymous)
    shown["denuncias"] = len(reports_for(settings, user, time))
    if kept := kept_reports_for(settings, user, time):
        shown["provas"] = len(kept)
    if bool(settings.get_all(SAVED, user)) or settings.get_all(SCHEDULED, user):
        shown["depois"] = True
    if settings.channels.has_joining and not (user in settings.guests.names or settings.bots.owner_of(user)):
        shown["aderidos"] = sorted(settings.channels.public.intersection(settings.roles.rosters[user]))
        shown["para_todos"] = sorted(settings.channels.public - settings.channels.joinable)
    shown["novos"] = _unopened_channels(board, user, readable, private)
    return shown


def _all_private_channels(board: StateMachine, user: str) -> list[str]:
    unlisted = board.settings.groups.groups_without(user) | board.settings.trash.hidden
    return [name for name in board.settings.by_subject(PRIVATE) if name not in unlisted]


def _members_of_groups(board: StateMachine, user: str) -> dict[str, list[str]]:
    """Return the members of a user's group conversations.

    If they don't all fit, the largest groups are left out, and among equals the longest dormant.
    """
    streams = board.streams.by_name
    groups = {
        name: sorted(board.settings.roles.roles_in(name)) for name in board.settings.groups.groups_of(user)
    }

    def size(name: str) -> int:
        return len("".join([name, *groups[name]]).encode()) + NAME_OVERHEAD_BYTES * len(groups[name])

    if sum(map(size, groups)) <= GROUPS_LISTED_BYTES_MAX:
        return groups
    ranked = sorted(groups, key=lambda name: (len(groups[name]), -(streams[name].received or inf)))
    listed, _ = take_within_size(ranked, size, GROUPS_LISTED_BYTES_MAX)
    return {name: groups[name] for name in listed}


def _unopened_channels(
    board: StateMachine, user: str, readable: list[StreamHead], private: list[str]
) -> list[str]:
    """Return the names of the channels that the user is in but has never marked as read.

    Only private channels and channels created after the user registered are considered.
    """
    read, joined = board.settings.get_all(READ_POSITION, user), board.streams.by_name[user].number
    newer = [head.name for head in readable[-VALUES_PER_SETTING_MAX:] if head.number > joined]
    outside = outside_channels(board.settings, user)
    return [name for name in dict.fromkeys(sorted(private) + newer) if not (name in read or name in outside)]
