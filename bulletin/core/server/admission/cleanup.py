"""Decides which writes may use a full disk's reserve: those that let staff stop a flood and delete it."""

from bulletin.core.board.access.permissions import check_permission, is_moderator
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.accounts import LOGIN
from bulletin.core.board.handlers.trash import owns_trashed
from bulletin.core.board.settings import TRASHED
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.table import Credential, Write
from bulletin.core.server.admission.traffic import sender_of
from bulletin.core.server.request_steps import Request


def full_disk_refusal(request: Request, settings: BoardSettings, time: float) -> Refusal:
    """Refuse a write barred from the reserve. The page asks for a password only after `NOT_AUTHORIZED`."""
    login = request.operation
    if isinstance(login, Write) and login.credential is Credential.NAME and request.incoming.token is None:
        code = check_permission(settings, LOGIN, login.user, request.auth_method, "", time)
        if code in (Code.NOT_AUTHORIZED, Code.USER_REMOVED):
            return Refusal(code, "user")
    return request.refusal(Code.DISK_FULL)


def reserve_share(request: Request, settings: BoardSettings, time: float) -> float:
    """Return how much of the reserve a write may use, from 0 to 1.

    Any member can own a channel, so moderators leave half of it to the administrators.
    """
    write = request.operation
    if not isinstance(write, Write):
        return 0.0
    if write.credential is Credential.ID_TOKEN:
        return 0.25  # Its user is not known yet. Only a verified ID token leads to a write.
    if (channels := write.cleanup_scope(settings)) is None:
        return 0.0
    name, is_proven = sender_of(request, settings, time)
    if write.credential is Credential.PASSWORD:
        name, is_proven = write.user, True  # Only the right password leads to a write.
    if request.auth_method is AuthMethod.ADMINISTRATOR or (
        is_proven and settings.users.is_administrator(name)
    ):
        return 1.0
    return 0.5 * (is_proven and any(_may_clean_up(settings, name, each) for each in channels))


def _may_clean_up(settings: BoardSettings, user: str, channel: str) -> bool:
    if settings.get(TRASHED, channel) is not None:  # A trashed channel has no moderators.
        return owns_trashed(settings, user, AuthMethod.TOKEN, channel)
    return is_moderator(settings, user, AuthMethod.TOKEN, channel)
