"""The side effects of joining and leaving a public channel.

:mod:`bulletin.core.board.access.joinable` says which channels are joinable, and who may join them.
"""

from bulletin.core.board.access.joinable import is_outside_without_role, self_service_memberships
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import ChangeRule, SettingChange, on_change
from bulletin.core.board.handlers.arrivals import record_join
from bulletin.core.board.settings import (
    FOR_EVERYBODY,
    JOINING,
    JOINING_USED,
    NOTIFY,
    NOTIFY_NONE,
    ROLE,
    STARRED_CHANNEL,
)
from bulletin.core.board.state import BoardState


def _remember_use(board: BoardState, _actor: Actor, change: SettingChange, _previous: object) -> None:
    if change.value:
        board.settings.set(JOINING_USED, "", "", True)


on_change(JOINING, ChangeRule(effect=_remember_use))
# To turn joining on, the page first sets `FOR_EVERYBODY`, then gives people roles, and sets `JOINING` last.
# If it is interrupted, those roles exist without `JOINING`. So the first step must already record the use.
on_change(FOR_EVERYBODY, ChangeRule(effect=_remember_use))


def finish_joining(board: BoardState, actor: Actor, channel: str, user: str) -> None:
    """Record where a user's unread posts begin, after they got their first role in a joinable channel."""
    settings = board.settings
    if is_outside_without_role(settings, user, channel):
        record_join(board, channel, user)
    # Joining unmutes the channel, but being added by somebody else doesn't.
    if user == actor.user and settings.get(NOTIFY, user, channel) == NOTIFY_NONE:
        settings.discard(NOTIFY, user, channel)


def finish_leaving(settings: BoardSettings, channel: str, user: str) -> None:
    """Remove the choices that would keep a channel in the user's sidebar."""
    settings.discard(NOTIFY, user, channel)
    settings.discard(STARRED_CHANNEL, user, channel)


def leave_joined_channels(settings: BoardSettings, guest: str) -> None:
    """End the memberships that would otherwise give a new guest access to public channels."""
    for channel in self_service_memberships(settings, guest):
        settings.set(ROLE, channel, guest, None)
        finish_leaving(settings, channel, guest)
