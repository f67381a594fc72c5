"""The command that creates, changes and deletes a handle, such as ``@oncall``.

Being in a handle gives no access, since its mention reaches only those who can read the channel.
"""

from typing import Final

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.permissions import has_admin_rights
from bulletin.core.board.access.shares import check_room
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import BOARD, Access, CommandRule
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.settings import HANDLE, IN_HANDLE, INVITE_ONLY, PURPOSE, TEAM
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import HANDLES_MAX
from bulletin.core.value_class import value


@value
class HandleChange(Payload):
    """The payload of a command whose target is a handle's name.

    :param people: replaces the handle's people. None keeps them.
    """

    people: list[str] | None
    removes: bool = False


def may_replace_people(settings: BoardSettings, user: str, auth: AuthMethod) -> bool:
    """Return whether a user may change who is in a handle.

    On a team's invite-only board, every member may, so that colleagues can take turns on duty. Elsewhere only
    administrators may, because pupils or strangers could redirect the handle's mentions.
    """
    is_closed_team = settings.policy == INVITE_ONLY and settings.get(PURPOSE) == TEAM
    return (is_closed_team and auth is AuthMethod.TOKEN) or has_admin_rights(settings, user, auth)


def _may_change(settings: BoardSettings, actor: Actor, _command: Command, change: HandleChange) -> bool:
    permits = has_admin_rights if change.removes else may_replace_people
    return permits(settings, actor.user, actor.auth)


def person_error(board: BoardState, user: str) -> Code | None:
    """Return why a user can't be in a handle, or None."""
    if not board.has_user(user) or board.settings.webhooks.has_name(user):
        return Code.NO_SUCH_USER
    return Code.USER_REMOVED if board.settings.users.is_banned(user) else None


def _check_change(board: BoardState, actor: Actor, handle: str, change: HandleChange) -> None:
    settings = board.settings
    is_new = not settings.handles.exists(handle)
    if is_new and not has_admin_rights(settings, actor.user, actor.auth):
        raise Refusal(Code.INVALID_FIELD, "nome", Reason.NO_SUCH_HANDLE)
    if is_new and len(settings.get_all(HANDLE)) >= HANDLES_MAX:
        raise Refusal(Code.FULL, "nome", Reason.TOO_MANY_HANDLES)
    for user in change.people or ():
        if code := person_error(board, user):
            raise Refusal(code, "membros")
    # Only growth needs room, so that a handle's people can still be replaced on a full board.
    if is_new or len(change.people or ()) > len(settings.handles.people_in(handle)):
        check_room(settings, actor, "membros")


def _set_handle(board: BoardState, actor: Actor, command: Command, change: HandleChange) -> None:
    settings, handle = board.settings, command.target
    exists = settings.handles.exists(handle)
    if change.removes:
        if exists:
            settings.set(HANDLE, "", handle, None)
            audit(settings, actor, HANDLE, "", handle, None)
        return
    _check_change(board, actor, handle, change)
    before = set(settings.handles.people_in(handle))
    after = before if change.people is None else set(change.people)
    if not exists:
        settings.set(HANDLE, "", handle, True)
    for user in sorted(before ^ after):
        settings.set(IN_HANDLE, user, handle, True if user in after else None)
    if before != after or not exists:
        audit(settings, actor, IN_HANDLE if exists else HANDLE, "", handle, True)


SET_HANDLE: Final = CommandRule(
    kind=119, payload=HandleChange, handler=_set_handle,
    applies_to=BOARD, needs=Access.NONE, who=_may_change, when_muted=False,
)  # fmt: skip
