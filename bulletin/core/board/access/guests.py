"""Whom a guest sees, and which links create guests.

A *guest* reads only the channels in which they have a role (:func:`~bulletin.core.board.access.permissions.may_read`).
They *see* the administrators, and the readers of those channels. A member sees everybody.
:mod:`bulletin.core.board.guest_checks` applies the rules to commands.
"""

from collections.abc import Iterable, Set as AbstractSet

from bulletin.core.board.access.permissions import is_private, needs_role
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.gates import Gate
from bulletin.core.board.setting_values import GuestInvitation
from bulletin.core.board.settings import ADMINISTRATOR, INVITE_ONLY, PURPOSE, TEAM


def rosters_of(settings: BoardSettings, user: str) -> AbstractSet[str]:
    """Return the spaces and other channels in which a user has a role, except those in the trash."""
    return {name for name in settings.roles.rosters[user] if name not in settings.trash.hidden}


def sees_all_members(settings: BoardSettings, guest: str) -> bool:
    """Return whether a guest is in a public channel, which all members can read."""
    return not all(is_private(settings, name) for name in rosters_of(settings, guest))


def people_with(settings: BoardSettings, guest: str) -> set[str]:
    """Return those whom a guest sees, apart from the members who only read a public channel."""
    own = settings.bots.with_bots(settings.bots.account_of(guest))
    rosters = map(settings.roles.roles_in, rosters_of(settings, guest))
    return {*own, *settings.get_all(ADMINISTRATOR)}.union(*rosters)


def sees(settings: BoardSettings, user: str, other: str) -> bool:
    """Return whether a user sees another. For many others, `Sight` is faster."""
    guests, account_of = settings.guests.names, settings.bots.account_of
    if user not in guests or settings.users.is_administrator(other) or account_of(user) == account_of(other):
        return True
    return any(
        other in settings.roles.roles_in(name) or not (other in guests or is_private(settings, name))
        for name in rosters_of(settings, user)
    )


class Sight:
    """The people whom one user sees at one moment. For a member, it costs nothing."""

    def __init__(self, settings: BoardSettings, user: str) -> None:
        self.is_limited = user in settings.guests.names
        self._guests = settings.guests.names
        self._near = people_with(settings, user) if self.is_limited else set()
        self._has_members = not self.is_limited or sees_all_members(settings, user)

    @property
    def only(self) -> AbstractSet[str] | None:
        """Everybody in sight, or None if that includes all members."""
        return None if self._has_members else self._near

    def __contains__(self, user: str) -> bool:
        return not self.is_limited or user in self._near or (self._has_members and user not in self._guests)

    def among(self, users: Iterable[str]) -> Iterable[str]:
        return filter(self.__contains__, users) if self.is_limited else users

    def hidden(self, everybody: Iterable[str]) -> AbstractSet[str]:
        """Return those who are out of sight. It iterates over ``everybody`` only if it must."""
        if not self.is_limited:
            return frozenset()
        return (self._guests if self._has_members else set(everybody)) - self._near


def guests_in(settings: BoardSettings, channel: str) -> list[str]:
    """Return a channel's guests in sorted order. Their bots are left out, since a bot follows its owner."""
    guests = settings.guests.names.intersection(settings.roles.roles_in(channel))
    return sorted(user for user in guests if not settings.bots.owner_of(user))


def may_open_channels(settings: BoardSettings, actor: Actor) -> bool:
    """Return whether a user may make a private channel public, or restore a public one from the trash.

    A guest may not, because a public channel would show them every member of the board.
    """
    is_guest = actor.auth is AuthMethod.TOKEN and actor.user in settings.guests.names
    return not is_guest or actor.revision < Gate.GUESTS_OPEN_NOTHING


def stored_mentions(settings: BoardSettings, channel: str, mentioned: Iterable[str]) -> tuple[str, ...]:
    """Return the mentions that a post keeps. In a channel with guests, these are only its readers.

    Otherwise a guest could turn anybody's display name into their user name. The rule ignores who the author
    is, so it says nothing about an anonymous one.
    """
    guests, roles = settings.guests.names, settings.roles.roles_in(channel)
    if roles.keys().isdisjoint(guests):
        return tuple(mentioned)
    return tuple(user for user in mentioned if user in roles or not needs_role(settings, user, channel))


def space_links_create_guests(settings: BoardSettings, revision: int) -> bool:
    return revision >= Gate.GUESTS and settings.policy == INVITE_ONLY and settings.get(PURPOSE) == TEAM


def invited_channels(settings: BoardSettings, invitation: GuestInvitation) -> list[str]:
    """Return the channels that an invitation still opens. Only its owners admit to one that became private."""
    return [name for name in invitation.channels if not is_private(settings, name)]
