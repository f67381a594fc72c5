"""The links that join a space. They are stored with it, and don't count towards the board's limit of links."""

from typing import NamedTuple

from bulletin.core.board.access.contact import acts_for_teacher
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.setting_values import StoredJoinLink
from bulletin.core.board.settings import INVITE, INVITE_ONLY, JOIN_LINK, LINK, MAY_INVITE, MODERATOR, OWNER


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
    """Return a link, or None if it is unknown, revoked or expired, or its space is archived."""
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
    return link if link.expires_at > time else None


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
