"""Handlers for logins, links, and the removal of users. Each raises its refusal before it changes anything."""

from typing import Final

import attrs

from bulletin.core.board.actor import Actor
from bulletin.core.board.audit_log import audit
from bulletin.core.board.commands import (
    AuthMethod,
    LinkChange,
    NewToken,
    SettingChange,
)
from bulletin.core.board.links import LinkKind, StoredLink, drop_links, drop_unused_links, find_link
from bulletin.core.board.permissions import (
    has_admin_rights,
)
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    BANNED,
    BOARD_NAME,
    INVITE,
    INVITE_ONLY,
    LINK,
    NOTIFY,
    OWNER,
    PASSWORD,
    PASSWORD_RESET,
    POLICY,
    READ_MARKER,
    ROLE,
    SET_UP,
    TOKEN,
    VALUES_PER_SETTING_MAX,
)
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.errors import Code, Refusal

TOKENS_MAX: Final = 32
"""Maximum number of tokens per user. Beyond that, a new token replaces the oldest."""

_SECONDS_PER_DAY: Final = 86_400


# Logins


def log_in(settings: SettingsStore, actor: Actor, new_token: NewToken) -> None:
    """Store a user's new token, and the new password if there is one. This uses up the login's link, if any.

    The login is refused if the password has changed since the proposing server checked it.
    """
    user, link = actor.user, link_of_login(settings, actor, new_token)
    is_administrator = actor.auth is AuthMethod.ADMINISTRATOR
    if settings.is_webhook_name(user):
        raise Refusal(Code.NAME_IN_USE, "user")
    if settings.is_banned(user):
        raise Refusal(Code.USER_REMOVED, "user")
    if not is_administrator:
        if new_token.checked_verifier_hash != settings.verifier_hash(user):
            raise Refusal(Code.NOT_AUTHORIZED, "user")
        if not (
            new_token.checked_verifier_hash or link or _is_invited(settings, new_token.invite, actor.time)
        ):
            raise Refusal(Code.WRONG_INVITE, "user")
    if link is not None:
        settings.set(LINK, "", new_token.link, attrs.evolve(link, used_by=new_token.request).pack())
        if link.kind == LinkKind.RESET:
            audit(settings, actor._replace(user=link.creator), PASSWORD_RESET, "", user, True)
    _store_token(settings, actor, new_token)
    if is_administrator and new_token.verifier:
        audit(settings, actor, PASSWORD, "", user, True)


def link_of_login(settings: SettingsStore, actor: Actor, new_token: NewToken) -> StoredLink | None:
    """Return the link that a login is about to use, or None if it has none or an earlier attempt has used it.

    :raises Refusal: the link is not valid for this login.
    """
    if not new_token.link:
        return None
    link = find_link(settings, new_token.link, actor.time, new_token.request)
    expected = (LinkKind.SETUP, "") if new_token.setup else (LinkKind.RESET, actor.user)
    if link is None or (link.kind, link.user) != expected:
        raise Refusal(Code.INVALID_LINK, "chave")
    return None if link.used_by else link


def _is_invited(settings: SettingsStore, invite: str, time: float) -> bool:
    if settings.policy != INVITE_ONLY or invite == settings.get(INVITE):
        return True
    link = find_link(settings, invite, time)
    return link is not None and link.kind == LinkKind.INVITE


def _store_token(settings: SettingsStore, actor: Actor, new_token: NewToken) -> None:
    user = actor.user
    tokens = settings.get_all(TOKEN, user)
    if new_token.verifier:
        revoked = list(tokens)
    else:
        revoked = [token for token, (_, _, until) in tokens.items() if until <= actor.time]
        # Sort by age, because the dictionary's order differs after a restart.
        remaining = sorted((since, token) for token, (_, since, _) in tokens.items() if token not in revoked)
        revoked += [token for _, token in remaining[: max(0, len(remaining) - TOKENS_MAX + 1)]]
    for token in revoked:
        settings.set(TOKEN, user, token, None)
    if new_token.verifier:
        settings.set(PASSWORD, user, "", new_token.verifier)
        drop_unused_links(settings, LinkKind.RESET, user)
    settings.set(TOKEN, user, new_token.token, [new_token.device, actor.time, new_token.expires_at])


def set_up(settings: SettingsStore, founder: Actor, board_name: str, policy: str, channel: str) -> None:
    """Name the board, set its policy, and make the founder an administrator and the owner of a channel."""
    settings.set(BOARD_NAME, "", "", board_name)
    settings.set(POLICY, "", "", policy)
    settings.set(ADMINISTRATOR, "", founder.user, True)
    settings.set(ROLE, channel, founder.user, OWNER)
    audit(settings, founder, SET_UP, channel, founder.user, policy)


# Links


def change_link(settings: SettingsStore, actor: Actor, change: LinkChange, *, user_exists: bool) -> None:
    """Create or revoke a link.

    :param user_exists: whether the user that a reset link is for is registered.
    """
    is_local = actor.auth is AuthMethod.ADMINISTRATOR
    if not has_admin_rights(settings, actor.user, actor.auth) or (
        change.kind == LinkKind.SETUP and not is_local
    ):
        raise Refusal(Code.FORBIDDEN, "user")
    if not change.kind:
        link = find_link(settings, change.id, actor.time)
        if link is None:
            raise Refusal(Code.INVALID_LINK, "link")
        settings.set(LINK, "", change.id, None)
        audit(settings, actor, LINK, "", link.user, None)
        return
    if change.kind == LinkKind.RESET and not user_exists:
        raise Refusal(Code.NO_SUCH_USER, "qual")
    if settings.is_banned(change.user):
        raise Refusal(Code.USER_REMOVED, "qual")
    current = [
        id_ for id_, link in settings.get_all(LINK).items() if StoredLink(*link).expires_at > actor.time
    ]
    if change.id in current:
        raise Refusal(Code.INVALID_LINK, "chave")
    if len(current) >= VALUES_PER_SETTING_MAX and change.kind != LinkKind.SETUP:
        raise Refusal(Code.FULL, "chave")
    drop_links(settings, lambda link: link.expires_at <= actor.time)
    if change.kind != LinkKind.INVITE:
        drop_unused_links(settings, change.kind, change.user)
    expires_at = actor.time + change.days * _SECONDS_PER_DAY
    link = StoredLink(change.kind, change.user, "" if is_local else actor.user, expires_at)
    settings.set(LINK, "", change.id, link.pack())
    audit(settings, actor, LINK, "", change.user, change.kind)


# Losing access


def check_an_administrator_remains(settings: SettingsStore, actor: Actor, change: SettingChange) -> None:
    """Refuse a change that would leave the board without an administrator, unless it comes from a server's machine."""
    if change.setting == BANNED and change.value is not None:
        user = change.which
    elif change.setting in (ADMINISTRATOR, PASSWORD) and change.value is None and settings.get(BOARD_NAME):
        # A board that was never set up has no name, and is administered from a terminal.
        user = change.which or change.subject
    else:
        return
    if actor.auth is not AuthMethod.ADMINISTRATOR and list(settings.get_all(ADMINISTRATOR)) == [user]:
        raise Refusal(Code.LAST_ADMINISTRATOR, "qual")


def revoke_access(settings: SettingsStore, user: str) -> None:
    """End a user's logins and roles, and revoke the links that reset their password."""
    for token in list(settings.get_all(TOKEN, user)):
        settings.set(TOKEN, user, token, None)
    for setting in (ADMINISTRATOR, ROLE):
        for place in [place for place, holders in settings.by_subject(setting).items() if user in holders]:
            settings.set(setting, place, user, None)
    drop_links(settings, lambda link: user in (link.user, link.creator))


def free_name(settings: SettingsStore, user: str) -> None:
    """Remove what the next owner of a name must not inherit, after its password was removed."""
    revoke_access(settings, user)
    for setting in (READ_MARKER, NOTIFY):
        for which in list(settings.get_all(setting, user)):
            settings.set(setting, user, which, None)
