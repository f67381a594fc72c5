"""The rules of ``set`` for notification levels, pauses and push subscriptions."""

from bulletin.core.board.actor import Actor
from bulletin.core.board.change_rules import (
    ChangeRule,
    SettingChange,
    apply_change,
    is_own_setting,
    on_change,
    with_end_time,
)
from bulletin.core.board.handlers.read_positions import PER_CONVERSATION
from bulletin.core.board.settings import NOTIFY, PAUSE, PUSH, VAPID_KEY
from bulletin.core.board.state import BoardState

on_change(NOTIFY, PER_CONVERSATION)


def _pause(board: BoardState, actor: Actor, change: SettingChange) -> None:
    apply_change(board, actor, with_end_time(actor, change))


on_change(PAUSE, ChangeRule(handler=_pause))


def _store_first_key(board: BoardState, _actor: Actor, change: SettingChange) -> None:
    if board.settings.get(VAPID_KEY) is None:  # a new key would void all subscriptions
        board.settings.set(VAPID_KEY, "", "", VAPID_KEY.decode(change.value))


on_change(VAPID_KEY, ChangeRule(handler=_store_first_key))


def _change_subscription(board: BoardState, _actor: Actor, change: SettingChange) -> None:
    """Store or remove a login's push subscription. A browser has only one, which its latest user takes."""
    settings = board.settings
    subscription = PUSH.decode(change.value)
    if settings.get(PUSH, change.subject, change.which) == subscription:
        return
    if subscription is not None:
        for user, token in sorted(settings.attention.subscribed_logins[subscription.endpoint]):
            settings.set(PUSH, user, token, None)
    settings.set(PUSH, change.subject, change.which, subscription)


on_change(PUSH, ChangeRule(who=is_own_setting, handler=_change_subscription))
