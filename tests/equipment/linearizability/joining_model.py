"""The model's own rules for joining public channels, written from the protocol documentation. It has no bots."""

from collections.abc import Collection
from typing import Any

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod
from tests.equipment.linearizability.account_model import Accounts, Requester


def _has_joining(accounts: Accounts) -> bool:
    return bool(accounts.get("adesao")) and accounts.get("politica") == "convite"


def _is_joinable(accounts: Accounts, channel: str) -> bool:
    obstacles = "privado", "removido", "para_todos"
    return _has_joining(accounts) and not any(accounts.get(each, channel) for each in obstacles)


def may_add(accounts: Accounts, requester: Requester, channel: str, users: Collection[str]) -> bool:
    """Return whether the requester needs no role to make these users members of a channel."""
    has_guests = any(map(accounts.is_guest, (requester.user, *users)))
    return requester.auth is AuthMethod.TOKEN and _is_joinable(accounts, channel) and not has_guests


def apply_effects_before(accounts: Accounts, requester: Requester, change: SettingChange) -> None:
    """Apply what a change means for memberships and notification levels, before it is stored."""
    if change.setting == "papel" and _is_joinable(accounts, change.subject):
        _update_level(accounts, requester, change)
    elif change.setting == "visitante" and change.value and not accounts.get("visitante", change.subject):
        _leave_public_channels(accounts, change.subject)


def _update_level(accounts: Accounts, requester: Requester, change: SettingChange) -> None:
    channel, user = change.subject, change.which
    had_role, is_own = bool(accounts.get("papel", channel, user)), user == requester.user
    leaves = not change.value and (had_role or is_own)
    joins = bool(change.value) and is_own and not had_role
    if leaves or (joins and accounts.get("avisos", user, channel) == "nada"):
        accounts.values.pop(("avisos", user, channel), None)


def _leave_public_channels(accounts: Accounts, guest: str) -> None:
    if not accounts.get("adesao_usada"):
        return
    for (setting, channel, user), role in list(accounts.values.items()):
        if (setting, user, role) == ("papel", guest, "membro") and _is_public(accounts, channel):
            del accounts.values["papel", channel, guest]
            accounts.values.pop(("avisos", guest, channel), None)


def _is_public(accounts: Accounts, channel: str) -> bool:
    """A channel in the trash is public if it would be after its restoration."""
    mark = accounts.get("lixeira", channel)
    return "privado" in mark.added if mark else not accounts.get("privado", channel)


def own_settings(accounts: Accounts, user: str, channels: Collection[str]) -> dict[str, Any]:
    """Return what a user's settings say about joining.

    :param channels: the board's existing channels.
    """
    if not _has_joining(accounts) or accounts.is_guest(user):
        return dict.fromkeys(("aderidos", "para_todos"))
    public = sorted(name for name in channels if not accounts.get("privado", name))
    return {
        "aderidos": [name for name in public if accounts.get("papel", name, user)],
        "para_todos": [name for name in public if accounts.get("para_todos", name)],
    }
