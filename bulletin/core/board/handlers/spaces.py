"""The commands that create a space, add a channel to it, and change its roster in batches.

A space is named after its first channel, which stores the roster, the mutes and the join links.

Rules that spaces have had from their beginning need no gate, since no earlier level stores a space.
"""

from collections.abc import Mapping, Sequence
from itertools import count
from typing import Any, Final

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.blocking import check_promotion, may_enrol
from bulletin.core.board.access.contact import approve_if_teacher
from bulletin.core.board.access.join_links import pass_on_links
from bulletin.core.board.access.joinable import is_own_join, needs_no_approval
from bulletin.core.board.access.permissions import has_admin_rights, is_moderator, is_private, role_of
from bulletin.core.board.access.shares import take_share
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.capacity import channel_usage
from bulletin.core.board.change_rules import check_list_length
from bulletin.core.board.command_rules import BOARD, Access, CommandRule, Target, anybody
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.bot_membership import check_bots_may_join
from bulletin.core.board.handlers.roles import (
    assign_role,
    demote_bots,
    is_enrolment,
    may_assign_role,
    record_access,
    revoke_webhooks,
    webhooks_lost_with_roles,
)
from bulletin.core.board.handlers.space_settings import (
    check_not_archived,
    check_not_muted,
    check_room_for_channel,
    check_room_for_roles,
    check_space,
    is_title_taken,
    reset_space,
)
from bulletin.core.board.model import StreamKind
from bulletin.core.board.results import Batch, InChannel
from bulletin.core.board.setting_values import Creation
from bulletin.core.board.settings import (
    ANNOUNCEMENTS,
    CHANNEL_SHARE,
    CREATED,
    MEMBER,
    OWNER,
    PRIVATE,
    ROLE,
    ROSTER_CHANGED,
    SPACE,
    SPACE_CREATED,
    SPACE_CREATOR,
    THREADED,
    TITLE,
)
from bulletin.core.board.state import BoardState
from bulletin.core.board.subjects.audit import ENROLMENT, STAFFING
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value

SETTING_OF_KIND: Final = {"announcements": ANNOUNCEMENTS, "threads": THREADED, "chat": None}

GENERIC_SLUG: Final = "canal"
"""Replaces every title but the default ones in a generated name, since outsiders can list names."""

EXISTING_SPACE: Final = Target(
    lambda board, _actor, command, _payload: check_space(board.settings, command.target), "espaco"
)

Roles = Mapping[str, str | None]


@value
class NewSpaceChannel(Payload):
    """The payload of a command that adds a channel to a space.

    :param name: gets a numeric suffix if it is taken.
    :param kind: a key of `SETTING_OF_KIND`.
    """

    name: str
    title: str
    kind: str


@value
class NewSpace(Payload):
    """The payload of a command that creates a space.

    :param channels: the fields of each `NewSpaceChannel`. The first has the space's name.
    :param roles: pairs of a user and a role.
    """

    channels: Sequence[Any]
    roles: Sequence[Any]
    without_creator: bool = False


@value
class RosterChange(Payload):
    """The payload of a command that changes several roles.

    :param roles: pairs of a user and a role, which is None for a removal.
    :param adopts: whether the user, an administrator, is recorded as the space's creator.
    :param resets: whether to remove the mutes, retention limits and non-owners' webhooks instead.
    :param keeps_webhooks: whether the webhooks of the removed and demoted users stay.
    :param keeps_links: whether their join links pass to an owner.
    """

    roles: Sequence[Any]
    adopts: bool = False
    resets: bool = False
    keeps_webhooks: bool = False
    keeps_links: bool = False


def _create_space(board: BoardState, actor: Actor, command: Command, new: NewSpace) -> None:
    settings, space, roles = board.settings, command.target, dict(new.roles)
    channels = [NewSpaceChannel(*each) for each in new.channels]
    if actor.auth is AuthMethod.UNAUTHENTICATED:
        raise Refusal(Code.NOT_AUTHORIZED, "user")
    if new.without_creator and not has_admin_rights(settings, actor.user, actor.auth):
        raise Refusal(Code.FORBIDDEN, "sem_mim")
    board.check_not_in_trash(space, "espaco")
    if not _is_free(board, space):
        raise Refusal(Code.NAME_IN_USE, "espaco")
    if len({channel.title for channel in channels}) < len(channels):
        raise Refusal(Code.NAME_IN_USE, "canais", Reason.TITLE_IN_USE)
    if actor.auth is AuthMethod.TOKEN and not new.without_creator:
        roles[actor.user] = OWNER
    roles = _without_blockers(settings, actor, space, roles)
    _check_roles(board, actor, space, roles)
    _reserve_channels(board, actor, len(channels))
    for channel in channels:
        _create_channel(board, actor, space, channel)
    settings.set(SPACE_CREATOR, space, "", actor.user)
    approve_if_teacher(settings, actor, space)
    for user, role in roles.items():
        assign_role(board, actor, space, user, role)
    audit(settings, actor, SPACE_CREATED, space, "", True, section=ENROLMENT)


CREATE_SPACE: Final = CommandRule(
    kind=27, payload=NewSpace, handler=_create_space,
    applies_to=BOARD, needs=Access.NONE, who=anybody, when_muted=False,
)  # fmt: skip


def _is_owner(settings: BoardSettings, actor: Actor, command: Command, _payload: object) -> bool:
    return role_of(settings, actor.user, actor.auth, command.target) == OWNER


def _add_channel(board: BoardState, actor: Actor, command: Command, new: NewSpaceChannel) -> InChannel:
    settings, space = board.settings, command.target
    check_not_muted(settings, actor, space)
    check_not_archived(settings, space)
    check_room_for_channel(settings, space, "espaco")
    for channel in settings.trash.covered_by(space):
        if settings.get(TITLE, channel) == new.title:
            settings.trash.check_not_hidden(channel, "titulo", Code.NAME_IN_USE)
    if is_title_taken(board, new.title, "", space):
        raise Refusal(Code.NAME_IN_USE, "titulo", Reason.TITLE_IN_USE)
    _reserve_channels(board, actor, 1)
    name = _create_channel(board, actor, space, new)
    record_access(board, actor, [name], settings.roles.roles_in(space))
    audit(settings, actor, SPACE, name, "", space, section=ENROLMENT)
    return InChannel(board.streams.by_name[name].number)


ADD_SPACE_CHANNEL: Final = CommandRule(
    kind=28, payload=NewSpaceChannel, handler=_add_channel,
    applies_to=EXISTING_SPACE, needs=Access.NONE, who=_is_owner, when_muted=False,
)  # fmt: skip


def _is_free(board: BoardState, name: str) -> bool:
    settings = board.settings
    is_reusable = settings.channels.is_deleted(name) and not settings.groups.is_group(name)
    return (is_reusable or name not in board.streams.by_name) and settings.channels.by_title(name) is None


def _reserve_channels(board: BoardState, actor: Actor, number: int) -> None:
    channel_usage(board.streams, board.settings, actor.revision).check("espaco", number)
    take_share(board.settings, actor, CHANNEL_SHARE, "espaco", amount=number)


def _create_channel(board: BoardState, actor: Actor, space: str, new: NewSpaceChannel) -> str:
    settings, name, suffixes = board.settings, new.name, count(2)
    while not _is_free(board, name):
        name = f"{new.name}-{next(suffixes)}"
    board.create_stream(StreamKind.CHANNEL, name, actor.position)
    if actor.user:
        settings.set(CREATED, name, "", Creation(actor.user, actor.time))
    settings.set(PRIVATE, name, "", True)
    settings.set(SPACE, name, "", space)
    settings.set(TITLE, name, "", new.title)
    if setting := SETTING_OF_KIND[new.kind]:
        settings.set(setting, name, "", True)
    return name


def _without_blockers(
    settings: BoardSettings, actor: Actor, space: str, roles: Roles
) -> dict[str, str | None]:
    """Leave out new members who have blocked the actor, so that one person can't stop a class's enrolment.

    A higher role is refused instead: the batch may hand the space over to that person.
    """
    current = settings.roles.roles_in(space)
    return {
        user: role
        for user, role in roles.items()
        if role != MEMBER or user in current or may_enrol(settings, actor, user)
    }


def member_error(board: BoardState, user: str, role: str | None) -> Code | None:
    """Return the error code if a user's account rules out this change of a roster."""
    if not board.has_user(user):
        return Code.NO_SUCH_USER
    if role and board.settings.users.is_banned(user):
        return Code.USER_REMOVED
    return Code.NO_PASSWORD if role and not board.settings.users.has_password(user) else None


def _check_roles(board: BoardState, actor: Actor, space: str, roles: Roles) -> None:
    settings = board.settings
    for user, role in roles.items():
        if code := member_error(board, user, role):
            raise Refusal(code, "membros")
    # A bot's new space admits its owner.
    if board.has_channel(space) or not settings.bots.owner_of(actor.user):
        joining = {user for user, role in roles.items() if role}
        if board.has_channel(space) and not is_private(settings, space):
            joining = set(filter(settings.guests.is_marked, joining))
        check_bots_may_join(settings, actor, space, joining)
    current = settings.roles.roles_in(space)
    for user, role in roles.items():
        check_promotion(settings, actor, space, user, role, "membros")
    growth = sum((role is not None) - (user in current) for user, role in roles.items())
    check_list_length(ROLE, len(current), actor.revision, added=growth)
    check_room_for_roles(board, actor, space, roles, "membros")


def _check_roster_exists(board: BoardState, actor: Actor, command: Command, change: RosterChange) -> None:
    """A channel that is in no space takes only batches of ordinary members."""
    settings, name = board.settings, command.target
    if (
        actor.revision >= Gate.CHANNELS_ENROL_IN_BATCHES
        and {role for _, role in change.roles} == {MEMBER}
        and not (change.adopts or change.resets)
        and board.has_channel(name)
        and not (settings.spaces.space_of(name) or settings.groups.is_group(name))
    ):
        settings.trash.check_not_hidden(name, "espaco")
    else:
        check_space(settings, name)


def _only_leaves(actor: Actor, change: RosterChange) -> bool:
    return dict(change.roles) == {actor.user: None} and not change.adopts


def _may_change_roster(settings: BoardSettings, actor: Actor, command: Command, change: RosterChange) -> bool:
    if change.adopts or change.resets:
        return has_admin_rights(settings, actor.user, actor.auth)
    if _only_leaves(actor, change):
        return actor.auth is not AuthMethod.UNAUTHENTICATED
    # The roles need no check here. A joinable channel is in no space, and for such a channel
    # `_check_roster_exists` accepts only batches of ordinary members.
    if needs_no_approval(settings, actor, command.target, dict(change.roles)):
        return True
    return is_moderator(settings, actor.user, actor.auth, command.target) and all(
        (user, role) == (actor.user, None) or may_assign_role(settings, actor, command.target, user, role)
        for user, role in change.roles
    )


def _change_roster(board: BoardState, actor: Actor, command: Command, change: RosterChange) -> Batch:
    """Change all roles or none, and count those that differed."""
    settings, space, roles = board.settings, command.target, dict(change.roles)
    if not _only_leaves(actor, change):
        check_not_muted(settings, actor, space)
    if change.resets and roles:  # their audit entries could replace each other
        raise Refusal(Code.INVALID_FIELD, "redefinir")
    if not settings.spaces.is_space(space):  # An administrator may not see whom the batch would demote.
        roles = {user: role for user, role in roles.items() if not settings.roles.role_in(space, user)}
    roles = _without_blockers(settings, actor, space, roles)
    _check_roles(board, actor, space, roles)
    previous = {
        user: old for user, role in roles.items() if (old := settings.roles.role_in(space, user)) != role
    }
    if not change.keeps_webhooks:
        revoke_webhooks(settings, actor, webhooks_lost_with_roles(settings, actor, space, roles))
    pass_on_links(settings, actor, space, roles, of_others=change.keeps_links)
    for user, role in roles.items():
        assign_role(board, actor, space, user, role)
    for user, old_role in previous.items():  # Only now, since the batch may repeat a bot's old role.
        demote_bots(settings, actor, space, user, old_role)
    if change.adopts:
        settings.set(SPACE_CREATOR, space, "", actor.user)
        approve_if_teacher(settings, actor, space)
    if change.resets:
        reset_space(settings, actor, space)
    if not is_own_join(settings, actor, space, previous):
        _audit_roles(settings, actor, space, previous, roles)
    return Batch(len(previous))


def _audit_roles(settings: BoardSettings, actor: Actor, space: str, previous: Roles, roles: Roles) -> None:
    """Log a batch as one entry. A role for the actor's own account gets its own, so no batch can hide it."""
    named = list(previous)
    if len(previous) > 1:
        only_enrols = all(is_enrolment(old, roles[user]) for user, old in previous.items())
        section = ENROLMENT if only_enrols else STAFFING
        audit(settings, actor, ROSTER_CHANGED, space, "", len(previous), section=section)
        account = settings.bots.account_of(actor.user)
        named = [user for user in previous if roles[user] and settings.bots.account_of(user) == account]
    for user in named[:1]:  # a command can have one entry in each section
        audit(settings, actor, ROLE, space, user, roles[user], previous=previous[user])


CHANGE_ROSTER: Final = CommandRule(
    kind=29, payload=RosterChange, handler=_change_roster,
    applies_to=Target(_check_roster_exists, "espaco"), needs=Access.NONE, who=_may_change_roster,
    when_muted=False, for_guests=True,
)  # fmt: skip
