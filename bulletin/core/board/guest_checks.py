"""Applies the rules for guests (:mod:`bulletin.core.board.access.guests`) to each kind of command.

A command that needs access to a channel is open to the guests who have a role there. Any other is refused
unless it declares ``for_guests``, so a new one is not open to guests by accident.

The rules that were introduced together with guests need no gate, since no earlier level has guests.
"""

from collections.abc import Callable, Iterable
from typing import Any, Final, NoReturn

from bulletin.core.board.access.guests import sees
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.command_rules import COMMAND_RULES, Access, CommandRule
from bulletin.core.board.commands import AuthMethod, Command
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers import (
    accounts,
    group_conversations,
    posts,
    spaces,
)
from bulletin.core.board.handlers.setting_changes import SET
from bulletin.core.board.settings import ROLE, RULES, SPACE
from bulletin.core.errors import Code, Reason, Refusal


def check_guests(settings: BoardSettings, actor: Actor, command: Command, payload: Any) -> None:
    """Refuse what a guest may not do, and a private message to a guest who can't read it or see its sender."""
    # Without a token, only the operator, webhooks and those who log in act on an invite-only board.
    if not settings.guests.names or actor.auth is not AuthMethod.TOKEN:
        return
    rule = COMMAND_RULES[command.kind]
    if rule is posts.SEND or (rule is posts.EDIT and payload.inbox and command.message):
        check_conversation(settings, actor.user, command.target)
    if rule is posts.SEND and settings.guests.has_ended(command.target, actor.time):
        raise Refusal(Code.FORBIDDEN, "receptor", Reason.RECIPIENT_ENDED)
    if actor.user in settings.guests.names and rule.needs is Access.NONE:
        if not rule.for_guests:
            _refuse()
        if rule in _CHECKS:
            _CHECKS[rule](settings, actor, command, payload)


def may_converse(settings: BoardSettings, user: str, other: str) -> bool:
    return sees(settings, user, other) and sees(settings, other, user)


def check_conversation(settings: BoardSettings, sender: str, recipient: str) -> None:
    if not may_converse(settings, sender, recipient):
        raise Refusal(Code.FORBIDDEN, "receptor", Reason.GUEST_OUT_OF_REACH)


def _refuse() -> NoReturn:
    raise Refusal(Code.FORBIDDEN, "user", Reason.NOT_FOR_GUESTS)


def _require_seen(settings: BoardSettings, actor: Actor, users: Iterable[str], field: str) -> None:
    if not all(sees(settings, actor.user, user) for user in users):
        raise Refusal(Code.FORBIDDEN, field, Reason.GUEST_OUT_OF_REACH)


def _require_role(settings: BoardSettings, actor: Actor, channel: str) -> None:
    if settings.roles.role_in(channel, actor.user) is None:
        _refuse()


def _check_new_channel(settings: BoardSettings, actor: Actor, command: Command, _kind: object) -> None:
    _require_role(
        settings, actor, command.target
    )  # Clients also send this command for a channel that exists.


def _check_group(
    settings: BoardSettings, actor: Actor, _command: Command, group: group_conversations.GroupMembers
) -> None:
    _require_seen(settings, actor, group.others, "membros")


def _check_roster(
    settings: BoardSettings, actor: Actor, command: Command, change: spaces.RosterChange
) -> None:
    if actor.revision >= Gate.GUESTS_OPEN_NOTHING:
        _require_role(settings, actor, command.target)
    _require_seen(settings, actor, (user for user, role in change.roles if role), "membros")


def _check_setting(settings: BoardSettings, actor: Actor, _command: Command, change: SettingChange) -> None:
    if change.setting == SPACE:
        _refuse()
    # A guest needs a role even for the changes that members can make without one. Otherwise a guest could set
    # the topic of a public channel without an owner, or find out by "leaving" that a channel is in the trash.
    is_exempt = (change.setting, change.value) == (ROLE, None) and actor.revision < Gate.GUESTS_OPEN_NOTHING
    if RULES[change.setting].of_channel and not is_exempt:
        _require_role(settings, actor, change.subject)
    if change.setting == ROLE and change.value:
        _require_seen(settings, actor, [change.which], "qual")


_CHECKS: Final[dict[CommandRule[Any], Callable[[BoardSettings, Actor, Command, Any], None]]] = {
    accounts.CREATE_CHANNEL: _check_new_channel,
    group_conversations.OPEN_GROUP: _check_group,
    spaces.CHANGE_ROSTER: _check_roster,
    SET: _check_setting,
}
"""Further limits on the commands that are open to guests."""
