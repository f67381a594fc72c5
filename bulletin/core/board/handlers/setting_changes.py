"""The command that changes a setting. It names none: see :mod:`bulletin.core.board.change_rules`."""

from typing import Any, Final

from bulletin.core.board.access.permissions import has_admin_rights
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import SettingChange, change_rule_of
from bulletin.core.board.command_rules import Access, CommandRule, Draft, Target
from bulletin.core.board.commands import AuthMethod, Command, Value
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers import (  # noqa: F401 - importing a module registers its rules
    account_settings,
    anonymous_posts,
    bots,
    channel_deletion,
    channel_settings,
    contact_settings,
    dates,
    guests,
    joining_channels,
    leftovers,
    mutes,
    notification_settings,
    page_url,
    read_positions,
    retention,
    role_settings,
    space_settings,
    uploads,
    webhooks,
)
from bulletin.core.board.setting_rules import Key
from bulletin.core.board.settings import PURGED, RULES
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Refusal


def _is_expiry(actor: Actor, change: SettingChange) -> bool:
    """Return whether a change is the leader's purge of expired posts.

    Only this change may name an inbox as its channel. It is also the only change to a group conversation,
    apart from a member's leaving.
    """
    return (
        change.setting == PURGED
        and actor.auth is AuthMethod.ADMINISTRATOR
        and actor.revision >= Gate.PRIVATE_POSTS_EXPIRE
    )


def _check_names(board: BoardState, actor: Actor, _command: Command, change: SettingChange) -> None:
    """Refuse to change a setting of a channel or a user that does not exist."""
    rule, subject, which = RULES[change.setting], change.subject, change.which
    if _is_expiry(actor, change) and board.has_inbox(subject):
        return
    if subject and rule.of_channel and not board.has_channel(subject):
        raise Refusal(Code.NO_SUCH_CHANNEL, "canal")
    if rule.of_channel:
        board.settings.trash.check_not_hidden(subject, "canal")
    if rule.of_user and not board.has_user(subject):
        raise Refusal(Code.NO_SUCH_USER, "user")
    if rule.key is Key.CHANNEL and change.value is not None and not board.has_channel(which):
        raise Refusal(Code.NO_SUCH_CHANNEL, "qual")
    # A value for a webhook must stay removable after the webhook's revocation.
    names_webhook = change_rule_of(change.setting).takes_webhooks(actor.revision) and (
        board.settings.webhooks.has_name(which) or which in board.settings.get_all(change.setting, subject)
    )
    if rule.key is Key.USER and not names_webhook and not board.has_user(which):
        raise Refusal(Code.NO_SUCH_USER, "qual")


def _may_change(settings: BoardSettings, actor: Actor, _command: Command, change: SettingChange) -> bool:
    rule = change_rule_of(change.setting)
    if settings.groups.is_group(change.subject) and not _is_expiry(actor, change):
        return rule.is_leaving(actor, change) and actor.auth is AuthMethod.TOKEN
    if has_admin_rights(settings, actor.user, actor.auth):
        return True
    if rule.is_leaving(actor, change):
        return actor.auth is not AuthMethod.UNAUTHENTICATED
    return rule.who(settings, actor, change)


def _is_stopped_by_mute(settings: BoardSettings, actor: Actor, change: SettingChange) -> bool:
    """Return whether a muted user tries to manage a channel."""
    return (
        RULES[change.setting].of_channel
        and settings.roles.is_muted(actor.user, change.subject, actor.time)
        and not change_rule_of(change.setting).is_leaving(actor, change)
        and not has_admin_rights(settings, actor.user, actor.auth)
    )


def _change_setting(board: BoardState, actor: Actor, _command: Command, change: SettingChange) -> None:
    if actor.revision >= Gate.WIDER_SANCTIONS and _is_stopped_by_mute(board.settings, actor, change):
        raise Refusal(Code.MUTED, "user")
    rule = change_rule_of(change.setting)
    rule.check(board, actor, change)
    rule.handler(board, actor, change)


SET: Final = CommandRule(
    kind=6, payload=SettingChange, handler=_change_setting,
    applies_to=Target(_check_names, "ajuste"), needs=Access.NONE, who=_may_change, when_muted=True,
    for_guests=True,
)  # fmt: skip


def draft_change(setting: str, subject: str, which: str, value: Value, **options: Any) -> Draft:
    return SET.draft("", SettingChange(setting, subject, which, value, **options))
