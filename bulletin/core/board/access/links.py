"""Setup, invitation and password reset links. Each carries a secret key, of which the board stores only a hash."""

from collections.abc import Callable
from enum import StrEnum
from typing import Final

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.setting_values import StoredLink
from bulletin.core.board.settings import LINK, TEACHER_LINK


class LinkKind(StrEnum):
    """What a link does. The value is also its name in the page's URL, as in ``#invite=KEY``."""

    SETUP = "setup"
    """Makes its first user an administrator."""
    INVITE = "invite"
    """Lets any number of people create an account on an invite-only board."""
    RESET = "reset"
    """Sets one user's password, once."""
    JOIN = "join"
    """Joins a space; see :mod:`bulletin.core.board.access.join_links`."""


TEACHER_INVITATION: Final = "teacher"
"""Stands in the audit log for the kind of a teacher's invitation, which is stored as `LinkKind.INVITE`."""

GUEST_INVITATION: Final = "guest"
"""Likewise for an invitation for guests."""

DEFAULT_DAYS: Final = {LinkKind.SETUP: 1, LinkKind.INVITE: 7, LinkKind.RESET: 1, LinkKind.JOIN: 7}
"""For how long each kind of link is valid, unless its issuer chooses otherwise."""


def find_link(settings: BoardSettings, id_: str, time: float, request: bytes = b"") -> StoredLink | None:
    """Return a link, or None if it is unknown, expired or used.

    :param request: the link is still returned if this request has used it.
    """
    link = settings.get(LINK, "", id_)
    if link is None:
        return None
    return link if link.expires_at > time and link.used_by in (b"", request) else None


def is_for_teacher(settings: BoardSettings, id_: str) -> bool:
    return id_ in settings.get_all(TEACHER_LINK)


def stored_links(settings: BoardSettings) -> dict[str, StoredLink]:
    """Return all links by their ids, including the used and expired ones."""
    return dict(sorted(settings.get_all(LINK).items()))


def drop_links(settings: BoardSettings, condition: Callable[[StoredLink], bool]) -> None:
    """Remove the links that meet a condition."""
    for id_, link in stored_links(settings).items():
        if condition(link):
            settings.set(LINK, "", id_, None)


def drop_unused_links(settings: BoardSettings, kind: str, user: str = "") -> None:
    """Remove the unused links of one kind, for one user if they are reset links."""
    drop_links(settings, lambda link: (link.kind, link.user, link.used_by) == (kind, user, b""))
