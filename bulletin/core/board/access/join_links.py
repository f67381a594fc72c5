"""The links that join a space. They are stored with it, and don't count towards the board's limit of links."""

from collections.abc import Mapping
from typing import NamedTuple

from bulletin.core.board.access.contact import acts_for_teacher
from bulletin.core.board.actor import Actor
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.gates import Gate
from bulletin.core.board.setting_values import StoredJoinLink
from bulletin.core.board.settings import (
    INHERITED_LINK,
    INVITE,
    INVITE_ONLY,
    JOIN_LINK,
    LINK,
    MAY_INVITE,
    MODERATOR,
    OWNER,
)


class JoinLink(NamedTuple):
    """A `StoredJoinLink` with its address."""

    space: str
    id: str
    creator: str
    expires_at: float
    uses: int = 0

    def store(self, settings: BoardSettings) -> None:
        settings.set(JOIN_LINK, self.space, self.id, StoredJoinLink(self.creator, self.expires_at, self.uses))

    def revoke(self, settings: BoardSettings) -> None:
        settings.set(JOIN_LINK, self.space, self.id, None)

    def is_by_administrator(self, settings: BoardSettings) -> bool:
        return not self.creator or settings.users.is_administrator(self.creator)

    def claims_names(self, settings: BoardSettings) -> bool:
        """Return whether the link gives an existing name its first password on an invite-only board."""
        return self.is_by_administrator(settings) and not settings.get(INHERITED_LINK, self.space, self.id)

    def creates_accounts(self, settings: BoardSettings) -> bool:
        """Return whether somebody without an account can use the link now."""
        return (
            settings.policy != INVITE_ONLY
            or self.is_by_administrator(settings)
            or bool(settings.get(MAY_INVITE, self.creator))
        )


def join_links(settings: BoardSettings, space: str) -> list[JoinLink]:
    """Return a space's links, including the expired ones."""
    stored = settings.get_all(JOIN_LINK, space)
    return [JoinLink(space, id_, *stored[id_]) for id_ in sorted(stored)]


def find_join_link(settings: BoardSettings, id_: str, time: float) -> JoinLink | None:
    """Return a link, or None if it is unknown, revoked, expired, an ended guest's or an archived space's."""
    space = settings.spaces.space_by_link.get(id_)
    if (
        space is None
        or settings.spaces.is_archived(space)
        or not (stored := settings.get(JOIN_LINK, space, id_))
    ):
        return None
    if id_ == settings.get(INVITE) or id_ in settings.get_all(LINK):
        return None  # Clients choose keys, and a space must not capture the board's invitation.
    link = JoinLink(space, id_, *stored)
    if settings.contact_restriction and not acts_for_teacher(settings, link.creator):
        return None  # Only teachers enrol people, also with a link from before the restriction.
    if settings.guests.has_ended(link.creator, time):
        return None
    return link if link.expires_at > time else None


def _may_invite(settings: BoardSettings, user: str) -> bool:
    """Return whether a user's join links would work for everybody."""
    only_teachers_may = settings.policy == INVITE_ONLY or settings.contact_restriction
    return not settings.bots.owner_of(user) and (settings.users.is_teacher(user) or not only_teachers_may)


def heir_of(settings: BoardSettings, link: JoinLink, roles: Mapping[str, object], revision: int) -> str:
    """Return who has a link after its creator has left by choice, or an empty string if it ends then.

    The creator still knows the key, so a link that admits no newcomers must not begin to.
    """
    if link.is_by_administrator(settings):
        return link.creator
    if revision < Gate.JOIN_LINKS_INHERITED or not _may_invite(settings, link.creator):
        return ""
    owners = (user for user, role in roles.items() if role == OWNER and user != link.creator)
    return min((user for user in owners if _may_invite(settings, user)), default="")


def pass_on_links(
    settings: BoardSettings,
    actor: Actor,
    space: str,
    changes: Mapping[str, object],
    *,
    of_others: bool = False,
) -> None:
    """Pass the actor's join links to an owner (`heir_of`), if these changes take the actor off the staff.

    :param of_others: whether to also pass on the links of everybody else whom the changes take off the
        space's staff.
    """
    leaving = {user for user, role in changes.items() if role not in (OWNER, MODERATOR)}
    for link in join_links(settings, space):
        # A link stops working when its creator's access as a guest ends. Passing it on would revive it.
        may_pass = link.creator == actor.user or (
            of_others and not settings.guests.has_ended(link.creator, actor.time)
        )
        if not (may_pass and link.creator in leaving):
            continue
        heir = heir_of(settings, link, {**settings.roles.roles_in(space), **changes}, actor.revision)
        if heir not in ("", link.creator):
            link._replace(creator=heir).store(settings)
            settings.set(INHERITED_LINK, space, link.id, True)


def revoke_join_links_of(settings: BoardSettings, creator: str) -> None:
    for id_ in sorted(settings.spaces.links_by_creator[creator]):
        settings.set(JOIN_LINK, settings.spaces.space_by_link[id_], id_, None)


def revoke_unauthorized_links(settings: BoardSettings, creator: str) -> None:
    """Revoke a user's links to the spaces that they no longer moderate."""
    for id_ in sorted(settings.spaces.links_by_creator[creator]):
        space = settings.spaces.space_by_link[id_]
        role = settings.roles.stored_roles_in(space).get(creator)  # The space may be restored from the trash.
        if role not in (OWNER, MODERATOR) and not settings.users.is_administrator(creator):
            settings.set(JOIN_LINK, space, id_, None)


def spaces_with_known_links(settings: BoardSettings, user: str) -> set[str]:
    """Return the spaces that a user is in, or was removed from. The user may know those spaces' links."""
    rosters = (*settings.roles.rosters[user], *settings.spaces.barring[user])
    return set(filter(settings.spaces.is_space, rosters))


def revoke_suspended_links(settings: BoardSettings, actor: Actor, user: str) -> None:
    """Revoke the links of a departing user's archived or trashed spaces.

    The client that removes a user replaces the links of active spaces, but it can't replace those of an
    archived or trashed one. As soon as that space is active again, they would let the user return under
    another name.
    """
    if actor.revision < Gate.REMOVAL_ENDS_SUSPENDED_LINKS:
        return
    for space in sorted(filter(settings.spaces.is_archived, spaces_with_known_links(settings, user))):
        for link in join_links(settings, space):
            link.revoke(settings)
