"""The rules of ``set`` for muting a user or a webhook, in a channel or on the whole board."""

import attrs

from bulletin.core.board.access.permissions import role_of
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import (
    ChangeRule,
    SettingChange,
    apply_change,
    is_declared_writer,
    on_change,
    with_end_time,
)
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.gates import Gate
from bulletin.core.board.settings import MODERATOR, MUTED, OWNER
from bulletin.core.board.state import BoardState


def _may_mute(settings: BoardSettings, actor: Actor, change: SettingChange) -> bool:
    channel, muted = change.subject, change.which
    if not is_declared_writer(settings, actor, change):
        return False
    if actor.revision >= Gate.ADMINISTRATORS_UNMUTABLE and settings.users.is_administrator(muted):
        return False  # an owner could otherwise keep administrators from moderating the channel
    protected = (OWNER, MODERATOR) if settings.spaces.space_of(channel) else (OWNER,)
    is_owner = role_of(settings, actor.user, actor.auth, channel) == OWNER
    return is_owner or role_of(settings, muted, AuthMethod.TOKEN, channel) not in protected


def _mute(board: BoardState, actor: Actor, change: SettingChange) -> None:
    """Store when a mute ends. A mute in a space's channel applies to the whole space."""
    roster = board.settings.spaces.roster_of(change.subject)
    mute = attrs.evolve(with_end_time(actor, change), subject=roster)
    stored_end = board.settings.get(MUTED, roster, mute.which) or 0.0
    shortens = isinstance(mute.value, int | float) and mute.value < stored_end
    if not (shortens and mute.only_higher and actor.revision >= Gate.LONGER_MUTES_KEPT):
        apply_change(board, actor, mute)


def _expired_mutes(board: BoardState, actor: Actor, change: SettingChange) -> list[str]:
    mutes = board.settings.get_all(MUTED, change.subject)
    return [name for name, until in mutes.items() if until <= actor.time and name != change.which]


on_change(
    MUTED,
    ChangeRule(takes_webhooks=lambda _: True, who=_may_mute, handler=_mute, obsolete_keys=_expired_mutes),
)
