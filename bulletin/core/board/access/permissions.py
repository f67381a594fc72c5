"""Permission checks. They depend only on the log: even the current time comes from the command.

Anybody can claim a name that has no password. On an open board, such a user may write wherever everybody may,
and nothing more. Only authenticated users can be recognised as a post's author, own a channel, or read a
private one. A webhook can only post to its channel.
"""

from typing import Any

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.command_rules import Access, CommandRule
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.model import StreamKind
from bulletin.core.board.setting_rules import Closure
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ALL_MAY_MENTION_ALL,
    ANNOUNCEMENTS,
    ARCHIVED,
    CHANNEL_POLICY,
    CLOSURES,
    INVITE_ONLY,
    MEMBER,
    MEMBERS_PIN_AND_CALL,
    MODERATOR,
    NO_ANNOUNCEMENT_CHANNELS,
    NO_PUBLIC_CHANNELS,
    OPEN,
    OWNER,
    OWNER_ERASED,
    PRIVATE,
)
from bulletin.core.errors import Code, Reason, Refusal


def has_admin_rights(settings: BoardSettings, user: str, auth: AuthMethod) -> bool:
    """Return whether a user is an administrator, who has all permissions outside group conversations."""
    if auth is AuthMethod.ADMINISTRATOR:
        return True
    return auth is not AuthMethod.UNAUTHENTICATED and settings.get(ADMINISTRATOR, "", user) is not None


def rank_of(role: object) -> int:
    """Return a number by which roles compare. Having none ranks lowest."""
    return (None, MEMBER, MODERATOR, OWNER).index(role or None)


def role_of(settings: BoardSettings, user: str, auth: AuthMethod, channel: str) -> str | None:
    if has_admin_rights(settings, user, auth) and not settings.groups.is_group(channel):
        return OWNER
    return None if auth is AuthMethod.UNAUTHENTICATED else settings.roles.role_in(channel, user)


def is_moderator(settings: BoardSettings, user: str, auth: AuthMethod, channel: str) -> bool:
    """Return whether a user is a channel's moderator or owner, or an administrator."""
    return role_of(settings, user, auth, channel) in (OWNER, MODERATOR)


def check_permission(
    settings: BoardSettings, rule: CommandRule[Any], user: str, auth: AuthMethod, target: str, time: float
) -> Code | None:
    """Return the code with which a user's command must be refused whatever its payload, or None.

    :param time: the command's time.
    """
    if auth is AuthMethod.ADMINISTRATOR:
        return Code.USER_REMOVED if settings.users.is_erased(user) else None
    if settings.users.is_banned(user) and not (
        auth is AuthMethod.WEBHOOK and settings.users.is_imported_bot(user)
    ):
        return Code.USER_REMOVED
    if auth is AuthMethod.INVALID_TOKEN or (
        auth is AuthMethod.UNAUTHENTICATED and (settings.users.has_password(user) or settings.policy != OPEN)
    ):
        return Code.NOT_AUTHORIZED
    if auth is AuthMethod.UNAUTHENTICATED and settings.webhooks.has_name(user):
        return Code.NAME_IN_USE
    needs, guests = rule.needs, settings.guests
    if guests.ends and auth is AuthMethod.TOKEN and guests.has_ended(user, time):
        return Code.NOT_AUTHORIZED
    if not rule.when_muted and settings.roles.is_muted(user, "" if needs is Access.NONE else target, time):
        return Code.MUTED
    needs_reading = needs is Access.READ or (
        user in guests.names and needs is not Access.NONE and auth is AuthMethod.TOKEN
    )
    if needs_reading and not may_read(settings, user, auth, StreamKind.CHANNEL, target):
        return Code.FORBIDDEN
    return None if _may_write_in(settings, user, auth, target, needs) else Code.FORBIDDEN


def closures_of(settings: BoardSettings, channel: str, access: Access) -> list[Closure]:
    """Return what now limits an access to a channel. Closures limit only writing and posting."""
    if access is Access.NONE or access is Access.READ:
        return []
    return [
        closure
        for setting, closure in CLOSURES.items()
        if channel in (settings.spaces.archived if setting == ARCHIVED else settings.by_subject(setting))
        and (access is Access.POST or not closure.only_posts)
    ]


def closing_reason(
    settings: BoardSettings, channel: str, access: Access, *, is_readable: bool
) -> Reason | None:
    """Return why a channel forbids an access, as far as its user may know."""
    if not is_readable:
        return None if access is Access.NONE else settings.trash.reason_for(channel)
    return next(
        (closure.reason for closure in closures_of(settings, channel, access) if closure.reason), None
    )


def _may_write_in(settings: BoardSettings, user: str, auth: AuthMethod, channel: str, access: Access) -> bool:
    for closure in closures_of(settings, channel, access):
        if not (
            closure.webhooks
            if auth is AuthMethod.WEBHOOK
            else role_of(settings, user, auth, channel) in closure.roles
        ):
            return False
    return True


def check_channel_kind(
    settings: BoardSettings, user: str, auth: AuthMethod, *, private: bool, announcements: bool
) -> None:
    """Refuse a kind of channel that the board's channel policy doesn't let a user create."""
    if private or has_admin_rights(settings, user, auth):
        return
    policy = settings.get(CHANNEL_POLICY)
    if policy == NO_PUBLIC_CHANNELS:
        raise Refusal(Code.FORBIDDEN, PRIVATE, Reason.NO_PUBLIC_CHANNELS)
    if policy == NO_ANNOUNCEMENT_CHANNELS and announcements:
        raise Refusal(Code.FORBIDDEN, ANNOUNCEMENTS, Reason.NO_ANNOUNCEMENT_CHANNELS)


def _members_pin_and_call(settings: BoardSettings, channel: str) -> bool:
    return settings.get(MEMBERS_PIN_AND_CALL) is not None and not (
        is_private(settings, channel) or settings.channels.is_for_announcements(channel)
    )


def may_pin(settings: BoardSettings, user: str, auth: AuthMethod, channel: str) -> bool:
    if user in settings.guests.names:
        return is_moderator(settings, user, auth, channel)
    if _members_pin_and_call(settings, channel):
        return True
    return is_moderator(settings, user, auth, channel) or is_managed_by_everybody(settings, channel)


def may_mention_all(settings: BoardSettings, user: str, auth: AuthMethod, channel: str) -> bool:
    """Return whether a user's ``@all`` notifies the readers of a channel."""
    if auth is AuthMethod.WEBHOOK or settings.get(ALL_MAY_MENTION_ALL, channel):
        return True
    if user in settings.guests.names:
        return is_moderator(settings, user, auth, channel)
    if _members_pin_and_call(settings, channel):
        return True
    return is_moderator(settings, user, auth, channel) or not is_claimed(settings, channel)


def may_edit(
    settings: BoardSettings,
    user: str,
    auth: AuthMethod,
    channel: str,
    author: str,
    *,
    deletes: bool,
    has_secret: bool,
) -> bool:
    """Return whether a user may edit or delete a post. Moderators can delete others' posts, but not edit them.

    :param channel: the post's channel, or empty for a private message.
    :param has_secret: whether the request had the post's secret and the secret had not expired.
    """
    if not (
        deletes
        or auth is AuthMethod.ADMINISTRATOR
        or _may_write_in(settings, user, auth, channel, Access.POST)
    ):
        return False  # rewriting an old post would be a way to publish
    if auth is AuthMethod.UNAUTHENTICATED:
        return has_secret and user == author  # anybody could claim to have written it
    if user == author:
        return True
    return deletes and channel != "" and is_moderator(settings, user, auth, channel)


def may_manage_webhooks(settings: BoardSettings, user: str, auth: AuthMethod, channel: str) -> bool:
    """Return whether a user may create, list and revoke webhooks. An empty ``channel`` means all channels."""
    if user in settings.guests.names:
        return False
    if role_of(settings, user, auth, channel) == OWNER:
        return True
    return channel != "" and is_managed_by_everybody(settings, channel)


def is_managed_by_everybody(settings: BoardSettings, channel: str) -> bool:
    return not (
        is_claimed(settings, channel)
        or is_private(settings, channel)
        or settings.channels.restricts_posting(channel)
    )


def has_owner(settings: BoardSettings, channel: str) -> bool:
    return OWNER in settings.roles.stored_roles_in(channel).values()


def is_claimed(settings: BoardSettings, channel: str) -> bool:
    """Return whether a channel is in a space, has an owner, or had one until an erasure."""
    if settings.spaces.space_of(channel):
        return True
    return has_owner(settings, channel) or channel in settings.by_subject(OWNER_ERASED)


def is_private(settings: BoardSettings, channel: str) -> bool:
    """Return whether only a channel's members may read it."""
    return channel in settings.by_subject(PRIVATE)


def needs_role(settings: BoardSettings, user: str, channel: str) -> bool:
    """Return whether a user reads a channel only with a role."""
    return is_private(settings, channel) or user in settings.guests.names


def is_free_name(settings: BoardSettings, name: str) -> bool:
    """Return whether a name has no password, and is not that of a removed user."""
    return not (settings.users.has_password(name) or settings.users.is_banned(name))


def _is_inbox_protected(settings: BoardSettings, user: str) -> bool:
    """Reads have no revision, so this has no gate. `command_checks` makes up for that in older commands."""
    return settings.policy != OPEN or not is_free_name(settings, user)


def is_read_restricted(settings: BoardSettings, kind: StreamKind, stream: str) -> bool:
    """Return whether only some users may read a channel or a user's inbox.

    That is the case for a private channel, everything on an invite-only board, and every inbox but that of a
    free name on an open board. Such posts are not broadcast to subscribers.
    """
    if settings.policy == INVITE_ONLY:
        return True
    return (
        is_private(settings, stream) if kind is StreamKind.CHANNEL else _is_inbox_protected(settings, stream)
    )


def may_read(settings: BoardSettings, reader: str, auth: AuthMethod, kind: StreamKind, stream: str) -> bool:
    """Return whether a user may read a stream.

    Even an administrator can read a private channel only after joining it, which its members can see.
    A guest needs a role in a public channel too.
    """
    if auth is AuthMethod.UNAUTHENTICATED:
        return not is_read_restricted(settings, kind, stream)
    if kind is StreamKind.INBOX:
        return not _is_inbox_protected(settings, stream) or reader == stream
    return not needs_role(settings, reader, stream) or settings.roles.role_in(stream, reader) is not None
