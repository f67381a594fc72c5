"""The reset links that "Forgot your password?" mails, and the accounts that may use them.

Any stranger can cause such a link. So they are stored apart from the administrators' links, which they must
neither replace nor crowd out.
"""

from typing import Final

from bulletin.core.board.access.identities import can_log_in_with_password
from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.setting_values import StoredLink
from bulletin.core.board.settings import LINKED_IDENTITY, MAILED_LINK

LINK_SECONDS: Final = 3600.0
LINK_INTERVAL_SECONDS: Final = 60.0
"""A repeated click within this time sends no second mail."""

LINKS_PER_DAY_MAX: Final = 3
DAY_SECONDS: Final = 86_400.0


def is_resettable(settings: BoardSettings, user: str) -> bool:
    """Return whether a user may allow resets by mail. A mailbox must not bypass a second factor."""
    return (
        can_log_in_with_password(settings, user)
        and not settings.users.is_administrator(user)
        and settings.get(LINKED_IDENTITY, user) is None
    )


def allows_reset(settings: BoardSettings, user: str) -> bool:
    return settings.mail.is_on and settings.mail.email_of(user).resets and is_resettable(settings, user)


def next_link_expiry(settings: BoardSettings, user: str, time: float) -> float | None:
    """Return when a link that is mailed now would expire, or None if the user may get none now.

    The day's last link lasts until the next may be sent. Otherwise a stranger could use up the allowance at
    night, and leave the user with only expired links.
    """
    links = settings.get_all(MAILED_LINK, user).values()
    issued = [link.issued_at for link in links if abs(time - link.issued_at) < DAY_SECONDS]
    is_repeated = any(abs(time - each) < LINK_INTERVAL_SECONDS for each in issued)
    if not allows_reset(settings, user) or is_repeated or len(issued) >= LINKS_PER_DAY_MAX:
        return None
    is_last = len(issued) == LINKS_PER_DAY_MAX - 1
    return max(time + LINK_SECONDS, min(issued) + DAY_SECONDS if is_last else 0.0)


def find_mailed_link(
    settings: BoardSettings, id_: str, time: float, request: bytes = b""
) -> StoredLink | None:
    """Like `find_link`, for a mailed link. Its creator is its own user."""
    user = settings.mail.user_by_link.get(id_, "")
    link = settings.get(MAILED_LINK, user, id_)
    if link is None or link.expires_at <= time or link.used_by not in (b"", request):
        return None
    is_allowed = allows_reset(settings, user)  # The user may have become an administrator since.
    return StoredLink(LinkKind.RESET, user, user, link.expires_at, link.used_by) if is_allowed else None


def revoke_mailed_links(settings: BoardSettings, user: str, *, kept: str = "") -> None:
    """Expire a user's links. They stay stored, or switching resets off and on would renew the daily limit."""
    for id_, link in sorted(settings.get_all(MAILED_LINK, user).items()):
        if id_ != kept and link.expires_at:
            settings.set(MAILED_LINK, user, id_, link._replace(expires_at=0.0))
