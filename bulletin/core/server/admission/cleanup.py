"""Decides which writes may use a full disk's reserve: those that let staff stop a flood and delete it."""

from typing import Final

from bulletin.core.board.access.permissions import check_permission, is_moderator
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.accounts import LOGIN
from bulletin.core.board.settings import BANNED, KEEP_DAYS, KEEP_POSTS, MUTED, RATE_LIMITED, REMOVED, ROLE
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.errors import Code, Refusal
from bulletin.core.server.admission.traffic import sender_of
from bulletin.core.server.request_steps import Request
from bulletin.core.wire.bot_requests import RevokeBot
from bulletin.core.wire.erasure_requests import EraseUser
from bulletin.core.wire.login_requests import EndLogins, ExtendLogin, ListLockouts
from bulletin.core.wire.people_requests import DeleteRecent
from bulletin.core.wire.report_requests import CloseReport
from bulletin.core.wire.requests import EditPost, Login, PasswordLogin
from bulletin.core.wire.setting_requests import SetSetting
from bulletin.core.wire.sso_requests import SsoLogin
from bulletin.core.wire.traffic_requests import ListBusiest
from bulletin.core.wire.webhook_requests import RevokeWebhook

_SETTINGS: Final = frozenset({MUTED, BANNED, REMOVED, KEEP_DAYS, KEEP_POSTS, RATE_LIMITED})


def full_disk_refusal(request: Request, settings: SettingsStore, time: float) -> Refusal:
    """Refuse a write barred from the reserve. The page asks for a password only after `NOT_AUTHORIZED`."""
    login = request.operation
    if isinstance(login, Login) and request.incoming.token is None:
        code = check_permission(settings, LOGIN, login.user, request.auth_method, "", time)
        if code is Code.NOT_AUTHORIZED:
            return Refusal(code, "user")
    return request.refusal(Code.DISK_FULL)


def reserve_share(request: Request, settings: SettingsStore, time: float) -> float:
    """Return how much of the reserve a write may use, from 0 to 1.

    Any member can own a channel, so moderators leave half of it to the administrators.
    """
    name, is_proven = sender_of(request, settings, time)
    channels: list[str] = []
    match request.operation:
        case PasswordLogin(user):
            name, is_proven, channels = user, True, list(settings.by_subject(ROLE))
        case SsoLogin():
            return 0.25  # Its user is not known yet. Only a verified ID token leads to a write.
        case Login() | ExtendLogin() | EndLogins():
            channels = list(settings.by_subject(ROLE))
        case SetSetting(what=what, channel=channel) if what in _SETTINGS:
            channels = [channel]
        case EditPost(message="", stream=channel) | RevokeWebhook(channel=channel):
            channels = [channel]
        case CloseReport(report=id_) if id_ in settings.reports.by_id:
            channels = [settings.reports.by_id[id_].queue]
        case DeleteRecent() | EraseUser() | RevokeBot() | ListBusiest() | ListLockouts():
            pass
        case _:
            return 0.0
    if request.auth_method is AuthMethod.ADMINISTRATOR or (is_proven and settings.is_administrator(name)):
        return 1.0
    return 0.5 * (
        is_proven and any(is_moderator(settings, name, AuthMethod.TOKEN, each) for each in channels)
    )
