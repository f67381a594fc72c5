"""Resolves the queries about spaces."""

from collections.abc import Iterable
from heapq import nsmallest
from typing import Final
from unicodedata import combining, normalize

from bulletin.core.board.access import contact
from bulletin.core.board.access.guests import Sight
from bulletin.core.board.access.permissions import has_admin_rights, role_of
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.capacity import channel_usage
from bulletin.core.board.gates import REVISION_OF_LEVEL
from bulletin.core.board.handlers.space_settings import (
    carried_mutes,
    check_move,
    check_space,
    webhooks_lost_by_move,
)
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import (
    APPROVED,
    BARRED,
    DISPLAY_NAME,
    MEMBER,
    MODERATOR,
    OWNER,
    ROLE,
    SPACE_CREATOR,
    SPACE_TITLE,
    TITLE,
)
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.input_checks.imitations import check_moved_title, unknown_name_refusal
from bulletin.core.limits import CHANNEL_MEMBERS_MAX
from bulletin.core.operations.english import VALUES
from bulletin.core.operations.space_replies import (
    MovePreview,
    Space,
    SpaceList,
    SpaceMembers,
)
from bulletin.core.operations.spaces import (
    SPACES_PER_PAGE,
    CheckMove,
    ListSpaceMembers,
    ListSpaces,
    channels_in,
)
from bulletin.core.server.reading import staffing
from bulletin.core.server.reading.read_access import (
    Askers,
    actor_of,
    check_administrator,
    forbidden,
    resolves,
)
from bulletin.core.server.reading.removal_queries import describe_webhooks
from bulletin.core.server.request_steps import Request

TEACHERS_NAMED_MAX: Final = 10


@resolves(ListSpaces, Askers.MEMBERS_AND_GUESTS)
def _list_spaces(board: StateMachine, request: Request, query: ListSpaces) -> SpaceList:
    settings, user = board.settings, request.user
    candidates: Iterable[str]
    member = user
    if query.names is not None:
        candidates = {name for name in query.names if role_of(settings, user, request.auth_method, name)}
    elif query.everything:
        check_administrator(board, request)
        member = query.member or user
        candidates = settings.roles.channels_of(member) if query.member else settings.spaces.channels.keys()
    else:
        candidates = settings.roles.channels_of(user)
    after = query.after or ""
    remaining = (
        name
        for name in candidates
        if name > after and settings.spaces.is_space(name) and name not in settings.trash.hidden
    )
    if leaving := set(query.depending_on):
        stay = query.names is not None
        remaining = (
            name for name in remaining if staffing.depends_on(settings, name, leaving, stay_teachers=stay)
        )
    if query.needing_teacher:
        remaining = (name for name in remaining if staffing.needs_teacher(settings, name))
    names = nsmallest(SPACES_PER_PAGE + 1, remaining)
    page = tuple(_describe(board, name, member) for name in names[:SPACES_PER_PAGE])
    usage = channel_usage(board.streams, settings, REVISION_OF_LEVEL[board.level])
    room = max(0, usage.limit - usage.used) if has_admin_rights(settings, user, request.auth_method) else None
    unlisted = [] if leaving or query.needing_teacher else sorted(set(query.names or ()).difference(names))
    unavailable = tuple(name for name in unlisted if name > after and _is_space_or_deleted(settings, name))
    return SpaceList(page, len(names) > len(page), room, unavailable)


def _is_space_or_deleted(settings: BoardSettings, name: str) -> bool:
    # A group's name would reveal that its members had a conversation.
    is_deleted = settings.channels.is_deleted(name) and not settings.groups.is_group(name)
    return is_deleted or settings.spaces.is_space(name)


def _describe(board: StateMachine, space: str, user: str) -> Space:
    settings, creator = board.settings, board.settings.get(SPACE_CREATOR, space)
    channels = channels_in(board, space)
    heads = (board.streams.by_name[each] for each in channels)
    times = (head.received for head in heads if head.seq > settings.posts.purged_seq(head.name))
    return Space(
        space,
        settings.get_or_default(SPACE_TITLE, space),
        channels,
        settings.spaces.is_archived(space),
        len(settings.roles.roles_in(space)),
        VALUES[ROLE].get(settings.roles.role_in(space, user) or "", ""),
        ERASED_NAME if creator is None else creator,
        tuple(settings.get(TITLE, each) or each for each in channels),
        sum(board.last_seq(each) - settings.posts.purged_seq(each) for each in channels),
        sum(settings.files.bytes_in[each] for each in channels),
        max(times, default=None),
        _approval(settings, space),
        tuple(nsmallest(TEACHERS_NAMED_MAX, contact.teachers_on_staff(settings, space))),
        staffing.lacks_teacher(settings, space),
        contact.channel_obstacle(settings, settings.contact_restriction, space) is not None,
    )


def _approval(settings: BoardSettings, space: str) -> str:
    if settings.get(APPROVED, space):
        return "stored"
    return "creator" if contact.is_approved(settings, space) else "none"


def _alphabetical(settings: BoardSettings, users: Iterable[str]) -> tuple[str, ...]:
    def key(user: str) -> tuple[str, str]:
        name = normalize("NFD", settings.users.display_name(user).casefold())
        return name if name.isascii() else "".join(each for each in name if not combining(each)), user

    return tuple(sorted(users, key=key))


@resolves(ListSpaceMembers, Askers.MEMBERS_AND_GUESTS)
def _list_members(board: StateMachine, request: Request, query: ListSpaceMembers) -> SpaceMembers:
    settings, space = board.settings, query.space
    check_space(settings, space)
    own_role = role_of(settings, request.user, request.auth_method, space)
    if own_role is None:
        raise forbidden(request)
    roles = settings.roles.roles_in(space)
    users = _alphabetical(settings, roles)
    barred = () if own_role == MEMBER else nsmallest(CHANNEL_MEMBERS_MAX, settings.get_all(BARRED, space))
    seen = Sight(settings, request.user).among(barred)  # Staff can bar any name that they guess.

    def having(role: str) -> tuple[str, ...]:
        return tuple(user for user in users if roles[user] == role)

    return SpaceMembers(
        having(OWNER),
        having(MODERATOR),
        having(MEMBER),
        tuple(filter(settings.bots.owner_of, users)),
        _alphabetical(settings, barred),
        {user: name for user in (*users, *seen) if (name := settings.get(DISPLAY_NAME, user))},
    )


@resolves(CheckMove, Askers.MEMBERS)
def _preview_move(board: StateMachine, request: Request, query: CheckMove) -> MovePreview:
    settings, channel = board.settings, query.channel
    if not board.has_channel(channel):
        raise unknown_name_refusal(board, StreamKind.CHANNEL, channel, "canal")
    settings.trash.check_not_hidden(channel, "canal")
    if role_of(settings, request.user, request.auth_method, channel) != OWNER:
        raise forbidden(request)
    actor = actor_of(board, request)
    if query.space != settings.spaces.space_of(channel):
        check_move(board, actor, channel, query.space)
    if refusal := check_moved_title(board, request.user, channel, query.space):
        raise refusal
    before, after = settings.roles.roles_in(channel).keys(), settings.roles.roles_in(query.space).keys()
    lost = before - after  # without those whom a block leaves behind, since blocks are secret
    muted = carried_mutes(settings, channel, query.space, request.time)
    return MovePreview(
        _alphabetical(settings, after - before),
        _alphabetical(settings, lost),
        _alphabetical(settings, muted),
        describe_webhooks(settings, webhooks_lost_by_move(settings, actor, channel, query.space)),
    )
