"""The membership of public channels, on a board where people join their channels.

A public channel is *joinable* while `JOINING` is on, the board is invite-only, and the channel is not
`FOR_EVERYBODY`. Its members are those with a role, and the other people are *outside* it. Joining gives no
access, since everybody but guests can read and post there anyway. Joining only decides which posts are
unread, and whom ``@all`` reaches.

No gate is needed, since no earlier level stores these settings.
"""

from collections.abc import Collection, Set as AbstractSet

from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.settings import (
    JOINING_USED,
    MEMBER,
    NOTIFY,
    NOTIFY_ALL,
    NOTIFY_MENTIONS,
    TRASHED,
)

_OVERRIDING_LEVELS = NOTIFY_ALL, NOTIFY_MENTIONS
"""A user who chose one of these notification levels for a channel is in that channel, even without a role.

Otherwise turning `JOINING` on would end the notifications that they asked for.
"""


def is_outside(settings: BoardSettings, user: str, channel: str) -> bool:
    """Return whether a channel is joinable, and a user has neither joined it nor asked to be notified there."""
    return (
        channel in settings.channels.joinable
        and not settings.roles.role_in(channel, user)
        and is_outside_without_role(settings, user, channel)
    )


def is_outside_without_role(settings: BoardSettings, user: str, channel: str) -> bool:
    """Return whether a user needs a role to be in a joinable channel. A bot is in all of them."""
    return not (settings.bots.owner_of(user) or settings.get(NOTIFY, user, channel) in _OVERRIDING_LEVELS)


def outside_channels(settings: BoardSettings, user: str) -> AbstractSet[str]:
    """Return the channels for which `is_outside` holds."""
    if not settings.channels.joinable or settings.bots.owner_of(user):
        return frozenset()
    chosen = [name for name, level in settings.get_all(NOTIFY, user).items() if level in _OVERRIDING_LEVELS]
    return settings.channels.joinable.difference(settings.roles.rosters[user], chosen)


def needs_no_approval(settings: BoardSettings, actor: Actor, channel: str, users: Collection[str]) -> bool:
    """Return whether the actor may make these users members of a channel without owning it.

    Only an owner adds guests and bots, because a role opens the channel to a guest, and lets a bot stay if
    the channel becomes private.
    """
    return (
        channel in settings.channels.joinable
        and actor.auth is AuthMethod.TOKEN
        and settings.guests.names.isdisjoint([actor.user, *users])
        and not any(map(settings.bots.owner_of, users))
    )


def is_own_join(settings: BoardSettings, actor: Actor, channel: str, users: Collection[str]) -> bool:
    """Return whether the actor adds only themselves to a joinable channel.

    Such a change is not audited, and the rule for who may write privately doesn't apply to it.
    """
    return set(users) == {actor.user} and needs_no_approval(settings, actor, channel, users)


def self_service_memberships(settings: BoardSettings, user: str) -> list[str]:
    """Return the public channels that a user may have joined without any owner's approval.

    These memberships must end when the user becomes a guest, because a guest may read every channel in which
    they have a role. Channels in the trash count, since they can be restored.
    """
    if not settings.get(JOINING_USED):
        return []

    def is_public(channel: str) -> bool:
        trashed = settings.get(TRASHED, channel)
        return not trashed.was_private if trashed else channel in settings.channels.public

    public = filter(is_public, sorted(settings.roles.rosters[user]))
    return [channel for channel in public if settings.roles.stored_roles_in(channel)[user] == MEMBER]
