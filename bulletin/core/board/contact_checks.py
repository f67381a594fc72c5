"""Applies the contact rule (:mod:`bulletin.core.board.access.contact`) to each kind of command.

A command that writes in a channel is checked by default. Any other that shows something privately, or gives
somebody access, needs an entry in `_CHECKS` or a branch in `_check_setting`. Taking something back is always
allowed: a payload whose field ``removes`` is true skips every check.

No gate is needed, since no earlier level stores a restriction.
"""

from collections.abc import Callable, Iterable
from typing import Any, Final

from bulletin.core.board.access.contact import allows_conversation, channel_obstacle, has_teacher_rights
from bulletin.core.board.access.joinable import is_own_join
from bulletin.core.board.access.permissions import rank_of
from bulletin.core.board.actor import Actor
from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.command_rules import COMMAND_RULES, Access, CommandRule
from bulletin.core.board.commands import AuthMethod, Command
from bulletin.core.board.handlers import (
    accounts,
    group_conversations,
    joining,
    marks,
    posts,
    spaces,
    trash,
    webhooks,
)
from bulletin.core.board.handlers.setting_changes import SET
from bulletin.core.board.settings import ARCHIVED, PRIVATE, ROLE, SPACE, SPACE_TITLE, TITLE, TOPIC, WEBHOOK
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal


def check_contact(board: BoardState, actor: Actor, command: Command, payload: object) -> None:
    """Refuse a command that the board's restriction forbids. The operator is exempt."""
    if actor.auth is AuthMethod.ADMINISTRATOR or getattr(payload, "removes", False):
        return
    rule = COMMAND_RULES[command.kind]
    if rule in _CHECKS:
        _CHECKS[rule](board, actor, command, payload)
    elif rule.needs in (Access.WRITE, Access.POST):
        _require_channel(board, command.target)


def _require_channel(board: BoardState, channel: str, guest: str = "") -> None:
    if reason := channel_obstacle(board.settings, board.settings.contact_restriction, channel, guest):
        raise Refusal(Code.FORBIDDEN, "canal", reason)


def _require_conversation(board: BoardState, members: list[str], field: str) -> None:
    if not allows_conversation(board.settings, board.settings.contact_restriction, members):
        raise Refusal(Code.FORBIDDEN, field, Reason.CONTACT_RESTRICTED)


def _require_teacher(board: BoardState, actor: Actor, *_command: object) -> None:
    if not has_teacher_rights(board.settings, actor):
        raise Refusal(Code.FORBIDDEN, "user", Reason.TEACHERS_ONLY)


def _require_recipients(board: BoardState, members: list[str], field: str) -> None:
    # The handler has a more helpful refusal for an unknown or removed user.
    if all(board.has_user(user) and not board.settings.users.is_banned(user) for user in members):
        _require_conversation(board, members, field)


def _check_publish(board: BoardState, actor: Actor, command: Command, _extras: object) -> None:
    creator = ""
    if actor.auth is AuthMethod.WEBHOOK and isinstance(command.auth, bytes):
        # Its creator could otherwise leave the channel, and keep writing to the one who stays.
        creator = board.settings.get_all(WEBHOOK, command.target)[command.auth.hex()].creator
    _require_channel(board, command.target, creator)


def _check_send(board: BoardState, actor: Actor, command: Command, _extras: object) -> None:
    _require_recipients(board, [actor.user, command.target], "receptor")


def _check_edit_recipients(board: BoardState, actor: Actor, command: Command, edit: posts.PostEdit) -> None:
    if command.message and edit.inbox:
        _require_conversation(board, [actor.user, command.target], "receptor")
    elif command.message:
        _require_channel(board, command.target)


def _check_reaction(board: BoardState, actor: Actor, command: Command, reaction: marks.Reaction) -> None:
    if reaction.inbox:
        _require_conversation(board, [actor.user, actor.findings.author], "seq")
    else:
        _require_channel(board, command.target)


def _check_vote(board: BoardState, _actor: Actor, command: Command, vote: marks.Vote) -> None:
    if vote.choices:
        _require_channel(board, command.target)


def _check_group(
    board: BoardState, actor: Actor, _command: Command, group: group_conversations.GroupMembers
) -> None:
    _require_recipients(board, [actor.user, *group.others], "membros")


def _check_webhook(
    board: BoardState, _actor: Actor, command: Command, change: webhooks.WebhookChange
) -> None:
    if change.name:
        _require_channel(board, command.target)


def _check_new_channel(board: BoardState, actor: Actor, command: Command, _kind: object) -> None:
    if not board.has_channel(command.target):  # Clients also send this command for a channel that exists.
        _require_teacher(board, actor)


def _check_join_link(
    board: BoardState, actor: Actor, _command: Command, link: joining.JoinLinkChange
) -> None:
    if link.days:
        _require_teacher(board, actor)


def _check_roles(board: BoardState, actor: Actor, channel: str, roles: Iterable[tuple[str, object]]) -> None:
    if any(rank_of(role) > rank_of(board.settings.roles.role_in(channel, user)) for user, role in roles):
        _require_teacher(board, actor)


def _check_roster(board: BoardState, actor: Actor, command: Command, change: spaces.RosterChange) -> None:
    if not is_own_join(board.settings, actor, command.target, dict(change.roles)):
        _check_roles(board, actor, command.target, change.roles)


def _check_setting(board: BoardState, actor: Actor, _command: Command, change: SettingChange) -> None:
    settings, setting, channel = board.settings, change.setting, change.subject
    if has_teacher_rights(settings, actor) or change.value == settings.get(setting, channel, change.which):
        return
    reopens_space = setting == ARCHIVED and not change.value and settings.spaces.is_space(channel)
    if setting == ROLE:
        _check_roles(board, actor, channel, [(change.which, change.value)])
    elif setting in (TOPIC, TITLE, SPACE_TITLE) and change.value:
        _require_channel(board, channel)
    elif setting in (SPACE, PRIVATE) or reopens_space:
        # With PRIVATE, an owner could make a channel public for the moment of each post.
        _require_teacher(board, actor)


_CHECKS: Final[dict[CommandRule[Any], Callable[[BoardState, Actor, Command, Any], None]]] = {
    posts.PUBLISH: _check_publish,
    posts.SEND: _check_send,
    posts.EDIT: _check_edit_recipients,
    marks.REACT: _check_reaction,
    marks.CAST_VOTE: _check_vote,
    group_conversations.OPEN_GROUP: _check_group,
    webhooks.CHANGE_WEBHOOK: _check_webhook,
    accounts.CREATE_CHANNEL: _check_new_channel,
    spaces.CREATE_SPACE: _require_teacher,
    spaces.ADD_SPACE_CHANNEL: _require_teacher,
    spaces.CHANGE_ROSTER: _check_roster,
    joining.CHANGE_JOIN_LINK: _check_join_link,
    trash.RESTORE: _require_teacher,  # An owner could hide a public channel between its posts.
    SET: _check_setting,
}
