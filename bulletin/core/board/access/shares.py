"""Each user's share of the board's limits, so that nobody can use them up for everybody else.

Usage is counted per *holder*: an account with its bots, an invitation, or all names without a password
together. Nothing is counted for administrators, or on a board without accounts.
"""

from collections import Counter
from typing import Final

from bulletin.core.board.access.permissions import has_admin_rights
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.capacity import item_usage
from bulletin.core.board.gates import Gate
from bulletin.core.board.rows import SettingRow
from bulletin.core.board.setting_rules import Scope
from bulletin.core.board.settings import (
    BOT,
    CHANNEL_SHARE,
    DECLARED,
    FILE,
    ITEM_SHARE,
    PASSWORD,
    REACTION,
    REMOVED_TOKEN,
    REPORT,
    STAFF_POSTS,
    TOKEN,
    USAGE,
    USER_SHARE,
    VOTE,
    Setting,
)
from bulletin.core.errors import Code, Reason, Refusal

SHARES_WITHOUT_PASSWORD: Final = 5
"""How many shares all names without a password have together. They can't have one each: anybody can invent names."""

_REASON_OF_SHARE: Final = {
    CHANNEL_SHARE: Reason.CHANNEL_SHARE,
    ITEM_SHARE: Reason.ITEM_SHARE,
    USER_SHARE: Reason.USER_SHARE,
}

# One command can change thousands of values, so their rules are looked up in advance.
_OF_USERS: Final = frozenset(name for name, rule in DECLARED if rule.of_user)
_OF_CHANNELS: Final = frozenset(name for name, rule in DECLARED if rule.scope is Scope.CHANNEL)
_BOUNDED_OTHERWISE: Final = frozenset(
    name
    for name, rule in DECLARED
    if rule.scope is Scope.BOARD or name in (PASSWORD, TOKEN, REMOVED_TOKEN, BOT, REPORT, STAFF_POSTS)
)


def take_share(
    settings: BoardSettings, actor: Actor, share: Setting[int], field: str, holder: str = "", amount: int = 1
) -> None:
    """Count further uses of a share. This changes the state, so it must be a handler's last check.

    :param share: the setting that holds the size of the share.
    :param holder: whose share it is, if not the actor's.
    :raises Refusal: the share is used up.
    """
    _check_share(settings, actor, share, field, holder or actor.owner, amount)
    if _is_counted(settings, actor):
        _add_usage(settings, share, holder or actor.owner, amount)


def check_room(settings: BoardSettings, actor: Actor, field: str) -> None:
    """Refuse to add a value of a setting if the board or the actor's share is full."""
    item_usage(settings).check(field)
    check_item_share(settings, actor, field)


def check_item_share(settings: BoardSettings, actor: Actor, field: str) -> None:
    _check_share(settings, actor, ITEM_SHARE, field, actor.owner)


def has_room_for(settings: BoardSettings, user: str) -> bool:
    """Return whether a value of a setting can be added that counts for this user."""
    holder = user if settings.users.has_password(user) else ""
    return item_usage(settings).has_room() and not _is_used_up(settings, ITEM_SHARE, holder)


def count_items(settings: BoardSettings, actor: Actor) -> None:
    """Count the values of settings that a command has added or removed.

    A reaction, a vote, and a setting of a user count for that user, whoever removes them. Other values count for the actor.
    """
    changes: Counter[str] = Counter()
    is_actor_counted = _is_counted(settings, actor)
    uncounted_without_key = _OF_CHANNELS if actor.revision >= Gate.CHANNEL_VALUES_UNCOUNTED else ()
    for row in settings.added_or_removed:
        if row.setting in _BOUNDED_OTHERWISE:
            continue
        if not row.which and row.setting in uncounted_without_key:
            continue  # a full share doesn't refuse these, so their removal would refund another user without end
        if row.setting == FILE and row.value is None and actor.revision >= Gate.NO_FILE_REFUND:
            continue  # a removed file still counts towards the board's limit
        user = _user_of(row)
        if user or is_actor_counted:
            holder = (user if settings.users.has_password(user) else "") if user else actor.owner
            changes[holder] += -1 if row.value is None else 1
    if actor.revision >= Gate.SHARES and settings.by_subject(PASSWORD):
        for holder, amount in sorted(changes.items()):
            if not settings.users.is_administrator(holder):
                _add_usage(settings, ITEM_SHARE, holder, amount)
    settings.added_or_removed.clear()


def largest_usage(settings: BoardSettings, share: Setting[int]) -> int:
    """Return the most that an invitation, or an account that is not removed, has used of a share."""
    prefix, largest = f"{share} ", 0
    for key, used in settings.get_all(USAGE).items():  # several keys per account, so cheap tests come first
        if used > largest and key.startswith(prefix):
            holder = key.removeprefix(prefix)
            if holder and not settings.users.is_banned(holder):
                largest = used
    return largest


def _user_of(row: SettingRow) -> str:
    """Return the user for whom a value counts, or an empty string if that is the actor."""
    if row.setting == REACTION:
        return row.which.split(" ", 1)[1]
    return row.which if row.setting == VOTE else row.subject if row.setting in _OF_USERS else ""


def _is_used_up(settings: BoardSettings, share: Setting[int], holder: str, amount: int = 1) -> bool:
    allowed: int = settings.get_or_default(share) * (1 if holder else SHARES_WITHOUT_PASSWORD)
    return (settings.get(USAGE, "", f"{share} {settings.bots.account_of(holder)}") or 0) + amount > allowed


def _is_counted(settings: BoardSettings, actor: Actor) -> bool:
    return (
        actor.revision >= Gate.SHARES
        and bool(settings.by_subject(PASSWORD))
        and not has_admin_rights(settings, actor.user, actor.auth)
    )


def _check_share(
    settings: BoardSettings, actor: Actor, share: Setting[int], field: str, holder: str, amount: int = 1
) -> None:
    if _is_used_up(settings, share, holder, amount) and _is_counted(settings, actor):
        raise Refusal(Code.SHARE_USED_UP, field, _REASON_OF_SHARE[share])


def _add_usage(settings: BoardSettings, share: Setting[int], holder: str, amount: int) -> None:
    key = f"{share} {settings.bots.account_of(holder)}"
    used = settings.get(USAGE, "", key) or 0
    if max(0, used + amount) != used:
        settings.set(USAGE, "", key, max(0, used + amount) or None)
