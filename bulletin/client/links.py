"""Keys and URLs of setup, invitation and reset links."""

from secrets import token_urlsafe

import attrs

from bulletin.core.board.access.links import LinkKind
from bulletin.core.operations.people_replies import GuestTerms


@attrs.frozen
class NewLink:
    """A link that was just created. Its key and address can't be retrieved later.

    :param id: identifies the link when it is listed or revoked.
    :param address: the URL to hand out, or only its path if the board doesn't know the URL of its web page.
    :param days_behind: how many days early the link may expire, because the board's date is behind.
    :param guests: what new accounts can read if they are guests, or None if they are members.
    """

    id: str
    key: str
    address: str
    days_behind: int = 0
    guests: GuestTerms | None = None


def new_link_key() -> str:
    """Return a random key. It never begins with a dash, which a command line would take for an option."""
    return "k" + token_urlsafe(18)


def link_url(page: str, kind: LinkKind, key: str) -> str:
    """Return a link's URL. The key is in the fragment, which browsers don't send to servers or proxies."""
    return f"{page.rstrip('/')}/#{kind}={key}"
