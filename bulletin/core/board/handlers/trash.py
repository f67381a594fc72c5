"""The commands that move a space or a channel to the trash, restore it, and delete it from there.

Nothing is moved. The channels are only hidden (:mod:`bulletin.core.board.subjects.trash`), so their names
stay taken, their attachments count towards quotas, and erasure and personal export still find their posts.
"""

from typing import Final

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.guests import may_open_channels
from bulletin.core.board.access.permissions import has_admin_rights, role_of
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import (
    BOARD,
    CHANNEL,
    Access,
    CommandRule,
    Target,
    in_channel,
    operator_only,
)
from bulletin.core.board.commands import AuthMethod, Command, Payload
from bulletin.core.board.gates import Gate
from bulletin.core.board.handlers.bot_membership import enforce_in_channel
from bulletin.core.board.handlers.channel_deletion import (
    begin_deletion,
    check_may_leave_trash,
    close_channel,
    stored_name,
)
from bulletin.core.board.handlers.channel_settings import check_room_to_unarchive
from bulletin.core.board.handlers.space_settings import check_not_muted, check_space
from bulletin.core.board.setting_values import Trashed
from bulletin.core.board.settings import ARCHIVED, OWNER, PRIVATE, REMOVED, TRASHED
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.value_class import value

TRASH_SECONDS: Final = 30 * 86_400


@value
class TrashScope(Payload):
    """The payload of a command that trashes a channel or, with ``whole_space``, the space of that name."""

    whole_space: bool = False


def _check_visible(board: BoardState, actor: Actor, command: Command, scope: TrashScope) -> None:
    CHANNEL.check(board, actor, command, scope)
    board.settings.trash.check_not_hidden(command.target, "canal")


def _trash(board: BoardState, actor: Actor, command: Command, scope: TrashScope) -> None:
    settings, name = board.settings, command.target
    check_not_muted(settings, actor, name)
    if scope.whole_space:
        check_space(settings, name, "canal")
    elif settings.spaces.is_space(name):
        raise Refusal(Code.FORBIDDEN, "canal", Reason.TRASHES_WHOLE_SPACE)
    trashed = Trashed(
        by=stored_name(actor),
        time=actor.time,
        by_administrator=has_admin_rights(settings, actor.user, actor.auth),
        was_private=settings.get(PRIVATE, name) is not None,
        was_archived=settings.get(ARCHIVED, name) is not None,
    )
    settings.set(TRASHED, name, "", trashed)
    close_channel(settings, name)
    _audit_removal(settings, actor, TRASHED, name)


def _audit_removal(settings: BoardSettings, actor: Actor, action: str, name: str) -> None:
    """Log a space with its title, since nothing else will say that it was a space."""
    has_title = settings.spaces.is_space(name) and actor.revision >= Gate.AUDIT_NAMES_OUTCOMES
    audit(settings, actor, action, name, "", settings.spaces.space_label(name) if has_title else True)


TRASH: Final = CommandRule(
    kind=80, payload=TrashScope, handler=_trash,
    applies_to=Target(_check_visible, "canal"), needs=Access.NONE, when_muted=True,
    who=in_channel(lambda settings, user, auth, name: role_of(settings, user, auth, name) == OWNER),
    for_guests=True,
)  # fmt: skip


def owns_trashed(settings: BoardSettings, user: str, auth: AuthMethod, name: str) -> bool:
    """Return whether a user is an administrator, or would own a trashed item after its restoration."""
    if has_admin_rights(settings, user, auth):
        return True
    roles, account = settings.roles.stored_roles_in(name), settings.bots.account_of(user)
    # A bot leaves a private channel to which its owner has lost access in the meantime.
    has_access = account in roles or settings.users.is_administrator(account)
    stays = has_access or not settings.get_all(TRASHED, name)[""].was_private
    return auth is AuthMethod.TOKEN and roles.get(user) == OWNER and stays


def _check_trashed(board: BoardState, _actor: Actor, command: Command, _payload: None) -> None:
    settings, name = board.settings, command.target
    if settings.get(TRASHED, name) is None:
        _check_space_not_trashed(settings, name)
        raise Refusal(Code.NO_SUCH_CHANNEL, "canal", Reason.NOT_IN_TRASH)


def _check_space_not_trashed(settings: BoardSettings, channel: str) -> None:
    space = settings.spaces.roster_of(channel)
    if space != channel and settings.get(TRASHED, space) is not None:
        raise Refusal(Code.FORBIDDEN, "canal", Reason.SPACE_IN_TRASH)


_TRASHED_ITEM: Final = Target(_check_trashed, "canal")


def _restore(board: BoardState, actor: Actor, command: Command, _payload: None) -> None:
    settings, name = board.settings, command.target
    trashed, space = settings.get_all(TRASHED, name)[""], settings.spaces.roster_of(name)
    check_not_muted(settings, actor, name)
    if settings.trash.is_deleting(name):
        raise Refusal(Code.FORBIDDEN, "canal", Reason.BEING_DELETED)
    check_may_leave_trash(settings, actor, [name])
    _check_space_not_trashed(settings, name)
    if not (trashed.was_private or may_open_channels(settings, actor)):
        raise Refusal(Code.FORBIDDEN, "user", Reason.GUEST_OPENS_CHANNEL)
    if not trashed.was_archived and (space == name or not settings.spaces.is_archived(space)):
        check_room_to_unarchive(board, actor, name, "canal")
    settings.set(TRASHED, name, "", None)
    settings.set(PRIVATE, name, "", trashed.was_private or None)
    settings.set(ARCHIVED, name, "", trashed.was_archived or None)
    enforce_in_channel(board, actor, name)
    audit(settings, actor, TRASHED, name, "", None)


RESTORE: Final[CommandRule[None]] = CommandRule(
    kind=81, payload=None, handler=_restore,
    applies_to=_TRASHED_ITEM, needs=Access.NONE, who=in_channel(owns_trashed), when_muted=True,
    for_guests=True,
)  # fmt: skip


def _delete(board: BoardState, actor: Actor, command: Command, _payload: None) -> None:
    settings, name = board.settings, command.target
    check_not_muted(settings, actor, name)
    check_may_leave_trash(settings, actor, settings.trash.covered_by(name))
    if not settings.trash.is_deleting(name):
        begin_deletion(settings, stored_name(actor), name)
        _audit_removal(settings, actor, REMOVED, name)


DELETE_TRASHED: Final[CommandRule[None]] = CommandRule(
    kind=82, payload=None, handler=_delete,
    applies_to=_TRASHED_ITEM, needs=Access.NONE, who=in_channel(owns_trashed), when_muted=True,
    for_guests=True,
)  # fmt: skip


@value
class TrashExpiry(Payload):
    """The payload of the leader's command that deletes an item if it is due at this trusted ``time``."""

    time: float


def is_due(settings: BoardSettings, name: str, time: float) -> bool:
    """Return whether an item has spent its time in the trash, and its deletion has yet to begin."""
    trashed = settings.get(TRASHED, name)
    is_old = trashed is not None and trashed.time + TRASH_SECONDS <= time
    return is_old and not settings.trash.is_deleting(name)


def _expire(board: BoardState, _actor: Actor, command: Command, expiry: TrashExpiry) -> None:
    settings, name = board.settings, command.target
    if is_due(settings, name, expiry.time):  # It may have been restored since the leader chose it.
        begin_deletion(settings, settings.get_all(TRASHED, name)[""].by, name)


EXPIRE_TRASHED: Final = CommandRule(
    kind=83, payload=TrashExpiry, handler=_expire,
    applies_to=BOARD, needs=Access.NONE, who=operator_only, when_muted=True,
)  # fmt: skip
