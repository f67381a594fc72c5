"""Applies the setup's choices: its settings, and the demotion and removal of earlier accounts."""

from collections.abc import Iterable, Mapping
from typing import Any

from bulletin.core.board.actor import Actor
from bulletin.core.board.change_rules import SettingChange, change_rule_of
from bulletin.core.board.settings import BANNED, MEMBER, PASSWORD, ROLE, RULES, any_setting
from bulletin.core.board.state import BoardState


def earlier_accounts(board: BoardState) -> list[str]:
    """Return the accounts and bots that would stay in without an invitation, oldest first.

    Nobody can log in to an imported account until an administrator hands it over.
    """
    settings = board.settings
    names = (
        name
        for name in settings.by_subject(PASSWORD)
        if board.has_user(name)
        and not settings.users.is_unclaimed(name)
        and not (settings.users.is_banned(name) or settings.users.is_banned(settings.bots.account_of(name)))
    )
    return sorted(names, key=lambda name: board.streams.by_name[name].number)


def chosen_settings(channel: str, chosen: Mapping[str, Any]) -> list[SettingChange]:
    return [
        SettingChange(any_setting(setting), channel if RULES[setting].of_channel else "", "", value)
        for setting, value in chosen.items()
    ]


def takeover(board: BoardState, founder: str, channel: str, removed_count: int) -> list[SettingChange]:
    """Return the changes that demote a channel's staff, and remove the oldest accounts. The founder's stay."""
    settings = board.settings
    own = settings.bots.with_bots(founder)
    roles = sorted(settings.roles.roles_in(channel).items())
    demoted = [user for user, role in roles if role != MEMBER and user not in own]
    oldest = earlier_accounts(board)[:removed_count] if removed_count else []
    # A bot loses its access with its owner.
    removed = [user for user in oldest if user != founder and not settings.bots.owner_of(user)]
    return [
        # The setup has a choice of its own for webhooks.
        *(SettingChange(ROLE, channel, user, MEMBER, keeps_webhooks=True) for user in demoted),
        *(SettingChange(BANNED, "", user, True, keeps_webhooks=True) for user in removed),
    ]


def apply_changes(board: BoardState, founder: Actor, changes: Iterable[SettingChange]) -> None:
    """Store values with the effects that ``set`` has, but without its checks and its audit entry."""
    for change in changes:
        previous = board.settings.get(change.setting, change.subject, change.which)
        board.settings.set(change.setting, change.subject, change.which, change.value)
        change_rule_of(change.setting).effect(board, founder, change, previous)
