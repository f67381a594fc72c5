"""The rules of ``set`` for spaces, including moves of a channel in or out."""

from collections.abc import Mapping
from typing import Final

import attrs

from bulletin.core.board.access.anonymity import hide_mutes
from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.blocking import may_enrol
from bulletin.core.board.access.contact import approve_if_teacher
from bulletin.core.board.access.permissions import has_admin_rights, is_private, role_of
from bulletin.core.board.access.shares import check_item_share
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.capacity import item_usage
from bulletin.core.board.change_rules import ChangeRule, SettingChange, apply_change, on_change
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.roles import record_access, revoke_webhooks, webhooks_lost_with_roles
from bulletin.core.board.settings import (
    APPROVED,
    BARRED,
    JOIN_LINK,
    KEEP_DAYS,
    KEEP_POSTS,
    MUTED,
    OWNER,
    ROLE,
    ROSTER_CHANGED,
    SPACE,
    SPACE_CREATOR,
    SPACE_RESET,
    SPACE_TITLE,
    TITLE,
    WEBHOOK,
    AnySetting,
)
from bulletin.core.board.state import BoardState
from bulletin.core.board.subjects.audit import ENROLMENT
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import SPACE_CHANNELS_MAX

_ROSTER_SETTINGS: Final[tuple[AnySetting, ...]] = (ROLE, MUTED)


def check_space(settings: BoardSettings, name: str, field: str = "espaco") -> None:
    if not settings.spaces.is_space(name):
        raise Refusal(Code.NO_SUCH_CHANNEL, field, Reason.NOT_A_SPACE)
    settings.trash.check_not_hidden(name, field)


def check_not_archived(settings: BoardSettings, space: str, field: str = "espaco") -> None:
    if settings.spaces.is_archived(space):
        raise Refusal(Code.FORBIDDEN, field, Reason.SPACE_ARCHIVED)


def check_not_muted(settings: BoardSettings, actor: Actor, space: str) -> None:
    is_exempt = has_admin_rights(settings, actor.user, actor.auth)
    if not is_exempt and settings.roles.is_muted(actor.user, space, actor.time):
        raise Refusal(Code.MUTED, "user")


def check_room_for_items(settings: BoardSettings, actor: Actor, field: str, count: int) -> None:
    """Refuse to add this many values if the board or the actor's share is full. Administrators are exempt."""
    if count > 0 and not has_admin_rights(settings, actor.user, actor.auth):
        item_usage(settings).check(field, count)
        check_item_share(settings, actor, field)


def check_room_for_roles(
    board: BoardState, actor: Actor, space: str, roles: Mapping[str, object], field: str
) -> None:
    """Check the room for a role and its arrivals for each newcomer, and for barring each non-member."""
    settings = board.settings
    arrivals = sum(board.last_seq(each) > 0 for each in settings.spaces.channels[space])
    new_roles = (role for user, role in roles.items() if not settings.roles.role_in(space, user))
    check_room_for_items(settings, actor, field, sum(1 + arrivals if role else 1 for role in new_roles))


def check_room_for_channel(settings: BoardSettings, space: str, field: str) -> None:
    if len(settings.spaces.sharing_roster(space)) >= SPACE_CHANNELS_MAX:
        raise Refusal(Code.FULL, field, Reason.TOO_MANY_SPACE_CHANNELS)


def is_title_taken(board: BoardState, title: str, channel: str, space: str) -> bool:
    """Return whether another channel has this title or name: in ``space``, or else on the board."""
    settings = board.settings
    if space:
        others = (each for each in settings.spaces.sharing_roster(space) if each != channel)
        return any(title in (each, settings.get(TITLE, each)) for each in others)
    is_name = title in board.streams.by_name and title != channel
    return is_name or settings.channels.by_title(title) not in (None, channel)


def check_move(board: BoardState, actor: Actor, channel: str, space: str) -> None:
    """Refuse an owner's move of a channel into ``space``, or out of its space if that is empty."""
    settings, current = board.settings, board.settings.spaces.space_of(channel)
    if not is_private(settings, channel):
        raise Refusal(Code.FORBIDDEN, "canal", Reason.ONLY_PRIVATE_CHANNELS)
    if settings.spaces.is_roster_shared(channel):
        raise Refusal(Code.FORBIDDEN, "canal", Reason.SPACE_IN_USE)
    check_not_archived(settings, current, "canal")
    if space in ("", channel):
        check_room_for_items(settings, actor, "valor", len(settings.roles.roles_in(current)))
    else:
        check_space(settings, space, "valor")
        if role_of(settings, actor.user, actor.auth, space) != OWNER:
            raise Refusal(Code.FORBIDDEN, "valor")
        check_not_muted(settings, actor, space)
        check_not_archived(settings, space, "valor")
        check_room_for_channel(settings, space, "valor")
        if board.last_seq(channel):  # each newcomer gets an arrival
            check_room_for_items(settings, actor, "valor", len(_newcomers(settings, channel, space)))
    if space != channel and is_title_taken(board, settings.get(TITLE, channel) or channel, channel, space):
        raise Refusal(Code.NAME_IN_USE, "valor", Reason.TITLE_IN_USE)


def _newcomers(settings: BoardSettings, channel: str, space: str) -> set[str]:
    return settings.roles.roles_in(space).keys() - settings.roles.roles_in(channel).keys()


def carried_mutes(settings: BoardSettings, channel: str, space: str, time: float) -> dict[str, float]:
    """Return the end of each mute that a space takes over from a channel that moves in."""
    return {
        name: until
        for name, until in sorted(settings.get_all(MUTED, settings.spaces.roster_of(channel)).items())
        if until > max(time, settings.get(MUTED, space, name) or 0)
        and (settings.roles.role_in(space, name) or settings.webhooks.has_name(name))
    }


def webhooks_lost_by_move(
    settings: BoardSettings, actor: Actor, channel: str, space: str
) -> list[tuple[str, str]]:
    """Return a channel's webhooks whose creators have a lower role, or none, in the space that it moves into."""
    if space in ("", channel):
        return []  # It keeps its roster.
    roles = {user: settings.roles.role_in(space, user) for user in settings.roles.roles_in(channel)}
    return [
        place for place in webhooks_lost_with_roles(settings, actor, channel, roles) if place[0] == channel
    ]


def _drop_blockers(settings: BoardSettings, actor: Actor, channel: str) -> None:
    """Remove those who have blocked the actor, with their bots, from a channel's copy of a roster.

    They would otherwise have to leave each copy separately.
    """
    accounts = {user: settings.bots.account_of(user) for user in settings.roles.roles_in(channel)}
    own = settings.bots.account_of(actor.user)
    dropped = [
        user for user, each in accounts.items() if each != own and not may_enrol(settings, actor, each)
    ]
    for user in sorted(dropped):
        settings.set(ROLE, channel, user, None)
    if dropped:  # only their number, since administrators can't read blocks either
        audit(settings, actor, ROSTER_CHANGED, channel, "", len(dropped), section=ENROLMENT)


def _copy_roster(settings: BoardSettings, space: str, channel: str) -> None:
    for setting in _ROSTER_SETTINGS:
        for user, stored in sorted(settings.get_all(setting, space).items()):
            settings.set(setting, channel, user, stored)


def _move_channel(board: BoardState, actor: Actor, change: SettingChange) -> None:
    """Move a channel into a space, or out if there is no value. Its own name makes it a new space."""
    channel, space = change.subject, str(change.value or "")
    settings, current = board.settings, board.settings.spaces.space_of(channel)
    if space == current:
        return
    check_move(board, actor, channel, space)
    lost = [] if change.keeps_webhooks else webhooks_lost_by_move(settings, actor, channel, space)
    revoke_webhooks(settings, actor, lost)
    if current == channel:
        _clear(settings, channel, SPACE_TITLE, SPACE_CREATOR, JOIN_LINK, BARRED)
    elif current:
        # A move between spaces removes the copy again. Its rows tell the former members' clients.
        _copy_roster(settings, current, channel)
        if space in ("", channel):
            _drop_blockers(settings, actor, channel)
    if space == channel:
        settings.set(SPACE_CREATOR, channel, "", actor.user)
    elif space:
        record_access(board, actor, [channel], _newcomers(settings, channel, space))
        for name, until in carried_mutes(settings, channel, space, actor.time).items():
            settings.set(MUTED, space, name, until)
        _clear(settings, channel, *_ROSTER_SETTINGS, APPROVED)
    if space in ("", channel):
        approve_if_teacher(settings, actor, channel)
    hid_mutes = settings.roles.hides_mutes(channel)
    settings.set(SPACE, channel, "", space or None)
    if hid_mutes:
        hide_mutes(settings, channel)  # They have moved with it.
    audit(settings, actor, SPACE, channel, "", space or None)


on_change(SPACE, ChangeRule(handler=_move_channel))


def _change_space_title(board: BoardState, actor: Actor, change: SettingChange) -> None:
    """Store the title for the space, whichever of its channels the request names."""
    space = board.settings.spaces.space_of(change.subject)
    check_space(board.settings, space, "canal")
    if isinstance(change.value, str) and is_title_taken(board, change.value, space, ""):
        raise Refusal(Code.NAME_IN_USE, "valor")
    apply_change(board, actor, attrs.evolve(change, subject=space))


on_change(SPACE_TITLE, ChangeRule(handler=_change_space_title))


def reset_space(settings: BoardSettings, actor: Actor, space: str) -> None:
    """Remove the mutes, retention limits and non-owners' webhooks, which a squatter may have left."""
    audit(settings, actor, SPACE_RESET, space, "", True)
    for channel in sorted(settings.spaces.sharing_roster(space)):
        _clear(settings, channel, MUTED, KEEP_DAYS, KEEP_POSTS)
        for id_, stored in sorted(settings.get_all(WEBHOOK, channel).items()):
            if role_of(settings, stored.creator, AuthMethod.TOKEN, space) != OWNER:
                settings.set(WEBHOOK, channel, id_, None)


def _clear(settings: BoardSettings, channel: str, *names: AnySetting) -> None:
    for setting in names:
        for which in sorted(settings.get_all(setting, channel)):
            settings.set(setting, channel, which, None)
