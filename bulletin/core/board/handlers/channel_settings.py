"""The rules of ``set`` for a channel's topic, title and kind, and for archiving it."""

from typing import Final

from bulletin.core.board.access.audit_log import audit_side_effects
from bulletin.core.board.access.contact import approve_if_teacher
from bulletin.core.board.access.guests import guests_in, may_open_channels
from bulletin.core.board.access.permissions import check_channel_kind, is_claimed, is_moderator, is_private
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.capacity import channel_usage
from bulletin.core.board.change_rules import ChangeRule, SettingChange, is_declared_writer, on_change
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.roles import assign_role
from bulletin.core.board.handlers.space_settings import check_not_archived, check_space, is_title_taken
from bulletin.core.board.setting_values import AuthoredTopic
from bulletin.core.board.settings import (
    ANNOUNCEMENTS,
    ANNOUNCING,
    ARCHIVED,
    PRIVATE,
    ROLE,
    THREADED,
    TITLE,
    TOPIC,
    TOPIC_AUTHOR,
)
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal

_REPLACED_KIND: Final = {ANNOUNCEMENTS: THREADED, THREADED: ANNOUNCEMENTS}


def _may_set_topic(settings: BoardSettings, actor: Actor, change: SettingChange) -> bool:
    if is_claimed(settings, change.subject) or settings.channels.restricts_posting(change.subject):
        return is_declared_writer(settings, actor, change)
    return not is_private(settings, change.subject)


def _check_may_describe(board: BoardState, actor: Actor, change: SettingChange) -> None:
    """Refuse a topic or title from a muted user, or from a non-moderator if the channel is archived."""
    if actor.revision < Gate.TOPICS_RESTRICTED:
        return
    settings, channel = board.settings, change.subject
    is_operator = actor.auth is AuthMethod.ADMINISTRATOR
    if not is_operator and settings.roles.is_muted(actor.user, channel, actor.time):
        raise Refusal(Code.MUTED, "user")
    if settings.spaces.is_archived(channel) and not is_moderator(settings, actor.user, actor.auth, channel):
        raise Refusal(Code.FORBIDDEN, "ajuste")


def _record_topic_author(board: BoardState, actor: Actor, change: SettingChange, previous: object) -> None:
    topic = TOPIC.decode(change.value)
    if actor.revision >= Gate.TOPIC_AUTHOR_STORED and (topic is not None or previous is not None):
        authorship = AuthoredTopic(actor.user, topic) if actor.user and topic else None
        board.settings.set(TOPIC_AUTHOR, change.subject, "", authorship)


on_change(TOPIC, ChangeRule(who=_may_set_topic, check=_check_may_describe, effect=_record_topic_author))


def _check_title(board: BoardState, actor: Actor, change: SettingChange) -> None:
    _check_may_describe(board, actor, change)
    space = board.settings.spaces.space_of(change.subject)
    if isinstance(change.value, str) and is_title_taken(board, change.value, change.subject, space):
        raise Refusal(Code.NAME_IN_USE, "valor", Reason.TITLE_IN_USE if space else None)


on_change(TITLE, ChangeRule(check=_check_title))


def _check_new_kind(board: BoardState, actor: Actor, change: SettingChange) -> None:
    """Refuse to turn a channel into a kind that the user may not create."""
    settings = board.settings
    old = {setting: settings.get(setting, change.subject) is not None for setting in (PRIVATE, *ANNOUNCING)}
    if change.setting != THREADED:
        new = old | {change.setting: change.value is not None}
    else:
        new = old | {ANNOUNCEMENTS: old[ANNOUNCEMENTS] and change.value is None}
    if new != old:
        check_channel_kind(
            settings,
            actor.user,
            actor.auth,
            private=new[PRIVATE],
            announcements=any(new[setting] for setting in ANNOUNCING),
        )


def _remove_replaced_kind(board: BoardState, _actor: Actor, change: SettingChange, _previous: object) -> None:
    if change.value and change.setting in _REPLACED_KIND:
        board.settings.discard(_REPLACED_KIND[change.setting], change.subject)


for _kind in (THREADED, *ANNOUNCING):
    on_change(_kind, ChangeRule(check=_check_new_kind, effect=_remove_replaced_kind))


def _check_privacy(board: BoardState, actor: Actor, change: SettingChange) -> None:
    settings, channel = board.settings, change.subject
    if not change.value and settings.spaces.space_of(channel):
        raise Refusal(Code.FORBIDDEN, "canal", Reason.SPACE_IS_PRIVATE)
    if not change.value and is_private(settings, channel) and not may_open_channels(settings, actor):
        raise Refusal(Code.FORBIDDEN, "user", Reason.GUEST_OPENS_CHANNEL)
    _check_new_kind(board, actor, change)
    # A mistyped name would otherwise remove the guest who was meant to stay.
    if not all(settings.roles.role_in(channel, user) for user in change.kept_guests):
        raise Refusal(Code.INVALID_FIELD, "manter_visitantes", Reason.KEPT_GUEST_OUTSIDE)


def guests_to_drop(settings: BoardSettings, actor: Actor, change: SettingChange) -> list[str]:
    """Return the guests who lose a public channel when it becomes private.

    A guest who makes that change stays.
    """
    kept = {settings.bots.account_of(actor.user), *change.kept_guests}
    return [user for user in guests_in(settings, change.subject) if user not in kept]


def _finish_closing(board: BoardState, actor: Actor, change: SettingChange, previous: object) -> None:
    if not change.value or previous:
        return
    settings, channel = board.settings, change.subject
    approve_if_teacher(settings, actor, channel)
    if actor.revision >= Gate.PRIVATE_DROPS_GUESTS:
        # In a public channel, a guest's role only gave them the access that all members of the board had.
        # Those members now lose that access, so the guests lose it too.
        dropped = guests_to_drop(settings, actor, change)
        for guest in dropped:
            assign_role(board, actor, channel, guest, None)
        audit_side_effects(settings, actor, ((ROLE, channel, guest, None) for guest in dropped))


on_change(PRIVATE, ChangeRule(check=_check_privacy, effect=_finish_closing))


def _check_archiving(board: BoardState, actor: Actor, change: SettingChange) -> None:
    if change.whole_space:
        check_space(board.settings, change.subject, "canal")
    elif board.settings.spaces.is_roster_shared(change.subject):
        raise Refusal(Code.FORBIDDEN, "canal", Reason.ARCHIVES_WHOLE_SPACE)
    if not change.value:
        _check_unarchiving(board, actor, change.subject)


def _check_unarchiving(board: BoardState, actor: Actor, channel: str) -> None:
    """Refuse if the channel's space stays archived, or if the board has no room for more active channels."""
    settings, space = board.settings, board.settings.spaces.space_of(channel)
    if space and space != channel:
        check_not_archived(settings, space, "canal")
    if settings.spaces.is_archived(channel) and actor.revision >= Gate.ONLY_ACTIVE_CHANNELS_COUNTED:
        check_room_to_unarchive(board, actor, channel, "ajuste")


def check_room_to_unarchive(board: BoardState, actor: Actor, name: str, field: str) -> None:
    """Check the limit of channels for an archived channel, and for those that are archived only with it."""
    settings = board.settings
    inheriting = sum(not settings.get(ARCHIVED, each) for each in settings.spaces.channels[name])
    channel_usage(board.streams, settings, actor.revision).check(field, 1 + inheriting)


on_change(ARCHIVED, ChangeRule(check=_check_archiving))
